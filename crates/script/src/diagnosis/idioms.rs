//! Hints for syntax of other languages, found by the text around a syntax error.

use super::context::ErrorContext;
use super::{corrections, equivalents};

const CLOSURE: &str = "closures are written |x| x + 1, and with several statements |x| { … }";
const TERNARY: &str = "there is no ?: operator; if is a value: if x > 0 { \"a\" } else { \"b\" }";
const MAP: &str = "maps are written #{ a: 1, \"b\": 2 }";
const LOOP: &str = "loops are written: for i in 0..3 { … }, for x in list { … }, while x < 3 { … }";
const SPREAD: &str =
    "there is no `...`: join arrays and maps with a + b, and pass several values as one array";
const BRACES: &str = "braces are required: if x > 0 { … } else { … }";
const CONDITION: &str = "conditions are true or false: write x != 0 or x != \"\", and x ?? false for a boolean that may be missing";
const IMPORT: &str =
    "modules are imported: import \"path\" as name; their functions are called name::function()";

/// Returns the Rhai equivalent of a construct of another language.
pub(super) fn hint(context: &ErrorContext) -> Option<&'static str> {
    let (before, after) = context.split_text()?;
    let line_before = before.rsplit('\n').next().unwrap_or_default();
    let statement = line_before.rsplit([';', '{', '}']).next().unwrap_or_default().trim_start();
    let before = before.trim_end();
    let (word, rest) = split_word(after);
    let rest = rest.trim_start();
    let first = statement.split(|c: char| !is_word(c)).next().unwrap_or_default();
    if equivalents::has_default_parameters(&context.line()?.0) {
        return Some(
            "closures have no default values: define two functions, fn f(a) { f(a, 1) } and fn f(a, b) { … }",
        );
    }
    Some(match word {
        "fn" | "default" | "function" | "class" if last_word(before) == "export" => {
            "variables are exported: export const NAME = 1; functions need no export, private fn hides one"
        }
        "case" | "default" if !before.ends_with("::") => {
            "cases are written: switch x { 1 => { … } 2 | 3 => \"few\", _ => \"many\" }; there is no break"
        }
        "of" => LOOP,
        "instanceof" => {
            "type_of(x) returns the type: \"string\", \"i64\", \"f64\", \"bool\", \"array\", \"map\", \"Fn\", \"()\""
        }
        "fn" => CLOSURE,
        _ if rest.starts_with("=>") || after.starts_with("=>") => CLOSURE,
        _ if before.ends_with('(') && last_word(&before[..before.len() - 1]) == "function" => {
            CLOSURE
        }
        "new" if rest.starts_with(char::is_alphabetic) => constructor(split_word(rest).0),
        "let" | "const" | "var" if before.ends_with("for (") || before.ends_with("for(") => LOOP,
        _ if after.starts_with("...") => SPREAD,
        _ if after.starts_with('~') => "write (x ^ -1) to invert the bits",
        _ if after.starts_with('>') && before.ends_with(">>") => {
            "there is no >>>: write (x & 0xffffffff) >> n, or x & 0xffffffff for >>> 0"
        }
        _ if after.starts_with('[') && before.ends_with("#{") => {
            "computed keys are set one by one: let map = #{}; map[key] = value;"
        }
        _ if after.starts_with('?') => TERNARY,
        _ if line_before.trim_start().starts_with("import ") => IMPORT,
        _ if after.starts_with('(') && before.ends_with([')', ']']) => {
            "a function that is a result or an element is called with .call(…): f(1).call(2)"
        }
        "process" if rest.starts_with(".env") => {
            "env::get(\"NAME\") returns an environment variable"
        }
        _ if first == "for" && (after.starts_with(',') || word == "of") => {
            "a loop has one variable: for key in map.keys() { let value = map[key]; … }"
        }
        _ if ["let", "const"].contains(&first) && after.starts_with(',') => {
            "each variable has its own let: let a = 1; let b = 2;"
        }
        _ if ["let", "const"].contains(&last_word(before)) && after.starts_with(['[', '{']) => {
            "there is no destructuring: let a = list[0]; let b = map.b;"
        }
        _ if ["let", "const"].contains(&first)
            && !statement.contains('=')
            && after.starts_with(':') =>
        {
            "variables have no types: let x = 1;"
        }
        _ if first == "fn" && after.starts_with(':') => {
            "parameters have no types: fn name(a, b) { … }"
        }
        _ if first == "fn" && after.starts_with("->") => {
            "functions have no return type: fn name(a, b) { … }"
        }
        _ if first == "fn" && after.starts_with('=') => {
            "parameters have no defaults: define a second function with fewer parameters, fn f() { f(1) }"
        }
        "if" if !statement.is_empty() => TERNARY,
        _ if after.starts_with(':') && (before.ends_with('"') || before.ends_with('`')) => MAP,
        _ if !word.is_empty()
            && rest.starts_with(':')
            && !rest.starts_with("::")
            && before.ends_with('{')
            && !before.ends_with("#{") =>
        {
            MAP
        }
        _ if after.starts_with('=') && before.ends_with("??") => "write x = x ?? value",
        _ if after.starts_with('=') && before.ends_with("||") => {
            "write x = x ?? value, which replaces ()"
        }
        _ if after.starts_with('=') && before.ends_with("&&") => "write if x { x = value }",
        _ if after.starts_with('/') => {
            "there are no regular expression literals: regex::find(text, \"a+\")"
        }
        _ if before.ends_with('.') && after.starts_with('"') => {
            "strings are joined with a + b, or written `${a} and ${b}`"
        }
        _ if before.ends_with("++") => "write x += 1",
        _ => return None,
    })
}

