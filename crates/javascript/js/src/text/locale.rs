//! `localeCompare` and `toLocaleString`.
//!
//! English is the only locale. Any other locale aborts the run, and so does an option that would have no effect.

use rhai::Dynamic;

use crate::collections::collection::entries_of;
use crate::values::coercion::{to_string, truthy};
use crate::{Call, Result, arg, error};

/// Characters that are sorted before digits and letters, in this order.
const PUNCTUATION: &str = " _-,;:!?.'\"()[]{}@*/\\&#%`^+<=>|~$";

/// Letters with diacritics, after the letter that they are sorted with.
const DIACRITICS: &[&str] = &["aàáâãäå", "cç", "eèéêë", "iìíîï", "nñ", "oòóôõöø", "uùúûü", "yýÿ"];

/// Fails for any locale other than the default and English.
fn check_locale(ctx: &Call, locale: &Dynamic) -> Result<()> {
    let name = to_string(ctx, locale)?;
    if locale.is_unit() || ["en", "en-GB", "en-US"].contains(&name.as_str()) {
        return Ok(());
    }
    Err(error::unsupported(
        ctx,
        &format!("the locale '{name}' is not supported, only 'en'"),
    ))
}

/// Checks the arguments of `toLocaleString` and similar methods, which support only one format.
pub(crate) fn check_format(ctx: &Call, args: &[Dynamic]) -> Result<()> {
    if !arg(args, 1).is_unit() {
        return Err(error::unsupported(
            ctx,
            "options of a locale's format have no translation: use toFixed or toISOString",
        ));
    }
    // British English sorts in the same way, but has its own formats.
    if to_string(ctx, arg(args, 0))? == "en-GB" {
        return Err(error::unsupported(
            ctx,
            "the formats of 'en-GB' are not supported, only those of 'en'",
        ));
    }
    check_locale(ctx, arg(args, 0))
}

/// The sort key of a string. Its fields are compared in order, so each one only breaks the ties of those before it.
#[derive(Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct CollationKey {
    weights: Vec<PrimaryWeight>,
    /// The string in lower case, with its diacritics unless they are ignored.
    lowercase: String,
    is_upper: Vec<bool>,
}

/// The sort key of a character, regardless of case and diacritics. Its fields are compared in order.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct PrimaryWeight {
    /// The position in [`PUNCTUATION`]. All other characters come after these.
    punctuation_rank: usize,
    /// For a digit in a numeric comparison, the length of its number.
    number_length: usize,
    base: char,
}

/// Options of `localeCompare`.
#[derive(Default)]
pub(crate) struct CollationOptions {
    /// Compares digit sequences as numbers, so that "DB9" sorts before "DB10".
    is_numeric: bool,
    ignores_diacritics: bool,
    ignores_case: bool,
}

impl CollationOptions {
    /// Reads the last two arguments of `a.localeCompare(b, locale, options)`.
    pub(crate) fn read(ctx: &Call, locale: &Dynamic, given: &Dynamic) -> Result<Self> {
        check_locale(ctx, locale)?;

        let mut options = Self::default();
        for entry in entries_of(ctx, given) {
            let (name, value) = entry?;
            match (to_string(ctx, &name)?.as_str(), to_string(ctx, &value)?.as_str()) {
                ("numeric", _) => options.is_numeric = truthy(&value),
                ("sensitivity", level @ ("base" | "accent" | "case" | "variant")) => {
                    options.ignores_diacritics = matches!(level, "base" | "case");
                    options.ignores_case = matches!(level, "base" | "accent");
                }
                (name, value) => {
                    let message = format!("'{name}: {value}' is not supported, only numeric and sensitivity");
                    return Err(error::unsupported(ctx, &message));
                }
            }
        }

        Ok(options)
    }

    /// Sorts by letters, then by diacritics, then lower case before upper case: "a" < "A" < "ä" < "B".
    pub(crate) fn key(&self, text: &str) -> CollationKey {
        let letters: Vec<char> = text.chars().collect();
        let mut key = CollationKey::default();
        // Each part is either a run of digits or a single other character.
        for mut part in letters.chunk_by(|a, b| a.is_ascii_digit() && b.is_ascii_digit()) {
            // Without leading zeros, a longer number is larger.
            while self.is_numeric && matches!(part, ['0', _, ..]) {
                part = &part[1..];
            }
            let length = if !part[0].is_ascii_digit() {
                // Letters come after all numbers.
                usize::MAX
            } else if self.is_numeric {
                part.len()
            } else {
                // All numbers tie in length, so their digits are compared one by one.
                0
            };

            key.is_upper
                .extend(part.iter().map(|letter| letter.is_uppercase() && !self.ignores_case));
            for letter in part.iter().flat_map(|letter| letter.to_lowercase()) {
                let base = without_diacritic(letter);
                key.weights.push(PrimaryWeight {
                    punctuation_rank: PUNCTUATION.find(base).unwrap_or(PUNCTUATION.len()),
                    number_length: length,
                    base,
                });
                key.lowercase.push(if self.ignores_diacritics { base } else { letter });
            }
        }

        key
    }
}

fn without_diacritic(letter: char) -> char {
    if letter.is_ascii() {
        return letter;
    }
    let group = DIACRITICS.iter().find(|group| group.contains(letter));
    group.and_then(|group| group.chars().next()).unwrap_or(letter)
}
