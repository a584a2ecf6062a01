//! Paths in the agency's tree, for the commands that read keys.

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
    let absolute = if path.starts_with("/") { path } else { "/arango/" + path };

    let value = tree;
    for key in segments(absolute) {
        if type_of(value) != "map" || key !in value {
            return #{ exists: false, value: () };
        }
        value = value[key];
    }
    #{ exists: true, value: value }
}
