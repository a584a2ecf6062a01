//! Errors of PEM files.

use std::fmt;

use rustls::pki_types::pem;

/// A malformed PEM file. Unlike [`pem::Error`], it quotes nothing, because any line may contain a private key.
#[derive(derive_more::Debug)]
#[debug("{self}")]
pub(super) struct PemError(pub(super) pem::Error);

impl fmt::Display for PemError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0 {
            pem::Error::MissingSectionEnd { .. } | pem::Error::IllegalSectionStart { .. } => {
                f.write_str("a section needs -----BEGIN …----- and -----END …-----, each on a line of its own")
            }
            other => other.fmt(f),
        }
    }
}

impl std::error::Error for PemError {}
