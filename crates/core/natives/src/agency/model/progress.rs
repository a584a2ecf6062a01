//! Tells whether the records of logs are as good as heartbeats.
//!
//! A leader reports a term as established, or a configuration as committed, only when a quorum has acknowledged it. If
//! that term or configuration was not planned when a call began, then these servers have been alive since.

use std::cell::OnceCell;

use agencysh_model::{Scope, Tree, paths};
use agencysh_store::segments;

/// The planned term and generation of a log. Those of a log that is not planned come before all others.
type Stage = (Option<u64>, Option<u64>);

/// The progress of the logs that a wait names.
pub(super) struct Progress<'a> {
    /// The database and the id of each log.
    logs: Vec<(&'a str, &'a str)>,
    start: OnceCell<Vec<Stage>>,
}

impl<'a> Progress<'a> {
    /// Without an `earlier` tree, the first one that [`Self::shows_life`] gets is the start.
    pub(super) fn new(wanted: &'a Scope, earlier: Option<&Tree>) -> Self {
        let log_at = |path| match Vec::from_iter(segments(path))[..] {
            ["arango", "Plan", "ReplicatedLogs", database, id] => Some((database, id)),
            _ => None,
        };
        let mut progress = Self {
            logs: wanted.paths().into_iter().filter_map(log_at).collect(),
            start: OnceCell::new(),
        };
        if let Some(earlier) = earlier {
            progress.start = progress.stages(&earlier.without_misses()).into();
        }
        progress
    }

    /// Returns whether each log is ready by its records, at a later stage than at the start.
    pub(super) fn shows_life(&self, tree: &Tree) -> bool {
        let stages = self.stages(tree);
        let start = self.start.get_or_init(|| stages.clone());
        let is_ready = |(database, id): &(&str, &str)| {
            let log = tree.log(database, (*id).into());
            log.is_some_and(|log| log.problem().is_none())
        };
        !stages.is_empty() && stages.iter().zip(start).all(|(now, then)| now > then) && self.logs.iter().all(is_ready)
    }

    fn stages(&self, tree: &Tree) -> Vec<Stage> {
        let stage_of = |(database, id): &(&str, &str)| {
            let number = |key| {
                tree.node(format!("{}/{database}/{id}/{key}", paths::PLAN_LOGS))
                    .number()
            };
            (number("currentTerm/term"), number("participantsConfig/generation"))
        };
        self.logs.iter().map(stage_of).collect()
    }
}
