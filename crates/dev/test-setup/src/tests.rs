use std::os::unix::process::ExitStatusExt;
use std::process::Command;

use super::*;

/// Tells a test that it runs in the process that it has started itself.
const IS_CHILD: &str = "AGENCYSH_TEST_CHILD";

#[test]
fn a_test_program_inherits_no_settings_signals_or_input() {
    if env::var_os(IS_CHILD).is_none() {
        let output = Command::new("sh")
            .args(["-c", r#"trap "" HUP INT; echo typed | "$0" inherits_no_settings"#])
            .arg(env::current_exe().unwrap())
            .envs([(IS_CHILD, "1"), ("AGENCYSH_ENDPOINT", "x"), ("HTTP_PROXY", "x")])
            .output()
            .unwrap();
        let report = String::from_utf8_lossy(&output.stdout);
        assert!(report.contains("1 passed"), "{output:?}");
        return;
    }

    assert_eq!(env::var_os("AGENCYSH_ENDPOINT"), None);
    assert_eq!(env::var_os("HTTP_PROXY"), None);
    assert_eq!(std::io::read_to_string(std::io::stdin()).unwrap(), "");

    // The signals end a program that a test starts, but not the test.
    for signal in [Signal::SIGHUP, Signal::SIGINT] {
        let script = format!("kill -{} $$", signal as i32);
        let status = Command::new("sh").args(["-c", &script]).status().unwrap();
        assert_eq!(status.signal(), Some(signal as i32));
        nix::sys::signal::raise(signal).unwrap();
    }
}

#[test]
fn property_tests_use_the_seed() {
    let config = proptest::test_runner::Config::default();
    assert_eq!(config.rng_seed, proptest::test_runner::RngSeed::Fixed(seed()));
}
