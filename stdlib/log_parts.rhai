//! Keys and values of replicated logs in the agency: participants, terms, configuration.
//!
//!     import "log_parts" as parts;
//!     print(parts::participants_for(["PRMR-a"]));
//!
//! `m` is as in `agency_manager`. A log is given by the name of its database and its id.

import "agency_calls" as calls;
import "agency_manager" as am;
import "options" as options;

/// Returns the keys of a log in Target, Plan and Current.
///
/// `log_parts::keys(database: string, id: integer) -> array`
///
/// Errors: `usage.log_id` when `id` is not an integer; `argument.invalid` for an invalid database name.
///
/// ```rhai
/// import "log_parts" as parts;
/// assert::equal(parts::keys("shop", 7)[1], "Plan/ReplicatedLogs/shop/7");
/// ```
fn keys(database, id) {
    if type_of(id) != "i64" {
        let message = `the id of a log must be an integer, not ${term::compact(id)}`;
        throw errors::of_kind("usage.log_id", message, #{ database: database });
    }
    if type_of(database) != "string" || database == "" || database.contains("/") {
        let message = `a database name must be a string without '/', not ${term::compact(database)}`;
        throw errors::of_kind("argument.invalid", message, #{ log_id: id });
    }

    ["Target", "Plan", "Current"].map(|part| `${part}/ReplicatedLogs/${database}/${id}`)
}

/// Reads several keys in one request and returns their values, `()` for missing ones.
///
/// `log_parts::values(m: map, keys: array) -> array`
///
/// Errors: as for `agency.read`.
///
/// ```rhai
/// import "log_parts" as parts;
/// let agency = agency::current();
/// agency.set("Test/values", 1);
/// assert::equal(parts::values(agency, ["Test/values", "Test/none"]), [1, ()]);
/// ```
fn values(m, keys) {
    let tree = am::read(m, keys);
    keys.map(|key| am::unwrap_at(key, tree))
}

/// Returns participants of a log, all with the same flags.
///
/// `log_parts::participants_for(servers: array, flags?: map) -> map`
///
/// `servers` are ids. Flags: `allowedInQuorum` (default true), `allowedAsLeader` (default true), `forced` (default
/// false).
/// Errors: `argument.invalid` for an unknown flag, and unless `servers` is an array of ids.
/// arangosh equivalent: `agencyMgr.getParticipantsObjectForServers(servers)`, which returned nothing.
///
/// ```rhai
/// import "log_parts" as parts;
/// let flags = #{ allowedInQuorum: true, allowedAsLeader: true, forced: false };
/// assert::equal(parts::participants_for(["a"]), #{ a: flags });
/// ```
fn participants_for(servers) {
    participants_for(servers, #{})
}

fn participants_for(servers, flags) {
    let flags = options::checked(flags, default_flags());
    if type_of(servers) != "array" || servers.some(|server| type_of(server) != "string") {
        let message = `participants must be an array of ids, not ${term::compact(servers)}`;
        throw errors::of_kind("argument.invalid", message);
    }

    let participants = #{};
    for server in servers {
        participants[server] = flags;
    }
    participants
}

/// Returns the configuration of a log's participants for Plan.
///
/// `log_parts::participants_config(generation: integer, config: map, servers: array | map) -> map`
///
/// `config` has `effectiveWriteConcern` and `waitForSync`. `servers` are ids, or a result of `participants_for`.
/// arangosh equivalent: `agencyMgr.createParticipantsConfig(generation, config, servers)`.
///
/// ```rhai
/// import "log_parts" as parts;
/// let config = #{ effectiveWriteConcern: 1, waitForSync: false };
/// assert::equal(parts::participants_config(2, config, ["a"]).participants.keys(), ["a"]);
/// ```
fn participants_config(generation, config, servers) {
    let participants = if type_of(servers) == "map" { servers } else { participants_for(servers) };
    #{ generation: generation, config: config, participants: participants }
}

/// Returns a term of a log, with the current reboot id of its leader.
///
/// `log_parts::term_spec(m: map, number: integer, servers: array, leader?: string) -> map`
///
/// `servers` are the ids of the participants, `leader` is one of them. Without `leader`, the term has none.
/// Errors: `log.bad_spec` when `leader` is not in `servers`; `health.unknown_server` when it has no reboot id.
/// arangosh equivalent: `agencyMgr.createTermSpecification(term, servers, leader)`.
///
/// ```rhai
/// import "log_parts" as parts;
/// let agency = agency::current();
/// agency.set("Current/ServersKnown/PRMR-a/rebootId", 4);
/// assert::equal(parts::term_spec(agency, 2, ["PRMR-a"], "PRMR-a").leader, #{ serverId: "PRMR-a", rebootId: 4 });
/// assert::equal(parts::term_spec(agency, 2, ["PRMR-a"]), #{ term: 2 });
/// ```
fn term_spec(m, number, servers) {
    term_spec(m, number, servers, ())
}

fn term_spec(m, number, servers, leader) {
    if leader == () {
        return #{ term: number };
    }
    if !(leader in servers) {
        let message = `leader ${leader} is not a participant`;
        throw errors::of_kind("log.bad_spec", message, #{ leader: leader, servers: servers });
    }

    let reboot_id = am::get_at(m, `Current/ServersKnown/${leader}/rebootId`);
    if type_of(reboot_id) != "i64" {
        throw errors::of_kind("health.unknown_server", `server ${leader} has no reboot id`, #{ server: leader });
    }
    #{ term: number, leader: #{ serverId: leader, rebootId: reboot_id } }
}

/// Returns the ids of the DB-servers that can be participants of a new log, sorted.
///
/// `log_parts::able_servers(m: map, any_health?: boolean) -> array`
///
/// They are registered, GOOD, and neither suspended nor stopped by this run. With `any_health` (default false), all
/// registered ones are returned.
/// Errors: as for `agency.read`.
/// arangosh equivalent: `agencyMgr.getDbServers()`, which returned all.
///
/// ```rhai
/// import "log_parts" as parts;
/// let agency = agency::current();
/// agency.set("Plan/DBServers", #{ "PRMR-a": "none", "PRMR-b": "none" });
/// agency.set("Supervision/Health", #{ "PRMR-a": #{ Status: "GOOD" }, "PRMR-b": #{ Status: "BAD" } });
/// assert::equal(parts::able_servers(agency), ["PRMR-a"]);
/// assert::equal(parts::able_servers(agency, true).len, 2);
/// ```
fn able_servers(m) {
    able_servers(m, false)
}

fn able_servers(m, any_health) {
    let stored = values(m, ["Plan/DBServers", "Supervision/Health"]);
    let servers = (stored[0] ?? #{}).keys();
    if any_health {
        return servers;
    }

    let health = stored[1] ?? #{};
    let cluster = calls::cluster_of(m);
    let instances = if cluster == () { [] } else { cluster.instances("dbserver") };
    // the agency reports a suspended or stopped server as GOOD until the supervision notices it
    let idle = instances.filter(|instance| instance.state != "running").map(|instance| instance.id);
    servers.filter(|id| health[id]?.Status == "GOOD" && !(id in idle))
}

/// Checks the flags of participants.
///
/// `log_parts::check_flags(participants: map) -> ()`
///
/// `participants` is a map from ids to flags, or to `()` for a server that is not a participant.
/// Errors: `argument.invalid` unless it is a map of maps, and for an unknown flag.
///
/// ```rhai
/// import "log_parts" as parts;
/// parts::check_flags(#{ "PRMR-a": #{ forced: true } });
/// assert::throws(|| parts::check_flags(#{ "PRMR-a": #{ force: true } }), "argument.invalid");
/// ```
fn check_flags(participants) {
    if type_of(participants) != "map" {
        let message = `participants must be a map from ids to flags, not ${term::compact(participants)}`;
        throw errors::of_kind("argument.invalid", message);
    }

    for server in participants.keys() {
        let flags = participants[server];
        if !(type_of(flags) in ["map", "()"]) {
            let message = `the flags of ${server} must be a map, not ${term::compact(flags)}`;
            throw errors::of_kind("argument.invalid", message);
        }
        options::checked(flags ?? #{}, default_flags());
    }
}

/// Returns the flags of a participant that has none.
///
/// `log_parts::default_flags() -> map`
///
/// ```rhai
/// import "log_parts" as parts;
/// assert::equal(parts::default_flags(), #{ allowedInQuorum: true, allowedAsLeader: true, forced: false });
/// ```
fn default_flags() {
    #{ allowedInQuorum: true, allowedAsLeader: true, forced: false }
}

/// Checks that the configuration of a log has a write concern and `waitForSync`, without which servers cannot read it.
///
/// `log_parts::check_config(config: map, write_concern: string) -> ()`
///
/// `write_concern` is the name of the member: "writeConcern" in Target, "effectiveWriteConcern" in Plan.
/// Errors: `log.bad_spec`.
///
/// ```rhai
/// import "log_parts" as parts;
/// parts::check_config(#{ writeConcern: 2, waitForSync: false }, "writeConcern");
/// ```
fn check_config(config, write_concern) {
    let problem = if type_of(config) != "map" {
        `must be a map, not ${term::compact(config)}`
    } else if type_of(config[write_concern]) != "i64" {
        `needs ${write_concern}, an integer, not ${term::compact(config[write_concern])}`
    } else if type_of(config.waitForSync) != "bool" {
        `needs waitForSync, a boolean, not ${term::compact(config.waitForSync)}`
    } else {
        return;
    };
    throw errors::of_kind("log.bad_spec", "the configuration of a log " + problem, #{ config: config });
}

/// Returns operations that set one key.
///
/// `log_parts::setting(key: string, value: any) -> map`
///
/// ```rhai
/// import "log_parts" as parts;
/// assert::equal(parts::setting("a/b", 1), #{ "a/b": #{ op: "set", "new": 1 } });
/// ```
fn setting(key, value) {
    let operations = #{};
    operations[key] = #{ op: "set", "new": value };
    operations
}

/// Returns preconditions with one condition, such as `#{ oldEmpty: true }`.
///
/// `log_parts::only_if(key: string, condition: map) -> map`
///
/// ```rhai
/// import "log_parts" as parts;
/// assert::equal(parts::only_if("a/b", #{ old: 1 }), #{ "a/b": #{ old: 1 } });
/// ```
fn only_if(key, condition) {
    let conditions = #{};
    conditions[key] = condition;
    conditions
}

/// Returns the error for a missing part of a log.
///
/// `log_parts::not_found(database: string, id: integer, message: string, missing: string) -> map`
///
/// `missing` is the name of the part, such as "plan".
///
/// ```rhai
/// import "log_parts" as parts;
/// assert::equal(parts::not_found("shop", 7, "no plan", "plan").kind, "log.not_found");
/// ```
fn not_found(database, id, message, missing) {
    errors::of_kind("log.not_found", message, #{ database: database, log_id: id, missing: missing })
}
