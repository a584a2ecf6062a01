//! Invalid input is rejected and changes nothing.

use std::io::{Read, Write};
use std::net::TcpStream;

use agencysh_client::JwtSecret;
use agencysh_client::auth::{TOKEN_LIFETIME, sign};
use agencysh_emulator::agent::JwtSecrets;
use serde_json::{Value, json};

use crate::protocol::support::{Agency, send};

/// Sends raw bytes, shuts down the sending side and returns the response.
fn send_raw(url: &str, bytes: &[u8]) -> String {
    let mut stream = TcpStream::connect(url.trim_start_matches("http://")).unwrap();
    stream.write_all(bytes).unwrap();
    stream.shutdown(std::net::Shutdown::Write).unwrap();

    let mut response = Vec::new();
    // The agent may reset the connection; what has arrived before is the response.
    let _ = stream.read_to_end(&mut response);
    String::from_utf8_lossy(&response).into_owned()
}

#[test]
fn malformed_requests_change_nothing() {
    let agency = Agency::start(1);
    let leader = agency.leader();
    agency.write(json!([[{ "kept": 1 }]]));
    let before = agency.get("/_api/agency/stores").json();

    let bodies: [&[u8]; 8] = [
        b"\xff\xfe[",
        b"[[{\"a\xc3\":1}]]",
        b"\x00",
        b"[[{\"a\":1e}]]",
        b"[[{\"a\":\"\\ud800\"]]",
        b"[[{\"a\":01}]]",
        b"[[{\"a\":1}]]]",
        b"{\"a\":1",
    ];
    for endpoint in ["write", "transact", "transient", "read", "inquire"] {
        for body in bodies {
            let response = send("POST", &format!("{leader}/_api/agency/{endpoint}"), &[], body);
            assert_eq!(response.status, 400, "{endpoint} {body:?}");
        }
    }

    for endpoint in ["raft-append", "raft-vote", "raft-snapshot"] {
        for body in [&b"{}"[..], b"[", b"\n", b"{}\n{}", b"{\"vote\":{\"leader_id\":7}}"] {
            let url = format!("{leader}/_api/agency_priv/{endpoint}");
            send("POST", &url, &[], body).assert_error(403, 403);
        }
    }

    for request in [
        "POST /_api/agency/write HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\n\r\n[[{\"a\":1}]]",
        "POST /_api/agency/write HTTP/1.1\r\nHost: x\r\nContent-Length: -1\r\n\r\n[[{\"a\":1}]]",
        "POST /_api/agency/write HTTP/9.9\r\n\r\n",
        "nonsense\r\n\r\n",
        "GET /_api/agency/poll?index=%ff&timeout=1e400 HTTP/1.1\r\nHost: x\r\n\r\n",
    ] {
        send_raw(&leader, request.as_bytes());
    }

    assert_eq!(agency.get("/_api/agency/stores").json(), before);
}

