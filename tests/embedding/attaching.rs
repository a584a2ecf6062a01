//! `Cluster::attach` takes the servers and the credentials that a harness has.

use std::error::Error;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh::{
    Action, Cluster, Fault, Harness, Host, HostError, LaunchOptions, Permissions, Role, RunningServers, ServerControl,
};
use agencysh_test_support::server::{MockServer, respond};
use serde_json::{Value, json};

const SECRET: &str = "known-only-in-memory";

struct Owner(Cluster);

impl ServerControl for Owner {
    fn supports(&self, _action: &Action) -> bool {
        true
    }

    fn act(&self, server: &str, action: &Action) -> Result<(), Box<dyn Error + Send + Sync>> {
        self.0.act(server, action)?;
        Ok(())
    }
}

fn launch(options: Value) -> Cluster {
    Cluster::launch(LaunchOptions::from_json(&options).unwrap()).unwrap()
}

fn endpoints(cluster: &Cluster, role: Role) -> Vec<String> {
    let servers = cluster.servers().unwrap().into_iter();
    servers
        .filter(|server| server.role == role)
        .map(|server| server.endpoint)
        .collect()
}

/// Attaches as Python does, with the settings beside the lists.
pub(crate) fn attach_described(
    description: &Value,
    harness: impl ServerControl + 'static,
    timeout: Duration,
) -> Result<Cluster, HostError> {
    let (listed, servers) = agencysh::unstable::attach_arguments(description)?;
    Cluster::attach(&listed, servers, harness, timeout)
}

fn attach(own: &Cluster, servers: &Value, seconds: u64) -> Result<Cluster, HostError> {
    attach_described(servers, Owner(own.clone()), Duration::from_secs(seconds))
}

#[test]
fn a_single_server_runs_the_tests_of_a_harness_with_a_secret_or_a_token() {
    // The emulator has no single server. A coordinator has the same API for clients.
    let own = launch(
        json!({"agents": 1, "dbservers": 1, "coordinators": 1, "jwt_secret": SECRET,
        "program": env!("CARGO_BIN_EXE_agencysh"), "dump_agency_on_shutdown": false}),
    );
    let endpoint = &endpoints(&own, Role::Coordinator)[0];
    let token: String = Host::builder()
        .build()
        .unwrap()
        .eval_as(&format!("jwt::server_token(`{SECRET}`)"))
        .unwrap();

    let folder = tempfile::tempdir().unwrap();
    let test =
        format!("fn test_a() {{ db::databases(); assert(cluster::current().servers()[0].endpoint == `{endpoint}`); }}");
    std::fs::write(folder.path().join("a_test.rhai"), test).unwrap();

    for servers in [
        json!({"single": endpoint, "jwt_secret": SECRET}),
        json!({"single": endpoint, "jwt_token": token}),
    ] {
        let harness = Harness::new(folder.path()).cluster(attach(&own, &servers, 60).unwrap());
        let mut output = Vec::new();
        assert_eq!(harness.run([], &mut output), 0, "{}", String::from_utf8_lossy(&output));
    }

    for (servers, problem) in [
        (
            json!({"single": endpoint, "jwt_secret": "wrong"}),
            "rejects our credentials",
        ),
        (
            json!({"single": endpoint, "jwt_secret": SECRET, "jwt_token": token}),
            "cannot be used with",
        ),
        (
            json!({"single": endpoint, "agents": [endpoint]}),
            "without any other servers",
        ),
    ] {
        let error = attach(&own, &servers, 0).unwrap_err();
        assert!(error.message().contains(problem), "{error}");
    }
}

