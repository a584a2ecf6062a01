//! `cargo xtask conformance`: the numbered statements of `docs/spec`, each with the tests that show it.
//!
//! `docs/spec/README.md` describes how statements are written and how tests cite them.

use std::collections::HashMap;
use std::io::Write;

use anyhow::{Result, bail};
use xshell::Shell;

use crate::workspace;

const CLUSTER_MODEL: &str = "cluster-model.md";

const PAGES: &[&str] = &[
    "agency-protocol.md",
    CLUSTER_MODEL,
    "documents.md",
    "agency-manager.md",
    "host-natives.md",
];

/// The directories that contain tests.
const TEST_FOLDERS: &[&str] = &["crates", "scripts", "src", "tests"];

struct Page {
    name: &'static str,
    /// Numbers of the headings, such as `4.11`.
    sections: Vec<String>,
    statements: Vec<Statement>,
}

struct Statement {
    /// Letters and digits, such as `W41`.
    number: String,
    text: String,
    tests: Vec<String>,
}

struct Test {
    path: String,
    name: String,
}

/// Prints all statements with their tests, and fails if statements and tests do not match.
pub(crate) fn run() -> Result<()> {
    let sh = workspace::shell()?;
    let mut pages = Vec::new();
    for &name in PAGES {
        let markdown = sh.read_file(format!("docs/spec/{name}"))?;
        pages.push(Page::parse(name, &markdown));
    }

    let mut problems = repeated_numbers(&pages);
    for test in all_tests(&sh)? {
        if let Err(error) = record_citations(&mut pages, &test) {
            problems.push(format!("{}: {}: {error}", test.path, test.name));
        }
    }

    let mut out = std::io::stdout().lock();
    writeln!(out, "# Conformance")?;
    for page in pages.iter().filter(|page| !page.statements.is_empty()) {
        page.print(&mut out)?;
        problems.extend(page.problems());
    }

    if !problems.is_empty() {
        bail!("statements and tests do not match:\n{}", problems.join("\n"));
    }
    Ok(())
}

impl Page {
    fn parse(name: &'static str, markdown: &str) -> Self {
        let mut sections = Vec::new();
        let mut statements = Vec::new();

        let mut lines = markdown.lines().peekable();
        while let Some(line) = lines.next() {
            if line.starts_with("##") {
                let number = line.split(' ').nth(1).unwrap_or_default();
                sections.push(number.trim_end_matches('.').to_owned());
            } else if let Some(mut statement) = Statement::parse(line) {
                while let Some(continuation) = lines.next_if(|next| next.starts_with("  ")) {
                    statement.text.push(' ');
                    statement.text.push_str(continuation.trim());
                }
                statements.push(statement);
            }
        }

        Self {
            name,
            sections,
            statements,
        }
    }

    fn uses(&self, letters: &str) -> bool {
        self.statements
            .iter()
            .any(|statement| letters_of(&statement.number) == Some(letters))
    }

    fn print(&self, out: &mut impl Write) -> Result<()> {
        let tested = self
            .statements
            .iter()
            .filter(|statement| !statement.tests.is_empty())
            .count();
        writeln!(
            out,
            "\n## {}\n\n{tested} of {} statements have a test.\n",
            self.name,
            self.statements.len()
        )?;

        for statement in &self.statements {
            writeln!(out, "- **{}** {}", statement.number, statement.text)?;
            for test in &statement.tests {
                writeln!(out, "  - {test}")?;
            }
        }
        Ok(())
    }

    fn problems(&self) -> Vec<String> {
        let mut problems = Vec::new();
        for statement in &self.statements {
            let problem = if statement.tests.is_empty() && !statement.is_open() {
                "has neither a test nor a reason (`Open: …`)"
            } else if !statement.tests.is_empty() && statement.is_open() {
                "has a test, but is marked as open"
            } else {
                continue;
            };
            problems.push(format!("{}: {} {problem}", self.name, statement.number));
        }

        problems
    }
}

