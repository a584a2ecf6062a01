//! Turns the Rhai of an entry into that of a script, for `transcript`.

use std::collections::{BTreeSet, HashMap};
use std::ops::Range;

use agencysh_runtime::script::engine::LAST_VALUE_VARIABLE;
use agencysh_syntax::index::{Declaration, DeclarationKind, ScriptIndex};
use serde_json::Value;

use super::tokens::{Token, TokenKind, depth_after, tokenize};

/// The words with which a statement begins that may not be an expression.
const STATEMENT_WORDS: [&str; 8] = ["do", "for", "if", "loop", "switch", "try", "while", "{"];

/// The common functions that do not keep the closure which they get.
#[rustfmt::skip]
const CALLING_AT_ONCE: [&str; 13] = [
    "all", "count_by", "filter", "find", "for_each", "group_by", "map", "order", "order_by", "poll", "reduce", "some",
    "sort",
];

/// The definition of a function.
#[derive(Clone)]
pub(super) struct SavedFunction {
    pub(super) name: String,
    /// The code up to the parameters, such as `fn int.twice`, and their number.
    pub(super) signature: (String, usize),
    pub(super) text: String,
}

/// Cuts the functions out of code, and returns them with the remaining statements.
pub(super) fn take_functions(code: &str) -> (Vec<SavedFunction>, String) {
    let index = ScriptIndex::new(code.to_owned());
    let (mut functions, mut statements, mut copied) = (Vec::new(), String::new(), 0);
    for function in index.functions() {
        let range = extent(&index, function);
        functions.push(SavedFunction {
            name: code[function.range.clone()].to_owned(),
            signature: signature(&index, function),
            text: format!("{}\n", code[range.clone()].trim_end()),
        });
        statements += code.get(copied..range.start).unwrap_or_default();
        copied = range.end;
    }
    statements += &code[copied..];
    (
        functions,
        terminated(statements.trim().trim_start_matches([';', ' ', '\n'])),
    )
}

fn code_tokens(code: &str) -> Vec<Token> {
    tokenize(code).into_iter().filter(|token| !token.is_trivia()).collect()
}

/// Replaces the words for which `replacement` returns another. It gets each with the text of the next token.
fn with_words(code: &str, mut replacement: impl FnMut(&str, &str) -> Option<String>) -> String {
    let tokens = code_tokens(code);
    let (mut changed, mut copied) = (String::new(), 0);
    for (index, token) in tokens.iter().enumerate() {
        let is_of_module = index > 0 && tokens[index - 1].text(code) == "::";
        let next = tokens.get(index + 1).map_or("", |next| next.text(code));
        if token.kind == TokenKind::Word
            && !is_of_module
            && let Some(word) = replacement(token.text(code), next)
        {
            changed.extend([&code[copied..token.start], &word]);
            copied = token.end;
        }
    }
    changed + &code[copied..]
}

/// Writes `_` as the variable that it stands for. Also returns whether the code uses that.
pub(super) fn with_last_variable(code: &str) -> (String, bool) {
    let mut is_used = false;
    let changed = with_words(code, |word, next| {
        let is_last = word == LAST_VALUE_VARIABLE || (word == "_" && next != "=>");
        is_used |= is_last;
        is_last.then(|| LAST_VALUE_VARIABLE.to_owned())
    });
    (changed, is_used)
}

/// Gives the calls and the definitions of functions their `new_names`.
pub(super) fn with_renamed_functions(code: &str, new_names: &HashMap<String, String>) -> String {
    with_words(code, |word, next| new_names.get(word).filter(|_| next == "(").cloned())
}

/// Returns whether code calls one of these functions.
pub(super) fn calls(code: &str, names: &BTreeSet<String>) -> bool {
    let tokens = code_tokens(code);
    let mut pairs = tokens.windows(2);
    pairs.any(|pair| pair[1].text(code) == "(" && names.contains(pair[0].text(code)))
}

/// Returns whether code uses one of these functions in a way that a new name cannot follow: it passes the function on,
/// keeps a closure that may call it, or calls a method of that name.
pub(super) fn keeps_function(code: &str, names: &BTreeSet<String>) -> bool {
    let texts: Vec<&str> = code_tokens(code).iter().map(|token| token.text(code)).collect();
    let is_kept = |near: &[&str]| match near {
        ["Fn", "(", name] => names.contains(name.trim_matches('"')),
        ["(" | "," | "=" | "[" | ":", name, ")" | "," | ";" | "]" | "}"] | ["." | "?.", name, "("] => {
            names.contains(*name)
        }
        _ => false,
    };
    let is_kept_closure = |near: &[&str]| match near {
        [function, "(", "|" | "||"] => !CALLING_AT_ONCE.contains(function),
        [_, "=" | ":" | "[" | "," | "{" | ";" | "return", "|" | "||"] => true,
        _ => false,
    };
    let has_kept_closure = matches!(texts.first(), Some(&"|" | &"||")) || texts.windows(3).any(is_kept_closure);
    texts.windows(3).any(is_kept) || (has_kept_closure && calls(code, names))
}

