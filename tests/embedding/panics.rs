//! Panics in callbacks of the program.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use agencysh::{Host, HostBuilder, HostError, TestRun, Verdict};
use rhai::Module;

use crate::eval_json;

/// Returns the message of the panic in `work`.
fn panic_message<T>(work: impl FnOnce() -> T) -> String {
    let panic = catch_unwind(AssertUnwindSafe(work)).err().expect("it panics");
    panic.downcast_ref::<&str>().expect("it has words").to_string()
}

/// Returns a builder with a hook, and a flag that makes the hook panic.
fn with_hook() -> (HostBuilder, Arc<AtomicBool>) {
    let armed = Arc::<AtomicBool>::default();
    let shared = Arc::clone(&armed);
    let hook = move || assert!(!shared.load(Ordering::SeqCst), "the hook");
    (Host::builder().while_waiting(hook), armed)
}

fn run_tests(host: &Host, text: &str) -> Result<TestRun, HostError> {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("a_test.rhai"), text).unwrap();
    let paths = [folder.path().to_owned()];
    host.tests(&paths, Default::default())
}

fn with_native() -> HostBuilder {
    let mut module = Module::new();
    module.set_native_fn("fail", || -> Result<i64, _> { panic!("the native") });
    Host::builder().module("own", module)
}

#[test]
fn a_panicking_function_ends_the_run_and_the_host_stays_usable() {
    let host = with_native().build().unwrap();
    assert_eq!(
        panic_message(|| host.eval("fn f() { 7 } try { own::fail() } catch { }")),
        "the native"
    );
    assert_eq!(host.call_as::<i64>("f", ()).unwrap(), 7);
}

#[test]
fn a_panicking_function_fails_only_its_test() {
    let host = with_native().build().unwrap();
    let run = crate::testing::test_runs::results(run_tests(&host, "fn test_a() { own::fail() }\nfn test_b() { }"));
    let [failed, passed] = &run.results()[..] else {
        panic!("{run:?}")
    };
    assert_eq!((failed.verdict, passed.verdict), (Verdict::Failed, Verdict::Passed));
    let error = &failed.failures[0];
    assert_eq!(error.kind(), "test.panicked");
    assert!(error.message().contains("the native"), "{}", error.message());
}

#[test]
fn panicking_sinks_end_the_run_and_the_host_stays_usable() {
    let host = Host::builder()
        .output(|_| panic!("the output"))
        .log_sink(|_| panic!("the log"))
        .build()
        .unwrap();
    for (code, message) in [("print(1)", "the output"), ("log::info(\"x\")", "the log")] {
        assert_eq!(panic_message(|| host.eval(code)), message);
        assert_eq!(eval_json(&host, "1 + 1"), 2);
    }
}

#[test]
fn a_panicking_hook_ends_the_run_and_the_host_stays_usable() {
    let (builder, armed) = with_hook();
    let host = builder.build().unwrap();
    for code in [
        "sleep(600)",
        "loop { }",
        "time::interrupt_sets_deadline(true); loop { try { sleep(600) } catch { } }",
    ] {
        armed.store(true, Ordering::SeqCst);
        assert_eq!(panic_message(|| host.eval(code)), "the hook", "{code}");
        armed.store(false, Ordering::SeqCst);
        assert_eq!(eval_json(&host, "1 + 1"), 2, "{code}");
    }
}

#[test]
fn a_panicking_hook_ends_the_tests() {
    let (builder, armed) = with_hook();
    let host = builder.build().unwrap();
    let test = "fn test_a() { loop { } }";
    armed.store(true, Ordering::SeqCst);
    assert_eq!(panic_message(|| run_tests(&host, test)), "the hook");
    armed.store(false, Ordering::SeqCst);
    assert!(run_tests(&host, "fn test_a() { }").unwrap().succeeded());
}
