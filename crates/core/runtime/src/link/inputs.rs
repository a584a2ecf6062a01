//! Lets the functions of a session keep the source in which they are written.
//!
//! Each input is linked with the functions of all earlier ones as one file, and Rhai gives them the source of that
//! file. But the source decides where a relative path begins, and which text a position refers to.

use rhai::{Expr, ImmutableString, ScriptFuncPayload, Stmt, StmtBlock};

use crate::rewrite::node;
use crate::rewrite::visit::{self, Code};

/// Makes each function and closure set the source to `name` while it runs.
pub(super) fn keep_source(code: &mut Code, name: &str) {
    let name = ImmutableString::from(name);
    for function in &mut code.functions {
        let block = std::mem::take(visit::body_mut(function));
        let span = block.span();
        let mut body = Expr::Stmt(Box::new(block));

        let name = name.clone();
        node::wrap(&mut body, move |context, body| {
            let caller = context.source_mut().replace(name.clone());
            let result = node::evaluate(context, body);
            *context.source_mut() = caller;
            result
        });
        function.body = ScriptFuncPayload::Statements(StmtBlock::new_with_span([Stmt::Expr(Box::new(body))], span));
    }
}
