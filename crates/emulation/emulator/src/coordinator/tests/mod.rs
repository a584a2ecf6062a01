//! Coordinators with a real agency, and with invalid content in the tree.

pub(crate) mod simulated_servers;
mod test_cluster;

use std::sync::Arc;
use std::time::Duration;

use agencysh_client::{AsyncAgencyClient, JwtSecret, Outcome};
use agencysh_model::{Transaction, Tree};
use serde_json::{Value as Json, json};
use tokio::task::JoinSet;

pub(crate) use self::test_cluster::{TestCluster, parse_request};
use super::Coordinator;
use crate::environment::{self, Environment, simulate};
use crate::in_process::{InProcessServer, test_agency};
use crate::member::{Member, MemberConfig, MemberRole};
use crate::tasks::BackgroundTasks;

/// An agency of one agent without supervision, and a coordinator.
async fn cluster(environment: &Environment) -> (InProcessServer, AsyncAgencyClient, Arc<Coordinator>) {
    let (agent, client) = test_agency(environment).await;
    let member = Arc::new(Member::for_test(MemberRole::Coordinator, client.clone()));
    let config = MemberConfig::new(MemberRole::Coordinator, "", Vec::new());
    let coordinator = Coordinator::new(member.id.clone(), member, &config, Some(JwtSecret::random()));
    (agent, client, coordinator)
}

/// Sets a key below `/arango`, and returns the log index.
async fn set(client: &AsyncAgencyClient, key: &str, value: Json) -> u64 {
    let transaction = Transaction::new().set(format!("/arango/{key}"), value);
    match client.write(&[transaction]).await.unwrap().outcome(0) {
        Outcome::Applied { index } => index,
        outcome => panic!("{key}: {outcome:?}"),
    }
}

#[test]
fn coordinator_futures_are_send_and_unknown_paths_are_not_handled() {
    simulate(async |environment| {
        fn sendable<T: Send>(future: T) -> T {
            future
        }

        let (_agent, _client, coordinator) = cluster(&environment).await;
        for request in ["GET /_api/version", "GET /", "GET /_admin/server/id", "GET /_api"] {
            assert_eq!(sendable(coordinator.status(request, None)).await, 501, "{request}");
        }

        let tasks = BackgroundTasks::default();
        tasks.spawn(async move { coordinator.remove_unfinished_databases().await });
        tasks.shutdown.cancel();
        tasks.join_or_abort(Duration::MAX).await;
    });
}

/// Spec: cluster-model.md §8.2
#[test]
fn a_real_agency_reports_its_agents_and_its_state() {
    simulate(async |environment| {
        let (agent, _client, coordinator) = cluster(&environment).await;
        let is_visible = |tree: &Tree| tree.has("/.agency/pool");
        assert!(
            coordinator
                .wait_for_condition(Duration::from_secs(10), is_visible)
                .await
        );

        let (status, body) = coordinator.send("GET /_admin/cluster/health", None).await;
        let health = &body["Health"][agent.id()];
        assert_eq!(
            (status, &health["Status"], &health["Leading"]),
            (200, &json!("GOOD"), &json!(true))
        );
        assert_eq!(
            (&health["Role"], &health["Leader"]),
            (&json!("Agent"), &json!(agent.id()))
        );
        assert!(health["LastAckedTime"].is_number() && health["Version"].is_string());

        let (status, dump) = coordinator.send("GET /_api/cluster/agency-dump", None).await;
        assert_eq!((status, &dump["agency"]["arango"]["InitDone"]), (200, &json!(true)));
        assert!(dump["log"].as_array().is_some_and(|log| !log.is_empty()));
    });
}

#[test]
fn recent_writes_of_others_are_visible() {
    simulate(async |environment| {
        let (_agent, client, coordinator) = cluster(&environment).await;
        for n in 0..20 {
            let name = format!("d{n}");
            set(
                &client,
                &format!("Plan/Databases/{name}"),
                json!({"replicationVersion": "2"}),
            )
            .await;
            set(&client, &format!("Target/ToDo/{n}"), json!({"type": "moveShard"})).await;

            let query = format!("GET /_admin/cluster/queryAgencyJob?id={n}");
            assert_eq!(coordinator.send(&query, None).await.1["status"], "ToDo");
            assert_eq!(
                coordinator.send(&format!("GET /_db/{name}/_api/log"), None).await.0,
                200
            );
        }
    });
}

/// Values that a script may write anywhere.
fn invalid_values() -> [Json; 6] {
    [
        json!(null),
        json!(-1.5),
        json!("garbage"),
        json!([{"x": []}, "PRMR-a", 3]),
        json!({"d": 7, "PRMR-a": [], "4": "x", "ToDo": {}, "name": 3, "1": {"shards": []}}),
        json!({"d": {"4": {"leader": [], "participants": 1, "currentTerm": {"leader": "x"},
            "shards": {"s1": 1}, "groupId": "x", "name": "c", "shardsR2": {}, "supervision": 1}}}),
    ]
}

