//! `assert` and `check`: one set of assertions in two namespaces. A failed one throws in `assert`; in `check` it is
//! recorded, and the test continues.
//!
//! * `functions`: the assertions, as scripts call them; `passes`: the one function that only `check` has
//! * `claims`: decides whether one holds, and describes the failure
//!
//! The assertions of jsunity and chai compare as JavaScript does, and are in `js`. All report differences with
//! [`agencysh_runtime::difference`].

mod claims;
pub(crate) mod functions;
pub(crate) mod passes;

use std::any::TypeId;

use agencysh_runtime::prelude::*;
use rhai::Module;

use self::claims::Claim;
use crate::test::record_failure;

/// The namespace whose assertions record their failures.
pub(crate) const CHECK: &str = "check";

/// Optional text before that of the failure.
type Message = Option<ImmutableString>;

/// The report of a failed assertion.
struct Failure {
    text: String,
    /// Members of the error's `context`.
    values: Vec<(&'static str, Dynamic)>,
}

impl Failure {
    fn new(text: impl Into<String>) -> Self {
        Self {
            text: text.into(),
            values: Vec::new(),
        }
    }

    fn with(mut self, key: &'static str, value: &Dynamic) -> Self {
        self.values.push((key, value.clone()));
        self
    }

    fn into_error(self, kind: String, message: Option<&str>) -> NativeError {
        let text = match message {
            None | Some("") => self.text,
            Some(message) => format!("{message}: {}", self.text),
        };
        let error = NativeError::without_number(kind, ErrorName::Error, text);
        self.values
            .into_iter()
            .fold(error, |error, (key, value)| error.with_context(key, value))
    }
}

/// Returns whether the script has called the assertion through `check`, not through `assert`.
fn is_check(ctx: &Call) -> bool {
    ctx.fn_source() == Some(CHECK)
}

/// Ends the assertion that `ctx` calls: throws its failure in `assert`; records it in `check`, and returns whether
/// there was none.
fn conclude(ctx: &Call, message: Message, failure: Option<Failure>) -> Result<Dynamic> {
    let Some(failure) = failure else {
        return Ok(if is_check(ctx) { Dynamic::TRUE } else { Dynamic::UNIT });
    };

    let namespace = if is_check(ctx) { CHECK } else { "assert" };
    let error = failure.into_error(format!("{namespace}.{}", ctx.fn_name()), message.as_deref());
    if !is_check(ctx) {
        return Err(error);
    }

    record_failure(ctx, error.to_map())?;
    Ok(Dynamic::FALSE)
}

/// Adds `assert(condition, message?)`, which is `assert::is_true`.
///
/// It takes only booleans: with any type it would hide the member `assert` of objects, such as `console.assert`.
pub(crate) fn register_short_form(module: &mut Module) {
    let types = [TypeId::of::<bool>(), TypeId::of::<Dynamic>()];
    for types in [&types[..1], &types] {
        crate::add_global(module, "assert", types, |ctx, values| {
            crate::call(ctx, "assert", |run| {
                let Some(failure) = claims::condition(ctx, run, values[0], Claim::Positive) else {
                    return Ok(());
                };
                let message = values.get(1).map(ToString::to_string);
                Err(failure.into_error("assert.is_true".to_owned(), message.as_deref()))
            })
        });
    }
}

/// Turns the doc comment of a function of `assert` into that of the same function of `check`.
pub(crate) fn comment_for_check(comment: &str) -> String {
    let mut comment = comment.to_owned();
    for result in [") -> ()`", ") -> map`", ") -> never`"] {
        comment = comment.replace(result, ") -> boolean`");
    }

    comment
        .replace("assert::", "check::")
        .replace("\"assert.", "\"check.")
        .replace(
            "Errors: `assert.",
            "A failure is recorded, and the test continues. Returns whether the check succeeded.\n\
             Errors: outside of tests, `check.",
        )
}
