//! HTTP API of replicated logs.

use axum::http::{Method, StatusCode};
use serde_json::{Value as Json, json};
use tokio::time::Instant;

use super::{ABC, DbServerCluster, plan};
use crate::environment::{Environment, simulate};
use crate::member::MemberTiming;

/// The indices of the entries in a response.
fn indices(body: &Json) -> Vec<u64> {
    let entries = body["result"].as_array().unwrap().iter();
    entries.map(|entry| entry["logIndex"].as_u64().unwrap()).collect()
}

/// A cluster with log 1, of which PRMR-a is the leader.
async fn with_log(environment: Environment) -> DbServerCluster {
    let cluster = DbServerCluster::start(environment, &ABC).await;
    cluster.plan(1, plan(1, 1, Some(("PRMR-a", 1)), 1, &ABC)).await;
    cluster.wait_until_operational(1, 1, 1, &ABC).await;
    cluster
}

/// Spec: cluster-model.md §4.12
#[test]
fn reads_without_a_range_return_null_payloads_and_pings() {
    simulate(async |environment| {
        let cluster = with_log(environment).await;
        cluster
            .post("PRMR-a", "/_api/log/1/multi-insert", json!([2, null]))
            .await;
        cluster
            .post("PRMR-a", "/_api/log/1/ping", json!({"message": "hi"}))
            .await;

        for query in ["tail", "slice"] {
            let (_, body) = cluster.get("PRMR-a", &format!("/_api/log/1/{query}")).await;
            assert_eq!(indices(&body), [1, 2, 3, 4], "{query}");
            assert_eq!(body["result"][2], json!({"logIndex": 3, "logTerm": 1, "payload": null}));
            assert_eq!(body["result"][3]["meta"]["message"], "hi");
        }
    });
}

/// Spec: cluster-model.md §4.12
#[test]
fn a_poll_waits_for_a_commit() {
    simulate(async |environment| {
        let cluster = with_log(environment).await;
        let polling = cluster.get("PRMR-a", "/_api/log/1/poll?first=2");
        let inserting = cluster.post("PRMR-a", "/_api/log/1/insert", json!("x"));

        let ((_, polled), (status, _)) = tokio::join!(polling, inserting);
        assert_eq!(
            (status, &polled["result"][0]["payload"]),
            (StatusCode::CREATED, &json!("x"))
        );
    });
}

/// Spec: cluster-model.md §4.12
#[test]
fn a_poll_returns_the_requested_number_of_entries_from_its_first_index() {
    simulate(async |environment| {
        let cluster = with_log(environment).await;
        cluster
            .post(
                "PRMR-a",
                "/_api/log/1/multi-insert",
                json!([2, 3, 4, 5, 6, 7, 8, 9, 10]),
            )
            .await;

        for (query, first, last) in [
            ("poll", 1, 9),
            ("poll?limit=2", 1, 1),
            ("poll?limit=0", 1, 0),
            ("poll?first=0&limit=4", 1, 3),
            ("poll?first=3", 3, 10),
            ("poll?first=3&limit=18446744073709551615", 3, 10),
        ] {
            let (status, body) = cluster.get("PRMR-a", &format!("/_api/log/1/{query}")).await;
            assert_eq!(status, StatusCode::OK, "{query}");
            assert_eq!(indices(&body), (first..=last).collect::<Vec<u64>>(), "{query}");
        }
    });
}

/// Spec: cluster-model.md §4.12
#[test]
fn waiting_for_a_commit_times_out() {
    simulate(async |environment| {
        let cluster = with_log(environment).await;
        let timeout = MemberTiming::default().commit_timeout;
        let begun = Instant::now();
        let (status, body) = cluster.get("PRMR-a", "/_api/log/1/poll?first=9").await;
        assert_eq!((status.as_u16(), &body["errorNum"]), (408, &json!(408)));
        assert_eq!(begun.elapsed().as_secs(), timeout.as_secs());

        cluster.suspend("PRMR-b");
        cluster.suspend("PRMR-c");
        let (status, body) = cluster.post("PRMR-a", "/_api/log/1/insert", json!("x")).await;
        assert_eq!((status.as_u16(), &body["errorNum"]), (408, &json!(408)));
        assert_eq!(begun.elapsed().as_secs(), 2 * timeout.as_secs());

        // The entry is in the log nevertheless.
        let (_, body) = cluster.get("PRMR-a", "/_api/log/1/entry/2").await;
        assert_eq!(body["result"]["payload"], "x");
    });
}

