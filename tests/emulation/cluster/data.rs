//! Log entries, and the log API of coordinators (cluster-model.md, S57 to S61).

use std::collections::BTreeSet;

use serde_json::{Value, json};

use crate::cluster::support::{DATABASE, ReplicatedLog, TestCluster, wait_until};

fn entries(log: &ReplicatedLog<'_>) -> Vec<Value> {
    let response = log
        .cluster
        .send_to_coordinator("GET", &log.url("/head?limit=100"), None);
    response.result().as_array().unwrap().clone()
}

/// The number of servers that have acknowledged an insert.
fn quorum_size(result: &Value) -> usize {
    result["result"]["quorum"]["quorum"].as_array().unwrap().len()
}

/// Whether `safeRebootIds` has exactly the participants of the target, each with its current reboot id.
fn has_safe_reboot_ids(log: &ReplicatedLog<'_>) -> bool {
    let state = log.state();
    let safe = state.current["safeRebootIds"].as_object().cloned().unwrap_or_default();
    let known: serde_json::Map<String, Value> = state
        .target_participants()
        .into_iter()
        .map(|id| (id.clone(), json!(log.cluster.reboot_id(&id))))
        .collect();
    safe == known
}

/// Spec: S57
#[test]
fn a_new_log_has_one_entry_and_flags_append_configurations() {
    let cluster = TestCluster::with_members(3, 1);
    let log = cluster.create_log(&cluster.dbservers(), |_| {});
    let state = log.wait_established();

    let first = entries(&log);
    assert_eq!(first.len(), 1, "{first:?}");
    assert_eq!((&first[0]["logIndex"], &first[0]["logTerm"]), (&json!(1), &json!(1)));

    let meta = &first[0]["meta"];
    assert_eq!(
        (&meta["type"], &meta["leader"]),
        (&json!("FirstEntryOfTerm"), &json!(state.leader()))
    );
    assert_eq!(meta["participants"]["generation"], 1);

    let follower = log.follower();
    log.edit_and_wait(|target| target["participants"][&follower] = json!({ "allowedAsLeader": false }));
    let updated = entries(&log);
    assert_eq!(updated.len(), 2, "{updated:?}");

    let meta = &updated[1]["meta"];
    assert_eq!(
        (&updated[1]["logIndex"], &meta["type"]),
        (&json!(2), &json!("UpdateInnerTermConfig"))
    );
    assert_eq!(meta["participants"]["generation"], 2);

    let safe: BTreeSet<&String> = meta["safeRebootIds"].as_object().unwrap().keys().collect();
    assert_eq!(safe.len(), 3);
}

/// Spec: S58
#[test]
fn an_insert_returns_the_quorum() {
    let cluster = TestCluster::with_members(3, 1);
    let log = cluster.create_log(&cluster.dbservers(), |target| {
        target["config"]["softWriteConcern"] = json!(3)
    });
    log.wait("write concern 3", |state| {
        state.effective_write_concern() == 3 && state.is_established()
    });

    let inserted = log.insert(json!({ "n": 1 }));
    assert_eq!(inserted.status, 201, "{inserted:?}");
    let result = inserted.result();
    assert!(
        result["result"]["commitIndex"].as_u64() >= result["index"].as_u64(),
        "{result}"
    );
    assert_eq!(quorum_size(result), 3);

    let follower = log.follower();
    cluster.control.suspend(&follower).unwrap();
    cluster.wait_status(&follower, "FAILED");
    log.wait("write concern 2", |state| {
        state.effective_write_concern() == 2 && state.is_established()
    });
    let inserted = log.insert(json!({ "n": 2 }));
    let quorum = inserted.result()["result"]["quorum"]["quorum"].as_array().unwrap();
    assert_eq!(quorum.len(), 2);
    assert!(!quorum.contains(&json!(follower)), "{quorum:?}");

    cluster.control.resume(&follower).unwrap();
    log.wait("write concern 3", |state| {
        state.effective_write_concern() == 3 && state.is_established()
    });
    let inserted = log.insert(json!({ "n": 3 }));
    assert_eq!(quorum_size(inserted.result()), 3);
}

