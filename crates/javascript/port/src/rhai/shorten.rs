//! The last pass of `port`, which writes short forms for a reader.
//!
//! A short form means the same as the exact one, apart from a rare case. That case aborts the script with an error that
//! shows the exact form (`agencysh_js::exact_form`), so a ported file never differs silently.
//!
//! | Exact form | Short form | Rare case |
//! |---|---|---|
//! | `js::function(\|function__, x\| …, #{ … })` | `\|x\| …` | `new`, or a method is called without its object |
//! | `if js::truthy(text.startsWith("a"))` | `if text.startsWith("a")` | a method of that name returns no boolean |
//! | `for x in js::iterate(list)` | `for x in list` | a generator or an iterator from another file |
//! | `js::invoke(f, x)` | `f.call(x)` | the member of a module from which `f` was read has been replaced |
//! | `` `${js::text(a)}/${js::text(b)}` `` | ``js::text(`${a}/${b}`)``, or the same in `js::error` | none |
//! | `js::property(x, "a-b")` | `x["a-b"]` | a string or a number lacks the member |
//!
//! The emitter builds the same tree for every audience. It attaches a [`Fact`] where the source does not allow for the
//! rare case. `x.name` needs no rule, because it is exact in JavaScript that is run; in a ported file, it has the rare
//! case of `x["a-b"]`. A ported file has no table of origins, so this pass also writes out those that are needed.

use super::origin::described;
use super::{Expr, Fact, FunctionNeeds, Item, Items, Link, Stmt, StmtKind, js};