/// Returns the hint for an operand or condition that is no boolean.
pub(super) fn condition_hint(context: &ErrorContext) -> String {
    let (before, after) = context.split_text().unwrap_or_default();
    let begin = before.rsplit(['\n', ';', '{']).next().unwrap_or_default();
    let end = after.split(['\n', ';', '{']).next().unwrap_or_default();
    let is_condition =
        ["if ", "while ", "until "].iter().any(|word| begin.trim_start().starts_with(word));
    if is_condition {
        return CONDITION.to_owned();
    }
    corrections::correct_operands(context).unwrap_or_else(|| match begin.contains("&&") || end.contains("&&") {
        true => "&& takes true and false only; write a ?? false for a boolean that may be missing, a?.b for the key of a map that may be missing".to_owned(),
        false => CONDITION.to_owned(),
    })
}

/// Returns the hint for a missing `{`.
pub(super) fn braces_hint(context: &ErrorContext) -> Option<&'static str> {
    let (before, _) = context.split_text()?;
    let line = before.trim_end().rsplit('\n').next()?;
    let words = ["if", "else", "for", "while", "loop"];
    line.split(|c: char| !is_word(c)).any(|word| words.contains(&word)).then_some(BRACES)
}

fn constructor(class: &str) -> &'static str {
    match class {
        "Set" => {
            "there are no sets: use the keys of a map: let set = #{}; set[key] = true; key in set"
        }
        "Map" | "Object" | "WeakMap" => "a map is written #{ a: 1 }, an empty one #{}",
        "Array" => "an array is written [1, 2], an empty one []",
        "Date" => "time::now() returns seconds since 1970, time::iso8601() a string",
        "Error" | "TypeError" | "ArangoError" => {
            "throw \"message\"; or throw errors::of_kind(\"my.kind\", \"message\");"
        }
        "RegExp" => "regular expressions are strings: regex::find(text, \"a+\")",
        "Promise" => "all calls are synchronous",
        _ => {
            "there are no classes: a function returns a map: fn job(id) { #{ id: id, rename: |id| this.id = id } }"
        }
    }
}

fn is_word(letter: char) -> bool {
    letter.is_alphanumeric() || letter == '_'
}

/// Splits a text after its first word.
fn split_word(text: &str) -> (&str, &str) {
    text.split_at(text.find(|c| !is_word(c)).unwrap_or(text.len()))
}

fn last_word(text: &str) -> &str {
    text.trim_end().rsplit(|c: char| !is_word(c)).next().unwrap_or_default()
}
