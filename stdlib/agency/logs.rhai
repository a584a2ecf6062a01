//! Creates and finds replicated logs. Their methods are in `agency/log`.
//!
//! Logs exist only in databases with replication version 2. The options `database` and `cluster` are the current ones
//! by default.
//!
//! ```rhai
//! import "agency/logs" as logs;
//! import "db" as db;
//! db::create_database("shop", #{ replicationVersion: "2" });
//! db::use_database("shop");
//!
//! let log = logs::create(#{ replicationFactor: 3, writeConcern: 2 });
//! assert::equal(log.followers().len(), 2);
//! assert(log in logs::all());
//! ```

import "agency/support/readiness" as readiness;
import "agency/support/specs" as specs;
import "agency/support/store" as store;
import "options" as options;

/// Creates a log on random healthy DB-servers, and returns it when it is ready.
///
/// `logs::create(config?: map, options?: map) -> Log`
///
/// `config` may have `replicationFactor` (3), `writeConcern` (2, or 1 with only one participant), `softWriteConcern`
/// and `waitForSync` (false). Options: `servers`, the participants; `leader`, one of them; `state_type` ("black-hole");
/// `plan_only`, for a log without a Target, which the supervision leaves alone; `wait` (true); `timeout` (120 s);
/// `database`; `cluster`.
/// Errors: `log.unsupported` without replication version 2, `cluster.not_enough_servers`, `cluster.unknown_server` and
/// `argument.invalid`, all before the log is written; `wait.timeout`.
/// arangosh equivalent: `agencyMgr.createReplicatedLog`, `createReplicatedLogInTarget`, `createReplicatedLogPlanOnly`,
/// `createReplicatedLogWithState`.
fn create() { create(#{}, #{}) }
fn create(config) { create(config, #{}) }
fn create(config, options) {
    let options = with_location(options, #{
        servers: [], leader: (), state_type: "black-hole", plan_only: false, wait: true, timeout: 120,
    });
    let cluster = options.cluster;
    check_database(cluster, options.database);

    let config = complete_config(config, options.servers);
    let leader = if options.leader != () { store::dbserver_id(cluster, options.leader) };
    let servers = choose_servers(cluster, config.remove("replicationFactor"), options.servers, leader);

    let log = store::log_handle(cluster, options.database, cluster.agency().unique_id());
    if options.plan_only {
        let config = #{ effectiveWriteConcern: config.writeConcern, waitForSync: config.waitForSync };
        store::set_part(log, "Plan", specs::plan(log, config, servers, leader ?? servers[0], options.state_type));
    } else {
        store::set_part(log, "Target", specs::target(log, config, servers, leader, options.state_type));
    }

    if options.wait {
        log.wait_until_ready(#{ timeout: options.timeout });
    }
    log
}

/// Returns the log with an id.
///
/// `logs::get(id: integer | string, options?: map) -> Log`
///
/// Options: `database`, `cluster`.
/// Errors: `log.not_found`.
fn get(id) { get(id, #{}) }
fn get(id, options) {
    let options = with_location(options, #{});
    let log = all(options).find(|log| `${log.id}` == `${id}`);
    if log == () {
        throw errors::of_kind("log.not_found", `database ${options.database} has no log ${id}; logs::all() lists them`);
    }
    log
}

/// Lists the logs of a database by id, including those of its shards.
///
/// `logs::all(options?: map) -> array`
///
/// Options: `database`, `cluster`.
fn all() { all(#{}) }
fn all(options) {
    let options = with_location(options, #{});
    let ids = store::log_ids(options.cluster, options.database);
    if ids.is_empty() && !options.cluster.agency().exists(`Plan/Databases/${options.database}`) {
        throw errors::of_kind("argument.invalid", `there is no database '${options.database}'`);
    }
    ids.map(|id| store::log_handle(options.cluster, options.database, id))
}

/// Returns the log that replicates a shard.
///
/// `logs::of_shard(shard: Shard) -> Log`
///
/// Errors: `log.unsupported` without replication version 2; `log.not_found` if the shard has been dropped.
/// arangosh equivalent: `agencyMgr.getShardsToLogsMapping`.
fn of_shard(shard) {
    store::check_shard(shard);
    check_database(shard.cluster, shard.database);

    let id = store::log_id_of_shard(shard.cluster, shard.database, shard.name);
    if id == () {
        throw errors::of_kind("log.not_found", `the Plan has no log for shard ${shard.name}; has it been dropped?`);
    }
    store::log_handle(shard.cluster, shard.database, id)
}

/// Checks options and adds their defaults, among them the current cluster and database.
private fn with_location(options, defaults) {
    let options = options::checked(options, defaults + #{ cluster: (), database: () });
    options + #{ cluster: options.cluster ?? cluster::current(), database: options.database ?? arango::database() }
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
        let ids = readiness::random_servers(cluster, count);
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
