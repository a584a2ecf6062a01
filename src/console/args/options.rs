//! Options of all commands, and the host they configure.
//!
//! clap fills [`GlobalArgs`], of which [`GlobalOptions`] is made once, before a command runs.
//!
//! Hosts are configured in layers. `builder` has the permissions, limits and module directories, and `host_builder`
//! adds the target, the deadline and the output. On top of these, `script_host` is for a user's script, which gets an
//! emulated cluster by default. `command_host` is for our commands that insist on a selected agency, and
//! `offline_host` for those that need none.

use std::io::IsTerminal;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use agencysh_control::{RunControl, Waits};
use agencysh_natives::AdvisedOptions;
use agencysh_runtime::FinalSymlink;
use agencysh_runtime::script::paths::is_javascript;
use clap::{ArgMatches, Args, ColorChoice, ValueEnum};
use rhai::Dynamic;

use super::advised::advised_options;
use super::connection::{ConnectionArgs, ServerOptions};
use super::front_end::{FrontEndSettings, OwnProfile, Profile};
use super::option_checks::ParsedCommandLine;
use super::origins::OptionOrigins;
use super::restrictions::Restrictions;
use super::seconds::parse_seconds;
use super::tokens::ArgToken;
use crate::console::exit::ExitCode;
use crate::console::output::report::Reporter;
use crate::console::output::{self, LogOutput, OutputFormat, option_hints};
use crate::console::program::Program;
use crate::console::{CommandResult, UsageError};
use crate::host::debugging::Debugging;
use crate::host::target_choice::{Servers, TargetSetting};
use crate::host::{Host, HostBuilder, Permissions, Target, WarningSink};

#[derive(Debug, Args)]
#[command(next_help_heading = "General")]
pub(crate) struct GlobalArgs {
    /// Abort the whole run after this time, with exit code 124
    #[arg(
        long,
        value_name = "SECONDS",
        env = "AGENCYSH_DEADLINE",
        allow_negative_numbers = true
    )]
    #[arg(alias = "javascript.execution-deadline", value_parser = parse_seconds)]
    deadline: Option<Duration>,
    /// Directory that `import` and `require` search after the script's own and before those of agencysh.toml;
    /// repeatable
    #[arg(long, value_name = "DIR", env = "AGENCYSH_MODULE_PATH", value_delimiter = ':')]
    module_path: Vec<PathBuf>,
    /// Directory for temporary files, which is kept after the run [default: a new one, removed if empty]
    #[arg(long, value_name = "DIR", env = "AGENCYSH_TEMP_DIR")]
    temp_dir: Option<PathBuf>,
    /// Log level: LEVEL, TOPIC=LEVEL or all=LEVEL; repeatable
    #[arg(long, value_name = "SPEC", env = "AGENCYSH_LOG_LEVEL", value_delimiter = ',')]
    #[arg(alias = "log.level")]
    log_level: Vec<String>,
    /// Log destination: + for stderr, - for stdout, or file://PATH; TOPIC=DEST for one topic; repeatable
    #[arg(long, value_name = "DEST", env = "AGENCYSH_LOG_OUTPUT", value_delimiter = ',')]
    #[arg(allow_hyphen_values = true, alias = "log.output", default_value = "+")]
    log_output: Vec<String>,
    /// Write log lines as JSON
    #[arg(long, env = "AGENCYSH_LOG_JSON", alias = "log.use-json-format")]
    log_json: bool,
    /// Do not show warnings for scripts that are run
    #[arg(long, env = "AGENCYSH_NO_WARNINGS")]
    no_warnings: bool,
    /// Output format; `--json` is short for `--format json`
    #[arg(short = 'o', long, value_enum, default_value_t, overrides_with = "format")]
    #[arg(value_name = "FORMAT", env = "AGENCYSH_FORMAT")]
    format: OutputFormat,
    #[arg(long, hide = true)]
    json: bool,
    /// Use colours; `auto` uses them if the output is a terminal
    #[arg(long, value_enum, default_value_t, value_name = "WHEN", env = "AGENCYSH_COLOR")]
    color: ColorChoice,
    #[command(flatten)]
    connection: ConnectionArgs,
    #[command(flatten)]
    restrictions: Restrictions,
}

