//! The agency client on real sockets whose other end changes, is slow or is silent.

use std::io::{BufReader, Write};
use std::net::TcpListener;
use std::time::Duration;

use agencysh_client::http::{Endpoint, Routing};
use agencysh_client::{AgencyClient, ClientOptions, Discovery};
use agencysh_control::RunControl;
use agencysh_test_support::relay::Relay;
use agencysh_test_support::stop_cause::StopCause;
use agencysh_test_support::tls::start_tls;
use serde_json::json as value;

use crate::agents::leader_response;
use crate::server::{FullBacklog, MockResponse, MockServer, ReceivedRequest, closed_port, json, read_request, respond};

const CONFIG: &str = "/_api/agency/config";

fn options(endpoints: &[&str]) -> ClientOptions {
    ClientOptions {
        endpoints: endpoints.iter().map(|text| Endpoint::parse(text).unwrap()).collect(),
        ..ClientOptions::default()
    }
}

fn client(endpoints: &[&str]) -> AgencyClient {
    options(endpoints).build(RunControl::default()).unwrap()
}

/// Responds as the first member of `pool`, in an agency of two agents whose own addresses lead nowhere.
fn respond_as(pool: &[&str], request: &ReceivedRequest) -> MockResponse {
    if request.target != CONFIG {
        return leader_response(request);
    }
    let members: serde_json::Map<_, _> = pool
        .iter()
        .map(|id| (id.to_string(), value!("tcp://127.0.0.1:1")))
        .collect();
    json(
        200,
        &value!({ "configuration": { "id": pool[0], "agency size": 2, "pool": members } }).to_string(),
    )
}

fn agent(pool: &'static [&str]) -> MockServer {
    MockServer::start(|request| respond_as(pool, request))
}

fn assert_only_asked(server: &MockServer) {
    let mut targets: Vec<_> = server.requests().into_iter().map(|request| request.target).collect();
    targets.dedup();
    assert_eq!(targets, [CONFIG]);
}

#[test]
fn a_client_stays_with_the_agency_that_it_first_reached() {
    for discovery in [Discovery::Full, Discovery::Off] {
        let port = Relay::to(&agent(&["a", "b"]).url);
        let client = ClientOptions {
            discovery,
            ..options(&[&port.address])
        }
        .build(RunControl::default())
        .unwrap();
        client.get("x").unwrap();

        // The port is balanced over the agents, and they are replaced one after another.
        for pool in [&["b", "a"], &["c", "b"], &["d", "c"]] {
            port.switch_to(&agent(pool).url);
            client.get("x").unwrap();
        }

        let other = agent(&["y", "z"]);
        port.switch_to(&other.url);
        for error in [
            client.get("x").unwrap_err(),
            client.set("x", value!(1)).unwrap_err(),
            client.config(None).unwrap_err(),
        ] {
            assert_eq!(error.kind(), "agency.other_agency");
        }
        assert_only_asked(&other);
    }
}

#[test]
fn a_client_of_a_coordinator_stays_with_its_cluster() {
    let coordinator = |id: &'static str| {
        MockServer::start(move |request| match &*request.target {
            "/_api/cluster/agency-dump" => {
                json(200, &value!({ "agency": { "arango": { "Cluster": id } } }).to_string())
            }
            _ => json(404, "{}"),
        })
    };
    let port = Relay::to(&coordinator("one").url);
    client(&[&port.address, &closed_port()]).get("Cluster").unwrap();
    let client = client(&[&port.address]);
    assert_eq!(client.get("Cluster").unwrap(), Some(value!("one")));

    for other in [coordinator("two"), agent(&["a", "b"])] {
        port.switch_to(&other.url);
        assert_eq!(client.get("Cluster").unwrap_err().kind(), "agency.other_agency");
    }
}

#[test]
fn an_agent_with_an_incomplete_pool_decides_nothing() {
    let empty = agent(&["new"]);
    let member = agent(&["a", "b"]);
    let port = Relay::to(&empty.url);
    let client = client(&[&port.address]);

    for _ in 0..2 {
        port.switch_to(&empty.url);
        assert_eq!(client.config(None).unwrap()["configuration"]["id"], "new");
        port.switch_to(&member.url);
        client.get("x").unwrap();
    }
}

#[test]
fn a_server_that_closes_every_connection_is_asked_before_each_request() {
    let server = MockServer::start(|request| {
        let MockResponse::Raw(bytes) = respond_as(&["a", "b"], request) else {
            unreachable!()
        };
        MockResponse::RawClose(
            String::from_utf8(bytes)
                .unwrap()
                .replacen("\r\n", "\r\nConnection: close\r\n", 1)
                .into(),
        )
    });
    let client = client(&[&server.url]);
    client.get("x").unwrap();
    let earlier = server.requests().len();

    client.get("x").unwrap();
    let targets: Vec<_> = server
        .requests()
        .into_iter()
        .skip(earlier)
        .map(|request| request.target)
        .collect();
    assert_eq!(targets, [CONFIG, "/_api/agency/read"]);
}

#[test]
fn the_error_of_one_endpoint_is_not_that_of_the_operation() {
    let good = agent(&["a", "b"]);
    let mut bad = vec![
        start_tls(leader_response),
        MockServer::start(|_| MockResponse::RawClose(b"SSH-2.0\r\n\r\n".into())).url,
    ];
    for status in [401, 403, 404] {
        bad.push(MockServer::start(move |_| respond(status, &[], "")).url);
    }

    for url in &bad {
        client(&[url, &good.url]).get("x").unwrap();
        client(&[url, &good.url]).set("x", value!(1)).unwrap();
        client(&[url]).get("x").unwrap_err();
    }
    assert_eq!(
        client(&[&bad[4], &bad[2]]).get("x").unwrap_err().kind(),
        "agency.unauthorized"
    );
}

#[test]
fn a_response_that_is_still_arriving_is_not_dropped() {
    // The response takes more than a third of the timeout, and there is no second one.
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let mut options = options(&[&listener.local_addr().unwrap().to_string()]);
    options.timeout = Duration::from_secs(9);
    options.discovery = Discovery::Redirects;
    let server = std::thread::spawn(move || {
        let (mut stream, _) = listener.accept().unwrap();
        read_request(&mut BufReader::new(&stream), 0).unwrap();
        stream
            .write_all(b"HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n")
            .unwrap();
        for byte in br#"[{"arango":{"x":1}}]"# {
            std::thread::sleep(Duration::from_millis(170));
            stream.write_all(&[*byte]).unwrap();
        }
    });

    assert_eq!(
        options.build(RunControl::default()).unwrap().get("x").unwrap(),
        Some(value!(1))
    );
    server.join().unwrap();
}

#[test]
fn a_silent_proxy_delays_neither_a_deadline_nor_an_interrupt() {
    let never_responds = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = never_responds.local_addr().unwrap();
    let never_accepts = FullBacklog::new();

    for url in [
        format!("http://{address}"),
        format!("socks5://{address}"),
        never_accepts.address.clone(),
    ] {
        for cause in StopCause::ALL {
            let control = RunControl::default();
            let mut options = options(&["agent.invalid"]);
            options.access.routing = Routing::new(Some(url.parse().unwrap()), Vec::new());
            let client = options.build(control.clone()).unwrap();
            cause.assert_stops(&url, &control, || {
                assert_eq!(client.get("x").unwrap_err().kind(), "run.stopped")
            });
        }
    }
}
