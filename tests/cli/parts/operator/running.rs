//! `status`, `servers`, `jobs` and `doctor` against servers in this process.

use agencysh::Role;
use serde_json::{Value, json};

use crate::keys::{Servers, assert_output};
use crate::support::{Folder, agencysh, assert_contains, assert_exit};
use crate::wait::{wait_for, wait_until};

#[test]
fn status_shows_leader_and_unreachable_agents() {
    let servers = Servers::start(3, 1, 1);
    let agency = servers.0.agency().unwrap();

    // The leader may change at any time, and a late heartbeat makes a server BAD for a moment.
    let good = json!({"dbservers": {"GOOD": 1}, "coordinators": {"GOOD": 1}});
    let status = wait_for("a healthy status with the leader", || {
        let status = servers.json(&["status"]);
        let leader = agency.leader().ok()?.id;
        let is_healthy = status["healthy"] == true && status["servers"] == good;
        if is_healthy && status["leader"] == leader.as_str() {
            Some(status)
        } else {
            None
        }
    });
    assert_eq!(status["agents"].as_array().unwrap().len(), 3);

    let (leader, text) = wait_for("the same as text", || {
        let text = servers.run(&["status"]);
        let leader = agency.leader().ok()?.id;
        let has_leader = text.stdout.contains(&format!("leader       {leader}, term "));
        if text.code == Some(0) && has_leader {
            Some((leader, text))
        } else {
            None
        }
    });
    assert_contains(&text.stdout, "DB-servers   1 of 1 GOOD\ncoordinators 1 of 1 GOOD");

    let agents = servers.0.servers_with(Role::Agent).unwrap();
    let ids: Vec<String> = agents.into_iter().filter_map(|agent| agent.id).collect();
    let follower = ids.iter().find(|id| **id != leader).unwrap();

    servers.0.stop(follower).unwrap();
    let text = servers.run(&["status"]);
    assert_eq!(text.code, Some(5), "{text:?}");
    assert!(text.stdout.contains("agents       2 of 3 respond"), "{text:?}");

    let listed = servers.run(&["servers"]);
    assert_eq!(listed.code, Some(5), "{listed:?}");
    let line = listed.stdout.lines().find(|line| line.contains(follower)).unwrap();
    assert!(line.contains("unreachable"), "{line}");

    let diagnosis = servers.run(&["doctor", "--only", "agent-unreachable"]);
    assert_eq!(diagnosis.code, Some(5), "{diagnosis:?}");
    assert!(
        diagnosis.stdout.contains(&format!("at /.agency/pool/{follower}")),
        "{diagnosis:?}"
    );

    let last = ids.iter().find(|id| **id != leader && *id != follower).unwrap();
    servers.0.stop(last).unwrap();
    wait_until("an agency without a leader", || {
        servers.json(&["status"])["leader"] == Value::Null
    });
    let text = servers.run(&["status"]);
    assert_eq!(text.code, Some(5), "{text:?}");
    assert!(text.stdout.contains("\nleader       none\n"), "{text:?}");
    assert!(
        text.stdout
            .lines()
            .next()
            .unwrap()
            .ends_with("the agency has no leader"),
        "{text:?}"
    );
    assert_eq!(
        servers.run(&["doctor", "--only", "agency-without-leader"]).code,
        Some(5)
    );
    wait_until("no agent to respond", || {
        let result = servers.run(&["get", "Plan/Version", "--timeout", "0.5"]);
        result.code == Some(3)
    });
}

