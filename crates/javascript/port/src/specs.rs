//! Files for mocha. A spec runs its tests after its last statement.
//!
//! That call makes the translation import `arangosh/mocha` before its first line, which defines the global functions.

use std::path::Path;

use agencysh_js::loader::specs::{GLOBALS, has_spec_name};

use crate::source::JsSource;
use crate::syntax::{Span, has_return};
use crate::{TranslateError, tokens};

/// Returns whether a file is a spec. Despite its name, it may be a module with data, or a suite of jsunity.
///
/// This looks at the tokens only, so that a spec with a syntax error is found and fails.
pub fn is_spec(file: &Path, source: &str) -> bool {
    if !has_spec_name(file) {
        return false;
    }

    let tokens = tokens(source);
    let calls_mocha = tokens
        .windows(2)
        .any(|pair| GLOBALS.contains(&pair[0]) && matches!(pair[1], "(" | "."));
    let runs_jsunity = tokens
        .windows(3)
        .any(|part| matches!(part, ["jsunity", ".", "run" | "done"]));
    calls_mocha || !(runs_jsunity || tokens.contains(&"exports"))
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
