//! Keys that sign and verify tokens.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use agencysh_os::settings_file;

use super::key::{self, JwtKey, KeyError};
use crate::CredentialFile;
use crate::kinds;

/// Maximum length of a shared secret, as in ArangoDB.
const MAX_SECRET_BYTES: usize = 64;

/// A key that signs and verifies tokens; neither `Debug` nor any message shows its bytes.
#[derive(Clone, derive_more::Debug)]
#[debug("JwtSecret(…)")]
pub struct JwtSecret {
    pub(super) key: Arc<JwtKey>,
    /// The bytes from which a child process creates the same key.
    pub(crate) source: Arc<[u8]>,
}

/// An unusable secret.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum JwtSecretError {
    /// The file cannot be read.
    #[error("cannot read secrets from '{path}'")]
    Unreadable { path: PathBuf, source: std::io::Error },
    /// The directory has no secrets, or only empty ones.
    #[error(
        "the directory '{path}' holds no JWT secret; put a file with a random one there, \
         such as the output of `openssl rand -hex 32`"
    )]
    EmptyFolder { path: PathBuf },
    /// The secret is empty, so that anybody could sign tokens.
    #[error(
        "the JWT secret is empty, so anyone could sign tokens with it; \
         use a random one, such as the output of `openssl rand -hex 32`"
    )]
    Empty,
    /// The secret is too long, not counting the surrounding whitespace.
    #[error("the secret has {bytes} bytes; servers accept at most {MAX_SECRET_BYTES}")]
    TooLong { bytes: usize },
    /// The file contains an unusable secret.
    #[error("the secret in '{path}' cannot be used")]
    InFile { path: PathBuf, source: Box<JwtSecretError> },
    /// Unusable PEM key.
    #[error("the key cannot be used")]
    Key(#[from] KeyError),
    /// The first secret of a server must be able to sign.
    #[error("the first secret is a public key, which cannot sign; a private key or a shared secret has to come first")]
    CannotSign,
}

impl JwtSecretError {
    /// Stable dotted name.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::Unreadable { .. } => kinds::AUTH_SECRET_UNREADABLE,
            Self::EmptyFolder { .. } => kinds::AUTH_NO_SECRET,
            Self::Empty => kinds::AUTH_EMPTY_SECRET,
            Self::TooLong { .. } => kinds::AUTH_SECRET_TOO_LONG,
            Self::InFile { source, .. } => source.kind(),
            Self::Key(_) => kinds::AUTH_BAD_KEY,
            Self::CannotSign => kinds::AUTH_CANNOT_SIGN,
        }
    }
}

impl JwtSecret {
    /// A shared secret, trimmed as servers trim their key files, or a PEM key.
    ///
    /// # Errors
    /// [`JwtSecretError::Empty`] if the secret is empty or has only invisible characters or NUL bytes (HMAC pads keys
    /// with NULs). [`JwtSecretError::TooLong`] above 64 bytes. [`JwtSecretError::Key`].
    pub fn new(bytes: &[u8]) -> Result<Self, JwtSecretError> {
        if key::is_pem(bytes) {
            return Ok(Self {
                key: JwtKey::from_pem(bytes)?.into(),
                source: bytes.into(),
            });
        }

        let trimmed = trim(bytes);
        if is_blank(trimmed) {
            return Err(JwtSecretError::Empty);
        }
        if trimmed.len() > MAX_SECRET_BYTES {
            return Err(JwtSecretError::TooLong { bytes: trimmed.len() });
        }

        Ok(Self {
            key: JwtKey::shared(trimmed).into(),
            source: bytes.into(),
        })
    }

    /// Reads a key file; see [`JwtSecret::new`].
    ///
    /// # Errors
    /// [`JwtSecretError`].
    pub fn from_file(path: &Path) -> Result<Self, JwtSecretError> {
        Self::parse_file(path, settings_file::read(path))
    }

    fn parse_file(path: &Path, content: std::io::Result<Vec<u8>>) -> Result<Self, JwtSecretError> {
        let bytes = content.map_err(|source| JwtSecretError::Unreadable {
            path: path.to_owned(),
            source,
        })?;
        Self::new(&bytes).map_err(|source| JwtSecretError::InFile {
            path: path.to_owned(),
            source: source.into(),
        })
    }

    /// Returns the key file that a client signs with: `path` itself, or the first secret if it is a directory.
    ///
    /// # Errors
    /// The directory cannot be read, or has no secret.
    pub fn key_file(path: &Path) -> Result<PathBuf, JwtSecretError> {
        if !path.is_dir() {
            return Ok(path.to_owned());
        }

        let files = key_files(path).map_err(|source| JwtSecretError::Unreadable {
            path: path.to_owned(),
            source,
        })?;
        for file in files {
            let is_empty = settings_file::read(&file).is_ok_and(|content| is_blank(trim(&content)));
            if !is_empty {
                return Ok(file);
            }
        }
        Err(JwtSecretError::EmptyFolder { path: path.to_owned() })
    }

    /// Reads the secret of [`JwtSecret::key_file`].
    ///
    /// # Errors
    /// [`JwtSecretError`].
    pub fn from_path(path: impl Into<CredentialFile>) -> Result<Self, JwtSecretError> {
        let path = path.into();
        if path.is_dir() {
            return Self::from_file(&Self::key_file(&path)?);
        }
        Self::parse_file(&path, path.read())
    }

