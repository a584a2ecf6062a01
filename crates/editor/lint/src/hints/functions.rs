//! Calls that match no function.
//!
//! The engine has one error for all of these, whether the name is misspelled, the arguments are wrong or the receiver
//! is `()`. `explain` parses that error into a `FailedCall`; the rule `unknown_function` builds one from the syntax
//! tree. `hint` then tries one function for each likely cause, which returns `None` if its cause does not apply.

use std::collections::BTreeSet;
use std::ops::Range;

use agencysh_natives::handle::{method_names, type_named};
use agencysh_runtime::MAX_PRINT_ARGUMENTS;
use agencysh_runtime::library::Catalogue;
use agencysh_runtime::link::written_name;
use agencysh_runtime::nearest;
use agencysh_runtime::reference::Signature;
use agencysh_runtime::reference::language_reference;
use agencysh_runtime::rewrite::CLOSURE_PREFIX;
use agencysh_syntax::index::ScriptIndex;

use super::{handles, javascript, values};
use crate::diagnostic::{Diagnostic, Fix, Hint};
use crate::kinds;
use crate::names::KnownNames;

/// A hint lists the functions of a module only up to this number.
const MAX_LISTED_FUNCTIONS: usize = 50;

/// A call that a run or a check has rejected.
pub(crate) struct FailedCall<'a> {
    /// The function name, including any `module::` prefix.
    pub(crate) name: &'a str,
    pub(crate) offset: usize,
    pub(crate) is_method: bool,
    /// Number of arguments in parentheses.
    pub(crate) arguments: usize,
    /// Types of the receiver and the arguments. A check knows only a receiver that is a handle.
    pub(crate) types: &'a [&'a str],
}

/// Explains the engine's error, which has a signature such as `f (i64, string)`.
pub(super) fn explain(signature: &str, offset: usize, names: &KnownNames<'_>) -> Diagnostic {
    let source = names.source;
    let signature = signature.replace("&str | ImmutableString | String", "string");
    let (name, list) = signature.split_once(" (").unwrap_or((&signature, ""));
    let list = list.strip_suffix(')').unwrap_or(list);
    let types: Vec<&str> = list.split(", ").filter(|name| !name.is_empty()).collect();

    if name.starts_with(CLOSURE_PREFIX) {
        return explain_closure_call(name, types.len(), offset, names);
    }
    if !name.starts_with(|first: char| first.is_alphabetic() || first == '_') {
        let message = format!("operator {name} is not defined for {list}");
        return source
            .diagnostic(kinds::SCRIPT_UNKNOWN_FUNCTION, offset, message)
            .with_hint(values::operand_hint(name, &types));
    }

    let before = source.index.token_at(offset).checked_sub(1);
    let is_method = before.is_some_and(|dot| matches!(source.index.token(dot), "." | "?."));
    let arguments = if is_method {
        types.len().saturating_sub(1)
    } else {
        types.len()
    };
    let call = FailedCall {
        name: written_name(name),
        offset,
        is_method,
        arguments,
        types: &types,
    };

    let message = format!("no function matches this call: {} ({list})", call.name);
    source
        .diagnostic(kinds::SCRIPT_UNKNOWN_FUNCTION, offset, message)
        .with_hint(hint(&call, names))
}

/// Returns the first hint that applies, from the most specific one to a guess at a misspelled name.
pub(crate) fn hint(call: &FailedCall<'_>, names: &KnownNames<'_>) -> Option<Hint> {
    variable_hint(call, names)
        .or_else(|| handle_hint(call, names))
        .or_else(|| scripted_hint(call, names))
        .or_else(|| export_hint(call, names))
        .or_else(|| object_hint(call))
        .or_else(|| unit_hint(call, names))
        .or_else(|| javascript_hint(call, names))
        .or_else(|| assertion_hint(call, names))
        .or_else(|| rounding_hint(call))
        .or_else(|| built_in_hint(call, names))
        .or_else(|| javascript::construct_hint(&names.source.index, call.offset))
        .or_else(|| other_name_hint(call, names))
        .or_else(|| module_hint(call, names))
        .or_else(|| similar_name_hint(call, names))
}

