//! The Raft trace: log lines of the topic `agency` that say what an agent does, in the terms of the Raft paper.
//!
//! The `debug` level covers elections, snapshots and compactions; `trace` adds what happens to each entry. A line has
//! names, terms and indices, and never the contents of an entry, which may be secrets. Tracing neither waits nor takes
//! random numbers, so a simulation runs the same with and without it. Elections also go to the `ElectionRecord`, at any
//! log level.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, Weak};

use agencysh_logging::queue::{LogQueue, LogTopic, QueuedLine};
use agencysh_model::{Ballot, Candidacy};
use openraft::EntryPayload;
use openraft::raft::{AppendEntriesResponse, VoteRequest, VoteResponse};

use super::{Entry, LogId, NO_NODE, NodeId, RaftCommand, Vote, node_id};
use crate::agent::AgentConfig;
use crate::environment::ElectionRecord;
use crate::web::{LogControl, LogLevel};
use crate::{environment, lock};

/// Length of `AGNT-` and the first group of a UUID.
const SHORT_ID_CHARS: usize = 13;

/// The logs of the hosts that use agents in this process. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct HostLogs(Arc<Mutex<Vec<Weak<LogQueue>>>>);

impl HostLogs {
    /// Adds a log for as long as its host exists.
    pub fn add(&self, log: Weak<LogQueue>) {
        let mut logs = lock(&self.0);
        logs.retain(|known| known.strong_count() > 0);
        logs.push(log);
    }

    /// Selects a single log for a line, because hosts often share their sink. That is the newest log that wants this
    /// level or, if the agent's own level enables the line, the newest of all.
    fn receiver(&self, level: LogLevel, is_agent_enabled: bool) -> Option<Arc<LogQueue>> {
        let logs = lock(&self.0);
        let mut newest_first = logs.iter().rev().filter_map(Weak::upgrade);
        if let Some(log) = newest_first.clone().find(|log| log.is_enabled(LogTopic::Agency, level)) {
            return Some(log);
        }
        if is_agent_enabled { newest_first.next() } else { None }
    }
}

/// Writes the trace of one agent; the default one writes nothing.
#[derive(Clone, Debug, Default)]
pub struct RaftTrace(Arc<RaftTraceInner>);

#[derive(Debug, Default)]
struct RaftTraceInner {
    own_id: NodeId,
    names: BTreeMap<NodeId, String>,
    log: LogControl,
    host_logs: HostLogs,
}

impl RaftTrace {
    pub(crate) fn new(config: &AgentConfig) -> Self {
        let ids = config.pool.iter().map(|(id, _)| id).chain([&config.id]);
        let names = ids.map(|id| (node_id(id), display_name(config, id)));
        Self(Arc::new(RaftTraceInner {
            own_id: node_id(&config.id),
            names: names.collect(),
            log: config.log.clone(),
            host_logs: config.host_logs.clone(),
        }))
    }

    /// Writes a line that begins with this agent's name; `action` is called only if the line will be logged.
    fn write(&self, level: LogLevel, action: impl FnOnce() -> String) {
        let is_enabled = self.0.log.is_agency_enabled(level);
        let host_log = self.0.host_logs.receiver(level, is_enabled);
        if !is_enabled && host_log.is_none() {
            return;
        }

        let text = format!("{} {}", self.name(self.0.own_id), action());
        if is_enabled {
            crate::server_log::write(level, format_args!("{text}"));
        }
        if let Some(host_log) = host_log {
            host_log.push(QueuedLine {
                time: environment::system_now(),
                level,
                topic: LogTopic::Agency,
                text,
            });
        }
    }

    fn name(&self, agent: NodeId) -> &str {
        self.0.names.get(&agent).map_or("an unknown agent", String::as_str)
    }

    /// Traces the start of the agent, with its stored state.
    pub(crate) fn started(&self, vote: Option<Vote>, last: Option<LogId>) {
        self.write(LogLevel::Debug, || {
            let term = vote.map_or(0, |vote| vote.leader_id.term);
            format!("starts as a follower in term {term}; {}", log_end(last))
        });
    }

