//! A timeline as text.

use std::fmt;
use std::time::Duration;

use agencysh_client::http::RequestOutcome;
use agencysh_cluster::{Action, Fault};
use agencysh_natives::activity::ClusterChange;
use agencysh_runtime::ErrorCode;
use agencysh_runtime::printing::escape_control_characters;

use super::{EntryKind, TestRequest, Timeline, TimelineEntry};

/// A request that took this long is shown with its duration.
const SLOW_REQUEST: Duration = Duration::from_millis(500);

impl fmt::Display for Timeline {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.dropped > 0 {
            writeln!(formatter, "{} earlier changes and requests were not kept", self.dropped)?;
        }
        self.entries.iter().try_for_each(|entry| writeln!(formatter, "{entry}"))
    }
}

pub(super) fn time(after: Option<Duration>) -> String {
    after.map_or_else(String::new, |after| format!("+{:.3} s", after.as_secs_f64()))
}

impl fmt::Display for TimelineEntry {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.with_text(&self.kind.to_string()))
    }
}

impl TimelineEntry {
    /// Puts `text` between the entry's time, source and task, and its line.
    pub(super) fn with_text(&self, text: &str) -> String {
        let line = self.line.as_ref().map(|line| format!(" ({line})")).unwrap_or_default();
        let task = self
            .task
            .as_ref()
            .map(|task| format!("task {task}: "))
            .unwrap_or_default();
        let text = escape_control_characters(&format!("{task}{text}{line}"));
        format!("{:>10}  {:<7}  {text}", time(self.after), self.kind.source())
    }
}

impl EntryKind {
    /// Where it comes from: `test`, `request`, `network` or `cluster`.
    pub fn source(&self) -> &'static str {
        match self {
            Self::Change(_) | Self::Failure => "test",
            Self::Request(request) if request.is_change() => "test",
            Self::Request(_) => "request",
            Self::LostResponse(..) => "network",
            Self::Event(_) | Self::FailedElection(_) | Self::RivalWrite { .. } => "cluster",
        }
    }
}

impl fmt::Display for EntryKind {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Change(ClusterChange::Server(server, action)) => formatter.write_str(&action_text(server, action)),
            Self::Change(ClusterChange::Network(fault)) => formatter.write_str(&fault_text(fault)),
            Self::Change(ClusterChange::ServerAdded) => formatter.write_str("adds a DB-server"),
            Self::Change(ClusterChange::Signal(process, signal)) => write!(formatter, "sends {signal} to {process}"),
            Self::Request(request) => write!(formatter, "{request}"),
            Self::LostResponse(server, response) => {
                let method = &response.method;
                let path = &response.path;
                let status = response.status;
                write!(formatter, "lost the response {status} of {server} to {method} {path}")
            }
            Self::Event(event) => formatter.write_str(&event.text),
            Self::FailedElection(election) => write!(formatter, "{election}"),
            Self::RivalWrite { text, .. } => formatter.write_str(text),
            Self::Failure => formatter.write_str("fails"),
        }
    }
}

fn action_text(server: &str, action: &Action) -> String {
    match action {
        Action::Suspend => format!("suspends {server}"),
        Action::Resume => format!("resumes {server}"),
        Action::Kill(signal) if *action != Action::KILL => format!("kills {server} with signal {signal}"),
        Action::Kill(_) => format!("kills {server}"),
        Action::PowerOff => format!("powers off {server}, which loses what it has not synced"),
        Action::Stop => format!("stops {server}"),
        Action::Restart(_) => format!("restarts {server}"),
    }
}

fn fault_text(fault: &Fault) -> String {
    match fault {
        Fault::Partition(groups) => {
            let groups: Vec<String> = groups.iter().map(|group| format!("[{}]", group.join(", "))).collect();
            format!(
                "partitions the network into {} and the other servers",
                groups.join(", ")
            )
        }
        Fault::Cut { from, to } => format!("cuts the network from {from} to {to}"),
        Fault::Delay { server, delay } => format!("delays the messages of {server} by {} s", delay.as_secs_f64()),
        Fault::LoseResponses { server, probability } => {
            format!("makes the network lose responses of {server} with probability {probability}")
        }
        Fault::Heal => "heals the network".to_owned(),
    }
}

impl fmt::Display for TestRequest {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            server, method, path, ..
        } = self;
        let repeated = if self.is_repeat { "repeated " } else { "" };
        match &self.effect {
            Some(effect) if self.is_repeat => write!(formatter, "on a retry, {effect}")?,
            Some(effect) => formatter.write_str(effect)?,
            None => write!(formatter, "{repeated}{method} {path} to {server}")?,
        }
        if self.duration >= SLOW_REQUEST {
            write!(formatter, ", after {:.1} s", self.duration.as_secs_f64())?;
        }
        if self.effect.is_none() {
            write!(formatter, ": {}", self.outcome_text())?;
        }
        Ok(())
    }
}

impl TestRequest {
    pub(super) fn outcome_text(&self) -> String {
        let warning = if self.is_read {
            ""
        } else {
            "; it may have been executed"
        };
        match (self.lost_status, self.outcome) {
            (Some(status), _) => format!("executed with status {status}, but the network lost the response"),
            (None, RequestOutcome::Response { status, error_num }) => {
                let Some(number) = error_num else {
                    return format!("status {status}");
                };
                let message = ErrorCode::from_number(number).map(|code| format!(": {}", code.message()));
                format!("status {status}, error {number}{}", message.unwrap_or_default())
            }
            (None, RequestOutcome::NotSent) => "no connection, so it was not executed".to_owned(),
            (None, RequestOutcome::NotSentInTime) => "the time was up before it could be sent".to_owned(),
            (None, RequestOutcome::Timeout) => format!("no response in time{warning}"),
            (None, RequestOutcome::ConnectionClosed) => format!("connection closed{warning}"),
            (None, RequestOutcome::InvalidResponse) => format!("invalid response{warning}"),
        }
    }
}
