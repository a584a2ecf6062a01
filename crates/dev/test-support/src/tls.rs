//! A mock server with TLS, which handles one request per connection.

use std::io::{BufReader, Write as _};
use std::net::TcpListener;
use std::sync::Arc;

use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::WebPkiClientVerifier;
use rustls::server::danger::ClientCertVerifier;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{RootCertStore, ServerConfig, ServerConnection, StreamOwned};

use crate::server::{MockResponse, ReceivedRequest, read_request};

/// Starts a server with a self-signed certificate, and returns its URL; `handler` must return [`MockResponse::Raw`].
pub fn start_tls(handler: impl Fn(&ReceivedRequest) -> MockResponse + Send + 'static) -> String {
    let (certificate, key) = self_signed();
    start_tls_with(&certificate, &key, handler)
}

/// Like [`start_tls`], with this chain and key in PEM. The certificates may be invalid.
pub fn start_tls_with(
    chain: &str,
    key: &str,
    handler: impl Fn(&ReceivedRequest) -> MockResponse + Send + 'static,
) -> String {
    serve(chain, key, WebPkiClientVerifier::no_client_auth(), move |request, _| {
        handler(request)
    })
}

/// Like [`start_tls`], but asks for the self-signed certificate `client`. `handler` learns whether it was presented.
pub fn start_tls_asking_for(
    client: &str,
    handler: impl Fn(&ReceivedRequest, bool) -> MockResponse + Send + 'static,
) -> String {
    let mut roots = RootCertStore::empty();
    roots
        .add(CertificateDer::from_pem_slice(client.as_bytes()).unwrap())
        .unwrap();
    let provider = Arc::new(agencysh_client::http::crypto_provider());
    let verifier = WebPkiClientVerifier::builder_with_provider(roots.into(), provider);
    let verifier = verifier.allow_unauthenticated().build().unwrap();

    let (certificate, key) = self_signed();
    serve(&certificate, &key, verifier, handler)
}

/// Returns a new certificate for 127.0.0.1 and its key, in PEM.
pub fn self_signed() -> (String, String) {
    let certified = rcgen::generate_simple_self_signed(vec!["127.0.0.1".to_owned()]).unwrap();
    (certified.cert.pem(), certified.signing_key.serialize_pem())
}

fn serve(
    chain: &str,
    key: &str,
    verifier: Arc<dyn ClientCertVerifier>,
    handler: impl Fn(&ReceivedRequest, bool) -> MockResponse + Send + 'static,
) -> String {
    let provider = Arc::new(agencysh_client::http::crypto_provider());
    let chain = CertificateDer::pem_slice_iter(chain.as_bytes()).map(Result::unwrap);
    let key = PrivateKeyDer::from_pem_slice(key.as_bytes()).unwrap();
    let certified = CertifiedKey::new(chain.collect(), provider.key_provider.load_private_key(key).unwrap());

    let config = ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_client_cert_verifier(verifier)
        .with_cert_resolver(Arc::new(SingleCertAndKey::from(certified)));
    let config = Arc::new(config);

    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("https://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for (number, stream) in listener.incoming().flatten().enumerate() {
            let connection = ServerConnection::new(Arc::clone(&config)).unwrap();
            let mut tls = BufReader::new(StreamOwned::new(connection, stream));
            let Some(request) = read_request(&mut tls, number) else {
                continue;
            };
            let has_certificate = tls.get_ref().conn.peer_certificates().is_some();
            let MockResponse::Raw(bytes) = handler(&request, has_certificate) else {
                panic!("not MockResponse::Raw")
            };
            tls.get_mut().write_all(&with_connection_close(&bytes)).ok();
        }
    });
    url
}

/// Adds the header `Connection: close` to a response.
///
/// Without it, a fast client would send its next request on the connection that the server is about to close. If that
/// request is a write, its outcome is then unknown.
fn with_connection_close(response: &[u8]) -> Vec<u8> {
    let line_break = response.iter().position(|byte| *byte == b'\n').unwrap();
    let (status_line, rest) = response.split_at(line_break + 1);
    [status_line, b"Connection: close\r\n", rest].concat()
}
