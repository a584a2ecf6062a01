//! `port`: JavaScript is translated, and the result runs.

use super::files::UNTRANSLATABLE;
use crate::support::{Folder, agencysh, agencysh_in, assert_contains};

#[test]
fn a_list_of_lodash_is_shared_without_any_other_function_of_js() {
    let source = "const _ = require('lodash');\n\
                  const names = _.uniq(['b', 'a', 'b']);\n\
                  const same = names;\n\
                  same.push('c');\n\
                  print(names, names.sort().join());\n";
    let folder = ported(source);
    assert_eq!(
        agencysh_in(&folder, &["run", "suite.rhai"]).stdout,
        "[ \"a\", \"b\", \"c\" ] a,b,c\n"
    );
}

#[test]
fn a_function_can_replace_a_member_of_the_module_that_it_gets() {
    let source = "const internal = require('internal');\n\
                  function stub(module) { module.time = () => 5; }\n\
                  stub(internal);\n\
                  print(internal.time());\n";
    let folder = ported(source);
    for file in ["suite.js", "suite.rhai"] {
        assert_eq!(agencysh_in(&folder, &["run", file]).stdout, "5\n", "{file}");
    }
}

#[test]
fn only_names_that_javascript_lacks_are_to_be_declared() {
    let folder = Folder::new();
    folder.file("names.js", "Reflect.has({}, 'a');\nfoo(1);\n");
    let output = agencysh_in(&folder, &["port", "names.js"]);

    let report = format!("{}{}", output.stdout, output.stderr);
    for expected in [
        "the name Reflect has no translation: it is built into JavaScript",
        "the name foo has no translation: nothing declares it",
    ] {
        assert!(report.contains(expected), "{report}");
    }
}

/// Translates `suite.js` and returns the folder with it.
fn ported(source: &str) -> Folder {
    let folder = Folder::new();
    let file = folder.file("suite.js", source);
    let output = agencysh(&["port", "--strict", &file]);
    assert_eq!(output.code, Some(0), "{}{}", output.stdout, output.stderr);
    folder
}

/// Names and verdicts of the tests that `agencysh test` runs in a folder, with these options.
#[track_caller]
fn tested(folder: &Folder, options: &[&str]) -> Vec<String> {
    let path = folder.path().display().to_string();
    let mut arguments = vec!["test", "--simulated=1", "--no-dump", "--output-directory", &path, &path];
    arguments.extend(options);
    let output = agencysh(&arguments);
    let verdicts = output.stdout.lines().filter_map(|line| {
        let (verdict, test) = line.split_once(' ')?;
        let name = test.trim_start().split_once("suite.rhai::")?.1.split(' ').next()?;
        match verdict {
            "ok" | "FAILED" => Some(format!("{verdict} {name}")),
            _ => None,
        }
    });
    verdicts.collect()
}

/// The tests share `list`; `fill` is a function of the suite.
const SUITE: &str = "const jsunity = require('jsunity');
function ListSuite () {
  const names = ['a', 'b'];
  let list;
  const fill = (more) => { list = names.concat(more); };
  return {
    setUp: function () { fill([]); },
    testZFill: function () { fill(['c']); assertEqual(['a', 'b', 'c'], list); },
    testAgainURL: function () { list.push('x'); assertEqual(3, list.length); },
    testFails: function () { assertTrue(list.includes('c'), 'no c'); }
  };
}
jsunity.run(ListSuite);
return jsunity.done();
";

#[test]
fn a_suite_becomes_a_test_file_that_also_runs_as_in_arangosh() {
    let folder = ported(SUITE);
    let script = folder.path().join("suite.rhai");
    let text = std::fs::read_to_string(&script).unwrap();
    assert!(text.contains("\nfn test_z_fill() {\n"), "{text}");

    let output = agencysh(&["run", &script.display().to_string()]);
    assert_eq!(
        output.stdout,
        "PASSED testZFill\nPASSED testAgainURL\nFAILED testFails\n2 passed, 1 failed\n"
    );
    assert_eq!(
        tested(&folder, &[]),
        ["ok test_z_fill", "ok test_again_url", "FAILED test_fails"],
        "in the order of the file"
    );
    assert_eq!(tested(&folder, &["--filter", "test_z*"]), ["ok test_z_fill"]);
}

#[test]
fn tests_that_a_suite_creates_are_run_one_by_one() {
    let source = "const jsunity = require('jsunity');
function sized (limit) {
  let list;
  return {
    setUp: () => { list = []; },
    tearDownAll: () => print('last ' + limit),
    testFill: function () { while (list.length < limit) { list.push(1); } assertEqual(limit, list.length); },
    testSmall: () => assertTrue(limit < 5)
  };
}
function ShortSuite () { return sized(2); }
function LongSuite () { const suite = sized(8); suite.testOwn = () => {}; return suite; }
jsunity.run(ShortSuite);
jsunity.run(LongSuite);
return jsunity.done();
";
    let folder = ported(source);
    let all = [
        "ok testFill",
        "ok testSmall",
        "ok testFill_LongSuite",
        "FAILED testSmall_LongSuite",
        "ok testOwn",
    ];
    assert_eq!(tested(&folder, &[]), all);
    assert_eq!(tested(&folder, &["--filter", "testFill*"]), [all[0], all[2]]);

    let output = agencysh(&["run", &folder.path_of("suite.rhai")]);
    assert!(
        output.stdout.ends_with("last 8\n4 passed, 1 failed\n"),
        "{}",
        output.stdout
    );
}

