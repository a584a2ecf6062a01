//! Decides what kind a file has, without running it. `run`, `test`, `check`, `port` and the standard library ask here.
//!
//! Rhai's part of the rule is in `agencysh_syntax::file_kind`, and JavaScript's is that of a [`Language`],
//! which the functions here take from their caller.

use std::path::{Path, PathBuf};

use agencysh_os::text::decode_lossy;
use agencysh_syntax::file_kind::classify_rhai;
pub use agencysh_syntax::file_kind::{Classification, FileKind, Uncertainty};

use super::paths::is_javascript;
use super::read_script_bytes;
use crate::NativeResult;
use crate::language::Language;

/// Classifies a file by its name and its text. For hand-written Rhai, a suite of the same name beside it counts too.
///
/// # Errors
/// `script.missing_port` if the file forwards to a port that does not exist.
pub fn classify(language: Option<&dyn Language>, path: &Path, text: &str) -> NativeResult<Classification> {
    if is_javascript(path) {
        // In a build without JavaScript, the file is a script, which is refused when it is to run.
        let kind = language.map_or(Ok(FileKind::Script), |language| language.kind_of(path, text))?;
        return Ok(Classification::of_javascript(kind));
    }

    let framework = language.map(|language| language.framework_use(path, text));
    Ok(classify_rhai(path, text, framework.unwrap_or_default()))
}

/// As [`classify`], but reads the file. An unreadable file counts as empty; running it reports the error.
///
/// # Errors
/// As for [`classify`].
pub fn classify_file(language: Option<&dyn Language>, path: &Path) -> NativeResult<Classification> {
    classify(language, path, &text_of(path).unwrap_or_default())
}

/// Returns the file that runs in place of `path`, and its classification: the port of a forwarder, or else that file.
///
/// # Errors
/// As for [`classify`].
pub fn follow_forwarder(language: Option<&dyn Language>, path: &Path) -> NativeResult<(PathBuf, Classification)> {
    let classification = classify_file(language, path)?;
    match classification.kind {
        FileKind::Forwarder(port) => Ok((port.clone(), classify_file(language, &port)?)),
        _ => Ok((path.to_owned(), classification)),
    }
}

/// Reads a file only if it is a regular one, because a device may never end, and a pipe can be read only once.
pub fn text_of(path: &Path) -> Option<String> {
    if !path.is_file() {
        return None;
    }
    #[expect(clippy::disallowed_methods, reason = "no script gets the text")]
    let bytes = read_script_bytes(path).ok()?;
    Some(decode_lossy(&bytes).into_owned())
}
