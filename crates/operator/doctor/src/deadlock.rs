//! Jobs that wait for each other's locks.
//!
//! A clean-out or resignation locks its server until all its moves have ended, and a move does not start while its
//! destination is locked in that way. So such a job *waits for* another one if it has a queued move to that one's
//! server. A deadlock is a set of jobs each of which waits for all others, directly or not: a strongly connected
//! component of the wait-for graph. No other job can be part of one, since no other job waits for a lock while it holds
//! one.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::rc::Rc;

use agencysh_model::words::{listed, word};
use agencysh_model::{Advice, Job, JobKind, JobState, Lock, Tree};

use crate::cache::CachedSnapshot;

/// The number of commands in the advice for one deadlock.
const MAX_ADVISED_ABORTS: usize = 10;

/// Jobs that will never end by themselves.
pub(crate) struct Deadlock {
    /// The clean-outs and resignations, ordered by id.
    pub(crate) jobs: Vec<Job>,
    /// Their ids, for a message.
    pub(crate) ids: String,
    /// The commands that end the deadlock.
    pub(crate) remedy: Advice,
}

/// A running job, and its moves that cannot start.
struct WaitingJob<'a> {
    job: Job,
    /// The id of each move, with that of the job that has locked its destination.
    moves: BTreeMap<String, &'a str>,
}

/// A step of a depth-first search, with the id of a job.
enum SearchStep<'a> {
    Enter(&'a str),
    Leave(&'a str),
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

    /// The sets of jobs that wait for each other if only the jobs in `among` exist. A job may also wait for itself.
    ///
    /// This is Kosaraju's algorithm.
    fn cycles<'s>(&'s self, among: &BTreeSet<&'s str>) -> Vec<BTreeSet<&'s str>> {
        // A depth-first search, which notes the order in which it leaves the jobs.
        let mut waiters: HashMap<&'s str, Vec<&'s str>> = HashMap::new();
        let mut visited: HashSet<&'s str> = HashSet::new();
        let mut left = Vec::new();
        let mut steps: Vec<SearchStep<'s>> = among.iter().copied().map(SearchStep::Enter).collect();
        while let Some(step) = steps.pop() {
            match step {
                SearchStep::Leave(id) => left.push(id),
                SearchStep::Enter(id) if visited.contains(id) => {}
                SearchStep::Enter(id) => {
                    visited.insert(id);
                    steps.push(SearchStep::Leave(id));
                    for &holder in self.0[id].moves.values().filter(|holder| among.contains(**holder)) {
                        waiters.entry(holder).or_default().push(id);
                        steps.push(SearchStep::Enter(holder));
                    }
                }
            }
        }

        // In the reverse of that order, a search along the reversed edges finds exactly one component.
        let mut cycles = Vec::new();
        for root in left.into_iter().rev() {
            let mut members: BTreeSet<&'s str> = BTreeSet::new();
            let mut unvisited = vec![root];
            while let Some(id) = unvisited.pop() {
                if visited.remove(id) {
                    members.insert(id);
                    unvisited.extend(waiters.get(id).into_iter().flatten().copied());
                }
            }
            if waiters.get(root).into_iter().flatten().any(|id| members.contains(*id)) {
                cycles.push(members);
            }
        }
        cycles
    }

    /// The commands that take jobs out of a deadlock until none is left. `failing` has the jobs with a failed part.
    fn remedy<'s>(&'s self, mut members: BTreeSet<&'s str>, failing: &BTreeSet<String>) -> Advice {
        let mut commands = Vec::new();
        while commands.len() <= MAX_ADVISED_ABORTS {
            let mut choices: BTreeMap<&'s str, Vec<Advice>> = BTreeMap::new();
            for cycle in self.cycles(&members) {
                choices.extend(cycle.iter().map(|&id| (id, self.aborts_of(id, &cycle))));
            }

            // A job with a failed part has to be repeated anyway, so it gives way first. Then a clean-out does before a
            // resignation, and among equals the later job.
            let effort = |(id, aborts): &(&str, Vec<Advice>)| {
                let can_succeed = !failing.contains(*id);
                (can_succeed, !self.is_clean_out(id), aborts.len())
            };
            let Some((id, aborts)) = choices.into_iter().rev().min_by_key(effort) else {
                return Advice::steps(commands);
            };
            commands.extend(aborts);
            members.remove(id);
        }

        commands.truncate(MAX_ADVISED_ABORTS);
        commands.push(Advice::inspection("doctor"));
        Advice::steps(commands)
    }

    fn is_clean_out(&self, id: &str) -> bool {
        self.0[id].job.kind() == Some(JobKind::CleanOutServer)
    }

    /// The commands that take a job out of its deadlock. A resignation cannot be aborted, but its moves can.
    fn aborts_of(&self, id: &str, members: &BTreeSet<&str>) -> Vec<Advice> {
        if self.is_clean_out(id) {
            return vec![Advice::command(format!("server clean-out --abort {}", word(id)))];
        }

        let stuck = self.0[id].moves.iter().filter(|(_, holder)| members.contains(**holder));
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
    let holder = Lock::exclusive_holder(&destination)?;

    let parent = Job::find(tree, JobState::Pending, job.parent()?)?;
    let is_aborted = parent.kind() == Some(JobKind::CleanOutServer) && parent.abort_requested();
    if !parent.kind()?.vacates_server() || is_aborted {
        return None;
    }
    Some((parent, holder))
}

/// Finds all deadlocks.
pub(crate) fn deadlocks(tree: &Tree) -> Vec<Deadlock> {
    let graph = WaitForGraph::of(tree);
    let waiting: BTreeSet<&str> = graph.0.keys().map(String::as_str).collect();
    let mut components = graph.cycles(&waiting);
    components.retain(|members| members.len() > 1);
    if components.is_empty() {
        return Vec::new();
    }
    components.sort_unstable();

    let failing = jobs_with_failed_parts(tree);
    let mut found = Vec::new();
    for members in components {
        found.push(Deadlock {
            jobs: members.iter().map(|id| graph.0[*id].job.clone()).collect(),
            ids: listed(&members),
            remedy: graph.remedy(members, &failing),
        });
    }
    found
}

/// Returns the deadlock that a job is part of.
pub(crate) fn deadlock_of(snapshot: &CachedSnapshot<'_>, job: &Job) -> Option<Rc<Deadlock>> {
    if job.state != JobState::Pending || !job.kind()?.vacates_server() {
        return None;
    }

    let by_job = snapshot.cache.deadlocks.get(&snapshot.tree, || {
        let mut by_job = HashMap::new();
        for deadlock in deadlocks(&snapshot.tree).into_iter().map(Rc::new) {
            for member in &deadlock.jobs {
                by_job.insert(member.id.clone(), Rc::clone(&deadlock));
            }
        }
        Rc::new(by_job)
    });
    by_job.get(&job.id).cloned()
}
