//! Requests and connections of `arango::` (host-natives.md, A1 to A12, H21).

use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use agencysh::unstable::Target;
use agencysh::{Host, LogRecord, Permissions};
use agencysh_client::ClientAuth;
use agencysh_client::http::Endpoint;
use agencysh_natives::system::log::LogSink;
use rhai::Map;
use serde_json::json;

use crate::engine::TestEngine;
use crate::http::velocypack_response;
use crate::server::{
    MockResponse, MockServer, ReceivedRequest, closed_port, json as respond_json, reserve_ports, respond,
};
use crate::wait::{assert_eq_with_doubled_timeout, wait_until};

/// Starts a server that handles login and version requests; `handler` handles all others.
pub(crate) fn server(handler: impl Fn(&ReceivedRequest) -> MockResponse + Send + Sync + 'static) -> MockServer {
    MockServer::start(move |request| match request.target.as_str() {
        "/_open/auth" => respond_json(404, "{}"),
        target if target.ends_with("/_api/version?details=true") => respond_json(
            200,
            r#"{"server":"arango","version":"3.12.9","details":{"role":"COORDINATOR","mode":"server"}}"#,
        ),
        _ => handler(request),
    })
}

/// Returns all requests except those for login and version.
pub(crate) fn api_requests(server: &MockServer) -> Vec<ReceivedRequest> {
    let mut requests = server.requests();
    requests.retain(|request| request.target != "/_open/auth" && !request.target.contains("/_api/version"));
    requests
}

/// Returns an engine connected to `server`.
pub(crate) fn connected_engine(server: &MockServer) -> TestEngine {
    let engine = TestEngine::new();
    engine.exec(&format!("arango::reconnect(`{}`, #{{ username: `root` }})", server.url));
    engine
}

fn map(engine: &TestEngine, script: &str) -> Map {
    engine.eval(script).cast()
}

fn int(map: &Map, key: &str) -> i64 {
    map[key].as_int().unwrap()
}

/// Spec: A1
#[test]
fn a_response_has_the_parsed_and_the_original_body() {
    let value = json!({"a": [1, 2.5, null]});
    let sent = value.clone();
    let server = server(move |request| match request.target.as_str() {
        "/_db/_system/packed" => velocypack_response(&agencysh_store::vpack::encode(&sent.clone().into())),
        "/_db/_system/text" => respond(200, &[("Content-Type", "text/plain")], "words"),
        "/_db/_system/empty" => respond(200, &[], ""),
        _ => respond_json(200, &sent.to_string()),
    });

    let engine = connected_engine(&server);
    let response = map(&engine, "arango::response(`POST`, `/json`, ())");
    assert_eq!((int(&response, "code"), response["error"].as_bool()), (200, Ok(false)));
    assert_eq!(response["body"].to_string(), value.to_string());
    assert!(!response.contains_key("error_num") && !response.contains_key("error_message"));
    let content_type = response["headers"].as_map_ref().unwrap()["content-type"].to_string();
    assert!(content_type.starts_with("application/json"), "{content_type}");

    let response = map(&engine, "arango::response(`POST`, `/packed`, ())");
    let bytes = agencysh_store::vpack::encode(&value.into());
    assert_eq!(response["body"].clone().into_blob().unwrap(), bytes);

    for path in ["/json", "/packed"] {
        engine.assert_true(&format!(
            "json::equal(arango::response(`POST`, `{path}`, ()).parsed_body, #{{ a: [1, 2.5, ()] }})"
        ));
    }

    engine.assert_true("let r = arango::response(`GET`, `/text`); r.body == `words` && r.parsed_body == ()");
    engine.assert_true("let r = arango::response(`GET`, `/empty`); !(`body` in r) && !(`parsed_body` in r)");
    engine.assert_true("arango::get(`/text`) == `words` && arango::get(`/json`).a[0] == 1");
    engine.assert_true("arango::get(`/empty`) == ()");
}