/// Request smuggling: a proxy in between may see one request where the agent sees two.
#[test]
fn a_smuggled_request_is_not_authenticated_by_the_outer_one() {
    let secret = JwtSecret::new(b"s3cret").unwrap();
    let token = sign(&secret, "test", TOKEN_LIFETIME).unwrap();
    let agency = Agency::start_configured(1, move |config| {
        config.authentication = Some(JwtSecrets::new(vec![secret.clone()]));
    });
    let leader = agency.leader();
    let body = r#"[[{"inner":1}]]"#;
    let inner = format!(
        "POST /_api/agency/write HTTP/1.1\r\nContent-Length: {}\r\n\r\n{body}",
        body.len()
    );
    let length = inner.len();

    for (framing, before) in [
        (
            format!("Content-Length: {}\r\nTransfer-Encoding: chunked", length + 5),
            "0\r\n\r\n",
        ),
        (
            format!("Transfer-Encoding: chunked\r\nContent-Length: {}", length + 5),
            "0\r\n\r\n",
        ),
        (format!("Content-Length: 0\r\nContent-Length: {length}"), ""),
        (format!("Content-Length: {length}\r\nContent-Length: 0"), ""),
        (format!("Content-Length: 0, {length}"), ""),
        (format!("Content-Length: +{length}"), ""),
        (format!("Content-Length: {length}\r\nTransfer-Encoding: identity"), ""),
        (
            format!("Content-Length: {length}\r\nTransfer-Encoding : chunked"),
            "0\r\n\r\n",
        ),
        ("Content-Length: 0".to_owned(), ""),
    ] {
        let outer = format!("POST /_api/agency/read HTTP/1.1\r\nAuthorization: bearer {token}\r\n{framing}\r\n\r\n");
        let responses = send_raw(&leader, format!("{outer}{before}{inner}").as_bytes());
        let written = responses.contains("results");
        assert!(responses.starts_with("HTTP/1.1 ") && !written, "{framing}: {responses}");
    }

    let authorization = format!("bearer {token}");
    let headers = [("authorization", authorization.as_str())];
    agency
        .send("POST", "/_api/agency/read", &headers, br#"[["inner"]]"#)
        .assert_json(200, json!([{}]));
}

#[test]
fn the_nesting_depth_is_limited() {
    let agency = Agency::simulated(3);
    let path = |segments: usize| vec!["d"; segments].join("/");
    let too_deep = "Too deep nesting in path";
    for segments in [201, 100_000] {
        let body = json!([[{ path(segments): 1 }]]);
        for endpoint in ["write", "transact", "transient"] {
            agency.post(endpoint, &body).assert_message(400, too_deep);
        }
    }

    let nested = |levels: usize| format!("[[{{\"n\":{}1{}}}]]", "[".repeat(levels), "]".repeat(levels));
    assert_eq!(agency.post_raw("write", &nested(100_000)).status, 400);
    assert_eq!(agency.read("/"), json!({}));

    // This is the deepest possible tree: a deep value at the end of a long path.
    let inner: Value = (0..150).fold(json!(1), |value, _| json!({ "v": value }));
    agency.write_once(json!({ path(200): inner }), "deep");
    let response = agency.post("read", &json!([["/"]]));
    assert_eq!(response.status, 200);
    assert_eq!(response.body.iter().filter(|byte| **byte == b'{').count(), 350);

    let old = agency.leader_id();
    agency.cluster.stop(&old).unwrap();
    assert_eq!(agency.post("read", &json!([["/"]])).body, response.body);
}

#[test]
fn aborted_requests_do_no_harm() {
    let agency = Agency::start(1);
    let leader = agency.leader();
    for n in 0..50 {
        let mut stream = TcpStream::connect(leader.trim_start_matches("http://")).unwrap();
        let body = format!("[[{{\"left/{n}\":1}}]]");
        let head = format!(
            "POST /_api/agency/write HTTP/1.1\r\nContent-Length: {}\r\n\r\n",
            body.len()
        );
        stream.write_all(head.as_bytes()).unwrap();
        stream.write_all(&body.as_bytes()[..n % body.len()]).unwrap();
        let mut poll = TcpStream::connect(leader.trim_start_matches("http://")).unwrap();
        poll.write_all(b"GET /_api/agency/poll?index=999 HTTP/1.1\r\nHost: x\r\n\r\n")
            .unwrap();
    }

    agency.write(json!([[{ "stayed": 1 }]]));
    assert_eq!(agency.read("/left"), json!({}));
}

/// Generates the same random input in every run.
struct InputGenerator(u64);

impl InputGenerator {
    fn below(&mut self, end: u64) -> u64 {
        // This is a linear congruential generator, whose high bits are the best.
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (self.0 >> 33) % end
    }

    fn one_of<T: Clone>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len() as u64) as usize].clone()
    }

    fn key(&mut self) -> String {
        let keys = [
            "",
            "/",
            "a",
            "/a",
            "a/b",
            "//a//b/",
            "/a/b/c",
            ".h",
            "/a/.h",
            ".agency",
            "q",
            "é",
            "op",
            "new",
            "val",
            "pos",
            "len",
            "by",
            "step",
            "old",
            "oldNot",
            "oldEmpty",
            "isArray",
            "in",
            "notin",
            "intersectionEmpty",
            "is-write-locked",
            "can-read-lock",
        ];

        self.one_of(&keys).to_owned()
    }

    fn scalar(&mut self) -> Value {
        let scalars = [
            json!(null),
            json!(true),
            json!(0),
            json!(-1),
            json!(7),
            json!(i64::MIN),
            json!(u64::MAX),
            json!(1e300),
            json!(-0.5),
            json!(""),
            json!("x"),
            json!("/a"),
        ];
        self.one_of(&scalars)
    }

    fn operator(&mut self) -> Value {
        let names = [
            "set",
            "delete",
            "increment",
            "decrement",
            "push",
            "prepend",
            "pop",
            "shift",
            "push-queue",
            "erase",
            "replace",
            "read-lock",
            "read-unlock",
            "write-lock",
            "write-unlock",
            "observe",
            "nonsense",
        ];

        let mut operator = json!({ "op": self.one_of(&names) });
        for argument in ["new", "val", "pos", "len", "by", "step"] {
            if self.below(3) == 0 {
                operator[argument] = self.value(2);
            }
        }
        operator
    }

    fn value(&mut self, depth: u64) -> Value {
        match self.below(if depth == 0 { 2 } else { 6 }) {
            0 | 1 => self.scalar(),
            2 => (0..self.below(4)).map(|_| self.value(depth - 1)).collect(),
            3 => self.operator(),
            _ => {
                let members = (0..self.below(4)).map(|_| (self.key(), self.value(depth - 1)));
                Value::Object(members.collect())
            }
        }
    }

    /// Returns a transaction or a query in most cases.
    fn item(&mut self) -> Value {
        let mut operations = json!({});
        for _ in 0..self.below(3) {
            operations[self.key()] = if self.below(2) == 0 {
                self.operator()
            } else {
                self.value(2)
            };
        }

        match self.below(8) {
            0 => self.value(3),
            1 => json!([self.key(), self.key()]),
            2 | 3 => json!([operations]),
            4 => json!([operations, {}, self.key()]),
            _ => {
                let conditions = (0..self.below(3)).map(|_| (self.key(), self.value(2)));
                json!([operations, Value::Object(conditions.collect())])
            }
        }
    }
}

#[test]
fn every_input_gets_a_response() {
    let agency = Agency::start(1);
    let leader = agency.leader();
    let mut generator = InputGenerator(42);
    for round in 0..2000 {
        let body: Value = (0..1 + generator.below(3)).map(|_| generator.item()).collect();
        let endpoint = generator.one_of(&["write", "write", "transact", "transient", "read", "inquire", "store"]);
        let url = format!("{leader}/_api/agency/{endpoint}");
        let response = send("POST", &url, &[], body.to_string().as_bytes());
        let possible = [200, 400, 403, 404, 412, 418];
        let is_malformed_inquiry = endpoint == "inquire" && response.status == 500;
        assert!(
            possible.contains(&response.status) || is_malformed_inquiry,
            "{round} {endpoint} {body}"
        );
        // This panics unless the body is JSON.
        response.json();
    }

    // All accepted writes are committed.
    let index = agency.commit_index();
    let stores = agency.get("/_api/agency/stores").json();
    assert_eq!(stores["spearhead"], stores["read_db"]);
    assert!(index > 100, "{index}");
}