    /// Reads the key files of a directory, sorted by name: the first secret signs, all are accepted. Skips hidden
    /// files and `*.tmp`. Empty secrets are skipped with a warning.
    ///
    /// # Errors
    /// Fails if a key file is unreadable or invalid, and with [`JwtSecretError::EmptyFolder`] if there is no secret.
    pub fn from_folder(path: &Path) -> Result<Vec<Self>, JwtSecretError> {
        let files = key_files(path).map_err(|source| JwtSecretError::Unreadable {
            path: path.to_owned(),
            source,
        })?;

        let mut secrets = Vec::new();
        for file in files {
            match Self::from_file(&file) {
                Err(JwtSecretError::InFile { source, .. }) if matches!(*source, JwtSecretError::Empty) => {
                    tracing::warn!("the secret in '{}' is not used: {source}", file.display());
                }
                secret => secrets.push(secret?),
            }
        }

        if secrets.is_empty() {
            return Err(JwtSecretError::EmptyFolder { path: path.to_owned() });
        }
        Ok(secrets)
    }

    /// A random secret.
    pub fn random() -> Self {
        let bytes = hex::encode(rand::random::<[u8; 32]>()).into_bytes();
        Self {
            key: JwtKey::shared(&bytes).into(),
            source: bytes.into(),
        }
    }

    /// Bytes that identify the key; confidential like the key.
    pub fn identity(&self) -> &[u8] {
        self.key.verifying.try_get_as_bytes().unwrap_or_default()
    }

    /// Returns whether the key can sign tokens.
    pub fn can_sign(&self) -> bool {
        self.key.signing.is_some()
    }
}

/// The key files of a directory, sorted by name. Links to files count, because Kubernetes mounts secrets as links.
fn key_files(folder: &Path) -> std::io::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in std::fs::read_dir(folder)? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if entry.path().is_file() && !name.starts_with('.') && !name.ends_with(".tmp") {
            files.push(entry.path());
        }
    }

    files.sort();
    Ok(files)
}

/// Removes surrounding spaces, tabs and line ends only: a binary secret may begin or end with other white space.
fn trim(bytes: &[u8]) -> &[u8] {
    let is_content = |byte: &u8| !b" \t\r\n".contains(byte);
    let start = bytes.iter().position(is_content).unwrap_or_default();
    let end = bytes.iter().rposition(is_content).map_or(start, |last| last + 1);
    &bytes[start..end]
}

fn is_invisible(letter: char) -> bool {
    // These are the zero-width characters, the direction marks and the byte order mark.
    let has_no_width = matches!(letter, '\u{200b}'..='\u{200f}' | '\u{2060}' | '\u{feff}');
    letter.is_whitespace() || letter.is_control() || has_no_width
}

/// Returns whether a secret has nothing but white space, control characters and byte order marks, as editors leave in
/// empty files.
fn is_blank(secret: &[u8]) -> bool {
    match std::str::from_utf8(secret) {
        Ok(text) => text.chars().all(is_invisible),
        // These are the byte order marks of UTF-16.
        Err(_) => matches!(secret, b"\xff\xfe" | b"\xfe\xff"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn surrounding_white_space_does_not_count() {
        assert_eq!(JwtSecret::new(b" \tkey one\r\n").unwrap().identity(), b"key one");
    }

    #[test]
    fn an_empty_secret_is_rejected() {
        let invisible = [
            "\u{feff}",
            "\u{feff}\r\n",
            "\u{a0}",
            "\u{200b}",
            " \0 \0 ",
            "\u{b}\u{c}",
        ];
        let invisible = invisible.iter().map(|text| text.as_bytes());
        let empty = [&b""[..], b"\n", b" \t\r\n", b"\0", b"\0\0\n", &[0; 100], b"\xff\xfe"];
        for empty in empty.into_iter().chain(invisible) {
            let result = JwtSecret::new(empty);
            assert!(matches!(result, Err(JwtSecretError::Empty)), "{empty:?}: {result:?}");
        }
        assert!(JwtSecret::new(b"\0x").is_ok());
    }

    #[test]
    fn more_than_64_bytes_are_rejected() {
        assert!(JwtSecret::new(&[b'x'; 64]).is_ok());
        assert!(matches!(
            JwtSecret::new(&[b'x'; 65]),
            Err(JwtSecretError::TooLong { bytes: 65 })
        ));
    }

    #[test]
    fn debug_hides_the_bytes() {
        assert!(!format!("{:?}", JwtSecret::new(b"hidden").unwrap()).contains("hidden"));
    }

    #[test]
    fn a_folder_gives_its_files_in_the_order_of_their_names() {
        let folder = tempfile::tempdir().unwrap();
        let file = |name: &str, text: &str| std::fs::write(folder.path().join(name), text).unwrap();
        assert_eq!(
            JwtSecret::from_folder(folder.path()).unwrap_err().kind(),
            "auth.no_secret"
        );

        file("0", "\n");
        assert_eq!(
            JwtSecret::from_folder(folder.path()).unwrap_err().kind(),
            "auth.no_secret"
        );

        for (name, text) in [("b", "second\n"), ("a", " first"), (".h", "x"), ("c.tmp", "x")] {
            file(name, text);
        }
        std::os::unix::fs::symlink(".h", folder.path().join("link")).unwrap();
        std::os::unix::fs::symlink("nowhere", folder.path().join("broken")).unwrap();
        std::fs::create_dir(folder.path().join("d")).unwrap();

        let secrets = JwtSecret::from_folder(folder.path()).unwrap();
        let texts: Vec<&[u8]> = secrets.iter().map(JwtSecret::identity).collect();
        assert_eq!(texts, [b"first".as_slice(), b"second", b"x"]);
        assert_eq!(JwtSecret::from_path(folder.path()).unwrap().identity(), b"first");

        file("e", &"x".repeat(65));
        assert_eq!(
            JwtSecret::from_folder(folder.path()).unwrap_err().kind(),
            "auth.secret_too_long"
        );
    }
}
