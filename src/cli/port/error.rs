//! Reasons why a JavaScript file cannot be ported.

use std::io;
use std::path::PathBuf;

use agencysh_natives::with_causes;
use agencysh_port::TranslateError;

use crate::host::{HostError, ScriptFileError};

/// Why no script was written for a file. Each message is complete.
#[derive(Debug, thiserror::Error)]
pub(super) enum PortError {
    #[error(transparent)]
    Translate(#[from] TranslateError),
    #[error("its script is outside of --output; name a directory that contains this module, too")]
    OutsideOfOutput,
    #[error(transparent)]
    SymbolicLink(io::Error),
    #[error("'{}' is the script of '{}' already", .path.display(), .other.display())]
    PathTaken { path: PathBuf, other: PathBuf },
    #[error("'{}' exists already; --force overwrites it", .0.display())]
    Exists(PathBuf),
    #[error("'{}' is not a regular file", .0.display())]
    NotAFile(PathBuf),
    #[error("{}", with_causes(.0))]
    Read(ScriptFileError),
    #[error("'{}': {error}", .path.display())]
    Io { path: PathBuf, error: io::Error },
    #[error("the script cannot be checked: {}", with_causes(.0))]
    Check(HostError),
}
