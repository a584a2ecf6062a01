//! Verifies the certificates of servers.
//!
//! A certificate passes three checks: it must be usable for a server at this time, it must be trusted, and it must name
//! the host. It is trusted if the CA file lists it, or if a chain of issuers leads from it to a trusted authority.
//! webpki finds such chains and verifies their signatures. But it reduces each root to an *anchor*, which has no
//! validity period, so we check the issuers again ourselves.

use std::cell::Cell;
use std::sync::OnceLock;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls13_signature_with_raw_key};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName, SubjectPublicKeyInfoDer, TrustAnchor, UnixTime};
use rustls::{DigitallySignedStruct, Error, SignatureScheme};
use rustls_native_certs::{load_certs_from_paths, load_native_certs};
use webpki::{EndEntityCert, KeyUsage, RawPublicKeyEntity, VerifiedPath, anchor_from_trusted_cert};

use super::TlsOptions;
use super::certificate::Certificate;
use super::problem::{CertificateProblem, Rejection};
use crate::CredentialFile;
use crate::http::{HttpError, PemError};

/// Trusts a certificate that is signed by a trusted authority or is *pinned*, that is, among the trusted ones itself.
///
/// rustls alone refuses most self-signed certificates, because OpenSSL marks them as CA certificates.
#[derive(Debug)]
pub(super) struct ServerVerifier {
    /// Set by the option `insecure`. Neither certificates nor handshake signatures are verified then.
    accepts_any: bool,
    max_intermediates: usize,
    /// The content of the CA file. If there is none, the machine's authorities are trusted.
    ca_file: Option<Vec<CertificateDer<'static>>>,
    /// These are read when they are first needed, which for most clients is never.
    machine_authorities: OnceLock<Result<Vec<CertificateDer<'static>>, String>>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl ServerVerifier {
    pub(super) fn new(options: &TlsOptions, algorithms: WebPkiSupportedAlgorithms) -> Result<Self, HttpError> {
        Ok(Self {
            accepts_any: options.insecure,
            max_intermediates: options.verify_depth.unwrap_or(usize::MAX),
            ca_file: options.ca_file.as_ref().map(read_ca_file).transpose()?,
            machine_authorities: OnceLock::new(),
            algorithms,
        })
    }

    /// The certificates of the CA file, or else those of the machine. Both get the same checks.
    fn trusted(&self) -> Result<&[CertificateDer<'static>], Rejection> {
        if let Some(certificates) = &self.ca_file {
            return Ok(certificates);
        }
        let certificates = self.machine_authorities.get_or_init(machine_authorities);
        certificates
            .as_deref()
            .map_err(|reason| Rejection::NoAuthorities(reason.clone()))
    }

