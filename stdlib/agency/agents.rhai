//! The agents as a group: their readiness, elections and credentials.
//!
//!     import "agency/agents" as agents;
//!     let leader = agents::wait_until_ready();
//!     assert(agents::elect_new_leader() != leader);
//!
//! A single agent is a `Server`, from `cluster.leader()` or `cluster.servers("agent")`. To hand the agents over to
//! another process, pass `cluster.snapshot()` to `cluster::adopt`.

import "agency/support/requests" as requests;
import "options" as options;
import "wait" as wait;

// A suspended agent never responds, and must not hold up a wait for long.
const PROBE_TIMEOUT_SECONDS = 2;

/// Waits until all agents follow the same leader, and returns it.
///
/// `agents::wait_until_ready(options?: map) -> Server`
///
/// Options: `timeout` (120 s); `cluster` (the current one).
/// Errors: `wait.timeout`; `agency.agent_died`, with `exit_status`, as soon as an agent has stopped or crashed.
/// arangosh equivalent: `agencyMgr.detectAgencyAlive(auth)`.
///
/// ```rhai
/// import "agency/agents" as agents;
/// cluster::current().leader().restart();
/// print(`the leader is now ${agents::wait_until_ready().name}`);
/// ```
fn wait_until_ready() { wait_until_ready(#{}) }
fn wait_until_ready(options) {
    let options = options::checked(options, #{ timeout: 120, cluster: () });
    let cluster = options.cluster ?? cluster::current();

    wait_for_common_leader(cluster.servers("agent"), options.timeout)
}

/// Forces an election, and returns the new leader once all agents follow it.
///
/// `agents::elect_new_leader(options?: map) -> Server`
///
/// The leader is suspended until the others have replaced it. It is resumed afterwards, even if the election fails,
/// unless the script's deadline has passed. If it then wins another election, this is repeated until `timeout`.
/// Options: `timeout` (120 s for each step); `cluster` (the current one).
/// Errors: `cluster.not_enough_servers` with fewer than three agents; those of `wait_until_ready` and `server.suspend`.
///
/// ```rhai
/// import "agency/agents" as agents;
/// let old_leader = cluster::current().leader();
/// assert(agents::elect_new_leader() != old_leader);
/// ```
fn elect_new_leader() { elect_new_leader(#{}) }
fn elect_new_leader(options) {
    let options = options::checked(options, #{ timeout: 120, cluster: () });
    let cluster = options.cluster ?? cluster::current();

    let leader = wait_until_ready(options);
    let followers = cluster.servers("agent").filter(|agent| agent != leader);
    if followers.len() < 2 {
        throw errors::of_kind("cluster.not_enough_servers", "an election needs a cluster with at least three agents");
    }

    let successor = ();
    wait::poll(|| {
        suspend_until_replaced(leader, followers, options.timeout);
        successor = wait_until_ready(options);
        if successor == leader { `${leader.name} was elected again` } else { true }
    }, #{ label: "a new leader of the agency", timeout: options.timeout });

    successor
}

/// Finds the credentials of a server in its command line, such as `server.status().arguments`.
///
/// `agents::credentials_in(arguments: array) -> map`
///
/// Returns options for `agency::connect`: `jwt_secret`, or else `jwt_secret_file`, or else the `username` and
/// `password` of a new installation.
/// arangosh equivalent: the headers in `agencyMgr.getAnyAgent`.
///
/// ```rhai
/// import "agency/agents" as agents;
/// let credentials = agents::credentials_in(["--server.jwt-secret-keyfile", "/secrets/jwt"]);
/// assert::equal(credentials, #{ jwt_secret_file: "/secrets/jwt" });
/// ```
fn credentials_in(arguments) {
    let secret = option_value(arguments, "--server.jwt-secret");
    if secret != () {
        return #{ jwt_secret: secret };
    }

    let file = option_value(arguments, "--server.jwt-secret-keyfile")
        ?? option_value(arguments, "--server.jwt-secret-folder");
    if file != () {
        return #{ jwt_secret_file: file };
    }

    #{ username: "root", password: "" }
}

private fn suspend_until_replaced(leader, followers, timeout) {
    leader.suspend();
    try {
        wait_for_common_leader(followers, timeout);
    } catch {
        leader.resume();
        throw;
    }
    leader.resume();
}

/// Waits until exactly one of these agents leads and all of them agree on that, and returns the leader.
private fn wait_for_common_leader(agents, timeout) {
    let leader = ();

    wait::poll(|| {
        for agent in agents {
            expect_alive(agent);
        }

        let views = agents.map(|agent| view_of(agent));
        let leading = views.filter(|view| view.is_leading);
        if leading.len() != 1 || views.some(|view| view.leader_id != leading[0].id) {
            return views.map(|view| describe(view)).join(", ");
        }

        leader = leading[0].agent;
        true
    }, #{ label: "the agents to agree on a leader", timeout: timeout });

    leader
}

private fn expect_alive(agent) {
    if agent.state() in ["stopped", "crashed"] {
        let context = #{ agent: agent.name, exit_status: agent.status().exit_status, log_file: agent.log_file };
        throw errors::of_kind("agency.agent_died", `${agent.name} has ${agent.state()}; restart it first`, context);
    }
}

/// Asks an agent what it knows about the election.
private fn view_of(agent) {
    let config = requests::to_server(agent, "GET", "/_api/agency/config", #{ timeout: global::PROBE_TIMEOUT_SECONDS });
    #{
        agent: agent,
        id: config.configuration.id,
        leader_id: if config.leaderId == "" { () } else { config.leaderId },
        // Only a leader reports the acknowledgements of its followers.
        is_leading: "lastAcked" in config,
    }
}

private fn describe(view) {
    let name = view.agent.name;
    if view.is_leading { `${name} leads` } else { `${name} follows ${view.leader_id ?? "nobody"}` }
}

/// The last value of an option that is written as `--name value` or `--name=value`; `()` if there is none.
private fn option_value(arguments, name) {
    let value = ();
    for (argument, index) in arguments {
        if argument == name {
            value = arguments.get(index + 1);
        } else if argument.starts_with(`${name}=`) {
            value = argument.sub_string(name.len() + 1);
        }
    }
    value
}
