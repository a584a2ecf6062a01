//! `cargo xtask api`: builds the documentation, and compares the public signatures in it with a snapshot.

use std::fmt::Write;

use anyhow::{Result, ensure};
use xshell::cmd;

use crate::workspace;

const SNAPSHOT: &str = "tests/embedding/api.txt";

/// The pages of items begin with one of these words.
const ITEM_KINDS: [&str; 6] = ["constant", "enum", "fn", "struct", "trait", "type"];

pub(crate) fn run() -> Result<()> {
    let sh = workspace::shell()?;
    let document = cmd!(sh, "cargo doc --locked --no-deps").env("RUSTDOCFLAGS", "-D warnings");
    document.run()?;

    // Internal types are recognized by their links, but rustdoc links only to crates that it has already documented.
    // Cargo documents them in any order, so the pages of the library are written once more.
    let folder = workspace::target_dir().join("doc/agencysh");
    sh.remove_path(&folder)?;
    document.run()?;

    // The documentation would not show such a member. The macros only hide what they generate.
    let search = cmd!(
        sh,
        "git grep -l -F '#[doc(hidden)]' -- src/*.rs crates/*.rs :!crates/macros"
    );
    let hiding = search.ignore_status().read()?;
    ensure!(
        hiding.is_empty(),
        "make hidden items private, or move them to `unstable`:\n{hiding}"
    );

    let mut pages = sh.read_dir(folder)?;
    pages.sort();
    let mut api = String::new();
    for page in pages {
        let name = page.file_name().unwrap_or_default().to_string_lossy();
        if name.split_once('.').is_some_and(|(kind, _)| ITEM_KINDS.contains(&kind)) {
            writeln!(api, "{}\n", signatures(&sh.read_file(&page)?)?.join("\n"))?;
        }
    }

    let api = format!("{}\n", api.trim_end());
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

    let mut lines = Vec::new();
    let declaration = between(members, "<pre class=\"rust item-decl\">", "</pre>");
    let is_trait = members.contains("<code>pub trait ");
    let methods = between(members, "<h4 class=\"code-header\">", "</h4>").filter(|_| !is_trait);
    for html in declaration.chain(methods) {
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
    lines
        .get_mut(1..)
        .unwrap_or_default()
        .sort_by(|a, b| (a.starts_with("impl"), a).cmp(&(b.starts_with("impl"), b)));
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
    let labels: Vec<&str> = between(html, "<summary", "</summary>").collect();
    let html = labels
        .iter()
        .fold(html.to_owned(), |html, label| html.replace(label, ">"));

    let html = html.replace("<div", " <div");
    let text: String = html
        .split('<')
        .map(|part| part.split_once('>').map_or(part, |(_, text)| text))
        .collect();
    let line = Vec::from_iter(text.split_whitespace()).join(" ");
    let replacements = [
        ("( ", "("),
        (", )", ")"),
        ("&lt;", "<"),
        ("&gt;", ">"),
        ("&#39;", "'"),
        ("&amp;", "&"),
    ];
    replacements
        .iter()
        .fold(line, |line, (from, to)| line.replace(from, to))
}
