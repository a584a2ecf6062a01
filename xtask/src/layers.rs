//! Checks that the arrows between the layers of `src` point down, as `docs/ARCHITECTURE.md` draws them.
//!
//! The compiler allows any cycle within a crate, so this reads the tokens of each file. It follows paths, also through
//! the re-exports of `lib.rs`, and the methods that one layer adds to a type of a lower one. Tests are exempt.
//!
//! It knows no types. So a lower layer must not call any method with the name of an added one, and a call that leaves
//! the type to inference, such as `Default::default()`, goes unnoticed.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use anyhow::{Result, anyhow, bail, ensure};
use proc_macro2::{Delimiter, TokenStream, TokenTree};

/// The modules of `src`, from the lowest layer up. The files directly in `src` are above all of them.
const LAYERS: [&[&str]; 5] = [&["host", "api"], &["console"], &["parts"], &["repl"], &["cli"]];

const TOP: usize = LAYERS.len();

/// A path without its generic arguments, such as `["host", "Host"]`.
type Segments = Vec<String>;

/// A function in an `impl` block.
struct Method {
    owner: String,
    name: String,
    has_receiver: bool,
}

/// What a file defines and uses.
#[derive(Default)]
struct FileFacts {
    /// The paths into its own crate, from the root.
    paths: Vec<Segments>,
    /// The paths of its `use` declarations as they are written, each with the name that it imports.
    imports: Vec<(Segments, String)>,
    types: BTreeSet<String>,
    methods: Vec<Method>,
    /// Each `.name(`, and each `Type::name`.
    calls: BTreeSet<String>,
}

struct SourceFile<'a> {
    path: &'a Path,
    layer: usize,
    facts: FileFacts,
}

/// Checks the Rust files of `src`, given with their texts.
pub(crate) fn check(sources: &[(PathBuf, String)]) -> Result<()> {
    let sources = sources.iter().filter(|(path, _)| !path.ends_with("tests.rs"));
    let files = sources
        .map(|(path, text)| read(path, text))
        .collect::<Result<Vec<_>>>()?;

    let root = files.iter().find(|file| file.path == Path::new("src/lib.rs"));
    let exports = root.map_or(&[][..], |root| &root.facts.imports);
    for file in &files {
        check_paths(file, exports)?;
        check_added_methods(file, &files)?;
    }
    Ok(())
}

fn check_paths(file: &SourceFile<'_>, exports: &[(Segments, String)]) -> Result<()> {
    for path in &file.facts.paths {
        // The root itself, and a glob of it, give access to everything.
        let first = path.first().map_or("*", String::as_str);
        let layer = match exports.iter().find(|(_, name)| name == first) {
            Some((source, _)) => {
                let mut modules = source
                    .iter()
                    .filter(|segment| !["crate", "self"].contains(&segment.as_str()));
                // What is not in a layer comes from another crate.
                modules.next().and_then(|module| layer_of(module)).unwrap_or(0)
            }
            None => layer_of(first).unwrap_or(TOP),
        };
        ensure!(
            layer <= file.layer,
            "{} uses crate::{}, which is in a layer above it: move that down, or pass it in from above",
            file.path.display(),
            path.join("::")
        );
    }
    Ok(())
}

/// Checks that no lower layer calls a method that `file` adds to one of their types.
fn check_added_methods(file: &SourceFile<'_>, files: &[SourceFile<'_>]) -> Result<()> {
    let own_layer = || files.iter().filter(|other| other.layer == file.layer);
    for Method {
        owner,
        name,
        has_receiver,
    } in &file.facts.methods
    {
        if own_layer().any(|other| other.facts.types.contains(owner)) {
            continue;
        }

        for other in files.iter().filter(|other| other.layer < file.layer) {
            let calls = &other.facts.calls;
            let is_called =
                calls.contains(&format!("{owner}::{name}")) || (*has_receiver && calls.contains(&format!(".{name}")));
            ensure!(
                !is_called,
                "{} calls {owner}::{name}, which {} adds from a layer above it: move that down, or pass it in",
                other.path.display(),
                file.path.display()
            );
        }
    }
    Ok(())
}

fn layer_of(module: &str) -> Option<usize> {
    LAYERS.iter().position(|modules| modules.contains(&module))
}

fn read<'a>(path: &'a Path, text: &str) -> Result<SourceFile<'a>> {
    let relative = path.strip_prefix("src")?.with_extension("");
    let mut module: Segments = relative
        .iter()
        .map(|name| name.to_string_lossy().into_owned())
        .collect();
    let layer = match layer_of(&module[0]) {
        Some(layer) => layer,
        None if module.len() == 1 => TOP,
        None => bail!("{} belongs to no layer: list it in xtask/src/layers.rs", path.display()),
    };
    module.pop_if(|name| ["mod", "lib", "main"].contains(&name.as_str()));

    let tokens = text.parse().map_err(|error| anyhow!("{}: {error}", path.display()))?;
    let mut facts = FileFacts::default();
    facts.scan(tokens, &module, "");
    Ok(SourceFile { path, layer, facts })
}

