//! Creates and finds replicated logs. Their methods are in `agency/log`.
//!
//! Logs exist only in databases with replication version 2. The options `database` and `cluster` are the current ones
//! by default.
//!
//! ```rhai
//! db::create_database("shop", #{ replicationVersion: "2" });
//! db::use_database("shop");
//!
//! let log = logs::create(#{ replicationFactor: 3, writeConcern: 2 });
//! assert::equal(log.followers().len(), 2);
//! assert(log in logs::all());
//! ```

import "agency/support/operation" as operation;
import "agency/support/specs" as specs;
import "agency/support/store" as store;
import "options" as options;

const LOCATION = #{ cluster: (), database: (), timeout: () };
const CREATE_OPTIONS = LOCATION + operation::CHANGE_OPTIONS
    + #{ servers: [], leader: (), state_type: "black-hole", plan_only: false };

/// Creates a log with a `config` such as `writeConcern`, on the `servers` in `options` or on random eligible ones.
///
/// `logs::create(config?: map, options?: map) -> Log`
///
/// `config` may have `replicationFactor` (3), `writeConcern` (2, or 1 with only one participant), `softWriteConcern`
/// and `waitForSync` (false). Options: `servers`, the participants; `leader`, one of them; `state_type` ("black-hole");
/// `plan_only`, for a log without a Target, which the supervision leaves alone; `wait` (true), until it is ready;
/// `timeout` (120 s); `database`; `cluster`.
/// Errors: `log.unsupported` without replication version 2, `cluster.not_enough_servers`, `cluster.unknown_server` and
/// `argument.invalid`, all before the log is written; those of `wait::poll`.
/// arangosh equivalent: `agencyMgr.createReplicatedLog`, `createReplicatedLogInTarget`, `createReplicatedLogPlanOnly`,
/// `createReplicatedLogWithState`.
fn create() { create(#{}, #{}) }
fn create(config) { create(config, #{}) }
fn create(config, options) {
    let options = options::checked(options, global::CREATE_OPTIONS);
    let config = complete_config(config, options.servers);

    operation::changing("the creation of a log", options, || write_log(config, options), |log| {
        if options.wait {
            log.wait_until_ready(#{ timeout: options.timeout });
        }
        log
    })
}

/// Returns the log with an id.
///
/// `logs::get(id: integer | string, options?: map) -> Log`
///
/// Options: `database`, `cluster`, `timeout`.
/// Errors: `log.not_found`.
fn get(id) { get(id, #{}) }
fn get(id, options) {
    let log = all(options).find(|log| `${log.id}` == `${id}`);
    if log == () {
        throw errors::of_kind("log.not_found", `there is no log ${database_in(options)}/${id}; logs::all() lists them`);
    }
    log
}

/// Lists the logs of a database by id, including those of its shards.
///
/// `logs::all(options?: map) -> array`
///
/// Options: `database`, `cluster`, `timeout`.
fn all() { all(#{}) }
fn all(options) {
    operation::reading("the logs", #{ timeout: options::checked(options, global::LOCATION).timeout }, || {
        let cluster = operation::cluster_in(options);
        let database = database_in(options);
        let ids = store::log_ids(cluster, database);
        if ids.is_empty() && !cluster.agency().exists(`Plan/Databases/${database}`) {
            throw errors::of_kind("argument.invalid", `there is no database '${database}'`);
        }
        ids.map(|id| store::log_handle(cluster, database, id))
    })
}

/// Returns the log that replicates a shard.
///
/// `logs::of_shard(shard: Shard, options?: map) -> Log`
///
/// Option: `timeout`.
/// Errors: `log.unsupported` without replication version 2; `log.not_found` if the shard has been dropped.
/// arangosh equivalent: `agencyMgr.getShardsToLogsMapping`.
fn of_shard(shard) { of_shard(shard, #{}) }
fn of_shard(shard, options) {
    store::check_shard(shard);
    let id = operation::reading(`the log of shard ${shard}`, options, || {
        check_database(shard.cluster, shard.database);
        store::log_id_of_shard(shard.cluster, shard.database, shard.name)
    });
    if id == () {
        throw errors::of_kind("log.not_found", `the Plan has no log for shard ${shard.name}; has it been dropped?`);
    }
    store::log_handle(shard.cluster, shard.database, id)
}

private fn database_in(options) { options.database ?? arango::database() }

private fn write_log(config, options) {
    let cluster = operation::cluster_in(options);
    check_database(cluster, database_in(options));
    let leader = if options.leader != () { store::dbserver_id(cluster, options.leader) };
    let servers = choose_servers(cluster, config.remove("replicationFactor"), options.servers, leader);

    let log = store::log_handle(cluster, database_in(options), store::new_id(cluster));
    if options.plan_only {
        let config = #{ effectiveWriteConcern: config.writeConcern, waitForSync: config.waitForSync };
        store::set_part(log, "Plan", specs::plan(log, config, servers, leader ?? servers[0], options.state_type));
    } else {
        store::set_part(log, "Target", specs::target(log, config, servers, leader, options.state_type));
    }
    log
}

private fn check_database(cluster, database) {
    let planned = cluster.agency().tree(`Plan/Databases/${database}`);
    if planned?.replicationVersion != "2" {
        let problem = if planned == () { "does not exist" } else { "has replication version 1, and thus no logs" };
        let remedy = `call db::create_database(name, #{ replicationVersion: "2" }) and db::use_database(name)`;
        throw errors::of_kind("log.unsupported", `database ${database} ${problem}; ${remedy}`);
    }
}

private fn complete_config(given, servers) {
    for name in given.keys().filter(|name| name in global::CREATE_OPTIONS) {
        throw errors::of_kind("argument.invalid", `'${name}' belongs in the second map: logs::create(config, options)`);
    }

    let config = options::checked(given, #{
        replicationFactor: if servers.is_empty() { 3 } else { servers.len() },
        writeConcern: 2,
        softWriteConcern: 2,
        waitForSync: false,
    });
    config.writeConcern = given.writeConcern ?? min(2, config.replicationFactor);
    config.softWriteConcern = given.softWriteConcern ?? config.writeConcern;

    if config.writeConcern !in 1..=config.replicationFactor {
        let limits = `between 1 and the replicationFactor (${config.replicationFactor})`;
        throw errors::of_kind("argument.invalid", `writeConcern must be ${limits}, not ${config.writeConcern}`);
    }
    config
}

/// Returns the ids of `count` participants, with the leader among them: the given servers, or else random ones.
private fn choose_servers(cluster, count, given, leader) {
    if given.is_empty() {
        let ids = store::random_servers(cluster, count);
        if leader != () && leader !in ids {
            ids[0] = leader;
        }
        return ids;
    }

    let ids = given.map(|server| store::dbserver_id(cluster, server));
    if specs::participants(ids).len() != count {
        throw errors::of_kind("argument.invalid", `servers must be ${count} different ones, not ${given.join(", ")}`);
    }
    if leader != () && leader !in ids {
        throw errors::of_kind("argument.invalid", `the leader must be one of the servers: ${given.join(", ")}`);
    }
    ids
}
