//! A host does not change the state of the process.

use agencysh::{Host, LaunchOptions, Permissions};

/// Returns the masks of caught and ignored signals on Linux.
fn signals() -> Vec<String> {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let is_mask = |line: &&str| line.starts_with("SigCgt") || line.starts_with("SigIgn");
    status.lines().filter(is_mask).map(str::to_owned).collect()
}

#[test]
fn a_run_changes_no_signals_logger_folder_or_environment_of_the_process() {
    let state = || {
        let environment: Vec<_> = std::env::vars_os().collect();
        (signals(), std::env::current_dir().unwrap(), environment)
    };
    let before = state();
    let host = Host::builder()
        .permissions(Permissions::all())
        .target(LaunchOptions::embedded(1, 0, 0))
        .build()
        .unwrap();
    let script = "
        env::set(\"AGENCYSH_TEST_OF_MANNERS\", \"x\");
        log::set_level(\"all=trace\");
        agency::current().set(\"Test/X\", 1);
        process::run(\"true\", []);
    ";
    host.eval(script).unwrap();
    assert_eq!(state(), before);

    drop(host);
    assert_eq!(state(), before);
    assert!(!tracing::dispatcher::has_been_set());
}
