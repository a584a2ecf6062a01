//! Which shared options each command honours, and where they may stand.
//!
//! clap accepts every shared option for every command. This module refuses those that would have no effect. Environment
//! variables and configuration files serve many commands, so a command skips the settings that do not concern it.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use clap::parser::ValueSource;
use clap::{ArgMatches, Command};

use super::argv::{self, RewrittenArgs};
use super::{CommandResult, UsageError, options, output};

/// The long names of options that belong together.
type OptionSet = &'static [&'static str];

/// Every command honours these: each can print an error, and none keeps a history.
const ALWAYS: OptionSet = &["color", "no-history"];

const RUNNING_SERVERS: OptionSet = &["endpoint", "topology"];
const OWN_SERVERS: OptionSet = &["embedded", "simulated", "processes", "arangod"];
const CREDENTIALS: OptionSet = &[
    "jwt-secret-file",
    "jwt-token",
    "username",
    "password-file",
    "server.password",
];
const TLS: OptionSet = &["ca-file", "client-cert", "client-key", "insecure"];
const TIMEOUTS: OptionSet = &["timeout", "connect-timeout"];
const DATABASE: OptionSet = &["database"];
const DEADLINE: OptionSet = &["deadline"];
const NETWORK: OptionSet = &["no-net", "net"];
const PERMISSIONS: OptionSet = &["read-only", "no-exec", "no-port-test", "fs-root", "env"];
const LIMITS: OptionSet = &[
    "max-operations",
    "max-string",
    "max-array",
    "max-map",
    "max-call-depth",
    "max-output",
    "max-memory",
];
const HOST: OptionSet = &["seed", "temp-dir"];
const SCRIPT: OptionSet = &["force-json", "no-warnings"];
const MODULES: OptionSet = &["module-path"];
const LOG_LEVEL: OptionSet = &["log-level"];
const LOG_OUTPUT: OptionSet = &["log-output", "log-json"];
const FORMAT: OptionSet = &["format"];
const REPL: OptionSet = &["prompt", "no-init"];

const CLIENT: &[OptionSet] = &[RUNNING_SERVERS, CREDENTIALS, TLS, TIMEOUTS, DEADLINE, LOG_LEVEL];
const RESTRICTED_HOST: &[OptionSet] = &[OWN_SERVERS, HOST, NETWORK, PERMISSIONS, LIMITS];
const RUNS_SCRIPTS: &[OptionSet] = &[MODULES, DATABASE, SCRIPT];
const READS_SCRIPTS: &[OptionSet] = &[MODULES, NETWORK, PERMISSIONS, LIMITS];

/// The options that restrict a run or choose its target. A script must not receive one of them by mistake.
const PROTECTIVE: &[OptionSet] = &[
    RUNNING_SERVERS,
    OWN_SERVERS,
    CREDENTIALS,
    TLS,
    DATABASE,
    DEADLINE,
    NETWORK,
    PERMISSIONS,
    LIMITS,
];

/// Returns the shared options that a command such as `cluster up` honours, or `None` if it is not classified. The
/// empty path stands for the REPL and for scripts that are given in the ways of arangosh.
pub(super) fn honoured_options(path: &str) -> Option<Vec<&'static str>> {
    let sets: &[&[OptionSet]] = match path.split_once(' ').unwrap_or((path, "")) {
        ("", _) => &[CLIENT, RESTRICTED_HOST, RUNS_SCRIPTS, &[LOG_OUTPUT, FORMAT, REPL]],
        ("run" | "eval", _) => &[CLIENT, RESTRICTED_HOST, RUNS_SCRIPTS, &[LOG_OUTPUT, FORMAT]],
        ("test", _) => &[CLIENT, RESTRICTED_HOST, RUNS_SCRIPTS],
        ("check", _) => &[READS_SCRIPTS, &[FORMAT, DEADLINE]],
        ("port", _) => &[READS_SCRIPTS, &[FORMAT]],
        ("lsp", _) => &[READS_SCRIPTS],
        (
            "status" | "doctor" | "servers" | "shards" | "jobs" | "events" | "size" | "can-restart" | "shard"
            | "server" | "collection" | "maintenance" | "get" | "ls" | "search" | "watch" | "set" | "rm" | "cas"
            | "txn",
            _,
        ) => &[CLIENT, RESTRICTED_HOST, &[LOG_OUTPUT, FORMAT]],
        ("ui", _) => &[CLIENT, RESTRICTED_HOST, &[LOG_OUTPUT]],
        ("dump", "") => &[CLIENT, &[LOG_OUTPUT, PERMISSIONS]],
        ("dump", "diff" | "log" | "agents") | ("replay", _) => &[&[FORMAT, &["read-only"]]],
        ("cluster", "up") => &[&[DEADLINE, &["topology", "jwt-secret-file", "arangod"]]],
        ("cluster", "status") => &[&[FORMAT, &["topology", "timeout", "read-only"]]],
        ("cluster", "down" | "kill" | "stop" | "suspend" | "resume" | "restart") => &[&[&["topology", "timeout"]]],
        ("fmt" | "init" | "doc" | "definitions" | "man" | "completions" | "arangod", _) => &[],
        _ => return None,
    };
    Some([ALWAYS, &sets.concat().concat()].concat())
}

