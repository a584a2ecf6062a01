//! The command line that clap gets, and the short forms of commands.
//!
//! `FILE` stands for `run FILE` and `-e CODE` for `eval CODE`. A [front end](super::front_end) has taken out the
//! options that clap does not know, and has added those of configuration files.

use std::path::PathBuf;

use super::front_end::FrontEndSettings;
use super::origins::OptionOrigins;
use super::tokens::ArgToken;

/// A command line, divided into the arguments for clap and the settings that clap does not see.
#[derive(Debug, Default)]
pub(crate) struct RewrittenArgs {
    /// Our own arguments, beginning with the program's name.
    pub(crate) args: Vec<ArgToken>,
    /// The arguments of a script file, or else `--` and all after it.
    pub(crate) tail: Vec<ArgToken>,
    pub(crate) settings: FrontEndSettings,
    /// How the options of `args` were written.
    pub(crate) origins: OptionOrigins,
    /// The subset of `args` that comes from configuration files.
    pub(crate) configured: Vec<ArgToken>,
    /// The configuration file that is read although the command line names none.
    pub(crate) default_config_file: Option<PathBuf>,
}

impl RewrittenArgs {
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

    /// Records how each of our options with a value was written.
    pub(crate) fn collect_origins(&mut self, program: &clap::Command) {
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
}

/// Spells out the short form of the command that `tokens` begin with. Returns our own tokens, and the
/// [tail](RewrittenArgs::tail).
pub(crate) fn split_command(mut tokens: Vec<ArgToken>, program: &clap::Command) -> (Vec<ArgToken>, Vec<ArgToken>) {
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
    let tail = tokens.split_off(end);
    (tokens, tail)
}

pub(crate) fn is_command(token: &ArgToken, program: &clap::Command) -> bool {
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
