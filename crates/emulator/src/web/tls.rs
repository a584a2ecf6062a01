//! TLS of the emulated servers: certificates as `arangod` takes them, handshakes with clients that may be slow, hostile
//! or not speak TLS, and connections to other servers, whose certificates are not verified.

use std::collections::VecDeque;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use agencysh_client::http::PemError;
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::connect::HttpConnector;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::ring::default_provider;
use rustls::crypto::{CryptoProvider, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::ResolvesServerCert;
use rustls::sign::{CertifiedKey, SigningKey, SingleCertAndKey};
use rustls::{ClientConfig, DigitallySignedStruct, Error, ServerConfig, SignatureScheme};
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

/// A key file that cannot be used.
#[derive(Debug, thiserror::Error)]
#[error("cannot use the key file '{}'", .path.display())]
pub struct KeyFileError {
    path: PathBuf,
    source: KeyFileProblem,
}

#[derive(Debug, thiserror::Error)]
enum KeyFileProblem {
    #[error(transparent)]
    Unreadable(std::io::Error),
    #[error("invalid PEM")]
    InvalidPem(#[source] PemError),
    #[error("it contains no certificate")]
    NoCertificate,
    #[error("it contains no private key, or only an encrypted one")]
    NoKey,
    /// The key is damaged or of an unsupported type.
    #[error("the private key cannot be used")]
    InvalidKey(#[source] rustls::Error),
    #[error("no certificate in it belongs to the private key")]
    Mismatch,
}

impl ServerCertificate {
    /// Reads a PEM file with a certificate, its chain and the private key, in any order.
    ///
    /// # Errors
    /// [`KeyFileError`].
    pub fn from_file(path: &Path) -> Result<Self, KeyFileError> {
        let config = read_key_file(path);
        let config = config.map_err(|source| KeyFileError {
            path: path.to_owned(),
            source,
        })?;
        Ok(Self {
            config: Arc::new(config),
        })
    }
}

fn read_key_file(path: &Path) -> Result<ServerConfig, KeyFileProblem> {
    let pem = std::fs::read(path).map_err(KeyFileProblem::Unreadable)?;
    let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&pem).collect();
    let chain = chain.map_err(|error| KeyFileProblem::InvalidPem(PemError(error)))?;
    if chain.is_empty() {
        return Err(KeyFileProblem::NoCertificate);
    }

    let key = PrivateKeyDer::from_pem_slice(&pem).map_err(|error| match error {
        pem::Error::NoItemsFound => KeyFileProblem::NoKey,
        other => KeyFileProblem::InvalidPem(PemError(other)),
    })?;
    let key = load_key(key).map_err(KeyFileProblem::InvalidKey)?;
    let chain = matching_certificate_first(chain, &key).ok_or(KeyFileProblem::Mismatch)?;
    Ok(config(CertifiedKey::new(chain, key)))
}

fn load_key(key: PrivateKeyDer<'static>) -> Result<Arc<dyn SigningKey>, rustls::Error> {
    default_provider().key_provider.load_private_key(key)
}

/// Moves the certificate that matches the key to the front, where clients expect it.
fn matching_certificate_first(
    mut chain: Vec<CertificateDer<'static>>,
    key: &Arc<dyn SigningKey>,
) -> Option<Vec<CertificateDer<'static>>> {
    let own = chain.iter().position(|certificate| belongs_to(certificate, key))?;
    chain[..=own].rotate_right(1);
    Some(chain)
}

fn belongs_to(certificate: &CertificateDer<'static>, key: &Arc<dyn SigningKey>) -> bool {
    CertifiedKey::new(vec![certificate.clone()], Arc::clone(key))
        .keys_match()
        .is_ok()
}

/// TLS 1.2 and 1.3 without client certificates; offers HTTP/2 and HTTP/1.1.
fn config(certificate: CertifiedKey) -> ServerConfig {
    let resolver: Arc<dyn ResolvesServerCert> = Arc::new(SingleCertAndKey::from(certificate));
    let mut config = ServerConfig::builder_with_provider(Arc::new(default_provider()))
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
        // finished handshakes make room first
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

    let provider = Arc::new(default_provider());
    let config = ClientConfig::builder_with_provider(Arc::clone(&provider))
        .with_safe_default_protocol_versions()
        .expect("the provider has cipher suites for both versions")
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(AnyCertificate(provider)))
        .with_no_client_auth();

    HttpsConnectorBuilder::new()
        .with_tls_config(config)
        .https_or_http()
        .enable_http1()
        .wrap_connector(tcp)
}

