//! The tree and the log of a running agency, and its changes.
//!
//! How they are read depends on the `Route`. The leader answers reads and long polls. A coordinator, or an agent with
//! only its own copy, has to send its whole state each time. Where possible, data that is missing or may be stale is
//! described by a `Gap` instead of an error, because these functions are needed most when the agency is in trouble.

use std::ops::ControlFlow;
use std::time::{Duration, SystemTime};

use agencysh_client::client::{READ_INTERVAL, Route};
use agencysh_client::{AgencyClient, ClientError};
use agencysh_control::Stop;
use agencysh_model::{Gap, Revision, Snapshot, Tree};
use agencysh_store::recorded::extract_tree;
use agencysh_store::{Store, Value};

use super::SourceError;
use super::recorded::{log_gap, revision_of, visit_log};
use crate::replay::{RecordedLog, ReplayProblem};

/// The file name of a log that comes from a server. It is never shown, as only the `problem` of an error is reported.
const NO_FILE: &str = "";

/// Duration of a long poll.
const POLL_TIMEOUT: Duration = Duration::from_secs(5);

/// Time after which the lack of a leader is reported; an election takes less.
const LEADER_TIMEOUT: Duration = Duration::from_secs(5);

/// See [`Source::snapshot_of`](super::Source::snapshot_of).
pub(crate) fn snapshot(client: &AgencyClient, paths: &[&str]) -> Result<Snapshot, ClientError> {
    if let Some(recorded) = client.recorded_snapshot() {
        return Ok(recorded.clone());
    }

    let (agents, route) = client.probe_agents()?;
    let mut gaps: Vec<_> = route.gap().cloned().into_iter().collect();
    let (root, index) = match (tree_by(client, &route, paths), gaps.first_mut()) {
        // Even without the tree, the state of the agents shows what is wrong.
        (Err(error), Some(gap)) if !matches!(error, ClientError::Stopped(_)) => {
            gap.reason = format!("{}, and cannot be read either: {error}", gap.reason);
            (Value::Null, None)
        }
        (read, _) => read?,
    };

    let lacks_agents = agents.agents.is_empty() || agents.agents.iter().any(|agent| agent.is_unknown());
    if matches!(route, Route::Coordinator) && lacks_agents {
        gaps.push(Gap {
            what: "the state of the agents".to_owned(),
            reason: "the coordinator has not reported them with their leader".to_owned(),
            next_step: "try again, or give the endpoint of an agent".to_owned(),
        });
    }

    // An agent that has just started has an empty copy.
    let is_whole = paths.is_empty() && !matches!(route, Route::Copy(..));
    let tree = if is_whole { Tree::new(root) } else { Tree::excerpt(root) };
    Ok(Snapshot {
        tree,
        now: client.cluster_time()?,
        local_time: Some(client.control().environment().system_now()),
        agents,
        index,
        gaps,
        ..Snapshot::default()
    })
}

/// Reads from the leader, waiting for an election if necessary. If no leader is elected or it is unreachable, returns
/// an agent's own copy with a gap.
pub(super) fn read(client: &AgencyClient, paths: &[&str]) -> Result<(Value, Option<Gap>), ClientError> {
    let error = match client.read_value(paths) {
        Err(
            error @ (ClientError::NoLeader { .. }
            | ClientError::LeaderOutOfReach { .. }
            | ClientError::Rejected { status: 503, .. }),
        ) => error,
        read => return Ok((read?, None)),
    };

    match read_by_new_route(client, paths) {
        Ok(Some(copy)) => Ok(copy),
        Err(stopped @ ClientError::Stopped(_)) => Err(stopped),
        _ => Err(error),
    }
}

/// Looks for a route again after a failed read, and returns the tree and the gap of that route.
fn read_by_new_route(client: &AgencyClient, paths: &[&str]) -> Result<Option<(Value, Option<Gap>)>, ClientError> {
    let route = client.find_route()?;
    // A coordinator has just been asked, and has no copy of its own to offer.
    if matches!(route, Route::Coordinator) {
        return Ok(None);
    }
    let (tree, _index) = tree_by(client, &route, paths)?;
    Ok(Some((tree, route.gap().cloned())))
}

/// A tree with at least `paths`, or with the whole cluster if there are none, and its log index if that is known.
pub(crate) fn tree_by(
    client: &AgencyClient,
    route: &Route,
    paths: &[&str],
) -> Result<(Value, Option<u64>), ClientError> {
    match route {
        Route::Leader if paths.is_empty() => Ok((client.tree()?.root().clone(), None)),
        Route::Leader => Ok((client.read_value(paths)?, None)),
        Route::Copy(..) => {
            let log = log_by(client, route)?;
            Ok((committed_tree(client, &log)?, log.index))
        }
        Route::Coordinator => {
            let state = client.state_by(route)?;
            let tree = extract_tree(&state).ok_or_else(|| invalid_state(client, &ReplayProblem::NoTree))?;
            Ok((tree, Tree::new(state).number("/index")))
        }
    }
}

