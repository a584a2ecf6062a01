//! Finds the replicated log that stalls the others on its servers.
//!
//! ArangoDB's supervision can write an earlier term back to the Plan, but a participant never returns to one. Such a
//! participant is *ahead*, and its server stops reporting on all its logs. These then *lag*: all participants are GOOD,
//! and yet one does not confirm the planned term. Only a new term of the first log helps. The tree need not show which
//! one that is, since the agency rejects a report that is not for the planned term.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, SystemTime};

use serde_json::json;

use crate::words::word;
use crate::{Advice, Log, Snapshot, advice, paths};

/// The time after a step of the supervision in which healthy participants confirm a term. They need about a second.
const MAX_CONFIRMATION_DELAY: Duration = Duration::from_secs(15);

/// The terms that the participants of a log have reported when they were asked directly.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TermAnswers {
    /// The term of each participant that has answered, by its id.
    pub own: BTreeMap<String, u64>,
    /// The term in the Plan. If an answer was beyond it, it has been read again, as a new term may just have begun.
    pub planned: u64,
}

/// Several logs that lag on the same servers.
#[derive(Clone, Debug)]
pub struct Stall {
    /// The [names](Log::name) of the logs.
    pub logs: BTreeSet<String>,
    /// The ids of the participants that are not in the planned term of one of them.
    pub servers: BTreeSet<String>,
    /// True if no participant has answered that it is ahead, and some could not be asked.
    pub is_cause_unknown: bool,
    /// A new term for the logs that are the cause, or else for all.
    pub advice: Advice,
}

/// Logs that lag and have late participants in common, directly or through others of them.
struct LaggingLogs<'a> {
    logs: Vec<Log<'a>>,
    servers: BTreeSet<&'a str>,
}

impl<'a> LaggingLogs<'a> {
    fn of(log: Log<'a>) -> Self {
        let mut servers = BTreeSet::from_iter(log.unconfirmed_participants());
        servers.extend(log.participants_ahead().into_keys());
        let logs = vec![log];
        Self { logs, servers }
    }

    fn join(mut self, other: Self) -> Self {
        self.logs.extend(other.logs);
        self.servers.extend(other.servers);
        self
    }

    fn to_stall(&self, snapshot: &Snapshot) -> Stall {
        let logs: BTreeSet<String> = self.logs.iter().map(Log::name).collect();
        let is_cause_known = self.logs.iter().any(Log::has_answer_beyond_plan);

        let advice = if is_cause_known {
            let causes = self.logs.iter().filter(|log| !log.participants_ahead().is_empty());
            let causes: BTreeSet<String> = causes.map(Log::name).collect();
            snapshot.new_term_advice("start a new term where it has been overwritten", &causes)
        } else {
            snapshot.new_term_advice(
                "start a new term of all logs that lag, as one may stall the rest",
                &logs,
            )
        };

        Stall {
            logs,
            servers: self.servers.iter().map(|id| (*id).to_owned()).collect(),
            is_cause_unknown: !is_cause_known && !self.logs.iter().all(Log::have_all_answered),
            advice,
        }
    }
}

impl<'a> Log<'a> {
    /// Its database and id, as in `shop/12`.
    pub fn name(&self) -> String {
        format!("{}/{}", self.database, self.id)
    }

    /// Returns whether a participant has not confirmed the planned term, although none is down.
    pub fn is_term_unconfirmed(&self) -> bool {
        !self.unconfirmed_participants().is_empty() && self.is_term_incomplete()
    }

