//! As much of a timeline as fits on a screen.
//!
//! It is shortened in two passes. `collapse` merges similar entries from the same task and line into one row, such
//! as the requests of a polling loop. `select` then ranks the rows by how likely they are to explain the failure, and
//! keeps the best ones in their original order.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use agencysh_client::http::RequestOutcome;

use super::text::time;
use super::values::listed;
use super::{EntryKind, SourceLine, TestRequest, Timeline, TimelineEntry};

/// Number of entries in a summary.
const SCREEN_LINES: usize = 24;

/// Lines of a summary that are reserved for each of these: the latest changes, writes, unanswered and other requests.
const RESERVED_LINES: usize = 8;

/// Minimum number of similar entries that a summary collapses into one line.
const MIN_COLLAPSED: usize = 3;

impl Timeline {
    /// The lines that fit on a screen. Repeats are collapsed; then the test's own entries and the entries nearest to
    /// the failure take priority. If anything is left out, the last line says so.
    pub fn summary(&self) -> String {
        let rows = collapse(&self.entries);
        let shown = select(&rows);
        let mut text: String = shown.iter().map(|row| format!("{}\n", row.text)).collect();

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

/// A line of a summary, which stands for one entry or for several similar ones.
struct SummaryRow<'a> {
    /// The entry whose time and source it shows.
    entry: &'a TimelineEntry,
    /// The index of that entry in the timeline.
    position: usize,
    count: usize,
    text: String,
}

/// Merges similar entries, unless the test has changed a server or the network between them.
fn collapse(entries: &[TimelineEntry]) -> Vec<SummaryRow<'_>> {
    let mut groups: HashMap<_, Vec<usize>> = HashMap::new();
    // Each change begins a new phase, and entries of different phases never share a group.
    let mut phase = 0;
    for (position, entry) in entries.iter().enumerate() {
        if matches!(entry.kind, EntryKind::Change(_)) {
            phase += 1;
        }
        let key = (phase, (&entry.task, &entry.line), Similarity::of(entry, position));
        groups.entry(key).or_default().push(position);
    }

    let mut rows = Vec::new();
    for ((_, _, similarity), positions) in groups {
        if positions.len() >= MIN_COLLAPSED {
            rows.push(merge(entries, &positions, &similarity));
            continue;
        }
        for position in positions {
            let entry = &entries[position];
            rows.push(SummaryRow {
                position,
                entry,
                count: 1,
                text: entry.to_string(),
            });
        }
    }
    rows.sort_by_key(|row| row.position);
    rows
}

/// Returns the row for the entries at `positions`, which must not be empty.
fn merge<'a>(entries: &'a [TimelineEntry], positions: &[usize], similarity: &Similarity<'_>) -> SummaryRow<'a> {
    let count = positions.len();
    let first = positions[0];
    let last = positions[count - 1];
    let since = time(entries[first].after);
    let until = time(entries[last].after);
    let kinds = positions.iter().map(|position| &entries[*position].kind);
    let texts: BTreeSet<String> = kinds.clone().map(ToString::to_string).collect();

    let (position, text) = if texts.len() == 1 {
        (first, format!("{}, {count} times until {until}", entries[first]))
    } else if *similarity == Similarity::Polling {
        let text = format!("polls {count} times until {until}: {}", polling_text(kinds));
        (first, entries[first].with_text(&text))
    } else {
        (
            last,
            format!("{}, the last of {count} similar entries since {since}", entries[last]),
        )
    };
    SummaryRow {
        position,
        entry: &entries[position],
        count,
        text,
    }
}

/// Such as `GET /a; agent1: status 503, then status 200`, with the first and the last outcome for each server.
fn polling_text<'a>(kinds: impl Iterator<Item = &'a EntryKind>) -> String {
    let mut calls = BTreeSet::new();
    let mut servers = BTreeMap::new();
    for kind in kinds {
        let EntryKind::Request(request) = kind else { continue };
        calls.insert(format!("{} {}", request.method, request.path));
        let [_first, last] = servers.entry(&request.server).or_insert([request; 2]);
        *last = request;
    }

    let mut parts = vec![listed(calls.into_iter(), ", ")];
    for (server, requests) in servers {
        let mut outcomes = requests.map(TestRequest::outcome_text).to_vec();
        outcomes.dedup();
        parts.push(format!("{server}: {}", outcomes.join(", then ")));
    }
    parts.join("; ")
}

