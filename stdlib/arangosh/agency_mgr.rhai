//! `instanceManager.agencyMgr` of arangosh's test runner, on top of `agency_manager` and its kin.
//!
//! Keys are relative to `/arango/`, except in the bodies of `call`, `write` and `transact`. Requests go to the leader.
//! Any status but 200 throws, also that of a failed precondition. The id of a log is a number or a string of digits.
//!
//! ```rhai
//! import "arangosh/agency_mgr" as agencyMgr;
//! agencyMgr::set("Test/counter", 1);
//! agencyMgr::increaseVersion("Test/counter");
//! assert::equal(agencyMgr::getAt("Test/counter"), 2);
//! ```

import "agency_agents" as agents;
import "agency_manager" as am;
import "arangosh/support/servers" as servers;
import "arangosh/support/values" as values;
import "health" as health;
import "jobs" as jobs;
import "log_edits" as edits;
import "log_parts" as parts;
import "log_predicates" as predicates;
import "recovery" as recovery;
import "replicated_log" as logs;
import "wait" as wait;

const DEFAULT_MAX_TRIES = 240;

/// The agents.
///
/// `agency_mgr::get_agencyInstances() -> [server]`
fn get_agencyInstances() { servers::with_role("agent") }

/// The number of agents.
///
/// `agency_mgr::get_agencySize() -> integer`
fn get_agencySize() { js::size(get_agencyInstances()) }

/// The URLs of the agents.
///
/// `agency_mgr::get_urls() -> List`
fn get_urls() { js::map(get_agencyInstances(), "url") }

/// The endpoints of the agents.
///
/// `agency_mgr::get_endpoints() -> List`
fn get_endpoints() { js::map(get_agencyInstances(), "endpoint") }

/// Posts a body to `/_api/agency/OPERATION` and returns the parsed response.
///
/// `agency_mgr::call_(operation: string, body: List) -> any`
fn call_(operation, body) { js::value(am::post_op(servers::agency(), operation, values::data(body))) }

/// Same as `call`.
///
/// `agency_mgr::postAgency(operation: string, body: List) -> any`
fn postAgency(operation, body) { call_(operation, body) }

/// Sends write transactions and returns `results`.
///
/// `agency_mgr::write(body: List) -> Object`
fn write(body) { call_("write", body) }

/// Sends transactions that read and write, and returns their results.
///
/// `agency_mgr::transact(body: List) -> List`
fn transact(body) { call_("transact", body) }

/// Reads a key and returns the tree from the root, which has `arango`.
///
/// `agency_mgr::get(key: string) -> Object`
fn get(key) { call_("read", [["/arango/" + key]])[0] }

/// Same as `get`.
///
/// `agency_mgr::getFromPlan(key: string) -> Object`
fn getFromPlan(key) { get(key) }

/// Returns the value of a key; undefined if there is none.
///
/// `agency_mgr::getAt(key: string) -> any`
fn getAt(key) { unWrapQueriedItem(key, get(key)) }

/// Returns the value of a key in a result of `get`; undefined if there is none.
///
/// `agency_mgr::unWrapQueriedItem(key: string, tree: Object) -> any`
fn unWrapQueriedItem(key, tree) { js::get(tree, ["arango"] + key.split("/").filter(|segment| segment != "")) }

