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
