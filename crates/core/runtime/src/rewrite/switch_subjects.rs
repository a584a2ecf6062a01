//! Keeps a `switch` from silently missing a case that equals a value of our own types, which Rhai cannot hash.
//!
//! A tree is matched as the map or array that it stands for. A handle equals several names, of which a `switch` can
//! only be given one, so it is an error.

use std::sync::LazyLock;

use rhai::{Engine, Stmt, SwitchCasesCollection};

use super::node::{self, evaluate};
use super::visit::Part;
use crate::handle::HandleType;
use crate::kinds;
use crate::prelude::*;
use crate::tree::expand_trees;

/// The hash by which Rhai finds the case `()`. Only its parser can compute it.
static UNIT_CASE: LazyLock<Option<u64>> = LazyLock::new(|| {
    let ast = Engine::new_raw().compile("switch subject { () => 1 }").ok()?;
    let [Stmt::Switch(parts, _)] = ast.statements() else {
        return None;
    };
    parts.1.cases.keys().next().copied()
});

pub(super) fn apply(part: Part<'_>) {
    let Part::Statement(Stmt::Switch(parts, _)) = part else {
        return;
    };
    let (subject, cases) = &mut **parts;
    if subject.is_constant() || only_tests_for_unit(cases) {
        return;
    }

    node::wrap(subject, |context, subject| {
        let value = evaluate(context, subject)?.flatten();
        if let Some(handle) = HandleType::of(&value)
            && let Some(key) = handle.key_property
        {
            let receiver = handle.name.to_lowercase();
            let message = format!("{} matches no case of a switch\n  write {receiver}.{key}", handle.noun);
            let error = NativeError::without_number(kinds::ARGUMENT_TYPE, ErrorName::TypeError, message);
            return Err(error.into_engine_error(subject.start_position()));
        }
        Ok(expand_trees(value))
    });
}

fn only_tests_for_unit(cases: &SwitchCasesCollection) -> bool {
    cases.ranges.is_empty() && cases.cases.keys().all(|hash| Some(*hash) == *UNIT_CASE)
}
