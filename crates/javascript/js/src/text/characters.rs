//! Positions in strings, which JavaScript counts in characters and Rust in bytes.
//!
//! A string of Rhai has no room for an index. So each run keeps the indexes of the long strings that it used last.
//!
//! Without an index, a loop over `text[i]` would scan the string from its start in each round. An index has
//! *checkpoints* at regular distances, at which both counts are known. A conversion finds the preceding checkpoint by
//! binary search, and scans only from there.

use std::ops::Deref;
use std::sync::{Arc, Mutex};

use agencysh_os::lock;
use rhai::ImmutableString;

use crate::{Call, run_of};

/// Scanning or copying a shorter string costs less than avoiding it.
pub(crate) const LONG_TEXT_BYTES: usize = 256;

/// The distance between the checkpoints of an [`Index`].
const CHECKPOINT_BYTES: usize = 64;

const MAX_CACHED_INDEXES: usize = 16;

/// Counts by scanning the text. [`Characters`] is for a string that a script may use repeatedly.
pub(crate) fn char_count(text: &str) -> usize {
    if text.is_ascii() {
        text.len()
    } else {
        text.chars().count()
    }
}

/// Converts a character index to a byte offset by scanning the text.
pub(crate) fn byte_offset(text: &str, index: usize) -> usize {
    if text.is_ascii() {
        return index.min(text.len());
    }
    text.char_indices().nth(index).map_or(text.len(), |(offset, _)| offset)
}

/// The length of a prefix of a string.
#[derive(Clone, Copy, Default)]
struct Checkpoint {
    bytes: usize,
    characters: usize,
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
            let characters = last.characters + text[last.bytes..bytes].chars().count();
            last = Checkpoint { bytes, characters };
            self.checkpoints.push(last);
        }
    }

    /// Returns the last known position up to `limit`, which is measured in `unit`.
    fn last_checkpoint(&self, limit: usize, unit: fn(&Checkpoint) -> usize) -> Checkpoint {
        let count = self.checkpoints.partition_point(|point| unit(point) <= limit);
        // Within the ASCII prefix every position is known, since bytes and characters are the same there.
        let bytes = limit.min(self.ascii_bytes);
        let in_prefix = Checkpoint {
            bytes,
            characters: bytes,
        };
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

    /// Converts a byte offset to a character position.
    pub(crate) fn position(&self, offset: usize) -> usize {
        let Some(index) = &self.index else {
            return char_count(&self[..offset]);
        };
        let start = index.last_checkpoint(offset, |point| point.bytes);
        start.characters + char_count(&self[start.bytes..offset])
    }

    /// Converts a character position to a byte offset, which is at most the length.
    pub(crate) fn offset(&self, position: usize) -> usize {
        let Some(index) = &self.index else {
            return byte_offset(self, position);
        };
        let start = index.last_checkpoint(position, |point| point.characters);
        let found = self[start.bytes..].char_indices().nth(position - start.characters);
        found.map_or(self.len(), |(offset, _)| start.bytes + offset)
    }

    /// The characters from `start` up to `end`; none if `end` comes first.
    pub(crate) fn slice(&self, start: usize, end: usize) -> &str {
        self.get(self.offset(start)..self.offset(end)).unwrap_or_default()
    }

    pub(crate) fn at(&self, position: usize) -> Option<&str> {
        let rest = &self[self.offset(position)..];
        rest.chars().next().map(|letter| &rest[..letter.len_utf8()])
    }
}

impl Deref for Characters<'_> {
    type Target = str;

    fn deref(&self) -> &str {
        self.text.as_str()
    }
}
