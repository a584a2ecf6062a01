//! The page that maps arangosh's names to ours.

use std::collections::BTreeSet;

use agencysh_natives::reference::arangosh_names::{UNMAPPED_NAMES, UnmappedName, replaced_names, replacements};
use agencysh_runtime::reference::NativeDoc;

use super::functions;
use super::page::{MarkdownPage, escape_html};
use crate::parts::CATALOGUE;
use crate::parts::doc::{self, ARANGOSH_PREFIX, JS};

/// The prefix of links from this page, which is in the reference directory itself.
const PATH_TO_ROOT: &str = "";

const INTRODUCTION: &str = "\
What replaces the [globals](#globals), [functions](#functions) and [modules](#modules) of arangosh, and
[what has no counterpart](#names-without-a-counterpart). `agencysh doc NAME` looks up one name. `agencysh port`
translates whole scripts: see [porting](../guides/porting.md). For JavaScript's own library and lodash, see
[`js`](js.md).

The pages of `js` and of the `arangosh/…` modules exist only in the built book, so links to them do not work in the
repository. `agencysh doc` shows the same text.";

const MODULES_INTRODUCTION: &str = "\
These modules keep arangosh's names and behaviour. Translated scripts use them in place of the modules that they
required, and of the objects that those return.";

pub(super) fn page() -> MarkdownPage {
    let mut docs = doc::functions().to_vec();
    docs.retain(|function| function.namespace != JS && !function.arangosh_equivalent.is_empty());
    let names = docs.iter().flat_map(replaced_names).filter(|code| is_name(code));
    let (globals, members): (BTreeSet<&str>, BTreeSet<&str>) = names.partition(|name| is_global(name));

    let mut page = MarkdownPage::new(
        "arangosh.md",
        "doc comments, and crates/core/natives/src/reference/arangosh_names.rs",
    );
    page.block("# arangosh's names");
    page.block(INTRODUCTION);
    page.block("## Globals");
    add_replacements(&mut page, &docs, &globals);
    page.block("## Functions");
    add_replacements(&mut page, &docs, &members);

    page.block("## Names without a counterpart");
    let rows = UNMAPPED_NAMES.iter().map(|(name, unmapped)| {
        let text = match unmapped {
            UnmappedName::Alternative(way) => escape_html(way),
            UnmappedName::NotProvided(reason) => format!("not provided: {}", escape_html(reason)),
        };
        [format!("`{name}`"), text]
    });
    page.table(["In arangosh", "Here"], rows);

    page.block("## Modules");
    page.block(MODULES_INTRODUCTION);
    let mut modules = CATALOGUE.public_module_names();
    modules.retain(|name| name.starts_with(ARANGOSH_PREFIX));
    page.list(modules.iter().map(|name| functions::index_item(name, PATH_TO_ROOT)));
    page
}

fn add_replacements(page: &mut MarkdownPage, docs: &[NativeDoc], names: &BTreeSet<&str>) {
    let rows = names.iter().map(|name| {
        [
            format!("`{name}`"),
            functions::links(replacements(docs, name), PATH_TO_ROOT),
        ]
    });
    page.table(["In arangosh", "Here"], rows);
}

/// Returns whether a piece of code is a name such as `fs.read` or `waitFor`, not an expression or a plain word.
fn is_name(code: &str) -> bool {
    code.chars()
        .all(|c| c.is_ascii_alphanumeric() || matches!(c, '_' | '.'))
        && code.contains(|c: char| c == '.' || c.is_ascii_uppercase())
}

/// Returns whether arangosh defines this name globally, such as `SYS_READ`.
fn is_global(name: &str) -> bool {
    !name.contains(|c: char| c == '.' || c.is_ascii_lowercase())
}
