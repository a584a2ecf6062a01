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

use super::{Expr, Fact, FunctionNeeds, Item, Items, Link, Stmt, StmtKind, described, js};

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
            *value = short_form(std::mem::replace(call, Expr::Unit), fact, owner);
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

/// Returns the form for a reader, which is the `exact` one if the `fact` is of no use here.
fn short_form(exact: Expr, fact: &Fact, owner: &str) -> Expr {
    let (first, mut rest) = match exact {
        _ if *fact == Fact::BuiltInPredicate => return exact,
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
fn condition(test: &mut Expr) {
    if let Expr::Annotated(call, Fact::BuiltInPredicate) = test
        && let Expr::Call { args, .. } = &mut **call
        && matches!(args.items[0].value, Expr::Link { .. })
    {
        *test = args.items.swap_remove(0).value;
    }
    expr(test);
}
