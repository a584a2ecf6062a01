//! Options of `test`.

use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use clap::Args;

use super::last_failed;
use super::report::ReportOption;
use crate::cli::CommandResult;
use crate::cli::options::{GlobalOptions, parse_seconds};
use crate::cluster::BackendKind;
use crate::host::testing::{
    FileTags, Glob, IdleClusters, LaunchOverrides, Selection, TestSettings, TestShard, TestTarget,
    validate_isolation_check,
};

const SELECTION: &str = "Selection";
const REPORTS: &str = "Reports";

/// Options whose value may be the same as one of the paths with tests.
const VALUE_IS_PATH: [&str; 4] =
    ["--module-path", "--output-directory", "--legacy-reports", "--temp-dir"];

#[derive(Debug, Args)]
pub(in crate::cli) struct TestArgs {
    /// Test scripts, and folders with files `*_test.rhai` or suites of jsunity in them [default: the working directory]
    pub(super) paths: Vec<PathBuf>,
    /// Run the servers of each file in simulated time, in this process or as processes [default: as configured in the file, or simulated]
    #[arg(long, value_enum, value_name = "BACKEND")]
    backend: Option<BackendChoice>,
    /// Only tests that match this pattern, FILE::TEST or TEST, with * as wildcard; repeatable
    #[arg(long, value_name = "GLOB", help_heading = SELECTION)]
    filter: Vec<String>,
    /// Only tests that failed in their last run
    #[arg(long, help_heading = SELECTION)]
    pub(super) failed: bool,
    /// Only the N-th of M parts of the files
    #[arg(long, value_name = "N/M", value_parser = TestShard::parse, conflicts_with = "buckets")]
    #[arg(help_heading = SELECTION)]
    shard: Option<TestShard>,
    /// Only every R-th file, beginning with index S, like `testBuckets` in arangosh
    #[arg(long, value_name = "R/S", value_parser = TestShard::parse_buckets, alias = "testBuckets")]
    #[arg(help_heading = SELECTION)]
    buckets: Option<TestShard>,
    /// Skip files with this tag in their names, as in failover-slow_test.rhai; repeatable
    #[arg(long, value_name = "TAG", help_heading = SELECTION)]
    skip: Vec<String>,
    /// Only files with this tag in their names; needed for `nightly`; repeatable
    #[arg(long, value_name = "TAG", help_heading = SELECTION)]
    only: Vec<String>,
    /// Run files again after each change of them or of modules that they import, and new files, until Ctrl-C
    #[arg(long, conflicts_with_all = ["shard", "buckets"])]
    pub(super) watch: bool,
    /// Number of files to run in parallel [default: number of cores]
    #[arg(long, value_name = "N")]
    jobs: Option<NonZeroUsize>,
    /// Timeout of a test [default: 900]
    #[arg(long, value_name = "SECONDS", allow_negative_numbers = true)]
    #[arg(value_parser = parse_seconds)]
    test_timeout: Option<Duration>,
    /// Number of retries of a failed test; if one passes, the test is reported as flaky
    #[arg(long, value_name = "N", default_value_t = 0)]
    retries: u32,
    /// Run each file N times
    #[arg(long, value_name = "N", default_value_t = 1)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..))]
    repeat: u32,
    /// Run each file on a simulated cluster with N seeds from --seed on, and report the first with which it fails
    #[arg(long, value_name = "N", default_value_t = 1)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..))]
    seeds: u32,
    /// Write begin and end of each test to the agency, below Testing
    #[arg(long)]
    marks: bool,
    /// Also fail files that leave something behind in their own cluster
    #[arg(long)]
    strict: bool,
    /// Skip this check of what tests leave behind: see docs/testing.md; repeatable
    #[arg(long, value_name = "NAME", value_parser = parse_check)]
    skip_check: Vec<String>,
    /// Do not dump the agency when a test fails
    #[arg(long)]
    no_dump: bool,
    /// Folder for dumps and the list of failed tests
    #[arg(long, value_name = "DIR", default_value = "out", env = "AGENCYSH_OUTPUT_DIRECTORY")]
    pub(super) output_directory: PathBuf,
    /// Show the output of passed tests, too
    #[arg(long, help_heading = REPORTS)]
    pub(super) show_output: bool,
    /// Machine-readable report: junit, tap, jsonl or github, to stdout or FILE; repeatable
    #[arg(long, value_name = "FORMAT[=FILE]", help_heading = REPORTS)]
    pub(super) report: Vec<ReportOption>,
    /// Write the report files of arangosh's test framework into this folder
    #[arg(long, value_name = "DIR", help_heading = REPORTS)]
    pub(super) legacy_reports: Option<PathBuf>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(super) enum BackendChoice {
    /// In this process, in virtual time
    Simulated,
    /// In this process
    Embedded,
    /// As child processes
    Processes,
}

fn parse_check(name: &str) -> Result<String, String> {
    validate_isolation_check(name).map(|()| name.to_owned())
}

impl TestArgs {
    /// The servers for the tests: existing ones, or new ones for each file.
    pub(super) fn servers(&self, options: &GlobalOptions) -> CommandResult<TestTarget> {
        let connection = &options.connection;
        if !connection.is_explicit() {
            // tests write and remove keys, so only the command line selects running servers
            if connection.has_arangosh_options && self.backend.is_none() {
                let remedy = "--server.endpoint URL, or --embedded for servers of their own";
                return Err(format!("with options of arangosh, tests need {remedy}"));
            }
            if let Some(assignment) = connection.target_variable() {
                let remedy = "--endpoint or --topology runs them on running servers";
                crate::cli::output::eprintln(&format!("note: tests ignore {assignment}; {remedy}"));
            }
        } else if let Some(target) = connection.existing_target()? {
            return match self.backend {
                None => Ok(TestTarget::Existing(target)),
                Some(_) => Err("--backend cannot be used with an existing target".to_owned()),
            };
        }

        let arangod = connection.arangod.clone();
        let backend = match self.backend {
            Some(BackendChoice::Simulated) => Some(BackendKind::Simulated),
            Some(BackendChoice::Embedded) => Some(BackendKind::Embedded),
            Some(BackendChoice::Processes) => Some(BackendKind::Processes),
            None => connection.backend(),
        };
        if arangod.is_some() && backend.is_some_and(BackendKind::is_in_process) {
            return Err("--arangod needs --backend processes".to_owned());
        }
        let backend = backend.or(arangod.is_some().then_some(BackendKind::Processes));
        let idle_clusters = self.watch.then(IdleClusters::default);
        let overrides = LaunchOverrides { backend, arangod, idle_clusters, program: None };
        Ok(TestTarget::Launched(overrides))
    }

