//! `check`: static analysis of scripts.

use crate::markdown::examples;
use crate::support::{Folder, agencysh, agencysh_in, assert_contains, assert_exit};

#[test]
fn findings_are_available_as_json() {
    let folder = Folder::new();
    let script = folder.file("a.rhai", "\n  fs::raed(1);");
    let result = agencysh(&["check", "--json", &script]);
    assert_eq!((result.code, result.stderr.as_str()), (Some(1), ""));

    let findings: serde_json::Value = serde_json::from_str(&result.stdout).unwrap();
    assert_eq!(
        (&findings[0]["file"], &findings[0]["line"]),
        (&script.into(), &2.into()),
        "{findings}"
    );
    assert_eq!(findings[0]["severity"], "error");
}

#[test]
fn unknown_variables_and_syntax_errors_are_found_in_each_file() {
    let folder = Folder::new();
    let first = folder.file("a.rhai", "let x = 1;\nprint(y);");
    let second = folder.file("b.rhai", "print(1");
    let result = agencysh(&["check", &first, &second]);
    assert_exit(&result, 1, "script.unknown_variable");
    assert_contains(&result.stderr, "a.rhai:2:7");
    assert_contains(&result.stderr, "script.syntax");
    assert_contains(&result.stderr, "b.rhai:1:");
}

#[test]
fn the_scripts_of_the_project_pass_without_a_warning() {
    let root = env!("CARGO_MANIFEST_DIR");
    let scripts: Vec<String> = [
        "xtask/benches",
        "xtask/benches/features",
        "scripts",
        "scripts/examples",
        "scripts/scenarios",
        "stdlib",
        "crates/javascript/js/arangosh",
        "crates/javascript/js/arangosh/support",
        "src/console/keys",
        "src/console/keys/commands",
        "src/console/display",
        "src/parts/javascript/prompt",
        "tests/recordings/exchanges",
        "tests/cli/keys",
        "tests/javascript/arangosh",
        "tests/script/natives",
        "tests/stdlib",
    ]
    .iter()
    .flat_map(|folder| std::fs::read_dir(format!("{root}/{folder}")).unwrap())
    .map(|entry| entry.unwrap().path())
    .filter(|path| path.extension().is_some_and(|extension| extension == "rhai"))
    .map(|path| path.to_string_lossy().into_owned())
    .collect();

    let mut args = vec!["check"];
    args.extend(scripts.iter().map(String::as_str));
    let result = agencysh(&args);
    assert_eq!((result.code, result.stderr.as_str()), (Some(0), ""));
    assert!(scripts.len() >= 3);
}

#[test]
fn correct_scripts_have_no_false_positives() {
    let folder = Folder::new();
    folder.file("more.rhai", "fn triple(x) { x * 3 }");
    folder.file(
        "lib.rhai",
        "import \"more\" as more;\nfn double(x) { x * 2 }\nfn deep(x) { more::triple(x) }\nexport const ANSWER = 42;",
    );
    let script = folder.file(
        "a.rhai",
        r#"
            import "assert" as check;
            import "lib" as lib;
            import "lib" as other;
            const LIMIT = 5;
            fn helper(a) { a + 1 }
            fn method() { this.x += 1; this.x }
            fn plus(a) { plus(a, 2) }
            fn plus(a, b) { a + b }
            let m = #{ x: 1, f: |a| a + 1, nested: #{ g: |b| b }, it: |a, b, c| a };
            m.method(); m.f(2); m.nested.g(3); m.it(1, 2, 3);
            m["h"] = |x| x;
            m.h(1);
            let fp = Fn("helper");
            fp.call(1); call(fp, 1); let own = helper; own.call(2); fp.curry(1).call();
            check::equal([1, 2, 3].map(|x| helper(x)).filter(|x| x > 2).reduce(|a, b| (a ?? 0) + b), 7);
            let sorted = [2, 1]; sorted.sort(|a, b| a - b); sorted.push(3); sorted += 4; sorted.insert(0, 1);
            sorted.retain(|x| x > 1); sorted.drain(|x| x > 3);
            check::equal(lib::double(2) + other::deep(3), 13);
            print(lib::ANSWER + LIMIT); print();
            let s = "abc"; s.pad(5, 'x'); s.split(","); s.sub_string(1); s.sub_string(1, 1); s.replace("a", "b");
            let a = agency::current();
            a.set("x", 1); a.update("x", |v| v + 1); a.increment("x"); a.increment("x", 2);
            a.unique_id(); a.unique_id(3);
            a.push("l", 1); a.pop("l"); set(a, "x", 4); a.wait_until("x", |v| v == 4);
            switch a.get("x") { 1 => print("one"), 2..5 => print("few"), _ => print("more") }
            for (item, index) in [1, 2] { print(`${item} ${index}`); }
            if is_def_fn("helper", 1) && !is_def_var("zzz") { print(type_of(m) + m.type_of()); }
            let b = blob(3, 1); b.push(1); debug(b.len()); m?.x ?? 5;
            try { throw "x" } catch (error) { print(error) }
            let n = 5; n.to_string(); n.is_odd(); max(1, 2); parse_int("5"); 1.5.floor(); PI(); range(0, 5, 2);
            plus(1); plus(1, 2); eval("1 + 1"); timestamp().elapsed;
        "#,
    );

    let result = agencysh(&["check", &script]);
    assert_eq!((result.code, &*result.stdout, &*result.stderr), (Some(0), "", ""));
}

