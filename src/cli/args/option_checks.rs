//! Refuses shared options that a command takes, but that would be ignored or violated.
//!
//! These checks run after clap has parsed the command line. They keep a user from relying on an option that has no
//! effect: in `agencysh fix.rhai --read-only`, for example, the option would only be an argument of the script. An
//! option is *typed* if it comes from the command line itself, and not from a variable or a configuration file.

use std::path::{Path, PathBuf};

use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Command};

use super::argv::{self, RewrittenArgs};
use super::shared_options::{OWN_SERVERS, RUNNING_SERVERS, SelectedCommand, is_protective};
use super::tokens::{ArgToken, takes_next_word, words};
use crate::cli::{CommandResult, UsageError, output};

/// Refuses a restriction from a variable or a file that the command would break.
pub(crate) fn check_restrictions(
    program: &Command,
    command: &SelectedCommand,
    matches: &ArgMatches,
) -> CommandResult<()> {
    let is_broken = |option: &&Arg| {
        command
            .shared
            .unenforceable
            .contains(&option.get_long().unwrap_or_default())
    };
    for option in program.get_arguments().filter(is_broken) {
        let id = option.get_id().as_str();
        let is_switched_off = matches!(matches.try_get_one::<bool>(id), Ok(Some(false)));
        if is_switched_off {
            continue;
        }

        // The options of configuration files reach clap as part of the command line.
        let source = match (matches.value_source(id), option.get_env()) {
            (Some(ValueSource::EnvVariable), Some(variable)) => variable.display().to_string(),
            (Some(ValueSource::CommandLine), _) => option.to_string(),
            _ => continue,
        };
        return Err(UsageError::Other(command.refusal(&source)));
    }
    Ok(())
}

/// Returns the option that selects servers, if one was typed.
///
/// # Errors
/// A secret is given for servers that would start without authentication.
pub(crate) fn target_option(
    program: &Command,
    command: &SelectedCommand,
    rewritten: &RewrittenArgs,
    matches: &ArgMatches,
) -> CommandResult<Option<&'static str>> {
    let is_typed = |name: &&str| {
        let mut options = program.get_arguments().filter(|option| option.get_long() == Some(name));
        options.any(|option| {
            let id = option.get_id().as_str();
            // `--endpoint none` selects no servers.
            let is_none = id == "endpoint" && matches.get_raw(id).into_iter().flatten().all(|value| value == "none");
            matches.value_source(id) == Some(ValueSource::CommandLine) && !rewritten.is_configured(option) && !is_none
        })
    };
    let own_servers = [OWN_SERVERS, &["arangod"]].concat();

    // The REPL can use the secret for another target.
    let is_repl = command.path.is_empty() && rewritten.steps.is_empty() && output::is_interactive();
    let ignoring_secret = if command.path == ["test"] {
        &own_servers[..]
    } else {
        &["embedded", "simulated"]
    };
    if !is_repl
        && is_typed(&"jwt-secret-file")
        && let Some(name) = ignoring_secret.iter().copied().find(is_typed)
    {
        return Err(UsageError::Other(format!(
            "--jwt-secret-file has no effect on the servers of --{name}; set jwt_secret_file in [cluster] of \
             agencysh.toml, or start the servers with `agencysh cluster up`"
        )));
    }

    Ok(RUNNING_SERVERS.iter().copied().chain(own_servers).find(is_typed))
}

/// Refuses a protective option among the arguments of a script, unless `--` precedes it. `tokens` are as typed.
pub(crate) fn check_script_arguments(
    program: &Command,
    tokens: &[ArgToken],
    matches: &ArgMatches,
) -> CommandResult<()> {
    let (script, matches) = match matches.subcommand() {
        Some(("eval", matches)) => ("eval CODE".to_owned(), matches),
        Some(("run", matches)) => match matches.get_one::<PathBuf>("file") {
            Some(file) if file.exists() || file == Path::new("-") => (file.display().to_string(), matches),
            // The name may be a misspelt command, for which `run` has a better message.
            _ => return Ok(()),
        },
        _ => return Ok(()),
    };

    // A script's `-c` or `--log` may take no value, unlike ours. So each word counts by itself.
    let words = words(tokens);

    // The arguments of the script are the last words of the command line.
    let argument_count = matches.get_raw("arguments").map_or(0, Iterator::count);
    let first_argument = words.len().saturating_sub(argument_count);
    let before_separator = words.iter().take_while(|word| *word != "--");
    for word in before_separator.skip(first_argument) {
        let name = ArgToken::new(word).option;
        if let Some(value) = protective_value(program, &name) {
            return Err(UsageError::Other(format!(
                "{name} after the script would be passed to the script, and have no effect on the run; write \
                 `agencysh {name}{value} {script}` to apply it, or `agencysh {script} -- {name}{value}` to pass it on"
            )));
        }
    }
    Ok(())
}

/// If `name` is a spelling of a protective option, returns what follows it in a usage line, such as ` URL`. The
/// actual value is not repeated, because it may be a secret.
fn protective_value(program: &Command, name: &str) -> Option<String> {
    if name == "--configuration" {
        return Some(" FILE".to_owned());
    }

    let flag = argv::flag_for_false(name);
    let option = ArgToken::new(flag.unwrap_or(name))
        .declared_in(program)
        .filter(|option| is_protective(option))?;

    // An option of arangosh such as `--javascript.allow-port-testing` protects by being false.
    if flag.is_some() {
        return Some(" false".to_owned());
    }
    Some(match option.get_value_names() {
        Some([value]) if takes_next_word(option) => format!(" {value}"),
        _ => String::new(),
    })
}
