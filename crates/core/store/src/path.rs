//! Paths in the agency.

use std::borrow::Cow;

use crate::Value;

/// The keys of a path. Leading, trailing and repeated slashes are ignored; the root has no segments.
pub fn segments(mut path: &str) -> impl Iterator<Item = &str> {
    std::iter::from_fn(move || take_segment(&mut path))
}

/// Removes the first key from a path. Every look-up in the tree does this, and `str::split` is slow for short parts.
///
/// The loops use no iterator, because a debug build would call an unoptimized `next` of another crate for each byte.
fn take_segment<'a>(path: &mut &'a str) -> Option<&'a str> {
    let bytes = path.as_bytes();
    let mut start = 0;
    while start < bytes.len() && bytes[start] == b'/' {
        start += 1;
    }
    if start == bytes.len() {
        return None;
    }

    let mut end = start;
    while end < bytes.len() && bytes[end] != b'/' {
        end += 1;
    }
    let (taken, rest) = path.split_at(end);
    let (_slashes, key) = taken.split_at(start);
    *path = rest;
    Some(key)
}

/// The key below which relative paths begin.
pub const ROOT_KEY: &str = "arango";

/// Returns whether a path begins at the root: with a slash, or with the key `arango`.
pub fn begins_at_root(path: &str) -> bool {
    path.starts_with('/') || segments(path).next() == Some(ROOT_KEY)
}

/// The absolute path; one that does not [begin at the root](begins_at_root) starts at `/arango`. Removes repeated and
/// trailing slashes.
pub fn absolute_path(path: &str) -> String {
    let root = if begins_at_root(path) { "" } else { "/arango" };
    let start = String::with_capacity(root.len() + 1 + path.len()) + root;
    let full = segments(path).fold(start, |path, key| path + "/" + key);
    if full.is_empty() { "/".to_owned() } else { full }
}

/// Returns whether a key of a pattern stands for other keys.
pub fn is_wildcard(key: &str) -> bool {
    key == "*" || key == "**"
}

/// Returns the position in an array that a key can stand for. Each position has one spelling, so `01` is none.
pub fn index_of(key: &str) -> Option<usize> {
    let is_canonical = key == "0" || key.starts_with(|first| matches!(first, '1'..='9'));
    if is_canonical { key.parse().ok() } else { None }
}

/// Returns the beginning of an absolute path that leads to an array of `tree`, if the path goes on into that array.
pub fn array_above<'a>(tree: &Value, path: &'a str) -> Option<&'a str> {
    let mut node = tree;
    let mut rest = path;
    loop {
        let passed = &path[..path.len() - rest.len()];
        let key = take_segment(&mut rest)?;
        if node.as_array().is_some() {
            return Some(passed);
        }
        node = node.get(key)?;
    }
}

/// Returns whether one path contains the other.
pub fn overlap(a: &str, b: &str) -> bool {
    segments(a).zip(segments(b)).all(|(a, b)| a == b)
}

/// Returns whether a query of this path returns hidden keys: a segment begins with a dot.
pub fn includes_hidden_keys(path: &str) -> bool {
    path.starts_with('.') || path.contains("/.")
}

/// Returns a path with one leading slash and without repeated ones; a trailing slash stays.
/// This form is the sort key for operations.
pub fn with_single_slashes(path: &str) -> Cow<'_, str> {
    if path.starts_with('/') && !path.contains("//") {
        return Cow::Borrowed(path);
    }

    let mut key = format!("/{path}");
    while key.contains("//") {
        key = key.replace("//", "/");
    }
    Cow::Owned(key)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn extra_slashes_are_ignored() {
        for path in ["a/b", "/a/b", "//a//b/"] {
            assert_eq!(segments(path).collect::<Vec<_>>(), ["a", "b"]);
        }
        assert_eq!(segments("/").count() + segments("").count(), 0);
    }

    /// Spec: W27
    #[test]
    fn keys_that_share_a_textual_prefix_do_not_overlap() {
        assert!(overlap("/a/b", "/a/b/c") && overlap("/a/b", "a") && overlap("/a", "/"));
        assert!(!overlap("/bu", "/bux"));
    }

    #[test]
    fn single_slashes_include_the_first_and_a_trailing_one() {
        for (path, key) in [
            ("", "/"),
            ("/", "/"),
            ("a", "/a"),
            ("a/", "/a/"),
            ("//a//b//", "/a/b/"),
            ("/a/b", "/a/b"),
        ] {
            assert_eq!(with_single_slashes(path), key);
        }
    }

    #[test]
    fn a_path_enters_an_array_by_the_plain_digits_of_an_index() {
        let tree = Value::from(serde_json::json!({"a": {"list": [[7], 8], "0": 9}}));
        assert_eq!(tree.at("/a/list/0/0"), Some(&Value::from(7)));
        assert_eq!(tree.at("a/0"), Some(&Value::from(9)));
        for key in ["2", "01", "+1", "-1", "1.0", "x", "99999999999999999999999"] {
            assert_eq!(tree.at(&format!("a/list/{key}")), None, "{key}");
        }

        assert_eq!(array_above(&tree, "/a/list/0/0"), Some("/a/list"));
        assert_eq!([array_above(&tree, "/a/list"), array_above(&tree, "/a/0/0")], [None; 2]);
    }

    #[test]
    fn relative_paths_start_at_arango() {
        for (path, full) in [
            ("Plan/Version", "/arango/Plan/Version"),
            ("/a//b/", "/a/b"),
            ("arango/Plan", "/arango/Plan"),
            ("arangodb", "/arango/arangodb"),
            ("", "/arango"),
            ("/", "/"),
            ("///", "/"),
        ] {
            assert_eq!(absolute_path(path), full);
        }
    }
}
