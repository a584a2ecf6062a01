//! What is known about the servers apart from their health records.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::{Gap, Snapshot, TermAnswers};

/// The servers whose health records were not confirmed by asking them and by reading their heartbeats.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub struct LivenessReport {
    /// The evidence that a server is down although it has not `FAILED`, by server id.
    pub silent: BTreeMap<String, String>,
    /// The ids of the servers that have `FAILED`, but whose endpoint responds.
    pub responding: BTreeSet<String>,
    /// The ids of the servers that are `GOOD` without any evidence. A new leader of the agency keeps the records of its
    /// predecessor for about a minute, even if it gets no heartbeat.
    pub unverified: BTreeSet<String>,
    /// The ids of the coordinators that cannot reach a running DB-server that leads a shard, by the id of that server.
    pub unreachable: BTreeMap<String, BTreeSet<String>>,
    /// The ids of the running coordinators that could not be asked which servers they reach.
    pub unasked: BTreeSet<String>,
    /// The terms that the participants of lagging logs are in, by the [name](crate::Log::name) of the log. They hold
    /// only for the tree that was checked, and so a dump does not keep them.
    #[serde(skip)]
    pub terms: BTreeMap<String, TermAnswers>,
}

impl Snapshot {
    /// Attaches a report to the tree, and adds a gap if it has unverified servers.
    pub fn add_liveness(&mut self, report: LivenessReport) {
        let mut names: Vec<&str> = report.unverified.iter().map(|id| self.tree.server(id).name()).collect();
        names.sort_unstable();
        if !names.is_empty() {
            self.gaps.push(Gap {
                what: format!("the state of {}", names.join(", ")),
                reason: "neither a response nor a heartbeat confirms the agency's health records".to_owned(),
                next_step: "try again in a minute, or from a machine that can reach all servers".to_owned(),
            });
        }
        self.tree = self.tree.with_liveness(report);
    }
}
