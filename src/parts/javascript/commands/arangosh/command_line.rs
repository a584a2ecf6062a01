//! Takes arangosh's options out of a command line, and merges it with the configuration files.
//!
//! `rewrite` first reads the options up to the command. As in arangosh, `@NAME@` in their values is an environment
//! variable. Finally, the options of the configuration files are added, except for those that the command line
//! overrides. For example:
//!
//! ```text
//! agencysh --console.colors false -e 1   =>   agencysh --color=never eval 1
//! ```

use std::collections::VecDeque;
use std::path::Path;
use std::sync::Arc;

use super::options::{self, ArangoshOptions, TEST_FILTER, is_script_option};
use super::profile::{self, ArangoshProfile, VERSION_OPTIONS};
use super::steps::{self, ScriptAction, Steps};
use crate::console::args::argv::{self, RewrittenArgs, is_command};
use crate::console::args::config_file::{
    AllowedNames, CONFIG_OPTIONS, ConfigFiles, ConfiguredOption, DEFINE, is_given, is_overridden,
};
use crate::console::args::front_end::Scripts;
use crate::console::args::tokens::{ArgToken, long_names, words};
use crate::console::{CommandResult, UsageError};
use crate::host::target_choice::Servers;

/// The server that arangosh connects to without `--server.endpoint`.
const DEFAULT_ENDPOINT: &str = "tcp://127.0.0.1:8529";

const ENDPOINT: &str = "--server.endpoint";

/// The commands that load scripts. Their errors advise options such as `--javascript.startup-directory`, so those may
/// follow them.
const SCRIPT_COMMANDS: [&str; 6] = ["check", "eval", "port", "repl", "run", "test"];

/// A command line, or the content of configuration files, while it is being read.
#[derive(Debug, Default)]
struct CommandLine {
    rewritten: RewrittenArgs,
    options: ArangoshOptions,
    /// The name of the program, if that is one of arangosh's.
    name: Option<&'static str>,
    /// Whether it has such a name, and gets an option of arangosh or none of our commands.
    replaces_arangosh: bool,
    /// Arguments of the steps.
    script_args: Vec<String>,
    /// The names of the options that are spelled as in arangosh, also in its configuration files. This omits a
    /// `--javascript.…` option after one of our commands, which only says where modules are.
    traces: Vec<String>,
}

impl CommandLine {
    /// arangosh connects to the last of its endpoints, while ours are alternatives.
    fn keep_last_endpoint(&mut self) {
        if let Some(last) = self.rewritten.args.iter().rposition(|token| token.option == ENDPOINT) {
            let rest = self.rewritten.args.split_off(last);
            self.rewritten.args.retain(|token| token.option != ENDPOINT);
            self.rewritten.args.extend(rest);
        }
    }

    /// Takes an option that may be one of arangosh. One without its value is left for clap to report.
    fn add_option(&mut self, token: ArgToken, config: &mut ConfigFiles) -> CommandResult<()> {
        match &token.value {
            Some(file) if CONFIG_OPTIONS.contains(&token.option.as_str()) => config.add(config.expand(file).into()),
            Some(definition) if token.option == DEFINE => {
                // After an empty shell variable, this is the next option.
                if definition.starts_with('-') {
                    return Err(UsageError::option(DEFINE, "expected NAME=VALUE"));
                }
                config.define(definition);
            }
            Some(value) if options::is_known(&token.option) => {
                self.options
                    .record(&token.option, &config.expand(value), &token.option)?;
            }
            None if options::is_flag(&token.option) => {
                self.options.record(&token.option, "true", &token.option)?;
            }
            // clap gets the token's normalised name, without the doubled dashes.
            _ if token.words[0].as_encoded_bytes().starts_with(b"----") => {
                self.rewritten
                    .args
                    .push(token.replaced(&token.option, token.value.as_deref()));
                return Ok(());
            }
            _ => {
                self.rewritten.args.push(token);
                return Ok(());
            }
        }
        self.traces.push(token.option);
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
        if !self.options.steps.is_empty() {
            return Ok(true);
        }
        if token.is("-e") {
            return Ok(false);
        }

        let precedes_script = rest.iter().any(is_script_option);
        if self.name.is_some() {
            return Ok(precedes_script || !configured_options(config, &[], self, program)?.options.steps.is_empty());
        }
        if !precedes_script || is_command(token, program) {
            return Ok(false);
        }
        let is_script = token.is("-") || Path::new(&token.words[0]).is_file();
        Ok(!is_script)
    }

