//! The prompt: target, database, leader and term. A thread fetches the last two, so that the prompt never waits.

use std::sync::mpsc::{self, Receiver, Sender};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use agencysh_client::{AgencyClient, Agent, ClientError};
use agencysh_natives::escape_control_characters;
use agencysh_os::detached::spawn_detached;
use agencysh_os::lock;

use super::tokens::RESET;
use crate::console::args::connection::TargetSummary;
use crate::host::TargetProbe;

/// Timeout of the request for the leader.
pub(super) const REQUEST_TIMEOUT: Duration = Duration::from_millis(300);

const BOLD_RED: &str = "\x1b[1;31m";
const BOLD_GREEN: &str = "\x1b[1;32m";

#[derive(Debug, Clone)]
enum AgencyStatus {
    NotConnected,
    NoResponse,
    Leader { name: String, term: Option<u64> },
    NoLeader,
}

pub(super) struct Prompt {
    template: Option<String>,
    target: TargetSummary,
    probe: TargetProbe,
    status: Arc<Mutex<AgencyStatus>>,
    /// Wakes the background thread.
    refresh: Sender<()>,
    start: Instant,
    color: bool,
    /// Set while `arango` is connected to another cluster, which the leader and term of the target do not describe.
    pub(super) has_left_target: bool,
}

impl Prompt {
    pub(super) fn new(template: Option<String>, target: TargetSummary, probe: TargetProbe, color: bool) -> Self {
        let status = Arc::new(Mutex::new(AgencyStatus::NotConnected));
        let (refresh, requests) = mpsc::channel();
        let shared = Arc::clone(&status);
        let summary = target.clone();
        let for_thread = probe.clone();

        // Without the thread the prompt shows the target only.
        let _ = spawn_detached("agencysh-prompt", move || {
            refresh_status(&requests, &for_thread, &summary, &shared)
        });

        Self {
            template,
            target,
            probe,
            status,
            refresh,
            start: Instant::now(),
            color,
            has_left_target: false,
        }
    }

    /// Requests the status of the agency in the background; the text shows it once it is known.
    pub(super) fn request_status(&self) {
        // This fails only if the thread could not be started.
        let _ = self.refresh.send(());
    }

    /// The prompt without and with colours; `last` is the duration of the last command.
    pub(super) fn text(&self, has_failed: bool, last: Duration, language: &str) -> (String, String) {
        let plain = match &self.template {
            Some(template) => self.expand(template, last),
            None => self.default_text(language),
        };

        let color = if has_failed { BOLD_RED } else { BOLD_GREEN };
        let colored = if self.color {
            format!("{color}{plain}{RESET}")
        } else {
            plain.clone()
        };
        (plain, colored)
    }

    fn status(&self) -> AgencyStatus {
        if self.has_left_target {
            return AgencyStatus::NotConnected;
        }
        lock(&self.status).clone()
    }

    /// Returns the database that `db` and `arango` use now.
    fn database(&self) -> String {
        let current = self.probe.connection().map(|connection| connection.database());
        let database = current.or_else(|| self.target.database.clone());
        escape_control_characters(database.as_deref().unwrap_or("_system"))
    }

    fn endpoint(&self) -> Option<String> {
        match self.probe.reconnected() {
            Some(connection) => Some(connection.endpoint().to_string()),
            None => self.target.endpoint.clone(),
        }
    }

    fn user(&self) -> String {
        match self.probe.reconnected() {
            Some(connection) => escape_control_characters(connection.user()),
            None => self.target.user.clone().unwrap_or_default(),
        }
    }

    fn target_name(&self) -> Option<String> {
        if let Some(name) = &self.target.name
            && self.probe.reconnected().is_none()
        {
            return Some(name.clone());
        }
        Some(without_scheme(&self.endpoint()?).to_owned())
    }

