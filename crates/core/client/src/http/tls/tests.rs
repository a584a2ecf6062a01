//! Handshakes with a server on the loopback interface.

use std::io::{Read, Write};
use std::net::TcpListener;

use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, KeyPair, date_time_ymd};
use rustls::server::WebPkiClientVerifier;
use rustls::sign::CertifiedKey;
use rustls::{ALL_VERSIONS, RootCertStore, ServerConfig, ServerConnection, Stream};
use tempfile::NamedTempFile;

use super::*;
use crate::http::{HttpClient, HttpOptions, Request};
use agencysh_control::RunControl;

/// A self-signed certificate and its key.
struct Identity {
    certificate: NamedTempFile,
    key: NamedTempFile,
}

impl Identity {
    /// Like `openssl req -x509`, marks the certificate as that of an authority.
    fn new(common_name: &str, alternative: Option<&str>, change: fn(&mut CertificateParams)) -> Self {
        let mut params = CertificateParams::new(Vec::from_iter(alternative.map(str::to_owned))).unwrap();
        params.distinguished_name.push(DnType::CommonName, common_name);
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        change(&mut params);

        let key = KeyPair::generate().unwrap();
        let [certificate, key] = [params.self_signed(&key).unwrap().pem(), key.serialize_pem()].map(|pem| {
            let mut file = NamedTempFile::new().unwrap();
            file.write_all(pem.as_bytes()).unwrap();
            file
        });
        Self { certificate, key }
    }

    fn read(&self) -> CertifiedKey {
        read_certified_key(&self.certificate.path().into(), &self.key.path().into()).unwrap()
    }

    fn trusted(&self) -> TlsOptions {
        TlsOptions {
            ca_file: Some(self.certificate.path().into()),
            ..TlsOptions::default()
        }
    }
}

/// Checks the status or error of a request in each version of TLS. The server requires `client`, if there is one.
#[track_caller]
fn assert_outcome(server: &CertifiedKey, client: Option<&Identity>, tls: &TlsOptions, expected: &str) {
    let provider = Arc::new(super::crypto_provider());
    let verifier = client.map_or_else(WebPkiClientVerifier::no_client_auth, |client| {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(client.read().cert);
        WebPkiClientVerifier::builder_with_provider(roots.into(), Arc::clone(&provider))
            .build()
            .unwrap()
    });

    for version in ALL_VERSIONS {
        let config = ServerConfig::builder_with_provider(Arc::clone(&provider))
            .with_protocol_versions(&[version])
            .unwrap()
            .with_client_cert_verifier(Arc::clone(&verifier))
            .with_cert_resolver(Arc::new(SingleCertAndKey::from(server.clone())));
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("https://localhost:{}", listener.local_addr().unwrap().port());
        let serving = std::thread::spawn(move || {
            let (mut socket, _) = listener.accept().unwrap();
            let mut session = ServerConnection::new(config.into()).unwrap();
            let mut stream = Stream::new(&mut session, &mut socket);
            if stream.read_exact(&mut [0]).is_ok() {
                stream.write_all(b"HTTP/1.1 204 No Content\r\n\r\n").unwrap();
            }
            socket
        });

        let http = HttpClient::new(HttpOptions {
            tls: tls.clone(),
            ..HttpOptions::default()
        });
        let result = http.unwrap().send(Request::new("GET", url), &RunControl::default());
        let outcome = result.map_or_else(|error| error.to_string(), |response| response.message);
        assert!(outcome.contains(expected), "{version:?}: {outcome}");
        serving.join().unwrap();
    }
}

#[test]
fn a_certificate_in_the_ca_file_is_trusted_for_its_names_while_it_is_valid() {
    let expired = Identity::new("localhost", None, |params| params.not_after = date_time_ymd(2001, 1, 1));
    let early = Identity::new("localhost", None, |params| {
        params.not_before = date_time_ymd(3001, 1, 1)
    });
    for (server, expected) in [
        (Identity::new("db", Some("localhost"), |_| {}), "No Content"),
        (Identity::new("localhost", None, |_| {}), "No Content"),
        (Identity::new("localhost", Some("db"), |_| {}), "not valid for name"),
        (Identity::new("db", None, |_| {}), "not valid for name"),
        (expired, "expired"),
        (early, "not valid yet"),
    ] {
        assert_outcome(&server.read(), None, &server.trusted(), expected);
    }
}

#[test]
fn neither_the_name_nor_a_copy_of_a_trusted_certificate_is_enough() {
    let [server, impostor] = [(); 2].map(|()| Identity::new("db", Some("localhost"), |_| {}));
    assert_outcome(
        &impostor.read(),
        None,
        &server.trusted(),
        "not signed by a trusted authority",
    );

    let copied = CertifiedKey::new(server.read().cert, impostor.read().key);
    assert_outcome(&copied, None, &server.trusted(), "has not signed the handshake");
}

#[test]
fn a_client_certificate_is_presented_to_a_server_that_requires_one() {
    let server = Identity::new("localhost", None, |_| {});
    let client = Identity::new("operator", None, |params| params.is_ca = IsCa::ExplicitNoCa);
    let mut tls = server.trusted();
    assert_outcome(&server.read(), Some(&client), &tls, "client certificate");

    tls.client_cert = Some(client.certificate.path().into());
    tls.client_key = Some(client.key.path().into());
    assert_outcome(&server.read(), Some(&client), &tls, "No Content");
}
