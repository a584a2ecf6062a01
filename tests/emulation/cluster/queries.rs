//! Cursors, and queries on the documents of a cluster. The language has its tests in `crates/emulation/aql`
//! (documents.md, DS22 to DS31 and DS47).

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::{Value, json};

use crate::cluster::support::{DATABASE, JsonResponse, TestCluster};
use crate::simulated::sleep;

/// A cluster with the collections `c` and `other` in `_system`.
fn cluster() -> TestCluster {
    let cluster = TestCluster::with_members(3, 1);
    for name in ["c", "other"] {
        let body = json!({ "name": name, "numberOfShards": 3, "replicationFactor": 2 });
        let created = cluster.send_to_coordinator("POST", "/_api/collection", Some(body));
        assert_eq!(created.status, 200, "{created:?}");
    }
    cluster
}

fn create_cursor(cluster: &TestCluster, body: Value) -> JsonResponse {
    cluster.send_to_coordinator("POST", "/_api/cursor", Some(body))
}

fn query(cluster: &TestCluster, text: &str) -> JsonResponse {
    create_cursor(cluster, json!({ "query": text }))
}

#[track_caller]
fn rows(cluster: &TestCluster, text: &str) -> Value {
    query(cluster, text).result().clone()
}

#[track_caller]
fn cursor_path(response: &JsonResponse) -> String {
    format!("/_api/cursor/{}", response.body["id"].as_str().unwrap())
}

/// Spec: DS22, DS23
#[test]
fn batches_are_numbered_and_a_stream_ends_with_its_statistics() {
    let cluster = TestCluster::with_members(1, 1);
    let body = json!({ "query": "FOR i IN 1..4 RETURN i", "batchSize": 2, "options": { "stream": true } });
    let first = create_cursor(&cluster, body);
    assert_eq!(
        (&first.body["nextBatchId"], first.body.get("extra")),
        (&json!("2"), None)
    );

    let batch = |id: u64| cluster.send_to_coordinator("POST", &format!("{}/{id}", cursor_path(&first)), None);
    batch(1).assert_error(501, 9);
    let last = batch(2);
    assert_eq!(last.result(), &json!([3, 4]));
    assert!(last.body["extra"].is_object());

    let defaults = query(&cluster, "FOR i IN 1..1001 RETURN i");
    assert_eq!(defaults.result().as_array().unwrap().len(), 1000);
    assert_eq!(
        (&defaults.body["hasMore"], defaults.body.get("count")),
        (&json!(true), None)
    );
}

/// Spec: DS23
#[test]
fn a_cursor_expires_after_its_last_use_or_is_deleted() {
    let cluster = TestCluster::with_members(1, 1);
    let create = |ttl: Value| {
        let body = json!({ "query": "FOR i IN 1..9 RETURN i", "batchSize": 1, "ttl": ttl });
        cursor_path(&create_cursor(&cluster, body))
    };
    let next = |path: &str| cluster.send_to_coordinator("POST", path, None);
    let endless = create(json!(1e300));

    for (ttl, seconds) in [(json!(2.5), 2.5), (Value::Null, 30.0)] {
        let path = create(ttl);
        for row in [2, 3] {
            sleep(Duration::from_secs_f64(seconds - 0.1));
            assert_eq!(next(&path).result(), &json!([row]));
        }
        sleep(Duration::from_secs_f64(seconds));
        next(&path).assert_error(404, 1600);
    }

    next(&format!("/_db/{DATABASE}{endless}")).assert_error(404, 1600);
    assert_eq!(cluster.send_to_coordinator("DELETE", &endless, None).status, 202);
    cluster
        .send_to_coordinator("DELETE", &endless, None)
        .assert_error(404, 1600);
}

/// Spec: DS24, DS25
#[test]
fn a_query_reads_all_shards_and_reports_what_it_did() {
    let cluster = cluster();
    let documents: Vec<Value> = (0..30).map(|n| json!({ "n": n })).collect();
    let inserted = cluster.send_to_coordinator("POST", "/_api/document/c", Some(json!(documents)));
    assert_eq!(inserted.status, 202);

    let body = json!({
        "query": "FOR d IN @@c FILTER d.@name > 9 SORT d.n DESC LIMIT 1, 2 RETURN d.n / (d.n - 27)",
        "bindVars": { "@c": "c", "name": "n" }, "options": { "fullCount": true },
    });
    let response = create_cursor(&cluster, body);
    assert_eq!(response.result(), &json!([28, null]));

    let stats = &response.body["extra"]["stats"];
    assert!(stats["executionTime"].as_f64().unwrap() > 0.0);
    for (name, count) in [("scannedFull", 30), ("filtered", 10), ("fullCount", 20)] {
        assert_eq!(stats[name], count, "{name}");
    }

    let counts = cluster.send_to_coordinator("GET", "/_api/collection/c/count?details=true", None);
    for (shard, count) in counts.body["count"].as_object().unwrap() {
        let body = json!({ "query": "FOR d IN c RETURN d", "count": true, "options": { "shardIds": [shard] } });
        assert_eq!(&create_cursor(&cluster, body).body["count"], count);
    }

    let random_picks: BTreeSet<String> = (0..10)
        .map(|_| rows(&cluster, "FOR d IN c SORT RAND() LIMIT 1 RETURN d._id").to_string())
        .collect();
    assert!(random_picks.len() > 3);
}

