//! The context of a supervision round: inputs, access to the agency, unique ids from `Sync/LatestID`, and the health of
//! DB-servers for `groups` and `logs`.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime};

use agencysh_model::timestamp::timestamp;
use agencysh_model::{LATEST_ID, ServerId, SupervisionConfig, Transaction, Tree, paths};
use rand::rngs::StdRng;
use serde_json::json;

use crate::agent::LeadershipLost;

/// One pass of the supervision.
pub(super) struct Round<'a> {
    pub(super) agency: &'a mut dyn AgencyAccess,
    /// Start of the round.
    pub(super) now: SystemTime,
    /// Time for which the agent has been the leader.
    pub(super) leadership_age: Duration,
    /// Thresholds and delays.
    pub(super) settings: &'a SupervisionConfig,
    /// Source of random choices.
    pub(super) random: &'a mut StdRng,
}

impl Round<'_> {
    /// Returns the newest tree.
    pub(super) fn tree(&self) -> RoundResult<Tree> {
        self.agency.tree()
    }

    /// Runs transactions one by one; those with a failed precondition have no effect.
    pub(super) fn apply_all(&mut self, transactions: &[Transaction]) -> RoundResult {
        self.agency.write(transactions).map(drop)
    }

    /// Runs a transaction; returns whether it was applied.
    pub(super) fn apply(&mut self, transaction: Transaction) -> RoundResult<bool> {
        Ok(self.agency.write(&[transaction])? == [true])
    }

    /// The start of the round as a timestamp.
    pub(super) fn timestamp(&self) -> String {
        timestamp(self.now)
    }

    /// The timestamp after a delay in seconds; empty if there is none.
    pub(super) fn timestamp_after(&self, delay: u64) -> String {
        match self.now.checked_add(Duration::from_secs(delay)) {
            Some(time) if delay > 0 => timestamp(time),
            _ => String::new(),
        }
    }
}

/// Result of a stage of a round.
pub(crate) type RoundResult<T = ()> = Result<T, LeadershipLost>;

/// Access to the agency during a round.
pub(crate) trait AgencyAccess {
    /// Returns the newest tree, including all writes of this round.
    fn tree(&self) -> RoundResult<Tree>;

    /// Returns the newest transient tree.
    fn transient(&self) -> Tree;

    /// Runs transactions one by one; returns for each whether it was applied.
    fn write(&mut self, transactions: &[Transaction]) -> RoundResult<Vec<bool>>;

    /// Runs a transaction on the transient tree; returns whether it was applied.
    fn write_transient(&mut self, transaction: &Transaction) -> bool;

    /// Counts a failed DB-server in the metrics of the agent, if there is one.
    fn count_failed_server(&self) {}
}

/// Minimum number of ids in a block.
const BLOCK_SIZE: u64 = 10_000;

/// Ids stay well below the limit of the signed integers that the agency increments.
const ID_LIMIT: u64 = 1 << 62;

/// Reserved ids that are not used yet.
#[derive(Debug, Default)]
pub(super) struct IdPool {
    next: u64,
    end: u64,
    error_logged: bool,
}

impl IdPool {
    /// A pool with the ids from `next` to `end - 1`.
    #[cfg(test)]
    pub(super) fn between(next: u64, end: u64) -> Self {
        Self {
            next,
            end,
            error_logged: false,
        }
    }

    /// Reserves a block unless `count` ids are left; returns whether there are enough now.
    pub(super) fn reserve(&mut self, round: &mut Round<'_>, count: u64) -> RoundResult<bool> {
        if count <= self.end.saturating_sub(self.next) {
            return Ok(true);
        }

        let tree = round.tree()?;
        let latest = if tree.has(LATEST_ID) {
            tree.number(LATEST_ID)
        } else {
            Some(0)
        };

        // Other clients use either the old or the new counter value, so leave out both ends of the block.
        let step = count.saturating_add(1).max(BLOCK_SIZE);
        let end = latest
            .and_then(|latest| latest.checked_add(step))
            .filter(|end| *end < ID_LIMIT);
        let Some(end) = end else {
            if !self.error_logged {
                self.error_logged = true;
                log_error!("cannot reserve ids: {LATEST_ID} is not a valid number");
            }
            return Ok(false);
        };

        // The ids belong to the client that incremented the number, so the number must be unchanged.
        let reserved = round.apply(
            Transaction::new()
                .operation(LATEST_ID, json!({ "op": "increment", "step": step }))
                .when_unchanged(LATEST_ID, tree.get(LATEST_ID)),
        )?;
        if reserved {
            self.next = end - step + 1;
            self.end = end;
        }
        Ok(reserved)
    }

