//! agencysh servers: all servers of the cluster.

import "output" as output;
import "overview" as overview;
import "source" as source;

fn command() {
    #{
        about: "List all servers: ids, status, endpoints, maintenance, and numbers of leaders and followers",
        arguments: [#{ name: "file", help: "Read this dump instead of a live agency; `-` is stdin" }],
        options: [
            #{ name: "dump", short: "d", help: "The same", value: "FILE" },
            #{ name: "role", short: "r", help: "Only servers of this role", value: "ROLE", values: ["agent", "dbserver", "coordinator"], repeated: true },
        ],
        examples: ["", "--role dbserver", "--format json", "dump.json"],
        exit_codes: #{ "0": "done", "2": "the dump cannot be read" },
    }
}

fn main(args) {
    let cluster = source::read_model(args.dump ?? args.file, [
        "Plan", "Target", "Supervision", "Current/DBServers", "Current/Coordinators", "Current/ServersKnown",
        "Current/ServersRegistered", "Current/MaintenanceDBServers",
    ]);
    let rows = overview::agents(cluster.agents()) + cluster.servers();
    if !args.role.is_empty() {
        rows = rows.filter(|row| row.role in args.role);
    }
    let columns = ["id", "short_name", "role", "status", "endpoint", "reboot_id", "maintenance", "logs", "shards"];
    let shown = rows.map(|row| row + #{ logs: counts(row.logs), shards: counts(row.shards) });
    output::show(rows, term::table(shown, columns));
    0
}

/// Numbers of leaders and followers on a server, such as `2 + 5`.
fn counts(replicas) {
    if replicas == () || replicas.led + replicas.followed == 0 { () } else { `${replicas.led} + ${replicas.followed}` }
}

exit(main(env::parse(command())));