#[test]
fn a_binary_attribute_is_a_blob_in_rhai_and_undefined_in_arangosh() {
    let with_attribute = |value: &'static [u8; 4]| {
        server(move |request| {
            if !request.target.contains("/_api/cursor") {
                return respond_json(200, r#"{"role":"COORDINATOR"}"#);
            }
            // {"result": [{"photo": VALUE}, 7], "hasMore": false}
            let before = b"\x14\x24\x46result\x13\x11\x14\x0d\x45photo";
            let after = b"\x01\x37\x02\x47hasMore\x19\x02";
            velocypack_response(&[before.as_slice(), value.as_slice(), after.as_slice()].concat())
        })
    };
    let eval = |server: &MockServer, code: &str| {
        let host = Host::builder().permissions(Permissions::all()).build().unwrap();
        let connect = format!("arango::reconnect(`{}`, #{{ username: `root` }})", server.url);
        host.eval(&format!("{connect}; {code}"))?.to_json()
    };

    let binary = with_attribute(b"\xc0\x02\x01\xff");
    let code = "let rows = db::query(`RETURN 1`);
        let in_js = js::require(`arangosh/db`)._query(`RETURN 1`).toArray();
        [rows, type_of(rows[0].photo), js::typeof(in_js[0].photo), in_js[1]]";
    let expected = json!([[{"photo": [1, 255]}, 7], "blob", "undefined", 7]);
    assert_eq!(eval(&binary, code).unwrap(), expected);

    let custom = with_attribute(b"\xf4\x02\x01\xff");
    let error = eval(&custom, "db::query(`RETURN 1`)").unwrap_err();
    assert!(error.message().contains("a custom type"), "{error}");
}

const CONFLICT: &str = r#"{"error":true,"code":412,"errorNum":1200,"errorMessage":"conflict"}"#;

/// Spec: A2
#[test]
fn an_error_body_sets_number_and_message_without_an_exception() {
    let server = server(|request| match request.target.as_str() {
        "/_db/_system/bare" => respond(503, &[], ""),
        _ => respond_json(412, CONFLICT),
    });
    let engine = connected_engine(&server);

    let response = map(&engine, "arango::response(`PUT`, `/x`, #{ a: 1 })");
    assert_eq!((int(&response, "code"), int(&response, "error_num")), (412, 1200));
    assert_eq!(response["error"].as_bool(), Ok(true));
    assert_eq!(response["error_message"].to_string(), "conflict");
    assert_eq!(
        int(response["parsed_body"].as_map_ref().as_deref().unwrap(), "errorNum"),
        1200
    );
    engine.assert_true("let r = arango::response(`HEAD`, `/bare`); r.error && r.error_num == 503");
    engine.assert_true("arango::response(`HEAD`, `/bare`).error_message == `Service Unavailable`");
}

/// Spec: A3
#[test]
fn each_verb_throws_the_error_of_the_server() {
    let body = r#"{"error":true,"code":404,"errorNum":1203,"errorMessage":"not here"}"#;
    let server = server(move |_| respond_json(404, body));
    let engine = connected_engine(&server);
    std::fs::write(engine.directory.path().join("f"), "{}").unwrap();

    for call in [
        "request(`GET`, `/x`, ()",
        "get(`/x`",
        "delete(`/x`, ()",
        "options(`/x`, ()",
        "patch(`/x`, #{}",
        "post(`/x`, #{}",
        "put(`/x`, #{}",
        "send_file(`/x`, dir + `/f`",
    ] {
        let error = engine.error(&format!("arango::{call})"));
        assert_eq!((int(&error, "error_num"), int(&error, "code")), (1203, 404), "{call}");
        assert_eq!(error["message"].to_string(), "not here");
        assert_eq!(error["name"].to_string(), "ArangoError");
        assert_eq!(error["kind"].to_string(), "arango.error");

        let options = "#{ unless: [1203], database: `shop`, query: #{ n: 1 }, headers: #{ a: 2 } }";
        engine.assert_true(&format!("arango::{call}, {options}) == ()"));
        let request = api_requests(&server).pop().unwrap();
        assert_eq!((&*request.target, request.header("a")), ("/_db/shop/x?n=1", Some("2")));
    }
}

