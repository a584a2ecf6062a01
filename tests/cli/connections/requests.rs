//! Crosses the functions that send a request of the script's choice with servers that record what they get.
//!
//! The other operations of the manager use the same clients. `tests/script/restrictions.rs` checks the permissions of
//! each function, and `networks` the servers at learnt addresses.

use std::collections::BTreeSet;

use agencysh_test_support::relay::address_of;

use crate::server::{MockResponse, MockServer, ReceivedRequest, json, redirect, respond};
use crate::support::{Folder, agencysh, agencysh_in, assert_exit, assert_prints, embedded, output_of, program};

/// Calls that go to `url`, with `path` where they take one. Those without `url` go to the current server.
const CALLS: &[&str] = &[
    "http::get(url + path)",
    "http::head(url + path)",
    "http::delete(url + path)",
    "http::post(url + path, ``)",
    "http::put(url + path, ``)",
    "http::patch(url + path, ``)",
    "http::request(`PUT`, url + path)",
    "http::request(`PUT`, url + path, #{ arangosh_defaults: true })",
    "http::get(url + path, #{ headers: overriding })",
    "http::download(url + path, `file`, #{ overwrite: true })",
    "net::can_connect(url)",
    "agency::connect(#{ endpoints: url, timeout: 0.2 }).set(`x`, 1)",
    "agency::connect(#{ endpoints: url, timeout: 0.2 }).request(`PUT`, path)",
    "agency::current().request(`PUT`, path, #{ agent: url, timeout: 0.2 })",
    "agency::current().request(`GET`, path, #{ agent: url, timeout: 0.2, headers: overriding })",
    "cluster::adopt(#{ agents: [url] }).find(`agent1`).request(`PUT`, path)",
    "arango::reconnect(url, #{ force: true, warn: false })",
    "arango::get(path)",
    "arango::get(path, #{ headers: overriding })",
    "arango::response(`GET`, path, (), #{ headers: overriding })",
    "arango::response(`HEAD`, path)",
    "arango::options(path, ())",
    "arango::response(`OPTIONS`, path, ())",
    "arango::delete(path)",
    "arango::response(`DELETE`, path)",
    "arango::post(path, #{})",
    "arango::response(`POST`, `http://service/_api/query`, #{})",
    "arango::put(path, #{})",
    "arango::response(`PUT`, path, #{})",
    "arango::patch(path, #{})",
    "arango::response(`PATCH`, path, #{})",
    "arango::request(`PUT`, path, ())",
    "arango::request_raw(`PUT`, path, ())",
    "arango::request_to(arango::origin(), `PUT`, path, ())",
    "arango::send_file(path, `upload`)",
    "arango::is_connected()",
    "arango::mode()",
    "arango::role()",
    "arango::version()",
    "db::create(`orders`)",
    "writer::start(`_system`, `orders`).stop()",
];

/// The functions of `http`, `arango` and `net` that connect to no server.
const LOCAL: &str = "database drop_handle drop_other_handles endpoint endpoint_to_url find_free_port handle \
    ip_version is_compressed percent_encode port_free protocol set_compress set_database \
    set_force_json set_timeout timeout udp_port_free use_handle user";

