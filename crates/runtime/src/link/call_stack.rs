//! The unfinished calls of the tracked files, from which JavaScript's `error.stack` is made.

use std::sync::Arc;

use rhai::{ImmutableString, Position};

use crate::failures::ErrorId;
use crate::source::translation::{FunctionOrigin, TranslatedScript};

/// A tracked function, or the top level of a file.
#[derive(Debug, Clone)]
pub(super) struct TrackedCode {
    pub(super) source: ImmutableString,
    pub(super) translation: Option<Arc<TranslatedScript>>,
    pub(super) origin: Option<Arc<FunctionOrigin>>,
    /// True for a function that the translator has added, such as the closure for a `try` block with `finally`.
    pub(super) is_added: bool,
}

/// A position in tracked code.
#[derive(Debug, Clone)]
pub(super) struct Site {
    pub(super) code: Arc<TrackedCode>,
    pub(super) position: Position,
}

impl PartialEq for Site {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.code, &other.code) && self.position == other.position
    }
}

/// An unfinished call, as the user's file has it.
#[derive(Debug, Clone)]
pub struct StackFrame {
    /// The JavaScript function that is running; `None` at the top level and in Rhai.
    pub function: Option<Arc<FunctionOrigin>>,
    site: Site,
}

impl StackFrame {
    /// Returns `file:line:column`. In JavaScript, the column is that at which the code of the line begins.
    pub fn location(&self) -> String {
        let Site { code, position } = &self.site;
        let line = position.line().unwrap_or(1);
        let (line, column) = match &code.translation {
            Some(script) => {
                let location = script.source_location(&code.source, script.source_line(line));
                (location.line, location.column)
            }
            None => (line, position.position()),
        };
        format!("{}:{line}:{}", code.source, column.unwrap_or(1))
    }
}

/// The expressions that are being evaluated, and those that the latest error has left.
#[derive(Debug, Default)]
pub(super) struct CallStack {
    /// The outermost comes first.
    pub(super) sites: Vec<Site>,
    failure: Option<Failure>,
}

/// Where an error was raised. Errors of Rhai and of built-in functions become objects only when they are caught.
#[derive(Debug)]
struct Failure {
    id: Option<ErrorId>,
    sites: Vec<Site>,
    /// The position where the error left the innermost frame.
    exit: Position,
}

impl CallStack {
    /// Notes that an error has left the expression at `site`, or the block there if `is_block` is set. `exit` is the
    /// position of the outermost call that it has left.
    pub(super) fn note_failure(&mut self, id: Option<ErrorId>, exit: Position, site: &Site, is_block: bool) {
        let known = self.failure.as_ref().filter(|failure| failure.id == id);
        let passed = known.and_then(|failure| failure.sites.strip_prefix(self.sites.as_slice())?.first());
        if passed.is_some_and(|passed| passed == site || is_block && Arc::ptr_eq(&passed.code, &site.code)) {
            return;
        }

        self.failure = Some(Failure {
            id,
            sites: self.sites.iter().chain([site]).cloned().collect(),
            exit: exit.or_else(site.position),
        });
    }

    /// Returns the frames of the latest error if the running code can have caught it, and forgets that error.
    pub(super) fn take_failure(&mut self) -> Option<Vec<StackFrame>> {
        let Failure { mut sites, exit, .. } = self.failure.take()?;
        sites.last_mut()?.position = exit;

        // The innermost site has moved from the `try` block to the `catch` block.
        let callers = &self.sites[..self.sites.len().saturating_sub(1)];
        sites.starts_with(callers).then(|| frames_of(&sites))
    }
}

/// Returns a frame for each function that the user has written, the innermost first.
pub(super) fn frames_of(sites: &[Site]) -> Vec<StackFrame> {
    let mut frames: Vec<StackFrame> = Vec::new();
    for site in sites.iter().cloned() {
        match frames.last_mut() {
            Some(outer) if site.code.is_added && outer.site.code.source == site.code.source => outer.site = site,
            _ => frames.push(StackFrame {
                function: site.code.origin.clone(),
                site,
            }),
        }
    }
    frames.reverse();
    frames
}