#[test]
fn leftovers_are_listed_and_fail_a_strict_run() {
    let folder = Folder::new();
    let file = folder.file("query.js", format!("print(1);\n{UNTRANSLATABLE}"));
    let output = agencysh(&["port", "--strict", &file]);
    assert_eq!(output.code, Some(1));
    assert_contains(&output.stdout, "query.js:2: ");

    assert_eq!(agencysh(&["port", &file]).code, Some(0));
}

#[test]
fn port_can_be_repeated_and_discards_an_edit_only_by_force() {
    let folder = Folder::new();
    let port = |options: &[&str], code: i32, part: &str| {
        let result = agencysh_in(&folder, &[&["port", "."], options].concat());
        assert!(result.code == Some(code) && result.stdout.contains(part), "{result:?}");
        result.stdout
    };
    let printed = || agencysh_in(&folder, &["run", "a.rhai"]).stdout;

    folder.file("a.js", "print('first');\n");
    port(&[], 0, "0 failed\n");
    for file in ["a.js", "a.rhai"] {
        folder.file(file, folder.read(file).replace('\n', "\r\n"));
    }
    port(&[], 0, "1 up to date");

    folder.file("a.js", "print('second');\n");
    port(&[], 0, "0 failed\n");
    folder.file("a.rhai", folder.read("a.rhai").replace("second", "edited"));
    port(&[], 0, "a.rhai: kept");

    folder.file("a.js", "print('third');\n");
    let conflict = port(&[], 1, "'a.rhai' has been edited");
    assert!(folder.read("a.rhai").contains("edited") && printed().is_empty());

    let mut script = folder.read("a.rhai");
    let old_hash = script.find("source ").unwrap()..script.find(',').unwrap();
    script.replace_range(old_hash, conflict.split('`').nth(1).unwrap());
    folder.file("a.rhai", script);
    port(&[], 0, "a.rhai: kept");

    port(&["--force"], 0, "a.rhai: overwritten");
    assert_eq!(printed(), "third\n");

    folder.file("a.rhai", "print(`by hand`);");
    port(&[], 1, "was not ported from this file");
}

#[test]
fn a_ported_script_shares_a_ported_module_with_the_javascript_that_it_uses() {
    let folder = Folder::new();
    folder.file("counter.js", "let count = 0; exports.next = () => ++count;");
    folder.file("other.js", "exports.next = () => require('./counter').next();");
    folder.file(
        "main.js",
        "print(require('./counter').next(), require('./other').next());",
    );

    for file in ["main.js", "counter.js", "main.js"] {
        assert_eq!(agencysh_in(&folder, &["port", "--strict", file]).code, Some(0));
        assert_eq!(agencysh_in(&folder, &["run", "main.rhai"]).stdout, "1 2\n");
    }
    assert!(!folder.path().join("other.rhai").exists());
}

#[test]
fn folders_are_translated_to_another_folder_with_a_report_as_json() {
    let folder = Folder::new();
    folder.file("in/a.js", "exports.f = () => 1;\n");
    folder.file("in/b/c.js", "const a = require('../a');\nprint(a.f());\n");
    let from = folder.path_of("in");
    let to = folder.path_of("out");

    let output = agencysh(&["port", "--format", "json", "--output", &to, &from]);
    assert_eq!(output.code, Some(0), "{}", output.stderr);

    let report: serde_json::Value = serde_json::from_str(&output.stdout).expect("JSON");
    assert_eq!(report["summary"]["complete"], 2);
    assert_eq!(agencysh(&["run", &format!("{to}/b/c.rhai")]).stdout, "1\n");
}

#[test]
fn nothing_is_written_outside_of_the_output_folder() {
    let folder = Folder::new();
    let at = |name: &str| folder.path().join(name);
    let absolute = folder.file("lib/absolute.js", "exports.f = () => 1;\n");
    folder.file("lib/above.js", "exports.f = () => 1;\n");
    folder.file(
        "in/a.js",
        format!("require('../lib/above').f();\nrequire('{absolute}').f();\n"),
    );
    folder.file("in/linked/b.js", "print(1);\n");
    folder.file("in/c.js", "print(1);\n");

    std::fs::create_dir_all(at("work/out")).unwrap();
    std::os::unix::fs::symlink(at("lib"), at("work/out/linked")).unwrap();
    std::os::unix::fs::symlink(at("lib/c.rhai"), at("work/out/c.rhai")).unwrap();

    let [from, to] = ["in", "work/out"].map(|name| at(name).display().to_string());
    let output = agencysh(&["port", "--force", "--output", &to, &from]);
    assert_eq!(output.code, Some(1));
    assert_eq!(
        output.stdout.matches("is a symbolic link").count(),
        2,
        "{}",
        output.stdout
    );
    assert_eq!(
        agencysh(&["run", &format!("{to}/a.rhai")]).code,
        Some(0),
        "its modules stay where they are"
    );
    let entries = ["lib", "work"].map(|name| at(name).read_dir().unwrap().count());
    assert_eq!(entries, [2, 1]);
}

