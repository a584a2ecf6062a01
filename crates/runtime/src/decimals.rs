//! Formats floats with a fixed number of decimals.

/// Number of decimal digits that show whether a float lies exactly between two rounded values.
const TIE_DIGITS: usize = 30;

/// Moves a number away from zero if the digits after the rounded ones are exactly one half: Rust rounds these to even.
fn round_ties_away(number: f64, digits: &str) -> f64 {
    let rest = &digits[digits.len() - TIE_DIGITS..];
    let is_tie = rest.starts_with('5') && rest[1..].bytes().all(|digit| digit == b'0');
    if is_tie {
        number.signum() * number.abs().next_up()
    } else {
        number
    }
}

/// Formats a finite number with a fixed number of decimals; ties are rounded away from zero.
pub fn fixed(number: f64, digits: usize) -> String {
    let number = round_ties_away(number, &format!("{number:.*}", digits + TIE_DIGITS));
    let text = format!("{number:.digits$}");
    // JavaScript writes -0 without a sign
    if number == 0.0 {
        text.trim_start_matches('-').to_owned()
    } else {
        text
    }
}

/// Formats a finite number as `1.25e3`, with a fixed number of decimals; ties are rounded away from zero.
pub fn exponential(number: f64, digits: usize) -> String {
    let exact = format!("{number:.*e}", digits + TIE_DIGITS);
    let number = round_ties_away(number, exact.split('e').next().unwrap_or_default());
    format!("{number:.digits$e}")
}
