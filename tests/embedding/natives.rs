//! Functions and modules registered by the program.

use std::sync::atomic::{AtomicI64, Ordering};
use std::sync::{Arc, mpsc};
use std::time::Duration;

use agencysh::{Host, HostError, LaunchOptions, Permission, native_call};
use rhai::{Module, NativeCallContext};
use serde_json::json;

use crate::{CapturedLines, TIMEOUT, eval_json, wait_until};

#[test]
fn a_function_shares_state_with_the_program_and_has_the_context_of_the_run() {
    let total = Arc::new(AtomicI64::new(0));
    let mut module = Module::new();
    let sum = Arc::clone(&total);
    module.set_native_fn("add", move |number: i64| Ok(sum.fetch_add(number, Ordering::SeqCst)));
    module.set_native_fn("is_limited", |call: NativeCallContext| {
        native_call(&call, "own::is_limited", |run| {
            run.write("seen\n");
            run.check()?;
            Ok(run.remaining().is_some() && run.require(Permission::Files).is_err())
        })
    });

    let printed = CapturedLines::default();
    let sink = printed.clone();
    let host = Host::builder()
        .module("own", module)
        .output(move |text| sink.push(text))
        .deadline(TIMEOUT)
        .build()
        .unwrap();

    assert_eq!(eval_json(&host, "own::add(2); own::add(3)"), 2);
    assert_eq!(total.load(Ordering::SeqCst), 5);

    assert_eq!(eval_json(&host, "own::is_limited()"), true);
    assert_eq!(printed.all(), ["seen\n"]);
}

#[test]
fn errors_of_own_functions_have_the_same_members() {
    let mut module = Module::new();
    module.set_native_fn("open", |call: NativeCallContext, name: &str| {
        native_call(&call, "own::open", |_| -> Result<(), _> {
            let error = HostError::new("own.locked", format!("{name} is locked"));
            Err(error.with_context("name", name))
        })
    });

    let host = Host::builder().module("own", module).build().unwrap();
    let error = host.eval("fn f() {\n  own::open(\"x\")\n}\nf()").unwrap_err().to_json();
    assert_eq!(error["kind"], "own.locked");
    assert_eq!(error["message"], "x is locked");
    assert_eq!(error["context"], json!({"func": "own::open", "name": "x"}));
    assert_eq!((&error["line"], &error["trace"][0]["line"]), (&json!(2), &json!(4)));

    // Scripts can catch them.
    let kind = "let kind = (); try { own::open(\"x\") } catch (e) { kind = e.kind; } kind";
    assert_eq!(eval_json(&host, kind), "own.locked");
}

#[test]
fn an_error_of_a_client_passes_through_an_own_function() {
    let owner = Host::builder()
        .target(LaunchOptions::simulated(1, 0, 0))
        .build()
        .unwrap();
    let agency = owner.agency().unwrap();
    agency.set("x", json!("text")).unwrap();
    let direct = agency.increment("x", 1).unwrap_err();

    let mut module = Module::new();
    module.set_native_fn("count", move |call: NativeCallContext| {
        native_call(&call, "own::count", |_| agency.increment("x", 1))
    });
    let host = Host::builder().module("own", module).build().unwrap();
    let error = host.eval("own::count()").unwrap_err();
    assert_eq!((error.kind(), error.message()), (direct.kind(), direct.message()));
    assert_eq!(
        (error.error_num(), &error.context()["path"]),
        (direct.error_num(), &json!("/arango/x"))
    );
}

#[test]
fn a_run_whose_last_function_exceeds_the_deadline_fails() {
    let mut module = Module::new();
    module.set_native_fn("work", || {
        std::thread::sleep(Duration::from_millis(300));
        Ok(1_i64)
    });
    let deadline = Duration::from_millis(200);
    let host = Host::builder()
        .deadline(deadline)
        .module("own", module)
        .build()
        .unwrap();
    assert!(host.eval("own::work()").unwrap_err().is_deadline());
}