/// Sets a key and returns `results`.
///
/// `agency_mgr::set(key: string, value: any) -> Object`
fn set(key, value) { change(key, js::object(#{ op: "set", "new": value })) }

/// Removes a key and returns `results`.
///
/// `agency_mgr::remove(key: string) -> Object`
fn remove(key) { change(key, #{ op: "delete" }) }

/// Increments a key and returns `results`.
///
/// `agency_mgr::increaseVersion(key: string) -> Object`
fn increaseVersion(key) { change(key, #{ op: "increment" }) }

/// Adds to a key atomically and returns the value before.
///
/// `agency_mgr::casValue(key: string, delta: integer) -> integer`
fn casValue(key, delta) { am::cas_add(servers::agency(), key, delta) }

/// Reserves ids: adds to `Sync/LatestID` and returns the value before.
///
/// `agency_mgr::uniqId(count: integer) -> integer`
fn uniqId(count) { casValue("Sync/LatestID", count) }

/// Returns an id that is new in the cluster.
///
/// `agency_mgr::nextUniqueLogId() -> integer`
fn nextUniqueLogId() { am::next_id(servers::agency()) }

/// Sends any request to the leader and returns `code`, `message`, `headers` and `body`, whatever the status.
///
/// `agency_mgr::getAgency(path: string, method: string, body?: string) -> Object`
///
/// Both bodies are text; that of POST reads the whole tree by default.
fn getAgency(path, method) { getAgency(path, method, ()) }
fn getAgency(path, method, body) {
    text_response(agents::request(servers::agency(), path, method, request_body(method, body)))
}

/// Like `getAgency`, but asks this agent first.
///
/// `agency_mgr::getAnyAgent(agent: server, path: string, method: string, body?: string) -> Object`
fn getAnyAgent(agent, path, method) { getAnyAgent(agent, path, method, ()) }
fn getAnyAgent(agent, path, method, body) {
    text_response(agents::agent_request(servers::agency(), agent.endpoint, path, method, request_body(method, body)))
}

/// Dumps all agents to an archive, and returns its path.
///
/// `agency_mgr::dumpAgency() -> string`
///
/// Errors: those of `dump::agency`.
fn dumpAgency() { dump::agency(servers::manager()).archive }

/// Sets the delays of the supervision's jobs for failed and missing followers, on each agent.
///
/// `agency_mgr::delaySupervisionFailoverActions(seconds: integer) -> ()`
fn delaySupervisionFailoverActions(seconds) { agents::delay_failover(servers::manager(), seconds); }

/// Lists the ids of the DB-servers.
///
/// `agency_mgr::getDbServers() -> List`
fn getDbServers() { js::map(servers::with_role("dbserver"), "id") }

/// Returns the reboot id of a server.
///
/// `agency_mgr::getServerRebootId(id: string) -> integer | ()`
fn getServerRebootId(id) { health::reboot_id(servers::agency(), id) }

/// Increments the reboot id of a server and returns the new one.
///
/// `agency_mgr::bumpServerRebootId(id: string) -> integer`
///
/// Errors: `health.unknown_server`.
fn bumpServerRebootId(id) { health::bump_reboot_id(servers::agency(), id) }

/// Returns the entry of a server in `Current/DBServers`; undefined if there is none.
///
/// `agency_mgr::isDBServerInCurrent(id: string) -> any`
fn isDBServerInCurrent(id) { getAt("Current/DBServers/" + id) }

/// Returns whether a server has a health status.
///
/// `agency_mgr::checkServerHealth(id: string, status: string) -> boolean`
fn checkServerHealth(id, status) { health::status(servers::agency(), id) == status }

/// Returns whether the health status of a server is GOOD.
///
/// `agency_mgr::serverHealthy(id: string) -> boolean`
fn serverHealthy(id) { checkServerHealth(id, "GOOD") }

/// Returns whether the health status of a server is FAILED.
///
/// `agency_mgr::serverFailed(id: string) -> boolean`
fn serverFailed(id) { checkServerHealth(id, "FAILED") }

/// Removes a failed server from the cluster; one that is gone is no error.
///
/// `agency_mgr::removeServerFromAgency(id: string) -> ()`
///
/// Errors: those of `recovery::remove_server`.
fn removeServerFromAgency(id) { recovery::remove_server(servers::manager(), id); }

/// Sets `Testing/NAME/Begin` to the current time.
///
/// `agency_mgr::registerAgencyTestBegin(name: string) -> ()`
fn registerAgencyTestBegin(name) { set(`Testing/${name}/Begin`, time::iso8601()); }

/// Sets `Testing/NAME/End` to the current time.
///
/// `agency_mgr::registerAgencyTestEnd(name: string) -> ()`
fn registerAgencyTestEnd(name) { set(`Testing/${name}/End`, time::iso8601()); }

/// Calls a function with this manager until it returns true or undefined; an Error that it returns means "not yet".
///
/// `agency_mgr::waitFor(check: function, tries?: integer, onError?: function) -> any`
///
/// Errors: the last Error after 240 tries, unless `onError` takes it; what `check` throws; an Error for any other
/// result.
fn waitFor(check) { waitFor(check, (), ()) }
fn waitFor(check, tries) { waitFor(check, tries, ()) }
fn waitFor(check, tries, onError) {
    let manager = js::require("arangosh/agency_mgr");
    let result = js::error("the condition was not checked");

    for round in 0..values::given_or(tries, global::DEFAULT_MAX_TRIES) {
        result = js::invoke(check, manager);
        if js::identical(result, true) || result == () {
            return result;
        }
        if !js::instance_of(result, "Error") {
            throw js::error(`a check must return true, undefined or an Error, not ${js::text(result)}`);
        }
        time::sleep(wait::pause_of("poll", round));
    }

    if js::is_nil(onError) {
        throw result;
    }
    js::invoke(onError, result);
}

/// Returns the ids of the logs of a collection by shard.
///
/// `agency_mgr::getShardsToLogsMapping(database: string, collectionId: string) -> Object`
///
/// Errors: those of `recovery::shards_to_logs`.
fn getShardsToLogsMapping(database, collectionId) {
    js::object(recovery::shards_to_logs(servers::agency(), database, js::text(collectionId)))
}

/// Returns `shards`, `shardsToLogs`, and the handles of the `logs` in the order of the shards.
///
/// `agency_mgr::getCollectionShardsAndLogs(db: Object, collection: collection) -> Object`
fn getCollectionShardsAndLogs(db, collection) {
    let mapping = recovery::shards_and_logs(servers::agency(), db._name(), collection._id);
    let logs = mapping.logs.map(|id| db._replicatedLog(id));
    js::object(#{ shards: mapping.shards, shardsToLogs: mapping.shards_to_logs, logs: logs })
}

/// Triggers an election in each log of a collection, and waits for the new leaders.
///
/// `agency_mgr::bumpTermOfLogsAndWaitForConfirmation(database: string, collection: collection) -> ()`
///
/// Errors: those of `recovery::recover_collection`.
fn bumpTermOfLogsAndWaitForConfirmation(database, collection) {
    recovery::recover_collection(servers::manager(), database, collection._id);
}

/// Returns `target`, `plan` and `current` of a log; a missing one is undefined.
///
/// `agency_mgr::readReplicatedLogAgency(database: string, logId: any) -> Object`
fn readReplicatedLogAgency(database, logId) {
    let parts = logs::read_log(servers::agency(), database, js::number(logId));
    js::object(#{ target: js::value(parts.target), plan: js::value(parts.plan), current: js::value(parts.current) })
}

/// Returns `leader`, `term` and `rebootId` from the Plan of a log.
///
/// `agency_mgr::getReplicatedLogLeaderPlan(database: string, logId: any, nothrow?: boolean) -> Object`
///
/// Errors: an Error if it has no leader; with `nothrow` that is returned.
fn getReplicatedLogLeaderPlan(database, logId) { getReplicatedLogLeaderPlan(database, logId, ()) }
fn getReplicatedLogLeaderPlan(database, logId, nothrow) {
    let leader = logs::try_leader_in_plan(servers::agency(), database, js::number(logId));
    if leader != () {
        return js::object(leader);
    }

    let error = js::error(`log ${database}/${logId} has no leader in its Plan`);
    if js::truthy(nothrow) { error } else { throw error }
}

/// Returns the requested leader of a log.
///
/// `agency_mgr::getReplicatedLogLeaderTarget(database: string, logId: any) -> string | ()`
///
/// Errors: `log.not_found`.
fn getReplicatedLogLeaderTarget(database, logId) {
    logs::leader_in_target(servers::agency(), database, js::number(logId))
}

/// Returns a check for `waitFor`: the participants work in a term, and the leader is established.
///
/// `agency_mgr::replicatedLogIsReady(database, logId, term: integer, participants: List, leader?: string) -> function`
fn replicatedLogIsReady(database, logId, term, participants) {
    replicatedLogIsReady(database, logId, term, participants, ())
}
fn replicatedLogIsReady(database, logId, term, participants, leader) {
    let id = js::number(logId);
    check_of(predicates::ready_pred(servers::agency(), database, id, term, js::plain(participants), leader))
}

/// Returns a check for `waitFor`: a leader is established in a term, or in the planned one if that is undefined.
///
/// `agency_mgr::replicatedLogLeaderEstablished(database, logId, term: any, participants: List) -> function`
fn replicatedLogLeaderEstablished(database, logId, term, participants) {
    let id = js::number(logId);
    check_of(predicates::established_pred(servers::agency(), database, id, term, js::plain(participants)))
}

/// Creates a log on so many DB-servers, 3 by default, and waits for its leader.
///
/// `agency_mgr::createReplicatedLog(database: string, config: Object, count?: integer) -> Object`
///
/// Returns `logId`, `servers`, `leader`, `term` and `followers`.
/// Errors: those of `replicated_log::create`.
fn createReplicatedLog(database, config) { createReplicatedLog(database, config, ()) }
fn createReplicatedLog(database, config, count) { create_log(database, config, #{ replication_factor: count }) }

/// Like `createReplicatedLog`, on the given servers, of which only the leader has to respond.
///
/// `agency_mgr::createReplicatedLogInTarget(database, config: Object, count?: integer, participants?: List) -> Object`
fn createReplicatedLogInTarget(database, config) { createReplicatedLogInTarget(database, config, (), ()) }
fn createReplicatedLogInTarget(database, config, count) { createReplicatedLogInTarget(database, config, count, ()) }
fn createReplicatedLogInTarget(database, config, count, participants) {
    create_log(database, config, #{ replication_factor: count, servers: js::plain(participants), wait: "leader" })
}

/// Like `createReplicatedLog`, with a type of state machine.
///
/// `agency_mgr::createReplicatedLogWithState(database, config: Object, type: string, count?: integer) -> Object`
fn createReplicatedLogWithState(database, config, type) { createReplicatedLogWithState(database, config, type, ()) }
fn createReplicatedLogWithState(database, config, type, count) {
    create_log(database, config, #{ replication_factor: count, state_type: type })
}

/// Like `createReplicatedLog`, but in the Plan; also returns the `remaining` DB-servers.
///
/// `agency_mgr::createReplicatedLogPlanOnly(database: string, config: Object, count?: integer) -> Object`
fn createReplicatedLogPlanOnly(database, config) { createReplicatedLogPlanOnly(database, config, ()) }
fn createReplicatedLogPlanOnly(database, config, count) {
    let options = #{ replication_factor: count };
    js::object(logs::create_plan_only(servers::manager(), database, values::data(config), options))
}

/// Replaces the Target of a log.
///
/// `agency_mgr::replicatedLogSetTarget(database: string, logId: any, spec: Object) -> ()`
fn replicatedLogSetTarget(database, logId, spec) {
    edits::set_target(servers::agency(), database, js::number(logId), values::data(spec));
}

/// Replaces the Plan of a log.
///
/// `agency_mgr::replicatedLogSetPlan(database: string, logId: any, spec: Object) -> ()`
fn replicatedLogSetPlan(database, logId, spec) {
    edits::set_plan(servers::agency(), database, js::number(logId), values::data(spec));
}

/// Deletes the Target of a log.
///
/// `agency_mgr::replicatedLogDeleteTarget(database: string, logId: any) -> ()`
fn replicatedLogDeleteTarget(database, logId) { logs::delete_target(servers::agency(), database, js::number(logId)); }

/// Deletes the Plan of a log.
///
/// `agency_mgr::replicatedLogDeletePlan(database: string, logId: any) -> ()`
fn replicatedLogDeletePlan(database, logId) { logs::delete_plan(servers::agency(), database, js::number(logId)); }

/// Sets the number of the term in the Plan of a log.
///
/// `agency_mgr::replicatedLogSetPlanTerm(database: string, logId: any, term: integer) -> ()`
fn replicatedLogSetPlanTerm(database, logId, term) {
    edits::set_plan_term(servers::agency(), database, js::number(logId), term);
}

/// Replaces `currentTerm` in the Plan of a log.
///
/// `agency_mgr::replicatedLogSetPlanTermConfig(database: string, logId: any, term: Object) -> ()`
fn replicatedLogSetPlanTermConfig(database, logId, term) {
    edits::set_plan_term_spec(servers::agency(), database, js::number(logId), values::data(term));
}

/// Replaces `participantsConfig` in the Plan of a log.
///
/// `agency_mgr::replicatedLogSetPlanParticipantsConfig(database: string, logId: any, config: Object) -> ()`
fn replicatedLogSetPlanParticipantsConfig(database, logId, config) {
    edits::set_plan_participants_config(servers::agency(), database, js::number(logId), values::data(config));
}

/// Replaces `participants` in the Target of a log.
///
/// `agency_mgr::replicatedLogSetTargetParticipantsConfig(database: string, logId: any, participants: Object) -> ()`
fn replicatedLogSetTargetParticipantsConfig(database, logId, participants) {
    edits::set_target_participants(servers::agency(), database, js::number(logId), values::data(participants));
}

/// Sets the flags of participants in the Target of a log; null removes a participant.
///
/// `agency_mgr::replicatedLogUpdateTargetParticipants(database: string, logId: any, changes: Object) -> ()`
fn replicatedLogUpdateTargetParticipants(database, logId, changes) {
    edits::update_target_participants(servers::agency(), database, js::number(logId), values::data(changes));
}

/// Like `replicatedLogUpdateTargetParticipants`, in the Plan; returns the new generation.
///
/// `agency_mgr::replicatedLogUpdatePlanParticipantsConfigParticipants(database, logId, changes: Object) -> integer`
fn replicatedLogUpdatePlanParticipantsConfigParticipants(database, logId, changes) {
    edits::update_plan_participants(servers::agency(), database, js::number(logId), values::data(changes))
}

/// Starts a term without a leader in the Plan of a log.
///
/// `agency_mgr::triggerLeaderElection(database: string, logId: any) -> ()`
fn triggerLeaderElection(database, logId) { edits::trigger_election(servers::agency(), database, js::number(logId)); }

/// Creates a job that changes leader and participants of a log, and returns its id.
///
/// `agency_mgr::createReconfigureJob(database: string, logId: any, operations: List) -> integer`
fn createReconfigureJob(database, logId, operations) {
    jobs::create_reconfigure(servers::agency(), database, js::number(logId), values::data(operations))
}

/// Returns the default flags by server.
///
/// `agency_mgr::getParticipantsObjectForServers(participants: List) -> Object`
fn getParticipantsObjectForServers(participants) { js::object(parts::participants_for(js::plain(participants))) }

/// Returns `generation`, `config` and `participants` for the Plan of a log.
///
/// `agency_mgr::createParticipantsConfig(generation: integer, config: Object, participants: List) -> Object`
fn createParticipantsConfig(generation, config, participants) {
    js::value(parts::participants_config(generation, values::data(config), js::plain(participants)))
}

/// Returns `term` and `leader` for the Plan of a log.
///
/// `agency_mgr::createTermSpecification(term: integer, participants: List, leader?: string) -> Object`
///
/// Errors: `log.bad_spec` for a leader that is not a participant.
fn createTermSpecification(term, participants) { createTermSpecification(term, participants, ()) }
fn createTermSpecification(term, participants, leader) {
    js::object(parts::term_spec(servers::agency(), term, js::plain(participants), leader))
}

private fn change(key, operation) {
    let operations = js::object();
    operations["/arango/" + key] = operation;
    write([[operations]])
}

/// The body for the text that a script gives; a POST without one reads the whole tree.
private fn request_body(method, text) {
    if js::truthy(text) { json::parse(text) } else if method == "POST" { [["/"]] } else { () }
}

/// Converts a response to the form of arangosh, in which the body is text.
private fn text_response(response) {
    let body = if type_of(response.body) == "string" { response.body } else { json::stringify(response.body) };
    js::object(#{ code: response.code, message: response.message, headers: response.headers, body: body })
}

private fn create_log(database, config, options) {
    js::object(logs::create(servers::manager(), database, values::data(config), options))
}

/// Converts a predicate of `wait::wait_for` to a check of `waitFor`.
private fn check_of(predicate) {
    let check = predicate.check;
    || {
        let outcome = check.call();
        if outcome == true { true } else { js::error(outcome) }
    }
}
