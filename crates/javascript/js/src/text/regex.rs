//! `RegExp`: regular expressions with the syntax of JavaScript.
//!
//! The `regress` crate does the matching. It backtracks, so a search can take exponential time, and it cannot be
//! interrupted. To keep the deadline of a run, `SearchCost` estimates the worst case from the pattern and the length of
//! the text. A cheap search runs directly, and any other on the thread of `regex_worker`, which can be abandoned.

use std::collections::HashMap;
use std::fmt;
use std::ops::Range;
use std::sync::{Arc, Mutex};

use agencysh_runtime::lock;
use regress::{Flags, Regex};
use rhai::Dynamic;

use crate::objects::object::{JsObject, ObjectKind};
use crate::text::characters::Characters;
use crate::text::regex_worker;
use crate::{Call, Result, error, run_of};

/// A search that may try more paths than this runs on another thread, so that the deadline applies. The limit allows 16
/// KB of text for a pattern with one `*`, and about 120 bytes for a pattern with three.
const MAX_PATHS_WITHOUT_DEADLINE: f64 = 3e8;

/// Bounds the memory of [`RegExpCache`] for a script that computes its patterns.
const MAX_COMPILED_PATTERNS: usize = 256;

/// The recent patterns of a run by source and flags, so that a literal in a loop is compiled only once.
#[derive(Default)]
struct RegExpCache(Mutex<HashMap<PatternKey, Arc<RegExp>>>);

#[derive(PartialEq, Eq, Hash)]
struct PatternKey {
    source: String,
    flags: String,
}

/// Upper bound of the paths that a backtracking search tries: `factor * (text length + 1) ^ exponent`.
#[derive(Debug)]
struct SearchCost {
    /// Product of the choices that do not depend on the text: `|`, `?` and `{n,m}`. Infinite if there is no bound.
    factor: f64,
    /// One for the start of the match, and one for each unbounded quantifier and backreference.
    exponent: i32,
}

impl SearchCost {
    const UNBOUNDED: Self = Self {
        factor: f64::INFINITY,
        exponent: 0,
    };

    /// Computes the bound for a valid pattern.
    fn of(source: &str, flags: &str) -> Self {
        // With this flag, a class can hide alternatives: `[\q{a|aa}]`.
        if flags.contains('v') {
            return Self::UNBOUNDED;
        }

        let mut factor = 1.0;
        let mut exponent = 1;
        let mut is_in_class = false;
        let mut previous = None;
        let mut characters = source.chars();
        while let Some(character) = characters.next() {
            match character {
                '\\' => {
                    let is_backreference = matches!(characters.next(), Some('1'..='9' | 'k'));
                    if is_backreference {
                        exponent += 1;
                    }
                }
                '[' => is_in_class = true,
                ']' => is_in_class = false,
                _ if is_in_class => {}
                // A repeated group, as in `(a+)+`, can take exponential time.
                '*' | '+' | '{' if previous == Some(')') => return Self::UNBOUNDED,
                '*' | '+' => exponent += 1,
                '{' => {
                    // `{n,m}` has at most `m + 1` choices, while `{n,}` is unbounded, like `*`.
                    let counts = characters.as_str().split('}').next().unwrap_or_default();
                    let largest = counts
                        .split(',')
                        .filter_map(|count| count.parse().ok())
                        .fold(0.0, f64::max);
                    factor *= largest + 1.0;
                    if counts.ends_with(',') {
                        exponent += 1;
                    }
                }
                // This `?` introduces a special group, as in `(?:`, or makes a quantifier lazy.
                '?' if matches!(previous, Some('(' | '*' | '+')) => {}
                '?' | '|' => factor *= 2.0,
                _ => {}
            }
            previous = Some(character);
        }
        Self { factor, exponent }
    }

    fn needs_deadline(&self, text_bytes: usize) -> bool {
        self.factor * (text_bytes as f64 + 1.0).powi(self.exponent) > MAX_PATHS_WITHOUT_DEADLINE
    }
}

