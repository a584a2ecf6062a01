//! Each check reports its problem, and nothing in a healthy cluster.

import "assert" as assert;
import "diagnosis" as diagnosis;
import "diagnosis/agents" as agents;
import "diagnosis/servers" as servers;
import "diagnosis/locks" as locks;
import "diagnosis/logs" as logs;
import "diagnosis/collections" as collections;
import "diagnosis/jobs" as jobs;
import "diagnosis/keys" as keys;
import "wait" as wait;

/// A log in Target.
fn wanted_log(id) {
    #{ id: id, participants: #{ "PRMR-a": #{}, "PRMR-b": #{} }, config: #{ writeConcern: 2, waitForSync: false }, properties: #{ implementation: #{ "type": "document" } } }
}

/// A healthy cluster of three DB-servers and a coordinator with a replicated log, collections and a job.
fn healthy() {
    let health = #{ Status: "GOOD", ShortName: "x", Timestamp: "1970-01-01T00:00:00Z" };
    let servers = #{ "PRMR-a": "none", "PRMR-b": "none", "PRMR-c": "none" };
    let known = #{ "PRMR-a": #{ rebootId: 1 }, "PRMR-b": #{ rebootId: 1 }, "PRMR-c": #{ rebootId: 1 }, "CRDN-a": #{ rebootId: 1 } };
    let log = #{
        id: 12, owner: "target", currentTerm: #{ term: 3, leader: #{ serverId: "PRMR-a", rebootId: 1 } },
        participantsConfig: #{ generation: 1, config: #{ effectiveWriteConcern: 2, waitForSync: false }, participants: #{ "PRMR-a": #{}, "PRMR-b": #{} } },
    };
    let collection = #{
        id: "7", name: "c", "type": 2, replicationFactor: 2, writeConcern: 1, numberOfShards: 1, shardKeys: ["_key"], shardingStrategy: "hash",
        indexes: [#{ id: "0", "type": "primary", fields: ["_key"] }], shards: #{ s8: ["PRMR-a", "PRMR-b"] },
    };
    let follower = collection + #{ id: "10", name: "d", distributeShardsLike: "7", shards: #{ s9: ["PRMR-a", "PRMR-b"] } };
    let shard = #{ error: false, servers: ["PRMR-a", "PRMR-b"], failoverCandidates: ["PRMR-a", "PRMR-b"], indexes: collection.indexes };
    let job = #{ "type": "cleanOutServer", jobId: "1", server: "PRMR-c", creator: "me", timeCreated: "1970-01-01T00:00:00Z" };
    let tree = #{
        Plan: #{
            Version: 1, Lock: "UNLOCKED", DBServers: servers, Coordinators: #{ "CRDN-a": "none" }, Databases: #{ d: #{ name: "d", replicationVersion: "2" } },
            Collections: #{ d: #{ "7": collection, "10": follower } }, ReplicatedLogs: #{ d: #{ "12": log } },
        },
        Current: #{
            Version: 1, Lock: "UNLOCKED", DBServers: servers, Coordinators: #{ "CRDN-a": "none" }, ServersKnown: known, ServersRegistered: known + #{ Version: 1 },
            ReplicatedLogs: #{ d: #{ "12": #{ leader: #{ serverId: "PRMR-a", term: 3, leadershipEstablished: true } } } },
            Collections: #{ d: #{ "7": #{ s8: shard }, "10": #{ s9: shard } } },
        },
        Target: #{
            Version: 1, Lock: "UNLOCKED", ToDo: #{ "1": job }, Pending: #{}, Failed: #{}, Finished: #{}, CleanedServers: [], ToBeCleanedServers: ["PRMR-c"],
            ReplicatedLogs: #{ d: #{ "12": wanted_log(12) } },
        },
        Sync: #{ LatestID: 100, UserVersion: 1, HeartbeatIntervalMs: 1000 },
        Supervision: #{ Health: #{ "PRMR-a": health, "PRMR-b": health, "PRMR-c": health, "CRDN-a": health }, DBServers: #{ "PRMR-c": "1" }, Shards: #{} },
    };
    let agents = #{
        leader_id: "AGNT-a",
        agents: [
            #{ id: "AGNT-a", endpoint: "tcp://a:1", reachable: true, leading: true, leader_id: "AGNT-a", commit_index: 1000, error: () },
            #{ id: "AGNT-b", endpoint: "tcp://b:1", reachable: true, leading: false, leader_id: "AGNT-a", commit_index: 990, error: () },
        ],
    };
    #{ tree: tree, now: 60.0, agents: agents }
}

