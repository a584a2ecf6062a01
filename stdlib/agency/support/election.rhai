//! Asks the agents who leads. Nothing here writes to the agency.

import "<stdlib>/agency/support/operation" as operation;
import "<stdlib>/agency/support/requests" as requests;

// A suspended agent never responds, and must not hold up a wait for long.
const PROBE_TIMEOUT_SECONDS = 2;

/// Waits until exactly one of the agents other than `absent` leads and all of them agree on that, and returns it.
fn wait_for_common_leader(options, absent) {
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
fn reaches_agents(cluster) {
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
fn fetch_view(agent) {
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