    /// The prompt without `--prompt`, such as `agencysh(rhai) localhost:8531@_system agent2 t3> `. The leader is left
    /// out if it is the target itself.
    fn default_text(&self, language: &str) -> String {
        let target = self.target_name();
        let mut words = vec![format!("agencysh({language})")];
        words.extend(target.as_ref().map(|target| format!("{target}@{}", self.database())));

        match self.status() {
            AgencyStatus::NotConnected => {}
            AgencyStatus::NoResponse => words.push("no response".to_owned()),
            AgencyStatus::NoLeader => words.push("no leader".to_owned()),
            AgencyStatus::Leader { name, term } => {
                if target.as_ref() != Some(&name) {
                    words.push(name);
                }
                if let Some(term) = term {
                    words.push(format!("t{term}"));
                }
            }
        }

        format!("{}> ", words.join(" "))
    }

    /// Replaces the placeholders of `--prompt`; unknown ones stay.
    fn expand(&self, template: &str, last: Duration) -> String {
        let mut text = String::new();
        let mut letters = template.chars();
        while let Some(letter) = letters.next() {
            let placeholder = if letter == '%' { letters.next() } else { None };
            let Some(placeholder) = placeholder else {
                text.push(letter);
                continue;
            };

            match (placeholder, self.status()) {
                ('%', _) => text.push('%'),
                ('t', _) => text.push_str(&time_of_day()),
                ('a', _) => text.push_str(&format!("{:.0}", self.start.elapsed().as_secs_f64())),
                ('p', _) => text.push_str(&format!("{:.3}", last.as_secs_f64())),
                ('e', _) => text.push_str(&self.endpoint().unwrap_or_default()),
                ('E', _) => text.push_str(without_scheme(&self.endpoint().unwrap_or_default())),
                ('u', _) => text.push_str(&self.user()),
                ('d', _) => text.push_str(&self.database()),
                ('l', AgencyStatus::Leader { name, .. }) => text.push_str(&name),
                ('l', AgencyStatus::NoLeader) => text.push_str("no leader"),
                ('n', AgencyStatus::Leader { term: Some(term), .. }) => {
                    text.push_str(&term.to_string());
                }
                ('l' | 'n', _) => {}
                (other, _) => text.extend(['%', other]),
            }
        }

        text
    }
}

/// Fetches the status for each request, until the prompt is dropped.
fn refresh_status(requests: &Receiver<()>, probe: &TargetProbe, target: &TargetSummary, shared: &Mutex<AgencyStatus>) {
    while requests.recv().is_ok() {
        // One response serves all pending requests.
        while requests.try_recv().is_ok() {}
        let status = fetch_status(probe, target);
        *lock(shared) = status;
    }
}

fn fetch_status(probe: &TargetProbe, target: &TargetSummary) -> AgencyStatus {
    let Some(client) = probe.client(REQUEST_TIMEOUT) else {
        return AgencyStatus::NotConnected;
    };
    match client.leader_and_term() {
        // A coordinator or a single server has responded, but has no leader to show.
        Err(ClientError::NotAnAgent { .. }) => AgencyStatus::NotConnected,
        Err(_) => AgencyStatus::NoResponse,
        Ok((None, _)) => AgencyStatus::NoLeader,
        Ok((Some(leader), term)) => AgencyStatus::Leader {
            name: leader_name(&leader, &client, target),
            term,
        },
    }
}

/// The leader's name in the target, or else its host and port.
pub(super) fn leader_name(leader: &Agent, client: &AgencyClient, target: &TargetSummary) -> String {
    let name = client
        .endpoint_index(&leader.endpoint)
        .and_then(|index| target.agents.get(index));
    if let Some(name) = name.filter(|name| !name.is_empty()) {
        return name.clone();
    }
    let address = if leader.endpoint.is_empty() {
        &leader.id
    } else {
        &leader.endpoint
    };
    escape_control_characters(without_scheme(address))
}

fn without_scheme(url: &str) -> &str {
    url.split_once("://").map_or(url, |(_, authority)| authority)
}

fn time_of_day() -> String {
    let now = time::OffsetDateTime::now_local().unwrap_or_else(|_| time::OffsetDateTime::now_utc());
    format!("{:02}:{:02}:{:02}", now.hour(), now.minute(), now.second())
}
