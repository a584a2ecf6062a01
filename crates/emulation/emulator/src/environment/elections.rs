//! A record of the elections among the agents in this process, for the timeline of a failed test. No server reads it.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex};

use agencysh_model::Candidacy;

use super::ServerNode;
use crate::lock;

/// Number of candidacies that are remembered.
const MAX_CANDIDACIES: usize = 2000;

/// The latest candidacies of a cluster. Clones share them.
#[derive(Clone, Debug, Default)]
pub(crate) struct ElectionRecord(Arc<Mutex<VecDeque<Candidacy>>>);

impl ElectionRecord {
    /// The record of the current server's cluster; `None` in a process with one server.
    pub(crate) fn current() -> Option<Self> {
        ServerNode::with_current(|node| node.environment().elections.clone())
    }

    pub(crate) fn add(&self, candidacy: Candidacy) {
        let mut candidacies = lock(&self.0);
        if candidacies.len() == MAX_CANDIDACIES {
            candidacies.pop_front();
        }
        candidacies.push_back(candidacy);
    }

    /// Changes a candidacy, unless it has been forgotten.
    pub(crate) fn update(&self, term: u64, candidate: &str, change: impl FnOnce(&mut Candidacy)) {
        let mut candidacies = lock(&self.0);
        let found = candidacies
            .iter_mut()
            .rfind(|known| known.term == term && known.candidate == candidate);
        if let Some(candidacy) = found {
            change(candidacy);
        }
    }

    pub(super) fn candidacies(&self) -> Vec<Candidacy> {
        lock(&self.0).iter().cloned().collect()
    }
}
