//! Selects tests by name patterns, explicit lists, file tags and shards.
//!
//! Names are checked in two steps. `Selection::may_select_from` rules out files by their path alone, so that they need
//! not be compiled, and `Selection::selects` decides on each test. For the first step, `Glob` can also tell whether a
//! prefix of a name may still lead to a match.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::TEST_PREFIX;
use super::cases::function_of_case;
use super::discovery::{canonical, file_to_run};
use super::file_tags::FileTags;

/// A pattern for complete names: `*` matches any string, `?` one character.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Glob(Vec<char>);

impl Glob {
    /// Creates a pattern.
    pub fn parse(text: &str) -> Self {
        Self(text.chars().collect())
    }

    /// Returns whether the pattern matches the complete `text`.
    pub fn matches(&self, text: &str) -> bool {
        self.positions_after(text).contains(&self.0.len())
    }

    /// The pattern as a plain word; `None` if it has a wildcard, or the form `FILE::TEST`.
    fn word(&self) -> Option<String> {
        let text: String = self.0.iter().collect();
        if text.contains(['*', '?']) || text.contains("::") {
            return None;
        }
        Some(text)
    }

    /// Returns whether the pattern can match `prefix` followed by some function name, with or without a case.
    fn matches_name_after(&self, prefix: &str) -> bool {
        let in_name = |letter: &char| letter.is_alphanumeric() || "_*?".contains(*letter);
        let names_case = self.0.contains(&'[') || self.0.contains(&']');
        self.positions_after(prefix)
            .iter()
            .any(|&at| names_case || self.0[at..].iter().all(in_name))
    }

    /// Positions in the pattern where a match can continue after `text`.
    ///
    /// All alternatives are followed at once, without backtracking. After the text `ab`, the pattern `a*c` is at 1 (the
    /// `*` takes more characters) or at 2 (`c` comes next). The length of the pattern stands for a complete match.
    fn positions_after(&self, text: &str) -> BTreeSet<usize> {
        let mut positions: BTreeSet<usize> = self.skip_stars(0).collect();
        for letter in text.chars() {
            let next = positions.iter().filter_map(|&at| match self.0.get(at)? {
                '*' => Some(at),
                '?' => Some(at + 1),
                symbol if *symbol == letter => Some(at + 1),
                _ => None,
            });
            positions = next.flat_map(|at| self.skip_stars(at)).collect();
        }
        positions
    }

    /// Returns `at` and the position after each `*` that follows it directly, since a `*` can match nothing.
    fn skip_stars(&self, at: usize) -> impl Iterator<Item = usize> {
        let stars = self.0[at..].iter().take_while(|letter| **letter == '*').count();
        at..=at + stars
    }
}

/// Every `count`-th of the sorted files, from `index` on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TestShard {
    /// Index of the part, from 0.
    pub index: usize,
    /// Number of parts.
    pub count: usize,
}

/// A string that is not a valid [`TestShard`].
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum ParseShardError {
    /// The text does not have two numbers.
    #[error("'{0}' is not of the form NUMBER/NUMBER")]
    Malformed(String),
    /// The number of the shard is out of range.
    #[error("there is no shard {number} of {count}: they are counted from 1")]
    NoSuchShard { number: usize, count: usize },
}

impl TestShard {
    /// Parses `n/m`: the n-th of m parts, counted from 1.
    ///
    /// # Errors
    /// The text has another form, or there is no such part.
    pub fn parse(text: &str) -> Result<Self, ParseShardError> {
        let (number, count) = parse_pair(text)?;
        if number == 0 || number > count {
            return Err(ParseShardError::NoSuchShard { number, count });
        }

        let index = number - 1;
        Ok(Self { index, count })
    }

    /// Returns whether the shard contains the file with this index.
    pub fn contains(self, file: usize) -> bool {
        file % self.count == self.index
    }
}

fn parse_pair(text: &str) -> Result<(usize, usize), ParseShardError> {
    let numbers = text
        .split_once('/')
        .and_then(|(first, second)| Some((first.trim().parse().ok()?, second.trim().parse().ok()?)));
    numbers.ok_or_else(|| ParseShardError::Malformed(text.to_owned()))
}

/// The parts of a path after each `/`.
fn path_suffixes(path: &str) -> impl Iterator<Item = &str> {
    path.match_indices('/').map(|(slash, _)| &path[slash + 1..])
}

