//! Agents with TLS.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::sync::{Arc, LazyLock};

use agencysh_emulator::agent::{AgentConfig, ServerCertificate};
use rustls::pki_types::{CertificateDer, ServerName};
use serde_json::json;

use crate::protocol::support::{Agency, Configure, TIMEOUT, config, send, unique, wait_for, wait_until};

/// A self-signed certificate with its key.
static SELF_SIGNED: LazyLock<(ServerCertificate, CertificateDer<'static>)> = LazyLock::new(|| {
    let generated = rcgen::generate_simple_self_signed(vec!["127.0.0.1".to_owned()]).unwrap();
    let file = tempfile::NamedTempFile::new().unwrap();
    let pem = format!("{}{}", generated.signing_key.serialize_pem(), generated.cert.pem());
    std::fs::write(file.path(), pem).unwrap();
    (
        ServerCertificate::from_file(file.path()).unwrap(),
        generated.cert.der().clone(),
    )
});

/// Enables TLS for the agents with these indexes, and adapts the endpoints in the pool.
fn with_tls(indexes: &'static [usize]) -> impl Configure {
    move |agent: &mut AgentConfig| {
        for (index, (id, endpoint)) in agent.pool.iter_mut().enumerate() {
            if indexes.contains(&index) {
                *endpoint = endpoint.replace("tcp://", "ssl://");
                if *id == agent.id {
                    agent.endpoint.clone_from(endpoint);
                    agent.certificate = Some(SELF_SIGNED.0.clone());
                }
            }
        }
    }
}

/// Returns the agency of the tests that stop no agents.
fn shared() -> &'static Agency {
    static SHARED: LazyLock<Agency> = LazyLock::new(|| Agency::start_configured(3, with_tls(&[0, 1, 2])));
    &SHARED
}

fn connect(url: &str) -> TcpStream {
    let stream = TcpStream::connect(url.rsplit("//").next().unwrap()).unwrap();
    stream.set_read_timeout(Some(TIMEOUT)).unwrap();
    stream
}

/// Returns the protocol that a TLS handshake negotiates.
fn negotiated(url: &str, offered: &[&[u8]]) -> Option<Vec<u8>> {
    let mut roots = rustls::RootCertStore::empty();
    roots.add(SELF_SIGNED.1.clone()).unwrap();
    let provider = Arc::new(agencysh_client::http::crypto_provider());
    let mut config = rustls::ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(roots)
        .with_no_client_auth();
    config.alpn_protocols = offered.iter().map(|protocol| protocol.to_vec()).collect();

    let name = ServerName::try_from("127.0.0.1").unwrap();
    let mut session = rustls::ClientConnection::new(Arc::new(config), name).unwrap();
    session.complete_io(&mut connect(url)).unwrap();
    session.alpn_protocol().map(<[u8]>::to_vec)
}

#[test]
fn an_agent_with_tls_restarts_with_its_persisted_state() {
    let directory = tempfile::tempdir().unwrap();
    let agency = Agency::start_in(directory.path(), with_tls(&[0, 1, 2]));
    let key = unique("back");
    agency.write_once(json!({ &key: 1 }), "first");

    let leader = agency.leader_id();
    agency.cluster.stop(&leader).unwrap();
    let index = agency.write_once(json!({ &key: 2 }), "second");
    agency.cluster.restart(&leader).unwrap();
    let url = agency.url_of(&leader);
    assert!(url.starts_with("https://"), "{url}");

    wait_until("the agent in sync", || {
        config(&url)["commitIndex"].as_u64() >= Some(index)
    });
}

#[test]
fn agents_with_and_without_tls_form_one_agency() {
    let agency = Agency::start_configured(3, with_tls(&[1]));
    let key = unique("mixed");
    let index = agency.write(json!([[{ &key: 1 }]]))[0];
    for (url, _) in agency.members() {
        wait_until("every agent in sync", || {
            config(&url)["commitIndex"].as_u64() >= Some(index)
        });
    }

    let secure = agency
        .members()
        .iter()
        .filter(|(url, _)| url.starts_with("https://"))
        .count();
    assert_eq!(secure, 1);
}

/// Spec: E4
#[test]
fn a_follower_redirects_to_https_when_the_leader_uses_tls() {
    let agency = shared();
    let response = wait_for("a redirect", || {
        let url = format!("{}/_db/_system//_api/agency/read", agency.follower());
        let response = send("POST", &url, &[], b"[[\"/\"]]");
        if response.status == 307 { Some(response) } else { None }
    });

    let location = response.header("location").unwrap();
    let (origin, path) = location.split_at(location.find("/_api").unwrap());
    assert_eq!(path, "/_api/agency/read");
    assert!(agency.members().iter().any(|(url, _)| url == origin), "{location}");
    assert!(location.starts_with("https://127.0.0.1:"), "{location}");
}

#[test]
fn configuration_and_tree_have_ssl_endpoints() {
    let agency = shared();
    let shown = config(&agency.leader());
    let of_tree = agency.read("/.agency");

    for pool in [&shown["configuration"]["pool"], &of_tree[".agency"]["pool"]] {
        let endpoints: Vec<_> = pool.as_object().unwrap().values().collect();
        assert_eq!(endpoints.len(), 3, "{pool}");
        for endpoint in endpoints {
            assert!(endpoint.as_str().unwrap().starts_with("ssl://127.0.0.1:"), "{pool}");
        }
    }

    let own = shown["configuration"]["endpoint"].as_str().unwrap();
    assert!(own.starts_with("ssl://"), "{own}");
}

#[test]
fn clients_can_negotiate_http1_and_http2() {
    let url = shared().leader();
    assert_eq!(negotiated(&url, &[b"http/1.1", b"h2"]), Some(b"h2".to_vec()));
    assert_eq!(negotiated(&url, &[b"http/1.1"]), Some(b"http/1.1".to_vec()));
    assert_eq!(negotiated(&url, &[]), None);
}

#[test]
fn incomplete_handshakes_do_not_block_other_clients() {
    let agency = shared();
    let url = agency.leader();
    let silent: Vec<TcpStream> = (0..64).map(|_| connect(&url)).collect();
    let mut halves: Vec<TcpStream> = (0..8).map(|_| connect(&url)).collect();
    for half in &mut halves {
        // This is an incomplete header of a TLS record.
        half.write_all(&[22, 3, 1, 2, 0, 1]).unwrap();
    }

    let mut plain = connect(&url);
    plain
        .write_all(b"GET /_api/version HTTP/1.1\r\nHost: x\r\n\r\n")
        .unwrap();
    let mut response = Vec::new();
    plain.read_to_end(&mut response).unwrap();
    assert_eq!(response[..2], [21, 3], "an alert: {response:?}");

    let response = send("GET", &format!("{url}/_admin/server/availability"), &[], &[]);
    assert_eq!(response.status, 200);

    let key = unique("held-up");
    agency.write(json!([[{ &key: 1 }]]));
    drop((silent, halves));
}
