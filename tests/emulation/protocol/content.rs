//! Content types of requests and responses (agency-protocol.md).

use agencysh_store::value::Value;
use agencysh_store::vpack;
use serde_json::json;

use crate::protocol::support::{Agency, Response, send, shared, unique, wait_for};

const VELOCYPACK: &str = "application/x-velocypack";
const JSON: &str = "application/json; charset=utf-8";

const SENDS_VELOCYPACK: (&str, &str) = ("content-type", VELOCYPACK);
const ACCEPTS_VELOCYPACK: (&str, &str) = ("accept", VELOCYPACK);
const BOTH: [(&str, &str); 2] = [SENDS_VELOCYPACK, ACCEPTS_VELOCYPACK];

fn packed(value: serde_json::Value) -> Vec<u8> {
    vpack::encode(&value.into())
}

/// Decodes a response in VelocyPack.
#[track_caller]
fn unpacked(response: &Response) -> Value {
    assert_eq!(response.header("content-type"), Some(VELOCYPACK), "{response:?}");
    vpack::decode(&response.body).unwrap_or_else(|error| panic!("{error} in {response:?}"))
}

/// Spec: V1
#[test]
fn velocypack_is_read_and_written() {
    let agency = shared();
    let post = |endpoint: &str, body: serde_json::Value| {
        let path = format!("/_api/agency/{endpoint}");
        unpacked(&agency.send("POST", &path, &BOTH, &packed(body)))
    };
    let key = unique("v1");
    let value = json!({
        "whole": 1.0, "int": 1, "big": u64::MAX, "small": i64::MIN, "text": "ü", "none": null,
        "list": [true, [], {}, "x".repeat(300)],
    });

    let written = post("write", json!([[{ &key: value }]]));
    let results = written
        .as_object()
        .and_then(|object| object.get("results"))
        .and_then(Value::as_array);
    assert!(matches!(results, Some([Value::Int(1..)])), "{written:?}");

    // Equality of values is strict: 1.0 is not 1.
    let expected = Value::from(json!([{ &key: value }]));
    assert_eq!(post("read", json!([[&key]])), expected);
    assert_eq!(agency.post("read", &json!([[&key]])).json()[0][&key]["text"], "ü");

    let transacted = post("transact", json!([[{ &key: { "op": "delete" } }], [&key]]));
    assert!(matches!(transacted.as_array(), Some([Value::Int(1..), Value::Object(object)]) if object.is_empty()));
    post("transient", json!([[{ &key: 1 }]]));
    assert_eq!(
        post("inquire", json!([])),
        json!({ "results": [], "inquired": true }).into()
    );
    assert!(post("store", json!(0)).as_object().is_some());
}

/// Spec: V1
#[test]
fn all_responses_with_a_body_support_velocypack() {
    let agency = shared();
    for path in [
        "/_api/agency/config",
        "/_api/agency/state",
        "/_api/agency/stores",
        "/_api/agency/poll?index=0",
        "/_api/agency/poll?index=999999&timeout=0",
        "/_api/version",
        "/_admin/status",
        "/_api/job/done",
    ] {
        let response = agency.send("GET", path, &[("accept", VELOCYPACK)], b"");
        assert_eq!(response.status, 200, "{path}");
        unpacked(&response);
    }
}

/// Spec: V1
#[test]
fn only_the_exact_media_type_is_velocypack() {
    let agency = shared();
    let body = packed(json!([["/"]]));
    for near_miss in ["application/x-velocypack; charset=utf-8", "Application/X-VelocyPack"] {
        let headers = [("content-type", near_miss)];
        let response = agency.send("POST", "/_api/agency/read", &headers, &body);
        assert_eq!(response.status, 400, "read as JSON: {near_miss}");
    }

    for near_miss in [
        "application/x-velocypack, */*",
        "application/x-velocypack;q=1",
        "*/*",
        "x",
    ] {
        let headers = [("content-type", VELOCYPACK), ("accept", near_miss)];
        let response = agency.send("POST", "/_api/agency/read", &headers, &body);
        assert_eq!(
            (response.status, response.header("content-type")),
            (200, Some(JSON)),
            "{near_miss}"
        );
    }
}

/// Spec: V1
#[test]
fn unsupported_velocypack_types_are_rejected() {
    let agency = shared();
    for (body, text) in [
        (&b"\x13\x04\x31"[..], "is truncated"),
        (b"\x01\x01", "trailing bytes"),
        (
            b"\x13\x0c\x14\x09\x41a\x31\x41a\x32\x02\x01",
            "duplicate attribute \"a\"",
        ),
        (b"\x13\x0c\x1d\0\0\0\0\0\0\0\0\x01", "an external value"),
        (b"\x13\x05\xf0\x00\x01", "a custom type"),
        (b"\x13\x06\xee\x01\x31\x01", "a tagged value"),
        (b"\x13\x0a\xc8\x01\0\0\0\0\x10\x01", "a packed decimal"),
    ] {
        for endpoint in ["read", "write", "transact", "transient"] {
            let path = format!("/_api/agency/{endpoint}");
            let response = agency.send("POST", &path, &[SENDS_VELOCYPACK], body);
            assert_eq!(response.status, 400, "{text}");
            let message = response.json()["message"].to_string().replace("\\\"", "\"");
            assert!(message.contains(text), "{message}");
        }
    }

    // An empty body is handled as in JSON.
    let response = agency.send("POST", "/_api/agency/write", &[SENDS_VELOCYPACK], b"");
    response.assert_message(400, "Expecting array of arrays as body for writes");
}

