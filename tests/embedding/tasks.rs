//! The functions of a program, called by the tasks of a script.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Mutex;
use std::time::Duration;

use agencysh::{Host, native_call};
use rhai::{EvalAltResult, Module, NativeCallContext};
use serde_json::json;

use crate::{CapturedLines, eval_json};

#[test]
fn a_function_may_hold_a_lock_while_it_waits() {
    static OWN: Mutex<()> = Mutex::new(());
    let mut module = Module::new();
    module.set_native_fn("sleep_locked", |call: NativeCallContext| {
        native_call(&call, "own::sleep_locked", |run| {
            let guard = OWN.try_lock();
            run.sleep(Duration::from_millis(5))?;
            Ok(guard.is_ok())
        })
    });

    let host = Host::builder().module("own", module).build().unwrap();
    let script = "let work = || own::sleep_locked(); task::all([work, work])";
    assert_eq!(eval_json(&host, script), json!([true, true]));
}

#[test]
fn a_function_may_run_tasks_in_another_host() {
    let inner = Host::builder().build().unwrap();
    let mut module = Module::new();
    module.set_native_fn("inner", move || {
        let script = "task::all([1, 2].map(|n| || { time::sleep(0.005); n }))";
        Ok(inner.eval(script).unwrap().value)
    });

    let host = Host::builder().module("own", module).build().unwrap();
    let script = "let work = || { time::sleep(0.001); let result = own::inner(); time::sleep(0.001); result };
        task::all([work, work])";
    assert_eq!(eval_json(&host, script), json!([[1, 2], [1, 2]]));
}

#[test]
fn a_panic_reaches_the_caller_after_the_cleanups_of_the_other_tasks() {
    let mut module = Module::new();
    module.set_native_fn("panic", || -> Result<(), Box<EvalAltResult>> { panic!("as it should") });
    let output = CapturedLines::default();
    let sink = output.clone();
    let builder = Host::builder()
        .module("own", module)
        .output(move |text| sink.push(text));
    let host = builder.build().unwrap();

    let script = "task::all([|| errors::finally(|| time::sleep(3600), || print(`clean`)), || own::panic()])";
    assert!(catch_unwind(AssertUnwindSafe(|| host.eval(script))).is_err());
    assert_eq!(output.all(), ["clean\n"]);
    assert_eq!(eval_json(&host, "task::all([|| 1])"), json!([1]));
}
