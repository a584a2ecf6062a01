//! Escapes arbitrary text for use in Rhai's strings and comments.

use agencysh_syntax::tokens::string_literal;

/// A raw string, where that saves backslashes and is possible.
pub(super) fn raw(text: &str) -> String {
    if text.contains('\\') && !text.contains('"') && !text.contains(char::is_control) {
        return format!("#\"{text}\"#");
    }
    string_literal(text)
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
