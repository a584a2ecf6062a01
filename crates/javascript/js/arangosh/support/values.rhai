//! Reads the arguments that translated scripts pass to the modules of `arangosh`.
//!
//! ```rhai
//! import "<stdlib>/arangosh/support/values" as values;
//! assert::equal(values::given_or(js::NULL, 5), 5);
//! ```

/// Returns a value, or a default in place of undefined and null.
///
/// `values::given_or(value: any, fallback: any) -> any`
fn given_or(value, fallback) { if js::is_nil(value) { fallback } else { value } }

/// Converts a result of a built-in function, in which `()` stands for null.
///
/// `values::or_null(value: any) -> any`
fn or_null(value) { js::value(value) ?? js::NULL }

/// Returns the JSON form of a value as maps and arrays; undefined members are omitted.
///
/// `values::data(value: any) -> any`
fn data(value) { if js::is_nil(value) { () } else { json::parse(js::serialize(value)) } }

/// Like `data`, but returns objects, which keep the order of their members.
///
/// `values::ordered(value: any) -> any`
fn ordered(value) { if js::is_nil(value) { () } else { js::parse(js::serialize(value)) } }

/// Returns the members of an optional object that are neither undefined nor null.
///
/// `values::members(object: any) -> map`
fn members(object) {
    let members = #{};
    for name in js::keys(given_or(object, #{})) {
        let value = object[name];
        if !js::is_nil(value) {
            members[name] = value;
        }
    }
    members
}

/// Returns the members of an optional object of options.
///
/// `values::options(object: any, known: array) -> map`
///
/// Errors: `argument.invalid` for an option that is not in `known`.
fn options(object, known) {
    let options = members(object);
    errors::check_options(options, known);
    options
}

/// Returns the members of an optional object as strings, for headers and queries.
///
/// `values::texts(object: any) -> map`
///
/// Errors: `argument.invalid` for a member that is an object or a list.
fn texts(object) {
    let texts = members(object);
    for name in texts.keys() {
        if js::typeof(texts[name]) == "object" {
            throw errors::of_kind("argument.invalid", `'${name}' must be a string, a number or a boolean`);
        }
        texts[name] = js::text(texts[name]);
    }
    texts
}

/// Returns optional HTTP headers with their names in lower case.
///
/// `values::headers(object: any) -> map`
fn headers(object) {
    if js::is_nil(object) {
        return #{};
    }
    let given = texts(object);
    given.keys().zip(given.values(), |name, value| [name.to_lower(), value]).to_map()
}

/// Returns the query of a URL with its `?`; empty if no parameter is given.
///
/// `values::query(parameters: any) -> string`
fn query(parameters) {
    let given = texts(parameters);
    let pairs = [];
    for name in given.keys() {
        pairs.push(`${encoded(name)}=${encoded(given[name])}`);
    }
    if pairs.is_empty() { "" } else { "?" + pairs.join("&") }
}

/// Percent-encodes a name for a URL.
///
/// `values::encoded(value: any) -> string`
fn encoded(value) { js::encode_uri_component(value) }
