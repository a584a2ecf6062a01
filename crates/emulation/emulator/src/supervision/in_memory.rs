//! An agency in memory, for tests.

use std::time::{Duration, SystemTime};

use agencysh_model::{SupervisionConfig, Transaction, Tree};
use agencysh_store::Store;
use agencysh_store::store::transaction::{TransactionOutcome, apply};
use rand::SeedableRng;
use rand::rngs::StdRng;

use super::{AgencyAccess, LogSupervisor, Round, RoundResult};

/// The persisted and the transient tree, without Raft.
#[derive(Debug, Default)]
pub(super) struct InMemoryAgency {
    pub(super) persisted: Store,
    pub(super) transient: Store,
    /// The transactions that were applied to the persisted tree.
    pub(super) written: Vec<Transaction>,
}

/// Runs a transaction; returns whether it was applied.
pub(super) fn apply_transaction(store: &mut Store, transaction: &Transaction) -> bool {
    let outcome = apply(store, &transaction.to_value());
    let applied = matches!(outcome, TransactionOutcome::Applied { .. });
    let is_valid = applied || matches!(outcome, TransactionOutcome::PreconditionFailed { .. });
    assert!(is_valid, "{outcome:?}: {transaction:?}");
    applied
}

impl AgencyAccess for InMemoryAgency {
    fn tree(&self) -> RoundResult<Tree> {
        Ok(Tree::new(self.persisted.root().clone()))
    }

    fn transient(&self) -> Tree {
        Tree::new(self.transient.root().clone())
    }

    fn write(&mut self, transactions: &[Transaction]) -> RoundResult<Vec<bool>> {
        let mut results = Vec::new();
        for transaction in transactions {
            let applied = apply_transaction(&mut self.persisted, transaction);
            if applied {
                self.written.push(transaction.clone());
            }
            results.push(applied);
        }
        Ok(results)
    }

    fn write_transient(&mut self, transaction: &Transaction) -> bool {
        apply_transaction(&mut self.transient, transaction)
    }
}

/// The supervision of replicated logs alone, on a tree in memory.
#[derive(Debug)]
pub(crate) struct InMemoryLogSupervision {
    agency: InMemoryAgency,
    logs: LogSupervisor,
    settings: SupervisionConfig,
    random: StdRng,
}

impl InMemoryLogSupervision {
    /// Supervises the logs of a tree.
    pub(crate) fn new(tree: Store) -> Self {
        Self {
            agency: InMemoryAgency {
                persisted: tree,
                ..InMemoryAgency::default()
            },
            logs: LogSupervisor::default(),
            settings: SupervisionConfig::default(),
            random: StdRng::seed_from_u64(1),
        }
    }

    /// The tree, to be changed as servers and scripts do.
    pub(crate) fn tree(&mut self) -> &mut Store {
        &mut self.agency.persisted
    }

    /// Runs a round; returns the number of applied transactions.
    pub(crate) fn round(&mut self) -> usize {
        let before = self.agency.written.len();
        let round = &mut Round {
            agency: &mut self.agency,
            now: SystemTime::UNIX_EPOCH,
            leadership_age: Duration::ZERO,
            settings: &self.settings,
            random: &mut self.random,
        };

        self.logs
            .supervise(round)
            .expect("an agency in memory is always the leader");
        self.agency.written.len() - before
    }
}
