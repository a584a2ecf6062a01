//! The methods of a collection as a member of a graph: the server checks the edges against the graph's definitions.
//!
//! ```rhai
//! import "arangosh/support/graphs" as graphs;
//! let graph = graphs::handle_of(#{ _key: "social", edgeDefinitions: [], orphanCollections: ["towns"] });
//! assert::equal(graph.towns.name(), "towns");
//! ```

import "arangosh/support/api" as api;

/// Returns the name.
///
/// `graph_collection.name() -> string`
fn name() { this._name }

/// Inserts a vertex, or an edge with `_from` and `_to`, and returns its `_id`, `_key` and `_rev`.
///
/// `graph_collection.insert(document: Object, options?: Object) -> Object`
///
/// Errors: an ArangoError.
fn insert(document, options) {
    if !js::is_plain_object(document) {
        js::unsupported("a collection of a graph takes one document; give an edge its _from and _to as members");
    }
    api::send(this, "POST /_api/gharial/{_graph}/{_kind}/{_name}", #{ body: document, query: options })[this._kind]
}

/// Same as `insert`.
///
/// `graph_collection.save(document: Object, options?: Object) -> Object`
fn save(document, options) { this.insert(document, options) }
