//! Background tasks of a registered member: heartbeats, updates of its reboot id, and a coordinator's claim to be the
//! Foxxmaster.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, SystemTime};

use agencysh_client::AsyncAgencyClient;
use agencysh_model::paths::{CURRENT_VERSION, FOXXMASTER, reboot_id};
use agencysh_model::timestamp::timestamp;
use agencysh_model::{STATUS_SERVING, Transaction, Tree, paths};
use serde_json::{Value as Json, json};
use tokio::sync::Mutex;
use tokio::time::MissedTickBehavior;

use super::{Member, MemberRole};
use crate::environment;

/// Timeout of a heartbeat; short, because the next one supersedes it.
const HEARTBEAT_TIMEOUT: Duration = Duration::from_secs(5);

fn heartbeat(role: MemberRole, status: &str, now: SystemTime) -> Json {
    let mut beat = json!({ "status": status, "time": timestamp(now) });
    if role == MemberRole::DbServer {
        beat["health"] = json!({ "status": "GOOD", "backgroundError": false });
    }
    beat
}

/// Sends heartbeats, one at a time.
pub(super) struct HeartbeatSender {
    client: Mutex<AsyncAgencyClient>,
    failures: AtomicU64,
}

impl HeartbeatSender {
    pub(super) fn new(client: &AsyncAgencyClient) -> Self {
        let client = Mutex::new(client.with_timeout(HEARTBEAT_TIMEOUT));
        Self {
            client,
            failures: AtomicU64::default(),
        }
    }

    /// Number of heartbeats that the agency has not confirmed.
    pub(super) fn failures(&self) -> u64 {
        self.failures.load(Ordering::Relaxed)
    }

    /// Sends a heartbeat; a lost one is only logged and counted.
    pub(super) async fn send(&self, member: &Member, status: &str) {
        let path = paths::heartbeat(&member.id);
        let beat = heartbeat(member.role, status, environment::system_now());
        let items = vec![json!([{ path: { "op": "set", "new": beat } }])];
        if let Err(error) = self.client.lock().await.transient(&items).await {
            let error: &dyn std::error::Error = &error;
            log_debug!("heartbeat failed error={error:?}");
            self.failures.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Sends a heartbeat at each interval.
    pub(super) async fn run(self: Arc<Self>, member: Arc<Member>, interval: Duration) {
        let mut ticks = tokio::time::interval(interval);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            ticks.tick().await;
            self.send(&member, STATUS_SERVING).await;
        }
    }
}

/// On each change of the tree, updates the reboot id and lets a coordinator claim the vacant role of Foxxmaster.
pub(super) async fn watch_tree(member: Arc<Member>) {
    let mut changes = member.view.changes();
    loop {
        // This comes before the tree is read, so that no later change is missed.
        changes.mark_unchanged();
        let tree = member.view.tree();
        if let Some(number) = tree.number(&reboot_id(&member.id)) {
            member.adopt_reboot_id(number);
        }

        if member.role == MemberRole::Coordinator
            && let Some(claim) = foxxmaster_claim(&tree, &member.id)
        {
            // Another coordinator may win, which the tree then shows.
            if let Err(error) = member.agency.write(claim).await {
                log_debug!("claiming the Foxxmaster role failed error={error}");
            }
        }

        if changes.changed().await.is_err() {
            return;
        }
    }
}

/// Transaction that makes this coordinator the Foxxmaster, if there is none.
///
/// The Foxxmaster is the one coordinator that runs Foxx queues in ArangoDB. The role is vacant if its key is missing or
/// holds an empty string. The precondition lets only one of several claims succeed.
fn foxxmaster_claim(tree: &Tree, id: &str) -> Option<Transaction> {
    let claim = Transaction::new().set(FOXXMASTER, id).increment(CURRENT_VERSION);
    match tree.get(FOXXMASTER) {
        None if tree.has(paths::CURRENT) => Some(claim.when_missing(FOXXMASTER)),
        Some(master) if master.as_str() == Some("") => Some(claim.when_equal(FOXXMASTER, "")),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use agencysh_model::STATUS_SHUTDOWN;

    use super::super::tests::Agency;
    use super::*;

    /// Spec: cluster-model.md §2.4
    #[test]
    fn only_dbservers_report_their_health() {
        let now = SystemTime::UNIX_EPOCH + Duration::from_secs(1_735_787_045);
        let expected = json!({
            "status": "SERVING", "time": "2025-01-02T03:04:05Z",
            "health": { "status": "GOOD", "backgroundError": false },
        });
        assert_eq!(heartbeat(MemberRole::DbServer, STATUS_SERVING, now), expected);

        let expected = json!({ "status": "SHUTDOWN", "time": "2025-01-02T03:04:05Z" });
        assert_eq!(heartbeat(MemberRole::Coordinator, STATUS_SHUTDOWN, now), expected);
    }

    /// Spec: cluster-model.md §1.3
    #[test]
    fn one_coordinator_becomes_the_foxxmaster_when_there_is_none() {
        let mut agency = Agency::default();
        assert_eq!(foxxmaster_claim(&agency.tree(), "CRDN-a"), None);

        agency.set("/arango/Current/Version", json!(1));
        let winner = foxxmaster_claim(&agency.tree(), "CRDN-a").unwrap();
        let loser = foxxmaster_claim(&agency.tree(), "CRDN-b").unwrap();
        assert!(agency.run(&winner) && !agency.run(&loser));
        assert_eq!(agency.json(FOXXMASTER), json!("CRDN-a"));
        assert_eq!(agency.json("/arango/Current/Version"), json!(2));
        assert_eq!(foxxmaster_claim(&agency.tree(), "CRDN-b"), None);

        agency.set(FOXXMASTER, json!(""));
        let winner = foxxmaster_claim(&agency.tree(), "CRDN-b").unwrap();
        let loser = foxxmaster_claim(&agency.tree(), "CRDN-a").unwrap();
        assert!(agency.run(&winner) && !agency.run(&loser));

        for invalid in [json!(1), json!({}), json!(null)] {
            agency.set(FOXXMASTER, invalid);
            assert_eq!(foxxmaster_claim(&agency.tree(), "CRDN-a"), None);
        }
    }
}
