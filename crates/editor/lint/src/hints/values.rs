//! Values of the wrong type, and values that are missing.
//!
//! These errors occur at run time, and the engine often reports the type involved only as part of its message. So the
//! hints take the type from that message, and the names from the source at the position of the error.

use std::any::TypeId;

use agencysh_logging::secrets::mask_source;
use agencysh_natives::handle;
use agencysh_runtime::difference::without_middle;
use agencysh_runtime::nearest;
use agencysh_syntax::index::ScriptIndex;
use rhai::{Array, Blob, EvalAltResult, FLOAT, FnPtr, INT, ImmutableString};

use super::{handles, javascript};
use crate::diagnostic::{Fix, Hint};
use crate::names::KnownNames;

pub(super) const CONDITION: &str = "conditions are true or false: write x != 0, x != \"\" or x != (); \
    x ?? other replaces ()";

pub(super) const MAP_LOOP: &str = "a loop over a map is written for key in map.keys() { let value = map[key]; … }";

pub(super) const UNIT: &str = "() comes from a null, a missing path, `?.`, or a method that changes its value in \
    place; x ?? other replaces it";

/// Rewords the engine's error about a member or an element of `()`, so that it names that value.
pub(super) fn member_of_unit(error: &EvalAltResult, offset: usize, index: &ScriptIndex) -> Option<(String, Hint)> {
    // The engine has the type only in its message.
    let (part, operator) = match error {
        EvalAltResult::ErrorDotExpr(message, _) if message.contains("type '()'") => {
            (format!("member '{}'", message.split('\'').nth(1)?), "?.")
        }
        EvalAltResult::ErrorIndexingType(types, _) if types.starts_with("() [") => ("elements".to_owned(), "?["),
        _ => return None,
    };
    let hint = Hint::new(format!("{UNIT}, and with `{operator}` the result is ()"));
    Some((format!("{} is (), so it has no {part}", receiver(index, offset)), hint))
}

/// Quotes the chain before the member, the method or the opening bracket at an offset.
pub(super) fn receiver(index: &ScriptIndex, offset: usize) -> String {
    const MAX_CHARS: usize = 60;

    let Some(source) = receiver_source(index, offset) else {
        return "a value".to_owned();
    };
    let one_line = source.split_whitespace().collect::<Vec<_>>().join(" ");
    format!("`{}`", without_middle(&mask_source(&one_line), MAX_CHARS))
}

/// Returns the source code of the chain before the token at an offset: `a.b[0]` for the `c` in `a.b[0].c`.
fn receiver_source(index: &ScriptIndex, offset: usize) -> Option<&str> {
    let at = index.token_at(offset);
    // An error in an index is at the bracket itself, while one in a member is at the name after the dot.
    let operator = if matches!(index.token(at), "[" | "?[") {
        at
    } else {
        at.checked_sub(1)?
    };
    let last = operator.checked_sub(1)?;

    // Walk backwards over the members, calls and indexes of the chain.
    let mut first = last;
    loop {
        let is_bracket = matches!(index.token(first), ")" | "]");
        if is_bracket {
            first = index.open_index(first)?;
        }

        let Some(before) = first.checked_sub(1) else { break };
        match index.token(before) {
            "." | "?." | "::" => first = before.checked_sub(1)?,
            token if is_bracket && ends_operand(token) => first = before,
            _ => break,
        }
    }

    index
        .text
        .get(index.token_range(first).start..index.token_range(last).end)
}

/// Returns whether a bracket after this token starts a call or an index, rather than a new expression.
fn ends_operand(token: &str) -> bool {
    match token {
        ")" | "]" => true,
        "if" | "in" | "return" | "throw" | "while" | "switch" => false,
        _ => rhai::is_valid_identifier(token),
    }
}