impl FileFacts {
    /// Collects the facts of some tokens. They are in `module`, where `Self` means `owner`.
    fn scan(&mut self, tokens: TokenStream, module: &[String], owner: &str) {
        let tokens = Vec::from_iter(tokens);
        let words: Vec<String> = tokens.iter().map(word_of).collect();
        let words: Vec<&str> = words.iter().map(String::as_str).collect();

        let mut at = 0;
        while at < tokens.len() {
            let previous = at.checked_sub(1).map_or(";", |before| words[before]);
            // The offset of the `;` or the block that ends the item.
            let end = || {
                at + words[at..]
                    .iter()
                    .position(|word| [";", "{}"].contains(word))
                    .unwrap_or(0)
            };
            match words[at..] {
                ["#", "[cfg(test)]", "mod" | "use" | "fn" | "impl" | "pub", ..] => at = end(),
                ["mod", name, "{}", ..] => {
                    at += 2;
                    self.scan(content(&tokens[at]), &[module, &[name.to_owned()]].concat(), "");
                }
                ["impl", ..] if previous.ends_with([';', '}', ']']) && words[end()] == "{}" => {
                    let end = end();
                    self.scan(tokens[at + 1..end].iter().cloned().collect(), module, owner);
                    self.scan_impl(&words[at + 1..end], content(&tokens[end]), module);
                    at = end;
                }
                ["struct" | "enum" | "trait", name, ..] => drop(self.types.insert(name.to_owned())),
                ["use", ..] => self.imports.extend(leaves(&tokens[at + 1..], Segments::new())),
                ["crate" | "super" | "self", ":", ":", ..] | ["crate" | "super", "as", ..]
                    if !words[..at].ends_with(&[":", ":"]) =>
                {
                    let paths = leaves(&tokens[at..], Segments::new());
                    self.paths.extend(paths.iter().map(|(path, _)| resolve(module, path)));
                }
                [".", name, "()" | ":", ..] => drop(self.calls.insert(format!(".{name}"))),
                ["Self", ":", ":", name, ..] => drop(self.calls.insert(format!("{owner}::{name}"))),
                [first, ":", ":", name, ..] => drop(self.calls.insert(format!("{first}::{name}"))),
                _ => self.scan(content(&tokens[at]), module, owner),
            }
            at += 1;
        }
    }

    /// Collects the facts of an `impl` block, whose `header` follows that keyword.
    fn scan_impl(&mut self, header: &[&str], body: TokenStream, module: &[String]) {
        // The names outside of generic arguments: those of the trait, `for`, and those of the type.
        let mut names = Vec::new();
        let mut depth = 0;
        for word in header.iter().take_while(|word| **word != "where") {
            match *word {
                "<" => depth += 1,
                ">" => depth -= 1,
                _ if depth == 0 => names.push(*word),
                _ => {}
            }
        }
        let owner = names.last().copied().unwrap_or_default();
        self.scan(body.clone(), module, owner);

        // The code that calls a method of another trait has to name that trait, or one of its arguments.
        if names.contains(&"for") && !names.contains(&"Default") {
            return;
        }
        let body = Vec::from_iter(body);
        for (at, pair) in body
            .windows(2)
            .enumerate()
            .filter(|(_, pair)| word_of(&pair[0]) == "fn")
        {
            let parameters = body[at..].iter().find(|token| word_of(token) == "()").map(content);
            self.methods.push(Method {
                owner: owner.to_owned(),
                name: word_of(&pair[1]),
                has_receiver: parameters.into_iter().flatten().any(|token| word_of(&token) == "self"),
            });
        }
    }
}

/// The text of a token. Parentheses and braces are left empty, and brackets lose their spaces.
fn word_of(token: &TokenTree) -> String {
    match token {
        TokenTree::Group(group) if group.delimiter() == Delimiter::Brace => "{}".to_owned(),
        TokenTree::Group(group) if group.delimiter() == Delimiter::Parenthesis => "()".to_owned(),
        _ => token.to_string().replace(' ', ""),
    }
}

/// The tokens within a group; other tokens have none.
fn content(token: &TokenTree) -> TokenStream {
    match token {
        TokenTree::Group(group) => group.stream(),
        _ => TokenStream::new(),
    }
}

