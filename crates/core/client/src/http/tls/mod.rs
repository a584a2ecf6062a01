//! TLS of clients: whom they trust, and the certificate that they present.
//!
//! `TlsOptions` becomes a configuration of rustls with our own `verifier`, which uses the checks in `certificate` and
//! explains a refusal with a `problem`. `key_file` reads client certificates, and `transport` does the handshake.

mod certificate;
mod key_file;
mod problem;
#[cfg(test)]
mod tests;
mod transport;
mod verifier;

use std::sync::Arc;

use rustls::sign::SingleCertAndKey;
use rustls::{AlertDescription, CertificateError, ClientConfig};

use super::{Endpoint, HttpError, Result};
use crate::CredentialFile;
pub use key_file::{KeyFileError, read_certified_key};
pub(super) use transport::handshake;
use verifier::ServerVerifier;

/// First byte of a TLS alert, the response of a TLS server to plain HTTP.
pub(super) const ALERT_RECORD_TYPE: u8 = 21;

/// The cryptography of all our TLS. It is named at each use, so that we never install a default for the process.
#[allow(
    deprecated,
    reason = "ring has no post-quantum algorithms, but aws-lc would add minutes to the first build"
)]
pub fn crypto_provider() -> rustls::crypto::CryptoProvider {
    rustls::crypto::ring::default_provider()
}

/// Options of connections to `https` servers; by default the machine's certificate authorities are trusted.
#[derive(Debug, Clone, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct TlsOptions {
    /// Accept any certificate.
    pub insecure: bool,
    /// Accept any certificate of a server on the loopback interface, unless there is a `ca_file`.
    pub trusts_loopback: bool,
    /// PEM file with the certificates to trust instead of the machine's authorities: other CAs, or the servers' own.
    pub ca_file: Option<CredentialFile>,
    /// PEM file with the client certificate and its chain, for servers that ask for one.
    pub client_cert: Option<CredentialFile>,
    /// PEM file with the private key of `client_cert`, unless that file contains it.
    pub client_key: Option<CredentialFile>,
    /// Maximum number of intermediate authorities in a server's chain. More than 6 are never accepted.
    pub verify_depth: Option<usize>,
}

impl TlsOptions {
    /// Accepts any certificate, and presents none.
    pub const INSECURE: Self = Self {
        insecure: true,
        trusts_loopback: false,
        ca_file: None,
        client_cert: None,
        client_key: None,
        verify_depth: None,
    };

    /// Fills in unset options from `defaults`. An explicit CA file is checked even if the default is `insecure`.
    #[must_use]
    pub fn or(mut self, defaults: Self) -> Self {
        if self.ca_file.is_none() {
            self.ca_file = defaults.ca_file;
            self.insecure |= defaults.insecure;
            self.trusts_loopback |= defaults.trusts_loopback;
        }
        if self.client_cert.is_none() && self.client_key.is_none() {
            self.client_cert = defaults.client_cert;
            self.client_key = defaults.client_key;
        }
        self.verify_depth = self.verify_depth.or(defaults.verify_depth);
        self
    }

    /// Applies the setting `insecure`, if it is given. False asks for the verification of every server.
    #[must_use]
    pub fn with_insecure(mut self, insecure: Option<bool>) -> Self {
        if let Some(insecure) = insecure {
            self.insecure = insecure;
            self.trusts_loopback = false;
        }
        self
    }

    /// Returns whether this server may have any certificate.
    pub fn accepts_any_at(&self, endpoint: &Endpoint) -> bool {
        self.insecure || (self.trusts_loopback && self.ca_file.is_none() && endpoint.is_loopback())
    }

    /// Trusts the same servers, but presents no certificate to them.
    #[must_use]
    pub fn without_client_cert(self) -> Self {
        Self {
            client_cert: None,
            client_key: None,
            ..self
        }
    }

    /// Reads the files, and returns the configuration of rustls.
    ///
    /// # Errors
    /// [`HttpError::CaFile`], [`HttpError::ClientCert`].
    pub fn client_config(&self) -> Result<ClientConfig> {
        let provider = crypto_provider();
        let verifier = ServerVerifier::new(self, provider.signature_verification_algorithms)?;
        let builder = ClientConfig::builder_with_provider(provider.into())
            .with_safe_default_protocol_versions()
            .expect("the provider has cipher suites for both versions")
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(verifier));

        // A key alone is reported as a file without a certificate.
        let Some(certificate) = self.client_cert.as_ref().or(self.client_key.as_ref()) else {
            return Ok(builder.with_no_client_auth());
        };
        let key = read_certified_key(certificate, self.client_key.as_ref().unwrap_or(certificate))
            .map_err(|error| HttpError::ClientCert(error.into()))?;
        Ok(builder.with_client_cert_resolver(Arc::new(SingleCertAndKey::from(key))))
    }
}

/// Converts an error of the handshake.
pub(super) fn error_from_rustls(error: &rustls::Error, endpoint: String) -> HttpError {
    let reason = error.to_string();
    if rejects_client(error) {
        return HttpError::ClientCertRejected { endpoint, reason };
    }

    let reason = match error {
        rustls::Error::InvalidMessage(_) => return HttpError::NoTls { endpoint },
        // TLS 1.2 has no alert for a missing certificate.
        rustls::Error::AlertReceived(AlertDescription::HandshakeFailure) => {
            let hint =
                "the server may require a client certificate, or have a key other than RSA, P-256, P-384 or Ed25519";
            format!("{reason}; {hint}")
        }
        // This is a `Rejection` by our own verifier, whose message is complete.
        rustls::Error::InvalidCertificate(CertificateError::Other(rejection)) => rejection.to_string(),
        _ => reason,
    };
    HttpError::Tls { endpoint, reason }
}

/// Returns whether the server has refused the client's certificate, or the lack of one.
fn rejects_client(error: &rustls::Error) -> bool {
    matches!(
        error,
        rustls::Error::AlertReceived(
            AlertDescription::AccessDenied
                | AlertDescription::BadCertificate
                | AlertDescription::CertificateExpired
                | AlertDescription::CertificateRequired
                | AlertDescription::CertificateRevoked
                | AlertDescription::CertificateUnknown
                | AlertDescription::DecryptError
                | AlertDescription::UnknownCA
                | AlertDescription::UnsupportedCertificate
        )
    )
}