/// Returns the hint for an error that has no kind of its own.
pub(super) fn hint(error: &EvalAltResult, offset: usize, names: &KnownNames<'_>) -> Option<Hint> {
    Some(Hint::new(match error {
        EvalAltResult::ErrorMismatchDataType(_, actual, _)
            if let Some(handle) = handle::type_named(names.linter.interpreter.engine.map_type_name(actual))
                && let Some(usage) = handle.usage =>
        {
            usage
        }
        EvalAltResult::ErrorMismatchDataType(expected, actual, _) => match (expected.as_str(), actual.as_str()) {
            ("bool", _) => CONDITION,
            (_, "()") => UNIT,
            ("string", "i64") => {
                "this is a map, whose keys are strings: map.keys() lists them, and map[`${key}`] reads one"
            }
            ("string", _) => "keys of maps are strings: map[`${key}`]",
            ("i64", "f64") => "indexes are integers: list[x.to_int()]",
            ("i64", "string") => "only maps have keys: the value before the brackets takes an integer index",
            ("char", "string") => "a character is written in single quotes: 'a'",
            _ => return None,
        },
        EvalAltResult::ErrorIndexingType(types, _) => handle::type_named(types.split(' ').next()?)?.usage?,
        // A handle has its own error for a property that is read, so this is an assignment.
        EvalAltResult::ErrorDotExpr(message, _)
            if let Some(handle) = handle::types()
                .iter()
                .find(|handle| message.contains(&format!("type '{}'", handle.name))) =>
        {
            let name = &names.source.index.text[names.source.range_at(offset)];
            return Some(handles::assignment_hint(names.catalogue(), handle, name));
        }
        EvalAltResult::ErrorDotExpr(message, _) => return property_hint(message, offset, names),
        EvalAltResult::ErrorArrayBounds(..) => "list.get(index) returns () in place of an error",
        EvalAltResult::ErrorFor(_) => return Some(loop_hint(offset, &names.source.index)),
        EvalAltResult::ErrorNonPureMethodCallOnConstant(..) | EvalAltResult::ErrorAssignmentToConstant(..) => {
            "the parts of a constant cannot be changed either: declare it with let; for state that functions change, \
             write const state = cell::create(…); and call its get, set and modify"
        }
        EvalAltResult::ErrorArithmetic(message, _) if message.contains("negative power") => {
            "use a float for this power: 10.0 ** -2, x.to_float() ** n"
        }
        EvalAltResult::ErrorArithmetic(message, _) if message.contains("overflow") => {
            "integers have 64 bits: calculate with floats, or keep them small with %"
        }
        _ => return None,
    }))
}

/// Explains a loop over the value at an offset, whose type the engine does not report.
fn loop_hint(offset: usize, index: &ScriptIndex) -> Hint {
    // In `for (x, i) in …`, a parenthesis precedes `in`. The search skips token 0, which has no predecessor.
    let keyword = (1..index.token_at(offset)).rfind(|at| index.token(*at) == "in");
    let has_two_variables = keyword.is_some_and(|at| index.token(at - 1) == ")");

    Hint::new(if has_two_variables {
        format!("{MAP_LOOP}\nin for (x, i) in list, the second variable is the index")
    } else {
        format!("{MAP_LOOP}\na loop over numbers is written for i in 0..count {{ … }}")
    })
}