/// Returns the paths of the tree with which `tokens` begin, such as `a::{b, c as d}`, each with its last name.
fn leaves(tokens: &[TokenTree], mut path: Segments) -> Vec<(Segments, String)> {
    let words: Vec<String> = tokens.iter().take(3).map(word_of).collect();
    match Vec::from_iter(words.iter().map(String::as_str))[..] {
        [] => Vec::new(),
        ["{}", ..] => {
            let inner = Vec::from_iter(content(&tokens[0]));
            let branches = inner.split(|token| word_of(token) == ",");
            branches.flat_map(|branch| leaves(branch, path.clone())).collect()
        }
        [name, ":", ":"] => {
            path.push(name.to_owned());
            leaves(&tokens[3..], path)
        }
        [name, "as", alias] => {
            path.push(name.to_owned());
            vec![(path, alias.to_owned())]
        }
        [name, ..] => {
            path.push(name.to_owned());
            vec![(path, name.to_owned())]
        }
    }
}

/// Returns the path from the root of the crate that `path` means in `module`.
fn resolve(module: &[String], path: &[String]) -> Segments {
    let mut resolved = module.to_vec();
    for segment in path {
        match segment.as_str() {
            "crate" => resolved.clear(),
            "super" => drop(resolved.pop()),
            "self" => {}
            _ => resolved.push(segment.clone()),
        }
    }
    resolved
}

#[cfg(test)]
mod tests {
    use super::*;

    const SOURCES: [(&str, &str); 4] = [
        (
            "src/lib.rs",
            "pub use host::Host; pub use {parts::testing::{Harness, Run as TestRun}, rhai};",
        ),
        ("src/host/mod.rs", "pub struct Host;"),
        (
            "src/parts/editor.rs",
            "impl crate::Host { pub fn builder() {} pub(crate) fn linter<T>(&self) {} }
             impl Default for Host { fn default() {} }
             impl From<Own> for Host { fn from(own: Own) {} }
             struct Own; impl Own { fn check(&self) {} }",
        ),
        ("src/unstable.rs", "pub use crate::parts::CATALOGUE;"),
    ];

    fn is_allowed(path: &str, text: &str) -> bool {
        let sources = SOURCES.into_iter().chain([(path, text)]);
        check(&Vec::from_iter(
            sources.map(|(path, text)| (path.into(), text.to_owned())),
        ))
        .is_ok()
    }

    #[test]
    fn paths_must_not_point_upwards() {
        for (path, text) in [
            ("src/host/run.rs", "use crate::parts::CATALOGUE;"),
            ("src/api/mod.rs", "use crate::{Host, console::output};"),
            ("src/console/mod.rs", "pub(crate) use super::repl::run;"),
            ("src/console/args/argv.rs", "fn f() { super::super::super::cli::run() }"),
            ("src/parts/mod.rs", "mod inner { use super::super::repl; }"),
            ("src/repl/mod.rs", r#"fn f() { println!("{}", crate::cli::VERSION) }"#),
            ("src/host/run.rs", "impl From<crate::TestRun> for Host {}"),
            ("src/host/run.rs", "fn f(cli: crate::cli::Cli) {}"),
            (
                "src/host/run.rs",
                "struct S { #[cfg(test)] a: u8, b: crate::repl::Args }",
            ),
            ("src/host/run.rs", "use crate::Harness;"),
            ("src/cli/mod.rs", "use crate::unstable::CATALOGUE;"),
            ("src/host/run.rs", "use crate::*;"),
            ("src/host/run.rs", "use crate as root;"),
            ("src/host/run.rs", "#[cfg(test)] use a::b; use crate::cli;"),
            ("src/metrics/mod.rs", ""),
        ] {
            assert!(!is_allowed(path, text), "{path}: {text}");
        }

        for (path, text) in [
            ("src/cli/mod.rs", "use crate::{Harness, parts, repl::run};"),
            ("src/api/mod.rs", "use crate::{Host, host::run, rhai};"),
            ("src/console/args/argv.rs", "use super::super::output;"),
            (
                "src/host/run.rs",
                "/// See [`crate::parts`].\nconst A: &str = \"crate::cli\";",
            ),
            ("src/host/run.rs", "#[cfg(test)] mod tests { use crate::cli; }"),
            ("src/host/tests.rs", "use crate::cli;"),
            ("src/host/run.rs", "fn f(a: &(impl Debug + ?Sized)) {}"),
        ] {
            assert!(is_allowed(path, text), "{path}: {text}");
        }
    }

    #[test]
    fn a_method_that_is_added_from_above_must_not_be_called() {
        for (body, is_expected) in [
            ("host.linter()", false),
            ("host.linter::<u8>()", false),
            ("hosts.map(Host::linter)", false),
            ("crate::Host::builder()", false),
            ("Self::builder()", false),
            ("Host::default()", false),
            ("options.builder()", true),
            ("Host::from(1)", true),
            ("control.check()", true),
        ] {
            let text = format!("impl Host {{ fn f() {{ {body} }} }}");
            assert_eq!(is_allowed("src/console/run.rs", &text), is_expected, "{body}");
            assert!(
                is_allowed("src/repl/runner.rs", &text.replace("fn f", "fn g")),
                "{body}"
            );
        }
    }
}
