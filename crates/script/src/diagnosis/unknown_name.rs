//! Unknown variables, modules, functions, operators and properties.

use rhai::Position;

use super::context::{ErrorContext, KnownFunction};
use super::operands::{bit_operation_hint, operand_hint, unit_hint};
use super::{corrections, did_you_mean, equivalents, idioms, other_languages};
use crate::error::ScriptError;
use crate::natives::MAX_PRINT_ARGUMENTS;
use crate::natives::language_reference::language_reference;
use crate::natives::reference;
use crate::resolver::CLOSURE_PREFIX;
use crate::stdlib;

/// Functions that are called on values of other types: name, type, and what these have.
const METHODS_OF_OTHER_TYPES: &[(&str, &str, &str)] = &[
    ("map", "blob", "for byte in blob { … }"),
    ("map", "range", "js::range(start, end).map(|i| …)"),
    ("max", "array", "list.reduce(|a, b| max(a, b))"),
    ("min", "array", "list.reduce(|a, b| min(a, b))"),
    ("parse_float", "i64", "x.to_float()"),
    ("parse_int", "f64", "x.to_int()"),
    ("to_float", "string", "parse_float(text)"),
    ("to_int", "string", "parse_int(text)"),
];

/// Number types of the engine that scripts never have.
const UNUSED_NUMBER_TYPES: &[&str] =
    &["f32", "i8", "i16", "i32", "i128", "u8", "u16", "u32", "u64", "u128"];

pub(super) fn variable(name: &str, context: &ErrorContext) -> ScriptError {
    let diagnosis =
        ScriptError::new("script.unknown_variable", format!("unknown variable '{name}'"));
    if context.in_eval {
        return diagnosis
            .with_hint("code in eval cannot access variables of the script; insert their values");
    }
    if let Some(own) = name.strip_prefix("global::")
        && context.is_global_constant(own)
    {
        return diagnosis.with_hint(format!("outside of functions, write {own}"));
    }
    if let Some((module, own)) = name.rsplit_once("::") {
        let export = format!(
            "modules show variables that they export: export const {own} = … in '{module}'"
        );
        if !own.contains(char::is_lowercase) {
            return diagnosis.with_hint(export);
        }
        return diagnosis.with_hint(format!(
            "a function is called with parentheses: {name}(…), and passed as a closure: |x| {name}(x); {export}"
        ));
    }
    let (before, after) = context.split_text().unwrap_or_default();
    let after = after.strip_prefix(name).unwrap_or(after).trim_start();
    let declared = context.declared();
    let line = context.position.line().unwrap_or_default();
    let declaration = declared.iter().rev().find(|(one, at)| *one == name && *at <= line);
    // `count++` in a function that does not see `count`
    let is_out_of_scope =
        declaration.is_some() && (after.starts_with("++") || after.starts_with("--"));
    if let Some(hint) = equivalents::hint(context).filter(|_| !is_out_of_scope) {
        return diagnosis.with_hint(hint);
    }
    if let Some(hint) = other_languages::keyword_hint(name).or_else(|| idioms::hint(context)) {
        return diagnosis.with_hint(hint);
    }
    if let Some(hint) = own_declaration_hint(name, context) {
        return diagnosis.with_hint(hint);
    }
    if context.is_global_constant(name) {
        return diagnosis
            .with_hint(format!("functions see constants of the file as global::{name}"));
    }
    if let Some((_, at)) = declaration {
        return diagnosis.with_hint(format!(
            "'{name}' of line {at} is out of scope: it ends with its block, and functions see only their parameters; closures see it: let f = |x| …; f(1)"
        ));
    }
    if after.starts_with('.') && modules(&context.known).contains(&name) {
        return diagnosis.with_hint(format!("'{name}' is a namespace: write {name}::"));
    }
    if after.starts_with('.') && stdlib::module_source(name).is_some() {
        return diagnosis.with_hint(format!(
            "'{name}' is a module: import \"{name}\" as {name}; then write {name}::"
        ));
    }
    if before.trim_end().ends_with('(')
        && after_parameters(after).is_some_and(|rest| rest.starts_with("=>"))
    {
        return diagnosis.with_hint("closures are written |x| …");
    }
    if !after.starts_with(['(', '.'])
        && let Some(hint) = function_value_hint(name, context)
    {
        return diagnosis.with_hint(hint);
    }
    if let Some((_, at)) = declared.iter().find(|(one, _)| *one == name) {
        return diagnosis.with_hint(format!("it is declared later, in line {at}"));
    }
    let hint = did_you_mean(name, declared.iter().map(|(one, _)| *one));
    diagnosis.with_hint(hint.unwrap_or_else(|| format!("declare it first: let {name} = …;")))
}

