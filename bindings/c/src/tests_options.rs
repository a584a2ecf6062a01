//! Options of `agencysh_tests`.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use agencysh_rs::HostError;
use agencysh_rs::unstable::{
    FileTags, Glob, Selection, TestSettings, TestShard, positive_seconds, validate_isolation_check,
};
use serde::Deserialize;
use serde_json::Value;

use crate::boundary::invalid;

/// See `agencysh_tests`.
#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct TestsOptions {
    paths: Vec<PathBuf>,
    filters: Vec<String>,
    only: Option<BTreeSet<String>>,
    shard: Option<String>,
    skip_markers: Vec<String>,
    only_markers: Vec<String>,
    jobs: Option<usize>,
    timeout: Option<f64>,
    deadline: Option<f64>,
    retries: u32,
    seeds: Option<u32>,
    marks: bool,
    strict: bool,
    skipped_checks: Vec<String>,
    dumps: Option<PathBuf>,
}

impl TestsOptions {
    pub(crate) fn from_json(options: Value) -> Result<Self, HostError> {
        // serde would accept an array as well.
        if !options.is_object() {
            return Err(invalid("options are a JSON object".to_owned()));
        }

        let options: Self =
            serde_json::from_value(options).map_err(|error| invalid(format!("invalid options: {error}")))?;
        if options.paths.is_empty() {
            return Err(invalid("options: paths must contain a file or directory".to_owned()));
        }
        Ok(options)
    }

    pub(crate) fn paths(&self) -> &[PathBuf] {
        &self.paths
    }

    pub(crate) fn selection(&self) -> Result<Selection, HostError> {
        let shard = self.shard.as_deref().map(TestShard::parse).transpose();
        Ok(Selection {
            filters: self.filters.iter().map(|filter| Glob::parse(filter)).collect(),
            only: self.only.clone(),
            shard: shard.map_err(|problem| invalid(format!("options: shard: {problem}")))?,
            file_tags: FileTags {
                skipped: self.skip_markers.clone(),
                only: self.only_markers.clone(),
            },
            named: self.paths.iter().filter(|path| path.is_file()).cloned().collect(),
            ..Selection::default()
        })
    }

    pub(crate) fn settings(&self) -> Result<TestSettings, HostError> {
        for check in &self.skipped_checks {
            validate_isolation_check(check)
                .map_err(|problem| invalid(format!("options: skipped_checks: {problem}")))?;
        }

        let defaults = TestSettings::default();
        let timeout = self.timeout.map(|limit| seconds("timeout", limit)).transpose()?;
        let deadline = self.deadline.map(|limit| seconds("deadline", limit)).transpose()?;
        Ok(TestSettings {
            jobs: at_least_one("jobs", self.jobs.unwrap_or(defaults.jobs))?,
            timeout: timeout.unwrap_or(defaults.timeout),
            // A time that cannot be represented is never reached.
            ends_at: deadline.and_then(|limit| Instant::now().checked_add(limit)),
            retries: self.retries,
            seeds: at_least_one("seeds", self.seeds.unwrap_or(defaults.seeds))?,
            marks: self.marks,
            strict: self.strict,
            skipped_checks: self.skipped_checks.clone(),
            dumps: self.dumps.clone(),
            ..defaults
        })
    }
}

fn at_least_one<T: Default + PartialEq>(option: &str, number: T) -> Result<T, HostError> {
    if number == T::default() {
        Err(invalid(format!("options: {option} must be at least 1")))
    } else {
        Ok(number)
    }
}

fn seconds(option: &str, value: f64) -> Result<Duration, HostError> {
    positive_seconds(option, value).map_err(|error| invalid(format!("options: {error}")))
}
