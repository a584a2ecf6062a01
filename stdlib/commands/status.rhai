//! agencysh status: leader, agents and overall health.

import "output" as output;
import "source" as source;

fn command() {
    #{
        about: "Show the leader, the commit index of each agent, and the overall health",
        arguments: [#{ name: "file", help: "Read this dump instead of a live agency; `-` is stdin" }],
        options: [#{ name: "dump", short: "d", help: "The same", value: "FILE" }],
        examples: ["--endpoint http://127.0.0.1:8531", "--topology t.json --format json", "dump.json"],
        exit_codes: #{
            "0": "all agents respond and agree on the leader, and no server is FAILED", "2": "the dump cannot be read", "3": "no agent can be reached",
            "5": "an agent is unreachable, there is no leader, or a server is FAILED",
        },
    }
}

fn main(args) {
    let dump = args.dump ?? args.file;
    let paths = ["Supervision/Health", "Supervision/State/Mode", "Plan/Version", "Current/Version"];
    let cluster = source::read_model(dump, paths);
    let agency = cluster.agents();
    let agents = agency.agents;
    let leader = agents.find(|agent| agent.leading);
    let status = #{ leader: agency.leader_id, term: leader?.term, commit_index: leader?.commit_index, agents: agents };
    if leader != () || dump != () {
        // the tree keeps the last mode of a supervision that does not run
        let mode = cluster.get("Supervision/State/Mode");
        status.supervision = if agency.supervision_disabled { "disabled" } else { mode };
        status.plan_version = cluster.get("Plan/Version");
        status.current_version = cluster.get("Current/Version");
        status.servers = status_counts(cluster.get("Supervision/Health") ?? #{});
    }
    let has_failed = (status.servers ?? #{}).values().some(|counts| "FAILED" in counts);
    // a dump of the tree alone has no agents
    let agree = if agents.is_empty() { dump != () } else { leader != () && agents.all(|agent| agent.reachable && agent.leader_id == status.leader) };
    status.healthy = agree && !has_failed;
    output::show(status, text(status));
    if status.healthy { 0 } else { 5 }
}

/// Number of servers by role and status, such as `#{ dbservers: #{ GOOD: 3 } }`.
fn status_counts(health) {
    let counts = #{};
    for id in health.keys() {
        let role = if id.starts_with("PRMR-") { "dbservers" } else { "coordinators" };
        let status = health[id].Status ?? "UNKNOWN";
        let before = counts[role] ?? #{};
        before[status] = (before[status] ?? 0) + 1;
        counts[role] = before;
    }
    counts
}

fn text(status) {
    let lines = [];
    if status.leader != () {
        lines.push(`leader       ${status.leader}, term ${status.term}, commit index ${status.commit_index}`);
    } else if !status.agents.is_empty() {
        lines.push("leader       none");
    }
    if "servers" in status {
        lines.push(`supervision  ${status.supervision ?? "has not run yet"}`);
        lines.push(`versions     Plan ${status.plan_version ?? "none"}, Current ${status.current_version ?? "none"}`);
        lines.push(`servers      ${servers_line(status.servers)}`);
    }
    lines = lines.map(|line| term::escape(line));
    if status.agents.is_empty() { return lines.join("\n"); }
    let rows = status.agents.map(|agent| {
        let state = if !agent.reachable { "unreachable" } else if agent.leading { "leader" } else { "follower" };
        #{ agent: agent.id, endpoint: agent.endpoint, state: state, term: agent.term, commit_index: agent.commit_index }
    });
    lines.push("");
    lines.push(term::table(rows, ["agent", "endpoint", "state", "term", "commit_index"]));
    lines.join("\n")
}

fn servers_line(counts) {
    let words = [];
    for role in counts.keys() {
        for status in counts[role].keys() {
            words.push(`${counts[role][status]} ${role} ${status}`);
        }
    }
    if words.is_empty() { "none" } else { words.join(", ") }
}

exit(main(env::parse(command())));
