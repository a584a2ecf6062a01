//! Modules for replicated logs and recovery with several hosts or mock servers.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicUsize, Ordering};

use agencysh::host::{Host, Permissions};
use agencysh::{Cluster, LaunchOptions};

use crate::mock_network::MockNetwork;
use crate::server::{MockResponse, MockServer, ReceivedRequest, json, respond};

fn host() -> Host {
    Host::builder().permissions(Permissions::all()).build().unwrap()
}

/// Runs a script with the modules and an agency manager `m` in scope.
fn run(host: &Host, manager: &str, code: &str) -> Result<rhai::Dynamic, String> {
    let imports = ["assert", "log_edits", "recovery", "replicated_log"]
        .map(|module| format!("import \"{module}\" as {module}; "))
        .concat();
    let script = format!("{imports} let m = {manager}; {code}");
    host.eval(&script)
        .map(|outcome| outcome.value)
        .map_err(|error| error.to_string())
}

fn connect_expression(endpoints: &[String]) -> String {
    format!("agency::connect(#{{ endpoints: {endpoints:?} }})")
}

/// Runs a script that returns an array of integers.
fn run_for_integers(manager: &str, code: &str) -> Vec<i64> {
    run(&host(), manager, code).unwrap().into_typed_array().unwrap()
}

/// Every host adds its own participants, one by one.
#[test]
fn m48_parallel_edits_of_a_plan_have_distinct_generations_and_lose_nothing() {
    const HOSTS: i64 = 6;
    const EDITS: i64 = 8;
    let agency = Cluster::launch(LaunchOptions::embedded(1, 0, 0)).unwrap();
    let manager = connect_expression(&agency.agent_urls().unwrap());
    let plan = "m.set(\"Plan/ReplicatedLogs/shop/7\", #{ id: 7 }); ()";
    drop(run(&host(), &manager, plan).unwrap());

    let generations: Vec<i64> = std::thread::scope(|scope| {
        let mut threads = Vec::new();
        for editor in 0..HOSTS {
            let manager = &manager;
            let code = format!(
                "let all = []; for n in 0..{EDITS} {{ let change = #{{}}; change[`PRMR-{editor}-${{n}}`] = #{{}}; \
                 all.push(log_edits::update_plan_participants(m, \"shop\", 7, change)); }} all"
            );
            threads.push(scope.spawn(move || run_for_integers(manager, &code)));
        }
        threads.into_iter().flat_map(|thread| thread.join().unwrap()).collect()
    });

    let distinct: BTreeSet<i64> = generations.iter().copied().collect();
    assert_eq!(distinct, (1..=HOSTS * EDITS).collect());

    let script = "let config = m.get(\"Plan/ReplicatedLogs/shop/7/participantsConfig\"); \
                [config.generation, config.participants.len()]";
    assert_eq!(run_for_integers(&manager, script), [HOSTS * EDITS, HOSTS * EDITS]);
}

#[test]
fn m50_a_log_is_read_with_one_request() {
    let tree = r#"[{"arango":{"Plan":{"ReplicatedLogs":{"shop":{"7":{"id":7}}}}}}]"#;
    let agent = MockServer::start(move |_| json(200, tree));
    let code = "replicated_log::read_log(m, \"shop\", 7)";

    let log = run(&host(), &connect_expression(std::slice::from_ref(&agent.url)), code).unwrap();
    let log = log.cast::<rhai::Map>();
    assert!(log["target"].is_unit() && log["current"].is_unit());
    assert_eq!(log["plan"].clone().cast::<rhai::Map>()["id"].as_int(), Ok(7));

    let requests = agent.requests();
    assert_eq!(requests.len(), 1, "{requests:?}");
    assert_eq!(requests[0].target, "/_api/agency/read");
}

const REMOVAL: &str = "/_admin/cluster/removeServer";

/// Runs a script in virtual time against a mock coordinator with these responses to removals. Returns the removal
/// requests and the result.
fn removal(
    handler: impl Fn(usize) -> MockResponse + Send + Sync + 'static,
    code: &str,
) -> (Vec<ReceivedRequest>, Result<rhai::Dynamic, String>) {
    let request_count = AtomicUsize::new(0);
    let network = MockNetwork::new();
    let coordinator = network.serve(move |request| match request.target.as_str() {
        REMOVAL => handler(request_count.fetch_add(1, Ordering::Relaxed)),
        _ => json(200, "{}"),
    });

    let url = &coordinator.url;
    let cluster = format!("cluster::adopt(#{{ agents: [\"{url}\"], coordinators: [\"{url}\"] }})");
    let manager = format!("#{{ agency: agency::connect(#{{ endpoints: [\"{url}\"] }}), cluster: {cluster} }}");

    let result = run(&network.host().build().unwrap(), &manager, code);
    let removals = coordinator
        .requests()
        .into_iter()
        .filter(|request| request.target == REMOVAL);
    (removals.collect(), result)
}

#[test]
fn m64_a_removal_is_complete_with_200_and_404() {
    for (status, expected) in [(200, "removed"), (404, "already_gone")] {
        let (requests, result) = removal(
            move |_| respond(status, &[], ""),
            "recovery::remove_server(m, \"PRMR-a\")",
        );
        assert_eq!(result.unwrap().into_string().unwrap(), expected);
        assert_eq!(requests.len(), 1);
        assert_eq!(
            (requests[0].method.as_str(), requests[0].body.as_str()),
            ("POST", "\"PRMR-a\"")
        );
    }
}

#[test]
fn m64_a_removal_is_retried_with_412_and_503() {
    let handler = |request_count| match request_count {
        0 => json(412, "{}"),
        1 => json(503, "{}"),
        _ => respond(200, &[], ""),
    };
    let (requests, result) = removal(handler, "recovery::remove_server(m, \"PRMR-a\")");
    assert_eq!(result.unwrap().into_string().unwrap(), "removed");
    assert_eq!(requests.len(), 3);
}

#[test]
fn m64_a_rejected_removal_ends_at_its_timeout() {
    let code = r#"
        let e = assert::throws(|| recovery::remove_server(m, "PRMR-a", #{ timeout: 20 }), "agency.precondition_failed");
        assert::equal([e.code, time::now()], [412, 20.0]);
        e.context.tries
    "#;
    let (requests, tries) = removal(|_| json(412, "{}"), code);

    assert!(requests.len() >= 3, "{}", requests.len());
    assert_eq!(tries.unwrap().as_int(), Ok(i64::try_from(requests.len()).unwrap()));
}

#[test]
fn m64_a_forbidden_removal_is_not_retried() {
    for (status, kind) in [
        (401, "agency.unauthorized"),
        (403, "agency.forbidden"),
        (400, "agency.bad_response"),
        (500, "recovery.removal_failed"),
    ] {
        let code = format!("assert::throws(|| recovery::remove_server(m, \"PRMR-a\"), \"{kind}\").code");
        let (requests, result) = removal(move |_| json(status, "{}"), &code);
        assert_eq!(result.unwrap().as_int(), Ok(i64::from(status)));
        assert_eq!(requests.len(), 1);
    }
}

#[test]
fn d91_a_removal_without_a_response_is_pending() {
    let code = r#"
        assert::throws(|| recovery::remove_server(m, "PRMR-a", #{ timeout: 20 }), "recovery.removal_pending");
        time::now()
    "#;
    let (requests, end) = removal(|_| MockResponse::Hang, code);

    assert_eq!((requests.len(), end.unwrap().as_float()), (1, Ok(20.0)));
}
