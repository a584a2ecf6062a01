//! TLS of the emulated servers: certificates as `arangod` takes them, handshakes with clients that may be slow, hostile
//! or not speak TLS, and connections to other servers, whose certificates are not verified.

use std::collections::VecDeque;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use agencysh_client::http::crypto_provider;
use agencysh_client::http::{KeyFileError, TlsOptions, read_certified_key};
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::connect::HttpConnector;
use rustls::ServerConfig;
use rustls::server::ResolvesServerCert;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::oneshot;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;

const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);

/// Handshakes in progress on one listener.
const MAX_HANDSHAKES: usize = 256;

/// A certificate chain and its private key, which `Debug` does not show.
#[derive(Clone, derive_more::Debug)]
pub struct ServerCertificate {
    #[debug(skip)]
    config: Arc<ServerConfig>,
}

impl ServerCertificate {
    /// Reads a PEM file with a certificate, its chain and the private key, in any order.
    ///
    /// # Errors
    /// [`KeyFileError`].
    pub fn from_file(path: &Path) -> Result<Self, KeyFileError> {
        Ok(Self {
            config: Arc::new(config(read_certified_key(&path.into(), &path.into())?)),
        })
    }
}

/// TLS 1.2 and 1.3 without client certificates; offers HTTP/2 and HTTP/1.1.
fn config(certificate: CertifiedKey) -> ServerConfig {
    let resolver: Arc<dyn ResolvesServerCert> = Arc::new(SingleCertAndKey::from(certificate));
    let mut config = ServerConfig::builder_with_provider(Arc::new(crypto_provider()))
        .with_safe_default_protocol_versions()
        .expect("the provider has cipher suites for both versions")
        .with_no_client_auth()
        .with_cert_resolver(resolver);
    config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
    config
}

/// Starts handshakes and limits their number: beyond the limit the oldest is evicted, as its client
/// probably does not mean to finish it.
pub(crate) struct TlsHandshakes {
    acceptor: TlsAcceptor,
    timeout: Duration,
    max_ongoing: usize,
    /// Dropping a sender cancels its handshake.
    ongoing: VecDeque<oneshot::Sender<()>>,
}

/// Reason why a handshake failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum HandshakeError {
    #[error("TLS handshake failed")]
    Failed(#[from] std::io::Error),
    #[error("timeout of the TLS handshake")]
    Timeout,
    #[error("TLS handshake cancelled in favour of newer ones")]
    Evicted,
}

impl TlsHandshakes {
    pub(crate) fn new(certificate: &ServerCertificate) -> Self {
        Self {
            acceptor: TlsAcceptor::from(Arc::clone(&certificate.config)),
            timeout: HANDSHAKE_TIMEOUT,
            max_ongoing: MAX_HANDSHAKES,
            ongoing: VecDeque::new(),
        }
    }

    /// Registers a handshake, which proceeds while the future is polled.
    pub(crate) fn start<S: AsyncRead + AsyncWrite + Unpin>(
        &mut self,
        stream: S,
    ) -> impl Future<Output = Result<TlsStream<S>, HandshakeError>> + use<S> {
        // Finished handshakes make room first.
        if self.ongoing.len() >= self.max_ongoing {
            self.ongoing.retain(|handshake| !handshake.is_closed());
        }
        if self.ongoing.len() >= self.max_ongoing {
            self.ongoing.pop_front();
        }

        let (handle, evicted) = oneshot::channel();
        self.ongoing.push_back(handle);
        let handshake = tokio::time::timeout(self.timeout, self.acceptor.accept(stream));
        async move {
            tokio::select! {
                biased;
                result = handshake => Ok(result.map_err(|_| HandshakeError::Timeout)??),
                _ = evicted => Err(HandshakeError::Evicted),
            }
        }
    }
}

pub(crate) type PeerConnector = HttpsConnector<HttpConnector>;

/// A connector for `http` and `https`.
pub(crate) fn connector(connect_timeout: Duration) -> PeerConnector {
    let mut tcp = HttpConnector::new();
    tcp.enforce_http(false);
    tcp.set_nodelay(true);
    tcp.set_connect_timeout(Some(connect_timeout));

    // This is as between arangod servers: most certificates are self-signed, and servers authenticate with tokens.
    let config = TlsOptions::INSECURE.client_config().expect("there is no file to read");

    HttpsConnectorBuilder::new()
        .with_tls_config(config)
        .https_or_http()
        .enable_http1()
        .wrap_connector(tcp)
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt, duplex};

    use super::*;

    fn handshakes(timeout: Duration, max_ongoing: usize) -> TlsHandshakes {
        let made = rcgen::generate_simple_self_signed(vec!["localhost".to_owned()]).unwrap();
        let file = tempfile::NamedTempFile::new().unwrap();
        let pem = format!("{}{}", made.cert.pem(), made.signing_key.serialize_pem());
        std::fs::write(file.path(), pem).unwrap();
        let certificate = ServerCertificate::from_file(file.path()).unwrap();
        TlsHandshakes {
            timeout,
            max_ongoing,
            ..TlsHandshakes::new(&certificate)
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_silent_client_ends_in_a_timeout() {
        let (_client, server) = duplex(64);
        let mut handshakes = handshakes(HANDSHAKE_TIMEOUT, 8);
        assert!(matches!(handshakes.start(server).await, Err(HandshakeError::Timeout)));
    }

    #[tokio::test(start_paused = true)]
    async fn plain_http_gets_a_tls_alert() {
        let (mut client, server) = duplex(4096);
        let mut handshakes = handshakes(HANDSHAKE_TIMEOUT, 8);
        client.write_all(b"GET / HTTP/1.1\r\nHost: x\r\n\r\n").await.unwrap();
        assert!(matches!(handshakes.start(server).await, Err(HandshakeError::Failed(_))));

        let mut response = Vec::new();
        client.read_to_end(&mut response).await.unwrap();
        // These bytes are the record type of an alert and the major version.
        assert_eq!(response[..2], [21, 3], "{response:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn the_oldest_of_too_many_handshakes_is_evicted() {
        let mut handshakes = handshakes(HANDSHAKE_TIMEOUT, 2);
        let clients: Vec<_> = (0..3).map(|_| duplex(64)).collect();
        let (_open, servers): (Vec<_>, Vec<_>) = clients.into_iter().unzip();
        let mut started: VecDeque<_> = servers
            .into_iter()
            .map(|server| Box::pin(handshakes.start(server)))
            .collect();
        let oldest = started.pop_front().unwrap();
        assert!(matches!(oldest.await, Err(HandshakeError::Evicted)));
        assert_eq!(handshakes.ongoing.len(), 2);

        // Finished handshakes do not count.
        drop(started);
        let (_client, server) = duplex(64);
        let _next = handshakes.start(server);
        assert_eq!(handshakes.ongoing.len(), 1);
    }
}
