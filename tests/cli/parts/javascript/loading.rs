//! JavaScript that is loaded at run time from modules, files and strings, and the global object that it shares.

use crate::support::{Folder, agencysh_in, assert_contains, assert_prints};

fn folder_with(files: &[(&str, &str)]) -> Folder {
    let folder = Folder::new();
    folder.file("agencysh.toml", "module-path = [\"lib\"]");
    folder.file("lib/.keep", "");
    for (name, text) in files {
        folder.file(name, text);
    }
    folder
}

/// Checks the output of `main.js`, and that of its ported version.
#[track_caller]
fn check(files: &[(&str, &str)], expected: &str) {
    let folder = check_unported(files, expected);
    agencysh_in(&folder, &["port", "main.js"]);
    let result = agencysh_in(&folder, &["--endpoint", "none", "main.rhai"]);
    assert_eq!(result.stdout, expected, "after port: {}", result.stderr);
}

#[track_caller]
fn check_unported(files: &[(&str, &str)], expected: &str) -> Folder {
    let folder = folder_with(files);
    let result = agencysh_in(&folder, &["--endpoint", "none", "main.js"]);
    assert_prints(&result, expected);
    folder
}

#[test]
fn modules_are_found_as_in_arangosh() {
    let main = "for (const name of ['box', './seed', './shape/square', 'fs']) { print(require(name).sides); }
        require('./seed.json').sides++;
        print(require('./seed').sides, require('./shape/square').sides, ['lodash'].map(require)[0].sum([1, 2]));
        try { require('optional'); } catch (e) { print(e.errorNum); }";
    let files = [
        ("main.js", main),
        ("lib/box/package.json", r#"{"main": "src/start"}"#),
        ("lib/box/src/start.js", "module.exports = require('cube');"),
        ("lib/box/node_modules/cube/index.js", "exports.sides = 6;"),
        ("lib/cube.js", "exports.sides = 0;"),
        ("lib/fs.js", "exports.sides = 0;"),
        ("seed.json", r#"{"sides": 1}"#),
        ("shape.js", "exports.sides = 4;"),
        ("shape/square.js", "exports.sides = require('../shape').sides;"),
    ];
    check(&files, "6\n1\n4\nundefined\n2 4 3\n3100\n");
}

#[test]
fn functions_stay_callable_while_nested_texts_are_linked() {
    let main = "const found = [];
        global.link = depth => {
          const inner = depth > 0 ? `link(${depth - 1}); eval('1'); link(0);` : '';
          found.push(require('internal').executeScript(`${inner} (() => ${depth})`));
        };
        [2, 0, 1].forEach(link);
        print(found.map(action => action()).join(''));";
    check_unported(&[("main.js", main)], "001020001\n");
}

#[test]
fn a_run_loads_a_module_once_but_searches_again_for_a_missing_one() {
    let main = "for (const [file, text] of [['a.js', 'exports.n = 1;'], ['b.json', '{\"n\": 1}']]) {
          const get = () => require('./new/' + file);
          try { get(); } catch (e) { print(e.errorNum); }
          fs.makeDirectoryRecursive('new');
          fs.write('new/' + file, text);
          get().n++;
          fs.write('new/' + file, text + ' ');
          get().n++;
          fs.remove('new/' + file);
          print(get().n);
        }";
    check_unported(&[("main.js", main)], "3100\n3\n3100\n3\n");
}

#[test]
fn only_a_script_finds_packages_by_a_relative_path() {
    let files = [
        ("main.js", "print(require('./table').legs); require('./inner');"),
        (
            "inner.js",
            "try { require('./table'); } catch (e) { print(e.errorNum); }",
        ),
        ("node_modules/table/index.js", "exports.legs = 4;"),
    ];
    check_unported(&files, "4\n3100\n");
}

#[test]
fn test_support_on_the_module_path_wins_but_the_api_of_the_shell_does_not() {
    let helper = "exports.origin = typeof require('../../client/bootstrap/modules/internal').time;";
    let files = [
        (
            "main.js",
            "print(require('@arangodb/test-helper').origin, typeof require('@arangodb/users').all);",
        ),
        ("lib/@arangodb/test-helper.js", helper),
        ("lib/@arangodb/users.js", "throw 1;"),
    ];
    check(&files, "function function\n");
}

#[test]
fn our_test_support_fills_gaps_and_spares_port_the_tree() {
    let main = "const helper = require('./lib/@arangodb/test-helper');
        print(helper.getDBServers(), typeof helper.agency.get);";
    let files = [
        ("main.js", main),
        ("lib/@arangodb/test-helper.js", "exports.getDBServers = () => 'theirs';"),
    ];
    let folder = check_unported(&files, "theirs function\n");

    let ported = agencysh_in(&folder, &["port", "--stdout", "main.js"]);
    assert_contains(&ported.stdout, "import \"arangosh/test_helper\"");
}

#[test]
fn the_rest_of_the_test_helper_needs_a_checkout() {
    let folder = Folder::new();
    let main = "for (const name of ['uniqid', 'getMetric']) print(typeof require('@arangodb/test-helper')[name]);";
    folder.file("main.js", main);

    let output = agencysh_in(&folder, &["run", "main.js"]);
    assert_eq!(output.stdout, "function\n");
    assert_contains(&output.stderr, "getMetric has no translation; it needs a checkout");
}

#[test]
fn plans_are_printed_by_the_explainer_on_the_module_path() {
    let files = [
        ("main.js", "db._explain('RETURN @a', { a: 1 });"),
        (
            "lib/@arangodb/aql/explainer.js",
            "exports.explain = (body) => print(body.query, body.bindVars.a);",
        ),
    ];
    check(&files, "RETURN @a 1\n");
}

#[test]
fn scripts_share_their_variables_and_modules_keep_theirs() {
    let main = "var count = 1;
        require('./module').bump();
        for (let i = 0; i < 2; i++) { print(require('internal').load('part.js')); }
        print(count, global.count, seen.length, typeof own, typeof hidden, global.hasOwnProperty('db'));
        function step() { return 10; }";
    let part = "var seen = seen || [];\n(function () { var hidden = 1; return seen.push(count += hidden); }());";
    let module = "var own = step();\nexports.bump = () => { count += own; };";
    check(
        &[("main.js", main), ("part.js", part), ("module.js", module)],
        "1\n2\n13 13 2 undefined undefined true\n",
    );
}

#[test]
fn an_earlier_module_sees_what_a_later_text_replaces() {
    let clock = "const internal = require('internal'), { time } = internal;
        exports.zone = () => 'UTC';
        exports.show = () => print(internal.time(), time() > 7, exports.zone(), instanceManager.name);";
    let main = "const clock = require('./clock');
        require('internal').executeScript(`require('internal').time = () => 7;
            clock.zone = () => 'CET'; global.instanceManager = { name: 'theirs' };`);
        clock.show();";
    check_unported(&[("main.js", main), ("clock.js", clock)], "7 true CET theirs\n");
}

#[test]
fn methods_of_other_files_may_have_the_names_of_built_in_ones() {
    let main = "const bag = require(['.', 'bag'].join('/'));
        bag.forEach((item) => print(item));
        print(bag.push(1) + 1, bag.has(1) ? 'yes' : 'no');";
    let bag = "module.exports = { forEach(visit) { visit('own'); }, push: () => 'a', has: () => 1 };";
    check_unported(&[("main.js", main), ("bag.js", bag)], "own\na1 yes\n");
}

#[test]
fn eval_uses_the_variables_around_it() {
    let main = "function counter(n) { let next; eval('next = ' + '() => ++n'); return next; }
        const counters = [];
        for (let i = 0; i < 150; i++) { counters.push(counter(i)); }
        print(counters.every((next, i) => next() === i + 1));
        eval('var a = 2; let b = 3; function twice(x) { return a * x; }');
        print(eval('twice(4)'), typeof b, eval('if (a) { 5 } else { 6 }'), eval('\"text\"'), eval(7));
        print(new Function('x', 'y', 'return a + x + y')(1, 2));
        try { eval('not code'); } catch (e) { print(e.name); }";
    check(&[("main.js", main)], "true\n8 undefined 5 text 7\n5\nSyntaxError\n");
}

#[test]
fn a_place_without_a_translation_ends_only_its_script() {
    let main = "const text = '\\ntry { new Proxy({}, {}); } catch (e) { print(\"hidden\"); }';
        try { require('internal').executeScript(text, true, 'made.js'); } catch (e) { print(e.message); }
        try { require('internal').executeScript('process.exit(0)'); } catch (e) { }
        print('after the exit');";
    check(&[("main.js", main)], "the name Proxy has no translation (made.js:2)\n");
}

#[test]
fn a_module_is_translated_once_and_only_if_it_is_reached() {
    let main = "for (const n of [1, 2]) { require('internal').executeScript(`require('helper'); ${n}`); }
        if (ARGUMENTS.length) { require('unused'); }";
    let folder = folder_with(&[("main.js", main), ("lib/helper.js", ""), ("lib/unused.js", "")]);
    let log = agencysh_in(&folder, &["--endpoint", "none", "--log-level", "v8=debug", "main.js"]).stderr;

    let counts = ["helper", "unused"].map(|name| log.matches(&format!("translating lib/{name}.js")).count());
    assert_eq!(counts, [1, 0], "{log}");
}

#[test]
fn permissions_and_limits_apply_to_code_that_is_translated_later() {
    let folder = folder_with(&[("secret.json", "1"), ("secret.js", "1")]);
    for (code, error) in [
        ("require(['..', 'secret.json'].join('/'))", "error[permission."),
        ("require('internal').load('../secret.js')", "error[permission."),
        (
            "require('internal').executeScript('fs.read(\"../secret.js\")')",
            "error[permission.",
        ),
        ("var again = 'eval(again)'; eval(again)", "error[script.stack_overflow]"),
    ] {
        folder.file("box/main.js", code);
        let result = agencysh_in(&folder, &["--endpoint", "none", "--fs-root", "box", "box/main.js"]);
        assert_contains(&result.stderr, error);
    }
}

#[test]
fn a_text_cannot_pass_for_a_module_of_the_standard_library() {
    let main = "require('internal').executeScript('print(1)', true, '<stdlib>/arangosh/semver.rhai');
        print(require('semver').gt('2.0.0', '1.0.0'));";
    check_unported(&[("main.js", main)], "1\ntrue\n");
}

#[test]
fn no_catch_hides_a_gap_in_a_script_that_shares_its_names() {
    for code in [
        "shell.startPager",
        "lodash.debounce()",
        "lodash.find([1], () => true, {})",
        "['a', {}][0].toWellFormed()",
        "['url'].map(require)",
    ] {
        let main = format!(
            "const shell = require('internal'), lodash = require('lodash');
             require('./module');
             try {{ print({code}); }} catch (e) {{ }}"
        );
        let folder = folder_with(&[("main.js", &main), ("module.js", "print(lodash.sum([1, 2]));")]);
        let result = agencysh_in(&folder, &["--endpoint", "none", "main.js"]);
        assert_eq!(result.stdout, "3\n", "{code}");
        assert_contains(&result.stderr, "error[port.unsupported]");
    }
}

#[test]
fn a_text_that_is_run_indirectly_sees_the_same_globals() {
    let main = "var count = 0;
        const run = (shell, text) => shell.executeScript(text);
        print(run(require('internal'), 'count = f(); function f() { return 5; }'), count);
        try { run(require('internal'), 'unknown++'); } catch (e) { print(e.name); }
        try { run(require('internal'), 'function g() { g(); } g()'); } catch (e) { print('too deep'); }";
    check_unported(&[("main.js", main)], "5 5\nReferenceError\ntoo deep\n");
}

#[test]
fn only_a_script_finds_a_relative_path_in_the_working_directory() {
    let folder = Folder::new();
    let probe = "let found = true; try { require('./settings'); } catch (error) { found = false; } print(found);";
    folder.file("settings.js", "exports.a = 1;");
    folder.file("lib/tool.js", probe);
    folder.file("main.js", "require('./lib/tool');");
    assert_eq!(agencysh_in(&folder, &["lib/tool.js"]).stdout, "true\n");
    assert_eq!(agencysh_in(&folder, &["main.js"]).stdout, "false\n");

    agencysh_in(&folder, &["port", "main.js"]);
    assert_eq!(agencysh_in(&folder, &["main.rhai"]).stdout, "false\n");
}

#[test]
fn every_file_sees_a_replaced_name_of_the_shell() {
    const MOCK: &str = "{ _name: () => 'mock' }";

    for (main, expected) in [
        ("var db = MOCK;\nprint(require('./outer').run());", "mock"),
        (
            "const make = () => (MOCK), db = make();\nrequire('internal').load('./part.js');",
            "mock",
        ),
        ("let db;\ndb = MOCK;\nprint(require('./outer').run());", "mock"),
        (
            "let db = MOCK;\nprint(require(['.', 'outer'].join('/')).run());",
            "mock",
        ),
        ("var db = MOCK;\nprint(globalThis.db._name());", "mock"),
        (
            "var db = MOCK;\nconst all = globalThis;\nprint(all.db._name());",
            "mock",
        ),
        (
            "var db = MOCK;\n['./part.js'].forEach(require('internal').load);",
            "mock",
        ),
        (
            "globalThis.db = MOCK;\nprint(require('./outer').run(), db._name());",
            "mock mock",
        ),
        (
            "var db = require('internal').db;\nrequire('./mocks');\nprint(db._name());",
            "mock",
        ),
        (
            "const real = db;\nrequire('./mocks');\nprint(db._name(), real._name());",
            "mock _system",
        ),
        (
            "require('./mocks');\ndb = require('internal').db;\nprint(require('./outer').run());",
            "_system",
        ),
        ("var db = 'shop';\nprint(db, require('./own').run());", "shop _system"),
        (
            "require('internal').load('./helpers.js');\nprint(fail('x'), aql.length, fs.readDecrypt);",
            "x! 8 1",
        ),
        (
            "const say = print;\nprint = text => say(`<${text}>`);\nrequire('./part');",
            "<_system>",
        ),
        (
            "var _ = { forEach: (list, f) => f(list) };\n_.forEach(7, x => { print(x); });",
            "7",
        ),
        ("delete globalThis.db;\nprint(typeof db);", "undefined"),
        (
            "function parseInt() { return 5; }\nprint(parseInt('7'), require('./own').run());",
            "5 _system",
        ),
    ] {
        let folder = folder_with(&[
            ("main.js", &main.replace("MOCK", MOCK)),
            ("outer.js", "exports.run = () => require('./lib/inner').run();"),
            ("lib/inner.js", "exports.run = () => db._name();"),
            (
                "own.js",
                "const { db } = require('internal');\nexports.run = () => db._name();",
            ),
            ("part.js", "print(db._name());"),
            ("mocks.js", &format!("db = {MOCK};")),
            (
                "helpers.js",
                "function fail(text) { return text + '!'; }\nvar aql = 'RETURN 1', fs = { readDecrypt: 1 };",
            ),
        ]);
        let run = |file| agencysh_in(&folder, &["--simulated=1,1,1", "run", file]);
        let original = run("main.js");
        agencysh_in(&folder, &["port", "."]);
        for outcome in [original, run("main.rhai")] {
            assert_eq!(outcome.stdout.trim(), expected, "{main}\n{}", outcome.stderr);
        }
    }
}

#[test]
fn a_file_that_would_miss_a_replaced_name_aborts_the_run() {
    // The name, a use of it, and whether it is bound only in a port.
    for (name, code, needs_port) in [
        ("db", "db._drop('orders')", true),
        ("fs", "[fs].length", true),
        ("print", "print('plain')", true),
        ("fail", "fail()", true),
        ("_", "_.uniq([])", true),
        ("console", "[console].length", true),
        ("internal", "internal.db._drop('orders')", true),
        ("console", "console.dir(1)", true),
        ("db", "{ const { db } = global; db._drop('orders'); }", true),
        ("Date", "{ const all = globalThis; all.Date.now(); }", false),
        ("parseInt", "parseInt('1')", false),
        ("Map", "new Map()", false),
    ] {
        let folder = folder_with(&[("tool.js", &format!("exports.run = () => {code};"))]);
        agencysh_in(&folder, &["port", "tool.js"]);
        // The first releases did not list the globals in the header.
        let port = std::fs::read_to_string(folder.path_of("tool.rhai")).unwrap();
        let (header, rest) = port.split_once("; globals:").unwrap();
        folder.file(
            "released.rhai",
            format!("{header}\n{}", rest.split_once('\n').unwrap().1),
        );

        for tool in ["./tool.rhai", if needs_port { "./released.rhai" } else { "./tool.js" }] {
            let [load, replace] = [format!("require('{tool}');"), format!("globalThis.{name} = {{}};")];
            for main in [format!("{load} {replace}"), format!("{replace} {load}")] {
                folder.file("main.js", format!("try {{ {main} }} catch (error) {{}}"));
                let result = agencysh_in(&folder, &["--endpoint", "none", "main.js"]);
                assert_contains(&result.stderr, &format!("the global variable '{name}' is replaced"));
            }
        }
    }
}

#[test]
fn a_port_that_requires_a_module_is_not_affected_by_a_global_of_that_name() {
    let folder = folder_with(&[
        (
            "tool.js",
            "const fs = require('fs');\nexports.run = () => fs.join('a', 'b');",
        ),
        ("main.js", "function fs() {}\nprint(require('./tool.rhai').run());"),
    ]);
    agencysh_in(&folder, &["port", "tool.js"]);
    let run = || agencysh_in(&folder, &["--endpoint", "none", "main.js"]).stdout;
    assert_eq!(run(), "a/b\n");

    // A port without the list may use the global, but a string cannot be a mock.
    let port = std::fs::read_to_string(folder.path_of("tool.rhai")).unwrap();
    folder.file("tool.rhai", port.replace("; globals: none", ""));
    assert_eq!(run(), "");
    folder.file("main.js", "const fs = 'ext4';\nprint(require('./tool.rhai').run());");
    assert_eq!(run(), "a/b\n");
}

#[test]
fn a_replaced_name_does_not_change_the_port_of_an_unrelated_script() {
    let folder = folder_with(&[
        ("dry_run.js", "db = { _drop() {} };"),
        ("clean.js", "db._drop('orders');"),
    ]);
    agencysh_in(&folder, &["port", "."]);
    let port = std::fs::read_to_string(folder.path_of("clean.rhai")).unwrap();
    assert_contains(&port, "db::_drop(");
}

#[test]
fn the_port_of_a_module_with_eval_keeps_its_exports() {
    let folder = folder_with(&[
        ("tool.js", "exports.run = () => eval('6 * 7');"),
        ("main.js", "print(require('./tool').run());"),
    ]);
    agencysh_in(&folder, &["port", "."]);
    assert_eq!(
        agencysh_in(&folder, &["--endpoint", "none", "main.rhai"]).stdout,
        "42\n"
    );
}

#[test]
fn what_a_name_of_the_shell_lacks_aborts_the_run_beside_other_code() {
    for code in ["fs.readDecrypt", "_.template", "db._getLicense(1)", "console.log = 1"] {
        let main = format!("require('./module');\ntry {{ print({code}); }} catch (e) {{ }}");
        let folder = folder_with(&[("main.js", &main), ("module.js", "")]);
        for command in ["run", "check"] {
            let result = agencysh_in(&folder, &[command, "main.js"]);
            assert_contains(&format!("{}{}", result.stdout, result.stderr), "has no translation");
        }
    }
}

#[test]
fn half_of_a_surrogate_pair_aborts_the_run() {
    for code in [
        "'😀'[0]",
        "'😀'.charAt(1)",
        "'a😀'.slice(0, 2)",
        "'😀b'.substring(1)",
        "'😀'.split('')",
        "''.padEnd(1, '😀')",
        "Object.values('😀')",
        "String.fromCharCode(0xd83d)",
    ] {
        let folder = folder_with(&[("main.js", &format!("try {{ print({code}); }} catch (e) {{ }}"))]);
        let result = agencysh_in(&folder, &["--endpoint", "none", "main.js"]);
        assert_contains(&result.stderr, "half of a surrogate pair has no translation");
    }
}