#[test]
fn a_word_in_the_documentation_is_not_an_option() {
    let folder = Folder::new();
    let script = r#"dump::agency(agency::current(), #{ output_directory: "x" });"#;

    let result = agencysh(&["check", &folder.file("a.rhai", script)]);

    assert_contains(&result.stderr, "has no option 'output_directory'");
}

#[test]
fn import_cycles_are_found() {
    let folder = Folder::new();
    let first = folder.file("first.rhai", "import \"second\" as s;");
    folder.file("second.rhai", "import \"third\" as t;");
    folder.file("third.rhai", "import \"second\" as s;");
    let own = folder.file("own.rhai", "\nimport \"own\" as o;");

    for (script, line) in [(&first, 1), (&own, 2)] {
        let result = agencysh(&["check", script]);
        assert_exit(&result, 1, "error[import.cycle]");
        assert_contains(&result.stderr, &format!("{script}:{line}:"));
    }

    // Imports in functions are loaded on call; importing a module twice is not a cycle.
    let lazy = folder.file("lazy.rhai", "import \"a\" as a; import \"b\" as b; a::f();");
    folder.file("a.rhai", "import \"b\" as b; fn f() { import \"lazy\" as l; }");
    folder.file("b.rhai", "export const X = 1;");
    let result = agencysh(&["check", &lazy]);
    assert_eq!((result.code, result.stderr.as_str()), (Some(0), ""));
}

#[test]
fn all_errors_of_a_file_are_reported() {
    let folder = Folder::new();
    let script = folder.file(
        "a.rhai",
        "let x = y + 1;\n\
         fn f(a) {\n    let b = a +;\n    b ? 1 : 2\n}\n\
         fn g( { 1 }\n\
         let fun = |x| x;\n\
         fun.call(f(x));\n\
         fs::raed(\"x\");\n\
         g();",
    );

    let result = agencysh(&["check", &script]);
    let lines: Vec<&str> = result
        .stderr
        .lines()
        .filter_map(|line| line.split("a.rhai:").nth(1))
        .collect();
    assert_eq!(lines, ["1:9", "3:16", "4:7", "6:7", "9:5"], "{}", result.stderr);
}

#[test]
fn imported_files_are_checked_too_and_a_run_shows_their_warnings() {
    let folder = Folder::new();
    folder.file("inner.rhai", "fn half() { 1 / 2 }");
    folder.file(
        "outer.rhai",
        "import \"inner\" as inner; fn make() { #{ count: || this.len() } }",
    );
    let script = folder.file(
        "a.rhai",
        "import \"outer\" as outer; try { outer::make().count(); } catch {}",
    );

    for command in ["check", "run"] {
        let result = agencysh(&[command, &script]);
        assert_eq!(
            (result.code, kinds(&result.stderr)),
            (Some(i32::from(command == "check")), vec!["warning.integer_division"]),
            "{result:?}"
        );
        assert!(result.stderr.contains("inner.rhai:1:15"), "{result:?}");
    }
}

