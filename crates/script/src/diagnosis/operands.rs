//! Operands of the wrong type, and values that are `()`.

use super::context::ErrorContext;
use super::corrections;
use crate::in_place::IN_PLACE;

const TO_NUMBER: &str = "parse_int(text) and parse_float(text) convert strings to numbers";

/// `x & 1 != 0`
pub(super) fn bit_operation_hint(operator: &str, context: &ErrorContext) -> Option<String> {
    let (line, column) = context.line().filter(|_| ["&", "|", "^"].contains(&operator))?;
    Some(format!("write: {}", corrections::with_grouped_bits(&line, column)?.trim()))
}

/// Explains why an operator does not take its operands.
pub(super) fn operand_hint(types: &str, context: &ErrorContext) -> Option<String> {
    let of: Vec<&str> = types.split(", ").collect();
    if of.len() == 1 && context.split_text().is_some_and(|(_, after)| after.starts_with('!')) {
        return corrections::correct_condition(context, types).or_else(|| {
            Some("! takes true and false only: write x == 0, x == () or x == \"\"".to_owned())
        });
    }
    if of.contains(&"()") {
        return Some(unit_hint(context));
    }
    let has = |one: &str| of.contains(&one);
    if of == ["string"] {
        return Some(TO_NUMBER.to_owned());
    }
    let operator = context.split_text().and_then(|(_, after)| after.chars().next());
    if operator == Some('*') && of[0] == "string" {
        return Some(format!("{TO_NUMBER}; text.repeat(3) repeats a string"));
    }
    if operator == Some('-') && of == ["string", "string"] {
        return Some(
            "parse_int(text) converts a string to a number; text.replaced(part, \"\") removes a part"
                .to_owned(),
        );
    }
    if operator == Some('+') && has("array") {
        return Some("an element is added in brackets: list + [x]".to_owned());
    }
    if has("i64") && has("f64") {
        return Some(
            "integers and floats cannot be mixed here: convert with x.to_int() or x.to_float()"
                .to_owned(),
        );
    }
    if (has("string") || has("char")) && (has("i64") || has("f64")) {
        return Some(format!("`${{x}}` converts a number to a string; {TO_NUMBER}"));
    }
    None
}

/// Returns the path of a member at the end of a text: `map.list`, `map[key]`.
fn missing_member(receiver: &str) -> Option<&str> {
    let is_part = |letter: char| letter.is_alphanumeric() || "_.[]\"".contains(letter);
    let start = receiver.rfind(|letter| !is_part(letter));
    let member = &receiver[start.map_or(0, |at| at + 1)..];
    let is_whole = member.starts_with(|letter: char| letter.is_alphabetic() || letter == '_');
    (is_whole && member.contains(['.', '['])).then_some(member)
}

/// Explains why a value may be `()`.
pub(super) fn unit_hint(context: &ErrorContext) -> String {
    // `text.trim().len()`
    if let Some(call) = context.receiver().and_then(|receiver| receiver.strip_suffix(')'))
        && let Some((name, ..)) = IN_PLACE.iter().find(|(name, ..)| {
            call.rsplit_once('(').is_some_and(|(before, _)| before.ends_with(&format!(".{name}")))
        })
    {
        return format!(
            "{name}() changes its value in place and returns (); call it in a statement of its own, then use the value"
        );
    }
    // `map.list.push(1)`
    if let Some(member) = context.receiver().and_then(missing_member) {
        return format!(
            "{member} is (): maps return that for missing keys; {member} = {member} ?? [] creates the key with an array, `?.` returns ()"
        );
    }
    let line = context.line().map_or_else(String::new, |(line, _)| line);
    let uses = |name: &str| {
        line.split(|c: char| !c.is_alphanumeric() && c != '_').any(|word| word == name)
    };
    let script = context.text.as_deref().unwrap_or_default();
    let changed = script.lines().enumerate().find_map(|(number, line)| {
        let (variable, value) = line.split_once(" = ")?;
        let variable = variable.split_whitespace().last().filter(|variable| uses(variable))?;
        let (_, call) = value.rsplit_once('.')?;
        let (name, ..) =
            IN_PLACE.iter().find(|(name, ..)| call.starts_with(&format!("{name}(")))?;
        (!variable.is_empty()).then_some((number + 1, *name))
    });
    match changed {
        Some((line, name)) => format!(
            "a value is () here: {name}() in line {line} changes its value in place and returns (); call it first, then use the value"
        ),
        None => "a value is () here: missing keys and paths return (), and so do methods that change their value in place; x ?? other replaces ()".to_owned(),
    }
}