/// Returns the hint for a method of a handle, for one that is called like a function of a module, and for a handle
/// in place of a key.
fn handle_hint(call: &FailedCall<'_>, names: &KnownNames<'_>) -> Option<Hint> {
    if let Some((module, name)) = call.name.split_once("::") {
        return handles::current_member_hint(names.catalogue(), module, name)
            .or_else(|| method_as_function_hint(call, module, name, names));
    }

    match call.types {
        ["map", key, ..] if ["get", "remove", "set"].contains(&call.name) => handles::key_hint(type_named(key)?),
        // `item in handle` calls `contains`
        [receiver, ..] if call.is_method || call.name == "contains" => {
            let handle = type_named(receiver)?;
            let means_script =
                !names.scripted(call.name).is_empty() && !method_names(names.catalogue(), handle).contains(&call.name);
            if means_script {
                None
            } else {
                let range = names.source.range_at(call.offset);
                Some(handles::method_hint(names.catalogue(), handle, call.name, range))
            }
        }
        _ => None,
    }
}

/// Returns the hint for a call of `module::name` where `name` is a method of the module's handle.
fn method_as_function_hint(call: &FailedCall<'_>, module: &str, name: &str, names: &KnownNames<'_>) -> Option<Hint> {
    // `servers::remove` is `server.remove`
    let handle = type_named(module.strip_suffix('s').unwrap_or(module))?;
    let is_method_call = false;
    let is_function = !names.arities(call.name, is_method_call)?.is_empty();
    if is_function || !method_names(names.catalogue(), handle).contains(&name) {
        return None;
    }
    Some(handles::method_hint(
        names.catalogue(),
        handle,
        name,
        names.source.range_at(call.offset),
    ))
}

/// Returns the hint for a call of something that a module exports other than as a function, such as a ported class.
fn export_hint(call: &FailedCall<'_>, names: &KnownNames<'_>) -> Option<Hint> {
    let name = call.name;
    let (module, item) = name.rsplit_once("::")?;
    let is_imported = names.source.index.import_path(module).is_some();
    if is_imported && names.variables_of(module)?.iter().any(|variable| variable == item) {
        return Some(Hint::new(format!(
            "it is a variable: write {name}.call(…) for a closure, or js::construct({name}, …) for a ported class"
        )));
    }
    javascript::exports_hint(module, item, names)
}

/// Returns the hint for a call on a `js` object. `null` has the same Rhai type as those objects.
fn object_hint(call: &FailedCall<'_>) -> Option<Hint> {
    let is_on_object = call.is_method && call.types.first() == Some(&"Object");
    if !is_on_object {
        return None;
    }
    // A function of a module gets this suffix if its name is reserved, but a method does not.
    if let Some(word) = call
        .name
        .strip_suffix('_')
        .filter(|word| !rhai::is_valid_function_name(word))
    {
        return Some(Hint::new(format!(
            "write js::apply_method(object, \"{word}\", [arguments])"
        )));
    }
    Some(Hint::new(format!(
        "the value is null, or it has no method '{}'",
        call.name
    )))
}

/// Returns the hint for a method that is called on `()`. The mistake is then in the receiver, so the hint quotes it.
fn unit_hint(call: &FailedCall<'_>, names: &KnownNames<'_>) -> Option<Hint> {
    let is_on_unit = call.is_method && call.types.first() == Some(&"()");
    if !is_on_unit {
        return None;
    }

    Some(Hint::new(format!(
        "{} is ()\n{}",
        values::receiver(&names.source.index, call.offset),
        values::UNIT
    )))
}

/// Returns the hint for a method that is written as in JavaScript, such as `includes` or `startsWith`.
fn javascript_hint(call: &FailedCall<'_>, names: &KnownNames<'_>) -> Option<Hint> {
    if !call.is_method {
        return None;
    }

    let range = names.source.range_at(call.offset);
    if let Some(hint) = javascript::member_hint(call.name, range.clone()) {
        return Some(hint);
    }

    let renamed = javascript::snake_case(call.name);
    if renamed != call.name && names.functions().any(|name| name == renamed) {
        return Some(Hint::did_you_mean(range, &renamed));
    }
    None
}

