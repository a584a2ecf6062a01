//! What the cases in `tests/javascript/port` cannot show: the report, the search for files, and properties of the
//! layout.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use agencysh_control::RunControl;
use agencysh_js::loader::lookup::{Lookup, SourceFiles};
use agencysh_js::loader::translation::Form;
use agencysh_runtime::script::paths::Search;

use crate::{SessionNames, Text, TranslatedFile, Translation};
use crate::{split_entries, translate, translate_text};

struct Tree(BTreeMap<PathBuf, String>);

impl SourceFiles for Tree {
    fn read(&self, file: &Path) -> io::Result<String> {
        self.0.get(file).cloned().ok_or(io::ErrorKind::NotFound.into())
    }

    fn is_file(&self, path: &Path) -> bool {
        self.0.contains_key(path)
    }

    fn is_dir(&self, path: &Path) -> bool {
        self.0.keys().any(|file| file != path && file.starts_with(path))
    }

    fn list(&self, folder: &Path) -> Vec<PathBuf> {
        self.0
            .keys()
            .filter(|file| file.parent() == Some(folder))
            .cloned()
            .collect()
    }
}

/// Translates the first of some files below `/tree`, whose module path is `modules`.
fn translate_tree(files: &[(&str, &str)]) -> Vec<TranslatedFile> {
    translate_first(1, files)
}

/// As [`translate_tree`], for the first `count` files.
fn translate_first(count: usize, files: &[(&str, &str)]) -> Vec<TranslatedFile> {
    let root = Path::new("/tree");
    let tree = Tree(
        files
            .iter()
            .map(|(name, text)| (root.join(name), (*text).to_owned()))
            .collect(),
    );
    let search = Search {
        catalogue: Default::default(),
        has_startup_directory: false,
        host_modules: Vec::new(),
        module_path: vec![root.join("modules")],
        working_dir: root.to_owned(),
    };
    let roots = files[..count].iter().map(|(name, _)| crate::FileToPort {
        source: root.join(name),
        is_loaded: false,
        script_directory: root.join(name).parent().unwrap().to_owned(),
    });
    translate(&Vec::from_iter(roots), &search, &tree, &RunControl::default()).unwrap()
}

fn translation(source: &str) -> Translation {
    named_translation("main.js", source)
}

fn named_translation(name: &str, source: &str) -> Translation {
    translate_tree(&[(name, source)])
        .remove(0)
        .result
        .expect("valid JavaScript")
}

/// The constructs of a file that have no translation.
fn constructs(name: &str, source: &str) -> Vec<String> {
    named_translation(name, source)
        .findings
        .into_iter()
        .map(|finding| finding.construct)
        .collect()
}

#[track_caller]
fn check(source: &str, expected: &str) {
    let translation = translation(source);
    assert_eq!(translation.findings, [], "{source}");
    assert_eq!(translation.text.trim(), expected.trim());
}

#[test]
fn the_example_in_the_documentation_is_a_translation() {
    let page = include_str!("../../../../docs/guides/porting.md");
    let block = |language: &str| {
        let (_, rest) = page.split_once(&format!("```{language}\n")).expect("an example");
        rest.split_once("```").expect("the end of the example").0
    };
    check(block("js"), block("rhai"));
}

#[test]
fn an_escaped_surrogate_pair_is_one_character() {
    let text = translation(r"print('\u0041\ud83d\ude00\ud83d\ude01', `\ud83d\ude02`);").text;
    assert!(text.contains("A😀😁") && text.contains('😂'), "{text}");
    assert!(!text.contains(char::REPLACEMENT_CHARACTER), "{text}");
}

#[test]
fn the_files_that_a_root_needs_are_read_but_not_translated() {
    let main = "const helper = require('@shop/helper');
        const folder = './tasks/';
        require(folder + ARGUMENTS[0]);
        require('internal').load('/tree/' + 'common.inc');
        const fs = require('fs');
        print(fs.exists('.'), fs.isFile('.'), fs.read('.'), fs.list('.'));";
    let files = translate_tree(&[
        ("main.js", main),
        ("modules/@shop/helper.js", "require('./other');"),
        (
            "modules/@shop/other.js",
            "require('@shop/helper'); require('fs').exists = () => 1;",
        ),
        ("modules/@shop/unused.js", "require('fs').list = () => 1;"),
        ("tasks/one.js", "require('fs').isFile = () => 1;"),
        ("tasks/notes.txt", ""),
        ("common.inc", "require('fs').read = () => 1;"),
    ]);

    assert_eq!(files.len(), 1);
    let translation = files[0].result.as_ref().unwrap();
    // A member that one of those files replaces is not imported.
    let is_imported = ["exists", "isFile", "read", "list"].map(|name| translation.text.contains(&format!("::{name}(")));
    assert_eq!(is_imported, [false, false, false, true], "{}", translation.text);
    assert!(
        translation.text.contains("js::require(\"@shop/helper\")"),
        "{}",
        translation.text
    );
}

