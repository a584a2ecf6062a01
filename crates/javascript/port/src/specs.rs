//! Files for mocha. A spec runs its tests after its last statement.
//!
//! That call makes the translation import `arangosh/mocha` before its first line, which defines the global functions.

use crate::TranslateError;
use crate::source::JsSource;
use crate::syntax::{Span, has_return};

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
