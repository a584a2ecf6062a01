//! Files with certificates, keys and passwords.

use std::io;
use std::ops::Deref;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use agencysh_os::{lock, settings_file, text};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// The path of a file that is read at most once, because it may be a pipe. Clones share the content.
#[derive(Clone, derive_more::Debug)]
#[debug("{path:?}")]
pub struct CredentialFile {
    path: PathBuf,
    content: Arc<Mutex<Option<Vec<u8>>>>,
}

impl CredentialFile {
    /// Returns the content that the file had when it was first read.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn read(&self) -> io::Result<Vec<u8>> {
        let mut content = lock(&self.content);
        match &*content {
            Some(bytes) => Ok(bytes.clone()),
            None => Ok(content.insert(settings_file::read(&self.path)?).clone()),
        }
    }

    /// Returns the content as UTF-8, for a parser of PEM. The text around the blocks may be in any encoding.
    pub(crate) fn read_pem(&self) -> io::Result<Vec<u8>> {
        let bytes = self.read()?;
        text::check_encoding(&bytes)?;
        // Files that were joined have a byte order mark each, which would hide the block after it.
        let pem = text::decode_lossy(&bytes).replace(text::BYTE_ORDER_MARK, "");
        Ok(pem.into_bytes())
    }
}

impl<P: Into<PathBuf>> From<P> for CredentialFile {
    fn from(path: P) -> Self {
        Self {
            path: path.into(),
            content: Arc::default(),
        }
    }
}

impl Deref for CredentialFile {
    type Target = Path;

    fn deref(&self) -> &Path {
        &self.path
    }
}

impl PartialEq for CredentialFile {
    fn eq(&self, other: &Self) -> bool {
        self.path == other.path
    }
}

impl Eq for CredentialFile {}

/// A child process gets the content too. It may have another working directory.
impl Serialize for CredentialFile {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let path = std::path::absolute(&self.path).map_err(serde::ser::Error::custom)?;
        (path, self.read().map_err(serde::ser::Error::custom)?).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for CredentialFile {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (path, content) = Deserialize::deserialize(deserializer)?;
        Ok(Self {
            path,
            content: Arc::new(Mutex::new(Some(content))),
        })
    }
}
