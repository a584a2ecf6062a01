//! The documentation of one function, and the format of the doc comment that it is read from.

use super::example;
use super::signature::Signature;
use crate::options::Declaration;

/// The documentation of one built-in or library function, read from its doc comment.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct NativeDoc {
    /// Namespace, such as `fs`.
    pub namespace: String,
    /// Name inside the namespace, such as `read`.
    pub name: String,
    /// Signature as a script author types it, such as `fs::read(path: string) -> string`.
    pub signature: Signature,
    /// First line: one sentence.
    pub summary: String,
    /// Arguments, units and result; may be empty.
    pub description: String,
    /// The keys of its parameter `options`.
    pub options: Vec<Declaration>,
    /// Error kinds and when they occur; empty when the function cannot fail.
    pub errors: String,
    /// The arangosh functions that it replaces; may be empty.
    pub arangosh_equivalent: String,
    /// The example as readers see it, with results in comments: `EXPRESSION;  // => RESULT`.
    pub example: String,
    /// The example as it is written and as a test runs it, with an assertion for each result.
    pub example_test: String,
    /// True for methods of a value, false for functions of the namespace.
    pub is_method: bool,
    /// Whether it only serves our own modules, which a line that begins with `Internal:` says. It can be called and
    /// looked up, but lists and completion omit it.
    pub is_internal: bool,
}

impl NativeDoc {
    /// Returns the full name, such as `fs::read`.
    pub fn full_name(&self) -> String {
        format!("{}::{}", self.namespace, self.name)
    }

    /// Returns the options as a list in Markdown, after a line of its own; empty if there are none.
    pub fn option_list(&self) -> String {
        self.options.iter().map(|option| format!("\n* {option}")).collect()
    }

    /// Returns signature, description and example as Markdown.
    pub fn to_markdown(&self) -> String {
        let mut text = format!("`{}`\n\n{}\n", self.signature, self.summary);
        for (label, part) in [
            ("", &self.description),
            ("Options:", &self.option_list()),
            ("Errors: ", &self.errors),
            ("arangosh equivalent: ", &self.arangosh_equivalent),
        ] {
            if !part.is_empty() {
                text.push_str(&format!("\n{label}{part}\n"));
            }
        }

        if !self.example.is_empty() {
            text.push_str(&format!("\n```rhai\n{}\n```\n", self.example.trim_end()));
        }
        text
    }

    /// Returns the command-line options whose limits apply to its calls, besides the deadline.
    ///
    /// They are derived from the signature: size limits apply to the result, and the limit on operations to a callback.
    pub fn limit_options(&self) -> Vec<&'static str> {
        let result = self.signature.result.as_deref().unwrap_or_default();
        let parameters = self.signature.parameters.iter();
        let takes_function = parameters
            .filter_map(|parameter| parameter.types.as_deref())
            .any(|types| types.starts_with("function"));
        let returns = |types: &[&str]| types.iter().any(|name| result.contains(name));
        let prints = self.namespace == "log" || matches!(&*self.name, "write" | "note");

