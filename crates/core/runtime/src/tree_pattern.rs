//! Finds the values of a tree by a path with wildcards.

use agencysh_logging::secrets::has_secret_name;
use agencysh_store::path::{ROOT_KEY, index_of, is_wildcard};
use agencysh_store::store::without_hidden;
use agencysh_store::{Value, segments};

use crate::check_room;
use crate::prelude::*;
use crate::read_secrets::remember_json;
use crate::tree::to_tree;

const ONE_KEY: &str = "*";
const ANY_KEYS: &str = "**";

/// A rough size of one match.
const BYTES_PER_MATCH: usize = 256;

const NODES_BETWEEN_CHECKS: usize = 4096;

/// A path in which `*` stands for one key or index, and `**` for any number of keys. An index enters an array.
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

    /// Returns whether it can match more than one path.
    pub fn has_wildcard(&self) -> bool {
        self.keys.iter().any(|key| is_wildcard(key))
    }

    /// Returns whether it names a hidden key, as a read has to in order to get any.
    pub fn has_hidden_key(&self) -> bool {
        self.keys.iter().any(|key| key.starts_with('.'))
    }

    /// The path above the first wildcard.
    pub fn subtree(&self) -> String {
        self.path_above(is_wildcard)
    }

    /// The path above the first wildcard or index. No write elsewhere can change a match.
    pub fn enclosing_map(&self) -> String {
        self.path_above(|key| is_wildcard(key) || index_of(key).is_some())
    }

    fn path_above(&self, is_end: impl Fn(&str) -> bool) -> String {
        let keys: Vec<&str> = self.keys.iter().copied().take_while(|key| !is_end(key)).collect();
        format!("{}{}", if self.is_absolute { "/" } else { "" }, keys.join("/"))
    }

    /// Returns a map with `path` and `value` for each match in the whole tree of an agency, parents first.
    ///
    /// # Errors
    /// The run has to end, or the result is too large.
    pub fn select_in_agency(&self, run: &Run, tree: &Value) -> Result<Array> {
        let start = if self.is_absolute || self.keys.first() == Some(&ROOT_KEY) {
            Some(tree)
        } else {
            tree.get(ROOT_KEY)
        };
        start.map_or(Ok(Array::new()), |start| self.select_below(run, start))
    }

    /// Calls `changed` with the path and the value of each match in `after` that `before` lacks, or has with another
    /// value. Both are trees that an agent stores, and their hidden keys are left out as a read would.
    ///
    /// # Errors
    /// Those of `changed`, or the run has to end.
    pub fn visit_changes(
        &self,
        run: &Run,
        before: Option<&Value>,
        after: &Value,
        changed: impl FnMut(&str, &Value) -> Result<()>,
    ) -> Result<()> {
        let start = Candidate {
            value: after,
            before,
            hides_keys: !self.has_hidden_key(),
        };
        self.search(run, start, changed)
    }

    /// As [`Self::select_in_agency`], for any tree. A relative path begins at its top, unless it is an agency's.
    pub(crate) fn select(&self, run: &Run, tree: &Value) -> Result<Array> {
        // A database may have that name, too.
        let is_alone = tree.as_object().is_some_and(|members| members.len() == 1);
        let root = tree.get(ROOT_KEY);
        let has_plan = root.is_some_and(|root| root.get("Plan").is_some());
        let is_agency = has_plan || (root.is_some() && is_alone);

        let begins_with_wildcard = !self.is_absolute && self.keys.first().is_some_and(|key| is_wildcard(key));
        if is_agency && !has_plan && begins_with_wildcard {
            bail!("the only key is 'arango', which may be an agency's root; begin the pattern with /arango/ or with /");
        }
        if is_agency {
            self.select_in_agency(run, tree)
        } else {
            self.select_below(run, tree)
        }
    }

    fn select_below(&self, run: &Run, start: &Value) -> Result<Array> {
        let start = Candidate {
            value: start,
            before: None,
            hides_keys: false,
        };
        let mut matches = Array::new();
        self.search(run, start, |path, value| {
            if (self.is_secret)(path) {
                remember_json(value);
            }
            matches.push(map_of([("path", path.into()), ("value", to_tree(value))]).into());
            if matches.len().is_multiple_of(NODES_BETWEEN_CHECKS) {
                check_room(run, matches.len() * BYTES_PER_MATCH)?;
            }
            Ok(())
        })?;
        Ok(matches)
    }

    fn search(&self, run: &Run, start: Candidate<'_>, mut found: impl FnMut(&str, &Value) -> Result<()>) -> Result<()> {
        let mut search = Search {
            run,
            pattern: self,
            path: String::new(),
            visited: 0,
            found: &mut found,
        };
        search.visit(start, &self.with_skips([0]))
    }

    /// Adds the position after each `**`, which may match no key.
    fn with_skips(&self, positions: impl IntoIterator<Item = usize>) -> Vec<usize> {
        let with_skip = |at: usize| at..=at + usize::from(self.keys.get(at) == Some(&ANY_KEYS));
        let mut all: Vec<usize> = positions.into_iter().flat_map(with_skip).collect();
        all.sort_unstable();
        all.dedup();
        all
    }

    /// The positions in the pattern that a key of `parent` leads to.
    fn after(&self, positions: &[usize], parent: &Value, key: &str) -> Vec<usize> {
        self.with_skips(positions.iter().filter_map(|&at| match *self.keys.get(at)? {
            ANY_KEYS if parent.as_array().is_some() => None,
            ANY_KEYS => Some(at),
            wanted if wanted == ONE_KEY || wanted == key => Some(at + 1),
            _ => None,
        }))
    }

    /// Returns whether an element of an array can match at one of these positions.
    fn enters_arrays(&self, positions: &[usize]) -> bool {
        let mut wanted = positions.iter().filter_map(|at| self.keys.get(*at));
        wanted.any(|key| *key == ONE_KEY || index_of(key).is_some())
    }
}

