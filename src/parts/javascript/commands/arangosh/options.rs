//! The options of arangosh that are more than another name for one of ours. Those are clap aliases, in `console`.
//!
//! [`ARANGOSH_OPTIONS`] lists them: scripts to run, booleans with a value, and options that only concern V8. Each is
//! recorded either as a *step*, which is a script to run, or as a *setting*. Settings are translated into our own
//! options only after all of them are known, because a later value replaces an earlier one. One that none of our
//! options can express gets its effect in [`ArangoshOptions::settings`].

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::steps::ScriptAction;
use crate::console::args::config_file::{CONFIG_OPTIONS, DEFINE};
use crate::console::args::front_end::{ConnectionDefaults, FrontEndSettings};
use crate::console::args::tokens::ArgToken;
use crate::console::args::values::ValueKind;
use crate::console::{CommandResult, UsageError};
use crate::host::HostBuilder;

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

// These options have no agencysh spelling. `ArangoshOptions` gives them their effect.
const CHECK_CONFIGURATION: &str = "check-configuration";
const AUTHENTICATION: &str = "server.authentication";
const COMPRESS_THRESHOLD: &str = "compress-request-threshold";
const COMPRESS_TRANSFER: &str = "compress-transfer";
const PAGER: &str = "console.pager";
const PRETTY_PRINT: &str = "console.pretty-print";
const STARTUP_DIRECTORY: &str = "javascript.startup-directory";
const MODULE_DIRECTORY: &str = "javascript.module-directory";
pub(super) const TEST_FILTER: &str = "javascript.unit-test-filter";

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
    (PAGER, Flag(None, None)),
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

/// The options that a command line or its configuration files have given.
#[derive(Debug, Default)]
pub(super) struct ArangoshOptions {
    /// Scripts to run in order instead of a command.
    pub(super) steps: Vec<ScriptAction>,
    /// The values of the settings by name. Booleans are `true` or `false`.
    values: BTreeMap<&'static str, Vec<String>>,
    /// How a message names each of the `values`, by the same name and in the same order.
    origins: BTreeMap<&'static str, Vec<String>>,
}

impl ArangoshOptions {
    /// Returns the settings that none of our options can express. `is_arangosh` is set under that program's name.
    pub(super) fn settings(&self, is_arangosh: bool) -> FrontEndSettings {
        let mut env_options = self.settings_json();
        if is_arangosh {
            env_options.insert("as-arangosh".to_owned(), true.into());
        }

        let (compresses_responses, compression_threshold) = self.compression();
        let has_startup_directory = env_options.contains_key(STARTUP_DIRECTORY);
        let configure_host = move |mut builder: HostBuilder| {
            builder.context.is_arangosh = is_arangosh;
            builder.context.has_startup_directory = has_startup_directory;
            builder.compression(compresses_responses, compression_threshold)
        };

        FrontEndSettings {
            module_folders: self.module_folders(),
            javascript_files: self.javascript_files(),
            env_options,
            prints_pretty: self.flag(PRETTY_PRINT).unwrap_or(is_arangosh),
            has_no_pager: !self.flag(PAGER).unwrap_or(!is_arangosh),
            connection: ConnectionDefaults {
                asks_for_root: is_arangosh && self.flag(AUTHENTICATION) != Some(false),
                omits_expiry: is_arangosh,
                trusts_target: is_arangosh,
                ..ConnectionDefaults::default()
            },
            configure_host: Some(Arc::new(configure_host)),
            checks_configuration: self.flag(CHECK_CONFIGURATION) == Some(true),
            ..FrontEndSettings::default()
        }
    }

    /// Returns whether a setting has been given, even with an empty value.
    pub(super) fn has(&self, name: &str) -> bool {
        self.values.contains_key(name)
    }

    /// Adds the settings of configuration files, but not their steps.
    pub(super) fn add_settings(&mut self, other: Self) {
        self.values.extend(other.values);
        self.origins.extend(other.origins);
    }

    fn values(&self, name: &str) -> &[String] {
        self.values.get(name).map_or(&[], Vec::as_slice)
    }

    /// The value of a boolean option of arangosh, if it is given.
    fn flag(&self, name: &str) -> Option<bool> {
        self.values(name).last().map(|value| value == "true")
    }

