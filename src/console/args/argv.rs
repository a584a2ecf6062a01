//! Rewrites argv before clap parses it: options of arangosh, and short forms of commands.
//!
//! `FILE` stands for `run FILE` and `-e CODE` for `eval CODE`. Options of arangosh that differ only in name are clap
//! aliases. This module handles the rest: scripts to run, booleans with a value, and options that only concern V8. As
//! in arangosh, they may come from a configuration file, and `@NAME@` in their values is an environment variable.
//!
//! `rewrite` first reads the options up to the command. One of `ARANGOSH_OPTIONS` is taken out, and recorded either as
//! a *step*, which is a script to run, or as a *setting*. Settings are translated into our own options only after all
//! of them are known, because a later value replaces an earlier one. Finally, the options of the configuration files
//! are added, except for those that the command line overrides. For example:
//!
//! ```text
//! agencysh --console.colors false -e 1   =>   agencysh --color=never eval 1
//! ```

use std::collections::{BTreeMap, VecDeque};
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use super::config_file::{AllowedNames, ConfigFiles, ConfiguredOption};
use super::origins::OptionOrigins;
use super::profile::{Profile, VERSION_OPTIONS};
use super::tokens::{ArgToken, long_names, words};
use super::values::ValueKind;
use crate::console::{CommandResult, UsageError};
use crate::host::target_choice::ArangoshUsage;

