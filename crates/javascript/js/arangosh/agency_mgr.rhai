//! `instanceManager.agencyMgr` of arangosh's test runner, on top of the modules of `agency/`.
//!
//! Keys are relative to `/arango/`, except in the bodies of `call`, `write` and `transact`. Requests go to the leader.
//! Any status but 200 throws, even for a failed precondition. The id of a log is a number or a string of digits.
//! Unlike the original, `set` and the other writes of one key refuse an empty key, as in `Target/Failed/`.
//!
//! ```rhai
//! import "arangosh/agency_mgr" as agencyMgr;
//! agencyMgr::set("Test/counter", 1);
//! agencyMgr::increaseVersion("Test/counter");
//! assert::equal(agencyMgr::getAt("Test/counter"), 2);
//! ```

import "<stdlib>/agency/support/election" as election;
import "<stdlib>/agency/support/specs" as specs;
import "<stdlib>/agency/support/store" as store;
import "<stdlib>/agency/support/terms" as terms;
import "<stdlib>/arangosh/support/logs" as logs;
import "<stdlib>/arangosh/support/operations" as operations;
import "<stdlib>/arangosh/support/servers" as servers;
import "<stdlib>/arangosh/support/values" as values;

const DEFAULT_MAX_TRIES = 240;

// The pauses of `waitFor`; the last one is repeated.
const PAUSES_SECONDS = [0.1, 0.1, 0.2, 0.2, 0.2, 0.3, 0.5];

const STRUCTURE_MEMBERS = [
    "agencySize", "supervision", "waitForSync", "agencyEndpoint", "agentsLaunched", "urls", "endpoints",
];

// The members that `setFromStructure` has replaced.
const OVERRIDES = js::object();

/// The agents.
///
/// `agency_mgr::get_agencyInstances() -> [server]`
fn get_agencyInstances() { js::freeze(servers::with_role("agent")) }

/// The number of agents.
///
/// `agency_mgr::get_agencySize() -> integer`
fn get_agencySize() { js::get(global::OVERRIDES, "agencySize") ?? js::size(servers::with_role("agent")) }

/// The URLs of the agents.
///
/// `agency_mgr::get_urls() -> List`
fn get_urls() { addresses("urls", "url") }

/// The endpoints of the agents.
///
/// `agency_mgr::get_endpoints() -> List`
fn get_endpoints() { addresses("endpoints", "endpoint") }

private fn addresses(member, property) {
    let replaced = js::get(global::OVERRIDES, member);
    replaced ?? js::freeze(js::map(servers::with_role("agent"), property))
}

/// Refuses the servers of another cluster as the value of a member, since the managers act only on the target.
///
/// `agency_mgr::assigned(name: string, value: any) -> any`
fn assigned(name, value) { servers::checked_member("agencyMgr", name, value) }

/// Describes the agency as plain data.
///
/// `agency_mgr::getStructure() -> Object`
fn getStructure() {
    let config = cluster::snapshot().agencyConfig;
    config.supervision = js::text(config.supervision);
    js::assign(js::omit(js::value(config), ["agentNames"]), global::OVERRIDES)
}

/// Adopts a result of `getStructure`. That of another cluster is refused.
///
/// `agency_mgr::setFromStructure(structure: Object) -> ()`
///
/// Errors: `cluster.unknown_server`; `argument.type` for any other value.
fn setFromStructure(structure) {
    let members = js::pick(structure, global::STRUCTURE_MEMBERS);
    if !js::truthy(js::get(members, "urls")) {
        throw errors::of_kind("argument.type", "setFromStructure needs a result of getStructure");
    }

    for entry in js::entries(members) {
        servers::checked_member("agencyMgr.getStructure()", entry[0], entry[1]);
    }
    js::assign(global::OVERRIDES, members);
    ()
}

/// Returns whether all agents are running.
///
/// `agency_mgr::shouldBeCompleted() -> boolean`
fn shouldBeCompleted() { count_running(servers::with_role("agent")) == get_agencySize() }

