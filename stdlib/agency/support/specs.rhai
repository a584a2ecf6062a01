//! Builds and checks the Target and the Plan of a replicated log (cluster-model.md §4.1, §4.2). Servers are ids here.

// The attributes without which arangod cannot read a part, and their types.
const REQUIRED = #{
    Target: #{
        "config.waitForSync": "bool",
        "config.writeConcern": "i64",
        "participants": "map",
        "properties.implementation.type": "string",
    },
    Plan: #{
        "currentTerm.term": "i64",
        "participantsConfig.config.effectiveWriteConcern": "i64",
        "participantsConfig.config.waitForSync": "bool",
        "participantsConfig.generation": "i64",
        "participantsConfig.participants": "map",
        "properties.implementation.type": "string",
    },
};
const REQUIRED_OF_LEADER = #{ "currentTerm.leader.rebootId": "i64", "currentTerm.leader.serverId": "string" };

/// Returns the Target of a new log; `leader` may be `()`.
fn target(log, config, servers, leader, state_type) {
    let target = #{
        id: log.id,
        config: config,
        participants: participants(servers),
        properties: properties(state_type),
        supervision: #{ maxActionsTraceLength: 20 },
    };
    if leader != () {
        target.leader = leader;
    }
    checked(log, "Target", target)
}

/// Returns the Plan of a new log.
fn plan(log, config, servers, leader, state_type) {
    checked(log, "Plan", #{
        id: log.id,
        currentTerm: term(log.cluster, 1, leader),
        participantsConfig: #{ generation: 1, config: config, participants: participants(servers) },
        properties: properties(state_type),
    })
}

/// Returns a term whose leader has its present reboot id.
fn term(cluster, number, leader) {
    let reboot_id = cluster.agency().get(`Current/ServersKnown/${leader}/rebootId`);
    if reboot_id == () {
        throw errors::of_kind("cluster.unknown_server", `${leader} cannot lead: the agency has no reboot id for it`);
    }
    #{ term: number, leader: #{ serverId: leader, rebootId: reboot_id } }
}

/// Returns the default flags by server.
fn participants(servers) { servers.map(|server| [server, checked_flags(#{})]).to_map() }

/// Returns the participant flags in a Plan, keyed by server.
fn participants_of(plan) { plan?.participantsConfig?.participants ?? #{} }

/// Returns the leader that a Plan has, or `()`.
fn leader_of(plan) { plan?.currentTerm?.leader?.serverId }

/// Returns flags with the missing ones added, and throws for an unknown one.
/// Option `allowedAsLeader: boolean = true`.
/// Option `allowedInQuorum: boolean = true`.
/// Option `forced: boolean = false`.
fn checked_flags(options) {
    errors::check_options(options, #{
        allowedAsLeader: #{ type: "boolean", "default": true },
        allowedInQuorum: #{ type: "boolean", "default": true },
        forced: #{ type: "boolean", "default": false },
    })
}

/// Returns a Target or Plan if it is complete. A single incomplete log keeps real servers from loading any of the Plan.
fn checked(log, part, spec) {
    check_id(log, part, spec);
    check_types(log, part, spec, global::REQUIRED[part]);
    if spec.currentTerm?.leader != () {
        check_types(log, part, spec, global::REQUIRED_OF_LEADER);
    }
    for flags in (spec.participants ?? participants_of(spec)).values() {
        checked_flags(flags);
    }
    spec
}

/// Throws unless a Target or Plan belongs to this log.
fn check_id(log, part, spec) {
    if type_of(spec) != "map" || spec?.id != log.id {
        throw bad_spec(log, part, `must be a map with the id ${log.id}, not ${term::compact(spec)}`);
    }
}

/// Throws unless the attributes have the expected types. `types` maps paths such as "currentTerm.term" to type names.
fn check_types(log, part, spec, types) {
    for path in types.keys() {
        let value = path.split(".").reduce(|parent, name| if type_of(parent) == "map" { parent?[name] }, spec);
        if type_of(value) != types[path] {
            throw bad_spec(log, part, `needs ${path} of type ${types[path]}, not ${term::compact(value)}`);
        }
    }
}

private fn properties(state_type) { #{ implementation: #{ type: state_type, parameters: #{} } } }

private fn bad_spec(log, part, problem) {
    let context = #{ database: log.database, log_id: log.id };
    errors::of_kind("log.bad_spec", `the ${part} of ${log} ${problem}`, context)
}
