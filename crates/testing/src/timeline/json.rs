//! A timeline as JSON.

use agencysh_cluster::{Action, Fault};
use agencysh_natives::activity::ClusterChange;
use serde_json::{Value, json};

use super::{EntryKind, TestRequest, TimelineEntry};

impl TimelineEntry {
    /// An object with `after` in seconds, `source`, `kind`, `text`, `file` and `line`, and the members of its kind.
    /// The entry of a task also has `task`.
    pub fn to_json(&self) -> Value {
        let mut entry = match &self.kind {
            EntryKind::Change(change) => change_json(change),
            EntryKind::Request(request) => request_json(request),
            EntryKind::LostResponse(server, response) => {
                let method = &response.method;
                let path = &response.path;
                let status = response.status;
                json!({"kind": "lost-response", "server": server, "method": method, "path": path, "status": status})
            }
            EntryKind::Event(event) => json!(event),
            EntryKind::FailedElection(election) => {
                let first = election.terms.start();
                let last = election.terms.end();
                let candidates = election.candidates();
                json!({"kind": "failed-election", "term": first, "last_term": last, "candidates": candidates})
            }
            EntryKind::RivalWrite { key, .. } => json!({"kind": "rival-write", "key": key}),
            EntryKind::Failure => json!({"kind": "failure"}),
        };

        entry["after"] = json!(self.after.map(|after| after.as_secs_f64()));
        entry["source"] = self.kind.source().into();
        entry["text"] = self.kind.to_string().into();
        entry["file"] = json!(self.line.as_ref().map(|line| line.file.to_string_lossy()));
        entry["line"] = json!(self.line.as_ref().map(|line| line.number));
        if let Some(task) = &self.task {
            entry["task"] = task.as_str().into();
        }
        entry
    }
}

/// The kind of a change is the name of the method that makes it.
fn change_json(change: &ClusterChange) -> Value {
    match change {
        ClusterChange::Server(server, action) => match action {
            Action::Suspend => json!({"kind": "suspend", "server": server}),
            Action::Resume => json!({"kind": "resume", "server": server}),
            Action::Kill(signal) => json!({"kind": "kill", "server": server, "signal": signal}),
            Action::PowerOff => json!({"kind": "power-off", "server": server}),
            Action::Stop => json!({"kind": "stop", "server": server}),
            Action::Restart(_) => json!({"kind": "restart", "server": server}),
        },
        ClusterChange::Network(fault) => match fault {
            Fault::Partition(groups) => json!({"kind": "partition", "groups": groups}),
            Fault::Cut { from, to } => json!({"kind": "cut", "from": from, "to": to}),
            Fault::Delay { server, delay } => json!({"kind": "delay", "server": server, "delay": delay.as_secs_f64()}),
            Fault::LoseResponses { server, probability } => {
                json!({"kind": "lose-responses", "server": server, "probability": probability})
            }
            Fault::Heal => json!({"kind": "heal"}),
        },
        ClusterChange::Signal(process, signal) => json!({"kind": "signal", "process": process, "name": signal}),
        ClusterChange::ServerAdded => json!({"kind": "add-dbserver"}),
    }
}

fn request_json(request: &TestRequest) -> Value {
    let mut entry = match request.lost_status {
        Some(status) => json!({"outcome": "response-lost", "status": status}),
        None => json!(request.outcome),
    };

    entry["kind"] = "request".into();
    entry["server"] = request.server.as_str().into();
    entry["method"] = request.method.as_str().into();
    entry["path"] = request.path.as_str().into();
    entry["keys"] = json!(request.keys);
    entry["duration"] = request.duration.as_secs_f64().into();
    entry["repeated"] = request.is_repeat.into();
    entry
}