/// Spec: DS30
#[test]
fn queries_write_documents() {
    let cluster = cluster();
    let inserted = query(
        &cluster,
        "FOR i IN 1..4 INSERT {_key: CONCAT('k', i), i, o: {a: 1}} INTO c",
    );
    assert_eq!(inserted.result(), &json!([]));
    assert_eq!(inserted.body["extra"]["stats"]["writesExecuted"], 4);

    for (text, expected) in [
        (
            "UPDATE 'k1' WITH {o: {b: 2}} IN c RETURN [OLD.o, NEW.o]",
            json!([{"a": 1}, {"a": 1, "b": 2}]),
        ),
        (
            "UPDATE {_key: 'k2', i: null, o: {}} IN c OPTIONS {keepNull: false, mergeObjects: false} \
             RETURN [LENGTH(NEW), NEW.o]",
            json!([4, {}]),
        ),
        (
            "REMOVE 'k4' IN c INSERT OLD INTO other RETURN NEW._id",
            json!("other/k4"),
        ),
    ] {
        assert_eq!(rows(&cluster, text), json!([expected]), "{text}");
    }

    assert_eq!(rows(&cluster, "FOR d IN c SORT d._key RETURN d.i"), json!([1, null, 3]));

    // The loop does not see the new documents, and NEW is what was stored, not the result of the trial.
    let copies = rows(
        &cluster,
        "FOR d IN c INSERT {r: RAND()} INTO c SORT NEW._key RETURN NEW",
    );
    assert_eq!(copies.as_array().unwrap().len(), 3);
    assert_eq!(
        rows(&cluster, "FOR d IN c FILTER d.r != null SORT d._key RETURN d"),
        copies
    );
}

/// Spec: DS30
#[test]
fn an_error_leaves_no_writes_unless_it_is_ignored() {
    let cluster = cluster();
    rows(&cluster, "INSERT {_key: 'old'} INTO c");

    let insert = "FOR _key IN ['a', 'b', 'old', 'c'] INSERT {_key} INTO c";
    for (text, status, number) in [
        (insert, 409, 1210),
        ("FOR _key IN ['a', 'a'] INSERT {_key} INTO c", 409, 1210),
        ("FOR key IN ['old', 'missing'] REMOVE key IN c", 404, 1202),
        ("REMOVE 'c/old' IN c", 404, 1202),
        (
            "REMOVE {_key: 'old', _rev: 'stale'} IN c OPTIONS {ignoreRevs: false}",
            409,
            1200,
        ),
        ("INSERT {} INTO c INSERT {_key: ''} INTO other", 400, 1221),
        ("INSERT {} INTO c FOR x IN NEW RETURN x", 400, 1563),
        ("INSERT {} INTO c INSERT {} INTO missing", 404, 1203),
    ] {
        query(&cluster, text).assert_error(status, number);
    }

    let strict = json!({ "query": "INSERT {n: 1 / 0} INTO c", "options": { "failOnWarning": true } });
    create_cursor(&cluster, strict).assert_error(400, 1562);
    assert_eq!(rows(&cluster, "FOR d IN c RETURN d._key"), json!(["old"]));

    let ignored = query(
        &cluster,
        &format!("{insert} OPTIONS {{ignoreErrors: true}} RETURN _key"),
    );
    assert_eq!(ignored.result(), &json!(["a", "b", "c"]));
    let stats = &ignored.body["extra"]["stats"];
    assert_eq!(
        (&stats["writesExecuted"], &stats["writesIgnored"]),
        (&json!(3), &json!(1))
    );
    assert_eq!(rows(&cluster, "RETURN LENGTH(c)"), json!([4]));
}

/// Spec: DS31
#[test]
fn invalid_requests_have_their_status_and_number() {
    let cluster = cluster();
    for (body, status, number) in [
        (json!({ "query": "RETURN c" }), 400, 1568),
        (json!({ "query": "FOR d IN missing RETURN SUM(d)" }), 501, 9),
        (json!({ "query": "FOR i IN 1..1e9 RETURN i" }), 500, 32),
    ] {
        create_cursor(&cluster, body).assert_error(status, number);
    }
}

/// Spec: DS47
#[test]
fn a_query_waits_for_a_new_leader() {
    let cluster = cluster();
    rows(&cluster, "FOR i IN 1..30 INSERT {i} INTO c");
    let path = "/_api/collection/c/shards?details=true";
    let shards = cluster.send_to_coordinator("GET", path, None).body["shards"].take();
    let leader = shards.as_object().unwrap().values().next().unwrap()[0]
        .as_str()
        .unwrap();

    cluster.control.suspend(leader).unwrap();
    assert_eq!(
        rows(&cluster, "FOR d IN c SORT d.i RETURN d.i"),
        json!(Vec::from_iter(1..=30))
    );
    assert_eq!(cluster.status(leader), "FAILED");
}