    /// The command line without that which selects files and seeds; a file and its seed complete it.
    pub(super) fn command_to_repeat(&self) -> Vec<String> {
        const WITH_VALUE: [&str; 6] =
            ["--seed", "--seeds", "--repeat", "--shard", "--buckets", "--testBuckets"];

        let mut words = vec!["agencysh".to_owned()];
        let mut arguments =
            std::env::args_os().skip(1).map(|argument| argument.to_string_lossy().into_owned());
        while let Some(argument) = arguments.next() {
            let option = argument.split('=').next().unwrap_or_default();
            let is_path = self.paths.iter().any(|path| path.as_os_str() == argument.as_str());
            // a folder may have the name of the command, or be the value of an option, too
            let is_value = words.last().is_some_and(|last| VALUE_IS_PATH.contains(&last.as_str()));
            let is_path = is_path && !is_value && words.iter().any(|word| word == "test");

            if WITH_VALUE.contains(&option) || option == "--filter" && self.failed {
                if option == argument {
                    arguments.next();
                }
            } else if !matches!(option, "--watch" | "--failed") && !is_path {
                words.push(argument);
            }
        }
        words
    }

    /// The tests to run.
    pub(super) fn selection(&self) -> CommandResult<Selection> {
        let filters = self.filter.iter().map(|filter| Glob::parse(filter)).collect();
        let only = self.failed.then(|| last_failed::read(&self.output_directory)).transpose();
        let only = only.map_err(|problem| format!("--failed: {problem}"))?;
        let tags = |tags: &[String]| -> Vec<String> {
            tags.iter().map(|tag| tag.trim_start_matches('-').to_owned()).collect()
        };
        let file_tags = FileTags { skipped: tags(&self.skip), only: tags(&self.only) };
        let named = self.paths.iter().filter(|path| path.is_file()).cloned().collect();
        Ok(Selection { filters, only, shard: self.shard.or(self.buckets), file_tags, named })
    }

    pub(super) fn settings(&self, options: &GlobalOptions) -> TestSettings {
        let defaults = TestSettings::default();
        TestSettings {
            jobs: self.jobs.map_or(defaults.jobs, NonZeroUsize::get),
            timeout: self.test_timeout.unwrap_or(defaults.timeout),
            // a time that cannot be represented is never reached
            ends_at: options.deadline.and_then(|limit| Instant::now().checked_add(limit)),
            retries: self.retries,
            rounds: self.repeat,
            seeds: self.seeds,
            marks: self.marks,
            strict: self.strict,
            skipped_checks: self.skip_check.clone(),
            dumps: (!self.no_dump).then(|| self.output_directory.clone()),
        }
    }
}
