//! `cargo xtask conformance`: the numbered statements of `docs/spec`, each with the tests that show it.
//!
//! `docs/spec/README.md` describes how statements are written and how tests cite them.

use std::collections::HashMap;
use std::io::Write;

use anyhow::{Result, bail};
use xshell::Shell;

use crate::workspace;

/// The start of the line in a test's doc comment that cites statements and sections.
const CITATION_PREFIX: &str = "/// Spec:";

const PAGES: &[&str] = &[
    "agency-protocol.md",
    "cluster-model.md",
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
    /// The items after `Spec:`, such as `W41` or `cluster-model.md §4.11`.
    citations: Vec<String>,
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
        if !is_statement_number(number) {
            return None;
        }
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

/// Whether a word consists of one or two capital letters and a number, like `W41`.
fn is_statement_number(number: &str) -> bool {
    let letters = number.trim_end_matches(|c: char| c.is_ascii_digit());
    let has_digits = letters.len() < number.len();
    let has_letters = matches!(letters.len(), 1 | 2) && letters.bytes().all(|byte| byte.is_ascii_uppercase());
    has_digits && has_letters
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

/// Adds a test to each statement that it cites, and checks that the cited sections exist.
fn record_citations(pages: &mut [Page], test: &Test) -> Result<()> {
    // In `cluster-model.md §4, §5`, the second section belongs to the page of the first.
    let mut page_name = "";

    for citation in &test.citations {
        if let Some((prefix, section)) = citation.split_once('§') {
            if !prefix.is_empty() {
                page_name = prefix.trim();
            }
            check_section(pages, page_name, section)?;
            continue;
        }

        let mut statements = pages.iter_mut().flat_map(|page| &mut page.statements);
        let Some(statement) = statements.find(|statement| statement.number == *citation) else {
            bail!("there is no statement {citation}");
        };
        statement.tests.push(format!("`{}` ({})", test.name, test.path));
    }
    Ok(())
}

fn check_section(pages: &[Page], page_name: &str, section: &str) -> Result<()> {
    let Some(page) = pages.iter().find(|page| page.name == page_name) else {
        bail!("§{section} must follow the name of a page in docs/spec");
    };
    if !page.sections.iter().any(|number| number == section) {
        bail!("{page_name} has no §{section}");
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
        if path.ends_with(".rs") || path.ends_with("_test.rhai") {
            tests.extend(citing_tests(&path, &sh.read_file(&file)?)?);
        }
    }
    Ok(tests)
}

/// Finds the tests of a Rust or Rhai file that have a `Spec:` line. Fails if anything else has such a line.
fn citing_tests(path: &str, source: &str) -> Result<Vec<Test>> {
    let lines: Vec<&str> = source.lines().map(str::trim_start).collect();
    let mut tests = Vec::new();

    for (index, line) in lines.iter().enumerate() {
        let Some(citations) = line.strip_prefix(CITATION_PREFIX) else {
            continue;
        };
        let Some(name) = test_name(path, &lines[index + 1..]) else {
            bail!("{path}:{}: `Spec:` must be in the doc comment of a test", index + 1);
        };
        tests.push(Test {
            path: path.to_owned(),
            name,
            citations: citations
                .split(',')
                .map(|citation| citation.trim().to_owned())
                .collect(),
        });
    }
    Ok(tests)
}

/// Returns the name of the first item in `lines`, if that item is a test.
fn test_name(path: &str, lines: &[&str]) -> Option<String> {
    let item_index = lines
        .iter()
        .position(|line| !line.starts_with("//") && !line.starts_with("#["))?;
    let name = function_name(lines[item_index])?;

    let is_test = if path.ends_with(".rhai") {
        name.starts_with("test_")
    } else {
        lines[..item_index]
            .iter()
            .any(|line| line.starts_with("#[test]") || line.starts_with("#[tokio::test"))
    };
    if is_test { Some(name) } else { None }
}

fn function_name(line: &str) -> Option<String> {
    let signature = line.trim_start_matches("async ").strip_prefix("fn ")?;
    signature.split_once('(').map(|(name, _)| name.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the tests of W1 after a file's citations have been recorded.
    fn tests_of_statement(path: &str, source: &str) -> Result<Vec<String>> {
        let mut pages = [Page::parse("a.md", "## 4. Writes\n### 4.1 Leaves\n- **W1** text")];
        for test in citing_tests(path, source)? {
            record_citations(&mut pages, &test)?;
        }
        Ok(pages[0].statements[0].tests.clone())
    }

    #[test]
    fn a_doc_comment_connects_a_test_with_its_statement() {
        let rust = "/// Spec: W1, a.md §4, §4.1\n#[tokio::test]\n#[ignore]\nasync fn it_works() {}";
        assert_eq!(tests_of_statement("a.rs", rust).unwrap(), ["`it_works` (a.rs)"]);

        let rhai = "/// Spec: W1\nfn test_it() {}";
        assert_eq!(
            tests_of_statement("a_test.rhai", rhai).unwrap(),
            ["`test_it` (a_test.rhai)"]
        );
    }

    #[test]
    fn a_wrong_or_misplaced_citation_is_an_error() {
        let cases = [
            ("/// Spec: W2\n#[test]\nfn a() {}", "no statement W2"),
            ("/// Spec: a.md §4, §5\n#[test]\nfn a() {}", "a.md has no §5"),
            ("/// Spec: §4\n#[test]\nfn a() {}", "must follow the name of a page"),
            ("/// Spec: W1\nfn helper() {}\n#[test]\nfn a() {}", "a.rs:1: "),
        ];
        for (source, expected) in cases {
            let error = tests_of_statement("a.rs", source).unwrap_err().to_string();
            assert!(error.contains(expected), "{error}");
        }
    }
}