/// An option of arangosh.
#[derive(Clone, Copy)]
enum ArangoshOption {
    /// A script to run or check.
    Script(fn(String) -> ScriptAction),
    /// A boolean option, with the agencysh flags that true and false translate to.
    Flag(Option<&'static str>, Option<&'static str>),
    /// An option that takes a value, and the agencysh option that receives this value.
    Value(Option<&'static str>),
    /// As `Value`, but every occurrence counts, and not only the last.
    List(Option<&'static str>),
    /// A setting that cannot be changed: the values that agree with what agencysh does, and what that is.
    Fixed(&'static [&'static str], &'static str),
    /// A boolean option of which only this value is supported, and the remedy for the other.
    FixedFlag(bool, &'static str),
    /// An option that is not supported, and the remedy.
    Refused(&'static str),
}

use ArangoshOption::{Fixed, FixedFlag, Flag, List, Refused, Script, Value};

// These options have no agencysh spelling. `RewrittenArgs` gives them their effect.
const CHECK_CONFIGURATION: &str = "check-configuration";
pub(crate) const AUTHENTICATION: &str = "server.authentication";
const COMPRESS_THRESHOLD: &str = "compress-request-threshold";
const COMPRESS_TRANSFER: &str = "compress-transfer";
pub(crate) const PRETTY_PRINT: &str = "console.pretty-print";
pub(crate) const STARTUP_DIRECTORY: &str = "javascript.startup-directory";
const MODULE_DIRECTORY: &str = "javascript.module-directory";
const TEST_FILTER: &str = "javascript.unit-test-filter";

/// The parts of a startup or module directory that contain modules, in the order of the search.
const MODULE_SUBFOLDERS: [&str; 4] = ["client/modules", "common/modules", "node", "node/node_modules"];

// Only an option that changes no result and protects nothing may be ignored.
// `docs/reference/command_line.md` lists them.
const IGNORED_FLAG: ArangoshOption = Flag(None, None);
const IGNORED_VALUE: ArangoshOption = Value(None);

/// The options for which 0 means no limit, and the number of seconds that stands for that: ten years.
const TIMEOUTS: [&str; 2] = ["--server.request-timeout", "--server.connection-timeout"];
const NO_LIMIT: &str = "315360000";

/// The options whose value is a number.
const NUMERIC_OPTIONS: [(&str, ValueKind); 7] = [
    (COMPRESS_THRESHOLD, ValueKind::Integer),
    ("javascript.execution-deadline", ValueKind::Decimal),
    ("server.connection-timeout", ValueKind::Decimal),
    ("server.jwt-renewal-threshold", ValueKind::Decimal),
    ("server.max-packet-size", ValueKind::Integer),
    ("server.request-timeout", ValueKind::Decimal),
    ("ssl.protocol", ValueKind::Integer),
];

const ENDPOINT: &str = "--server.endpoint";
pub(super) const CONFIG_OPTIONS: [&str; 3] = ["-c", "--config", "--configuration"];
pub(crate) const DEFINE: &str = "--define";

/// The commands that load scripts. Their errors advise options such as [`STARTUP_DIRECTORY`], so those may follow them.
const SCRIPT_COMMANDS: [&str; 6] = ["check", "eval", "port", "repl", "run", "test"];

const LEAVE_OUT: &str = "leave it out";

/// Facts from ArangoDB: the option names of arangosh, each with its meaning here.
const ARANGOSH_OPTIONS: &[(&str, ArangoshOption)] = &[
    ("javascript.execute", Script(|file| ScriptAction::RunFile(file.into()))),
    ("javascript.execute-string", Script(ScriptAction::RunCode)),
    (
        "javascript.check-syntax",
        Script(|file| ScriptAction::CheckFile(file.into())),
    ),
    ("javascript.unit-tests", Script(ScriptAction::RunTests)),
    (TEST_FILTER, List(None)),
    ("javascript.execution-deadline", Value(Some("--deadline="))),
    (
        "javascript.allow-external-process-control",
        Flag(None, Some("--no-local-exec")),
    ),
    ("javascript.allow-port-testing", Flag(None, Some("--no-port-test"))),
    (STARTUP_DIRECTORY, Value(None)),
    (MODULE_DIRECTORY, List(None)),
    (CHECK_CONFIGURATION, Flag(None, None)),
    ("javascript.copy-installation", IGNORED_FLAG),
    ("temp.path", Value(Some("--temp-dir="))),
    ("log.file", Value(Some("--log-output=file://"))),
    ("log.use-json-format", Flag(Some("--log-json"), None)),
    ("log.foreground-tty", IGNORED_FLAG),
    ("log.force-direct", IGNORED_FLAG),
    ("console.colors", Flag(None, Some("--color=never"))),
    (PRETTY_PRINT, Flag(None, None)),
    ("console.auto-complete", IGNORED_FLAG),
    ("console.history", Flag(None, Some("--no-history"))),
    ("quiet", IGNORED_FLAG),
    (AUTHENTICATION, Flag(None, None)),
    ("server.force-json", Flag(Some("--force-json"), None)),
    (
        "server.max-packet-size",
        Fixed(&["1073741824"], "the size limit cannot be changed"),
    ),
    (
        "ssl.protocol",
        Fixed(&["5", "9"], "connections always accept both TLS 1.2 and 1.3"),
    ),
    (COMPRESS_TRANSFER, Flag(None, None)),
    (COMPRESS_THRESHOLD, Value(None)),
    ("console.prompt", Value(Some("--prompt="))),
    ("log", List(Some("--log-level="))),
    ("console.pager", IGNORED_FLAG),
    ("console.pager-command", IGNORED_VALUE),
    ("default-language-check", IGNORED_FLAG),
    ("honor-nsswitch", IGNORED_FLAG),
    ("javascript.copy-directory", IGNORED_VALUE),
    ("javascript.gc-interval", IGNORED_VALUE),
    ("javascript.v8-max-heap", IGNORED_VALUE),
    ("javascript.v8-options", IGNORED_VALUE),
    ("log.color", IGNORED_FLAG),
    ("log.escape-control-chars", IGNORED_FLAG),
    ("log.escape-unicode-chars", IGNORED_FLAG),
    ("log.hostname", IGNORED_VALUE),
    ("log.ids", IGNORED_FLAG),
    ("log.line-number", IGNORED_FLAG),
    ("log.max-entry-length", IGNORED_VALUE),
    ("log.max-queued-entries", IGNORED_VALUE),
    ("log.performance", IGNORED_FLAG),
    ("log.prefix", IGNORED_VALUE),
    ("log.process", IGNORED_FLAG),
    ("log.role", IGNORED_FLAG),
    ("log.shorten-filenames", IGNORED_FLAG),
    ("log.structured-param", IGNORED_VALUE),
    ("log.thread", IGNORED_FLAG),
    ("log.thread-name", IGNORED_FLAG),
    ("log.time-format", IGNORED_VALUE),
    ("log.use-local-time", IGNORED_FLAG),
    ("log.use-microtime", IGNORED_FLAG),
    ("random.generator", IGNORED_VALUE),
    ("use-splice-syscall", IGNORED_FLAG),
    (
        "javascript.client-module",
        Fixed(&["client.js"], "the API of the shell is built in"),
    ),
    (
        "server.jwt-renewal-threshold",
        Fixed(&["300"], "the renewal of tokens cannot be configured"),
    ),
    ("javascript.current-module-directory", FixedFlag(true, LEAVE_OUT)),
    (
        "javascript.harden",
        FixedFlag(false, "see `agencysh help restrictions`"),
    ),
    ("log.request-parameters", FixedFlag(true, LEAVE_OUT)),
    ("server.ask-jwt-secret", FixedFlag(false, "use --jwt-secret-file")),
    ("dump-dependencies", FixedFlag(false, LEAVE_OUT)),
    ("dump-options", FixedFlag(false, "see `agencysh help options`")),
    ("version-json", FixedFlag(false, "use --version")),
    ("javascript.files-allowlist", Refused("use --fs-root")),
    ("javascript.files-denylist", Refused("use --fs-root")),
    ("javascript.endpoints-allowlist", Refused("use --net")),
    ("javascript.endpoints-denylist", Refused("use --net")),
    ("javascript.environment-variables-allowlist", Refused("use --env")),
    ("javascript.environment-variables-denylist", Refused("use --env")),
    ("javascript.startup-options-allowlist", Refused(LEAVE_OUT)),
    ("javascript.startup-options-denylist", Refused(LEAVE_OUT)),
    ("console.audit-file", Refused("use `:save` in the REPL")),
    ("log.file-group", Refused("create the log file beforehand")),
    ("log.file-mode", Refused("create the log file beforehand")),
    ("default-language", Refused(LEAVE_OUT)),
    ("icu-language", Refused(LEAVE_OUT)),
    ("encryption.keyfile", Refused(LEAVE_OUT)),
    ("encryption.key-generator", Refused(LEAVE_OUT)),
];

/// Maps an option in a configuration file to the other agencysh options that override it.
const OVERRIDES: &[(&str, &[&str])] = &[
    ("server.username", &["--jwt-secret-file", "--jwt-token"]),
    (
        "server.password",
        &["--jwt-secret-file", "--jwt-token", "--password-file"],
    ),
    ("server.jwt-secret-keyfile", &["--jwt-token", "--username"]),
    ("server.jwt-token", &["--jwt-secret-file", "--username"]),
];

/// A script given by an option of arangosh.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ScriptAction {
    RunFile(PathBuf),
    RunCode(String),
    CheckFile(PathBuf),
    RunTests(String),
}

impl ScriptAction {
    pub(crate) fn file(&self) -> Option<&Path> {
        match self {
            Self::RunFile(file) | Self::CheckFile(file) => Some(file),
            Self::RunCode(_) | Self::RunTests(_) => None,
        }
    }
}

/// A command line, divided into the arguments for clap and the options of arangosh that clap does not see.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct RewrittenArgs {
    /// Our own arguments, beginning with the program's name.
    pub(crate) args: Vec<ArgToken>,
    /// The arguments of a script file, or else `--` and all after it.
    pub(crate) tail: Vec<ArgToken>,
    pub(crate) profile: Profile,
    /// Scripts to run in order instead of a command.
    pub(crate) steps: Vec<ScriptAction>,
    /// Arguments of these scripts.
    pub(crate) script_args: Vec<String>,
    pub(crate) arangosh: ArangoshUsage,
    /// The values of [`ARANGOSH_OPTIONS`] by name, except for the scripts. Booleans are `true` or `false`.
    settings: BTreeMap<&'static str, Vec<String>>,
    /// How a message names each of the `settings`, by the same name and in the order of the values.
    setting_origins: BTreeMap<&'static str, Vec<String>>,
    /// How the options of `args` were written.
    pub(crate) origins: OptionOrigins,
    /// The subset of `args` that comes from configuration files.
    configured: Vec<ArgToken>,
    /// The configuration file that is read although the command line names none.
    pub(crate) default_config_file: Option<PathBuf>,
}

impl RewrittenArgs {
    fn values(&self, name: &str) -> &[String] {
        self.settings.get(name).map_or(&[], Vec::as_slice)
    }

    /// The value of a boolean option of arangosh, if it is given.
    pub(crate) fn flag(&self, name: &str) -> Option<bool> {
        self.values(name).last().map(|value| value == "true")
    }

    /// Returns whether responses are to be compressed, and the size in bytes from which requests are.
    pub(crate) fn compression(&self) -> (bool, usize) {
        let threshold = self
            .values(COMPRESS_THRESHOLD)
            .last()
            .and_then(|size| size.parse().ok());
        (self.flag(COMPRESS_TRANSFER) == Some(true), threshold.unwrap_or(0))
    }

    /// Returns whether the options are only to be checked.
    pub(crate) fn checks_configuration(&self) -> bool {
        self.flag(CHECK_CONFIGURATION) == Some(true)
    }

    /// The patterns that select among the tests of `--javascript.unit-tests`.
    pub(crate) fn test_filters(&self) -> &[String] {
        self.values(TEST_FILTER)
    }

    /// The existing module directories that options of arangosh lead to, in the order of the search.
    pub(crate) fn module_folders(&self) -> Vec<PathBuf> {
        let extra = self.values(MODULE_DIRECTORY);
        let roots = self.values(STARTUP_DIRECTORY).iter().chain(extra);
        let folders = roots.flat_map(|root| MODULE_SUBFOLDERS.map(|subfolder| Path::new(root).join(subfolder)));

        // A shared configuration names directories that not every installation has, such as `enterprise/js`.
        folders
            .chain(extra.iter().map(PathBuf::from))
            .filter(|folder| folder.is_dir())
            .collect()
    }

    /// The files of `steps` that are JavaScript, which they are unless their names end in `.rhai`.
    pub(crate) fn javascript_files(&self) -> Vec<PathBuf> {
        let files = self.steps.iter().filter_map(ScriptAction::file);
        files
            .filter(|file| file.extension().is_none_or(|extension| extension != "rhai"))
            .map(Path::to_owned)
            .collect()
    }

    /// The members of `env::options()` that only arangosh's options set.
    pub(crate) fn settings_json(&self) -> serde_json::Map<String, serde_json::Value> {
        let members = ARANGOSH_OPTIONS.iter().filter_map(|(name, option)| {
            let last = self.values(name).last()?;
            let value = match option {
                Flag(..) | FixedFlag(..) => (last == "true").into(),
                List(_) => self.values(name).into(),
                _ => last.as_str().into(),
            };
            Some(((*name).to_owned(), value))
        });
        members.collect()
    }

    /// Records one of [`ARANGOSH_OPTIONS`], which a message calls `origin`. Returns false for other options.
    fn record(&mut self, name: &str, value: &str, origin: &str) -> CommandResult<bool> {
        let Some((name, option)) = arangosh_option(name) else {
            return Ok(false);
        };

        let value = value_kind(name).normalize(value);
        let value = match option {
            Script(action) => {
                self.steps.push(action(value));
                return Ok(true);
            }
            Flag(..) | FixedFlag(..) => match parse_bool(&value) {
                Some(is_set) => is_set.to_string(),
                None => return Err(UsageError::option(origin, "expected true or false")),
            },
            Value(Some("--deadline=")) if value.is_empty() => {
                return Err(UsageError::option(origin, "expected seconds, or 0 for no deadline"));
            }
            _ => value,
        };

        let values = self.settings.entry(name).or_default();
        let origins = self.setting_origins.entry(name).or_default();
        if !matches!(option, List(_) | Refused(_)) {
            values.clear();
            origins.clear();
        }
        // An empty value stands for the default.
        if !value.is_empty() {
            values.push(value);
            origins.push(origin.to_owned());
        }
        Ok(true)
    }

    /// The agencysh options that the recorded settings stand for.
    fn translated_settings(&self) -> CommandResult<Vec<ArgToken>> {
        let mut args = Vec::new();
        for (name, option) in ARANGOSH_OPTIONS {
            let origins = self.setting_origins.get(*name).into_iter().flatten();
            for (value, origin) in self.values(name).iter().zip(origins) {
                if let Some(mut token) = translate_option(name, *option, value, origin)? {
                    token.origin = Some(origin.clone());
                    args.push(token);
                }
            }
        }
        Ok(args)
    }

    /// Returns whether an option comes from a configuration file.
    pub(crate) fn is_configured(&self, option: &clap::Arg) -> bool {
        self.configured.iter().any(|token| token.names(option))
    }

    /// Returns whether a configuration file sets an option, such as `--server.endpoint`.
    pub(crate) fn has_configured(&self, name: &str) -> bool {
        self.configured.iter().any(|token| token.option == name)
    }

    /// Lets the last value of an option count, as in arangosh, if only arangosh's spelling repeats it.
    pub(crate) fn allow_repetition(&self, option: clap::Arg) -> clap::Arg {
        // Only arangosh's names contain dots.
        let given = self.args.iter().filter(|token| token.names(&option));
        let (aliases, ours): (Vec<_>, Vec<_>) = given.partition(|token| token.option.contains('.'));
        if aliases.is_empty() || ours.len() > 1 || matches!(option.get_action(), clap::ArgAction::Append) {
            return option;
        }

        let id = option.get_id().clone();
        option.overrides_with(id)
    }

    /// arangosh connects to the last of its endpoints, while ours are alternatives.
    fn keep_last_endpoint(&mut self) {
        if let Some(last) = self.args.iter().rposition(|token| token.option == ENDPOINT) {
            let rest = self.args.split_off(last);
            self.args.retain(|token| token.option != ENDPOINT);
            self.args.extend(rest);
        }
    }

    /// Takes an option that may be one of arangosh. One without its value is left for clap to report.
    fn add_option(&mut self, token: ArgToken, config: &mut ConfigFiles) -> CommandResult<()> {
        match (arangosh_option(&token.option), &token.value) {
            (_, Some(file)) if CONFIG_OPTIONS.contains(&token.option.as_str()) => {
                config.add(config.expand(file).into())
            }
            (_, Some(definition)) if token.option == DEFINE => {
                // After an empty shell variable, this is the next option.
                if definition.starts_with('-') {
                    return Err(UsageError::option(DEFINE, "expected NAME=VALUE"));
                }
                config.define(definition);
            }
            (Some((name, _)), Some(value)) => {
                self.record(name, &config.expand(value), &token.option)?;
            }
            (Some((name, Flag(..) | FixedFlag(..))), None) => {
                self.record(name, "true", &token.option)?;
            }
            // clap gets the token's normalised name, without the doubled dashes.
            _ if token.words[0].as_encoded_bytes().starts_with(b"----") => {
                self.args.push(token.replaced(&token.option, token.value.as_deref()));
                return Ok(());
            }
            _ => {
                self.args.push(token);
                return Ok(());
            }
        }
        self.arangosh.options.push(token.option);
        Ok(())
    }

    /// Returns whether a word is an argument for a script of `--javascript.execute`, rather than the command.
    ///
    /// In arangosh, such arguments may precede the option that names the script. That option may therefore be in the
    /// `rest` of the command line, or in a configuration file.
    fn is_script_argument(
        &self,
        token: &ArgToken,
        rest: &VecDeque<ArgToken>,
        program: &clap::Command,
        config: &ConfigFiles,
    ) -> CommandResult<bool> {
        if !self.steps.is_empty() {
            return Ok(true);
        }
        if token.is("-e") {
            return Ok(false);
        }

        let precedes_script = rest.iter().any(is_script_option);
        if self.profile.is_arangosh() {
            return Ok(precedes_script || !configured_options(config, &[], self, program)?.steps.is_empty());
        }
        if !precedes_script || is_command(token, program) {
            return Ok(false);
        }
        let is_script = token.is("-") || Path::new(&token.words[0]).is_file();
        Ok(!is_script)
    }

    /// Finds our options that are spelled as in arangosh, and expands `@NAME@` in their values.
    fn expand_aliases(&mut self, program: &clap::Command, config: &ConfigFiles) {
        for token in &mut self.args {
            // clap does not report which alias it matched, but only arangosh's names contain dots.
            if !token.option.contains('.') || token.declared_in(program).is_none() {
                continue;
            }
            self.arangosh.options.push(token.option.clone());

            // The expansion would corrupt a value that is not UTF-8.
            if token.words.iter().all(|word| word.to_str().is_some()) {
                let value = token.value.as_deref().map(|value| config.expand(value));
                *token = token.replaced(&token.option, value.as_deref());
            }
        }
    }

    /// Rewrites the numbers of options in arangosh's spelling as clap expects them.
    fn normalize_numbers(&mut self) {
        for token in &mut self.args {
            let kind = value_kind(&token.option);
            if kind != ValueKind::Text
                && let Some(value) = &token.value
            {
                let number = kind.normalize(value);
                // A timeout of 0 means no limit in arangosh, but our options only accept positive values.
                let is_unlimited = is_zero(&number) && TIMEOUTS.contains(&token.option.as_str());
                let number = if is_unlimited { NO_LIMIT } else { number.as_str() };
                *token = token.replaced(&token.option, Some(number));
            }
        }
    }

    /// Records how each of our options with a value was written.
    fn collect_origins(&mut self, program: &clap::Command) {
        for token in self.args.iter().filter(|token| token.value.is_some()) {
            let Some(name) = token.declared_in(program).and_then(clap::Arg::get_long) else {
                continue;
            };
            let origin = token.origin.as_ref().unwrap_or(&token.option);
            // A short name, such as `-o`, would not explain a message.
            if origin.len() > 2 {
                self.origins.add(format!("--{name}"), origin.clone());
            }
        }
    }

    /// Takes the command or its short form, and all that follows. `tokens` must not be empty.
    fn add_command(
        &mut self,
        mut tokens: Vec<ArgToken>,
        program: &clap::Command,
        config: &mut ConfigFiles,
    ) -> CommandResult<()> {
        if tokens[0].is("-e") {
            tokens[0] = ArgToken::new("eval");
        } else if !is_command(&tokens[0], program) {
            tokens.insert(0, ArgToken::new("run"));
        }

        // Our own arguments end before `--`, or after the script of `run`.
        let mut end = tokens.iter().position(|token| token.is("--")).unwrap_or(tokens.len());
        if tokens[0].is("run")
            && let Some(script) = (1..end).find(|index| !tokens[*index].is_option())
        {
            end = script + 1;
            // Without `--`, clap would parse script arguments that look like our options.
            if tokens.get(end).is_some_and(|next| is_option_of_run(next, program)) {
                tokens.insert(end, ArgToken::new("--"));
            }
        }
        self.tail = tokens.split_off(end);

        // After one of our commands, such a setting does not show that the line was written for arangosh.
        let earlier_options = self.arangosh.options.len();
        let loads_scripts = SCRIPT_COMMANDS.iter().any(|name| tokens[0].is(name));
        for token in tokens {
            if loads_scripts && is_javascript_setting(&token) {
                self.add_option(token, config)?;
            } else {
                self.args.push(token);
            }
        }
        self.arangosh.options.truncate(earlier_options);
        Ok(())
    }

    /// Passes a token to the scripts. The token `--` passes all of the `rest` instead.
    fn add_script_argument(&mut self, token: ArgToken, rest: &mut VecDeque<ArgToken>) {
        let arguments = if token.is("--") {
            words(&std::mem::take(rest))
        } else {
            token.words
        };
        self.script_args
            .extend(arguments.iter().map(|word| word.to_string_lossy().into_owned()));
    }

    /// Adds the options of the configuration files. Their scripts count only if the command line has nothing to run.
    fn add_configured(&mut self, from_files: Self, has_command: bool, typed: &[ArgToken]) -> CommandResult<()> {
        if !has_command && self.steps.is_empty() {
            self.steps = from_files.steps;
        }
        self.check_steps(typed)?;

        // Under arangosh's name, they include defaults that nobody has asked for.
        if !self.profile.is_arangosh() {
            self.arangosh.options.extend(from_files.arangosh.options);
        }
        self.configured.clone_from(&from_files.args);
        self.settings.extend(from_files.settings);
        self.setting_origins.extend(from_files.setting_origins);
        self.prepend_options(from_files.args);
        Ok(())
    }

    /// Inserts options directly after the program's name.
    fn prepend_options(&mut self, options: Vec<ArgToken>) {
        self.args.splice(1..1, options);
    }

    /// Fails if the program's name or a test filter calls for a script that is not among the steps.
    ///
    /// This runs before the settings of configuration files are added, so a filter in such a file needs no tests.
    fn check_steps(&self, typed: &[ArgToken]) -> CommandResult<()> {
        if let Profile::Arangosh(name @ ("arangoinspect" | "foxx-manager")) = self.profile
            && self.steps.is_empty()
            && !typed.iter().any(ArgToken::is_help_option)
        {
            return Err(UsageError::Other(format!(
                "{name} is a link to agencysh, which has found no {name}.conf that names a script to run; \
                 give that file with -c, or use ArangoDB's own program"
            )));
        }

        let runs_tests = self.steps.iter().any(|step| matches!(step, ScriptAction::RunTests(_)));
        if self.settings.contains_key(TEST_FILTER) && !runs_tests {
            return Err(UsageError::Needs(
                "--javascript.unit-test-filter",
                "--javascript.unit-tests",
            ));
        }
        Ok(())
    }
}

/// Rewrites the options of arangosh and the short forms of commands. The arguments of a script stay as they are.
///
/// # Errors
/// A configuration file cannot be read or is invalid, or an option of arangosh has a value that we cannot honour.
pub(crate) fn rewrite(tokens: &[ArgToken], command: &clap::Command) -> CommandResult<RewrittenArgs> {
    let mut rest = VecDeque::from(tokens.to_vec());
    let program = rest.pop_front().unwrap_or_else(|| ArgToken::new("agencysh"));
    let profile = Profile::of(&program.words);

    let mut config = ConfigFiles::default();
    config.reads_local = profile.is_arangosh();
    let mut result = RewrittenArgs {
        profile,
        args: vec![program.clone()],
        ..RewrittenArgs::default()
    };
    let add_default = |config: &mut ConfigFiles| {
        let file = profile.default_config_file(program.words[0].as_ref())?;
        config.add(file.clone());
        Some(file)
    };
    if !rest.iter().any(|token| CONFIG_OPTIONS.contains(&token.option.as_str())) {
        result.default_config_file = add_default(&mut config);
    }

    while let Some(token) = rest.pop_front() {
        if token.is("--version") && profile.is_arangosh() {
            return rewrite(&[&[program], &VERSION_OPTIONS.map(ArgToken::new)[..]].concat(), command);
        }
        // `-e` looks like an option, but it is the command unless an option has already named a script.
        let is_eval = token.is("-e") && result.steps.is_empty();
        if token.is_option() && !is_eval {
            result.add_option(token, &mut config)?;
        } else if result.is_script_argument(&token, &rest, command, &config)? {
            result.add_script_argument(token, &mut rest);
        } else {
            rest.push_front(token);
            break;
        }
    }

    // What remains is the command. If it is named, the defaults of an installed arangosh do not apply.
    let has_command = !rest.is_empty();
    let defaults = match rest.front() {
        Some(first) if is_command(first, command) => &[],
        _ => profile.settings(),
    };
    if has_command {
        result.add_command(rest.into(), command, &mut config)?;
    }
    // Any such option has turned out to belong to the script.
    if !config.is_chosen {
        result.default_config_file = add_default(&mut config);
    }
    result.prepend_options(result.translated_settings()?);

    result.expand_aliases(command, &config);
    result.arangosh.replaces_arangosh = profile.is_arangosh() && (!has_command || !result.arangosh.options.is_empty());

    let from_files = configured_options(&config, defaults, &result, command)?;
    result.add_configured(from_files, has_command, tokens)?;
    if let Some((name, meant)) = config.misspelt_definition() {
        let problem = format!("nothing uses @{name}@, and @{meant}@ comes from the environment; did you mean {meant}?");
        return Err(UsageError::option(DEFINE, problem));
    }
    result.keep_last_endpoint();
    result.normalize_numbers();
    result.collect_origins(command);
    Ok(result)
}

/// Looks up a name, with or without its dashes, in [`ARANGOSH_OPTIONS`].
fn arangosh_option(name: &str) -> Option<&'static (&'static str, ArangoshOption)> {
    let name = name.trim_start_matches("--");
    ARANGOSH_OPTIONS.iter().find(|(known, _)| *known == name)
}

/// Returns how the value of an option of arangosh is read. The name may have its dashes.
fn value_kind(name: &str) -> ValueKind {
    let name = name.trim_start_matches("--");
    let numeric = NUMERIC_OPTIONS.into_iter().find(|(known, _)| *known == name);
    numeric.map_or(ValueKind::Text, |(_, kind)| kind)
}

fn is_zero(number: &str) -> bool {
    number.parse::<f64>() == Ok(0.0)
}

/// Returns whether `word` is the value of the option of arangosh before it. That of a boolean option is optional.
pub(crate) fn takes_word(option: &str, word: &OsStr) -> bool {
    match arangosh_option(option) {
        Some((_, Flag(..) | FixedFlag(..))) => word.to_str().and_then(parse_bool).is_some(),
        Some(_) => true,
        None => option == DEFINE || CONFIG_OPTIONS.contains(&option),
    }
}

fn is_script_option(token: &ArgToken) -> bool {
    matches!(arangosh_option(&token.option), Some((_, Script(_))))
}

fn is_javascript_setting(token: &ArgToken) -> bool {
    token.option.starts_with("--javascript.") && !is_script_option(token)
}

fn is_command(token: &ArgToken, program: &clap::Command) -> bool {
    token.is("help") || token.is("-e") || program.find_subcommand(&token.words[0]).is_some()
}

fn is_option_of_run(token: &ArgToken, program: &clap::Command) -> bool {
    if token.is("--help") || token.is("-h") || token.declared_in(program).is_some() {
        return true;
    }
    program
        .find_subcommand("run")
        .is_some_and(|run| token.declared_in(run).is_some())
}

/// Returns the agencysh option, if any, that a setting of arangosh stands for.
fn translate_option(name: &str, option: ArangoshOption, value: &str, origin: &str) -> CommandResult<Option<ArgToken>> {
    let refuse = |problem: String| Err(UsageError::option(origin, problem));
    match option {
        Flag(if_true, _) if value == "true" => Ok(if_true.map(ArgToken::new)),
        Flag(_, if_false) => Ok(if_false.map(ArgToken::new)),
        Value(None) if name == COMPRESS_THRESHOLD && value.parse::<usize>().is_err() => refuse(format!(
            "'{value}' is not a size; give a number of bytes, or 0 for no compression"
        )),
        // 0 seconds mean no deadline
        Value(Some("--deadline=")) if is_zero(value) => Ok(None),
        Value(ours) | List(ours) => Ok(ours.map(|ours| ArgToken::new(format!("{ours}{value}")))),
        Fixed(values, reason) if !values.contains(&value) => {
            let values = values.join(" or ");
            refuse(format!(
                "'{value}' is not supported, because {reason}; leave it out, or give {values}"
            ))
        }
        FixedFlag(supported, remedy) if parse_bool(value) != Some(supported) => {
            refuse(format!("'{value}' is not supported; {remedy}"))
        }
        Refused(remedy) => refuse(format!("this option of arangosh is not supported; {remedy}")),
        Script(_) | Fixed(..) | FixedFlag(..) => Ok(None),
    }
}

/// Returns the agencysh flag that an option of arangosh, such as `--console.history`, stands for if it is false.
pub(crate) fn flag_for_false(option: &str) -> Option<&'static str> {
    match arangosh_option(option)? {
        (_, Flag(_, if_false)) => *if_false,
        _ => None,
    }
}

