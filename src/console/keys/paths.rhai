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

/// Returns a path from the root; one that begins neither with `/` nor with the key `arango` is relative to `/arango`.
fn absolute(path) {
    if path.starts_with("/") {
        path
    } else if segments(path).get(0) == "arango" {
        "/" + path
    } else {
        "/arango/" + path
    }
}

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

/// Looks up a path in a tree, as `agency::get` does in the agency.
///
/// `paths::find(tree: map, path: string) -> map`
///
/// Returns `exists`, `value`, and `in_array`: whether the path points into an array.
///
/// ```rhai
/// import "<stdlib>/paths" as paths;
/// let tree = #{ arango: #{ Target: #{ Note: (), Servers: ["a"] } } };
/// assert::equal(paths::find(tree, "Target/Note"), #{ exists: true, value: (), in_array: false });
/// assert::equal(paths::find(tree, "Target/Servers/0"), #{ exists: true, value: "a", in_array: true });
/// assert(!paths::find(tree, "Target/Nothing").exists);
/// ```
fn find(tree, path) {
    let value = tree;
    let in_array = false;
    for key in segments(absolute(path)) {
        let kind = type_of(value);
        in_array = in_array || kind == "array";
        if kind == "map" && key in value {
            value = value[key];
        } else if kind == "array" && regex::is_match(key, "^(0|[1-9][0-9]{0,9})$") && parse_int(key) < value.len() {
            value = value[parse_int(key)];
        } else {
            return #{ exists: false, value: (), in_array: in_array };
        }
    }
    #{ exists: true, value: value, in_array: in_array }
}

/// Reads the value that a command is to change, and returns it as `find` does. Throws `usage.path` if it cannot be
/// written on its own.
fn read_to_change(agency, path) {
    model::writable_path(path, "usage.path");
    let entry = find(agency.read_tree(path), path);
    if entry.in_array {
        let message = `the path '${path}' points into an array, so nothing was written; set the array as a whole`;
        throw errors::of_kind("usage.path", message, #{ path: path });
    }
    entry
}