/// Hint for a function of a map that uses the variable in whose declaration it is.
fn own_declaration_hint(name: &str, context: &ErrorContext) -> Option<String> {
    let start = ["let", "const"].iter().find_map(|keyword| {
        let declaration = format!("{keyword} {name} = ");
        Some(context.split_text()?.0.rfind(&declaration)? + declaration.len())
    })?;
    let inside = &context.split_text()?.0[start..];
    let mut depth = 0;
    let is_ended = inside.chars().any(|letter| {
        depth += match letter {
            '(' | '[' | '{' => 1,
            ')' | ']' | '}' => -1,
            _ => 0,
        };
        depth == 0 && letter == ';'
    });
    let is_function_of_map = inside.contains('|') && !is_ended && !inside.starts_with('|');
    is_function_of_map
        .then(|| format!("in a function of a map, the map is `this`: this.… in place of {name}.…"))
}

/// Hint for a function that is used as a value, before its definition or without one in the script.
fn function_value_hint(name: &str, context: &ErrorContext) -> Option<String> {
    let (text, column) = context.line()?;
    let definition = format!("fn {name}(");
    let script = context.text.as_deref().unwrap_or_default();
    let parameters = match script.split_once(&definition) {
        Some((_, rest)) => rest.split(')').next()?.to_owned(),
        None => {
            // `list.map(parse_int)`, not `print(tag)`
            let caller = text.chars().take(column).collect::<String>();
            let caller = caller.trim_end().strip_suffix('(')?;
            let is_name = |letter: char| letter.is_alphanumeric() || letter == '_';
            caller.trim_end_matches(is_name).strip_suffix('.')?;
            let function = context.known.iter().find(|one| one.name == name)?;
            ["x", "y", "z"][..function.parameters.len().clamp(1, 3)].join(", ")
        }
    };
    let (before, after) = text.split_at(text.char_indices().nth(column)?.0);
    let closure = format!("|{parameters}| {name}({parameters})");
    Some(format!("write: {}{}", before.trim_start(), after.replacen(name, &closure, 1)))
}

/// Returns the text after a list of names and its closing parenthesis.
fn after_parameters(text: &str) -> Option<&str> {
    let (list, rest) = text.split_once(')')?;
    list.chars().all(|c| c.is_alphanumeric() || " _,".contains(c)).then(|| rest.trim_start())
}

pub(super) fn module(name: &str, context: &ErrorContext) -> ScriptError {
    let diagnosis = ScriptError::new("script.unknown_module", format!("unknown module '{name}'"));
    let hint = did_you_mean(name, modules(&context.known))
        .or_else(|| other_languages::keyword_hint(name).map(str::to_owned))
        .unwrap_or_else(|| format!("import it first: import \"{name}\" as {name};"));
    diagnosis.with_hint(hint)
}

fn modules(known: &[KnownFunction]) -> Vec<&str> {
    let mut modules: Vec<&str> =
        known.iter().filter_map(|one| Some(one.name.split_once("::")?.0)).collect();
    modules.dedup();
    modules
}