/// Lets statements print the value of the last one, and store it as the last value if it `is_kept`.
pub(super) fn with_printed_value(statements: &str, is_kept: bool) -> String {
    let mut tokens = code_tokens(statements);
    let end = tokens.last().map_or(0, |last| last.end);
    while tokens.pop_if(|last| last.text(statements) == ";").is_some() {}

    let (mut first, mut depth) = (0, 0);
    for (index, token) in tokens.iter().enumerate() {
        depth = depth_after(depth, *token, statements);
        if depth == 0 && token.text(statements) == ";" {
            first = index + 1;
        }
    }
    let (Some(first), Some(last)) = (tokens.get(first), tokens.last()) else {
        return statements.to_owned();
    };

    let mut value = statements[first.start..last.end].to_owned();
    if STATEMENT_WORDS.contains(&first.text(statements)) {
        value = format!("{{ {value} }}");
    }
    let (before, after) = (&statements[..first.start], &statements[end..]);
    if is_kept {
        format!("{before}let {LAST_VALUE_VARIABLE} = {value};\nprint({LAST_VALUE_VARIABLE});{after}")
    } else {
        format!("{before}print({value});{after}")
    }
}

/// Returns the code for the plain forms of `:get`, `:set` and `:rm`.
pub(super) fn of_command(name: &str, words: &[String]) -> Option<String> {
    let mut words: Vec<&str> = words.iter().map(String::as_str).collect();
    let is_forced = words.extract_if(.., |word| ["--force", "-f"].contains(word)).count() > 0;
    words.retain(|word| *word != "--json");
    if words
        .iter()
        .any(|word| word.starts_with('-') && word.parse::<f64>().is_err())
    {
        return None;
    }

    let (operations, call) = match (name, &words[..]) {
        ("get", [path]) if !agencysh_natives::is_dump_name(path) => {
            return Some(format!("agency::get({});\n", quoted(path)));
        }
        ("set", [path, text]) => {
            let path = quoted(path);
            let value = literal(&serde_json::from_str(text).unwrap_or_else(|_| Value::from(*text)));
            let operation = format!("{path}: #{{ op: \"set\", \"new\": {value} }}");
            (operation, format!("agency::set({path}, {value})"))
        }
        ("rm", paths) => {
            let operations = paths
                .iter()
                .map(|path| format!("{}: #{{ op: \"delete\" }}", quoted(path)));
            let operations = operations.collect::<Vec<_>>().join(", ");
            (operations.clone(), format!("agency::write([[#{{ {operations} }}]])"))
        }
        _ => return None,
    };

    let guard = format!("assert(agency::preview([[#{{ {operations} }}]]).lost.is_empty(), \"data would be lost\");\n");
    Some(format!("{}{call};\n", if is_forced { "" } else { &guard }))
}

/// Returns an expression for a value.
pub(super) fn literal(value: &Value) -> String {
    match value {
        Value::String(text) => quoted(text),
        _ if value.is_boolean() || value.is_i64() => value.to_string(),
        _ => format!("json::parse({})", quoted(&value.to_string())),
    }
}

/// Returns the literal for a string.
pub(super) fn quoted(text: &str) -> String {
    let mut literal = String::from('"');
    for letter in text.chars() {
        match letter {
            '"' | '\\' => literal.extend(['\\', letter]),
            _ if letter.is_control() => literal += &format!("\\u{:04x}", u32::from(letter)),
            _ => literal.push(letter),
        }
    }
    literal + "\""
}

/// Returns code in a form after which more code can follow.
///
/// A missing `;` is inserted before any trailing comment: `f() // note` becomes `f(); // note`.
fn terminated(code: &str) -> String {
    let index = ScriptIndex::new(code.to_owned());
    match index.code.last() {
        Some(last) if last.text(code) != ";" => format!("{};{}\n", &code[..last.end], &code[last.end..]),
        _ => code.lines().flat_map(|line| [line, "\n"]).collect(),
    }
}

/// Returns the key under which a definition replaces an earlier one. Whitespace and `private` do not count.
fn signature(index: &ScriptIndex, function: &Declaration) -> (String, usize) {
    let head = &index.text[function.full_range.start..function.range.end];
    let count = match &function.kind {
        DeclarationKind::Function { parameters, .. } => parameters.len(),
        _ => 0,
    };
    (head.trim_start_matches("private").split_whitespace().collect(), count)
}

/// Returns the bytes of a function, with its doc comment and its line break.
fn extent(index: &ScriptIndex, function: &Declaration) -> Range<usize> {
    let Range { start, end } = function.full_range;
    // The doc comment lies between the end of the previous token, or the start of the text, and the function.
    let previous = index.token_at(start).checked_sub(1).map_or(0, |at| index.code[at].end);
    let doc_comment = index.comments.iter().find(|comment| {
        (previous..start).contains(&comment.start) && function.comment.starts_with(comment.text(&index.text))
    });

    let start = doc_comment.map_or(start, |comment| comment.start);
    let mut end = end.min(index.text.len());
    if index.text[end..].starts_with('\n') {
        end += 1;
    }
    start..end
}
