//! Writes of other clients during a round.

use std::time::Duration;

use agencysh_model::{SupervisionConfig, Transaction, Tree};
use rand::SeedableRng;
use rand::rngs::StdRng;
use serde_json::{Value as Json, json};

use super::cluster::{Cluster, mutable};
use crate::supervision::in_memory::InMemoryAgency;
use crate::supervision::round::{AgencyAccess, Round, RoundResult};

/// An agency in which another client writes just before the supervision.
struct ContestedAgency<'a> {
    agency: &'a mut InMemoryAgency,
    foreign_write: Option<Transaction>,
}

impl AgencyAccess for ContestedAgency<'_> {
    fn tree(&self) -> RoundResult<Tree> {
        self.agency.tree()
    }

    fn transient(&self) -> Tree {
        self.agency.transient()
    }

    fn write(&mut self, transactions: &[Transaction]) -> RoundResult<Vec<bool>> {
        if let Some(foreign_write) = self.foreign_write.take() {
            self.agency.write(&[foreign_write])?;
        }
        self.agency.write(transactions)
    }

    fn write_transient(&mut self, transaction: &Transaction) -> bool {
        self.agency.write_transient(transaction)
    }
}

/// Runs the stage while another client writes; returns whether a transaction of the stage was applied.
fn contested_round(cluster: &mut Cluster, foreign_write: Transaction) -> bool {
    let before = cluster.agency.memory.written.len();
    let now = cluster.agency.now;
    let (state, ids, agency) = cluster.parts();
    let mut round = Round {
        agency: &mut ContestedAgency {
            agency,
            foreign_write: Some(foreign_write),
        },
        now,
        leadership_age: Duration::ZERO,
        settings: &SupervisionConfig::default(),
        random: &mut StdRng::seed_from_u64(1),
    };

    state.supervise(&mut round, ids).unwrap();
    // The other client's write is counted among the written transactions too.
    cluster.agency.memory.written.len() > before + 1
}

/// Changes the Target.
type Edit = fn(&mut Cluster);

/// A cluster with a converged group of two collections.
fn shop() -> Cluster {
    let mut cluster = Cluster::new(&["a", "b", "c"]);
    cluster.request_collection(10, "20", json!({}));
    cluster.request_collection(10, "21", json!({}));
    cluster.request_group(10, 1, &["20", "21"], mutable(2));
    cluster.settle();
    cluster
}

#[test]
fn a_group_that_changes_during_a_round_is_checked_again() {
    let group = "/arango/Target/CollectionGroups/shop/10";
    let requested: [(&str, Edit); 4] = [
        ("attributes", |cluster| {
            let mut requested = mutable(2);
            requested["waitForSync"] = json!(true);
            cluster.request_group(10, 2, &["20", "21"], requested);
        }),
        ("a collection less", |cluster| {
            cluster.request_group(10, 2, &["20"], mutable(2))
        }),
        ("a property", |cluster| {
            cluster
                .agency
                .set("/arango/Target/Collections/shop/20/schema", json!({"rule": {}}));
        }),
        ("no collections", |cluster| {
            cluster
                .agency
                .set("/arango/Plan/CollectionGroups/shop/10/collections", json!({}));
            cluster.request_group(10, 2, &[], mutable(2));
        }),
    ];

    for (name, edit) in requested {
        let mut cluster = shop();
        edit(&mut cluster);
        let newer = Transaction::new().set(format!("{group}/version"), 3);
        assert!(!contested_round(&mut cluster, newer), "{name}");
        assert!(cluster.round() > 0, "{name}");
    }

    // A deleted group is not created again.
    let mut cluster = shop();
    cluster.request_group(10, 2, &["20"], mutable(2));
    assert!(!contested_round(&mut cluster, Transaction::new().delete(group)));
    assert_eq!((cluster.round(), cluster.get(group)), (0, Json::Null));
}

#[test]
fn a_log_that_changes_during_a_round_takes_no_step() {
    let mut cluster = shop();
    cluster.request_group(10, 2, &["20", "21"], mutable(3));
    cluster.round();
    cluster.round();

    let log = cluster.logs(10)[0];
    let path = format!("/arango/Target/ReplicatedLogs/shop/{log}");
    let newer = Transaction::new().set(format!("{path}/version"), 7);
    assert!(!contested_round(&mut cluster, newer));
    assert_eq!(cluster.participants(log).len(), 2);

    assert_eq!(cluster.round(), 1);
    assert_eq!(
        (cluster.participants(log).len(), &cluster.log(log)["version"]),
        (3, &json!(8))
    );
}
