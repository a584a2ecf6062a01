//! `RegExp`: regular expressions with the syntax of JavaScript.

use std::fmt;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use agencysh_client::detached::run_detached;
use agencysh_runtime::NativeError;
use regress::{Flags, Regex};
use rhai::Dynamic;

use crate::object::{JsObject, Kind};
use crate::{Call, Result, error, run_of};

/// Longer strings are searched in a thread of their own, so that the deadline applies.
const MAX_BYTES_WITHOUT_DEADLINE: usize = 1 << 14;

/// A compiled regular expression.
pub(crate) struct RegExp {
    regex: Regex,
    source: String,
    flags: String,
    /// True if a group is repeated, as in `(a+)+`: then a search can take exponential time.
    repeats_group: bool,
}

/// A match: positions in bytes.
pub(crate) struct Match {
    pub(crate) whole: Range<usize>,
    /// Capture groups, from the first one on.
    pub(crate) groups: Vec<Option<Range<usize>>>,
    pub(crate) named_groups: Vec<(String, Option<Range<usize>>)>,
}

impl RegExp {
    /// Compiles a regular expression; a `SyntaxError` if it is invalid.
    pub(crate) fn compile(ctx: &Call, source: &str, flags: &str) -> Result<Arc<Self>> {
        let syntax_error = |message: String| error::thrown(ctx, "SyntaxError", &message);
        if let Some(unknown) = flags.chars().find(|flag| !"dgimsuvy".contains(*flag)) {
            return Err(syntax_error(format!(
                "unknown flag '{unknown}' of a regular expression"
            )));
        }
        let regex = Regex::with_flags(source, Flags::from(flags))
            .map_err(|problem| syntax_error(format!("invalid regular expression /{source}/: {problem}")))?;
        let repeats_group = [")*", ")+", "){"].iter().any(|end| source.contains(end));
        let (source, flags) = (source.to_owned(), flags.to_owned());
        Ok(Arc::new(Self {
            regex,
            source,
            flags,
            repeats_group,
        }))
    }

    /// The regular expression that `value` refers to.
    pub(crate) fn of(value: &Dynamic) -> Option<Arc<Self>> {
        JsObject::of(value)?.with(|content| match &content.kind {
            Kind::RegExp(regex) => Some(Arc::clone(regex)),
            _ => None,
        })
    }

    pub(crate) fn source(&self) -> &str {
        if self.source.is_empty() { "(?:)" } else { &self.source }
    }

    pub(crate) fn flags(&self) -> &str {
        &self.flags
    }

    pub(crate) fn has_flag(&self, flag: char) -> bool {
        self.flags.contains(flag)
    }

    /// Finds the first match at or after the byte `start`.
    pub(crate) fn find(self: &Arc<Self>, ctx: &Call, text: &str, start: usize) -> Result<Option<Match>> {
        if !self.repeats_group && text.len() <= MAX_BYTES_WITHOUT_DEADLINE {
            return Ok(self.search(text, start));
        }
        let run = run_of(ctx)?;
        let (regex, text) = (Arc::clone(self), text.to_owned());
        let time_left = || {
            run.deadline.check()?;
            Ok(run.deadline.remaining().unwrap_or(Duration::MAX))
        };
        let failed =
            |problem: std::io::Error| NativeError::internal("js.regex_failed", format!("the search failed: {problem}"));
        let found = run_detached("regex", move || regex.search(&text, start), time_left, failed);
        found.map_err(|problem: NativeError| problem.into_engine_error(ctx.call_position()))
    }

    fn search(&self, text: &str, start: usize) -> Option<Match> {
        if start > text.len() {
            return None;
        }

        let found = self.regex.find_from(text, start).next()?;
        let named_groups = found.named_groups().map(|(name, range)| (name.to_owned(), range));
        Some(Match {
            whole: found.range(),
            groups: found.groups().skip(1).collect(),
            named_groups: named_groups.collect(),
        })
    }
}

impl fmt::Display for RegExp {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "/{}/{}", self.source(), self.flags)
    }
}