    /// The term, the vote or the leader has changed. openraft keeps all three in one value: once a vote is
    /// `committed`, a majority has granted it and its candidate is the leader.
    pub(crate) fn vote_saved(&self, before: Option<Vote>, vote: Vote, last: Option<LogId>) {
        let term = vote.leader_id.term;
        let is_new_term = before.map_or(0, |before| before.leader_id.term) < term;
        if vote.leader_id.voted_for == Some(self.0.own_id) {
            self.record_own_vote(vote, is_new_term);
        }

        match vote.leader_id.voted_for {
            Some(agent) if agent == self.0.own_id && vote.committed => {
                self.write(LogLevel::Debug, || format!("becomes the leader of term {term}"));
            }
            Some(agent) if agent == self.0.own_id => self.write(LogLevel::Debug, || {
                format!(
                    "becomes a candidate in term {term} and requests votes; {}",
                    log_end(last)
                )
            }),
            Some(leader) if vote.committed => self.write(LogLevel::Debug, || {
                format!("follows {}, the leader of term {term}", self.name(leader))
            }),
            _ if is_new_term => {
                self.write(LogLevel::Debug, || format!("becomes a follower in term {term}"));
            }
            _ => {}
        }
    }

    /// Records that this agent has become a candidate, or has won.
    fn record_own_vote(&self, vote: Vote, is_new_term: bool) {
        let Some(record) = ElectionRecord::current() else {
            return;
        };
        let term = vote.leader_id.term;
        let candidate = self.name(self.0.own_id);

        if is_new_term {
            let others = self.0.names.values().filter(|name| *name != candidate);
            record.add(Candidacy {
                time: environment::system_now(),
                term,
                candidate: candidate.to_owned(),
                ballots: others.map(|name| (name.clone(), Ballot::Missing)).collect(),
                has_won: false,
            });
        }
        record.update(term, candidate, |candidacy| candidacy.has_won |= vote.committed);
    }

    /// The agent has responded to a candidate.
    pub(crate) fn vote_requested(&self, request: &VoteRequest<NodeId>, response: &VoteResponse<NodeId>) {
        let term = request.vote.leader_id.term;
        let candidate = self.name(request.vote.leader_id.voted_for.unwrap_or(NO_NODE));
        let denial = if response.vote_granted {
            None
        } else {
            Some(self.denial_reason(request, response))
        };
        self.write(LogLevel::Debug, || match &denial {
            None => format!("votes for {candidate} in term {term}"),
            Some(reason) => format!("denies {candidate} its vote in term {term}: {reason}"),
        });

        if let Some(record) = ElectionRecord::current() {
            let ballot = denial.map_or(Ballot::Granted, Ballot::Denied);
            record.update(term, candidate, |candidacy| {
                candidacy.ballots.insert(self.name(self.0.own_id).to_owned(), ballot);
            });
        }
    }

    /// Infers why this agent has denied a vote. openraft's response has no reason, only the agent's own vote and the
    /// end of its log. A vote for `NO_NODE` is the way in which a leader steps down.
    fn denial_reason(&self, request: &VoteRequest<NodeId>, response: &VoteResponse<NodeId>) -> String {
        let own = response.vote.leader_id;
        let term = request.vote.leader_id.term;
        if own.term > term {
            return format!("it is in term {} already", own.term);
        }
        if response.last_log_id > request.last_log_id {
            return "its own log is more up-to-date".to_owned();
        }

        match own.voted_for {
            None | Some(NO_NODE) => format!("it has stepped down into term {}", own.term),
            Some(agent) if agent == self.0.own_id && response.vote.committed => {
                format!("it is the leader of term {}", own.term)
            }
            Some(agent) if response.vote.committed => {
                format!("it follows {}, the leader of term {}", self.name(agent), own.term)
            }
            Some(agent) if agent == self.0.own_id => {
                format!("it has voted for itself in term {}", own.term)
            }
            Some(agent) => format!("it has voted for {} in term {}", self.name(agent), own.term),
        }
    }

    pub(crate) fn resigned(&self, term: u64) {
        self.write(LogLevel::Debug, || {
            format!("steps down as the leader of term {term}: no majority responds")
        });
    }

