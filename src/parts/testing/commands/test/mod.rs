//! `test`: runs test scripts and reports the results.
//!
//! * `options`, `paths`: the command line
//! * `text`, `progress`, `repeat`, `list`: readable output; `report`, `jsonl`: where the machine-readable reports go
//! * `write_limit`: ends writes that block
//! * `last_failed`: the tests for `--failed`; `keep`: the clusters for `--keep`

mod jsonl;
mod keep;
mod last_failed;
mod list;
mod options;
mod paths;
mod progress;
mod repeat;
mod report;
mod text;
mod write_limit;

use std::path::{Path, PathBuf};

use agencysh_natives::{NativeContext, with_causes};

use crate::console::args::secrets;
use crate::console::watch::FileWatch;
use crate::console::{CommandResult, ExitCode, GlobalOptions, UsageError, interrupt, output};
use crate::host::HostBuilder;
use crate::host::target_choice::Servers;
use crate::parts::testing::project::ProjectSettings;
use crate::parts::testing::{FileResult, Observer, Selection, StopReason, TestEvent, TestRun, TestRunner, TestTarget};
use jsonl::JsonLines;
use paths::TestPaths;
use repeat::RepeatCommand;
use report::{ReportError, ReportFormat};
use text::TextReport;

pub(crate) use options::TestArgs;

/// Reports that are written while the tests run.
struct LiveReports {
    text: TextReport,
    jsonl: Vec<JsonLines>,
}

impl Observer for LiveReports {
    fn on_event(&self, event: TestEvent<'_>) {
        self.text.on_event(event);
        for report in &self.jsonl {
            report.on_event(event);
        }
    }
}

/// Runs the selected tests. With `--watch`, runs the affected files again after each change, until Ctrl-C.
pub(crate) fn run(options: &GlobalOptions, args: &TestArgs) -> CommandResult {
    if let Some(folder) = &args.legacy_reports
        && !args.list
    {
        report::remove_legacy_verdict(folder);
    }

    let paths = TestPaths::parse(&args.paths, options.builder()?.notes(output::note))?;
    let found = paths.find()?;
    for note in &found.notes {
        output::note(note);
    }
    let mut files = found.files;
    let failed = args.last_failed()?;
    let servers = args.servers(options)?;
    if !args.watch {
        let selection = args.selection(&paths, &files, failed.as_ref(), options);
        return run_files(options, args, &paths, options.builder()?, servers, &files, &selection);
    }

    let watch = FileWatch::new(&files);
    loop {
        let imports = watch.clone();
        let builder = options
            .builder()?
            .on_import(move |importer, file| imports.add_import(importer, file));
        for file in &files {
            watch.add_project_files(file, ProjectSettings::possible_files(file));
        }

        let selection = args.selection(&paths, &files, failed.as_ref(), options);
        run_files(options, args, &paths, builder, servers.clone(), &files, &selection)?;

        // The directory may have been removed.
        match watch.wait(|| paths.find().unwrap_or_default().files) {
            Some(changed) => files = changed,
            None => return Ok(ExitCode::INTERRUPTED),
        }
    }
}

/// Runs test files and writes the reports.
fn run_files(
    options: &GlobalOptions,
    args: &TestArgs,
    paths: &TestPaths,
    builder: HostBuilder,
    servers: TestTarget,
    files: &[PathBuf],
    selection: &Selection,
) -> CommandResult {
    let restrictions = &builder.restrictions();
    let settings = args.settings(options);
    let ends_at = settings.ends_at;
    interrupt::set_deadline(options.deadline);
    let mut runner = TestRunner::new(builder.notes(output::note), servers, settings);
    runner.read_projects(files)?;
    if let Some(size) = options.connection.cluster_size() {
        let counts = [
            ("agents", size.agents),
            ("dbservers", size.dbservers),
            ("coordinators", size.coordinators),
        ];
        runner
            .cluster_size
            .extend(counts.map(|(role, count)| (role.to_owned(), count.into())));
    }

    cancel_on_ctrl_c(&runner);

    if args.list {
        let listed = runner.list(files, selection);
        let missing = missing_tests(args, paths, &runner, files, &listed);
        return Ok(print_list(options, &listed, &missing));
    }

    // A checkout could contain a link `out` that leads anywhere.
    if args.output_directory == Path::new("out") && args.output_directory.is_symlink() {
        output::eprintln(
            "error: 'out' is a symbolic link; name the directory that it leads to with --output-directory",
        );
        return Ok(ExitCode::FAILED);
    }

    let reports = begin_reports(options, args, paths, restrictions)?;
    let run = reports.text.with_progress(|| runner.run(files, selection, &reports));

    let missing = match run.stopped {
        None => missing_tests(args, paths, &runner, files, &run.files),
        // A run that was stopped early may not have reached a named test, so its absence proves nothing.
        Some(_) => Vec::new(),
    };
    let code = exit_code(options, &run, &missing);
    let has_all_reports = finish_reports(args, reports, &run, code == ExitCode::OK, restrictions);
    print_errors(options, &missing);

    keep::wait(&run, ends_at);
    if code == ExitCode::OK && !has_all_reports {
        return Ok(interrupt::pending_exit().unwrap_or(ExitCode::FAILED));
    }
    Ok(code)
}

/// Prints the result of `--list`, and an error for each named test that does not exist.
fn print_list(options: &GlobalOptions, listed: &[FileResult], missing: &[String]) -> ExitCode {
    if interrupt::is_pressed() {
        return ExitCode::INTERRUPTED;
    }
    print_errors(options, missing);
    match list::print(options, listed) {
        ExitCode::OK if !missing.is_empty() => ExitCode::NO_TESTS,
        code => code,
    }
}

