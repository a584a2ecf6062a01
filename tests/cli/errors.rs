//! Reports of uncaught errors.

use crate::support::{Folder, agencysh, assert_contains, with_enough_time};

fn stderr(code: &str) -> String {
    let result = agencysh(&["eval", code]);
    assert_eq!(result.code, Some(1), "{}", result.stderr);
    result.stderr
}

#[test]
fn er5_an_uncaught_error_shows_number_message_file_and_line_with_a_caret() {
    let folder = Folder::new();
    let script = folder.file("a.rhai", "let x = 1;\n  fs::read(\"/no/such/file\");\n");
    let result = agencysh(&[&script]);
    assert_eq!(result.code, Some(1));

    let expected = [
        "error[fs.not_found]: ",
        "(error 14)",
        "a.rhai:2:7\n",
        "2 |   fs::read(\"/no/such/file\");\n",
        "  |       ^\n",
    ];
    for part in expected {
        assert!(result.stderr.contains(part), "{part:?} is missing:\n{}", result.stderr);
    }
}

#[test]
fn errors_in_modules_show_their_location_and_the_call_stack() {
    let folder = Folder::new();
    folder.file(
        "m.rhai",
        "fn outer() { inner() }\nfn inner() {\n    throw \"broken\";\n}",
    );
    let script = folder.file("a.rhai", "import \"m\" as m;\nm::outer();");

    let stderr = agencysh(&[&script]).stderr;
    assert!(stderr.contains("error[script.thrown]: broken"), "{stderr}");
    assert!(stderr.contains("m.rhai:3:5\n"), "{stderr}");
    assert!(
        stderr.contains("in inner, called at") && stderr.contains("m.rhai:1:14"),
        "{stderr}"
    );
    assert!(
        stderr.contains("in outer, called at") && stderr.contains("a.rhai:2:4"),
        "{stderr}"
    );
}

#[test]
fn errors_in_closures_show_the_script_of_the_closure() {
    let folder = Folder::new();
    folder.file("m.rhai", "fn twice(f) { f.call(); }");
    let script = folder.file("a.rhai", "import \"m\" as m;\n\n\n\nm::twice(|| {\n    throw 1;\n});");
    let stderr = agencysh(&[&script]).stderr;
    assert!(
        stderr.contains("a.rhai:6:5\n") && stderr.contains("throw 1;"),
        "{stderr}"
    );
}

#[test]
fn failed_assertions_show_both_values_and_the_line_of_the_script() {
    let folder = Folder::new();
    let script = folder.file(
        "a.rhai",
        "import \"assert\" as assert;\n\nassert::equal([1], [2], \"list\");",
    );
    let stderr = agencysh(&[&script]).stderr;
    assert!(stderr.contains("list: [ 1 ] is not the expected [ 2 ]"), "{stderr}");
    assert!(stderr.contains("a.rhai:3:"), "{stderr}");
}

#[test]
fn causes_and_a_hint_are_shown() {
    let run = |limit: &str| {
        let options = format!("endpoints: \"tcp://127.0.0.1:1\", connect_timeout: {limit}");
        agencysh(&["eval", &format!("agency::connect(#{{ {options} }}).get(\"x\")")])
    };
    let result = with_enough_time(0.1, run, |result| result.stderr.contains("Connection refused"));
    assert_eq!(result.code, Some(3));
    assert_contains(&result.stderr, "note: caused by: ");
    assert_contains(&result.stderr, "Connection refused");
    assert_contains(&result.stderr, "help: ");
}

#[test]
fn similar_names_are_suggested() {
    assert!(stderr("fs::raed(\"x\")").contains("did you mean 'fs::read'?"));
    assert!(stderr("http::get(\"http://127.0.0.1:1/\", #{ timout: 1 })").contains("did you mean 'timeout'?"));
    assert!(stderr("fs::read(1)").contains("must be a string"));
}

#[test]
fn syntax_errors_point_to_their_location() {
    let stderr = stderr("let x = (1 + ;");
    assert!(stderr.contains("error[script.syntax]"), "{stderr}");
    assert!(stderr.contains("<eval>:1:"), "{stderr}");
}

#[test]
fn data_races_of_closures_have_a_hint() {
    let stderr = stderr("let a = 1; let f = |x| { a += x }; a.call(f)");
    assert!(
        stderr.contains("script.data_race") && stderr.contains("help: "),
        "{stderr}"
    );
}

#[test]
fn missing_and_binary_scripts_are_reported() {
    let folder = Folder::new();
    for (path, kind) in [
        (folder.path_of("none.rhai"), "script.missing"),
        (folder.path().to_string_lossy().into_owned(), "script.unreadable"),
        (folder.file("binary.rhai", b"print(1);\xff"), "script.not_utf8"),
    ] {
        let result = agencysh(&["run", &path]);
        assert_eq!(result.code, Some(1), "{kind}");
        assert!(
            result.stderr.contains(kind) && result.stderr.contains(&path),
            "{}",
            result.stderr
        );
    }
}

#[test]
fn a_missing_module_gets_one_suggestion_instead_of_a_list() {
    for (path, reason) in [
        ("asert", "there is no file 'asert.rhai'; did you mean 'assert'?"),
        ("agency/lgos", "did you mean 'agency/logs'?"),
        ("jsunity", "did you mean 'arangosh/jsunity'?"),
        (
            "nope",
            "it is not in the standard library, and there is no file 'nope.rhai'",
        ),
        ("./asert", "not found: there is no file './asert.rhai'"),
    ] {
        let result = agencysh(&["eval", &format!("import {path:?} as a;")]);
        assert_contains(&result.stderr, &format!("{reason}\n"));
        assert!(!result.stderr.contains("agency/nemesis"), "{result:?}");
    }
}

