//! The functions of `arangosh` that wait for the supervision to notice a server.

import "arangosh/agency_mgr" as agencyMgr;
import "arangosh/instance_manager" as instanceManager;
import "assert" as assert;

fn cluster() {
    #{ agents: 1, dbservers: 3, coordinators: 1 }
}

fn test_a_stopped_server_fails_and_recovers() {
    let id = agencyMgr::getDbServers()[2];
    agencyMgr::delaySupervisionFailoverActions(60);
    instanceManager::continueServerWaitOk(id);

    instanceManager::stopServerWaitFailed(id);
    assert(agencyMgr::serverFailed(id) && agencyMgr::isDBServerInCurrent(id) != ());
    instanceManager::continueServerWaitOk();
    assert(agencyMgr::serverHealthy(id));

    instanceManager::resignLeaderShip(id);

    let before = agencyMgr::getServerRebootId(id);
    assert::equal(agencyMgr::bumpServerRebootId(id), before + 1);
}

fn test_a_shard_is_moved_and_a_job_awaited() {
    let shard = db::create("moved", #{ replicationFactor: 2 }).shard("key");
    let leader = shard.leader();
    let follower = shard.followers()[0];
    assert(instanceManager::moveShard("_system", "moved", shard.name, leader.id, follower.id));
    assert::equal(shard.leader(), follower);

    let job = jobs::resign_leadership(follower);
    assert(instanceManager::waitForAgencyJob(job.id));
    assert(!instanceManager::waitForAgencyJob(job.id, 600, "a failure", "Failed"));
    db::drop("moved");
}

fn test_a_move_takes_the_id_of_a_collection_and_need_not_be_awaited() {
    let shard = db::create("started", #{ replicationFactor: 2 }).shard("key");
    let follower = shard.followers()[0];
    let id = instanceManager::moveShard("_system", shard.collection_id, shard.name, shard.leader(), follower, -1);
    assert(instanceManager::waitForAgencyJob(id));
    assert::equal(shard.leader(), follower);
    db::drop("started");
}