    /// A pinned certificate needs no issuer. But if its issuer is at hand, that has to be valid, as in OpenSSL.
    fn verify_pinned(
        &self,
        der: &CertificateDer<'_>,
        server: &Certificate<'_>,
        chain: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<(), Rejection> {
        if server.names_issuer(server) {
            return Ok(());
        }

        // Pinning excuses a missing issuer and an outdated form, but not what a trusted issuer does not vouch for.
        if let Err(rejection) = self.verify_chain(der, chain, now)
            && let Rejection::Certificate { problem, .. } = &rejection
            && matches!(
                problem,
                CertificateProblem::Signature | CertificateProblem::NameConstraints
            )
        {
            return Err(rejection);
        }

        let known = self
            .trusted()?
            .iter()
            .chain(chain)
            .filter_map(|der| Certificate::parse(der).ok());
        let issuers = known.filter(|issuer| server.names_issuer(issuer));
        // One valid issuer is enough, and having none at all is fine, too.
        let intermediates_below = 0;
        issuers
            .map(|issuer| issuer.check_authority(intermediates_below, now))
            .reduce(Result::or)
            .unwrap_or(Ok(()))
    }

    /// Lets webpki search for a chain that also passes [`Self::check_path`].
    fn verify_chain(
        &self,
        der: &CertificateDer<'_>,
        chain: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<(), Rejection> {
        // Whatever else is wrong with a self-signed certificate, the remedy is to trust it.
        let server = Certificate::parse(der)?;
        server.require(!server.names_issuer(&server), CertificateProblem::Untrusted)?;

        // The two lists are parallel, so that an anchor leads back to its certificate.
        let (roots, anchors): (Vec<_>, Vec<TrustAnchor<'_>>) = self
            .trusted()?
            .iter()
            .filter_map(|der| Some((der, anchor_from_trusted_cert(der).ok()?)))
            .unzip();
        let anchors = if self.trusted()?.is_empty() {
            // A minimal container has no certificates, and gets Mozilla's list.
            webpki_roots::TLS_SERVER_ROOTS
        } else {
            &anchors[..]
        };

        // The callback can return only webpki's errors, so ours is kept beside it.
        let rejection = Cell::new(None);
        let check = |path: &VerifiedPath<'_>| {
            self.check_path_with_any_root(&server, path, &roots, anchors, now)
                .map_err(|error| {
                    rejection.set(Some(error));
                    webpki::Error::UnknownIssuer
                })
        };

        let result = EndEntityCert::try_from(der).and_then(|parsed| {
            let usage = KeyUsage::server_auth();
            let revocation = None;
            parsed
                .verify_for_usage(
                    self.algorithms.all,
                    anchors,
                    chain,
                    now,
                    usage,
                    revocation,
                    Some(&check),
                )
                .map(drop)
        });
        result.map_err(|error| rejection.take().unwrap_or_else(|| server.rejection(error.into())))
    }

    /// Checks a chain with each of the `roots` in which it may end. `anchors` has the anchor of each
    /// root at the same position.
    ///
    /// An expired root and its renewal are equal as anchors, so the chain needs just one of them to be valid.
    fn check_path_with_any_root(
        &self,
        server: &Certificate<'_>,
        path: &VerifiedPath<'_>,
        roots: &[&CertificateDer<'_>],
        anchors: &[TrustAnchor<'_>],
        now: UnixTime,
    ) -> Result<(), Rejection> {
        let candidates = roots.iter().zip(anchors).filter(|(_, anchor)| *anchor == path.anchor());
        let result = candidates
            .map(|(root, _)| self.check_path(server, path, Some(root), now))
            .reduce(Result::or);
        // Without a candidate, the chain ends in one of Mozilla's authorities.
        result.unwrap_or_else(|| self.check_path(server, path, None, now))
    }

    /// Checks each issuer of a chain. There is no `root` for one of Mozilla's authorities.
    fn check_path(
        &self,
        server: &Certificate<'_>,
        path: &VerifiedPath<'_>,
        root: Option<&CertificateDer<'_>>,
        now: UnixTime,
    ) -> Result<(), Rejection> {
        let intermediates: Vec<_> = path.intermediate_certificates().map(|issuer| issuer.der()).collect();
        server.require(
            intermediates.len() <= self.max_intermediates,
            CertificateProblem::ChainTooLong,
        )?;

        let issuers = intermediates.iter().chain(root).map(|der| Certificate::parse(der));
        let issuers: Vec<_> = issuers.collect::<Result<_, _>>()?;
        let mut subject = server;
        for (below, issuer) in issuers.iter().enumerate() {
            subject.require(subject.names_issuer(issuer), CertificateProblem::Untrusted)?;
            issuer.check_authority(below, now)?;

            // webpki applies name constraints only to alternative names, so a common name would escape them.
            let is_covered = server.has_alternative_hosts() || !issuer.has_name_constraints();
            server.require(is_covered, CertificateProblem::NameConstraints)?;
            subject = issuer;
        }
        Ok(())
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

        let server = Certificate::parse(der)?;
        server.check_server(now)?;
        if self.trusted()?.contains(der) {
            self.verify_pinned(der, &server, chain, now)?;
        } else {
            self.verify_chain(der, chain, now)?;
        }

        // Only a certificate that is trusted through the CA file may name its host in the common name alone, because
        // public authorities always write alternative names.
        let has_name = if server.has_alternative_hosts() || self.ca_file.is_none() {
            let parsed = EndEntityCert::try_from(der).map_err(|error| server.rejection(error.into()))?;
            parsed.verify_is_valid_for_subject_name(name).is_ok()
        } else {
            server.has_common_name(name)
        };
        server.require(has_name, CertificateProblem::OtherHost(name.to_str().into_owned()))?;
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

        // The function of rustls for this takes a whole certificate, and refuses one of version 1.
        let server = Certificate::parse(der)?;
        let key = SubjectPublicKeyInfoDer::from(server.key_info());
        let key = RawPublicKeyEntity::try_from(&key).map_err(|_| Rejection::Malformed)?;

        let schemes = self
            .algorithms
            .mapping
            .iter()
            .filter(|(scheme, _)| *scheme == signed.scheme);
        let mut algorithms = schemes.flat_map(|(_, algorithms)| *algorithms);
        let has_signed =
            algorithms.any(|algorithm| key.verify_signature(*algorithm, message, signed.signature()).is_ok());
        server.require(has_signed, CertificateProblem::Handshake)?;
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

        let server = Certificate::parse(der)?;
        verify_tls13_signature_with_raw_key(message, &server.key_info().into(), signed, &self.algorithms)
            .map_err(|_| server.rejection(CertificateProblem::Handshake).into())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        let mut schemes = self.algorithms.supported_schemes();
        if self.accepts_any {
            // These schemes are for keys whose signatures ring cannot verify.
            schemes.extend([SignatureScheme::ECDSA_NISTP521_SHA512, SignatureScheme::ED448]);
        }
        schemes
    }
}

/// The authorities of the operating system, or of `SSL_CERT_FILE` and `SSL_CERT_DIR`.
fn machine_authorities() -> Result<Vec<CertificateDer<'static>>, String> {
    let variable = |name: &str| std::env::var_os(name).filter(|value| !value.is_empty());
    let file = variable("SSL_CERT_FILE");
    let directories = variable("SSL_CERT_DIR");
    if file.is_none() && directories.is_none() {
        return Ok(load_native_certs().certs);
    }

    // Other authorities must not silently take the place of those that the user has chosen. So the file is loaded on
    // its own, and only once, since it may be a pipe.
    let mut certificates = Vec::new();
    if let Some(file) = file {
        certificates = load_certs_from_paths(Some(file.as_ref()), None).certs;
        if certificates.is_empty() {
            return Err(format!("SSL_CERT_FILE={}", file.display()));
        }
    }
    if let Some(directories) = directories {
        for directory in std::env::split_paths(&directories) {
            certificates.extend(load_certs_from_paths(None, Some(&directory)).certs);
        }
        if certificates.is_empty() {
            return Err(format!("SSL_CERT_DIR={}", directories.display()));
        }
    }
    Ok(certificates)
}

/// Reads the certificates of a PEM file, which has to have at least one.
fn read_ca_file(file: &CredentialFile) -> Result<Vec<CertificateDer<'static>>, HttpError> {
    let failed = |reason: String| HttpError::CaFile {
        path: file.to_path_buf(),
        reason,
    };
    let pem = file.read_pem().map_err(|error| failed(error.to_string()))?;
    let certificates: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&pem).collect();
    let certificates = certificates.map_err(|error| failed(PemError(error).to_string()))?;
    if certificates.is_empty() {
        return Err(failed("the file holds no certificate".to_owned()));
    }
    Ok(certificates)
}
