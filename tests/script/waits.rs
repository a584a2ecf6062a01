//! Waits of scripts: statements M1 to M9, and M74 against unresponsive agents, all in virtual time (agency-manager.md).

use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh::host::{Host, HostError};

use crate::mock_network::{MockNetwork, VirtualServer};
use crate::server::{MockResponse, json};

const IMPORTS: &str = "import \"wait\" as wait; import \"agency_agents\" as agents; \
                       import \"agency_manager\" as am; import \"health\" as health; ";

/// Returns a host whose sleeps take no time, and its log lines.
fn host() -> (Host, Arc<Mutex<Vec<String>>>) {
    let lines = Arc::new(Mutex::new(Vec::new()));
    let sink = Arc::clone(&lines);
    let host = MockNetwork::new()
        .host()
        .log_sink(move |record| sink.lock().unwrap().push(record.message.clone()))
        .build()
        .unwrap();
    (host, lines)
}

fn run(code: &str) -> serde_json::Value {
    let (host, _) = host();
    host.eval(&format!("{IMPORTS}{code}"))
        .unwrap_or_else(|error| panic!("{error}"))
        .to_json()
        .unwrap()
}

/// The times of the attempts, which a script has recorded in its member `times`.
fn attempt_times(value: &serde_json::Value) -> Vec<f64> {
    serde_json::from_value(value["times"].clone()).unwrap()
}

