//! Jobs that wait for each other's locks.
//!
//! A clean-out or resignation locks its server until all its moves have ended, and a move does not start while its
//! destination is locked in that way. So such a job *waits for* another one if it has a queued move to that one's
//! server. A deadlock is a set of jobs each of which waits for all others, directly or not: a strongly connected
//! component of the wait-for graph. No other job can be part of one, since no other job waits for a lock while it holds
//! one.

use std::collections::{BTreeMap, BTreeSet};

use agencysh_model::words::word;
use agencysh_model::{Advice, Job, JobKind, JobState, Lock, Tree};

/// The number of commands in the advice for one deadlock.
const MAX_ADVISED_ABORTS: usize = 10;

/// Jobs that will never end by themselves.
pub(crate) struct Deadlock {
    /// The clean-outs and resignations, ordered by id.
    pub(crate) jobs: Vec<Job>,
    /// The commands that end the deadlock.
    pub(crate) remedy: Advice,
}

/// A running job, and its moves that cannot start.
struct WaitingJob<'a> {
    job: Job,
    /// The id of each move, with that of the job that has locked its destination.
    moves: BTreeMap<String, &'a str>,
}

/// The jobs that wait for locks, by id.
struct WaitForGraph<'a>(BTreeMap<String, WaitingJob<'a>>);

impl<'a> WaitForGraph<'a> {
    fn of(tree: &'a Tree) -> Self {
        let mut waiting = BTreeMap::new();
        for queued in Job::all(tree, JobState::ToDo) {
            if let Some((job, holder)) = blocked_parent(tree, &queued) {
                let moves = BTreeMap::new();
                let entry = waiting.entry(job.id.clone()).or_insert(WaitingJob { job, moves });
                entry.moves.insert(queued.id, holder);
            }
        }
        Self(waiting)
    }

    /// The jobs that a job waits for, directly or not.
    fn awaited_by(&self, id: &str) -> BTreeSet<&'a str> {
        let mut awaited = BTreeSet::new();
        let mut unvisited = vec![id];
        while let Some(next) = unvisited.pop() {
            for &holder in self.0.get(next).into_iter().flat_map(|job| job.moves.values()) {
                if awaited.insert(holder) {
                    unvisited.push(holder);
                }
            }
        }
        awaited
    }

    /// The jobs that are in one deadlock with a job, including itself; none if it is in no deadlock.
    fn deadlock_of(&self, id: &str) -> BTreeSet<&'a str> {
        let mut members = self.awaited_by(id);
        members.retain(|member| self.awaited_by(member).contains(id));
        members
    }

    /// Removes jobs until none of `members` is in a deadlock, and returns the commands that have this effect.
    fn resolve(&mut self, tree: &Tree, members: &BTreeSet<&str>) -> Vec<Advice> {
        let failing = jobs_with_failed_parts(tree);
        let mut commands = Vec::new();
        loop {
            let stuck = members.iter().filter(|id| !self.deadlock_of(id).is_empty());
            let choices = stuck.map(|id| (*id, self.aborts_of(id)));
            // A job with a failed part has to be repeated anyway, so it gives way first. Then a clean-out does before a
            // resignation, and among equals the later job.
            let effort = |(id, aborts): &(&str, Vec<Advice>)| {
                let can_succeed = !failing.contains(*id);
                (can_succeed, !self.is_clean_out(id), aborts.len())
            };
            let Some((id, aborts)) = choices.rev().min_by_key(effort) else {
                return commands;
            };
            commands.extend(aborts);
            self.0.remove(id);
        }
    }

    fn is_clean_out(&self, id: &str) -> bool {
        self.0[id].job.kind() == Some(JobKind::CleanOutServer)
    }

    /// The commands that take a job out of its deadlock. A resignation cannot be aborted, but its moves can.
    fn aborts_of(&self, id: &str) -> Vec<Advice> {
        if self.is_clean_out(id) {
            return vec![Advice::command(format!("server clean-out --abort {}", word(id)))];
        }

        let members = self.deadlock_of(id);
        let stuck = self.0[id].moves.iter().filter(|(_, holder)| members.contains(*holder));
        stuck.map(|(id, _)| abort_move(id)).collect()
    }
}

/// The ids of the jobs that have a failed sub-job.
fn jobs_with_failed_parts(tree: &Tree) -> BTreeSet<String> {
    // This only chooses the advice, so a dump without the failed jobs still shows the deadlock.
    let tree = tree.without_recording();
    let failed = Job::all(&tree, JobState::Failed);
    failed.filter_map(|part| part.parent().map(str::to_owned)).collect()
}

/// The command that aborts a move.
pub(crate) fn abort_move(id: &str) -> Advice {
    Advice::command(format!("shard move --abort {}", word(id)))
}

/// For a queued move whose destination is locked, returns its running parent and the id of the job that holds the lock.
/// A job that is being aborted waits for nothing.
pub(crate) fn blocked_parent<'a>(tree: &'a Tree, job: &Job) -> Option<(Job, &'a str)> {
    if job.state != JobState::ToDo || job.kind() != Some(JobKind::MoveShard) || job.abort_requested() {
        return None;
    }
    let destination = tree
        .node("Supervision/DBServers")
        .child(job.string("toServer")?.to_owned());
    let Lock::Exclusive(holder) = Lock::read(&destination) else {
        return None;
    };

    let parent = Job::find(tree, JobState::Pending, job.parent()?)?;
    let is_aborted = parent.kind() == Some(JobKind::CleanOutServer) && parent.abort_requested();
    if !parent.kind()?.vacates_server() || is_aborted {
        return None;
    }
    Some((parent, holder))
}

/// Finds all deadlocks.
pub(crate) fn deadlocks(tree: &Tree) -> Vec<Deadlock> {
    let mut graph = WaitForGraph::of(tree);
    let mut components = BTreeSet::from_iter(graph.0.keys().map(|id| graph.deadlock_of(id)));
    components.retain(|members| members.len() > 1);

    let mut found = Vec::new();
    for members in components {
        let jobs = members.iter().map(|id| graph.0[*id].job.clone()).collect();
        let mut commands = graph.resolve(tree, &members);
        if commands.len() > MAX_ADVISED_ABORTS {
            commands.truncate(MAX_ADVISED_ABORTS);
            commands.push(Advice::inspection("doctor"));
        }
        found.push(Deadlock {
            jobs,
            remedy: Advice::steps(commands),
        });
    }
    found
}

/// Returns the deadlock that a job is part of.
pub(crate) fn deadlock_of(tree: &Tree, job: &Job) -> Option<Deadlock> {
    if job.state != JobState::Pending || !job.kind()?.vacates_server() {
        return None;
    }
    let mut all = deadlocks(tree).into_iter();
    all.find(|deadlock| deadlock.jobs.iter().any(|member| member.id == job.id))
}