    /// Returns the next id; `None` if all are used.
    pub(super) fn next_id(&mut self) -> Option<u64> {
        if self.next >= self.end {
            return None;
        }
        let id = self.next;
        self.next += 1;
        Some(id)
    }
}

/// Health of one DB-server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct DbServerHealth {
    pub(super) reboot_id: u64,
    /// True if its status is `GOOD` or `BAD`.
    pub(super) ok: bool,
}

/// All DB-servers in the Plan that have a reboot id. All others count as failed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct HealthMap(pub(super) BTreeMap<ServerId, DbServerHealth>);

impl HealthMap {
    /// Reads the persisted health.
    pub(super) fn read(tree: &Tree) -> Self {
        let servers = tree.children(paths::PLAN_DB_SERVERS).filter_map(|(id, _)| {
            let server = tree.server(id);
            let health = DbServerHealth {
                reboot_id: server.reboot_id()?,
                ok: server.is_alive(),
            };
            Some((id.into(), health))
        });
        Self(servers.collect())
    }

    /// Returns whether a server is `GOOD` or `BAD`.
    pub(super) fn is_ok(&self, server: &str) -> bool {
        self.0.get(server).is_some_and(|health| health.ok)
    }

    pub(super) fn reboot_id(&self, server: &str) -> Option<u64> {
        self.0.get(server).map(|health| health.reboot_id)
    }

    /// Returns the servers that were added, removed or changed in `newer`.
    pub(super) fn changed_servers(&self, newer: &Self) -> Vec<ServerId> {
        let ids = self
            .0
            .keys()
            .chain(newer.0.keys().filter(|id| !self.0.contains_key(*id)));
        ids.filter(|id| self.0.get(*id) != newer.0.get(*id)).cloned().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::supervision::tests::TestAgency;

    fn drawn(ids: &mut IdPool) -> Vec<u64> {
        std::iter::from_fn(|| ids.next_id()).collect()
    }

    /// Spec: S2
    #[test]
    fn ids_are_reserved_in_exclusive_blocks() {
        let mut agency = TestAgency::bootstrapped();
        let mut a = IdPool::default();
        let mut b = IdPool::default();
        assert_eq!(a.next_id(), None);
        assert!(agency.stage(|round| a.reserve(round, 1)).unwrap());
        assert!(agency.stage(|round| b.reserve(round, 1)).unwrap());
        assert!(agency.stage(|round| a.reserve(round, 9_999)).unwrap());
        assert_eq!(agency.get(LATEST_ID), Some(json!(20_001)));

        let first = drawn(&mut a);
        let second = drawn(&mut b);
        assert_eq!((first.first(), first.last()), (Some(&2), Some(&10_000)));
        assert_eq!((second.first(), second.last()), (Some(&10_002), Some(&20_000)));
        assert!(agency.stage(|round| a.reserve(round, 25_000)).unwrap());

        let many = drawn(&mut a);
        assert_eq!((many.len(), many.first()), (25_000, Some(&20_002)));
        assert_eq!(agency.get(LATEST_ID), Some(json!(45_002)));
    }

    /// Spec: cluster-model.md §7.2
    #[test]
    fn an_invalid_latest_id_gives_no_ids_and_a_missing_one_starts_the_count() {
        for invalid in [json!(-5), json!("x"), json!(u64::MAX), json!(i64::MAX), json!({})] {
            let mut agency = TestAgency::bootstrapped();
            agency.set(LATEST_ID, invalid.clone());
            let mut ids = IdPool::default();
            assert!(!agency.stage(|round| ids.reserve(round, 1)).unwrap(), "{invalid}");
            assert_eq!(ids.next_id(), None);
        }

        let mut agency = TestAgency::bootstrapped();
        agency.delete(LATEST_ID);
        let mut ids = IdPool::default();
        assert!(agency.stage(|round| ids.reserve(round, 1)).unwrap());
        assert_eq!(ids.next_id(), Some(1));
    }
}

#[cfg(test)]
mod health_map_tests {
    use serde_json::json;

