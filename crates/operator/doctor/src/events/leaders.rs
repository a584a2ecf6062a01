//! The planned leaders of shards and replicated logs.
//!
//! A shard's leader is replaced in one write. A log may pass through a term without a leader, so its former leader is
//! remembered until the election is over and both can be named in one line.

use std::collections::HashMap;

use agencysh_model::{Job, Log, Shard};

use super::entry::{Changed, EntryDiff};
use super::occurrence::{Affected, Occurrence};
use super::timeline::EventTimeline;
use super::{EventKind, collections, jobs, logs};

/// The jobs whose state a log entry changes, by the shard that they name.
type JobsByShard<'a> = HashMap<&'a str, &'a Job>;

#[derive(Debug, Default)]
pub(super) struct Leaders {
    /// The previous leader of each log that is in an election, by database and log id.
    former_log_leaders: HashMap<(String, String), String>,
}

impl Leaders {
    /// `jobs` are the jobs whose state this log entry changes.
    pub(super) fn observe(&mut self, entry: &EntryDiff<'_>, jobs: &[Job], timeline: &mut EventTimeline) {
        // In reverse, so that the first job of each shard remains.
        let by_shard: JobsByShard<'_> = jobs
            .iter()
            .rev()
            .filter_map(|job| Some((job.string("shard")?, job)))
            .collect();
        observe_shards(entry, &by_shard, timeline);
        self.observe_logs(entry, &by_shard, timeline);
    }

    fn observe_logs(&mut self, entry: &EntryDiff<'_>, jobs: &JobsByShard<'_>, timeline: &mut EventTimeline) {
        for (database, plan) in entry.database_entries("Plan", "ReplicatedLogs") {
            let key = (database.to_owned(), plan.key.to_owned());
            let remembered = self.former_log_leaders.remove(&key);
            let Some(log) = entry.after.log(database, plan.key.into()) else {
                continue;
            };
            let before = entry.before.log(database, plan.key.into());
            let is_new_term = before
                .as_ref()
                .is_none_or(|old| (old.term(), old.leader()) != (log.term(), log.leader()));
            let former = before.and_then(|log| log.leader()).map(str::to_owned).or(remembered);

            match (former, log.leader()) {
                // An election has begun, or is still going on.
                (Some(former), None) => {
                    self.former_log_leaders.insert(key, former);
                }
                (former, Some(leader)) if is_new_term && logs::is_standalone(&log) => {
                    timeline.add(new_log_term(entry, &log, former.as_deref(), leader));
                }
                // The log belongs to a collection group, so its shards change their leader with it.
                (Some(former), Some(leader)) if former != leader => {
                    for shard in log.shards() {
                        timeline.add(new_shard_leader(entry, &shard, &former, leader, jobs));
                    }
                    timeline.add(new_leader(entry, Affected::log(&log), &former, leader, None));
                }
                _ => {}
            }
        }
    }
}

/// Reports the new leaders of shards with replication version 1.
fn observe_shards(entry: &EntryDiff<'_>, jobs: &JobsByShard<'_>, timeline: &mut EventTimeline) {
    for (database, plan) in entry.database_entries("Plan", "Collections") {
        for servers in plan.child("shards").children() {
            // Most changes of the Plan concern only followers, and this cheap test rules them out.
            if !is_first_server_replaced(servers) {
                continue;
            }

            let shard = |tree| collections::visible(tree, database, plan.key)?.shard(servers.key);
            let (Some(old), Some(new)) = (shard(entry.before), shard(entry.after)) else {
                continue;
            };
            if let Some(former) = old.leader()
                && let Some(leader) = new.leader()
                && former != leader
                && !new.is_replicated_by_log()
            {
                timeline.add(new_shard_leader(entry, &new, former, leader, jobs));
            }
        }
    }
}

fn is_first_server_replaced(servers: Changed<'_>) -> bool {
    let old = servers.before.and_then(|list| list.as_array()?.first());
    let new = servers.after.and_then(|list| list.as_array()?.first());
    old.is_some() && new.is_some() && old != new
}

/// The job that has changed the leader of a shard. Jobs name and lock the shard of the prototype.
fn responsible_job(shard: &Shard<'_>, changed_jobs: &JobsByShard<'_>) -> Option<Job> {
    let prototype = shard.prototype();
    let changed = changed_jobs.get(prototype.name).copied();
    changed
        .cloned()
        .or_else(|| Job::find_open(shard.tree(), prototype.lock().holders().first()?))
}

fn new_shard_leader(
    entry: &EntryDiff<'_>,
    shard: &Shard<'_>,
    former: &str,
    leader: &str,
    jobs: &JobsByShard<'_>,
) -> Occurrence {
    let job = responsible_job(shard, jobs);
    let job = job.as_ref().map(|job| jobs::reported_id(entry.after, job));
    new_leader(entry, Affected::shard(shard), former, leader, job)
}

/// Clients of a log see its terms, so every new term is reported, even if the leader stays the same.
fn new_log_term(entry: &EntryDiff<'_>, log: &Log<'_>, former: Option<&str>, leader: &str) -> Occurrence {
    let term = log.term().unwrap_or_default();
    let end = match former {
        None => format!(" for term {term}"),
        Some(former) if former == leader => format!(" again, for term {term}"),
        Some(former) => format!(" for term {term}, in place of {}", entry.before.server(former).name()),
    };

    let name = entry.after.server(leader).name();
    Occurrence::notice(EventKind::LeaderChanged, format!("{name} became the leader of "))
        .of(Affected::log(log), end)
        .servers([leader])
        .servers(former)
}

fn new_leader(entry: &EntryDiff<'_>, affected: Affected, former: &str, leader: &str, job: Option<&str>) -> Occurrence {
    let name = entry.after.server(leader).name();
    let former_name = entry.before.server(former).name();

    let kind = EventKind::LeaderChanged;
    let occurrence = match job {
        Some(job) => Occurrence::notice(kind, format!("made {name} the leader of ")).by_job(job),
        None => Occurrence::notice(kind, format!("{name} became the leader of ")),
    };
    occurrence
        .of(affected, format!(", in place of {former_name}"))
        .servers([leader, former])
}