#[test]
fn m1_m2_retry_delays_follow_the_schedule_and_none_follows_the_last_attempt() {
    let value = run(
        "let times = []; let begin = time::monotonic();
         try { wait::wait_for(|| { times.push(time::monotonic() - begin); false }, #{ timeout: 1e6 }); }
         catch (e) { return #{ kind: e.kind, tries: e.context.tries, times: times, end: time::monotonic() - begin }; }",
    );
    assert_eq!(value["kind"], "wait.timeout");
    assert_eq!(value["tries"], 240);

    let times = attempt_times(&value);
    assert_eq!(times.len(), 240);
    assert_eq!(times[0], 0.0, "the first attempt is immediate");

    let delays: Vec<f64> = times.windows(2).map(|pair| pair[1] - pair[0]).collect();
    for (index, delay) in delays.iter().enumerate() {
        let expected = [0.1, 0.1, 0.2, 0.2, 0.2, 0.3].get(index).copied().unwrap_or(0.5);
        assert!((delay - expected).abs() < 1e-6, "delay {index} is {delay} s");
    }

    let end = value["end"].as_f64().unwrap();
    assert!((end - 117.6).abs() < 1e-6, "{end}");
    assert!((end - times[239]).abs() < 1e-9, "no delay follows the last attempt");
}

#[test]
fn d15_the_timeout_also_limits_a_wait_and_the_last_attempt_is_at_its_end() {
    let value = run("let tries = 0; let begin = time::monotonic();
         try { wait::wait_for(|| { tries += 1; false }, #{ timeout: 1.25 }); }
         catch (e) { return #{ kind: e.kind, tries: tries, end: time::monotonic() - begin }; }");
    assert_eq!(value["kind"], "wait.timeout");
    // at 0, 0.1, 0.2, 0.4, 0.6, 0.8, 1.1 and 1.25 s
    assert_eq!(value["tries"], 8);
    assert!((value["end"].as_f64().unwrap() - 1.25).abs() < 1e-6);
}

#[test]
fn m5_attempts_10_20_and_30_are_logged() {
    let (host, lines) = host();
    let code = "try { wait::wait_for(|| \"no luck\", #{ max_tries: 35, label: \"luck\" }); } catch (e) {}";
    host.eval(&format!("{IMPORTS}{code}")).unwrap();

    let lines = lines.lock().unwrap();
    assert_eq!(lines.len(), 3, "{lines:?}");
    for (line, tries) in lines.iter().zip([10, 20, 30]) {
        assert!(line.contains(&format!("after {tries} tries")), "{line}");
        assert!(line.contains("luck") && line.contains("no luck"), "{line}");
    }
}

#[test]
fn m8_the_earliest_deadline_ends_a_wait() {
    let value = run("time::set_deadline(0.7); let begin = time::monotonic();
         try { wait::wait_for(|| \"not yet\", #{ timeout: 10, label: \"it\" }); }
         catch (e) {
             return #{ kind: e.kind, reason: e.context.reason, label: e.context.label, end: time::monotonic() - begin };
         }");
    assert_eq!(value["kind"], "deadline.reached");
    assert_eq!(value["reason"], "not yet");
    assert_eq!(value["label"], "it");
    assert!((value["end"].as_f64().unwrap() - 0.7).abs() < 1e-6);
}

#[test]
fn m8_the_deadline_of_the_run_ends_a_wait() {
    let network = MockNetwork::new();
    let host = network.host().deadline(Duration::from_secs(50)).build().unwrap();
    let code = format!("{IMPORTS} try {{ wait::wait_for(|| false); }} catch (e) {{ }} 42");
    let error = host.eval(&code).unwrap_err();
    assert!(matches!(error, HostError::Script(_)), "{error}");
    assert!(error.to_string().contains("deadline"), "{error}");
    assert_eq!(network.elapsed(), Duration::from_secs(50));
}

#[test]
fn m9_an_inner_deadline_ends_with_its_function_and_never_extends_the_outer_one() {
    let value = run("time::set_deadline(10);
         let inside = wait::with_deadline(60, || wait::remaining());
         let after = wait::remaining();
         let kind = ();
         try { wait::with_deadline(2, || { time::sleep(3); wait::wait_for(|| false) }); } catch (e) { kind = e.kind; }
         let deep = wait::with_deadline(3, || wait::with_deadline(5, || wait::remaining()));
         #{ inside: inside, after: after, kind: kind, after_error: wait::remaining(), deep: deep }");

    let seconds = |name: &str| value[name].as_f64().unwrap();
    assert!((seconds("inside") - 10.0).abs() < 1e-6);
    assert!((seconds("after") - 10.0).abs() < 1e-6);
    assert_eq!(value["kind"], "deadline.reached");
    assert!((seconds("after_error") - 8.0).abs() < 1e-6, "{value}");
    assert!((seconds("deep") - 3.0).abs() < 1e-6);
}

#[test]
fn d24_retry_delays_increase_and_end_at_the_timeout() {
    let value = run("let times = []; let begin = time::monotonic();
         try {
             wait::retry(|| {
                 times.push(time::monotonic() - begin);
                 throw errors::of_kind(\"agency.no_leader\", \"nobody\")
             }, #{ timeout: 30 });
         }
         catch (e) { return #{ kind: e.kind, tries: e.context.tries, times: times }; }");
    assert_eq!(value["kind"], "agency.no_leader");

    let times = attempt_times(&value);
    assert_eq!(value["tries"], times.len());
    assert!(
        (times[1] - times[0]) <= 0.012 && (times[2] - times[1]) <= 0.024,
        "{times:?}"
    );

    let longest = times.windows(2).map(|pair| pair[1] - pair[0]).fold(0.0, f64::max);
    assert!((1.6..=2.4).contains(&longest), "{longest}");
    assert!(
        (times[times.len() - 1] - 30.0).abs() < 1e-6,
        "the last attempt is at the end"
    );
}

fn wait_ready(network: &MockNetwork, servers: &[VirtualServer], options: &str) -> serde_json::Value {
    let urls: Vec<&str> = servers.iter().map(|server| server.url.as_str()).collect();
    let host = network.host().build().unwrap();
    let code = format!(
        "{IMPORTS} let m = am::connect({}); \
         try {{ agents::wait_ready(m, {options}); return #{{ kind: () }}; }} \
         catch (e) {{ return #{{ kind: e.kind, context: e.context }}; }}",
        serde_json::to_string(&urls).unwrap(),
    );
    host.eval(&code).unwrap().to_json().unwrap()
}

#[test]
fn m74_unresponsive_agents_are_not_ready_after_the_timeout() {
    for size in [1, 3, 5] {
        let network = MockNetwork::new();
        let agents: Vec<_> = (0..size).map(|_| network.serve(|_| MockResponse::Hang)).collect();

        let outcome = wait_ready(&network, &agents, "#{ timeout: 30 }");
        assert_eq!(outcome["kind"], "agency.not_ready");

        // an attempt that begins just before the timeout gives each agent 50 ms
        let latest = 30.0 + 0.05 * size as f64;
        let elapsed = network.elapsed().as_secs_f64();
        assert!(
            (30.0 - 1e-6..latest + 1e-6).contains(&elapsed),
            "{size} agents: {elapsed} s"
        );

        let reported = outcome["context"]["agents"].as_array().unwrap();
        assert_eq!(reported.len(), size);
        for agent in reported {
            assert!(agent["error"].as_str().unwrap().contains("timeout"), "{outcome}");
        }
    }
}

/// Starts an agent that has `leader` as its leader. With `acked`, it reports acknowledgements, as a leader does.
fn serve_config(network: &MockNetwork, id: &str, leader: &str, acked: bool) -> VirtualServer {
    let acks = if acked { r#""lastAcked":{},"# } else { "" };
    let config = format!(r#"{{"leaderId":"{leader}",{acks}"term":1,"configuration":{{"id":"{id}"}}}}"#);
    network.serve(move |_| json(200, &config))
}

#[test]
fn m74_agents_with_different_leaders_or_invalid_responses_are_not_ready() {
    let network = MockNetwork::new();
    let agent = |id, leader, acked| serve_config(&network, id, leader, acked);

    let ready = [agent("A", "A", true), agent("B", "A", false), agent("C", "A", false)];
    assert_eq!(
        wait_ready(&network, &ready, "#{ timeout: 60 }")["kind"],
        serde_json::Value::Null
    );

    let cases = [
        vec![agent("A", "A", true), agent("B", "B", false), agent("C", "A", false)],
        vec![agent("A", "", false), agent("B", "", false), agent("C", "", false)],
        vec![agent("A", "A", true), agent("B", "A", true), agent("C", "A", false)],
        vec![agent("A", "B", true), agent("B", "B", false), agent("C", "B", false)],
        vec![
            agent("A", "A", true),
            agent("B", "A", false),
            network.serve(|_| json(200, "invalid")),
        ],
        vec![
            agent("A", "A", true),
            agent("B", "A", false),
            network.serve(|_| json(503, "{}")),
        ],
    ];

    for (index, case) in cases.iter().enumerate() {
        assert_eq!(
            wait_ready(&network, case, "#{ timeout: 10 }")["kind"],
            "agency.not_ready",
            "case {index}"
        );
    }
}
