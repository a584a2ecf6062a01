//! Reports of uncaught errors.

use crate::support::{Folder, agencysh, assert_contains, assert_exit};

/// Spec: ER5
#[test]
fn an_uncaught_error_shows_number_message_file_and_line_with_a_caret() {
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
        ("./asert", "not found: there is no file 'asert.rhai'"),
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
    assert_exit(&result, 1, "import.not_found");
    assert_contains(&result.stderr, "a.rhai:2:");
    assert_contains(&result.stderr, "asert.rhai");

    let importer = folder.file("b.rhai", "import \"bad\" as b;");

    folder.file("bad.rhai", b"\xff");
    let bad = agencysh(&[&importer]);
    assert_contains(&bad.stderr, "script.not_utf8");
    assert_contains(&bad.stderr, "bad.rhai");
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
    assert_exit(&result, 1, "import.cycle");
    assert_contains(&result.stderr, "b.rhai -> ");
    assert_contains(&result.stderr, "c.rhai -> ");

    let own = folder.file("self.rhai", "import \"self\" as me;");
    assert!(agencysh(&[&own]).stderr.contains("import.cycle"));
}

#[test]
fn errors_in_predicates_have_the_location_in_the_script() {
    let folder = Folder::new();
    let script = folder.file(
        "a.rhai",
        "import \"wait\" as wait;\n\
         let x = #{ a: 1, plan: 1 };\n\
         try { wait::poll(|| x.a.b == 1); } catch (e) { print(errors::text(e)); }\n\
         \n\
         wait::poll(|| x.plan.version == 1);",
    );

    let result = agencysh(&["--endpoint", "none", "run", &script]);
    assert_contains(&result.stdout, "a.rhai:3:25)");
    assert_contains(&result.stderr, "a.rhai:5:22");
    assert_contains(&result.stderr, "it has no member 'version'");
}