/// Spec: CF1, V1
#[test]
fn times_are_doubles_even_if_they_are_integral() {
    let agency = shared();
    let last_acked = wait_for("the configuration of a leader", || {
        let url = format!("{}/_api/agency/config", agency.leader());
        let config = unpacked(&send("GET", &url, &[ACCEPTS_VELOCYPACK], b""));
        config.as_object()?.get("lastAcked")?.as_object().cloned()
    });
    assert_eq!(last_acked.len(), 3);

    for (id, entry) in last_acked.iter() {
        let entry = entry.as_object().unwrap();
        assert!(
            matches!(entry.get("lastAckedTime"), Some(Value::Double(_))),
            "{id}: {entry:?}"
        );
        assert!(
            matches!(entry.get("lastAckedIndex"), Some(Value::Int(_))),
            "{id}: {entry:?}"
        );
        assert!(
            matches!(entry.get("lastAppend"), None | Some(Value::Double(_))),
            "{entry:?}"
        );
    }
}

/// Spec: V1
#[test]
fn an_async_result_has_the_format_that_its_request_accepts() {
    let url = shared().leader();
    let path = format!("{url}/_api/agency/stores");
    let response = send("GET", &path, &[("x-arango-async", "store"), ACCEPTS_VELOCYPACK], b"");
    let job = format!("{url}/_api/job/{}", response.header("x-arango-async-id").unwrap());
    let result = wait_for("the async result", || {
        let response = send("PUT", &job, &[], b"");
        if response.status == 204 { None } else { Some(response) }
    });
    unpacked(&result);
}

/// Spec: V3
#[test]
fn error_bodies_follow_accept() {
    let agency = shared();
    for (method, path, body, status) in [
        ("GET", "/_api/agency/unknown", &b""[..], 404),
        ("PUT", "/_api/agency/read", b"", 405),
        ("GET", "/nowhere", b"", 501),
        ("GET", "/_db/other/_api/version", b"", 404),
        ("POST", "/_api/agency/write", b"[[]", 400),
        ("POST", "/_api/agency/read", b"[1]", 418),
        ("POST", "/_api/agency/transact", br#"[[{"/.agency":1}]]"#, 403),
        ("PUT", "/_api/agency/config", br#"{"delayAddFollower":-1}"#, 500),
        ("POST", "/_api/agency/inquire", br#"["v3-unknown"]"#, 404),
        ("GET", "/_api/job/7777777", b"", 404),
    ] {
        let plain = agency.send(method, path, &[], body);
        assert_eq!(
            (plain.status, plain.header("content-type")),
            (status, Some(JSON)),
            "{path}"
        );

        let expected = Value::from(serde_json::from_slice::<serde_json::Value>(&plain.body).unwrap());
        let response = agency.send(method, path, &[ACCEPTS_VELOCYPACK], body);
        assert_eq!((response.status, unpacked(&response)), (status, expected), "{path}");
    }

    // The format of the request does not matter.
    let response = agency.send("POST", "/_api/agency/write", &[SENDS_VELOCYPACK], b"[[]");
    assert_eq!((response.status, response.header("content-type")), (400, Some(JSON)));

    // An error without a body stays empty.
    let response = agency.send("POST", "/_api/agency/store", &BOTH, b"\x17");
    assert_eq!((response.status, response.body.len()), (500, 0));

    let follower = format!("{}/_api/agency/read", agency.follower());
    let response = send("POST", &follower, &BOTH, &packed(json!([["/"]])));
    assert_eq!((response.status, response.body.len()), (307, 0));
    assert!(response.header("location").is_some());
}

/// Spec: V2
#[test]
fn any_other_content_type_is_json() {
    let agency = shared();
    let key = unique("v2");
    let body = json!([[{ &key: "ü" }]]).to_string();

    for media_type in [
        "application/json",
        "application/json; charset=utf-8",
        "text/plain",
        "application/x-www-form-urlencoded",
        "whatever/else",
    ] {
        let headers = [("content-type", media_type), ("accept", "text/html, */*")];
        let response = agency.send("POST", "/_api/agency/write", &headers, body.as_bytes());
        assert_eq!(response.status, 200, "{media_type}");
        let shown = response.header("content-type");
        assert_eq!(shown, Some("application/json; charset=utf-8"));
    }

    let with_mark = format!("\u{feff}{body}");
    assert_eq!(agency.post_raw("write", &with_mark).status, 200);
    let read = agency.post("read", &json!([[&key]]));
    assert_eq!(read.json(), json!([{ &key: "ü" }]));
    assert!(read.body.is_ascii(), "all other characters are escaped");
}

/// Spec: V4
#[test]
fn velocypack_may_repeat_a_precondition() {
    // [[{"r": 1}, {"p": 1, "q": 1, "p": 1}]]
    let body = b"\x13\x18\x13\x15\x14\x06\x41r\x31\x01\x14\x0c\x41p\x31\x41q\x31\x41p\x31\x03\x02\x01";
    let agency = Agency::simulated(1);
    for (p, status) in [(1, 200), (2, 412)] {
        agency.write(json!([[{ "p": p, "q": 1 }]]));
        let response = agency.send("POST", "/_api/agency/write", &[SENDS_VELOCYPACK], body);
        assert_eq!(response.status, status);
    }
}
