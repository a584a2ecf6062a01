//! `test`: runs test scripts and reports the results.
//!
//! * `options`: the command line
//! * `text`: readable output; `report`, `junit`, `tap`, `jsonl`, `github`: machine-readable reports
//! * `legacy`: report files of arangosh's test framework
//! * `last_failed`: the tests for `--failed`

mod github;
mod jsonl;
mod junit;
mod last_failed;
mod legacy;
mod options;
mod report;
mod tap;
mod text;

use std::path::{Path, PathBuf};

use super::project::Project;
use super::watch::FileWatch;
use super::{CommandResult, ExitCode, GlobalOptions, interrupt, output};
use crate::host::HostBuilder;
use crate::host::testing::{
    Event, FileSettings, Observer, Selection, StopReason, TestRun, TestRunner, TestTarget,
    find_files,
};
use crate::natives::with_causes;
use jsonl::JsonLines;
use report::ReportFormat;
use text::TextReport;

pub(super) use options::TestArgs;

/// Reports that are written while the tests run.
struct LiveReports {
    text: TextReport,
    jsonl: Vec<JsonLines>,
}

impl Observer for LiveReports {
    fn on_event(&self, event: Event<'_>) {
        self.text.on_event(event);
        self.jsonl.iter().for_each(|report| report.on_event(event));
    }
}

pub(super) fn run(options: &GlobalOptions, args: &TestArgs) -> CommandResult {
    let paths = if args.paths.is_empty() { vec![PathBuf::from(".")] } else { args.paths.clone() };
    let mut files = find_files(&paths).map_err(|error| format!("PATH: {}", with_causes(&error)))?;
    let selection = args.selection()?;
    let servers = args.servers(options)?;
    if !args.watch {
        return run_files(options, args, options.builder()?, servers, &files, &selection);
    }
    let watch = FileWatch::new(&files);
    loop {
        let imports = watch.clone();
        let builder =
            options.builder()?.on_import(move |importer, file| imports.add_import(importer, file));
        files.iter().for_each(|file| watch.add_project_files(file));
        run_files(options, args, builder, servers.clone(), &files, &selection)?;
        // the folder may have been removed
        match watch.wait(|| find_files(&paths).unwrap_or_default()) {
            Some(changed) => files = changed,
            None => return Ok(ExitCode::INTERRUPTED),
        }
    }
}

/// Runs test files and writes the reports.
fn run_files(
    options: &GlobalOptions,
    args: &TestArgs,
    builder: HostBuilder,
    servers: TestTarget,
    files: &[PathBuf],
    selection: &Selection,
) -> CommandResult {
    let restrictions = &builder.restrictions();
    let mut runner = TestRunner::new(builder.clone(), servers, args.settings(options));
    for file in files {
        runner.configure_file(file.clone(), file_settings(options, &builder, file)?);
    }

    if let Some(folder) = &args.legacy_reports {
        let argv: Vec<String> = std::env::args().skip(1).collect();
        legacy::write_initial(folder, &argv.join(" "), restrictions)
            .map_err(|error| format!("--legacy-reports: '{}': {error}", folder.display()))?;
    }
    let jsonl = args.report.iter().filter(|report| report.format == ReportFormat::Jsonl);
    let jsonl: Result<Vec<JsonLines>, String> =
        jsonl.map(|report| JsonLines::open(report, restrictions)).collect();
    let jsonl = jsonl.map_err(|problem| format!("--report: {problem}"))?;
    // a report on stdout must not be mixed with readable text
    let to_stderr = args.report.iter().any(|report| report.file.is_none());
    let text = TextReport::new(options, args, to_stderr);
    let reports = LiveReports { text, jsonl };
    let cancel = runner.cancel_handle();
    let handler = cancel.clone();
    interrupt::on_first_ctrl_c(move || handler.cancel());
    if interrupt::is_pressed() {
        cancel.cancel();
    }
    let run = runner.run(files, selection, &reports);
    reports.jsonl.iter().for_each(|report| report.end(&run));
    let mut problems: Vec<String> =
        args.report.iter().filter_map(|report| report.write(&run, restrictions).err()).collect();
    let legacy = args
        .legacy_reports
        .iter()
        .filter_map(|folder| legacy::write(folder, &run, restrictions).err());
    problems.extend(legacy.map(|error| error.to_string()));
    let updated = last_failed::update(&args.output_directory, &run, restrictions);
    reports.text.summary(&run);
    for problem in &problems {
        output::eprintln(&format!("error: cannot write a report: {problem}"));
    }
    if let Err(error) = updated {
        let message = "cannot save the list of failed tests for --failed";
        output::eprintln(&format!("warning: {message}: {error}"));
    }
    Ok(match exit_code(&run) {
        ExitCode::OK if !problems.is_empty() => ExitCode::FAILED,
        code => code,
    })
}

/// The settings of a file's project, below those of the command line.
fn file_settings(
    options: &GlobalOptions,
    builder: &HostBuilder,
    file: &Path,
) -> CommandResult<FileSettings> {
    let Project { modules, mut cluster } = Project::of(file, builder)?;

    if let Some(size) = options.connection.cluster_size() {
        let counts = [
            ("agents", size.agents),
            ("dbservers", size.dbservers),
            ("coordinators", size.coordinators),
        ];
        cluster
            .get_or_insert_default()
            .extend(counts.map(|(role, count)| (role.to_owned(), count.into())));
    }
    Ok(FileSettings { builder: modules.apply(builder.clone()), cluster })
}

fn exit_code(run: &TestRun) -> ExitCode {
    match run.stopped {
        Some(StopReason::Interrupted) => ExitCode::INTERRUPTED,
        Some(StopReason::Deadline) => ExitCode::DEADLINE,
        None if !run.succeeded() => ExitCode::FAILED,
        None if run.tests() == 0 => ExitCode::NO_TESTS,
        None => ExitCode::OK,
    }
}
