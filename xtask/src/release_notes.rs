//! `cargo xtask release-notes`: checks the version of the checkout, and prints the text of its release.

use anyhow::{Result, ensure};
use pulldown_cmark::{Event, Parser, Tag};

use crate::workspace::{self, Package, VERSION};

const CHANGELOG: &str = "docs/CHANGELOG.md";

#[derive(clap::Args)]
pub(crate) struct Options {
    /// Fail unless this is the tag of the version, which is vVERSION
    #[arg(long)]
    tag: Option<String>,
    /// The address of the directory docs/, to make the relative links of the changelog absolute
    #[arg(long, value_name = "URL")]
    docs: Option<String>,
}

pub(crate) fn run(options: &Options) -> Result<()> {
    let sh = workspace::shell()?;
    for Package { name, version, .. } in workspace::packages(&sh)? {
        ensure!(
            version == VERSION,
            "{name} has the version {version} instead of {VERSION}"
        );
    }
    if let Some(tag) = &options.tag {
        ensure!(
            *tag == format!("v{VERSION}"),
            "the tag is {tag}, but the version is {VERSION}"
        );
    }

    let mut notes = section(&sh.read_file(CHANGELOG)?, VERSION)?;
    if let Some(docs) = &options.docs {
        notes = with_absolute_links(&notes, docs);
    }
    println!("{notes}");
    Ok(())
}

/// The text below the heading `## VERSION`.
fn section(changelog: &str, version: &str) -> Result<String> {
    let heading = format!("## {version}");
    let below_heading = changelog.lines().skip_while(|line| *line != heading).skip(1);
    let lines: Vec<&str> = below_heading.take_while(|line| !line.starts_with("## ")).collect();

    let text = lines.join("\n").trim().to_owned();
    ensure!(
        !text.is_empty(),
        "{CHANGELOG} needs a section with the heading '{heading}'"
    );
    Ok(text)
}

/// The page of a release is not in the repository, so relative links would lead nowhere.
fn with_absolute_links(notes: &str, docs: &str) -> String {
    let mut result = notes.to_owned();
    for event in Parser::new(notes) {
        if let Event::Start(Tag::Link { dest_url, .. }) = event
            && !dest_url.contains("://")
        {
            result = result.replace(&format!("]({dest_url})"), &format!("]({docs}/{dest_url})"));
        }
    }
    result
}

#[cfg(test)]
mod tests {
    use super::*;

    const TWO_VERSIONS: &str = "# Changelog\n\n## 0.1.10\n\nNew.\n\n### Fixed\n\n## 0.1.1\n\nOld.\n";

    #[test]
    fn a_section_ends_at_the_next_version() {
        assert_eq!(section(TWO_VERSIONS, "0.1.10").expect("a section"), "New.\n\n### Fixed");
        assert_eq!(section(TWO_VERSIONS, "0.1.1").expect("a section"), "Old.");
    }

    #[test]
    fn a_version_without_a_section_is_an_error() {
        assert!(section(TWO_VERSIONS, "0.1").is_err());
    }

    #[test]
    fn only_relative_links_are_changed() {
        assert_eq!(
            with_absolute_links("[a](a.md#x), [b](https://rhai.rs), [a](a.md#x)", "https://host/docs"),
            "[a](https://host/docs/a.md#x), [b](https://rhai.rs), [a](https://host/docs/a.md#x)"
        );
    }

    #[test]
    fn this_version_can_be_released() {
        let options = Options {
            tag: Some(format!("v{VERSION}")),
            docs: None,
        };
        run(&options).expect("equal versions, and a section in the changelog");
    }
}
