//! The numbered statements about `http::`, tested with scripts.

mod downloads;
mod hanging;

use std::io::Write as _;
use std::time::{Duration, Instant};

use agencysh_control::RunControl;
use agencysh_natives::NativeContext;
use agencysh_test_support::engine::register;
use rhai::{Dynamic, Engine, Map, Scope};

use self::hanging::trickle;
use crate::mock_network::MockNetwork;
use crate::server::{MockResponse, MockServer, closed_port, json, redirect, respond};
use crate::tls::start_tls;
use crate::wait::{assert_eq_with_doubled_timeout, with_doubled_timeout};

/// Evaluates a script with `url` in scope. The error is the map that the script would catch.
fn run_within(control: RunControl, url: &str, script: &str) -> Result<Dynamic, Map> {
    let mut engine = Engine::new();
    register(&mut engine, NativeContext::builder().control(control));
    let mut scope = Scope::new();
    scope.push("url", url.to_owned());
    engine
        .eval_with_scope::<Dynamic>(&mut scope, script)
        .map_err(|error| match *error {
            rhai::EvalAltResult::ErrorRuntime(value, _) => value.cast::<Map>(),
            other => panic!("{other}"),
        })
}

fn run(url: &str, script: &str) -> Dynamic {
    run_within(RunControl::default(), url, script).unwrap()
}

fn eval_response(url: &str, script: &str) -> Map {
    run(url, script).cast::<Map>()
}

/// Runs a script that must fail, and returns the number and the name of its error.
fn raised(url: &str, script: &str) -> (i64, String) {
    let error = run_within(RunControl::default(), url, script).unwrap_err();
    (error["error_num"].as_int().unwrap_or(0), error["name"].to_string())
}

fn raised_kind(url: &str, script: &str) -> String {
    text(&run_within(RunControl::default(), url, script).unwrap_err(), "kind")
}

fn text(map: &Map, key: &str) -> String {
    map[key].to_string()
}

/// Checks that the request of `script` times out after `LIMIT` seconds, with `part` in the message.
#[track_caller]
fn assert_times_out(url: &str, script: &str, part: &str) {
    let attempt = |limit: Duration| {
        let script = script.replace("LIMIT", &limit.as_secs_f64().to_string());
        let begin = Instant::now();
        let response = run_within(RunControl::default(), url, &script).map(Dynamic::cast::<Map>);
        (response, limit, begin.elapsed())
    };

    let is_timeout = |response: &Map| {
        text(response, "transport_error") == "timeout"
            && response["code"].as_int() == Ok(500)
            && text(response, "message").contains(part)
    };

    let (response, limit, elapsed) =
        with_doubled_timeout(300, attempt, |outcome| outcome.0.as_ref().is_ok_and(is_timeout));
    assert!(response.as_ref().is_ok_and(is_timeout), "{script}: {response:?}");
    assert!(elapsed >= limit - Duration::from_millis(10), "{script}: {elapsed:?}");
    // The margin is less than the default timeout of 10 s.
    assert!(elapsed < limit + Duration::from_secs(8), "{script}: {elapsed:?}");
}

/// Spec: H1, H2, H3
#[test]
fn responses_have_all_members_for_every_status() {
    let server = MockServer::start(|request| match request.target.as_str() {
        "/404" => respond(404, &[("X-A", "b")], "gone"),
        "/204" => MockResponse::Raw(b"HTTP/1.1 204 No Content\r\n\r\n".to_vec()),
        _ => respond(200, &[], ""),
    });

    let response = eval_response(&server.url, "http::get(url + `/404`)");
    assert_eq!(
        (response["code"].as_int().unwrap(), text(&response, "body")),
        (404, "gone".to_owned())
    );
    assert_eq!(response["headers"].as_map_ref().unwrap()["x-a"].to_string(), "b");
    assert!(!response.contains_key("transport_error"));
    assert!(eval_response(&server.url, "http::get(url + `/404`, #{ body_on_error: false })")["body"].is_unit());

    for path in ["/204", "/200"] {
        let response = eval_response(&format!("{}{path}", server.url), "http::get(url)");
        assert_eq!(text(&response, "body"), "");
    }
}