    pub(crate) fn appended(&self, entries: &[Entry]) {
        for entry in entries {
            self.write(LogLevel::Trace, || {
                format!("appends {}: {}", position(entry.log_id), contents(entry))
            });
        }
    }

    /// A follower has responded to the entries after `previous`; `last` is `None` for a heartbeat.
    pub(crate) fn append_answered(
        &self,
        follower: NodeId,
        previous: Option<LogId>,
        last: Option<LogId>,
        response: &AppendEntriesResponse<NodeId>,
    ) {
        match (response, previous, last) {
            (AppendEntriesResponse::Success, _, Some(matched))
            | (&AppendEntriesResponse::PartialSuccess(Some(matched)), _, Some(_)) => {
                self.write(LogLevel::Trace, || {
                    let follower = self.name(follower);
                    format!("has replicated its log to {follower} up to entry {}", matched.index)
                });
            }
            (AppendEntriesResponse::Conflict, Some(previous), _) => {
                self.write(LogLevel::Trace, || {
                    format!("learns that {} lacks {}", self.name(follower), position(previous))
                });
            }
            _ => {}
        }
    }

    /// The entries up to `last` are committed, and applied to the tree.
    pub(crate) fn committed(&self, last: LogId, agency_index: u64) {
        self.write(LogLevel::Trace, || {
            format!("commits up to {} (agency index {agency_index})", position(last))
        });
    }

    pub(crate) fn truncated(&self, from: LogId) {
        self.write(LogLevel::Debug, || {
            format!(
                "deletes its entries from {} on: they conflict with the leader's",
                from.index
            )
        });
    }

    /// The agency's log, which clients see, was compacted.
    pub(crate) fn compacted(&self, index: u64, first_index: u64) {
        self.write(LogLevel::Debug, || {
            format!("compacts at agency index {index}, and keeps the log from agency index {first_index} on")
        });
    }

    pub(crate) fn purged(&self, last: LogId) {
        self.write(LogLevel::Debug, || {
            format!("discards its entries up to {}: a snapshot covers them", last.index)
        });
    }

    pub(crate) fn snapshot_taken(&self, last: Option<LogId>) {
        self.write(LogLevel::Debug, || format!("takes {}", snapshot(last)));
    }

    pub(crate) fn snapshot_sent(&self, follower: NodeId, last: Option<LogId>) {
        self.write(LogLevel::Debug, || {
            format!("has sent {} {}", self.name(follower), snapshot(last))
        });
    }

    pub(crate) fn snapshot_installed(&self, last: Option<LogId>) {
        self.write(LogLevel::Debug, || format!("installs {}", snapshot(last)));
    }
}

/// The configured name of an agent, or a prefix of its id.
fn display_name(config: &AgentConfig, id: &str) -> String {
    match config.names.get(id) {
        Some(name) => name.clone(),
        None => id.chars().take(SHORT_ID_CHARS).collect(),
    }
}

fn position(entry: LogId) -> String {
    format!("entry {} of term {}", entry.index, entry.leader_id.term)
}

fn log_end(last: Option<LogId>) -> String {
    match last {
        Some(last) => format!("its log ends with {}", position(last)),
        None => "its log is empty".to_owned(),
    }
}

fn snapshot(last: Option<LogId>) -> String {
    match last {
        Some(last) => format!("a snapshot up to {}", position(last)),
        None => "an empty snapshot".to_owned(),
    }
}

/// The kind of an entry, without its keys and values.
fn contents(entry: &Entry) -> String {
    match &entry.payload {
        EntryPayload::Blank => "no-op".to_owned(),
        EntryPayload::Membership(_) => "the set of agents".to_owned(),
        EntryPayload::Normal(RaftCommand::Lead { .. }) => "the new leadership".to_owned(),
        EntryPayload::Normal(RaftCommand::Write(batch)) => match batch.entries.len() {
            1 => format!("1 transaction (agency index {})", batch.first_index),
            count => format!("{count} transactions (from agency index {})", batch.first_index),
        },
    }
}
