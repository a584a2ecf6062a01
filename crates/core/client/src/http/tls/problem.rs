//! The reasons for which a server's certificate is refused, each with its remedy.

use std::sync::Arc;

use rustls::{CertificateError, OtherError};
use x509_parser::time::ASN1Time;

/// Why a server is not trusted.
#[derive(Debug, thiserror::Error)]
pub(super) enum Rejection {
    #[error("the server has sent a malformed certificate; replace it")]
    Malformed,
    #[error("no certificate can be read from {0}; correct or unset that variable")]
    NoAuthorities(String),
    #[error("the certificate {subject:?} {problem}")]
    Certificate {
        subject: String,
        problem: CertificateProblem,
    },
}

impl From<Rejection> for rustls::Error {
    fn from(rejection: Rejection) -> Self {
        CertificateError::Other(OtherError(Arc::new(rejection))).into()
    }
}

/// What is wrong with one certificate. The text continues "the certificate …".
#[derive(Debug, thiserror::Error)]
pub(super) enum CertificateProblem {
    #[error("is not signed by a trusted authority; add it or its issuer to the CA file")]
    Untrusted,
    #[error("expired on {0}; renew it")]
    Expired(ASN1Time),
    #[error("is not valid yet; check the clock, or wait until {0}")]
    NotValidYet(ASN1Time),
    #[error("has an issuer that has expired or is not valid yet; renew the server's chain")]
    IssuerOutOfDate,
    #[error(
        "is not an authority, so it cannot sign other certificates; an issuer needs CA:TRUE and the usage keyCertSign"
    )]
    NoAuthority,
    #[error("has an issuer that is not an authority; issue it again from a certificate with CA:TRUE")]
    IssuerIsNoAuthority,
    #[error("is part of a chain with more intermediate authorities than are allowed; shorten the chain")]
    ChainTooLong,
    #[error("is not meant for TLS servers; issue it again with the usages serverAuth and digitalSignature")]
    Purpose,
    #[error("has the extension {0}, which is malformed, or critical and not supported; issue it again without it")]
    Extension(String),
    #[error("is not valid for name {0:?}; connect by one of its names, or add this one to its subjectAltName")]
    OtherHost(String),
    #[error("has no subjectAltName that its issuer may certify; issue it again within the name constraints")]
    NameConstraints,
    #[error(
        "has X.509 version 1, which is not accepted from an authority; \
         issue it again with a subjectAltName, or add the certificate itself to the CA file"
    )]
    Version1,
    #[error(
        "is marked as an authority, but a server uses it; \
         issue it again with CA:FALSE, or add the certificate itself to the CA file"
    )]
    AuthorityAsServer,
    #[error(
        "has a signature that is wrong, weak or not supported; check the CA file, \
         and use SHA-256 or better with RSA of 2048 bits or more, P-256, P-384 or Ed25519"
    )]
    Signature,
    #[error("has a key that is weak or has not signed the handshake; use its own key, for RSA of 2048 bits or more")]
    Handshake,
    #[error("cannot be verified ({0}); issue it again, or add the certificate itself to the CA file")]
    Other(webpki::Error),
}

impl From<webpki::Error> for CertificateProblem {
    fn from(error: webpki::Error) -> Self {
        use webpki::Error;

        match error {
            Error::UnknownIssuer => Self::Untrusted,
            // The dates of the server's own certificate have been checked before.
            Error::CertExpired { .. } | Error::CertNotValidYet { .. } => Self::IssuerOutOfDate,
            Error::EndEntityUsedAsCa => Self::IssuerIsNoAuthority,
            Error::PathLenConstraintViolated | Error::MaximumPathDepthExceeded => Self::ChainTooLong,
            Error::RequiredEkuNotFoundContext(_) => Self::Purpose,
            Error::NameConstraintViolation => Self::NameConstraints,
            Error::UnsupportedCertVersion => Self::Version1,
            Error::CaUsedAsEndEntity => Self::AuthorityAsServer,
            Error::InvalidSignatureForPublicKey
            | Error::UnsupportedSignatureAlgorithmContext(_)
            | Error::UnsupportedSignatureAlgorithmForPublicKeyContext(_) => Self::Signature,
            other => Self::Other(other),
        }
    }
}
