//! Tells an assertion or a wait that one of its values was read under a secret name, as in `account.password`.
//!
//! A map is masked by the names of its members while it is rendered. A member that has been taken out of it has no name
//! any more, so the name has to come from the source.
//!
//! For an assertion, the names that its arguments read are collected at compile time. Some are only known at run time,
//! as in `account[key]`, or only to the function that follows a path, as in `agency::select("App/*")`. So the assertion
//! becomes a node that decides, and `is_assertion_secret` has the answer.
//!
//! A wait shows values that any function of its attempt may have produced. So each function that mentions a secret's
//! name counts its calls in [`SecretReads`], and the wait compares that count before and after the attempt.

use std::collections::{HashMap, HashSet};
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

use agencysh_logging::secrets::is_secret_name;
use rhai::{EvalContext, Expr, FnCallExpr, Stmt};

use super::node;
use super::visit::{self, Code, Part};
use crate::prelude::*;

/// How often a run has read something under a secret name.
#[derive(Default)]
pub struct SecretReads {
    /// All reads, which mask a wait.
    all: AtomicUsize,
    /// Those that have yielded the secret, which also mask an assertion.
    values: AtomicUsize,
}

impl SecretReads {
    /// Counts a read, even one of a key that is missing: the script may compare it with the value that it awaits.
    pub fn note(run: &Run) {
        run.extension::<Self>().all.fetch_add(1, Ordering::Relaxed);
    }

    /// As [`Self::note`], for code that yields the secret, such as `get`. It also masks the running assertion.
    pub fn note_value(run: &Run) {
        Self::note(run);
        run.extension::<Self>().values.fetch_add(1, Ordering::Relaxed);
    }

    /// Calls [`Self::note_value`] if one of the keys of a path is a secret name.
    pub fn note_keys(run: &Run, mut keys: impl Iterator<Item = impl AsRef<str>>) {
        if keys.any(|key| is_secret_name(key.as_ref())) {
            Self::note_value(run);
        }
    }

    fn count_values(run: &Run) -> usize {
        run.extension::<Self>().values.load(Ordering::Relaxed)
    }

    /// Returns the number of reads so far.
    pub fn count(run: &Run) -> usize {
        run.extension::<Self>().all.load(Ordering::Relaxed)
    }
}

/// Returns whether a value is a secret name, or a path that ends in one.
pub fn is_secret_key(value: &Dynamic) -> bool {
    value.as_immutable_string_ref().is_ok_and(|key| is_secret_name(&key))
}

pub(super) fn apply(code: &mut Code) {
    count_secret_reads(code);
    code.walk_up(&mut |part| {
        if let Part::Expression(expression @ (Expr::FnCall(..) | Expr::Dot(..))) = part
            && is_assertion(expression)
        {
            let mut keys = AccessedKeys::default();
            keys.add_assertion(expression);
            keys.watch(expression);
        }
    });
}

/// Returns the closures that compute a value of an assertion, as in `assert::equal(users.map(|it| it.password), [])`.
/// One that is itself the argument, as of `assert::throws`, does not count.
fn closures_of_values(code: &mut Code) -> HashSet<ImmutableString> {
    fn add_closures(part: Part<'_>, names: &mut Vec<ImmutableString>) {
        part.walk_up(&mut |part| {
            if let Part::Expression(expression) = part {
                names.extend(visit::closure(expression).map(|(name, _)| name));
            }
        });
    }

    let mut pending = Vec::new();
    code.walk_up(&mut |part| {
        let Part::Expression(expression @ (Expr::FnCall(..) | Expr::Dot(..))) = part else {
            return;
        };
        if is_assertion(expression) || matches!(expression, Expr::FnCall(call, _) if call.name == "assert") {
            Part::Expression(expression).children(&mut |child| match child {
                Part::Expression(action) if visit::closure(action).is_some() => {}
                value => add_closures(value, &mut pending),
            });
        }
    });

    let mut unseen: HashMap<_, _> = code.closures().map(|closure| (closure.name.clone(), closure)).collect();
    let mut found = HashSet::new();
    while let Some(name) = pending.pop() {
        if let Some(closure) = unseen.remove(&name) {
            for statement in visit::body_mut(closure).statements_mut() {
                add_closures(Part::Statement(statement), &mut pending);
            }
            found.insert(name);
        }
    }
    found
}