#[test]
fn places_without_a_translation_are_reported_and_end_the_run() {
    for (source, construct) in [
        ("Array.prototype.last = function () {};", "a change of Array.prototype"),
        ("Object.assign(String.prototype, {});", "a change of String.prototype"),
        (
            "class A { static only = new A(); }",
            "a static field that uses its class",
        ),
        ("function* g(a) { a[0] = yield; }", "an assignment of yield to a member"),
        ("var f = 1; { function f() {} } print(f);", "this function"),
        ("var f = 1; for (;;) { print(f); { function f() {} } }", "this function"),
        (
            "var f = 1; 'use strict'; { function f() {} } print(f);",
            "this function",
        ),
        ("require('missing');", "the module missing"),
        ("require('fs').readDecrypt();", "fs.readDecrypt"),
        ("require('semver').valid('a', true);", "argument 2 of semver.valid"),
        ("db._create('c').refresh();", "collection.refresh"),
        (
            "for (const server of require('@arangodb/test-helper').getDBServers()) { print(server.colour); }",
            "server.colour",
        ),
        (
            "require('chai').expect(1).to.be.a('number').and.frozen;",
            "expectation.frozen",
        ),
        (
            "new (require('@arangodb/testutils/instance-manager').instanceManager)();",
            "the module @arangodb/testutils/instance-manager",
        ),
        ("print(Math.noSuchFunction(1));", "Math.noSuchFunction"),
        ("print(undeclared);", "the name undeclared"),
        ("try { print(SYS_UNKNOWN); } catch (e) {}", "the name SYS_UNKNOWN"),
        ("try { print(fm); } catch (e) {}", "the name fm"),
        ("require('chai').should(); [].should.be.empty;", "chai's should"),
    ] {
        let translation = translation(&format!("\n{source}"));
        let findings: Vec<_> = translation
            .findings
            .iter()
            .map(|finding| (finding.line, finding.construct.as_str()))
            .collect();

        assert_eq!(findings, [(2, construct)], "{source}");
        assert!(
            translation.text.contains(&format!("// PORT: {construct}: ")),
            "{}",
            translation.text
        );
        // Another file may yet declare a name.
        let stop = if construct.starts_with("the name") {
            "js::global_variable("
        } else {
            "js::unsupported("
        };
        assert!(translation.text.contains(stop), "{}", translation.text);
    }
}

#[test]
fn code_without_a_translation_is_kept() {
    for source in [
        "require('missing').scan(1, function () {\n  print('kept');\n});",
        "require('fs').readDecrypt('kept');",
        "require('semver').valid('a', 'kept');",
        "async function f() { print('kept'); }",
        "function* g() { try { yield 'kept'; } finally {} }",
        "function* g(a) { a[0] = yield 'kept'; }",
        "class A { ['a' + 1]() { return 'kept'; } }",
        "print({ get ['a' + 1]() { return 'kept'; } });",
        "Math.floor = () => 'kept';",
        "with (Math) { print('kept'); }",
    ] {
        let translation = translation(source);
        assert_ne!(translation.findings, [], "{source}");
        assert!(translation.text.contains("kept"), "{}", translation.text);
    }
}

#[test]
fn a_missing_module_is_reported_only_where_it_is_used_even_if_its_var_comes_later() {
    let source = "var o = { f() { vm.run(); } };\nvar vm = require('vm');";
    let lines: Vec<usize> = translation(source)
        .findings
        .iter()
        .map(|finding| finding.line)
        .collect();
    assert_eq!(lines, [1]);
}

#[test]
fn a_slice_of_a_log_is_no_log() {
    assert_eq!(translation("print(db._replicatedLog(1).slice().length);").findings, []);
}

#[test]
fn a_generator_without_a_translation_ends_the_run_only_when_it_is_called() {
    let translation = translation("const ids = function* () { try { yield; } finally {} };");
    assert_eq!(translation.findings.len(), 1);
    assert!(
        translation.text.contains("fn ids() {\n    js::unsupported("),
        "{}",
        translation.text
    );
}