fn recorder() -> MockServer {
    MockServer::start(|_| json(200, r#"{"name": "orders", "id": "7", "type": 2}"#))
}

/// Makes all calls for `server`, in a run that has the secret of `target`. Returns what `server` has received.
fn call_all(target: &MockServer, server: &MockServer, options: &[&str]) -> Vec<ReceivedRequest> {
    let folder = Folder::new();
    folder.file("upload", "{}");
    folder.file("secret", "the secret of the target");
    let mut script = format!(
        r#"let url = `{}`; let path = "/orders/1"; let overriding = #{{ "x-http-method": "DELETE" }};"#,
        server.url
    );
    for call in CALLS {
        // A call may fail, but not because it is misspelt.
        script += &format!(
            "try {{ let _result = {call}; }}
             catch (e) {{ if e.kind.split(`.`)[0] in [`script`, `argument`] {{ throw; }} }}"
        );
    }

    let has_user = options.contains(&"--username=ann");
    let credentials = if has_user {
        "--password-file=secret"
    } else {
        "--jwt-secret-file=secret"
    };
    let common = ["--endpoint", &target.url, credentials, "eval", &script];
    assert_prints(&agencysh_in(&folder, &[options, &common].concat()), "");
    server.requests()
}

#[test]
fn the_calls_include_every_function_that_connects() {
    let called = BTreeSet::from_iter(CALLS.iter().map(|call| call.split('(').next().unwrap()));
    for name in include_str!("../../../docs/reference/names.md").lines() {
        if let Some(("http" | "arango" | "net", function)) = name.split_once("::") {
            assert!(
                called.contains(name) || LOCAL.split(' ').any(|local| local == function),
                "{name}"
            );
        }
    }
}

#[test]
fn a_read_only_run_changes_nothing() {
    let changes = |options| {
        let target = recorder();
        let mut requests = call_all(&target, &target, options);
        requests.retain(|request| {
            !["GET", "HEAD", "OPTIONS"].contains(&&*request.method) || request.header("x-http-method").is_some()
        });
        Vec::from_iter(requests.into_iter().map(|request| request.target))
    };
    assert!(changes(&[]).len() >= 20);
    assert_eq!(changes(&["--read-only"]), [""; 0]);
}

#[test]
fn a_stranger_gets_no_credentials() {
    // A JWT begins with the first text, and Basic authentication for `ann` with the second.
    let has_credentials = |request: &ReceivedRequest| {
        let text = format!("{:?} {}", request.header("authorization"), request.body);
        ["eyJ", "YW5u", "secret of the target"]
            .iter()
            .any(|part| text.contains(part))
    };
    for options in [&[][..], &["--username=ann"]] {
        let target = recorder();
        let requests = call_all(&target, &recorder(), options);
        assert!(requests.len() >= 30 && target.requests().iter().any(has_credentials));
        for request in requests {
            assert!(!has_credentials(&request), "{options:?} {request:?}");
        }
    }
}

#[test]
fn nothing_goes_around_the_route_of_the_run() {
    let [target, other] = [recorder(), recorder()];
    let gate = MockServer::start(|_| json(403, "{}"));
    for route in [
        format!("--proxy={}", gate.url),
        format!("--connect-to=::{}", address_of(&gate.url)),
    ] {
        for server in [&target, &other] {
            let earlier = gate.requests().len();
            assert!(call_all(&target, server, &[&route]).is_empty(), "{route}");
            assert!(gate.requests().len() >= earlier + 30, "{route}");
        }
    }
    let probe = format!("net::can_connect(`{}`)", other.url);
    assert_exit(&agencysh(&["--proxy", &gate.url, "eval", &probe]), 3, "refuses CONNECT");
}

#[test]
fn a_proxy_forwards_plain_requests_except_to_the_target_to_own_servers_and_for_a_direct_call() {
    let [proxy, hook] = [recorder(), recorder()];
    let url = proxy.url.replace("//", "//ann:sesame@");
    let script = format!(
        "http::get(`{0}/forwarded`); http::get(`{0}/direct`, #{{ direct: true }}); http::get(`/_api/version`);
         http::get(cluster::launch(#{{ backend: `embedded`, agents: 1 }}).leader().url);",
        hook.url
    );
    assert_prints(
        &agencysh(&["--proxy", &url, "--embedded=1", "eval", &format!("{script} ()")]),
        "",
    );

    let [forwarded] = &proxy.requests()[..] else {
        panic!("the proxy has got other requests")
    };
    assert_eq!(forwarded.target, format!("{}/forwarded", hook.url));
    assert_eq!(forwarded.header("proxy-authorization"), Some("Basic YW5uOnNlc2FtZQ=="));
    assert_eq!(hook.requests()[0].target, "/direct");

    agencysh(&["--proxy", &url, "--endpoint", &hook.url, "eval", "http::get(`/x`)"]);
    assert_eq!(proxy.requests()[1].method, "CONNECT");
}

#[test]
fn a_redirect_or_a_web_page_is_no_success() {
    let responses: [fn() -> MockResponse; 2] = [
        || redirect(308, "https://elsewhere.invalid/"),
        || respond(200, &[("content-type", "text/html")], "<p>Please sign in"),
    ];
    for response in responses {
        let gateway = MockServer::start(move |_| response());
        let server = format!("cluster::adopt(#{{ agents: [`{}`] }}).find(`agent1`)", gateway.url);
        let script = format!(
            "assert::throws(|| db::drop_database(`shop`), `arango.bad_response`);
             assert::throws(|| {server}.fail_at(`x`), `cluster.refused`);
             print(arango::is_connected())"
        );
        assert_prints(&agencysh(&["--endpoint", &gateway.url, "eval", &script]), "false\n");
    }
}

#[test]
fn db_uses_a_coordinator_in_place_of_an_agent_or_refuses() {
    let cluster = embedded(1, 1, 1);
    let agent = cluster.find("agent1").unwrap().url;
    let script = "db::create_database(`shop`); db::use_database(`shop`); db::create(`orders`).start_writer().stop();
        arango::set_database(`_system`); arango::role()";
    assert_prints(&agencysh(&["--endpoint", &agent, "eval", script]), "AGENT\n");

    let count = "db::collection(`orders`).name";
    assert_prints(
        &agencysh(&["--endpoint", &agent, "--database=shop", "eval", count]),
        "orders\n",
    );

    // Neither the coordinator of the run nor that of another cluster takes the place of that cluster's agent.
    let reconnected = format!("arango::reconnect(`{agent}`); db::collections()");
    for target in ["--endpoint=none", "--embedded=1,1,1"] {
        let result = agencysh(&[target, "eval", &reconnected]);
        assert_exit(&result, 1, "is not known to belong to the target of the run");
    }
    let own_agent = "arango::reconnect(`tcp://localhost:${cluster::current().leader().port}`); db::create(`a`).name";
    assert_prints(&agencysh(&["--embedded=1,1,1", "eval", own_agent]), "a\n");

    cluster.kill("coordinator1").unwrap();
    let result = agencysh(&["--endpoint", &agent, "eval", "db::collections()"]);
    assert_exit(&result, 1, "arango.no_coordinator");
}

#[test]
fn an_agent_is_asked_where_it_was_given_and_a_denied_one_is_not_down() {
    let cluster = embedded(3, 0, 0);
    let urls = cluster.agent_urls().unwrap();
    let relays = Vec::from_iter(urls[1..].iter().map(|url| agencysh_test_support::relay::Relay::to(url)));
    let run = |endpoints: &str, code| {
        output_of(
            program()
                .env("AGENCYSH_ENDPOINT", endpoints)
                .args(["--no-net", "eval", code]),
        )
    };

    let all = format!("{},http://{},http://{}", urls[0], relays[0].address, relays[1].address);
    let ask_each =
        "let a = agency::current(); a.leader(); for agent in a.agents() { a.config(agent.id); } a.health().healthy";
    assert_prints(&run(&all, ask_each), "true\n");
    for code in ["agency::current().health()", "cluster::current().wait_until_healthy()"] {
        assert!(
            run(&urls[0], code).stderr.contains("error[permission.network]"),
            "{code}"
        );
    }
}

#[test]
fn a_server_that_only_tells_its_version_has_not_started() {
    let server = MockServer::start(|request| json(if request.target.ends_with("/version") { 200 } else { 503 }, "{}"));
    let servers = serde_json::json!({ "single": server.url });
    let running = agencysh::RunningServers::new([&server.url]).unwrap();
    let error = agencysh::Cluster::attach(&servers, running, (), std::time::Duration::ZERO).unwrap_err();
    assert!(error.message().contains("does not serve requests yet"), "{error}");
}
