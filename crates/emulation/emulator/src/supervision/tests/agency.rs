//! An agency in memory with a supervision and a clock.

use std::time::{Duration, SystemTime};

use agencysh_model::{SupervisionConfig, Transaction, Tree};
use agencysh_store::Store;
use rand::SeedableRng;
use rand::rngs::StdRng;
use serde_json::Value as Json;

use crate::initial_tree;
use crate::supervision::in_memory::{InMemoryAgency, apply_transaction};
use crate::supervision::round::{AgencyAccess, Round};
use crate::supervision::supervisor::Supervisor;

/// An agency whose rounds run on request.
pub(in crate::supervision) struct TestAgency {
    pub(in crate::supervision) memory: InMemoryAgency,
    pub(in crate::supervision) settings: SupervisionConfig,
    /// The clock.
    pub(in crate::supervision) now: SystemTime,
    /// Start of the leadership.
    leader_since: SystemTime,
    supervisor: Supervisor,
    random: StdRng,
}

impl TestAgency {
    /// An agency without any content.
    pub(in crate::supervision) fn empty() -> Self {
        let now = SystemTime::UNIX_EPOCH + Duration::from_secs(1_800_000_000);
        Self {
            memory: InMemoryAgency::default(),
            settings: SupervisionConfig {
                enabled: true,
                ..SupervisionConfig::default()
            },
            now,
            leader_since: now,
            supervisor: Supervisor::default(),
            random: StdRng::seed_from_u64(1),
        }
    }

    /// An agency with the initial tree of a cluster.
    pub(in crate::supervision) fn bootstrapped() -> Self {
        let mut agency = Self::empty();
        agency.set("/arango", initial_tree());
        agency
    }

    /// Runs a round.
    pub(in crate::supervision) fn round(&mut self) {
        let mut supervisor = std::mem::take(&mut self.supervisor);
        self.stage(|round| supervisor.round(round))
            .expect("an agency in memory stays the leader");
        self.supervisor = supervisor;
    }

    /// Runs a stage alone.
    pub(in crate::supervision) fn stage<T>(&mut self, run: impl FnOnce(&mut Round<'_>) -> T) -> T {
        run(&mut Round {
            agency: &mut self.memory,
            now: self.now,
            leadership_age: self.now.duration_since(self.leader_since).unwrap_or_default(),
            settings: &self.settings,
            random: &mut self.random,
        })
    }

    /// Advances the clock.
    pub(in crate::supervision) fn pass(&mut self, seconds: f64) {
        self.now += Duration::from_secs_f64(seconds);
    }

    /// Makes another agent the leader, whose transient tree is empty.
    pub(in crate::supervision) fn new_leader(&mut self) {
        self.supervisor = Supervisor::default();
        self.memory.transient = Store::default();
        self.leader_since = self.now;
    }

    /// Sets a value, like a script.
    pub(in crate::supervision) fn set(&mut self, path: &str, value: Json) {
        self.apply(Transaction::new().set(path, value));
    }

    /// Deletes a path.
    pub(in crate::supervision) fn delete(&mut self, path: &str) {
        self.apply(Transaction::new().delete(path));
    }

    /// Sets a value in the transient tree, like a heartbeat.
    pub(in crate::supervision) fn set_transient(&mut self, path: &str, value: Json) {
        assert!(self.memory.write_transient(&Transaction::new().set(path, value)));
    }

    /// Runs a transaction whose preconditions must hold.
    pub(in crate::supervision) fn apply(&mut self, transaction: Transaction) {
        assert!(
            apply_transaction(&mut self.memory.persisted, &transaction),
            "{transaction:?}"
        );
    }

    /// Runs a transaction whose preconditions may fail.
    pub(in crate::supervision) fn attempt(&mut self, transaction: Transaction) {
        apply_transaction(&mut self.memory.persisted, &transaction);
    }

    /// Returns the persisted tree.
    pub(in crate::supervision) fn tree(&self) -> Tree {
        Tree::new(self.memory.persisted.root().clone())
    }

    /// Returns the value at a path.
    pub(in crate::supervision) fn get(&self, path: &str) -> Option<Json> {
        self.tree().get(path).map(Json::from)
    }

    /// Returns the value at a path of the transient tree.
    pub(in crate::supervision) fn get_transient(&self, path: &str) -> Option<Json> {
        self.memory.transient().get(path).map(Json::from)
    }

    /// Returns the string at a path.
    pub(in crate::supervision) fn string(&self, path: &str) -> Option<String> {
        self.tree().string(path).map(str::to_owned)
    }
}
