//! A timeline as text: all of it, or as much as fits on a screen.

use std::collections::HashMap;
use std::fmt;
use std::time::Duration;

use agencysh_client::http::RequestOutcome;
use agencysh_client::is_read_only_request;
use agencysh_cluster::{Action, Fault};
use agencysh_natives::cluster::activity::ClusterChange;
use agencysh_runtime::ErrorCode;
use agencysh_runtime::printing::escape_control_characters;

use super::{EntryKind, SourceLine, TestRequest, Timeline, TimelineEntry};

/// Number of entries in a summary.
const SCREEN_LINES: usize = 24;

/// Lines of a summary that are reserved for each of these: the latest changes, unanswered requests, and requests.
const RESERVED_LINES: usize = 8;

/// Minimum number of equal entries that a summary collapses into one line.
const MIN_COLLAPSED: usize = 3;

/// A request that took this long is shown with its duration.
const SLOW_REQUEST: Duration = Duration::from_millis(500);

impl Timeline {
    /// The lines that fit on a screen. Repeats are collapsed; then the test's own entries and the entries nearest to
    /// the failure take priority. If anything is left out, the last line says so.
    pub fn summary(&self) -> String {
        let rows = collapse(&self.entries);
        let shown = select(&rows);
        let mut text: String = shown.iter().map(|row| format!("{row}\n")).collect();

        let total = self.entries.len();
        if shown.len() < total {
            let omitted = total - shown.iter().map(|row| row.count).sum::<usize>();
            let place = match &self.file {
                Some(file) => file.display().to_string(),
                None => "the reports junit and jsonl".to_owned(),
            };
            text += &match omitted {
                0 => format!("all {total} entries are in {place}\n"),
                _ => format!("{omitted} of {total} entries are omitted; all are in {place}\n"),
            };
        }
        text
    }
}

impl fmt::Display for Timeline {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.dropped > 0 {
            writeln!(formatter, "{} earlier changes and requests were not kept", self.dropped)?;
        }
        self.entries.iter().try_for_each(|entry| writeln!(formatter, "{entry}"))
    }
}

/// A line of a summary: an entry, and the equal entries that follow it.
struct Row<'a> {
    first: &'a TimelineEntry,
    count: usize,
    /// The time of the last of them.
    until: Option<Duration>,
}

impl fmt::Display for Row<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}", self.first)?;
        if self.count > 1 {
            write!(formatter, ", {} times until {}", self.count, time(self.until))?;
        }
        Ok(())
    }
}

/// Merges equal requests and lost responses, unless the test has changed something between them.
fn collapse(entries: &[TimelineEntry]) -> Vec<Row<'_>> {
    let mut rows = Vec::new();
    for phase in entries.split_inclusive(|entry| matches!(entry.kind, EntryKind::Change(_))) {
        let mut repeats: HashMap<_, Vec<&TimelineEntry>> = HashMap::new();
        for entry in phase {
            if let Some(key) = repeat_key(entry) {
                repeats.entry(key).or_default().push(entry);
            }
        }

        for entry in phase {
            let same = repeat_key(entry).and_then(|key| repeats.get(&key));
            let (count, until) = match same.filter(|same| same.len() >= MIN_COLLAPSED).map(Vec::as_slice) {
                Some(all @ [first, .., last]) if std::ptr::eq(*first, entry) => (all.len(), last.after),
                Some(_) => continue,
                None => (1, entry.after),
            };
            rows.push(Row {
                first: entry,
                count,
                until,
            });
        }
    }
    rows
}

/// The key by which entries are grouped into one row.
#[derive(PartialEq, Eq, Hash)]
struct RepeatKey<'a> {
    line: Option<&'a SourceLine>,
    /// The server, the method and the path.
    request: [&'a str; 3],
    outcome: Option<RequestOutcome>,
    lost_status: Option<u16>,
    is_repeat: bool,
}

