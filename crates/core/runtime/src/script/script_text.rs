//! Reads script files.

use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use agencysh_os::text::{self, TextError};
use agencysh_store::allocation::{OutOfMemory, check_available};

use crate::kinds;

/// Maximum size of a script. It also stops the reading of endless devices such as `/dev/zero`.
pub const MAX_SCRIPT_BYTES: u64 = 64 << 20;

/// Memory that parsing and checking take for a statement, an element or a call, roughly.
const NODE_BYTES: usize = 1024;

/// A script up to this size is parsed without an estimate of its memory.
const SMALL_SCRIPT_BYTES: usize = 1 << 20;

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
    #[error("the script '{}' is {problem}", .path.display())]
    NotText { path: PathBuf, problem: TextError },
}

impl ScriptFileError {
    /// Stable dotted kind.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::Missing { .. } => kinds::SCRIPT_MISSING,
            Self::Unreadable { .. } => kinds::SCRIPT_UNREADABLE,
            Self::TooLong { .. } => kinds::SCRIPT_TOO_LONG,
            Self::NotText { .. } => kinds::SCRIPT_NOT_UTF8,
        }
    }
}

/// Reads a script file for the engine.
///
/// # Errors
/// [`ScriptFileError`].
#[expect(clippy::disallowed_methods, reason = "the caller has checked the path")]
pub fn read(path: &Path) -> Result<String, ScriptFileError> {
    decode(read_bytes(path)?, path).map(strip_bom_and_shebang)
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
    read_bytes_from(file, path)
}

/// Reads a script from `source`; errors name it `path`.
///
/// # Errors
/// [`ScriptFileError`].
pub fn read_from(source: impl Read, path: &Path) -> Result<String, ScriptFileError> {
    decode(read_bytes_from(source, path)?, path).map(strip_bom_and_shebang)
}

/// As [`read_bytes`], from `source`.
///
/// # Errors
/// [`ScriptFileError`].
pub fn read_bytes_from(source: impl Read, path: &Path) -> Result<Vec<u8>, ScriptFileError> {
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
    check_room_to_parse(&bytes).map_err(|error| ScriptFileError::Unreadable {
        path: path.to_owned(),
        source: io::Error::new(io::ErrorKind::OutOfMemory, error),
    })?;
    Ok(bytes)
}

/// The parsers take a hundred times the size of dense code, and would abort the process if they could not get that.
fn check_room_to_parse(script: &[u8]) -> Result<(), OutOfMemory> {
    if script.len() <= SMALL_SCRIPT_BYTES {
        return Ok(());
    }
    let nodes = script.iter().filter(|byte| matches!(byte, b';' | b',' | b'(')).count();
    check_available(nodes.saturating_mul(NODE_BYTES))
}

/// Reads JavaScript, in which invalid bytes are replaced. V8 also runs a file that has a comment in Latin-1.
///
/// # Errors
/// [`ScriptFileError`].
#[expect(clippy::disallowed_methods, reason = "the caller has checked the path")]
pub fn read_lossy(path: &Path) -> Result<String, ScriptFileError> {
    decode_lossy(&read_bytes(path)?, path)
}

/// As [`read_lossy`], from `source`.
///
/// # Errors
/// [`ScriptFileError`].
pub fn read_lossy_from(source: impl Read, path: &Path) -> Result<String, ScriptFileError> {
    decode_lossy(&read_bytes_from(source, path)?, path)
}

fn decode_lossy(bytes: &[u8], path: &Path) -> Result<String, ScriptFileError> {
    text::check_encoding(bytes).map_err(not_text(path))?;
    Ok(strip_bom_and_shebang(text::decode_lossy(bytes).into_owned()))
}

/// Decodes a script as an editor shows it, with its shebang line.
///
/// # Errors
/// [`ScriptFileError::NotText`].
pub fn decode(bytes: Vec<u8>, path: &Path) -> Result<String, ScriptFileError> {
    text::decode_document(bytes).map_err(not_text(path))
}

fn not_text(path: &Path) -> impl Fn(TextError) -> ScriptFileError {
    move |problem| ScriptFileError::NotText {
        path: path.to_owned(),
        problem,
    }
}

/// Removes a byte order mark, and turns a shebang line into a comment to keep the line numbers.
pub fn strip_bom_and_shebang(script: String) -> String {
    match text::without_mark(&script) {
        code if code.starts_with("#!") => format!("//{code}"),
        code if code.len() < script.len() => code.to_owned(),
        _ => script,
    }
}