/// Returns the hint for an assertion in the style of other test libraries, which have a function for each comparison
/// and accept any value as a condition.
fn assertion_hint(call: &FailedCall<'_>, names: &KnownNames<'_>) -> Option<Hint> {
    if call.is_method {
        return None;
    }

    let text = match call.name {
        "assert_eq" => "write assert::equal(actual, expected)",
        "assert_ne" => "write assert::not_equal(actual, other)",
        "assert" => "it is assert(condition: boolean, message?: string)",
        name if names.host_functions().contains_key(name) => return None,
        name => {
            // The most similar name may mean the opposite: a guess for `not_close` would be `close`.
            let first_word = name.strip_prefix("assert::")?.split('_').next()?;
            if !["is", "not", "has", "less", "greater"].contains(&first_word) {
                return None;
            }
            "write a condition, such as assert(a != b): a failure shows its operands"
        }
    };
    Some(Hint::new(text))
}

/// Returns the hint for `x.round(2)` and the like. Rhai rounds only to whole numbers.
fn rounding_hint(call: &FailedCall<'_>) -> Option<Hint> {
    let arguments_with_digits = if call.is_method { 1 } else { 2 };
    let has_digits = call.arguments == arguments_with_digits;
    if !has_digits || !["round", "round_to"].contains(&call.name) {
        return None;
    }
    Some(Hint::new(
        "x.to_fixed(2) returns a string with two decimals; for a number, write parse_float(x.to_fixed(2))",
    ))
}

/// Returns the hint for `name(…)` where `name` is a variable. `range` is the location of the name.
pub(crate) fn call_of_variable(name: &str, range: Range<usize>) -> Hint {
    let call = format!("{name}.call");
    Hint::new(format!("a closure in a variable is called with {call}(…)")).with_fix(Fix::replace(range, call))
}

/// Returns the hint for a call that names a variable: either one in scope, or a global one that is not visible here.
fn variable_hint(call: &FailedCall<'_>, names: &KnownNames<'_>) -> Option<Hint> {
    let index = &names.source.index;
    let name = call.name;
    if call.is_method || !names.scripted(name).is_empty() {
        return None;
    }

    let visible = index.visible_at(call.offset).find(|variable| variable.name == name);
    let declaration = match visible {
        Some(visible) => visible,
        None => index
            .declarations
            .iter()
            .find(|variable| variable.name == name && variable.is_global)?,
    };
    if declaration.is_import() {
        return None;
    }
    // After `let max = 5`, a call of `max` most likely still means the built-in function.
    if !index.holds_closure(declaration) && names.host_functions().contains_key(name) {
        return None;
    }

    Some(if visible.is_some() {
        call_of_variable(name, names.source.range_at(call.offset))
    } else {
        Hint::new(format!(
            "the variable '{name}' is not visible here: define a function, fn {name}(…) {{ … }}"
        ))
    })
}

/// Shows how to call a function that the script or one of its modules defines.
fn scripted_hint(call: &FailedCall<'_>, names: &KnownNames<'_>) -> Option<Hint> {
    let name = call.name;
    let overloads = names.scripted(call.name);

    // A script function gets the value before the dot as `this`, never as a parameter.
    if call.is_method
        && let Some(parameters) = overloads
            .iter()
            .find(|parameters| parameters.len() == call.arguments + 1)
    {
        return Some(Hint::new(format!(
            "'{name}' takes the value as its first argument: {name}({})",
            parameters.join(", ")
        )));
    }

    let signatures = overloads
        .iter()
        .map(|parameters| format!("{name}({})", parameters.join(", ")));
    signature_hint(signatures.collect())
}

/// Shows the documented signatures of a built-in function that was called with the wrong arguments. If some of them
/// belong to the type of the first value, only those are shown.
fn built_in_hint(call: &FailedCall<'_>, names: &KnownNames<'_>) -> Option<Hint> {
    let name = call.name;
    let receiver = call.types.first().copied();

    if name == "print" {
        return Some(Hint::new(format!(
            "it takes at most {MAX_PRINT_ARGUMENTS} values: print an array of them"
        )));
    }
    // The remaining hints apply only to functions that exist.
    names.host_function(name)?;

    if let Some((namespace, function)) = name.split_once("::")
        && let Some(doc) = names
            .catalogue()
            .function_docs(namespace)
            .find(|doc| doc.name == function)
    {
        return signature_hint(vec![doc.signature.to_string()]);
    }

    signature_hint(documented_signatures(names.catalogue(), name, receiver))
}

