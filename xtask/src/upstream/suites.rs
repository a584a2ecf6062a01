//! Translates jsunity suites with `agencysh port`, and runs each translation on a simulated cluster of its own.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Result, ensure};
use xshell::{Shell, cmd};

use super::{Tally, run_logged};

const MODULE_PATH: [&str; 2] = ["--module-path=js/client/modules", "--module-path=js/common/modules"];

/// Suites that need the same cluster.
pub(super) struct Group {
    /// The common start of their paths.
    prefix: &'static str,
    /// The numbers of agents, DB-servers and coordinators.
    servers: &'static str,
    /// The rest of each path without `.js`, and the number of tests.
    suites: &'static [(&'static str, usize)],
}

pub(super) const AGENCY: Group = Group {
    prefix: "tests/js/client/agency/",
    servers: "3",
    suites: &[("agency-test", 36)],
};

pub(super) const REPLICATION2: Group = Group {
    prefix: "tests/js/server/replication2/replication2-",
    servers: "1,6,1",
    suites: &[
        ("supervision-replicated-log-target-cluster", 27),
        ("supervision-replicated-log-target-drop-cluster", 1),
        ("maintenance-replicated-log-cluster", 13),
        ("replicated-state-http-api-cluster", 11),
        ("replicated-log-create-api-cluster", 4),
        ("supervision-collection-groups", 6),
        ("soft-write-concern-replicated-log-cluster", 2),
        ("replicated-log-entry-cluster", 3),
        ("replicated-log-http-api-cluster", 5),
        ("regression", 3),
        ("supervision-wait-for-sync-false", 2),
    ],
};

pub(super) const RESILIENCE: Group = Group {
    prefix: "tests/js/client/resilience/",
    servers: "3,5,1",
    suites: &[
        ("sharddist/shard-distribution", 9),
        ("failover/resilience-synchronous-repl-cluster", 4),
        ("failover/resilience-synchronous-repl-cluster-fail-follower-part1", 9),
        ("failover/resilience-synchronous-repl-cluster-fail-follower-part2", 10),
        ("failover/resilience-synchronous-repl-cluster-fail-leader-part1", 9),
        ("failover/resilience-synchronous-repl-cluster-fail-leader-part2", 10),
        ("failover-failure/resilience-synchronous-repl-failureAt-cluster-fp", 17),
        ("move/moving-shards-cluster-no-data-R1", 24),
        ("move/moving-shards-cluster-data-R1", 24),
        ("move/moving-shards-cluster-data-R2", 24),
    ],
};

impl Group {
    pub(super) fn run(&self, sh: &Shell, program: &Path, tally: &mut Tally<'_>) {
        for &(name, tests) in self.suites {
            tally.check(name, tests, || self.run_suite(sh, program, name));
        }
    }

    fn run_suite(&self, sh: &Shell, program: &Path, name: &str) -> Result<usize> {
        let Self { prefix, servers, .. } = self;
        let port = cmd!(sh, "{program} port --force {MODULE_PATH...} {prefix}{name}.js");
        let (status, _) = run_logged(sh, name, port)?;
        ensure!(status.success(), "the translation ended with {status}");

        let run = cmd!(
            sh,
            "{program} run --simulated={servers} --seed=1 {MODULE_PATH...} {prefix}{name}.rhai"
        );
        let (status, output) = run_logged(sh, name, run)?;
        let failed: Vec<_> = output.lines().filter_map(|line| line.strip_prefix("FAILED ")).collect();
        ensure!(failed.is_empty(), "{}", failed.join(", "));
        ensure!(status.success(), "the suite ended with {status}");

        // A test that runs with both versions of replication counts once.
        let passed: BTreeSet<_> = output
            .lines()
            .filter_map(|line| line.strip_prefix("PASSED "))
            .map(|test| test.trim_end_matches("_R1").trim_end_matches("_R2"))
            .collect();
        Ok(passed.len())
    }
}
