//! The code in docs/guides/porting.md works, and the functions that the pages about porting name exist.

use std::collections::BTreeSet;

use agencysh::unstable::CATALOGUE;
use agencysh::{Host, LaunchOptions, Permissions, Script};

use crate::markdown::code_blocks;

const PAGE: &str = include_str!("../../../docs/guides/porting.md");
const LANGUAGE_PAGE: &str = include_str!("../../../docs/explanation/from_javascript.md");
const MANAGER_PAGE: &str = include_str!("../../../docs/reference/agency_js.md");

/// Returns all Rhai examples with their first line numbers.
fn examples() -> Vec<(usize, String)> {
    let blocks = code_blocks(PAGE).into_iter().filter(|block| block.language == "rhai");
    blocks.map(|block| (block.first_line, block.code)).collect()
}

#[test]
fn every_example_runs() {
    let target = LaunchOptions::simulated(1, 3, 1);
    let host = Host::builder()
        .permissions(Permissions::all())
        .target(target)
        .seed(1)
        .build()
        .unwrap();
    let database = r#"arango::post("/_api/database", #{ name: "shop", options: #{ replicationVersion: "2" } }); ()"#;
    assert!(host.eval(database).is_ok());

    let examples = examples();
    assert!(examples.len() > 5, "only {} examples", examples.len());
    for (line, text) in examples {
        let name = format!("docs/guides/porting.md:{line}");
        if let Err(error) = host.run(Script::text(&name, &text)) {
            panic!("the example at line {line} fails: {error}");
        }
    }
}

fn is_snake_case(word: &str) -> bool {
    !word.is_empty() && word.chars().all(|letter| letter.is_ascii_lowercase() || letter == '_')
}

/// Returns the parts of the pages with our names: the last cell of each row, and what follows `→` in an item of a list.
fn counterparts() -> impl Iterator<Item = &'static str> {
    let rows = PAGE
        .lines()
        .chain(LANGUAGE_PAGE.lines())
        .filter(|line| line.starts_with('|'));
    let last_cells = rows.filter_map(|row| row.rsplit(" | ").next());

    let paragraphs = PAGE.split("\n\n").chain(MANAGER_PAGE.split("\n\n"));
    let items = paragraphs.flat_map(|paragraph| paragraph.split("\n* "));
    let after_arrows = items.filter_map(|item| Some(item.split_once('→')?.1));

    last_cells.chain(after_arrows)
}

/// Returns all functions or methods in the tables and lists, such as `wait::poll` or `cluster.servers`.
fn names_in_tables(separator: &str) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for counterpart in counterparts() {
        for code in counterpart.split('`').skip(1).step_by(2) {
            let called = code.split('(').next().unwrap();
            let parts: Vec<&str> = called.split(separator).collect();
            if let [namespace, name] = parts[..]
                && is_snake_case(namespace)
                && is_snake_case(name)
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
    let mut docs = CATALOGUE.built_in_reference().to_vec();
    docs.extend(CATALOGUE.modules_reference().cloned());
    let listed = docs.into_iter().map(|doc| CATALOGUE.short_form(&doc).unwrap_or(doc));
    let known: BTreeSet<String> = listed.map(|doc| doc.signature.callee).collect();

    let handles = ["agency.", "cluster.", "job.", "log.", "server."];
    let mut named = names_in_tables(".");
    named.retain(|name| handles.iter().any(|handle| name.starts_with(handle)));
    named.extend(names_in_tables("::"));
    assert!(named.len() > 60, "only {}", named.len());

    let unknown: Vec<_> = named.difference(&known).collect();
    assert!(unknown.is_empty(), "unknown functions {unknown:?}");
}
