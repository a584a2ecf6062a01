//! arangosh's module `@arangodb/analyzers`, for the current database. The emulator has no analyzers.
//!
//! ```rhai
//! import "arangosh/analyzers" as analyzers;
//! fn add_word_analyzer() { analyzers::save("words", "delimiter", #{ delimiter: " " }) }
//! ```

import "<stdlib>/arangosh/support/api" as api;

/// Creates an analyzer, and returns its definition.
///
/// `analyzers::save(name: string, type: string, properties?: any, features?: List) -> Object`
fn save(name, type) { save(name, type, (), ()) }
fn save(name, type, properties) { save(name, type, properties, ()) }
fn save(name, type, properties, features) {
    let fields = #{ name: name, type: type, properties: properties, features: features };
    api::send(#{}, "POST /_api/analyzer", #{ fields: fields })
}

/// Returns an analyzer; null if there is none.
///
/// `analyzers::analyzer(name: string) -> analyzer`
fn analyzer(name) {
    let parts = #{ unless: [errors::ARANGO_DOCUMENT_NOT_FOUND] };
    let definition = api::send(#{ name: name }, "GET /_api/analyzer/{name}", parts);
    if definition == () { js::NULL } else { handle_of(definition) }
}

/// Lists the analyzers.
///
/// `analyzers::toArray() -> [analyzer]`
fn toArray() { js::map(api::send(#{}, "GET /_api/analyzer").result, |definition| handle_of(definition)) }

/// Removes an analyzer; with `force`, even one that is in use.
///
/// `analyzers::remove(name: string, force?: boolean) -> ()`
fn remove(name) { remove(name, ()) }
fn remove(name, force) { api::send(#{ name: name }, "DELETE /_api/analyzer/{name}", #{ query: #{ force: force } }); () }

private fn handle_of(definition) { api::handle("analyzer", #{ _data: definition }) }
