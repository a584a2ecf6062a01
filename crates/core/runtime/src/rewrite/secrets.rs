//! Tells an assertion or a wait that one of its values was read under a secret name, as in `account.password`.
//!
//! A map is masked by the names of its members while it is rendered. A member that has been taken out of it has no name
//! any more, so the name has to come from the source.
//!
//! The names that a call's arguments read are collected at compile time. Some are only known at run time, as in
//! `account[key]`. So the last argument, which is evaluated right before the call, becomes a node that decides and
//! records the place of the call. The called function then asks `has_secret_argument`.

use std::collections::HashMap;
use std::sync::Mutex;

use agencysh_logging::secrets::is_secret_name;
use rhai::{EvalContext, Expr, Position, Stmt};

use super::node;
use super::visit::{self, Code, Part};
use crate::prelude::*;

/// The keys under which some expressions read their values.
#[derive(Clone, Default)]
pub(super) struct AccessedKeys {
    /// Whether one that is written in the source is a secret name.
    has_secret: bool,
    /// The variables that hold further keys, such as `key` in `account[key]`.
    variables: Vec<ImmutableString>,
}

/// Returns the keys under which each closure reads its result, by the name of the closure.
fn keys_of_closure_results(code: &mut Code) -> HashMap<ImmutableString, AccessedKeys> {
    let mut results = HashMap::new();
    for closure in code.closures() {
        let keys: &mut AccessedKeys = results.entry(closure.name.clone()).or_default();
        if let Some(last) = visit::body_mut(closure).statements_mut().last_mut() {
            keys.add_part(Part::Statement(last));
        }
    }
    results
}

pub(super) fn apply(code: &mut Code) {
    let results = keys_of_closure_results(code);
    code.walk_up(&mut |part| {
        let Part::Expression(Expr::FnCall(call, position)) = part else {
            return;
        };
        let mut keys = AccessedKeys::default();
        let namespace = call.namespace.path.first().map(|root| root.name.as_str());
        match (namespace, call.name.as_str()) {
            // The values that an assertion compares are among its first two arguments.
            (Some("assert"), _) => call.args.iter_mut().take(2).for_each(|argument| keys.add(argument)),
            (Some("wait"), "poll") if let Some((name, _)) = call.args.first().and_then(visit::closure) => {
                keys = results.get(&name).cloned().unwrap_or_default();
            }
            _ => return,
        }
        if let Some(last) = call.args.last_mut() {
            keys.report_in(last, *position);
        }
    });
}

impl AccessedKeys {
    /// Adds the keys of the operands of a comparison.
    pub(super) fn with_operands(mut self, comparison: &mut Expr) -> Self {
        Part::Expression(comparison).children(&mut |operand| self.add_part(operand));
        self
    }

    /// Returns the keys of the values that some statements store in variables, at any depth.
    pub(super) fn of_stored_values(statements: &mut [Stmt]) -> Self {
        let mut keys = Self::default();
        for statement in statements {
            Part::Statement(statement).walk_up(&mut |part| match part {
                Part::Statement(Stmt::Var(declaration, ..)) => keys.add(&mut declaration.1),
                Part::Statement(Stmt::Assignment(assignment)) => keys.add(&mut assignment.1.rhs),
                _ => {}
            });
        }
        keys
    }

    /// Adds the keys of the values from which an expression is made. Of the arguments of a call, only the first is
    /// looked at, and only as a key: the status of `http::get(url, #{ jwt_token: token })` is no secret.
    fn add(&mut self, expression: &mut Expr) {
        let parts = visit::chain(node::unwrapped(expression));
        // The length of a secret may be shown.
        if parts.last().is_some_and(|last| is_length(last)) {
            return;
        }

        for (position, part) in parts.into_iter().enumerate() {
            match part {
                Expr::Property(names, _) => self.has_secret |= is_secret_name(&names.2),
                Expr::FnCall(call, _) | Expr::MethodCall(call, _) if !call.is_operator_call() => {
                    if let Some(key) = call.args.first_mut() {
                        self.add_key(key);
                    }
                }
                index if position > 0 => self.add_key(index),
                Expr::Variable(variable, ..) => self.has_secret |= is_secret_name(&variable.1),
                whole => Part::Expression(whole).children(&mut |child| self.add_part(child)),
            }
        }
    }

    fn add_part(&mut self, part: Part<'_>) {
        match part {
            Part::Expression(expression) => self.add(expression),
            other => other.children(&mut |child| self.add_part(child)),
        }
    }

    /// Adds an expression that is used as a key. A literal is checked now, and a variable at run time.
    fn add_key(&mut self, key: &mut Expr) {
        match node::unwrapped(key) {
            Expr::StringConstant(name, _) => self.has_secret |= is_secret_name(name),
            Expr::Variable(variable, ..) => self.variables.push(variable.1.clone()),
            // The name of a path is its last segment.
            Expr::InterpolatedString(parts, _) => {
                if let Some(last) = parts.last_mut() {
                    self.add_key(last);
                }
            }
            Expr::FnCall(call, _) if call.name == "+" => {
                if let Some(last) = call.args.last_mut() {
                    self.add_key(last);
                }
            }
            _ => {}
        }
    }

    /// Returns whether one of the keys is a secret name now.
    pub(super) fn has_secret(&self, context: &EvalContext) -> bool {
        let is_secret = |variable: &ImmutableString| {
            let value = context.scope().get(variable);
            value.is_some_and(|value| value.as_immutable_string_ref().is_ok_and(|key| is_secret_name(&key)))
        };
        self.has_secret || self.variables.iter().any(is_secret)
    }

    /// Makes the last argument of the call at `position` record whether the call has a secret.
    fn report_in(self, last_argument: &mut Expr, position: Position) {
        if !self.has_secret && self.variables.is_empty() {
            return;
        }

        node::wrap(last_argument, move |context, argument| {
            let value = node::evaluate(context, argument)?;
            if let Some(run) = Run::in_tag(context.tag()) {
                let place = (context.source().map(str::to_owned), position);
                let secret_call = if self.has_secret(context) { Some(place) } else { None };
                *lock(&run.extension::<SecretCall>().0) = secret_call;
            }
            Ok(value)
        });
    }
}

fn is_length(step: &Expr) -> bool {
    match step {
        Expr::Property(names, _) => names.2 == "len",
        Expr::MethodCall(call, _) => call.name == "len",
        _ => false,
    }
}

/// The source and the position of the call that is about to get a secret.
#[derive(Default)]
struct SecretCall(Mutex<Option<(Option<String>, Position)>>);

/// Returns whether the assertion or the wait that is being called must not show its values.
pub fn has_secret_argument(call: &Call, run: &Run) -> bool {
    let place = lock(&run.extension::<SecretCall>().0).clone();
    place.is_some_and(|(source, position)| source.as_deref() == call.call_source() && position == call.call_position())
}
