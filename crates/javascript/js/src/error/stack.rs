//! The frames from which `error.stack` is made.

use std::sync::Arc;

use agencysh_runtime::link::Site;

use crate::loader::translation::{FunctionOrigin, function_origin};

/// An active call, located in the user's source file.
pub(crate) struct StackFrame {
    /// The JavaScript function that is running; `None` at the top level and in Rhai.
    pub(crate) function: Option<Arc<FunctionOrigin>>,
    site: Site,
}

impl StackFrame {
    /// Returns `file:line:column`. In JavaScript, the column is that at which the code of the line begins.
    pub(crate) fn location(&self) -> String {
        let Site { code, position } = &self.site;
        let mut line = position.line().unwrap_or(1);
        let mut column = position.position();
        if let Some(translation) = &code.translation {
            let original = translation.original_location(&code.source, line);
            line = original.line;
            column = original.column;
        }
        format!("{}:{line}:{}", code.source, column.unwrap_or(1))
    }
}

/// Returns a frame for each function that the user has written, the innermost first.
///
/// `sites` has the outermost call first. A function that the translator has added, such as the closure for a `try`
/// block, gets no frame. Its code belongs to the function around it, so it only updates the position of that frame.
pub(crate) fn frames_of(sites: Vec<Site>) -> Vec<StackFrame> {
    let mut frames: Vec<StackFrame> = Vec::new();
    for site in sites {
        match frames.last_mut() {
            Some(outer) if site.code.is_added && outer.site.code.source == site.code.source => outer.site = site,
            _ => frames.push(StackFrame {
                function: origin_at(&site),
                site,
            }),
        }
    }
    frames.reverse();
    frames
}

fn origin_at(site: &Site) -> Option<Arc<FunctionOrigin>> {
    function_origin(site.code.translation.as_deref()?, site.code.original_function?)
}
