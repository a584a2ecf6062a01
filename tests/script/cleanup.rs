//! `errors::finally` after each way in which its action can end, in virtual time.

use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use agencysh::{InterruptHandle, Limits};

use crate::mock_network::MockNetwork;

/// What a run has printed, its error, and the whole seconds that it took.
struct Ending {
    output: String,
    error: String,
    seconds: u64,
}

/// Runs a script with a deadline of 10 s. Printing `signal` interrupts it, and printing `again` is the second signal.
fn run(code: &str) -> Ending {
    let network = MockNetwork::new();
    let output = Arc::new(Mutex::new(String::new()));
    let interrupts = Arc::new(OnceLock::<InterruptHandle>::new());
    let limits = Limits {
        operations: Some(10_000),
        ..Limits::default()
    };

    let printed = Arc::clone(&output);
    let handle = Arc::clone(&interrupts);
    let builder = network.host().deadline(Duration::from_secs(10)).limits(limits);
    let builder = builder.output(move |text| match text.trim() {
        "signal" => handle.get().unwrap().interrupt(),
        "again" => handle.get().unwrap().abort(),
        text => printed.lock().unwrap().push_str(text),
    });
    let host = builder.build().unwrap();
    interrupts.set(host.interrupt_handle()).unwrap();

    let error = host.eval(code).err().map(|error| error.to_string());
    Ending {
        output: output.lock().unwrap().clone(),
        error: error.unwrap_or_default(),
        seconds: network.elapsed().as_secs(),
    }
}

/// Actions that do not return, each with a part of its error.
const ENDINGS: [(&str, &str); 6] = [
    ("throw `broken`", "broken"),
    ("[][1]", "out of bounds"),
    ("time::set_deadline(1); wait::poll(|| false)", "deadline reached"),
    ("time::sleep(60)", "deadline has passed"),
    ("print(`signal`); time::sleep(60)", "interrupted"),
    ("exit(0)", ""),
];

#[test]
fn a_cleanup_runs_however_its_action_ends() {
    for (action, error) in ENDINGS {
        let cleanup = "time::sleep(1); time::sleep(1); print(`clean`)";
        let ending = run(&format!(
            "errors::finally(|| {{ {action} }}, || {{ {cleanup} }}); print(`on`)"
        ));
        assert_eq!(ending.output, "clean", "{action}");
        assert!(ending.error.contains(error), "{}", ending.error);
        assert_eq!(ending.error.is_empty(), error.is_empty(), "{}", ending.error);
    }
}

#[test]
fn a_failed_cleanup_says_what_it_has_left_behind() {
    for (action, error) in ENDINGS.into_iter().chain([("1", "")]) {
        let options = "#{ left_behind: `the door is open` }";
        let ending = run(&format!(
            "errors::finally(|| {{ {action} }}, || throw `stuck`, {options})"
        ));
        for part in [error, "the cleanup failed (stuck), so the door is open"] {
            assert!(ending.error.contains(part), "{action}: {}", ending.error);
        }
    }
}

#[test]
fn the_cleanups_of_a_stopped_run_share_one_grace_period() {
    let ending = run("let slow = || { time::sleep(3); print(`clean`) };
        errors::finally(|| errors::finally(|| time::sleep(60), slow), slow)");
    assert_eq!((ending.output.as_str(), ending.seconds), ("clean", 15));
}

#[test]
fn a_cleanup_that_is_under_way_gets_the_grace_period_too() {
    assert_eq!(run("errors::finally(|| 1, || time::sleep(60))").seconds, 15);
    assert_eq!(
        run("errors::finally(|| 1, || { print(`signal`); time::sleep(60) })").seconds,
        5
    );
}

#[test]
fn a_second_signal_and_a_limit_end_the_grace_period() {
    for cleanup in ["print(`again`);", "for round in 0..20000 { }"] {
        let ending = run(&format!(
            "errors::finally(|| print(`signal`), || {{ {cleanup} print(`clean`) }})"
        ));
        assert_eq!(ending.output, "", "{cleanup}");
    }
    assert_eq!(run("errors::finally(|| loop { }, || print(`clean`))").output, "");
}

#[test]
fn cleanups_put_off_a_deadline_of_the_script_only_once() {
    for action in ["for round in 0..9 { slow(0) }", "slow(9)"] {
        let ending = run(&format!(
            "fn slow(depth) {{ errors::finally(|| 1, || {{ time::sleep(1); if depth > 0 {{ slow(depth - 1) }} }}) }}
            time::with_deadline(1, || {{ {action} }})"
        ));
        assert_eq!(ending.seconds, 6, "{action}");
    }
}

#[test]
fn neither_an_exit_nor_a_skip_hides_a_failure() {
    for functions in [
        "|| throw `broken`, || exit(0)",
        "|| test::skip(`later`), || throw `broken`",
    ] {
        let ending = run(&format!("errors::finally({functions})"));
        assert!(
            ending.error.contains("broken") && !ending.error.contains("later"),
            "{}",
            ending.error
        );
    }
}

#[test]
fn a_cleanup_can_end_the_run_with_a_failing_exit_code() {
    let host = MockNetwork::new().host().build().unwrap();
    for action in ["throw 1", "exit(0)"] {
        let code = format!("try {{ errors::finally(|| {action}, || exit(3)) }} catch {{ }}");
        assert_eq!(host.eval(&code).unwrap_err().exit_code(), Some(3), "{action}");
    }
}
