//! Describes where two values differ, in lines that fit a terminal. All assertions use it for their messages, each with
//! its own definition of equality for scalar values.
//!
//! Both values are walked in parallel. Each difference is reported with its path, as in `.shards[2]: 1, expected 3`.
//! Secrets are compared like other values, but masked in the report.

use std::collections::{BTreeMap, BTreeSet};

use agencysh_logging::secrets::{MASK, is_secret_name, mask_argument};

use crate::prelude::*;
use crate::printing::precedes_secret;
use crate::tree::open_tree;
use crate::{DataHandle, HandleContent, compact, masked};

/// Number of differences that are described; the others are counted.
const MAX_DIFFERENCES: usize = 10;

/// Parts at this depth are compared as a whole.
const MAX_DEPTH: usize = 250;

/// Maximum length of a value that is shown on the same line as another one.
const SHORT_VALUE_CHARS: usize = 40;

/// Maximum length of a value that is shown on a line of its own.
pub const LONG_VALUE_CHARS: usize = 80;

/// Characters of a long string that are shown before and after its first difference.
const CONTEXT_CHARS: usize = 30;

/// Describes two values that look the same once their secrets are masked.
const SECRETS_DIFFER: &str = "the values differ, but they are secrets";

/// Decides whether an actual and an expected value are equal, if they are not compared part by part.
pub type EqualityTest<'a> = &'a mut dyn FnMut(&Dynamic, &Dynamic) -> bool;

/// Formats a value on one line, omitting the middle if it is longer than `max_chars` characters.
pub fn abbreviated(value: &Dynamic, max_chars: usize) -> String {
    if value.is_unit() {
        return "()".to_owned();
    }
    without_middle(&masked(value), max_chars)
}

/// Formats a value briefly, so that two fit on one line.
pub fn brief(value: &Dynamic) -> String {
    abbreviated(value, SHORT_VALUE_CHARS)
}

/// Replaces the middle of a text of more than `max_chars` characters by `…`.
pub fn without_middle(text: &str, max_chars: usize) -> String {
    let length = text.chars().count();
    if length <= max_chars {
        return text.to_owned();
    }

    // The end gets a third of the room. The start gets the rest, less one character for the ellipsis.
    let tail = max_chars / 3;
    let start = text.chars().take((max_chars - tail).saturating_sub(1));
    start.chain(['…']).chain(text.chars().skip(length - tail)).collect()
}

/// The differences between an actual and an expected value.
#[derive(Debug, Default)]
pub struct Differences {
    /// The descriptions of the first few differences.
    lines: Vec<String>,
    /// The number of all differences, including those without a description.
    count: usize,
}

impl Differences {
    /// Compares maps, arrays, trees and the objects of translated scripts part by part.
    pub fn between(actual: &Dynamic, expected: &Dynamic, is_equal: EqualityTest<'_>) -> Self {
        let mut comparison = DifferenceFinder {
            is_equal,
            path: Vec::new(),
            enclosing: Vec::new(),
            max_lines: MAX_DIFFERENCES,
            differences: Self::default(),
        };
        comparison.compare(actual, expected);
        comparison.differences
    }

    /// Returns whether the values are equal.
    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// Returns `headline`, followed by an indented line for each difference that it does not already show.
    pub fn below(&self, headline: &str) -> String {
        let mut text = headline.to_owned();
        for line in self.lines.iter().flat_map(|description| description.lines()) {
            text.push_str("\n  ");
            text.push_str(line);
        }
        if self.count > MAX_DIFFERENCES {
            text.push_str(&format!("\n  … and {} more", self.count - MAX_DIFFERENCES));
        }
        text
    }
}

/// The top level of a value.
enum Parts {
    Elements(Array),
    Members(BTreeMap<ImmutableString, Dynamic>),
    None,
}

impl Parts {
    fn of(value: &Dynamic) -> Self {
        if let Some(handle) = DataHandle::of(value) {
            return match handle.data() {
                HandleContent::Elements(elements) => Self::Elements(elements),
                HandleContent::Members(members) => Self::Members(members.into_iter().collect()),
                _ => Self::None,
            };
        }

        match open_tree(value.flatten_clone()).try_cast_result::<Array>() {
            Ok(elements) => Self::Elements(elements),
            Err(other) => other.try_cast::<Map>().map_or(Self::None, |map| {
                Self::Members(map.into_iter().map(|(key, value)| (key.into(), value)).collect())
            }),
        }
    }
}

enum PathSegment {
    Key(ImmutableString),
    Index(usize),
}

/// The state of a depth-first walk through two values.
struct DifferenceFinder<'a> {
    is_equal: EqualityTest<'a>,
    /// Leads from the top level to the parts that are being compared.
    path: Vec<PathSegment>,
    /// The pairs of objects that enclose the current values, to detect cycles.
    enclosing: Vec<(DataHandle, DataHandle)>,
    /// Maximum number of differences to describe. It is 0 while differences are only being counted.
    max_lines: usize,
    differences: Differences,
}