/// Returns whether `word` is the name of a test in JavaScript, or a part of it with a capital letter. A translation
/// renames `testIndexCRUD` to `test_index_crud`, so case and punctuation are ignored.
fn matches_original_name(test: &str, word: &str) -> bool {
    let letters = |name: &str| {
        name.replace(|letter: char| !letter.is_alphanumeric(), "")
            .to_lowercase()
    };
    if word.contains('[') {
        false
    } else if word.contains(char::is_uppercase) {
        // `SSL` is not a part of `test_access_log`.
        let mut starts = test.match_indices('_').map(|(index, _)| index).chain([0]);
        starts.any(|start| letters(&test[start..]).starts_with(&letters(word)))
    } else {
        letters(test) == letters(word)
    }
}

/// Selects tests by the rules of another test program, including those that only running a file reveals.
pub trait TestFilter: std::fmt::Debug + Send + Sync {
    /// Returns whether a test is selected. An empty name stands for the file as a whole.
    fn selects(&self, file: &str, test: &str) -> bool;
}

/// Selected tests; all by default.
#[derive(Debug, Clone, Default)]
pub struct Selection {
    /// Patterns for `file::test` or the test name alone; tests must match one of them, if there are any. A plain
    /// word matches any part of the test's name or of its file's name (without the directories). It may be spelt
    /// as in the JavaScript from which the test was translated.
    pub filters: Vec<Glob>,
    /// Only these tests, as `file::test`, or `file` for all tests of a file.
    pub only: Option<BTreeSet<String>>,
    /// Only the tests that this selects.
    pub custom: Option<Arc<dyn TestFilter>>,
    /// Only the files of this shard.
    pub shard: Option<TestShard>,
    /// Selection by tags in file names.
    pub file_tags: FileTags,
    /// Files that were named explicitly, rather than found by searching a directory.
    pub named: BTreeSet<PathBuf>,
    /// The seeds of particular files, which override the run's seeds.
    pub seeds: BTreeMap<PathBuf, BTreeSet<u64>>,
}

impl Selection {
    /// Returns whether a test is selected. Filters also match the path without leading directories: `b_test.rhai::*`
    /// matches in `a/b_test.rhai`. The name of a function selects all its cases.
    pub fn selects(&self, file: &str, test: &str) -> bool {
        let names = || std::iter::once(test).chain(function_of_case(test));
        let is_listed = self
            .only
            .as_ref()
            .is_none_or(|only| only.contains(file) || names().any(|test| only.contains(&format!("{file}::{test}"))));
        let passes_filters = self.filters.is_empty() || names().any(|test| self.matches_filter(file, test));
        is_listed && passes_filters && self.passes_custom(file, test)
    }

    fn matches_filter(&self, file: &str, test: &str) -> bool {
        let name = format!("{file}::{test}");
        let file_name = file.rsplit('/').next().unwrap_or(file);
        self.filters.iter().any(|glob| match glob.word() {
            Some(word) => test.contains(&word) || file_name.contains(&word) || matches_original_name(test, &word),
            None => {
                glob.matches(test) || glob.matches(&name) || path_suffixes(&name).any(|suffix| glob.matches(suffix))
            }
        })
    }

    /// Returns whether a file is selected as a whole, rather than for some of its tests.
    pub(crate) fn selects_file(&self, file: &str) -> bool {
        let is_listed = self.only.as_ref().is_none_or(|only| only.contains(file));
        is_listed && self.filters.is_empty() && self.passes_custom(file, "")
    }

    fn passes_custom(&self, file: &str, test: &str) -> bool {
        self.custom.as_ref().is_none_or(|custom| custom.selects(file, test))
    }

    /// Reason to skip a file because of its tags.
    pub(crate) fn skip_reason(&self, file: &Path) -> Option<String> {
        self.file_tags.skip_reason(file, self.is_named(file))
    }

    /// Returns whether a file or its forwarder was named. A search may also have found it, under another path.
    pub(crate) fn is_named(&self, file: &Path) -> bool {
        if self.named.contains(file) {
            return true;
        }
        let file = canonical(file);
        // Only the file beside a port can forward to it, so the others need not be read.
        let is_beside = |named: &Path| canonical(&named.with_extension("rhai")) == file;
        let leads_to_file = |named: &Path| is_beside(named) && canonical(&file_to_run(named)) == file;
        self.named
            .iter()
            .any(|named| canonical(named) == file || leads_to_file(named))
    }

