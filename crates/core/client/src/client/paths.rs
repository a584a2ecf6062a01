//! The paths that users give, and the reads that find an element of an array by one.
//!
//! The agency's paths end at an array. It calls `queue/0` missing, and shows `queue` as `{}`, just as it shows a map
//! that lacks the key. So if the first missing key is an index, its parent is read. A value that is found costs no
//! further request, and neither does a missing id in one of ArangoDB's own maps.

use agencysh_model::paths::{ancestors, is_keyed_by_id};
use agencysh_model::{Scope, Tree};
use agencysh_store::path::{ROOT_KEY, array_above, index_of, is_wildcard};
use agencysh_store::{Value, absolute_path, segments};

use super::error::bad_argument;
use super::{AgencyClient, ClientError, Result, finish};
use crate::http::Response;

impl AgencyClient {
    /// Returns the absolute form of a path that names one value.
    ///
    /// # Errors
    /// [`ClientError::Wildcard`], since the agency would take that for a key.
    pub fn literal_path(path: &str) -> Result<String> {
        if let Some(wildcard) = segments(path).find(|key| is_wildcard(key)) {
            return Err(ClientError::Wildcard {
                path: path.to_owned(),
                wildcard: wildcard.to_owned(),
            });
        }
        Ok(absolute_path(path))
    }

    /// Returns the absolute form of a path that is to be written.
    ///
    /// # Errors
    /// As for [`Self::literal_path`], and if a key is empty. Agents ignore such a key, so the write would hit its
    /// parent. Also if the path begins with `arango`, without a slash.
    pub fn writable_path(path: &str) -> Result<String> {
        let keys = path.strip_prefix('/').unwrap_or(path);
        if keys.split('/').any(str::is_empty) {
            return Err(bad_argument(format!(
                "the path '{path}' has an empty key: name each key; is a variable unset?"
            )));
        }
        check_root_spelling(path)?;
        Self::literal_path(path)
    }

    /// As [`Self::read`], for paths that a user has given. If one points into an array, the tree has that array.
    ///
    /// # Errors
    /// As for [`Self::read`] and [`Self::literal_path`].
    pub fn find(&self, paths: &[&str]) -> Result<serde_json::Value> {
        self.json_tree_of(paths, &self.send_find(paths)?)
    }

    /// As [`Self::find`], but returns a value whose copies share their memory.
    ///
    /// # Errors
    /// As for [`Self::find`].
    pub fn find_value(&self, paths: &[&str]) -> Result<Value> {
        self.tree_of(&self.send_find(paths)?)
    }

    /// Returns the paths to read for those that a user has given: each that points into an array ends at that array.
    ///
    /// # Errors
    /// As for [`Self::find`].
    pub fn paths_to_read(&self, paths: &[&str]) -> Result<Vec<String>> {
        let paths = literal_paths(paths)?;
        let mut with_index = as_strs(&paths);
        with_index.retain(|path| has_index(path));
        if with_index.is_empty() {
            return Ok(paths);
        }
        Ok(up_to_arrays(&self.find_value(&with_index)?, &paths))
    }

    /// Gets the unparsed response for [`Self::find`]. It shows one state of the agency.
    pub(super) fn send_find(&self, paths: &[&str]) -> Result<Response> {
        let budget = self.budget();
        let read = |paths: &[&str]| finish(self.send_read(paths, &budget));

        let paths = literal_paths(paths)?;
        let response = read(&as_strs(&paths))?;
        if !paths.iter().any(|path| has_index(path)) {
            return Ok(response);
        }

        let tree = self.tree_of(&response)?;
        let parents = Vec::from_iter(paths.iter().filter_map(|path| possible_array(&tree, path)));
        if parents.is_empty() {
            return Ok(response);
        }

        let of_parents = read(&parents)?;
        let wider = up_to_arrays(&self.tree_of(&of_parents)?, &paths);
        if wider == paths {
            Ok(response)
        } else if wider == parents {
            Ok(of_parents)
        } else {
            read(&as_strs(&wider))
        }
    }
}

