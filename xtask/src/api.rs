//! `cargo xtask api`: builds the documentation, and compares the public signatures in it with a snapshot.

use std::fmt::Write;
use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use xshell::{Shell, cmd};

use crate::workspace;

const SNAPSHOT: &str = "tests/embedding/api.txt";

/// The pages of items begin with one of these words.
const ITEM_KINDS: [&str; 6] = ["constant", "enum", "fn", "struct", "trait", "type"];

pub(crate) fn run() -> Result<()> {
    let sh = workspace::shell()?;
    let folder = build_documentation(&sh)?;
    check_no_hidden_items(&sh)?;
    let api = public_api(&sh, &folder)?;
    compare_with_snapshot(&sh, &api)
}

/// Runs rustdoc, and returns the directory with the pages of the library.
fn build_documentation(sh: &Shell) -> Result<PathBuf> {
    let document = cmd!(sh, "cargo doc --locked --no-deps").env("RUSTDOCFLAGS", "-D warnings");
    document.run()?;

    // Internal types are recognized by their links, but rustdoc links only to crates that it has already documented.
    // Cargo documents them in any order, so the pages of the library are written once more.
    let folder = workspace::target_dir().join("doc/agencysh");
    sh.remove_path(&folder)?;
    document.run()?;
    Ok(folder)
}

/// A hidden item would be public, but missing from the snapshot. The macros only hide what they generate.
fn check_no_hidden_items(sh: &Shell) -> Result<()> {
    let search = cmd!(
        sh,
        "git grep -l -F '#[doc(hidden)]' -- src/*.rs crates/*.rs :!crates/core/macros"
    );
    let hiding = search.ignore_status().read()?;
    ensure!(
        hiding.is_empty(),
        "make hidden items private, or move them to `unstable`:\n{hiding}"
    );
    Ok(())
}

fn public_api(sh: &Shell, folder: &Path) -> Result<String> {
    let mut pages = sh.read_dir(folder)?;
    pages.sort();
    let mut api = String::new();
    for page in pages {
        let name = page.file_name().unwrap_or_default().to_string_lossy();
        if name.split_once('.').is_some_and(|(kind, _)| ITEM_KINDS.contains(&kind)) {
            writeln!(api, "{}\n", signatures(&sh.read_file(&page)?)?.join("\n"))?;
        }
    }

    Ok(format!("{}\n", api.trim_end()))
}

fn compare_with_snapshot(sh: &Shell, api: &str) -> Result<()> {
    if std::env::var("SNAPSHOTS").is_ok_and(|mode| mode == "overwrite") {
        return Ok(sh.write_file(SNAPSHOT, api)?);
    }
    let is_same = cmd!(sh, "diff -u {SNAPSHOT} -").stdin(api).quiet().run().is_ok();
    ensure!(
        is_same,
        "the public API has changed; if that is intended, run this with SNAPSHOTS=overwrite"
    );
    Ok(())
}

/// Returns the declaration on a page of rustdoc, its methods, and the traits that it implements.
fn signatures(page: &str) -> Result<Vec<String>> {
    let own = page.split("id=\"blanket-implementations\"").next().unwrap_or(page);
    let own = own.split("id=\"synthetic-implementations\"").next().unwrap_or(own);
    let (members, traits) = own.split_once("id=\"trait-implementations\"").unwrap_or((own, ""));

    let mut declarations: Vec<&str> = between(members, "<pre class=\"rust item-decl\">", "</pre>").collect();
    // The declaration of a trait already lists its methods.
    let is_trait = members.contains("<code>pub trait ");
    if !is_trait {
        declarations.extend(between(members, "<h4 class=\"code-header\">", "</h4>"));
    }

    let mut lines: Vec<String> = Vec::new();
    for html in declarations {
        ensure!(
            !names_internal_type(html),
            "a public signature has an internal type: {}",
            text_of(html)
        );
        lines.push(text_of(html));
    }

    // Conversions from and to internal types belong to `unstable`.
    let implemented = between(traits, "<h3 class=\"code-header\">", "</h3>");
    lines.extend(implemented.filter(|html| !names_internal_type(html)).map(text_of));

    // The order of the members, and this marker of derived comparisons, depend on the version of rustdoc.
    lines.retain(|line| !line.contains("StructuralPartialEq"));
    if let Some((_declaration, rest)) = lines.split_first_mut() {
        rest.sort_by_key(|line| (line.starts_with("impl"), line.clone()));
    }
    Ok(lines)
}

fn names_internal_type(html: &str) -> bool {
    html.contains("href=\"../agencysh_") || html.contains("href=\"unstable/")
}

fn between<'a>(html: &'a str, start: &'a str, end: &'a str) -> impl Iterator<Item = &'a str> {
    html.split(start)
        .skip(1)
        .filter_map(move |rest| Some(rest.split_once(end)?.0))
}

/// Returns the text of some HTML on one line, so that the way in which rustdoc wraps it does not matter.
fn text_of(html: &str) -> String {
    // A long declaration has a label to unfold it.
    let mut without_labels = html.to_owned();
    for label in between(html, "<summary", "</summary>") {
        without_labels = without_labels.replace(label, ">");
    }

    let html = without_labels.replace("<div", " <div");
    let text: String = html
        .split('<')
        .map(|part| part.split_once('>').map_or(part, |(_, text)| text))
        .collect();

    let words: Vec<&str> = text.split_whitespace().collect();
    words
        .join(" ")
        .replace("( ", "(")
        .replace(", )", ")")
        .replace("&lt;", "<")
        .replace("&gt;", ">")
        .replace("&#39;", "'")
        .replace("&amp;", "&")
}
