//! `cargo xtask links`: checks the relative links of all Markdown files, and that the book has every page of `docs/`.
//!
//! Pages are read in two places, on a forge and in the book. The book has only the files of `docs/`, so a link from
//! there to a source file would work in just one of them. Links with a scheme are not checked, because that needs a
//! network.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Component, Path, PathBuf};

use anyhow::{Context, Result, bail, ensure};
use pulldown_cmark::{Event, LinkType, Options, Parser, Tag, TagEnd};

use crate::workspace;

const BOOK_FOLDER: &str = "docs";
const SUMMARY: &str = "docs/SUMMARY.md";

pub(crate) fn run() -> Result<()> {
    let files = workspace::files(&workspace::shell()?)?;

    let mut pages = BTreeMap::new();
    for path in files.iter().filter(|path| path.extension() == Some("md".as_ref())) {
        let markdown = fs::read_to_string(path).with_context(|| format!("cannot read {}", path.display()))?;
        pages.insert(path.clone(), Page::parse(&markdown));
    }

    let problems = Checkout { files, pages }.problems();
    for problem in &problems {
        println!("{problem}");
    }

    ensure!(problems.is_empty(), "{} problems with links", problems.len());
    Ok(())
}

/// The files of the repository, by their paths from its root.
struct Checkout {
    files: Vec<PathBuf>,
    pages: BTreeMap<PathBuf, Page>,
}

impl Checkout {
    /// One line for each link that is broken, and for each page that the book lacks.
    fn problems(&self) -> Vec<String> {
        let mut problems = Vec::new();
        for (path, page) in &self.pages {
            for link in &page.links {
                if let Err(fault) = self.resolve(path, &link.target) {
                    problems.push(format!("{}:{}: {}: {fault}", path.display(), link.line, link.target));
                }
            }
        }

        let summary = Path::new(SUMMARY);
        let entries = self.pages.get(summary).into_iter().flat_map(|page| &page.links);
        let chapters: BTreeSet<PathBuf> = entries
            .filter_map(|link| self.resolve(summary, &link.target).ok())
            .collect();
        for path in self.pages.keys() {
            if path.starts_with(BOOK_FOLDER) && path != summary && !chapters.contains(path) {
                problems.push(format!("{}: not in {SUMMARY}", path.display()));
            }
        }

        problems
    }

    /// The file or directory to which a link in the page `from` leads.
    fn resolve(&self, from: &Path, target: &str) -> Result<PathBuf> {
        let (relative, anchor) = target.split_once('#').unwrap_or((target, ""));
        let path = if relative.is_empty() {
            from.to_owned()
        } else {
            sibling(from, relative).context("not a relative path inside the repository")?
        };

        // Check Git's list, not the file system, which also has ignored files and may be case-insensitive.
        if !self.files.iter().any(|file| file.starts_with(&path)) {
            bail!("no such file");
        }

        // A forge can show a directory or the summary, but the book has no page for either.
        let is_in_book = path.starts_with(BOOK_FOLDER) && self.files.contains(&path) && path != Path::new(SUMMARY);
        if from.starts_with(BOOK_FOLDER) && !is_in_book {
            bail!("not part of the book; name it in backticks");
        }

        // Anchors in other files, such as line numbers, are up to the forge.
        match self.pages.get(&path) {
            Some(page) if !anchor.is_empty() && !page.anchors.contains(anchor) => bail!("no such heading"),
            _ => Ok(path),
        }
    }
}

/// Resolves a path against the directory of a file. `None` if it is absolute or leads above the root.
fn sibling(file: &Path, relative: &str) -> Option<PathBuf> {
    let mut path = file.parent()?.to_owned();
    for component in Path::new(relative).components() {
        match component {
            Component::Normal(name) => path.push(name),
            Component::CurDir => {}
            Component::ParentDir => path = path.parent()?.to_owned(),
            Component::RootDir | Component::Prefix(_) => return None,
        }
    }
    Some(path)
}

/// A link or an image without a scheme.
struct Link {
    line: usize,
    target: String,
}

/// The links of a Markdown file, and the anchors that links to it may have.
#[derive(Default)]
struct Page {
    links: Vec<Link>,
    anchors: BTreeSet<String>,
}

