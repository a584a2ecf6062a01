//! Each way in which a script can fail is an error of every function that runs code, and of the command line.
//!
//! The tests of the C library and of the Python package read the same table.

use std::process::Command;

use agencysh::{Host, Script, TestOptions};
use serde_json::{Value, json};

#[test]
fn every_failure_is_an_error_everywhere() {
    let table: Vec<Value> = serde_json::from_str(include_str!("verdicts.json")).unwrap();
    let folder = tempfile::tempdir().unwrap();
    let script = folder.path().join("a.rhai");
    let tests = folder.path().join("a_test.rhai");

    for row in table {
        let code = row["code"].as_str().unwrap();
        let function = format!("fn test_a() {{ {code} }}");
        std::fs::write(&script, code).unwrap();
        std::fs::write(&tests, &function).unwrap();

        let host = Host::builder().build().unwrap();
        host.eval(&function).unwrap();
        for error in [
            host.eval(code).err(),
            host.eval_as::<Value>(code).err(),
            host.run(Script::text("a", code)).err(),
            host.run_file(&script).err(),
            host.call("test_a", json!([])).err(),
            host.call_as::<Value>("test_a", ()).err(),
        ] {
            assert_eq!(
                error.as_ref().map(|error| error.kind()),
                row["kind"].as_str(),
                "{row}: {error:?}"
            );
        }
        let error = host
            .tests(std::slice::from_ref(&tests), TestOptions::default())
            .unwrap_err();
        assert_eq!(error.kind(), "test.run_failed", "{row}");
        assert!(
            host.eval("exit(0)").is_ok() && host.eval("1").is_ok(),
            "{row} affects later runs"
        );

        for (arguments, expected) in [
            (["eval", code], row["exit_code"].as_i64()),
            (["run", "a.rhai"], row["exit_code"].as_i64()),
            (["test", "a_test.rhai"], Some(1)),
        ] {
            let mut command = Command::new(env!("CARGO_BIN_EXE_agencysh"));
            let output = command.args(arguments).current_dir(folder.path()).output().unwrap();
            assert_eq!(output.status.code().map(i64::from), expected, "{arguments:?}: {row}");
        }
    }
}
