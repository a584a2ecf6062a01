//! The log of a running agency, and its changes.

use std::ops::ControlFlow;
use std::time::{Duration, SystemTime};

use agencysh_agency::{Store, Value};
use agencysh_client::client::{READ_INTERVAL, Route};
use agencysh_client::{AgencyClient, ClientError};
use agencysh_model::{Gap, Revision, Tree};

use super::SourceError;
use super::recorded::{log_gap, revision_of, visit_log};
use crate::replay::RecordedLog;

/// Duration of a long poll.
const POLL_TIMEOUT: Duration = Duration::from_secs(5);

/// Time after which the lack of a leader is reported; an election takes less.
const LEADER_TIMEOUT: Duration = Duration::from_secs(5);

/// See [`Source::history`](super::Source::history).
pub(super) fn history(client: &AgencyClient, visit: &mut dyn FnMut(&Revision)) -> Result<Option<Gap>, SourceError> {
    let route = client.find_route()?;
    let gap = match RecordedLog::from_value("", &client.state_by(&route)?) {
        Ok(log) => visit_log(&log, None, client.deadline(), visit)?,
        Err(error) => Some(log_gap(&error)),
    };
    Ok(gap.or_else(|| route.gap().cloned()))
}

/// See [`Source::follow`](super::Source::follow).
pub(super) fn follow(
    client: &AgencyClient,
    mut last: Revision,
    repeats_when_idle: bool,
    visit: &mut dyn FnMut(Result<&Revision, &Gap>) -> ControlFlow<()>,
) -> Result<(), SourceError> {
    let client = client.clone().with_timeout(client.timeout().min(LEADER_TIMEOUT));
    let mut is_leader_known = false;
    let mut reported = None;

    loop {
        let read = next_revisions(&client, &last, is_leader_known);
        is_leader_known = matches!(&read, Ok((revisions, Route::Leader)) if !revisions.is_empty());
        let (revisions, gap) = match read {
            Ok((revisions, route)) => (revisions, route.gap().cloned()),
            Err(error @ (ClientError::Stopped(_) | ClientError::Unauthorized { .. })) => {
                return Err(error.into());
            }
            Err(error) => (Vec::new(), Some(connection_gap(&error))),
        };

        // gaps are compared by their next step: reasons have durations in them, and would be reported again and again
        let next_step = gap.as_ref().map(|gap| gap.next_step.clone());
        if let Some(gap) = gap.filter(|_| next_step != reported)
            && visit(Err(&gap)).is_break()
        {
            return Ok(());
        }
        reported = next_step;

        if repeats_when_idle && revisions.is_empty() && visit(Ok(&last)).is_break() {
            return Ok(());
        }
        for revision in revisions {
            if visit(Ok(&revision)).is_break() {
                return Ok(());
            }
            last = revision;
        }

        if !is_leader_known {
            client.deadline().sleep(READ_INTERVAL)?;
        }
    }
}

/// The revisions after `last`, and the route by which they were read.
fn next_revisions(
    client: &AgencyClient,
    last: &Revision,
    is_leader_known: bool,
) -> Result<(Vec<Revision>, Route), ClientError> {
    let route = if is_leader_known {
        Route::Leader
    } else {
        client.find_route()?
    };
    let revisions = match route {
        Route::Leader => poll(client, last)?,
        _ => read_again(client, &route, last)?,
    };
    Ok((revisions, route))
}

fn connection_gap(error: &ClientError) -> Gap {
    Gap {
        what: "the agency".to_owned(),
        reason: error.to_string(),
        next_step: "check the servers and the connection; reading continues when they respond".to_owned(),
    }
}

/// Waits for entries of the leader's log. They have no times, so they get that of their arrival.
fn poll(client: &AgencyClient, last: &Revision) -> Result<Vec<Revision>, ClientError> {
    // a poll from index 0 returns a snapshot
    let next = if last.index == 0 {
        0
    } else {
        last.index.saturating_add(1)
    };
    let mut poll = client.poll(next, POLL_TIMEOUT)?;

    // another agency is behind the endpoint now, or entries are missing
    let is_broken = poll.commit_index < last.index || poll.log.first().is_some_and(|entry| entry.index != next);
    if poll.snapshot.is_none() && is_broken {
        poll = client.poll(0, POLL_TIMEOUT)?;
    }

    let time = Some(client.deadline().environment().system_now());
    if let Some(tree) = poll.snapshot {
        return Ok(vec![polled_revision(poll.commit_index, tree.into(), last, time)]);
    }

    let mut store = Store::from_value(last.tree.clone());
    let revisions = poll.log.into_iter().map(|entry| {
        if let Value::Object(operations) = entry.operations.into() {
            // an entry that fails has no effect in the agency either
            let _ = store.apply_legacy(&operations);
        }
        polled_revision(entry.index, store.root().clone(), last, time)
    });
    Ok(revisions.collect())
}

/// A revision from a poll, whose term is the one in its tree, else that of `last`.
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

/// Reads the whole state where there is no poll: at a coordinator or a follower.
fn read_again(client: &AgencyClient, route: &Route, last: &Revision) -> Result<Vec<Revision>, ClientError> {
    let state = client.state_by(route)?;
    let log = RecordedLog::from_value("", &state).map_err(|error| ClientError::InvalidResponse {
        endpoint: client.endpoints().join(", "),
        reason: error.problem.to_string(),
    })?;

    // without the entry after `last` nothing can be replayed, so this skips to the present tree
    if last.index == 0 || log.entry(last.index.saturating_add(1)).is_none() {
        let time = Some(client.deadline().environment().system_now());
        let present = log.index.zip(log.tree).filter(|(index, _)| *index > last.index);
        let present = present.map(|(index, tree)| Revision {
            index,
            term: log.term,
            time,
            client_id: None,
            tree,
        });
        return Ok(present.into_iter().collect());
    }

    // entries after the index of the tree are not committed yet
    let committed = log.index.unwrap_or(u64::MAX);
    let mut store = Store::from_value(last.tree.clone());
    let new = log
        .entries
        .iter()
        .filter(|entry| entry.index > last.index && entry.index <= committed);
    let revisions = new.map(|entry| {
        // an entry that fails has no effect in the agency either
        let _ = store.apply_legacy(&entry.operations);
        revision_of(entry.index, Some(entry), store.root())
    });
    Ok(revisions.collect())
}
