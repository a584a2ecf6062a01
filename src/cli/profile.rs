//! The language and the defaults that the name of the program selects.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use super::ExitCode;

/// Everything that depends on whether the program is named `arangosh`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Profile {
    /// Whether a session starts in JavaScript. It then also runs on a pipe, one statement after the other.
    pub(super) speaks_javascript: bool,
    /// The file in the home directory that a session runs first.
    pub(super) init_file: &'static str,
    /// Where the configuration file is searched if no option names one. The first file that exists is read.
    config_files: &'static [&'static str],
    /// Whether a word is an argument of the configured script even if it is the name of a command.
    pub(super) prefers_script_arguments: bool,
    /// Whether the user is root, and is asked for a password on a terminal, unless there are other credentials.
    pub(super) asks_for_root: bool,
    /// Whether any certificate is accepted unless there is a CA file.
    pub(super) trusts_any_server: bool,
    /// Whether `print` writes a line for each element even if the output is not a terminal.
    pub(super) prints_pretty: bool,
    /// The code of every failure, if it does not depend on the cause.
    failure_code: Option<ExitCode>,
}

const AGENCYSH: Profile = Profile {
    speaks_javascript: false,
    init_file: ".agencyshrc",
    config_files: &[],
    prefers_script_arguments: false,
    asks_for_root: false,
    trusts_any_server: false,
    prints_pretty: false,
    failure_code: None,
};

const ARANGOSH: Profile = Profile {
    speaks_javascript: true,
    init_file: ".arangosh.rc",
    config_files: &[
        "etc/relative/arangosh.conf",
        "arangosh.conf",
        "~/.arangodb/arangosh.conf",
        "/etc/arangodb3/arangosh.conf",
    ],
    prefers_script_arguments: true,
    asks_for_root: true,
    trusts_any_server: true,
    prints_pretty: true,
    failure_code: Some(ExitCode::FAILED),
};

impl Default for Profile {
    fn default() -> Self {
        AGENCYSH
    }
}

impl Profile {
    /// Returns the profile for a command line, which starts with the program's name.
    pub(super) fn of(argv: &[OsString]) -> Self {
        match argv.first() {
            Some(program) if Path::new(program).ends_with("arangosh") => ARANGOSH,
            _ => AGENCYSH,
        }
    }

    /// Returns the configuration file that is read by default, and its companion `NAME.local` if that exists.
    pub(super) fn default_config_files(self) -> Vec<PathBuf> {
        let mut files = self
            .config_files
            .iter()
            .filter_map(|file| match file.strip_prefix("~/") {
                Some(file) => Some(std::env::home_dir()?.join(file)),
                None => Some(file.into()),
            });
        let found = files.find(|file| file.is_file());
        let local = found.as_ref().map(|file| file.with_extension("conf.local"));
        found.into_iter().chain(local.filter(|file| file.is_file())).collect()
    }

    /// Returns the code with which the program ends for this outcome.
    pub(super) fn exit_code(self, code: ExitCode) -> ExitCode {
        let is_failure = ![ExitCode::OK, ExitCode::INTERRUPTED].contains(&code);
        self.failure_code.filter(|_| is_failure).unwrap_or(code)
    }
}