/// Refuses a write to `arango/…`. A read takes that for the root, but it may be meant as a key in `/arango`, and
/// removing the wrong one would destroy the cluster.
pub(super) fn check_root_spelling(path: &str) -> Result<()> {
    if path.starts_with('/') || segments(path).next() != Some(ROOT_KEY) {
        return Ok(());
    }
    Err(bad_argument(format!(
        "a write has to say where the path '{path}' begins: write '/{path}' for the root, or '/arango/{path}'"
    )))
}

fn literal_paths(paths: &[&str]) -> Result<Vec<String>> {
    paths.iter().map(|path| AgencyClient::literal_path(path)).collect()
}

fn as_strs(paths: &[String]) -> Vec<&str> {
    paths.iter().map(String::as_str).collect()
}

fn up_to_arrays(tree: &Value, paths: &[String]) -> Vec<String> {
    let shortened = paths.iter().map(|path| array_above(tree, path).unwrap_or(path));
    shortened.map(str::to_owned).collect()
}

/// The paths above an absolute one whose next key may be an index.
pub(super) fn index_parents(path: &str) -> impl Iterator<Item = &str> {
    ancestors(path).filter(|parent| {
        let key = segments(&path[parent.len()..]).next();
        key.and_then(index_of).is_some() && !is_keyed_by_id(parent)
    })
}

pub(super) fn has_index(path: &str) -> bool {
    index_parents(path).next().is_some()
}

/// Returns the parent to read if `tree`, the agency's response for an absolute path, may hide an array on that path.
pub fn possible_array<'a>(tree: &Value, path: &'a str) -> Option<&'a str> {
    index_parents(path).find(|parent| member_count(tree, parent) == Some(0))
}

/// The size of the map at an absolute path, unless that is in an array.
fn member_count(tree: &Value, path: &str) -> Option<usize> {
    Some(segments(path).try_fold(tree, Value::get)?.as_object()?.len())
}

/// Reads the value at one path again and again, for a wait. It remembers what it has found out about the parents.
#[derive(Debug)]
pub struct ValueReader {
    path: String,
    /// The path, or else the parent that is an array, or may yet become one.
    source: String,
    /// The parent that has turned out to be a map with members. It may be large, so it is not read again.
    known_map: Option<String>,
}

impl ValueReader {
    /// Creates a reader for a path that a user has given.
    ///
    /// # Errors
    /// As for [`AgencyClient::literal_path`].
    pub fn new(path: &str) -> Result<Self> {
        let path = AgencyClient::literal_path(path)?;
        Ok(Self {
            source: path.clone(),
            path,
            known_map: None,
        })
    }

    /// The absolute path.
    pub fn path(&self) -> &str {
        &self.path
    }

    /// Takes note that the log has a write at, above or below the path. That may have replaced the parent.
    pub fn note_write(&mut self) {
        self.known_map = None;
    }

    /// Returns the present value. `read` asks the agency for a scope.
    ///
    /// # Errors
    /// Those of `read`.
    pub fn read(&mut self, mut read: impl FnMut(&Scope) -> Result<Tree>) -> Result<Option<Value>> {
        let mut tree = read(&Scope::of([&self.source]))?;
        // A map that has been removed may come back as an array.
        self.known_map.take_if(|map| member_count(tree.root(), map).is_none());

        while let Some(parent) = possible_array(tree.root(), &self.source)
            && self.known_map.as_deref() != Some(parent)
        {
            self.source = parent.to_owned();
            tree = read(&Scope::of([&self.source]))?;
        }

        if self.source != self.path && member_count(tree.root(), &self.source).is_some_and(|count| count > 0) {
            self.known_map = Some(std::mem::replace(&mut self.source, self.path.clone()));
        }
        Ok(tree.root().at(&self.path).cloned())
    }
}
