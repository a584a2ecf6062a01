//! Checks a law for the rows of the table: for a fixed sample of its cases, or on request for all of them.

use std::env;
use std::fmt::Debug;
use std::panic::{AssertUnwindSafe, catch_unwind};

use agencysh_test_setup::seed;

use crate::operation::Operation;
use crate::table::operations;
use crate::world::World;

/// Asks for all cases: `all`, or the beginning of the names of some operations.
const SELECTION_VARIABLE: &str = "AGENCYSH_TEST_LAWS";

/// A law. Its functions panic if it is broken.
pub(crate) struct Law<Case> {
    /// The name of its test, or enough of it for `cargo test`.
    pub(crate) test: &'static str,
    /// The size of the agency in a cluster. One agent takes a third of the time of three.
    pub(crate) agents: usize,
    /// The operations of which the sample has all cases, mostly because they have broken the law before.
    pub(crate) sampled_in_full: &'static [&'static str],
    /// Of the others, the sample has one case of every n-th.
    pub(crate) sample_step: usize,
    pub(crate) cases: fn(&mut World, &Operation) -> Vec<Case>,
    pub(crate) check: fn(&mut World, &Operation, &Case),
}

impl<Case: Debug> Law<Case> {
    #[allow(clippy::print_stdout, reason = "a long run reports how much it has tried")]
    pub(crate) fn check_table(&self) {
        let selection = env::var(SELECTION_VARIABLE).unwrap_or_default();
        let is_sample = selection.is_empty();
        let only = if selection == "all" { "" } else { &selection };
        let mut operations = operations();
        operations.retain(|operation| operation.name.starts_with(only));
        assert!(!operations.is_empty(), "no operation begins with '{only}'");

        let has_all_cases = |operation: &Operation| !is_sample || self.sampled_in_full.contains(&operation.name);
        let mut selected = Vec::new();
        for (position, operation) in operations.into_iter().enumerate() {
            if has_all_cases(&operation) || position % self.sample_step == 0 {
                selected.push(operation);
            }
        }

        let mut failures = Vec::new();
        let mut checked = 0;
        let mut missed = 0;
        // Operations share a cluster, since a new one takes longer than most of their cases.
        for group in selected.chunk_by(|a, b| a.subject == b.subject) {
            let start = || World::start(group[0].subject, self.agents, seed());
            let mut world = start();

            for operation in group {
                match self.check_row(&mut world, operation, has_all_cases(operation)) {
                    Ok(count) => checked += count,
                    Err(failure) => {
                        failures.push(failure);
                        world = start();
                    }
                }
            }
            missed += world.missed;
        }

        println!(
            "{} has checked {checked} cases; {missed} did not reach their request",
            self.test
        );
        if selection == "all" && missed > checked / 10 {
            failures.push("too many calls have ended before the request that was to be disturbed".to_owned());
        }
        assert!(
            failures.is_empty(),
            "{}\n\nTo repeat this: {}",
            failures.join("\n"),
            self.command()
        );
    }

    /// Checks all cases of an operation, or just the middle one. Returns their number, or describes the first failure.
    fn check_row(&self, world: &mut World, operation: &Operation, has_all_cases: bool) -> Result<usize, String> {
        let mut current = "while listing its cases".to_owned();
        let result = catch_unwind(AssertUnwindSafe(|| {
            let mut cases = (self.cases)(world, operation);
            if !has_all_cases && !cases.is_empty() {
                cases = vec![cases.swap_remove(cases.len() / 2)];
            }
            for case in &cases {
                current = format!("{case:?}");
                (self.check)(world, operation, case);
            }
            cases.len()
        }));

        result.map_err(|panic| {
            let message = panic.downcast_ref::<String>().map_or("see above", String::as_str);
            format!("{}, {current}:\n    {message}", operation.call())
        })
    }

    /// The command that repeats this run exactly.
    fn command(&self) -> String {
        let mut command = format!("AGENCYSH_TEST_SEED={} ", seed());
        if let Ok(selection) = env::var(SELECTION_VARIABLE) {
            command += &format!("{SELECTION_VARIABLE}={selection} ");
        }
        format!("{command}cargo test --test laws {}", self.test)
    }
}