#[test]
fn a_request_without_a_response_throws() {
    let closing = MockServer::start(|_| MockResponse::RawClose(Vec::new()));
    let hanging = MockServer::start(|_| MockResponse::Hang);
    assert_eq!(raised_kind(&closed_port(), "http::post(url, `x`)"), "http.unreachable");
    assert_eq!(raised_kind(&closing.url, "http::head(url)"), "http.closed");
    assert_eq!(
        raised_kind(&hanging.url, "http::get(url, #{ timeout: 0.05 })"),
        "http.timeout"
    );
}

/// Spec: H4
#[test]
fn a_closed_port_is_code_500_with_the_system_error() {
    let response = eval_response(&closed_port(), "http::get(url, #{ arangosh_defaults: true })");
    assert_eq!(
        (response["code"].as_int().unwrap(), text(&response, "transport_error")),
        (500, "connect".to_owned())
    );

    let message = text(&response, "message");
    assert!(
        message.contains("Could not connect to 'http+tcp://127.0.0.1:"),
        "{message}"
    );
    assert!(
        message.contains(&format!("failed with #{}", nix::errno::Errno::ECONNREFUSED as i32)),
        "{message}"
    );
    assert!(response["body"].is_unit() && response["headers"].as_map_ref().unwrap().is_empty());
}

/// Spec: H5
#[test]
fn a_timeout_is_code_500() {
    let server = MockServer::start(|_| MockResponse::Hang);
    assert_times_out(
        &server.url,
        "http::get(url, #{ arangosh_defaults: true, timeout: LIMIT })",
        "timeout during read",
    );
}

/// Spec: H6, H7
#[test]
fn closed_and_reset_connections_have_different_messages() {
    let closing = MockServer::start(|_| MockResponse::RawClose(Vec::new()));
    for script in [
        "http::get(url, #{ arangosh_defaults: true })",
        "http::post(url, `x`, #{ arangosh_defaults: true })",
    ] {
        let response = eval_response(&closing.url, script);
        assert_eq!(text(&response, "message"), "Connection closed by remote");
        assert_eq!(text(&response, "transport_error"), "closed");
    }
    assert_eq!(closing.requests().len(), 2);

    let resetting = MockServer::start(|_| MockResponse::Reset);
    let response = eval_response(&resetting.url, "http::get(url, #{ arangosh_defaults: true })");
    assert!(text(&response, "message").contains("Connection reset by peer"));
    assert_eq!(text(&response, "transport_error"), "read");
}

/// Spec: H6
#[test]
fn a_request_on_a_reused_connection_is_not_retried() {
    let server = MockServer::start(|request| match request.target.as_str() {
        "/first" => respond(200, &[], ""),
        _ => MockResponse::RawClose(Vec::new()),
    });
    for call in [
        "http::get(url, #{ arangosh_defaults: true })",
        "http::post(url, `x`, #{ arangosh_defaults: true })",
    ] {
        let response = eval_response(
            &server.url,
            &format!("http::get(url + `/first`, #{{ arangosh_defaults: true }}); {call}"),
        );
        assert_eq!(text(&response, "message"), "Connection closed by remote");
    }

    let connections: Vec<_> = server.requests().iter().map(|request| request.connection).collect();
    assert_eq!(connections, [0, 0, 1, 1], "each request once, on the reused connection");
}

/// Spec: H8
#[test]
fn a_timeout_of_zero_is_code_504_without_a_connection() {
    let server = MockServer::start(|_| respond(200, &[], ""));
    for timeout in ["0", "0.0", "-1", "-0.5"] {
        let response = eval_response(
            &server.url,
            &format!("http::get(url, #{{ arangosh_defaults: true, timeout: {timeout} }})"),
        );
        assert_eq!(
            (response["code"].as_int().unwrap(), text(&response, "message")),
            (504, "Request timeout reached".to_owned())
        );
    }
    assert!(server.requests().is_empty());
}

