//! Options of an [`HttpClient`](super::HttpClient), and TLS.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use ureq::tls::{Certificate, RootCerts, TlsConfig};

use super::{AllowedHosts, Endpoint, HttpError, PemError, Result};

/// Options that all requests of a client share.
#[derive(Debug, Clone)]
pub struct HttpOptions {
    /// Default timeout of a request, redirects included.
    pub timeout: Duration,
    /// Verification of `https` servers.
    pub tls: TlsOptions,
    /// Servers that may be contacted, also after redirects; `None` means all.
    pub hosts: Option<Arc<AllowedHosts>>,
    /// Endpoints without TLS that may receive credentials; `None` means all.
    pub plaintext_auth: Option<Vec<Endpoint>>,
}

impl Default for HttpOptions {
    fn default() -> Self {
        Self {
            timeout: Duration::from_secs(10),
            tls: TlsOptions::default(),
            hosts: None,
            plaintext_auth: None,
        }
    }
}

/// Verification of `https` servers; by default public certificate authorities are trusted.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct TlsOptions {
    /// Accept any certificate.
    pub insecure: bool,
    /// PEM file with certificate authorities that replace the public ones.
    pub ca_file: Option<PathBuf>,
}

/// First byte of a TLS alert, the response of a TLS server to plain HTTP.
pub(super) const ALERT_RECORD_TYPE: u8 = 21;

impl TlsOptions {
    /// Checks the CA file, for errors before the first request.
    ///
    /// # Errors
    /// [`HttpError::CaFile`].
    pub fn check(&self) -> Result<()> {
        roots(self).map(|_| ())
    }
}

pub(super) fn ureq_config(options: &TlsOptions) -> Result<TlsConfig> {
    Ok(TlsConfig::builder()
        .root_certs(roots(options)?)
        .disable_verification(options.insecure)
        .unversioned_rustls_crypto_provider(Arc::new(rustls::crypto::ring::default_provider()))
        .build())
}

fn roots(options: &TlsOptions) -> Result<RootCerts> {
    let Some(path) = &options.ca_file else {
        return Ok(RootCerts::WebPki);
    };

    let failed = |reason: String| HttpError::CaFile {
        path: path.clone(),
        reason,
    };
    let pem = std::fs::read(path).map_err(|error| failed(error.to_string()))?;
    let certificates: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&pem).collect();
    let certificates = certificates.map_err(|error| failed(PemError(error).to_string()))?;
    if certificates.is_empty() {
        return Err(failed("the file holds no certificate".to_owned()));
    }

    Ok(RootCerts::from(
        certificates.iter().map(|der| Certificate::from_der(der).to_owned()),
    ))
}

/// Converts an error of the handshake or of a TLS connection.
pub(super) fn error_from_rustls(error: &rustls::Error, endpoint: String) -> HttpError {
    match error {
        rustls::Error::InvalidMessage(_) => HttpError::NoTls { endpoint },
        other => HttpError::Tls {
            endpoint,
            reason: other.to_string(),
        },
    }
}
