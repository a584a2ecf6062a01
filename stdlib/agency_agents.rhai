//! The agents as servers: leader, state, readiness, and requests to single agents.
//!
//!     import "agency_manager" as am;
//!     import "agency_agents" as agents;
//!     agents::wait_ready(am::current());
//!
//! `m` and the last argument `options` are as in `agency_manager`.

import "agency_calls" as calls;
import "agency_keys" as keys;
import "options" as options;
import "wait" as wait;

/// Sends an HTTP request to the leader and returns the response, whatever its status.
///
/// `agency_agents::request(m: map | Agency, path: string, method: string, body: any, options?: map) -> map`
///
/// `path` is for example `/_api/agency/config`. `body` is `()` for a GET and required for a POST. Returns `code`,
/// `message`, `headers`, `body`, `endpoint`.
/// Errors: as for `agency.request`.
/// arangosh equivalent: `agencyMgr.getAgency(path, method, body)`.
///
/// ```rhai
/// import "agency_agents" as agents;
/// import "agency_manager" as am;
/// assert::equal(agents::request(am::current(), "/_api/agency/config", "GET", ()).code, 200);
/// ```
fn request(m, path, method, body) {
    request(m, path, method, body, #{})
}

fn request(m, path, method, body, options) {
    let agency = calls::agency_of(m, options);
    calls::with_context(`${method} ${path}`, (), || agency.request(#{ path: path, method: method, body: body }))
}

/// Sends an HTTP request to one agent and returns the response, whatever its status.
///
/// `agency_agents::agent_request(m: map | Agency, agent: any, path: string, method: string, body: any,
/// options?: map) -> map`
///
/// `agent` is an instance, a map with `endpoint`, an id or an endpoint; the other arguments are as for `request`.
/// Options: `direct` (default false) returns a redirect instead of following it; `timeout` (default 10 s). Returns
/// `code`, `message`, `headers`, `body`, `endpoint`.
/// Errors: as for `agency.request`.
/// arangosh equivalent: `agencyMgr.getAnyAgent(agent, path, method, body)`.
///
/// ```rhai
/// import "agency_agents" as agents;
/// import "agency_manager" as am;
/// let manager = am::current();
/// let agent = agents::agents(manager)[0];
/// assert::equal(agents::agent_request(manager, agent, "/_api/agency/config", "GET", (), #{ direct: true }).code, 200);
/// ```
fn agent_request(m, agent, path, method, body) {
    agent_request(m, agent, path, method, body, #{})
}

fn agent_request(m, agent, path, method, body, options) {
    let options = options::checked(options, #{ direct: false, timeout: 10 });
    let agency = calls::agency_of(m, #{});
    let http_request = #{
        path: path, method: method, body: body, agent: endpoint_of(agent),
        timeout: wait::clamp(options.timeout),
    };

    let response = calls::with_context(`${method} ${path}`, (), || agency.request(http_request));
    if response.code != 307 || options.direct {
        return response;
    }

    // a request for no particular agent goes to the leader
    http_request.agent = ();
    calls::with_context(`${method} ${path}`, (), || agency.request(http_request))
}

/// Returns the id of the leader; waits for the election if there is none.
///
/// `agency_agents::leader(m: map | Agency, options?: map) -> string`
///
/// Errors: `agency.no_leader`, and as for `agency_manager::get_at`.
/// arangosh equivalent: `agencyMgr.leader`.
///
/// ```rhai
/// import "agency_agents" as agents;
/// import "agency_manager" as am;
/// let manager = am::current();
/// print(`the leader is ${agents::leader(manager)}`);
/// ```
fn leader(m) {
    leader(m, #{})
}

fn leader(m, options) {
    let agency = calls::agency_of(m, options);
    calls::with_context("leader", (), || agency.leader())
}

/// Returns the agents in the order in which they were started; without a cluster, ordered by id.
///
/// `agency_agents::agents(m: map | Agency, options?: map) -> array`
///
/// Returns maps of `id`, `endpoint` and, with a cluster, `name`, `pid`, `state`, `exit_status`; without one, `leading`.
/// Errors: as for `agency_manager::get_at`.
/// arangosh equivalent: `agencyMgr.agencyInstances`.
///
/// ```rhai
/// import "agency_agents" as agents;
/// import "agency_manager" as am;
/// let manager = am::current();
/// for agent in agents::agents(manager) {
///     print(agent);
/// }
/// ```
fn agents(m) {
    agents(m, #{})
}

fn agents(m, options) {
    let agency = calls::agency_of(m, options);
    let cluster = calls::cluster_of(m);
    if cluster == () {
        return calls::with_context("agents", (), || agency.agents());
    }

    cluster.instances("agent").map(|agent| #{
        id: agent.id,
        name: agent.name,
        endpoint: agent.endpoint,
        pid: agent.pid,
        state: agent.state,
        exit_status: agent.exit_status,
    })
}

/// Returns true if all agents are running.
///
/// `agency_agents::is_complete(m: map | Agency) -> boolean`
///
/// Without a cluster, this checks that all agents respond.
/// Errors: as for `agency_manager::get_at`.
/// arangosh equivalent: `agencyMgr.shouldBeCompleted()`.
///
/// ```rhai
/// import "agency_agents" as agents;
/// import "agency_manager" as am;
/// assert(agents::is_complete(am::current()));
/// ```
fn is_complete(m) {
    let cluster = calls::cluster_of(m);
    if cluster == () {
        let agency = calls::agency_of(m, #{});
        let members = calls::with_context("health", (), || agency.health()).agents;
        return !members.is_empty() && members.all(|agent| agent.reachable);
    }

    let members = cluster.instances("agent");
    !members.is_empty() && members.all(|agent| is_running(agent))
}

/// Returns true if DB-servers or coordinators are running.
///
/// `agency_agents::has_more_running(m: map) -> boolean`
///
/// `m` must have a cluster.
/// Errors: `agency.no_cluster`.
/// arangosh equivalent: `agencyMgr.moreIsAlreadyRunning()`.
///
/// ```rhai
/// import "agency_agents" as agents;
/// import "agency_manager" as am;
/// let manager = am::current();
/// assert::equal(agents::has_more_running(manager), false);
/// ```
fn has_more_running(m) {
    let cluster = calls::cluster_of(m);
    if cluster == () {
        let message = "has_more_running needs a cluster, not an agency alone";
        throw errors::of_kind("agency.no_cluster", message, #{ op: "has_more_running" });
    }
    cluster.instances().some(|server| server.role != "agent" && is_running(server))
}

/// Waits until all agents respond and agree on the leader, and the leader receives acknowledgements.
///
/// `agency_agents::wait_ready(m: map | Agency, options?: map) -> map`
///
/// Options: `timeout` (default 30 s); `force` (default false) also checks when DB-servers or coordinators are running.
/// Returns `leader`, `rounds` and `skipped`, which is true if nothing was checked.
/// Errors: `agency.not_ready` with `agents` (`endpoint`, `code`, `leader_id`, `term`, `last_acked` and `error` of
/// each); `agency.agent_died` with `exit_status`; `deadline.reached`.
/// arangosh equivalent: `agencyMgr.detectAgencyAlive(auth)`.
///
/// ```rhai
/// import "agency_agents" as agents;
/// import "agency_manager" as am;
/// let manager = am::current();
/// assert::equal(agents::wait_ready(manager, #{ force: true }).leader, agents::leader(manager));
/// ```
fn wait_ready(m) {
    wait_ready(m, #{})
}

fn wait_ready(m, options) {
    let options = options::checked(options, #{ timeout: 30, force: false });
    let cluster = calls::cluster_of(m);
    if !options.force && cluster != () && (!is_complete(m) || has_more_running(m)) {
        check_agents_alive(cluster, false);
        log::info("readiness check of the agency skipped: other servers are running, or an agent is not");
        return #{ leader: (), rounds: 0, skipped: true };
    }

    let start = time::monotonic();
    let rounds = 0;
    loop {
        check_agents_alive(cluster, true);
        let states = agent_states(m, options.timeout - (time::monotonic() - start));
        rounds += 1;
        let problem = readiness_problem(states);
        if problem == () {
            reset_log_levels(m, states);
            return #{ leader: states[0].leader_id, rounds: rounds, skipped: false };
        }

        let elapsed = time::monotonic() - start;
        check_agents_alive(cluster, true);
        let pause = wait::policy("startup").pauses[0];
        if elapsed + pause > options.timeout || (wait::remaining() ?? pause) <= 0.0 {
            throw errors::of_kind(
                if time::deadline_reached() { "deadline.reached" } else { "agency.not_ready" },
                `the agency is not ready after ${rounds} rounds: ${problem}`,
                #{ op: "wait_ready", tries: rounds, elapsed: elapsed, reason: problem, agents: states },
            );
        }
        time::sleep(pause);
    }
}

/// Sets the delay before the supervision replaces failed followers, on every running agent.
///
/// `agency_agents::delay_failover(m: map | Agency, seconds: integer | map) -> map`
///
/// `seconds` is an integer of at least 0, or the result of an earlier call to restore its delays. Returns the previous
/// `delayAddFollower` and `delayFailedFollower` by endpoint.
/// Errors: `argument.invalid`; `agency.bad_request` with the agents that rejected the change, after all were tried.
/// arangosh equivalent: `agencyMgr.delaySupervisionFailoverActions(value)`.
///
/// ```rhai
/// import "agency_agents" as agents;
/// import "agency_manager" as am;
/// let manager = am::current();
/// let before = agents::delay_failover(manager, 5);
/// agents::delay_failover(manager, before);
/// ```
fn delay_failover(m, seconds) {
    let by_endpoint = type_of(seconds) == "map";
    let same_for_all = #{ delayAddFollower: seconds, delayFailedFollower: seconds };
    for delays in if by_endpoint { seconds.values() } else { [same_for_all] } {
        check_delays(delays);
    }

    let previous = #{};
    let failures = #{};
    for agent in agents(m) {
        let delays = if by_endpoint { seconds[agent.endpoint] } else { same_for_all };
        if delays == () || ("state" in agent && agent.state != "running") {
            continue;
        }

        try {
            let config = config_request(m, agent, "GET", ()).body.configuration;
            let response = config_request(m, agent, "PUT", delays);
            if response.code == 200 {
                previous[agent.endpoint] = #{
                    delayAddFollower: config["supervision delay add follower job time"],
                    delayFailedFollower: config["supervision delay failed follower job time"],
                };
            } else {
                failures[agent.endpoint] = `status ${response.code}`;
            }
        } catch (error) {
            failures[agent.endpoint] = errors::text(error);
        }
    }

    if !failures.is_empty() {
        throw errors::of_kind(
            "agency.bad_request",
            `agents rejected the delay: ${keys::joined(failures.keys())}`,
            #{ op: "delay_failover", failures: failures, previous: previous },
        );
    }
    previous
}

private fn check_delays(delays) {
    let delays = options::checked(delays, #{ delayAddFollower: (), delayFailedFollower: () });
    for delay in delays.values() {
        if type_of(delay) != "i64" || delay < 0 {
            let message = `a delay must be an integer of at least 0, not ${term::compact(delay)}`;
            throw errors::of_kind("argument.invalid", message);
        }
    }
}

private fn is_running(instance) {
    instance.state in ["running", "suspended"]
}

/// Requests the configuration of each agent; `remaining` seconds are for all of them.
private fn agent_states(m, remaining) {
    let cluster = calls::cluster_of(m);
    let agency = calls::agency_of(m, #{});
    let endpoints = if cluster == () {
        agency.endpoints()
    } else {
        cluster.instances("agent").map(|agent| agent.endpoint)
    };

    let timeout = max(0.05, min(2.0, remaining / endpoints.len()));
    endpoints.map(|endpoint| agent_state(agency, endpoint, timeout))
}

/// The view that one agent has of the election; a failed request is reported in `error`, not thrown.
private fn agent_state(agency, endpoint, timeout) {
    let state = #{ endpoint: endpoint, code: (), leader_id: (), id: (), term: (), last_acked: false, error: () };
    try {
        let response = agency.request(#{ path: "/_api/agency/config", agent: endpoint, timeout: wait::clamp(timeout) });
        let config = response.body;
        state.code = response.code;
        if type_of(config) == "map" {
            state.leader_id = if config.leaderId == "" { () } else { config.leaderId };
            state.term = config.term;
            state.last_acked = "lastAcked" in config;
            state.id = if type_of(config.configuration) == "map" { config.configuration.id } else { () };
        } else {
            state.error = "the response is not an object";
        }
    } catch (error) {
        let error = errors::normalize(error);
        state.error = `${error.kind}: ${error.message}`;
    }
    state
}

/// The reason why the agents are not ready yet; `()` if they are.
private fn readiness_problem(states) {
    let silent = states.filter(|state| state.code != 200);
    if !silent.is_empty() {
        let failures = silent.map(|state| `${state.endpoint} (${state.error ?? "status " + state.code})`);
        return "no response from " + keys::joined(failures);
    }

    let leader_id = if states.is_empty() { () } else { states[0].leader_id };
    if leader_id == () || states.some(|state| state.leader_id != leader_id) {
        let views = states.map(|state| `${state.leader_id ?? "none"} according to ${state.endpoint}`);
        return "no common leader: " + keys::joined(views);
    }

    let leading = states.filter(|state| state.last_acked);
    if leading.len() != 1 || leading[0].id != leader_id {
        let endpoints = keys::joined(leading.map(|state| state.endpoint));
        return `the leader is ${leader_id}, but agents with acknowledgements are [${endpoints}]`;
    }
}

/// Resets the log level of the topic `agency` on all agents; errors are only logged.
private fn reset_log_levels(m, states) {
    for state in states {
        try {
            let request = #{
                path: "/_admin/log/level", method: "PUT", body: #{ agency: "info" },
                agent: state.endpoint, timeout: 2,
            };
            calls::agency_of(m, #{}).request(request);
        } catch (error) {
            log::at("debug", errors::text(error));
        }
    }
}

private fn endpoint_of(agent) {
    switch type_of(agent) {
        "string" => agent,
        "map" | "Instance" => agent.endpoint,
        _ => throw errors::of_kind(
            "argument.type",
            `an agent is an instance, a map, an id or an endpoint, not ${type_of(agent)}`,
        ),
    }
}

private fn config_request(m, agent, method, body) {
    agent_request(m, agent, "/_api/agency/config", method, body, #{ direct: true })
}

/// Throws when an agent has crashed, or when one is stopped and `all` must be running.
private fn check_agents_alive(cluster, all) {
    if cluster == () {
        return;
    }

    for agent in cluster.instances("agent") {
        if agent.state == "crashed" || (all && agent.state == "stopped") {
            throw errors::of_kind(
                "agency.agent_died",
                `${agent.name} has ${agent.state}`,
                #{ agent: agent.name, state: agent.state, exit_status: agent.exit_status, log_file: agent.log_file },
            );
        }
    }
}
