//! Lets ``js::text(`${a} and ${b}`)`` and `js::error` convert each value of their template as JavaScript does.
//!
//! Rhai would write `()` as nothing, and 2.0 with its fraction. The alternative is a `js::text` around each value.

use std::sync::LazyLock;

use agencysh_runtime::rewrite::visit::Part;
use rhai::{Engine, Expr, FnCallExpr, Stmt};

/// A call of `js::text`. Only Rhai's parser can compute the hashes by which the function is found.
static CONVERSION: LazyLock<Box<FnCallExpr>> = LazyLock::new(|| {
    let ast = Engine::new_raw().compile("js::text(())").expect("this is a valid call");
    match ast.statements() {
        [Stmt::FnCall(call, _)] => call.clone(),
        [Stmt::Expr(call)] if let Expr::FnCall(call, _) = &**call => call.clone(),
        _ => unreachable!("the text is one call"),
    }
});

/// If `part` is such a call, wraps each interpolated value of its template in a call of `js::text`.
pub(super) fn apply(part: Part<'_>) {
    if let Part::Expression(Expr::FnCall(call, position)) = part
        && matches!(call.name.as_str(), "text" | "error")
        && matches!(&call.namespace.path[..], [root] if root.name == "js")
        && let Some(Expr::InterpolatedString(parts, _)) = call.args.first_mut()
    {
        for value in parts
            .iter_mut()
            .filter(|part| !matches!(part, Expr::StringConstant(..)))
        {
            let mut conversion = CONVERSION.clone();
            conversion.args[0] = value.take();
            *value = Expr::FnCall(conversion, *position);
        }
    }
}