/// Returns the signatures of `name` for the type `receiver`, or all of them if that type has none.
fn documented_signatures(catalogue: &Catalogue, name: &str, receiver: Option<&str>) -> Vec<String> {
    let docs = catalogue.built_in_reference().iter().chain(language_reference());
    let docs = docs.filter(|doc| {
        if name.contains("::") {
            doc.full_name() == name
        } else {
            doc.name == name
        }
    });
    let mut signatures: Vec<&Signature> = docs.map(|doc| &doc.signature).collect();

    // An unqualified name never calls a function in a namespace.
    signatures.retain(|signature| name.contains("::") || !signature.callee.contains("::"));
    if signatures.iter().any(|signature| is_method_of(signature, receiver)) {
        signatures.retain(|signature| is_method_of(signature, receiver));
    }
    signatures.iter().map(ToString::to_string).collect()
}

/// Returns whether a signature such as `string.len()` belongs to the type `receiver`.
fn is_method_of(signature: &Signature, receiver: Option<&str>) -> bool {
    match (signature.receiver(), receiver) {
        (Some(owner), Some(receiver)) => owner.eq_ignore_ascii_case(receiver),
        _ => false,
    }
}

fn signature_hint(signatures: Vec<String>) -> Option<Hint> {
    if signatures.is_empty() {
        return None;
    }
    Some(Hint::new(format!("it is {}", signatures.join("\nor "))))
}

/// Returns the hint for a function that exists under a name whose spelling is not similar.
fn other_name_hint(call: &FailedCall<'_>, names: &KnownNames<'_>) -> Option<Hint> {
    let intended = match call.name.split_once("::")? {
        ("cluster", "create" | "new" | "start" | "up") => "cluster::launch".to_owned(),
        // The first word may be the namespace: `crypto::jwt_encode` is `jwt::encode`.
        (_, written) => javascript::snake_case(written).replacen('_', "::", 1),
    };
    let exists = |name: &str| names.functions().any(|function| function == name);
    if exists(call.name) || !intended.contains("::") || !exists(&intended) {
        return None;
    }
    Some(Hint::did_you_mean(names.source.range_at(call.offset), &intended))
}

/// Returns the hint for a name that its module does not have. Only the functions of that module are proposed, since a
/// similar name in another one, such as `env::remove` for `fs::remove`, does something else.
fn module_hint(call: &FailedCall<'_>, names: &KnownNames<'_>) -> Option<Hint> {
    let (module, written) = call.name.rsplit_once("::")?;
    let prefix = format!("{module}::");
    let mut functions: BTreeSet<&str> = names
        .functions()
        .filter_map(|name| name.strip_prefix(&prefix))
        .collect();
    if functions.is_empty() || functions.contains(written) {
        return None;
    }
    for internal in names.catalogue().function_docs(module).filter(|doc| doc.is_internal) {
        functions.remove(internal.name.as_str());
    }

    // If the module has the first word, only the rest is compared: `list_dir` is not close to `is_dir`, nor is
    // `read_file` to `read_lines`.
    let name = javascript::snake_case(written);
    let first_word = name.split('_').next()?;
    let has_first_word = |function: &&str| function.split('_').next() == Some(first_word);
    let related: Vec<&str> = functions.iter().copied().filter(has_first_word).collect();
    let functions = Vec::from_iter(functions);
    let near = if related.is_empty() {
        closest_after_prefix("", &name, &functions)
    } else {
        closest_after_prefix(first_word, &name, &related)
    };
    if let Some(near) = near {
        let range = names.source.range_at(call.offset);
        return Some(Hint::did_you_mean(range, &format!("{prefix}{near}")));
    }

    if related.is_empty() {
        return Some(function_list_hint(module, &functions, names));
    }
    let quoted: Vec<String> = related.iter().map(|name| format!("'{prefix}{name}'")).collect();
    Some(Hint::new(format!("did you mean {}?", quoted.join(" or "))))
}

/// Returns the candidate that is closest to `name`, ignoring the `common` prefix with which all of them begin.
fn closest_after_prefix(common: &str, name: &str, candidates: &[&str]) -> Option<String> {
    let rest = &name[common.len()..];
    let rests = candidates.iter().map(|function| &function[common.len()..]);
    let exact = rests.clone().find(|other| *other == rest);
    let near = exact.or_else(|| nearest(rest, rests))?;
    Some(format!("{common}{near}"))
}

