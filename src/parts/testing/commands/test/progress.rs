//! The progress display in the last line of a terminal.

use std::time::{Duration, Instant};

use crate::parts::testing::{TestEvent, Verdict};

/// A run that ends earlier shows no progress, which would only flicker.
const MIN_DURATION: Duration = Duration::from_millis(300);

#[derive(Default)]
pub(super) struct TestProgress {
    /// In the order in which the files were started.
    running: Vec<RunningFile>,
    began: Option<Instant>,
    /// The number of tests in all rounds; `None` if some are only known once their file runs.
    planned_tests: Option<usize>,
    planned_files: usize,
    finished: usize,
    finished_files: usize,
    failed: usize,
}

struct RunningFile {
    name: String,
    /// `None` outside tests: while the file's cluster starts or stops, and during its hooks.
    test: Option<String>,
    /// When the test started, or when the period outside tests did.
    since: Instant,
}

impl TestProgress {
    pub(super) fn record(&mut self, event: TestEvent<'_>, now: Instant) {
        match event {
            TestEvent::RunBegan {
                file_runs,
                test_runs,
                has_uncounted_tests,
                ..
            } => {
                self.began = Some(now);
                self.planned_files = file_runs;
                self.planned_tests = if has_uncounted_tests { None } else { Some(test_runs) };
            }
            TestEvent::FileBegan { file } => self.running.push(RunningFile {
                name: file.to_owned(),
                test: None,
                since: now,
            }),
            TestEvent::TestBegan { file, test } => self.replace_test(file, None, Some(test), now),
            TestEvent::TestEnded { file, result, .. } => {
                self.finished += 1;
                if result.verdict == Verdict::Failed {
                    self.failed += 1;
                }
                self.replace_test(file, Some(&result.name), None, now);
            }
            TestEvent::FileEnded { result } => {
                self.finished_files += 1;
                if let Some(position) = self.position(&result.name(), None) {
                    self.running.remove(position);
                }
            }
        }
    }

    /// Finds a running file. With `--seeds`, the same file may be running several times.
    fn position(&self, file: &str, test: Option<&str>) -> Option<usize> {
        self.running
            .iter()
            .position(|running| running.name == file && running.test.as_deref() == test)
    }

    fn replace_test(&mut self, file: &str, old: Option<&str>, new: Option<&str>, now: Instant) {
        if let Some(position) = self.position(file, old) {
            self.running[position] = RunningFile {
                name: file.to_owned(),
                test: new.map(str::to_owned),
                since: now,
            };
        }
    }

    /// The counts, and what has been running longest; `None` if there is nothing to show. `wait` describes a long
    /// wait of any file.
    pub(super) fn line(&self, now: Instant, wait: Option<String>) -> Option<String> {
        if now - self.began? < MIN_DURATION {
            return None;
        }
        let longest = self.running.iter().min_by_key(|running| running.since)?;

        // A file may add tests to those that were counted.
        let done = match self.planned_tests {
            Some(planned) if self.finished <= planned => format!("{} of {planned} done", self.finished),
            _ => format!(
                "{} done, {} of {} files",
                self.finished, self.finished_files, self.planned_files
            ),
        };
        let failed = if self.failed > 0 {
            format!(", {} failed", self.failed)
        } else {
            String::new()
        };
        let test = longest
            .test
            .as_ref()
            .map(|test| format!("::{test}"))
            .unwrap_or_default();
        let others = match self.running.len() - 1 {
            0 => wait.map(|wait| format!(", {wait}")).unwrap_or_default(),
            count => format!(", and {count} more"),
        };
        let seconds = (now - longest.since).as_secs();
        Some(format!(
            "[{done}{failed}] running for {seconds} s: {}{test}{others}",
            longest.name
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::parts::testing::TestResult;

    #[test]
    fn the_line_names_what_has_been_running_longest() {
        let begin = Instant::now();
        let at = |seconds| begin + Duration::from_secs(seconds);
        let mut progress = TestProgress::default();

        progress.record(
            TestEvent::RunBegan {
                files: 2,
                tests: 2,
                file_runs: 6,
                test_runs: 6,
                has_uncounted_tests: false,
            },
            at(0),
        );
        progress.record(TestEvent::FileBegan { file: "a" }, at(0));
        assert_eq!(progress.line(at(0), None), None);
        assert_eq!(progress.line(at(1), None).unwrap(), "[0 of 6 done] running for 1 s: a");
        let waiting = progress.line(at(3), Some("waiting 2 s for x".to_owned()));
        assert_eq!(waiting.unwrap(), "[0 of 6 done] running for 3 s: a, waiting 2 s for x");

        progress.record(
            TestEvent::TestBegan {
                file: "a",
                test: "test_x",
            },
            at(1),
        );
        progress.record(TestEvent::FileBegan { file: "b" }, at(2));
        assert_eq!(
            progress.line(at(4), None).unwrap(),
            "[0 of 6 done] running for 3 s: a::test_x, and 1 more"
        );

        let result = TestResult::new("test_x", Verdict::Failed);
        progress.record(
            TestEvent::TestEnded {
                file: "a",
                seed: 1,
                result: &result,
            },
            at(5),
        );
        assert_eq!(
            progress.line(at(6), None).unwrap(),
            "[1 of 6 done, 1 failed] running for 4 s: b, and 1 more"
        );
    }
}