impl DifferenceFinder<'_> {
    /// Records the differences at and below the current path.
    fn compare(&mut self, actual: &Dynamic, expected: &Dynamic) {
        // An object equals itself. A pair that encloses itself is already being compared further up.
        let handles = DataHandle::of(actual).zip(DataHandle::of(expected));
        if let Some(pair @ (actual_handle, expected_handle)) = &handles
            && (actual_handle == expected_handle || self.enclosing.contains(pair))
        {
            return;
        }

        let outer = self.enclosing.len();
        self.enclosing.extend(handles);
        let has_room = self.path.len() < MAX_DEPTH;
        match (Parts::of(actual), Parts::of(expected)) {
            (Parts::Elements(actual), Parts::Elements(expected)) if has_room => {
                self.compare_elements(&actual, &expected);
            }
            (Parts::Members(actual), Parts::Members(expected)) if has_room => {
                self.compare_members(&actual, &expected);
            }
            _ if (self.is_equal)(actual, expected) => {}
            _ => {
                let is_whole = self.path.is_empty();
                self.add(|| describe(actual, expected, is_whole));
            }
        }
        self.enclosing.truncate(outer);
    }

    fn compare_members(
        &mut self,
        actual: &BTreeMap<ImmutableString, Dynamic>,
        expected: &BTreeMap<ImmutableString, Dynamic>,
    ) {
        let mut members = actual.iter().chain(expected);
        let is_secret_row = members.any(|(key, member)| crate::printing::makes_row_secret(key, member));
        for key in actual.keys().chain(expected.keys()).collect::<BTreeSet<_>>() {
            self.compare_at(
                PathSegment::Key(key.clone()),
                actual.get(key),
                expected.get(key),
                is_secret_name(key) || (is_secret_row && key == agencysh_logging::secrets::ROW_VALUE),
            );
        }
    }

    fn compare_elements(&mut self, actual: &[Dynamic], expected: &[Dynamic]) {
        // Ignore the common suffix, so that an inserted element is one difference rather than one per later element.
        let mut common_end = 0;
        if actual.len() != expected.len() {
            self.add(|| format!("length {}, expected {}", actual.len(), expected.len()));
            common_end = self.common_suffix_length(actual, expected);
        }

        let actual = &actual[..actual.len() - common_end];
        let expected = &expected[..expected.len() - common_end];
        for index in 0..actual.len().max(expected.len()) {
            let is_secret = follows_secret_option(actual, index) || follows_secret_option(expected, index);
            self.compare_at(
                PathSegment::Index(index),
                actual.get(index),
                expected.get(index),
                is_secret,
            );
        }
    }

    fn common_suffix_length(&mut self, actual: &[Dynamic], expected: &[Dynamic]) -> usize {
        let from_end = actual.iter().rev().zip(expected.iter().rev());
        from_end
            .take_while(|(actual, expected)| self.are_equal(actual, expected))
            .count()
    }

    /// Compares the element or member at `segment`, which is `None` on a side that lacks it. A secret counts as a
    /// single difference, so that neither its content nor its structure is shown.
    fn compare_at(
        &mut self,
        segment: PathSegment,
        actual: Option<&Dynamic>,
        expected: Option<&Dynamic>,
        is_secret: bool,
    ) {
        let shown =
            |value: &Dynamic| abbreviated(&if is_secret { MASK.into() } else { value.clone() }, LONG_VALUE_CHARS);

        self.path.push(segment);
        match (actual, expected) {
            (Some(actual), Some(expected)) if is_secret => {
                if !self.are_equal(actual, expected) {
                    self.add(|| SECRETS_DIFFER.to_owned());
                }
            }
            (Some(actual), Some(expected)) => self.compare(actual, expected),
            (Some(actual), None) => self.add(|| format!("not expected, but is {}", shown(actual))),
            (None, Some(expected)) => self.add(|| format!("missing, expected {}", shown(expected))),
            (None, None) => {}
        }
        self.path.pop();
    }

    /// Compares two parts without reporting anything.
    fn are_equal(&mut self, actual: &Dynamic, expected: &Dynamic) -> bool {
        let count_before = self.differences.count;
        let max_lines = std::mem::take(&mut self.max_lines);

        // The path segment is a dummy that only serves to track the depth.
        let segment = PathSegment::Index(0);
        let is_secret = false;
        self.compare_at(segment, Some(actual), Some(expected), is_secret);
        let is_equal = self.differences.count == count_before;

        self.max_lines = max_lines;
        self.differences.count = count_before;
        is_equal
    }

    /// Counts a difference at the current path. `description` is called only if the report still has room for it.
    fn add(&mut self, description: impl FnOnce() -> String) {
        self.differences.count += 1;
        if self.differences.count > self.max_lines {
            return;
        }

        let path = without_middle(&path_text(&self.path), LONG_VALUE_CHARS);
        let separator = if path.is_empty() { "" } else { ": " };
        self.differences
            .lines
            .push(format!("{path}{separator}{}", description()));
    }
}