/// Lists the functions of a module, or points to its documentation if there are too many.
fn function_list_hint(module: &str, functions: &[&str], names: &KnownNames<'_>) -> Hint {
    if functions.len() <= MAX_LISTED_FUNCTIONS {
        return Hint::new(format!("the functions of {module} are {}", functions.join(", ")));
    }
    let path = names.source.index.import_path(module).unwrap_or(module);
    Hint::new(format!("`agencysh doc {path}` lists the functions of {module}"))
}

/// Guesses which function an unknown name means: its counterpart in Rhai, or else the one with the closest spelling.
fn similar_name_hint(call: &FailedCall<'_>, names: &KnownNames<'_>) -> Option<Hint> {
    if names.host_functions().contains_key(call.name) {
        return None;
    }

    let renamed = javascript::member_name(call.name);
    let near = names
        .functions()
        .find(|name| *name == renamed)
        .or_else(|| nearest(call.name, names.functions()))?;
    Some(Hint::did_you_mean(names.source.range_at(call.offset), near))
}

/// Explains a closure call with the wrong number of arguments. The engine counts captured variables as arguments.
fn explain_closure_call(name: &str, values: usize, offset: usize, names: &KnownNames<'_>) -> Diagnostic {
    let diagnostic = names.source.diagnostic(
        kinds::SCRIPT_UNKNOWN_FUNCTION,
        offset,
        "a closure is called with a wrong number of arguments",
    );
    let Some((text, parameters)) = names.linter.interpreter.sources.closure(name) else {
        return diagnostic;
    };

    // The captured variables come first in the parameter list, but are not written between the bars.
    let index = ScriptIndex::new(text.to_string());
    let captured = (0..parameters.len())
        .find(|first| has_parameter_list(&index, &parameters[*first..]))
        .unwrap_or(parameters.len());

    let own = &parameters[captured..];
    let given = values.saturating_sub(captured);
    // A closure that is called as a method has its receiver among the values.
    let got = if given == own.len() {
        String::new()
    } else {
        format!(", not {given}")
    };
    diagnostic.with_hint(Hint::new(format!("|{}| takes {}{got}", own.join(", "), own.len())))
}

/// Returns whether a script has a closure with these parameters: `|a, b|`.
///
/// `parameters` must not be empty, since `||` is a single token.
fn has_parameter_list(index: &ScriptIndex, parameters: &[String]) -> bool {
    let mut tokens = vec!["|"];
    for (position, parameter) in parameters.iter().enumerate() {
        if position > 0 {
            tokens.push(",");
        }
        tokens.push(parameter.as_str());
    }
    tokens.push("|");
    index.has_tokens(&tokens)
}

#[cfg(test)]
mod tests {
    use crate::testing::assert_hints;

    #[test]
    fn hints_show_the_call_that_works() {
        assert_hints(&[
            ("let f = |x| x; f(1)", "f.call(…)"),
            ("let f = |x| x; fn g() { f(1) } g()", "not visible here"),
            ("fn f(a, b) {} f(1)", "it is f(a, b)"),
            ("fn shout(s) {} \"x\".shout()", "first argument: shout(s)"),
            ("agency::get()", "it is agency::get(path"),
            ("agency::sett(1, 2)", "mean 'agency::set'?"),
            ("cluster::backend()", "cluster::current().backend"),
            ("\"a\".sub_string(1.5)", "string.sub_string("),
            ("let m = #{ list: () }; m.list.push(1)", "`m.list` is ()"),
            ("fs::remove(1)", "'fs::remove_dir_all' or 'fs::remove_file'?"),
            ("fs::list_dir(1)", "'fs::list' or 'fs::list_tree'?"),
            ("fs::readLines(1)", "mean 'fs::read_lines'?"),
            ("fs::read_line(1)", "mean 'fs::read_lines'?"),
            ("fs::readFile(1)", "mean 'fs::read' or"),
            ("fs::delete(1)", "the functions of fs are"),
            ("js::nothing_like_it(1)", "agencysh doc js"),
            ("assert::is_odd(1)", "write a condition"),
            ("1.256.round(2)", "x.to_fixed(2)"),
            ("round(1.256, 2)", "x.to_fixed(2)"),
            ("assert(1)", "condition: boolean"),
            ("#{}.has(1)", "'contains'"),
            ("let y = 1; let f = |a, b| a + y; f.call(1)", "|a, b| takes 2, not 1"),
            ("let y = 1; let f = || y; f.call(1)", "|| takes 0, not 1"),
        ]);
    }
}
