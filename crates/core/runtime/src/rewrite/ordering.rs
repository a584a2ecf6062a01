//! Refuses to order values of different types, for which Rhai's `<`, `<=`, `>` and `>=` are always false.
//!
//! The rule for assertions uses the same [`ComparisonOperator`], also for `==` and `!=`.

use rhai::{EvalContext, Expr, Position, Token};

use super::node::{self, Purpose};
use super::visit::Part;
use crate::argument::type_with_article;
use crate::failures::Failures;
use crate::handle::HandleType;
use crate::kinds;
use crate::prelude::*;
use crate::{LargeInteger, tree};

/// The advice for a comparison of a number with a string.
pub const CONVERSION: &str = "convert one side, for example with parse_int(text) or value.to_string()";

/// One of the six operators that compare, at its place in the source.
#[derive(Clone, Copy)]
pub(super) struct ComparisonOperator {
    pub(super) symbol: &'static str,
    pub(super) position: Position,
    /// Whether operands of different types are an error.
    needs_alike: bool,
    /// Whether that error counts even if it is caught.
    is_in_test: bool,
}

pub(super) fn apply(part: Part<'_>, is_in_test: bool) {
    if let Part::Expression(comparison) = part
        && let Some(operator) = ComparisonOperator::of(comparison, is_in_test).filter(|operator| operator.needs_alike)
    {
        operator.replace(comparison, move |context, mut left, right| {
            operator.compare(context, &mut left, right)
        });
    }
}

impl ComparisonOperator {
    /// Returns the operator of a comparison.
    pub(super) fn of(comparison: &Expr, is_in_test: bool) -> Option<Self> {
        let Expr::FnCall(call, position) = comparison else {
            return None;
        };
        let token = call.op_token.as_ref()?;
        let needs_alike = match token {
            Token::EqualsTo | Token::NotEqualsTo => false,
            Token::LessThan | Token::LessThanEqualsTo | Token::GreaterThan | Token::GreaterThanEqualsTo => true,
            _ => return None,
        };
        Some(Self {
            symbol: token.literal_syntax(),
            position: *position,
            needs_alike,
            is_in_test,
        })
    }

    /// Replaces its comparison by a node that passes the values of both operands to `compare`.
    pub(super) fn replace(
        self,
        comparison: &mut Expr,
        compare: impl Fn(&EvalContext, Dynamic, Dynamic) -> EngineResult<Dynamic> + Send + Sync + 'static,
    ) {
        let Expr::FnCall(call, _) = comparison else { return };
        let operands = std::mem::take(&mut call.args).into_iter().collect();
        *comparison = node::with_purpose(Purpose::Other, self.position, operands, move |context, operands| {
            let left = context.eval_expression_tree(&operands[0])?.flatten();
            let right = context.eval_expression_tree(&operands[1])?.flatten();
            compare(context, left, right)
        });
    }

    /// Applies Rhai's operator, unless it must not be applied to these values.
    pub(super) fn compare(
        self,
        context: &EvalContext,
        left: &mut Dynamic,
        mut right: Dynamic,
    ) -> EngineResult<Dynamic> {
        // A loop would otherwise look up the operator in each iteration.
        match (left.as_int(), self.symbol, right.as_int()) {
            (Ok(left), "<", Ok(right)) => return Ok((left < right).into()),
            (Ok(left), "<=", Ok(right)) => return Ok((left <= right).into()),
            (Ok(left), ">", Ok(right)) => return Ok((left > right).into()),
            (Ok(left), ">=", Ok(right)) => return Ok((left >= right).into()),
            _ => {}
        }

        // The condition of a wait is exempt, because it may compare a value that does not exist yet.
        if self.needs_alike
            && !are_alike(left, &right)
            && (self.is_in_test || context.engine().fail_on_invalid_map_property())
            && let Some(run) = Run::in_tag(context.tag())
            && let failures = run.extension::<Failures>()
            && !failures.is_in_condition()
        {
            let mut error = self.error(left, &right);
            if self.is_in_test {
                error = failures.record_even_if_caught(&run, error, context.source(), self.position);
            }
            return Err(error.into_engine_error(self.position));
        }
        let call = node::call_at(context, self.symbol, self.position);
        let is_first_by_reference = true;
        call.call_native_fn_raw(self.symbol, is_first_by_reference, &mut [left, &mut right])
    }

    fn error(self, left: &Dynamic, right: &Dynamic) -> NativeError {
        let remedy = if left.is_unit() || right.is_unit() {
            "if a value may be (), give it a default, as in (value ?? 0), or test for () first"
        } else {
            let usage = [left, right].into_iter().find_map(|value| HandleType::of(value)?.usage);
            usage.unwrap_or(CONVERSION)
        };
        let [left, right] = [left, right].map(|value| type_with_article(&tree::open_tree(value.clone())));
        let message = format!(
            "'{}' is always false here, because it compares {left} with {right}\n  {remedy}",
            self.symbol
        );
        NativeError::without_number(kinds::SCRIPT_UNLIKE_VALUES, ErrorName::TypeError, message)
    }
}

/// Returns whether ordering two values can be meaningful. It never is for `()`; an unknown type is trusted.
fn are_alike(left: &Dynamic, right: &Dynamic) -> bool {
    if left.is_unit() || right.is_unit() {
        return false;
    }
    match (type_family(left), type_family(right)) {
        (Some(left), Some(right)) => left == right,
        _ => true,
    }
}

/// Returns the group of types with which a value can be ordered, or `None` if that is unknown.
fn type_family(value: &Dynamic) -> Option<&'static str> {
    if value.is_int() || value.is_float() || value.is::<LargeInteger>() {
        Some("number")
    } else if value.is_string() || value.is_char() {
        Some("text")
    } else if let Some(handle) = HandleType::of(value) {
        // A handle compares equal to its name, if it has one. A cell does not.
        Some(if handle.key_property.is_some() {
            "text"
        } else {
            handle.name
        })
    } else if value.is_variant() && tree::of_tree(value).is_none() {
        // A custom type, such as an object of `js`, may have operators that accept anything.
        None
    } else {
        Some(value.type_name())
    }
}
