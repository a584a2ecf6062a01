//! Gives a function the name of the variable or key that it initializes, as JavaScript does.

use rhai::Expr;

use super::written_key;

/// Returns the name that a variable or key gives to a function, and the closure within its value.
pub(super) fn unwrap<'a>(name: &'a str, mut value: &'a Expr) -> (&'a str, &'a Expr) {
    // `js::variadic(1, |first, rest| …)` and the like stand for their closure.
    while let Expr::FnCall(call, _) = value
        && call.is_qualified()
        && let ("variadic" | "constructor", [_, inner]) | ("function", [inner, _]) = (&*call.name, &call.args[..])
    {
        value = inner;
    }

    // The key in a class may begin with a word such as `static`.
    let name = written_key(name).rsplit(' ').next().unwrap_or_default();
    (name, value)
}