#[test]
fn missing_modules_show_the_searched_paths() {
    let folder = Folder::new();
    let result = agencysh(&[&folder.file("a.rhai", "\nimport \"asert\" as a;")]);
    assert_eq!(result.code, Some(1));
    assert_contains(&result.stderr, "import.not_found");
    assert!(
        result.stderr.contains("a.rhai:2:") && result.stderr.contains("asert.rhai"),
        "{}",
        result.stderr
    );

    let importer = folder.file("b.rhai", "import \"bad\" as b;");
    assert!(agencysh(&[&importer]).stderr.contains("import.not_found"));

    folder.file("bad.rhai", b"\xff\xfe");
    let bad = agencysh(&[&importer]);
    assert!(
        bad.stderr.contains("script.not_utf8") && bad.stderr.contains("bad.rhai"),
        "{}",
        bad.stderr
    );
}

/// With an index of all modules below each one, this would take hours.
#[test]
fn many_layers_of_modules_are_loaded_once() {
    let folder = Folder::new();
    for layer in 0..20 {
        let below = layer + 1;
        let text = match layer {
            19 => "export const LIMIT = 5; fn depth() { 1 }".to_owned(),
            // Methods can be called without the path of their module.
            _ => format!(
                "fn int.twice() {{ this * 2 }} \
                 import \"a{below}\" as a; import \"b{below}\" as b; import \"c{below}\" as c; \
                 fn depth() {{ b::depth() + 1 }}"
            ),
        };
        for name in ["a", "b", "c"] {
            folder.file(&format!("{name}{layer}.rhai"), &text);
        }
    }

    let script = folder.file(
        "main.rhai",
        "import \"a0\" as a; import \"a17\" as last; \
         print(a::depth(), a::b::c::depth(), last::a::b::LIMIT, 4.twice());",
    );
    let result = agencysh(&["run", &script]);
    assert_eq!(result.stdout, "20 18 5 8\n", "{}", result.stderr);
}

#[test]
fn import_cycles_are_reported_with_their_modules() {
    let folder = Folder::new();
    folder.file("b.rhai", "import \"c\" as c;");
    folder.file("c.rhai", "import \"./b\" as b;");
    let script = folder.file("a.rhai", "import \"b\" as b;");
    let result = agencysh(&[&script]);
    assert_eq!(result.code, Some(1));
    assert_contains(&result.stderr, "import.cycle");
    assert!(
        result.stderr.contains("b.rhai -> ") && result.stderr.contains("c.rhai -> "),
        "{}",
        result.stderr
    );

    let own = folder.file("self.rhai", "import \"self\" as me;");
    assert!(agencysh(&[&own]).stderr.contains("import.cycle"));
}

#[test]
fn all_assertions_show_their_values_and_the_line_of_the_script() {
    for (assertion, kind, text) in [
        (
            "equal(#{ a: 1 }, [\"x\"])",
            "assert.equal",
            "{ \"a\" : 1 } is not the expected [ \"x\" ]",
        ),
        (
            "equal(1, 1.5, \"sum\")",
            "assert.equal",
            "sum: 1 is not the expected 1.5",
        ),
        ("throws(|| 1)", "assert.throws", "nothing was thrown"),
        (
            "throws(|| 1, \"fs.failed\")",
            "assert.throws",
            "nothing was thrown, not fs.failed",
        ),
        ("throws(5)", "assert.throws", "5 is not a function"),
        (
            "throws(|| fs::read(\"/none\"), \"fs.failed\")",
            "assert.throws",
            "fs.not_found was thrown, not fs.failed: No such file",
        ),
    ] {
        let result = agencysh(&["eval", &format!("import \"assert\" as assert;\n\nassert::{assertion}")]);
        assert_eq!(result.code, Some(1), "{assertion}: {}", result.stderr);
        assert_contains(&result.stderr, &format!("error[{kind}]: {text}"));
        assert_contains(&result.stderr, "<eval>:3:");
    }

    let fine = "import \"assert\" as assert; fn f() { throw 1; }
        assert::equal(1, 1.0); assert::equal(#{ a: [1, ()] }, #{ a: [1.0, ()] });
        assert(true); assert::throws(|| f()); assert::throws(Fn(\"f\"));
        assert::equal(assert::throws(|| { throw () }).context.value, ());";
    assert_eq!(agencysh(&["eval", fine]).stderr, "");
}

#[test]
fn out_of_memory_is_a_script_error() {
    for code in ["blob(9223372036854775807)", "let a = []; a.pad(4611686018427387904, 1)"] {
        assert!(stderr(code).contains("error[argument.invalid]: the length must be at most"));
    }

    let grows = "let lines = []; let text = \"x\"; text.pad(10000, \"y\"); \
        for i in 0..1000000 { let line = `${text} ${i}`; lines.push(line); }";
    let args = ["--endpoint", "none", "--max-memory", "300000000", "-e", grows];
    let result = agencysh(&args);
    assert_contains(&result.stderr, "error[limit.memory]");
}

#[test]
fn errors_in_predicates_have_the_location_in_the_script() {
    let folder = Folder::new();
    let script = folder.file(
        "a.rhai",
        "import \"wait\" as wait;\n\
         let x = #{};\n\
         try { wait::poll(|| x.a.b == 1); } catch (e) { print(errors::text(e)); }\n\
         \n\
         wait::poll(|| x.plan.version == 1);",
    );

    let result = agencysh(&["--endpoint", "none", "run", &script]);
    assert_contains(&result.stdout, "a.rhai:3:25)");
    assert_contains(&result.stderr, "a.rhai:5:22");
    assert_contains(&result.stderr, "= help: the value before the dot is ()");
}
