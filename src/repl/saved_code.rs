//! Turns the Rhai of an entry into that of a script, for `transcript`.

use agencysh_runtime::script::engine::LAST_VALUE_VARIABLE;
use agencysh_syntax::index::ScriptIndex;
use agencysh_syntax::tokens::string_literal;
use serde_json::Value;

use super::tokens::{Token, last_value_offsets, tokenize};

/// The words with which a statement begins that may not be an expression.
const STATEMENT_WORDS: [&str; 8] = ["do", "for", "if", "loop", "switch", "try", "while", "{"];

fn code_tokens(code: &str) -> Vec<Token> {
    tokenize(code).into_iter().filter(|token| !token.is_trivia()).collect()
}

/// Writes `_` as the variable that it stands for. Also returns whether the code uses that.
pub(super) fn with_last_variable(code: &str) -> (String, bool) {
    let mut changed = code.to_owned();
    for at in last_value_offsets(code).into_iter().rev() {
        changed.replace_range(at..=at, LAST_VALUE_VARIABLE);
    }

    let tokens = tokenize(&changed);
    let is_used = tokens.iter().any(|token| token.text(&changed) == LAST_VALUE_VARIABLE);
    (changed, is_used)
}

/// Returns the paths after `import`, `require(` and `load(`, in either language; `None` for one that is computed.
pub(super) fn module_paths(code: &str) -> Vec<Option<&str>> {
    const QUOTES: [char; 3] = ['"', '\'', '`'];

    let texts: Vec<&str> = code_tokens(code).iter().map(|token| token.text(code)).collect();
    let paths = (0..texts.len()).filter_map(|at| match texts[at..] {
        ["import", path] | ["import", path, "as" | ";", ..] | ["require" | "load", "(", path, ")", ..] => {
            Some(path.strip_prefix(QUOTES).and_then(|rest| rest.strip_suffix(QUOTES)))
        }
        ["import", ..] | ["require" | "load", "(", ..] => Some(None),
        _ => None,
    });
    paths.collect()
}

/// Lets statements print the value of the last one, and store it as the last value if it `is_kept`.
pub(super) fn with_printed_value(statements: &str, is_kept: bool) -> String {
    let mut tokens = code_tokens(statements);
    let end = tokens.last().map_or(0, |last| last.end);
    while tokens.pop_if(|last| last.text(statements) == ";").is_some() {}

    let mut first = 0;
    let mut depth = 0;
    for (index, token) in tokens.iter().enumerate() {
        depth = token.depth_after(depth, statements);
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
    let before = &statements[..first.start];
    let after = &statements[end..];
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
            return Some(format!("agency::get({});\n", string_literal(path)));
        }
        ("set", [path, text]) => {
            let path = string_literal(path);
            let value = literal(&serde_json::from_str(text).unwrap_or_else(|_| Value::from(*text)));
            let operation = format!("{path}: #{{ op: \"set\", \"new\": {value} }}");
            (operation, format!("agency::set({path}, {value})"))
        }
        ("rm", paths) => {
            let operations = paths
                .iter()
                .map(|path| format!("{}: #{{ op: \"delete\" }}", string_literal(path)));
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
        Value::String(text) => string_literal(text),
        _ if value.is_boolean() || value.is_i64() => value.to_string(),
        _ => format!("json::parse({})", string_literal(&value.to_string())),
    }
}

/// Returns code in a form after which more code can follow.
///
/// A missing `;` is inserted before any trailing comment: `f() // note` becomes `f(); // note`.
pub(super) fn terminated(code: &str) -> String {
    let index = ScriptIndex::new(code.to_owned());
    match index.code.last() {
        Some(last) if last.text(code) != ";" => format!("{};{}\n", &code[..last.end], &code[last.end..]),
        _ => code.lines().flat_map(|line| [line, "\n"]).collect(),
    }
}