pub(super) fn function(signature: &str, context: &ErrorContext) -> ScriptError {
    let signature = signature.replace("&str | ImmutableString | String", "string");
    let name = signature.split(" (").next().unwrap_or(&signature);
    let types = signature.split_once(" (").map_or("", |(_, rest)| rest);
    let types = types.strip_suffix(')').unwrap_or(types);
    if name.starts_with(CLOSURE_PREFIX) {
        return closure_arguments(name, types, context);
    }
    if !name.starts_with(|first: char| first.is_alphabetic() || first == '_') {
        return ScriptError::new(
            "script.unknown_function",
            format!("operator {name} is not defined for {types}"),
        )
        .maybe_hint(
            equivalents::hint(context)
                .filter(|_| name == "!")
                .or_else(|| bit_operation_hint(name, context))
                .or_else(|| operand_hint(types, context)),
        );
    }
    let diagnosis = ScriptError::new(
        "script.unknown_function",
        format!("no function matches this call: {signature}"),
    );
    let same: Vec<&KnownFunction> = context.known.iter().filter(|one| one.name == name).collect();
    if !same.iter().any(|one| one.is_scripted) {
        if let Some(hint) = variable_hint(name, context) {
            return diagnosis.with_hint(hint);
        }
        if types == "()" || types.starts_with("(),") {
            return diagnosis.with_hint(unit_hint(context));
        }
    }
    let types: Vec<&str> = types.split(", ").filter(|one| !one.is_empty()).collect();
    if !same.iter().any(|one| one.is_scripted)
        && let Some(hint) = equivalents::call_hint(name, context)
    {
        return diagnosis.with_hint(hint);
    }
    diagnosis.maybe_hint(match same.is_empty() {
        true => {
            let callable = context.known.iter().filter(|one| {
                context.receiver().is_none() || one.is_scripted || takes(one, types.first())
            });
            suggest_function(name, &callable.cloned().collect::<Vec<_>>())
        }
        false => Some(expected_arguments(name, &same, &types, context)),
    })
}

/// A closure with another number of parameters than it gets arguments.
fn closure_arguments(name: &str, types: &str, context: &ErrorContext) -> ScriptError {
    let types: Vec<&str> = types.split(", ").filter(|one| !one.is_empty()).collect();
    let closure = context.known.iter().find(|one| one.name == name);
    let own = closure.and_then(|closure| own_parameters(&closure.parameters, context));
    let captured = closure.map_or(0, |one| one.parameters.len() - own.unwrap_or_default().len());
    let types = types.get(captured..).unwrap_or_default();
    // a function of a map gets the map as `this`
    let is_method = own.is_some_and(|own| own.len() == types.len());
    let types = types.get(usize::from(is_method)..).unwrap_or_default();
    let count = types.len();
    let message = match types {
        [] => "a closure is called without arguments".to_owned(),
        [one] => format!("a closure is called with 1 argument: ({one})"),
        _ => format!("a closure is called with {count} arguments: ({})", types.join(", ")),
    };
    let diagnosis = ScriptError::new("script.unknown_function", message);
    let is_replacement = |(line, column): (String, usize)| {
        line.chars().skip(column).collect::<String>().starts_with("replace(")
    };
    if context.line().is_some_and(is_replacement) {
        return diagnosis
            .with_hint("it gets the match, with all groups: write |m| m.groups[1] for the first");
    }
    if let Some(own) = own {
        let own_count = own.len();
        return diagnosis.with_hint(format!(
            "it takes {own_count}, got {count}: pass () for what is omitted, or write fewer parameters than |{}|",
            own.join(", ")
        ));
    }
    let (_, after) = context.split_text().unwrap_or_default();
    let line = after.lines().next().unwrap_or_default();
    let mut parts = line.split('|');
    let parameters = parts.nth(1).filter(|_| parts.next().is_some());
    diagnosis.with_hint(match parameters {
        Some(parameters) => format!("it must have as many parameters, not |{parameters}|"),
        None => "it must have as many parameters".to_owned(),
    })
}

/// Returns the parameters of a closure without the variables that it captures, which come first.
fn own_parameters<'a>(parameters: &'a [String], context: &ErrorContext) -> Option<&'a [String]> {
    let text: String = context.text.as_deref()?.split_whitespace().collect();
    let lists = (0..=parameters.len()).map(|captured| &parameters[captured..]);
    lists.into_iter().find(|own| text.contains(&format!("|{}|", own.join(","))))
}

/// Returns the suggested fix for a call that a static check has rejected; `arguments` includes the value of a method call.
pub(crate) fn call_hint(
    name: &str,
    arguments: usize,
    text: &str,
    position: Position,
    known: &[KnownFunction],
) -> Option<String> {
    let context =
        ErrorContext { text: Some(text.into()), position, in_eval: false, known: known.to_vec() };
    let same: Vec<&KnownFunction> = known.iter().filter(|one| one.name == name).collect();
    if same.iter().any(|one| one.is_scripted) {
        return Some(expected_arguments(name, &same, &vec!["?"; arguments], &context));
    }
    variable_hint(name, &context)
        .or_else(|| equivalents::call_hint(name, &context))
        .or_else(|| suggest_function(name, known).filter(|_| same.is_empty()))
}

