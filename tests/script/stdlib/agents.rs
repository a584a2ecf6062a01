//! Agency modules against mock agents in virtual time.

use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh::{LogLevel, LogRecord};
use agencysh_cluster::{Action, Backend, Capabilities, Cluster, ClusterError, Role, Server, ServerAccess, State};
use agencysh_control::RunControl;
use serde_json::{Value, json as value};

use crate::mock_network::{CLOSED_PORT, MockNetwork};
use crate::server::{MockResponse, json, redirect};

const IMPORTS: &str = r#"
    import "agency/state" as state;
    import "<stdlib>/arangosh/support/operations" as operations;
"#;

/// Runs a script. Returns its value and the log records.
fn run(network: &MockNetwork, code: &str) -> (Value, Vec<LogRecord>) {
    let records = Arc::new(Mutex::new(Vec::new()));
    let sink = Arc::clone(&records);
    let host = network
        .host()
        .log_sink(move |record| sink.lock().unwrap().push(record.clone()))
        .build()
        .unwrap();

    let outcome = host.eval(&format!("{IMPORTS}{code}"));
    let value = outcome.unwrap_or_else(|error| panic!("{error}")).to_json().unwrap();
    let records = records.lock().unwrap().clone();
    (value, records)
}

/// Spec: MD35
#[test]
fn each_redirect_is_logged_at_debug_level() {
    let network = MockNetwork::new();
    let leader = network.serve(|_| json(200, r#"[{"arango":{"x":1}}]"#));
    let leader_url = leader.url.clone();
    let follower = network.serve(move |request| redirect(307, &format!("{leader_url}{}", request.target)));
    let connect = format!("agency::connect(#{{ endpoints: {:?} }})", [&follower.url, &leader.url]);

    let (_, silent) = run(&network, &format!("{connect}.get(\"x\")"));
    assert!(silent.is_empty(), "{silent:?}");

    let (values, records) = run(
        &network,
        &format!("log::set_level(\"agencycomm=debug\"); let m = {connect}; [m.get(\"x\"), m.get(\"x\")]"),
    );
    assert_eq!(values, value!([1, 1]));
    assert_eq!(records.len(), 2, "the leader is remembered: {records:?}");
    assert_eq!(records[1].message, format!("the leader is {}", leader.url));
    assert_eq!(
        (records[0].level, records[0].topic.as_str()),
        (LogLevel::Debug, "agencycomm")
    );

    for part in [follower.url.as_str(), leader.url.as_str(), "/_api/agency/read"] {
        assert!(records[0].message.contains(part), "{}", records[0].message);
    }
}

/// Spec: MD41
#[test]
fn a_write_that_was_not_applied_is_an_error_even_with_status_200() {
    let network = MockNetwork::new();
    let agent = network.serve(|_| json(200, r#"{"results":[0]}"#));

    for action in [
        r#"operations::post(cluster.agency(), "write", [[#{ "/arango/x": 1 }]])"#,
        "state::update(#{ x: 1 }, #{ cluster: cluster })",
    ] {
        let script = format!(
            r#"let cluster = cluster::adopt(#{{ agents: ["{}"] }});
            assert::throws(|| {action}, "agency.not_applied").context.key"#,
            agent.url
        );
        let (key, _) = run(&network, &script);
        assert!(key.as_str().unwrap().ends_with('x'), "{action}: {key}");
    }
}

/// Spec: M38
#[test]
fn agency_mgr_inquires_after_a_lost_write_and_after_a_transact() {
    for (operation, expected) in [("write", value!({ "results": [7] })), ("transact", value!([7]))] {
        let network = MockNetwork::new();
        let agent = network.serve(|request| match request.target.as_str() {
            "/_api/agency/write" => MockResponse::Hang,
            "/_api/agency/transact" => json(200, "[7]"),
            "/_api/agency/inquire" => json(200, r#"{"results":[7],"inquired":true}"#),
            "/_api/agency/read" => json(200, r#"[{".agency":{"term":1}}]"#),
            _ => json(200, r#"{"term":1,"commitIndex":6}"#),
        });

        let script = format!(
            r#"operations::post(agency::connect(#{{ endpoints: "{}" }}), "{operation}", [[#{{ "/x": 1 }}]])"#,
            agent.url
        );
        assert_eq!(run(&network, &script).0, expected);
        let requests = agent.requests();
        assert!(requests.iter().any(|request| request.target == "/_api/agency/inquire"));
    }
}

/// Spec: MD85
#[test]
fn all_agents_get_a_new_delay_and_rejections_are_reported_together() {
    let network = MockNetwork::new();
    let agents = [403, 403, 200].map(|status| {
        network.serve(move |request| match request.method.as_str() {
            "PUT" => json(status, "{}"),
            _ => json(
                200,
                r#"{"configuration":{"supervision delay add follower job time":2}}"#,
            ),
        })
    });

    let script = format!(
        r#"let cluster = cluster::adopt(#{{ agents: {:?} }});
        let changes = #{{ supervision_delay_add_follower: 5 }};
        let error = assert::throws(|| cluster.configure_agents(changes), "cluster.not_configured");
        error.context.failures.len()"#,
        agents.each_ref().map(|agent| &agent.url)
    );
    assert_eq!(run(&network, &script).0, 2);
    assert!(agents[2].requests().iter().any(|request| request.method == "PUT"));
}

/// Spec: MD36
#[test]
fn an_unreachable_coordinator_is_skipped() {
    let network = MockNetwork::new();
    let server = network.serve(|request| json(200, if request.target == "/_api/version" { "7" } else { "[{}]" }));

    let url = &server.url;
    let script = format!(
        r#"import "<stdlib>/agency/support/requests" as requests;
        let cluster = cluster::adopt(#{{ agents: ["{url}"], coordinators: ["{CLOSED_PORT}", "{url}"] }});
        requests::to_coordinator(cluster, "GET", "/_api/version", #{{}})"#
    );
    assert_eq!(run(&network, &script).0, 7);
}

/// A deployment of one server, which any action starts.
struct SingleServer(Mutex<Server>);

impl Backend for SingleServer {
    fn capabilities(&self) -> Capabilities {
        Capabilities {
            control: true,
            ..Capabilities::default()
        }
    }

    fn is_single(&self) -> bool {
        true
    }

    fn access(&self) -> Result<ServerAccess, ClusterError> {
        Ok(ServerAccess::default())
    }

    fn servers(&self, _: &RunControl) -> Result<Vec<Server>, ClusterError> {
        Ok(vec![self.0.lock().unwrap().clone()])
    }

    fn act(&self, _: &str, _: &Action, _: &RunControl) -> Result<(), ClusterError> {
        self.0.lock().unwrap().state = State::Running;
        Ok(())
    }

    fn shutdown(&self, _: Duration, _: &RunControl) -> Result<(), ClusterError> {
        Ok(())
    }
}

#[test]
fn a_single_server_is_revived_and_serves_afterwards() {
    let network = MockNetwork::new();
    let requests = AtomicU32::new(0);
    let starting = network.serve(move |request| {
        let is_served = request.target.starts_with("/_api/version") || requests.fetch_add(1, Ordering::Relaxed) >= 3;
        json(if is_served { 200 } else { 503 }, "{}")
    });
    let mut server = Server::new("single1".to_owned(), Role::Single, starting.url);
    server.state = State::Stopped;
    let cluster = Cluster::new(Arc::new(SingleServer(server.into())), network.control());

    let host = network.host().target(cluster).build().unwrap();
    let status = host.eval_as::<u16>(r#"servers::revive_all()[0].request("GET", "/_api/collection").code"#);
    assert_eq!(status.unwrap(), 200);
}
