//! The simulated backend, as scripts see it.

use std::time::Duration;

use agencysh::{Host, HostBuilder, LaunchOptions, Permissions, Stop};
use serde_json::{Value, json};

use crate::deadlines::interrupted_after_output;
use crate::markdown;
use crate::server::{MockServer, respond};

fn builder(seed: u64) -> HostBuilder {
    Host::builder()
        .permissions(Permissions::all())
        .target(LaunchOptions::simulated(3, 1, 1))
        .seed(seed)
}

fn run_with_seed(seed: u64, script: &str) -> Value {
    let script = format!("import \"assert\" as assert; {script}");
    let outcome = builder(seed).build().unwrap().eval(&script);
    outcome
        .unwrap_or_else(|error| panic!("{}", error.report()))
        .to_json()
        .unwrap()
}

fn run(script: &str) -> Value {
    run_with_seed(1, script)
}

#[test]
fn all_clocks_are_virtual() {
    run(r#"
        let start = time::monotonic();
        assert::equal(time::iso8601(time::now()), "2025-01-01T00:00:00.000Z");

        sleep(86400);
        time::sleep(0.25);
        assert::equal(time::iso8601(time::now()), "2025-01-02T00:00:00.250Z");
        assert::equal(time::monotonic() - start, 86400.25);
    "#);
}

#[test]
fn the_examples_of_the_page_run() {
    let examples = markdown::examples(include_str!("../../docs/explanation/simulation.md"), "rhai");

    assert_eq!(examples.len(), 2);
    for example in &examples {
        run(example);
    }
}

#[test]
fn a_loop_that_only_reads_the_clock_ends() {
    for clock in ["time::now()", "time::monotonic()"] {
        let script = format!("let end = {clock} + 0.02; while {clock} < end {{}} {clock} - end");
        let overshoot = run(&script).as_f64().unwrap();
        assert!((0.0..0.002).contains(&overshoot), "{clock}: {overshoot}");
    }
}

/// Runs a JavaScript file, and returns what it prints.
fn run_javascript(seed: u64, script: &str) -> String {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("script.js");
    std::fs::write(&file, script).unwrap();

    let (sender, printed) = std::sync::mpsc::channel();
    let host = builder(seed)
        .output(move |text| sender.send(text.to_owned()).unwrap())
        .build()
        .unwrap();
    host.run_file(&file)
        .unwrap_or_else(|error| panic!("{}", error.report()));
    printed.try_iter().collect()
}

#[test]
fn javascript_has_the_virtual_date() {
    let script = "require('internal').sleep(3600); print(new Date().toISOString(), Date.now());
                  const end = Date.now() + 5; while (Date.now() < end) {}";
    assert_eq!(run_javascript(1, script), "2025-01-01T01:00:00.000Z 1735693200000\n");
}

#[test]
fn random_values_follow_the_seed() {
    for script in [
        "random::int32()",
        "random::alphanumeric(12)",
        "random::uuid_v4()",
        "cluster::current().servers().map(|server| server.id)",
    ] {
        assert_eq!(run_with_seed(7, script), run_with_seed(7, script), "{script}");
        assert_ne!(run_with_seed(7, script), run_with_seed(8, script), "{script}");
    }

    let script = "print(Math.random());";
    assert_eq!(run_javascript(7, script), run_javascript(7, script));
    assert_ne!(run_javascript(7, script), run_javascript(8, script));
}

/// Agents of a simulation start at the same moment, so only their random delays keep them from splitting every vote.
#[test]
fn a_killed_leader_is_replaced_with_every_seed() {
    let script = r#"
        let agency = agency::current();
        cluster::current().find(agency.leader()).kill();
        let start = time::monotonic();
        agency.set("Test", 1);
        time::monotonic() - start
    "#;
    for seed in 0..10 {
        let host = builder(seed).target(LaunchOptions::simulated(3, 0, 0)).build().unwrap();
        let elapsed = host.eval(script).unwrap().value.as_float().unwrap();
        assert!(elapsed < 5.0, "seed {seed}: {elapsed} s");
    }
}

#[test]
fn what_needs_real_time_fails_and_names_the_other_backends() {
    let server = MockServer::start(|_| respond(200, &[], ""));
    let get = format!("http::get({:?})", server.url);
    let read = format!("agency::connect(#{{ endpoints: {:?} }}).get(`x`)", server.url);
    let host = builder(1).build().unwrap();

    for (script, kind) in [
        ("process::run(`true`, [])", "simulation.unsupported"),
        ("process::start(`true`, [])", "simulation.unsupported"),
        ("net::find_free_port(20000, 29999)", "simulation.unsupported"),
        ("net::can_connect(1)", "simulation.unsupported"),
        (&get, "simulation.unsupported"),
        (&read, "simulation.unsupported"),
        ("cluster::launch(#{ backend: `embedded` })", "cluster.unsupported"),
        ("cluster::launch(#{ backend: `processes` })", "cluster.unsupported"),
    ] {
        let error = host.eval(script).expect_err(script);
        assert_eq!(error.kind(), kind, "{script}: {error}");
        assert!(error.message().contains("embedded or processes"), "{script}: {error}");
    }
    assert!(server.requests().is_empty());
}

#[test]
fn a_run_in_real_time_cannot_launch_a_simulated_cluster() {
    let host = Host::builder().permissions(Permissions::all()).build().unwrap();
    let error = host.eval("cluster::launch(#{ backend: `simulated` })").unwrap_err();

    assert_eq!(error.kind(), "cluster.unsupported");
    assert!(error.message().contains("a simulated target"), "{error}");
}

#[test]
fn a_launched_cluster_is_part_of_the_same_simulation() {
    let script = r#"
        let other = cluster::launch(#{ agents: 1 });
        other.agency().set("Test", 1);
        let response = http::get(other.find("agent1").url + "/_api/version");
        [other.backend, other.seed, response.code, agency::current().exists("Test")]
    "#;
    assert_eq!(run_with_seed(7, script), json!(["simulated", 7, 200, false]));
}

#[test]
fn the_deadline_of_a_run_ends_a_script_that_hangs_in_real_time() {
    let folder = tempfile::tempdir().unwrap();
    let pipe = folder.path().join("pipe");
    nix::unistd::mkfifo(&pipe, nix::sys::stat::Mode::S_IRWXU).unwrap();
    let host = builder(1).deadline(Duration::from_millis(100)).build().unwrap();

    for script in ["loop {}".to_owned(), format!("fs::read({pipe:?})")] {
        assert_eq!(
            host.eval(&script).unwrap_err().stop(),
            Some(&Stop::Deadline),
            "{script}"
        );
    }
}

#[test]
fn an_interrupt_ends_an_endless_sleep() {
    // This runs without servers, and with servers that always have something to do.
    for prepare in ["", "agency::current().leader();"] {
        let host = interrupted_after_output(builder(1));
        let error = host.eval(&format!("{prepare} print(1); sleep(1.0 / 0.0)")).unwrap_err();
        assert_eq!(error.stop(), Some(&Stop::Interrupted));

        let agents = host.eval("agency::current().agents().len()").unwrap();
        assert_eq!(agents.to_json().unwrap(), 3);
    }
}

#[test]
fn a_loop_notices_the_deadline_of_its_script_at_the_same_virtual_time() {
    let script = "let start = time::monotonic();
        time::set_deadline(0.01);
        try { let n = 0; loop { n += 1; } } catch { time::set_deadline(60); }
        time::monotonic() - start";

    let seconds = run(script);
    assert!((0.26..0.27).contains(&seconds.as_f64().unwrap()), "{seconds}");
    assert_eq!(run(script), seconds);
}

#[test]
fn inspecting_a_silent_agency_ends_by_the_timeout() {
    run(r#"
        let agency = agency::current();
        for agent in cluster::current().servers("agent") { cluster::current().delay(agent, 1000); }
        let options = #{ timeout: 2 };
        let output = #{ output: fs::temp_dir() };
        for (action, number) in [
            || model::read(agency, options),
            || model::read(cluster::current(), ["Plan"], options),
            || model::read_paths(["Plan"], options),
            || doctor::events(agency, options),
            || dump::agency(agency, options + output),
            || dump::if_not_yet(agency, "forced", options + output),
        ] {
            let start = time::monotonic();
            try { action.call(); } catch {}
            let seconds = time::monotonic() - start;
            assert(seconds >= 1.0 && seconds < 3.0, `action ${number} took ${seconds} s`);
        }
        fs::remove_dir_all(output.output, true);
    "#);
}

#[test]
fn only_a_whole_model_checks_the_servers_and_its_findings_need_no_request() {
    run(r#"
        let cluster = cluster::current();
        servers::set_maintenance(true);
        let before = model::read(cluster);
        let victim = cluster.find("dbserver1");
        victim.kill();
        let status = |model| model.servers().find(|server| server.id == victim.id).status;

        let start = time::monotonic();
        let paths = ["Plan", "Current", "Supervision", "Target", "Sync"];
        let part = model::read(agency::current(), paths);
        doctor::findings(part);
        assert::equal([status.call(part), status.call(model::read(cluster, paths))], ["GOOD", "BAD"]);
        assert::equal(doctor::findings(before).map(|finding| finding.id), ["supervision-maintenance"]);
        assert(time::monotonic() - start < 1.0);

        assert::equal(status.call(model::read(agency::current())), "BAD");
        assert::equal(status.call(model::read(cluster, #{ timeout: 1 })), "BAD");
    "#);
}

#[test]
fn a_whole_model_of_a_cluster_waits_for_an_election_and_diagnoses_a_lost_quorum() {
    run(r#"
        let cluster = cluster::current();
        let former = cluster::leader();
        former.kill();
        assert(model::read(cluster).agents().leader_id !in [(), former.id]);

        cluster::leader().kill();
        assert::contains(doctor::findings(model::read(cluster)).map(|finding| finding.id), "agency-without-leader");
    "#);
}

#[test]
fn the_timeout_of_db_covers_the_whole_call() {
    let script = r#"
        fn assert_times_out(seconds, action) { assert_times_out(seconds, action, "arango.timeout") }
        fn assert_times_out(seconds, action, kind) {
            let start = time::monotonic();
            assert::throws(|| action.call(#{ timeout: seconds }), kind);
            assert::equal((time::monotonic() - start).round().to_int(), seconds);
        }

        let orders = db::create("orders");
        let query = "FOR n IN 1..100 RETURN n";
        let cursor = db::cursor(query, #{}, #{ batch_size: 1, ttl: 1000 });
        arango::set_timeout(10);

        cluster::current().delay("coordinator1", 0.3);
        assert_times_out(2, |limit| db::query(query, #{}, limit + #{ batch_size: 1 }));
        assert_times_out(2, |limit| cursor.rest(limit));

        cluster::current().find("coordinator1").suspend();
        for seconds in [2, 40] {
            assert_times_out(seconds, |limit| db::create("stock", #{}, limit), "arango.unknown_outcome");
            assert_times_out(seconds, |limit| db::use_database("shop", limit));
            assert_times_out(seconds, |limit| db::begin(#{}, limit));
            assert_times_out(seconds, |limit| orders.insert(#{}, limit), "arango.unknown_outcome");
            assert_times_out(seconds, |limit| orders.find(#{}, limit));
            assert_times_out(seconds, |limit| orders.shard("a", limit));
        }
        assert(arango::timeout() == 10 && db::name() == "_system");
    "#;
    let host = builder(1).target(LaunchOptions::simulated(1, 1, 1)).build().unwrap();
    host.eval(script).unwrap_or_else(|error| panic!("{}", error.report()));
}
