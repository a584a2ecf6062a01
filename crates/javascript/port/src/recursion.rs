//! Finds the inner functions that use themselves, directly or through each other.
//!
//! As ordinary closures they would capture their own variables, and such a cycle is never freed. So the functions of a
//! cycle become members of one object, the *group*, which each of them gets as an argument from `js::recursive`.

use std::collections::{BTreeMap, BTreeSet};

use crate::scopes::{BindingId, Scopes};
use crate::syntax::Function;

/// Maps each recursive function among `closures` to the first function of its group.
pub(crate) fn groups(scopes: &Scopes<'_>, closures: impl Iterator<Item = BindingId>) -> BTreeMap<BindingId, BindingId> {
    let functions: BTreeMap<_, _> = closures
        .filter_map(|id| Some((id, possible_member(scopes, id)?)))
        .collect();
    let used: BTreeMap<_, _> = functions
        .keys()
        .map(|id| (*id, used_by(scopes, &functions, *id)))
        .collect();

    let mut groups = BTreeMap::new();
    for (id, function) in &functions {
        let binding = &scopes.bindings[*id];
        // The own name of a function expression is declared inside of it, and so is no free variable.
        let uses_own_name = binding.function == scopes.id_of(function) && !binding.references.is_empty();
        // Two functions are in one cycle if each uses the other. The sets are sorted, so all members of a cycle find
        // the same first one.
        let first = used[id].iter().find(|other| used[*other].contains(id));
        if let Some(first) = first {
            groups.insert(*id, *first);
        } else if uses_own_name {
            groups.insert(*id, *id);
        }
    }
    groups
}

/// Returns the function that the variable `id` always holds, if it could be moved into a group.
fn possible_member<'a>(scopes: &Scopes<'a>, id: BindingId) -> Option<&'a Function> {
    let function = scopes
        .function_of(id)
        .filter(|function| function.unsupported.is_none())?;
    let binding = &scopes.bindings[id];

    // The group is declared at the beginning of a block, which the head of a loop and a `switch` do not have.
    let is_in_block = scopes.functions[binding.function]
        .function
        .is_some_and(|outer| outer.span == binding.block)
        || scopes.blocks.contains(&binding.block);
    // A variadic function is a new object each time it is read from its group, so it may only be called.
    let is_variadic = function.rest.is_some() || scopes.info(function).uses_arguments;
    let keeps_identity = !is_variadic || scopes.call_exprs(function).is_some();
    if !is_in_block || !keeps_identity || scopes.is_class_like(id) {
        return None;
    }
    Some(function)
}

/// The functions of its own block that a function uses, directly or indirectly.
fn used_by(scopes: &Scopes<'_>, functions: &BTreeMap<BindingId, &Function>, start: BindingId) -> BTreeSet<BindingId> {
    let mut used = BTreeSet::new();
    let mut pending = vec![start];
    while let Some(id) = pending.pop() {
        for free in &scopes.info(functions[&id]).free {
            let is_beside = scopes.bindings[*free].block == scopes.bindings[start].block;
            if is_beside && functions.contains_key(free) && used.insert(*free) {
                pending.push(*free);
            }
        }
    }
    used
}
