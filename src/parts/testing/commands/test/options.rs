//! Options of `test`.
//!
//! `TestArgs` turns them into the three inputs of the runner: the servers, the selection of tests, and the settings.

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use agencysh_cluster::{BackendKind, ServerOption};
use clap::Args;
use clap::builder::{PossibleValuesParser, TypedValueParser};

use super::last_failed::{self, LastFailed};
use super::paths::TestPaths;
use super::report::ReportOption;
use crate::console::args::options::GlobalOptions;
use crate::console::args::seconds::parse_seconds;
use crate::console::{CommandResult, UsageError};
use crate::host::target_choice::{Servers, TargetSetting};
use crate::parts::testing::{
    CheckNameError, FileTags, Glob, IdleClusters, LaunchOverrides, Selection, TestSettings, TestShard, TestTarget,
    validate_isolation_check,
};

const SELECTION: &str = "Selection";
const REPORTS: &str = "Reports";

#[derive(Debug, Args)]
pub(crate) struct TestArgs {
    /// Files, directories, and single tests as FILE::TEST [default: the working directory]
    pub(super) paths: Vec<PathBuf>,
    /// Where the servers run: simulated, embedded or processes [default: as in the file, or simulated]
    #[arg(long, value_name = "BACKEND", value_parser = backend_parser(), hide_possible_values = true)]
    backend: Option<BackendKind>,
    /// Start the --arangod binary as a single server
    #[arg(long)]
    single: bool,
    /// arangod option for all server processes; repeatable
    #[arg(long, value_name = "NAME=VALUE")]
    server_option: Vec<ServerOption>,
    /// Only tests with this word in their name, or that match a pattern with *
    #[arg(long, value_name = "WORD", help_heading = SELECTION)]
    filter: Vec<String>,
    /// List the selected tests without running them
    #[arg(long, help_heading = SELECTION)]
    #[arg(conflicts_with_all = ["watch", "keep", "report", "legacy_reports"])]
    pub(crate) list: bool,
    /// Only tests that failed in their last run
    #[arg(long, help_heading = SELECTION)]
    pub(super) failed: bool,
    /// Split the files into M parts, and run only the N-th
    #[arg(long, value_name = "N/M", value_parser = TestShard::parse, help_heading = SELECTION)]
    shard: Option<TestShard>,
    /// Skip files with this tag in their names, as in failover-slow_test.rhai
    #[arg(long, value_name = "TAG", help_heading = SELECTION)]
    skip: Vec<String>,
    /// Only files with this tag in their names; `nightly` files need this to run
    #[arg(long, value_name = "TAG", help_heading = SELECTION)]
    only: Vec<String>,
    /// Run files again when they or their modules change, until Ctrl-C
    #[arg(long, conflicts_with = "shard")]
    pub(super) watch: bool,
    /// Stop at the first failure
    #[arg(long)]
    fail_fast: bool,
    /// Open the REPL at a failure, before tear_down
    #[arg(long, conflicts_with_all = ["watch", "list"])]
    pub(crate) debug: bool,
    /// Leave the cluster of a failed file running until Ctrl-C, and print how to connect; uses
    /// real time instead of simulated time
    #[arg(long, conflicts_with = "watch")]
    keep: bool,
    /// Number of files to run in parallel [default: number of cores]
    #[arg(long, value_name = "N")]
    jobs: Option<NonZeroUsize>,
    /// Timeout of a test [default: 900]
    #[arg(long, value_name = "SECONDS", allow_negative_numbers = true)]
    #[arg(value_parser = parse_seconds)]
    test_timeout: Option<Duration>,
    /// Retry failed tests N times; a pass counts as flaky
    #[arg(long, value_name = "N", default_value_t = 0)]
    retries: u32,
    /// Run each file with N seeds, starting at --seed
    #[arg(long, value_name = "N", default_value_t = 1)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..))]
    pub(super) seeds: u32,
    /// Record each test's start and end in the agency, below Testing
    #[arg(long)]
    marks: bool,
    /// Also fail files that leave something behind in their own cluster
    #[arg(long)]
    strict: bool,
    /// Succeed even if tests need features the emulator lacks
    #[arg(long)]
    allow_unsupported: bool,
    /// Skip this check for leftovers of tests; see docs/guides/testing.md
    #[arg(long, value_name = "NAME", value_parser = parse_check)]
    skip_check: Vec<String>,
    /// Do not dump the agency when a test fails
    #[arg(long)]
    no_dump: bool,
    /// Directory for dumps, long output and the list of failed tests
    #[arg(long, value_name = "DIR", default_value = "out", env = "AGENCYSH_OUTPUT_DIRECTORY")]
    pub(super) output_directory: PathBuf,
    /// Show the output of passed tests, too
    #[arg(long, help_heading = REPORTS)]
    pub(super) show_output: bool,
    /// Report as junit, jsonl or github, to FILE or stdout (also `-`)
    #[arg(long, value_name = "FORMAT[=FILE]", help_heading = REPORTS)]
    pub(super) report: Vec<ReportOption>,
    /// Write reports like arangosh's test framework to this directory
    #[arg(long, value_name = "DIR", help_heading = REPORTS)]
    pub(super) legacy_reports: Option<PathBuf>,
}