impl Page {
    fn parse(markdown: &str) -> Self {
        let line_ends: Vec<usize> = markdown.match_indices('\n').map(|(offset, _)| offset).collect();
        // Do not enable `{#id}` after a heading, which only mdBook understands.
        let options = Options::ENABLE_TABLES | Options::ENABLE_FOOTNOTES | Options::ENABLE_STRIKETHROUGH;

        let mut page = Self::default();
        let mut heading: Option<String> = None;
        for (event, range) in Parser::new_ext(markdown, options).into_offset_iter() {
            let line = line_ends.partition_point(|end| *end < range.start) + 1;
            match event {
                Event::Start(Tag::Heading { .. }) => heading = Some(String::new()),
                Event::Text(text) | Event::Code(text) => {
                    if let Some(heading) = &mut heading {
                        heading.push_str(&text);
                    }
                }
                Event::End(TagEnd::Heading(_)) => page.add_heading(&heading.take().unwrap_or_default()),

                Event::Start(Tag::Link {
                    link_type: LinkType::Email,
                    ..
                }) => {}
                Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => {
                    page.add_link(line, &dest_url);
                }
                Event::Html(html) | Event::InlineHtml(html) => page.add_html(line, &html),
                _ => {}
            }
        }
        page
    }

    /// Adds the anchor that GitHub and mdBook both give to a heading. Repeated ones get `-1`, `-2` and so on.
    fn add_heading(&mut self, heading: &str) {
        let mut stem = heading.trim().to_lowercase().replace(' ', "-");
        stem.retain(|letter| letter.is_alphanumeric() || matches!(letter, '-' | '_'));

        let mut anchor = stem.clone();
        let mut repetition = 0;
        while !self.anchors.insert(anchor) {
            repetition += 1;
            anchor = format!("{stem}-{repetition}");
        }
    }

    fn add_link(&mut self, line: usize, target: &str) {
        let has_scheme = target
            .split_once(':')
            .is_some_and(|(scheme, _)| !scheme.contains(['/', '#']));
        if !has_scheme {
            let target = target.to_owned();
            self.links.push(Link { line, target });
        }
    }

    fn add_html(&mut self, line: usize, html: &str) {
        for target in attribute_values(html, "href").chain(attribute_values(html, "src")) {
            self.add_link(line, target);
        }
        self.anchors.extend(attribute_values(html, "id").map(str::to_owned));
    }
}

/// The values of all attributes `name="…"` in a piece of HTML.
fn attribute_values<'a>(html: &'a str, name: &str) -> impl Iterator<Item = &'a str> + use<'a> {
    let rests: Vec<&str> = html.split(&format!(" {name}=\"")).skip(1).collect();
    rests.into_iter().filter_map(|rest| rest.split('"').next())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The problems of a checkout with these pages, a source file and an image.
    fn problems(pages: &[(&str, &str)]) -> Vec<String> {
        let paths = pages.iter().map(|(path, _)| *path);
        let files = paths.chain(["src/lib.rs", "docs/a.svg"]).map(PathBuf::from).collect();
        let pages = pages
            .iter()
            .map(|(path, text)| (path.into(), Page::parse(text)))
            .collect();
        Checkout { files, pages }.problems()
    }

    #[test]
    fn headings_get_the_anchors_of_a_forge() {
        let page = Page::parse("# The `fs::read_text` call, *again*\n## A & B\n## A & B\n```\n# code\n```\n");

        let anchors: Vec<&str> = page.anchors.iter().map(String::as_str).collect();
        assert_eq!(anchors, ["a--b", "a--b-1", "the-fsread_text-call-again"]);
    }

    #[test]
    fn valid_links_and_those_with_a_scheme_pass() {
        let readme = "[a](src) [b](./src/lib.rs#L1) [c](docs/a.md#top) [d](https://a.org) <a@b.org> `[e](none.md)`";
        let chapter = "# Top\n<a id=\"here\"></a> [a](#here) ![b](a.svg) [c](../docs/a.md)";

        let problems = problems(&[("README.md", readme), ("docs/a.md", chapter), (SUMMARY, "[A](a.md)")]);
        assert!(problems.is_empty(), "{problems:?}");
    }

    #[test]
    fn broken_links_are_reported_with_their_lines() {
        let readme = "[a](none.md)\n![b](docs/A.svg)\n[c][label]\n[d](../x) <img src=\"b.svg\">\n\n[label]: #none";

        assert_eq!(
            problems(&[("README.md", readme)]),
            [
                "README.md:1: none.md: no such file",
                "README.md:2: docs/A.svg: no such file",
                "README.md:3: #none: no such heading",
                "README.md:4: ../x: not a relative path inside the repository",
                "README.md:4: b.svg: no such file",
            ]
        );
    }

    #[test]
    fn the_book_has_all_pages_and_no_link_leaves_it() {
        let chapter = "[a](../src/lib.rs) [b](.)";

        assert_eq!(
            problems(&[("docs/a.md", chapter), ("docs/b.md", ""), (SUMMARY, "[A](a.md)")]),
            [
                "docs/a.md:1: ../src/lib.rs: not part of the book; name it in backticks",
                "docs/a.md:1: .: not part of the book; name it in backticks",
                "docs/b.md: not in docs/SUMMARY.md",
            ]
        );
    }
}
