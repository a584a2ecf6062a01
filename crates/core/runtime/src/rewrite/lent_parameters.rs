//! Finds the parameters that a closure only reads members of, as in `|collection| collection.name == "orders"`.
//!
//! Rhai passes a copy of each argument. Such a closure cannot tell the copy from the original, so `filter`, `map` and
//! similar functions lend it the element instead.
//!
//! The names of these parameters are stored as the closure's doc comments. A script cannot give it any, and they stay
//! with its definition.

use rhai::{Expr, ImmutableString, ScriptFuncDef};

use super::analysis::{Analysis, BREAKPOINT, variable_name};
use super::visit::{self, Code, Part};

/// Returns whether a closure may get the original of the argument at this position.
pub(crate) fn is_lent(closure: &ScriptFuncDef, position: usize) -> bool {
    let parameter = closure.params.get(position);
    parameter.is_some_and(|name| closure.comments.iter().any(|lent| lent.as_str() == name.as_str()))
}

pub(super) fn apply(code: &mut Code, analysis: &Analysis) {
    if analysis.has_dynamic_names {
        return;
    }
    for closure in code.closures() {
        let mut lent = closure.params.to_vec();
        for statement in visit::body_mut(closure).statements_mut() {
            keep_only_read(Part::Statement(statement), &mut lent);
        }
        closure.comments = lent.iter().map(|name| name.as_str().into()).collect();
    }
}

/// Removes the variables that a part uses in any other way than as the root of a chain without methods.
fn keep_only_read(part: Part<'_>, variables: &mut Vec<ImmutableString>) {
    let expression = match part {
        Part::Statement(_) => return part.children(&mut |child| keep_only_read(child, variables)),
        Part::Target(target) => {
            for step in visit::chain(target) {
                keep_only_read(Part::Expression(step), variables);
            }
            return;
        }
        Part::Expression(expression) => expression,
    };

    match expression {
        Expr::Dot(..) | Expr::Index(..) => {
            let parts = visit::chain(expression);
            let has_method = parts.iter().any(|part| matches!(part, Expr::MethodCall(..)));
            let only_reads_root = !has_method && variable_name(parts[0]).is_some();
            for part in parts.into_iter().skip(usize::from(only_reads_root)) {
                keep_only_read(Part::Expression(part), variables);
            }
        }
        Expr::Variable(variable, ..) => variables.retain(|name| *name != variable.1),
        // The code of a node, and the inputs at a breakpoint, may do anything.
        Expr::Custom(..) => variables.clear(),
        Expr::FnCall(call, _) if call.name == BREAKPOINT => variables.clear(),
        _ => Part::Expression(expression).children(&mut |child| keep_only_read(child, variables)),
    }
}