/// Returns the `defaults` and the options from the configuration files, except those that the `typed` ones override.
fn configured_options(
    config: &ConfigFiles,
    defaults: &[(&str, &str)],
    typed: &RewrittenArgs,
    command: &clap::Command,
) -> CommandResult<RewrittenArgs> {
    let known: Vec<&str> = command
        .get_arguments()
        .flat_map(long_names)
        .filter(|name| name.contains('.'))
        .chain(ARANGOSH_OPTIONS.iter().map(|(name, _)| *name))
        .collect();

    let names = AllowedNames {
        known: &known,
        is_tolerated: |_, _| false,
    };
    let defaults = defaults.iter().map(|(name, value)| ConfiguredOption {
        name: (*name).to_owned(),
        value: (*value).to_owned(),
        origin: format!("--{name}"),
    });

    let mut result = RewrittenArgs::default();
    for ConfiguredOption { name, value, origin } in defaults.chain(config.read(names)?) {
        result.arangosh.options.push(format!("--{name}"));
        let is_replaced = typed.settings.contains_key(name.as_str()) || is_overridden(&name, &typed.args, command);
        if is_replaced {
            continue;
        }

        let was_recorded = result.record(&name, &value, &origin)?;
        if !was_recorded {
            // The name is an alias of one of our options, so clap understands it.
            let mut token = ArgToken::new(format!("--{name}={value}"));
            token.origin = Some(origin);
            result.args.push(token);
        }
    }

    // A file that includes the settings of another cluster means its own endpoint.
    result.keep_last_endpoint();

    // Only after the translation can a setting be compared with options that were typed in our own spelling.
    result.args.extend(result.translated_settings()?);
    result.args.retain(|token| match token.option.as_str() {
        // This was `log.file`, to which `--log.output` adds further destinations.
        name @ "--log-output" => typed.args.iter().all(|other| other.option != name),
        name => !is_given(name, &typed.args, command),
    });
    Ok(result)
}

