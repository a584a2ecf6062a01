//! Refuses a command line that clap accepts, but in which an option would not do what the user relies on.
//!
//! These are the cases:
//!
//! * The command would break a restriction, as `fmt` breaks `--fs-root` by writing files. Clap refuses such an option
//!   if it is typed, but it can also come from an environment variable or a configuration file.
//! * An option that restricts the run or selects its servers follows the script. In `agencysh fix.rhai --read-only`,
//!   it would only be an argument of the script. Such options are called *protective*. A misspelt choice of servers,
//!   or `--readonly`, is refused too if the script would then change running servers, and so is an endpoint or a
//!   topology file if a variable selects those.
//! * An option takes the next one as its value, because a shell variable was empty.
//! * A secret is given for servers that start without authentication.
//!
//! An option is *typed* if it comes from the command line itself. Variables and configuration files serve many
//! commands, so it is no mistake if one of their options has no effect, unless it is a restriction.

use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};

use agencysh_client::http::Endpoint;
use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Command};

use super::argv::RewrittenArgs;
use super::config_file::{AllowedNames, CONFIG_OPTIONS, ConfigFiles, DEFINE};
use super::connection::ConnectionArgs;
use super::front_end::FrontEnd;
use super::shared_options::{OWN_SERVERS, RUNNING_SERVERS, SelectedCommand, is_protective};
use super::tokens::{ArgToken, takes_next_word, words};
use crate::console::{CommandResult, UsageError, output};
use crate::host::read_topology;
use crate::host::target_choice::Servers;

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
    pub(crate) connection: &'a ConnectionArgs,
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
        // Among the arguments of `--javascript.execute`, options have their effect.
        if let Some(scripts) = &self.rewritten.settings.scripts {
            let all = &scripts.arguments;
            let separated = words(self.tokens)
                .iter()
                .skip_while(|word| *word != "--")
                .skip(1)
                .count();
            return self.check_hidden_choice(&all[..all.len().saturating_sub(separated)]);
        }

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
            if let Some(option) = self.usage_if_protective(&name, value.as_deref()) {
                // A complete command would lack the other options, and so perhaps the target.
                let place = if name == "--dump" { "the code" } else { "the script" };
                return Err(UsageError::Other(format!(
                    "{name} after the script would be passed to the script, and have no effect on the run; put \
                     `{option}` before {place} to apply it, or after `--` to pass it on"
                )));
            }
        }

        let arguments = words.iter().take_while(|word| *word != "--").skip(first_argument);
        self.check_hidden_choice(&Vec::from_iter(
            arguments.map(|word| word.to_string_lossy().into_owned()),
        ))
    }

    /// Refuses arguments of a script that seem to be meant as the choice of its servers.
    fn check_hidden_choice(&self, arguments: &[String]) -> CommandResult<()> {
        for argument in arguments {
            self.check_misspelling(argument)?;
        }
        self.check_named_servers(arguments)
    }

    /// Refuses an argument that names servers, while only a variable, which is easily forgotten, selects the target.
    fn check_named_servers(&self, arguments: &[String]) -> CommandResult<()> {
        let Some(assignment) = self.connection.target_variable() else {
            return Ok(());
        };
        for (number, argument) in (1..).zip(arguments) {
            let option = argument.split_once('=').filter(|(name, _)| !name.contains("://"));
            let value = option.map_or(argument.as_str(), |(_, value)| value);

            let is_endpoint = |text: &str| {
                let address = text.split_once("://").map(|(_, rest)| rest.trim_end_matches('/'));
                address.is_some_and(|address| !address.contains('/')) && Endpoint::parse(text).is_ok()
            };
            let (option, servers) = if value.split(',').all(is_endpoint) {
                (
                    "--endpoint",
                    Servers::Endpoints(value.split(',').map(str::to_owned).collect()),
                )
            } else if is_topology_file(Path::new(value)) {
                ("--topology", Servers::Topology(value.into()))
            } else {
                continue;
            };
            let is_target = match self.connection.named_servers() {
                Servers::Topology(file) => agencysh_os::is_same_path(&file, Path::new(value)),
                named => servers.is_same_as(&named),
            };
            if !is_target && self.connection.needs_guard()? {
                return Err(UsageError::Other(format!(
                    "argument {number} of the script names servers, but its target would be {assignment}; name the \
                     target with {option} before the script, or put the argument after `--`"
                )));
            }
        }
        Ok(())
    }

    /// Refuses an argument that looks like a misspelt option, without which the script would change running servers.
    fn check_misspelling(&self, argument: &str) -> CommandResult<()> {
        let spelling = argument.trim_start().split(['=', ' ']).next().unwrap_or_default();
        // Word processors turn hyphens into dashes.
        let name = spelling.trim_start_matches(['-', '–', '—']);
        if name == spelling {
            return Ok(());
        }

        let mut known = vec!["connect-to", "read-only"];
        known.retain(|option| !self.is_typed(option));
        if self.typed_target_option().is_none() {
            known.extend([RUNNING_SERVERS, OWN_SERVERS, &["server.endpoint", "configuration"]].concat());
        }
        // One slip in six letters; more would take a script's own options for ours.
        let is_misspelt = |known: &&str| {
            let is_exact = argument.split('=').next() == Some(&format!("--{known}"));
            !is_exact && strsim::damerau_levenshtein(known, &name.to_lowercase()) <= known.len() / 6
        };
        match known.into_iter().find(is_misspelt) {
            Some(known) if self.connection.needs_guard()? => Err(UsageError::Other(format!(
                "{spelling} would be passed to the script; write --{known} before the script if you mean that, or \
                 put it after `--` to pass it on"
            ))),
            _ => Ok(()),
        }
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
        // A configuration file may set any protective option. Scripts often use the shorter names for their own files.
        if name == "--configuration" || (matches!(name, "-c" | "--config") && value.is_some_and(sets_endpoint)) {
            return Some(format!("{name} FILE"));
        }

        if name == "--dump" && self.command.path == ["eval"] {
            return Some(format!("{name} FILE"));
        }

        if name == DEFINE && value.is_some_and(|value| self.changes_protection(&value.to_string_lossy())) {
            return Some(format!("{name} NAME=VALUE"));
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

    /// Returns whether `--define` with this `NAME=VALUE` would change a protective option if it preceded the script.
    fn changes_protection(&self, definition: &str) -> bool {
        // A pipe cannot be read again to find out.
        let configurations = self
            .own_tokens()
            .iter()
            .filter(|token| CONFIG_OPTIONS.contains(&token.option.as_str()));
        let mut files = configurations.filter_map(|token| token.value.as_deref()).map(Path::new);
        if files.any(|file| file.exists() && !file.is_file()) {
            return true;
        }

        // The definition takes the place of all others for its name.
        let name = definition.split('=').next();
        let mut tokens = self.tokens.to_vec();
        tokens.retain(|token| {
            token.option != DEFINE || token.value.as_deref().and_then(|value| value.split('=').next()) != name
        });
        tokens.insert(1, ArgToken::new(format!("{DEFINE}={definition}")));

        let Ok(changed) = self.front_end.rewrite(&tokens, self.program) else {
            return true;
        };
        self.protective_words(&changed) != self.protective_words(self.rewritten)
    }

    fn protective_words(&self, rewritten: &RewrittenArgs) -> Vec<OsString> {
        let tokens = rewritten.args.iter();
        words(tokens.filter(|token| self.protective_option(&token.option).is_some()))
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

/// Returns whether a path leads to a configuration file of arangosh that names a server, or was meant to.
fn sets_endpoint(file: &Path) -> bool {
    // The name of such a file may be misspelt.
    if !file.exists() {
        return file.extension().is_some_and(|extension| extension == "conf");
    }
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

/// Reading a pipe would take its data from the script.
fn is_topology_file(path: &Path) -> bool {
    path.is_file() && read_topology(path).is_ok()
}