#[test]
fn the_findings_of_a_module_count_if_it_is_named_and_until_they_are_completed() {
    let folder = Folder::new();
    folder.file("agencysh.toml", "module-path = [\"lib\"]");
    folder.file(
        "lib/shop/tax.js",
        format!("exports.rate = () => 19;\nexports.old = () => {{ {UNTRANSLATABLE} }};\n"),
    );
    folder.file("tests/a.js", "print(require('shop/tax').rate());\n");
    assert_eq!(agencysh_in(&folder, &["port", "--strict", "tests"]).code, Some(0));
    assert_eq!(agencysh_in(&folder, &["check", "tests/a.rhai"]).code, Some(0));
    assert!(!folder.path().join("lib/shop/tax.rhai").exists());

    let port = || agencysh_in(&folder, &["port", "--strict", "tests", "lib"]);

    for summary in ["0 failed; 1 up to date\n", "0 failed; 2 up to date\n"] {
        let result = port();
        assert_eq!(result.code, Some(1));
        assert!(
            result.stdout.starts_with("lib/shop/tax.js:2: ") && result.stdout.ends_with(summary),
            "{result:?}"
        );
    }
    assert!(folder.path().join("lib/shop/tax.rhai").is_file());

    let script = folder.read("lib/shop/tax.rhai");
    let (header, _) = script.split_once("\n\n").unwrap();
    folder.file("lib/shop/tax.rhai", format!("{header}\nfn rate() {{ 7 }}\n"));
    assert_eq!(port().code, Some(0));
    assert_eq!(agencysh_in(&folder, &["tests/a.rhai"]).stdout, "7\n");
}

#[test]
fn modules_of_the_module_path_go_below_the_output_folder_by_their_names() {
    let folder = Folder::new();
    folder.file("lib/shop/tax.js", "exports.rate = () => 19;\n");
    folder.file("in/deep/a.js", "print(require('shop/tax').rate());\n");

    let result = agencysh_in(
        &folder,
        &[
            "port",
            "--strict",
            "--module-path",
            "lib",
            "--output",
            "out",
            "in",
            "lib/shop/tax.js",
        ],
    );
    assert_eq!(result.code, Some(0), "{result:?}");
    assert_eq!(
        agencysh_in(&folder, &["--module-path", "out", "out/deep/a.rhai"]).stdout,
        "19\n"
    );
    assert!(!folder.path().join("lib/shop/tax.rhai").exists());

    folder.file("other/deep/a.js", "print(2);\n");
    let result = agencysh_in(
        &folder,
        &[
            "port",
            "--force",
            "--module-path",
            "lib",
            "--output",
            "out",
            "in",
            "other",
        ],
    );
    assert_contains(&result.stdout, "is already the translation of 'in/deep/a.js'");
}

#[test]
fn an_error_of_check_is_a_finding_at_the_line_of_the_javascript() {
    let folder = Folder::new();
    folder.file("tax.js", "exports.rate = function () { return 19; };\n");
    folder.file("tax.rhai", "fn renamed() { 19 }\n");
    folder.file("a.js", "const tax = require('./tax');\n\n\n\nprint(tax.rate());\n");

    let result = agencysh_in(&folder, &["port", "--strict", "a.js"]);
    assert_eq!(result.code, Some(1));
    assert!(
        result.stdout.starts_with("a.js:5: code that `check` rejects"),
        "{result:?}"
    );
}

#[test]
fn the_report_of_a_large_tree_is_short_and_a_syntax_error_stops_no_other_file() {
    let folder = Folder::new();
    folder.file("a.js", "let = = 2;\n");
    for number in 0..30 {
        folder.file(&format!("b{number:02}.js"), UNTRANSLATABLE.repeat(10));
    }

    let result = agencysh_in(&folder, &["port", "."]);
    assert_eq!(result.code, Some(1));
    assert_eq!(result.stdout.lines().count(), 7, "{}", result.stdout);
    for part in [
        "  also at b00.js:2\n",
        "  and 297 more places in 30 files\n",
        "a.js: not translated",
        "(300 places), 1 failed",
    ] {
        assert!(result.stdout.contains(part), "{part}: {}", result.stdout);
    }
    assert!(folder.path().join("b29.rhai").is_file());
}

#[test]
fn a_loaded_file_shares_its_names_in_whatever_order_the_files_are_ported() {
    let folder = Folder::new();
    folder.file("part.js", "var n = 5; function f() { return n; }");
    folder.file(
        "main.js",
        "require('internal').load('./part.js'); print(typeof f, typeof n);",
    );

    for path in ["main.js", "part.js", "main.js", ".", "part.js"] {
        assert_eq!(agencysh_in(&folder, &["port", "--strict", path]).code, Some(0));
        assert_eq!(
            agencysh_in(&folder, &["run", "main.rhai"]).stdout,
            "function number\n",
            "{path}"
        );
    }
}