/// Returns whether `args` contain an agencysh option, under any of its names.
fn is_given(name: &str, args: &[ArgToken], command: &clap::Command) -> bool {
    let option = ArgToken::new(name).declared_in(command);
    option.is_some_and(|option| args.iter().any(|token| token.names(option)))
}

/// Returns whether `args` contain one of the [`OVERRIDES`] for an option of a configuration file.
fn is_overridden(name: &str, args: &[ArgToken], command: &clap::Command) -> bool {
    OVERRIDES
        .iter()
        .filter(|(option, _)| *option == name)
        .any(|(_, ours)| ours.iter().any(|option| is_given(option, args, command)))
}

fn parse_bool(text: &str) -> Option<bool> {
    match text.to_ascii_lowercase().as_str() {
        "true" | "yes" | "on" | "1" => Some(true),
        "false" | "no" | "off" | "0" => Some(false),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::host::target_choice::{RunKind, Servers, TargetChoice};

    fn rewritten(line: &str) -> RewrittenArgs {
        rewrite(
            &crate::console::args::tokens::of_line(line),
            &crate::cli::full_command(),
        )
        .unwrap()
    }

    fn args(line: &str) -> String {
        let RewrittenArgs { args, tail, .. } = rewritten(line);
        words(args.iter().chain(&tail)).join(" ".as_ref()).display().to_string()
    }

    #[test]
    fn a_script_needs_no_command() {
        for (short, long) in [
            ("a x.rhai -x --y 3", "a run x.rhai -x --y 3"),
            ("a --endpoint tcp://h:1 x.rhai", "a --endpoint tcp://h:1 run x.rhai"),
            (
                "a --server.endpoint tcp://h:1 x.rhai",
                "a --server.endpoint tcp://h:1 run x.rhai",
            ),
            ("a --embedded x.rhai", "a --embedded run x.rhai"),
            ("a --embedded=1 x.rhai", "a --embedded=1 run x.rhai"),
            ("a ----seed 1 x.rhai ----y", "a --seed 1 run x.rhai ----y"),
            ("a --insecure -", "a --insecure run -"),
            ("a -o json x.rhai", "a -o json run x.rhai"),
            ("a x.rhai --endpoint x", "a run x.rhai -- --endpoint x"),
            ("a run --watch x.rhai --watch", "a run --watch x.rhai -- --watch"),
            ("a run --color never x.rhai -o x", "a run --color never x.rhai -- -o x"),
            ("a run x.rhai --help", "a run x.rhai -- --help"),
            ("a x.rhai -h", "a run x.rhai -- -h"),
            ("a -- run", "a run -- run"),
        ] {
            assert_eq!(args(short), long);
        }
    }

    #[test]
    fn command_lines_without_short_forms_are_unchanged() {
        for line in [
            "a",
            "a run x",
            "a --deadline 3 eval 1",
            "a --help",
            "a help run",
            "a doc fs",
        ] {
            assert_eq!(args(line), line);
        }
        assert_eq!(args("a --deadline 3 -e 1"), "a --deadline 3 eval 1");
    }

    #[test]
    fn scripts_keep_their_order_and_their_arguments() {
        let line = "a --javascript.execute x.js --server.endpoint none --javascript.execute-string=1 w \
                    --javascript.check-syntax y.js -- --z";
        let rewritten = rewritten(line);
        assert_eq!(
            rewritten.steps,
            [
                ScriptAction::RunFile("x.js".into()),
                ScriptAction::RunCode("1".into()),
                ScriptAction::CheckFile("y.js".into())
            ]
        );
        assert_eq!(rewritten.script_args, ["w", "--z"]);
        assert_eq!(args(line), "a --server.endpoint none");
    }

    #[test]
    fn booleans_take_the_next_argument_only_when_it_is_one() {
        for (line, ours) in [
            ("a --quiet true", "a"),
            ("a --quiet x.rhai --quiet", "a run x.rhai --quiet"),
            (
                "a --javascript.allow-external-process-control false",
                "a --no-local-exec",
            ),
            ("a --javascript.allow-external-process-control=true", "a"),
            ("a --log.use-json-format", "a --log-json"),
            ("a --log.use-json-format off", "a"),
            ("a --log.use-json-format --log.use-json-format No", "a"),
            ("a --no-port-test --javascript.allow-port-testing", "a --no-port-test"),
        ] {
            assert_eq!(args(line), ours, "{line}");
        }
    }

    #[test]
    fn the_documented_list_has_exactly_the_ignored_options() {
        let page =
            std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/reference/command_line.md")).unwrap();
        let (_, section) = page.split_once("### Ignored options of arangosh").unwrap();
        let rows = section.lines().filter(|line| line.starts_with('|'));
        let mut documented: Vec<&str> = rows
            .flat_map(|row| row.split('`'))
            .filter_map(|part| part.strip_prefix("--"))
            .collect();
        let mut ignored: Vec<&str> = ARANGOSH_OPTIONS
            .iter()
            .filter(|(_, option)| matches!(option, Flag(None, None) | Value(None) | Fixed(..)))
            .map(|(name, _)| *name)
            .filter(|name| {
                ![
                    AUTHENTICATION,
                    CHECK_CONFIGURATION,
                    COMPRESS_THRESHOLD,
                    COMPRESS_TRANSFER,
                    PRETTY_PRINT,
                    STARTUP_DIRECTORY,
                ]
                .contains(name)
            })
            .collect();

        documented.sort_unstable();
        ignored.sort_unstable();
        assert_eq!(documented, ignored);
    }

    #[test]
    fn the_spelling_of_arangosh_drops_all_endpoints_but_the_last() {
        for program in ["arangosh", "agencysh"] {
            let result = rewritten(&format!("{program} -c none --server.endpoint x --server.endpoint=y"));
            let endpoints = result.args.into_iter().filter(|token| token.option == ENDPOINT);
            assert_eq!(endpoints.filter_map(|token| token.value).collect::<Vec<_>>(), ["y"]);
        }
    }

    #[test]
    fn arangosh_options_with_values_are_translated() {
        for (line, ours) in [
            ("a --temp.path /tmp/x", "a --temp-dir=/tmp/x"),
            ("a --log.file /tmp/x", "a --log-output=file:///tmp/x"),
            ("a --javascript.execution-deadline 0", "a"),
            ("a --javascript.execution-deadline 7", "a --deadline=7"),
            ("a --javascript.execution-deadline 0.0#none", "a"),
            ("a --server.request-timeout 7#s", "a --server.request-timeout 7"),
            ("a --server.max-packet-size 1GiB", "a"),
            ("a -c none --ssl.protocol 5", "a"),
            ("a --define T=/tmp --temp.path @T@/x", "a --temp-dir=/tmp/x"),
            (
                "a --define P=x --server.password @P@ --database @P@",
                "a --server.password x --database @P@",
            ),
            ("a eval --server.password=a@@b @@", "a eval --server.password=a@b @@"),
        ] {
            assert_eq!(args(line), ours, "{line}");
        }
    }

    /// Returns the servers of a run that gets one option, with the first value that this accepts.
    fn choice_with(name: &str) -> Option<TargetChoice> {
        let values = [
            "",
            "=1",
            "=false",
            "=json",
            "=auto",
            "=5",
            "=300",
            "=1073741824",
            "=client.js",
        ];
        values.into_iter().find_map(|value| {
            let program = crate::cli::base_command();
            let tokens = super::super::tokens::tokenize(vec!["a".into(), format!("--{name}{value}").into()], &program);
            let rewritten = rewrite(&tokens, &program).ok()?;
            let matches = program.try_get_matches_from(words(&rewritten.args)).ok()?;
            let mut cli = <crate::cli::Cli as clap::FromArgMatches>::from_arg_matches(&matches).ok()?;
            cli.options.complete(&matches, &rewritten);
            // This kind of run ignores the variables of the machine.
            Some(cli.options.connection.choose(RunKind::Test, &[]).unwrap())
        })
    }

    #[test]
    fn only_the_options_that_name_servers_change_the_target() {
        let program = crate::cli::base_command();
        let ours = program.get_arguments().flat_map(long_names);
        let supported = ARANGOSH_OPTIONS
            .iter()
            .filter(|(_, option)| !matches!(option, Refused(_)));

        let mut naming = Vec::new();
        for name in ours.chain(supported.map(|(name, _)| *name)) {
            // These start no run by themselves.
            if [TEST_FILTER, "help", "version"].contains(&name) {
                continue;
            }
            let choice = choice_with(name).unwrap_or_else(|| panic!("no value suits --{name}"));
            if choice.setting.is_some() {
                naming.push(name);
            } else if name.starts_with("server.") || name.starts_with("javascript.") {
                assert!(matches!(choice.servers, Servers::Missing(_)), "{name}");
            } else {
                assert!(matches!(choice.servers, Servers::Started(_)), "{name}");
            }
        }
        naming.sort_unstable();
        assert_eq!(
            naming.join(" "),
            "arangod embedded endpoint inherit-target processes server.endpoint simulated topology"
        );
    }

    #[test]
    fn options_of_arangosh_are_noticed_except_among_the_arguments_of_a_script() {
        for (line, expected) in [
            ("a --quiet", false),
            ("a -c none x.rhai", false),
            ("a --javascript.execute x.rhai", true),
            ("a --server.password=x x.rhai", true),
            ("a run --server.database d x.rhai", true),
            ("a eval 1 --ssl.cafile x", false),
            ("a --database d --ca-file=x.pem x.rhai", false),
            ("a test x.js --javascript.startup-directory js", false),
            ("a x.rhai --server.database d", false),
            ("a x.rhai first --server.database d", false),
        ] {
            assert_eq!(rewritten(line).arangosh.decisive_option().is_some(), expected, "{line}");
        }
    }

    #[test]
    fn the_arguments_of_a_script_are_left_alone() {
        for (line, ours) in [
            (
                "a run x.rhai --quiet --temp.path y",
                "a run x.rhai --quiet --temp.path y",
            ),
            ("a - --javascript.execute y", "a run - --javascript.execute y"),
            ("a -- --quiet", "a run -- --quiet"),
        ] {
            assert_eq!(args(line), ours);
        }
    }
}
