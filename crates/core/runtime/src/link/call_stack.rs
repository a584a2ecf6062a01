//! The unfinished calls of the tracked files: the innermost is the current line, and all are a stack trace.
//!
//! By the time that a `catch` block runs, the calls that its error has left are gone from the stack. So the stack is
//! copied at the first site that an error leaves, and the sites further out leave that copy alone.

use std::sync::Arc;

use rhai::{ImmutableString, Position};

use crate::failures::ErrorId;
use crate::language::Translation;

/// A tracked function, or the top level of a file.
#[derive(Debug, Clone)]
pub struct TrackedCode {
    /// The name of its file.
    pub source: ImmutableString,
    /// Set if that file is a translation.
    pub translation: Option<Arc<dyn Translation>>,
    /// See [`Translation::original_function`]; `None` at the top level and in Rhai.
    pub original_function: Option<usize>,
    /// True for a function that the translator has added, such as the closure for a `try` block with `finally`.
    pub is_added: bool,
}

/// A position in tracked code.
#[derive(Debug, Clone)]
pub struct Site {
    /// The function or file.
    pub code: Arc<TrackedCode>,
    /// The position in its Rhai code.
    pub position: Position,
}

impl PartialEq for Site {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.code, &other.code) && self.position == other.position
    }
}

/// The expressions that are being evaluated, and those that the latest error has left.
#[derive(Debug, Default)]
pub(super) struct CallStack {
    /// The outermost comes first.
    pub(super) sites: Vec<Site>,
    failure: Option<ErrorOrigin>,
}

/// Where an error was raised. Errors of Rhai and of built-in functions become objects only when they are caught.
#[derive(Debug)]
struct ErrorOrigin {
    id: Option<ErrorId>,
    sites: Vec<Site>,
    /// The position where the error left the innermost frame.
    exit: Position,
}

impl CallStack {
    /// Returns the stack with which a task begins.
    pub(super) fn inherit(&self) -> Self {
        Self {
            sites: self.sites.clone(),
            failure: None,
        }
    }

    /// Takes over the latest error of a task.
    pub(super) fn adopt_failure(&mut self, task: &mut Self) {
        self.failure = task.failure.take();
    }

    /// Notes that an error has left the expression at `site`, or the block there if `is_block` is set. `exit` is the
    /// position of the outermost call that it has left.
    pub(super) fn note_failure(&mut self, id: Option<ErrorId>, exit: Position, site: &Site, is_block: bool) {
        if self.is_propagating(id, site, is_block) {
            return;
        }

        self.failure = Some(ErrorOrigin {
            id,
            sites: self.sites.iter().chain([site]).cloned().collect(),
            exit: exit.or_else(site.position),
        });
    }

    /// Returns whether this error was already recorded at or below `site`, and is only propagating outwards.
    fn is_propagating(&self, id: Option<ErrorId>, site: &Site, is_block: bool) -> bool {
        let Some(failure) = &self.failure else { return false };
        if failure.id != id {
            return false;
        }
        let Some([next_site, ..]) = failure.sites.strip_prefix(self.sites.as_slice()) else {
            return false;
        };

        // Blocks are not on the stack, so any site in the same function matches.
        if is_block {
            Arc::ptr_eq(&next_site.code, &site.code)
        } else {
            next_site == site
        }
    }

    /// Returns the sites of the latest error if the running code can have caught it, and forgets that error.
    pub(super) fn take_failure(&mut self) -> Option<Vec<Site>> {
        let ErrorOrigin { mut sites, exit, .. } = self.failure.take()?;
        sites.last_mut()?.position = exit;

        // The innermost site has moved from the `try` block to the `catch` block.
        let callers = &self.sites[..self.sites.len().saturating_sub(1)];
        if sites.starts_with(callers) { Some(sites) } else { None }
    }
}