    /// Returns whether responses are to be compressed, and the size in bytes from which requests are.
    fn compression(&self) -> (bool, usize) {
        let threshold = self
            .values(COMPRESS_THRESHOLD)
            .last()
            .and_then(|size| size.parse().ok());
        (self.flag(COMPRESS_TRANSFER) == Some(true), threshold.unwrap_or(0))
    }

    /// The patterns that select among the tests of `--javascript.unit-tests`.
    pub(super) fn test_filters(&self) -> &[String] {
        self.values(TEST_FILTER)
    }

    /// The existing module directories that options of arangosh lead to, in the order of the search.
    fn module_folders(&self) -> Vec<PathBuf> {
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
    fn javascript_files(&self) -> Vec<PathBuf> {
        let files = self.steps.iter().filter_map(ScriptAction::file);
        files
            .filter(|file| file.extension().is_none_or(|extension| extension != "rhai"))
            .map(Path::to_owned)
            .collect()
    }

    /// The members of `env::options()` that only arangosh's options set.
    fn settings_json(&self) -> serde_json::Map<String, serde_json::Value> {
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
    pub(super) fn record(&mut self, name: &str, value: &str, origin: &str) -> CommandResult<bool> {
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

        let values = self.values.entry(name).or_default();
        let origins = self.origins.entry(name).or_default();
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
    pub(super) fn translated_settings(&self) -> CommandResult<Vec<ArgToken>> {
        let mut args = Vec::new();
        for (name, option) in ARANGOSH_OPTIONS {
            let origins = self.origins.get(*name).into_iter().flatten();
            for (value, origin) in self.values(name).iter().zip(origins) {
                if let Some(mut token) = translate_option(name, *option, value, origin)? {
                    token.origin = Some(origin.clone());
                    args.push(token);
                }
            }
        }
        Ok(args)
    }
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
pub(super) fn takes_word(option: &str, word: &OsStr) -> bool {
    match arangosh_option(option) {
        Some((_, Flag(..) | FixedFlag(..))) => word.to_str().and_then(parse_bool).is_some(),
        Some(_) => true,
        None => option == DEFINE || CONFIG_OPTIONS.contains(&option),
    }
}

pub(super) fn is_script_option(token: &ArgToken) -> bool {
    matches!(arangosh_option(&token.option), Some((_, Script(_))))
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
pub(super) fn flag_for_false(option: &str) -> Option<&'static str> {
    match arangosh_option(option)? {
        (_, Flag(_, if_false)) => *if_false,
        _ => None,
    }
}

fn parse_bool(text: &str) -> Option<bool> {
    match text.to_ascii_lowercase().as_str() {
        "true" | "yes" | "on" | "1" => Some(true),
        "false" | "no" | "off" | "0" => Some(false),
        _ => None,
    }
}

/// Rewrites the numbers of options in arangosh's spelling as clap expects them.
pub(super) fn normalize_numbers(args: &mut [ArgToken]) {
    for token in args {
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

/// The names of all [`ARANGOSH_OPTIONS`], without dashes.
pub(super) fn names() -> Vec<&'static str> {
    ARANGOSH_OPTIONS.iter().map(|(name, _)| *name).collect()
}

/// Returns whether an option is a boolean, which is true without a value.
pub(super) fn is_flag(option: &str) -> bool {
    matches!(arangosh_option(option), Some((_, Flag(..) | FixedFlag(..))))
}

/// Returns whether an option, with its dashes, is one of [`ARANGOSH_OPTIONS`].
pub(super) fn is_known(option: &str) -> bool {
    arangosh_option(option).is_some()
}

#[cfg(test)]
mod tests {
    use super::super::Arangosh;
    use super::*;
    use crate::console::args::connection::{ConnectionArgs, ServerOptions};
    use crate::console::args::front_end::FrontEnd;
    use crate::console::args::tokens::{long_names, tokenize, words};
    use crate::host::target_choice::{Servers, TargetChoice};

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
                    PAGER,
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
            let tokens = tokenize(vec!["a".into(), format!("--{name}{value}").into()], &program, &Arangosh);
            let rewritten = Arangosh.rewrite(&tokens, &program).ok()?;
            let matches = program.try_get_matches_from(words(&rewritten.args)).ok()?;
            let args = <ConnectionArgs as clap::FromArgMatches>::from_arg_matches(&matches).ok()?;
            // Tests ignore the variables of the machine.
            let options = ServerOptions::new(args, &matches, &rewritten, Some(Vec::new()));
            Some(options.choice().unwrap().clone())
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
}