#[test]
fn servers_and_jobs_are_listed() {
    let servers = Servers::start(1, 2, 1);
    let table = servers.run(&["servers"]);
    assert_exit(&table, 0, "SHARDS: as leader + as follower");

    let rows = servers.json(&["servers", "--role", "dbserver"]);
    let [first, second] = rows.as_array().unwrap().as_slice() else {
        panic!("{rows}")
    };
    for row in [first, second] {
        assert_eq!(
            (&row["status"], &row["reboot_id"], &row["notes"]),
            (&json!("GOOD"), &json!(1), &json!([])),
            "{row}"
        );
    }

    let id = first["id"].as_str().unwrap();
    let until = json!({"Mode": "maintenance", "Until": "2999-01-01T00:00:00Z"}).to_string();
    servers.run(&["set", &format!("Target/MaintenanceDBServers/{id}"), &until]);
    let text = servers.run(&["servers"]);
    let line = text.stdout.lines().find(|line| line.contains(id)).unwrap();
    assert!(line.contains("2999-01-01T00:00:00Z"), "{line}");
    assert_eq!(text.stdout.lines().count(), 5, "{text:?}");

    assert_output(&servers.run(&["jobs"]), 0, "no jobs\n", "");
    let job = json!({
        "type": "cleanOutServer", "server": "PRMR-none", "jobId": "77", "creator": "me",
        "timeCreated": "2025-01-02T03:04:05Z",
    });
    servers.run(&["set", "Target/ToDo/77", &job.to_string()]);
    let failed = wait_for("failure of the job", || {
        let rows = servers.json(&["jobs", "--state", "Failed", "--kind", "cleanOutServer"]);
        rows.as_array().unwrap().first().cloned()
    });
    assert_eq!(
        (&failed["id"], &failed["subject"]),
        (&json!("77"), &json!("PRMR-none")),
        "{failed}"
    );

    assert_eq!(
        servers
            .json(&["jobs", "--server", "PRMR-none"])
            .as_array()
            .unwrap()
            .len(),
        1
    );
    assert_eq!(servers.json(&["jobs", "--server", id]), json!([]));
    assert_eq!(servers.json(&["jobs", "--limit", "0"]), json!([]));

    let details = servers.json(&["jobs", "77"]);
    assert_eq!(
        (&details["state"], &details["job"]["creator"]),
        (&json!("Failed"), &json!("me")),
        "{details}"
    );
    assert_output(&servers.run(&["jobs", "78"]), 1, "", "job not found: '78'");
}

#[test]
fn suggested_fixes_of_doctor_can_be_applied() {
    let servers = Servers::start(1, 1, 1);
    let healthy = servers.run(&["doctor"]);
    assert_output(&healthy, 0, "no problems found\n", "");

    servers.run(&["set", "Supervision/Shards/s417", "no-such-job"]);
    servers.run(&["set", "Plan/Lock", "LOCKED"]);
    let findings = servers.json(&["doctor"]);
    let ids: Vec<&str> = findings
        .as_array()
        .unwrap()
        .iter()
        .map(|finding| finding["id"].as_str().unwrap())
        .collect();
    assert_eq!(ids, ["lock-stale", "lock-held"]);
    assert_eq!(
        servers
            .json(&["doctor", "--severity", "error"])
            .as_array()
            .unwrap()
            .len(),
        1
    );

    let folder = Folder::new();
    for finding in findings.as_array().unwrap() {
        let file = folder.file("fix.json", finding["transaction"].to_string());
        let result = servers.run(&["txn", &file]);
        assert_eq!(result.code, Some(0), "{result:?}");
        // The precondition fails the second time, as the value has changed.
        let again = servers.run(&["txn", &file]);
        assert_eq!(again.code, Some(6));
        assert!(again.stderr.contains(finding["path"].as_str().unwrap()), "{again:?}");
    }
    assert_eq!(servers.run(&["doctor"]).code, Some(0));

    servers.run(&["set", "Supervision/Shards/s417", "no-such-job"]);
    let asked = servers.run(&["doctor", "--fix", "lock-stale"]);
    let changes = "would remove the lock of job no-such-job on s417\n\
        would remove Supervision/Shards/s417: \"no-such-job\"\n";
    assert_output(&asked, 5, changes, "nothing is changed");

    let undo = folder.path().join("undo.json");
    let fix = [
        "doctor",
        "--fix",
        "lock-stale",
        "--yes",
        "--undo",
        undo.to_str().unwrap(),
    ];
    let resolved = changes.replace("would", "will") + "removed the lock of job no-such-job on s417\n";
    assert_output(&servers.run(&fix), 0, &resolved, "to undo: agencysh txn");
    assert_output(
        &servers.run(&["doctor", "--fix", "lock-stale"]),
        0,
        "no problems found\n",
        "",
    );
    assert_eq!(servers.run(&["txn", undo.to_str().unwrap()]).code, Some(0));
    assert_eq!(servers.run(&["doctor"]).code, Some(5));
}

#[test]
fn doctor_rejects_what_is_no_dump() {
    let folder = Folder::new();
    let config = folder.file(
        "config.json",
        r#"{"term": 0, "leaderId": "", "configuration": {"agency size": 3}}"#,
    );
    assert_output(&agencysh(&["doctor", "--dump", &config]), 2, "", "no tree of a cluster");

    assert_output(
        &agencysh(&["doctor", "--dump", "/no/such/dump"]),
        2,
        "",
        "cannot read the dump '/no/such/dump'",
    );
}