/// Spec: S59
#[test]
fn committed_entries_survive_a_term_without_leader() {
    let cluster = TestCluster::with_members(3, 1);
    let log = cluster.create_log(&cluster.dbservers(), |_| {});
    log.wait_established();

    let mut written = Vec::new();
    for n in 0..10 {
        let inserted = log.insert(json!({ "n": n }));
        written.push((inserted.result()["index"].as_u64().unwrap(), json!({ "n": n })));
    }

    // No server may be elected for a while.
    log.forbid_leaders();
    log.empty_term();
    log.wait("the empty term on all participants", |state| {
        let status = |id: &String| &state.current["localStatus"][id];
        cluster
            .dbservers()
            .iter()
            .all(|id| status(id)["state"] == "Connecting" && status(id)["term"] == state.term())
    });

    log.insert(json!(1)).assert_error(503, 1422);
    let read = cluster.send_to_coordinator("GET", &log.url("/head"), None);
    read.assert_error(503, 1422);

    log.allow_leaders(&cluster.dbservers()[1..]);
    log.wait("a new leader", |state| state.is_established());
    for (index, payload) in written {
        let entry = cluster.send_to_coordinator("GET", &log.url(&format!("/entry/{index}")), None);
        assert_eq!(entry.result()["payload"], payload, "{entry:?}");
    }

    let missing = cluster.send_to_coordinator("GET", &log.url("/entry/1000"), None);
    assert_eq!(missing.status, 404, "{missing:?}");
}

/// Spec: S60
#[test]
fn a_log_is_ready_when_the_create_request_returns() {
    let cluster = TestCluster::with_members(4, 1);
    let path = format!("/_db/{DATABASE}/_api/log");
    let body = json!({ "config": { "writeConcern": 2, "softWriteConcern": 2, "waitForSync": false } });
    let created = cluster.send_to_coordinator("POST", &path, Some(body));

    let log = ReplicatedLog {
        cluster: &cluster,
        id: created.result()["id"].as_u64().unwrap(),
    };
    let state = log.state();
    assert!(state.is_established());

    let servers: BTreeSet<String> = created.result()["servers"]
        .as_array()
        .unwrap()
        .iter()
        .map(|id| id.as_str().unwrap().to_owned())
        .collect();
    assert_eq!((servers.len(), &servers), (3, &state.participants()));

    wait_until("reboot ids of all participants", || has_safe_reboot_ids(&log));

    // They are updated when a participant is replaced.
    let old = log.follower();
    let new = cluster
        .dbservers()
        .into_iter()
        .find(|id| !state.participants().contains(id))
        .unwrap();
    let replaced = cluster.send_to_coordinator(
        "POST",
        &log.url(&format!("/participant/{old}/replace-with/{new}")),
        None,
    );
    assert_eq!(replaced.status, 200, "{replaced:?}");

    log.wait("replacement of the participant", |state| {
        state.participants() == state.target_participants() && state.is_established()
    });
    wait_until("reboot ids of the new participants", || has_safe_reboot_ids(&log));
}

/// Spec: S61
#[test]
fn changes_are_visible_when_the_request_returns() {
    let cluster = TestCluster::with_members(5, 1);
    let servers = cluster.dbservers();
    let log = cluster.create_log(&servers[..3], |_| {});
    log.wait_established();
    let call = |method: &str, rest: &str| cluster.send_to_coordinator(method, &log.url(rest), None);

    let leader = call("POST", &format!("/leader/{}", servers[1]));
    assert_eq!(
        (leader.status, log.state().target["leader"].as_str()),
        (200, Some(&*servers[1]))
    );

    let version = log.state().target["version"].clone();
    let replaced = call(
        "POST",
        &format!("/participant/{}/replace-with/{}", servers[1], servers[4]),
    );
    assert_eq!(replaced.status, 200, "{replaced:?}");

    let target = log.state().target;
    assert_eq!((&target["leader"], &target["version"]), (&json!(servers[4]), &version));
    assert_eq!(target["participants"].get(&servers[1]), None);

    let unset = call("DELETE", "/leader");
    assert_eq!((unset.status, log.state().target.get("leader")), (200, None));
}

/// Spec: cluster-model.md §4.12
#[test]
fn deeply_nested_entries_are_read_as_they_were_written() {
    let cluster = TestCluster::with_members(3, 1);
    let log = cluster.create_log(&cluster.dbservers(), |_| {});
    let nested = |levels| (0..levels).fold(json!(1), |inside, _| json!([inside]));

    let inserted = log.insert(nested(180));
    let index = inserted.result()["index"].as_u64().unwrap();
    for rest in ["/tail?limit=1".to_owned(), format!("/entry/{index}")] {
        let status = cluster.send_to_coordinator("GET", &log.url(&rest), None).status;
        assert_eq!(status, 200, "{rest}");
    }
    assert_eq!(log.insert(nested(181)).status, 400);
}
