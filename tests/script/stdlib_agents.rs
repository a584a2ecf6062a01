//! Agency modules against mock agents in virtual time.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, OnceLock};

use agencysh::host::{LogLevel, LogRecord};
use serde_json::{Value, json as value};

use crate::mock_network::{CLOSED_PORT, MockNetwork, VirtualServer};
use crate::server::{MockResponse, ReceivedRequest, json, redirect};

const IMPORTS: &str = "import \"agency_agents\" as agents; import \"agency_manager\" as am; \
                       import \"assert\" as assert; import \"coordinator\" as coordinator; \
                       import \"health\" as health; import \"log_edits\" as log_edits; ";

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

#[test]
fn d35_each_redirect_is_logged_at_debug_level() {
    let network = MockNetwork::new();
    let leader = network.serve(|_| json(200, r#"[{"arango":{"x":1}}]"#));
    let leader_url = leader.url.clone();
    let follower = network.serve(move |request| redirect(307, &format!("{leader_url}{}", request.target)));
    let connect = format!("am::connect([\"{}\", \"{}\"])", follower.url, leader.url);

    let (_, silent) = run(&network, &format!("am::get_at({connect}, \"x\")"));
    assert!(silent.is_empty(), "{silent:?}");

    let (values, records) = run(
        &network,
        &format!("log::set_level(\"agency=debug\"); let m = {connect}; [am::get_at(m, \"x\"), am::get_at(m, \"x\")]"),
    );
    assert_eq!(values, value!([1, 1]));
    assert_eq!(records.len(), 1, "the leader is remembered: {records:?}");
    assert_eq!(
        (records[0].level, records[0].topic.as_str()),
        (LogLevel::Debug, "agency")
    );

    for part in [follower.url.as_str(), leader.url.as_str(), "/_api/agency/read"] {
        assert!(records[0].message.contains(part), "{}", records[0].message);
    }
}

#[test]
fn d41_a_write_that_was_not_applied_is_an_error_even_with_status_200() {
    let network = MockNetwork::new();
    let agent = network.serve(|_| json(200, r#"{"results":[0]}"#));

    for action in [
        "am::set_at(m, \"x\", 1)",
        "am::remove_at(m, \"x\")",
        "am::increment_at(m, \"x\")",
        "am::write(m, [[#{ x: 1 }]])",
        "am::post_op(m, \"write\", [[#{ \"/arango/x\": 1 }]])",
        "am::update(m, #{ x: 1 })",
        "am::try_update(m, #{ x: 1 })",
    ] {
        let script = format!(
            "let m = am::connect(\"{}\"); assert::throws(|| {action}, \"agency.not_applied\").context",
            agent.url
        );
        let (error, _) = run(&network, &script);
        assert!(error["key"].as_str().unwrap().contains('x'), "{action}: {error}");
        assert!(error["op"].is_string(), "{action}: {error}");
    }
}

#[test]
fn d36_an_unreachable_coordinator_is_skipped() {
    let network = MockNetwork::new();
    let coordinator = network.serve(|_| json(200, r#"{"result":5}"#));
    let (dead, url) = (CLOSED_PORT, &coordinator.url);

    let script = format!(
        "let c = cluster::adopt(#{{ agents: [\"{url}\"], coordinators: [\"{dead}\", \"{url}\"] }}); \
         let m = #{{ agency: am::connect(\"{url}\").agency, cluster: c }}; \
         coordinator::result_of(m, \"GET\", \"/_api/some\").result"
    );
    let (result, _) = run(&network, &script);
    assert_eq!(result, 5);
}

/// Starts three mock agents with the first as leader; `change` handles changes of the configuration.
fn agency(
    network: &MockNetwork,
    change: impl Fn(usize, &ReceivedRequest) -> MockResponse + Clone + Send + Sync + 'static,
) -> (Vec<VirtualServer>, String) {
    let pool = Arc::new(OnceLock::<Value>::new());
    let servers: Vec<VirtualServer> = (0..3)
        .map(|index| {
            let (pool, change) = (Arc::clone(&pool), change.clone());
            network.serve(move |request| {
                if request.method == "PUT" {
                    return change(index, request);
                }
                let config = value!({
                    "term": 1, "leaderId": "AGNT-0", "lastAcked": {},
                    "configuration": {
                        "id": format!("AGNT-{index}"), "pool": pool.get(),
                        "supervision delay add follower job time": 2,
                        "supervision delay failed follower job time": 3,
                    },
                });
                json(200, &config.to_string())
            })
        })
        .collect();

    let urls: Vec<&str> = servers.iter().map(|server| server.url.as_str()).collect();
    pool.set(value!({ "AGNT-0": urls[0], "AGNT-1": urls[1], "AGNT-2": urls[2] }))
        .unwrap();
    let manager = format!("am::connect({urls:?})");
    (servers, manager)
}

#[test]
fn d85_all_agents_get_a_new_delay_and_rejections_are_reported_together() {
    let network = MockNetwork::new();
    let (servers, manager) = agency(&network, |index, _| json(if index == 2 { 200 } else { 403 }, "{}"));

    let script = format!(
        "let e = assert::throws(|| agents::delay_failover({manager}, 5), \"agency.bad_request\"); \
         #{{ message: e.message, failures: e.context.failures, previous: e.context.previous }}"
    );
    let (error, _) = run(&network, &script);

    for server in &servers {
        assert!(server.requests().iter().any(|request| request.method == "PUT"));
    }

    let failures = error["failures"].as_object().unwrap();
    assert_eq!(failures.len(), 2);
    for server in &servers[..2] {
        assert!(error["message"].as_str().unwrap().contains(&server.url), "{error}");
        assert_eq!(failures[&server.url], "status 403");
    }

    let before = value!({ "delayAddFollower": 2, "delayFailedFollower": 3 });
    assert_eq!(error["previous"], value!({ servers[2].url.clone(): before }));
}

/// Starts a mock agent that rejects the first `conflicts` writes with status 412.
fn contended(network: &MockNetwork, tree: &'static str, conflicts: usize) -> (VirtualServer, Arc<AtomicUsize>) {
    let writes = Arc::new(AtomicUsize::new(0));
    let sink = Arc::clone(&writes);
    let server = network.serve(move |request| match request.target.as_str() {
        "/_api/agency/write" if sink.fetch_add(1, Ordering::SeqCst) < conflicts => json(412, r#"{"results":[0]}"#),
        "/_api/agency/write" => json(200, r#"{"results":[7]}"#),
        _ => json(200, tree),
    });
    (server, writes)
}

#[test]
fn d61_edits_back_off_on_conflicts_and_end() {
    let network = MockNetwork::new();
    let plan = r#"[{"arango":{
        "Plan":{"ReplicatedLogs":{"shop":{"7":{"id":7,"currentTerm":{"term":1}}}}},
        "Current":{"ServersKnown":{"PRMR-a":{"rebootId":1}}}}}]"#;

    for action in [
        "log_edits::update_plan_participants(m, \"shop\", 7, #{ A: #{} })",
        "log_edits::trigger_election(m, \"shop\", 7)",
        "health::bump_reboot_id(m, \"PRMR-a\")",
    ] {
        let (server, writes) = contended(&network, plan, 200);
        let script = format!(
            "let m = am::connect(\"{}\"); let begin = time::monotonic(); \
             let e = assert::throws(|| {action}, \"agency.cas_exhausted\"); \
             #{{ tries: e.context.tries, after: time::monotonic() - begin }}",
            server.url
        );
        let (error, _) = run(&network, &script);

        let writes = writes.load(Ordering::SeqCst);
        assert_eq!(error["tries"], writes, "{action}");

        // from 10 ms, doubled up to 2 s, with 20 % jitter: 30 s allow about 22 writes
        assert!((15..=35).contains(&writes), "{action}: {writes}");
        assert!(
            (30.0..32.4).contains(&error["after"].as_f64().unwrap()),
            "at most one delay more: {error}"
        );
    }
}
