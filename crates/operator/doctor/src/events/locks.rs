//! The lock of a hot backup, and locks of servers and shards that outlive their jobs.
//!
//! Jobs take and release locks all the time, which is not worth a line. The locks are tracked only to notice when one
//! becomes *stale*, which means that its holder is no open job. An invalid lock has the empty string as its holder.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use agencysh_model::{Job, Lease, Lock, Tree};

use super::EventKind::{LockReleased, LockStale, LockTaken};
use super::entry::EntryDiff;
use super::maintenance::limit;
use super::occurrence::Occurrence;
use super::timeline::{EventTimeline, OccurrenceId};
use crate::Severity;

const SERVERS: &str = "DBServers";
const SHARDS: &str = "Shards";

/// The key of a lock's table below `Supervision`, and the server or shard.
type LockKey = (&'static str, String);

#[derive(Debug, Default)]
pub(super) struct Locks {
    /// The locks of each job, by job id. A stale lock comes with the occurrence that reported it.
    held: HashMap<String, BTreeMap<LockKey, Option<OccurrenceId>>>,
}

impl Locks {
    /// `jobs` are the jobs whose state this log entry changes.
    pub(super) fn observe(&mut self, entry: &EntryDiff<'_>, jobs: &[Job], timeline: &mut EventTimeline) {
        observe_hot_backup(entry, timeline);

        // A lock becomes stale when its job ends, or when it is taken for a job that is not open.
        let mut suspects: BTreeSet<&str> = jobs.iter().map(|job| job.id.as_str()).collect();
        for table in [SERVERS, SHARDS] {
            for name in entry.keys(&[("Supervision", table)]) {
                let key = (table, name.to_owned());
                let before = lock(entry.before, table, name);
                let after = lock(entry.after, table, name);
                for job in holders_only_in(&before, &after) {
                    self.release(entry.before, job, &key, timeline);
                }
                // A lock that is known already keeps its entry, so that it is not reported twice.
                for job in holders_only_in(&after, &before) {
                    self.held
                        .entry(job.to_owned())
                        .or_default()
                        .entry(key.clone())
                        .or_default();
                    suspects.insert(job);
                }
            }
        }

        self.report_stale(entry, suspects, timeline);
    }

    /// Reports each lock of these jobs once, if its job is not open.
    fn report_stale(&mut self, entry: &EntryDiff<'_>, jobs: BTreeSet<&str>, timeline: &mut EventTimeline) {
        for job in jobs {
            let Some(locks) = self.held.get_mut(job) else { continue };
            if Job::find_open(entry.after, job).is_some() {
                continue;
            }
            for (key, stale) in locks.iter_mut().filter(|(_, stale)| stale.is_none()) {
                let name = locked_name(entry.after, key);
                let text = if job.is_empty() {
                    format!("{name} has an invalid lock, which blocks its jobs")
                } else {
                    format!("{name} is locked by job {job}, which is not running")
                };
                *stale = Some(timeline.add(about(Occurrence::new(LockStale, Severity::Error, text), key, job)));
            }
        }
    }

    /// Forgets that a job holds a lock, and reports the release if the lock was reported as stale.
    fn release(&mut self, tree: &Tree, job: &str, key: &LockKey, timeline: &mut EventTimeline) {
        let Some(locks) = self.held.get_mut(job) else { return };
        let stale = locks.remove(key).flatten();
        if locks.is_empty() {
            self.held.remove(job);
        }

        // If the line about the stale lock can still be withdrawn, its release needs no line either.
        if stale.is_some_and(|stale| !timeline.withdraw(stale)) {
            let text = format!("the stale lock of {} is gone", locked_name(tree, key));
            timeline.add(about(Occurrence::notice(LockReleased, text), key, job));
        }
    }
}

fn lock<'a>(tree: &'a Tree, table: &'static str, name: &'a str) -> Lock<'a> {
    Lock::read(&tree.node("Supervision").at(table).child(name))
}

/// The jobs that hold `lock`, but not `other`.
fn holders_only_in<'a>(lock: &Lock<'a>, other: &Lock<'_>) -> Vec<&'a str> {
    let others: HashSet<&str> = other.holders().iter().copied().collect();
    lock.holders()
        .iter()
        .copied()
        .filter(|job| !others.contains(*job))
        .collect()
}

fn locked_name(tree: &Tree, (table, name): &LockKey) -> String {
    if *table == SERVERS {
        tree.server(name).name().to_owned()
    } else {
        format!("shard {name}")
    }
}

/// Adds the server and the job that a lock concerns to an occurrence.
fn about(mut occurrence: Occurrence, (table, name): &LockKey, job: &str) -> Occurrence {
    if *table == SERVERS {
        occurrence = occurrence.servers([name]);
    }
    if !job.is_empty() {
        occurrence = occurrence.job(job);
    }
    occurrence
}

fn observe_hot_backup(entry: &EntryDiff<'_>, timeline: &mut EventTimeline) {
    if !entry.touches("Target", "HotBackup") {
        return;
    }

    // No present time is passed, so the lock counts as active until a log entry removes it.
    let occurrence = match (entry.before.hot_backup_lock(None), entry.after.hot_backup_lock(None)) {
        (Lease::Absent, Lease::Active { until }) => {
            Occurrence::notice(LockTaken, format!("a hot backup holds its lock {}", limit(until)))
        }
        (Lease::Active { .. }, Lease::Absent) => Occurrence::notice(LockReleased, "the lock of the hot backup is gone"),
        _ => return,
    };
    timeline.add(occurrence);
}
