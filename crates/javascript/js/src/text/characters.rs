//! Positions in strings, which JavaScript counts in UTF-16 code units and Rust in bytes.
//!
//! A character beyond the basic plane has two units, a *surrogate pair*. Rust's strings cannot hold half of a pair, so
//! an operation that would yield one aborts the run.
//!
//! A string of Rhai has no room for an index. So each run keeps the indexes of the long strings that it used last.
//!
//! Without an index, a loop over `text[i]` would scan the string from its start in each round. An index has
//! *checkpoints* at regular distances, at which both counts are known. A conversion finds the preceding checkpoint by
//! binary search, and scans only from there.

use std::ops::Deref;
use std::sync::{Arc, Mutex};

use agencysh_os::lock;
use rhai::{Dynamic, EvalAltResult, ImmutableString};

use crate::{Call, Result, error, run_of};

/// Scanning or copying a shorter string costs less than avoiding it.
pub(crate) const LONG_TEXT_BYTES: usize = 256;

/// The distance between the checkpoints of an [`Index`].
const CHECKPOINT_BYTES: usize = 64;

const MAX_CACHED_INDEXES: usize = 16;

/// Counts by scanning the text. [`Characters`] is for a string that a script may use repeatedly.
pub(crate) fn unit_count(text: &str) -> usize {
    if text.is_ascii() {
        text.len()
    } else {
        text.chars().map(char::len_utf16).sum()
    }
}

/// The error for an operation whose result would have half of a surrogate pair.
pub(crate) fn half_pair(ctx: &Call) -> Box<EvalAltResult> {
    let message = "half of a surrogate pair has no translation: take whole characters from [...text]";
    error::unsupported(ctx, message)
}

/// Returns a character as the string for one code unit.
pub(crate) fn whole_unit(ctx: &Call, letter: char) -> Result<Dynamic> {
    if letter.len_utf16() > 1 {
        return Err(half_pair(ctx));
    }
    Ok(letter.to_string().into())
}

/// The place of a code unit in a string.
#[derive(Clone, Copy)]
pub(crate) struct UnitPlace {
    /// The byte offset of its character, which is at most the length.
    pub(crate) offset: usize,
    pub(crate) is_second_half: bool,
}

/// The length of a prefix of a string.
#[derive(Clone, Copy, Default)]
struct Checkpoint {
    bytes: usize,
    units: usize,
}

/// The checkpoints of one string, in ascending order.
#[derive(Clone, Default)]
struct Index {
    /// The length of a prefix that is known to be ASCII, and therefore needs no checkpoints.
    ascii_bytes: usize,
    checkpoints: Vec<Checkpoint>,
}

impl Index {
    /// Indexes the part of `text` that has been appended since the last call.
    fn extend(&mut self, text: &str) {
        if self.checkpoints.is_empty() && text[self.ascii_bytes..].is_ascii() {
            self.ascii_bytes = text.len();
        }

        // Without a limit, the search gives the end of what has been indexed so far.
        let mut last = self.last_checkpoint(usize::MAX, |point| point.bytes);
        while last.bytes < text.len() {
            let bytes = text.ceil_char_boundary(last.bytes + CHECKPOINT_BYTES);
            let units = last.units + unit_count(&text[last.bytes..bytes]);
            last = Checkpoint { bytes, units };
            self.checkpoints.push(last);
        }
    }

    /// Returns the last known position up to `limit`, which is measured in `unit`.
    fn last_checkpoint(&self, limit: usize, unit: fn(&Checkpoint) -> usize) -> Checkpoint {
        let count = self.checkpoints.partition_point(|point| unit(point) <= limit);
        // Within the ASCII prefix every position is known, since bytes and units are the same there.
        let bytes = limit.min(self.ascii_bytes);
        let in_prefix = Checkpoint { bytes, units: bytes };
        self.checkpoints[..count].last().copied().unwrap_or(in_prefix)
    }
}

/// The most recently used comes last. An entry refers to its string, which therefore cannot change or move.
#[derive(Default)]
struct IndexCache(Mutex<Vec<(ImmutableString, Arc<Index>)>>);

impl IndexCache {
    /// Returns the cache of the run, unless `text` is too short to have an index.
    fn for_text(ctx: &Call, text: &str) -> Option<Arc<Self>> {
        if text.len() < LONG_TEXT_BYTES {
            return None;
        }
        Some(run_of(ctx).ok()?.extension())
    }

    fn remove(&self, text: &ImmutableString) -> Option<Arc<Index>> {
        let mut entries = lock(&self.0);
        let position = entries.iter().rposition(|(known, _)| known.ptr_eq(text))?;
        Some(entries.remove(position).1)
    }