    /// Finds our options that are spelled as in arangosh, and expands `@NAME@` in their values.
    fn expand_aliases(&mut self, program: &clap::Command, config: &ConfigFiles) {
        for token in &mut self.rewritten.args {
            // clap does not report which alias it matched, but only arangosh's names contain dots.
            if !token.option.contains('.') || token.declared_in(program).is_none() {
                continue;
            }
            self.traces.push(token.option.clone());

            // The expansion would corrupt a value that is not UTF-8.
            if token.words.iter().all(|word| word.to_str().is_some()) {
                let value = token.value.as_deref().map(|value| config.expand(value));
                *token = token.replaced(&token.option, value.as_deref());
            }
        }
    }

    /// Takes the command or its short form, and all that follows. `tokens` must not be empty.
    fn add_command(
        &mut self,
        tokens: Vec<ArgToken>,
        program: &clap::Command,
        config: &mut ConfigFiles,
    ) -> CommandResult<()> {
        let (tokens, tail) = argv::split_command(tokens, program);
        self.rewritten.tail = tail;

        // After one of our commands, such a setting does not show that the line was written for arangosh.
        let earlier_options = self.traces.len();
        let loads_scripts = SCRIPT_COMMANDS.iter().any(|name| tokens[0].is(name));
        for token in tokens {
            if loads_scripts && is_javascript_setting(&token) {
                self.add_option(token, config)?;
            } else {
                self.rewritten.args.push(token);
            }
        }
        self.traces.truncate(earlier_options);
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
    fn add_configured(&mut self, mut from_files: Self, has_command: bool, typed: &[ArgToken]) -> CommandResult<()> {
        if !has_command && self.options.steps.is_empty() {
            self.options.steps = std::mem::take(&mut from_files.options.steps);
        }
        self.check_steps(typed)?;

        // Under arangosh's name, they include defaults that nobody has asked for.
        if self.name.is_none() {
            self.traces.extend(from_files.traces);
        }
        self.rewritten.configured.clone_from(&from_files.rewritten.args);
        self.options.add_settings(from_files.options);
        self.prepend_options(from_files.rewritten.args);
        Ok(())
    }

    /// Inserts options directly after the program's name.
    fn prepend_options(&mut self, options: Vec<ArgToken>) {
        self.rewritten.args.splice(1..1, options);
    }

    /// Fails if the program's name or a test filter calls for a script that is not among the steps.
    ///
    /// This runs before the settings of configuration files are added, so a filter in such a file needs no tests.
    fn check_steps(&self, typed: &[ArgToken]) -> CommandResult<()> {
        if let Some(name @ ("arangoinspect" | "foxx-manager")) = self.name
            && self.options.steps.is_empty()
            && !typed.iter().any(ArgToken::is_help_option)
        {
            return Err(UsageError::Other(format!(
                "{name} is a link to agencysh, which has found no {name}.conf that names a script to run; \
                 give that file with -c, or use ArangoDB's own program"
            )));
        }

        let runs_tests = self
            .options
            .steps
            .iter()
            .any(|step| matches!(step, ScriptAction::RunTests(_)));
        if self.options.has(TEST_FILTER) && !runs_tests {
            return Err(UsageError::Needs(
                "--javascript.unit-test-filter",
                "--javascript.unit-tests",
            ));
        }
        Ok(())
    }

    /// Adds the settings that clap does not see.
    fn finish(self) -> RewrittenArgs {
        let is_arangosh = self.name.is_some();
        let mut settings = self.options.settings(is_arangosh);
        if is_arangosh {
            settings.profile = Some(&ArangoshProfile);
        }

        // These show that the command line was written for arangosh. `--quiet`, for example, does not.
        let is_decisive = |name: &&String| name.starts_with("--server.") || name.starts_with("--javascript.");
        let decisive_option = self.traces.iter().find(is_decisive);
        if decisive_option.is_some() {
            settings.run_stdin = Some(steps::run_javascript_from_stdin);
        }

        // It was meant for running servers. A health check must not pass on the emulator in their place.
        settings.connection.servers = match decisive_option {
            _ if self.replaces_arangosh => Some(Servers::Endpoints(vec![DEFAULT_ENDPOINT.to_owned()])),
            Some(option) => Some(Servers::Missing(format!(
                "{option} needs an endpoint, since none is assumed: add --server.endpoint {DEFAULT_ENDPOINT} or another"
            ))),
            None => None,
        };
        if settings.connection.servers.is_some() {
            let remedy = "--server.endpoint URL, or --embedded for servers of their own";
            let message = format!("with options of arangosh, tests need {remedy}");
            settings.connection.servers_of_tests = Some(Servers::Missing(message));
        }

        if !self.options.steps.is_empty() {
            let steps = Steps {
                test_filters: self.options.test_filters().to_vec(),
                actions: self.options.steps,
                arguments: self.script_args,
                is_arangosh,
            };
            settings.scripts = Some(Scripts {
                run: Arc::new(move |options| steps.run(options)),
            });
        }
        RewrittenArgs {
            settings,
            ..self.rewritten
        }
    }
}

/// See [`FrontEnd::rewrite`](crate::console::args::front_end::FrontEnd::rewrite).
pub(super) fn rewrite(tokens: &[ArgToken], command: &clap::Command) -> CommandResult<RewrittenArgs> {
    read(tokens, command).map(CommandLine::finish)
}

fn read(tokens: &[ArgToken], command: &clap::Command) -> CommandResult<CommandLine> {
    let mut rest = VecDeque::from(tokens.to_vec());
    let program = rest.pop_front().unwrap_or_else(|| ArgToken::new("agencysh"));
    let name = profile::name_in(&program.words);

    let mut config = ConfigFiles::default();
    config.reads_local = name.is_some();
    let mut result = CommandLine {
        name,
        ..CommandLine::default()
    };
    result.rewritten.args.push(program.clone());
    let add_default = |config: &mut ConfigFiles| {
        let file = profile::default_config_file(name?, program.words[0].as_ref())?;
        config.add(file.clone());
        Some(file)
    };
    if !rest.iter().any(|token| CONFIG_OPTIONS.contains(&token.option.as_str())) {
        result.rewritten.default_config_file = add_default(&mut config);
    }

    while let Some(token) = rest.pop_front() {
        if token.is("--version") && name.is_some() {
            return read(&[&[program], &VERSION_OPTIONS.map(ArgToken::new)[..]].concat(), command);
        }
        // `-e` looks like an option, but it is the command unless an option has already named a script.
        let is_eval = token.is("-e") && result.options.steps.is_empty();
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
    let names_command = rest.front().is_some_and(|first| is_command(first, command));
    let defaults = if name.is_some() && !names_command {
        profile::DEFAULT_SETTINGS
    } else {
        &[]
    };
    if has_command {
        result.add_command(rest.into(), command, &mut config)?;
    }
    // Any such option has turned out to belong to the script.
    if !config.is_chosen {
        result.rewritten.default_config_file = add_default(&mut config);
    }
    result.prepend_options(result.options.translated_settings()?);

    result.expand_aliases(command, &config);
    result.replaces_arangosh = name.is_some() && (!has_command || !result.traces.is_empty());

    let from_files = configured_options(&config, defaults, &result, command)?;
    result.add_configured(from_files, has_command, tokens)?;
    result.keep_last_endpoint();
    options::normalize_numbers(&mut result.rewritten.args);
    result.rewritten.collect_origins(command);
    Ok(result)
}

fn is_javascript_setting(token: &ArgToken) -> bool {
    token.option.starts_with("--javascript.") && !is_script_option(token)
}

/// Returns the `defaults` and the options from the configuration files, except those that the `typed` ones override.
fn configured_options(
    config: &ConfigFiles,
    defaults: &[(&str, &str)],
    typed: &CommandLine,
    command: &clap::Command,
) -> CommandResult<CommandLine> {
    let known: Vec<&str> = command
        .get_arguments()
        .flat_map(long_names)
        .filter(|name| name.contains('.'))
        .chain(options::names())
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

    let mut result = CommandLine::default();
    for ConfiguredOption { name, value, origin } in defaults.chain(config.read(names)?) {
        result.traces.push(format!("--{name}"));
        let is_replaced = typed.options.has(&name) || is_overridden(&name, &typed.rewritten.args, command);
        if is_replaced {
            continue;
        }

        let was_recorded = result.options.record(&name, &value, &origin)?;
        if !was_recorded {
            // The name is an alias of one of our options, so clap understands it.
            let mut token = ArgToken::new(format!("--{name}={value}"));
            token.origin = Some(origin);
            result.rewritten.args.push(token);
        }
    }

    // A file that includes the settings of another cluster means its own endpoint.
    result.keep_last_endpoint();

    // Only after the translation can a setting be compared with options that were typed in our own spelling.
    result.rewritten.args.extend(result.options.translated_settings()?);
    result.rewritten.args.retain(|token| match token.option.as_str() {
        // This was `log.file`, to which `--log.output` adds further destinations.
        name @ "--log-output" => typed.rewritten.args.iter().all(|other| other.option != name),
        name => !is_given(name, &typed.rewritten.args, command),
    });
    Ok(result)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::full_command;
    use crate::console::args::tokens::of_line;

    fn rewritten(line: &str) -> RewrittenArgs {
        rewrite(&of_line(line), &full_command()).unwrap()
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
        let read = read(&of_line(line), &full_command()).unwrap();
        assert_eq!(
            read.options.steps,
            [
                ScriptAction::RunFile("x.js".into()),
                ScriptAction::RunCode("1".into()),
                ScriptAction::CheckFile("y.js".into())
            ]
        );
        assert_eq!(read.script_args, ["w", "--z"]);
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
            assert_eq!(rewritten(line).settings.run_stdin.is_some(), expected, "{line}");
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