/// Returns whether more servers are running than the agency has agents.
///
/// `agency_mgr::moreIsAlreadyRunning() -> boolean`
fn moreIsAlreadyRunning() { count_running(servers::with_role()) > get_agencySize() }

/// Waits for the election in a new agency. Does nothing unless all agents are running and no other server is.
///
/// `agency_mgr::detectAgencyAlive(auth?: Object) -> ()`
///
/// One agent has to lead, and all have to name it. Nothing is written to the agency.
/// As in arangosh, `auth` is ignored, and the log topic `agency` is set back to the level info.
/// Errors: those of `agents::wait_until_ready`.
fn detectAgencyAlive() { detectAgencyAlive(()) }
fn detectAgencyAlive(auth) {
    if shouldBeCompleted() && !moreIsAlreadyRunning() {
        election::wait_for_common_leader(#{ cluster: cluster::current(), timeout: () }, ());
        warn_on_error("cannot reset the log level", || cluster::set_log_level("agent", "agency", "info"));
    }
}

/// Posts a body to `/_api/agency/OPERATION` and returns the parsed response.
///
/// `agency_mgr::call_(operation: string, body: List) -> any`
fn call_(operation, body) { js::value(operations::post(cluster::agency(), operation, values::data(body))) }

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
fn get(key) { operations::read_absolute(cluster::agency(), "/arango/" + js::text(key)) }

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
fn set(key, value) { write_key(key, js::object(#{ op: "set", "new": value })) }

/// Removes a key and returns `results`.
///
/// `agency_mgr::remove(key: string) -> Object`
fn remove(key) { write_key(key, #{ op: "delete" }) }

/// Increments a key and returns `results`.
///
/// `agency_mgr::increaseVersion(key: string) -> Object`
fn increaseVersion(key) { write_key(key, #{ op: "increment" }) }

/// Adds to a key atomically and returns its previous value.
///
/// `agency_mgr::casValue(key: string, delta: integer) -> integer`
fn casValue(key, delta) { cluster::agency().increment(writable_path(key), delta) - delta }

/// Reserves ids: adds to `Sync/LatestID` and returns its previous value.
///
/// `agency_mgr::uniqId(count: integer) -> integer`
fn uniqId(count) { casValue("Sync/LatestID", count) }

/// Returns an id that is new in the cluster.
///
/// `agency_mgr::nextUniqueLogId() -> integer`
fn nextUniqueLogId() { cluster::agency().unique_id() }

/// Sends any request to the leader and returns `code`, `message`, `headers` and `body`, whatever the status.
///
/// `agency_mgr::getAgency(path: string, method: string, body?: string) -> Object`
///
/// The request and response bodies are strings. A POST without a body reads the whole tree.
fn getAgency(path, method) { getAgency(path, method, ()) }
fn getAgency(path, method, body) { send_text(method, path, body, #{}) }

/// Like `getAgency`, but asks this agent first.
///
/// `agency_mgr::getAnyAgent(agent: server, path: string, method: string, body?: string) -> Object`
fn getAnyAgent(agent, path, method) { getAnyAgent(agent, path, method, ()) }
fn getAnyAgent(agent, path, method, body) {
    let address = agent?.url ?? agent?.endpoint ?? servers::instance_of(agent).url;
    let response = send_text(method, path, body, #{ agent: address, timeout: 10 });
    if response.code == 307 { getAgency(path, method, body) } else { response }
}

/// Writes the response of an agent to `DIRECTORY/NAME_PID.json`, or prints it if its status is not 200.
///
/// `agency_mgr::dumpAgent(agent: server, path: string, method: string, name: string, directory: string) -> ()`
fn dumpAgent(agent, path, method, name, directory) {
    let response = getAnyAgent(agent, path, method);
    if response.code != 200 {
        print(response);
        return;
    }

    // The state includes the Raft log, and is too large to indent.
    let text = if name == "agencyState" { response.body } else { json::stringify(json::parse(response.body), 2) };
    fs::write(fs::join(directory, `${name}_${agent.pid}.json`), text);
    ()
}

/// Dumps all agents to an archive, and returns its path.
///
/// `agency_mgr::dumpAgency() -> string`
///
/// Errors: those of `dump::agency`.
fn dumpAgency() { dump::agency(cluster::current()).archive }

/// Takes one dump before a forced shutdown, unless a timeout caused the shutdown. A failed dump is only logged.
///
/// `agency_mgr::dumpAgencyIfNotYet(forceTerminate: boolean, timeoutReached?: boolean) -> ()`
fn dumpAgencyIfNotYet(forceTerminate) { dumpAgencyIfNotYet(forceTerminate, ()) }
fn dumpAgencyIfNotYet(forceTerminate, timeoutReached) {
    if js::truthy(forceTerminate) && !js::truthy(timeoutReached) {
        warn_on_error("cannot dump the agency", || dump::if_not_yet(cluster::current(), "forced"));
    }
}

/// Sets the delays of the supervision's jobs for failed and missing followers, on each agent.
///
/// `agency_mgr::delaySupervisionFailoverActions(seconds: integer) -> ()`
fn delaySupervisionFailoverActions(seconds) {
    cluster::current().configure_agents(#{
        supervision_delay_add_follower: seconds,
        supervision_delay_failed_follower: seconds,
    });
}

/// Lists the ids of the DB-servers.
///
/// `agency_mgr::getDbServers() -> List`
fn getDbServers() { js::map(servers::with_role("dbserver"), "id") }

/// Returns the reboot id of a server.
///
/// `agency_mgr::getServerRebootId(id: string) -> integer | ()`
fn getServerRebootId(id) { getAt(`Current/ServersKnown/${js::text(id)}/rebootId`) }

/// Increments the reboot id of a server and returns the new one.
///
/// `agency_mgr::bumpServerRebootId(id: string) -> integer`
///
/// Errors: `cluster.unknown_server`.
fn bumpServerRebootId(id) { cluster::current().find(id).bump_reboot_id() }

/// Returns the entry of a server in `Current/DBServers`; undefined if there is none.
///
/// `agency_mgr::isDBServerInCurrent(id: string) -> any`
fn isDBServerInCurrent(id) { getAt("Current/DBServers/" + js::text(id)) }

/// Returns whether a server has the given health status.
///
/// `agency_mgr::checkServerHealth(id: string, status: string) -> boolean`
fn checkServerHealth(id, status) { js::identical(getAt(`Supervision/Health/${js::text(id)}/Status`), status) }

/// Returns whether the health status of a server is GOOD.
///
/// `agency_mgr::serverHealthy(id: string) -> boolean`
fn serverHealthy(id) { checkServerHealth(id, "GOOD") }

/// Returns whether the health status of a server is FAILED.
///
/// `agency_mgr::serverFailed(id: string) -> boolean`
fn serverFailed(id) { checkServerHealth(id, "FAILED") }

/// Removes a failed server from the cluster. It is not an error if the server is already gone.
///
/// `agency_mgr::removeServerFromAgency(id: string) -> ()`
///
/// Errors: those of `server.remove`.
fn removeServerFromAgency(id) {
    let owner = cluster::current();
    try {
        owner.find(id).remove();
    } catch (error) {
        let is_unknown = errors::normalize(error).kind == "cluster.unknown_server";
        if !is_unknown || cluster::agency().exists(`Supervision/Health/${js::text(id)}`) { throw; }
    }
}

/// Sets `Testing/NAME/Begin` to the current time.
///
/// `agency_mgr::registerAgencyTestBegin(name: string) -> ()`
fn registerAgencyTestBegin(name) { mark_test(name, "Begin"); }

/// Sets `Testing/NAME/End` to the current time.
///
/// `agency_mgr::registerAgencyTestEnd(name: string) -> ()`
fn registerAgencyTestEnd(name) { mark_test(name, "End"); }

/// Calls `check` with this manager until it returns true or undefined. Returning an Error means "not yet".
///
/// `agency_mgr::waitFor(check: function, tries?: integer, onError?: function) -> any`
///
/// Errors: the last Error from `check` after 240 tries, unless `onError` is given to handle it; anything that `check`
/// throws; an Error if `check` returns any other value.
fn waitFor(check) { waitFor(check, (), ()) }
fn waitFor(check, tries) { waitFor(check, tries, ()) }
fn waitFor(check, tries, onError) {
    let manager = js::require("arangosh/agency_mgr");
    let pauses = global::PAUSES_SECONDS;
    let result = js::error("the condition was not checked");

    for round in 0..values::given_or(tries, global::DEFAULT_MAX_TRIES) {
        result = js::invoke(check, manager);
        if js::identical(result, true) || result == () {
            return result;
        }
        if !js::instance_of(result, "Error") {
            throw js::error(`a check must return true, undefined or an Error, not ${js::text(result)}`);
        }
        time::sleep(pauses[min(round, pauses.len() - 1)]);
    }

    if js::is_nil(onError) {
        throw result;
    }
    js::invoke(onError, result);
    ()
}

/// Returns a collection's log ids, keyed by shard.
///
/// `agency_mgr::getShardsToLogsMapping(database: string, collectionId: string) -> Object`
///
/// Errors: `recovery.collection_not_found`.
fn getShardsToLogsMapping(database, collectionId) {
    js::object(logs::of_collection(database, js::text(collectionId)).shardsToLogs)
}

/// Returns `shards`, `shardsToLogs`, and the handles of the `logs` in the order of the shards.
///
/// `agency_mgr::getCollectionShardsAndLogs(db: Object, collection: collection) -> Object`
fn getCollectionShardsAndLogs(db, collection) {
    let mapping = logs::of_collection(db._name(), collection._id);
    let ids = mapping.shardsToLogs;
    let logs = mapping.shards.map(|shard| db._replicatedLog(ids[shard]));
    js::object(#{ shards: mapping.shards, shardsToLogs: ids, logs: logs })
}

/// Triggers an election in each log of a collection, and waits for the new leaders.
///
/// `agency_mgr::bumpTermOfLogsAndWaitForConfirmation(database: string, collection: collection) -> ()`
///
/// Errors: those of `recovery::recover`. Unlike that function, this one also removes the leaders from the Target.
fn bumpTermOfLogsAndWaitForConfirmation(database, collection) {
    let location = #{ cluster: cluster::current(), database: database };
    let affected = recovery::logs_of(collection._name, location);
    let written = affected.map(|log| {
        log.set_leader((), #{ wait: false });
        terms::start_now(log)
    });

    // Any of the logs can be overwritten at any time, and may then stall the one that is awaited.
    let status_paths = affected.map(|log| store::status_paths(log)).flat();
    for log in affected {
        logs::wait_for_leader(log, || {
            let problem = logs::not_established(log, (), []);
            terms::check_kept(model::read(location.cluster, status_paths), affected, written);
            problem
        });
    }
}

/// Returns `target`, `plan` and `current` of a log; a missing one is undefined.
///
/// `agency_mgr::readReplicatedLogAgency(database: string, logId: any) -> Object`
fn readReplicatedLogAgency(database, logId) {
    let parts = store::read_parts(logs::at(database, logId));
    js::object(#{ target: js::value(parts.target), plan: js::value(parts.plan), current: js::value(parts.current) })
}

/// Returns `leader`, `term` and `rebootId` from the Plan of a log.
///
/// `agency_mgr::getReplicatedLogLeaderPlan(database: string, logId: any, nothrow?: boolean) -> Object`
///
/// Errors: an Error if the log has no leader. With `nothrow`, the Error is returned instead of thrown.
fn getReplicatedLogLeaderPlan(database, logId) { getReplicatedLogLeaderPlan(database, logId, ()) }
fn getReplicatedLogLeaderPlan(database, logId, nothrow) {
    let term = store::read_parts(logs::at(database, logId)).plan?.currentTerm;
    if term?.leader != () {
        return js::object(#{ leader: term.leader.serverId, term: term.term, rebootId: term.leader?.rebootId });
    }

    let error = js::error(`log ${database}/${logId} has no leader in its Plan`);
    if js::truthy(nothrow) { error } else { throw error }
}

/// Returns the requested leader of a log.
///
/// `agency_mgr::getReplicatedLogLeaderTarget(database: string, logId: any) -> string | ()`
///
/// Errors: `log.not_found`.
fn getReplicatedLogLeaderTarget(database, logId) { store::read_part(logs::at(database, logId), "Target")?.leader }

/// Returns a check for `waitFor`: the participants work in a term, and the leader is established.
///
/// `agency_mgr::replicatedLogIsReady(database, logId, term: integer, participants: List, leader?: string) -> function`
fn replicatedLogIsReady(database, logId, term, participants) {
    replicatedLogIsReady(database, logId, term, participants, ())
}
fn replicatedLogIsReady(database, logId, term, participants, leader) {
    let ids = js::plain(participants);
    check_of(logs::at(database, logId), |log| logs::not_ready(log, term, ids, leader))
}

/// Returns a check for `waitFor`: a leader is established in `term`, or in the planned term if `term` is undefined.
///
/// `agency_mgr::replicatedLogLeaderEstablished(database, logId, term: any, participants: List) -> function`
fn replicatedLogLeaderEstablished(database, logId, term, participants) {
    let ids = js::plain(participants);
    check_of(logs::at(database, logId), |log| logs::not_established(log, term, ids))
}

/// Creates a log on the given number of DB-servers, 3 by default, and waits for its leader.
///
/// `agency_mgr::createReplicatedLog(database: string, config: Object, count?: integer) -> Object`
///
/// Returns `logId`, `servers`, `leader`, `term` and `followers`.
/// Errors: `cluster.not_enough_servers`; `log.bad_spec`; `wait.timeout`.
fn createReplicatedLog(database, config) { createReplicatedLog(database, config, ()) }
fn createReplicatedLog(database, config, count) { createReplicatedLogWithState(database, config, (), count) }

/// Like `createReplicatedLog`, on the given servers, of which only the leader has to respond.
///
/// `agency_mgr::createReplicatedLogInTarget(database, config: Object, count?: integer, participants?: List) -> Object`
fn createReplicatedLogInTarget(database, config) { createReplicatedLogInTarget(database, config, (), ()) }
fn createReplicatedLogInTarget(database, config, count) { createReplicatedLogInTarget(database, config, count, ()) }
fn createReplicatedLogInTarget(database, config, count, participants) {
    js::object(logs::create(database, values::data(config), js::plain(participants) ?? logs::pick(count), (), []))
}

/// Like `createReplicatedLog`, with a type of state machine.
///
/// `agency_mgr::createReplicatedLogWithState(database, config: Object, type: string, count?: integer) -> Object`
fn createReplicatedLogWithState(database, config, type) { createReplicatedLogWithState(database, config, type, ()) }
fn createReplicatedLogWithState(database, config, type, count) {
    let participants = logs::pick(count);
    js::object(logs::create(database, values::data(config), participants, type, participants))
}

/// Like `createReplicatedLog`, but in the Plan; also returns the `remaining` DB-servers.
///
/// `agency_mgr::createReplicatedLogPlanOnly(database: string, config: Object, count?: integer) -> Object`
fn createReplicatedLogPlanOnly(database, config) { createReplicatedLogPlanOnly(database, config, ()) }
fn createReplicatedLogPlanOnly(database, config, count) {
    js::object(logs::create_in_plan(database, values::data(config), logs::pick(count)))
}

/// Replaces the Target of a log.
///
/// `agency_mgr::replicatedLogSetTarget(database: string, logId: any, spec: Object) -> ()`
fn replicatedLogSetTarget(database, logId, spec) {
    logs::set_part(logs::at(database, logId), "Target", values::data(spec));
}

/// Replaces the Plan of a log.
///
/// `agency_mgr::replicatedLogSetPlan(database: string, logId: any, spec: Object) -> ()`
fn replicatedLogSetPlan(database, logId, spec) {
    logs::set_part(logs::at(database, logId), "Plan", values::data(spec));
}

/// Deletes the Target of a log.
///
/// `agency_mgr::replicatedLogDeleteTarget(database: string, logId: any) -> ()`
fn replicatedLogDeleteTarget(database, logId) { store::remove_parts(logs::at(database, logId), ["Target"]); }

/// Deletes the Plan of a log.
///
/// `agency_mgr::replicatedLogDeletePlan(database: string, logId: any) -> ()`
fn replicatedLogDeletePlan(database, logId) { store::remove_parts(logs::at(database, logId), ["Plan"]); }

/// Sets the number of the term in the Plan of a log.
///
/// `agency_mgr::replicatedLogSetPlanTerm(database: string, logId: any, term: integer) -> ()`
fn replicatedLogSetPlanTerm(database, logId, term) {
    let log = logs::at(database, logId);
    specs::check_types(log, "Plan", #{ term: term }, #{ term: "i64" });
    store::update_part(log, "Plan", |plan| plan + #{ currentTerm: (plan.currentTerm ?? #{}) + #{ term: term } });
    ()
}

/// Replaces `currentTerm` in the Plan of a log.
///
/// `agency_mgr::replicatedLogSetPlanTermConfig(database: string, logId: any, term: Object) -> ()`
fn replicatedLogSetPlanTermConfig(database, logId, term) {
    logs::set_in_plan(logs::at(database, logId), #{ currentTerm: values::data(term) }, "currentTerm.term");
}

/// Replaces `participantsConfig` in the Plan of a log.
///
/// `agency_mgr::replicatedLogSetPlanParticipantsConfig(database: string, logId: any, config: Object) -> ()`
fn replicatedLogSetPlanParticipantsConfig(database, logId, config) {
    let attributes = #{ participantsConfig: values::data(config) };
    logs::set_in_plan(logs::at(database, logId), attributes, "participantsConfig.generation");
}

/// Replaces `participants` in the Target of a log.
///
/// `agency_mgr::replicatedLogSetTargetParticipantsConfig(database: string, logId: any, participants: Object) -> ()`
fn replicatedLogSetTargetParticipantsConfig(database, logId, participants) {
    let participants = logs::merged(#{}, values::data(participants));
    store::update_part(logs::at(database, logId), "Target", |target| target + #{ participants: participants });
    ()
}

/// Sets the flags of participants in the Target of a log; null removes a participant.
///
/// `agency_mgr::replicatedLogUpdateTargetParticipants(database: string, logId: any, changes: Object) -> ()`
fn replicatedLogUpdateTargetParticipants(database, logId, changes) {
    store::update_part(logs::at(database, logId), "Target", |target| {
        target + #{ participants: logs::merged(target?.participants, values::data(changes)) }
    });
    ()
}

/// Like `replicatedLogUpdateTargetParticipants`, in the Plan; returns the new generation.
///
/// `agency_mgr::replicatedLogUpdatePlanParticipantsConfigParticipants(database, logId, changes: Object) -> integer`
fn replicatedLogUpdatePlanParticipantsConfigParticipants(database, logId, changes) {
    let plan = store::update_part(logs::at(database, logId), "Plan", |plan| {
        let config = plan.participantsConfig ?? #{};
        config.participants = logs::merged(config?.participants, values::data(changes));
        config.generation = (config.generation ?? 0) + 1;
        plan + #{ participantsConfig: config }
    });
    plan.participantsConfig.generation
}

/// Starts a term without a leader in the Plan of a log.
///
/// `agency_mgr::triggerLeaderElection(database: string, logId: any) -> ()`
fn triggerLeaderElection(database, logId) {
    let next_term = |plan| plan + #{ currentTerm: #{ term: (plan.currentTerm?.term ?? 0) + 1 } };
    store::update_part(logs::at(database, logId), "Plan", next_term);
    ()
}

/// Creates a job that changes leader and participants of a log, and returns its id.
///
/// `agency_mgr::createReconfigureJob(database: string, logId: any, operations: List) -> integer`
fn createReconfigureJob(database, logId, operations) {
    let log = logs::at(database, logId);
    let id = store::new_id(log.cluster);
    store::write(log, store::job_transaction(log, id, values::data(operations)), #{});
    id
}

/// Returns the default flags by server.
///
/// `agency_mgr::getParticipantsObjectForServers(participants: List) -> Object`
fn getParticipantsObjectForServers(participants) { js::object(specs::participants(js::plain(participants))) }

/// Returns `generation`, `config` and `participants` for the Plan of a log.
///
/// `agency_mgr::createParticipantsConfig(generation: integer, config: Object, participants: List) -> Object`
fn createParticipantsConfig(generation, config, participants) {
    let given = js::plain(participants);
    let flags = if type_of(given) == "map" { given } else { specs::participants(given) };
    js::value(#{ generation: generation, config: values::data(config), participants: flags })
}

/// Returns `term` and `leader` for the Plan of a log.
///
/// `agency_mgr::createTermSpecification(term: integer, participants: List, leader?: string) -> Object`
///
/// Errors: `log.bad_spec` for a leader that is not a participant.
fn createTermSpecification(term, participants) { createTermSpecification(term, participants, ()) }
fn createTermSpecification(term, participants, leader) {
    if leader == () {
        return js::object(#{ term: term });
    }
    if leader !in js::plain(participants) {
        throw errors::of_kind("log.bad_spec", `leader ${leader} is not a participant`);
    }
    js::object(specs::term(cluster::current(), term, leader))
}

/// Returns the path of a key. As in JavaScript, undefined becomes "undefined", where Rhai would write nothing.
private fn writable_path(key) {
    let text = js::text(key);
    // Agents ignore an empty key, so the write would hit its parent.
    if text == "" || text.ends_with("/") || text.contains("//") {
        let message = `the path '${text}' has an empty key: name each key; is a variable unset?`;
        throw errors::of_kind("argument.invalid", message, #{ path: text });
    }
    "/arango/" + without_empty_keys(text)
}

private fn without_empty_keys(path) { path.split("/").filter(|key| key != "").join("/") }

/// The name of a test may be an absolute path, whose first slash is not a slip.
private fn mark_test(name, mark) {
    set(`Testing/${without_empty_keys(js::text(name))}/${mark}`, time::iso8601())
}

/// Applies one operation, such as `#{ op: "delete" }`, to a key below `/arango/`.
private fn write_key(key, operation) {
    let changes = js::object();
    changes[writable_path(key)] = operation;
    js::value(operations::write_absolute(cluster::agency(), [[values::data(changes)]]))
}

/// Sends a request whose body is JSON text; a POST without one reads the whole tree.
private fn send_text(method, path, text, options) {
    if js::truthy(text) {
        options.json = json::parse(text);
    } else if method == "POST" {
        options.json = [["/"]];
    }

    let response = cluster::agency().request(method, path, options);
    js::object(#{ code: response.code, message: response.message, headers: response.headers, body: response.body })
}

private fn count_running(handles) { js::size(js::filter(handles, |server| server.isRunning())) }

private fn warn_on_error(warning, action) {
    try {
        action.call();
    } catch (error) {
        log::warn(`${warning}: ${errors::text(error)}`);
    }
}

/// Returns a check for `waitFor`, given a function that reports why a log is not ready.
private fn check_of(log, problem_of) {
    || {
        let problem = problem_of.call(log);
        if problem == () { true } else { js::error(`${log.to_string()}: ${problem}`) }
    }
}