/// Returns the restrictions that a command would break. They are refused even if they come from the environment.
fn unenforceable_restrictions(path: &str) -> OptionSet {
    match path.split_once(' ').unwrap_or((path, "")) {
        // `dump` connects to all agents that the first one names.
        ("dump", "") => NETWORK,
        ("fmt" | "init" | "definitions" | "man", _) => &["fs-root"],
        ("cluster", "up") => &["no-exec", "fs-root"],
        ("cluster", action) if action != "status" => &["no-exec"],
        _ => &[],
    }
}

/// Checks that each shared option has an effect. `argv` is the command line as the user has typed it.
/// Returns the option that selects servers, if one was typed.
///
/// # Errors
/// The command does not honour an option, or an option stands where it would be lost.
pub(super) fn check(
    program: &Command,
    argv: &[OsString],
    rewritten: &RewrittenArgs,
    matches: &ArgMatches,
) -> CommandResult<Option<&'static str>> {
    let levels = std::iter::successors(matches.subcommand(), |(_, inner)| inner.subcommand());
    let path = levels.map(|(name, _)| name).collect::<Vec<_>>().join(" ");
    // `arangod` refuses all options before its name with a message of its own.
    if path == "arangod" {
        return Ok(None);
    }

    let mut given = Vec::new();
    for option in program.get_arguments() {
        let id = option.get_id().as_str();
        let Some(name) = option.get_long().filter(|_| is_set(matches, id)) else {
            continue;
        };

        let is_from_variable = matches.value_source(id) == Some(ValueSource::EnvVariable);
        if unenforceable_restrictions(&path).contains(&name) {
            let variable = option.get_env().filter(|_| is_from_variable);
            let source = variable.map_or_else(|| format!("--{name}"), |variable| variable.display().to_string());
            return Err(UsageError::Other(format!(
                "`{path}` cannot obey {source}; run it without this restriction"
            )));
        }
        if !is_from_variable && !rewritten.is_configured(option) {
            given.push(name);
        }
        if rewritten.is_split_by_command(option, program) {
            return Err(UsageError::Other(format!(
                "--{name} stands both before and after the command; give all its values in one place"
            )));
        }
    }

    // A command that takes no endpoint does what `--endpoint none` asks for.
    let mut endpoints = matches.get_raw("endpoint").into_iter().flatten();
    if endpoints.all(|endpoint| endpoint == "none") {
        given.retain(|name| *name != "endpoint");
    }

    given.retain(|name| *name != options::JSON);
    if options::format_shortcut(matches).is_some() {
        given.extend(FORMAT);
    }
    let is_repl = path.is_empty() && rewritten.steps.is_empty() && output::is_interactive();
    check_honoured(&path, &given, is_repl)?;
    check_script_arguments(program, argv, matches)?;

    let mut selectors = RUNNING_SERVERS.iter().chain(OWN_SERVERS).copied();
    Ok(selectors.find(|name| given.contains(name)))
}

/// Returns whether an option has a value that is not its default.
fn is_set(matches: &ArgMatches, id: &str) -> bool {
    let is_switched_off = matches!(matches.try_get_one::<bool>(id), Ok(Some(false)));
    matches!(matches.try_contains_id(id), Ok(true))
        && matches.value_source(id) != Some(ValueSource::DefaultValue)
        && !is_switched_off
}

