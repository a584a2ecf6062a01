//! The last pass of `port`, which writes short forms for a reader.
//!
//! A short form means the same as the exact one, apart from a rare case. That case ends the run with an error that
//! shows the exact form (`agencysh_js::exact_form`), so a ported file never differs silently.
//!
//! | Exact form | Short form | Rare case |
//! |---|---|---|
//! | `js::function(\|function__, x\| …, #{ … })` | `\|x\| …` | `new`, or a method is called without its object |
//! | `if js::truthy(text.startsWith("a"))` | `if text.startsWith("a")` | a method of that name returns no boolean |
//! | `for x in js::iterate(list)` | `for x in list` | a generator or an iterator from another file |
//! | `js::invoke(f, x)` | `f.call(x)` | the member of a module from which `f` was read has been replaced |
//! | `` `${js::text(a)}/${js::text(b)}` `` | ``js::text(`${a}/${b}`)``, or the same in `js::error` | none |
//!
//! `x.name` has no rule here, because it is exact in JavaScript that is run. In a ported file, its rare case is a
//! member that a string or a number lacks. The emitter chooses it, and `x["a-b"]`, while it builds a chain.

use super::{Expr, Fact, Item, Items, Link, Stmt, StmtKind, js};

/// JavaScript's methods that return a boolean.
const PREDICATES: [&str; 8] = [
    "endsWith",
    "every",
    "has",
    "hasOwnProperty",
    "includes",
    "some",
    "startsWith",
    "test",
];

pub(crate) fn shorten(block: &mut [Stmt]) {
    for stmt in block {
        match &mut stmt.kind {
            StmtKind::Declare { name, value, .. }
            | StmtKind::Assign {
                target: Expr::Name(name),
                value,
                ..
            } => {
                initializer(value, name);
            }
            StmtKind::Assign { target, value, .. } => {
                expr(target);
                expr(value);
            }
            StmtKind::Effect { expr: value, .. }
            | StmtKind::Value(value)
            | StmtKind::Return(Some(value))
            | StmtKind::Throw(value) => expr(value),
            StmtKind::Function { body, .. } | StmtKind::Block(body) | StmtKind::Loop { test: None, body } => {
                shorten(body);
            }
            StmtKind::If { test, then, otherwise } => {
                condition(test);
                shorten(then);
                shorten(otherwise);
            }
            StmtKind::Loop { test: Some(test), body } | StmtKind::DoWhile { body, test } => {
                condition(test);
                shorten(body);
            }
            StmtKind::For { list, body, .. } => {
                expr(list);
                shorten(body);
            }
            StmtKind::Switch { value, cases } => {
                expr(value);
                cases.iter_mut().for_each(|(_, body)| shorten(body));
            }
            StmtKind::Try { body, handler, .. } => {
                shorten(body);
                shorten(handler);
            }
            _ => {}
        }
    }
}

fn expr(value: &mut Expr) {
    initializer(value, "");
}

/// Shortens the value of a variable or key. The runtime names a plain closure after that `owner`.
fn initializer(value: &mut Expr, owner: &str) {
    match value {
        Expr::Annotated(call, fact) => {
            *value = short_call(std::mem::replace(call, Expr::Unit), fact, owner);
            expr(value);
        }
        Expr::Call { function, args } if function == "js::variadic" || function == "js::constructor" => {
            args.items
                .iter_mut()
                .for_each(|item| initializer(&mut item.value, owner));
        }
        Expr::Call { function, args } if function == "js::error" => match args.items.first_mut() {
            Some(Item {
                value: Expr::Template(parts),
                ..
            }) => {
                parts.iter_mut().for_each(expr);
                remove_conversions(parts);
            }
            _ => items(args),
        },
        Expr::Call { args: parts, .. } | Expr::Array(parts) | Expr::Map(parts) => items(parts),
        Expr::Template(parts) => {
            parts.iter_mut().for_each(expr);
            if parts.iter_mut().filter_map(converted).count() > 1 {
                remove_conversions(parts);
                *value = js("text", [std::mem::replace(value, Expr::Unit)]);
            }
        }
        Expr::Link { object, link, .. } => {
            expr(object);
            match link {
                Link::Member(_) => {}
                Link::Index(key) => expr(key),
                Link::Method { args, .. } => items(args),
            }
        }
        Expr::Unary("!", inner) => condition(inner),
        Expr::Unary(_, inner) | Expr::Closure { body: inner, .. } => expr(inner),
        Expr::Binary {
            operator, left, right, ..
        } => {
            let operand = if matches!(*operator, "&&" | "||") {
                condition
            } else {
                expr
            };
            operand(left);
            operand(right);
        }
        Expr::If { test, then, otherwise } => {
            condition(test);
            expr(then);
            expr(otherwise);
        }
        Expr::Block { body, .. } => shorten(body),
        _ => {}
    }
}

fn items(parts: &mut Items) {
    for item in &mut parts.items {
        initializer(&mut item.value, item.key.as_deref().unwrap_or_default());
    }
}

/// For the template in a call that converts its values itself.
fn remove_conversions(parts: &mut [Expr]) {
    for part in parts {
        if let Some(inner) = converted(part) {
            *part = std::mem::replace(inner, Expr::Unit);
        }
    }
}

/// Returns `x` for `js::text(x)`.
fn converted(part: &mut Expr) -> Option<&mut Expr> {
    match part {
        Expr::Call { function, args }
            if function == "js::text" && !matches!(args.items[0].value, Expr::Template(_)) =>
        {
            Some(&mut args.items[0].value)
        }
        _ => None,
    }
}

/// Returns the short form of a call of `js`, or the call itself if the `fact` is of no use here.
fn short_call(call: Expr, fact: &Fact, owner: &str) -> Expr {
    // The key in a class may begin with a word such as `static`. Nothing sees the name of a constructor.
    let is_name_of_owner = |name: &str| Some(name) == owner.rsplit(' ').next() || name.starts_with("new ");
    if matches!(fact, Fact::OnlyName(name) if !is_name_of_owner(name)) {
        return call;
    }

    let Expr::Call { mut args, .. } = call else { return call };
    match (fact, args.items.remove(0).value) {
        (Fact::OnlyName(_), Expr::Closure { mut params, body }) => {
            params.remove(0);
            Expr::Closure { params, body }
        }
        (Fact::FitsParameters, function) => function.method("call", args),
        (_, first) => first,
    }
}

/// Shortens an expression in a place where Rhai accepts only a boolean.
fn condition(test: &mut Expr) {
    if let Expr::Call { function, args } = test
        && function == "js::truthy"
        && let Expr::Link {
            link: Link::Method { name, .. },
            ..
        } = &args.items[0].value
        && PREDICATES.contains(&name.as_str())
    {
        *test = args.items.swap_remove(0).value;
    }
    expr(test);
}
