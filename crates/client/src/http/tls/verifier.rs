//! Verifies the certificates of servers.

use std::path::Path;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::{
    WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature, verify_tls13_signature_with_raw_key,
};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};

use super::TlsOptions;
use super::certificate::Certificate;
use crate::http::{HttpError, PemError};

/// Trusts a certificate that is signed by a trusted authority or is *pinned*, that is, listed in the CA file.
///
/// rustls alone refuses most self-signed certificates, because OpenSSL marks them as CA certificates.
#[derive(Debug)]
pub(super) struct ServerVerifier {
    accepts_any: bool,
    authorities: RootCertStore,
    pinned: Vec<CertificateDer<'static>>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl ServerVerifier {
    pub(super) fn new(options: &TlsOptions, algorithms: WebPkiSupportedAlgorithms) -> Result<Self, HttpError> {
        let mut authorities = RootCertStore::empty();
        let mut pinned = Vec::new();
        if let Some(path) = &options.ca_file {
            pinned = read_ca_file(path)?;
            // rustls would let the certificate of one server vouch for any other.
            let issuers = pinned
                .iter()
                .filter(|der| Certificate::parse(der).is_none_or(|parsed| parsed.may_issue));
            authorities.add_parsable_certificates(issuers.cloned());
        } else {
            authorities.extend(webpki_roots::TLS_SERVER_ROOTS.iter().cloned());
        }

        Ok(Self {
            accepts_any: options.insecure,
            authorities,
            pinned,
            algorithms,
        })
    }

    fn as_pinned(&self, der: &CertificateDer<'_>) -> Option<Certificate<'_>> {
        Certificate::parse(self.pinned.iter().find(|known| known[..] == der[..])?)
    }

    fn verify_chain(&self, der: &CertificateDer<'_>, chain: &[CertificateDer<'_>], now: UnixTime) -> Result<(), Error> {
        let result = ParsedCertificate::try_from(der).and_then(|parsed| {
            verify_server_cert_signed_by_trust_anchor(&parsed, &self.authorities, chain, now, self.algorithms.all)
        });

        // whatever else rustls objects to in a self-signed certificate, the remedy is to trust it
        result.map_err(|error| match Certificate::parse(der) {
            Some(certificate) if certificate.is_self_issued => CertificateError::UnknownIssuer.into(),
            _ => error,
        })
    }
}

impl ServerCertVerifier for ServerVerifier {
    fn verify_server_cert(
        &self,
        der: &CertificateDer<'_>,
        chain: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        if self.accepts_any {
            return Ok(ServerCertVerified::assertion());
        }

        let pinned = self.as_pinned(der);
        match &pinned {
            Some(certificate) => verify_validity(certificate, now)?,
            None => self.verify_chain(der, chain, now)?,
        }
        match &pinned {
            Some(certificate) if !certificate.has_alternative_names => verify_common_name(certificate, name)?,
            _ => verify_server_name(&ParsedCertificate::try_from(der)?, name)?,
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        der: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        if self.accepts_any {
            return Ok(HandshakeSignatureValid::assertion());
        }
        let Some(certificate) = self.as_pinned(der) else {
            return verify_tls12_signature(message, der, signed, &self.algorithms);
        };

        let schemes = self
            .algorithms
            .mapping
            .iter()
            .filter(|(scheme, _)| *scheme == signed.scheme);
        let mut algorithms = schemes.flat_map(|(_, algorithms)| *algorithms);
        if !algorithms.any(|algorithm| certificate.has_signed(*algorithm, message, signed.signature())) {
            return Err(CertificateError::BadSignature.into());
        }
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        der: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        if self.accepts_any {
            return Ok(HandshakeSignatureValid::assertion());
        }
        match self.as_pinned(der) {
            Some(pinned) => {
                verify_tls13_signature_with_raw_key(message, &pinned.key_info.into(), signed, &self.algorithms)
            }
            None => verify_tls13_signature(message, der, signed, &self.algorithms),
        }
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        let mut schemes = self.algorithms.supported_schemes();
        if self.accepts_any {
            // keys whose signatures ring cannot verify
            schemes.extend([SignatureScheme::ECDSA_NISTP521_SHA512, SignatureScheme::ED448]);
        }
        schemes
    }
}

fn verify_validity(certificate: &Certificate<'_>, time: UnixTime) -> Result<(), CertificateError> {
    let Certificate {
        not_before, not_after, ..
    } = *certificate;
    if time < not_before {
        return Err(CertificateError::NotValidYetContext { time, not_before });
    }
    if time > not_after {
        return Err(CertificateError::ExpiredContext { time, not_after });
    }
    Ok(())
}

fn verify_common_name(certificate: &Certificate<'_>, name: &ServerName<'_>) -> Result<(), CertificateError> {
    let common_name = String::from_utf8_lossy(certificate.common_name.unwrap_or_default());
    if common_name.eq_ignore_ascii_case(&name.to_str()) {
        return Ok(());
    }
    Err(CertificateError::NotValidForNameContext {
        expected: name.to_owned(),
        presented: vec![format!("{common_name:?}")],
    })
}

fn read_ca_file(path: &Path) -> Result<Vec<CertificateDer<'static>>, HttpError> {
    let failed = |reason: String| HttpError::CaFile {
        path: path.to_owned(),
        reason,
    };
    let pem = std::fs::read(path).map_err(|error| failed(error.to_string()))?;
    let certificates: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&pem).collect();
    let certificates = certificates.map_err(|error| failed(PemError(error).to_string()))?;
    if certificates.is_empty() {
        return Err(failed("the file holds no certificate".to_owned()));
    }
    Ok(certificates)
}
