//! Describes a function in a script that runs without the translator's table of origins.

use std::sync::Arc;

use agencysh_js::is_constructor_name;
use agencysh_js::loader::translation::{FunctionOrigin, ORIGIN_PARAMETER};

use super::{Expr, Item, Items, js};

/// The features of a function or class that its file uses.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct FunctionNeeds {
    pub(crate) origin: Arc<FunctionOrigin>,
    /// It seems to be printed or sent to a server.
    pub(crate) source: bool,
    /// Its parameters in Rhai do not show its length.
    pub(crate) length: bool,
    /// It uses `this`, and may be called without an object.
    pub(crate) this: bool,
    /// The runtime may be asked whether it is a constructor.
    pub(crate) constructor: bool,
}

impl FunctionNeeds {
    /// Returns whether the runtime can read all that is needed from a plain closure or `fn` of the right name.
    pub(super) fn are_met_by_plain_rhai(&self) -> bool {
        if self.source || self.length || self.this {
            return false;
        }
        if is_constructor_name(&self.origin.name) {
            self.origin.is_constructor
        } else {
            !self.constructor
        }
    }
}

/// Returns `js::function(function, #{ … })`. Members with their default values are left out.
pub(super) fn described(mut function: Expr, origin: &FunctionOrigin, with_source: bool) -> Expr {
    if let Expr::Closure { params, .. } = &mut function {
        params.insert(0, ORIGIN_PARAMETER.to_owned());
    }

    let mut members = Items::default();
    let mut add = |key: &str, value: Expr| {
        members.items.push(Item {
            key: Some(key.to_owned()),
            ..value.into()
        });
    };
    if !origin.name.is_empty() {
        add("name", Expr::string(&origin.name));
    }
    if origin.length > 0 {
        add("length", Expr::position(origin.length));
    }
    if origin.is_constructor {
        add("constructor", Expr::Bool(true));
    }
    if origin.has_global_this {
        add("global_this", Expr::Bool(true));
    }
    if with_source {
        add("source", Expr::string(origin.text()));
    }
    js("function", [function, Expr::Map(members)])
}
