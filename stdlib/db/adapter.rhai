//! Lets `db` reuse the requests of the `arangosh` modules by converting values, options and errors to and from Rhai's.
//!
//! ```rhai
//! import "db/adapter" as adapter;
//! assert::equal(adapter::options(#{ return_new: true }, ["return_new"]), #{ returnNew: true });
//! ```

const QUERY_OPTIONS = [
    "allow_dirty_reads", "batch_size", "cache", "count", "fail_on_warning", "full_count", "max_runtime", "memory_limit",
    "optimizer", "profile", "stream", "ttl",
];

/// Calls a method on an arangosh object, and returns the result as maps and arrays.
///
/// `adapter::value(object: Object, method: string, arguments: array) -> any`
///
/// Errors: those of the method, as maps; `arango.error` for the errors of a server.
fn value(object, method, arguments) { js::plain(handle(object, method, take(arguments))) }

/// Like `value`, for a method whose result is an object with methods of its own.
///
/// `adapter::handle(object: Object, method: string, arguments: array) -> any`
fn handle(object, method, arguments) {
    try {
        return js::defined(js::apply_method(object, method, js::value(take(arguments))));
    } catch (error) {
        throw if type_of(error) == "Object" && error.errorNum != () { arango_error(error) } else { error };
    }
}

/// Returns the handle for a collection of `arangosh/db`.
///
/// `adapter::collection(object: Object) -> Collection`
fn collection(object) {
    let properties = #{ name: object._name, id: object._id, database: object._dbName, _handle: object };
    new_handle("Collection", `collection ${object._name}`, properties)
}

/// Runs a query by calling a method on an arangosh object; the other arguments are those of `db::query`.
///
/// `adapter::cursor(owner: Object, method: string, text: string, bind_vars: map, given_options: map) -> Cursor`
fn cursor(owner, method, text, bind_vars, given_options) {
    let object = handle(owner, method, [text, take(bind_vars), options(given_options, global::QUERY_OPTIONS)]);
    new_handle("Cursor", "cursor", #{ _handle: object })
}

/// Returns a map of options with the names that ArangoDB has for them: `returnNew` for `return_new`.
///
/// `adapter::options(given: map, known: array) -> map`
///
/// Errors: `argument.invalid` for an option that is not in `known`.
fn options(given, known) {
    errors::check_options(given, known);

    let renamed = #{};
    for name in given.keys() {
        let words = name.split("_").map(|word, position| if position == 0 { word } else { capitalized(word) });
        renamed[words.join("")] = given[name];
    }
    renamed
}

private fn arango_error(error) {
    errors::make(error.errorNum, error.errorMessage) + #{ kind: error.kind ?? "arango.error", code: error.code }
}

private fn capitalized(word) { word.sub_string(0, 1).to_upper() + word.sub_string(1) }
