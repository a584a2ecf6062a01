//! Formats floats with a fixed number of decimals.

/// Number of decimal digits that show whether a float lies exactly between two rounded values.
const TIE_DIGITS: usize = 30;

/// JavaScript's `toFixed` switches to exponential notation at this magnitude.
const MIN_EXPONENTIAL: f64 = 1e21;

/// Formats a finite number with a fixed number of decimals. For up to 100 decimals, ties are rounded away from zero.
pub fn fixed(number: f64, digits: usize) -> String {
    match u8::try_from(digits) {
        Ok(digits @ ..=100) if number.abs() < MIN_EXPONENTIAL => {
            ryu_js::Buffer::new().format_to_fixed(number, digits).to_owned()
        }
        _ => format!("{number:.digits$}"),
    }
}

/// Formats a finite number as `1.25e3`, with a fixed number of decimals; ties are rounded away from zero.
pub fn exponential(number: f64, digits: usize) -> String {
    // Format extra digits to see what rounding would drop. For 1250 with one decimal, `kept` is `1.2` and `rest` is
    // `500…0`, which is a tie. The text of a finite number always has an `e`.
    let exact = format!("{number:.*e}", digits + TIE_DIGITS);
    let (mantissa, exponent) = exact.split_once('e').unwrap_or_default();
    let (kept, rest) = mantissa.split_at(mantissa.len().saturating_sub(TIE_DIGITS));
    let is_tie = rest.trim_end_matches('0') == "5";

    // Rust rounds ties to even. That differs only if the last digit is even, so adding one never carries.
    let mut kept = kept.trim_end_matches('.').to_owned();
    match kept.pop().and_then(|last| last.to_digit(10)) {
        Some(last) if is_tie && last.is_multiple_of(2) => format!("{kept}{}e{exponent}", last + 1),
        _ => format!("{number:.digits$e}"),
    }
}