/// Makes the first Ctrl-C cancel the tests, and the second one abort their cleanups.
fn cancel_on_ctrl_c(runner: &TestRunner) {
    let on_first_signal = runner.cancel.clone();
    let on_second_signal = runner.cancel.clone();
    interrupt::on_ctrl_c_with_cleanups(
        move || on_first_signal.cancel(),
        move || on_second_signal.abort_cleanups(),
    );

    // With --watch, Ctrl-C may have come between two runs.
    if interrupt::is_pressed() {
        runner.cancel.cancel();
    }
}

/// Creates the reports that are written before and during the run.
fn begin_reports(
    options: &GlobalOptions,
    args: &TestArgs,
    paths: &TestPaths,
    restrictions: &NativeContext,
) -> CommandResult<LiveReports> {
    for report in &args.report {
        report.check().map_err(|error| UsageError::option("--report", error))?;
    }

    let argv = secrets::masked_arguments(&options.tokens);
    if let Some(folder) = &args.legacy_reports {
        report::write_initial_legacy(folder, &argv.join(" "), restrictions)
            .map_err(|error| UsageError::option("--legacy-reports", format!("'{}': {error}", folder.display())))?;
    }

    let jsonl = args.report.iter().filter(|report| report.format == ReportFormat::Jsonl);
    let jsonl: Result<Vec<JsonLines>, _> = jsonl.map(|report| JsonLines::open(report, restrictions)).collect();
    let jsonl = jsonl.map_err(|problem| UsageError::option("--report", problem))?;

    // A report on stdout must not be mixed with readable text.
    let to_stderr = args.report.iter().any(|report| report.file.is_none());
    let target = options.connection.configured_target();
    let repeat = RepeatCommand::new([target, argv].concat(), args, args.failed || paths.names_tests());
    let text = TextReport::new(options, args, repeat, to_stderr);
    Ok(LiveReports { text, jsonl })
}

/// Writes the reports and the list for `--failed`, then prints the summary and any errors from writing. Returns whether
/// all reports were written. A list that cannot be saved only causes a warning.
fn finish_reports(
    args: &TestArgs,
    reports: LiveReports,
    run: &TestRun,
    success: bool,
    restrictions: &NativeContext,
) -> bool {
    let problems = write_reports(args, reports.jsonl, run, success, restrictions);
    let updated = last_failed::update(&args.output_directory, run, restrictions);

    reports.text.summary(run);
    for problem in &problems {
        output::eprintln(&format!("error: cannot write a report: {}", with_causes(problem)));
    }
    if let Err(error) = updated {
        let message = "cannot save the list of failed tests for --failed";
        output::eprintln(&format!("warning: {message}: {error}"));
    }
    problems.is_empty()
}

/// Writes the reports of a finished run, and returns an error for each that fails.
fn write_reports(
    args: &TestArgs,
    jsonl: Vec<JsonLines>,
    run: &TestRun,
    success: bool,
    restrictions: &NativeContext,
) -> Vec<ReportError> {
    let written = args.report.iter().map(|report| report.write(run, restrictions));
    let mut problems: Vec<ReportError> = written.filter_map(Result::err).collect();

    // A missing report fails the run, so reports that state the overall result are written last.
    for report in jsonl {
        problems.extend(report.end(run, success && problems.is_empty()).err());
    }
    if let Some(folder) = &args.legacy_reports {
        problems.extend(report::write_legacy(
            folder,
            run,
            success && problems.is_empty(),
            restrictions,
        ));
    }
    problems
}

/// A message for each `FILE::TEST` that does not exist.
///
/// There are none with options such as `--filter`, which may keep an existing test out of the results.
fn missing_tests(
    args: &TestArgs,
    paths: &TestPaths,
    runner: &TestRunner,
    files: &[PathBuf],
    results: &[FileResult],
) -> Vec<String> {
    if args.has_selecting_options() {
        return Vec::new();
    }
    paths.missing_tests(runner, files, results)
}

fn print_errors(options: &GlobalOptions, messages: &[String]) {
    for message in messages {
        options.reporter().message(message, None);
    }
}

/// The exit code of a run that failed only because running servers were unreachable or rejected the credentials.
fn connection_exit_code(options: &GlobalOptions, run: &TestRun) -> Option<ExitCode> {
    // If the test started its own servers, a lost connection is an ordinary test failure.
    if !matches!(
        options.connection.named_servers(),
        Servers::Endpoints(_) | Servers::Topology(_)
    ) {
        return None;
    }

    let mut codes = Vec::new();
    for file in &run.files {
        let of_tests = file.tests.iter().filter_map(|test| test.failures.first());
        for failure in file.failures.first().into_iter().chain(of_tests) {
            codes.push(ExitCode::of_connection_error(&failure.error)?);
        }
    }
    codes.first().copied()
}

/// The exit code for a finished run. `missing` has a message for each named test that does not exist.
fn exit_code(options: &GlobalOptions, run: &TestRun, missing: &[String]) -> ExitCode {
    match code_of_results(run) {
        ExitCode::FAILED => connection_exit_code(options, run).unwrap_or(ExitCode::FAILED),
        ExitCode::OK if !missing.is_empty() => ExitCode::NO_TESTS,
        code => code,
    }
}

fn code_of_results(run: &TestRun) -> ExitCode {
    match run.stopped {
        Some(StopReason::Interrupted) => ExitCode::INTERRUPTED,
        Some(StopReason::Deadline) => ExitCode::DEADLINE,
        Some(StopReason::FailFast) => ExitCode::FAILED,
        None if run.failures() > 0 => ExitCode::FAILED,
        None if run.succeeded() => ExitCode::OK,
        None if run.unsupported() > 0 => ExitCode::UNSUPPORTED,
        None => ExitCode::NO_TESTS,
    }
}
