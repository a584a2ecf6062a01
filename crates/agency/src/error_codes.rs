//! ArangoDB's error numbers with their names and standard messages.

use std::sync::LazyLock;

/// The first line describes the table.
const ERROR_CODES_TSV: &str = include_str!("error_codes.tsv");

/// An error of ArangoDB.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ErrorCode {
    /// Its number, `errorNum` in responses.
    pub number: u32,
    /// Its name without `ERROR_`, such as `ARANGO_CONFLICT`.
    pub name: &'static str,
    /// Its standard message.
    pub message: &'static str,
}

static ERROR_CODES: LazyLock<Vec<ErrorCode>> = LazyLock::new(|| {
    let lines = ERROR_CODES_TSV.lines().skip(1).filter_map(|line| {
        let mut fields = line.split('\t');
        let number = fields.next()?.parse().ok()?;
        Some(ErrorCode {
            number,
            name: fields.next()?,
            message: fields.next()?,
        })
    });
    lines.collect()
});

/// All errors, sorted by number.
pub fn error_codes() -> &'static [ErrorCode] {
    &ERROR_CODES
}

/// Finds an error by its number.
pub fn error_code(number: u32) -> Option<&'static ErrorCode> {
    let position = ERROR_CODES.binary_search_by_key(&number, |error| error.number).ok()?;
    Some(&ERROR_CODES[position])
}

/// Finds an error by its name, with or without `ERROR_`.
pub fn error_code_named(name: &str) -> Option<&'static ErrorCode> {
    let name = name.strip_prefix("ERROR_").unwrap_or(name);
    ERROR_CODES.iter().find(|error| error.name == name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_line_of_the_table_is_an_error() {
        assert_eq!(error_codes().len(), ERROR_CODES_TSV.lines().count() - 1);
        assert!(error_codes().is_sorted_by(|one, next| one.number < next.number));
        let leader = error_code(1489).map(|error| error.name);
        assert_eq!(leader, Some("CLUSTER_SHARD_LEADER_REFUSES_REPLICATION"));
        assert_eq!(error_code(5), error_codes().get(5));
        assert_eq!(error_code(999_999), None);
    }
}
