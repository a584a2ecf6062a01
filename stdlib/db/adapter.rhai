//! Lets `db` reuse the requests of the `arangosh` modules by converting values, options and errors to and from Rhai's.
//!
//! ```rhai
//! import "<stdlib>/db/adapter" as adapter;
//! assert::equal(adapter::options(#{ return_new: true, silent: (), timeout: 5 }), #{ returnNew: true });
//! ```

/// Calls a method on an arangosh object, and returns the result as maps and arrays.
///
/// `adapter::value(object: Object, method: string, arguments: array, limit?: map) -> any`
///
/// `limit` is as for `within`.
/// Errors: those of the method, as maps; `arango.error` for the errors of a server.
fn value(object, method, arguments) { js::plain(handle(object, method, take(arguments))) }
fn value(object, method, arguments, limit) { js::plain(handle(object, method, take(arguments), limit)) }

/// Like `value`, for a method whose result is an object with methods of its own.
///
/// `adapter::handle(object: Object, method: string, arguments: array, limit?: map) -> any`
fn handle(object, method, arguments) {
    try {
        return js::defined(js::apply_method(object, method, js::value(take(arguments))));
    } catch (error) {
        // arangosh refuses some arguments with a plain string.
        if type_of(error) == "string" {
            throw errors::of_kind("argument.invalid", error);
        }
        throw if type_of(error) == "Object" && error.errorNum != () { arango_error(error) } else { error };
    }
}
fn handle(object, method, arguments, limit) { within(limit, || handle(object, method, take(arguments))) }

/// Calls `action` once, with the `timeout` in `limit` for all its requests together.
///
/// `adapter::within(limit: map, action: function) -> any`
///
/// Errors: those of `action`.
fn within(limit, action) {
    if limit.timeout == () {
        return action.call();
    }

    // The option may be longer than the timeout of the connection.
    let usual = arango::timeout();
    let attempt = || {
        arango::set_timeout(limit.timeout);
        errors::finally(action, || arango::set_timeout(usual))
    };
    wait::retry(attempt, #{ timeout: limit.timeout, attempts: 1 })
}

/// Checks that the map for ArangoDB's properties has none of the options of a call, and only ArangoDB's spelling.
///
/// `adapter::check_maps(usage: string, properties: map | (), given: map) -> ()`
///
/// Errors: `argument.invalid`, which quotes `usage`. A server would ignore a misplaced key.
fn check_maps(usage, properties, given) {
    let option_names = given.keys().map(|name| camel_case(name));
    let invalid = |problem| errors::of_kind("argument.invalid", `${problem} of ${usage}`);

    for key in properties?.keys() ?? [] {
        if camel_case(key) in option_names {
            throw invalid.call(`'${key}' is no property: it belongs in the options`);
        }
        if key != camel_case(key) {
            throw invalid.call(`'${key}' is not ArangoDB's spelling: write '${camel_case(key)}' in the properties`);
        }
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
    let arguments = [text, take(bind_vars), options(given_options)];
    new_handle("Cursor", "cursor", #{ _handle: handle(owner, method, take(arguments), given_options) })
}

/// Like `cursor`, but returns all rows; the timeout covers all batches.
///
/// `adapter::rows(owner: Object, method: string, text: string, bind_vars: map, given_options: map) -> array`
fn rows(owner, method, text, bind_vars, given_options) {
    within(given_options, || cursor(owner, method, text, take(bind_vars), given_options).rest())
}

/// Returns a map of options with the names that ArangoDB has for them: `returnNew` for `return_new`.
///
/// `adapter::options(given: map) -> map`
///
/// Those that are `()` are left out, and so is `timeout`, which is not meant for the server.
fn options(given) {
    let sent = given.filter(|name, value| value != () && name != "timeout");
    sent.keys().map(|name| [camel_case(name), given[name]]).to_map()
}

private fn arango_error(error) {
    errors::make(error.errorNum, error.errorMessage) + #{ kind: error.kind ?? "arango.error", code: error.code }
}

private fn camel_case(name) {
    let words = name.split("_").map(|word, position| if position == 0 { word } else { capitalized(word) });
    words.join("")
}

private fn capitalized(word) { word.sub_string(0, 1).to_upper() + word.sub_string(1) }
