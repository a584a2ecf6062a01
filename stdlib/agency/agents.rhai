//! The agents as a group: their readiness, elections and credentials.
//!
//!     let leader = agents::wait_until_ready();
//!     assert(agents::elect_new_leader() != leader);
//!
//! A single agent is a `Server`, from `cluster.leader()` or `cluster.servers("agent")`. To hand the agents over to
//! another process, pass `cluster.snapshot()` to `cluster::adopt`.

import "<stdlib>/agency/support/operation" as operation;
import "<stdlib>/agency/support/requests" as requests;

// A suspended agent never responds, and must not hold up a wait for long.
const PROBE_TIMEOUT_SECONDS = 2;

const WAIT_OPTIONS = #{
    timeout: #{ type: "seconds", "default": 120 },
    cluster: "Cluster",
};

/// Waits until all agents follow the same leader, and returns it.
///
/// `agents::wait_until_ready(options?: map) -> Server`
///
/// An agent that is cut off notices that only after its election timeout. So with several agents, the wait takes at
/// least that long: 5 s by default in ArangoDB.
/// Option `timeout: seconds = 120`.
/// Option `cluster: Cluster`: the current one by default.
/// Errors: those of `wait::poll`; `agency.agent_died`, with `exit_status`, as soon as an agent has stopped or crashed.
/// arangosh equivalent: `agencyMgr.detectAgencyAlive(auth)`.
///
/// ```rhai
/// cluster::current().leader().restart();
/// print(`the leader is now ${agents::wait_until_ready().name}`);
/// ```
fn wait_until_ready() { wait_until_ready(#{}) }
fn wait_until_ready(options) {
    let options = errors::check_options(options, global::WAIT_OPTIONS);

    // With a single attempt, this only puts the steps under one timeout.
    wait::retry(|| {
        let cluster = wait::retry(|| operation::cluster_in(options));
        if !reaches_agents(cluster) {
            // A wait for an agent then uses the coordinator's report.
            cluster.leader().wait_until_healthy(#{ timeout: options.timeout });
            wait::poll(|| cluster.agency().health().healthy, #{ label: "all agents", timeout: options.timeout });
            return cluster.leader();
        }
        wait_for_common_leader(options, ()).wait_until_healthy(#{ timeout: options.timeout });
        wait_for_common_leader(options, ())
    }, #{ label: "the agents to agree on a leader", attempts: 1, timeout: options.timeout })
}

/// Forces an election, and returns the new leader once all agents follow it.
///
/// `agents::elect_new_leader(options?: map) -> Server`
///
/// The leader is suspended until the others have replaced it. It is resumed even if the call fails or is interrupted.
/// If it then wins another election, this is repeated.
/// Options of `wait_until_ready`.
/// Option `meanwhile: function`: called repeatedly, without arguments, until another agent leads.
/// Errors: `cluster.not_enough_servers` with fewer than three agents; those of `wait_until_ready` and `server.suspend`.
///
/// ```rhai
/// let old_leader = cluster::current().leader();
/// assert(agents::elect_new_leader() != old_leader);
/// ```
fn elect_new_leader() { elect_new_leader(#{}) }
fn elect_new_leader(options) {
    let options = errors::check_options(options, global::WAIT_OPTIONS + #{ meanwhile: "function" });

    let find_leader = || {
        if operation::controlled_cluster_in(options, ["suspend", "resume"]).servers("agent").len() < 3 {
            throw errors::of_kind("cluster.not_enough_servers", "an election needs at least three agents");
        }
        wait_for_common_leader(options, ())
    };

    operation::run_steps("the election", options, find_leader, |leader| loop {
        suspend_until_replaced(leader, options);
        // Only agents that are in touch can have learnt of this leader, so their agreement is enough.
        let successor = wait_for_common_leader(options, ());
        if successor != leader {
            return successor;
        }
    })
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

/// Suspends the leader until the other agents agree on a new one, and resumes it even if that wait fails.
private fn suspend_until_replaced(leader, options) {
    let replace = || {
        let others = operation::cluster_in(options).servers("agent").filter(|agent| agent.name != leader.name);
        leader.suspend();
        operation::work_until(options.meanwhile, || others.some(|agent| wait::retry(|| fetch_view(agent)).is_leading));
        wait_for_common_leader(options, leader);
    };
    errors::finally(replace, || if leader.state() in ["suspended", "unreachable"] { leader.resume() }, #{
        left_behind: `${leader} may still be suspended; servers::revive_all() resumes it`,
    });
}

/// Waits until exactly one of the agents other than `absent` leads and all of them agree on that, and returns it.
private fn wait_for_common_leader(options, absent) {
    let leader = ();

    wait::poll(|| {
        let agents = operation::cluster_in(options).servers("agent").filter(|agent| agent.name != absent?.name);
        for agent in agents {
            expect_alive(agent);
        }

        let views = agents.map(|agent| fetch_view(agent));
        let leading = views.filter(|view| view.is_leading);
        if leading.len() != 1 || views.some(|view| view.leader_id != leading[0].id) {
            return views.map(|view| describe(view)).join(", ");
        }

        leader = leading[0].agent;
        true
    }, #{ label: "the agents to agree on a leader", timeout: options.timeout });

    leader
}

/// Returns false if the agency is read through a coordinator, as it is with only a password.
private fn reaches_agents(cluster) {
    try {
        cluster.agency().config(#{ timeout: global::PROBE_TIMEOUT_SECONDS });
    } catch (error) {
        return errors::normalize(error).kind != "agency.not_an_agent";
    }
    true
}

private fn expect_alive(agent) {
    if agent.state() in ["stopped", "crashed"] {
        let context = #{ agent: agent.name, exit_status: agent.status().exit_status, log_file: agent.log_file };
        throw errors::of_kind("agency.agent_died", `${agent.name} has ${agent.state()}; restart it first`, context);
    }
}

/// Asks an agent what it knows about the election.
private fn fetch_view(agent) {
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
