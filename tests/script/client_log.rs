//! The log of the client.

use std::sync::{Arc, Mutex};
use std::thread;

use agencysh::{Host, HostBuilder, LaunchOptions, Permissions};

use crate::mock_network::MockNetwork;
use crate::server::{json, redirect};

/// Returns the result of `work` and the log, all of which has to be written on this thread.
fn logged<T>(builder: HostBuilder, level: &str, work: impl FnOnce(&Host) -> T) -> (T, String) {
    let lines = Arc::new(Mutex::new(Vec::new()));
    let sink = Arc::clone(&lines);
    let caller = thread::current().id();
    let builder = builder.log_sink(move |record| {
        assert_eq!(thread::current().id(), caller);
        sink.lock().unwrap().push(record.line());
    });

    let host = builder.permissions(Permissions::all()).log_level(level).unwrap();
    let result = work(&host.build().unwrap());
    (result, lines.lock().unwrap().join("\n"))
}

fn eval(script: &str) -> impl FnOnce(&Host) -> String {
    move |host| host.eval(script).unwrap().value.to_string()
}

#[test]
fn an_election_is_logged_without_changing_the_simulation() {
    let script = r#"
        let cluster = cluster::current();
        cluster.agency().set("Test/a", 1);
        cluster.leader().kill();
        let index = cluster.agency().set("Test/a", 2);
        cluster.find("dbserver1").request("GET", "/_admin/status");
        arango::get("/_api/collection");
        [index, time::now(), cluster.leader().id]
    "#;
    let builder = || Host::builder().target(LaunchOptions::simulated(3, 1, 1)).seed(1);

    let (expected, silence) = logged(builder(), "info", eval(script));
    let (result, log) = logged(builder(), "all=trace", eval(script));

    assert_eq!((result, silence.as_str()), (expected, ""));
    for part in [
        "{agencycomm} pausing for 0.",
        "{agencycomm} retrying POST /_api/agency/write",
        "{agencycomm} the leader has changed from http",
        "/_api/agency/write: http.unreachable after",
        "/_admin/status: status 200",
        "/_api/collection: sending 0 bytes",
    ] {
        assert!(log.contains(part), "'{part}' is not in\n{log}");
    }
}

#[test]
fn secrets_are_not_logged() {
    let network = MockNetwork::new();
    let target = network.serve(|_| json(503, r#"{"errorMessage": "SECRET"}"#));
    let location = format!("{}/b?token=SECRET", target.url.replace("//", "//root:SECRET@"));
    let first = network.serve(move |_| redirect(307, &location));
    let url = first.url.replace("//", "//root:SECRET@");
    let script = format!(
        r#"
        assert::throws(|| http::post("{url}/a?token=SECRET", "SECRET", #{{ headers: #{{ cookie: "SECRET" }} }}));
        let agency = agency::connect(#{{ endpoints: "{url}", jwt_token: "SECRET", timeout: 1 }});
        assert::throws(|| agency.get("SECRET"));
        assert::throws(|| wait::poll(|| "SECRET", #{{ attempts: 2 }}));
        assert::throws(|| agency.request("GET", "/_api/agency/config?token=SECRET"));
        "#
    );

    let (_, log) = logged(network.host(), "all=trace", eval(&script));

    assert!(
        log.contains(&format!("{}/a redirects to {}/b", first.url, target.url)),
        "{log}"
    );
    assert!(log.contains("retrying GET /_api/agency/config,"), "{log}");
    assert!(log.contains("{agencycomm} waiting for the condition"), "{log}");
    assert!(!log.contains("SECRET"), "{log}");
}

#[test]
fn requests_of_worker_threads_and_of_the_embedder_are_logged() {
    let builder = Host::builder().target(LaunchOptions::embedded(1, 0, 0));
    let (_, log) = logged(builder, "httpclient=debug", |host| {
        host.eval("agency::current().health()").unwrap();
        host.agency().unwrap().get("Plan/Version").unwrap()
    });

    assert!(log.contains("/_api/agency/config: status 200"), "{log}");
    assert!(log.lines().last().unwrap().contains("/_api/agency/read"), "{log}");
}