#[test]
fn only_specs_have_the_globals_of_mocha() {
    assert_eq!(constructs("main.js", "it('works');"), ["the name it"]);
    assert_eq!(constructs("main-spec.js", "it.only('works');"), ["mocha.it.only"]);
    assert_eq!(
        named_translation("main-spec.js", "it.skip('works')").text,
        "import \"arangosh/mocha\" as mocha;\n\nmocha::xit(\"works\");\nmocha::run();\n"
    );
}

#[test]
fn a_module_of_arangosh_is_the_same_under_all_its_names() {
    for name in ["@arangodb/users", "org/arangodb/users", "./modules/@arangodb/users.js"] {
        let main = format!("const users = require('{name}');\nusers.all();");
        let files = translate_tree(&[("main.js", &main), ("modules/@arangodb/users.js", "")]);

        assert_eq!(files.len(), 1, "{name}");
        assert_eq!(
            files[0].result.as_ref().unwrap().text,
            "import \"arangosh/users\" as users;\n\nusers::all();\n"
        );
    }
}

#[test]
fn a_syntax_error_names_its_place_and_what_was_unexpected() {
    for (source, expected) in [
        ("let a;\nlet b = ;\n", "line 2, column 9: Unexpected token ';'"),
        ("var o = { a: 3; print(o);", "line 1, column 15: Unexpected token ';'"),
        ("f('ä', /* ) */ b c)", "line 1, column 18: Unexpected identifier 'c'"),
        ("if (a) {\n  f();\n", "line 2, column 7: Unexpected end of input"),
        (
            "f(); print(\"done);\ng();",
            "line 1, column 12: Invalid or unexpected token",
        ),
        ("try { f(); }", "line 1, column 13: Missing catch or finally"),
    ] {
        let error = translate_tree(&[("main.js", source)]).remove(0).result.unwrap_err();
        assert!(error.to_string().contains(expected), "{source}: {error}");
    }
}

#[test]
fn each_line_knows_its_source() {
    let translation = translation("\n\nlet a = 1;\n\n\n\nif (a > 0) {\n\n  print(a);\n}\n");
    let line_of = |code: &str| translation.text.lines().position(|line| line.contains(code)).unwrap();

    assert_eq!(translation.source_lines.len(), translation.text.lines().count());
    assert_eq!(
        ["let a", "if a", "print"].map(|code| translation.source_lines[line_of(code)]),
        [3, 7, 9]
    );
}

#[test]
fn comments_and_blank_lines_stay() {
    check(
        "// first\n\n/* jshint strict: false */\nlet a = 1; // one\n\n/* /* two */\nlet b = 2;\n",
        "// first\n\nlet a = 1; // one\n\n// /* two\nlet b = 2;",
    );
}

#[test]
fn continued_lines_are_indented_as_fmt_does_it() {
    check(
        "let a = 1;\nif (a > 0 &&\n a < 2) {\n print('x' +\n 'y');\n}",
        "let a = 1;\nif a > 0\n    && a < 2 {\n    print(\"x\"\n            + \"y\");\n}",
    );
}

#[test]
fn literals_keep_their_line_breaks() {
    check(
        "const all = [\n  1, 2, // small\n  30,\n];\nall.pop();",
        "let all = js::list([\n    1, 2, // small\n    30,\n]);\nall.pop();",
    );
}

#[test]
fn imports_keep_their_names_and_calls_their_arguments() {
    let files = translate_first(
        2,
        &[
            ("main.js", "const LH = require('log-helper');\nLH.wait(1);"),
            (
                "modules/log-helper.js",
                "exports.wait = function (id, seconds = 2) { print(id, seconds); };",
            ),
        ],
    );
    let text = &files[0].result.as_ref().unwrap().text;
    assert!(
        text.starts_with("import \"log-helper\" as LH;\n") && text.ends_with("\nLH::wait(1);\n"),
        "{text}"
    );
}

#[test]
fn operators_are_those_of_rhai_if_the_types_are_certain() {
    check(
        "function half (n) { return n % 2 === 0 && n > 2 ? n - 1 : n * 3; }\nprint(half(4), 'a' < 'b');",
        "fn half(n) {\n    if n % 2 == 0 && n > 2 { n - 1 } else { n * 3 }\n}\n\nprint(half(4), \"a\" < \"b\");",
    );
}

