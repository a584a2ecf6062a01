//! The code in docs/porting.md works.

use std::collections::BTreeSet;

use agencysh::host::{Host, Permissions, Target};
use agencysh::natives::reference::{NativeDoc, reference};

const PAGE: &str = include_str!("../../docs/porting.md");

/// Returns all Rhai examples with their first line numbers.
fn examples() -> Vec<(usize, String)> {
    let mut all = Vec::new();
    let mut begun: Option<(usize, String)> = None;
    for (at, line) in PAGE.lines().enumerate() {
        match (&mut begun, line) {
            (None, "```rhai") => begun = Some((at + 2, String::new())),
            (Some(_), "```") => all.extend(begun.take()),
            (Some((_, text)), _) => {
                text.push_str(line);
                text.push('\n');
            }
            (None, _) => {}
        }
    }
    all
}

/// Appends calls of all tests if the example is a test file.
fn with_its_tests(text: &str) -> String {
    let tests = text
        .lines()
        .filter_map(|line| line.strip_prefix("fn test_")?.split('(').next());
    let calls = tests.map(|name| format!("set_up(\"test_{name}\"); test_{name}();\n"));
    format!("{text}{}", calls.collect::<String>())
}

#[test]
fn every_example_runs() {
    let target = Target::simulated(1, 3, 1);
    let host = Host::builder()
        .permissions(Permissions::all())
        .target(target)
        .seed(1)
        .build()
        .unwrap();
    let database = r#"arango::post("/_api/database", #{ name: "shop", options: #{ replicationVersion: "2" } }); ()"#;
    assert!(host.eval(database).is_ok());

    let examples = examples();
    assert!(examples.len() > 8, "only {} examples", examples.len());
    for (line, text) in examples {
        let name = format!("docs/porting.md:{line}");
        if let Err(error) = host.run_str(&name, &with_its_tests(&text), &[] as &[&str]) {
            panic!("the example at line {line} fails: {error}");
        }
    }
}

/// Returns all functions or methods in the tables, such as `wait::wait_for` or `cluster.instances`.
fn named(separator: &str) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for line in PAGE.lines().filter(|line| line.starts_with('|')) {
        // the last column has our names
        let Some(column) = line.rsplit(" | ").next() else {
            continue;
        };
        for code in column.split('`').skip(1).step_by(2) {
            let called = code.split('(').next().unwrap();
            let is_name = |part: &str| {
                !part.is_empty() && part.chars().all(|letter| letter.is_ascii_lowercase() || letter == '_')
            };
            let parts: Vec<&str> = called.split(separator).collect();
            if let [namespace, name] = parts[..]
                && is_name(namespace)
                && is_name(name)
                && code.contains('(')
            {
                names.insert(called.to_owned());
            }
        }
    }

    names
}

#[test]
fn all_functions_in_the_tables_exist() {
    let mut docs = reference().to_vec();
    docs.extend(agencysh::natives::reference::stdlib_reference());
    let functions: BTreeSet<String> = docs.iter().map(NativeDoc::full_name).collect();
    let named_functions = named("::");
    assert!(named_functions.len() > 70, "only {}", named_functions.len());
    let unknown: Vec<_> = named_functions.difference(&functions).collect();
    assert!(unknown.is_empty(), "unknown functions {unknown:?}");

    let methods: BTreeSet<String> = docs
        .iter()
        .filter(|doc| doc.is_method)
        .filter_map(|doc| Some(doc.signature.split('(').next()?.to_owned()))
        .collect();
    let of_clusters = |name: &&String| name.starts_with("cluster.") || name.starts_with("instance.");
    let named_methods = named(".");
    let unknown: Vec<_> = named_methods
        .iter()
        .filter(of_clusters)
        .filter(|name| !methods.contains(*name))
        .collect();
    assert!(unknown.is_empty(), "unknown methods {unknown:?}");
}
