//! The agents as a group: their readiness, elections and credentials.
//!
//!     let leader = agents::wait_until_ready();
//!     assert(agents::elect_new_leader() != leader);
//!
//! A single agent is a `Server`, from `cluster::leader()` or `cluster::servers("agent")`. To hand the agents over to
//! another process, pass `cluster::snapshot()` to `cluster::adopt`.

import "<stdlib>/agency/support/election" as election;
import "<stdlib>/agency/support/operation" as operation;

const WAIT_OPTIONS = #{
    timeout: #{ type: "seconds", "default": 120 },
    cluster: "Cluster",
};

/// Waits until all agents follow the same leader, and returns it.
///
/// `agents::wait_until_ready(options?: map) -> Server`
///
/// Each must be healthy as for `server.wait_until_healthy`, which says when that takes a write.
/// Option `timeout: seconds = 120`.
/// Option `cluster: Cluster`: the current one by default.
/// Errors: those of `wait::poll`; `agency.agent_died`, with `exit_status`, as soon as an agent has stopped or crashed.
/// arangosh equivalent: `agencyMgr.detectAgencyAlive(auth)`.
///
/// ```rhai
/// cluster::leader().restart();
/// print(`the leader is now ${agents::wait_until_ready().name}`);
/// ```
fn wait_until_ready() { wait_until_ready(#{}) }
fn wait_until_ready(options) {
    let options = errors::check_options(options, global::WAIT_OPTIONS);

    operation::read("the agents to agree on a leader", options, || {
        let cluster = operation::cluster_in(options);
        let all_agents = #{ servers: cluster.servers("agent"), timeout: options.timeout };
        if !election::reaches_agents(cluster) {
            cluster.wait_until_healthy(all_agents);
            return cluster.leader();
        }

        // The first wait throws as soon as an agent has died. There may be an election during the second.
        election::wait_for_common_leader(options, ());
        cluster.wait_until_healthy(all_agents);
        election::wait_for_common_leader(options, ())
    })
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
/// let old_leader = cluster::leader();
/// assert(agents::elect_new_leader() != old_leader);
/// ```
fn elect_new_leader() { elect_new_leader(#{}) }
fn elect_new_leader(options) {
    let options = errors::check_options(options, global::WAIT_OPTIONS + #{ meanwhile: "function" });

    let find_leader = || {
        if operation::controlled_cluster_in(options, ["suspend", "resume"]).servers("agent").len() < 3 {
            throw errors::of_kind("cluster.not_enough_servers", "an election needs at least three agents");
        }
        election::wait_for_common_leader(options, ())
    };

    operation::run_steps("the election", options, find_leader, |leader| loop {
        suspend_until_replaced(leader, options);
        // Only agents that are in touch can have learnt of this leader, so their agreement is enough.
        let successor = election::wait_for_common_leader(options, ());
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
        let is_leading = |agent| wait::retry(|| election::fetch_view(agent)).is_leading;
        operation::work_until(options.meanwhile, || others.some(is_leading));
        election::wait_for_common_leader(options, leader);
    };
    errors::finally(replace, || if leader.state() in ["suspended", "unreachable"] { leader.resume() }, #{
        left_behind: `${leader} may still be suspended; servers::revive_all() resumes it`,
    });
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