    fn insert(&self, text: &ImmutableString, index: Arc<Index>) {
        let mut entries = lock(&self.0);
        // Free the strings that the script no longer has.
        entries.retain(|(known, _)| known.strong_count() > 1);
        if entries.len() == MAX_CACHED_INDEXES {
            entries.remove(0);
        }
        entries.push((text.clone(), index));
    }

    /// Returns the index of a string, which is built if necessary, and marks it as the most recently used.
    fn index_of(&self, text: &ImmutableString) -> Arc<Index> {
        let index = self.remove(text).unwrap_or_else(|| {
            let mut index = Index::default();
            index.extend(text);
            Arc::new(index)
        });
        self.insert(text, Arc::clone(&index));
        index
    }
}

/// Appends to a string, which keeps its index. It is copied only if the script has another reference to it.
pub(crate) fn append(ctx: &Call, text: &mut ImmutableString, suffix: &str) {
    // The entry has to leave the cache first, because its reference to the string would force a copy.
    let cached = IndexCache::for_text(ctx, text).and_then(|cache| Some((cache.remove(text)?, cache)));
    *text += suffix;

    if let Some((mut index, cache)) = cached {
        Arc::make_mut(&mut index).extend(text);
        cache.insert(text, index);
    }
}

/// A string whose positions are converted without scanning all of it.
pub(crate) struct Characters<'a> {
    text: &'a ImmutableString,
    index: Option<Arc<Index>>,
}

impl<'a> Characters<'a> {
    pub(crate) fn of(ctx: &Call, text: &'a ImmutableString) -> Self {
        let index = IndexCache::for_text(ctx, text).map(|cache| cache.index_of(text));
        Self { text, index }
    }

    /// Returns another reference to the string.
    pub(crate) fn shared(&self) -> ImmutableString {
        self.text.clone()
    }

    pub(crate) fn count(&self) -> usize {
        self.position(self.text.len())
    }

    /// Converts a byte offset to a position.
    pub(crate) fn position(&self, offset: usize) -> usize {
        let Some(index) = &self.index else {
            return unit_count(&self[..offset]);
        };
        let start = index.last_checkpoint(offset, |point| point.bytes);
        start.units + unit_count(&self[start.bytes..offset])
    }

    pub(crate) fn place(&self, position: usize) -> UnitPlace {
        let start = match &self.index {
            Some(index) => index.last_checkpoint(position, |point| point.units),
            None if self.is_ascii() => {
                let bytes = position.min(self.len());
                Checkpoint { bytes, units: bytes }
            }
            None => Checkpoint::default(),
        };

        let mut units = start.units;
        for (offset, letter) in self[start.bytes..].char_indices() {
            if units + letter.len_utf16() > position {
                return UnitPlace {
                    offset: start.bytes + offset,
                    is_second_half: units < position,
                };
            }
            units += letter.len_utf16();
        }
        UnitPlace {
            offset: self.len(),
            is_second_half: false,
        }
    }

    /// Returns the byte offset at which a search from a position begins. No match begins within a surrogate pair.
    pub(crate) fn offset(&self, position: usize) -> usize {
        let UnitPlace { offset, is_second_half } = self.place(position);
        if is_second_half {
            self.ceil_char_boundary(offset + 1)
        } else {
            offset
        }
    }

    /// The text from `start` up to `end`; empty if `end` comes first.
    pub(crate) fn slice(&self, ctx: &Call, start: usize, end: usize) -> Result<&str> {
        if start >= end {
            return Ok("");
        }
        let [start, end] = [start, end].map(|position| self.place(position));
        if start.is_second_half || end.is_second_half {
            return Err(half_pair(ctx));
        }
        Ok(&self[start.offset..end.offset])
    }

    /// Returns the character that has the unit at a position, and whether that is its second one.
    pub(crate) fn character(&self, position: usize) -> Option<(char, bool)> {
        let place = self.place(position);
        Some((self[place.offset..].chars().next()?, place.is_second_half))
    }

    /// `text[position]`
    pub(crate) fn at(&self, ctx: &Call, position: usize) -> Result<Option<&str>> {
        let rest = &self[self.place(position).offset..];
        match rest.chars().next() {
            Some(letter) if letter.len_utf16() > 1 => Err(half_pair(ctx)),
            letter => Ok(letter.map(|letter| &rest[..letter.len_utf8()])),
        }
    }
}

impl Deref for Characters<'_> {
    type Target = str;

    fn deref(&self) -> &str {
        self.text.as_str()
    }
}
