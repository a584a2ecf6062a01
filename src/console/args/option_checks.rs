//! Refuses a command line that clap accepts, but in which an option would not do what the user relies on.
//!
//! These are the cases:
//!
//! * The command would break a restriction, as `fmt` breaks `--fs-root` by writing files. Clap refuses such an option
//!   if it is typed, but it can also come from an environment variable or a configuration file.
//! * An option that restricts the run or selects its servers follows the script. In `agencysh fix.rhai --read-only`,
//!   it would only be an argument of the script. Such options are called *protective*.
//! * An option takes the next one as its value, because a shell variable was empty.
//! * A secret is given for servers that start without authentication.
//!
//! An option is *typed* if it comes from the command line itself. Variables and configuration files serve many
//! commands, so it is no mistake if one of their options has no effect, unless it is a restriction.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Command};

use super::argv::RewrittenArgs;
use super::config_file::{AllowedNames, CONFIG_OPTIONS, ConfigFiles};
use super::front_end::FrontEnd;
use super::shared_options::{OWN_SERVERS, RUNNING_SERVERS, SelectedCommand, is_protective};
use super::tokens::{ArgToken, takes_next_word, words};
use crate::console::{CommandResult, UsageError, output};

/// A command line at each stage of its parsing.
pub(crate) struct ParsedCommandLine<'a> {
    /// The declarations of all commands and options.
    pub(crate) program: &'a Command,
    pub(crate) front_end: &'a dyn FrontEnd,
    /// The command line as it was typed.
    pub(crate) tokens: &'a [ArgToken],
    /// The same after arangosh's options have been translated, and those of configuration files added.
    pub(crate) rewritten: &'a RewrittenArgs,
    pub(crate) command: &'a SelectedCommand,
    pub(crate) matches: &'a ArgMatches,
}

/// Where the value of an option comes from.
#[derive(PartialEq, Eq)]
enum OptionSource<'a> {
    Typed,
    ConfigurationFile,
    /// The environment variable of this name.
    Variable(&'a OsStr),
    /// The option is not given.
    Default,
}

