//! Command lines of scripts: declared as a map, parsed by clap.
//!
//! `parameter` handles a single argument or option.

mod parameter;

use agencysh_runtime::prelude::*;
use agencysh_runtime::script::exit;
use clap::{ArgMatches, Command};
use parameter::ScriptParameter;

use crate::kinds;

const KEYS: &[&str] = &["about", "details", "arguments", "options", "examples", "exit_codes"];

/// Arguments, options and help of a script.
#[derive(Debug, Clone, Default)]
pub struct CommandLine {
    about: Option<String>,
    details: Option<String>,
    parameters: Vec<ScriptParameter>,
    examples: Vec<String>,
    exit_codes: Vec<(String, String)>,
}

impl CommandLine {
    /// Parses a declaration.
    ///
    /// # Errors
    /// `argument.invalid` or `argument.type` (number 10).
    pub fn from_declaration(declaration: &Map) -> Result<Self> {
        let options = CallOptions::with_keys(declaration.clone(), KEYS)?;

        let arguments = maps(&options, "arguments")?.into_iter().map(ScriptParameter::argument);
        let named = maps(&options, "options")?.into_iter().map(ScriptParameter::option);
        let parameters = arguments.chain(named).collect::<Result<Vec<_>>>()?;
        parameter::check_parameters(&parameters)?;

        let exit_codes = options.map("exit_codes")?.unwrap_or_default();
        let mut exit_codes: Vec<(String, String)> = exit_codes
            .into_iter()
            .map(|(code, meaning)| (code.to_string(), meaning.to_string()))
            .collect();
        // Sort numerically: as map keys, "10" comes before "2".
        exit_codes.sort_by_key(|(code, _)| code.parse::<u16>().unwrap_or(u16::MAX));

        Ok(Self {
            about: options.string("about")?,
            details: options.string("details")?,
            parameters,
            examples: options.strings("examples")?.unwrap_or_default(),
            exit_codes,
        })
    }

    /// Adds arguments, options and help to a command; `usage` is its name in examples.
    pub fn add_to(&self, command: Command, usage: &str) -> Command {
        let mut command = command.after_help(self.after_help(usage));
        if let Some(about) = &self.about {
            command = command.about(about);
            if let Some(details) = &self.details {
                command = command.long_about(format!("{about}\n\n{details}"));
            }
        }

        let arguments = self.parameters.iter().enumerate();
        command.args(arguments.map(|(position, parameter)| parameter.as_clap(position)))
    }

    /// Returns a map with the value of each parameter.
    pub fn values(&self, matches: &ArgMatches) -> Map {
        self.parameters
            .iter()
            .map(|parameter| (parameter.name.as_str().into(), parameter.value(matches)))
            .collect()
    }

    fn after_help(&self, usage: &str) -> String {
        let mut parts = Vec::new();
        if !self.examples.is_empty() {
            let lines = self.examples.iter().map(|example| format!("\n  {usage} {example}"));
            parts.push(format!("Examples:{}", lines.collect::<String>()));
        }

        if !self.exit_codes.is_empty() {
            let lines = self
                .exit_codes
                .iter()
                .map(|(code, meaning)| format!("\n  {code:>3}  {meaning}"));
            parts.push(format!("Exit codes:{}", lines.collect::<String>()));
        }

        parts.join("\n\n")
    }
}

/// Reads a member that is an array of maps; empty if it is missing.
fn maps(options: &CallOptions, key: &str) -> Result<Vec<Map>> {
    let Some(value) = options.value(key)? else {
        return Ok(Vec::new());
    };
    let not_maps = || NativeError::wrong_type(format!("'{key}' must be an array of maps"));
    let items = value.read_lock::<Array>().ok_or_else(not_maps)?;
    items
        .iter()
        .map(|item| item.clone().try_cast::<Map>().ok_or_else(not_maps))
        .collect()
}

#[natives("env")]
pub(crate) mod natives {
    /// Parses command-line arguments according to a declaration.
    ///
    /// `env::parse(declaration: map, words?: array) -> map`
    ///
    /// `declaration` has `about`, `details`, `arguments`, `options`, `examples` (what follows the command),
    /// `exit_codes` (code to meaning). Each element of `arguments` has `name`, `help`, `required` (false), `repeated`
    /// (false), `trailing` (false; true takes everything after `--`). Each element of `options` has `name`, `short`,
    /// `help`, `value` (placeholder in the help; without it the option is a flag), `default`, `values` (the possible
    /// ones), `kind` (`text`, `integer`, `number`), `repeated`. `words` are the arguments, `env::args()` by default.
    /// Returns a member for each name: a string, a number or `()`, an array if repeated, a boolean for a flag. The
    /// option `sort_by` is typed `--sort-by`. `--help` prints help and ends the run.
    /// Errors: `usage.arguments` (number 10) for invalid arguments; `argument.invalid` for an invalid declaration.
    /// arangosh equivalent: `internal.parseArgv`.
    ///
    /// ```rhai
    /// let given = env::parse(#{
    ///     arguments: [#{ name: "path", help: "where", required: true }],
    ///     options: [#{ name: "limit", help: "at most", value: "N", kind: "integer", "default": "10" }],
    /// }, ["Plan/Version"]);
    /// assert::equal(given, #{ path: "Plan/Version", limit: 10 });
    /// ```
    fn parse(ctx: &Call, run: &Run, declaration: Map, words: Option<Array>) -> Result<Dynamic> {
        let line = CommandLine::from_declaration(&declaration)?;

        let script = run.invocation().script.unwrap_or_default();
        let name = script
            .file_name()
            .map_or("script".into(), |name| name.to_string_lossy());
        let usage = format!("agencysh run {name}");
        let command = Command::new(usage.clone())
            .bin_name(&usage)
            .disable_help_subcommand(true);
        let command = line.add_to(command.no_binary_name(true), &usage);

        let words = match words {
            Some(words) => words.iter().map(ToString::to_string).collect(),
            None => run.invocation().arguments,
        };

        match command.try_get_matches_from(words) {
            Ok(matches) => Ok(line.values(&matches).into()),
            // clap returns the text of `--help` as an error.
            Err(error) if !error.use_stderr() => {
                run.write(&error.render().to_string());
                Ok(exit(ctx, 0)?)
            }
            Err(error) => {
                let text = error.render().to_string();
                let message = text.strip_prefix("error: ").unwrap_or(&text).trim_end();
                Err(NativeError::arango(
                    kinds::USAGE_ARGUMENTS,
                    ErrorCode::BadParameter,
                    message,
                ))
            }
        }
    }
}

#[cfg(test)]
mod tests;
