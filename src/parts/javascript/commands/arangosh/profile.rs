//! The language and the defaults that the name of the program selects.
//!
//! Through a link called `arangosh`, agencysh stands in for that program. Its callers then expect arangosh's
//! configuration files, exit codes and wording of exceptions, which are here.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use clap::error::ErrorKind;

use crate::console::ExitCode;
use crate::console::args::front_end::Profile;
use crate::console::language::PromptLanguage;
use crate::host::HostError;
use crate::parts::javascript::prompt::JavaScript;

/// An installation has the other two as links to arangosh. Their configuration files name the scripts to run.
const ARANGOSH_NAMES: [&str; 3] = ["arangosh", "arangoinspect", "foxx-manager"];

/// The settings of an installed arangosh in which it differs from agencysh.
pub(super) const DEFAULT_SETTINGS: &[(&str, &str)] = &[
    ("javascript.allow-external-process-control", "false"),
    ("javascript.allow-port-testing", "false"),
    ("log.file", "-"),
];

/// The options that `arangosh --version` stands for. The facts about a build come from the standard library.
pub(super) const VERSION_OPTIONS: [&str; 3] = [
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

/// Returns the name with which a command line starts, if it is one of [`ARANGOSH_NAMES`].
pub(super) fn name_in(argv: &[OsString]) -> Option<&'static str> {
    let program = Path::new(argv.first()?);
    ARANGOSH_NAMES.into_iter().find(|name| program.ends_with(name))
}

/// Returns the configuration file that is read if no option names one. `program` is the first word of argv.
pub(super) fn default_config_file(name: &str, program: &Path) -> Option<PathBuf> {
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

/// agencysh under one of arangosh's names.
#[derive(Debug)]
pub(super) struct ArangoshProfile;

impl Profile for ArangoshProfile {
    fn language(&self) -> Option<&'static dyn PromptLanguage> {
        Some(&JavaScript)
    }

    fn init_file(&self) -> &'static str {
        ".arangosh.rc"
    }

    fn shows_waits(&self) -> bool {
        false
    }

    fn exit_code(&self, code: ExitCode) -> ExitCode {
        let is_failure = ![ExitCode::OK, ExitCode::INTERRUPTED].contains(&code);
        if is_failure { ExitCode::FAILED } else { code }
    }

    fn usage_code(&self, kind: ErrorKind) -> ExitCode {
        match kind {
            ErrorKind::UnknownArgument => ARANGOSH_UNKNOWN_OPTION,
            ErrorKind::Io => ARANGOSH_UNREADABLE_CONFIG,
            _ => ARANGOSH_INVALID_VALUE,
        }
    }

    fn exception_text(&self, error: &HostError) -> Option<String> {
        let error = crate::host::script_error(error)?;
        if error.stop.is_some() {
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