#[test]
fn servers_may_be_down_unless_they_have_never_started() {
    let own = launch(json!({"agents": 3, "dbservers": 2, "backend": "embedded"}));
    let mut servers = json!({"agents": endpoints(&own, Role::Agent), "dbservers": endpoints(&own, Role::DbServer)});
    own.act("dbserver2", &Action::KILL).unwrap();
    attach(&own, &servers, 120).unwrap();
    own.act("agent1", &Action::KILL).unwrap();

    let host = Host::builder()
        .target(attach(&own, &servers, 120).unwrap())
        .build()
        .unwrap();
    let script = r#"
        assert::equal(cluster::current().check_alive(), []);
        assert::equal(servers::revive_all().map(|server| server.name), ["agent1", "dbserver2"]);
    "#;
    host.eval(script).unwrap();

    servers["dbservers"][1] = "tcp://127.0.0.1:1".into();
    assert_eq!(attach(&own, &servers, 1).unwrap_err().kind(), "cluster.not_ready");
}

#[test]
fn any_way_into_a_cluster_gives_the_same_answers() {
    let folder = tempfile::tempdir().unwrap();
    let root = folder.path().join("cluster");
    let own = launch(
        json!({"agents": 1, "dbservers": 1, "coordinators": 1, "jwt_secret": SECRET, "root": root,
        "program": env!("CARGO_BIN_EXE_agencysh"), "dump_agency_on_shutdown": false}),
    );
    let [agents, coordinators] = [Role::Agent, Role::Coordinator].map(|role| endpoints(&own, role));
    let script = "
        let cluster = cluster::current();
        cluster.wait_until_healthy();
        let orders = db::create(`orders`);
        orders.shards()[0].wait_until_in_sync();
        orders.drop();
        assert(agents::wait_until_ready() == cluster.leader() && agency::current().health().healthy);
        assert(cluster.servers(`dbserver`).all(|server| server.health() == `GOOD`));
        cluster.servers().map(|server| server.name).join(` `)";
    let dump_script = "
        let archive = dump::agency(cluster::current(), #{ output: folder }).archive;
        dump::open(archive).tree().arango.Plan.DBServers.len()";
    let with_password = json!({"endpoints": coordinators, "username": "root", "password": ""});

    let with_files =
        |builder: agencysh::HostBuilder| builder.permissions(Permissions::none().files_below(folder.path()).unwrap());
    let mut builders = vec![with_files(agencysh::HostBuilder::from_json(&with_password).unwrap())];
    let with_secret = |endpoints: &[String]| RunningServers::new(endpoints).unwrap().jwt_secret(SECRET).unwrap();
    for servers in [
        with_secret(&agents),
        with_secret(&coordinators),
        RunningServers::from_topology(root.join("topology.json")).unwrap(),
    ] {
        let attached = Cluster::attach(&json!({}), servers.clone(), (), Duration::from_secs(60)).unwrap();
        builders.push(with_files(Host::builder()).target(attached));
        builders.push(Host::builder().target(servers).permissions(Permissions::all()));
    }
    for description in [
        json!({"agents": agents, "jwt_secret": SECRET}),
        json!({"coordinators": coordinators, "jwt_secret": SECRET, "timeout": 60}),
        json!({"agents": agents, "coordinators": coordinators, "username": "root"}),
        with_password,
    ] {
        builders.push(
            with_files(Host::builder()).target(attach_described(&description, (), Duration::from_secs(60)).unwrap()),
        );
    }
    let hosts: Vec<_> = builders.into_iter().map(|builder| builder.build().unwrap()).collect();
    for (way, host) in hosts.iter().enumerate() {
        let count = host.eval_as::<usize>("cluster::current().servers().len()").unwrap();
        assert_eq!(count, 3, "way {way}");
    }

    agencysh_cluster::Cluster::from(own.clone()).add_dbserver().unwrap();
    for (way, host) in hosts.iter().enumerate() {
        let names = host.eval_as::<String>(script).map_err(|error| error.report());
        assert_eq!(
            names.as_deref(),
            Ok("agent1 dbserver1 dbserver2 coordinator1"),
            "way {way}"
        );

        host.set_variable("folder", folder.path()).unwrap();
        let dumped = host.eval_as::<usize>(dump_script).map_err(|error| error.report());
        assert_eq!(dumped, Ok(2), "way {way}");
    }

    let controlled = attach(&own, &json!({"agents": agents, "jwt_secret": SECRET}), 60).unwrap();
    assert_eq!(
        controlled.act("dbserver1", &Action::Suspend).unwrap_err().kind(),
        "cluster.not_ours"
    );
}

#[test]
fn no_setting_is_lost() {
    let own = launch(json!({"agents": 1, "backend": "embedded"}));
    let agents = endpoints(&own, Role::Agent);
    let seconds = Duration::from_secs;
    let servers = RunningServers::new(&agents)
        .unwrap()
        .timeout(seconds(41))
        .connect_timeout(seconds(7))
        .insecure(true)
        .discovery(false)
        .jwt_token("a.b.c");

    let cluster = Cluster::attach(&json!({"agents": agents}), servers.clone(), (), seconds(60)).unwrap();
    let host = Host::builder().target(cluster).build().unwrap();
    let client = agencysh_client::AgencyClient::from(host.agency().unwrap());
    let options = client.options();
    assert_eq!((client.timeout(), options.connect_timeout), (seconds(41), seconds(7)));
    assert!(options.access.tls.insecure && options.discovery == false.into());
    assert!(client.auth().header().unwrap().is_some());

    let misplaced = json!({"agents": agents, "jwt_secret": SECRET});
    let error = Cluster::attach(&misplaced, servers, (), seconds(60)).unwrap_err();
    assert!(error.report().contains("unknown field `jwt_secret`"), "{error}");
}

#[test]
fn servers_are_listed_and_restarted_without_a_quorum() {
    let own = launch(json!({"agents": 1, "dbservers": 1, "backend": "embedded"}));
    let cluster = attach(&own, &json!({"agents": endpoints(&own, Role::Agent)}), 60).unwrap();

    cluster.act("agent1", &Action::KILL).unwrap();
    assert_eq!(cluster.servers().unwrap().len(), 2);
    cluster.act("agent1", &Action::Restart(Vec::new())).unwrap();
}

#[test]
fn a_user_can_restart_servers_that_have_no_users() {
    let own = launch(
        json!({"agents": 1, "dbservers": 1, "coordinators": 1, "jwt_secret": SECRET,
        "program": env!("CARGO_BIN_EXE_agencysh"), "dump_agency_on_shutdown": false}),
    );
    let [agents, dbservers, coordinators] =
        [Role::Agent, Role::DbServer, Role::Coordinator].map(|role| endpoints(&own, role));
    let servers = json!({"agents": agents, "dbservers": dbservers, "coordinators": coordinators, "username": "root"});
    let cluster = attach(&own, &servers, 60).unwrap();
    for name in ["dbserver1", "agent1"] {
        cluster.act(name, &Action::Restart(Vec::new())).unwrap();
    }
}

#[test]
fn servers_that_scripts_cannot_observe_are_watched() {
    let own = launch(
        json!({"agents": 1, "dbservers": 1, "coordinators": 1, "jwt_secret": SECRET,
        "program": env!("CARGO_BIN_EXE_agencysh"), "dump_agency_on_shutdown": false}),
    );
    let coordinators = endpoints(&own, Role::Coordinator);
    let attach = |servers| agencysh_cluster::Cluster::from(attach(&own, &servers, 60).unwrap());
    let clusters = [
        attach(json!({"coordinators": coordinators, "username": "root"})),
        attach(json!({"coordinators": coordinators, "jwt_secret": SECRET})).restrict_hosts(Some(Default::default())),
    ];
    agencysh_cluster::Cluster::from(own.clone()).add_dbserver().unwrap();

    // Any script could register this address.
    let stranger = MockServer::start(|_| respond(401, &[], ""));
    let agency = agencysh_cluster::Cluster::from(own.clone()).agency().unwrap();
    let entry = json!({"endpoint": stranger.url});
    agency.set("Current/ServersRegistered/CRDN-x", entry).unwrap();
    agency.set("Plan/Coordinators/CRDN-x", json!("none")).unwrap();
    agencysh_cluster::ServerWatch::start(&clusters[1]);
    assert_eq!(stranger.requests().len(), 1);
    assert_eq!(stranger.requests()[0].header("authorization"), None);

    let watches = clusters.map(|cluster| {
        let late = cluster.observe(cluster.find("dbserver2").unwrap()).unwrap();
        assert_eq!(late.state, agencysh::State::Unknown);
        agencysh_cluster::ServerWatch::start(&cluster)
    });
    own.act("dbserver2", &Action::KILL).unwrap();
    for watch in watches {
        assert_eq!(watch.end_test().len(), 1);
    }
}

#[test]
fn a_user_can_revive_all_servers() {
    let own = launch(
        json!({"agents": 1, "dbservers": 1, "coordinators": 1, "jwt_secret": SECRET,
        "program": env!("CARGO_BIN_EXE_agencysh"), "dump_agency_on_shutdown": false}),
    );
    let servers = json!({
        "agents": endpoints(&own, Role::Agent),
        "dbservers": endpoints(&own, Role::DbServer),
        "coordinators": endpoints(&own, Role::Coordinator),
        "username": "root",
    });
    let host = Host::builder()
        .target(attach(&own, &servers, 60).unwrap())
        .build()
        .unwrap();
    let code = "for server in cluster::current().servers() { server.kill(); } servers::revive_all().len()";
    assert_eq!(crate::eval_json(&host, code), json!(3));
}

#[test]
fn scripts_without_permissions_reach_the_leader_through_any_listed_agent() {
    let own = launch(json!({"agents": 3, "backend": "embedded"}));
    for agent in endpoints(&own, Role::Agent) {
        let cluster = attach(&own, &json!({"agents": [agent]}), 60).unwrap();
        let host = Host::builder().target(cluster).build().unwrap();
        for agency in ["agency::current()", "cluster::current().agency()"] {
            let code = format!("{agency}.set(`x`, 1); {agency}.leader(); {agency}.get(`x`)");
            assert_eq!(crate::eval_json(&host, &code), json!(1));
        }
    }
}

/// Partitions the servers that it has launched, and records its calls.
struct Network(Cluster, Arc<Mutex<Vec<String>>>);

impl ServerControl for Network {
    fn supports(&self, _action: &Action) -> bool {
        false
    }

    fn act(&self, _server: &str, _action: &Action) -> Result<(), Box<dyn Error + Send + Sync>> {
        unreachable!()
    }

    fn supports_partitions(&self) -> bool {
        true
    }

    fn partition(&self, groups: &[Vec<String>]) -> Result<(), Box<dyn Error + Send + Sync>> {
        self.1.lock().unwrap().push(json!(groups).to_string().replace('"', ""));
        Ok(self.0.inject(Fault::Partition(groups.to_vec()))?)
    }

    fn heal(&self) -> Result<(), Box<dyn Error + Send + Sync>> {
        self.1.lock().unwrap().push("heal".to_owned());
        Ok(self.0.inject(Fault::Heal)?)
    }
}

#[test]
fn a_harness_gets_complete_groups_and_heals_only_a_partition() {
    let own = launch(json!({"backend": "embedded", "agents": 3}));
    let calls = Arc::new(Mutex::new(Vec::new()));
    let servers = json!({"agents": endpoints(&own, Role::Agent)});
    let cluster = attach_described(&servers, Network(own.clone(), calls.clone()), Duration::from_secs(60)).unwrap();

    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("a_test.rhai");
    let test = r#"fn test_a() {
        test::skip_without("partitions");
        assert(!cluster::capabilities().faults);
        assert::throws(|| cluster::cut("agent1", "agent2"), "cluster.unsupported");
        cluster::heal();
        nemesis::run([#{ fault: "partition", server: "agent3" }]);
        cluster::partition([["agent1"]]);
        cluster::partition([["agent2"], []]);
        agency::set("x", 1);
    }"#;
    std::fs::write(&file, test).unwrap();
    let builder = Host::builder().target(cluster);
    let host = builder.clone().build().unwrap();
    host.tests(&[file], agencysh::TestOptions::default()).unwrap();

    let expected = "[[agent3],[agent1,agent2]] heal [[agent1],[agent2,agent3]] heal [[agent2],[agent1,agent3]] heal";
    assert_eq!(calls.lock().unwrap().join(" "), expected);

    let read_only = builder.permissions(Permissions::none().read_only()).build().unwrap();
    assert!(!read_only.eval_as::<bool>("cluster::capabilities().partitions").unwrap());
    read_only.eval("cluster::partition([[`agent1`]])").unwrap_err();
    assert_eq!(calls.lock().unwrap().len(), 6);
}

#[test]
fn only_a_harness_can_name_the_log_of_a_server() {
    let own = launch(json!({"backend": "embedded", "agents": 1}));
    let log = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&log, "first\nlast\n").unwrap();
    let servers = json!({"agents": [{"endpoint": endpoints(&own, Role::Agent)[0], "log_file": log.path()}]});

    let builder = Host::builder().target(attach(&own, &servers, 60).unwrap());
    let host = builder.clone().build().unwrap();
    assert_eq!(host.eval_as::<String>("cluster::leader().log_tail(1)").unwrap(), "last");
    let unsupported = host.eval("cluster::partition([[`agent1`]])").unwrap_err();
    assert_eq!(unsupported.kind(), "cluster.unsupported");

    let host = builder.permissions(Permissions::all()).build().unwrap();
    host.set_variable("listed", servers).unwrap();
    let adopted = host.eval("cluster::adopt(listed).servers()[0].log_tail(1)");
    assert_eq!(adopted.unwrap_err().kind(), "cluster.no_log");
}

#[test]
fn logs_are_searched_in_the_order_of_time() {
    let own = launch(json!({"backend": "embedded", "agents": 3}));
    let folder = tempfile::tempdir().unwrap();
    let logs: [&[u8]; 2] = [
        b"2026-01-01T10:00:01Z [7] INFO s1\r\n2026-01-01T10:00:04Z [7] INFO \xff\n  s1 continued",
        b"{\"time\":\"2026-01-01T10:00:02.5Z\",\"message\":\"s1\"}\n2026-01-01T10:00:03Z s2\n",
    ];
    let mut agents = Vec::new();
    for (number, endpoint) in endpoints(&own, Role::Agent).iter().enumerate() {
        let file = folder.path().join(number.to_string());
        logs.get(number).inspect(|log| std::fs::write(&file, log).unwrap());
        agents.push(json!({"endpoint": endpoint, "log_file": file}));
    }
    let cluster = attach(&own, &json!({"agents": agents}), 60).unwrap();
    let host = Host::builder().target(cluster).build().unwrap();
    let search = r#"let found = cluster::search_logs("s1\\b"); let first = found.lines[0].time;
        `${found.lines.map(|line| `${line.server} ${line.time - first}`).join(", ")}; ${found.unasked.join(" ")}`"#;

    // The third file does not exist, so its server is asked.
    let lines = "agent1 0.0, agent2 1.5, agent1 3.0; ";
    assert_eq!(host.eval_as::<String>(search).unwrap(), lines);
    let partial = r#"cluster::search_logs("s1").partial.join(" ")"#;
    assert_eq!(host.eval_as::<String>(partial).unwrap(), "agent3");
    own.act("agent3", &Action::KILL).unwrap();
    assert_eq!(host.eval_as::<String>(search).unwrap(), format!("{lines}agent3"));
}
