//! Number literals.

/// Prefixes of integer literals, with their radix. A leading `0` alone is the legacy form of an octal number.
const RADIX_PREFIXES: [(&str, u32); 4] = [("0x", 16), ("0o", 8), ("0b", 2), ("0", 8)];

/// 2^53: from here on, a float cannot tell neighbouring integers apart.
const EXACT_INTEGER_LIMIT: f64 = 9_007_199_254_740_992.0;

/// Returns the value of a JavaScript number literal, or `None` for a `BigInt` such as `1n`.
#[allow(clippy::cast_precision_loss, reason = "JavaScript has floating point numbers only")]
pub(crate) fn value(literal: &str) -> Option<f64> {
    let literal = literal.replace('_', "").to_lowercase();

    for (prefix, radix) in RADIX_PREFIXES {
        if let Some(digits) = literal.strip_prefix(prefix)
            && let Ok(integer) = u64::from_str_radix(digits, radix)
        {
            return Some(integer as f64);
        }
    }
    literal.parse().ok()
}

/// Returns whether a value is an integer that both languages hold exactly.
pub(crate) fn is_whole(value: f64) -> bool {
    value.fract() == 0.0 && value.abs() < EXACT_INTEGER_LIMIT
}

/// The literal in Rhai; `None` for a `BigInt`.
pub(crate) fn rhai(literal: &str) -> Option<String> {
    Some(match value(literal)? {
        value if is_whole(value) => {
            let lowercase = literal.to_lowercase();
            if lowercase.starts_with("0x") || lowercase.starts_with("0b") || lowercase.starts_with("0o") {
                return Some(lowercase);
            }
            format!("{value:.0}")
        }
        // Unlike `Display`, `Debug` always writes a point or an exponent, so that Rhai reads a float.
        value if value.is_finite() => format!("{value:?}"),
        _ => return None,
    })
}

/// Returns the property name that a number literal denotes when it is used as a key.
///
/// That is the number as JavaScript prints it, with an exponent from 1e21 on and below 1e-6.
pub(crate) fn key(literal: &str) -> String {
    match value(literal) {
        Some(value) if value >= 1e21 => format!("{value:e}").replace('e', "e+"),
        Some(value) if value > 0.0 && value < 1e-6 => format!("{value:e}"),
        Some(value) => value.to_string(),
        None => literal.to_owned(),
    }
}
