//! Copies of the modules of the agency manager and `db` work in a user's directory, and do what their comments say.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::Command;

use agencysh::unstable::CATALOGUE;
use agencysh_cluster::BackendKind;
use agencysh_runtime::library;
use agencysh_runtime::options::Declaration;
use serde_json::{Map, Value, json};
use tempfile::TempDir;

use crate::markdown::code_blocks;

const ROOT: &str = env!("CARGO_MANIFEST_DIR");

/// The files in `tests/stdlib` that are run against the copies.
const TESTS: &[&str] = &[
    "agency_agents_test.rhai",
    "agency_logs_test.rhai",
    "agency_nemesis_test.rhai",
    "agency_servers_test.rhai",
    "agency_state_test.rhai",
    "db_test.rhai",
];

/// Replaces `errors::check_options` in a copy, and ends the call with the declaration that it gets.
const PROBE: &str = "
    private fn probe(options, declared) { throw #{ options: options, declared: declared }; }
    private fn probe(options, declared, hint) { probe(options, declared) }
";

/// The receivers in the signatures of methods. Their properties do not matter, as each call ends at the probe.
const RECEIVERS: &str = r#"
    let properties = #{ cluster: (), database: (), id: (), name: () };
    let collection = new_handle("Collection", "", properties);
    let cursor = new_handle("Cursor", "", properties);
    let job = new_handle("Job", "", properties);
    let log = new_handle("Log", "", properties);
    let transaction = new_handle("Transaction", "", properties);
    let server = cluster::current().leader();
"#;

fn modules() -> Vec<&'static str> {
    let mut names = CATALOGUE.module_names();
    names.retain(|name| !name.starts_with("arangosh/") && !name.starts_with("commands/"));
    names
}

fn alias(module: &str) -> &str {
    module.rsplit('/').next().unwrap()
}

/// Copies the modules into a new directory, where they import each other in place of the originals.
fn copy_modules(edit: impl Fn(String) -> String) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    let prefix = format!("{}/", folder.path().display());
    let arangosh = format!("{}arangosh/", library::SOURCE_PREFIX);
    for module in modules() {
        let source = CATALOGUE
            .module_source(module)
            .unwrap()
            .replace(library::SOURCE_PREFIX, &prefix)
            // The modules of arangosh are not copied.
            .replace(&format!("{prefix}arangosh/"), &arangosh);

        let file = folder.path().join(format!("{module}.rhai"));
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, edit(source)).unwrap();
    }
    folder
}

/// Returns the imports that make a script use the copies. They share one line, so that line numbers stay the same.
fn imports() -> String {
    let import = |module: &&str| {
        // Other aliases, such as `log`, would hide a namespace of built-in functions.
        let name = alias(module);
        let prefix = if CATALOGUE.prelude_module(name).is_some() {
            ""
        } else {
            "our_"
        };
        format!("import \"./{module}\" as {prefix}{name}; ")
    };
    modules().iter().map(import).collect()
}

/// Runs shell commands that have to succeed, and returns their output.
fn shell(folder: &TempDir, commands: &str) -> String {
    let output = Command::new("sh")
        .args(["-ec", &format!("agencysh() {{ \"$PROGRAM\" \"$@\"; }}\n{commands}")])
        .env("PROGRAM", env!("CARGO_BIN_EXE_agencysh"))
        .env("SOURCE", ROOT)
        .current_dir(folder)
        .output()
        .unwrap();

    let stdout = String::from_utf8(output.stdout).unwrap();
    assert!(
        output.status.success(),
        "{stdout}{}",
        String::from_utf8_lossy(&output.stderr)
    );
    stdout
}

/// Returns documented options in the form that `errors::check_options` takes.
fn as_declared(options: &[Declaration]) -> Map<String, Value> {
    let mut declared = Map::new();
    for option in options {
        let types = option.types.join(" | ");
        let declaration = match option.default {
            Some(default) => json!({ "type": types, "default": default.parse::<Value>().unwrap() }),
            None => json!(types),
        };
        declared.insert(option.name.to_owned(), declaration);
    }
    declared
}

#[test]
fn the_copies_pass_the_tests_of_the_originals() {
    let folder = copy_modules(|source| source);
    for name in TESTS {
        let test = fs::read_to_string(Path::new(ROOT).join("tests/stdlib").join(name)).unwrap();
        let test = test.replace("../../stdlib/", "./");
        fs::write(folder.path().join(name), imports() + test.as_str()).unwrap();
    }

    crate::bundled_tests::run(&[folder.path().to_str().unwrap()], Some(BackendKind::Simulated));
}