/// Accepts any certificate, as `arangod` does between servers: most are self-signed. Servers
/// authenticate each other with tokens.
#[derive(Debug)]
struct AnyCertificate(Arc<CryptoProvider>);

impl ServerCertVerifier for AnyCertificate {
    fn verify_server_cert(
        &self,
        _end_entity: &CertificateDer<'_>,
        _intermediates: &[CertificateDer<'_>],
        _server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        _now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.0.signature_verification_algorithms;
        verify_tls12_signature(message, certificate, signature, algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.0.signature_verification_algorithms;
        verify_tls13_signature(message, certificate, signature, algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.signature_verification_algorithms.supported_schemes()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A self-signed certificate and its key as PEM.
    fn pair(key: &rcgen::KeyPair) -> (String, String) {
        let params = rcgen::CertificateParams::new(vec!["localhost".to_owned()]).unwrap();
        (params.self_signed(key).unwrap().pem(), key.serialize_pem())
    }

    fn read(text: &str) -> Result<ServerCertificate, KeyFileProblem> {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), text).unwrap();
        ServerCertificate::from_file(file.path()).map_err(|error| {
            let name = file.path().display().to_string();
            assert!(error.to_string().contains(&name), "{error}");
            error.source
        })
    }

    #[test]
    fn certificates_and_key_may_have_any_order() {
        let key = rcgen::KeyPair::generate().unwrap();
        let (own, key) = pair(&key);
        let (other, _) = pair(&rcgen::KeyPair::generate().unwrap());

        for text in [
            format!("{own}{key}"),
            format!("{key}{own}"),
            format!("a comment\n{own}{key}{other}"),
            format!("{other}{key}{own}"),
        ] {
            assert!(read(&text).is_ok(), "{text}");
        }
    }

    #[test]
    fn the_keys_own_certificate_is_shown_first() {
        let own_key = rcgen::KeyPair::generate().unwrap();
        let chain = [&rcgen::KeyPair::generate().unwrap(), &own_key].map(|key| {
            let params = rcgen::CertificateParams::default();
            params.self_signed(key).unwrap().der().clone()
        });
        let der = PrivateKeyDer::try_from(own_key.serialize_der()).unwrap();
        let sorted = matching_certificate_first(chain.to_vec(), &load_key(der).unwrap()).unwrap();
        assert_eq!(sorted, [chain[1].clone(), chain[0].clone()]);
    }

    #[test]
    fn invalid_key_files_are_named_in_the_error() {
        let (certificate, key) = pair(&rcgen::KeyPair::generate().unwrap());
        let (foreign, _) = pair(&rcgen::KeyPair::generate().unwrap());
        assert!(matches!(read(""), Err(KeyFileProblem::NoCertificate)));
        assert!(matches!(read(&key), Err(KeyFileProblem::NoCertificate)));
        assert!(matches!(read(&certificate), Err(KeyFileProblem::NoKey)));

        let encrypted = key.replace("PRIVATE KEY", "ENCRYPTED PRIVATE KEY");
        let read_encrypted = read(&format!("{certificate}{encrypted}"));
        assert!(matches!(read_encrypted, Err(KeyFileProblem::NoKey)));

        let mismatch = read(&format!("{foreign}{key}"));
        assert!(matches!(mismatch, Err(KeyFileProblem::Mismatch)));
        let incomplete = read(&format!("{certificate}-----BEGIN PRIVATE KEY-----\nMIG"));
        assert!(
            matches!(incomplete, Err(KeyFileProblem::InvalidPem(_))),
            "{incomplete:?}"
        );

        let damaged = "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n";
        let damaged = read(&format!("{certificate}{damaged}"));
        assert!(matches!(damaged, Err(KeyFileProblem::InvalidKey(_))), "{damaged:?}");

        let missing = ServerCertificate::from_file(Path::new("/no/such.pem")).unwrap_err();
        assert!(missing.to_string().contains("/no/such.pem"), "{missing}");
    }
}

#[cfg(test)]
mod handshakes_tests {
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
        // the record type of an alert, and the major version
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

        // finished handshakes do not count
        drop(started);
        let (_client, server) = duplex(64);
        let _next = handshakes.start(server);
        assert_eq!(handshakes.ongoing.len(), 1);
    }
}