fn log_by(client: &AgencyClient, route: &Route) -> Result<RecordedLog, ClientError> {
    let is_of_leader = !matches!(route, Route::Copy(..));
    RecordedLog::of_agent(NO_FILE, &client.state_by(route)?, Some(is_of_leader))
        .map_err(|error| invalid_state(client, &error.problem))
}

fn committed_tree(client: &AgencyClient, log: &RecordedLog) -> Result<Value, ClientError> {
    log.committed_tree()
        .map_err(|error| invalid_state(client, &error.problem))
}

fn invalid_state(client: &AgencyClient, problem: &ReplayProblem) -> ClientError {
    ClientError::InvalidResponse {
        endpoint: client.endpoints().join(", "),
        reason: problem.to_string(),
    }
}

/// See [`Source::history`](super::Source::history).
pub(super) fn history(client: &AgencyClient, visit: &mut dyn FnMut(&Revision)) -> Result<Option<Gap>, SourceError> {
    let route = client.find_route()?;
    let gap = match RecordedLog::from_value(NO_FILE, &client.state_by(&route)?) {
        Ok(log) => visit_log(&log, None, client.control(), visit)?,
        Err(error) => Some(log_gap(&error)),
    };
    Ok(gap.or_else(|| route.gap().cloned()))
}

/// See [`Source::follow`](super::Source::follow).
///
/// A lasting gap is reported only once.
pub(super) fn follow(
    client: &AgencyClient,
    last: Revision,
    repeats_when_idle: bool,
    visit: &mut dyn FnMut(Result<&Revision, &Gap>) -> ControlFlow<()>,
) -> Result<(), SourceError> {
    let client = client.clone().with_timeout(client.timeout().min(LEADER_TIMEOUT));
    let mut follower = LogFollower::new(client, last, POLL_TIMEOUT);
    let mut reported = None;

    loop {
        let (revisions, gap) = match follower.read_round() {
            Ok(round) => (round.revisions, round.copy_gap.or(round.skipped_entries)),
            Err(error @ (ClientError::Stopped(_) | ClientError::Unauthorized { .. })) => return Err(error.into()),
            Err(error) => (Vec::new(), Some(connection_gap(&error))),
        };

        // Gaps are compared by their next step, because reasons contain durations and would be reported repeatedly.
        let next_step = gap.as_ref().map(|gap| gap.next_step.clone());
        if let Some(gap) = gap
            && next_step != reported
            && visit(Err(&gap)).is_break()
        {
            return Ok(());
        }
        reported = next_step;

        if repeats_when_idle && revisions.is_empty() && visit(Ok(&follower.last)).is_break() {
            return Ok(());
        }
        if revisions.iter().any(|revision| visit(Ok(revision)).is_break()) {
            return Ok(());
        }
        follower.pause()?;
    }
}

/// Reads the log of a running agency in rounds, each of which continues where the last one has ended.
///
/// While the leader keeps delivering revisions, it is polled again at once. After any other round, there is a
/// [pause](Self::pause), and the route is looked for anew.
#[derive(Debug)]
pub struct LogFollower {
    client: AgencyClient,
    last: Revision,
    poll_timeout: Duration,
    is_leader_known: bool,
}

/// What the agency has answered in one round.
#[derive(Debug)]
pub struct LogRound {
    /// The new revisions, oldest first.
    pub revisions: Vec<Revision>,
    /// Why they come from an agent's own copy, which may be stale.
    pub copy_gap: Option<Gap>,
    /// The entries that are missing before them.
    pub skipped_entries: Option<Gap>,
}

impl LogFollower {
    /// Begins after `last`. A round waits up to `poll_timeout` for the leader to commit an entry.
    pub fn new(client: AgencyClient, last: Revision, poll_timeout: Duration) -> Self {
        Self {
            client,
            last,
            poll_timeout,
            is_leader_known: false,
        }
    }

    /// Reads the revisions since the last round.
    ///
    /// # Errors
    /// The agency cannot be read. A later round may succeed again.
    pub fn read_round(&mut self) -> Result<LogRound, ClientError> {
        let route = if std::mem::take(&mut self.is_leader_known) {
            Route::Leader
        } else {
            self.client.find_route()?
        };
        let revisions = match route {
            Route::Leader => poll(&self.client, &self.last, self.poll_timeout)?,
            _ => read_again(&self.client, &route, &self.last)?,
        };

        let skipped_entries = skipped_entries(&self.last, &revisions);
        if let Some(last) = revisions.last() {
            self.last = last.clone();
            self.is_leader_known = matches!(route, Route::Leader);
        }
        Ok(LogRound {
            revisions,
            copy_gap: route.gap().cloned(),
            skipped_entries,
        })
    }

    /// Waits until the next round is due.
    ///
    /// # Errors
    /// The run was stopped.
    pub fn pause(&self) -> Result<(), Stop> {
        if self.is_leader_known {
            return Ok(());
        }
        self.client.control().sleep(READ_INTERVAL)
    }
}

