//! The table rows for the view that shows replicated logs.

use std::borrow::Cow;
use std::collections::HashMap;

use agencysh_doctor::{DatedFinding, Impact};
use agencysh_model::{Log, Tree};
use serde::Serialize;

use crate::path::entry_below;

/// A replicated log with its participants.
#[derive(Serialize)]
pub(crate) struct LogRow<'a> {
    database: &'a str,
    id: Cow<'a, str>,
    /// The impact of its worst problem, and the index of that problem in the overview.
    harm: Option<Impact>,
    problem: Option<usize>,
    term: Option<u64>,
    quorum: Option<u64>,
    /// The highest index that a quorum has reported.
    commit_index: Option<u64>,
    /// The name of the planned leader.
    leader: Option<&'a str>,
    replicas: Vec<ParticipantRow<'a>>,
}

#[derive(Serialize)]
struct ParticipantRow<'a> {
    server: &'a str,
    /// As for the replica of a shard, or `excluded`.
    state: &'static str,
}

/// All replicated logs, by database and id. `problems` are sorted, the worst first.
pub(crate) fn log_rows<'a>(tree: &'a Tree, problems: &[DatedFinding]) -> Vec<LogRow<'a>> {
    let mut worst = HashMap::new();
    for (index, problem) in problems.iter().enumerate().filter(|(_, problem)| problem.is_harmful()) {
        let paths = problem.finding.paths.iter();
        for log in paths.filter_map(|path| entry_below(path, "ReplicatedLogs")) {
            worst.entry(log).or_insert((problem.finding.impact, index));
        }
    }

    let rows = tree.logs().map(|log| {
        let (harm, problem) = worst.get(&(log.database, &*log.id)).copied().unzip();
        LogRow {
            harm,
            problem,
            term: log.term(),
            quorum: log.effective_write_concern(),
            commit_index: commit_index(&log),
            leader: log.leader().map(|id| tree.server(id).name()),
            replicas: log.participants().into_iter().map(|id| participant(&log, id)).collect(),
            database: log.database,
            id: log.id,
        }
    });
    let mut rows: Vec<_> = rows.collect();
    rows.sort_by_key(|row| (row.database, row.id.parse::<u64>().ok()));
    rows
}

fn participant<'a>(log: &Log<'a>, id: &'a str) -> ParticipantRow<'a> {
    let server = log.tree().server(id);
    let is_working = if log.leader() == Some(id) {
        log.is_established()
    } else {
        log.is_in_sync(id)
    };
    let state = if server.is_lost() {
        "lost"
    } else if !log.flags(id).allowed_in_quorum {
        "excluded"
    } else if is_working {
        "in_sync"
    } else {
        "behind"
    };

    ParticipantRow {
        server: server.name(),
        state,
    }
}

/// Estimates the commit index from the *spearheads*, the last entries that the participants have reported. With a
/// quorum of n it is the n-th highest: spearheads of 9, 7 and 4 and a quorum of 2 give 7.
fn commit_index(log: &Log<'_>) -> Option<u64> {
    let reported = |id| log.current.at("localStatus").child(id).at("spearhead/index").number();
    let mut indexes: Vec<u64> = log.participants().into_iter().filter_map(reported).collect();
    indexes.sort_unstable();

    let quorum = usize::try_from(log.effective_write_concern()?).ok()?;
    indexes.into_iter().nth_back(quorum.checked_sub(1)?)
}
