//! JavaScript files are run, checked and tested without `port`.

use crate::support::{Folder, agencysh_in, assert_contains};

/// Nothing translates this.
pub(crate) const UNTRANSLATABLE: &str = "with (Math) { print(1); }\n";

/// A suite with a test that passes, and one that fails in line 7.
const SUITE: &str = "const jsunity = require('jsunity');
const helper = require('./helper');
function Suite () {
  return {
    testGood: function () { assertEqual(1, helper.one()); },
    testBad: function () {
      assertEqual(2, helper.one());
    }
  };
}
jsunity.run(Suite);
return jsunity.done();
";

#[test]
fn a_file_runs_with_its_modules_and_nothing_is_written() {
    let folder = Folder::new();
    folder.file("agencysh.toml", "module-path = [\"lib\"]");
    folder.file("lib/shop/prices.js", "exports.half = (n) => n / 2;\n");
    folder.file(
        "main.js",
        "#!/usr/bin/arangosh\nconst prices = require('shop/prices');\nprint(prices.half(7));\n",
    );

    for args in [
        &["main.js"][..],
        &["--server.endpoint", "none", "--javascript.execute", "main.js"],
    ] {
        let result = agencysh_in(&folder, args);
        assert_eq!((result.code, &*result.stdout, &*result.stderr), (Some(0), "3.5\n", ""));
    }
    assert_eq!(agencysh_in(&folder, &["check", "main.js"]).code, Some(0));

    let entries = [".", "lib/shop"].map(|name| folder.path().join(name).read_dir().unwrap().count());
    assert_eq!(entries, [3, 1]);
}

#[test]
fn a_file_gets_a_coordinator_unless_servers_are_selected() {
    let folder = Folder::new();
    folder.file(
        "init.js",
        "db._create('notes');\nprint(db._collection('notes').name());\n",
    );
    let result = agencysh_in(&folder, &["init.js"]);
    assert_eq!(result.stdout, "notes\n", "{}", result.stderr);
    assert_eq!(agencysh_in(&folder, &["--endpoint", "none", "init.js"]).code, Some(1));
}