#[test]
fn the_copies_have_no_warnings() {
    let folder = copy_modules(|source| source);
    shell(&folder, &format!("agencysh check {}.rhai", modules().join(".rhai ")));
}

#[test]
fn a_copy_can_have_further_options() {
    let folder =
        copy_modules(|source| source.replace("REQUEST_OPTIONS = #{", r#"REQUEST_OPTIONS = #{ note: "string","#));
    let script = r#"
        import "./db" as our_db;
        import "./db/collection" as methods;
        db::create("orders").count(#{ note: "a method" });
        our_db::collections(#{ note: "a function" });
    "#;
    fs::write(folder.path().join("main.rhai"), script).unwrap();
    shell(
        &folder,
        "agencysh check main.rhai; agencysh run --simulated=1,1,1 main.rhai",
    );
}

#[test]
fn the_overloads_are_those_of_the_documented_signature() {
    for module in modules().iter().filter(|module| !CATALOGUE.is_internal(module)) {
        let mut documented = BTreeSet::new();
        for doc in CATALOGUE.module_reference(module) {
            let parameters = &doc.signature.parameters;
            let required = parameters.iter().filter(|parameter| !parameter.label.contains("?:"));
            documented.extend((required.count()..=parameters.len()).map(|count| (&*doc.name, count)));
        }

        assert_eq!(
            CATALOGUE
                .public_functions(module)
                .iter()
                .copied()
                .collect::<BTreeSet<_>>(),
            documented,
            "{module}"
        );
    }
}

/// Only the copies have the probe, so this also shows that [`imports`] replaces every function and method with options.
#[test]
fn the_declared_options_are_the_documented_ones() {
    let mut expected = Vec::new();
    for module in modules().iter().filter(|module| !CATALOGUE.is_internal(module)) {
        for &(name, count) in CATALOGUE.public_functions(module) {
            let doc = CATALOGUE
                .module_reference(module)
                .iter()
                .find(|doc| doc.name == name)
                .unwrap();
            let call = format!("{}({})", doc.signature.callee, vec!["#{}"; count].join(", "));
            expected.push((call, as_declared(&doc.options)));
        }
    }
    // The reference leaves these out.
    for (call, function) in [
        ("our_transactions::send((), [])", "transactions::send"),
        ("logs::checked_config(#{})", "agency/logs::checked_config"),
        ("our_specs::checked_flags(#{})", "agency/support/specs::checked_flags"),
    ] {
        expected.push((call.to_owned(), as_declared(&CATALOGUE.options(function))));
    }

    let folder = copy_modules(|source| {
        let source = source.replace("private fn checked_config", "fn checked_config");
        source.replace("errors::check_options(", "probe(") + PROBE
    });
    let mut script = imports() + RECEIVERS;
    for (call, _) in &expected {
        // A function without options returns, or fails because of its arguments.
        script += &format!("let seen = #{{}}; try {{ {call}; }} catch (error) {{ seen = error; }}\n");
        script += "print(json::stringify([seen.options ?? #{}, seen.declared ?? #{}]));\n";
    }
    fs::write(folder.path().join("main.rhai"), script).unwrap();

    let output = shell(&folder, "agencysh run --simulated=1,1,1 main.rhai");
    assert_eq!(output.lines().count(), expected.len());
    for (line, (call, documented)) in output.lines().zip(expected) {
        // A shorter overload must pass no options, as those would be undocumented defaults.
        assert_eq!(line.parse::<Value>().unwrap(), json!([{}, documented]), "{call}");
    }
}

#[test]
fn the_guide_works() {
    let page = include_str!("../../../docs/guides/standard_library.md");
    let folder = tempfile::tempdir().unwrap();
    let mut edited_files = ["our_logs.rhai", "our_log_methods.rhai"].into_iter();

    for block in code_blocks(page) {
        match block.language.as_str() {
            "sh" => drop(shell(&folder, &block.code)),
            "diff" => apply_diff(&folder.path().join(edited_files.next().unwrap()), &block.code),
            _ => fs::write(folder.path().join("main.rhai"), block.code).unwrap(),
        }
    }
}

fn apply_diff(file: &Path, diff: &str) {
    let lines = |sign: char| -> String {
        diff.split_inclusive('\n')
            .filter_map(|line| line.strip_prefix(sign))
            .collect()
    };
    let source = fs::read_to_string(file).unwrap();
    assert_eq!(source.matches(&lines('-')).count(), 1, "{diff}");
    fs::write(file, source.replace(&lines('-'), &lines('+'))).unwrap();
}
