//! Errors of PEM files.

use std::fmt;

use rustls::pki_types::pem;

/// A malformed PEM file. Shows the offending line as text, where [`pem::Error`] shows a list of bytes.
#[derive(Debug)]
pub(super) struct PemError(pub(super) pem::Error);

impl fmt::Display for PemError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0 {
            pem::Error::MissingSectionEnd { end_marker } => {
                write!(f, "section end {:?} missing", String::from_utf8_lossy(end_marker))
            }
            pem::Error::IllegalSectionStart { line } => {
                write!(f, "illegal section start: {:?}", String::from_utf8_lossy(line))
            }
            other => other.fmt(f),
        }
    }
}

impl std::error::Error for PemError {}
