//! Number literals.

/// A literal's value.
pub(crate) fn value(literal: &str) -> Option<f64> {
    let literal = literal.replace('_', "").to_lowercase();
    let radix = |prefix: &str, radix| {
        literal
            .strip_prefix(prefix)
            .and_then(|digits| u64::from_str_radix(digits, radix).ok())
    };
    #[allow(clippy::cast_precision_loss, reason = "JavaScript has floating point numbers only")]
    let whole = [("0x", 16), ("0o", 8), ("0b", 2), ("0", 8)]
        .into_iter()
        .find_map(|(prefix, base)| radix(prefix, base))
        .map(|n| n as f64);
    whole.or_else(|| literal.parse().ok())
}

/// Returns whether a value is an integer that both languages hold exactly.
pub(crate) fn is_whole(value: f64) -> bool {
    value.fract() == 0.0 && value.abs() < 9_007_199_254_740_993.0
}

/// The literal in Rhai; `None` for a `BigInt`.
pub(crate) fn rhai(literal: &str) -> Option<String> {
    Some(match value(literal)? {
        value if is_whole(value) => {
            let hex = literal.to_lowercase();
            if hex.starts_with("0x") || hex.starts_with("0b") || hex.starts_with("0o") {
                return Some(hex);
            }
            format!("{value:.0}")
        }
        value if value.is_finite() => format!("{value:?}"),
        _ => return None,
    })
}

/// The name of the member that a number means as a key.
pub(crate) fn key(literal: &str) -> String {
    value(literal).map_or_else(|| literal.to_owned(), |value| format!("{value}"))
}
