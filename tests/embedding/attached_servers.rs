//! Attached servers, which a harness controls.

use std::error::Error;
use std::time::Duration;

use agencysh::unstable::launch_cluster;
use agencysh::{Action, Host, Permissions, ServerControl, State};
use agencysh_client::http::Request;
use agencysh_cluster::{Cluster, LaunchOptions, ServerWatch, ToolCall};
use serde_json::json;

use crate::attaching::attach_described;
use crate::{CapturedLines, TIMEOUT, eval_json};

#[expect(dead_code, reason = "its `main` reads the command line")]
#[path = "../../examples/own_servers.rs"]
mod example;

const ALL: &[&str] = &["kill", "stop", "restart", "suspend", "resume"];

#[derive(Clone)]
struct Harness {
    servers: Cluster,
    supported: &'static [&'static str],
    /// The action that fails.
    fails: &'static str,
    /// The action that has no effect.
    ignores: &'static str,
    calls: CapturedLines,
}

impl ServerControl for Harness {
    fn supports(&self, action: &Action) -> bool {
        self.supported.contains(&action.name())
    }

    fn act(&self, server: &str, action: &Action) -> Result<(), Box<dyn Error + Send + Sync>> {
        self.calls.push(&format!("{} {server}", action.name()));
        if action.name() == self.fails {
            return Err(std::io::Error::other(format!("call {} failed", self.calls.all().len())).into());
        }
        if action.name() != self.ignores {
            self.servers.act(server, action)?;
        }
        Ok(())
    }
}

impl Harness {
    fn new(supported: &'static [&'static str]) -> Self {
        let servers = launch_cluster(LaunchOptions::embedded(1, 1, 1)).unwrap();
        Self {
            servers,
            supported,
            fails: "",
            ignores: "",
            calls: CapturedLines::default(),
        }
    }

    fn attach(&self) -> Cluster {
        let url = |name| self.servers.find(name).unwrap().url;
        let servers = json!({
            "agents": [url("agent1")], "dbservers": [url("dbserver1")], "coordinators": [url("coordinator1")],
        });
        attach_described(&servers, self.clone(), TIMEOUT).unwrap().into()
    }

    fn host(&self) -> Host {
        Host::builder().target(self.attach()).build().unwrap()
    }
}

fn state(cluster: &Cluster, name: &str) -> State {
    cluster.observe(cluster.find(name).unwrap()).unwrap().state
}

#[test]
fn the_example_of_the_guide_works() {
    example::run(&[env!("CARGO_BIN_EXE_agencysh").to_owned(), "arangod".to_owned()]).unwrap();

    let example = include_str!("../../examples/own_servers.rs");
    let code = &example[example.find("impl ServerControl").unwrap()..];
    let (code, _) = code.split_once("\n}\n").unwrap();
    assert!(include_str!("../../docs/guides/embedding.md").contains(code));
}

#[test]
fn ids_are_discovered_and_states_follow_the_actions() {
    let harness = Harness::new(ALL);
    let cluster = harness.attach();
    for server in harness.servers.servers().unwrap() {
        assert_eq!(cluster.find(&server.name).unwrap().id, server.id);
    }

    cluster.suspend("DBServer0001").unwrap();
    assert_eq!(state(&cluster, "dbserver1"), State::Unreachable);
    cluster.restart("dbserver1").unwrap();
    cluster.kill("dbserver1").unwrap();

    assert_eq!(state(&cluster, "dbserver1"), State::Stopped);
    assert_eq!(cluster.kill("dbserver1").unwrap_err().kind(), "cluster.wrong_state");
    let expected = ["suspend", "resume", "stop", "restart", "kill"].map(|action| format!("{action} dbserver1"));
    assert_eq!(harness.calls.all(), expected);
}

#[test]
fn a_missing_action_is_refused_before_anything_changes() {
    let harness = Harness::new(&["kill", "stop", "suspend"]);
    let host = harness.host();
    let actions = eval_json(&host, "cluster::current().capabilities().actions");
    assert_eq!(actions, json!(harness.supported));

    for (code, kind) in [
        ("servers::rolling_restart()", "cluster.not_ours"),
        ("agents::elect_new_leader()", "cluster.not_ours"),
        ("cluster::current().leader().restart()", "cluster.not_ours"),
        ("cluster::current().shutdown()", "cluster.not_ours"),
        ("cluster::current().leader().kill(6)", "cluster.unsupported"),
    ] {
        assert_eq!(host.eval(code).unwrap_err().kind(), kind, "{code}");
    }

    drop(host);
    assert!(harness.calls.all().is_empty());
    assert_eq!(
        harness
            .servers
            .agency()
            .unwrap()
            .get("Supervision/Maintenance")
            .unwrap(),
        None
    );
}