/// Spec: A4
#[test]
fn options_in_the_wrong_place_send_nothing() {
    let server = server(|_| respond_json(200, "{}"));
    let engine = connected_engine(&server);

    for call in [
        "delete(`/x`, #{ database: `shop`, timout: 1 })",
        "request(`DELETE`, `/x`, #{ transaction: `7` })",
        "response(`GET`, `/x`, #{ headers: #{ a: 1 } })",
        "get(`/x`, #{ \"if-match\": 1 })",
    ] {
        assert_eq!(engine.error_num(&format!("arango::{call}")), 10, "{call}");
    }
    assert!(api_requests(&server).is_empty());

    engine.exec("arango::post(`/x`, #{ query: `RETURN 1` }); arango::delete(`/x`, #{ name: 1 })");
}

/// Responds to one request and closes the listener.
fn respond_once(listener: TcpListener) -> JoinHandle<()> {
    std::thread::spawn(move || {
        let (mut stream, _) = listener.accept().unwrap();
        let mut request = Vec::new();
        let mut buffer = [0; 4096];
        while !request.windows(4).any(|end| end == b"\r\n\r\n") {
            let amount = stream.read(&mut buffer).unwrap();
            assert!(amount > 0);
            request.extend_from_slice(&buffer[..amount]);
        }

        let response = "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n{}";
        stream.write_all(response.as_bytes()).unwrap();

        // A process that another test is starting holds copies of both sockets until its `exec`.
        stream.shutdown(Shutdown::Write).unwrap();
        let address = listener.local_addr().unwrap();
        drop(listener);
        wait_until("the port is closed", || TcpStream::connect(address).is_err());
    })
}

/// Spec: A5
#[test]
fn an_unreachable_server_is_an_error_and_works_again_when_it_is_back() {
    let address = format!("127.0.0.1:{}", reserve_ports(1));
    let first = respond_once(TcpListener::bind(&address).unwrap());
    let engine = TestEngine::new();
    engine.exec(&format!("arango::reconnect(`tcp://{address}`, #{{ jwt_token: `T` }})"));
    first.join().unwrap();

    let refused = format!("failed with #{}", nix::errno::Errno::ECONNREFUSED as i32);
    for call in ["arango::get(`/x`)", "arango::response(`GET`, `/x`)"] {
        let error = engine.error(call);
        assert_eq!(
            (int(&error, "error_num"), error["kind"].to_string().as_str()),
            (2001, "arango.unreachable")
        );
        assert!(error["code"].is_unit(), "there was no response");

        let message = error["message"].to_string();
        assert!(
            message.contains("Could not connect to") && message.contains(&refused),
            "{message}"
        );
    }
    engine.assert_true("!arango::is_connected()");

    let second = respond_once(TcpListener::bind(address).unwrap());
    assert_eq!(int(&map(&engine, "arango::response(`GET`, `/x`)"), "code"), 200);
    second.join().unwrap();
}