impl Statement {
    /// Parses the first line of a statement: `- **W41** text`.
    fn parse(line: &str) -> Option<Self> {
        let (number, text) = line.strip_prefix("- **")?.split_once("** ")?;
        letters_of(number)?;
        Some(Self {
            number: number.to_owned(),
            text: text.to_owned(),
            tests: Vec::new(),
        })
    }

    fn is_open(&self) -> bool {
        self.text.contains(" Open: ")
    }
}

/// Returns the `W` of `W41`; `None` if the word is not a statement number.
fn letters_of(number: &str) -> Option<&str> {
    let letters = number.trim_end_matches(|c: char| c.is_ascii_digit());
    let has_digits = letters.len() < number.len();
    let has_letters = matches!(letters.len(), 1 | 2) && letters.bytes().all(|byte| byte.is_ascii_uppercase());
    (has_digits && has_letters).then_some(letters)
}

/// Reports each number that an earlier statement has too, on the same page or on another.
fn repeated_numbers(pages: &[Page]) -> Vec<String> {
    let mut page_names = HashMap::new();
    let mut problems = Vec::new();
    for page in pages {
        for Statement { number, .. } in &page.statements {
            if let Some(earlier) = page_names.insert(number, page.name) {
                problems.push(format!("{}: {number} exists already in {earlier}", page.name));
            }
        }
    }
    problems
}

/// Adds a test to each statement whose number appears at the start of the test's name.
fn record_citations(pages: &mut [Page], test: &Test) -> Result<()> {
    let name = test.name.trim_start_matches("test_").to_uppercase();
    let mut words = name.split('_').peekable();

    while let Some(number) = words.next() {
        let Some(letters) = letters_of(number) else { break };
        let cited = pages
            .iter_mut()
            .find(|page| page.uses(letters) || page.name == CLUSTER_MODEL && letters == "C");
        // No page has these letters, so this is an ordinary word, such as `utf8` or `u64`.
        let Some(page) = cited else { break };

        // The rules of the cluster model have no numbers of their own: `c4_11_…` cites its §4.11.
        if page.name == CLUSTER_MODEL && letters == "C" {
            let mut section = number[1..].to_owned();
            if let Some(subsection) = words.next_if(|word| word.parse::<u32>().is_ok()) {
                section = format!("{section}.{subsection}");
            }
            if !page.sections.contains(&section) {
                bail!("{} has no §{section}", page.name);
            }
            continue;
        }

        let Some(statement) = page.statements.iter_mut().find(|statement| statement.number == number) else {
            bail!("{} has no statement {number}", page.name);
        };
        statement.tests.push(format!("`{}` ({})", test.name, test.path));
    }
    Ok(())
}

fn all_tests(sh: &Shell) -> Result<Vec<Test>> {
    let mut files = workspace::files(sh)?;
    files.retain(|file| TEST_FOLDERS.iter().any(|folder| file.starts_with(folder)));
    files.sort();

    let mut tests = Vec::new();
    for file in files {
        let path = file.display().to_string();
        let names = if file.extension().is_some_and(|extension| extension == "rs") {
            rust_tests(&sh.read_file(&file)?)
        } else if path.ends_with("_test.rhai") {
            rhai_tests(&sh.read_file(&file)?)
        } else {
            continue;
        };
        tests.extend(names.into_iter().map(|name| Test {
            path: path.clone(),
            name,
        }));
    }
    Ok(tests)
}

/// The names of the functions that follow `#[test]` or `#[tokio::test]`.
fn rust_tests(source: &str) -> Vec<String> {
    let mut lines = source.lines().map(str::trim_start);
    let mut names = Vec::new();
    while lines.any(|line| line.starts_with("#[test]") || line.starts_with("#[tokio::test")) {
        names.extend(lines.find_map(function_name));
    }
    names
}

fn rhai_tests(source: &str) -> Vec<String> {
    source
        .lines()
        .filter_map(function_name)
        .filter(|name| name.starts_with("test_"))
        .collect()
}

fn function_name(line: &str) -> Option<String> {
    let signature = line.trim_start_matches("async ").strip_prefix("fn ")?;
    signature.split_once('(').map(|(name, _)| name.to_owned())
}
