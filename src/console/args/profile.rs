//! The language and the defaults that the name of the program selects.
//!
//! Through a link called `arangosh`, agencysh stands in for that program. Its callers then expect arangosh's
//! configuration files, exit codes and wording of exceptions, which `Profile` supplies.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use clap::error::ErrorKind;

use crate::console::ExitCode;
use crate::host::{HostError, ScriptOutcome};

/// An installation has the other two as links to arangosh. Their configuration files name the scripts to run.
const ARANGOSH_NAMES: [&str; 3] = ["arangosh", "arangoinspect", "foxx-manager"];

/// The settings of an installed arangosh in which it differs from agencysh.
const ARANGOSH_SETTINGS: [(&str, &str); 3] = [
    ("javascript.allow-external-process-control", "false"),
    ("javascript.allow-port-testing", "false"),
    ("log.file", "-"),
];

/// The options that `arangosh --version` stands for. The facts about a build come from the standard library.
pub(crate) const VERSION_OPTIONS: [&str; 3] = [
    "--configuration=none",
    "--server.endpoint=none",
    concat!(
        "--javascript.execute-string=",
        "const facts = { 'server-version': internal.version, ...ARANGODB_CLIENT_VERSION(true) };",
        "print(`${facts['server-version']}\\n\\nagencysh-version: ",
        env!("CARGO_PKG_VERSION"),
        "`); for (const name in facts) { print(`${name}: ${facts[name]}`); }"
    ),
];

// The exit codes for an invalid command line under the name arangosh.
const ARANGOSH_UNKNOWN_OPTION: ExitCode = ExitCode(3);
const ARANGOSH_INVALID_VALUE: ExitCode = ExitCode(4);
const ARANGOSH_UNREADABLE_CONFIG: ExitCode = ExitCode(6);

/// The program that this process behaves as.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Profile {
    #[default]
    Agencysh,
    /// Invoked under this name from [`ARANGOSH_NAMES`], which selects arangosh's language and defaults.
    Arangosh(&'static str),
}

impl Profile {
    /// Returns the profile for a command line, which starts with the program's name.
    pub(crate) fn of(argv: &[OsString]) -> Self {
        let is_called = |name: &&str| argv.first().is_some_and(|program| Path::new(program).ends_with(name));
        ARANGOSH_NAMES
            .into_iter()
            .find(is_called)
            .map_or(Self::Agencysh, Self::Arangosh)
    }

    pub(crate) fn is_arangosh(self) -> bool {
        self != Self::Agencysh
    }

    /// The file in the home directory that a session runs first.
    pub(crate) fn init_file(self) -> &'static str {
        if self.is_arangosh() {
            ".arangosh.rc"
        } else {
            ".agencyshrc"
        }
    }

    /// The settings that apply unless a configuration file or an option replaces them.
    pub(crate) fn settings(self) -> &'static [(&'static str, &'static str)] {
        if self.is_arangosh() { &ARANGOSH_SETTINGS } else { &[] }
    }

    /// Returns the configuration file that is read if no option names one. `program` is the first word of argv.
    pub(crate) fn default_config_file(self, program: &Path) -> Option<PathBuf> {
        let Self::Arangosh(name) = self else { return None };

        // `current_exe` would resolve a link, and thus leave the installation.
        let search_path = std::env::var_os("PATH").unwrap_or_default();
        let bin = match program.parent() {
            Some(folder) if folder != Path::new("") => Some(folder.to_owned()),
            _ => std::env::split_paths(&search_path).find(|folder| folder.join(name).is_file()),
        };
        // The first directory that has the file wins. The empty path is the working directory.
        let folders = [
            Some("etc/relative".into()),
            bin.map(|bin| bin.join("../etc/arangodb3")),
            Some(PathBuf::new()),
            std::env::home_dir().map(|home| home.join(".arangodb")),
            Some(std::env::var_os("ARANGODB_CONFIG_PATH").map_or("/etc/arangodb3".into(), PathBuf::from)),
        ];
        let mut files = folders
            .into_iter()
            .flatten()
            .map(|folder| folder.join(format!("{name}.conf")));
        files.find(|file| file.is_file())
    }

    /// Returns the code with which the program ends for this outcome.
    pub(crate) fn exit_code(self, code: ExitCode) -> ExitCode {
        let is_failure = ![ExitCode::OK, ExitCode::INTERRUPTED].contains(&code);
        if self.is_arangosh() && is_failure {
            ExitCode::FAILED
        } else {
            code
        }
    }

    /// Returns the code for a command line that cannot be parsed.
    pub(crate) fn usage_code(self, kind: ErrorKind) -> ExitCode {
        if !self.is_arangosh() {
            return ExitCode::USAGE;
        }
        match kind {
            ErrorKind::UnknownArgument => ARANGOSH_UNKNOWN_OPTION,
            ErrorKind::Io => ARANGOSH_UNREADABLE_CONFIG,
            _ => ARANGOSH_INVALID_VALUE,
        }
    }

    /// Returns the code for the value of `--javascript.execute-string`. In arangosh, only a number can fail.
    pub(crate) fn code_of_value(self, outcome: &ScriptOutcome) -> ExitCode {
        if !self.is_arangosh() {
            return ExitCode::of_integer(outcome);
        }
        match agencysh_runtime::argument::as_float(&outcome.value) {
            Some(number) if number.trunc() != 0.0 => ExitCode::FAILED,
            _ => ExitCode::OK,
        }
    }

    /// Describes an uncaught error in arangosh's words, since harnesses search the output and the log for them.
    pub(crate) fn exception_text(self, error: &HostError) -> Option<String> {
        let error = crate::host::script_error(error)?;
        if !self.is_arangosh() || error.stop.is_some() {
            return None;
        }

        let place = error.location.as_ref().map_or(String::new(), |at| {
            format!(" in file '{}' at {},{}", at.source, at.line, at.column.unwrap_or(1))
        });
        let class = match (error.class.as_deref().unwrap_or(error.name.as_str()), error.error_num) {
            ("ArangoError", Some(number)) => format!("ArangoError {number}"),
            (class, _) => class.to_owned(),
        };
        Some(format!("JavaScript exception{place}: {class}: {}", error.message))
    }
}