impl TestArgs {
    /// The servers for the tests: existing ones, or new ones for each file.
    pub(super) fn servers(&self, options: &GlobalOptions) -> CommandResult<TestTarget> {
        let connection = &options.connection;
        if self.single && connection.arangod.is_none() {
            return Err(UsageError::Needs("--single", "--arangod"));
        }
        if self.single && connection.cluster_size().is_some() {
            return Err(UsageError::Conflict("--single", "numbers of servers"));
        }

        let choice = connection.choice()?;
        let backend = match &choice.servers {
            Servers::Started(backend) => *backend,
            Servers::Missing(message) => return Err(UsageError::Other(message.clone())),
            _ => return Ok(TestTarget::Existing(connection.target()?.opened())),
        };
        if connection.cluster_size().is_some() {
            // This rejects impossible numbers now, instead of skipping each file.
            connection.target()?;
        }

        if let Some(assignment) = connection.ignored_variable() {
            let remedy = "--endpoint or --topology runs them on running servers";
            crate::console::output::eprintln(&format!("note: tests ignore {assignment}; {remedy}"));
        }
        Ok(TestTarget::Launched(LaunchOverrides {
            // A file may choose another backend than the default.
            backend: choice.setting.as_ref().map(|_| backend),
            arangod: connection.arangod.clone(),
            single: self.single,
            server_options: self.server_option.clone(),
            idle_clusters: if self.watch {
                Some(IdleClusters::default())
            } else {
                None
            },
            program: None,
        }))
    }

    /// The settings that name servers, and that only this command has.
    pub(crate) fn target_settings(&self) -> Vec<TargetSetting> {
        let mut own = Vec::new();
        if !self.server_option.is_empty() {
            own.push(TargetSetting::argument(
                "--server-option",
                Servers::Started(BackendKind::Processes),
            ));
        }
        if let Some(backend) = self.backend {
            own.push(TargetSetting::argument(
                &format!("--backend {backend}"),
                Servers::Started(backend),
            ));
        }
        own
    }

    /// The tests and files for `--failed`; `None` without that option.
    pub(super) fn last_failed(&self) -> CommandResult<Option<LastFailed>> {
        if !self.failed {
            return Ok(None);
        }
        last_failed::read(&self.output_directory).map(Some)
    }

    /// Returns whether options may exclude a test that the arguments name.
    pub(super) fn has_selecting_options(&self) -> bool {
        self.failed || !self.filter.is_empty() || self.shard.is_some()
    }

    /// The tests to run in `files`; `failed` is [`Self::last_failed`].
    pub(super) fn selection(
        &self,
        paths: &TestPaths,
        files: &[PathBuf],
        failed: Option<&LastFailed>,
        options: &GlobalOptions,
    ) -> Selection {
        // `--failed` repeats the seeds that have failed, unless the command line chooses others.
        let has_own_seeds = options.connection.seed.is_some() || self.seeds > 1;
        let seeds = match failed {
            Some(failed) if !has_own_seeds => last_failed::seeds(failed, files),
            _ => BTreeMap::new(),
        };
        let failed: Option<BTreeSet<String>> = failed.map(|failed| failed.keys().cloned().collect());

        let filters = self.filter.iter().map(|filter| Glob::parse(filter)).collect();
        let only = match (paths.only(files), failed) {
            (Some(named), Some(failed)) => Some(common_tests(&named, &failed)),
            (named, failed) => named.or(failed),
        };

        let file_tags = FileTags {
            skipped: without_dashes(&self.skip),
            only: without_dashes(&self.only),
        };
        let named = paths.named_files();
        Selection {
            filters,
            only,
            custom: None,
            shard: self.shard,
            file_tags,
            named,
            seeds,
        }
    }

    pub(super) fn settings(&self, options: &GlobalOptions) -> TestSettings {
        let defaults = TestSettings::default();
        TestSettings {
            jobs: if self.debug {
                1
            } else {
                self.jobs.map_or(defaults.jobs, NonZeroUsize::get)
            },
            timeout: self.test_timeout.unwrap_or(defaults.timeout),
            // A time that cannot be represented is never reached.
            ends_at: options.deadline.and_then(|limit| Instant::now().checked_add(limit)),
            retries: self.retries,
            seeds: self.seeds,
            marks: self.marks,
            strict: self.strict,
            allow_unsupported: self.allow_unsupported,
            skipped_checks: self.skip_check.clone(),
            output_directory: self.output_directory.clone(),
            dumps: if self.no_dump {
                None
            } else {
                Some(self.output_directory.clone())
            },
            fail_fast: self.fail_fast,
            keep: self.keep,
        }
    }
}

fn backend_parser() -> impl TypedValueParser<Value = BackendKind> {
    PossibleValuesParser::new(["simulated", "embedded", "processes"])
        .try_map(|name| serde_json::from_value(name.into()))
}

fn parse_check(name: &str) -> Result<String, CheckNameError> {
    validate_isolation_check(name).map(|()| name.to_owned())
}

/// The intersection of two sets of `FILE::TEST`, in which `FILE` stands for all its tests.
fn common_tests(left: &BTreeSet<String>, right: &BTreeSet<String>) -> BTreeSet<String> {
    left.union(right)
        .filter(|name| contains_test(left, name) && contains_test(right, name))
        .cloned()
        .collect()
}

/// Returns whether a set contains a test or its whole file. The path itself may contain the separator.
fn contains_test(set: &BTreeSet<String>, name: &str) -> bool {
    set.contains(name) || name.match_indices("::").any(|(at, _)| set.contains(&name[..at]))
}

/// Strips leading dashes, so that tags can be written as in file names, such as `-slow`.
fn without_dashes(tags: &[String]) -> Vec<String> {
    tags.iter().map(|tag| tag.trim_start_matches('-').to_owned()).collect()
}