/// The key by which the entries of one line are grouped into a row.
#[derive(PartialEq, Eq, Hash)]
enum Similarity<'a> {
    /// Reads, and attempts that found a server unavailable, whichever server they went to.
    Polling,
    /// Successful writes with this method, to these keys if they went to the agency, and whether they had no effect.
    Writes(&'a str, &'a [String], bool),
    Requests {
        server: &'a str,
        method: &'a str,
        path: &'a str,
        keys: &'a [String],
        outcome: RequestOutcome,
        lost_status: Option<u16>,
        is_repeat: bool,
    },
    LostResponses {
        server: &'a str,
        method: &'a str,
        path: &'a str,
        status: u16,
    },
    /// Failed elections with these candidates.
    Elections(BTreeSet<&'a str>),
    RivalWrites(&'a str),
    /// The entry at this position is like no other.
    Unique(usize),
}

impl<'a> Similarity<'a> {
    fn of(entry: &'a TimelineEntry, position: usize) -> Self {
        match &entry.kind {
            EntryKind::Request(request) if entry.line.is_some() && is_polling(request) => Self::Polling,
            EntryKind::Request(request) if request.is_change() && !request.is_repeat => {
                Self::Writes(&request.method, &request.keys, request.has_no_effect())
            }
            EntryKind::Request(request) => Self::Requests {
                server: &request.server,
                method: &request.method,
                path: &request.path,
                keys: &request.keys,
                outcome: request.outcome,
                lost_status: request.lost_status,
                is_repeat: request.is_repeat,
            },
            EntryKind::LostResponse(server, response) => Self::LostResponses {
                server,
                method: &response.method,
                path: &response.path,
                status: response.status,
            },
            EntryKind::FailedElection(election) => Self::Elections(election.candidates().into_iter().collect()),
            EntryKind::RivalWrite { key, .. } => Self::RivalWrites(key),
            EntryKind::Change(_) | EntryKind::Event(_) | EntryKind::Failure => Self::Unique(position),
        }
    }
}

fn is_polling(request: &TestRequest) -> bool {
    request.is_read
        || matches!(
            request.outcome,
            RequestOutcome::NotSent | RequestOutcome::NotSentInTime | RequestOutcome::Response { status: 503, .. }
        )
}

/// How much a row helps to explain a failure, from most to least.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    Essential,
    Important,
    Normal,
    Minor,
    Noise,
}

/// Ranks entries from the latest to the earliest. It counts each category, since only the latest [`RESERVED_LINES`]
/// entries of a category get priority.
#[derive(Default)]
struct Ranking<'a> {
    changes: usize,
    unanswered_requests: usize,
    /// Requests other than writes that succeeded at the first attempt.
    other_requests: usize,
    /// A write without effect must not take the place of one that has changed something.
    writing_lines: HashSet<(Option<&'a SourceLine>, bool)>,
}

impl<'a> Ranking<'a> {
    fn rank(&mut self, entry: &'a TimelineEntry) -> Rank {
        match &entry.kind {
            EntryKind::Failure => Rank::Essential,
            EntryKind::Change(_) => {
                self.changes += 1;
                if self.changes <= RESERVED_LINES {
                    Rank::Essential
                } else {
                    Rank::Normal
                }
            }
            EntryKind::Request(request) => self.rank_request(request, entry.line.as_ref()),
            EntryKind::FailedElection(_) | EntryKind::RivalWrite { .. } => Rank::Important,
            EntryKind::Event(_) => Rank::Normal,
            // Servers retry most of their requests, so these entries are the least informative.
            EntryKind::LostResponse(..) => Rank::Noise,
        }
    }

    /// Counts a request in its categories, and ranks it by the best category that still has reserved lines.
    fn rank_request(&mut self, request: &TestRequest, line: Option<&'a SourceLine>) -> Rank {
        let is_unanswered = !request.outcome.has_response();
        if is_unanswered {
            self.unanswered_requests += 1;
        }
        let is_write = request.is_change() && !request.is_repeat;
        if !is_write {
            self.other_requests += 1;
        }
        // A loop that writes many keys must not push out the single write of another line.
        let is_last_write_of_line = is_write && self.writing_lines.insert((line, request.has_no_effect()));

        if is_unanswered && self.unanswered_requests <= RESERVED_LINES {
            return Rank::Essential;
        }
        if is_last_write_of_line && self.writing_lines.len() <= RESERVED_LINES {
            return Rank::Important;
        }
        if !is_write && self.other_requests <= RESERVED_LINES {
            return Rank::Important;
        }
        if is_last_write_of_line || is_unanswered || request.is_repeat {
            return Rank::Normal;
        }
        // The test saw this response and continued, as after a 404 for a document that need not exist.
        Rank::Minor
    }
}

/// The rows that fit on a screen, in their order.
fn select<'r, 'a>(rows: &'r [SummaryRow<'a>]) -> Vec<&'r SummaryRow<'a>> {
    let mut ranking = Ranking::default();
    let mut ranked = Vec::new();
    for (index, row) in rows.iter().enumerate().rev() {
        ranked.push((ranking.rank(row.entry), index));
    }

    // The sort is stable, so within a rank the latest rows stay in front.
    ranked.sort_by_key(|(rank, _)| *rank);
    ranked.truncate(SCREEN_LINES);
    ranked.sort_by_key(|(_, index)| *index);
    ranked.into_iter().map(|(_, index)| &rows[index]).collect()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use agencysh_cluster::{Action, Fault};
    use agencysh_natives::activity::ClusterChange;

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
            is_read: method == "GET",
            lost_status: None,
            keys: Vec::new(),
            effect: None,
        })
    }

    /// The summary of entries that are a second apart.
    fn summary(kinds: impl IntoIterator<Item = EntryKind>) -> Vec<String> {
        let entries = kinds.into_iter().zip(0..).map(|(kind, seconds)| TimelineEntry {
            after: Some(Duration::from_secs(seconds)),
            line: None,
            task: None,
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
    fn writes_without_effect_do_not_hide_the_one_that_has_one() {
        let write = |effect: &str| {
            let ok = RequestOutcome::Response {
                status: 200,
                error_num: None,
            };
            let mut kind = request("POST", "/write", ok, false);
            if let EntryKind::Request(request) = &mut kind {
                request.effect = Some(effect.to_owned());
            }
            kind
        };
        let idle = std::iter::repeat_n(write("writes /a, which changes nothing"), 3);
        let lines = summary([write("changes /a from 4 to 3")].into_iter().chain(idle));
        assert_eq!(lines[0], "+0.000 s  test     changes /a from 4 to 3");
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
                "+2.000 s  test     repeated POST /a to agent1: status 202",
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
