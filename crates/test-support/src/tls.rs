//! A mock server with TLS and a self-signed certificate, which handles one request per connection.

use std::io::{BufReader, Write as _};
use std::net::TcpListener;
use std::sync::Arc;

use rustls::{ServerConfig, ServerConnection, StreamOwned};

use crate::server::{MockResponse, ReceivedRequest, read_request};

/// Starts the server and returns its URL; `handler` must return [`MockResponse::Raw`].
pub fn start_tls(handler: impl Fn(&ReceivedRequest) -> MockResponse + Send + 'static) -> String {
    let certified = rcgen::generate_simple_self_signed(vec!["127.0.0.1".to_owned()]).unwrap();
    let key = rustls::pki_types::PrivateKeyDer::try_from(certified.signing_key.serialize_der()).unwrap();
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let config = ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(vec![certified.cert.der().clone()], key)
        .unwrap();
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
            let MockResponse::Raw(bytes) = handler(&request) else {
                panic!("not MockResponse::Raw")
            };
            tls.get_mut().write_all(&bytes).ok();
        }
    });
    url
}
