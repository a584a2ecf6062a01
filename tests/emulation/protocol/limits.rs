//! Limits that protect agents from their clients.

use std::io::{ErrorKind, Read, Write};
use std::net::TcpStream;
use std::time::Duration;

use agencysh_client::JwtSecret;
use agencysh_client::auth::{TOKEN_LIFETIME, sign};
use agencysh_emulator::agent::raft::network::{RAFT_ADDRESS, raft_address};
use agencysh_emulator::agent::raft::types::node_id;
use agencysh_emulator::agent::{AgentConfig, JwtSecrets, ServerLimits};
use serde_json::json;

use crate::protocol::support::{Agency, Response, TIMEOUT, send, try_send, wait_for, wait_until};
use crate::wait::with_doubled_timeout;

/// Shorter than all other timeouts here. Tests that need a request to fit into it double it on a busy machine.
const SHORT_TIMEOUT: Duration = Duration::from_millis(300);

/// Starts a single agent with changed limits.
fn limited(change: impl Fn(&mut ServerLimits) + Send + Sync + 'static) -> (Agency, String) {
    let agency = Agency::start_configured(1, move |config: &mut AgentConfig| change(&mut config.limits));
    let url = agency.leader();
    (agency, url)
}

/// A client that sends raw bytes.
struct Client(TcpStream);

impl Client {
    fn connect(url: &str) -> Self {
        let stream = TcpStream::connect(url.trim_start_matches("http://")).unwrap();
        stream.set_read_timeout(Some(TIMEOUT)).unwrap();
        Self(stream)
    }

    fn write(&mut self, text: &str) {
        self.0.write_all(text.as_bytes()).unwrap();
    }

    fn with_request(url: &str, path: &str) -> Self {
        let mut client = Self::connect(url);
        client.get(path);
        client
    }

    fn get(&mut self, path: &str) {
        self.write(&format!("GET {path} HTTP/1.1\r\nHost: x\r\n\r\n"));
    }

    /// Returns all data up to the end of the connection.
    fn read_to_end(&mut self) -> String {
        let mut text = Vec::new();
        match self.0.read_to_end(&mut text) {
            Ok(_) => {}
            Err(error) => assert_eq!(error.kind(), ErrorKind::ConnectionReset, "{error}"),
        }
        String::from_utf8_lossy(&text).into_owned()
    }

    /// Reads the response to a request, up to its last brace.
    fn read_response(&mut self) -> String {
        let mut text = String::new();
        let mut bytes = [0; 4096];
        while !text.ends_with('}') {
            let read = self.0.read(&mut bytes).unwrap();
            assert!(read > 0, "closed after {text:?}");
            text += &String::from_utf8_lossy(&bytes[..read]);
        }
        text
    }

    /// Returns true if the agent has closed the connection.
    fn is_closed(&mut self) -> bool {
        self.0.set_read_timeout(Some(Duration::from_millis(1))).unwrap();
        let closed = match self.0.read(&mut [0]) {
            Ok(read) => read == 0,
            Err(error) => !matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut),
        };
        self.0.set_read_timeout(Some(TIMEOUT)).unwrap();
        closed
    }
}

const LONG_POLL: &str = "/_api/agency/poll?index=1000000&timeout=300";

/// Opens a connection whose request has started: the agent waits for the body.
fn busy(url: &str) -> Client {
    let mut client = Client::connect(url);
    client.write("POST /_api/agency/write HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 9\r\n\r\n");
    let mut interim = [0; 25];
    client.0.read_exact(&mut interim).unwrap();
    assert_eq!(&interim, b"HTTP/1.1 100 Continue\r\n\r\n");
    client
}

#[test]
fn a_new_connection_replaces_the_one_that_is_idle_for_longest() {
    let (_agency, url) = limited(|limits| limits.max_clients = 3);
    let mut silent: Vec<Client> = (0..3)
        .map(|_| {
            let mut client = Client::with_request(&url, "/_api/version");
            client.read_response();
            client
        })
        .collect();
    silent[0].get("/_api/version");
    silent[0].read_response();

    let mut new = Client::with_request(&url, "/_api/version");
    assert!(new.read_response().starts_with("HTTP/1.1 200"));
    assert_eq!(silent[1].read_to_end(), "", "the least recently used one");

    for client in [&mut silent[0], &mut new] {
        client.get("/_api/version");
        assert!(client.read_response().starts_with("HTTP/1.1 200"));
    }
}