#[test]
fn the_first_error_of_the_harness_is_the_source() {
    let harness = Harness {
        fails: "restart",
        ..Harness::new(ALL)
    };
    let host = harness.host();

    // The calls are the stop, the restart, and the restart of the cleanup.
    let error = host
        .eval(r#"servers::rolling_restart(#{ roles: ["coordinator"] })"#)
        .unwrap_err();
    assert_eq!(error.kind(), "cluster.harness_failed");
    let source = error.source().unwrap().downcast_ref::<std::io::Error>().unwrap();
    assert_eq!(source.to_string(), "call 2 failed");

    let cluster = Cluster::from(host.cluster().unwrap());
    let error = cluster.restart("coordinator1").unwrap_err();
    assert!(error.source().unwrap().is::<std::io::Error>());
    assert_eq!(state(&cluster, "coordinator1"), State::Stopped);
}

#[test]
fn a_restart_without_effect_waits_until_the_deadline() {
    let harness = Harness {
        ignores: "restart",
        ..Harness::new(&["restart"])
    };
    let builder = Host::builder().target(harness.attach());
    let host = builder.deadline(Duration::from_secs(1)).build().unwrap();

    let error = host
        .eval(r#"cluster::current().find("dbserver1").restart()"#)
        .unwrap_err();
    assert!(error.is_deadline(), "{error}");
}

#[test]
fn a_read_only_host_cannot_act() {
    let harness = Harness::new(ALL);
    let builder = Host::builder().target(harness.attach());
    let host = builder.permissions(Permissions::none().read_only()).build().unwrap();

    let error = host.eval("cluster::current().leader().kill()").unwrap_err();
    assert!(error.kind().starts_with("permission."), "{error}");
    assert!(harness.calls.all().is_empty());
}

#[test]
fn attaching_names_the_server_that_is_down() {
    let servers = json!({ "agents": [{ "name": "north", "endpoint": "tcp://127.0.0.1:1" }] });
    let error = attach_described(&servers, Harness::new(ALL), Duration::ZERO).unwrap_err();
    assert!(error.to_string().contains("north does not respond"), "{error}");
}

#[test]
fn the_nemesis_draws_only_faults_that_it_can_heal() {
    let harness = Harness::new(&["kill", "suspend", "resume"]);
    let code = r#"
        assert::throws(|| nemesis::run([#{ fault: "kill", server: "dbserver1" }]), "cluster.not_ours");
        nemesis::run([#{ fault: "suspend", server: "dbserver1" }]);
        nemesis::schedule(#{ count: 50 }).all(|step| step.fault == "suspend")
    "#;

    assert_eq!(eval_json(&harness.host(), code), json!(true));
    assert_eq!(harness.calls.all(), ["suspend dbserver1", "resume dbserver1"]);
}

#[test]
fn what_the_harness_does_by_itself_is_observed() {
    let harness = Harness::new(ALL);
    let host = harness.host();
    let observe = || {
        eval_json(
            &host,
            "[cluster::current().find(`dbserver1`).state(), cluster::current().check_alive().map(|dead| dead.server)]",
        )
    };

    for _ in 0..2 {
        host.eval("cluster::current().find(`dbserver1`).kill()").unwrap();
        assert_eq!(observe(), json!(["stopped", []]));
        harness.servers.restart("dbserver1").unwrap();
    }
    assert_eq!(observe(), json!(["running", []]));

    harness.servers.kill("dbserver1").unwrap();
    assert_eq!(observe(), json!(["stopped", ["dbserver1"]]));
}

#[test]
fn what_servers_do_not_tell_is_unknown() {
    let harness = Harness::new(ALL);
    let host = harness.host();
    let facts = "let can = cluster::current().capabilities();
        [can.real_servers, can.supervision, cluster::current().find(`agent1`).status().arguments]";
    assert_eq!(eval_json(&host, facts), json!([false, true, null]));

    harness.servers.shutdown().unwrap();
    assert_eq!(eval_json(&host, facts), json!([null, null, null]));
    for (code, kind) in [
        ("servers::rolling_restart(#{ upgrade: true })", "cluster.not_ours"),
        ("cluster::current().find(`agent1`).log_tail(1)", "cluster.no_log"),
    ] {
        assert_eq!(host.eval(code).unwrap_err().kind(), kind);
    }
}

/// Like a process supervisor, starts each server again that has ended.
struct RestartingOwner(Cluster);

impl ServerControl for RestartingOwner {
    fn supports(&self, action: &Action) -> bool {
        matches!(action, Action::Kill(_) | Action::Restart(_))
    }

    fn act(&self, server: &str, action: &Action) -> Result<(), Box<dyn Error + Send + Sync>> {
        let cluster = self.0.clone();
        let server = cluster.find(server)?;
        cluster.kill(&server.name)?;

        // After a crash, it is too slow to prevent the failover.
        let is_crash = *action == Action::KILL;
        agencysh_os::detached::spawn_detached("owner", move || {
            agencysh_test_support::wait::wait_until("the failover", || {
                !is_crash
                    || cluster
                        .agency()
                        .unwrap()
                        .tree()
                        .unwrap()
                        .shards()
                        .all(|shard| shard.leader() != server.id.as_deref())
            });
            cluster.restart(&server.name).unwrap();
        })?;
        Ok(())
    }
}

#[test]
fn a_failover_and_a_rolling_restart_pass_if_the_owner_restarts_servers_by_itself() {
    let servers = launch_cluster(LaunchOptions::embedded(1, 3, 1)).unwrap();
    let urls: Vec<_> = servers
        .servers()
        .unwrap()
        .into_iter()
        .map(|server| server.url)
        .collect();
    let description = json!({ "agents": urls[..1], "dbservers": urls[1..4], "coordinators": urls[4..] });
    let cluster = attach_described(&description, RestartingOwner(servers), TIMEOUT).unwrap();

    let code = r#"
        let shard = db::create("orders", #{ replicationFactor: 2 }).shards()[0];
        let leader = shard.leader();
        leader.kill();
        shard.wait_for_failover(leader);
        servers::rolling_restart().len()
    "#;
    assert_eq!(
        eval_json(&Host::builder().target(cluster).build().unwrap(), code),
        json!(5)
    );
}

#[test]
fn an_action_without_effect_fails() {
    std::thread::scope(|scope| {
        for action in Action::BASIC.into_iter().filter(|action| *action != Action::Resume) {
            scope.spawn(move || {
                let supported = if action.name() == "restart" { &["restart"] } else { ALL };
                let harness = Harness {
                    ignores: action.name(),
                    ..Harness::new(supported)
                };
                let error = harness.attach().act("dbserver1", &action).unwrap_err();
                assert!(error.source().unwrap().to_string().contains("still serves"), "{error}");
            });
        }
    });
}

#[test]
fn an_owner_may_restart_a_killed_server_at_once() {
    struct Supervisor(Cluster);
    impl ServerControl for Supervisor {
        fn supports(&self, _action: &Action) -> bool {
            true
        }

        fn act(&self, server: &str, _action: &Action) -> Result<(), Box<dyn Error + Send + Sync>> {
            Ok(self.0.restart(server)?)
        }
    }

    // As in a container, the new server has the same pid.
    let own = launch_cluster(LaunchOptions::embedded(1, 0, 0)).unwrap();
    let servers = json!({ "agents": [own.find("agent1").unwrap().url] });
    let cluster = attach_described(&servers, Supervisor(own), TIMEOUT).unwrap();
    Cluster::from(cluster).kill("agent1").unwrap();
}

#[test]
fn dropping_a_host_stops_its_servers_whatever_its_scripts_hold() {
    for cluster in [
        "cluster::current()",
        "cluster::launch(#{ backend: `embedded`, agents: 1 })",
    ] {
        let builder = Host::builder().permissions(Permissions::all());
        let host = builder.target(LaunchOptions::embedded(1, 0, 0)).build().unwrap();
        let code = format!("let server = {cluster}.leader(); let again; again = || [server, again]; {{ server }}");
        let server = host.eval(&code).unwrap().value;
        let cluster = agencysh::unstable::handle::cluster_of(&server).unwrap();

        assert!(!cluster.backend().is_shut_down());
        drop(host);
        assert!(cluster.backend().is_shut_down());
    }
}

#[test]
fn our_own_actions_hide_no_crash() {
    let harness = Harness::new(ALL);
    let cluster = harness.attach();
    let watch = ServerWatch::start(&cluster);

    // Each scenario is one test, with the number of losses that it has to report.
    for (steps, losses) in [
        ("crash restart", 1),
        ("hang resume", 1),
        ("hang kill restart", 1),
        ("kill restart crash restart", 1),
        ("kill restart suspend resume", 0),
        ("announce crash restart", 0),
        ("announce crash restart crash restart", 1),
        ("announce crash restart announce crash restart", 0),
        ("suspend crash restart", 1),
        ("kill revive crash restart", 1),
        ("suspend", 0),
        ("kill", 0),
        ("restart crash", 1),
        ("restart", 0),
    ] {
        for step in steps.split(' ') {
            match step {
                "announce" => cluster.expect_down("coordinator1").unwrap(),
                "crash" => harness.servers.kill("coordinator1").unwrap(),
                "revive" => {
                    harness.servers.restart("coordinator1").unwrap();
                    assert_eq!(state(&cluster, "coordinator1"), State::Running);
                }
                "hang" => harness.servers.suspend("coordinator1").unwrap(),
                _ => {
                    let action = Action::BASIC.into_iter().find(|action| action.name() == step);
                    cluster.act("coordinator1", &action.unwrap()).unwrap();
                }
            }
        }
        assert_eq!(watch.end_test().len(), losses, "{steps}");
    }
}

#[test]
fn the_last_list_applies_only_while_the_agency_is_down() {
    let mut harness = Harness::new(ALL);
    harness.servers = launch_cluster(LaunchOptions::embedded(3, 1, 0)).unwrap();
    let own = &harness.servers;
    let listed = json!({ "agents": own.agent_urls().unwrap() });
    let cluster = Cluster::from(attach_described(&listed, harness.clone(), TIMEOUT).unwrap());
    let without_harness = Cluster::discover(own.agency().unwrap(), None).unwrap();
    let fails = |cluster: &Cluster| {
        let limited = cluster.control().independent_after(Duration::from_secs(5));
        cluster.with_control(limited).servers().is_err()
    };
    own.add_dbserver().unwrap();

    // These agents respond, but do not tell of the new server.
    own.partition(&[["agent1"], ["agent2"], ["agent3"]]).unwrap();
    agencysh_test_support::wait::wait_until("the end of the leadership", || {
        let health = own.agency().unwrap().health().unwrap();
        health.agents.iter().all(|agent| agent.leader_id.is_none())
    });
    assert!(fails(&cluster));
    assert_eq!(cluster.servers_with(agencysh::Role::Agent).unwrap().len(), 3);

    own.heal().unwrap();
    own.kill("agent1").unwrap();
    assert_eq!(cluster.servers().unwrap().len(), 5);
    assert_eq!(without_harness.servers().unwrap().len(), 5);

    // Two seconds of silence may be a slow link, unless we have caused them.
    let list_quickly = || {
        cluster
            .control()
            .with_timeout(Duration::from_secs(2), || cluster.servers())
    };
    own.suspend("agent2").unwrap();
    own.suspend("agent3").unwrap();
    assert!(list_quickly().is_err());
    assert_eq!(cluster.servers().unwrap().len(), 5);
    own.resume("agent2").unwrap();
    cluster.suspend("agent2").unwrap();
    assert_eq!(list_quickly().unwrap().len(), 5);

    own.kill("agent2").unwrap();
    own.kill("agent3").unwrap();
    assert_eq!(cluster.servers().unwrap().len(), 5);
    assert!(fails(&without_harness));
}

#[test]
fn whoever_attaches_twice_has_two_records() {
    let harness = Harness::new(ALL);
    let clusters = [harness.attach(), harness.attach()];
    let watches = clusters.each_ref().map(ServerWatch::start);

    clusters[0].kill("dbserver1").unwrap();
    assert_eq!(watches.map(|watch| watch.end_test().len()), [0, 1]);
}

#[test]
fn a_loss_between_two_tests_is_reported_once() {
    let harness = Harness::new(ALL);
    let cluster = harness.attach();
    let losses_of_a_test = || ServerWatch::start(&cluster).end_test().len();

    // `attach` has seen the server running.
    harness.servers.kill("dbserver1").unwrap();
    assert_eq!([losses_of_a_test(), losses_of_a_test()], [1, 0]);

    harness.servers.kill("coordinator1").unwrap();
    cluster.restart("dbserver1").unwrap();
    cluster.restart("coordinator1").unwrap();
    assert_eq!([losses_of_a_test(), losses_of_a_test()], [1, 0]);
}

#[test]
fn a_pause_excuses_only_the_losses_during_it() {
    let harness = Harness::new(ALL);
    let cluster = harness.attach();
    harness.servers.kill("coordinator1").unwrap();

    let pause = ServerWatch::pause(&cluster);
    // Another watch does not end the pause, and an announcement does not outlast it.
    let watch = ServerWatch::start(&cluster);
    cluster.expect_down("agent1").unwrap();
    harness.servers.kill("dbserver1").unwrap();
    drop(pause);

    let lost = watch.lost_servers();
    assert!(
        matches!(&lost[..], [only] if only.starts_with("coordinator1")),
        "{lost:?}"
    );

    harness.servers.kill("agent1").unwrap();
    assert_eq!(watch.lost_servers().len(), 1);
}

#[test]
fn neither_a_restart_nor_an_announcement_before_the_first_test_hides_a_crash() {
    let harness = Harness::new(ALL);
    let cluster = harness.attach();
    harness.servers.kill("dbserver1").unwrap();
    harness.servers.kill("coordinator1").unwrap();

    cluster.restart("dbserver1").unwrap();
    cluster.expect_down("coordinator1").unwrap();
    assert_eq!(ServerWatch::start(&cluster).end_test().len(), 2);
}

#[test]
fn a_server_that_joins_during_a_test_is_watched_once_it_was_seen() {
    let harness = Harness::new(ALL);
    let cluster = harness.attach();
    let watch = ServerWatch::start(&cluster);

    harness.servers.add_dbserver().unwrap();
    assert_eq!(state(&cluster, "dbserver2"), State::Running);
    harness.servers.kill("dbserver2").unwrap();
    assert_eq!(watch.end_test().len(), 1);
}

#[test]
fn an_announced_stop_holds_for_all_watches_of_a_test_and_ends_with_it() {
    let harness = Harness::new(ALL);
    let cluster = harness.attach();
    let watches = [&cluster, &cluster.borrowed()].map(ServerWatch::start);
    cluster.expect_down("dbserver1").unwrap();
    cluster.expect_down("coordinator1").unwrap();
    harness.servers.kill("dbserver1").unwrap();
    for watch in &watches {
        assert_eq!(watch.end_test(), Vec::<String>::new());
    }

    harness.servers.kill("coordinator1").unwrap();
    let lost = watches[0].end_test();
    assert!(
        matches!(&lost[..], [only] if only.starts_with("coordinator1")),
        "{lost:?}"
    );
}

#[test]
fn an_agency_is_no_longer_standalone_once_it_gets_a_heartbeat() {
    let own = launch_cluster(LaunchOptions::embedded(1, 0, 0)).unwrap();
    let agency = own.agency().unwrap();
    agency.set("Plan/DBServers/PRMR-x", json!("none")).unwrap();
    let cluster = Cluster::discover(agency.clone(), None).unwrap();
    let own_servers = || cluster.without_foreign(cluster.servers().unwrap()).unwrap().len();
    assert_eq!(own_servers(), 1);

    let builder = Host::builder().target(agencysh::RunningServers::new(agency.endpoints()).unwrap());
    let heartbeat = r#"agency::current().transient([[#{ "Sync/ServerStates/PRMR-x/status": "SERVING" }]])"#;
    builder.build().unwrap().eval(heartbeat).unwrap();
    assert_eq!(own_servers(), 2);
}

#[test]
fn a_read_only_handle_changes_nothing_on_attached_servers() {
    let harness = Harness::new(ALL);
    let writable = harness.attach();
    let cluster = writable.clone().with_read_only(true);
    let cluster = cluster.with_control(cluster.control().independent());
    let send = |request| cluster.send("dbserver1", request);

    let disguised = Request::new("GET", "/_admin/debug/failat/a").header("X-HTTP-Method", "PUT");
    let tool = ToolCall {
        tool: "arangorestore".to_owned(),
        ..ToolCall::default()
    };
    for error in [
        cluster.kill("dbserver1").unwrap_err().to_string(),
        cluster.restart("agent1").unwrap_err().to_string(),
        cluster.shutdown().unwrap_err().to_string(),
        cluster.start_tool(&tool).unwrap_err().to_string(),
        cluster.agency().unwrap().set("a", json!(1)).unwrap_err().to_string(),
        send(Request::new("PUT", "/_admin/debug/failat/a"))
            .unwrap_err()
            .to_string(),
        send(disguised).unwrap_err().to_string(),
    ] {
        assert!(error.contains("read-only"), "{error}");
    }
    assert!(!cluster.capabilities().control);
    assert_eq!(send(Request::new("GET", "/_api/version")).unwrap().status, 200);

    // The restriction belongs to the handle, and spares the servers that this process has started.
    writable.kill("dbserver1").unwrap();
    let own = harness.servers.clone().with_read_only(true);
    own.restart("dbserver1").unwrap();
}