/// Makes each function that mentions a secret's name begin with a note in [`SecretReads`].
fn count_secret_reads(code: &mut Code) {
    // Functions see the constants of the file, such as `const KEY = "password"`.
    let mut constants = HashSet::new();
    for statement in &mut code.statements {
        if let Stmt::Var(declaration, ..) = statement
            && let Expr::StringConstant(text, _) = &declaration.1
            && is_secret_name(text)
        {
            constants.insert(declaration.0.name.clone());
        }
    }

    let closures_of_values = closures_of_values(code);
    for function in &mut code.functions {
        let count = if closures_of_values.contains(&function.name) {
            SecretReads::note_value
        } else {
            SecretReads::note
        };
        let statements = visit::body_mut(function).statements_mut();
        let mut parts = statements.iter_mut().map(Part::Statement);
        if parts.any(|part| mentions_secret(part, &constants)) {
            let note = node::new(statements[0].position(), move |context| {
                if let Some(run) = Run::in_tag(context.tag()) {
                    count(&run);
                }
                Ok(Dynamic::UNIT)
            });
            statements.insert(0, Stmt::Expr(Box::new(note)));
        }
    }
}

/// Returns whether some code has a secret name as a member, a variable or a string, or uses one of `constants`.
fn mentions_secret(mut part: Part<'_>, constants: &HashSet<ImmutableString>) -> bool {
    match &mut part {
        Part::Expression(Expr::Property(names, _)) => return is_secret_name(&names.2),
        Part::Expression(Expr::StringConstant(text, _)) => return is_secret_name(text),
        Part::Expression(Expr::Variable(variable, ..)) => {
            return is_secret_name(&variable.1) || constants.contains(&variable.1);
        }
        // A secret that keeps such a name is only passed on, as in `http::get(url, #{ jwt_token: token })`.
        Part::Expression(Expr::Map(map, _)) => {
            let mut members = map.0.iter_mut().filter(|(key, _)| !is_secret_name(&key.name));
            return members.any(|(_, value)| mentions_secret(Part::Expression(value), constants));
        }
        _ => {}
    }

    let mut is_found = false;
    part.children(&mut |child| is_found = is_found || mentions_secret(child, constants));
    is_found
}

/// The keys under which some expressions read their values.
#[derive(Default)]
pub(super) struct AccessedKeys {
    /// Whether one that is written in the source is a secret name.
    has_secret: bool,
    /// The variables that hold further keys, such as `key` in `account[key]`.
    variables: Vec<ImmutableString>,
    /// Whether a function is called, which may follow a path to a secret.
    has_call: bool,
}

impl AccessedKeys {
    /// Returns the keys of the operands of a comparison.
    pub(super) fn of_operands(comparison: &mut Expr) -> Self {
        let mut keys = Self::default();
        Part::Expression(comparison).children(&mut |operand| keys.add_part(operand));
        keys
    }

    /// Returns the keys of a chain such as `account.token.all(…)`.
    pub(super) fn of_chain(chain: &mut Expr) -> Self {
        let mut keys = Self::default();
        keys.add(chain);
        keys
    }

    /// Adds the keys of the values that an assertion compares. It may be a chain of calls, such as chai's
    /// `expect(actual).to.equal(expected)`.
    fn add_assertion(&mut self, assertion: &mut Expr) {
        for part in visit::chain(node::unwrapped(assertion)) {
            let (Expr::FnCall(call, _) | Expr::MethodCall(call, _)) = node::unwrapped(part) else {
                continue;
            };

            let is_indirect = is_indirect(call);
            let mut arguments = call.args.iter_mut();
            if is_indirect && let Some(callee) = arguments.next() {
                self.add_assertion(callee);
            }
            // The values are among the first two arguments, and a message may follow.
            arguments.take(2).for_each(|value| self.add(value));
        }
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
                    self.has_call = true;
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
    fn has_secret(&self, context: &EvalContext) -> bool {
        let is_secret = |variable: &ImmutableString| context.scope().get(variable).is_some_and(is_secret_key);
        self.has_secret || self.variables.iter().any(is_secret)
    }

    /// Makes [`is_assertion_secret`] true while an assertion or a comparison is evaluated, if it has a secret among its
    /// keys, or once one of its calls has returned a secret.
    pub(super) fn watch(self, assertion: &mut Expr) {
        /// Restores the state even if a function of the embedding program panics, since the host stays usable.
        struct Leave<'a>(&'a RunningAssertion, Secrecy);
        impl Drop for Leave<'_> {
            fn drop(&mut self) {
                self.0.replace(self.1);
            }
        }

