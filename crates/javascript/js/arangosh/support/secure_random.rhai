//! Random strings that do not depend on the seed. Ported scripts use them as passwords, and failures print the seed.
//!
//! ```rhai
//! import "<stdlib>/arangosh/support/secure_random" as secure_random;
//! assert::equal(secure_random::digits(6).len(), 6);
//! ```

/// Returns `length` random digits.
///
/// `secure_random::digits(length: integer) -> string`
fn digits(length) { salt_without(length, "[^0-9]") }

/// Returns `length` random letters and digits.
///
/// `secure_random::alphanumeric(length: integer) -> string`
fn alphanumeric(length) { salt_without(length, "[^0-9A-Za-z]") }

/// Draws random characters, and discards those that match the pattern `unwanted`, until there are `length` of them.
private fn salt_without(length, unwanted) {
    let text = "";
    do {
        text += regex::replace(random::salt(length), unwanted, "");
    } while text.len() < length;
    text.sub_string(0, length.to_int())
}