/// All findings after one value of the healthy cluster is replaced.
fn found_with(path, value) {
    let snapshot = healthy();
    snapshot.tree = json::set(snapshot.tree, path, value);
    diagnosis::findings(snapshot)
}

fn ids(found) {
    found.map(|finding| finding.id)
}

fn assert_only(found, id, path) {
    assert::equal(found.map(|finding| [finding.id, finding.path]), [[id, path]]);
}

fn test_a_healthy_cluster_has_no_findings() {
    assert::equal(diagnosis::findings(healthy()), []);
}

fn test_an_empty_agency_has_no_findings() {
    assert::equal(diagnosis::findings(#{ tree: #{}, now: 0.0, agents: () }), []);
}

fn test_agents() {
    let snapshot = healthy();
    snapshot.agents.leader_id = ();
    assert::equal(ids(agents::no_leader(snapshot)), ["agency-without-leader"]);
    let snapshot = healthy();
    snapshot.agents.agents[1].commit_index = 499;
    assert_only(agents::lagging(snapshot), "agent-lagging", "/.agency/pool/AGNT-b");
    snapshot.agents.agents[1].commit_index = 500;
    assert::equal(agents::lagging(snapshot), []);
    snapshot.agents.agents[1].leader_id = "AGNT-b";
    assert_only(agents::missing(snapshot), "agent-astray", "/.agency/pool/AGNT-b");
    snapshot.agents.agents[1].reachable = false;
    assert_only(agents::missing(snapshot), "agent-unreachable", "/.agency/pool/AGNT-b");
}

fn test_failed_and_silent_servers() {
    let found = found_with("Supervision/Health/PRMR-c/Status", "FAILED");
    assert_only(found, "server-failed", "Supervision/Health/PRMR-c");
    assert_only(found_with("Supervision/Health/PRMR-c/Status", "BAD"), "server-silent", "Supervision/Health/PRMR-c");
    assert_only(found_with("Supervision/Health/CRDN-a/Status", "BAD"), "server-silent", "Supervision/Health/CRDN-a");
    let snapshot = healthy();
    snapshot.tree.Supervision.Health.remove("PRMR-c");
    assert_only(servers::unknown(snapshot), "server-without-health", "Plan/DBServers/PRMR-c");
}

fn test_zombie_coordinators() {
    let found = found_with("Supervision/Health/CRDN-a/Status", "FAILED");
    assert_only(found, "coordinator-zombie", "Plan/Coordinators/CRDN-a");
    assert::equal(found[0].transaction[0][0].keys().len, 7);
}

fn test_leftovers_of_servers() {
    let found = found_with("Current/ServersKnown/PRMR-gone", #{ rebootId: 1 });
    assert_only(found, "server-leftover", "Current/ServersKnown/PRMR-gone");
    assert::equal(found[0].transaction[0][1], #{ "Plan/DBServers/PRMR-gone": #{ oldEmpty: true } });
    assert_only(found_with("Target/CleanedServers", ["PRMR-gone"]), "server-leftover", "Target/CleanedServers");
}

fn test_maintenance() {
    assert::equal(found_with("Supervision/Maintenance", "on")[0].severity, "warning");
    assert::equal(found_with("Supervision/Maintenance", "1970-01-01T00:02:00Z")[0].severity, "warning");
    assert::equal(found_with("Supervision/Maintenance", "1970-01-01T00:00:30Z")[0].severity, "notice");
    let entry = #{ Mode: "maintenance", Until: "1970-01-01T00:02:00Z" };
    assert_only(found_with("Target/MaintenanceDBServers", #{ "PRMR-a": entry }), "server-maintenance", "Target/MaintenanceDBServers/PRMR-a");
}

fn test_locks() {
    assert_only(found_with("Supervision/DBServers/PRMR-a", "9"), "lock-stale", "Supervision/DBServers/PRMR-a");
    assert_only(found_with("Supervision/Shards/s8", ["9"]), "lock-stale", "Supervision/Shards/s8");
    assert::equal(found_with("Supervision/Shards/s8", ["9", "1"]), []);
    assert_only(found_with("Current/Lock", "LOCKED"), "lock-held", "Current/Lock");
}

fn test_logs() {
    let path = "Plan/ReplicatedLogs/d/12";
    assert_only(found_with(path + "/currentTerm", #{ term: 4 }), "log-without-leader", path);
    assert_only(found_with("Current/ServersKnown/PRMR-a/rebootId", 2), "log-leader-gone", path + "/currentTerm/leader");
    let leader = "Current/ReplicatedLogs/d/12/leader";
    assert_only(found_with(leader + "/term", 2), "log-term-not-established", leader);
    assert_only(found_with(leader + "/leadershipEstablished", false), "log-term-not-established", leader);
    assert_only(found_with(path + "/participantsConfig/config/effectiveWriteConcern", 3), "log-write-concern-unmet", path + "/participantsConfig");
    let excluded = found_with(path + "/participantsConfig/participants/PRMR-b", #{ allowedInQuorum: false });
    assert_only(excluded, "log-write-concern-unmet", path + "/participantsConfig");
    assert_only(found_with("Target/ReplicatedLogs/d/13", wanted_log(13)), "log-not-planned", "Target/ReplicatedLogs/d/13");
    let unknown = found_with(path + "/participantsConfig/participants/PRMR-z", #{});
    assert_only(unknown, "log-participant-unknown", path + "/participantsConfig/participants/PRMR-z");
    assert::equal(unknown[0].transaction, ());
}

fn test_an_unknown_participant_is_removed_from_target() {
    let snapshot = healthy();
    snapshot.tree = json::set(snapshot.tree, "Plan/ReplicatedLogs/d/12/participantsConfig/participants/PRMR-z", #{});
    snapshot.tree = json::set(snapshot.tree, "Target/ReplicatedLogs/d/12/participants/PRMR-z", #{});
    let operations = logs::unknown_participants(snapshot)[0].transaction[0][0];
    assert::equal(operations["Target/ReplicatedLogs/d/12/participants/PRMR-z"], #{ "op": "delete" });
}

fn test_shards() {
    let path = "Plan/Collections/d/7/shards/s8";
    let snapshot = healthy();
    snapshot.tree = json::set(snapshot.tree, path, ["PRMR-z", "PRMR-b"]);
    assert_only(collections::lost_servers(snapshot), "shard-on-unknown-server", path);
    assert::equal(collections::lost_servers(snapshot)[0].severity, "error");
    assert_only(collections::not_in_sync(snapshot), "shard-follower-not-in-sync", "Current/Collections/d/7/s8");
    let failed = found_with("Supervision/Health/PRMR-b/Status", "FAILED");
    // one finding for a server with all its shards
    assert::equal(failed.find(|finding| finding.id == "server-failed").paths, ["Supervision/Health/PRMR-b", "Plan/Collections/d/10/shards/s9", path]);
    assert_only(found_with("Current/Collections/d/7", #{}), "shard-missing-in-current", path);
    assert_only(found_with("Current/Collections/d/7/s8/error", true), "shard-error", "Current/Collections/d/7/s8");
    let building = healthy();
    building.tree.Plan.Collections.d["7"].isBuilding = true;
    building.tree.Current.Collections.d.remove("7");
    assert::equal(collections::not_in_sync(building), []);
}

fn test_entries_that_must_agree() {
    let plan = "Plan/Collections/d/7";
    let current = "Current/Collections/d/7/s8";
    let coordinator = #{ isBuilding: true, coordinator: "CRDN-gone" };
    for row in [
        [plan + "/name", (), "collection-member-missing"],
        [plan + "/id", "70", "id-mismatch"],
        [plan + "/name", "d", "name-not-unique"],
        [plan + "/writeConcern", 3, "write-concern-too-high"],
        [plan + "/isBuilding", true, "collection-creation-stuck"],
        [plan + "/type", 3, "edge-index-broken"],
        [current + "/servers", ["PRMR-b", "PRMR-a"], "shard-leader-mismatch"],
        [current + "/failoverCandidates", ["PRMR-a", "PRMR-b", "PRMR-c"], "shard-unplanned-server"],
        [current + "/indexes/0/error", true, "index-creation-failed"],
        ["Current/Collections/d/7/s99", #{}, "shard-leftover"],
        ["Current/Collections/d/70", #{}, "collection-leftover"],
        ["Plan/Databases/e", coordinator, "database-creation-stuck"],
        ["Plan/Views/e", #{}, "database-leftover"],
        ["Target/FailedServers", #{ "PRMR-a": [] }, "server-not-failed"],
        ["Target/ToBeCleanedServers", ["PRMR-b", "PRMR-c"], "server-cleanout-abandoned"],
        ["Target/MapUniqueToShortID", #{ "PRMR-a": #{ ShortName: "x" }, "PRMR-b": #{ ShortName: "x" } }, "server-short-name-not-unique"],
        ["Current/Foxxmaster", "CRDN-gone", "coordinator-role-vacant"],
        ["Readonly", true, "cluster-read-only"],
        ["Target/ReplicatedLogs/d/12/leader", "PRMR-c", "log-leader-invalid"],
        ["Target/ReplicatedLogs/d/12/config/replicationFactor", 2, "log-unreadable"],
        ["Current/ReplicatedLogs/d/12/leader/commitStatus", #{ reason: "QuorumSizeNotReached" }, "log-cannot-commit"],
        ["Target/Failed/1", #{ "type": "cleanOutServer" }, "job-in-several-states"],
    ] {
        let found = ids(found_with(row[0], row[1]));
        assert::is_true(row[2] in found, `${row[0]}: ${found}`);
    }
}

fn test_suggested_fixes_resolve_their_findings() {
    let agency = agency::current();
    let before = agency.get("/arango");
    let plan = "Plan/Collections/d/7";
    let current = "Current/Collections/d/7/s8";
    for row in [
        [plan + "/id", "70"],
        [plan + "/writeConcern", 3],
        [plan + "/isBuilding", true],
        [plan + "/indexes", []],
        [plan + "/shards", #{}],
        [plan + "/shards/s8", ["_PRMR-a", "PRMR-b"]],
        ["Plan/Collections/d/10/distributeShardsLike", "70"],
        [current + "/failoverCandidates", ["PRMR-a", "PRMR-c"]],
        ["Current/Collections/d/70", #{}],
        ["Plan/Databases/e", #{ isBuilding: true, coordinator: "CRDN-gone" }],
        ["Plan/Databases/d/name", "e"],
        ["Plan/DBServers", #{ "PRMR-a": "none", "PRMR-b": "none" }],
        ["Target/FailedServers", #{ "PRMR-a": [] }],
        ["Target/ToDo/2", #{ "type": "cleanOutServer" }],
        ["Supervision/Shards/s8", "9"],
        ["Sync/LatestID", 1],
        ["Plan/Lock", "LOCKED"],
    ] {
        let snapshot = healthy();
        // the supervision of this agency would change the tree
        snapshot.tree.Supervision.Maintenance = "2999-01-01T00:00:00Z";
        snapshot.tree = json::set(snapshot.tree, row[0], row[1]);
        agency.write([[#{ "/arango": #{ "op": "set", "new": snapshot.tree } }]]);
        let found = diagnosis::findings(snapshot).filter(|finding| finding.id != "supervision-maintenance" && finding.transaction != ());
        assert::is_true(!found.is_empty(), row[0]);
        for finding in found { agency.write(finding.transaction); }
        snapshot.tree = agency.get("/arango");
        assert::equal(ids(diagnosis::findings(snapshot)), ["supervision-maintenance"], row[0]);
    }
    agency.set("/arango", before);
}

fn test_a_resigned_leader_is_still_the_planned_one() {
    assert_only(found_with("Plan/Collections/d/10/shards/s9", ["_PRMR-a", "PRMR-b"]), "shard-leader-resigned", "Plan/Collections/d/10/shards/s9");
}

fn test_changes_by_a_running_job_are_no_findings() {
    let snapshot = healthy();
    let job = #{ "type": "moveShard", jobId: "20", creator: "me", database: "d", collection: "7", shard: "s8", fromServer: "PRMR-b", toServer: "PRMR-c" };
    snapshot.tree.Target.Pending["20"] = job;
    snapshot.tree.Supervision.Shards.s8 = "20";
    for id in ["7", "10"] {
        let shards = snapshot.tree.Plan.Collections.d[id].shards;
        shards[shards.keys()[0]].push("PRMR-c");
        snapshot.tree.Plan.Collections.d[id].shards = shards;
    }
    assert::equal(diagnosis::findings(snapshot), []);
}

fn test_replication_factors() {
    let snapshot = healthy();
    snapshot.tree.Plan.Collections.d["7"].replicationFactor = 3;
    assert_only(collections::too_few_replicas(snapshot), "replication-factor-unmet", "Plan/Collections/d/7/shards/s8");
    assert_only(collections::distribute_shards_like_mismatch(snapshot), "distribute-shards-like-mismatch", "Plan/Collections/d/10/replicationFactor");
    snapshot.tree.Plan.Collections.d["7"].replicationFactor = "satellite";
    assert_only(collections::too_few_replicas(snapshot), "replication-factor-unmet", "Plan/Collections/d/7/shards/s8");
    snapshot.tree.Plan.Collections.d.remove("7");
    assert_only(collections::distribute_shards_like_mismatch(snapshot), "distribute-shards-like-mismatch", "Plan/Collections/d/10/distributeShardsLike");
}

fn test_jobs() {
    let snapshot = healthy();
    snapshot.now = 7300.0;
    assert_only(jobs::slow(snapshot), "job-slow", "Target/ToDo/1");
    assert_only(found_with("Target/ToDo/1/server", "PRMR-z"), "job-of-unknown-server", "Target/ToDo/1");
    assert_only(found_with("Target/ToDo/1/jobId", "2"), "job-malformed", "Target/ToDo/1");
    assert_only(found_with("Target/ToDo/1/type", "cleanServer"), "job-malformed", "Target/ToDo/1");
    assert_only(found_with("Target/ToDo/2", "nonsense"), "job-malformed", "Target/ToDo/2");
    let snapshot = healthy();
    snapshot.tree.Target.ToDo["1"].remove("creator");
    assert_only(jobs::malformed(snapshot), "job-malformed", "Target/ToDo/1");
    let reconfigure = #{ "type": "reconfigureReplicatedLog", jobId: "2", database: "d", logId: "12", operations: [] };
    assert_only(found_with("Target/ToDo/2", reconfigure), "job-malformed", "Target/ToDo/2");
}

fn test_failed_jobs_are_reported_once_per_type() {
    let job = |at| #{ "type": "moveShard", timeFinished: at, reason: "aborted" };
    let found = found_with("Target/Failed", #{ "5": job.call("1970-01-01T00:00:02Z"), "6": job.call("1970-01-01T00:00:01Z") });
    assert_only(found, "jobs-failed", "Target/Failed/5");
}

fn test_versions_and_ids() {
    let snapshot = healthy();
    snapshot.tree.Plan.remove("Version");
    assert_only(keys::missing_versions(snapshot), "version-missing", "Plan/Version");
    assert_only(found_with("Sync/LatestID", 11), "id-above-latest", "Plan/ReplicatedLogs/d/12");
    assert::equal(found_with("Sync/LatestID", 12), []);
}

fn test_types() {
    for number in 0..7 {
        let change = ill_typed_case(number);
        let snapshot = healthy();
        snapshot.tree = json::set(snapshot.tree, change[0], change[1]);
        assert_only(keys::ill_typed(snapshot), "key-ill-typed", change[0]);
    }
}

fn ill_typed_case(number) {
    [
        ["Plan/Version", "1"],
        ["Target/Failed", []],
        ["Target/CleanedServers", #{}],
        ["Plan/Databases/d/replicationVersion", 2],
        ["Plan/Collections/d/7/replicationFactor", "2"],
        ["Supervision/Health/PRMR-a/Status", "FINE"],
        ["Plan/ReplicatedLogs/d/12/id", "12"],
    ][number]
}

fn test_invalid_trees_cause_no_errors() {
    for part in ["Plan", "Current", "Target", "Sync", "Supervision"] {
        for value in [(), 1, "x", [], [1], #{ Collections: 3, ReplicatedLogs: #{ d: 4 }, ToDo: #{ x: 5 }, Health: #{ y: 6 }, DBServers: 7, ServersKnown: #{ z: 8 } }] {
            let found = found_with(part, value);
            assert::is_true(type_of(found) == "array");
        }
    }
}

fn test_the_most_severe_comes_first() {
    let snapshot = healthy();
    snapshot.tree.Plan.Lock = "LOCKED";
    snapshot.tree.Supervision.Shards.s8 = "9";
    snapshot.tree.Target.CleanedServers = ["PRMR-gone"];
    assert::equal(diagnosis::findings(snapshot).map(|finding| finding.severity), ["error", "warning", "notice"]);
}

/// The snapshot of a dump with this content.
fn snapshot_of(content) {
    let file = fs::temp_file();
    fs::write(file, json::stringify(content));
    let snapshot = diagnosis::snapshot_of_dump(dump::open(file));
    fs::remove_file(file);
    snapshot
}

fn test_the_last_log_entry_is_the_time_of_a_dump() {
    let content = #{ agency: #{ arango: #{ a: "1970-01-01T00:09:00Z" } } };
    assert::equal(snapshot_of(content).now, 540.0);
    content.log = [#{ "_key": "1", request: #{}, timestamp: "1970-01-01 00:00:01 UTC" }, #{ "_key": "2", request: #{}, timestamp: "1970-01-01 00:00:02 UTC" }];
    assert::equal(snapshot_of(content).now, 2.0);
    assert::equal(snapshot_of([#{ arango: #{} }]).tree, #{});
    let file = fs::temp_file();
    fs::write(file, "{}");
    assert::throws(|| diagnosis::snapshot_of_dump(dump::open(file)), "usage.dump");
    fs::remove_file(file);
}

fn snapshot_of_a_new_dump() {
    let folder = fs::temp_file();
    fs::create_dir(folder);
    let taken = dump::agency(agency::current(), #{ output: folder });
    let snapshot = diagnosis::snapshot_of_dump(dump::open(taken.archive));
    fs::remove_dir_all(folder);
    snapshot
}

fn test_a_dump_has_the_health_of_its_agents() {
    let snapshot = ();
    // a dump during an election has findings
    wait::wait_for(|| {
        snapshot = snapshot_of_a_new_dump();
        let found = ids(agents::no_leader(snapshot) + agents::missing(snapshot) + agents::lagging(snapshot));
        if found.is_empty() { true } else { `findings: ${found}` }
    }, #{ timeout: 60 });
    assert::is_true(snapshot.agents.leader_id.starts_with("AGNT-"));
    assert::equal(snapshot.agents.agents.filter(|agent| agent.leading && agent.reachable).len, 1);
    assert::is_true(snapshot.now > 1.7e9);
}