fn repeat_key(entry: &TimelineEntry) -> Option<RepeatKey<'_>> {
    match &entry.kind {
        EntryKind::Request(request) => Some(RepeatKey {
            line: entry.line.as_ref(),
            request: [&request.server, &request.method, &request.path],
            outcome: Some(request.outcome),
            lost_status: request.lost_status,
            is_repeat: request.is_repeat,
        }),
        EntryKind::LostResponse(server, response) => Some(RepeatKey {
            line: None,
            request: [server, &response.method, &response.path],
            outcome: None,
            lost_status: Some(response.status),
            is_repeat: false,
        }),
        _ => None,
    }
}

/// The rows that fit on a screen, in their order.
fn select<'r, 'a>(rows: &'r [Row<'a>]) -> Vec<&'r Row<'a>> {
    let (mut changes, mut unanswered, mut requests) = (0, 0, 0);
    let mut ranked = Vec::new();
    for (index, row) in rows.iter().enumerate().rev() {
        let kind = &row.first.kind;
        let is_unanswered = matches!(kind, EntryKind::Request(request) if !request.outcome.has_response());
        changes += usize::from(matches!(kind, EntryKind::Change(_)));
        unanswered += usize::from(is_unanswered);
        requests += usize::from(matches!(kind, EntryKind::Request(_)));

        let rank = match kind {
            EntryKind::Failure => 0,
            EntryKind::Change(_) if changes <= RESERVED_LINES => 0,
            EntryKind::Request(_) if is_unanswered && unanswered <= RESERVED_LINES => 0,
            EntryKind::Request(_) if requests <= RESERVED_LINES => 1,
            // The test has seen these responses and gone on, as after a 404 for a document that need not exist.
            EntryKind::Request(request) if !is_unanswered && !request.is_repeat => 3,
            // Servers retry most of their requests, so these entries are the least informative.
            EntryKind::LostResponse(..) => 4,
            _ => 2,
        };
        ranked.push((rank, index));
    }

    // The sort is stable, so within a rank the latest rows stay in front.
    ranked.sort_by_key(|(rank, _)| *rank);
    ranked.truncate(SCREEN_LINES);
    ranked.sort_by_key(|(_, index)| *index);
    ranked.into_iter().map(|(_, index)| &rows[index]).collect()
}

fn time(after: Option<Duration>) -> String {
    after.map_or_else(String::new, |after| format!("+{:.3} s", after.as_secs_f64()))
}

impl fmt::Display for TimelineEntry {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let line = self.line.as_ref().map(|line| format!(" ({line})")).unwrap_or_default();
        let text = escape_control_characters(&format!("{}{line}", self.kind));
        write!(formatter, "{:>10}  {:<7}  {text}", time(self.after), self.kind.source())
    }
}

impl EntryKind {
    /// Where it comes from: `test`, `request`, `network` or `cluster`.
    pub fn source(&self) -> &'static str {
        match self {
            Self::Change(_) | Self::Failure => "test",
            Self::Request(_) => "request",
            Self::LostResponse(..) => "network",
            Self::Event(_) => "cluster",
        }
    }
}

impl fmt::Display for EntryKind {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Change(ClusterChange::Server(server, action)) => formatter.write_str(&action_text(server, action)),
            Self::Change(ClusterChange::Network(fault)) => formatter.write_str(&fault_text(fault)),
            Self::Change(ClusterChange::ServerAdded) => formatter.write_str("adds a DB-server"),
            Self::Request(request) => write!(formatter, "{request}"),
            Self::LostResponse(server, response) => {
                let (method, path, status) = (&response.method, &response.path, response.status);
                write!(formatter, "lost the response {status} of {server} to {method} {path}")
            }
            Self::Event(event) => formatter.write_str(&event.text),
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
            format!("lets the network lose responses of {server} with probability {probability}")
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
        write!(formatter, "{repeated}{method} {path} to {server}")?;
        if self.duration >= SLOW_REQUEST {
            write!(formatter, ", after {:.1} s", self.duration.as_secs_f64())?;
        }

