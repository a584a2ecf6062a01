//! Files for mocha, `NAME-spec.js`. arangosh gives them mocha's globals, and runs their tests after loading them.

use std::path::Path;

use crate::TranslateError;
use crate::scopes::Scopes;
use crate::source::JsSource;
use crate::syntax::{Span, has_return};

const MOCHA_GLOBALS: [&str; 8] = [
    "after",
    "afterEach",
    "before",
    "beforeEach",
    "describe",
    "it",
    "xdescribe",
    "xit",
];

/// Adds the code that arangosh runs around a spec. Returns any other file unchanged.
pub(crate) fn complete(source: JsSource, file: &Path) -> Result<JsSource, TranslateError> {
    let is_spec = file
        .file_stem()
        .is_some_and(|name| name.to_string_lossy().contains("-spec"));
    if !is_spec {
        return Ok(source);
    }

    let scopes = Scopes::of(&source.program.body);
    let used: Vec<&str> = MOCHA_GLOBALS
        .into_iter()
        .filter(|name| scopes.globals.contains_key(*name) && scopes.assigned_globals().all(|own| own != *name))
        .collect();
    if used.is_empty() {
        return Ok(source);
    }

    // These names become aliases, which are valid in the whole file, so they can be declared at its end.
    let names = used.join(", ");
    let ending = format!("\n;const {{ {names} }} = require('mocha'); require('mocha').run();");
    let end = Span::at(source.text.len());
    if source.program.body.iter().any(has_return) {
        // Wrap the file in a function, so that tests declared before a top-level `return` still run.
        let beginning = (Span::at(0), "(function () {".to_owned());
        return source.edited(vec![beginning, (end, format!("\n}}());{ending}"))]);
    }
    source.edited(vec![(end, ending)])
}