/// The kinds of the errors and warnings in a report.
fn kinds(stderr: &str) -> Vec<&str> {
    let titles = stderr
        .lines()
        .filter_map(|line| line.strip_prefix("error[").or(line.strip_prefix("warning[")));
    titles.filter_map(|title| title.split(']').next()).collect()
}

const PAGE: &str = include_str!("../../../../docs/reference/check.md");

#[test]
fn the_errors_of_the_page_are_reported() {
    let folder = Folder::new();
    let rows = PAGE
        .lines()
        .filter_map(|row| row.strip_prefix("| `")?.strip_suffix("` |")?.split_once("` | `"));
    let rows: Vec<_> = rows.collect();

    for (kind, example) in &rows {
        let result = agencysh(&["check", &folder.file("a.rhai", example.replace("\\|", "|"))]);
        assert_eq!(
            (result.code, kinds(&result.stderr)),
            (Some(1), vec![*kind]),
            "{result:?}"
        );
    }
    assert!(rows.len() > 5);
}

/// The comment of an example is its output: this fails, too, if Rhai no longer needs a rule.
#[test]
fn the_warnings_of_the_page_are_reported_and_true() {
    let folder = Folder::new();
    let sections: Vec<&str> = PAGE.split("\n### `").skip(1).collect();

    for section in &sections {
        let (kind, _) = section.split_once('`').unwrap();
        let example = examples(section, "rhai").remove(0);
        let script = folder.file("a_test.rhai", &example);

        let checked = agencysh(&["check", &script]);
        assert_eq!(
            (checked.code, kinds(&checked.stderr)),
            (Some(1), vec![kind]),
            "{checked:?}"
        );

        let run = agencysh(&["run", "--embedded=1", &script]);
        let (_, output) = example.rsplit_once(" // ").unwrap();
        assert_eq!(
            (run.stdout.as_str(), kinds(&run.stderr)),
            (output, vec![kind]),
            "{run:?}"
        );
    }
    assert!(sections.len() > 10);
}

#[test]
fn folders_and_the_working_directory_are_checked() {
    let folder = Folder::new();
    let check = |args: &[&str]| agencysh_in(&folder, &[&["check"], args].concat());
    assert!(check(&[]).stderr.contains("there are no scripts in '.'"));

    folder.file("good/a.rhai", "print(1);");
    folder.file("good/.hidden/b.rhai", "tiem::now();");
    folder.file("bad/deep/c.rhai", "tiem::now();");

    assert_eq!(check(&["good"]).code, Some(0));
    for args in [&[][..], &["bad"]] {
        let result = check(args);
        assert_exit(&result, 1, "--> bad/deep/c.rhai:1");
    }
}

#[test]
fn only_check_warns_about_a_breakpoint() {
    let folder = Folder::new();
    for (name, text) in [
        ("a.rhai", "fn f() {\n    breakpoint();\n    7\n}\nprint(f());"),
        ("a.js", "if (true)\n    debugger;\nprint(7);"),
        (
            "b.js",
            "function breakpoint() {\n    debugger;\n    return 7;\n}\nprint(breakpoint());",
        ),
    ] {
        let script = folder.file(name, text);
        let checked = agencysh(&["check", &script]);
        assert_eq!(
            (checked.code, kinds(&checked.stderr)),
            (Some(i32::from(name == "a.rhai")), vec!["warning.breakpoint"]),
            "{checked:?}"
        );
        assert!(checked.stderr.contains(&format!("{name}:2:")), "{checked:?}");

        let run = agencysh(&["run", &script]);
        assert_eq!((run.code, &*run.stdout), (Some(0), "7\n"), "{run:?}");
        assert!(!run.stderr.contains("warning.breakpoint"), "{run:?}");
    }
}
