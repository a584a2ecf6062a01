//! `agencysh test`: reports of failures, their effect on the next test, and tests that only seem to pass.

use serde_json::Value;

use crate::support::{AGENT, Folder, agencysh_in, test};

const CLUSTER: &str = "fn cluster() { #{ agents: 1, dbservers: 3, coordinators: 1 } }\n";

/// The results of the tests of a script, as JSON.
fn results(script: &str, options: &[&str]) -> Vec<Value> {
    let folder = Folder::new();
    folder.file("a_test.rhai", script);
    let output = test(&folder, &[&["--no-dump", "--report", "jsonl"], options].concat());

    let events = output
        .stdout
        .lines()
        .map(|line| serde_json::from_str::<Value>(line).unwrap());
    events.filter(|event| event["event"] == "test_ended").collect()
}

/// The kind of the first failure of each test; empty if it has none.
fn kinds(results: &[Value]) -> Vec<&str> {
    results
        .iter()
        .map(|test| test["failures"][0]["kind"].as_str().unwrap_or_default())
        .collect()
}

#[test]
fn a_timeout_tells_where_the_test_waited_and_for_what() {
    let script = r#"import "wait" as wait;
        fn helper() { time::sleep(100); }
        fn test_sleep() { helper(); }
        fn test_wait() { wait::poll(|| "none yet", #{ label: "a leader" }); }
        fn test_loop() { time::sleep(2.99); let n = 0;
            loop { n += 1; } }
        fn test_catch() { loop { try {
            time::sleep(100);
        } catch { } } }
    "#;
    let results = results(&format!("{script}{AGENT}"), &["--test-timeout", "3"]);
    assert_eq!(kinds(&results), ["test.timeout"; 4]);

    let failures: Vec<&Value> = results.iter().map(|test| &test["failures"][0]).collect();
    let expected = [
        (2, "waiting in time::sleep"),
        (4, "waiting for: a leader; last reason: none yet"),
        (6, "longer than 3 s"),
        (8, "waiting in time::sleep"),
    ];
    for (failure, (line, end)) in failures.iter().zip(expected) {
        assert_eq!(failure["line"], line, "{failure}");
        assert!(failure["message"].as_str().unwrap().ends_with(end), "{failure}");
    }
    assert_eq!(failures[0]["trace"][0]["function"], "helper");
}

#[test]
fn tests_that_check_nothing_fail() {
    let script = r#"
        fn test_false() { 1 == 2 }
        fn test_closure() { || 1 == 2 }
    "#;
    let results = results(&format!("{script}{AGENT}"), &[]);
    assert_eq!(kinds(&results), ["test.returned_false", "test.unused_predicate"]);
}

#[test]
fn a_timeline_omits_the_entry_of_a_wait_for_agents() {
    let script = r#"
        fn cluster() { #{ agents: 3, dbservers: 0, coordinators: 0 } }
        fn test_wait() {
            agents::wait_until_ready();
            agency::current().set("Test/marker", 1);
            assert(false);
        }
    "#;
    let timeline = results(script, &[])[0]["timeline"].to_string();
    assert!(timeline.contains("Test/marker"), "{timeline}");
    assert!(
        !timeline.contains(&agencysh_model::paths::SIGN_OF_LIFE[1..]),
        "{timeline}"
    );
}

fn has_failed_server(test: &Value) -> bool {
    let events = test["timeline"].as_array().unwrap();
    events.iter().any(|event| event["kind"] == "server-failed")
}

#[test]
fn a_failure_has_its_own_events_and_leaves_no_faults() {
    let script = r#"
        fn test_faults() {
            let c = cluster::current();
            c.find("dbserver1").suspend();
            c.find("dbserver2").kill();
            c.partition([["dbserver3"]]);
            c.find("dbserver1").wait_until_failed();
            throw "no";
        }
        fn test_healthy() { assert(cluster::current().servers("dbserver").all(|server| server.health() == "GOOD")); }
        fn test_quiet() { throw "no"; }
    "#;
    let results = results(&format!("{script}{CLUSTER}"), &[]);
    assert_eq!(kinds(&results), ["script.thrown", "", "script.thrown"], "{results:?}");

    assert!(
        has_failed_server(&results[0]) && !has_failed_server(&results[2]),
        "{results:?}"
    );

    let note = "after the failure, the runner resumed dbserver1, restarted dbserver2";
    assert_eq!(results[0]["notes"].as_array().unwrap().last().unwrap(), note);

    let timeline = results[0]["timeline"].to_string();
    assert!(
        timeline.contains("dbserver1 FAILED") && !timeline.contains("DBServer0"),
        "{timeline}"
    );
}

/// The entries of a timeline that have a line, each as that line and the text.
fn own_entries(test: &Value) -> Vec<String> {
    let entries = test["timeline"].as_array().unwrap().iter();
    let own = entries.filter(|entry| !entry["line"].is_null());
    own.map(|entry| format!("{} {}", entry["line"], entry["text"].as_str().unwrap()))
        .collect()
}

#[test]
fn the_timeline_has_the_changes_and_failed_requests_of_a_test_with_their_lines() {
    let script = r#"import "db" as db;
        fn order() { #{ coins: "secret".len() } }
        fn test_it() {
            let orders = db::create("orders");
            let c = cluster::current();
            c.lose_responses(c.find("coordinator1"));
            try { orders.insert(order()); } catch {}
            c.heal();
            if true {
                orders.insert(order());
            }
            try { db::create("orders"); } catch {}
            c.find("dbserver1").kill();
            try { c.find("dbserver1").request("GET", "/_api/version?token=secret"); } catch {}
            throw "no";
        }
    "#;
    for backend in ["--simulated", "--embedded"] {
        let results = results(&format!("{script}{CLUSTER}"), &[backend]);

        // Real time may pass anywhere, and a slow request is shown with its duration.
        let entries = own_entries(&results[0]);
        let expected = [
            ("4 POST /_db/_system/_api/collection to coordinator1", "status 200"),
            ("6 makes the network lose responses of coordinator1", "probability 1"),
            (
                "7 POST /_db/_system/_api/document/orders to coordinator1",
                "202, but the network lost the response",
            ),
            ("8 heals the network", ""),
            (
                "10 repeated POST /_db/_system/_api/document/orders to coordinator1",
                "status 202",
            ),
            (
                "12 POST /_db/_system/_api/collection to coordinator1",
                "error 1207: duplicate name",
            ),
            ("13 kills dbserver1", ""),
            ("14 GET /_api/version to dbserver1", "it was not executed"),
            ("15 fails", ""),
        ];
        assert_eq!(entries.len(), expected.len(), "{backend}: {entries:#?}");
        for (entry, (start, end)) in entries.iter().zip(expected) {
            assert!(entry.starts_with(start) && entry.ends_with(end), "{backend}: {entry}");
        }
        assert!(!results[0]["timeline"].to_string().contains("secret"));
    }
}

#[test]
fn the_timeline_file_has_the_write_that_succeeded_in_a_new_term_and_the_names_of_servers() {
    let folder = Folder::new();
    let script = r#"fn cluster() { #{ agents: 3 } }
        fn test_it() {
            let agency = agency::current();
            agency.set("x", 1);
            cluster::current().leader().kill();
            agency.set("x", 2);
            throw "no";
        }
    "#;
    folder.file("a_test.rhai", script);

    agencysh_in(&folder, &["test", "--seed", "1"]);
    let text = folder.read("out/a_test-test_it.timeline.txt");
    for part in [
        "it required term 1, but the agency was in term ",
        "changes /arango/x from 1 to 2 (a_test.rhai:6)",
        "elected agent",
    ] {
        assert!(text.contains(part), "{text}");
    }
    assert!(!text.contains("AGNT-") && !text.contains("tcp://"), "{text}");
}

#[test]
fn the_timeline_has_the_values_of_writes_and_failed_preconditions_but_no_secrets() {
    let script = r#"fn test_it() {
            let agency = agency::current();
            agency.set("/lock", #{ owner: "a", password: 12345678 });
            agency.set("/lock/owner", "b");
            agency.write([[#{ "/x": 1 }, #{ "/lock": #{ old: #{ owner: "a", password: 12345678 } } }]]);
            agency.transact([["/lock"]]); agency.transient([["/lock"]]);
            agency.remove("/lock");
            throw "no";
        }
    "#;
    let expected = [
        r#"3 sets /lock to {"owner":"a","password":"SECRET"}"#,
        r#"4 changes /lock/owner from "a" to "b""#,
        "5 the write to /x was refused, because the precondition on /lock/owner failed: \
         expected \"a\", found \"b\" (written at a_test.rhai:4)",
        "7 removes /lock",
        "8 fails",
    ];
    for backend in ["--simulated", "--embedded"] {
        let entries = own_entries(&results(&format!("{script}{AGENT}"), &[backend])[0]);
        assert_eq!(entries.len(), expected.len(), "{backend}: {entries:#?}");
        for (entry, start) in entries.iter().zip(expected) {
            assert!(entry.starts_with(start), "{backend}: {entry}");
        }
    }
}

#[test]
fn the_timeline_never_prints_different_values_alike() {
    let script = r#"fn test_it() {
            let agency = agency::current();
            let long = ""; long.pad(100, 'a');
            agency.set("/a", #{ id: cluster::current().find("dbserver1").id, text: long + "1", password: 1234 });
            agency.write([[#{ "/x": 1 }, #{ "/a/id": "dbserver1" }]]);
            agency.write([[#{ "/x": 1 }, #{ "/a/text": long + "2" }]]);
            agency.write([[#{ "/x": 1 }, #{ "/a/password": #{ oldEmpty: true } }]]);
            agency.write([[#{ "/x": 1 }, #{ "/a/password": 5678 }]]);
            agency.set("/a/text", long + "3");
            throw "no";
        }
    "#;
    let text = own_entries(&results(&format!("{script}{CLUSTER}"), &[])[0]).join("\n");

    let context = "a".repeat(20);
    for part in [
        r#"expected "dbserver1", found "PRMR-"#,
        &format!(r#"expected …{context}2", found …{context}1""#),
        r#"expected no value, found "SECRET""#,
        r#"expected "SECRET", found a value that differs in a masked part"#,
        &format!(r#"from …{context}1" to …{context}3""#),
    ] {
        assert!(text.contains(part), "{part}: {text}");
    }
}

#[test]
fn the_timeline_has_the_write_of_a_rival() {
    let script = r#"fn test_it() {
            let server = cluster::current().find("dbserver1");
            let unchanged = #{};
            unchanged[`/arango/Supervision/Health/${server.id}/Status`] = "GOOD";
            server.kill();
            server.wait_until_failed();
            assert(agency::current().write([[#{ "/x": 1 }, unchanged]]).applied);
        }
    "#;
    let results = results(&format!("{script}{CLUSTER}"), &[]);

    let mut entries = results[0]["timeline"].as_array().unwrap().iter();
    let rival = entries.find(|entry| entry["kind"] == "rival-write").unwrap()["text"]
        .as_str()
        .unwrap();
    assert!(rival.contains("of the supervision"), "{rival}");
    assert!(rival.contains(r#"/dbserver1/Status from "BAD" to "FAILED""#), "{rival}");
}

#[test]
fn the_timeline_has_failed_elections_and_one_line_for_polling() {
    let folder = Folder::new();
    let script = r#"fn cluster() { #{ agents: 3 } }
        fn test_it() {
            cluster::current().partition([["agent1"], ["agent2"]]);
            time::sleep(20);
            try { agency::current().get("x", #{ timeout: 10 }); } catch {}
            throw "no";
        }
    "#;
    folder.file("a_test.rhai", script);

    let text = test(&folder, &["--no-dump", "--seed", "1"]).stdout;
    assert!(
        text.contains("had no winner: agent") && text.contains("agent1 was not reached"),
        "{text}"
    );
    assert!(text.contains("request  polls "), "{text}");
    assert_eq!(text.matches("(a_test.rhai:5)").count(), 1, "{text}");
}

#[test]
fn the_timeline_of_javascript_has_its_lines_and_is_written_beside_the_dump() {
    let folder = Folder::new();
    let script = r#"const jsunity = require("jsunity");
        const db = require("@arangodb").db;
        jsunity.run(function suite() { return {
            testIt: function () {
                db._create("orders");

                try { db._create("orders"); } catch (error) {}
                assertTrue(false);
            },
        }; });
        return jsunity.done();
    "#;
    folder.file("a.js", script);

    let output = agencysh_in(&folder, &["test", "a.js", "--seed", "1"]);
    let whole = folder.read("out/a-test_it.timeline.txt");
    for text in [&output.stdout, &whole] {
        assert!(text.contains("status 200 (a.js:5)"), "{text}");
        assert!(text.contains("error 1207: duplicate name (a.js:7)"), "{text}");
        assert!(text.contains("test     fails (a.js:8)"), "{text}");
    }
}

#[test]
fn run_has_the_same_order_of_hooks_and_fails_with_a_test() {
    let folder = Folder::new();
    let script = r#"import "arangosh/jsunity" as jsunity;
        fn set_up_all() { throw "no"; }
        fn test_a() { print("never"); }
        fn tear_down_all() { print("last"); }
        jsunity::run_tests();
    "#;
    folder.file("suite.rhai", script);

    let output = agencysh_in(&folder, &["run", "--simulated=1", "suite.rhai"]);
    assert_eq!((output.code, output.stdout.as_str()), (Some(1), "FAILED testA\nlast\n"));
}
