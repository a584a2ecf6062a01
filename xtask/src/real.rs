//! `cargo xtask real`: runs our scripts against a real arangod, and compares the diagnosis with what really works.

use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use clap::ValueEnum;
use xshell::{Cmd, Shell, cmd};

use crate::workspace;

#[derive(clap::Args)]
pub(crate) struct Options {
    /// The parts to run [default: all]
    #[arg(value_enum, value_name = "PART")]
    parts: Vec<Part>,
    /// The server to test against [default: the emulator, `agencysh arangod`]
    #[arg(long, value_name = "PROGRAM", value_parser = workspace::parse_program)]
    arangod: Option<PathBuf>,
    /// The real shell, whose responses the `shell` part records again
    #[arg(long, value_name = "PROGRAM", value_parser = workspace::parse_program)]
    arangosh: Option<PathBuf>,
    /// Run only the tests, and the subjects of exchanges, with this word in their name
    #[arg(long, value_name = "WORD")]
    filter: Option<String>,
    /// Save the exchanges, and the dumps and outcomes of the workload, by default where the tests read them
    #[arg(long, value_name = "DIR", value_parser = workspace::parse_path, requires = "arangod")]
    #[arg(num_args = 0..=1, require_equals = true)]
    record: Option<Option<PathBuf>>,
    /// The agencysh to run; the dumps are always analysed by this checkout [default: a development build]
    #[arg(long, value_name = "PROGRAM", value_parser = workspace::parse_program)]
    program: Option<PathBuf>,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Part {
    /// scripts/tour.rhai
    Tour,
    /// scripts/scenarios
    Scenarios,
    /// The tests of the standard library
    Stdlib,
    /// The requests in tests/recordings/exchanges, which must get the recorded responses
    Exchanges,
    /// The play of healthy work, which must raise no alarm
    Work,
    /// The play of incidents, in which the diagnosis must name what fails, and outcomes must be as recorded
    Incidents,
    /// The play of fixes, after which all collections must work
    Fixes,
    /// The client tools beside arangod; skipped without --arangod
    Tools,
    /// The probes in tests/recordings/arangosh, which must get the answers of the real arangosh
    Shell,
}

/// The tests in Rhai of the agency manager, the built-in functions and arangosh's modules.
const LIBRARY_TESTS: &[&str] = &["tests/stdlib", "tests/script/natives", "tests/javascript/arangosh"];

pub(crate) fn run(options: &Options) -> Result<()> {
    let sh = workspace::shell()?;
    let program = match &options.program {
        Some(program) => program.clone(),
        None => workspace::build_program(&sh, "dev")?,
    };
    let parts = match options.parts.as_slice() {
        [] => Part::value_variants(),
        selected => selected,
    };

    // A run takes a long time, so continue after a failure to get the results of the other parts.
    let mut failed = Vec::new();
    for part in parts {
        let result = match part {
            Part::Tour => tour(&sh, &program, options),
            Part::Scenarios => test(&sh, &program, &["scripts/scenarios"], options),
            Part::Stdlib => test(&sh, &program, LIBRARY_TESTS, options),
            Part::Exchanges => exchanges(&sh, &program, options),
            Part::Work => play(&sh, &program, "work", options),
            Part::Incidents => play(&sh, &program, "incidents", options),
            Part::Fixes => play(&sh, &program, "fixes", options),
            Part::Tools if options.arangod.is_none() => continue,
            Part::Tools => test(&sh, &program, &["xtask/real/tools_test.rhai"], options),
            Part::Shell => shell(&sh, &program, options),
        };
        if let Err(error) = result {
            failed.push(format!("{part:?}: {error:#}"));
        }
    }

    ensure!(failed.is_empty(), "these parts have failed:\n{}", failed.join("\n"));
    Ok(())
}

/// The directory for the dumps of `play` and of failed tests.
fn output_dir() -> PathBuf {
    workspace::target_dir().join("real")
}

fn with_arangod<'a>(command: Cmd<'a>, options: &Options) -> Cmd<'a> {
    match &options.arangod {
        Some(arangod) => command.arg("--arangod").arg(arangod),
        None => command,
    }
}

fn tour(sh: &Shell, program: &Path, options: &Options) -> Result<()> {
    let command = with_arangod(cmd!(sh, "{program} run --processes=3,3,1"), options);
    Ok(command.arg("scripts/tour.rhai").run()?)
}

fn test(sh: &Shell, program: &Path, paths: &[&str], options: &Options) -> Result<()> {
    let output = output_dir();
    let filter = options.filter.as_ref().map(|word| format!("--filter={word}"));
    // The tests mostly wait, but each file has a cluster that takes over a gigabyte.
    let command = cmd!(sh, "{program} test {paths...} {filter...} --backend processes --jobs 2");
    Ok(with_arangod(command.arg("--output-directory").arg(output), options).run()?)
}

fn exchanges(sh: &Shell, program: &Path, options: &Options) -> Result<()> {
    let recordings = Path::new("tests/recordings/exchanges");
    let filter = options.filter.as_ref().map(|word| format!("--filter={word}"));
    let mut command = cmd!(sh, "{program} run {recordings}/play.rhai -- {filter...}");
    if let Some(folder) = &options.record {
        command = command.arg("--record").arg(folder.as_deref().unwrap_or(recordings));
    }
    Ok(with_arangod(command, options).run()?)
}

fn shell(sh: &Shell, program: &Path, options: &Options) -> Result<()> {
    let mut command = cmd!(sh, "python3 tests/recordings/arangosh/compare.py {program}");
    if let Some(arangosh) = &options.arangosh {
        command = command.args(["--record", "--real"]).arg(arangosh);
    }
    Ok(command.run()?)
}

/// Runs a file from `xtask/real` that checks the live cluster, then checks its dumps like the committed recordings.
fn play(sh: &Shell, program: &Path, name: &str, options: &Options) -> Result<()> {
    let dumps = output_dir().join(name);
    sh.remove_path(&dumps)?;
    sh.create_dir(&dumps)?;
    let _program = sh.push_env("AGENCYSH_PROGRAM", program);
    let _recordings = sh.push_env("AGENCYSH_TEST_DUMPS", &dumps);

    let played = test(sh, program, &[&format!("xtask/real/{name}_test.rhai")], options);
    // Record before checking, since a misdiagnosed state makes the most useful recording.
    if let Some(folder) = &options.record {
        let folder = folder.as_deref().unwrap_or(Path::new("tests/recordings/dumps"));
        workspace::copy_contents(sh, &dumps, folder)?;
    }
    played?;

    // A filter may have selected only tests that take no dump.
    let is_dump = |file: &PathBuf| file.extension().is_some_and(|extension| extension == "zip");
    if !sh.read_dir(&dumps)?.iter().any(is_dump) {
        return Ok(());
    }
    Ok(cmd!(sh, "cargo test --locked --test cli recordings").run()?)
}