pub(crate) struct RegExp {
    regex: Regex,
    /// For the flag `y`: the pattern with an empty group as its last alternative. That matches wherever the pattern
    /// does not, so a search never goes on through the rest of the text.
    sticky: Option<Regex>,
    source: String,
    flags: String,
    cost: SearchCost,
}

impl RegExp {
    /// Compiles a regular expression; a `SyntaxError` if it is invalid.
    pub(crate) fn compile(ctx: &Call, source: &str, flags: &str) -> Result<Arc<Self>> {
        let compiled = run_of(ctx)?.extension::<RegExpCache>();
        let key = PatternKey {
            source: source.to_owned(),
            flags: flags.to_owned(),
        };
        if let Some(regex) = lock(&compiled.0).get(&key) {
            return Ok(Arc::clone(regex));
        }

        let regex = Self::compile_new(ctx, source, flags)?;
        let mut compiled = lock(&compiled.0);
        if compiled.len() >= MAX_COMPILED_PATTERNS {
            compiled.clear();
        }
        compiled.insert(key, Arc::clone(&regex));
        Ok(regex)
    }

    fn check_flags(ctx: &Call, flags: &str) -> Result<()> {
        if let Some(unknown) = flags.chars().find(|flag| !"dgimsuvy".contains(*flag)) {
            let message = format!("unknown flag '{unknown}' of a regular expression");
            return Err(error::thrown(ctx, "SyntaxError", &message));
        }

        let has_duplicate = flags.char_indices().any(|(index, flag)| flags[..index].contains(flag));
        let has_both_unicode_modes = flags.contains('u') && flags.contains('v');
        if has_duplicate || has_both_unicode_modes {
            return Err(error::thrown(
                ctx,
                "SyntaxError",
                &format!("invalid flags '{flags}' of a regular expression"),
            ));
        }
        if flags.contains('d') {
            return Err(error::unsupported(
                ctx,
                "the flag d of a regular expression has no translation: use the index of the match",
            ));
        }

        Ok(())
    }

    fn compile_new(ctx: &Call, source: &str, flags: &str) -> Result<Arc<Self>> {
        Self::check_flags(ctx, flags)?;

        let regex = compile_pattern(ctx, source, flags)?;
        let sticky = if flags.contains('y') {
            Some(compile_pattern(ctx, &format!("{source}|()"), flags)?)
        } else {
            None
        };

        Ok(Arc::new(Self {
            regex,
            sticky,
            source: source.to_owned(),
            flags: flags.to_owned(),
            cost: SearchCost::of(source, flags),
        }))
    }

    /// The regular expression that `value` refers to.
    pub(crate) fn of(value: &Dynamic) -> Option<Arc<Self>> {
        JsObject::of(value)?.with(|content| match &content.kind {
            ObjectKind::RegExp(regex) => Some(Arc::clone(regex)),
            _ => None,
        })
    }

    pub(crate) fn source(&self) -> &str {
        // An empty pattern is written as in JavaScript, where `//` would begin a comment.
        if self.source.is_empty() { "(?:)" } else { &self.source }
    }

    pub(crate) fn flags(&self) -> &str {
        &self.flags
    }

    pub(crate) fn has_flag(&self, flag: char) -> bool {
        self.flags.contains(flag)
    }

    /// Finds the first match at or after the byte `start`.
    pub(crate) fn find(self: &Arc<Self>, ctx: &Call, text: &Characters, start: usize) -> Result<Option<Match>> {
        self.with_deadline(ctx, text, move |this, text| search(&this.regex, text, start))
    }

    /// For a pattern with the flag `y`: finds the match that begins at the byte `start`.
    pub(crate) fn find_at(self: &Arc<Self>, ctx: &Call, text: &Characters, start: usize) -> Result<Option<Match>> {
        self.with_deadline(ctx, text, move |this, text| {
            let mut found = search(this.sticky.as_ref()?, text, start)?;
            let added_group = found.groups.pop()?;
            // The added group takes part only if the pattern itself has failed at `start`.
            if added_group.is_some() { None } else { Some(found) }
        })
    }