/// Spec: A5
#[test]
fn a_request_is_retried_only_before_it_was_sent() {
    let server = server(|request| match request.target.as_str() {
        // The server closes the connection after its response.
        "/_db/_system/last" => MockResponse::RawClose(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nab".to_vec()),
        "/_db/_system/swallow" => MockResponse::RawClose(Vec::new()),
        _ => respond_json(200, "{}"),
    });

    let engine = connected_engine(&server);
    engine.assert_true("arango::response(`GET`, `/last`).code == 200");
    wait_until("the server closes the connection", || {
        server.has_closed_last_connection()
    });
    engine.assert_true("arango::response(`POST`, `/next`, `x`).code == 200");

    let requests = api_requests(&server);
    assert_eq!(
        requests
            .iter()
            .map(|request| request.target.as_str())
            .collect::<Vec<_>>(),
        ["/_db/_system/last", "/_db/_system/next"]
    );
    assert_ne!(requests[0].connection, requests[1].connection);

    for verb in ["post(`/swallow`, `x`)", "put(`/swallow`, `x`)", "get(`/swallow`)"] {
        // This makes the next request use an existing connection.
        engine.assert_true("arango::response(`GET`, `/warm`).code == 200");
        let before = api_requests(&server).len();
        let error = engine.error(&format!("arango::{verb}"));
        assert_eq!(int(&error, "error_num"), 2001, "{verb}");
        assert_eq!(error["message"].to_string(), "Connection closed by remote");
        assert_eq!(api_requests(&server).len(), before + 1, "{verb}");
    }
}

/// Spec: A6
#[test]
fn a_reconnect_to_an_unreachable_endpoint_raises_10_and_keeps_the_former_connection() {
    let server = server(|_| respond_json(200, r#"{"here":1}"#));
    let resetting = MockServer::start(|_| MockResponse::Reset);
    let rejecting = MockServer::start(|_| respond_json(503, r#"{"errorMessage":"starting up"}"#));
    let engine = connected_engine(&server);
    let handle = engine.eval("arango::handle()");
    let refused = format!("failed with #{}", nix::errno::Errno::ECONNREFUSED as i32);

    for (url, text) in [
        (closed_port(), refused.as_str()),
        (resetting.url.clone(), "Connection reset by peer"),
        (rejecting.url.clone(), "starting up"),
    ] {
        for options in ["#{ jwt_token: `T` }", "#{ database: `x`, warn: false }"] {
            let error = engine.error(&format!("arango::reconnect(`{url}`, {options})"));
            assert_eq!(int(&error, "error_num"), 10);
            assert!(error["message"].to_string().contains(text), "{error:?}");
        }
    }

    for script in [
        "arango::reconnect(`ftp://x:1`)",
        "arango::reconnect(`tcp://0.0.0.0:1`)",
        "arango::reconnect(``)",
        "arango::reconnect(`tcp://h:1`, #{ data: `x` })",
        "arango::reconnect(`tcp://h:1`, #{ database: `` })",
        "arango::reconnect(`tcp://h:1`, #{ password: 1 })",
        "arango::reconnect(5)",
    ] {
        assert_eq!(engine.error_num(script), 10, "{script}");
    }

    assert_eq!(
        engine.error("arango::get(`/x`)")["kind"].to_string(),
        "arango.no_connection"
    );
    engine.assert_true(&format!(
        "arango::database() == `_system` && arango::use_handle(`{handle}`)"
    ));
    engine.assert_true("arango::get(`/x`).here == 1");
}

/// Spec: A6
#[test]
fn a_failed_reconnect_is_logged_by_default() {
    let lines = Arc::new(Mutex::new(Vec::new()));
    let sink = Arc::clone(&lines);
    let sink = LogSink(Some(Arc::new(move |record: &LogRecord| {
        sink.lock().unwrap().push(record.line())
    })));
    let engine = TestEngine::with(|builder| builder.extension(Arc::new(sink)));
    let url = closed_port();

    drop(engine.error(&format!(
        "arango::reconnect(`{url}`, #{{ jwt_token: `T`, warn: false }})"
    )));
    assert!(lines.lock().unwrap().is_empty());

    drop(engine.error(&format!("arango::reconnect(`{url}`, #{{ jwt_token: `SECRET` }})")));
    let lines = lines.lock().unwrap();
    assert!(
        lines.len() == 1 && lines[0].contains("WARNING") && lines[0].contains(&url),
        "{lines:?}"
    );
    assert!(!lines[0].contains("SECRET"));
    drop(lines);

    let server = server(|_| respond_json(200, "1"));
    let url = server.url.replace("http://", "tcp://root:SECRET@");
    let shown = server.url.replace("http://", "http+tcp://");
    assert_eq!(
        engine.eval_string(&format!("arango::reconnect(`{url}`); arango::endpoint()")),
        shown
    );
}

/// Spec: A7
#[test]
fn a_handle_restores_server_database_and_user() {
    let first = server(|_| respond_json(200, "1"));
    let second = server(|_| respond_json(200, "2"));
    let engine = TestEngine::new();
    engine.assert_true(&format!(
        "arango::reconnect(`{}`, #{{ database: `d`, username: `u` }});
         let h = arango::handle();
         arango::reconnect(`{}`, #{{ username: `root` }});
         let other = arango::get(`/x`) == 2 && arango::user() == `root` && arango::database() == `_system`;
         other && arango::use_handle(h) && arango::get(`/x`) == 1
             && arango::user() == `u` && arango::database() == `d` && arango::handle() == h",
        first.url, second.url
    ));

    engine.assert_true(
        "let h = arango::handle();
         arango::reconnect(arango::endpoint(), #{ database: `e`, username: `u` });
         arango::use_handle(h.split(`/`)[0]) && arango::database() == `e`
             && arango::use_handle(h) && arango::database() == `d`",
    );

    let error = engine.error("arango::use_handle(`nothing`)");
    assert_eq!(
        (int(&error, "error_num"), error["kind"].to_string().as_str()),
        (2001, "arango.unknown_handle")
    );

    engine.assert_true("!arango::drop_handle(`nothing`) && arango::get(`/x`) == 1");
    engine.assert_true("arango::drop_handle(arango::handle()) && !arango::is_connected()");
    assert_eq!(engine.error_num("arango::get(`/x`)"), 2001);
}

/// Spec: A7
#[test]
fn a_reconnect_to_a_known_server_logs_in_again_and_uses_the_new_database() {
    let server = server(|_| respond_json(200, "1"));
    let other = self::server(|_| respond_json(200, "2"));
    let engine = connected_engine(&server);
    engine.exec(&format!(
        "arango::get(`/a`); arango::reconnect(`{}`);
         arango::reconnect(`{}`, #{{ database: `d`, username: `root` }}); arango::get(`/b`)",
        other.url, server.url
    ));

    let requests = api_requests(&server);
    assert_eq!(requests[1].target, "/_db/d/b");

    let logins = server
        .requests()
        .iter()
        .filter(|request| request.target == "/_open/auth")
        .count();
    assert_eq!(logins, 2);
}

/// Spec: A8
#[test]
fn without_a_server_the_first_request_raises_2001() {
    let host = Host::builder().build().unwrap();
    let outcome = host.eval(
        "let seen = [];
         for f in [|| arango::get(`/x`), || arango::response(`POST`, `/x`, 1), || arango::handle(),
                   || arango::endpoint(), || arango::version()] {
             try { f.call(); } catch (e) { seen.push(e.error_num); seen.push(e.kind); }
         }
         arango::set_timeout(5); arango::set_force_json(true); arango::set_compress(true);
         #{ seen: seen, connected: arango::is_connected(), timeout: arango::timeout(), protocol: arango::protocol() }",
    );
    let expected = json!({
        "seen": [2001, "arango.no_connection", 2001, "arango.no_connection", 2001, "arango.no_connection",
            2001, "arango.no_connection", 2001, "arango.no_connection"],
        "connected": false, "timeout": 5.0, "protocol": "http",
    });
    assert_eq!(outcome.unwrap().to_json().unwrap(), expected);
}

/// Spec: A9
#[test]
fn strings_are_sent_unchanged_and_values_as_json() {
    let server = server(|_| respond_json(200, "{}"));
    let engine = connected_engine(&server);

    engine.exec(
        "arango::post(`/x`, `{ \"a\" :1}`); arango::patch(`/x`, #{ a: [1] });
         arango::set_force_json(true); arango::put(`/x`, #{ a: [1] }); arango::delete(`/x`, [1]);
         let raw = blob(2, 255); arango::options(`/x`, raw); arango::post(`/x`, ());
         arango::post(`/x`, `x`, #{ headers: #{ \"Content-Type\": `text/x`, Accept: `a/b`, \"X-N\": 5 } });
         arango::delete(`/x`)",
    );

    let requests = api_requests(&server);
    let sent = |index: usize| (requests[index].header("content-type"), requests[index].body.as_str());
    assert_eq!(sent(0), (Some("application/json"), "{ \"a\" :1}"));
    assert_eq!(requests[0].header("accept"), Some("application/x-velocypack"));
    assert_eq!(requests[1].header("accept"), Some("application/x-velocypack"));
    assert_eq!(sent(1), (Some("application/json"), "{\"a\":[1]}"));
    assert_eq!(sent(2), (Some("application/json"), "{\"a\":[1]}"));
    assert_eq!(requests[2].header("accept"), Some("application/json"));
    assert_eq!((requests[3].method.as_str(), sent(3).1), ("DELETE", "[1]"));
    assert_eq!(
        (requests[4].method.as_str(), sent(4).0, requests[4].bytes.as_slice()),
        ("OPTIONS", None, [255, 255].as_slice())
    );
    assert_eq!(sent(5), (None, ""));
    assert_eq!(requests[5].header("content-length"), Some("0"));
    assert_eq!(sent(6), (Some("text/x"), "x"));
    assert_eq!(
        (requests[6].header("accept"), requests[6].header("x-n")),
        (Some("a/b"), Some("5"))
    );
    assert_eq!((requests[7].method.as_str(), sent(7).1), ("DELETE", ""));

    assert_eq!(engine.error_num("arango::post(`/x`, |x| x)"), 10);
    assert_eq!(engine.error_num("arango::get(`/x`, #{ headers: #{ \"a b\": 1 } })"), 10);
    assert_eq!(
        engine.error_num(r#"arango::get("/x", #{ headers: #{ a: "b\r\nc: d" } })"#),
        10
    );
}

/// Spec: A9
#[test]
fn files_are_sent_unchanged() {
    let server = server(|_| respond_json(200, "{}"));
    let engine = connected_engine(&server);
    std::fs::write(engine.directory.path().join("f"), [0, 159, 13, 10]).unwrap();
    engine.exec("arango::send_file(`/x`, dir + `/f`); arango::send_file(`/x`, dir + `/f`, #{ headers: #{ a: 1 } })");

    let requests = api_requests(&server);
    assert_eq!(
        (requests[0].method.as_str(), requests[0].bytes.as_slice()),
        ("POST", [0, 159, 13, 10].as_slice())
    );
    assert_eq!(requests[1].header("a"), Some("1"));
    assert_eq!(engine.error_num("arango::send_file(`/x`, dir + `/none`)"), 14);
}

/// Spec: A10
#[test]
fn a_path_with_a_database_keeps_it() {
    let server = server(|_| respond_json(200, "{}"));
    let engine = connected_engine(&server);
    engine.exec(
        "arango::get(`/_api/a?b=c`); arango::get(`/_db/x/_api/a`); arango::get(`_api/a`);
         arango::set_database(`ü/b c`); arango::get(`/a`); arango::get(`@evil.example/a`)",
    );

    let targets: Vec<String> = api_requests(&server)
        .into_iter()
        .map(|request| request.target)
        .collect();
    let expected = [
        "/_db/_system/_api/a?b=c",
        "/_db/x/_api/a",
        "/_db/_system/_api/a",
        "/_db/%C3%BC%2Fb%20c/a",
        "/_db/%C3%BC%2Fb%20c/@evil.example/a",
    ];
    assert_eq!(targets, expected);
    assert_eq!(engine.error_num("arango::set_database(``)"), 10);
}

/// Spec: A11
#[test]
fn a_slow_request_is_408_after_the_timeout() {
    let server = server(|_| MockResponse::Hang);
    let engine = connected_engine(&server);

    let attempt = |timeout: Duration| {
        engine.exec(&format!("arango::set_timeout({})", timeout.as_secs_f64()));
        let begin = Instant::now();
        let of_response = engine.error_num("arango::response(`GET`, `/x`)");
        assert!(begin.elapsed() < Duration::from_secs(30), "{:?}", begin.elapsed());
        [of_response, engine.error_num("arango::post(`/x`, 1)")]
    };
    assert_eq_with_doubled_timeout(200, attempt, [408, 408]);

    engine.assert_true("arango::set_timeout(0); arango::timeout() == 86400.0");
    for invalid in ["-1", "0.0 / 0.0", "`1`"] {
        assert_eq!(
            engine.error_num(&format!("arango::set_timeout({invalid})")),
            10,
            "{invalid}"
        );
    }
}

#[test]
fn servers_return_version_role_and_mode() {
    let server = server(|_| respond_json(200, "{}"));
    let engine = connected_engine(&server);
    engine
        .assert_true("arango::version() == `3.12.9` && arango::role() == `COORDINATOR` && arango::mode() == `server`");
    engine.assert_true(&format!(
        "arango::endpoint() == `{}` && arango::protocol() == `http`",
        server.url
    ));
    engine.assert_true("arango::is_connected() && arango::user() == `root` && arango::timeout() == 1200.0");

    let silent = MockServer::start(|request| match request.target.as_str() {
        "/_db/_system/_api/version?details=true" => respond_json(200, "{}"),
        _ => respond_json(403, "{}"),
    });
    engine.exec(&format!("arango::reconnect(`{}`, #{{ jwt_token: `T` }})", silent.url));
    engine.assert_true("arango::version() == `` && arango::role() == `` && arango::mode() == ``");
}

#[test]
fn compression_is_requested_only_when_enabled() {
    let server = server(|_| respond_json(200, "{}"));
    let engine = connected_engine(&server);
    engine.exec("arango::get(`/x`); arango::set_compress(true); arango::get(`/x`)");
    let requests = api_requests(&server);
    assert_eq!(requests[0].header("accept-encoding"), Some("identity"));
    assert_eq!(requests[1].header("accept-encoding"), Some("gzip, deflate"));
}

#[test]
fn redirects_are_responses() {
    let server = server(|_| crate::server::redirect(307, "/elsewhere"));
    let engine = connected_engine(&server);
    engine.assert_true(
        "let r = arango::response(`GET`, `/x`); r.code == 307 && !r.error && r.headers.location == `/elsewhere`",
    );
    assert_eq!(api_requests(&server).len(), 1);
}

/// Spec: H21
#[test]
fn a_path_is_sent_to_the_current_server_without_the_credentials_of_reconnect() {
    let first = server(|_| respond_json(200, "1"));
    let second = server(|_| respond_json(200, "2"));
    let engine = connected_engine(&first);
    engine.assert_true(&format!(
        "let get = http::get(`/a?b=c`); arango::reconnect(`{}`); let post = http::post(`/d`, `x`);
         get.body == `1` && post.body == `2` && get.url == `{}/a?b=c`",
        second.url, first.url
    ));

    let requests = api_requests(&first);
    assert_eq!(
        (requests[0].target.as_str(), requests[0].header("authorization")),
        ("/a?b=c", None)
    );
    assert_eq!(TestEngine::new().error_num("http::get(`/x`)"), 2001);
}

#[test]
fn a_host_without_permissions_can_only_reach_its_own_server() {
    let server = server(|_| respond_json(200, "7"));
    let target = Target::agency(vec![Endpoint::parse(&server.url).unwrap()], ClientAuth::None);
    let host = Host::builder()
        .target(target)
        .permissions(Permissions::none())
        .build()
        .unwrap();

    assert_eq!(host.eval("arango::get(`/x`)").unwrap().to_json().unwrap(), json!(7));
    assert_eq!(api_requests(&server)[0].header("authorization"), Some("Basic cm9vdDo="));

    for (script, kind) in [
        ("arango::reconnect(`tcp://127.0.0.1:1`)", "permission.network"),
        ("arango::send_file(`/x`, `/etc/hostname`)", "permission.files"),
    ] {
        let outcome = host.eval(&format!("try {{ {script} }} catch (e) {{ return e.kind; }}"));
        assert_eq!(outcome.unwrap().to_json().unwrap(), json!(kind), "{script}");
    }
}

#[test]
fn large_bodies_travel_over_http2() {
    let script = r#"let cluster = cluster::launch(#{ backend: "embedded", agents: 1, coordinators: 1, dbservers: 1 });
        let url = cluster.find("coordinator1").url;
        url.replace("http:", "h2:");
        arango::reconnect(url);
        arango::set_compress(true);
        arango::post("/_api/collection", #{ name: "c" });

        // This is larger than the initial window of HTTP/2.
        let text = "";
        text.pad(200000, 'x');
        arango::post("/_api/document/c", #{ _key: "a", text: text });
        [arango::protocol(), arango::get("/_api/document/c/a").text == text, http::get(url + "/_api/version").code]"#;
    let host = Host::builder().permissions(Permissions::all()).build().unwrap();
    assert_eq!(
        host.eval(script).unwrap().to_json().unwrap(),
        json!(["http2", true, 200])
    );
}
