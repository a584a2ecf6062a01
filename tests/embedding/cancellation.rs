//! A `CancelToken` cancels one call, whatever that call is doing at the time.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use agencysh::rhai::Module;
use agencysh::{CancelToken, Host, LaunchOptions, TestOptions};

/// A host with `rig::cancel()`, and with `rig::mark()`, whose calls are counted.
fn rig() -> (Host, CancelToken, Arc<AtomicUsize>) {
    let token = CancelToken::default();
    let marks = Arc::new(AtomicUsize::new(0));

    let mut module = Module::new();
    let cancelled = token.clone();
    module.set_native_fn("cancel", move || {
        cancelled.cancel();
        Ok(())
    });
    let counted = Arc::clone(&marks);
    module.set_native_fn("mark", move || Ok(counted.fetch_add(1, Ordering::SeqCst) > 0));

    let builder = Host::builder().target(LaunchOptions::embedded(1, 0, 0));
    (builder.module("rig", module).build().unwrap(), token, marks)
}

#[test]
fn a_script_ends_with_its_cleanups_and_no_other_one_begins() {
    for work in [
        "sleep(3600)",
        "loop {}",
        "time::interrupt_sets_deadline(true); loop { try { sleep(9) } catch {} }",
    ] {
        let (host, token, marks) = rig();
        let code = format!("errors::finally(|| {{ rig::cancel(); {work} }}, || rig::mark())");
        assert!(token.run(|| host.eval(&code)).unwrap_err().is_interrupted());
        assert!(token.run(|| host.eval("rig::mark()")).unwrap_err().is_interrupted());
        assert_eq!(marks.load(Ordering::SeqCst), 1, "{work}");
        host.eval("sleep(0.01)").unwrap();
    }
}

#[test]
fn no_further_test_starts() {
    let (host, token, marks) = rig();
    let folder = tempfile::tempdir().unwrap();
    let files = [folder.path().join("a_test.rhai")];
    let tests = "fn test_a() { rig::mark(); rig::cancel(); sleep(3600); } fn test_b() { rig::mark(); }";
    std::fs::write(&files[0], tests).unwrap();

    for _ in 0..2 {
        let error = token.run(|| host.tests(&files, TestOptions::default())).unwrap_err();
        assert!(error.is_interrupted(), "{error}");
        assert_eq!(marks.load(Ordering::SeqCst), 1);
    }
}

#[test]
fn a_wait_of_a_client_ends_and_the_client_stays_usable() {
    let (host, token, _) = rig();
    let agency = host.agency().unwrap();
    let hour = Duration::from_secs(3600);
    let waited = token.run(|| {
        agency.wait_until("A", hour, |_| {
            token.cancel();
            false
        })
    });
    assert!(waited.unwrap_err().is_interrupted());
    assert!(token.run(|| agency.set("A", 1.into())).unwrap_err().is_interrupted());
    assert!(token.run(|| host.cluster()?.sleep(hour)).unwrap_err().is_interrupted());
    assert_eq!(agency.get("A").unwrap(), None);
}

#[test]
fn a_token_cancels_one_script_of_an_engine_of_the_program() {
    let host = Host::builder().build().unwrap();
    let mut engine = agencysh::rhai::Engine::new();
    host.register_functions(&mut engine);

    let token = CancelToken::default();
    token.cancel();
    assert!(token.run(|| engine.run("sleep(600)")).is_err());
    engine.run("sleep(0.001)").unwrap();
}
