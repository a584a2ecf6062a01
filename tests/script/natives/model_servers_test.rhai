//! Rows of `model.servers()`.

import "assert" as assert;

fn tree() {
    let log = #{
        currentTerm: #{ term: 1, leader: #{ serverId: "PRMR-a" } },
        participantsConfig: #{ participants: #{ "PRMR-a": #{}, "PRMR-b": #{} } },
    };

    #{
        Plan: #{
            DBServers: #{ "PRMR-a": "none", "PRMR-b": "none" },
            Coordinators: #{ "CRDN-a": "none" },
            ReplicatedLogs: #{ d: #{ "12": log } },
            Collections: #{ d: #{ "7": #{ shards: #{ s8: ["_PRMR-b", "PRMR-a"] } } } },
        },
        Current: #{
            DBServers: #{ "PRMR-a": "none" },
            ServersKnown: #{ "PRMR-a": #{ rebootId: 4 } },
            ServersRegistered: #{ Version: 1, "PRMR-a": #{ endpoint: "tcp://new:1" } },
        },
        Target: #{
            MapUniqueToShortID: #{ "PRMR-b": #{ ShortName: "DBServer0002" } },
            MaintenanceDBServers: #{ "PRMR-b": #{ Mode: "maintenance", Until: "2999-01-01T00:00:00Z" } },
        },
        Supervision: #{
            Health: #{ "PRMR-a": #{ Status: "GOOD", Endpoint: "tcp://old:1" }, "CRDN-old": #{ Status: "FAILED" } },
        },
    }
}

fn row(id) {
    model::read(#{ arango: tree() }).servers().find(|row| row.id == id)
}

fn test_servers_are_those_of_plan_current_and_health() {
    let ids = model::read(#{ arango: tree() }).servers().map(|row| row.id);
    assert::equal(ids, ["PRMR-a", "PRMR-b", "CRDN-a", "CRDN-old"]);
    assert::equal(model::read(#{}).servers(), []);
}

fn test_a_row_combines_all_parts_of_the_tree() {
    let a = row("PRMR-a");
    assert::equal([a.role, a.status, a.endpoint], ["dbserver", "GOOD", "tcp://new:1"]);
    assert::equal([a.reboot_id, a.registered], [4, true]);
    assert::equal(a.logs, #{ led: 1, followed: 0 });
    assert::equal(a.shards, #{ led: 0, followed: 1 });

    let b = row("PRMR-b");
    assert::equal([b.short_name, b.maintenance], ["DBServer0002", "2999-01-01T00:00:00Z"]);
    assert::equal([b.status, b.registered], [(), false]);
    assert::equal(b.logs, #{ led: 0, followed: 1 });
    assert::equal(b.shards, #{ led: 1, followed: 0 });

    assert::equal(row("CRDN-old").status, "FAILED");
}