    use super::*;

    fn tree(statuses: &[(&str, Option<&str>, Option<u64>)]) -> Tree {
        let mut json = json!({"arango": {
            "Plan": {"DBServers": {}},
            "Current": {"ServersKnown": {"PRMR-unplanned": {"rebootId": 1}}},
            "Supervision": {"Health": {"PRMR-unplanned": {"Status": "GOOD"}}},
        }});

        for (id, status, reboot_id) in statuses {
            json["arango"]["Plan"]["DBServers"][id] = json!("none");
            if let Some(status) = status {
                json["arango"]["Supervision"]["Health"][id]["Status"] = json!(status);
            }
            if let Some(reboot_id) = reboot_id {
                json["arango"]["Current"]["ServersKnown"][id]["rebootId"] = json!(reboot_id);
            }
        }

        json.into()
    }

    /// Spec: cluster-model.md §3.4
    #[test]
    fn planned_servers_with_a_reboot_id_are_in_it_and_bad_is_good_enough() {
        let map = HealthMap::read(&tree(&[
            ("a", Some("GOOD"), Some(1)),
            ("b", Some("BAD"), Some(2)),
            ("c", Some("FAILED"), Some(3)),
            ("d", None, Some(4)),
            ("e", Some("GOOD"), None),
        ]));
        let servers: Vec<_> = map
            .0
            .iter()
            .map(|(id, health)| (&**id, health.reboot_id, health.ok))
            .collect();
        assert_eq!(
            servers,
            [("a", 1, true), ("b", 2, true), ("c", 3, false), ("d", 4, false)]
        );
        assert!(map.is_ok("a") && !map.is_ok("c") && !map.is_ok("e") && !map.is_ok("unplanned"));
        assert_eq!((map.reboot_id("c"), map.reboot_id("e")), (Some(3), None));
    }

    #[test]
    fn invalid_health_records_count_as_failed() {
        let map = HealthMap::read(&Tree::from(json!({"arango": {
            "Plan": {"DBServers": {"a": "none", "b": 1, "": {}}},
            "Current": {"ServersKnown": {"a": {"rebootId": "1"}, "b": {"rebootId": 2.0}}},
            "Supervision": {"Health": {"a": "GOOD", "b": {"Status": 1}}},
        }})));
        let servers: Vec<_> = map
            .0
            .iter()
            .map(|(id, health)| (&**id, health.reboot_id, health.ok))
            .collect();
        assert_eq!(servers, [("b", 2, false)]);
    }

    #[test]
    fn changed_servers_are_new_removed_or_have_another_health() {
        let old = HealthMap::read(&tree(&[
            ("a", Some("GOOD"), Some(1)),
            ("b", Some("GOOD"), Some(1)),
            ("c", Some("GOOD"), Some(1)),
            ("d", Some("GOOD"), Some(1)),
        ]));
        let new = HealthMap::read(&tree(&[
            ("a", Some("BAD"), Some(1)),
            ("b", Some("FAILED"), Some(1)),
            ("c", Some("GOOD"), Some(2)),
            ("e", Some("GOOD"), Some(1)),
        ]));
        let changed: Vec<_> = old.changed_servers(&new).iter().map(ToString::to_string).collect();
        assert_eq!(changed, ["b", "c", "d", "e"]);
        assert!(old.changed_servers(&old).is_empty());
    }
}
