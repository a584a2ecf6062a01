//! Wildcards and indexes in the paths of commands, and what finding an element costs.

use agencysh_client::http::Request;
use serde_json::json;

use super::{Servers, assert_output};
use crate::server::MockServer;
use crate::support::{Folder, agencysh};

#[test]
fn no_command_takes_a_wildcard_or_an_index_for_a_missing_key() {
    let servers = Servers::start(1, 0, 0);
    let shop = json!({"north": {"queue": ["Ada", "Bob"]}});
    servers.0.agency().unwrap().set("T", shop.clone()).unwrap();
    let folder = Folder::new();
    let dump = folder.path_of("dump.zip");
    assert_eq!(servers.run(&["dump", "--output", &dump]).code, Some(0));

    // The words before and after the path, the exit code for an index, and a part of the output.
    let commands: [(&[&str], &[&str], i32, &str); 9] = [
        (&["get"], &[], 0, "Bob"),
        (&["ls", "-l"], &[], 0, "Bob"),
        (&["search", "bob"], &[], 0, "Bob"),
        (&["watch", "-n", "1"], &[], 0, "Bob"),
        (&["get", "--dump", &dump], &[], 0, "Bob"),
        (&["dump", "log", &dump], &[], 0, "Bob"),
        (&["set"], &["Eve"], 2, "would be lost"),
        (&["rm", "--force"], &[], 2, "points into an array"),
        (&["cas"], &["Bob", "Eve"], 2, "points into an array"),
    ];
    for (before, after, code, part) in commands {
        let run = |path| {
            let args = [before, &[path], after].concat();
            if before.contains(&dump.as_str()) {
                agencysh(&args)
            } else {
                servers.run(&args)
            }
        };
        assert_output(&run("T/*/queue/1"), 2, "", "has the wildcard '*'");

        let result = run("T/north/queue/1");
        assert_eq!(result.code, Some(code), "{before:?}: {result:?}");
        assert!(
            format!("{}{}", result.stdout, result.stderr).contains(part),
            "{result:?}"
        );
        assert_eq!(servers.json(&["get", "T"]), shop);
    }
}

#[test]
fn a_parent_is_read_only_for_a_missing_number_and_only_once_in_a_wait() {
    let servers = Servers::start(1, 0, 0);
    let agency = servers.0.agency().unwrap();
    agency.set("T/orders", json!({"7": 1})).unwrap();
    agency.set("Target/Finished", json!({"7": {}})).unwrap();

    let wait = "!errors::attempt(|| agency::wait_until(`T/orders/8`, |n| n == 1, #{ timeout: 2 })).ok";
    for (script, parent, count) in [
        ("agency::get(`T/orders/7`)", "T/orders", 0),
        ("agency::get(`T/orders/none`)", "T/orders", 0),
        ("agency::get(`T/orders/8`)", "T/orders", 1),
        ("!agency::exists(`Target/Finished/8`)", "Target/Finished", 0),
        (wait, "T/orders", 1),
    ] {
        let cluster = servers.0.clone();
        let relay = MockServer::start(move |request| {
            let forwarded = Request::new(&request.method, &request.target).body(&*request.bytes);
            let response = cluster.send("agent1", forwarded).unwrap();
            crate::server::json(response.status, &String::from_utf8_lossy(&response.body))
        });
        let url = servers.0.find("agent1").unwrap().url;
        let mapping = format!("{url}:{}", relay.url).replace("http://", "");
        let result = agencysh(&["eval", script, "--endpoint", &url, "--connect-to", &mapping]);
        assert_eq!(result.code, Some(0), "{result:?}");

        let mut reads = relay.requests();
        reads.retain(|request| request.body.contains(&format!("/arango/{parent}\"")));
        // On a stalled machine, the wait may end before it gets that far.
        assert!(
            reads.len() == count || (script == wait && reads.is_empty()),
            "{script}: {reads:?}"
        );
    }
}