        if !self.has_secret && !self.has_call && self.variables.is_empty() {
            return;
        }
        node::wrap(assertion, move |context, assertion| {
            let Some(run) = Run::in_tag(context.tag()) else {
                return node::evaluate(context, assertion);
            };
            let running = run.extension::<RunningAssertion>();
            let outer = running.get();
            running.replace(match outer {
                _ if self.has_secret(context) => Secrecy::Masked,
                Secrecy::NoAssertion => Secrecy::MaskedAfter(SecretReads::count_values(&run)),
                inherited => inherited,
            });
            let _leave = Leave(&running, outer);
            node::evaluate(context, assertion)
        });
    }
}

/// Returns whether a chain has the name of an assertion of Rhai, jsunity or chai, or of a user's own.
fn is_assertion(chain: &mut Expr) -> bool {
    let is_assertion_name = |name: &str| name == "expect" || name.contains("assert");
    let mut parts = visit::chain(node::unwrapped(chain)).into_iter();
    parts.any(|part| match node::unwrapped(part) {
        Expr::Variable(variable, ..) => is_assertion_name(&variable.1),
        Expr::Property(names, _) => is_assertion_name(&names.2),
        Expr::StringConstant(name, _) => is_assertion_name(name),
        // The comparisons in the condition of `assert` have their own keys.
        Expr::FnCall(call, _) if call.name == "assert" => false,
        Expr::FnCall(call, _) if is_indirect(call) => call.args.iter_mut().take(2).any(is_assertion),
        Expr::FnCall(call, _) | Expr::MethodCall(call, _) => {
            is_assertion_name(&call.name) || call.namespace.path.iter().any(|module| is_assertion_name(&module.name))
        }
        _ => false,
    })
}

/// Returns whether a call may be one with which translated JavaScript reaches a function or a member, as in
/// `js::invoke(f, …)` or `js::apply_method(object, "name", […])`.
fn is_indirect(call: &FnCallExpr) -> bool {
    let is_of_js = call.namespace.path.first().is_some_and(|module| module.name == "js");
    is_of_js && !call.name.starts_with("assert")
}

fn is_length(step: &Expr) -> bool {
    match step {
        Expr::Property(names, _) => names.2 == "len",
        Expr::MethodCall(call, _) => call.name == "len",
        _ => false,
    }
}

/// The masking state of the running assertion.
#[derive(Clone, Copy, Default)]
pub(crate) enum Secrecy {
    #[default]
    NoAssertion,
    /// They are masked once more than so many secrets have been yielded, in whichever function or task.
    MaskedAfter(usize),
    Masked,
}

/// The innermost assertion that [`AccessedKeys::watch`] has wrapped.
#[derive(Default)]
pub(crate) struct RunningAssertion(Mutex<Secrecy>);

impl RunningAssertion {
    pub(crate) fn get(&self) -> Secrecy {
        *lock(&self.0)
    }

    pub(crate) fn replace(&self, secrecy: Secrecy) -> Secrecy {
        std::mem::replace(&mut lock(&self.0), secrecy)
    }
}

/// Returns whether the assertion that is being called must not show its values.
pub fn is_assertion_secret(run: &Run) -> bool {
    match run.extension::<RunningAssertion>().get() {
        Secrecy::NoAssertion => false,
        Secrecy::MaskedAfter(earlier_reads) => SecretReads::count_values(run) > earlier_reads,
        Secrecy::Masked => true,
    }
}