#[test]
fn a_new_client_gets_503_when_all_connections_are_busy() {
    let (_agency, url) = limited(|limits| limits.max_clients = 2);
    // The client of these tests may have used one of the two connections, which was idle.
    let _busy = [busy(&url), busy(&url)];
    let rejected = Client::with_request(&url, "/_api/version").read_to_end();
    assert!(rejected.starts_with("HTTP/1.1 503"), "{rejected}");
    assert!(
        rejected.contains("21003") && rejected.contains("too many clients"),
        "{rejected}"
    );
}

#[test]
fn other_agents_can_connect_when_all_connections_are_busy() {
    let agency = Agency::start_configured(3, |config| config.limits.max_clients = 2);
    let leader_id = agency.leader_id();
    let leader = agency.url_of(&leader_id);
    let pool: Vec<(String, String)> = agency.members().into_iter().map(|(url, id)| (id, url)).collect();
    let _busy = [busy(&leader), busy(&leader)];

    let raft = |target: &str| {
        let mut agent = Client::connect(&leader);
        agent.write(&format!(
            "POST /_api/agency_priv/raft-vote HTTP/1.1\r\n{RAFT_ADDRESS}: {}\r\n\
             Content-Length: 2\r\n\r\n{{}}",
            raft_address(&pool, node_id(target)),
        ));
        agent.read_response()
    };

    assert!(raft(&leader_id).starts_with("HTTP/1.1 400"), "the request is handled");
    assert!(raft("another agent").starts_with("HTTP/1.1 503"));
}

#[test]
fn a_slow_request_head_is_aborted() {
    let (_agency, url) = limited(|limits| limits.head_timeout = SHORT_TIMEOUT);
    let mut slow = Client::connect(&url);
    let mut bytes = b"GET /_api/version HTTP/1.1\r\nX: "
        .iter()
        .chain(std::iter::repeat(&b'x'));
    wait_until("the end of the connection", || {
        let gone = slow.0.write_all(&[*bytes.next().unwrap()]).is_err();
        gone || slow.is_closed()
    });
}

#[test]
fn an_idle_connection_stays_open() {
    let attempt = |timeout: Duration| {
        let (agency, url) = limited(move |limits| limits.head_timeout = timeout);
        let idle = Client::with_request(&url, "/_api/version");
        (agency, url, idle)
    };
    let (_agency, url, mut idle) = with_doubled_timeout(SHORT_TIMEOUT.as_millis() as u64, attempt, |(_, _, idle)| {
        idle.0.peek(&mut [0]).is_ok_and(|read| read > 0)
    });
    idle.read_response();

    let mut incomplete = Client::connect(&url);
    incomplete.write("GET");
    // It began its request after the response to the other one.
    assert_eq!(incomplete.read_to_end(), "");
    idle.get("/_api/version");
    assert!(idle.read_response().starts_with("HTTP/1.1 200"));
}

#[test]
fn a_slow_body_gets_408() {
    let (_agency, url) = limited(|limits| limits.stall_timeout = SHORT_TIMEOUT);
    for headers in ["", "x-arango-async: store\r\n"] {
        let mut slow = Client::connect(&url);
        slow.write(&format!(
            "POST /_api/agency/write HTTP/1.1\r\n{headers}Content-Length: 1000000\r\n\r\n"
        ));
        wait_until("the end of the connection", || {
            let gone = slow.0.write_all(b"[").is_err();
            gone || readable(&slow)
        });
        let response = slow.read_to_end();
        assert!(response.starts_with("HTTP/1.1 408"), "{response:?}");
        assert!(
            response.contains("timeout while reading the request body"),
            "{response}"
        );
    }
}

/// Whether data or the end of the connection has arrived.
fn readable(client: &Client) -> bool {
    client.0.set_read_timeout(Some(Duration::from_millis(5))).unwrap();
    let readable = client.0.peek(&mut [0]).is_ok();
    client.0.set_read_timeout(Some(TIMEOUT)).unwrap();
    readable
}

