//! A search leaves nothing out silently, and suites get the code that their authors see.

use std::os::unix::fs::symlink;

use crate::support::{Folder, agencysh_in, assert_contains, assert_exit, test};

const SPEC: &str = "describe('orders', () => { it('adds', () => {}); });";

fn suite(body: &str) -> String {
    format!(
        "const jsunity = require('jsunity');
        jsunity.run(function suite() {{ return {{ testIt() {{ {body} }} }}; }});
        return jsunity.done();"
    )
}

#[test]
fn tests_are_found_in_target_behind_links_and_under_the_names_of_mocha() {
    let folder = Folder::new();
    folder.file("tests/target/a_test.rhai", "fn test_a() {}");
    folder.file("tests/orders.test.js", SPEC);
    folder.file("shared/orders_spec.js", SPEC);
    folder.file("shared/broken.rhai", "let = ;");
    symlink("../shared", folder.path().join("tests/linked")).unwrap();

    folder.file("tests/a-spec.js", "describe('a', () => { require('./examples'); });");
    folder.file("tests/examples.js", "it('is shared', () => {});");
    symlink("../nowhere", folder.path().join("tests/lost")).unwrap();

    let result = test(&folder, &["tests"]);
    assert_exit(&result, 0, "tests/lost leads nowhere");
    assert_contains(&result.stdout, "4 tests: 4 passed");
    assert_exit(&agencysh_in(&folder, &["check", "tests"]), 1, "broken.rhai");
    for command in ["fmt", "port"] {
        let result = agencysh_in(&folder, &[command, "tests"]);
        assert_contains(&result.stderr, "skipped the linked directory 'tests/linked'");
    }
    assert!(!folder.path().join("shared/orders_spec.rhai").exists());
}

#[test]
fn a_file_that_is_unreadable_or_uncertain_fails_the_run_without_being_executed() {
    let utf16: Vec<u8> = suite("").bytes().flat_map(|byte| [byte, 0]).collect();
    let writes = "require('fs').write('executed', '');";
    let indirect = format!("const unit = require('jsunity');\nexports.a = 1; {writes} [1].forEach(a => unit.run(a));");
    for (name, contents, cause) in [
        ("a.js", utf16.clone(), "UTF-16 without a byte order mark"),
        ("a.rhai", utf16, "UTF-16 without a byte order mark"),
        ("a.rhai", b"// \xe4\nprint(1)".to_vec(), "not UTF-8"),
        (
            "a.js",
            format!("{writes} {SPEC}").into_bytes(),
            "rename it to a-spec.js",
        ),
        ("a.js", indirect.into_bytes(), "name it on the command line"),
    ] {
        let folder = Folder::new();
        folder.file("ok_test.rhai", "fn test_ok() {}");
        folder.file("latin1.js", b"// \xe4\nexports.a = 1;");
        folder.file(name, contents);

        let result = test(&folder, &[]);
        assert_eq!(result.code, Some(1), "{result:?}");
        assert_contains(&result.stdout, cause);
        assert!(!result.stdout.contains("latin1") && !folder.path().join("executed").exists());
    }
}

#[test]
fn suites_get_the_agency_manager_on_the_module_path() {
    let folder = Folder::new();
    folder.file("agencysh.toml", r#"module-path = ["arangodb", "modules"]"#);
    folder.file("arangodb/@arangodb/testutils/agency.js", "");
    folder.file("arangodb/@arangodb/testutils/instance-manager.js", "");
    let body = "let answer; try { answer = instanceManager.agencyMgr.describe?.(); } catch (error) {}
        assertEqual('3 agents of 3', answer);";
    folder.file("tests/a.js", suite(body));
    folder.file("tests/b.js", suite(body));
    let run = |manager: &str| {
        folder.file("modules/@arangodb/testutils/agency.js", manager);
        test(&folder, &["tests"])
    };

    let own = "exports.agencyMgr = class {
        constructor(options, whole) { this.size = options.agencySize; this.agencyInstances = []; }
        describe() { return `${this.agencyInstances.length} agents of ${this.size}`; }
    };";
    assert_contains(&run(own).stdout, "2 tests: 2 passed");
    for (manager, cause) in [
        ("exports.other = 1;", "exports no class"),
        ("throw new Error('oops');", "oops"),
    ] {
        let result = run(manager);
        assert_eq!(result.code, Some(1));
        assert_contains(&result.stdout, "agency.js' cannot be used");
        assert_contains(&result.stdout, cause);
    }

    folder.file("modules/@arangodb/testutils/instance-manager.js", "");
    let result = run(own);
    assert_contains(&result.stdout, "0 passed, 2 failed");
    assert_eq!(result.stderr.matches("needs ArangoDB's framework").count(), 1);

    folder.file("uses.js", "global.instanceManager.agencyMgr.set('a', 1);");
    folder.file("uses_test.rhai", "fn test_a() { js::require(`./uses`); }");
    folder.file("idle.js", "print(1);");
    for (args, count) in [
        (&["test", "--seeds", "2", "uses_test.rhai"][..], 1),
        (&["run", "uses.js"], 1),
        (&["run", "idle.js"], 0),
    ] {
        let result = crate::support::agencysh_in(&folder, &[&["--module-path", "modules"], args].concat());
        assert_eq!(result.code, Some(0), "{result:?}");
        assert_eq!(
            result.stderr.matches("testutils/agency.js needs").count(),
            count,
            "{result:?}"
        );
    }
}
