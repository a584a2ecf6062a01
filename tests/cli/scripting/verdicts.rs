//! A run does not succeed by accident, and its error says what has happened.

use crate::support::{Folder, agencysh, agencysh_in, assert_contains, assert_exit, assert_prints, output_of};

#[test]
fn an_outdated_port_is_refused_wherever_it_would_run() {
    let folder = Folder::new();
    folder.file("policy.js", "exports.days = function () { return 1; };");
    assert_eq!(agencysh_in(&folder, &["port", "policy.js"]).code, Some(0));
    folder.file("imports.rhai", r#"import "./policy" as policy; print(policy::days());"#);
    folder.file("catches.rhai", r#"try { js::require("./policy"); } catch {} print(1);"#);
    folder.file("loads.js", "require('internal').load('policy.rhai'); print(1);");
    assert_prints(&agencysh_in(&folder, &["imports.rhai"]), "1\n");

    folder.file("policy.js", "exports.days = function () { return 30; };");
    folder.file("bin/.keep", "");
    std::os::unix::fs::symlink("../policy.rhai", folder.path().join("bin/policy")).unwrap();
    for script in ["policy.rhai", "bin/policy", "imports.rhai", "catches.rhai", "loads.js"] {
        let result = agencysh_in(&folder, &[script]);
        assert_exit(&result, 1, "run `agencysh port` for 'policy.js' again");
        assert_eq!(result.stdout, "");
    }

    // The way out for an edited port works as it is given.
    folder.file("policy.rhai", folder.read("policy.rhai") + "// checked\n");
    let advice = agencysh_in(&folder, &["imports.rhai"]).stderr;
    let hash = &advice.split_once("write `source ").unwrap().1[..16];
    let port = folder.read("policy.rhai");
    let old_hash = &port.split_once("Hashes: source ").unwrap().1[..16];
    folder.file("policy.rhai", port.replace(old_hash, hash));
    assert_prints(&agencysh_in(&folder, &["imports.rhai"]), "1\n");
}

#[test]
fn a_missing_module_fails_its_line_on_stdin_unless_that_is_caught() {
    let folder = Folder::new();
    let program = folder.install_program("arangosh");
    let run = |input: &str| {
        let mut arangosh = assert_cmd::Command::new(&program);
        arangosh.env("HOME", folder.path()).current_dir(folder.path());
        output_of(arangosh.arg("--server.endpoint=none").write_stdin(input))
    };

    for line in [
        "var a = require('@arangodb/user');",
        "const { a } = require('nothing');",
    ] {
        assert_exit(&run(line), 1, "not found");
    }
    assert_prints(
        &run("try { require('nothing'); } catch (error) { print(error.errorNum); }"),
        "3100\n",
    );
}

#[test]
fn ordering_unlike_values_is_an_error_that_can_be_caught() {
    let eval = |code: &str| agencysh(&["--simulated=1", "eval", code]);
    for code in [
        "let lag = `900`; lag > 100",
        "agency::get(`Nothing`) <= 1",
        "let count = cell::create(1); count < 5",
        "let name = cell::create(`a`); name < `b`",
    ] {
        assert_exit(&eval(code), 1, "error[script.unlike_values]");
    }
    let caught = "let lag = `900`; try { lag > 100; } catch (error) { print(error.kind); }";
    assert_prints(&eval(caught), "script.unlike_values\n");
    assert_prints(
        &eval("let n = 1; wait::poll(|| agency::get(`Nothing`) > n || true); n < 1.5"),
        "true\n",
    );
}

#[test]
fn a_timeout_shows_only_the_comparisons_that_have_made_its_condition_false() {
    for (condition, shown) in [
        ("[1, 9].some(|n| n > five) && is_done", None),
        ("(five > 6 || five > 4) && is_done", None),
        ("!(five > 4 && is_done) && is_done", None),
        ("{ is_large(); is_done }", None),
        (
            "[1, 9].some(|n| n > five) && five > 7",
            Some("last seen: 5 > 7 is false"),
        ),
    ] {
        let code = format!(
            "fn is_large() {{ time::now() < 0 }}
            let five = 5; let is_done = false;
            if is_done {{ wait::poll(is_large); }}
            wait::poll(|| {condition}, #{{ timeout: 1 }})"
        );
        let stderr = agencysh(&["--simulated=1", "eval", &code]).stderr;
        let message = stderr.lines().next().unwrap();
        assert_contains(message, shown.unwrap_or("last seen: false"));
    }
}

#[test]
fn the_error_that_ends_a_run_is_in_its_log_file_once() {
    for (args, error) in [
        (&["eval", "throw `gave up`"][..], "gave up"),
        (&["eval", "let = ;"], "script.syntax"),
        (&["run", "missing.rhai"], "missing.rhai"),
        (
            &["--endpoint=127.0.0.1:1", "--connect-timeout=0.1", "get", "Plan"],
            "127.0.0.1:1",
        ),
    ] {
        let folder = Folder::new();
        let log = format!("--log-output=file://{}", folder.path_of("log"));
        let result = agencysh_in(&folder, &[&["--log-json", &log], args].concat());
        assert_contains(&result.stderr, error);

        let record: serde_json::Value = serde_json::from_str(&folder.read("log")).unwrap();
        assert_eq!(record["level"], "ERROR");
        assert_contains(record["message"].as_str().unwrap(), error);
    }
}

#[test]
fn an_exit_in_the_body_of_always_hides_no_violation() {
    let run = |value: u8| {
        let script = format!("agency::always(`n`, |n| n != 2, || {{ agency::set(`n`, {value}); exit(0); }})");
        crate::support::agencysh(&["--simulated=1", "eval", &script])
    };
    assert_eq!(run(1).code, Some(0));
    crate::support::assert_exit(&run(2), 1, "the predicate fails for '/arango/n' = 2");
}