/// Returns whether the element at `index` is the value of a command-line option that takes a secret.
fn follows_secret_option(elements: &[Dynamic], index: usize) -> bool {
    index > 0 && elements.get(index - 1).is_some_and(precedes_secret)
}

/// Formats a path as a script writes it: `.servers["PRMR-1"].shards[2]`.
fn path_text(path: &[PathSegment]) -> String {
    path.iter().map(segment_text).collect()
}

fn segment_text(segment: &PathSegment) -> String {
    match segment {
        PathSegment::Index(index) => format!("[{index}]"),
        PathSegment::Key(key) if rhai::is_valid_identifier(key) => format!(".{key}"),
        PathSegment::Key(key) => format!("[{}]", compact(&key.clone().into())),
    }
}

/// Returns whether a quoted string is too long to share a line with another one.
fn is_long(text: &str) -> bool {
    let quotes = 2;
    text.contains('\n') || text.chars().count() + quotes > SHORT_VALUE_CHARS
}

/// Describes two unequal values. `is_whole` means that they are the top-level values, which the headline shows.
fn describe(actual: &Dynamic, expected: &Dynamic, is_whole: bool) -> String {
    if let Some(actual) = actual.read_lock::<ImmutableString>()
        && let Some(expected) = expected.read_lock::<ImmutableString>()
    {
        // An excerpt of a secret could not be recognized any more.
        let actual = mask_argument(&actual, MASK);
        let expected = mask_argument(&expected, MASK);
        if actual == expected && actual.contains(MASK) {
            return SECRETS_DIFFER.to_owned();
        }
        if is_long(&actual) || is_long(&expected) {
            return describe_strings(&actual, &expected);
        }
    }

    let types = type_text(actual)
        .zip(type_text(expected))
        .filter(|(actual_type, expected_type)| actual_type != expected_type);
    match types {
        Some((actual_type, expected_type)) if is_whole => format!("{actual_type}, expected {expected_type}"),
        Some((actual_type, expected_type)) => {
            format!(
                "{} ({actual_type}), expected {} ({expected_type})",
                brief(actual),
                brief(expected)
            )
        }
        // The headline says it all, and `Differences::below` prints no line for an empty description.
        None if is_whole => String::new(),
        None => format!("{}, expected {}", brief(actual), brief(expected)),
    }
}

/// Returns the type of a value with its article, or `None` if the value makes it obvious, as `()` does.
fn type_text(value: &Dynamic) -> Option<&'static str> {
    match Parts::of(value) {
        Parts::Elements(_) => Some("an array"),
        Parts::Members(_) => Some("a map"),
        Parts::None if value.is_int() || value.is_float() => Some("a number"),
        Parts::None if value.is_unit() || value.is::<DataHandle>() => None,
        Parts::None => Some(crate::type_with_article(value)),
    }
}

/// Shows the surroundings of the first difference, with a caret below it.
fn describe_strings(actual: &str, expected: &str) -> String {
    let common: String = actual
        .chars()
        .zip(expected.chars())
        .take_while(|(a, b)| a == b)
        .map(|(a, _)| a)
        .collect();
    let index = common.chars().count();

    let place = if actual.contains('\n') || expected.contains('\n') {
        let column = common.chars().rev().take_while(|letter| *letter != '\n').count() + 1;
        format!("line {}, column {column}", common.matches('\n').count() + 1)
    } else {
        format!("index {index}")
    };

    let skipped = index.saturating_sub(CONTEXT_CHARS);
    // The common part is measured with its escape sequences, and without its closing quote.
    let indent = " ".repeat(excerpt(&common, skipped, index).chars().count() - 1);

    let actual_length = actual.chars().count();
    let expected_length = expected.chars().count();
    let actual = excerpt(actual, skipped, index + CONTEXT_CHARS);
    let expected = excerpt(expected, skipped, index + CONTEXT_CHARS);
    let lines = [
        format!("first difference at {place}; length {actual_length}, expected {expected_length}"),
        format!("  actual:   {actual}"),
        format!("  expected: {expected}"),
        format!("            {indent}^"),
    ];
    lines.join("\n")
}

/// Quotes the characters from `start` up to `end`, with `…` on each side where the text continues.
fn excerpt(text: &str, start: usize, end: usize) -> String {
    let shown: String = text.chars().take(end).skip(start).collect();
    let before = if start > 0 { "…" } else { "" };
    let after = if text.chars().nth(end).is_some() { "…" } else { "" };
    format!("{before}{}{after}", compact(&shown.into()))
}
