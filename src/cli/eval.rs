//! `eval`: runs code against servers or a dump, and prints its value.

use std::path::Path;

use agencysh_client::AgencyClient;
use agencysh_natives::{open_source, source_error};

use crate::console::args::options;
use crate::console::args::source::SourceOptions;
use crate::console::run::{after_run, print_result};
use crate::console::{CommandResult, ExitCode, GlobalOptions, interrupt, output};
use crate::host::{Host, HostError, RunResult, Script, ScriptOutcome, Target};

/// Runs code and prints its value, which determines the exit code.
pub(crate) fn eval(
    options: &GlobalOptions,
    source: &SourceOptions,
    code: &str,
    arguments: &[String],
    of_outcome: impl Fn(&ScriptOutcome) -> ExitCode,
) -> CommandResult {
    let script = Script::text("<eval>", code).arguments(arguments);
    let result = match source {
        SourceOptions { dump: None, at: None } => run_code(options, script)?,
        _ => run_code_on_dump(options, source, script)?,
    };
    Ok(print_result(options, &result, of_outcome))
}

fn run_code(options: &GlobalOptions, script: Script) -> CommandResult<RunResult> {
    let host = options.script_host()?;
    let result = interrupt::run_script(options, &host, || host.run(script));
    Ok(after_run(options, &host, result))
}

/// Runs code whose `agency` reads the tree of a dump.
fn run_code_on_dump(options: &GlobalOptions, source: &SourceOptions, script: Script) -> CommandResult<RunResult> {
    let host = options::build(options.target_builder()?.target(Target::None))?;
    Ok(interrupt::run_script(options, &host, || {
        options.exclude_dumps(&host);
        use_dump_as_agency(&host, source)?;
        host.run(script)
    }))
}

/// Replaces the agency of a host with the snapshot that `source` selects, and prints a note for each of its gaps.
fn use_dump_as_agency(host: &Host, source: &SourceOptions) -> Result<(), HostError> {
    let dump = source.dump.as_deref().map(Path::to_string_lossy);
    host.run_native(|run| {
        let snapshot = open_source(run, dump.as_deref(), source.at)?
            .checked_snapshot()
            .map_err(source_error)?;
        for gap in &snapshot.gaps {
            output::note(&gap.to_string());
        }

        let client = AgencyClient::of_snapshot(snapshot, run.control.clone())?;
        run.target.agency.replace(client);
        Ok(())
    })
}