    /// Returns whether a file may contain selected tests; others are not even read.
    pub(crate) fn may_select_from(&self, file: &str) -> bool {
        let file_prefix = format!("{file}::");
        let is_listed = self
            .only
            .as_ref()
            .is_none_or(|only| only.iter().any(|name| name == file || name.starts_with(&file_prefix)));

        // In the names of added tests, `test` need not be followed by an underscore.
        let prefix = TEST_PREFIX.trim_end_matches('_');
        let any_test = format!("{file_prefix}{prefix}");
        let names: Vec<&str> = path_suffixes(&any_test).chain([prefix, any_test.as_str()]).collect();
        let may_match_filter = self
            .filters
            .iter()
            .any(|glob| glob.word().is_some() || names.iter().any(|name| glob.matches_name_after(name)));
        is_listed && (self.filters.is_empty() || may_match_filter)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pattern_matches_whole_names() {
        for (pattern, text) in [
            ("", ""),
            ("*", ""),
            ("a*c", "abcbc"),
            ("a?c", "abc"),
            ("*é?", "xéy"),
            ("**a", "a"),
        ] {
            assert!(Glob::parse(pattern).matches(text), "{pattern} {text}");
        }
        for (pattern, text) in [("", "a"), ("a", "ab"), ("?", ""), ("a*c", "abcd"), ("*b", "a")] {
            assert!(!Glob::parse(pattern).matches(text), "{pattern} {text}");
        }
    }

    #[test]
    fn filters_match_the_test_name_the_file_name_or_both() {
        let selects = |filter: &str| {
            let filters = vec![Glob::parse(filter)];
            Selection {
                filters,
                ..Selection::default()
            }
            .selects("tests/a_test.rhai", "test_m1_x")
        };

        for filter in [
            "test_m1_*",
            "tests/a_test.rhai::*",
            "a_test.rhai::test_m1_x",
            "*a_test*",
        ] {
            assert!(selects(filter), "{filter}");
        }

        for word in ["m1", "test_m1", "a_test.rhai", "testM1X", "testM1", "M1", "test: m1 x"] {
            assert!(selects(word), "{word}");
        }

        for filter in [
            "m2",
            "tests",
            "testM2",
            "TM1",
            "m1*",
            "a_test.rhai::test_m1",
            "est.rhai::test_m1_x",
        ] {
            assert!(!selects(filter), "{filter}");
        }
    }

    #[test]
    fn files_whose_names_cannot_match_are_left_out() {
        let may_pick = |filter: &str, file: &str| {
            let filters = vec![Glob::parse(filter)];
            Selection {
                filters,
                ..Selection::default()
            }
            .may_select_from(file)
        };

        for filter in [
            "a_test.rhai::*",
            "t/a_test.rhai::test_x",
            "*a_test*",
            "?_test.rhai::test_?",
        ] {
            assert!(may_pick(filter, "t/a_test.rhai"), "{filter}");
        }

        for filter in ["test_x", "*", "*_x", "test*", "word"] {
            assert!(may_pick(filter, "t/b_test.rhai"), "{filter}");
        }

        for filter in ["a_test.rhai::*", "t/a_test.rhai::test_x", "a_test*::*", "other*", "u/*"] {
            assert!(!may_pick(filter, "t/b_test.rhai"), "{filter}");
        }

        let only = Some(BTreeSet::from(["a".to_owned(), "b::test_x".to_owned()]));
        let failed = Selection {
            only,
            ..Selection::default()
        };
        assert!(failed.selects("a", "test_y") && failed.selects("b", "test_x"));
        assert!(!failed.selects("b", "test_y") && !failed.may_select_from("c"));
    }

    /// Spec: M89
    #[test]
    fn shards_partition_the_sorted_files() {
        for (text, files) in [("1/3", [0, 3]), ("2/3", [1, 4]), ("3/3", [2, 5])] {
            let shard = TestShard::parse(text).unwrap();
            assert!((0..6).filter(|file| shard.contains(*file)).eq(files), "{text}");
        }

        for wrong in ["0/3", "4/3", "0/0", "3", "a/b", "-1/2"] {
            assert!(TestShard::parse(wrong).is_err(), "{wrong}");
        }
    }
}
