//! Files with the certificate and the private key of a client or server.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::{CertifiedKey, SigningKey};

use super::certificate::Certificate;
use crate::CredentialFile;
use crate::http::PemError;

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

/// Reads a certificate with its chain, in any order, and its private key. Both are PEM, and may be the same file.
///
/// # Errors
/// [`KeyFileError`].
pub fn read_certified_key(
    chain_file: &CredentialFile,
    key_file: &CredentialFile,
) -> Result<CertifiedKey, KeyFileError> {
    let failed = |path: &Path, source| KeyFileError {
        path: path.to_owned(),
        source,
    };
    let read = |file: &CredentialFile| {
        file.read_pem()
            .map_err(|error| failed(file, KeyFileProblem::Unreadable(error)))
    };

    let pem = read(chain_file)?;
    let chain = parse_chain(&pem).map_err(|problem| failed(chain_file, problem))?;
    // A pipe can be read only once.
    let pem = if key_file == chain_file { pem } else { read(key_file)? };
    let key = parse_key(&pem).map_err(|problem| failed(key_file, problem))?;

    let chain = matching_certificate_first(chain, &key).ok_or_else(|| failed(chain_file, KeyFileProblem::Mismatch))?;
    Ok(CertifiedKey::new(chain, key))
}

fn parse_chain(pem: &[u8]) -> Result<Vec<CertificateDer<'static>>, KeyFileProblem> {
    let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem).collect();
    let chain = chain.map_err(|error| KeyFileProblem::InvalidPem(PemError(error)))?;
    if chain.is_empty() {
        return Err(KeyFileProblem::NoCertificate);
    }
    Ok(chain)
}

fn parse_key(pem: &[u8]) -> Result<Arc<dyn SigningKey>, KeyFileProblem> {
    let key = PrivateKeyDer::from_pem_slice(pem).map_err(|error| match error {
        pem::Error::NoItemsFound => KeyFileProblem::NoKey,
        other => KeyFileProblem::InvalidPem(PemError(other)),
    })?;
    load_key(key).map_err(KeyFileProblem::InvalidKey)
}

fn load_key(key: PrivateKeyDer<'static>) -> Result<Arc<dyn SigningKey>, rustls::Error> {
    super::crypto_provider().key_provider.load_private_key(key)
}

/// Moves the certificate that matches the key to the front, where peers expect it.
fn matching_certificate_first(
    mut chain: Vec<CertificateDer<'static>>,
    key: &Arc<dyn SigningKey>,
) -> Option<Vec<CertificateDer<'static>>> {
    let own = chain.iter().position(|certificate| belongs_to(certificate, key))?;
    chain[..=own].rotate_right(1);
    Some(chain)
}

fn belongs_to(certificate: &CertificateDer<'static>, key: &Arc<dyn SigningKey>) -> bool {
    let Ok(certificate) = Certificate::parse(certificate) else {
        return false;
    };
    key.public_key()
        .is_some_and(|key| certificate.key_info() == key.as_ref())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A self-signed certificate and its key as PEM.
    fn pair(key: &rcgen::KeyPair) -> (String, String) {
        let params = rcgen::CertificateParams::new(vec!["localhost".to_owned()]).unwrap();
        (params.self_signed(key).unwrap().pem(), key.serialize_pem())
    }

    fn read(text: &str) -> Result<CertifiedKey, KeyFileProblem> {
        read_bytes(text.as_bytes())
    }

    fn read_bytes(content: &[u8]) -> Result<CertifiedKey, KeyFileProblem> {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), content).unwrap();
        read_certified_key(&file.path().into(), &file.path().into()).map_err(|error| {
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
    fn key_files_are_read_as_editors_save_them() {
        let (own, key) = pair(&rcgen::KeyPair::generate().unwrap());
        let marked = format!("\u{feff}{own}\u{feff}{key}").replace('\n', "\r\n");
        let utf16: Vec<u8> = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
        let latin1 = [&b"K\xf6ln\n"[..], own.as_bytes(), key.as_bytes()].concat();
        for content in [marked.into_bytes(), utf16, latin1] {
            assert_eq!(read_bytes(&content).unwrap().cert.len(), 1);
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

        for joined in [
            key.replace('\n', " "),
            key.replacen('\n', "", 1),
            key.replace('\n', "\\n"),
        ] {
            let error = read(&format!("{certificate}{joined}")).unwrap_err();
            assert!(
                !agencysh_os::with_causes(&error).contains(key.lines().nth(1).unwrap()),
                "{error}"
            );
        }

        let damaged = "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n";
        let damaged = read(&format!("{certificate}{damaged}"));
        assert!(matches!(damaged, Err(KeyFileProblem::InvalidKey(_))), "{damaged:?}");

        let path = Path::new("/no/such.pem");
        let missing = read_certified_key(&path.into(), &path.into()).unwrap_err();
        assert!(missing.to_string().contains("/no/such.pem"), "{missing}");
    }
}
