//! The parts of the library `js` that need a host: the end of a run, other namespaces.

use std::sync::{Arc, Mutex};

use agencysh::{Host, HostError, Permissions, ScriptOutcome};
use serde_json::json;

/// Runs `main.rhai` next to the module `lib.rhai`. Also returns the output.
fn run(main: &str, lib: &str) -> (Result<ScriptOutcome, HostError>, String) {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("main.rhai"), main).unwrap();
    std::fs::write(folder.path().join("lib.rhai"), lib).unwrap();

    let output = Arc::new(Mutex::new(String::new()));
    let sink = Arc::clone(&output);
    let builder = Host::builder().permissions(Permissions::all());
    let host = builder
        .output(move |text| sink.lock().unwrap().push_str(text))
        .build()
        .unwrap();
    let result = host.run_file(folder.path().join("main.rhai"));

    (result, output.lock().unwrap().clone())
}

fn output(main: &str, lib: &str) -> String {
    let (result, output) = run(main, lib);
    result.unwrap();
    output
}

#[test]
fn only_a_literal_keeps_the_written_order_of_its_keys() {
    let main = "let map = #{ c: 1, b: 2, a: 3 };
        for object in [js::object(#{ c: 1, b: 2, a: 3 }), js::object(map)] {
            print(js::keys(object).join());
        }";
    assert_eq!(output(main, ""), "c,b,a\na,b,c\n");
}

#[test]
fn no_catch_gets_the_error_of_a_missing_translation() {
    let lib = "fn step() {\n js::unsupported(`eval`) }";
    for action in [
        "lib::step();",
        "try { lib::step(); } catch {}",
        "try { lib::step(); } catch { print(`caught`); } print(`after`);",
        "try { [1].map(|n| lib::step()); } catch (e) { throw `other`; }",
        "js::finally(|| lib::step(), || print(`finally`));",
        "js::assert_exception(|| lib::step()); exit(0);",
    ] {
        let (result, output) = run(&format!("import `./lib` as lib; {action}"), lib);

        let error = result.unwrap_err();
        let location = error.location().unwrap();
        let printed = if action.contains("finally") { "finally\n" } else { "" };
        assert_eq!(
            (error.kind(), error.message(), &*output),
            ("port.unsupported", "eval", printed),
            "{action}"
        );
        assert!(
            location.source.ends_with("lib.rhai") && location.line == 2,
            "{action}: {location}"
        );
    }
}

#[test]
fn other_namespaces_get_null_and_no_undefined_members() {
    let script = "json::parse(json::stringify(js::object(#{ a: (), b: js::NULL, c: [(), js::NULL] })))";
    let (result, _) = run(script, "");
    assert_eq!(
        result.unwrap().to_json().unwrap(),
        json!({"b": null, "c": [null, null]})
    );
}

#[test]
fn console_fills_in_placeholders() {
    for (arguments, line) in [
        ("`%s: %d%%`, `A`, 4", "A: 4%"),
        ("`%i %f %j`, 2.7, 2.5, #{ a: [1] }", r#"2 2.500000 {"a":[1]}"#),
        ("`%s and %s, 5%x`, ()", "undefined and %s, 5%x"),
        ("`100%%`", "100%"),
        ("1, `%s`, js::NULL", "1 %s null"),
    ] {
        assert_eq!(
            output(&format!("js::console_log({arguments})"), ""),
            format!("{line}\n")
        );
    }
}

#[test]
fn a_method_that_a_module_of_arangosh_lacks_is_reported_at_its_call() {
    let (result, _) = run("let fs = js::require(`arangosh/fs`);\nfs.readDecrypt();", "");

    let error = result.unwrap_err();
    assert_eq!((error.kind(), error.location().unwrap().line), ("port.unsupported", 2));
}
