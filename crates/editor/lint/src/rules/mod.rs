//! The rules of `check`, a file for each. `docs/reference/check.md` shows them to users.
//!
//! A new rule is a function `check` in a new file, and a line in `WARNINGS`. `data_race` is a short example.

pub(crate) mod breakpoint;
mod closure_call;
mod comparison;
mod data_race;
mod dropped_value;
mod escape;
mod for_each_index;
mod handle_as_string;
mod hidden_variable;
mod impossible_state;
mod integer_division;
mod loop_closure;
pub(crate) mod lost_change;
mod lost_in_cell;
mod lost_in_module;
mod other_cluster;
mod reduce_start;
mod response_status;
mod string_subtraction;
mod switch_type;
mod task_capture;
mod temporary_copy;
mod test_function;
mod try_value;
mod type_name;
mod unit_result;
pub(crate) mod unknown_function;
mod unknown_option;
pub(crate) mod unknown_property;
mod unknown_variable;

use crate::Linter;
use crate::diagnostic::Diagnostic;
use crate::names::KnownNames;
use crate::semantic::{AnalyzedScript, Node};

/// Rules for code that runs, but is unlikely to do what its author meant.
const WARNINGS: &[fn(Node<'_>) -> Option<Diagnostic>] = &[
    breakpoint::check,
    comparison::check,
    data_race::check,
    dropped_value::comparison,
    dropped_value::conditional_write,
    dropped_value::error,
    dropped_value::retried_condition,
    dropped_value::watch,
    for_each_index::check,
    handle_as_string::check,
    hidden_variable::check,
    impossible_state::check,
    integer_division::check,
    loop_closure::check,
    lost_change::check,
    lost_in_cell::changed_copy,
    lost_in_cell::idle_modify,
    other_cluster::check,
    reduce_start::check,
    response_status::check,
    string_subtraction::check,
    switch_type::check,
    task_capture::check,
    temporary_copy::check,
    try_value::check,
    type_name::check,
    unit_result::check,
];

/// Returns the warnings of a script.
pub(crate) fn warnings(script: &AnalyzedScript<'_>, linter: &Linter<'_>) -> Vec<Diagnostic> {
    let mut diagnostics = escape::check(script);
    diagnostics.extend(test_function::check(script.catalogue, script.source));
    diagnostics.extend(lost_in_module::check(script, linter));
    for node in script.nodes() {
        diagnostics.extend(WARNINGS.iter().filter_map(|rule| rule(node)));
        diagnostics.extend(closure_call::check(node, linter));
    }
    diagnostics
}

/// Compares the names in a node with those that the host and the modules of its script offer.
pub(crate) fn unknown_name(node: Node<'_>, names: &KnownNames<'_>) -> impl Iterator<Item = Diagnostic> + use<> {
    let mut diagnostics = Vec::new();
    diagnostics.extend(unknown_function::check(node, names));
    diagnostics.extend(unknown_option::check(node, names));
    diagnostics.extend(unknown_property::check(node));
    diagnostics.extend(unknown_variable::check(node, names));
    if !diagnostics.is_empty() && node.is_expected_to_fail() {
        diagnostics.clear();
    }
    diagnostics.into_iter()
}
