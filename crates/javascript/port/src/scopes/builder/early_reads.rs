//! Finds the `var`s that an inner function may read before their declaration has given them a value.
//!
//! That takes two things in the function that declares the variable: some code gets hold of the inner function, and a
//! call ends after that but before the declaration. Any call counts, since it may have been passed the function.

use foldhash::HashSet;

use crate::scopes::{Binding, BindingId, BindingKind, FunctionId, Scopes, ValueSource};
use crate::syntax::Expr;

/// Returns those variables. `calls` has each call with the function in which it is written.
pub(super) fn find(scopes: &Scopes<'_>, calls: &[(FunctionId, &Expr)]) -> HashSet<BindingId> {
    // A module that is being loaded has not been passed anything.
    let is_require = |call: &Expr| call.call().and_then(|(callee, _)| scopes.global_name(callee)) == Some("require");
    let calls = calls.iter().filter(|(_, call)| !is_require(call));
    let mut call_ends: Vec<(FunctionId, usize)> = calls.map(|(function, call)| (*function, call.span.end)).collect();
    call_ends.sort_unstable();

    let first_uses = first_uses(scopes);
    let is_read_early = |binding: &Binding<'_>| {
        let reads = binding.references.iter().filter(|reference| reference.expr.is_some());
        let readers = reads.filter_map(|read| scopes.functions_between(read.function, binding.function).last());
        let Some(first_use) = readers.filter_map(|reader| first_uses[reader]).min() else {
            return false;
        };
        let has_value_at = match binding.sources.first() {
            Some(ValueSource::Value(value) | ValueSource::Part(value)) => value.span.end.max(binding.at),
            _ => binding.at,
        };
        let next_call = call_ends.partition_point(|end| *end <= (binding.function, first_use));
        call_ends
            .get(next_call)
            .is_some_and(|end| *end <= (binding.function, has_value_at))
    };

    let bindings = scopes.bindings.iter().enumerate();
    let early = bindings.filter(|(_, binding)| binding.kind == BindingKind::Var && is_read_early(binding));
    early.map(|(id, _)| id).collect()
}

/// For each function, the first offset at which the function around it may get hold of it; `None` if it never does.
///
/// One without a name is available where it is written. Any other is where its name is used, or as soon as a function
/// that uses its name.
fn first_uses(scopes: &Scopes<'_>) -> Vec<Option<usize>> {
    let mut direct_uses = Vec::new();
    let mut named_by = vec![Vec::new(); scopes.functions.len()];
    for (id, info) in scopes.functions.iter().enumerate() {
        let Some(function) = info.function else { continue };
        let Some(name) = scopes.name_of(function) else {
            direct_uses.push((function.span.start, id));
            continue;
        };
        for reference in &scopes.bindings[name].references {
            match scopes.functions_between(reference.function, info.parent).last() {
                Some(user) => named_by[user].push(id),
                None => direct_uses.push((reference.at, id)),
            }
        }
    }

    direct_uses.sort_unstable();
    let mut first_uses = vec![None; scopes.functions.len()];
    for (offset, id) in direct_uses {
        let mut reached = vec![id];
        while let Some(id) = reached.pop() {
            if first_uses[id].is_none() {
                first_uses[id] = Some(offset);
                reached.extend(&named_by[id]);
            }
        }
    }
    first_uses
}
