//! Replicated logs in the modules of `arangosh`.

import "arangosh/agency_mgr" as agencyMgr;
import "arangosh/db" as db;
import "arangosh/instance_manager" as instanceManager;
import "assert" as assert;

test::skip_without("replication2");

const CONFIG = #{ writeConcern: 2, softWriteConcern: 2, waitForSync: false };

fn cluster() {
    #{ agents: 1, dbservers: 4, coordinators: 1 }
}

fn set_up_all() {
    db::_createDatabase("ledger", #{ replicationVersion: "2" });
}

fn tear_down() {
    instanceManager::reconnect();
}

fn tear_down_all() {
    db::_dropDatabase("ledger");
}

fn same(actual, expected) {
    assert::equal([js::plain(actual)], [expected]);
}

/// The error of a function, as a translated `catch` sees it.
fn error_of(action) {
    try {
        action.call();
    } catch (error) {
        return js::caught(error);
    }
    assert::fail("nothing was thrown");
}

fn test_the_handle_of_a_log() {
    db::_useDatabase("ledger");
    let log = db::_createReplicatedLog(#{ config: global::CONFIG });
    same(js::size(db::_replicatedLog(log.id()).status().participants), 3);
    same(error_of(|| db::_replicatedLog(999999999)).errorNum, errors::REPLICATION_REPLICATED_LOG_NOT_FOUND);
    db::_useDatabase("_system");

    let index = js::apply_method(log, "insert", ["text", #{ waitForSync: true }]).index;
    log.multiInsert([1, 2]);
    same(log.slice(index, index + 3).map(|entry| entry.payload), ["text", 1, 2]);
    same([log.at(index).payload, log.poll(index, 1)[0].payload, log.tail(1)[0].payload], ["text", "text", 2]);
    same([log.ping("hello").index, log.head(1)[0].logIndex], [index + 3, 1]);
    same(log.globalStatus(#{ useLocalCache: true }).specification.source, "LocalCache");

    log.release(index);
    log.compact();
    log.drop();
}

fn test_logs_in_the_agency() {
    let log = agencyMgr::createReplicatedLog("ledger", global::CONFIG);
    let id = js::text(log.logId);
    agencyMgr::waitFor(agencyMgr::replicatedLogIsReady("ledger", id, log.term, log.servers, log.leader));

    let follower = log.followers[0];
    instanceManager::setLeader("ledger", id, follower);
    same(agencyMgr::getReplicatedLogLeaderTarget("ledger", id), follower);
    agencyMgr::waitFor(|| {
        if agencyMgr::getReplicatedLogLeaderPlan("ledger", id, true).leader != follower { js::error("not yet") }
    });
    instanceManager::unsetLeader("ledger", id);

    let changes = js::object();
    changes[log.leader] = js::NULL;
    agencyMgr::replicatedLogUpdateTargetParticipants("ledger", id, changes);
    let target = agencyMgr::readReplicatedLogAgency("ledger", id).target;
    same(target.participants, js::plain(agencyMgr::getParticipantsObjectForServers(log.followers)));

    agencyMgr::replicatedLogDeleteTarget("ledger", id);
    same(agencyMgr::readReplicatedLogAgency("ledger", id).target, ());
}

fn test_logs_are_reconfigured() {
    let chosen = agencyMgr::getDbServers().slice(0, 3);
    let log = agencyMgr::createReplicatedLogInTarget("ledger", global::CONFIG, (), chosen);
    same(log.servers, js::plain(chosen));

    agencyMgr::triggerLeaderElection("ledger", log.logId);
    agencyMgr::waitFor(agencyMgr::replicatedLogLeaderEstablished("ledger", log.logId, log.term + 2, chosen));

    let operation = #{ operation: "set-leader", participant: chosen[1] };
    let job = agencyMgr::createReconfigureJob("ledger", log.logId, js::list([operation]));
    agencyMgr::waitFor(|manager| if manager.getAt(`Target/Finished/${job}`) == () { js::error("not yet") });
    same(agencyMgr::getReplicatedLogLeaderTarget("ledger", log.logId), chosen[1]);
    agencyMgr::replicatedLogDeleteTarget("ledger", log.logId);
}

fn test_logs_in_the_plan() {
    let config = #{ effectiveWriteConcern: 2, waitForSync: false };
    let log = agencyMgr::createReplicatedLogPlanOnly("ledger", config, 3);
    let term = agencyMgr::createTermSpecification(2, log.servers, log.followers[0]);
    agencyMgr::replicatedLogSetPlanTermConfig("ledger", log.logId, term);
    agencyMgr::waitFor(agencyMgr::replicatedLogLeaderEstablished("ledger", log.logId, 2, log.servers));

    let added = agencyMgr::getParticipantsObjectForServers(log.remaining);
    same(agencyMgr::replicatedLogUpdatePlanParticipantsConfigParticipants("ledger", log.logId, added), 2);

    agencyMgr::replicatedLogDeletePlan("ledger", log.logId);
    assert(js::instance_of(agencyMgr::getReplicatedLogLeaderPlan("ledger", log.logId, true), "Error"));
}

fn test_logs_of_a_collection() {
    db::_useDatabase("ledger");
    let entries = db::_create("entries", #{ numberOfShards: 2, replicationFactor: 3, writeConcern: 2 });
    let mapping = agencyMgr::getCollectionShardsAndLogs(js::require("arangosh/db"), entries);
    let id = mapping.logs[0].id();
    same(agencyMgr::getShardsToLogsMapping("ledger", entries._id)[mapping.shards[0]], id);

    let before = agencyMgr::getReplicatedLogLeaderPlan("ledger", id);
    agencyMgr::bumpTermOfLogsAndWaitForConfirmation("ledger", entries);
    assert(agencyMgr::getReplicatedLogLeaderPlan("ledger", id).term > before.term);
    entries.drop();
}
