//! Paths in the agency's tree.

/// Splits a key into its segments, without empty ones.
///
/// `paths::segments(key: string) -> array`
///
/// ```rhai
/// import "<stdlib>/paths" as paths;
/// assert::equal(paths::segments("/a//b/"), ["a", "b"]);
/// ```
fn segments(key) {
    key.split("/").filter(|segment| segment != "")
}

/// Returns a path from the root; one that does not begin with `/` is relative to `/arango`.
fn absolute(path) { if path.starts_with("/") { path } else { "/arango/" + path } }

/// Throws an error of this `kind` if a path has an empty key. Agents ignore one, so a write would hit its parent.
///
/// `paths::check_keys(path: string, kind: string) -> ()`
///
/// ```rhai
/// import "<stdlib>/paths" as paths;
/// paths::check_keys("/Target/ToDo/1", "usage.path");
/// assert::throws(|| paths::check_keys("Target/ToDo/", "usage.path"), "usage.path");
/// ```
fn check_keys(path, kind) {
    if path == "" || path.ends_with("/") || path.contains("//") {
        let message = `the path '${path}' has an empty key: name each key; is a variable unset?`;
        throw errors::of_kind(kind, message, #{ path: path });
    }
}

/// Looks up a path in a tree; paths are relative to `/arango` unless they begin with `/`.
///
/// `paths::find(tree: map, path: string) -> map`
///
/// Returns `exists` and `value`.
///
/// ```rhai
/// import "<stdlib>/paths" as paths;
/// let tree = #{ arango: #{ Target: #{ Note: () } } };
/// assert::equal(paths::find(tree, "Target/Note"), #{ exists: true, value: () });
/// assert(!paths::find(tree, "Target/Nothing").exists);
/// ```
fn find(tree, path) {
    let value = tree;
    for key in segments(absolute(path)) {
        if type_of(value) != "map" || key !in value {
            return #{ exists: false, value: () };
        }
        value = value[key];
    }
    #{ exists: true, value: value }
}
