//! ArangoDB's conventions for the value of an option, which hold for arangosh's options and for `arangod`.
//!
//! Placeholders are replaced first, and the result is then read according to the [`ValueKind`] of the option.

use std::path::PathBuf;
use std::sync::LazyLock;

/// The type of an option.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ValueKind {
    /// Its value may be omitted.
    Boolean,
    /// It may have a unit and a comment, as in `4KB # the default`.
    Integer,
    /// It may have a comment. ArangoDB ignores a unit here and takes `5m` for 5, so we accept none.
    Decimal,
    Text,
}

impl ValueKind {
    /// Returns a number without its unit and its comment. An invalid one is left for the option's parser to report.
    pub(crate) fn normalize(self, text: &str) -> String {
        let number = text.split('#').next().unwrap_or_default().trim();
        match self {
            Self::Integer => apply_unit(number).map_or_else(|| number.to_owned(), |product| product.to_string()),
            Self::Decimal => number.to_owned(),
            Self::Boolean | Self::Text => text.to_owned(),
        }
    }
}

/// Multiplies a number by its unit. The result is wide enough for any product, so the option's parser checks the range.
fn apply_unit(text: &str) -> Option<u128> {
    let digits = text.trim_end_matches(|letter: char| letter.is_ascii_alphabetic());
    let factor: u128 = match text[digits.len()..].to_ascii_lowercase().as_str() {
        "" | "b" => 1,
        "k" | "kb" => 1_000,
        "m" | "mb" => 1_000_000,
        "g" | "gb" => 1_000_000_000,
        "t" | "tb" => 1_000_000_000_000,
        "kib" => 1 << 10,
        "mib" => 1 << 20,
        "gib" => 1 << 30,
        "tib" => 1 << 40,
        _ => return None,
    };
    let count: u64 = digits.parse().ok()?;
    Some(u128::from(count) * factor)
}

/// The directory of `@TEMP_BASE_DIR@`. As in ArangoDB, each process has its own. It is kept, since it may hold a log.
static TEMP_BASE_DIR: LazyLock<PathBuf> = LazyLock::new(|| {
    // If nothing can be created there, the option that uses the directory reports why.
    tempfile::TempDir::with_prefix("agencysh_").map_or_else(|_| std::env::temp_dir(), tempfile::TempDir::keep)
});

/// The replacement for `@NAME@` if neither a definition nor a variable has this name.
pub(super) fn built_in_placeholder(name: &str) -> Option<String> {
    match name {
        "PID" => Some(std::process::id().to_string()),
        "TEMP_BASE_DIR" => Some(TEMP_BASE_DIR.display().to_string()),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_numbers_have_comments_and_only_integers_have_units() {
        for (kind, text, expected) in [
            (ValueKind::Integer, "4KB", "4000"),
            (ValueKind::Integer, " 1GiB\t# the default", "1073741824"),
            (ValueKind::Integer, "7b#", "7"),
            (ValueKind::Integer, "18446744073709551615k", "18446744073709551615000"),
            (ValueKind::Integer, "1.5k", "1.5k"),
            (ValueKind::Integer, "3x # y", "3x"),
            (ValueKind::Integer, "k", "k"),
            (ValueKind::Decimal, "0.5 # seconds", "0.5"),
            (ValueKind::Decimal, "5m", "5m"),
            (ValueKind::Text, "1k # word", "1k # word"),
        ] {
            assert_eq!(kind.normalize(text), expected, "{text}");
        }
    }
}