/// Returns whether a built-in function can be called on a value of this type.
fn takes(function: &KnownFunction, value: Option<&&str>) -> bool {
    let Some(parameter) = function.parameters.first() else { return false };
    let of = script_type(parameter.rsplit(": ").next().unwrap_or(parameter));
    // other types have different names in scripts
    let types = ["string", "array", "map", "blob", "i64", "f64", "bool", "char", "Fn"];
    !types.contains(&of.as_str())
        || value.is_none_or(|value| !types.contains(value) || *value == of)
}

/// Hint for a call with the name of a variable that the function does not see, or that holds no function.
fn variable_hint(name: &str, context: &ErrorContext) -> Option<String> {
    let line = context.position.line()?;
    let is_variable = context.declared().iter().any(|(one, at)| *one == name && *at <= line);
    if !is_variable || context.receiver().is_some() {
        return None;
    }
    let is_closure = context.text.as_deref()?.contains(&format!(" {name} = |"));
    Some(match is_closure {
        true => format!(
            "functions see only their arguments: pass '{name}' as one, or define it with fn {name}(…)"
        ),
        false => format!(
            "the variable '{name}' holds no function, or is not visible here; if its own value uses it, declare it first: let {name} = (); {name} = …;"
        ),
    })
}

/// An unknown property of a value.
pub(super) fn property(text: String, context: &ErrorContext) -> ScriptError {
    let name = text.split('\'').nth(1).unwrap_or_default().to_owned();
    let on_unit = text.contains("type '()'");
    let diagnosis = ScriptError::new("script.failed", text);
    if on_unit {
        return diagnosis.with_hint(missing_value_hint("dot", "?.", "m.key"));
    }
    if let Some(hint) = equivalents::hint(context) {
        return diagnosis.with_hint(hint);
    }
    if diagnosis.message.contains("type 'string'")
        && let Some(hint) = corrections::correct_caught_value(context)
    {
        return diagnosis.with_hint(hint);
    }
    if name == "message" {
        return diagnosis.with_hint(
            "the error is a text itself; throw #{ message: text } to throw one with a message",
        );
    }
    if let Some(hint) = other_languages::function_hint(&name) {
        return diagnosis.with_hint(format!("in Rhai: {hint}"));
    }
    let is_function = context.known.iter().any(|one| one.name == name);
    diagnosis
        .maybe_hint(is_function.then(|| format!("functions are called with parentheses: {name}()")))
}

/// Explains a missing member in a path; `operator` returns `()` for it.
pub(super) fn missing_value_hint(before: &str, operator: &str, member: &str) -> String {
    format!(
        "the value before the {before} is (): maps return that for missing keys; `{operator}` returns () for it, and {member} = #{{}} creates the key"
    )
}