#[tokio::test(start_paused = true)]
async fn invalid_values_in_the_tree_cause_no_crashes() {
    let paths = [
        "Plan",
        "Plan/Databases",
        "Plan/Databases/d",
        "Plan/Collections",
        "Plan/Collections/d",
        "Plan/Collections/d/4",
        "Plan/CollectionGroups",
        "Plan/ReplicatedLogs",
        "Plan/ReplicatedLogs/d",
        "Plan/ReplicatedLogs/d/4",
        "Plan/DBServers",
        "Plan/Version",
        "Current",
        "Current/DBServers",
        "Current/Coordinators",
        "Current/ServersRegistered",
        "Current/ServersRegistered/PRMR-a",
        "Current/ReplicatedLogs",
        "Current/ReplicatedLogs/d/4",
        "Current/Collections",
        "Current/CollectionGroups",
        "Current/MaintenanceDBServers",
        "Target",
        "Target/ToDo",
        "Target/ToDo/4",
        "Target/FailedServers",
        "Target/CleanedServers",
        "Target/ToBeCleanedServers",
        "Target/MapUniqueToShortID",
        "Target/CollectionGroups",
        "Target/CollectionGroups/d/9",
        "Target/CollectionNames",
        "Target/ReplicatedLogs",
        "Supervision",
        "Supervision/Health",
        "Supervision/Health/PRMR-a",
        "Supervision/State",
        "Sync",
    ];
    let requests = [
        ("GET /_admin/cluster/health", json!(null)),
        ("GET /_admin/cluster/queryAgencyJob?id=4", json!(null)),
        ("GET /_admin/cluster/numberOfServers", json!(null)),
        ("GET /_admin/cluster/maintenance", json!(null)),
        ("GET /_admin/cluster/maintenance/PRMR-a", json!(null)),
        ("GET /_api/cluster/endpoints", json!(null)),
        ("GET /_api/database", json!(null)),
        ("GET /_db/d/_api/database/current", json!(null)),
        ("GET /_db/d/_api/collection", json!(null)),
        ("GET /_db/d/_api/collection/c/properties", json!(null)),
        ("GET /_db/d/_api/collection/c/shards?details=true", json!(null)),
        ("GET /_db/d/_api/log", json!(null)),
        ("GET /_db/d/_api/log/4", json!(null)),
        ("GET /_db/d/_api/log/4/head", json!(null)),
        ("GET /_db/d/_api/log/collection-status/c", json!(null)),
        ("POST /_admin/cluster/removeServer", json!("PRMR-a")),
        ("POST /_admin/cluster/cleanOutServer", json!({"server": "DBServer0001"})),
        ("POST /_admin/cluster/cancelAgencyJob", json!({"id": "4"})),
        (
            "POST /_admin/cluster/moveShard",
            json!({"database": "d", "collection": "c", "shard": "s1",
            "fromServer": "PRMR-a", "toServer": "PRMR-b"}),
        ),
        ("POST /_db/d/_api/log", json!({"waitForReady": false})),
        ("POST /_db/d/_api/log/4/leader/PRMR-a", json!(null)),
        ("DELETE /_db/d/_api/log/4/leader", json!(null)),
    ];

    for path in paths {
        for value in invalid_values() {
            let cluster = TestCluster::with_servers(&["PRMR-a", "PRMR-b"], &["CRDN-1"]);
            cluster.add_database("d", "2");
            let entry = json!({"id": "4", "name": "c", "groupId": 9, "shards": {"s1": ["PRMR-a"]}});
            cluster.set("/arango/Plan/Collections/d/4", entry);
            cluster.set(&format!("/arango/{path}"), value.clone());

            let coordinator = cluster.impatient_coordinator("CRDN-1");
            for (request, body) in &requests {
                let (status, _) = coordinator.send(request, Some(body.clone())).await;
                assert!((200..600).contains(&status), "{path} {value}: {request}");
            }
        }
    }
}

/// Spec: cluster-model.md §8.2
#[tokio::test(start_paused = true)]
async fn concurrent_requests_read_the_agency_once() {
    let cluster = TestCluster::with_servers(&["PRMR-a"], &["CRDN-1"]);
    let coordinator = cluster.coordinator("CRDN-1");
    let mut sending = JoinSet::new();
    for _ in 0..50 {
        let coordinator = Arc::clone(&coordinator);
        environment::spawn_in(&mut sending, async move {
            coordinator.status("GET /_api/cluster/endpoints", None).await
        });
    }

    assert!(sending.join_all().await.into_iter().all(|status| status == 200));
    // Each request to an agency that does not respond takes the whole timeout.
    assert!(cluster.commit_index_reads() <= 2, "{}", cluster.commit_index_reads());

    coordinator.status("GET /_api/cluster/endpoints", None).await;
    assert!(cluster.commit_index_reads() <= 3, "{}", cluster.commit_index_reads());
}