/// The options of all commands, with all that follows from the command line and the environment.
#[derive(Debug)]
pub(crate) struct GlobalOptions {
    pub(crate) deadline: Option<Duration>,
    module_path: Vec<PathBuf>,
    temp_dir: Option<PathBuf>,
    log_level: Vec<String>,
    pub(crate) log_output: Vec<String>,
    pub(crate) log_json: bool,
    no_warnings: bool,
    pub(crate) format: OutputFormat,
    color: ColorChoice,
    pub(crate) connection: ServerOptions,
    restrictions: Restrictions,
    /// The settings that clap does not see.
    pub(crate) front_end: FrontEndSettings,
    /// The option that selects servers, if it was typed rather than configured.
    pub(crate) target_option: Option<&'static str>,
    /// How the options were written, for usage errors.
    pub(crate) origins: OptionOrigins,
    /// What the commands in advice need from this command line.
    advised: Arc<AdvisedOptions>,
    program: &'static Program,
    /// The command line as it was typed.
    pub(crate) tokens: Vec<ArgToken>,
    /// Set if scripts can pause for the REPL.
    pub(crate) debugging: Option<Debugging>,
}

impl GlobalOptions {
    /// Adds what clap does not derive: `--json`, the precedence of options, and the settings of the front end.
    /// `of_tests` is as for [`ServerOptions::new`].
    pub(crate) fn new(
        args: GlobalArgs,
        program: &'static Program,
        line: &ParsedCommandLine<'_>,
        of_tests: Option<Vec<TargetSetting>>,
    ) -> Self {
        let front_end = line.rewritten.settings.clone();
        let is_json = args.json && !is_format_after_json(line.matches);
        Self {
            deadline: args.deadline,
            module_path: [args.module_path, front_end.module_folders.clone()].concat(),
            temp_dir: args.temp_dir,
            log_level: args.log_level,
            log_output: args.log_output,
            log_json: args.log_json,
            no_warnings: args.no_warnings,
            format: if is_json { OutputFormat::Json } else { args.format },
            color: args.color,
            connection: ServerOptions::new(args.connection, line.matches, line.rewritten, of_tests),
            restrictions: args.restrictions,
            front_end,
            target_option: line.typed_target_option(),
            origins: line.rewritten.origins.clone(),
            advised: Arc::new(advised_options(line.matches)),
            program,
            tokens: line.tokens.to_vec(),
            debugging: None,
        }
    }

    /// Makes a host refuse a dump if an option has selected servers, which would be ignored.
    pub(crate) fn exclude_dumps(&self, host: &Host) {
        if let Some(option) = self.target_option {
            // If the host already knows an option, that one stays.
            let _ = host.run_native(|run| Ok(run.extension::<agencysh_natives::TargetOption>().0.set(option)));
        }
    }

