//! Finds all syntax errors of a script: the parser stops at the first one.
//!
//! After each error, the offending statement is overwritten with spaces and the script is parsed again, so that all
//! positions stay valid. Removing a statement can cause errors of its own, which are not reported.

use std::ops::Range;

use agencysh_syntax::index::ScriptIndex;
use rhai::{AST, ParseErrorType, Scope};

use crate::diagnostic::Diagnostic;
use crate::hints;
use crate::names::KnownNames;

/// Maximum number of attempts to compile a script.
const MAX_ATTEMPTS: usize = 50;

/// A script with its syntax errors.
pub(crate) struct RecoveredScript {
    /// The statements without errors, if any.
    pub(crate) ast: Option<AST>,
    /// Whether the script compiled without skipping any statement.
    pub(crate) is_complete: bool,
    pub(crate) errors: Vec<Diagnostic>,
}

/// Compiles a script, retrying after each error. An unknown variable is declared; other bad statements are skipped.
pub(crate) fn compile(names: &KnownNames<'_>) -> RecoveredScript {
    let parser = &names.linter.interpreter.resolver.parser;
    let index = &names.source.index;

    let mut scope = Scope::new();
    let mut omitted: Vec<Range<usize>> = Vec::new();
    let mut errors = Vec::new();
    // An unknown variable may be a keyword of another language, so further errors in its statement are suspect.
    let mut doubtful: Option<Range<usize>> = None;

    for _ in 0..MAX_ATTEMPTS {
        let error = match parser.parse(&scope, &with_blanks(&index.text, &omitted)) {
            Ok(tree) => {
                return RecoveredScript {
                    ast: Some(tree.into_written()),
                    is_complete: omitted.is_empty(),
                    errors,
                };
            }
            Err(error) => error,
        };

        let offset = names.source.offset(error.position());
        // If the parser has not got past the statement that was last removed, the error follows from the earlier one.
        let is_before_omitted = omitted.last().is_some_and(|last| offset < last.end);

        if let ParseErrorType::VariableUndefined(name) = error.err_type()
            && !scope.contains(name)
        {
            scope.push(name, ());
            // The variable may be unknown only because its declaration was removed.
            if !omitted.iter().any(|statement| declares(index, statement, name)) {
                let outermost = false;
                doubtful = Some(index.statement_at(offset, outermost));
                errors.push(hints::explain(&error.into(), offset, names));
            }
            continue;
        }

        let diagnostic = hints::explain(&error.into(), offset, names);
        // If removing an inner statement was not enough, remove the whole top-level statement around it.
        let statement = index.statement_at(diagnostic.range.start, is_before_omitted);
        let is_doubtful = doubtful.as_ref().is_some_and(|range| range.contains(&offset));
        if !is_before_omitted && !is_doubtful {
            errors.push(diagnostic);
        }
        // Leaving out this statement has not helped, so further attempts would find the same error.
        if omitted.contains(&statement) {
            break;
        }
        omitted.push(statement);
    }

    RecoveredScript {
        ast: None,
        is_complete: false,
        errors,
    }
}

/// Replaces parts of a text with spaces, preserving line and column numbers.
fn with_blanks(text: &str, parts: &[Range<usize>]) -> String {
    let mut blanked = String::with_capacity(text.len());
    for (offset, letter) in text.char_indices() {
        let is_omitted = letter != '\n' && parts.iter().any(|part| part.contains(&offset));
        blanked.push(if is_omitted { ' ' } else { letter });
    }
    blanked
}

/// Returns whether a statement with a syntax error may declare a variable, as `var x` and `let [x, y]` do.
fn declares(index: &ScriptIndex, statement: &Range<usize>, name: &str) -> bool {
    let tokens = index.token_at(statement.start)..index.token_at(statement.end);
    let tokens: Vec<&str> = tokens.map(|at| index.token(at)).collect();
    tokens.iter().any(|token| ["const", "let", "var"].contains(token)) && tokens.contains(&name)
}

#[cfg(test)]
mod tests {
    use crate::testing::check;

    fn lines(text: &str) -> Vec<usize> {
        check(text)
            .into_iter()
            .map(|diagnostic| diagnostic.error.location.unwrap().line)
            .collect()
    }

    #[test]
    fn each_statement_is_reported_once() {
        assert_eq!(
            lines("var x = 1;\nprint(x, \"é\" +);\nprint(y, y);\nfs::raed(x);"),
            [1, 2, 3, 4]
        );
        assert_eq!(
            lines("function f(a) { return 1; }\nlet [b, c] = [1, 2];\nprint(b);"),
            [1, 2]
        );
    }

    #[test]
    fn any_text_is_checked_to_its_end() {
        for text in [
            "}",
            "`${",
            "fn f( {",
            "\"é",
            "let x = #{ a: [1, ) };",
            "if { { {",
            "x::",
        ] {
            assert!(!lines(text).is_empty(), "{text}");
        }
        assert!(lines("").is_empty());
    }
}
