//! Files for mocha. A spec runs its tests after its last statement.
//!
//! That call makes the translation import `arangosh/mocha` before its first line, which defines the global functions.

use std::path::Path;

use agencysh_js::loader::specs::{GLOBALS, has_spec_name};

use crate::source::JsSource;
use crate::syntax::{Span, has_return};
use crate::{TranslateError, tokens};

/// Returns whether a file is a spec. Despite its name, it may be a helper of one, or a suite of jsunity.
///
/// This looks at the tokens only, so that a spec with a syntax error is found and fails.
pub fn is_spec(file: &Path, source: &str) -> bool {
    if !has_spec_name(file) {
        return false;
    }

    let tokens = tokens(source);
    let has_exports = tokens.contains(&"exports");
    let mut runs_jsunity = false;
    let mut depth = 0;
    for at in 0..tokens.len() {
        // The functions of a helper declare tests for others.
        let is_for_others = has_exports && (depth > 0 || tokens[..at].ends_with(&["=>"]));
        let is_member = tokens[..at].ends_with(&["."]);
        match tokens[at..] {
            [name, "(" | ".", ..] if GLOBALS.contains(&name) && !is_member && !is_for_others => return true,
            ["jsunity", ".", "run" | "done", ..] => runs_jsunity = true,
            ["{", ..] => depth += 1,
            ["}", ..] => depth -= 1,
            _ => {}
        }
    }
    !has_exports && !runs_jsunity
}

/// Adds the call that runs the tests of a spec.
pub(crate) fn complete(source: JsSource) -> Result<JsSource, TranslateError> {
    let ending = "\n;require('mocha').run();".to_owned();
    let end = Span::at(source.text.len());
    if source.program.body.iter().any(has_return) {
        // Wrap the file in a function, so that tests declared before a top-level `return` still run.
        let beginning = (Span::at(0), "(function () {".to_owned());
        return source.edited(vec![beginning, (end, format!("\n}}());{ending}"))]);
    }
    source.edited(vec![(end, ending)])
}