pub(crate) fn shorten(block: &mut [Stmt]) {
    for stmt in block {
        match &mut stmt.kind {
            StmtKind::Declare { name, value, .. }
            | StmtKind::Assign {
                target: Expr::Name(name),
                value,
                ..
            } => {
                shorten_initializer(value, name);
            }
            StmtKind::Assign { target, value, .. } => {
                shorten_expr(target);
                shorten_expr(value);
            }
            StmtKind::Effect { expr: value, .. }
            | StmtKind::Value(value)
            | StmtKind::Return(Some(value))
            | StmtKind::Throw(value) => shorten_expr(value),
            StmtKind::Function { body, .. } | StmtKind::Block(body) | StmtKind::Loop { test: None, body } => {
                shorten(body);
            }
            StmtKind::If { test, then, otherwise } => {
                shorten_condition(test);
                shorten(then);
                shorten(otherwise);
            }
            StmtKind::Loop { test: Some(test), body } | StmtKind::DoWhile { body, test } => {
                shorten_condition(test);
                shorten(body);
            }
            StmtKind::For { list, body, .. } => {
                shorten_expr(list);
                shorten(body);
            }
            StmtKind::Switch { value, cases } => {
                shorten_expr(value);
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

/// Shortens an expression that is not the value of a variable or key.
fn shorten_expr(value: &mut Expr) {
    let no_owner = "";
    shorten_initializer(value, no_owner);
}

/// Shortens the value of a variable or key. The runtime names a plain closure after that `owner`.
fn shorten_initializer(value: &mut Expr, owner: &str) {
    match value {
        Expr::Annotated(call, fact) => {
            *value = short_form(std::mem::replace(call, Expr::Unit), fact, owner);
            shorten_expr(value);
        }
        Expr::Call { function, args } if function == "js::variadic" || function == "js::constructor" => {
            args.items
                .iter_mut()
                .for_each(|item| shorten_initializer(&mut item.value, owner));
        }
        Expr::Call { function, args } if function == "js::error" => match args.items.first_mut() {
            Some(Item {
                value: Expr::Template(parts),
                ..
            }) => {
                parts.iter_mut().for_each(shorten_expr);
                remove_conversions(parts);
            }
            _ => shorten_items(args),
        },
        Expr::Call { args: parts, .. } | Expr::Array(parts) | Expr::Map(parts) => shorten_items(parts),
        Expr::Template(parts) => {
            parts.iter_mut().for_each(shorten_expr);
            if parts.iter_mut().filter_map(text_argument).count() > 1 {
                remove_conversions(parts);
                *value = js("text", [std::mem::replace(value, Expr::Unit)]);
            }
        }
        Expr::Link { object, link, .. } => {
            shorten_expr(object);
            match link {
                Link::Member(_) => {}
                Link::Index(key) => shorten_expr(key),
                Link::Method { args, .. } => shorten_items(args),
            }
        }
        Expr::Unary("!", inner) => shorten_condition(inner),
        Expr::Unary(_, inner) | Expr::Closure { body: inner, .. } => shorten_expr(inner),
        Expr::Binary {
            operator, left, right, ..
        } => {
            let operand = if matches!(*operator, "&&" | "||") {
                shorten_condition
            } else {
                shorten_expr
            };
            operand(left);
            operand(right);
        }
        Expr::If { test, then, otherwise } => {
            shorten_condition(test);
            shorten_expr(then);
            shorten_expr(otherwise);
        }
        Expr::Block { body, .. } => shorten(body),
        _ => {}
    }
}

fn shorten_items(parts: &mut Items) {
    for item in &mut parts.items {
        shorten_initializer(&mut item.value, item.key.as_deref().unwrap_or_default());
    }
}

/// Replaces each `js::text(x)` among the parts of a template with `x`, for a call that converts the values itself.
fn remove_conversions(parts: &mut [Expr]) {
    for part in parts {
        if let Some(inner) = text_argument(part) {
            *part = std::mem::replace(inner, Expr::Unit);
        }
    }
}

/// Returns `x` for `js::text(x)`.
fn text_argument(part: &mut Expr) -> Option<&mut Expr> {
    match part {
        Expr::Call { function, args }
            if function == "js::text" && !matches!(args.items[0].value, Expr::Template(_)) =>
        {
            Some(&mut args.items[0].value)
        }
        _ => None,
    }
}

/// Returns the form for a reader, which is the `exact` one if the `fact` is of no use here.
fn short_form(exact: Expr, fact: &Fact, owner: &str) -> Expr {
    // This fact helps only in a condition, where `shorten_condition` has applied it already.
    if *fact == Fact::BuiltInPredicate {
        return exact;
    }

    // Each short form is built around the first argument of the `js` call. Only a pointer comes without such a call.
    let (first, mut rest) = match exact {
        Expr::Call { function, mut args } if function.starts_with("js::") => (args.items.remove(0).value, args),
        pointer => (pointer, Items::default()),
    };

    match fact {
        Fact::Function(needs) => short_function(first, needs, owner),
        Fact::Pointer(name, needs) if **name == needs.origin.name && needs.are_met_by_plain_rhai() => first,
        Fact::Pointer(_, needs) => described(first, &needs.origin, needs.source),
        Fact::ExpectsObject => first.index(rest.items.remove(0).value),
        Fact::FitsParameters => first.method("call", rest),
        Fact::BuiltInPredicate | Fact::NoIterator => first,
    }
}

/// Returns the closure or class from a call of `js::function`, with its origin only if that is needed.
fn short_function(mut function: Expr, needs: &FunctionNeeds, owner: &str) -> Expr {
    let is_plain = if let Expr::Closure { params, .. } = &mut function {
        // Drop `function__`, the extra first parameter of the exact form. `described` adds it again if it is needed.
        params.remove(0);

        // The key in a class may begin with a word such as `static`. Nothing sees the name of a constructor.
        let name = needs.origin.name.as_str();
        let has_name_of_owner = Some(name) == owner.rsplit(' ').next() || name.starts_with("new ");
        has_name_of_owner && needs.are_met_by_plain_rhai()
    } else {
        // `js::class` knows everything but the source.
        !needs.source
    };

    if is_plain {
        function
    } else {
        described(function, &needs.origin, needs.source)
    }
}

/// Shortens an expression in a place where Rhai accepts only a boolean.
fn shorten_condition(test: &mut Expr) {
    if let Expr::Annotated(call, Fact::BuiltInPredicate) = test
        && let Expr::Call { args, .. } = &mut **call
        && matches!(args.items[0].value, Expr::Link { .. })
    {
        *test = args.items.swap_remove(0).value;
    }
    shorten_expr(test);
}