/// Spec: cluster-model.md §4.12
#[test]
fn released_entries_are_compacted_on_all_servers() {
    simulate(async |environment| {
        let mut cluster = with_log(environment).await;
        cluster
            .post("PRMR-a", "/_api/log/1/multi-insert", json!([1, 2, 3]))
            .await;
        let (status, _) = cluster.post("PRMR-a", "/_api/log/1/release?index=4", json!({})).await;
        assert_eq!(status, StatusCode::ACCEPTED);

        let end = Instant::now() + super::TEST_TIMEOUT;
        for server in ABC {
            loop {
                let (status, body) = cluster.post("PRMR-a", "/_api/log/1/compact", json!({})).await;
                let ok = json!({"result": "ok"});
                let all = json!({"PRMR-a": ok, "PRMR-b": ok, "PRMR-c": ok});
                assert_eq!((status, &body["result"]), (StatusCode::ACCEPTED, &all));
                let (_, body) = cluster.get(server, "/_api/log/1/local-status").await;
                if body["result"]["local"]["firstIndex"] == 4 {
                    break;
                }
                assert!(Instant::now() < end, "{body}");
            }
        }

        // A new participant needs the compacted entries.
        let four = ["PRMR-a", "PRMR-b", "PRMR-c", "PRMR-d"];
        cluster.launch("PRMR-d").await;
        cluster.plan(1, plan(1, 1, Some(("PRMR-a", 1)), 2, &four)).await;
        cluster.wait_until_operational(1, 1, 2, &four).await;
        let (_, body) = cluster.get("PRMR-d", "/_api/log/1/local-status").await;
        assert_eq!(body["result"]["local"]["firstIndex"], 4);
        assert_eq!(body["result"]["snapshotAvailable"], true);
    });
}

/// Spec: cluster-model.md §5.2
#[test]
fn a_server_lists_the_local_status_of_its_logs() {
    simulate(async |environment| {
        let cluster = with_log(environment).await;
        let (_, all) = cluster.get("PRMR-b", "/_api/log").await;
        let (_, single) = cluster.get("PRMR-b", "/_api/log/1/local-status").await;
        assert_eq!(all["result"]["1"], single["result"]);

        assert_eq!(single["result"]["role"], "follower");
    });
}

/// Spec: S39
#[test]
fn with_wait_for_sync_all_is_on_disk() {
    simulate(async |environment| {
        let cluster = with_log(environment).await;
        let mut synced = plan(1, 1, Some(("PRMR-a", 1)), 2, &ABC);
        synced["participantsConfig"]["config"]["waitForSync"] = json!(true);
        cluster.plan(1, synced).await;
        cluster.wait_until_operational(1, 1, 2, &ABC).await;

        cluster.post("PRMR-a", "/_api/log/1/insert", json!(1)).await;
        let (_, body) = cluster.get("PRMR-a", "/_api/log/1").await;
        let local = &body["result"]["local"];
        assert_eq!(
            (&local["syncIndex"], &local["spearhead"]["index"]),
            (&json!(3), &json!(3))
        );
        assert_eq!(body["result"]["syncCommitIndex"], 3);
    });
}

/// Spec: S59
#[test]
fn inserts_fail_without_a_leader() {
    simulate(async |environment| {
        let cluster = with_log(environment).await;
        cluster.post("PRMR-a", "/_api/log/1/insert", json!("kept")).await;

        // This insert never gets a quorum.
        cluster.suspend("PRMR-b");
        cluster.suspend("PRMR-c");
        let waiting = cluster.post("PRMR-a", "/_api/log/1/insert", json!("lost"));
        let ending = async {
            loop {
                let (_, body) = cluster.get("PRMR-a", "/_api/log/1").await;
                if body["result"]["local"]["spearhead"]["index"] == 3 {
                    break cluster.plan(1, plan(1, 2, None, 1, &ABC)).await;
                }
            }
        };

        let ((status, body), ()) = tokio::join!(waiting, ending);
        assert_eq!(
            (status, &body["errorNum"]),
            (StatusCode::SERVICE_UNAVAILABLE, &json!(1422))
        );

        for path in ["insert", "ping", "release?index=1"] {
            let (status, body) = cluster.post("PRMR-a", &format!("/_api/log/1/{path}"), json!(1)).await;
            assert_eq!(
                (status, &body["errorNum"]),
                (StatusCode::SERVICE_UNAVAILABLE, &json!(1422))
            );
        }

        let (status, _) = cluster.get("PRMR-a", "/_api/log/1/poll?first=1").await;
        assert_eq!(status, StatusCode::SERVICE_UNAVAILABLE);
    });
}

