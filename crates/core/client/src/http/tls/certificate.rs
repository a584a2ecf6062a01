//! The checks of single certificates that OpenSSL makes and rustls leaves out.
//!
//! rustls takes only the name, key and name constraints from a trusted certificate, and ignores all key usages.

use rustls::pki_types::{ServerName, UnixTime};
use x509_parser::prelude::{FromDer, GeneralName, ParsedExtension, X509Certificate, X509Version};

use super::problem::{CertificateProblem, Rejection};

/// A certificate of any version. Its signature is not checked.
pub(super) struct Certificate<'a>(X509Certificate<'a>);

impl<'a> Certificate<'a> {
    pub(super) fn parse(der: &'a [u8]) -> Result<Self, Rejection> {
        let (_, parsed) = X509Certificate::from_der(der).map_err(|_| Rejection::Malformed)?;
        Ok(Self(parsed))
    }

    /// The `SubjectPublicKeyInfo` in DER.
    pub(super) fn key_info(&self) -> &[u8] {
        self.0.public_key().raw
    }

    pub(super) fn rejection(&self, problem: CertificateProblem) -> Rejection {
        let subject = self.0.subject().to_string();
        Rejection::Certificate { subject, problem }
    }

    /// Returns whether this certificate names `issuer` as its issuer, which may be the certificate itself.
    ///
    /// Several authorities may have the same name. So if the certificate also states the key id or the serial number of
    /// its issuer, those must not contradict `issuer`.
    pub(super) fn names_issuer(&self, issuer: &Certificate<'_>) -> bool {
        let key_id = issuer.extensions().find_map(|extension| match extension {
            ParsedExtension::SubjectKeyIdentifier(id) => Some(id.0),
            _ => None,
        });
        let names_other = self.extensions().any(|extension| match extension {
            ParsedExtension::AuthorityKeyIdentifier(named) => {
                let key_ids = named.key_identifier.as_ref().zip(key_id);
                let is_other_key = key_ids.is_some_and(|(named, actual)| named.0 != actual);
                let serial = named.authority_cert_serial;
                let is_other_serial = serial.is_some_and(|serial| serial != issuer.0.raw_serial());
                is_other_key || is_other_serial
            }
            _ => false,
        });
        self.0.issuer().as_raw() == issuer.0.subject().as_raw() && !names_other
    }

    /// Checks that a server may present this certificate.
    pub(super) fn check_server(&self, now: UnixTime) -> Result<(), Rejection> {
        self.check_usable(now)?;

        let is_for_servers = self.extensions().all(|extension| match extension {
            ParsedExtension::KeyUsage(key) => key.digital_signature() || key.key_encipherment() || key.key_agreement(),
            ParsedExtension::NSCertType(kind) => kind.ssl_server(),
            _ => true,
        });
        self.require(is_for_servers, CertificateProblem::Purpose)
    }

    /// Checks that this certificate may vouch for a server, through this number of intermediate authorities.
    pub(super) fn check_authority(&self, intermediates: usize, now: UnixTime) -> Result<(), Rejection> {
        self.check_usable(now)?;

        // Version 1 has no extensions, so such a root cannot say that it is an authority.
        let is_old_root = self.0.version() == X509Version::V1 && self.names_issuer(self);
        self.require(self.0.is_ca() || is_old_root, CertificateProblem::NoAuthority)?;

        self.extensions().try_for_each(|extension| match extension {
            ParsedExtension::KeyUsage(key) => self.require(key.key_cert_sign(), CertificateProblem::NoAuthority),
            ParsedExtension::BasicConstraints(constraints) => {
                let fits = constraints
                    .path_len_constraint
                    .is_none_or(|limit| intermediates <= limit as usize);
                self.require(fits, CertificateProblem::ChainTooLong)
            }
            _ => Ok(()),
        })
    }

    /// Checks what servers and authorities have in common: the period of validity, and the extensions. An extension
    /// that we do not understand is acceptable only if it is not marked as critical (RFC 5280 §4.2).
    fn check_usable(&self, now: UnixTime) -> Result<(), Rejection> {
        let now = i64::try_from(now.as_secs()).unwrap_or(i64::MAX);
        let start = self.0.validity().not_before;
        let end = self.0.validity().not_after;
        self.require(start.timestamp() <= now, CertificateProblem::NotValidYet(start))?;
        self.require(now < end.timestamp(), CertificateProblem::Expired(end))?;

        for extension in self.0.extensions() {
            let is_acceptable = match extension.parsed_extension() {
                ParsedExtension::ExtendedKeyUsage(usage) if !usage.server_auth => {
                    return Err(self.rejection(CertificateProblem::Purpose));
                }
                ParsedExtension::BasicConstraints(_)
                | ParsedExtension::CertificatePolicies(_)
                | ParsedExtension::ExtendedKeyUsage(_)
                | ParsedExtension::KeyUsage(_)
                | ParsedExtension::NameConstraints(_)
                | ParsedExtension::SubjectAlternativeName(_) => true,
                ParsedExtension::ParseError { .. } => false,
                _ => !extension.critical,
            };
            self.require(
                is_acceptable,
                CertificateProblem::Extension(extension.oid.to_id_string()),
            )?;
        }
        Ok(())
    }

    pub(super) fn has_name_constraints(&self) -> bool {
        self.extensions()
            .any(|extension| matches!(extension, ParsedExtension::NameConstraints(_)))
    }

    /// Returns whether a host is among the alternative names, in which case the common name does not count.
    pub(super) fn has_alternative_hosts(&self) -> bool {
        let Ok(Some(names)) = self.0.subject_alternative_name() else {
            return false;
        };
        names.value.general_names.iter().any(|name| {
            matches!(
                name,
                GeneralName::DNSName(_) | GeneralName::IPAddress(_) | GeneralName::Invalid(..)
            )
        })
    }

    /// Compares a host with the last common name. As in curl, `*.a.b` matches one label, and `*.b` is no wildcard.
    pub(super) fn has_common_name(&self, host: &ServerName<'_>) -> bool {
        let Some(Ok(name)) = self.0.subject().iter_common_name().last().map(|name| name.as_str()) else {
            return false;
        };
        match (name.strip_prefix("*."), host) {
            (Some(domain), ServerName::DnsName(host)) if domain.trim_end_matches('.').contains('.') => host
                .as_ref()
                .split_once('.')
                .is_some_and(|(_, rest)| rest.eq_ignore_ascii_case(domain)),
            _ => name.eq_ignore_ascii_case(&host.to_str()),
        }
    }

    /// Rejects this certificate with `problem` unless `condition` holds.
    pub(super) fn require(&self, condition: bool, problem: CertificateProblem) -> Result<(), Rejection> {
        if condition {
            Ok(())
        } else {
            Err(self.rejection(problem))
        }
    }

    fn extensions(&self) -> impl Iterator<Item = &ParsedExtension<'a>> {
        self.0.extensions().iter().map(|extension| extension.parsed_extension())
    }
}
