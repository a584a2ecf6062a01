//! Replaces functions with their source text wherever the script needs the text rather than the function.
//!
//! This is only for scripts that run without their JavaScript. All other functions get their source from `origins`.
//!
//! The `action` of a transaction and the `command` of a task are sent to the server as JavaScript, so they must not be
//! translated. Tests also build such code with `String(f)`, `f.toString()` and `${f}`.

use std::collections::{HashMap, HashSet};

use crate::paths::Path;
use crate::scopes::{Scopes, Source};
use crate::syntax::{Expr, ExprKind, Key, MemberKind, Part, Program, Property, Span};
use crate::walk::{self, Visitor};

/// Replaces such functions in `program`, whose source is `text`.
pub(crate) fn keep(program: &mut Program, text: &str) {
    let scopes = Scopes::of(program);
    let mut replacer = Replacer {
        text,
        named: named_functions(&scopes),
        tasks: registered_tasks(&scopes),
        literals: Vec::new(),
    };
    walk::all(&mut program.body, &mut replacer);

    // the comments of a replaced function are part of its text
    program.comments.retain(|comment| {
        !replacer
            .literals
            .iter()
            .any(|literal| literal.contains(comment.span.start))
    });
}

/// For each name that always refers to the same function, maps the name's offset to the function's span.
fn named_functions(scopes: &Scopes<'_>) -> HashMap<usize, Span> {
    let mut named = HashMap::new();
    for (id, binding) in scopes.bindings.iter().enumerate() {
        if let Some(function) = scopes.function_of(id) {
            named.extend(binding.references.iter().map(|reference| (reference.at, function.span)));
        }
    }
    named
}

/// The expressions that are passed to `tasks.register`, directly or through a variable.
fn registered_tasks(scopes: &Scopes<'_>) -> HashSet<Span> {
    let mut tasks = HashSet::new();
    for call in scopes.all_calls() {
        let ExprKind::Call { callee, args, .. } = &call.kind else {
            continue;
        };
        let path = scopes.path(callee);
        let is_register = path.as_ref().and_then(Path::library_member) == Some(("tasks", "register"));
        let Some(task) = args.first().filter(|_| is_register) else {
            continue;
        };

        tasks.insert(task.span);
        let Some(variable) = scopes.binding_of(task) else {
            continue;
        };
        for source in &scopes.bindings[variable].sources {
            if let Source::Value(value) = source {
                tasks.insert(value.span);
            }
        }
    }

    tasks
}

struct Replacer<'a> {
    text: &'a str,
    named: HashMap<usize, Span>,
    tasks: HashSet<Span>,
    /// The expressions that have been replaced.
    literals: Vec<Span>,
}

impl<'a> Replacer<'a> {
    /// The source of an expression that is a function, or the name of one.
    fn source_of(&self, expr: &Expr) -> Option<&'a str> {
        let span = match &expr.kind {
            ExprKind::Function(function) => function.span,
            ExprKind::Name(_) => *self.named.get(&expr.span.start)?,
            _ => return None,
        };
        self.text.get(span.start..span.end)
    }

    fn set_text(&mut self, expr: &mut Expr, text: String) {
        self.literals.push(expr.span);
        expr.kind = ExprKind::Template(vec![Part::Str(text)]);
    }

    fn replace(&mut self, expr: &mut Expr) {
        if let Some(source) = self.source_of(expr) {
            self.set_text(expr, source.to_owned());
        }
    }

    /// Appends a call to the `command` of a task, as arangosh does: the server expects statements, not a function.
    fn replace_command(&mut self, task: &mut Expr) {
        if let Some(command) = field(task, "command")
            && let Some(source) = self.source_of(command)
        {
            self.set_text(command, format!("({source})(params)"));
        }
    }

    fn replace_action(&mut self, transaction: &mut Expr) {
        if let Some(action) = field(transaction, "action") {
            self.replace(action);
        }
    }
}

impl Visitor for Replacer<'_> {
    fn expr(&mut self, expr: &mut Expr) {
        if let Some(source) = converted_to_string(expr).and_then(|value| self.source_of(value)) {
            return self.set_text(expr, source.to_owned());
        }

        // a transaction is often passed to a helper, so it is also recognized by its members
        if field(expr, "collections").is_some() {
            self.replace_action(expr);
        }
        if self.tasks.contains(&expr.span) {
            self.replace_command(expr);
        }

        match &mut expr.kind {
            ExprKind::Call { callee, args, .. } => {
                if let (Some((_, "_executeTransaction")), [transaction]) = (callee.member(), args.as_mut_slice()) {
                    self.replace_action(transaction);
                }
            }
            ExprKind::Template(parts) => {
                for part in parts {
                    if let Part::Value(value) = part {
                        self.replace(value);
                    }
                }
            }
            _ => {}
        }
    }
}

/// The `value` of `String(value)` or `value.toString()`.
fn converted_to_string(expr: &Expr) -> Option<&Expr> {
    let ExprKind::Call { callee, args, .. } = &expr.kind else {
        return None;
    };
    match (callee.member(), args.as_slice()) {
        (Some((value, "toString")), []) => Some(value),
        (None, [value]) if callee.name() == Some("String") => Some(value),
        _ => None,
    }
}

/// The value of `name: value` in an object literal.
fn field<'e>(object: &'e mut Expr, name: &str) -> Option<&'e mut Expr> {
    let ExprKind::Object(properties) = &mut object.kind else {
        return None;
    };
    properties.iter_mut().find_map(|property| match property {
        Property::Value {
            key: Key::Name(key),
            kind: MemberKind::Field,
            value,
            ..
        } if key == name => Some(value),
        _ => None,
    })
}