fn check_honoured(path: &str, given: &[&str], is_repl: bool) -> CommandResult<()> {
    let honoured = honoured_options(path).unwrap_or_default();
    if let Some(name) = given.iter().find(|name| !honoured.contains(name)) {
        let shortcuts = if *name == "format" { " (or --json)" } else { "" };
        let remedy = match (path, *name) {
            ("test", "format") => "use --report",
            ("test", "log-output" | "log-json") => "the log is part of a test's output, so use --show-output",
            _ => "leave it out",
        };
        return Err(UsageError::Other(format!(
            "--{name}{shortcuts} has no effect on `{path}`; {remedy}, or see `agencysh {path} --help`"
        )));
    }

    // These servers would start without authentication. The REPL can use the secret for another target.
    let without_secret: OptionSet = match path {
        _ if is_repl => &[],
        "test" => OWN_SERVERS,
        _ => &["embedded", "simulated"],
    };
    if given.contains(&"jwt-secret-file")
        && let Some(name) = without_secret.iter().find(|name| given.contains(name))
    {
        return Err(UsageError::Other(format!(
            "--jwt-secret-file has no effect on the servers of --{name}; set jwt_secret_file in [cluster] of \
             agencysh.toml, or start the servers with `agencysh cluster up`"
        )));
    }
    Ok(())
}

/// Refuses a [`PROTECTIVE`] option among the arguments of a script, unless `--` precedes it.
fn check_script_arguments(program: &Command, argv: &[OsString], matches: &ArgMatches) -> CommandResult<()> {
    let (script, matches) = match matches.subcommand() {
        Some(("eval", matches)) => ("eval CODE".to_owned(), matches),
        Some(("run", matches)) => match matches.get_one::<PathBuf>("file") {
            Some(file) if file.exists() || file == Path::new("-") => (file.display().to_string(), matches),
            // The name may be a misspelt command, for which `run` has a better message.
            _ => return Ok(()),
        },
        _ => return Ok(()),
    };

    let count = matches.get_raw("arguments").map_or(0, Iterator::count);
    let before_separator = argv.iter().take_while(|arg| *arg != "--");
    for arg in before_separator.skip(argv.len().saturating_sub(count)) {
        let (name, _) = argv::split_option(arg.to_str().unwrap_or_default());
        if let Some(value) = protective_value(program, name) {
            return Err(UsageError::Other(format!(
                "{name} after the script would be passed to the script, and have no effect on the run; write \
                 `agencysh {name}{value} {script}` to apply it, or `agencysh {script} -- {name}{value}` to pass it on"
            )));
        }
    }
    Ok(())
}

/// If `name` is a spelling of a [`PROTECTIVE`] option, returns what follows it in a usage line, such as ` URL`. The
/// actual value is not repeated, because it may be a secret.
fn protective_value(program: &Command, name: &str) -> Option<String> {
    if name == "--configuration" {
        return Some(" FILE".to_owned());
    }

    let flag = argv::flag_for_false(name);
    let option = program
        .get_arguments()
        .find(|option| argv::is_named(option, flag.unwrap_or(name)))?;
    if !PROTECTIVE.concat().contains(&option.get_long()?) {
        return None;
    }

    Some(match option.get_value_names() {
        _ if flag.is_some() => " false".to_owned(),
        Some([value]) if argv::takes_value(name, program) => format!(" {value}"),
        _ => String::new(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::{restrictions, root_command};

    #[test]
    fn every_shared_option_is_classified() {
        let program = root_command();
        let mut declared: Vec<&str> = program.get_arguments().filter_map(clap::Arg::get_long).collect();
        let mut classified = honoured_options("").unwrap();

        declared.sort_unstable();
        classified.sort_unstable();
        assert_eq!(classified, declared);
    }

    #[test]
    fn every_restriction_is_refused_after_the_script() {
        for option in root_command().get_arguments() {
            if option.get_help_heading() == Some(restrictions::HELP_HEADING) {
                let name = option.get_long().unwrap();
                assert!(PROTECTIVE.concat().contains(&name), "{name}");
            }
        }
    }
}
