//! Errors of dumps.

use std::path::PathBuf;

use agencysh_client::ClientError;
use agencysh_control::{RunControl, Stop};
use agencysh_store::LenientParseError;
use agencysh_store::allocation::OutOfMemory;

use crate::kinds;

/// A dump that cannot be written or read.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum DumpError {
    /// The dump has no such agent.
    #[error("no agent '{agent}' in the dump; it has {known}")]
    UnknownAgent { agent: String, known: String },
    /// The archive cannot be written.
    #[error("cannot write the dump '{}'", .path.display())]
    Unwritable { path: PathBuf, source: std::io::Error },
    /// The path exists; dumps never overwrite files.
    #[error("'{}' exists already", .path.display())]
    Exists { path: PathBuf },
    /// The file does not exist or cannot be read.
    #[error("cannot read the dump '{}'", .path.display())]
    Unreadable { path: PathBuf, source: std::io::Error },
    /// The caller does not permit reading this file of the dump.
    #[error("reading '{}' is not allowed", .path.display())]
    Forbidden { path: PathBuf },
    /// The file is not a dump.
    #[error("'{}' is not an agency dump: {reason}", .path.display())]
    NotADump { path: PathBuf, reason: String },
    /// A file of the dump is beyond a limit, or does not fit into the process.
    #[error("the dump '{}' is too large: {reason}", .path.display())]
    TooLarge { path: PathBuf, reason: String },
    /// The values that have been read do not fit into the process a second time.
    #[error("the dump is too large: {0}")]
    TooLargeToConvert(OutOfMemory),
    /// A part of the dump is missing.
    #[error("the dump '{}' has no {part}", .path.display())]
    Missing { path: PathBuf, part: String },
    /// A part of the dump is not JSON.
    #[error("'{part}' in the dump '{}' is not valid JSON", .path.display())]
    Malformed {
        path: PathBuf,
        part: String,
        source: LenientParseError,
    },
    /// A token for the agents cannot be signed.
    #[error(transparent)]
    Client(#[from] ClientError),
    /// The run was stopped.
    #[error(transparent)]
    Stopped(#[from] Stop),
}

impl DumpError {
    /// If reading was cancelled, returns the reason why the run was stopped instead.
    #[must_use]
    pub fn or_stop_of(self, control: &RunControl) -> Self {
        match (&self, control.check()) {
            (
                Self::Malformed {
                    source: LenientParseError::Cancelled,
                    ..
                },
                Err(stop),
            ) => stop.into(),
            _ => self,
        }
    }

    /// Returns whether the dump's files are at fault, rather than an agent, a permission or the end of the run.
    pub fn is_file_error(&self) -> bool {
        match self {
            Self::Unwritable { .. }
            | Self::Exists { .. }
            | Self::Unreadable { .. }
            | Self::NotADump { .. }
            | Self::TooLarge { .. }
            | Self::TooLargeToConvert(_)
            | Self::Malformed { .. }
            | Self::Missing { .. } => true,
            Self::Client(_) | Self::UnknownAgent { .. } | Self::Forbidden { .. } | Self::Stopped(_) => false,
        }
    }

    /// Stable dotted name.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::Client(error) => error.kind(),
            Self::UnknownAgent { .. } => kinds::AGENCY_UNKNOWN_AGENT,
            Self::Unwritable { .. } | Self::Exists { .. } => kinds::DUMP_FAILED,
            Self::Forbidden { .. } => kinds::PERMISSION_FILES,
            Self::Unreadable { .. } => kinds::DUMP_UNREADABLE,
            Self::NotADump { .. } | Self::Malformed { .. } => kinds::DUMP_MALFORMED,
            Self::TooLarge { .. } | Self::TooLargeToConvert(_) => kinds::DUMP_TOO_LARGE,
            Self::Missing { .. } => kinds::DUMP_MISSING,
            Self::Stopped(_) => kinds::RUN_STOPPED,
        }
    }
}