/// Spec: cluster-model.md §4.12
#[test]
fn invalid_requests_are_rejected() {
    simulate(async |environment| {
        let cluster = with_log(environment).await;
        let mut document_log = plan(2, 1, Some(("PRMR-a", 1)), 1, &ABC);
        document_log["properties"]["implementation"]["type"] = json!("document");
        cluster.plan(2, document_log).await;
        cluster.wait_until_operational(2, 1, 1, &ABC).await;
        let deep = (0..190).fold(json!(1), |inside, _| json!([inside]));
        let big = Json::String("x".repeat(9 << 20));

        for (server, method, path, body, status, number) in [
            ("PRMR-a", "GET", "9", json!(1), 404, 1418),
            ("PRMR-a", "GET", "9/local-status", json!(1), 404, 1418),
            ("PRMR-a", "GET", "9/head", json!(1), 404, 1418),
            ("PRMR-a", "POST", "9/insert", json!(1), 404, 1418),
            ("PRMR-b", "POST", "1/insert", json!(1), 403, 1419),
            ("PRMR-b", "POST", "1/ping", json!({}), 403, 1419),
            ("PRMR-b", "GET", "1/poll?first=1", json!(1), 403, 1419),
            ("PRMR-a", "POST", "2/insert", json!(1), 403, 403),
            ("PRMR-a", "POST", "2/multi-insert", json!([1]), 403, 403),
            ("PRMR-a", "POST", "2/release?index=1", json!(1), 403, 403),
            ("PRMR-a", "GET", "1/global-status", json!(1), 501, 9),
            ("PRMR-a", "GET", "collection-status/x", json!(1), 404, 1418),
            ("PRMR-a", "GET", "x/head", json!(1), 404, 1418),
            ("PRMR-a", "GET", "1/entry/x", json!(1), 404, 404),
            ("PRMR-a", "GET", "1/head?limit=x", json!(1), 400, 400),
            ("PRMR-a", "POST", "1/release", json!(1), 400, 400),
            ("PRMR-a", "POST", "1/multi-insert", json!({}), 400, 10),
            ("PRMR-a", "POST", "1/multi-insert", json!([]), 400, 10),
            ("PRMR-a", "POST", "1/insert", big, 413, 413),
            ("PRMR-a", "POST", "1/head", json!(1), 405, 405),
            ("PRMR-a", "GET", "1/insert", json!(1), 405, 405),
            ("PRMR-a", "DELETE", "1", json!(1), 405, 405),
            ("PRMR-a", "GET", "1/other", json!(1), 501, 9),
            (
                "PRMR-a",
                "POST",
                "internal/append",
                json!({"to": "PRMR-z", "messages": []}),
                403,
                403,
            ),
            ("PRMR-a", "POST", "internal/append", json!([1]), 400, 400),
            ("PRMR-a", "GET", "internal/append", json!([1]), 405, 405),
            ("PRMR-a", "POST", "internal/compact", json!({"to": "PRMR-a"}), 400, 400),
            ("PRMR-a", "POST", "internal/other", json!(1), 501, 9),
        ] {
            let method = Method::from_bytes(method.as_bytes()).unwrap();
            let description = format!("{method} {path}");
            let (actual, response) = cluster
                .send(server, method, &format!("/_api/log/{path}"), Some(&body))
                .await;
            assert_eq!(
                (actual.as_u16(), &response["errorNum"]),
                (status, &json!(number)),
                "{description}"
            );
            assert_eq!(
                (&response["error"], &response["code"]),
                (&json!(true), &json!(status)),
                "{description}"
            );
        }

        let (status, _) = cluster.post("PRMR-a", "/_api/log/1/insert", deep).await;
        assert_eq!(status, StatusCode::BAD_REQUEST);
        let (status, response) = cluster.get("PRMR-a", "/_api/other").await;
        assert_eq!((status.as_u16(), &response["errorNum"]), (501, &json!(9)));
    });
}