/// A node that a search has reached.
#[derive(Clone, Copy)]
struct Candidate<'a> {
    value: &'a Value,
    /// The node at the same path of an earlier tree. Only what differs from it is found.
    before: Option<&'a Value>,
    /// Whether the keys that begin with a dot are left out. Inside an array, a read keeps them.
    hides_keys: bool,
}

impl Candidate<'_> {
    fn visible(&self, value: &Value) -> Value {
        let stripped = if self.hides_keys { without_hidden(value) } else { None };
        stripped.unwrap_or_else(|| value.clone())
    }
}

/// Follows all alternatives of a pattern at once, so that it visits no node twice.
struct Search<'a> {
    run: &'a Run,
    pattern: &'a TreePattern<'a>,
    /// That of the current node, with a slash before each key.
    path: String,
    visited: usize,
    found: &'a mut dyn FnMut(&str, &Value) -> Result<()>,
}

impl Search<'_> {
    fn visit(&mut self, node: Candidate<'_>, positions: &[usize]) -> Result<()> {
        self.visited += 1;
        if self.visited.is_multiple_of(NODES_BETWEEN_CHECKS) {
            self.run.control.check_run()?;
        }

        let keys = &self.pattern.keys;
        if positions.contains(&keys.len()) {
            self.report(node)?;
        }

        match (positions, node.value) {
            ([], _) => Ok(()),
            (&[at], _) if at == keys.len() => Ok(()),
            (&[at], parent) if !is_wildcard(keys[at]) => match parent.child(keys[at]) {
                Some(child) => self.visit_child(node, keys[at], child, positions),
                None => Ok(()),
            },
            (_, Value::Object(members)) => members
                .iter()
                .try_for_each(|(key, member)| self.visit_child(node, key, member, positions)),
            (_, Value::Array(elements)) if self.pattern.enters_arrays(positions) => elements
                .iter()
                .enumerate()
                .try_for_each(|(index, element)| self.visit_child(node, &index.to_string(), element, positions)),
            _ => Ok(()),
        }
    }

    fn visit_child(&mut self, parent: Candidate<'_>, key: &str, value: &Value, positions: &[usize]) -> Result<()> {
        let child = Candidate {
            value,
            before: parent.before.and_then(|before| before.child(key)),
            hides_keys: parent.hides_keys && parent.value.as_array().is_none(),
        };
        // Trees share the nodes that a write has not touched.
        let is_unchanged = child.before.is_some_and(|before| before.ptr_eq(value));
        if is_unchanged || (child.hides_keys && key.starts_with('.')) {
            return Ok(());
        }

        let length = self.path.len();
        self.path.extend(["/", key]);
        self.visit(child, &self.pattern.after(positions, parent.value, key))?;
        self.path.truncate(length);
        Ok(())
    }

    fn report(&mut self, node: Candidate<'_>) -> Result<()> {
        let value = node.visible(node.value);
        if node.before.is_some_and(|before| node.visible(before) == value) {
            return Ok(());
        }

        let path = match self.path.strip_prefix('/') {
            Some(relative) if !self.pattern.is_absolute => relative,
            None if self.pattern.is_absolute => "/",
            _ => &self.path,
        };
        (self.found)(path, &value)
    }
}
