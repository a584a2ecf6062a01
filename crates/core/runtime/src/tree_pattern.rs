//! Finds the values of a tree by a path with wildcards.

use agencysh_logging::secrets::has_secret_name;
use agencysh_store::{Value, segments};

use crate::check_room;
use crate::prelude::*;
use crate::rewrite::SecretReads;
use crate::tree::to_tree;

const ONE_KEY: &str = "*";
const ANY_KEYS: &str = "**";

/// The key below which the relative paths of an agency begin.
const AGENCY_ROOT: &str = "arango";

/// A rough size of one match.
const BYTES_PER_MATCH: usize = 256;

const NODES_BETWEEN_CHECKS: usize = 4096;

/// A path in which `*` stands for one key, and `**` for any number of keys.
#[derive(Debug)]
pub struct TreePattern<'a> {
    is_absolute: bool,
    keys: Vec<&'a str>,
    /// Tells from its path whether a match is a secret, which a failure must not show.
    is_secret: fn(&str) -> bool,
}

impl<'a> TreePattern<'a> {
    /// # Errors
    /// A wildcard is only a part of a key.
    pub fn parse(text: &'a str) -> Result<Self> {
        let mut keys: Vec<&str> = segments(text).collect();
        keys.dedup_by(|next, last| *next == ANY_KEYS && *last == ANY_KEYS);
        if let Some(key) = keys.iter().find(|key| key.contains('*') && !is_wildcard(key)) {
            bail!("a wildcard stands for whole keys, so '{key}' would match nothing; use * and filter the result");
        }
        let is_absolute = text.starts_with('/');
        Ok(Self {
            is_absolute,
            keys,
            is_secret: has_secret_name,
        })
    }

    /// Replaces the test for secrets, which by default looks only at the names of the keys.
    #[must_use]
    pub fn with_secrets(self, is_secret: fn(&str) -> bool) -> Self {
        Self { is_secret, ..self }
    }

    /// The path above the first wildcard.
    pub fn subtree(&self) -> String {
        let keys: Vec<&str> = self.keys.iter().copied().take_while(|key| !is_wildcard(key)).collect();
        format!("{}{}", if self.is_absolute { "/" } else { "" }, keys.join("/"))
    }

    /// Returns a map with `path` and `value` for each match in the whole tree of an agency, parents first.
    ///
    /// # Errors
    /// The run has to end, or the result is too large.
    pub fn select_in_agency(&self, run: &Run, tree: &Value) -> Result<Array> {
        let start = if self.is_absolute {
            Some(tree)
        } else {
            tree.get(AGENCY_ROOT)
        };
        start.map_or(Ok(Array::new()), |start| self.select_below(run, start))
    }

    /// As [`Self::select_in_agency`], for any tree. A relative path begins at its top, unless it is an agency's.
    pub(crate) fn select(&self, run: &Run, tree: &Value) -> Result<Array> {
        // A database may have that name, too.
        let is_alone = tree.as_object().is_some_and(|members| members.len() == 1);
        let root = tree.get(AGENCY_ROOT);
        let has_plan = root.is_some_and(|root| root.get("Plan").is_some());
        let is_agency = has_plan || (root.is_some() && is_alone);

        let begins_with_wildcard = !self.is_absolute && self.keys.first().is_some_and(|key| is_wildcard(key));
        if is_agency && !has_plan && begins_with_wildcard {
            bail!("the only key is 'arango', which may be an agency's root; begin the pattern with /arango/ or with /");
        }
        if is_agency && self.keys.first() != Some(&AGENCY_ROOT) {
            self.select_in_agency(run, tree)
        } else {
            self.select_below(run, tree)
        }
    }

    fn select_below(&self, run: &Run, start: &Value) -> Result<Array> {
        let mut search = Search {
            run,
            pattern: self,
            path: String::new(),
            visited: 0,
            matches: Array::new(),
        };
        search.visit(start, &self.with_skips([0]))?;
        Ok(search.matches)
    }

    /// Adds the position after each `**`, which may match no key.
    fn with_skips(&self, positions: impl IntoIterator<Item = usize>) -> Vec<usize> {
        let with_skip = |at: usize| at..=at + usize::from(self.keys.get(at) == Some(&ANY_KEYS));
        let mut all: Vec<usize> = positions.into_iter().flat_map(with_skip).collect();
        all.sort_unstable();
        all.dedup();
        all
    }

    /// The positions in the pattern that a key leads to.
    fn after(&self, positions: &[usize], key: &str) -> Vec<usize> {
        self.with_skips(positions.iter().filter_map(|&at| match *self.keys.get(at)? {
            ANY_KEYS => Some(at),
            wanted if wanted == ONE_KEY || wanted == key => Some(at + 1),
            _ => None,
        }))
    }
}

fn is_wildcard(key: &str) -> bool {
    key == ONE_KEY || key == ANY_KEYS
}

/// Follows all alternatives of a pattern at once, so that it visits no node twice.
struct Search<'a> {
    run: &'a Run,
    pattern: &'a TreePattern<'a>,
    /// That of the current node, with a slash before each key.
    path: String,
    visited: usize,
    matches: Array,
}

impl Search<'_> {
    fn visit(&mut self, node: &Value, positions: &[usize]) -> Result<()> {
        self.visited += 1;
        if self.visited.is_multiple_of(NODES_BETWEEN_CHECKS) {
            self.run.control.check_run()?;
            check_room(self.run, self.matches.len() * BYTES_PER_MATCH)?;
        }

        let keys = &self.pattern.keys;
        if positions.contains(&keys.len()) {
            let path = match self.path.strip_prefix('/') {
                Some(relative) if !self.pattern.is_absolute => relative,
                None if self.pattern.is_absolute => "/",
                _ => &self.path,
            };
            if (self.pattern.is_secret)(path) {
                SecretReads::note_value(self.run);
            }
            let found = map_of([("path", path.into()), ("value", to_tree(node))]);
            self.matches.push(found.into());
        }

        let Some(members) = node.as_object() else { return Ok(()) };
        match *positions {
            [at] if at == keys.len() => Ok(()),
            [at] if !is_wildcard(keys[at]) => match members.get(keys[at]) {
                Some(member) => self.visit_member(keys[at], member, positions),
                None => Ok(()),
            },
            _ => members
                .iter()
                .try_for_each(|(key, member)| self.visit_member(key, member, positions)),
        }
    }

    fn visit_member(&mut self, key: &str, member: &Value, positions: &[usize]) -> Result<()> {
        let length = self.path.len();
        self.path.extend(["/", key]);
        self.visit(member, &self.pattern.after(positions, key))?;
        self.path.truncate(length);
        Ok(())
    }
}
