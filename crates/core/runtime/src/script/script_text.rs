//! Reads script files.

use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

/// Maximum size of a script. It also stops the reading of endless devices such as `/dev/zero`.
const MAX_SCRIPT_BYTES: u64 = 64 << 20;

/// Error reading a script file.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum ScriptFileError {
    #[error("script '{}' not found", .path.display())]
    Missing { path: PathBuf },
    #[error("cannot read the script '{}'", .path.display())]
    Unreadable { path: PathBuf, source: io::Error },
    #[error("the script '{}' is longer than {MAX_SCRIPT_BYTES} bytes", .path.display())]
    TooLong { path: PathBuf },
    /// The offset counts bytes from 0.
    #[error("the script '{}' is not UTF-8: invalid byte at offset {offset}", .path.display())]
    NotUtf8 { path: PathBuf, offset: usize },
    #[error("the script '{}' is in UTF-16; save it as UTF-8", .path.display())]
    Utf16 { path: PathBuf },
}

impl ScriptFileError {
    /// The kind of [`Self::Missing`].
    pub const MISSING_KIND: &'static str = "script.missing";

    /// Stable dotted kind.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::Missing { .. } => Self::MISSING_KIND,
            Self::Unreadable { .. } => "script.unreadable",
            Self::TooLong { .. } => "script.too_long",
            Self::NotUtf8 { .. } | Self::Utf16 { .. } => "script.not_utf8",
        }
    }
}

/// Reads a script file for the engine.
///
/// # Errors
/// [`ScriptFileError`].
#[expect(clippy::disallowed_methods, reason = "the caller has checked the path")]
pub fn read(path: &Path) -> Result<String, ScriptFileError> {
    decode(read_bytes(path)?, path)
}

/// Reads a source file unchanged, up to the size limit of scripts.
///
/// # Errors
/// [`ScriptFileError`].
#[expect(
    clippy::disallowed_methods,
    reason = "the host names the file, or the resolver has checked it"
)]
pub fn read_bytes(path: &Path) -> Result<Vec<u8>, ScriptFileError> {
    let file = File::open(path).map_err(|source| match source.kind() {
        io::ErrorKind::NotFound => ScriptFileError::Missing { path: path.to_owned() },
        _ => ScriptFileError::Unreadable {
            path: path.to_owned(),
            source,
        },
    })?;
    read_limited(file, path)
}

/// Reads a script from `source`; errors name it `path`.
///
/// # Errors
/// [`ScriptFileError`].
pub fn read_from(source: impl Read, path: &Path) -> Result<String, ScriptFileError> {
    decode(read_limited(source, path)?, path)
}

fn read_limited(source: impl Read, path: &Path) -> Result<Vec<u8>, ScriptFileError> {
    // One byte more shows whether the limit is exceeded.
    let mut bytes = Vec::new();
    let read = source.take(MAX_SCRIPT_BYTES + 1).read_to_end(&mut bytes);
    read.map_err(|source| ScriptFileError::Unreadable {
        path: path.to_owned(),
        source,
    })?;

    if bytes.len() as u64 > MAX_SCRIPT_BYTES {
        return Err(ScriptFileError::TooLong { path: path.to_owned() });
    }
    Ok(bytes)
}

/// Reads JavaScript, in which invalid bytes are replaced. V8 also runs a file that has a comment in Latin-1.
///
/// # Errors
/// [`ScriptFileError`].
#[expect(clippy::disallowed_methods, reason = "the caller has checked the path")]
pub fn read_lossy(path: &Path) -> Result<String, ScriptFileError> {
    let bytes = read_bytes(path)?;
    refuse_utf16(&bytes, path)?;
    Ok(strip_bom_and_shebang(String::from_utf8_lossy(&bytes).into_owned()))
}

/// Without a byte order mark, such a file would even be valid UTF-8.
fn refuse_utf16(bytes: &[u8], path: &Path) -> Result<(), ScriptFileError> {
    if let [0xff, 0xfe, ..] | [0xfe, 0xff, ..] | [1..=127, 0, 1..=127, 0, ..] | [0, 1..=127, 0, 1..=127, ..] = bytes {
        return Err(ScriptFileError::Utf16 { path: path.to_owned() });
    }
    Ok(())
}

fn decode(bytes: Vec<u8>, path: &Path) -> Result<String, ScriptFileError> {
    refuse_utf16(&bytes, path)?;
    let text = String::from_utf8(bytes).map_err(|error| ScriptFileError::NotUtf8 {
        path: path.to_owned(),
        offset: error.utf8_error().valid_up_to(),
    })?;
    Ok(strip_bom_and_shebang(text))
}

/// Removes a byte order mark, and turns a shebang line into a comment to keep the line numbers.
pub fn strip_bom_and_shebang(text: String) -> String {
    let text = match text.strip_prefix('\u{feff}') {
        Some(rest) => rest.to_owned(),
        None => text,
    };
    if text.starts_with("#!") {
        format!("//{text}")
    } else {
        text
    }
}