/// Explains a property of a value that has none of that name. `message` is the engine's, and names the type.
fn property_hint(message: &str, offset: usize, names: &KnownNames<'_>) -> Option<Hint> {
    let range = names.source.range_at(offset);
    let name = &names.source.index.text[range.clone()];
    let (type_name, _) = message.split_once("type '")?.1.split_once('\'')?;
    let (receiver, noun) = match type_name {
        "string" => (TypeId::of::<ImmutableString>(), "a string"),
        "array" => (TypeId::of::<Array>(), "an array"),
        "blob" => (TypeId::of::<Blob>(), "a blob"),
        "char" => (TypeId::of::<char>(), "a character"),
        "bool" => (TypeId::of::<bool>(), "a boolean"),
        "i64" => (TypeId::of::<INT>(), "an integer"),
        "f64" => (TypeId::of::<FLOAT>(), "a float"),
        "Fn" => (TypeId::of::<FnPtr>(), "a function"),
        _ => return None,
    };

    if type_name == "array" && names.source.index.text.starts_with("// Ported from") {
        return Some(Hint::new(
            "ported code expects an array of JavaScript: pass it js::list([…])",
        ));
    }

    // The author may mean a method without arguments. For `length`, even if it is misspelled, that is `len()`.
    let method = javascript::member_name(nearest(name, ["length"]).unwrap_or(name));
    if names.linter.has_method(receiver, &method, 0) || names.scripted(&method).iter().any(Vec::is_empty) {
        let call = format!("{method}()");
        return Some(Hint::new(format!("call the method: {call}")).with_fix(Fix::replace(range, call)));
    }

    let advice = match (type_name, name) {
        ("string", "message") => "if it is an error, it is the message itself; throw #{ message: text } has one".into(),
        ("string", _) => "is it a name or a key, which has yet to be looked up?".into(),
        ("array", _) => format!("take an element, list[0].{name}, or all of them, list.map(|item| item.{name})"),
        _ => format!("it has no member '{name}'"),
    };
    Some(Hint::new(format!(
        "the value before the dot is {noun}, not a map: {advice}"
    )))
}

/// Explains why an operator does not take values of these types.
pub(super) fn operand_hint(operator: &str, types: &[&str]) -> Option<Hint> {
    let has = |name: &str| types.contains(&name);

    Some(Hint::new(match operator {
        _ if let Some(usage) = types.iter().find_map(|name| handle::type_named(name)?.usage) => usage,
        "!" => CONDITION,
        _ if has("()") => UNIT,
        "&" | "|" | "^" if has("bool") => "comparisons are evaluated before bitwise operations: write (x & 1) != 0",
        "+" if has("array") => "an element is added in brackets: list + [x]",
        _ if has("i64") && has("f64") => {
            "integers and floats cannot be mixed here: convert with x.to_int() or x.to_float()"
        }
        _ if has("string") || has("char") => "parse_int(text) and parse_float(text) convert strings to numbers",
        _ => return None,
    }))
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_hints, error_of};

    #[test]
    fn the_value_that_is_unit_is_named() {
        for (text, message) in [
            ("let m = #{ a: () }; m.a.b", "`m.a` is (), so it has no member 'b'"),
            ("let m = #{ a: () }; m.a.b = 1;", "`m.a` is (), so it has no member 'b'"),
            (
                "let m = #{ a: () }; if m[`a`][0] {}",
                "`m[`a`]` is (), so it has no elements",
            ),
            (
                "let x = 1 + [].get(0).name;",
                "`[].get(0)` is (), so it has no member 'name'",
            ),
            ("fn f() {} print(f()[0].x);", "`f()` is (), so it has no elements"),
        ] {
            assert_eq!(error_of(text).message, message);
        }
    }

    #[test]
    fn hints_name_the_conversion() {
        assert_hints(&[
            ("let x = 1; if x {}", "x != 0"),
            ("let x = 1; !x", "x != 0"),
            ("let m = #{}; m?.a * 2", "() comes from"),
            ("let m = #{}; let key = 1; m[key]", "whose keys are strings"),
            ("[1].length", "len()"),
            ("for text in [\"a\"] { print(text.name); }", "is a string, not a map"),
            ("let n = 1; n.len", "is an integer, not a map"),
            ("let n = 1.5; n.abs", "abs()"),
            ("let list = []; list.name", "list[0].name"),
            ("let list = []; list[\"name\"]", "only maps have keys"),
            ("10 / \"2\"", "parse_int"),
            ("let m = #{}; for key in m {}", "map.keys()"),
            ("let m = #{}; for (key, value) in m {}", "is the index"),
            ("const A = []; A.push(1);", "with let"),
        ]);
    }
}
