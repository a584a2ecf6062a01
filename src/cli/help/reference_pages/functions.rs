//! A page for each namespace and each module of the standard library, and their index.

use agencysh_natives::{Permission, RequiredPermissions, required_permissions};
use agencysh_runtime::reference::NativeDoc;
use pulldown_cmark::{CodeBlockKind, Event, Parser, Tag};

use super::page::{MarkdownPage, escape_html, heading_id};
use crate::console::output::option_hints;
use crate::parts::CATALOGUE;
use crate::parts::doc::{self, ARANGOSH_PREFIX, JS};

pub(super) const FOLDER: &str = "functions";

const INDEX_INTRODUCTION: &str = "\
`agencysh doc NAME` shows a function or a namespace in a terminal. `agencysh doc language` lists Rhai's own functions
for strings, arrays and maps.

In examples, `// => VALUE` is the value of the statement before it, and `base_url` stands for the URL of an HTTP server.

Translated scripts also use [`js`](../js.md) and the [modules of arangosh](../arangosh.md#modules).

## Built-in namespaces

These need no import. A signature with a dot, such as `server.kill()`, denotes a method.";

const RESTRICTED_INTRODUCTION: &str = "\
## Restricted functions

[Restrictions](../../guides/restrictions.md) affect these built-in functions; all others need no permission.
`agencysh doc NAME` also shows the limits that apply to a function.";

pub(super) fn pages() -> Vec<MarkdownPage> {
    let modules = CATALOGUE.public_module_names();
    let namespaces = doc::namespaces().iter().copied();
    let all = namespaces.chain(modules.iter().copied());
    all.map(namespace_page).chain([index(&modules)]).collect()
}

fn index(modules: &[&str]) -> MarkdownPage {
    let mut page = MarkdownPage::new(&format!("{FOLDER}/README.md"), "src/cli/help/reference_pages");
    page.block("# Functions");
    page.block(INDEX_INTRODUCTION);
    let mut namespaces = doc::namespaces().to_vec();
    namespaces.retain(|name| *name != JS);
    page.list(namespaces.iter().map(|name| index_item(name, "../")));

    page.block("## Standard library");
    page.block("These modules are part of the program. `db` and those in `agency/` need no import: `logs::create()`.");
    let own_modules = modules.iter().filter(|name| !name.starts_with(ARANGOSH_PREFIX));
    page.list(own_modules.map(|name| index_item(name, "../")));

    page.block(RESTRICTED_INTRODUCTION);
    for permission in Permission::ALL {
        page.block(&format!("### `{}`", option_hints::restricting_option(permission)));
        let cases = [
            ("Always", restricted_functions(permission, |needs| needs.always)),
            (
                "For some arguments",
                restricted_functions(permission, |needs| needs.sometimes),
            ),
        ];
        page.list(labelled(cases));
    }
    page
}

/// Links to the functions that have a permission in the list that `select` picks.
fn restricted_functions(permission: Permission, select: fn(RequiredPermissions) -> &'static [Permission]) -> String {
    let functions = doc::functions().iter().filter(|function| {
        required_permissions(&CATALOGUE, &function.full_name()).is_some_and(|needs| select(needs).contains(&permission))
    });
    links(functions, "../")
}

fn namespace_page(namespace: &str) -> MarkdownPage {
    let mut page;
    if let Some(summary) = CATALOGUE.summary(namespace) {
        page = MarkdownPage::new(&path(namespace), "the doc comments of the built-in functions");
        page.block(&format!("# `{namespace}`"));
        page.paragraph(format!("{summary}{}", doc::short_forms_note(namespace)).trim_end());
    } else {
        page = MarkdownPage::new(&path(namespace), &format!("the doc comments in {namespace}.rhai"));
        page.block(&format!("# `{namespace}`"));
        add_module_comment(&mut page, namespace);
    }

    let constants = CATALOGUE.constants(namespace).unwrap_or_default();
    if namespace == "errors" {
        page.block("Constants: one for each of [ArangoDB's error numbers](../errors.md#arangodbs-error-numbers).");
    } else if !constants.is_empty() {
        page.paragraph(&format!("Constants: `{}`.", constants.join("`, `")));
    }

    let contents: Vec<String> = members(namespace)
        .map(|function| format!("[`{}`](#{})", function.name, anchor(function)))
        .collect();
    if !contents.is_empty() {
        page.paragraph(&format!("Functions: {}.", contents.join(", ")));
    }

    for function in members(namespace) {
        add_function(&mut page, function);
    }
    page
}

fn add_function(page: &mut MarkdownPage, function: &NativeDoc) {
    // The book's search matches the start of a word, and would not find `read_lines` in `fs::read_lines`.
    page.block(&format!("## `{}`", function.name));
    if !function.signature.is_empty() {
        page.code("text", function.signature.as_str());
    }
    page.paragraph(&escape_html(&function.summary));

    // A description is one paragraph, which a bulleted list may follow.
    let description = escape_html(&function.description);
    let mut parts = description.split("\n* ");
    if let Some(text) = parts.next().filter(|text| !text.is_empty()) {
        page.paragraph(text);
    }
    page.list(parts.map(str::to_owned));

    if !function.options.is_empty() {
        page.paragraph("Options:");
        page.list(function.options.iter().map(|option| escape_html(&option.to_string())));
    }

    let mut facts = vec![
        ("Errors", escape_html(&function.errors)),
        ("arangosh equivalent", escape_html(&function.arangosh_equivalent)),
    ];
    if let Some(needs) = required_permissions(&CATALOGUE, &function.full_name()) {
        let options =
            |permissions: &[Permission]| code_list(permissions.iter().copied().map(option_hints::restricting_option));
        facts.push(("Restricted by", options(needs.always)));
        facts.push(("Restricted for some arguments by", options(needs.sometimes)));
    }
    for fact in labelled(facts) {
        page.paragraph(&fact);
    }

    add_example(page, function);
}

fn add_example(page: &mut MarkdownPage, function: &NativeDoc) {
    if !function.example.is_empty() {
        page.code("rhai", &function.example);
    }
}

/// Adds the comment at the start of a module, whose examples are fenced or indented.
fn add_module_comment(page: &mut MarkdownPage, module: &str) {
    let comment = module_comment(module);
    let mut block_end = 0;
    for (event, range) in Parser::new(&comment).into_offset_iter() {
        // The first event of a block has the range of the whole block, so those inside it are not needed.
        if range.start < block_end {
            continue;
        }
        block_end = range.end;

        let block = &comment[range];
        match event {
            Event::Start(Tag::Paragraph) => page.paragraph(&escape_html(block)),
            Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(_))) => {
                // Parse the block as the comment of a nameless function, so that it is treated like any other example.
                add_example(page, &NativeDoc::parse(module, "", block));
            }
            Event::Start(Tag::CodeBlock(CodeBlockKind::Indented)) => {
                page.code("rhai", &block.trim_start().replace("\n    ", "\n"));
            }
            // A list, for example, needs its line breaks.
            _ => page.block(&escape_html(block)),
        }
    }
}

