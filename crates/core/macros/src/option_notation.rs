//! Reads the options in a doc comment, whose notation `agencysh_runtime::options` describes.

const TYPES: &[&str] = &[
    "any", "array", "blob", "boolean", "function", "integer", "map", "number", "seconds", "string",
];

/// Returns the Rust code of a function's `Signature`, or says which declaration does not parse.
///
/// The comments are given without their markers.
///
/// A function that declares no options gets those in the comment of its module.
pub(crate) fn signature(function: &str, comment: &str, module_comment: &str) -> Result<String, String> {
    let mut declarations = declarations(comment);
    if declarations.is_empty() {
        declarations = self::declarations(module_comment);
    }

    let mut entries = Vec::new();
    for text in &declarations {
        let entry = match text.strip_prefix("Options of `") {
            Some(rest) => shared_entry(function, rest),
            None => text.strip_prefix("Option `").and_then(own_entry),
        };
        entries.push(entry.ok_or_else(|| format!("{function} has an invalid declaration of options: {text}"))?);
    }

    Ok(format!(
        "::agencysh_runtime::options::Signature {{ function: {function:?}, entries: &[{}] }}",
        entries.join(", ")
    ))
}

/// Returns the declarations in a comment, each with its indented lines.
fn declarations(comment: &str) -> Vec<String> {
    let mut found = Vec::<String>::new();
    // This is true while an indented line would continue the last declaration. Each line still begins with the space
    // that followed its comment marker.
    let mut is_open = false;
    for line in comment.lines() {
        match found.last_mut() {
            Some(last) if is_open && line.starts_with("  ") => *last += &format!(" {}", line.trim()),
            _ => {
                is_open = line.starts_with(" Option `") || line.starts_with(" Options of `");
                if is_open {
                    found.push(line.trim().to_owned());
                }
            }
        }
    }
    found
}

/// Reads ``name: types = default`: description``.
///
/// Returns the Rust code of an `Entry::Own`, or `None` if the text is malformed.
fn own_entry(text: &str) -> Option<String> {
    let (code, rest) = text.split_once('`')?;
    let description = if rest == "." { "" } else { rest.strip_prefix(": ")? };
    let (name, rest) = code.split_once(": ")?;
    let (types, default) = match rest.split_once(" = ") {
        Some((types, json)) => (types, Some(json)),
        None => (rest, None),
    };

    // The types of handles, such as `Server`, begin with a capital letter.
    let is_type = |name: &&str| TYPES.contains(name) || name.starts_with(char::is_uppercase);
    let types: Vec<&str> = types.split(" | ").collect();
    if !types.iter().all(is_type) || !default.is_none_or(is_json) {
        return None;
    }

    Some(format!(
        "::agencysh_runtime::options::Entry::Own(::agencysh_runtime::options::Declaration {{ \
         name: {name:?}, types: &{types:?}, default: {default:?}, description: {description:?} }})"
    ))
}

/// Accepts the JSON that defaults need: scalars, `{}`, and arrays of scalars.
fn is_json(text: &str) -> bool {
    if let Some(elements) = text.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
        return elements.split_terminator(", ").all(is_json);
    }
    let is_string = text.len() > 1 && text.starts_with('"') && text.ends_with('"');
    is_string || matches!(text, "true" | "false" | "{}") || text.parse::<f64>().is_ok_and(f64::is_finite)
}

/// Reads ``function` only `a` and `b`.``, or the same with `except`.
///
/// Returns the Rust code of an `Entry::Shared`, with which the function `user` takes over options of another one. If
/// that has no namespace, it is in the namespace of `user`.
fn shared_entry(user: &str, text: &str) -> Option<String> {
    let (function, rest) = text.split_once('`')?;
    let namespace = if function.contains("::") {
        ""
    } else {
        user.split_inclusive("::").next()?
    };

    // The rest alternates between words and names.
    let words: Vec<&str> = rest.split('`').step_by(2).map(str::trim).collect();
    let names: Vec<&str> = rest.split('`').skip(1).step_by(2).collect();
    let is_only = match words[..] {
        // Taking all options is the same as `except` with no names.
        ["."] => false,
        [first @ ("only" | "except"), ref between @ .., "."]
            if between.iter().all(|word| matches!(*word, "," | "and")) =>
        {
            first == "only"
        }
        _ => return None,
    };
    Some(format!(
        "::agencysh_runtime::options::Entry::Shared {{ function: \"{namespace}{function}\", \
         is_only: {is_only}, names: &{names:?} }}"
    ))
}

#[cfg(test)]
mod tests {
    use super::signature;

    #[test]
    fn options_are_declared_by_the_function_by_another_one_or_by_the_module() {
        let comment =
            " Text.\n Option `to: string | map = {}`: one\n   `two`.\n Options of `g` only `a` and `b`.\n End.\n";
        let code = signature("n::f", comment, " Option `timeout: seconds`.\n").unwrap();
        assert!(
            code.contains(r#"name: "to", types: &["string", "map"], default: Some("{}"), description: "one `two`.""#)
        );
        assert!(code.contains(r#"function: "n::g", is_only: true, names: &["a", "b"]"#) && !code.contains("timeout"));
        assert!(
            signature("n::f", " Text.\n", " Option `timeout: seconds`.\n")
                .unwrap()
                .contains("timeout")
        );
    }

    #[test]
    fn a_declaration_that_does_not_parse_is_refused() {
        for line in [
            " Option `wait`.",
            " Option `wait: bool`.",
            " Option `wait: boolean = yes`.",
            " Option `wait: boolean` waits.",
            " Options of `g` without `a`.",
            " Options of `g` except `a.",
        ] {
            assert!(signature("n::f", line, "").unwrap_err().contains(line.trim()), "{line}");
        }
    }
}