/// Spec: H10, H12
#[test]
fn the_number_of_redirects_is_limited() {
    let server = MockServer::start(|_| redirect(307, "/again"));

    let script = "http::get(url, #{ follow_redirects: false }).headers.location";
    assert_eq!(run(&server.url, script).to_string(), "/again");

    let code = run(&server.url, "http::get(url, #{ max_redirects: 0 }).code");
    assert_eq!(code.as_int().unwrap(), 307);

    let script = "http::get(url, #{ max_redirects: 2 })";
    assert_eq!(raised(&server.url, script).0, 4);
    assert_eq!(server.requests().len(), 5);
    assert_eq!(raised_kind(&server.url, script), "http.too_many_redirects");
}

/// Spec: H13
#[test]
fn a_redirect_without_location_raises_4() {
    let server = MockServer::start(|_| respond(302, &[], ""));
    assert_eq!(raised(&server.url, "http::get(url)").0, 4);
    assert_eq!(raised_kind(&server.url, "http::get(url)"), "http.bad_redirect");
}

/// Spec: H16
#[test]
fn a_token_takes_precedence_over_a_user_name() {
    let server = MockServer::start(|_| json(200, "{}"));
    let _ = run(&server.url, "http::get(url, #{ jwt_token: `T`, username: `root` })");
    let _ = run(&server.url, "http::get(url, #{ username: `root`, password: `pw` })");
    let requests = server.requests();
    assert_eq!(requests[0].header("authorization"), Some("bearer T"));
    assert_eq!(requests[1].header("authorization"), Some("Basic cm9vdDpwdw=="));
}

