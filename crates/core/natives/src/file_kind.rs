//! Decides what kind a file has, without running it. `run`, `test`, `check`, `port` and the standard library ask here.
//!
//! Rhai's part of the rule is in `agencysh_syntax::file_kind`, and JavaScript's is in the loader of the crate `js`.

use std::path::{Path, PathBuf};

use agencysh_runtime::NativeResult;
use agencysh_runtime::script::read_script_bytes;
use agencysh_syntax::file_kind::classify_rhai;
pub use agencysh_syntax::file_kind::{Classification, FileKind, Uncertainty};

use crate::js;

/// Classifies a file by its name and its text. For hand-written Rhai, a suite of the same name beside it counts too.
///
/// # Errors
/// `script.missing_port` if the file forwards to a port that does not exist.
pub fn classify(path: &Path, text: &str) -> NativeResult<Classification> {
    if js::is_javascript(path) {
        return js::kind_of(path, text).map(Classification::of_javascript);
    }
    Ok(classify_rhai(path, text, js::origin_of(path, text, text_of)))
}

/// As [`classify`], but reads the file. An unreadable file counts as empty; running it reports the error.
///
/// # Errors
/// As for [`classify`].
pub fn classify_file(path: &Path) -> NativeResult<Classification> {
    classify(path, &text_of(path).unwrap_or_default())
}

/// Returns the file that runs in place of `path`, and its classification: the port of a forwarder, or else that file.
///
/// # Errors
/// As for [`classify`].
pub fn follow_forwarder(path: &Path) -> NativeResult<(PathBuf, Classification)> {
    let classification = classify_file(path)?;
    match classification.kind {
        FileKind::Forwarder(port) => Ok((port.clone(), classify_file(&port)?)),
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
    Some(String::from_utf8_lossy(&bytes).into_owned())
}
