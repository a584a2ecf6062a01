//! A *front end* lets the program take the command line of another one. It turns that program's options and
//! configuration files into our options, and into the settings here.

use std::ffi::{OsStr, OsString};
use std::fmt::Debug;
use std::path::PathBuf;
use std::sync::Arc;

use clap::error::ErrorKind;

use super::argv::RewrittenArgs;
use super::tokens::ArgToken;
use crate::console::language::PromptLanguage;
use crate::console::{CommandResult, ExitCode, GlobalOptions};
use crate::host::target_choice::{RunKind, Servers};
use crate::host::{HostBuilder, HostError};

/// Reads the options of another program. It gets every command line before clap does.
pub(crate) trait FrontEnd: Sync {
    /// Returns the program that a command line, which starts with the program's name, expects.
    fn profile(&self, argv: &[OsString]) -> &'static dyn Profile;

    /// Returns whether `word` is the value of the option before it, if that is one of its options.
    fn takes_word(&self, option: &str, word: &OsStr) -> bool;

    /// Returns our flag for which one of its options stands if it is false.
    fn flag_for_false(&self, option: &str) -> Option<&'static str>;

    /// Rewrites its options and the short forms of commands. The arguments of a script stay as they are.
    ///
    /// # Errors
    /// A configuration file cannot be read or is invalid, or an option has a value that we cannot honour.
    fn rewrite(&self, tokens: &[ArgToken], program: &clap::Command) -> CommandResult<RewrittenArgs>;
}

/// The program that this process behaves as. The defaults describe agencysh itself.
pub(crate) trait Profile: Debug + Sync {
    /// The language of the prompt, unless that is Rhai. A pipe is then read like a prompt, and not as one script.
    fn language(&self) -> Option<&'static dyn PromptLanguage> {
        None
    }

    /// The file in the home directory that a session runs first.
    fn init_file(&self) -> &'static str {
        ".agencyshrc"
    }

    /// Returns whether a terminal shows long waits in a status line, also outside of the REPL.
    fn shows_waits(&self) -> bool {
        true
    }

    /// Returns the code with which the program ends for this outcome.
    fn exit_code(&self, code: ExitCode) -> ExitCode {
        code
    }

    /// Returns the code for a command line that cannot be parsed.
    fn usage_code(&self, _kind: ErrorKind) -> ExitCode {
        ExitCode::USAGE
    }

    /// Describes an uncaught error in the other program's words, for which harnesses search the output and the log.
    fn exception_text(&self, _error: &HostError) -> Option<String> {
        None
    }
}

/// agencysh under its own name.
#[derive(Debug)]
pub(crate) struct OwnProfile;

impl Profile for OwnProfile {}

/// What a front end asks for that none of our options can say.
#[derive(Clone, Default, derive_more::Debug)]
pub(crate) struct FrontEndSettings {
    /// `None` for agencysh's own.
    pub(crate) profile: Option<&'static dyn Profile>,
    /// These are searched after those of `--module-path`.
    pub(crate) module_folders: Vec<PathBuf>,
    /// The scripts that are JavaScript, whatever their names are.
    pub(crate) javascript_files: Vec<PathBuf>,
    /// Further members of `env::options()`.
    pub(crate) env_options: serde_json::Map<String, serde_json::Value>,
    /// Whether `print` writes a line for each element even if the output is not a terminal.
    pub(crate) prints_pretty: bool,
    /// Whether the prompt prints a long value whole, instead of paging or shortening it.
    pub(crate) has_no_pager: bool,
    pub(crate) connection: ConnectionDefaults,
    /// Makes any further changes to the settings of each host.
    #[debug(skip)]
    pub(crate) configure_host: Option<Arc<dyn Fn(HostBuilder) -> HostBuilder + Send + Sync>>,
    /// Whether the options are only to be checked.
    pub(crate) checks_configuration: bool,
    /// Scripts to run instead of a command.
    pub(crate) scripts: Option<Scripts>,
    /// Runs stdin, if that is not meant as Rhai.
    pub(crate) run_stdin: Option<fn(&GlobalOptions) -> CommandResult>,
}

/// How another program connects unless it is told otherwise.
#[derive(Clone, Debug, Default)]
pub(crate) struct ConnectionDefaults {
    /// The servers of a test run, if no setting names any. `None` leaves our own default.
    pub(crate) servers_of_tests: Option<Servers>,
    /// The same for all other runs.
    pub(crate) servers: Option<Servers>,
    /// Whether a terminal is asked for root's password if there are no credentials.
    pub(crate) asks_for_root: bool,
    /// Whether the tokens that the secret signs have no end.
    pub(crate) omits_expiry: bool,
    /// Whether the target may have any certificate, unless an option or the topology names a CA.
    pub(crate) trusts_target: bool,
}

impl ConnectionDefaults {
    pub(crate) fn servers_of(&self, kind: RunKind) -> Option<&Servers> {
        match kind {
            RunKind::Test => self.servers_of_tests.as_ref(),
            _ => self.servers.as_ref(),
        }
    }
}

/// The scripts that the options of a front end name.
#[derive(Clone, derive_more::Debug)]
pub(crate) struct Scripts {
    #[debug(skip)]
    pub(crate) run: Arc<dyn Fn(&GlobalOptions) -> ExitCode + Send + Sync>,
}