        let mut limits = Vec::new();
        if returns(&["string", "any"]) {
            limits.push("--max-string");
        }
        if returns(&["array", "blob", "any"]) {
            limits.push("--max-array");
        }
        if returns(&["map", "any"]) {
            limits.push("--max-map");
        }
        if takes_function {
            limits.push("--max-operations");
        }
        if prints && result.contains("()") {
            limits.push("--max-output");
        }
        limits
    }

    /// Parses a doc comment: summary, signature, description, `Errors:`, `arangosh equivalent:`, example.
    ///
    /// Prose is added to the current part until a line starts another one. Its lines are joined with blanks, except
    /// that a list item keeps its line break. Any part may be missing.
    ///
    /// A Markdown parser would not help: `Errors:` and the other labels begin a part even within a paragraph.
    pub fn parse(namespace: &str, name: &str, comment: &str) -> Self {
        let mut doc = Self {
            namespace: namespace.to_owned(),
            name: name.to_owned(),
            ..Self::default()
        };

        let start = format!("{namespace}::{name}(");
        let mut in_example = false;
        let mut part = &mut doc.summary;
        let mut lines = comment.lines().map(without_marker);
        while let Some(line) = lines.next() {
            if line.starts_with("```") {
                in_example = !in_example;
                continue;
            }
            if in_example {
                doc.example_test.push_str(line);
                doc.example_test.push('\n');
                continue;
            }

            let mut text = line.trim();
            // The first blank line ends the summary.
            if text.is_empty() && doc.signature.is_empty() {
                part = &mut doc.description;
            }

            if doc.signature.is_empty()
                && let Some(signature) = read_signature(text, &mut lines, &start)
            {
                doc.signature = signature;
                continue;
            }

            // This skips Markdown headings, which the comments of Rhai's own functions have.
            if text.starts_with('#') {
                continue;
            }
            doc.is_internal |= text.starts_with("Internal:");
            if let Some(rest) = text.strip_prefix("Errors:") {
                part = &mut doc.errors;
                text = rest.trim_start();
            } else if let Some(rest) = text.strip_prefix("arangosh equivalent:") {
                part = &mut doc.arangosh_equivalent;
                text = rest.trim_start();
            }
            if !part.is_empty() && !text.is_empty() {
                part.push(if text.starts_with("* ") { '\n' } else { ' ' });
            }
            part.push_str(text);
        }

        doc.is_method = !doc.signature.callee.starts_with(&format!("{namespace}::"));
        doc.example = match namespace {
            // The examples of `assert` are about assertions, so they are shown unchanged.
            "assert" => doc.example_test.clone(),
            _ => example::with_results(&doc.example_test),
        };
        doc
    }
}

/// Parses `line` if it is a signature in backticks. `start` is how the function's own one begins, such as `fs::read(`.
///
/// A long signature continues on the next line, which is then taken from `following`.
fn read_signature<'a>(line: &str, following: &mut impl Iterator<Item = &'a str>, start: &str) -> Option<Signature> {
    let head = line.strip_prefix('`')?;
    if head.starts_with(start) && !head.contains('`') {
        let tail = following.next().unwrap_or_default().trim().trim_end_matches('`');
        return Some(Signature::parse(&format!("{head} {tail}")));
    }
    if !line.ends_with('`') || !line.contains('(') {
        return None;
    }

    // Functions with several names have a signature for each.
    let mut signatures = line.trim_matches('`').split("`, `");
    let first = signatures.clone().next()?;
    let own = signatures.find(|signature| signature.starts_with(start));
    Some(Signature::parse(own.unwrap_or(first)))
}

/// A line of a doc comment without `///` and the blank after it.
fn without_marker(line: &str) -> &str {
    let line = line.trim_start().trim_start_matches("///");
    line.strip_prefix(' ').unwrap_or(line)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_signature_may_take_two_lines() {
        let comment = "/// Adds.\n///\n/// `math::add(a: integer,\n/// b: integer) -> integer`\n///\n/// Exactly.";

        let doc = NativeDoc::parse("math", "add", comment);

        assert_eq!(doc.signature.as_str(), "math::add(a: integer, b: integer) -> integer");
        assert_eq!(doc.description, "Exactly.");
    }

    #[test]
    fn readers_see_results_where_the_test_has_assertions() {
        let comment = "/// Adds.\n///\n/// ```rhai\n/// assert::equal(1 + 1, 2);\n/// ```";

        let doc = NativeDoc::parse("math", "add", comment);

        assert_eq!(doc.example_test, "assert::equal(1 + 1, 2);\n");
        assert!(doc.to_markdown().ends_with("```rhai\n1 + 1;  // => 2\n```\n"));
        assert_eq!(NativeDoc::parse("assert", "equal", comment).example, doc.example_test);
    }
}
