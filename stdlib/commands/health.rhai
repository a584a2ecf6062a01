//! agencysh health: status of all servers according to the supervision, and of all agents.

import "output" as output;
import "source" as source;

fn command() {
    #{
        about: "Show the health of all servers and agents",
        arguments: [#{ name: "file", help: "Read this dump instead of a live agency; `-` is stdin" }],
        options: [#{ name: "dump", short: "d", help: "The same", value: "FILE" }],
        examples: ["", "--format json", "dump.json"],
        exit_codes: #{ "0": "all are GOOD", "2": "the dump cannot be read", "3": "no agent can be reached", "5": "a server is not GOOD" },
    }
}

fn main(args) {
    let cluster = source::read_model(args.dump ?? args.file, ["Supervision/Health"]);
    let agency = cluster.agents();
    let leader = agency.leader_id;
    let rows = agency.agents.map(|agent| agent_row(agent, leader));
    let records = cluster.get("Supervision/Health") ?? #{};
    for id in records.keys() {
        rows.push(server_row(id, records[id]));
    }
    output::show(rows, term::table(rows, ["id", "short_name", "role", "status", "endpoint", "last_acked", "note"]));
    if rows.all(|row| row.status == "GOOD") { 0 } else { 5 }
}

fn agent_row(agent, leader) {
    let is_good = agent.reachable && leader != () && agent.leader_id == leader;
    let note = if agent.leading { "leader" } else if !agent.reachable { agent.error } else if is_good { () } else { "no leader known" };
    #{ id: agent.id, short_name: (), role: "agent", status: if is_good { "GOOD" } else { "BAD" }, endpoint: agent.endpoint, last_acked: (), note: note }
}

fn server_row(id, record) {
    let role = if id.starts_with("PRMR-") { "dbserver" } else { "coordinator" };
    let note = if record.SyncStatus in ["SERVING", ()] { () } else { record.SyncStatus };
    #{
        id: id, short_name: record.ShortName, role: role, status: record.Status ?? "UNCLEAR", endpoint: record.Endpoint,
        last_acked: record.LastAckedTime, note: note,
    }
}

exit(main(env::parse(command())));