#[test]
fn a_client_that_does_not_read_its_response_is_disconnected() {
    let write = json!([[{ "big": "x".repeat(16 << 20) }]]).to_string();
    let attempt = |timeout: Duration| {
        let (_agency, url) = limited(move |limits| limits.stall_timeout = timeout);
        let post = |endpoint: &str, body: &str| {
            let url = format!("{url}/_api/agency/{endpoint}");
            try_send("POST", &url, &[], body.as_bytes())
                .ok()
                .filter(|response| response.status == 200)
        };

        post("write", &write)?;
        let client = Client::with_request(&url, "/_api/agency/state");
        wait_for("reset of the connection", || client.0.take_error().unwrap());

        // Others are not affected.
        let read = post("read", r#"[["/big"]]"#)?.json();
        read[0]["big"].as_str().map(str::len)
    };

    assert_eq!(
        with_doubled_timeout(SHORT_TIMEOUT.as_millis() as u64, attempt, Option::is_some),
        Some(16 << 20)
    );
}

#[test]
fn too_many_polls_are_rejected() {
    let (_agency, url) = limited(|limits| limits.max_polls = 2);
    let mut polls = [
        Client::with_request(&url, LONG_POLL),
        Client::with_request(&url, LONG_POLL),
    ];
    let rejected = wait_for("both polls pending", || {
        // The request below may have come before one of the polls, which was rejected then.
        for poll in &mut polls {
            if readable(poll) {
                *poll = Client::with_request(&url, LONG_POLL);
            }
        }
        let path = "/_api/agency/poll?index=1000000&timeout=0";
        let response = send("GET", &format!("{url}{path}"), &[], b"");
        if response.status == 200 { None } else { Some(response) }
    });

    rejected.assert_error(503, 21003);
    assert!(
        rejected.json()["errorMessage"].as_str().unwrap().contains("polls"),
        "{rejected:?}"
    );

    // A poll for existing entries does not wait.
    let at_once = send("GET", &format!("{url}/_api/agency/poll?index=1"), &[], b"");
    assert_eq!(at_once.status, 200);
}

#[test]
fn a_body_above_the_limit_is_rejected() {
    let (_agency, url) = limited(|limits| limits.max_body_bytes = 1000);
    let write = |bytes: usize| -> Response {
        let body = json!([[{ "a": "x".repeat(bytes) }]]).to_string();
        send("POST", &format!("{url}/_api/agency/write"), &[], body.as_bytes())
    };
    assert_eq!(write(900).status, 200);
    write(1000).assert_error(413, 413);
}

fn send_async(url: &str, path: &str) -> Response {
    send("GET", &format!("{url}{path}"), &[("x-arango-async", "store")], b"")
}

/// Starts an async request, and returns the URL of its job.
fn start_job(url: &str, path: &str) -> String {
    let accepted = send_async(url, path);
    assert_eq!(accepted.status, 202);
    format!("{url}/_api/job/{}", accepted.header("x-arango-async-id").unwrap())
}

#[test]
fn async_requests_are_limited_by_number_and_age() {
    // Each limit has its own agent, so that no timeout ends the check of another limit.

    let (_agency, url) = limited(|limits| limits.max_jobs = 1);
    start_job(&url, LONG_POLL);
    send_async(&url, LONG_POLL).assert_error(503, 21003);

    let (_agency, url) = limited(|limits| {
        limits.max_jobs = 1;
        limits.job_timeout = SHORT_TIMEOUT;
    });
    let job = start_job(&url, LONG_POLL);
    let response = wait_for("the timeout of the job", || {
        let response = send("PUT", &job, &[], b"");
        if response.status == 204 { None } else { Some(response) }
    });
    response.assert_error(408, 408);
    wait_until("room for another job", || {
        send_async(&url, "/_api/version").status == 202
    });

    let (_agency, url) = limited(|limits| limits.job_result_lifetime = SHORT_TIMEOUT);
    let job = start_job(&url, "/_api/version");
    wait_until("expiry of the result", || send("GET", &job, &[], b"").status == 404);
}

#[test]
fn http2_clients_have_the_same_limits() {
    let (_agency, url) = limited(|limits| limits.head_timeout = SHORT_TIMEOUT);
    let mut silent = Client::connect(&url);
    silent.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    // The agent sends its settings, and then closes the connection.
    silent.read_to_end();
}

/// Starts an agent with authentication, one connection and one async job. Returns it with its URL and a valid
/// authorization header.
fn with_authentication() -> (Agency, String, String) {
    let secret = JwtSecret::new(b"s3cret").unwrap();
    let authorization = format!("bearer {}", sign(&secret, "test", TOKEN_LIFETIME).unwrap());
    let agency = Agency::start_configured(1, move |config: &mut AgentConfig| {
        config.authentication = Some(JwtSecrets::new(vec![secret.clone()]));
        config.limits.max_clients = 1;
        config.limits.max_jobs = 1;
    });
    let url = agency.leader();
    (agency, url, authorization)
}

/// Checks that an authenticated client can still start an async request.
#[track_caller]
fn assert_served(url: &str, authorization: &str) {
    let headers = [("authorization", authorization), ("x-arango-async", "store")];
    assert_eq!(send("GET", &format!("{url}/_api/version"), &headers, b"").status, 202);
}

#[test]
fn an_unauthenticated_request_gets_its_response_before_the_body() {
    let (_agency, url, authorization) = with_authentication();
    for (path, headers, status) in [
        ("/x", "Content-Length: 1000000", 501),
        ("/x", "Content-Length: 1000000\r\nContent-Encoding: gzip", 501),
        ("/x", "Transfer-Encoding: chunked", 501),
        ("/_api/agency/write", "Content-Length: 1000000", 401),
        ("/_api/agency/write", "Transfer-Encoding: chunked", 401),
        // Agents have no users.
        ("/_open/auth", "Content-Length: 100", 501),
    ] {
        let mut client = Client::connect(&url);
        client.write(&format!(
            "POST {path} HTTP/1.1\r\nx-arango-async: store\r\n{headers}\r\n\r\n"
        ));

        let response = client.read_to_end();
        assert!(
            response.starts_with(&format!("HTTP/1.1 {status} ")),
            "{path} {headers}: {response}"
        );
        assert!(response.contains("\r\nConnection: close\r\n"), "{response}");
    }

    assert_served(&url, &authorization);
}

#[test]
fn a_response_is_not_lost_during_a_large_upload() {
    let (_agency, url, _) = with_authentication();
    let body = vec![b' '; 32 << 20];
    for (path, status) in [("/_api/agency/write", 401), ("/x", 501)] {
        assert_eq!(send("POST", &format!("{url}{path}"), &[], &body).status, status);
    }
}

// These are frame types and a flag of HTTP/2 (RFC 9113 §6).
const HEADERS: u8 = 1;
const SETTINGS: u8 = 4;
const END_HEADERS: u8 = 4;

fn http2_frame(frame_type: u8, flags: u8, stream: u32, payload: &[u8]) -> Vec<u8> {
    let length = u32::try_from(payload.len()).unwrap().to_be_bytes();
    [&length[1..], &[frame_type, flags], &stream.to_be_bytes(), payload].concat()
}

/// A short header field as a literal without indexing (RFC 7541 §6.2.2).
fn hpack_field(name: &str, value: &str) -> Vec<u8> {
    let name_length = u8::try_from(name.len()).unwrap();
    let value_length = u8::try_from(value.len()).unwrap();
    [&[0, name_length], name.as_bytes(), &[value_length], value.as_bytes()].concat()
}

#[test]
fn unauthenticated_http2_requests_get_their_responses_before_the_bodies() {
    const STREAMS: u32 = 50;
    let (_agency, url, authorization) = with_authentication();

    // These are the entries of the static table for POST and http.
    let mut head = vec![0x83, 0x86];
    for (name, value) in [
        (":path", "/x"),
        (":authority", "x"),
        ("x-arango-async", "store"),
        ("content-length", "1000000"),
    ] {
        head.extend(hpack_field(name, value));
    }

    let mut bytes = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".to_vec();
    bytes.extend(http2_frame(SETTINGS, 0, 0, b""));
    for stream in 0..STREAMS {
        // The streams of a client have odd numbers.
        bytes.extend(http2_frame(HEADERS, END_HEADERS, 2 * stream + 1, &head));
    }

    let mut client = Client::connect(&url);
    client.0.write_all(&bytes).unwrap();

    let mut responses = 0;
    while responses < STREAMS {
        let mut head = [0; 9];
        client.0.read_exact(&mut head).unwrap();
        let length = u32::from_be_bytes([0, head[0], head[1], head[2]]);
        client.0.read_exact(&mut vec![0; length as usize]).unwrap();
        responses += u32::from(head[3] == HEADERS);
    }

    assert_served(&url, &authorization);
}
