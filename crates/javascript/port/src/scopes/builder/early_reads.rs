//! Finds the `var`s that an inner function may read before their declaration has given them a value.
//!
//! That is so if any code before the declaration gets hold of the function. Within the declaration, as in
//! `var self = { f() { self } }`, it also takes a call.

use foldhash::{HashMap, HashSet};

use crate::scopes::{Binding, BindingId, BindingKind, FunctionId, Scopes, ValueSource};
use crate::syntax::{Expr, Span};

/// Returns those variables. `declarators` has the first declaration with a value of each variable, and `calls` each
/// call with the function in which it is written.
pub(super) fn find(
    scopes: &Scopes<'_>,
    declarators: &HashMap<BindingId, Span>,
    calls: &[(FunctionId, &Expr)],
) -> HashSet<BindingId> {
    let mut call_ends: Vec<_> = calls
        .iter()
        .map(|(function, call)| (*function, call.span.end))
        .collect();
    call_ends.sort_unstable();

    let first_uses = first_uses(scopes);
    let is_read_early = |id: BindingId, binding: &Binding<'_>| {
        let reads = binding.references.iter().filter(|reference| reference.expr.is_some());
        let readers = reads.filter_map(|read| scopes.functions_between(read.function, binding.function).last());
        let Some(first_use) = readers.filter_map(|reader| first_uses[reader]).min() else {
            return false;
        };
        let declarator = declarators.get(&id).copied().unwrap_or(Span::at(binding.at));
        let next_call = call_ends.get(call_ends.partition_point(|end| *end <= (binding.function, first_use)));
        first_use < declarator.start || next_call.is_some_and(|end| *end <= (binding.function, declarator.end))
    };

    let bindings = scopes.bindings.iter().enumerate();
    let variables = bindings.filter(|(_, binding)| binding.kind == BindingKind::Var && !is_import(scopes, binding));
    let early = variables.filter(|(id, binding)| is_read_early(*id, binding));
    early.map(|(id, _)| id).collect()
}

/// Returns whether a variable only names a module or its member. It has to stay an alias, wherever it is declared.
fn is_import(scopes: &Scopes<'_>, binding: &Binding<'_>) -> bool {
    let [ValueSource::Value(value) | ValueSource::Part(value)] = binding.sources[..] else {
        return false;
    };
    let root = std::iter::successors(Some(value), |expr| Some(expr.member()?.0)).last();
    root.and_then(|root| scopes.global_name(root.call()?.0)) == Some("require")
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
