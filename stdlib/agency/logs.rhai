//! Creates and finds replicated logs. Their methods are in `agency/handles/log`.
//!
//! Logs exist only in databases with replication version 2.
//!
//! ```rhai
//! db::create_database("shop", #{ replicationVersion: "2" });
//! db::use_database("shop");
//!
//! let log = logs::create(#{ replicationFactor: 3, writeConcern: 2 });
//! assert::equal(log.followers().len(), 2);
//! assert(log in logs::all());
//! ```

import "<stdlib>/agency/support/feasibility" as feasibility;
import "<stdlib>/agency/support/operation" as operation;
import "<stdlib>/agency/support/specs" as specs;
import "<stdlib>/agency/support/store" as store;
import "<stdlib>/agency/support/terms" as terms;

const READ_OPTIONS = #{ database: "string", cluster: "Cluster", timeout: "seconds" };
const CREATE_OPTIONS = READ_OPTIONS + #{
    servers: #{ type: "array", "default": [] },
    leader: "Server | string",
    state_type: #{ type: "string", "default": "black-hole" },
    plan_only: #{ type: "boolean", "default": false },
    wait: #{ type: "boolean", "default": true },
    timeout: #{ type: "seconds", "default": 120 },
};

/// Creates a log with a `config` such as `writeConcern`, on the `servers` in `options` or on random eligible ones.
///
/// `logs::create(config?: map, options?: map) -> Log`
///
/// `config` may have `replicationFactor` (3), `writeConcern` (2, or 1 with only one participant), `softWriteConcern`
/// and `waitForSync` (false). With `wait`, it is refused if FAILED participants leave too few for the write concern, or
/// if one of them could become the first leader: then name a healthy `leader`. A server that it needs, and that is back
/// but still recorded as FAILED, is awaited.
/// Option `servers: array = []`: the participants.
/// Option `leader: Server | string`: one of them; with `plan_only`, the first by default.
/// Option `state_type: string = "black-hole"`.
/// Option `plan_only: boolean = false`: creates a log without a Target, which the supervision leaves alone.
/// Option `wait: boolean = true`: returns when it is ready.
/// Option `timeout: seconds = 120`.
/// Options of `all` except `timeout`.
/// Errors: `log.unsupported` without replication version 2, `cluster.not_enough_servers`, `cluster.unknown_server` and
/// `argument.invalid`, all before the log is written; those of `wait::poll`.
/// arangosh equivalent: `agencyMgr.createReplicatedLog`, `agencyMgr.createReplicatedLogInTarget`,
/// `agencyMgr.createReplicatedLogPlanOnly`, `agencyMgr.createReplicatedLogWithState`.
fn create() { create(#{}, #{}) }
fn create(config) { create(config, #{}) }
fn create(config, options) {
    operation::reject_unit_option(options, "servers");
    let options = errors::check_options(options, global::CREATE_OPTIONS, "other keys belong in the config");
    let config = complete_config(config, options);

    let database = database_in(options);
    let log = ();
    operation::change("the creation of a log", options, #{
        reads: [`Plan/Databases/${database}`],
        decide: |model| {
            let cluster = operation::cluster_in(options);
            check_database(database, store::planned_database(model, database));
            let leader = if options.leader != () { store::dbserver_id(cluster, options.leader) };
            let servers = choose_servers(cluster, model, config.replicationFactor, leader, options);
            for id in servers {
                store::check_planned(model, id);
                store::check_not_cleaned(model, id, id);
            }
            if options.plan_only {
                leader = leader ?? servers[0];
            }
            if options.wait {
                let requested = #{ database: database, config: config, servers: servers, leader: leader };
                feasibility::check_creation(cluster, requested, model, options);
            }

            log = log ?? store::log_handle(cluster, database, store::new_id(cluster));
            creation(log, config, servers, leader, options)
        },
        confirm: |model| {
            if options.wait {
                store::wait_until_ready(log, model, options.timeout);
            }
            log
        },
    })
}

/// Returns the log with the given id.
///
/// `logs::get(id: integer | string, options?: map) -> Log`
///
/// Options of `all`.
/// Errors: `log.not_found`.
fn get(id) { get(id, #{}) }
fn get(id, options) {
    let options = errors::check_options(options, global::READ_OPTIONS);

    operation::read(`log ${id}`, options, || {
        let cluster = operation::cluster_in(options);
        let database = database_in(options);
        let parts = if store::is_key(id) { store::read_parts(store::log_handle(cluster, database, id)) };
        if parts?.target == () && parts?.plan == () {
            require_database(cluster, database);
            throw errors::of_kind("log.not_found", `there is no log ${database}/${id}; logs::all() lists them`);
        }
        store::log_handle(cluster, database, parse_int(`${id}`))
    })
}

/// Lists the logs of a database by id, including those of its shards.
///
/// `logs::all(options?: map) -> array`
///
/// Option `database: string`: the current one by default.
/// Option `cluster: Cluster`: the current one by default.
/// Option `timeout: seconds`: limits the whole call; by default each request has its own timeout.
fn all() { all(#{}) }
fn all(options) {
    let options = errors::check_options(options, global::READ_OPTIONS);

    operation::read("the logs", options, || {
        let cluster = operation::cluster_in(options);
        let database = database_in(options);
        let ids = store::log_ids(cluster, database);
        if ids.is_empty() {
            require_database(cluster, database);
        }
        ids.map(|id| store::log_handle(cluster, database, id))
    })
}

/// Returns the log that replicates a shard.
///
/// `logs::of_shard(shard: Shard, options?: map) -> Log`
///
/// Option `timeout: seconds`: limits the whole call; by default each request has its own timeout.
/// Errors: `log.unsupported` without replication version 2; `log.not_found` if the shard has been dropped.
/// arangosh equivalent: `agencyMgr.getShardsToLogsMapping`.
fn of_shard(shard) { of_shard(shard, #{}) }
fn of_shard(shard, options) {
    let options = errors::check_options(options, #{ timeout: "seconds" });

    store::check_shard(shard);
    let is_planned = operation::read(`the log of shard ${shard}`, options, || {
        let agency = shard.cluster.agency();
        check_database(shard.database, agency.tree(`Plan/Databases/${shard.database}`));
        agency.exists(store::shard_path(shard))
    });
    if !is_planned || shard.log_id == () {
        throw errors::of_kind("log.not_found", `the Plan has no log for shard ${shard.name}; has it been dropped?`);
    }
    store::log_handle(shard.cluster, shard.database, shard.log_id)
}

/// Starts a new term of several logs in one transaction, and only then waits for them.
///
/// `logs::bump_terms(logs: array, options?: map) -> ()`
///
/// Each is a `Log`, or a name such as "shop/12". A log whose term has been overwritten can stall the others on its
/// servers, so that `log.bump_term` for one after the other would time out before it reaches the cause.
/// Option `wait: boolean = true`.
/// Option `timeout: seconds = 120`.
/// Option `cluster: Cluster`: that of the logs; for names, the current one by default.
/// Errors: `log.not_found` and `argument.invalid`, before anything is written; those of `log.bump_term`.
fn bump_terms(logs) { bump_terms(logs, #{}) }
fn bump_terms(logs, options) {
    let options = errors::check_options(options, #{
        wait: #{ type: "boolean", "default": true },
        timeout: #{ type: "seconds", "default": 120 },
        cluster: "Cluster",
    });
    if type_of(logs) != "array" {
        throw errors::of_kind("argument.type", `expected an array of logs, not a ${type_of(logs)}`);
    }
    if logs.is_empty() {
        return;
    }

    terms::start("the logs", options, || {
        let handles = logs.map(|log| if type_of(log) == "Log" { log } else { named_log(log, options) });
        if handles.some(|log| log.cluster != (options.cluster ?? handles[0].cluster)) {
            throw errors::of_kind("argument.invalid", "the logs and the option cluster must agree on one cluster");
        }
        #{ logs: handles, related: [] }
    })
}

/// Returns the handle for a name such as "shop/12", whether that log exists or not.
private fn named_log(name, options) {
    let keys = `${name}`.split("/");
    let id = ();
    if keys.len() == 2 && store::is_key(keys[0]) {
        try { id = parse_int(keys[1]); } catch {}
    }
    if id == () {
        throw errors::of_kind("argument.invalid", `expected a Log or a name such as "shop/12", not '${name}'`);
    }
    store::log_handle(operation::cluster_in(options), keys[0], id)
}

private fn require_database(cluster, database) {
    if !cluster.agency().exists(`Plan/Databases/${database}`) {
        throw errors::of_kind("argument.invalid", `there is no database '${database}'`);
    }
}

private fn database_in(options) { options.database ?? arango::database() }

/// Returns the transaction that writes the Target of a new log, or with `options.plan_only` its Plan.
private fn creation(log, config, servers, leader, options) {
    if options.plan_only {
        let planned = #{ effectiveWriteConcern: config.writeConcern, waitForSync: config.waitForSync };
        let plan = specs::plan(log, planned, servers, leader, options.state_type);
        return operation::log_transaction(log, "Plan", plan);
    }

    let requested = config.filter(|name, value| name != "replicationFactor");
    operation::log_transaction(log, "Target", specs::target(log, requested, servers, leader, options.state_type))
}

/// Throws unless a database, whose entry in the Plan is `planned`, exists and has replication version 2.
private fn check_database(database, planned) {
    if planned?.replicationVersion != "2" {
        let problem = if planned == () { "does not exist" } else { "has replication version 1, and thus no logs" };
        let remedy = `call db::create_database(name, #{ replicationVersion: "2" }) and db::use_database(name)`;
        throw errors::of_kind("log.unsupported", `database ${database} ${problem}; ${remedy}`);
    }
}

/// Checks the `config` of `create`. `check` and completion take its keys from this comment.
/// Option `replicationFactor: integer`.
/// Option `writeConcern: integer`.
/// Option `softWriteConcern: integer`.
/// Option `waitForSync: boolean = false`.
private fn checked_config(options) {
    errors::check_options(options, #{
        replicationFactor: "integer",
        writeConcern: "integer",
        softWriteConcern: "integer",
        waitForSync: #{ type: "boolean", "default": false },
    })
}

/// Checks the `config` of `create`, and fills in the defaults that depend on each other or on the listed servers.
private fn complete_config(given, options) {
    for name in given.keys().filter(|name| name in options) {
        throw errors::of_kind("argument.invalid", `'${name}' belongs in the second map: logs::create(config, options)`);
    }

    let config = checked_config(given);
    let listed = options.servers.len();
    config.replicationFactor = config.replicationFactor ?? if listed > 0 { listed } else { 3 };
    config.writeConcern = config.writeConcern ?? min(2, config.replicationFactor);
    config.softWriteConcern = config.softWriteConcern ?? config.writeConcern;

    if config.writeConcern !in 1..=config.replicationFactor {
        let limits = `between 1 and the replicationFactor (${config.replicationFactor})`;
        throw errors::of_kind("argument.invalid", `writeConcern must be ${limits}, not ${config.writeConcern}`);
    }
    config
}

/// Returns the ids of `count` participants, with the leader among them: the given servers, or else random ones.
private fn choose_servers(cluster, model, count, leader, options) {
    let given = options.servers;
    if given.is_empty() {
        // The list of servers comes from a model of its own, so that the write depends only on those that are chosen.
        let eligible = store::eligible_servers(cluster);
        if eligible.len() < count {
            let all = cluster.servers("dbserver").map(|server| server.id);
            feasibility::retry_if_back(cluster, if all.len() < count { [] } else { all }, model, options);
        }
        let ids = store::random_servers(eligible, count);
        for id in ids {
            store::require_eligible(model, id);
        }
        if leader != () && leader !in ids {
            ids[0] = leader;
        }
        return ids;
    }

    let ids = given.map(|server| store::dbserver_id(cluster, server));
    // The participants are keyed by id, so a server that is listed twice counts once.
    if specs::participants(ids).len() != count {
        throw errors::of_kind("argument.invalid", `servers must be ${count} different ones, not ${given.join(", ")}`);
    }
    if leader != () && leader !in ids {
        throw errors::of_kind("argument.invalid", `the leader must be one of the servers: ${given.join(", ")}`);
    }
    ids
}