/// The gap between `last` and the next revisions, if these begin with a later tree instead of the next entry.
fn skipped_entries(last: &Revision, revisions: &[Revision]) -> Option<Gap> {
    let expected = last.index.saturating_add(1);
    let next = revisions.first()?.index;
    if last.index == 0 || next <= expected {
        return None;
    }
    Some(Gap {
        what: format!("the log entries {expected} to {next}"),
        reason: "the agency has compacted or lost them".to_owned(),
        next_step: "only their combined effect is shown".to_owned(),
    })
}

fn connection_gap(error: &ClientError) -> Gap {
    Gap {
        what: "the agency".to_owned(),
        reason: error.to_string(),
        next_step: "check the servers and the connection; reading continues when they respond".to_owned(),
    }
}

/// Waits for entries of the leader's log. They have no timestamps, so they get the time of their arrival.
fn poll(client: &AgencyClient, last: &Revision, timeout: Duration) -> Result<Vec<Revision>, ClientError> {
    // A poll from index 0 returns a snapshot.
    let next = if last.index == 0 {
        0
    } else {
        last.index.saturating_add(1)
    };
    let mut poll = client.poll(next, timeout)?;

    // Another agency is behind the endpoint now, or entries are missing.
    let mut with_expected_index = poll.log.iter().zip(next..=u64::MAX);
    let has_gap = with_expected_index.any(|(entry, index)| entry.index != index);
    let is_broken = poll.commit_index < last.index || has_gap;
    if poll.snapshot.is_none() && is_broken {
        poll = client.poll(0, timeout)?;
    }

    if poll.snapshot.is_none() && poll.log.is_empty() {
        return Ok(Vec::new());
    }

    let time = client.cluster_time()?;
    if let Some(tree) = poll.snapshot {
        return Ok(vec![polled_revision(poll.commit_index, tree.into(), last, time)]);
    }

    let mut store = Store::from_value(last.tree.clone());
    let mut revisions = Vec::with_capacity(poll.log.len());
    for entry in poll.log {
        if let Value::Object(operations) = entry.operations.into() {
            // An entry that fails has no effect in the agency either.
            let _ = store.apply_legacy(&operations);
        }
        revisions.push(polled_revision(entry.index, store.root().clone(), last, time));
    }
    Ok(revisions)
}

/// Builds a revision from a poll. The term is taken from the tree, or from `last` if the tree has none.
fn polled_revision(index: u64, tree: Value, last: &Revision, time: Option<SystemTime>) -> Revision {
    let term = Tree::new(tree.clone()).number("/.agency/term");
    Revision {
        index,
        term: term.or(last.term),
        time,
        client_id: None,
        tree,
    }
}

/// Reads the whole state from a server that cannot be polled, which is a coordinator or a follower.
fn read_again(client: &AgencyClient, route: &Route, last: &Revision) -> Result<Vec<Revision>, ClientError> {
    let log = log_by(client, route)?;

    // Without the entry after `last` nothing can be replayed, so this skips to the present tree.
    if last.index == 0 || log.entry(last.index.saturating_add(1)).is_none() {
        let time = client.cluster_time()?;
        let Some(index) = log.index.filter(|index| *index > last.index) else {
            return Ok(Vec::new());
        };
        return Ok(vec![Revision {
            index,
            term: log.term,
            time,
            client_id: None,
            tree: committed_tree(client, &log)?,
        }]);
    }

    Ok(revisions_after(&log, last))
}

/// Applies the entries that follow `last`, up to the first missing one. The next round then skips to the present tree.
fn revisions_after(log: &RecordedLog, last: &Revision) -> Vec<Revision> {
    // Entries after the index of the tree are not committed yet.
    let committed = log.index.unwrap_or(u64::MAX);
    let mut store = Store::from_value(last.tree.clone());
    let mut revisions = Vec::new();

    for previous in last.index..committed {
        let Some(entry) = log.entry(previous + 1) else {
            break;
        };
        // An entry that fails has no effect in the agency either.
        let _ = store.apply_legacy(&entry.operations);
        revisions.push(revision_of(entry.index, Some(entry), store.root()));
    }
    revisions
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn following_applies_no_entries_across_a_gap() {
        let entries = [1, 2, 3, 5].map(|index| json!({"_key": index.to_string(), "request": {"n": index}}));
        let state = json!({"index": 5, "log": entries});
        let log = RecordedLog::from_value(NO_FILE, &state.into()).unwrap();
        let last = revision_of(1, None, &json!({"n": 1}).into());

        let revisions = revisions_after(&log, &last);
        let indexes: Vec<u64> = revisions.iter().map(|revision| revision.index).collect();
        assert_eq!(indexes, [2, 3]);

        assert_eq!(skipped_entries(&last, &revisions), None);
        assert_eq!(
            skipped_entries(&last, &revisions[1..]).unwrap().what,
            "the log entries 2 to 3"
        );
    }
}