        let warning = if is_read_only_request(method, path) {
            ""
        } else {
            "; it may have been executed"
        };
        let outcome = match (self.lost_status, self.outcome) {
            (Some(status), _) => format!("executed with status {status}, but the network lost the response"),
            (
                None,
                RequestOutcome::Response {
                    status,
                    error_num: None,
                },
            ) => format!("status {status}"),
            (
                None,
                RequestOutcome::Response {
                    status,
                    error_num: Some(number),
                },
            ) => {
                let message = ErrorCode::from_number(number).map(|code| format!(": {}", code.message()));
                format!("status {status}, error {number}{}", message.unwrap_or_default())
            }
            (None, RequestOutcome::NotSent) => "no connection, so it was not executed".to_owned(),
            (None, RequestOutcome::Timeout) => format!("no response in time{warning}"),
            (None, RequestOutcome::ConnectionClosed) => format!("connection closed{warning}"),
            (None, RequestOutcome::InvalidResponse) => format!("invalid response{warning}"),
        };
        write!(formatter, ": {outcome}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refused(path: &str) -> EntryKind {
        request("GET", path, RequestOutcome::NotSent, false)
    }

    fn request(method: &str, path: &str, outcome: RequestOutcome, is_repeat: bool) -> EntryKind {
        EntryKind::Request(TestRequest {
            server: "agent1".to_owned(),
            method: method.to_owned(),
            path: path.to_owned(),
            duration: Duration::ZERO,
            outcome,
            is_repeat,
            lost_status: None,
        })
    }

    /// The summary of entries that are a second apart.
    fn summary(kinds: impl IntoIterator<Item = EntryKind>) -> Vec<String> {
        let entries = kinds.into_iter().zip(0..).map(|(kind, seconds)| TimelineEntry {
            after: Some(Duration::from_secs(seconds)),
            line: None,
            kind,
        });
        let timeline = Timeline {
            entries: entries.collect(),
            dropped: 0,
            file: Some("out/a.txt".into()),
        };
        timeline.summary().lines().map(|line| line.trim().to_owned()).collect()
    }

    #[test]
    fn repeats_are_collapsed_but_not_across_a_change() {
        let heal = EntryKind::Change(ClusterChange::Network(Fault::Heal));
        assert_eq!(
            summary([
                refused("/a"),
                refused("/b"),
                refused("/a"),
                refused("/a"),
                heal,
                refused("/a")
            ]),
            [
                "+0.000 s  request  GET /a to agent1: no connection, so it was not executed, 3 times until +3.000 s",
                "+1.000 s  request  GET /b to agent1: no connection, so it was not executed",
                "+4.000 s  test     heals the network",
                "+5.000 s  request  GET /a to agent1: no connection, so it was not executed",
                "all 6 entries are in out/a.txt",
            ]
        );
    }

    #[test]
    fn unanswered_and_repeated_requests_outrank_answered_ones() {
        let status = |status| RequestOutcome::Response {
            status,
            error_num: None,
        };
        let causes = [
            request("GET", "/a", RequestOutcome::ConnectionClosed, false),
            request("POST", "/a", RequestOutcome::ConnectionClosed, false),
            request("POST", "/a", status(202), true),
        ];
        let noise = (0..30).map(|number| request("GET", &format!("/{number}"), status(404), false));

        assert_eq!(
            summary(causes.into_iter().chain(noise))[..3],
            [
                "+0.000 s  request  GET /a to agent1: connection closed",
                "+1.000 s  request  POST /a to agent1: connection closed; it may have been executed",
                "+2.000 s  request  repeated POST /a to agent1: status 202",
            ]
        );
    }

    #[test]
    fn a_long_timeline_keeps_the_changes_and_what_is_nearest_to_the_failure() {
        let kill = EntryKind::Change(ClusterChange::Server("agent1".to_owned(), Action::KILL));
        let requests = (1..=98).map(|number| refused(&format!("/{number}")));
        let lines = summary([kill].into_iter().chain(requests).chain([EntryKind::Failure]));

        assert_eq!(lines[0], "+0.000 s  test     kills agent1");
        assert!(lines[1].contains("GET /77 "), "{lines:?}");
        assert_eq!(
            lines[SCREEN_LINES - 1..],
            [
                "+99.000 s  test     fails",
                "76 of 100 entries are omitted; all are in out/a.txt"
            ]
        );
    }
}