#[test]
fn an_entry_has_a_value_and_shares_its_variables_with_the_session() {
    let session = SessionNames {
        variables: ["db", "count", "parts"].map(String::from).into(),
        functions: vec!["area".into()],
        modules: vec!["fs".into()],
        ..SessionNames::default()
    };
    let search = Search {
        catalogue: Default::default(),
        has_startup_directory: false,
        host_modules: Vec::new(),
        module_path: Vec::new(),
        working_dir: "/tree".into(),
    };

    for (text, expected) in [
        (
            "db._create('a', {waitForSync: true})",
            "db._create(\"a\", #{ waitForSync: true })",
        ),
        ("var count = 1", "count = 1;"),
        ("const list = [1]", "let list = js::list([1]);"),
        ("orders = 7", "let orders = 7;"),
        ("parts.owner = 'ann'", "parts.owner = \"ann\";"),
        ("var total = () => count", "let total = || count;"),
        ("var size = area(2, 3)", "let size = area(2, 3);"),
        (
            "var {a, b} = count",
            "let parts2 = count;\nlet a = parts2.a;\nlet b = parts2.b;",
        ),
        ("fs.exists('a')", "js::require(\"arangosh/fs\").exists(\"a\")"),
    ] {
        let entry = Text {
            name: "<input>",
            source: text,
            form: &Form::Entry,
            session: Some(&session),
        };
        let lookup = Lookup {
            search: &search,
            files: &Tree(BTreeMap::new()),
            found: &Default::default(),
            folder: &search.working_dir,
            target_folder: None,
            importer: Default::default(),
        };
        assert_eq!(
            translate_text(entry, crate::Audience::Reader, &lookup, &RunControl::default())
                .unwrap()
                .text
                .trim(),
            expected,
            "{text}"
        );
    }
}

#[test]
fn pasted_text_is_split_after_each_statement_but_a_function() {
    let text = "function f() {}\nf(); f() // why\nvar a = 1\nlist\n  .map(f)\n";
    assert_eq!(
        split_entries(text),
        ["function f() {}\nf(); f() // why", "var a = 1", "list\n  .map(f)"]
    );
    for whole in [
        "fn f() {}\nf()",
        "if (a) return;\nf()\ng()",
        "var a = 1; /* x\ny */ var b = 2",
    ] {
        assert_eq!(split_entries(whole), [whole]);
    }
}

#[test]
fn the_statements_before_a_syntax_error_are_entries_of_their_own() {
    for entries in [
        &["a()", "b()", "var c = ];\nd()"][..],
        &["a()", "if (a) {\nb()\n\nc(])\n}\nd()"],
        &["a()", "list\n  .map(f)\n  .join(])"],
        &["// why\na(])\nb()"],
    ] {
        assert_eq!(split_entries(&entries.join("\n")), entries);
    }
}

#[test]
fn a_translation_obeys_the_deadline_and_the_memory_limit() {
    let source = "f([1, 2, 3], function (a) { return a + 1; });\n".repeat(100_000);
    let search = Search {
        catalogue: Default::default(),
        has_startup_directory: false,
        host_modules: Vec::new(),
        module_path: Vec::new(),
        working_dir: "/tree".into(),
    };
    let tree = Tree([("/tree/a.js".into(), source)].into());

    let expired = RunControl::after(Some(std::time::Duration::ZERO));
    let limited = RunControl::default();
    limited.limit_memory(1 << 20);
    for (control, kind) in [(expired, "deadline.reached"), (limited, "limit.memory")] {
        let root = crate::FileToPort {
            source: "/tree/a.js".into(),
            script_directory: "/tree".into(),
            is_loaded: false,
        };
        let stop = translate(&[root], &search, &tree, &control).unwrap_err();
        assert_eq!(stop.kind(), kind);
    }
}

#[test]
fn a_comment_in_a_module_of_the_user_does_not_change_a_translation() {
    let translated_with = |module: &str| {
        let main = "const helper = require('./helper'); if (helper.count()) { print(helper.count() + 1); }";
        let mut files = translate_tree(&[("main.js", main), ("helper.rhai", module)]);
        files.remove(0).result.unwrap().text
    };
    let documented = translated_with("/// `helper::count() -> boolean`\nfn count() { 0 }");
    assert_eq!(documented, translated_with("fn count() { 0 }"));
}

#[test]
fn a_variable_may_have_thousands_of_assignments() {
    // The bound of each product depends on all assignments to `x`, and so do the bounds of their operands.
    let source = format!("let x = 1;\n{}print(x);", "x = x * 2;\n".repeat(2000));
    assert_eq!(translation(&source).text.matches("x = js::mul(x, 2);").count(), 2000);
}

#[test]
fn a_byte_order_mark_is_white_space() {
    let text = translation("\u{feff}print(1);\u{feff}print(2);").text;
    assert_eq!(text.matches("print").count(), 2, "{text}");
}
