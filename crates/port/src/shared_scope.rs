//! A script and the files that `internal.load` runs have one global scope.
//!
//! Each name stays a variable of the file that declares it. If another file uses the name, the global object also gets
//! an accessor for it, because files look up undeclared names in that object.

use std::collections::{BTreeSet, HashSet};

use crate::paths::Path;
use crate::scopes::Scopes;
use crate::source::Source;
use crate::syntax::Span;
use crate::{TranslateError, parser, wrapper};

/// The names that the files of one global scope use without declaring them.
#[derive(Default)]
pub(crate) struct SharedScope {
    used: BTreeSet<String>,
    assigned: HashSet<String>,
}

impl SharedScope {
    pub(crate) fn of<'s>(sources: impl Iterator<Item = &'s Source>) -> Self {
        let mut shared = Self::default();
        for source in sources {
            let scopes = Scopes::of(&source.program);
            for (name, uses) in scopes.globals.iter().filter(|(name, _)| Path::global(name).is_none()) {
                shared.used.insert(name.clone());
                if uses
                    .iter()
                    .any(|usage| usage.expr.is_none_or(|expr| scopes.is_written(expr)))
                {
                    shared.assigned.insert(name.clone());
                }
            }
        }
        shared
    }

    /// Adds the accessors to a file, and their names to `published`.
    pub(crate) fn publish(&self, source: Source, published: &mut HashSet<String>) -> Result<Source, TranslateError> {
        // Parse again, because `Source` has removed the wrapper function, whose variables must stay private.
        let body = parser::parse(&source.text)
            .map(|program| program.body)
            .unwrap_or_default();
        let declared = wrapper::top_level_names(&body);
        let names: Vec<&String> = self.used.iter().filter(|name| declared.contains(*name)).collect();
        let Some(first) = body.first().filter(|_| !names.is_empty()) else {
            return Ok(source);
        };

        let accessors = names.iter().map(|name| self.accessor(name)).collect();
        published.extend(names.into_iter().cloned());
        let start = first.span.start;
        source.edited(vec![(Span { start, end: start }, accessors)])
    }

    fn accessor(&self, name: &str) -> String {
        let setter = if self.assigned.contains(name) {
            format!(", set: (new_{name}) => {{ {name} = new_{name}; }}")
        } else {
            String::new()
        };
        format!("Object.defineProperty(globalThis, '{name}', {{ get: () => {name}{setter} }}); ")
    }
}