impl ParsedCommandLine<'_> {
    /// Runs all checks.
    ///
    /// # Errors
    /// One of the cases in the comment of this module applies.
    pub(crate) fn check(&self) -> CommandResult<()> {
        self.check_password()?;
        self.check_values()?;
        self.check_restrictions()?;
        self.check_script_arguments()?;
        self.check_secret()
    }

    /// Returns the long name of the typed option that selects servers, such as `endpoint` or `embedded`.
    pub(crate) fn typed_target_option(&self) -> Option<&'static str> {
        self.first_typed(&[RUNNING_SERVERS, OWN_SERVERS, &["arangod"]].concat())
    }

    /// Refuses an option in place of the password. The message does not repeat it, since it may be the password.
    fn check_password(&self) -> CommandResult<()> {
        let is_option = |word: &str| match word.strip_prefix('-') {
            Some(name) => name.starts_with('-') || name.len() == 1 || attached_config_file(word).is_some(),
            None => false,
        };
        let mut separate = self.tokens.iter().filter(|token| token.words.len() == 2);
        if separate.any(|token| token.option == "--server.password" && token.value.as_deref().is_some_and(is_option)) {
            return Err(UsageError::Other(
                "an option follows --server.password, so the password is missing; write \"\" for an empty one, or \
                 --server.password=PASSWORD"
                    .to_owned(),
            ));
        }
        Ok(())
    }

    /// Refuses a protective option in place of a value. Clap does so only for the options that it reads.
    fn check_values(&self) -> CommandResult<()> {
        for token in self.own_tokens().iter().filter(|token| token.words.len() == 2) {
            let name = ArgToken::new(&token.words[1]).option;
            if self.protective_option(&name).is_some() || CONFIG_OPTIONS.contains(&name.as_str()) {
                return Err(UsageError::option(
                    &token.option,
                    format!("its value is missing, since {name} follows"),
                ));
            }
        }
        Ok(())
    }

    /// The tokens before the arguments of a script.
    fn own_tokens(&self) -> &[ArgToken] {
        &self.tokens[..self.tokens.len().saturating_sub(self.rewritten.tail.len())]
    }

    /// Refuses a restriction that the command would break.
    fn check_restrictions(&self) -> CommandResult<()> {
        for option in self.program.get_arguments() {
            let name = option.get_long().unwrap_or_default();
            if !self.command.shared.unenforceable.contains(&name) || self.is_switched_off(option) {
                continue;
            }

            let source = match self.source_of(option) {
                OptionSource::Typed | OptionSource::ConfigurationFile => option.to_string(),
                OptionSource::Variable(variable) => variable.display().to_string(),
                OptionSource::Default => continue,
            };
            return Err(UsageError::Other(self.command.refusal(&source)));
        }
        Ok(())
    }

    /// Refuses a protective option among the arguments of a script, unless `--` precedes it.
    fn check_script_arguments(&self) -> CommandResult<()> {
        let Some(argument_count) = self.script_argument_count() else {
            return Ok(());
        };

        // A token joins one of our options with its value. But a script's own `-c` or `--log` may take no value, and
        // the word after it may be a protective option. So this looks at single words.
        let words = words(self.tokens);

        // The arguments of the script are the last words of the command line.
        let first_argument = words.len().saturating_sub(argument_count);
        let before_separator = words.iter().take_while(|word| *word != "--");
        for (index, word) in before_separator.enumerate().skip(first_argument) {
            let token = match word.to_str().and_then(attached_config_file) {
                Some(file) => ArgToken::new(format!("-c={file}")),
                None => ArgToken::new(word),
            };
            let name = token.option;
            let value = token.value.map(PathBuf::from);
            let value = value.or_else(|| words.get(index + 1).map(PathBuf::from));
            let known = self.with_hyphens(&name).unwrap_or_else(|| name.clone());
            if let Some(option) = self.usage_if_protective(&known, value.as_deref()) {
                return Err(misplaced(&name, &option));
            }
        }
        Ok(())
    }

    /// Returns the protective option that has this name if its inner hyphens are left out, such as `--read-only`.
    fn with_hyphens(&self, name: &str) -> Option<String> {
        let name = name.strip_prefix("--")?;
        let protective = self.program.get_arguments().filter(|option| is_protective(option));
        let mut names = protective.filter_map(Arg::get_long);
        let known = names.find(|known| *known != name && known.replace('-', "") == name)?;
        Some(format!("--{known}"))
    }

    /// Refuses `--jwt-secret-file` together with an option that starts servers without that secret.
    fn check_secret(&self) -> CommandResult<()> {
        // The REPL can use the secret later, for another target.
        if self.starts_repl() || !self.is_typed("jwt-secret-file") {
            return Ok(());
        }

        let targets_without_secret = if self.command.path == ["test"] {
            [OWN_SERVERS, &["arangod"]].concat()
        } else {
            vec!["embedded", "simulated"]
        };
        match self.first_typed(&targets_without_secret) {
            Some(name) => Err(UsageError::Other(format!(
                "{} has no effect on the servers of --{name}; set jwt_secret_file in [cluster] of agencysh.toml, or \
                 start the servers with `agencysh cluster up`",
                self.rewritten.origins.rename_in("--jwt-secret-file")
            ))),
            None => Ok(()),
        }
    }

    fn starts_repl(&self) -> bool {
        // arangosh's options, such as `--javascript.execute`, run scripts without a command.
        let has_scripts = self.rewritten.settings.scripts.is_some();
        self.command.path.is_empty() && !has_scripts && output::is_interactive()
    }

    /// Returns `None` if the command is neither `run` nor `eval`.
    fn script_argument_count(&self) -> Option<usize> {
        let (command, matches) = self.matches.subcommand()?;
        let has_script = match command {
            "eval" => true,
            // The name of a missing file may be a misspelt command, for which `run` has a better message.
            "run" => matches
                .get_one::<PathBuf>("file")
                .is_some_and(|file| file == Path::new("-") || file.exists()),
            _ => false,
        };
        if !has_script {
            return None;
        }
        Some(matches.get_raw("arguments").map_or(0, Iterator::count))
    }

    /// If `name` is a spelling of a protective option, returns it as a usage line has it, such as `--endpoint URL`. The
    /// actual value is not repeated, because it may be a secret.
    fn usage_if_protective(&self, name: &str, value: Option<&Path>) -> Option<String> {
        if matches!(name, "-c" | "--config" | "--configuration") && value.is_some_and(sets_endpoint) {
            return Some(format!("{name} FILE"));
        }

        if name == "--dump" && self.command.path == ["eval"] {
            return Some(format!("{name} FILE"));
        }

        // An option of arangosh such as `--javascript.allow-port-testing` stands for one of our flags if it is false.
        if let Some(flag) = self.front_end.flag_for_false(name) {
            return self.protective_option(flag).map(|_| format!("{name} false"));
        }

        let option = self.protective_option(name)?;
        match option.get_value_names() {
            Some([value]) if takes_next_word(option) => Some(format!("{name} {value}")),
            _ => Some(name.to_owned()),
        }
    }

    /// Looks up a name with its dashes among the protective options.
    fn protective_option(&self, name: &str) -> Option<&Arg> {
        let option = ArgToken::new(name).declared_in(self.program);
        option.filter(|option| is_protective(option))
    }

    fn first_typed(&self, long_names: &[&'static str]) -> Option<&'static str> {
        long_names.iter().copied().find(|name| self.is_typed(name))
    }

    /// Returns whether the user has typed an option. `--endpoint none` does not count, because it selects no servers.
    fn is_typed(&self, long_name: &str) -> bool {
        let mut options = self.program.get_arguments();
        let Some(option) = options.find(|option| option.get_long() == Some(long_name)) else {
            return false;
        };
        if self.source_of(option) != OptionSource::Typed {
            return false;
        }

        let mut values = self.matches.get_raw(option.get_id().as_str()).into_iter().flatten();
        long_name != "endpoint" || values.any(|value| value != "none")
    }

    fn source_of<'o>(&self, option: &'o Arg) -> OptionSource<'o> {
        match self.matches.value_source(option.get_id().as_str()) {
            // The options of configuration files reach clap as part of the command line.
            Some(ValueSource::CommandLine) if self.rewritten.is_configured(option) => OptionSource::ConfigurationFile,
            Some(ValueSource::CommandLine) => OptionSource::Typed,
            Some(ValueSource::EnvVariable) => option.get_env().map_or(OptionSource::Default, OptionSource::Variable),
            _ => OptionSource::Default,
        }
    }

    /// Returns whether an option is a flag with the value false, which a variable can give it.
    fn is_switched_off(&self, option: &Arg) -> bool {
        let value = self.matches.try_get_one::<bool>(option.get_id().as_str());
        matches!(value, Ok(Some(false)))
    }
}

/// Returns the file of a word `-cFILE` or `-c=FILE`, if it exists.
fn attached_config_file(word: &str) -> Option<&str> {
    let file = word.strip_prefix("-c")?.trim_start_matches('=');
    Path::new(file).is_file().then_some(file)
}

/// Returns whether a path leads to a configuration file of arangosh that names a server.
fn sets_endpoint(file: &Path) -> bool {
    // A pipe can be read only once.
    if !file.is_file() {
        return false;
    }

    let mut config = ConfigFiles::default();
    config.add(file.to_owned());
    let names = AllowedNames {
        known: &["server.endpoint"],
        is_tolerated: |_, _| true,
    };
    config
        .read(names)
        .is_ok_and(|options| options.iter().any(|option| option.name == "server.endpoint"))
}

/// The error for a protective option among the arguments of a script. `usage` is how to write it.
fn misplaced(name: &str, usage: &str) -> UsageError {
    // A complete command would lack the other options, and so perhaps the target.
    let place = if name == "--dump" { "the code" } else { "the script" };
    UsageError::Other(format!(
        "{name} after the script would be passed to the script, and have no effect on the run; put `{usage}` before \
         {place} to apply it, or after `--` to pass it on"
    ))
}
