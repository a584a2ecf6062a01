//! `assert`: the `assert` function itself, and assertions that are hard to express as a plain condition.
//!
//! * `functions`: the namespace, as scripts call it
//! * `claims`: decides whether an assertion holds, and describes the failure
//!
//! The assertions of jsunity and chai compare as JavaScript does, and are in `js`. All report differences with
//! [`agencysh_runtime::difference`].

mod claims;
pub(crate) mod functions;

use std::any::TypeId;

use agencysh_runtime::dispatch::add_function;
use agencysh_runtime::prelude::*;
use agencysh_runtime::rewrite::is_assertion_secret;
use agencysh_runtime::source::Sources;
use rhai::{FuncRegistration, Module};

use crate::errors::comparison::{MASKING_NOTE, masked_operands};

/// An optional message that precedes the description of the failure.
type Message = Option<ImmutableString>;

/// The report of a failed assertion.
struct FailedClaim {
    text: String,
    /// Members of the error's `context`.
    values: Vec<(&'static str, Dynamic)>,
}

impl FailedClaim {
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

    /// Replaces a failure that has strings, since both its text and its context hold them.
    fn without_strings(self) -> Self {
        let value_of = |wanted: fn(&str) -> bool| self.values.iter().find(|(key, _)| wanted(key));
        let missing = Dynamic::UNIT;
        let actual = value_of(|key| key == "actual").map_or(&missing, |(_, value)| value);
        let text = match value_of(|key| key != "actual") {
            Some((key, other)) => masked_operands([actual, other]).map(|[actual, other]| match *key {
                "expected" => format!("{actual} is not the expected {other}"),
                _ => format!("{actual} is not as expected for the {key} {other}"),
            }),
            None => masked_operands([actual]).map(|[actual]| format!("{actual} is not as expected")),
        };
        text.map_or(self, |text| Self::new(format!("{text}; {MASKING_NOTE}")))
    }

    fn into_error(self, assertion: &str, message: Option<&str>) -> NativeError {
        let text = match message {
            None | Some("") => self.text,
            Some(message) => format!("{message}: {}", self.text),
        };
        let mut error = NativeError::plain(format!("assert.{assertion}"), text);
        for (key, value) in self.values {
            error = error.with_context(key, value);
        }
        error
    }
}

/// Finishes the assertion that `ctx` is calling, and throws its failure if there is one.
fn conclude(ctx: &Call, message: Message, failure: Option<FailedClaim>) -> Result<()> {
    let Some(mut failure) = failure else { return Ok(()) };
    if is_assertion_secret(&*Run::of(ctx)?) {
        failure = failure.without_strings();
    }
    Err(failure.into_error(ctx.fn_name(), message.as_deref()))
}

/// Returns whether the user's Rhai has made a call, and not the standard library or translated JavaScript.
fn is_called_by_user(ctx: &Call, run: &Run) -> bool {
    run.extension::<Sources>()
        .is_users_rhai(ctx.call_source().unwrap_or_default())
}

/// Adds `assert(condition, message?)`.
///
/// It takes only booleans. If it took any type, it would hide object members such as `console.assert`.
pub(crate) fn register_assert(module: &mut Module) {
    let condition_only: &[TypeId] = &[TypeId::of::<bool>()];
    let with_message: &[TypeId] = &[TypeId::of::<bool>(), TypeId::of::<Dynamic>()];
    for types in [condition_only, with_message] {
        add_function(module, FuncRegistration::new("assert"), types, |ctx, values| {
            crate::call(&ctx, "assert", |run| {
                let Some(failure) = claims::condition(&ctx, run, values[0]) else {
                    return Ok(Dynamic::UNIT);
                };
                let message = values.get(1).map(|message| match message.as_immutable_string_ref() {
                    Ok(text) => text.to_string(),
                    Err(_) => agencysh_runtime::printing::masked(message),
                });
                Err(failure.into_error("is_true", message.as_deref()))
            })
        });
    }
}
