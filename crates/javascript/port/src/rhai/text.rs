//! Escapes arbitrary text for use in Rhai's strings and comments.

pub(super) fn quoted(text: &str) -> String {
    let mut token = String::from('"');
    for letter in text.chars() {
        match letter {
            '"' => token.push_str("\\\""),
            '\\' => token.push_str("\\\\"),
            '\n' => token.push_str("\\n"),
            '\t' => token.push_str("\\t"),
            '\r' => token.push_str("\\r"),
            _ if letter.is_control() => token.push_str(&format!("\\u{:04x}", u32::from(letter))),
            _ => token.push(letter),
        }
    }

    token + "\""
}

/// A raw string, where that saves backslashes and is possible.
pub(super) fn raw(text: &str) -> String {
    if text.contains('\\') && !text.contains('"') && !text.contains(char::is_control) {
        return format!("#\"{text}\"#");
    }
    quoted(text)
}

/// Returns whether a string can be written between backticks without escaping, even if `${` follows it.
pub(crate) fn is_verbatim(text: &str) -> bool {
    let has_special = text.contains(['`', '\\']) || text.contains(|letter: char| letter.is_control() && letter != '\n');
    !has_special && !text.contains("${") && !text.ends_with('$')
}

/// Formats a line comment, avoiding `///` and `//!`: Rhai treats those as doc comments and restricts their position.
pub(super) fn comment(text: &str) -> String {
    let text = text.trim_end();
    match text.strip_prefix(['/', '!']) {
        // `/// text` and `//! text` become `// text`
        Some(rest) if !rest.starts_with(['/', '!']) => format!("//{rest}"),
        // `//// text` is no documentation, and stays
        _ if text.starts_with("//") => format!("//{text}"),
        // `//!! text` becomes `// !! text`
        Some(_) => format!("// {text}"),
        // `// text` stays
        None => format!("//{text}"),
    }
}
