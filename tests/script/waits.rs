//! Waits of scripts: statements M1 to M9, and M74 against unresponsive agents, all in virtual time (agency-manager.md).

use std::time::Duration;

use agencysh::Backoff;

use crate::mock_network::{MockNetwork, VirtualServer};
use crate::server::{MockResponse, json};

const IMPORTS: &str = r#"import "agency/agents" as agents; import "wait" as wait; "#;

fn run(code: &str) -> serde_json::Value {
    let host = MockNetwork::new().host().build().unwrap();
    host.eval(&format!("{IMPORTS}{code}"))
        .unwrap_or_else(|error| panic!("{error}"))
        .to_json()
        .unwrap()
}

/// Spec: M1, MD15
#[test]
fn pauses_grow_and_only_the_timeout_ends_a_wait() {
    let value = run("let times = []; let begin = time::monotonic();
         let check = || { times.push(time::monotonic() - begin); false };
         assert::throws(|| wait::poll(check, #{ timeout: 600 }), \"wait.timeout\");
         times");
    let times: Vec<f64> = serde_json::from_value(value).unwrap();
    let (last, earlier) = times.split_last().unwrap();

    assert_eq!(earlier[0], 0.0, "the first attempt is immediate");
    let pauses: Vec<f64> = earlier.windows(2).map(|pair| pair[1] - pair[0]).collect();
    for (retries, pause) in (0..).zip(&pauses) {
        let full = (0.01 * 2_f64.powi(retries)).min(0.5);
        assert!((full / 2.0..full + 0.002).contains(pause), "{retries}: {pause}");
    }
    assert!((600.0..600.11).contains(last), "{last}");
}

#[test]
fn the_policy_of_the_embedder_or_the_script_paces_waits_and_the_client() {
    let network = MockNetwork::new();
    let agent = network.serve(|_| json(503, r#"{"message":"No leader"}"#));
    let backoff = Backoff {
        initial: Duration::from_secs(1),
        max: Duration::from_secs(4),
        jitter: false,
        ..Backoff::default()
    };
    let host = network.host().backoff(backoff).build().unwrap();

    host.eval("wait::poll(|| false, #{ attempts: 5 })").unwrap_err();
    assert_eq!(network.elapsed().as_secs(), 1 + 2 + 4 + 4);

    let read = format!("agency::connect(#{{ endpoints: {:?} }}).get(`x`)", agent.url);
    host.eval(&format!("wait::set_backoff(#{{ initial: 7 }}); {read}"))
        .unwrap_err();
    assert_eq!(agent.requests().len(), 5, "one every 7 s, for 30 s");
}

#[test]
fn a_timeout_keeps_the_kind_of_its_cause_and_a_deadline_has_one_kind() {
    let network = MockNetwork::new();
    let server = network.serve(|_| MockResponse::Hang);
    let host = network.host().build().unwrap();

    for (action, cause) in [
        ("time::sleep(60)", "wait.timeout"),
        ("wait::poll(|| false)", "wait.timeout"),
        (
            "cluster::adopt(#{ agents: [url] }).servers()[0].request(`GET`, `/`)",
            "http.timeout",
        ),
        ("agency::connect(#{ endpoints: url }).get(`x`)", "agency.timeout"),
        (
            "cluster::adopt(#{ agents: [url] }).wait_until_healthy()",
            "agency.timeout",
        ),
    ] {
        for (call, kind) in [
            (format!("wait::retry(|| {action}, #{{ timeout: 2 }})"), cause),
            (format!("time::with_deadline(2, || {action})"), "deadline.script"),
        ] {
            let start = network.elapsed();
            let code = format!("let url = {:?}; assert::throws(|| {call}).kind", server.url);
            assert_eq!(host.eval(&code).unwrap().to_json().unwrap(), kind, "{call}");
            assert_eq!((network.elapsed() - start).as_secs(), 2, "{call}");
        }
    }
}

/// Spec: M8
#[test]
fn the_earliest_deadline_ends_a_wait() {
    let value = run("time::set_deadline(0.7); let begin = time::monotonic();
         try { wait::poll(|| \"not yet\", #{ timeout: 10, label: \"it\" }); }
         catch (e) {
             return #{ kind: e.kind, reason: e.context.reason, label: e.context.label, end: time::monotonic() - begin };
         }");
    assert_eq!(value["kind"], "deadline.script");
    assert_eq!(value["reason"], "not yet");
    assert_eq!(value["label"], "it");
    assert!((value["end"].as_f64().unwrap() - 0.7).abs() < 1e-6);
}

/// Spec: M8
#[test]
fn the_deadline_of_the_run_ends_a_wait() {
    let network = MockNetwork::new();
    let host = network.host().deadline(Duration::from_secs(50)).build().unwrap();
    let code = format!("{IMPORTS} try {{ wait::poll(|| false); }} catch (e) {{ }} 42");
    let error = host.eval(&code).unwrap_err();
    assert!(error.to_string().contains("deadline"), "{error}");
    assert_eq!(network.elapsed(), Duration::from_secs(50));
}

/// Spec: M9
#[test]
fn an_inner_deadline_ends_with_its_function_and_never_extends_the_outer_one() {
    let value = run("time::set_deadline(10);
         let inside = time::with_deadline(60, || time::deadline_remaining());
         let after = time::deadline_remaining();
         let kind = ();
         try { time::with_deadline(2, || { time::sleep(3); wait::poll(|| false) }); } catch (e) { kind = e.kind; }
         let deep = time::with_deadline(3, || time::with_deadline(5, || time::deadline_remaining()));
         #{ inside: inside, after: after, kind: kind, after_error: time::deadline_remaining(), deep: deep }");

    let seconds = |name: &str| value[name].as_f64().unwrap();
    assert!((seconds("inside") - 10.0).abs() < 1e-6);
    assert!((seconds("after") - 10.0).abs() < 1e-6);
    assert_eq!(value["kind"], "deadline.script");
    assert!((seconds("after_error") - 8.0).abs() < 1e-6, "{value}");
    assert!((seconds("deep") - 3.0).abs() < 1e-6);
}

/// Waits up to 10 s for these agents. Returns the error, or null.
fn readiness_error(network: &MockNetwork, servers: &[VirtualServer]) -> serde_json::Value {
    let urls: Vec<&str> = servers.iter().map(|server| server.url.as_str()).collect();
    let host = network.host().build().unwrap();
    let code = format!(
        "{IMPORTS} let cluster = cluster::adopt(#{{ agents: {urls:?} }}); \
         try {{ agents::wait_until_ready(#{{ cluster: cluster, timeout: 10 }}); }} \
         catch (error) {{ return #{{ kind: error.kind, message: error.message }}; }} ()"
    );
    host.eval(&code).unwrap().to_json().unwrap()
}

/// Starts an agent that has `leader` as its leader. With `acked`, it reports acknowledgements, as a leader does.
fn serve_config(network: &MockNetwork, id: &str, leader: &str, acked: bool) -> VirtualServer {
    let acks = if acked { r#""lastAcked":{},"# } else { "" };
    let config = format!(r#"{{"leaderId":"{leader}",{acks}"term":1,"configuration":{{"id":"{id}"}}}}"#);
    network.serve(move |request| json(200, if request.method == "POST" { "[{}]" } else { &config }))
}

/// Spec: M74
#[test]
fn agents_with_different_leaders_or_without_a_response_are_not_ready() {
    let network = MockNetwork::new();
    let agent = |id, leader, acked| serve_config(&network, id, leader, acked);

    let ready = [agent("A", "A", true), agent("B", "A", false), agent("C", "A", false)];
    assert_eq!(readiness_error(&network, &ready), serde_json::Value::Null);

    let cases = [
        vec![agent("A", "A", true), agent("B", "B", false), agent("C", "A", false)],
        vec![agent("A", "", false), agent("B", "", false), agent("C", "", false)],
        vec![agent("A", "A", true), agent("B", "A", true), agent("C", "A", false)],
        vec![agent("A", "B", true), agent("B", "B", false), agent("C", "B", false)],
        vec![
            agent("A", "A", true),
            agent("B", "A", false),
            network.serve(|_| MockResponse::Hang),
        ],
        vec![
            agent("A", "A", true),
            agent("B", "A", false),
            network.serve(|_| json(503, "{}")),
        ],
    ];

    let kinds = ["wait.timeout"; 4]
        .into_iter()
        .chain(["http.timeout", "agency.bad_response"]);
    for (case, kind) in cases.iter().zip(kinds) {
        let error = readiness_error(&network, case);
        assert_eq!(error["kind"], kind, "{error}");
    }
}