/// Describes the arguments that the functions called `name` take.
fn expected_arguments(
    name: &str,
    same: &[&KnownFunction],
    types: &[&str],
    context: &ErrorContext,
) -> String {
    let scripted: Vec<&&KnownFunction> = same.iter().filter(|one| one.is_scripted).collect();
    let receiver = context.receiver();
    if let Some(receiver) = receiver
        && let Some(own) = scripted.iter().find(|one| one.parameters.len() == types.len())
    {
        let start = receiver.rfind(|c: char| !c.is_alphanumeric() && !"_.".contains(c));
        let value = start.map_or(receiver, |at| &receiver[at + 1..]);
        let first = [value, own.parameters[0].as_str()].into_iter().find(|one| !one.is_empty());
        let mut arguments = own.parameters.clone();
        first.unwrap_or_default().clone_into(&mut arguments[0]);
        return format!(
            "'{name}' takes the value as its first argument: {name}({})",
            arguments.join(", ")
        );
    }
    if !scripted.is_empty() {
        let given = types.len() - usize::from(receiver.is_some());
        let counts: Vec<String> =
            scripted.iter().map(|one| one.parameters.len().to_string()).collect();
        let calls: Vec<String> =
            scripted.iter().map(|one| format!("{name}({})", one.parameters.join(", "))).collect();
        return format!(
            "it takes {} here, not {given}: {}",
            counts.join(" or "),
            calls.join(" or ")
        );
    }
    let docs = reference::reference();
    let documented: Vec<&str> = docs
        .iter()
        .filter(|doc| match name.contains("::") {
            true => doc.full_name() == name,
            // methods of agencies are called without their namespace
            false => doc.is_method && doc.name == name && types.first() == Some(&"Agency"),
        })
        .map(|doc| doc.signature.as_str())
        .collect();
    if !documented.is_empty() {
        return format!("it is {}", documented.join(" or "));
    }
    let of = types.first().copied().unwrap_or_default();
    if let Some((.., other)) =
        METHODS_OF_OTHER_TYPES.iter().find(|one| (one.0, one.1) == (name, of))
    {
        return format!("write {other}");
    }
    if name == "print" {
        return format!("it takes at most {MAX_PRINT_ARGUMENTS} values: print an array of them");
    }
    let language = language_reference();
    let signatures: Vec<&str> = language
        .iter()
        .filter(|doc| doc.name == name && doc.signature.starts_with(&format!("{of}.")))
        .map(|doc| doc.signature.as_str())
        .collect();
    if !signatures.is_empty() {
        return format!("it is {}", signatures.join(" or "));
    }
    let mut values: Vec<String> = same
        .iter()
        .filter_map(|one| one.parameters.first())
        .map(|parameter| script_type(parameter.rsplit(": ").next().unwrap_or(parameter)))
        // the numbers of scripts are i64 and f64
        .filter(|of| !of.contains(['<', '?']) && !UNUSED_NUMBER_TYPES.contains(&of.as_str()))
        .collect();
    values.sort();
    values.dedup();
    if name == "for_each" && types.first() == Some(&"map") {
        return "for maps: for key in map.keys() { let value = map[key]; … }".to_owned();
    }
    if of == "i64" && values == ["f64"] {
        return format!("write x.to_float().{name}()");
    }
    let takes_first = values.iter().any(|value| value == of);
    if name == "replaced" && types.get(1) == Some(&"Object") {
        return "for a js::regex, write js::replace(text, regex, new)".to_owned();
    }
    if takes_first && types[1..].contains(&"f64") {
        return format!("'{name}' takes integers, not floats: x.to_int()");
    }
    if takes_first && types.contains(&"char") {
        return format!("'{name}' takes strings, not characters: \"a\", letter.to_string()");
    }
    match values.is_empty() || takes_first {
        true => format!("'{name}' takes other arguments"),
        false => format!("'{name}' is defined for: {}", values.join(", ")),
    }
}

/// Suggests a function for an unknown name.
fn suggest_function(name: &str, known: &[KnownFunction]) -> Option<String> {
    if let Some(hint) = other_languages::function_hint(name) {
        return Some(format!("in Rhai: {hint}"));
    }
    if let Some(method) =
        reference::reference().iter().find(|doc| doc.is_method && doc.full_name() == name)
    {
        return Some(format!("it is a method: {}", method.signature));
    }
    let (module, own) = match name.rsplit_once("::") {
        Some((module, own)) => (Some(module), own),
        None => (None, name),
    };
    let candidates: Vec<&str> =
        known.iter().map(|one| one.name.as_str()).filter(|name| !name.contains('$')).collect();
    let snake = other_languages::snake_case(own);
    let whole = module.map_or_else(|| snake.clone(), |module| format!("{module}::{snake}"));
    match whole != name && candidates.contains(&whole.as_str()) {
        true => Some(format!("did you mean '{whole}'?")),
        false => did_you_mean(name, candidates),
    }
}

/// Returns the script name of a Rust type.
fn script_type(of: &str) -> String {
    let of = of.trim_start_matches("&mut ");
    match of {
        "ImmutableString" | "&str" | "String" => "string",
        "Array" => "array",
        "Map" => "map",
        "Blob" => "blob",
        "INT" => "i64",
        "FLOAT" => "f64",
        other => other,
    }
    .to_owned()
}
