//! Reads a member of a variable by reference. Evaluating `plan.shards[id]` would copy it.

use std::borrow::Cow;

use rhai::{EvalContext, Expr, Namespace};

use super::node::evaluate;
use super::visit::{self, ChainStep};
use crate::prelude::*;
use crate::tree;

/// A variable or `this`, and the properties and indexes that follow it.
pub(super) struct MemberPath {
    pub(super) root: Expr,
    keys: Vec<Expr>,
    /// The values of `keys`, if all of them are literals.
    literal_keys: Option<Vec<Dynamic>>,
}

impl MemberPath {
    /// Returns `None` if the chain has a method, or does not begin with a variable.
    pub(super) fn of(chain: &Expr) -> Option<Self> {
        Self::new(visit::root(chain), &visit::steps(chain))
    }

    /// As [`Self::of`], for some steps of a chain.
    pub(super) fn new(root: &Expr, steps: &[ChainStep<'_>]) -> Option<Self> {
        if !matches!(root, Expr::Variable(..) | Expr::ThisPtr(_)) {
            return None;
        }

        let mut keys = Vec::new();
        for step in steps {
            keys.push(match step.operand {
                Expr::MethodCall(..) => return None,
                Expr::Property(names, position) => Expr::StringConstant(names.2.clone(), *position),
                index => index.clone(),
            });
        }
        Some(Self {
            root: root.clone(),
            literal_keys: keys.iter().map(|key| key.get_literal_value(None)).collect(),
            keys,
        })
    }

    /// Evaluates the indexes.
    pub(super) fn keys(&self, context: &mut EvalContext) -> EngineResult<Cow<'_, [Dynamic]>> {
        if let Some(keys) = &self.literal_keys {
            return Ok(Cow::Borrowed(keys));
        }
        self.keys
            .iter()
            .map(|key| evaluate(context, key).map(Dynamic::flatten))
            .collect()
    }

    /// Calls `action` with the member that `keys` lead to. Returns `None` unless they lead there through maps, arrays
    /// and trees, so no getter is ever called.
    pub(super) fn read<T>(&self, context: &EvalContext, keys: &[Dynamic], action: &dyn Fn(&Dynamic) -> T) -> Option<T> {
        // The root is `this`, a local variable, a variable of an imported module, or a `global::` constant.
        let Expr::Variable(variable, ..) = &self.root else {
            return read_member(context.this_ptr()?, keys, action);
        };
        let (_, name, Namespace { path, .. }, _) = &**variable;
        let Some((alias, inner)) = path.split_first() else {
            return read_member(context.scope().get(name)?, keys, action);
        };

        let global = context.global_runtime_state();
        if let Some((_, mut module)) = global.iter_imports().find(|(known, _)| *known == alias.name) {
            for sub_module in inner {
                module = module.get_sub_module(&sub_module.name)?;
            }
            let (_, value) = module.iter_var().find(|(known, _)| *known == name)?;
            return read_member(value, keys, action);
        }

        if alias.name != "global" || !inner.is_empty() {
            return None;
        }
        read_member(global.constants.as_ref()?.read().ok()?.get(name)?, keys, action)
    }
}

/// Follows `keys` from `value`, and calls `action` with the member at their end. A reference could not be returned
/// instead, because it is only valid while the locks along the path are held.
fn read_member<T>(value: &Dynamic, keys: &[Dynamic], action: &dyn Fn(&Dynamic) -> T) -> Option<T> {
    let value = value.read_lock::<Dynamic>()?;
    let Some((key, rest)) = keys.split_first() else {
        return Some(action(&value));
    };

    if let Ok(map) = value.as_map_ref() {
        let key = key.as_immutable_string_ref().ok()?;
        return read_member(map.get(key.as_str())?, rest, action);
    }
    if let Ok(array) = value.as_array_ref() {
        let mut index = key.as_int().ok()?;
        if index < 0 {
            index += INT::try_from(array.len()).ok()?;
        }
        return read_member(array.get(usize::try_from(index).ok()?)?, rest, action);
    }
    read_member(&tree::child(&value, key)?, rest, action)
}