    /// The program that this process behaves as.
    pub(crate) fn profile(&self) -> &'static dyn Profile {
        self.front_end.profile.unwrap_or(&OwnProfile)
    }

    pub(crate) fn program(&self) -> &'static Program {
        self.program
    }

    /// Returns whether a script is JavaScript, by its name or by the option that gives it.
    pub(crate) fn is_javascript(&self, file: &Path) -> bool {
        is_javascript(file) || self.front_end.javascript_files.iter().any(|known| known == file)
    }

    /// Returns whether to colour what goes to stdout.
    pub(crate) fn colors_stdout(&self) -> bool {
        output::is_colored(self.color, &std::io::stdout())
    }

    /// Returns whether to colour what goes to stderr.
    pub(crate) fn colors_stderr(&self) -> bool {
        output::is_colored(self.color, &std::io::stderr())
    }

    pub(crate) fn reporter(&self) -> Reporter {
        Reporter::new(self.colors_stderr())
    }

    /// Reports an error and returns the exit code.
    pub(crate) fn fail(&self, message: &str, code: ExitCode) -> ExitCode {
        self.reporter().message(message, None);
        code
    }

    /// Prints a value in the format of `--format`.
    pub(crate) fn print(&self, value: &Dynamic) -> ExitCode {
        match output::format_value(value, self.format) {
            Ok(Some(text)) => output::write(&format!("{text}\n")),
            Ok(None) => {}
            Err(error) => return self.fail(error.message(), ExitCode::FAILED),
        }
        ExitCode::OK
    }

    /// A builder for hosts that use the selected servers and write to stdout and stderr.
    pub(crate) fn target_builder(&self) -> CommandResult<HostBuilder> {
        self.host_builder(self.connection.target()?)
    }

    /// A host for `eval` and scripts from stdin.
    pub(crate) fn script_host(&self) -> CommandResult<Host> {
        build(self.script_builder()?.leak_data())
    }

    /// The builder of [`Self::script_host`].
    pub(crate) fn script_builder(&self) -> CommandResult<HostBuilder> {
        Ok(self.announcing_builder()?.seed(self.connection.script_seed))
    }

    /// Like [`Self::target_builder`], but says on stderr if no option has selected the servers. Under cron, the
    /// result of a script would otherwise pass for that of a real cluster.
    pub(crate) fn announcing_builder(&self) -> CommandResult<HostBuilder> {
        let builder = self.target_builder()?;
        self.connection.announce_target();
        if self.connection.has_target() {
            return Ok(builder);
        }
        Ok(builder.on_start(|| {
            output::eprintln("note: no --endpoint or --topology: using an emulated cluster, which ends with the run");
        }))
    }

    /// A host for a command that needs an explicitly selected agency.
    pub(crate) fn command_host(&self, command: &str) -> CommandResult<Host> {
        let target = self.connection.target()?;
        match self.connection.named_servers() {
            Servers::Missing(message) => return Err(UsageError::Other(message)),
            Servers::None => {
                let command = command.to_owned();
                return Err(UsageError::NoAgency { command });
            }
            _ => {}
        }

        // Announce the variable only on first use, because the command may read a dump instead.
        let variable = self.connection.target_variable();
        let on_start = move || variable.iter().for_each(|assignment| output::announce(assignment));
        build(self.builder_for_data(target)?.on_start(on_start))
    }

    /// A host without an agency.
    pub(crate) fn offline_host(&self) -> CommandResult<Host> {
        build(self.offline_builder()?)
    }

    /// The builder of [`Self::offline_host`].
    pub(crate) fn offline_builder(&self) -> CommandResult<HostBuilder> {
        self.builder_for_data(Target::None)
    }

    /// A builder for hosts that escape control characters. Unlike a user's script, a command never needs to print them.
    fn builder_for_data(&self, target: Target) -> CommandResult<HostBuilder> {
        Ok(self
            .host_builder(target)?
            .output(output::write_data)
            .notes(output::note))
    }

    fn host_builder(&self, target: Target) -> CommandResult<HostBuilder> {
        let json = self.log_json;
        let logs = LogOutput::open_all(&self.log_output, self.color);
        let logs = logs.map_err(|problem| UsageError::option("--log-output", problem))?;

        Ok(self
            .builder()?
            .target(target)
            .output(output::write)
            .notes(output::eprintln)
            .log_sink(move |record| output::log(record, json, &logs))
            .color(self.colors_stdout())
            .pretty(self.front_end.prints_pretty || std::io::stdout().is_terminal())
            .deadline(self.deadline))
    }

    /// The permissions of all scripts of this command.
    pub(crate) fn permissions(&self) -> CommandResult<Permissions> {
        self.restrictions.permissions()
    }

    /// Enforces `--max-memory` for a command that reads a dump without a host.
    pub(crate) fn memory_control(&self) -> RunControl {
        let control = RunControl::default();
        let limit = self.restrictions.limits().memory;
        if limit > 0 {
            control.limit_memory(limit);
        }
        control
    }

    /// Checks that `--fs-root` allows a file that the command is about to write.
    pub(crate) fn check_output_path(&self, path: &Path) -> CommandResult<()> {
        let permitted = self
            .builder()?
            .restrictions()
            .permitted_path(path, FinalSymlink::Follow);
        permitted.map(drop).map_err(|error| {
            UsageError::option(
                "cannot write the output",
                option_hints::append(error.kind(), error.message()),
            )
        })
    }

    /// A builder with all options except target, deadline and output.
    pub(crate) fn builder(&self) -> CommandResult<HostBuilder> {
        let mut builder = HostBuilder::with_parts(self.program().contributions)
            .permissions(self.permissions()?.into())
            .limits(self.restrictions.limits())
            .options(self.to_json())
            .force_json(self.connection.force_json)
            .route(self.connection.route()?)
            .tls(self.connection.tls_options())
            .operation_timeout(self.connection.timeout);
        builder.javascript_files.clone_from(&self.front_end.javascript_files);
        builder.context = builder.context.extension(Arc::clone(&self.advised));
        builder.guards_target = self.connection.needs_guard()?;
        builder.unused_variables = self.connection.unused_variables();
        if let Some(configure) = &self.front_end.configure_host {
            builder = configure(builder);
        }
        builder.debugging.clone_from(&self.debugging);
        builder.waits = self.shown_waits();
        if let Ok(program) = std::env::current_exe() {
            builder = builder.server_program(program);
        }
        if let Some(seed) = self.connection.seed {
            builder = builder.seed(seed);
        }
        if let Some(folder) = &self.temp_dir {
            builder = builder.temp_dir(folder);
        }
        if let Some(name) = &self.connection.database {
            builder = builder.database(name);
        }

        builder = self.add_module_folders(builder)?;
        for spec in &self.log_level {
            builder = builder
                .log_level(spec)
                .map_err(|error| UsageError::option("--log-level", error.message()))?;
        }

        if !self.no_warnings {
            let reporter = self.reporter();
            builder.warnings = Some(WarningSink::new(move |warning| reporter.script_error(&warning.error)));
        }
        Ok(builder)
    }

    /// The list of the waits that the status line shows; `None` without a terminal, and in another program's place.
    pub(crate) fn shown_waits(&self) -> Option<&'static Waits> {
        if !self.profile().shows_waits() {
            return None;
        }
        output::status::waits()
    }

    /// Adds the directories of `--module-path`, all of which must exist.
    fn add_module_folders(&self, mut builder: HostBuilder) -> CommandResult<HostBuilder> {
        for folder in &self.module_path {
            if !folder.is_dir() {
                return Err(UsageError::option(
                    "--module-path",
                    format!("there is no directory '{}'", folder.display()),
                ));
            }
            builder = builder.module_folder(folder);
        }
        Ok(builder)
    }

    /// The map that `env::options()` returns.
    fn to_json(&self) -> serde_json::Map<String, serde_json::Value> {
        let mut options = self.connection.to_json();
        options["deadline"] = self.deadline.as_ref().map(Duration::as_secs_f64).into();
        options["log-level"] = self.log_level.as_slice().into();
        options["format"] = self
            .format
            .to_possible_value()
            .map(|value| value.get_name().to_owned())
            .into();

        let mut options = options.as_object().cloned().unwrap_or_default();
        options.extend(self.front_end.env_options.clone());
        options
    }
}

/// Returns whether `--format` follows `--json` on the command line. The later one counts.
fn is_format_after_json(matches: &ArgMatches) -> bool {
    let (Some(format), Some(json)) = (matches.index_of("format"), matches.index_of("json")) else {
        return false;
    };
    // clap also gives an index to a default and to the value of a variable.
    let is_typed = matches.value_source("format") == Some(clap::parser::ValueSource::CommandLine);
    is_typed && format > json
}

/// Builds a host, whose scripts can pause if the builder has debugging enabled.
pub(crate) fn build(builder: HostBuilder) -> CommandResult<Host> {
    let host = builder.build().map_err(|error| UsageError::option("target", error))?;
    host.enable_pauses(String::new);
    Ok(host)
}
