//! Normalization of agency keys.
//!
//!     import "agency_keys" as keys;
//!     keys::normal("/arango/Plan/Version") == "Plan/Version"

/// Splits a key into its segments, without empty ones.
///
/// `agency_keys::segments(key: string) -> array`
///
/// ```rhai
/// import "agency_keys" as keys;
/// assert::equal(keys::segments("/a//b/"), ["a", "b"]);
/// ```
fn segments(key) {
    key.split("/").filter(|segment| segment != "")
}

/// Looks up a path in a tree; paths are relative to `/arango` unless they begin with `/`.
///
/// `agency_keys::find(tree: map, path: string) -> map`
///
/// Returns `exists` and `value`.
///
/// ```rhai
/// import "agency_keys" as keys;
/// let tree = #{ arango: #{ Target: #{ Note: () } } };
/// assert::equal(keys::find(tree, "Target/Note"), #{ exists: true, value: () });
/// assert(!keys::find(tree, "Target/Nothing").exists);
/// ```
fn find(tree, path) {
    let absolute = if path.starts_with("/") { path } else { "/arango/" + path };

    let value = tree;
    for key in segments(absolute) {
        if type_of(value) != "map" || !(key in value) {
            return #{ exists: false, value: () };
        }
        value = value[key];
    }
    #{ exists: true, value: value }
}

/// Joins strings; the default separator is `", "`.
///
/// `agency_keys::joined(parts: array, separator?: string) -> string`
///
/// ```rhai
/// import "agency_keys" as keys;
/// assert::equal(keys::joined(["a", "b"]), "a, b");
/// assert::equal(keys::joined(["a", "b"], "/"), "a/b");
/// ```
fn joined(parts) {
    joined(parts, ", ")
}

fn joined(parts, separator) {
    let text = "";
    for part in parts {
        text += if text == "" { part } else { separator + part };
    }
    text
}

/// Normalizes a key: removes a leading `arango` segment and superfluous slashes.
///
/// `agency_keys::normal(key: string) -> string`
///
/// Errors: `argument.type` unless the key is a string.
///
/// ```rhai
/// import "agency_keys" as keys;
/// assert::equal(keys::normal("/arango/a//b/"), "a/b");
/// ```
fn normal(key) {
    if type_of(key) != "string" {
        throw errors::of_kind("argument.type", `a key is a string, not ${type_of(key)}`);
    }

    let parts = segments(key);
    if !parts.is_empty() && parts[0] == "arango" {
        parts.shift();
    }
    joined(parts, "/")
}

/// Normalizes the key of a write, which must not be the root.
///
/// `agency_keys::writable(key: string) -> string`
///
/// Errors: `argument.type` unless the key is a string; `argument.invalid` for the root.
///
/// ```rhai
/// import "agency_keys" as keys;
/// assert::equal(keys::writable("/a"), "a");
/// ```
fn writable(key) {
    let key = normal(key);
    if key == "" {
        throw errors::of_kind("argument.invalid", "a write needs a key other than the root");
    }
    key
}

/// Normalizes the keys of a map of operations or preconditions.
///
/// `agency_keys::normal_members(members: map) -> map`
///
/// Errors: as for `writable`; `argument.invalid` for duplicate keys.
///
/// ```rhai
/// import "agency_keys" as keys;
/// assert::equal(keys::normal_members(#{ "/a/": 1 }), #{ a: 1 });
/// ```
fn normal_members(members) {
    let normalized = #{};
    for key in members.keys() {
        let value = members[key];
        let key = writable(key);
        if key in normalized {
            throw errors::of_kind("argument.invalid", `duplicate key '${key}'`);
        }
        normalized[key] = value;
    }
    normalized
}

/// Normalizes all keys of transactions and reads.
///
/// `agency_keys::normal_envelope(envelope: array) -> array`
///
/// `envelope` is an array of `[operations, preconditions?, client id?]` or of arrays of keys.
/// Errors: as for `normal_members`.
///
/// ```rhai
/// import "agency_keys" as keys;
/// assert::equal(keys::normal_envelope([[#{ "/a/": 1 }, #{}, "/id/"], ["/b/"]]), [[#{ a: 1 }, #{}, "/id/"], ["b"]]);
/// ```
fn normal_envelope(envelope) {
    envelope.map(|item| {
        // the parts of a read are keys; the only string in a transaction is its client id
        let is_read = !item.is_empty() && type_of(item[0]) == "string";
        item.map(|part| switch type_of(part) {
            "map" => normal_members(part),
            "string" if is_read => normal(part),
            _ => part,
        })
    })
}

/// Returns the keys of transactions and reads as a comma-separated list.
///
/// `agency_keys::names(envelope: array) -> string`
///
/// `envelope` is as for `normal_envelope`.
///
/// ```rhai
/// import "agency_keys" as keys;
/// assert::equal(keys::names([[#{ a: 1 }], ["b"]]), "a, b");
/// ```
fn names(envelope) {
    let keys = [];
    for item in envelope {
        if type_of(item) == "array" && !item.is_empty() {
            keys += if type_of(item[0]) == "map" { item[0].keys() } else { item };
        }
    }
    joined(keys)
}

/// Adds the leading slash to the keys of transactions where it is missing.
///
/// `agency_keys::absolute_envelope(body: array) -> array`
///
/// `body` is as the agency expects it, with keys that include `arango`.
///
/// ```rhai
/// import "agency_keys" as keys;
/// assert::equal(keys::absolute_envelope([[#{ "arango/a": 1 }]]), [[#{ "/arango/a": 1 }]]);
/// ```
fn absolute_envelope(body) {
    body.map(|item| {
        let is_read = type_of(item.get(0)) == "string";
        item.map(|part| if is_read { from_root(part) } else { with_keys_from_root(part) })
    })
}

private fn with_keys_from_root(part) {
    if type_of(part) != "map" {
        return part;
    }

    let absolute = #{};
    for key in part.keys() {
        absolute[from_root(key)] = part[key];
    }
    absolute
}

private fn from_root(key) { if key.starts_with("/") { key } else { "/" + key } }