    /// Finds all matches, or the first `max` ones.
    pub(crate) fn find_all(self: &Arc<Self>, ctx: &Call, text: &Characters, max: usize) -> Result<Vec<Match>> {
        self.with_deadline(ctx, text, move |this, text| {
            this.regex.find_iter(text).take(max).map(Match::from).collect()
        })
    }

    /// Runs a search, on the worker thread if it may take long.
    fn with_deadline<T: Send + 'static>(
        self: &Arc<Self>,
        ctx: &Call,
        text: &Characters,
        search: impl FnOnce(&Self, &str) -> T + Send + 'static,
    ) -> Result<T> {
        if !self.cost.needs_deadline(text.len()) {
            return Ok(search(self, text));
        }

        let run = run_of(ctx)?;
        let regex = Arc::clone(self);
        let text = text.shared();
        let found = regex_worker::run(&run, move || search(&regex, &text));
        found.map_err(|problem| problem.into_engine_error(ctx.call_position()))
    }
}

/// Compiles a pattern. Bad syntax is a `SyntaxError`, while a pattern beyond the limits of `regress` aborts the run.
fn compile_pattern(ctx: &Call, source: &str, flags: &str) -> Result<Regex> {
    Regex::with_flags(source, Flags::from(flags)).map_err(|problem| {
        let message = format!("invalid regular expression /{source}/: {problem}");
        // `regress` has no error kinds, so only the message distinguishes its limits from bad syntax.
        if ["limit exceeded", "too deeply"]
            .iter()
            .any(|limit| problem.text.contains(limit))
        {
            return error::unsupported(ctx, &message);
        }
        error::thrown(ctx, "SyntaxError", &message)
    })
}

fn search(regex: &Regex, text: &str, start: usize) -> Option<Match> {
    if start > text.len() {
        return None;
    }
    regex.find_from(text, start).next().map(Match::from)
}

/// A match: positions in bytes.
pub(crate) struct Match {
    pub(crate) whole: Range<usize>,
    /// Capture groups, from the first one on.
    pub(crate) groups: Vec<Option<Range<usize>>>,
    pub(crate) named_groups: Vec<(String, Option<Range<usize>>)>,
}

impl From<regress::Match> for Match {
    fn from(found: regress::Match) -> Self {
        let named_groups = found.named_groups().map(|(name, range)| (name.to_owned(), range));
        Self {
            whole: found.range(),
            // Group 0 is the whole match.
            groups: found.groups().skip(1).collect(),
            named_groups: named_groups.collect(),
        }
    }
}

impl fmt::Display for RegExp {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "/{}/{}", self.source(), self.flags)
    }
}

#[cfg(test)]
mod tests {
    use super::SearchCost;

    #[test]
    fn only_searches_that_can_take_long_need_a_deadline() {
        let optionals = "a?".repeat(40);
        let alternatives = "(a|a)".repeat(40);
        for (pattern, text_bytes, expected) in [
            ("leader", 1 << 20, false),
            (r"\s+", 1 << 14, false),
            (r"^(\w+):\/\/(?:.*?):(\d+)$", 100, false),
            (r"\d{4}-\d{2}-\d{2}T\d{2}:\d{2}", 1000, false),
            (r"[*+][)*]\*\+\)+", 1000, false),
            (r"\s+$", 1 << 20, true),
            ("a*a*a*a*a*a*b", 100, true),
            ("a{1,}a{1,}a{1,}a{1,}b", 100, true),
            ("a{0,99}a{0,99}a{0,99}a{0,99}b", 400, true),
            (r"(a*)\1b", 1 << 14, true),
            ("(a+)+b", 1, true),
            (optionals.as_str(), 40, true),
            (alternatives.as_str(), 40, true),
        ] {
            let cost = SearchCost::of(pattern, "");
            assert_eq!(cost.needs_deadline(text_bytes), expected, "{pattern}: {cost:?}");
        }
    }
}