    /// The running participants that are in a later term than the Plan, with that term.
    ///
    /// A report in Current stands in for an answer. It was written only because the Plan had its term at that time.
    pub fn participants_ahead(&self) -> BTreeMap<&'a str, u64> {
        let answers = self.term_answers();
        let mut ahead = BTreeMap::new();
        for id in self.participants() {
            let answered = answers.and_then(|answers| Some((*answers.own.get(id)?, answers.planned)));
            if let Some((own, planned)) = answered.or_else(|| self.reported_term(id).zip(self.term()))
                && own > planned
                && !self.tree().server(id).is_down()
            {
                ahead.insert(id, own);
            }
        }
        ahead
    }

    fn term_answers(&self) -> Option<&'a TermAnswers> {
        self.tree().liveness().terms.get(&self.name())
    }

    fn has_answer_beyond_plan(&self) -> bool {
        self.term_answers()
            .is_some_and(|answers| answers.own.values().any(|own| *own > answers.planned))
    }

    fn have_all_answered(&self) -> bool {
        self.term_answers()
            .is_some_and(|answers| answers.own.len() == self.participants().len())
    }

    fn reported_term(&self, id: &str) -> Option<u64> {
        self.current.at("localStatus").child(id).at("term").number()
    }

    fn unconfirmed_participants(&self) -> Vec<&'a str> {
        let mut participants = self.participants();
        participants.retain(|id| self.reported_term(id) != self.term());
        participants
    }

    fn last_step(&self) -> Option<SystemTime> {
        self.current.at("supervision/lastTimeModified").time()
    }

    fn lags(&self, snapshot: &Snapshot) -> bool {
        if !self.is_term_unconfirmed() || !self.tree().node(paths::PLAN_DATABASES).child(self.database).exists() {
            return false;
        }
        match self.last_step() {
            // Without a Target, the supervision never takes a step.
            None => !self.target.exists(),
            time => snapshot.since(time).is_some_and(|age| age >= MAX_CONFIRMATION_DELAY),
        }
    }

    /// Returns whether a log that lags cannot simply be in a term that has just begun.
    ///
    /// A client starts a term without a step of the supervision, so the tree does not tell its age. But only the
    /// supervision gives the term of a log with a Target its leader, so such a term is as old as the last step.
    fn is_overdue(&self, snapshot: &Snapshot) -> bool {
        let elected = match self.leader() {
            Some(_) => self.term(),
            None => self.current.at("leader/term").number(),
        };
        let is_late = |id: &str| self.reported_term(id) < elected && !self.has_just_returned(snapshot, id);
        let has_missed_election = self.target.exists() && self.participants().into_iter().any(is_late);
        has_missed_election || !self.participants_ahead().is_empty()
    }

    /// A server that is back from a failure becomes GOOD a moment before it confirms the terms that it has missed.
    fn has_just_returned(&self, snapshot: &Snapshot, id: &str) -> bool {
        let server = self.tree().server(id);
        let reported = self.current.at("localStatus").child(id).at("rebootId").number();
        let good_for = snapshot.since(server.health().at("Timestamp").time());
        reported != server.reboot_id() && good_for.is_some_and(|age| age < MAX_CONFIRMATION_DELAY)
    }
}

impl Snapshot {
    /// The logs that lag. Those that are most likely to stall the others come first.
    pub fn lagging_logs(&self) -> Vec<Log<'_>> {
        let mut logs: Vec<Log<'_>> = self.tree.logs().filter(|log| log.lags(self)).collect();
        logs.sort_by_cached_key(|log| {
            (
                log.participants_ahead().is_empty(),
                !log.is_overdue(self),
                log.last_step(),
            )
        });
        logs
    }

    /// The groups of logs that lag on the same servers, unless all their terms may just have begun.
    pub fn stalls(&self) -> Vec<Stall> {
        let mut groups: Vec<LaggingLogs<'_>> = Vec::new();
        for log in self.lagging_logs() {
            let own = LaggingLogs::of(log);
            let (apart, joined): (Vec<_>, Vec<_>) = groups
                .into_iter()
                .partition(|group| group.servers.is_disjoint(&own.servers));
            groups = apart;
            groups.extend(joined.into_iter().chain([own]).reduce(LaggingLogs::join));
        }

        groups.retain(|group| group.logs.len() > 1 && group.logs.iter().any(|log| log.is_overdue(self)));
        groups.iter().map(|group| group.to_stall(self)).collect()
    }

    /// Advises one command that starts a new term of the logs with these [names](Log::name). `purpose` introduces it.
    pub fn new_term_advice(&self, purpose: &str, logs: &BTreeSet<String>) -> Advice {
        let code = match logs.first().and_then(|name| name.split_once('/')) {
            Some((database, id)) if logs.len() == 1 => {
                format!(
                    "logs::get({}, #{{ database: {} }}).bump_term()",
                    json!(id),
                    json!(database)
                )
            }
            _ => format!("logs::bump_terms({})", json!(logs)),
        };
        let advice = advice![purpose, ": ", Advice::command(format!("eval {}", word(&code)))];

        // During maintenance, no election is held.
        if self.tree.maintenance(self.now).is_active() {
            return Advice::steps([Advice::command("maintenance off"), advice]);
        }
        advice
    }
}
