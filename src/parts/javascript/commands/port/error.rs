//! Reasons why a JavaScript file cannot be ported.

use std::io;
use std::path::PathBuf;

use agencysh_js::loader::stub::STUB_ADVICE;
use agencysh_natives::{NativeError, with_causes};
use agencysh_port::TranslateError;

use crate::host::{HostError, ScriptFileError};

/// Why no script was written for a file. Each message is complete.
#[derive(Debug, thiserror::Error)]
pub(super) enum PortError {
    #[error(transparent)]
    Translate(#[from] TranslateError),
    #[error("its script is outside of --output; name a directory that contains it")]
    OutsideOfOutput,
    #[error(transparent)]
    SymbolicLink(io::Error),
    #[error("'{}' is already the translation of '{}'", .path.display(), .other.display())]
    PathTaken { path: PathBuf, other: PathBuf },
    #[error("'{}' exists, and was not ported from this file; --force overwrites it", .0.display())]
    Exists(PathBuf),
    #[error("{}", .0.message())]
    Kind(NativeError),
    #[error(
        "it uses '{}' or other Rhai code, and its translation would overwrite that script; {STUB_ADVICE}",
        .0.display()
    )]
    Stub(PathBuf),
    #[error(
        "it is no longer a suite, so '{}' may have the only copy of its tests; {STUB_ADVICE} or discard them with \
         --force",
        .0.display()
    )]
    LosesTests(PathBuf),
    #[error(
        "it has changed, and '{}' has been edited; make the same change there and write `source {source_hash}` \
         into the comment at its top, or discard the edits with --force",
        .path.display()
    )]
    Conflict { path: PathBuf, source_hash: String },
    #[error("'{}' is not a regular file", .0.display())]
    NotAFile(PathBuf),
    #[error("{}", with_causes(.0))]
    Read(ScriptFileError),
    #[error("'{}': {error}", .path.display())]
    Io { path: PathBuf, error: io::Error },
    #[error("the script cannot be checked: {}", with_causes(.0))]
    Check(HostError),
}
