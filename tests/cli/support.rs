//! Runs agencysh, and starts servers for it.

use std::process::Child;

pub(crate) use agencysh_test_support::program::*;

/// Starts servers in this process, on ports that agencysh can reach.
pub(crate) fn embedded(agents: usize, dbservers: usize, coordinators: usize) -> agencysh_cluster::Cluster {
    let options = agencysh_cluster::LaunchOptions::embedded(agents, dbservers, coordinators);
    agencysh::unstable::launch_cluster(options).unwrap()
}

/// A process that is killed at the end of the test.
pub(crate) struct Background(pub(crate) Child);

impl Drop for Background {
    fn drop(&mut self) {
        // The process may have exited already.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Asserts the exit code of a run, and a part of its stderr.
#[track_caller]
pub(crate) fn assert_exit(result: &ProgramOutput, code: i32, part: &str) {
    assert!(
        result.code == Some(code) && result.stderr.contains(part),
        "expected exit code {code} and {part:?}: {result:?}"
    );
}

/// Asserts that a run has succeeded with exactly this stdout.
#[track_caller]
pub(crate) fn assert_prints(result: &ProgramOutput, stdout: &str) {
    assert_eq!((result.code, &*result.stdout), (Some(0), stdout), "{}", result.stderr);
}