#[test]
fn a_script_in_the_background_shares_the_connection_and_the_module_path() {
    let folder = Folder::new();
    folder.file("lib/note.js", "exports.text = 'from a shell';\n");
    folder.file("child.js", "print(db._name(), require('note').text);");
    folder.file(
        "main.rhai",
        r#"js::evaluate("db._createDatabase('shop'); db._useDatabase('shop')");
           process::status(process::start_script("child.js").pid, #{ wait: true });"#,
    );

    let result = agencysh_in(&folder, &["--embedded=1,1,1", "--module-path=lib", "main.rhai"]);
    assert_eq!(result.stdout, "shop from a shell\n", "{}", result.stderr);
}

#[test]
fn errors_show_the_lines_of_the_javascript() {
    let folder = Folder::new();
    folder.file(
        "lib.js",
        "'use strict';\n\n\n\nexports.fail = function (n) {\n  throw new Error('no ' + n);\n};\n",
    );
    folder.file(
        "main.js",
        "const lib = require('./lib'); let a = 1; let b = 2;\nlib.fail(a + b);\n",
    );

    let result = agencysh_in(&folder, &["main.js"]);
    assert_eq!(result.code, Some(1));
    for part in [
        "no 3",
        "lib.js:6:3",
        "6 |   throw new Error('no ' + n);",
        "called at main.js:2:1",
    ] {
        assert!(result.stderr.contains(part), "{part}: {}", result.stderr);
    }

    folder.file("broken.js", "print(1);\nlet = = 2;\n");
    let result = agencysh_in(&folder, &["broken.js"]);
    assert_eq!((result.code, &*result.stdout), (Some(1), ""));
    assert_contains(&result.stderr, "'broken.js'");
    assert_contains(&result.stderr, "line 2");
    assert!(agencysh_in(&folder, &["missing.js"]).stderr.contains("script.missing"));
}

#[test]
fn a_place_without_translation_ends_a_run_that_reaches_it_and_fails_check() {
    let folder = Folder::new();
    folder.file(
        "main.js",
        format!("print('before');\nif (Date.now() > 0)\n{UNTRANSLATABLE}"),
    );

    let result = agencysh_in(&folder, &["main.js"]);
    assert_eq!((result.code, &*result.stdout), (Some(1), "before\n"));
    let note = "note: 1 place without translation; see `agencysh port --stdout main.js`\n";
    assert!(
        result.stderr.starts_with(note) && result.stderr.contains("3 | with (Math)"),
        "{}",
        result.stderr
    );

    let result = agencysh_in(&folder, &["check", "main.js"]);
    assert_eq!((result.code, &*result.stdout), (Some(1), ""));
    assert_contains(&result.stderr, "main.js:3:1");
}

#[test]
fn imports_prefer_the_language_of_the_importer_and_fall_back_to_the_other() {
    let folder = Folder::new();
    for name in ["both", "old"] {
        folder.file(
            &format!("{name}.js"),
            "exports.language = function () { return 'js'; };\n",
        );
    }
    for name in ["both", "new"] {
        folder.file(&format!("{name}.rhai"), "fn language() { \"rhai\" }\n");
    }
    folder.file(
        "main.js",
        "const a = require('./both');\nconst b = require('./new');\n\
         print(a.language(), b.language());\n",
    );
    folder.file(
        "main.rhai",
        "import \"both\" as a; import \"old\" as b; print(a::language(), b::language());",
    );

    for (file, expected) in [("main.js", "js rhai\n"), ("main.rhai", "rhai js\n")] {
        let result = agencysh_in(&folder, &[file]);
        assert_eq!(result.stdout, expected, "{}", result.stderr);
    }
}

#[test]
fn the_translator_reads_only_what_imports_may_read() {
    let folder = Folder::new();
    folder.file("private/key.js", "exports.key = () => 'swordfish';\n");
    folder.file("public/main.js", "print(require('../private/key').key());\n");
    assert_eq!(agencysh_in(&folder, &["public/main.js"]).stdout, "swordfish\n");

    let result = agencysh_in(&folder, &["--fs-root", "public", "public/main.js"]);
    assert_eq!((result.code, &*result.stdout), (Some(1), ""));
    assert!(!result.stderr.contains("swordfish"), "{}", result.stderr);
}

#[test]
fn a_folder_has_suites_or_their_translations_but_no_helpers() {
    let folder = Folder::new();
    folder.file("agencysh.toml", "[cluster]\nagents = 1");
    let helper = "const jsunity = require('jsunity');\nexports.one = () => 1;\n\
                  exports.start = (suite) => jsunity.run(suite);\n";
    folder.file("helper.js", helper);
    folder.file("suite.js", SUITE);
    folder.file("slow-nightly.js", SUITE);
    let tested = || agencysh_in(&folder, &["test", "--no-dump"]);

    let result = tested();
    assert_eq!(result.code, Some(1));
    for part in [
        "suite.js:7:7",
        "7 |       assertEqual(2, helper.one());",
        "1 passed",
        "1 failed",
    ] {
        assert!(result.stdout.contains(part), "{part}: {result:?}");
    }
    assert!(!result.stdout.contains("helper.js"), "{}", result.stdout);

    assert_eq!(agencysh_in(&folder, &["port", "suite.js"]).code, Some(0));
    let result = tested();
    assert_contains(&result.stdout, "suite.rhai::");
    assert_contains(&result.stdout, "1 failed");
    assert!(
        !result.stdout.contains("suite.js") && !result.stdout.contains("helper.rhai"),
        "{result:?}"
    );
}

#[test]
fn recursive_inner_functions_are_freed() {
    let folder = Folder::new();
    folder.file(
        "main.js",
        "function round(text) {
           function ping(n) { return n ? pong(n - 1) : text.length; }
           const pong = (n) => [n].map(ping)[0];
           return function again(n) { return n ? again(n - 1) : ping(2); };
         }
         const megabyte = 'x'.repeat(1000000);
         for (let i = 0; i < 150; i++) { round(megabyte + i)(1); }",
    );
    let result = agencysh_in(&folder, &["--endpoint", "none", "--max-memory", "50000000", "main.js"]);
    assert_eq!(result.code, Some(0), "{}", result.stderr);
}

#[test]
fn a_run_that_is_certain_to_stop_does_not_start() {
    let folder = Folder::new();
    for (file, second_line, stdout) in [
        ("a.js", "var n = new Proxy({}, {}).n;", ""),
        ("a.js", "require('fs').readDecrypt();", ""),
        ("a.rhai", "fs::no_such_function();", ""),
        ("a.js", "undeclared();", "1\n"),
        (
            "a.js",
            "if (ARGUMENTS.length) { process.exit(0); } new Proxy({}, {});",
            "1\n",
        ),
    ] {
        folder.file(file, format!("print(1);\n{second_line}\n"));
        let result = agencysh_in(&folder, &["--endpoint", "none", file]);
        assert_eq!((result.code, &*result.stdout), (Some(1), stdout), "{second_line}");
        assert_contains(&result.stderr, &format!("--> {file}:2:"));
    }
}
