//! Failure points, `cluster-info` and the helpers of `arangosh` that use documents.

import "arangosh/cluster_info" as CI;
import "arangosh/db" as db;
import "arangosh/instance_manager" as instanceManager;
import "arangosh/internal" as internal;
import "arangosh/test_helper" as helper;
import "assert" as assert;

fn cluster() {
    #{ agents: 1, dbservers: 2, coordinators: 1 }
}

fn tear_down() {
    instanceManager::continueServerWaitOk();
    instanceManager::debugClearFailAt();
    db::_drop("orders");
}

/// The failure points of the agent, the two DB-servers and the coordinator.
fn points() {
    js::plain(instanceManager::get_arangods().map(|server| server.debugGetFailurePoints().sort()))
}

fn test_failure_points_go_to_the_servers_that_match() {
    test::skip_without("failure_points");
    let second = helper::getDBServers()[1];
    assert(instanceManager::debugCanUseFailAt());
    assert(internal::debugCanUseFailAt());

    let on_all = "LogicalCollection::truncate";
    let on_data = "Maintenance::doNotRemoveUnPlannedFollowers";
    let on_one = "SynchronizeShard::disable";
    internal::debugSetFailAt(on_all);
    instanceManager::debugSetFailAt(on_data, "dbserver");
    instanceManager::debugSetFailAt(on_one, "", second.url);
    assert::equal(points(), [[on_all], [on_all, on_data], [on_all, on_data, on_one], [on_all]]);

    instanceManager::debugRemoveFailAt(on_all, "dbserver", second.id);
    instanceManager::debugClearFailAt("", "coordinator");
    instanceManager::debugClearFailAt(on_data, "agent", second.id);
    assert::equal(points(), [[on_all], [on_all, on_data], [on_data, on_one], []]);

    instanceManager::debugResetRaceControl();
    internal::debugClearFailAt();
    assert::equal(points(), [[], [], [], []]);
}

fn test_a_failure_point_needs_a_name_and_a_server() {
    let second = helper::getDBServers()[1];
    assert::throws(|| instanceManager::debugSetFailAt("point", "agent", second.id), "cluster.nobody_selected");
    assert::throws(|| cluster::current().find("dbserver1").fail_at(""), "argument.invalid");
    assert::throws(|| cluster::current().find("dbserver1").clear_fail_at(""), "argument.invalid");
}

fn test_a_suspended_server_is_cleared_when_it_resumes() {
    test::skip_without("failure_points");
    let server = helper::getDBServers()[0];
    let kept = "LogicalCollection::truncate";
    let removed = "SynchronizeShard::disable";
    for resume in [|| internal::continueExternal(server.pid), || instanceManager::continueServerWaitOk()] {
        server.debugSetFailAt(kept);
        server.debugSetFailAt(removed);
        assert(internal::suspendExternal(server.pid));

        let start = time::monotonic();
        instanceManager::debugRemoveFailAt(removed);
        assert(time::monotonic() - start < 1.0);

        resume.call();
        assert::equal(points(), [[], [kept], [], []]);
    }
}

fn test_a_terminated_server_has_ended_and_is_skipped() {
    test::skip_without("failure_points");
    let server = helper::getDBServers()[1];
    server.debugSetFailAt("LogicalCollection::truncate");
    server.debugTerminate();
    assert(!server.isRunning() && js::is_null(server.pid));

    server.debugTerminate();
    instanceManager::debugClearFailAt();

    server.restartOneInstance();
    assert::equal(points(), [[], [], [], []]);
}

fn test_all_servers_are_terminated() {
    internal::debugTerminate("the end");
    assert(!instanceManager::get_arangods().some(|server| server.isRunning()));

    servers::revive_all();
    instanceManager::checkClusterAlive();
}

fn test_cluster_info_has_plan_and_current() {
    let orders = db::_create("orders", #{ numberOfShards: 2, replicationFactor: 2 });
    assert(CI::flush());
    CI::waitForPlanVersion(instanceManager::agencyMgr.getAt("Plan/Version"));

    let shards = CI::getCollectionInfo("_system", "orders").shards;
    assert::equal(js::plain(shards), js::plain(orders.shards(true)));

    let shard = orders.getResponsibleShard("a");
    let current = CI::getCollectionInfoCurrent("_system", "orders", shard);
    assert::equal([current.error, js::plain(current.servers)], [false, js::plain(shards[shard])]);
    assert::equal(CI::getResponsibleServers([shard])[shard], shards[shard][0]);
    assert::equal(CI::getResponsibleShard("orders", #{ _key: "a" }, true).shardId, shard);

    let limits = [CI::getMinReplicationFactor(), CI::getMaxReplicationFactor(), CI::getMaxNumberOfShards()];
    assert::equal(limits, [1, 10, 1000]);

    try {
        CI::getCollectionInfo("_system", "missing");
        assert::fail("nothing was thrown");
    } catch (error) {
        assert::equal(js::caught(error).errorNum, 1203);
    }
}
