//! Makes closures and the results of `Fn` refer to the functions of their own file, wherever they are called.
//!
//! Rhai names a closure after its text and position, which two files may have in common. It also binds an environment
//! to it that doubles with each nested call (docs/explanation/dependencies.md), and that the linker does not need.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};

use rhai::{EvalAltResult, Expr, ScriptFuncDef, ScriptFuncPayload, StmtBlock};

use super::node;
use crate::link;
use crate::prelude::*;
use crate::rewrite::CLOSURE_PREFIX;

/// The pointers to the closures of a file, by the names that Rhai gave them.
pub(super) struct Closures(HashMap<ImmutableString, FnPtr>);

impl Closures {
    /// Gives the closures among `functions` names that depend on `file`.
    pub(super) fn rename(functions: &mut [ScriptFuncDef], file: impl Hash) -> Self {
        let mut pointers = HashMap::new();
        for closure in functions.iter_mut() {
            if !closure.name.starts_with(CLOSURE_PREFIX) {
                continue;
            }

            let mut hasher = DefaultHasher::new();
            (&file, &closure.name).hash(&mut hasher);
            let name = format!("{CLOSURE_PREFIX}{:016x}", hasher.finish());
            let former_name = std::mem::replace(&mut closure.name, name.into());

            let signature = link::with_body(closure, ScriptFuncPayload::Statements(StmtBlock::NONE));
            pointers.insert(former_name, FnPtr::from(signature));
        }
        Self(pointers)
    }

    /// Returns the replacement of a constant that points to a closure.
    pub(super) fn node(&self, constant: &Expr) -> Option<Expr> {
        let Expr::DynamicConstant(value, position) = constant else {
            return None;
        };
        let pointer = self.0.get(value.read_lock::<FnPtr>()?.fn_name())?;
        Some(node::constant(*position, pointer.clone().into()))
    }
}

/// Returns the replacement of `Fn(name)`. Rhai's own pointer is just the name, which could match a function anywhere.
pub(super) fn named(name: Expr, position: rhai::Position) -> Expr {
    node::new(position, move |context| {
        let text = node::evaluate(context, &name)?.flatten().into_immutable_string();
        let pointer = text
            .map_err(|found| EvalAltResult::ErrorMismatchDataType("string".into(), found.into(), position).into())
            .and_then(|text| link::named_pointer(context.namespaces(), &text));

        pointer.map(Dynamic::from).map_err(|mut error| {
            error.set_position(name.start_position());
            error
        })
    })
}
