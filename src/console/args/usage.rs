//! Errors in the command line, and in the files and environment variables that supply options.

use std::fmt::Display;

use clap::error::ErrorKind;

use super::config_file::ConfigFileError;

/// An error in how a command was called. The message is complete, and the exit code is
/// [`USAGE`](crate::console::ExitCode::USAGE).
#[derive(Debug, thiserror::Error)]
pub(crate) enum UsageError {
    #[error("--configuration: {0}")]
    Configuration(#[from] ConfigFileError),
    #[error("{0} cannot be used with {1}")]
    Conflict(&'static str, &'static str),
    #[error("{0} needs {1}")]
    Needs(&'static str, &'static str),
    #[error(
        "`{command}` needs an agency: --endpoint URL or --topology FILE, also as AGENCYSH_ENDPOINT or \
         AGENCYSH_TOPOLOGY; --embedded starts an empty one for this command alone"
    )]
    NoAgency { command: String },
    #[error("{0}")]
    Other(String),
}

impl UsageError {
    /// The error for a value of an option or argument that cannot be used.
    pub(crate) fn option(option: &str, problem: impl Display) -> Self {
        Self::Other(format!("{option}: {problem}"))
    }

    /// The kind of error that clap has for this.
    pub(crate) fn kind(&self) -> ErrorKind {
        match self {
            Self::Configuration(ConfigFileError::Unreadable { .. }) => ErrorKind::Io,
            Self::Configuration(ConfigFileError::UnknownOption { .. }) => ErrorKind::UnknownArgument,
            _ => ErrorKind::InvalidValue,
        }
    }

    /// Reports another error, with its causes.
    pub(crate) fn of(error: impl std::error::Error) -> Self {
        Self::Other(agencysh_natives::with_causes(&error))
    }
}
