//! arangosh's native functions, as JavaScript sees them.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::process::Command;

use agencysh::unstable::CATALOGUE;
use agencysh_natives::reference::arangosh_names::replaced_names;

use crate::support::{Folder, agencysh};

/// The objects of arangosh whose members are native functions, and how a script gets them.
const OBJECTS: &[(&str, &str)] = &[
    ("arango", "arango"),
    ("console", "console"),
    ("crypto", "require('@arangodb/crypto')"),
    ("fs", "require('fs')"),
    ("internal", "require('internal')"),
    ("process", "process"),
    ("request", "require('@arangodb/request')"),
];

const WITHOUT_SERVER: [&str; 3] = ["--server.endpoint", "none", "--javascript.execute-string"];

fn output_of(code: &str) -> String {
    let output = agencysh(&[WITHOUT_SERVER.as_slice(), &[code]].concat());
    format!("{}{}", output.stdout, output.stderr)
}

/// The expression for a name of the reference, if that is a member of one of the [`OBJECTS`].
fn expression_of(name: &str) -> Option<String> {
    let mut parts = name.split(['.', ' ']);
    let object = parts.next()?;
    let member = parts.next()?;
    let (_, object) = OBJECTS.iter().find(|(known, _)| *known == object)?;
    Some(format!("{object}.{member}"))
}

#[test]
fn every_native_of_the_reference_has_its_javascript_name() {
    let mut expressions = Vec::new();
    for doc in CATALOGUE.built_in_reference() {
        expressions.extend(replaced_names(doc).into_iter().filter_map(expression_of));
    }
    assert!(expressions.len() > 100, "{expressions:?}");

    let checks: Vec<String> = expressions
        .iter()
        .map(|expression| format!("if ({expression} === undefined) print(\"{expression} is missing\");"))
        .collect();
    assert_eq!(output_of(&(checks.join("\n") + "print('done');")), "done\n");
}

/// arangosh removes globals such as `SYS_TEST_PORT` when it starts, so scripts need the name in a module.
#[test]
fn the_reference_names_a_member_for_every_native() {
    let names: Vec<Vec<&str>> = CATALOGUE.built_in_reference().iter().map(replaced_names).collect();
    let natives = names.iter().flatten();
    for native in natives.filter(|name| name.starts_with("SYS_") || name.starts_with("FS_")) {
        let mut synonyms = names.iter().filter(|names| names.contains(native)).flatten();
        assert!(synonyms.any(|name| expression_of(name).is_some()), "{native}");
    }
}

#[test]
fn console_assert_throws_for_a_falsy_condition() {
    let output = output_of(
        "console.assert(1, 'unused');
        try { console.assert(0, '%d agents', 2); } catch (error) { print(error.name, error.message); }",
    );
    assert!(
        output.contains("AssertionError 2 agents\n") && !output.contains("unused"),
        "{output}"
    );
}

#[test]
fn facts_about_the_build_come_from_the_arangod_beside_the_shell() {
    let folder = Folder::new();
    let shell = folder.install_program("bin/arangosh");
    let server = shell.with_file_name("arangod");
    let facts = || {
        let code = "const { asan, tsan } = ARANGODB_CLIENT_VERSION(true);
            print(SYS_IS_V8_BUILD, require('internal').isEnterprise(), asan === 'true', tsan === 'true');";
        let output = Command::new(&shell)
            .env("HOME", folder.path())
            .args(WITHOUT_SERVER)
            .arg(code)
            .output()
            .unwrap();
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
    };
    assert_eq!(facts(), "false false false false\n");

    let version = "3.12.9\n\nasan: true\nlicense: enterprise\nserver-version: 3.12.9\ntsan: false\nv8-version: 12.1";
    fs::write(&server, format!("#!/bin/sh\necho '{version}'\n")).unwrap();
    fs::set_permissions(&server, fs::Permissions::from_mode(0o755)).unwrap();
    assert_eq!(facts(), "true true true false\n");

    // Under its own name, the shell prefers its target.
    let own = folder.install_program("bin/agencysh");
    for (program, expected) in [(&shell, "true\n"), (&own, "false\n")] {
        let code = "print(ARANGODB_CLIENT_VERSION(true).asan === 'true')";
        let arguments = ["--embedded=1", "--javascript.execute-string", code];
        let output = Command::new(program)
            .env("HOME", folder.path())
            .args(arguments)
            .output()
            .unwrap();
        assert_eq!(String::from_utf8_lossy(&output.stdout), expected, "{output:?}");
    }
}

#[test]
fn an_object_that_inherits_from_an_error_is_printed_as_one() {
    let code = "function Late(message) { this.message = message; }
        Late.prototype = new Error();
        print(new Late('a'), `${new Late('b')}`, [new Late('c')].join(),
            Object.create(new TypeError('d')).toString());";
    let output = crate::support::agencysh(&["--server.endpoint=none", "--javascript.execute-string", code]);
    assert_eq!(output.stdout, "Error: a Error: b Error: c TypeError: d\n");
}