/// The text of the `//!` lines at the start of a module. It is empty for a built-in namespace, which has no script.
fn module_comment(module: &str) -> String {
    let source = CATALOGUE.module_source(module).unwrap_or_default();
    let lines = source.lines().map_while(|line| line.strip_prefix("//!"));
    let lines: Vec<&str> = lines.map(|line| line.strip_prefix(' ').unwrap_or(line)).collect();
    lines.join("\n")
}

/// A link to a namespace, with its summary. `root` is the path from the linking page to the reference directory.
pub(super) fn index_item(namespace: &str, root: &str) -> String {
    let comment = module_comment(namespace).replace('\n', " ");
    let first_sentence = comment.split_inclusive(". ").next().unwrap_or_default();
    let summary = CATALOGUE.summary(namespace).unwrap_or(first_sentence);
    format!("[`{namespace}`]({root}{}): {}", path(namespace), escape_html(summary))
}

/// Links to functions; `root` is as for [`index_item`].
pub(super) fn links<'a>(functions: impl IntoIterator<Item = &'a NativeDoc>, root: &str) -> String {
    let links = functions.into_iter().map(|function| {
        let page = path(&function.namespace);
        format!("[`{}`]({root}{page}#{})", function.full_name(), anchor(function))
    });
    links.collect::<Vec<_>>().join(", ")
}

/// The file of a namespace's page, relative to the reference directory.
fn path(namespace: &str) -> String {
    if namespace == JS {
        format!("{JS}.md")
    } else {
        format!("{FOLDER}/{}.md", namespace.replace('/', "-"))
    }
}

/// The id of a function's heading. It has a number if the title or an earlier heading has the same id.
fn anchor(function: &NativeDoc) -> String {
    let id = heading_id(&function.name);
    let earlier = members(&function.namespace).take_while(|other| other.name != function.name);
    let headings = earlier.map(|other| &other.name).chain([&function.namespace]);
    match headings.filter(|heading| heading_id(heading) == id).count() {
        0 => id,
        count => format!("{id}-{count}"),
    }
}

fn members(namespace: &str) -> impl Iterator<Item = &'static NativeDoc> {
    let all = doc::functions().iter();
    all.filter(move |function| function.namespace == namespace)
}

/// The texts that are not empty, each after its label.
fn labelled<'a>(texts: impl IntoIterator<Item = (&'a str, String)>) -> impl Iterator<Item = String> {
    let present = texts.into_iter().filter(|(_, text)| !text.is_empty());
    present.map(|(label, text)| format!("**{label}:** {text}"))
}

fn code_list<'a>(names: impl IntoIterator<Item = &'a str>) -> String {
    let quoted: Vec<String> = names.into_iter().map(|name| format!("`{name}`")).collect();
    quoted.join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_in_the_comment_of_a_module_stays_a_list() {
        let page = namespace_page("agency/nemesis");
        assert!(page.text.contains("\n* `restart` "), "{}", page.text);
    }
}