#[test]
fn an_interrupt_ends_a_blocking_function() {
    let (begins, begun) = mpsc::channel();
    let mut module = Module::new();
    module.set_native_fn("wait", move |call: NativeCallContext| {
        native_call(&call, "own::wait", |run| {
            let _ = begins.send(());
            run.sleep(TIMEOUT * 10)
        })
    });

    let host = Host::builder().module("own", module).build().unwrap();
    let handle = host.interrupt_handle();

    std::thread::scope(|scope| {
        let run = scope.spawn(|| host.eval("loop { try { own::wait() } catch { } }"));
        begun.recv_timeout(TIMEOUT).unwrap();
        handle.interrupt();
        wait_until("the end of the run", || run.is_finished());
        assert!(run.join().unwrap().unwrap_err().is_interrupted());
    });
    assert!(begun.try_recv().is_err(), "it is not called again");
    assert_eq!(eval_json(&host, "1"), 1, "the next run is not affected");
}

#[test]
fn names_of_built_in_namespaces_are_reserved() {
    for (name, builder) in [
        ("agency", Host::builder().module("agency", Module::new())),
        ("assert", Host::builder().module_source("assert", "")),
    ] {
        let error = builder.build().unwrap_err();
        assert_eq!(error.kind(), "host.name_taken");
        assert!(error.message().contains(name), "{error}");
    }
}

#[test]
fn a_module_source_takes_precedence_over_a_file() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("m.rhai"), "fn where_from() { \"file\" }").unwrap();
    let builder = || Host::builder().module_folder(folder.path());
    let code = "import \"m\" as m; m::where_from()";
    assert_eq!(eval_json(&builder().build().unwrap(), code), "file");

    let host = builder()
        .module_source("m", "fn where_from() { \"source\" }")
        .build()
        .unwrap();
    assert_eq!(eval_json(&host, code), "source");
}

#[test]
fn the_extension_of_a_module_source_is_optional() {
    let host = Host::builder().module_source("one.rhai", "fn of() { 1 }");
    let host = host.module_source("two", "fn of() { 2 }").build().unwrap();
    for (path, number) in [("one", 1), ("one.rhai", 1), ("two", 2), ("two.rhai", 2)] {
        assert_eq!(eval_json(&host, &format!("import \"{path}\" as m; m::of()")), number);
    }
    assert!(
        Host::builder().module_source("assert.rhai", "").build().is_err(),
        "the name is reserved"
    );
}

#[test]
fn hosts_have_separate_functions() {
    let host = |number: i64| {
        let mut module = Module::new();
        module.set_native_fn("number", move || Ok(number));
        Host::builder().module("own", module).build().unwrap()
    };
    let first = host(1);
    let second = host(2);
    let none = Host::builder().build().unwrap();
    assert_eq!(eval_json(&first, "own::number()"), 1);
    assert_eq!(eval_json(&second, "own::number()"), 2);
    assert!(none.eval("own::number()").is_err());
}

#[test]
fn javascript_requires_the_modules_of_a_harness() {
    let mut rig = Module::new();
    rig.set_native_fn("len", |_: rhai::Array| Ok("ours"));
    rig.set_native_fn("keys", |map: rhai::Map| {
        Ok(map
            .into_keys()
            .map(|key| key.to_string().into())
            .collect::<rhai::Array>())
    });
    rig.set_native_fn("nothing", || Ok(()));
    rig.set_native_fn("apply", |call: NativeCallContext, function: rhai::FnPtr| {
        function.call_within_context::<i64>(&call, (20_i64,))
    });
    rig.set_native_fn("fail", |call: NativeCallContext| {
        native_call(&call, "rig::fail", |_| Err::<(), _>(HostError::new("rig.broken", "no")))
    });
    rig.set_var("PORT", 7_i64);
    let builder = Host::builder().module("rig", rig);
    let host = builder.module_source("shop", "fn twice(n) { 2 * n }").build().unwrap();

    let code = "const rig = require('rig'), { twice } = require('shop'), one = 1;
        [rig.len([1]), rig.keys({ b: 1, a: 2 }).sort().join(), rig.nothing() === undefined, rig.apply((n) => n + one),
         rig.PORT, twice(4), rig === require('rig')]";
    let result = host.run(agencysh::Script::text("a.js", code)).unwrap();
    assert_eq!(result.to_json().unwrap(), json!(["ours", "a,b", true, 21, 7, 8, true]));

    let failing = agencysh::Script::text("b.js", "const rig = require('rig');\n\nrig.fail();");
    let error = host.run(failing).unwrap_err();
    assert_eq!((error.kind(), error.line()), ("rig.broken", Some(3)));
}