/// Spec: H18
#[test]
fn blobs_hold_the_exact_bytes() {
    let server =
        MockServer::start(|_| MockResponse::Raw(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n\xff\x00".to_vec()));
    assert_eq!(
        run(&server.url, "http::get(url, #{ as_blob: true }).body")
            .into_blob()
            .unwrap(),
        [0xff, 0]
    );
    assert_eq!(run(&server.url, "http::get(url).body").to_string(), "\u{fffd}\0");
}

pub(crate) fn velocypack_response(body: &[u8]) -> MockResponse {
    let head = format!(
        "HTTP/1.1 200 OK\r\nContent-Type: application/x-velocypack\r\nContent-Length: {}\r\n\r\n",
        body.len()
    );
    MockResponse::Raw([head.as_bytes(), body].concat())
}

/// Spec: H19
#[test]
fn velocypack_is_converted_to_json() {
    let value = serde_json::json!({ "a": [1, 1.0, null], "b": "ü" });
    let expected = value.to_string();
    let server = MockServer::start(move |request| match request.target.as_str() {
        "/empty" => velocypack_response(b""),
        "/broken" => velocypack_response(b"\x13\x04\x31"),
        _ => velocypack_response(&agencysh_store::vpack::encode(&value.clone().into())),
    });

    let response = eval_response(&server.url, "http::get(url)");
    assert_eq!(response["body"].to_string(), expected);
    let headers = response["headers"].as_map_ref().unwrap();
    assert_eq!(headers["content-type"].to_string(), "application/x-velocypack");

    let blob = run(&server.url, "http::get(url, #{ as_blob: true }).body");
    assert_eq!(blob.into_blob().unwrap(), expected.as_bytes());

    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("file");
    let download = format!("http::download(url, `{}`).code", path.display());
    assert_eq!(run(&server.url, &download).as_int().unwrap(), 200);
    assert_eq!(std::fs::read_to_string(&path).unwrap(), expected);

    assert_eq!(run(&server.url, "http::get(url + `/empty`).body").to_string(), "");
    std::fs::remove_file(&path).unwrap();
    let download = download.replace("url,", "url + `/broken`,").replace(".code", "");
    for script in ["http::get(url + `/broken`)", &download] {
        let response = run_within(RunControl::default(), &server.url, script).unwrap_err();
        assert_eq!(text(&response, "kind"), "http.protocol");
        assert!(response["message"].to_string().contains("is truncated"), "{response:?}");
    }
    assert!(!path.exists());
}

/// Spec: H19
#[test]
fn large_velocypack_is_converted_to_json() {
    let value = serde_json::Value::from(vec!["0123456789"; 200_000]);
    let expected = value.to_string();
    let packed = agencysh_store::vpack::encode(&value.into());
    let server = MockServer::start(move |_| velocypack_response(&packed));
    assert!(text(&eval_response(&server.url, "http::get(url)"), "body") == expected);

    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("file");
    let _ = run(&server.url, &format!("http::download(url, `{}`)", path.display()));
    assert!(std::fs::read_to_string(path).unwrap() == expected);
}

/// Spec: H20, H21
#[test]
fn other_urls_are_rejected() {
    for url in ["ftp://x", "tcp://x", "vst://x", "no url"] {
        assert_eq!(raised(url, "http::get(url)").1, "SyntaxError", "{url}");
    }
    assert_eq!(raised("http://0.0.0.0:1/", "http::get(url)").0, 10);
    assert_eq!(raised("/_api/version", "http::get(url)").0, 2001);
}

/// Spec: H22
#[test]
fn downloads_are_written_completely_or_not_at_all() {
    let server = MockServer::start(|request| match request.target.as_str() {
        "/404" => respond(404, &[], "gone"),
        _ => respond(200, &[], "content"),
    });
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("file");
    let script = |call: &str| call.replace("PATH", &format!("`{}`", path.display()));

    let code = run(&server.url, &script("http::download(url + `/404`, PATH).code"));
    assert_eq!(code.as_int().unwrap(), 404);
    assert!(!path.exists());

    let _ = run(&server.url, &script("http::download(url, PATH)"));
    assert_eq!(std::fs::read(&path).unwrap(), b"content");
    assert_eq!(raised(&server.url, &script("http::download(url, PATH)")).0, 16);
    assert_eq!(server.requests().len(), 2, "no request if the file exists");

    let _ = run(&server.url, &script("http::download(url, PATH, #{ overwrite: true })"));
    assert_eq!(std::fs::read_dir(directory.path()).unwrap().count(), 1);
}

/// Spec: H23
#[test]
fn a_self_signed_server_needs_the_option_insecure() {
    let url = start_tls(|_| respond(200, &[], "hi"));
    assert_eq!(run(&url, "http::get(url, #{ insecure: true }).body").to_string(), "hi");

    let host = agencysh::Host::builder()
        .permissions(agencysh::Permissions::all())
        .build()
        .unwrap();
    for (options, code) in [("#{}", 500), ("#{ verifyCertificates: false }", 200)] {
        let script = format!("import `arangosh/internal` as shell; shell::download(`{url}`, ``, {options}).code");
        assert_eq!(host.eval(&script).unwrap().value.as_int(), Ok(code));
    }

    assert_eq!(raised_kind(&url, "http::get(url)"), "http.tls");
}

#[test]
fn arango_verifies_certificates_according_to_the_options_of_the_run() {
    use agencysh::unstable::Target;
    use agencysh::{Host, Permissions};
    use agencysh_client::ClientAuth;
    use agencysh_client::http::Endpoint;

    let url = start_tls(|_| respond(200, &[], "hi"));
    let script = "arango::reconnect(url, #{ jwt_token: `T`, insecure: true });
        arango::reconnect(url, #{ keep_credentials: true });
        arango::response(`GET`, `/x`)";
    assert_eq!(
        eval_response(&url, script)["code"].as_int(),
        Ok(200),
        "a reconnect to the same server keeps its trust settings"
    );

    let target = Target::agency(vec![Endpoint::parse(&url).unwrap()], ClientAuth::None);
    let host = Host::builder()
        .target(target)
        .permissions(Permissions::all())
        .build()
        .unwrap();
    let error = host
        .eval("let error = assert::throws(|| arango::get(`/x`)); [error.error_num, error.message]")
        .unwrap();
    let error = error.to_json().unwrap();
    assert_eq!(error[0], 2001);
    assert!(error[1].as_str().unwrap().contains("SSL"), "{error}");

    let script = format!("let text = ``; try {{ arango::reconnect(`{url}`) }} catch (e) {{ text = e.message; }} text");
    let text = host.eval(&script).unwrap().value.to_string();
    assert!(text.contains("SSL"), "{text}");
}

#[test]
fn a_token_for_https_is_not_sent_after_a_redirect_to_http() {
    let plain = MockServer::start(|_| respond(200, &[], "hi"));
    let location = plain.url.clone();
    let secure = start_tls(move |_| redirect(307, &location));
    let response = eval_response(
        &secure,
        "http::get(url, #{ arangosh_defaults: true, insecure: true, jwt_token: `T` })",
    );
    assert_eq!(text(&response, "transport_error"), "tls", "{response:?}");
    assert!(
        text(&response, "message").contains("must lead to https://"),
        "{response:?}"
    );
    assert!(plain.requests().is_empty());
}

/// Spec: H23
#[test]
fn http_to_a_tls_port_and_the_reverse_are_reported() {
    let plain = trickle(b"HTTP/1.1 400 Bad Request\r\n\r\n", b"x", Duration::from_millis(3));
    let response = eval_response(
        &plain.replace("http://", "https://"),
        "http::get(url, #{ arangosh_defaults: true })",
    );
    assert_eq!(text(&response, "transport_error"), "tls", "{response:?}");
    assert!(
        text(&response, "message").contains("SSL: the server does not speak TLS"),
        "{response:?}"
    );

    let secure = start_tls(|_| respond(200, &[], "hi"));
    let response = eval_response(
        &secure.replace("https://", "http://"),
        "http::get(url, #{ arangosh_defaults: true })",
    );
    assert_eq!(text(&response, "transport_error"), "protocol", "{response:?}");
    assert!(text(&response, "message").contains("requires TLS"), "{response:?}");
}

/// Spec: H24, D4
#[test]
fn the_script_deadline_ends_a_request_and_the_next_one_raises_it() {
    let server = MockServer::start(|_| MockResponse::Hang);
    let control = RunControl::default();
    let attempt = |timeout: Duration| {
        control.set_script_timeout(Some(timeout));
        let begin = Instant::now();
        let response = run_within(
            control.clone(),
            &server.url,
            "http::get(url, #{ arangosh_defaults: true, timeout: 60 })",
        );
        assert!(begin.elapsed() < Duration::from_secs(30));
        response
            .ok()
            .map(|response| text(&response.cast::<Map>(), "transport_error"))
    };
    assert_eq_with_doubled_timeout(200, attempt, Some("timeout".to_owned()));

    let error = run_within(control, &server.url, "http::get(url, #{ arangosh_defaults: true })").unwrap_err();
    assert_eq!(error["error_num"].as_int().unwrap(), 36);
}

/// Spec: H25
#[test]
fn every_framing_is_read_and_large_bodies_are_rejected() {
    let server = MockServer::start(|request| {
        let bytes: &[u8] = match request.target.as_str() {
            "/chunked" => b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n2\r\nde\r\n0\r\n\r\n",
            "/close" => b"HTTP/1.1 200 OK\r\nConnection: close\r\n\r\nabcde",
            // The limit is 1 GiB.
            _ => b"HTTP/1.1 200 OK\r\nContent-Length: 1073741825\r\n\r\nabcde",
        };
        MockResponse::RawClose(bytes.to_vec())
    });

    for path in ["/chunked", "/close"] {
        let response = eval_response(
            &format!("{}{path}", server.url),
            "http::get(url, #{ arangosh_defaults: true })",
        );
        assert_eq!(text(&response, "body"), "abcde");
    }

    let response = eval_response(&server.url, "http::head(url)");
    assert_eq!(
        (response["code"].as_int().unwrap(), text(&response, "body")),
        (200, String::new())
    );

    for script in [
        "http::get(url, #{ arangosh_defaults: true })",
        "http::get(url, #{ arangosh_defaults: true, as_blob: true })",
    ] {
        let response = eval_response(&server.url, script);
        assert_eq!(text(&response, "transport_error"), "too_large", "{response:?}");
        assert!(text(&response, "message").contains("max packet size"), "{response:?}");
    }
}

/// Spec: H1
#[test]
fn header_names_are_lower_case_and_the_last_duplicate_counts() {
    let server = MockServer::start(|_| respond(200, &[("X-One", "a"), ("x-ONE", "b")], ""));
    let response = eval_response(&server.url, "http::get(url)");
    assert_eq!(text(&response, "message"), "OK");
    assert_eq!(response["headers"].as_map_ref().unwrap()["x-one"].to_string(), "b");
    assert_eq!(text(&response, "url"), server.url);
}

/// Spec: H26
#[test]
fn method_names_ignore_case() {
    let server = MockServer::start(|_| json(200, "{}"));
    let _ = run(&server.url, "http::request(`oPtIoNs`, url)");
    assert_eq!(server.requests()[0].method, "OPTIONS");
    assert_eq!(raised(&server.url, "http::request(`FOO`, url)").0, 10);
    assert_eq!(raised(&server.url, "http::get(url, #{ time_out: 1 })").0, 10);
}

#[test]
fn a_run_without_an_agency_names_the_remedy() {
    let error = run_within(RunControl::default(), "", "agency::current()").unwrap_err();
    assert_eq!(error["kind"].to_string(), "agency.no_target");
    assert!(text(&error, "message").contains("give it a target"));
}

#[test]
fn agency_errors_have_kind_number_and_status() {
    let network = MockNetwork::new();
    let server = network.serve(|_| json(503, r#"{"message":"No leader"}"#));
    let script = "agency::connect(#{ endpoints: url }).get(`x`)";

    let error = run_within(network.control(), &server.url, script).unwrap_err();
    assert_eq!(error["kind"].to_string(), "agency.no_leader");
    assert_eq!(
        (error["error_num"].as_int().unwrap(), error["code"].as_int().unwrap()),
        (503, 503)
    );
    assert_eq!(
        error["context"].as_map_ref().unwrap()["func"].to_string(),
        "agency::get"
    );
}

#[test]
fn errors_in_callbacks_are_unchanged() {
    let server = MockServer::start(|_| json(200, r#"[{"arango":{"x":1}}]"#));
    let script = "let caught = ();
        try { agency::connect(#{ endpoints: url }).update(`x`, |old| { throw `mine ${old}` }) }
        catch (e) { caught = e; };
        caught";
    assert_eq!(run(&server.url, script).to_string(), "mine 1");
}

/// Spec: H24
#[test]
fn an_endless_response_ends_at_the_timeout() {
    let short = Duration::from_millis(3);
    for url in [
        trickle(b"HTTP/1.1 200 OK\r\n\r\n", &[b'x'; 4096], Duration::ZERO),
        trickle(b"HTTP/1.1 200 OK\r\nContent-Length: 99999999\r\n\r\n", b"x", short),
        trickle(b"HTTP/1.1 200 OK\r\nX-A: ", b"x", Duration::from_millis(300)),
        trickle(b"", b"HTTP/1.1 100 Continue\r\n\r\n", short),
    ] {
        assert_times_out(&url, "http::get(url, #{ arangosh_defaults: true, timeout: LIMIT })", "");
    }
}

/// Spec: H9
#[test]
fn only_301_302_and_307_are_followed_with_method_and_body() {
    for (status, followed) in [(301, true), (302, true), (303, false), (307, true), (308, false)] {
        let server = MockServer::start(move |request| match request.target.as_str() {
            "/end" => respond(200, &[], "here"),
            _ => redirect(status, "/end"),
        });
        for method in ["POST", "PUT"] {
            let response = eval_response(
                &server.url,
                &format!("http::{}(url + `/a`, `x`)", method.to_lowercase()),
            );
            let code = if followed { 200 } else { i64::from(status) };
            assert_eq!(response["code"].as_int().unwrap(), code);
            let last = server.requests().pop().unwrap();
            assert_eq!((last.method.as_str(), last.body.as_str()), (method, "x"));
            assert_eq!(text(&response, "url").ends_with("/end"), followed);
        }
    }
}

/// Spec: H11
#[test]
fn after_a_redirect_to_another_host_only_the_content_type_is_sent() {
    let end = MockServer::start(|_| respond(200, &[], ""));
    let target = format!("{}/end", end.url.replace("127.0.0.1", "localhost"));
    let server = MockServer::start(move |_| redirect(307, &target));
    let headers = "headers: #{ \"X-A\": 1, Authorization: `own`, \"Content-Type\": `text/x` }";

    for options in ["", ", jwt_token: `T`", ", jwt_token: `T`, arangosh_defaults: true"] {
        let _ = run(&server.url, &format!("http::post(url, `x`, #{{ {headers}{options} }})"));
        let last = end.requests().pop().unwrap();
        assert_eq!(last.header("x-a"), None);
        assert_eq!(last.header("authorization"), None);
        assert_eq!(last.header("content-type"), Some("text/x"));
    }

    assert_eq!(server.requests()[0].header("authorization"), Some("own"));
    assert_eq!(server.requests()[0].header("x-a"), Some("1"));
}

/// Spec: H13
#[test]
fn a_relative_location_is_resolved_against_the_last_url() {
    let server = MockServer::start(|request| match request.target.as_str() {
        "/a/b/c" => redirect(302, "../d?x=1"),
        _ => respond(200, &[], ""),
    });
    let last_url = text(&eval_response(&server.url, "http::get(url + `/a/b/c`)"), "url");
    assert_eq!(last_url, format!("{}/a/d?x=1", server.url));
}

/// Spec: H14
#[test]
fn a_request_has_one_body_and_get_and_head_have_none() {
    let server = MockServer::start(|_| json(200, "{}"));
    for script in [
        "http::get(url, #{ body: `x` })",
        "http::head(url, #{ json: 1 })",
        "http::request(`HEAD`, url, #{ body: `x` })",
        "http::post(url, `x`, #{ body: `y` })",
        "http::post(url, `x`, #{ json: 1 })",
        "http::post(url, 5)",
        "http::post(url, ())",
        "http::post(url, [1])",
        "http::post(url, `x`, #{ json: |x| x })",
    ] {
        assert_eq!(raised(&server.url, script).0, 10, "{script}");
    }

    assert!(server.requests().is_empty());
    let _ = run(&server.url, "http::post(url, ``, #{ json: [1, ()] })");
    assert_eq!(server.requests()[0].body, "[1,null]");
    assert_eq!(server.requests()[0].header("content-type"), Some("application/json"));
}

/// Spec: H15
#[test]
fn content_length_follows_the_method() {
    let server = MockServer::start(|_| json(200, "{}"));
    let _ = run(
        &server.url,
        "http::post(url, ``, #{ headers: #{ \"Content-Length\": 7 } })",
    );
    let _ = run(&server.url, "http::get(url, #{ headers: #{ \"Content-Length\": 7 } })");
    let requests = server.requests();
    assert_eq!(requests[0].header("content-length"), Some("0"));
    assert_eq!(requests[1].header("content-length"), None);
    assert_eq!(requests[1].header("transfer-encoding"), None);
}

/// Spec: H16
#[test]
fn a_user_in_the_url_becomes_basic_credentials() {
    let server = MockServer::start(|_| json(200, "{}"));
    let url = server.url.replace("http://", "http://r%6Fot:pw@");
    let response = eval_response(&url, "http::get(url)");
    assert_eq!(
        text(&response, "url"),
        server.url,
        "the URL in the response has no password"
    );

    let _ = run(&url, "http::get(url, #{ jwt_token: `T` })");
    let requests = server.requests();
    assert_eq!(requests[0].header("authorization"), Some("Basic cm9vdDpwdw=="));
    assert_eq!(requests[1].header("authorization"), Some("bearer T"));
}

/// Spec: H17
#[test]
fn gzip_and_deflate_are_decoded_in_files_too_and_a_user_agent_is_sent() {
    let mut zlib = flate2::write::ZlibEncoder::new(Vec::new(), flate2::Compression::fast());
    zlib.write_all(b"packed").unwrap();
    let mut bare = flate2::write::DeflateEncoder::new(Vec::new(), flate2::Compression::fast());
    bare.write_all(b"packed").unwrap();
    let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    gzip.write_all(b"packed").unwrap();

    for (encoding, packed) in [
        ("deflate", zlib.finish().unwrap()),
        ("deflate", bare.finish().unwrap()),
        ("gzip", gzip.finish().unwrap()),
    ] {
        let server = MockServer::start(move |_| {
            let head = format!(
                "HTTP/1.1 200 OK\r\nContent-Encoding: {encoding}\r\nContent-Length: {}\r\n\r\n",
                packed.len()
            );
            MockResponse::Raw([head.as_bytes(), &packed].concat())
        });

        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("file");
        let response = eval_response(&server.url, &format!("http::download(url, `{}`)", path.display()));
        assert_eq!(std::fs::read(&path).unwrap(), b"packed");
        let headers = response["headers"].as_map_ref().unwrap();
        assert_eq!(text(&headers, "content-encoding"), encoding);
        assert_eq!(run(&server.url, "http::get(url).body").to_string(), "packed");

        let _ = run(
            &server.url,
            "http::get(url, #{ user_agent: `me`, headers: #{ \"User-Agent\": `x` } })",
        );
        let agents: Vec<_> = server
            .requests()
            .iter()
            .map(|request| request.header("user-agent").unwrap().to_owned())
            .collect();
        assert!(agents[0].starts_with("agencysh"));
        assert_eq!(agents[2], "me");
    }
}

#[test]
fn a_failed_request_has_its_url_and_a_failed_download_no_body() {
    let url = closed_port();
    let error = run_within(RunControl::default(), &url, "http::get(url + `/x`)").unwrap_err();
    assert_eq!(text(&error["context"].as_map_ref().unwrap(), "url"), format!("{url}/x"));
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("file");
    let response = eval_response(
        &url,
        &format!(
            "http::download(url, `{}`, #{{ arangosh_defaults: true }})",
            path.display()
        ),
    );
    assert!(!response.contains_key("body") && !path.exists());
    assert_eq!(std::fs::read_dir(directory.path()).unwrap().count(), 0);
}

/// Spec: H22
#[test]
fn a_downloaded_file_has_the_default_mode() {
    use std::os::unix::fs::PermissionsExt as _;

    let server = MockServer::start(|_| respond(200, &[], "content"));
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("file");
    let other = directory.path().join("other");
    let _ = run(&server.url, &format!("http::download(url, `{}`)", path.display()));
    std::fs::write(&other, "").unwrap();
    let mode = |path| std::fs::metadata(path).unwrap().permissions().mode();
    assert_eq!(mode(path), mode(other));

    let nowhere = directory.path().join("none/file");
    assert_eq!(
        raised(&server.url, &format!("http::download(url, `{}`)", nowhere.display())).0,
        15
    );
    assert_eq!(raised(&server.url, "http::download(url, ``)").0, 10);
    assert_eq!(raised(&server.url, "http::get(url, #{ overwrite: true })").0, 10);
}

#[test]
fn queries_are_percent_encoded() {
    let server = MockServer::start(|_| respond(200, &[], ""));
    let _ = run(
        &server.url,
        "http::get(url + `/a?z=1#part`, #{ query: #{ \"q !'()*\": `x y&ü`, n: 5 } })",
    );
    assert_eq!(
        server.requests()[0].target,
        "/a?z=1&n=5&q%20%21%27%28%29%2A=x%20y%26%C3%BC"
    );
}

#[test]
fn a_ca_file_without_certificates_is_reported() {
    for path in ["/none", "/etc/passwd"] {
        let script = format!("http::get(url, #{{ ca_file: `{path}` }})");
        let error = run_within(RunControl::default(), "https://127.0.0.1:1", &script).unwrap_err();
        assert_eq!(error["kind"].to_string(), "http.ca_file");
        assert!(text(&error, "message").contains(path), "{error:?}");

        let script = format!("agency::connect(#{{ endpoints: url, ca_file: `{path}` }})");
        let error = run_within(RunControl::default(), "https://127.0.0.1:1", &script).unwrap_err();
        assert_eq!(error["kind"].to_string(), "http.ca_file");
        assert_eq!(error["error_num"].as_int().unwrap(), 10);
    }
}

#[test]
fn a_value_as_the_body_shows_the_right_calls() {
    for (function, body) in [("http::post", "[1]"), ("http::put", "#{ json: 1 }")] {
        let script = format!("assert::throws(|| {function}(url, {body}), `argument.type`).message");
        let message = run("http://127.0.0.1:1", &script).to_string();
        assert!(
            message.contains(&format!("{function}(url, body, options)")),
            "{message}"
        );
        assert!(message.contains("#{ json: value }"), "{message}");
    }
}
