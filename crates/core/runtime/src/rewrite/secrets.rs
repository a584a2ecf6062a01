//! Tells an assertion that one of its operands has a secret's name in it, as `account.password` does.
//!
//! A string that was read under such a name is [recognized by its value](crate::read_secrets). The string that it is
//! compared with is not, and neither is a longer one that contains it. So this rule looks at the text of the operands,
//! and at nothing else: it follows no variable, function or closure.

use std::sync::atomic::{AtomicBool, Ordering};

use agencysh_logging::secrets::{has_secret_name, is_secret_name};
use rhai::{Expr, FnCallExpr};

use super::analysis::Analysis;
use super::node;
use super::visit::{self, Code, Part};
use crate::prelude::*;

pub(super) fn apply(code: &mut Code, analysis: &Analysis) {
    let language = analysis.catalogue.language();
    let is_assertion_name = |name: &str| language.is_some_and(|language| language.is_assertion(name));

    code.walk_up(&mut |part| {
        if let Part::Expression(call @ (Expr::FnCall(..) | Expr::Dot(..))) = part
            && is_assertion(call, &is_assertion_name)
            && has_secret_operand(call)
        {
            mask_while_running(call);
        }
    });
}

/// Returns whether a chain calls a function of `assert`, or an assertion of another language.
fn is_assertion(chain: &mut Expr, is_name: &dyn Fn(&str) -> bool) -> bool {
    let mut parts = visit::chain(node::unwrapped(chain)).into_iter();
    parts.any(|part| match node::unwrapped(part) {
        Expr::Variable(variable, ..) => is_name(&variable.1),
        Expr::Property(names, _) => is_name(&names.2),
        Expr::StringConstant(name, _) => is_name(name),
        // The comparisons in the condition of `assert` are examined one by one.
        Expr::FnCall(call, _) if call.name == "assert" => false,
        Expr::FnCall(call, _) if is_indirect(call) => call.args.iter_mut().take(2).any(|it| is_assertion(it, is_name)),
        Expr::FnCall(call, _) | Expr::MethodCall(call, _) => {
            is_name(&call.name)
                || call
                    .namespace
                    .path
                    .iter()
                    .any(|module| module.name == "assert" || is_name(&module.name))
        }
        _ => false,
    })
}

/// Returns whether translated JavaScript reaches a function or a member with this call, as in `js::invoke(f, …)`.
fn is_indirect(call: &FnCallExpr) -> bool {
    const FUNCTIONS: [&str; 6] = [
        "apply",
        "apply_method",
        "global_variable",
        "invoke",
        "property",
        "require",
    ];
    call.namespace.path.first().is_some_and(|module| module.name == "js") && FUNCTIONS.contains(&call.name.as_str())
}

/// Examines the operands of each call in a chain such as chai's `expect(actual).to.equal(expected)`.
fn has_secret_operand(assertion: &mut Expr) -> bool {
    visit::chain(node::unwrapped(assertion)).into_iter().any(|part| {
        let (Expr::FnCall(call, _) | Expr::MethodCall(call, _)) = node::unwrapped(part) else {
            return false;
        };
        // The operands are the first two arguments of the assertion, and a message may follow.
        let count = if is_indirect(call) { 3 } else { 2 };
        call.args.iter_mut().take(count).any(names_secret)
    })
}

/// Returns whether an expression contains a variable, a member or a path with a secret's name.
pub(super) fn names_secret(expression: &mut Expr) -> bool {
    let expression = node::unwrapped(expression);
    if visit::closure(expression).is_some() {
        return false;
    }

    let mut parts = visit::chain(expression).into_iter().enumerate();
    parts.any(|(position, part)| match node::unwrapped(part) {
        Expr::Variable(variable, ..) => is_secret_name(&variable.1),
        Expr::Property(names, _) => is_secret_name(&names.2),
        // A member with such a name is masked by it, or is only passed on, as in `http::get(url, #{ token: token })`.
        Expr::Map(map, _) => {
            let mut members = map.0.iter_mut();
            members.any(|(key, value)| !is_secret_name(&key.name) && names_secret(value))
        }
        Expr::FnCall(call, _) | Expr::MethodCall(call, _) if !call.is_operator_call() => call
            .args
            .iter_mut()
            .any(|argument| is_secret_path(argument) || names_secret(argument)),
        other => {
            let is_index = position > 0;
            (is_index && is_secret_path(other)) || has_secret_child(Part::Expression(other))
        }
    })
}

fn has_secret_child(part: Part<'_>) -> bool {
    let mut is_found = false;
    part.children(&mut |child| {
        is_found = is_found
            || match child {
                Part::Expression(expression) => names_secret(expression),
                other => has_secret_child(other),
            };
    });
    is_found
}

/// Returns whether an index or an argument is a key or a path with a secret's name, also in a template or a sum.
fn is_secret_path(key: &mut Expr) -> bool {
    match node::unwrapped(key) {
        Expr::StringConstant(path, _) => has_secret_name(path),
        Expr::InterpolatedString(parts, _) => parts.iter_mut().any(is_secret_path),
        Expr::FnCall(sum, _) if sum.name == "+" => sum.args.iter_mut().any(is_secret_path),
        _ => false,
    }
}

/// Whether an assertion with a secret operand is being evaluated.
#[derive(Default)]
pub(crate) struct SecretAssertion(AtomicBool);

impl SecretAssertion {
    pub(crate) fn replace(&self, is_running: bool) -> bool {
        self.0.swap(is_running, Ordering::Relaxed)
    }
}

/// Returns whether the assertion that is being called must not show the strings of its operands.
pub fn is_assertion_secret(run: &Run) -> bool {
    run.extension::<SecretAssertion>().0.load(Ordering::Relaxed)
}

fn mask_while_running(assertion: &mut Expr) {
    /// Restores the state even if a function of the embedding program panics, since the host stays usable.
    struct Leave<'a>(&'a SecretAssertion, bool);
    impl Drop for Leave<'_> {
        fn drop(&mut self) {
            self.0.replace(self.1);
        }
    }

    node::wrap(assertion, |context, assertion| {
        let Some(run) = Run::in_tag(context.tag()) else {
            return node::evaluate(context, assertion);
        };
        let state = run.extension::<SecretAssertion>();
        let _leave = Leave(&state, state.replace(true));
        node::evaluate(context, assertion)
    });
}
