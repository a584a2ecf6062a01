//! The methods that behave differently when a collection is accessed as a member of a graph.
//!
//! ```rhai
//! import "<stdlib>/arangosh/support/graphs" as graphs;
//! let graph = graphs::handle_of(#{ _key: "social", edgeDefinitions: [], orphanCollections: ["towns"] });
//! assert::equal(graph.towns.name(), "towns");
//! ```

import "<stdlib>/arangosh/support/api" as api;
import "<stdlib>/arangosh/support/documents" as documents;

/// Inserts an edge, also given as `insert(from, to, data)`, and returns its `_id`, `_key` and `_rev`.
///
/// `graph_collection.insert(edge: any, options?: Object) -> Object`
///
/// Its vertices need not exist.
/// Errors: an ArangoError; 1906 if the edge definition does not have the collections of the vertices.
fn insert(first, second, third) {
    // The arguments are either `(edge, options)` or `(from, to, data)`.
    let is_whole = js::is_object(first);
    let edge = if is_whole { first } else { js::assign(js::object(), third, #{ _from: first, _to: second }) };

    let definition = js::find(this._graph._description.edgeDefinitions, #{ collection: this._name });
    let from = documents::collection_name(edge._from);
    let to = documents::collection_name(edge._to);
    if !js::includes(definition.from, from) || !js::includes(definition.to, to) {
        throw api::error(errors::GRAPH_INVALID_EDGE, `the graph has no edges from ${from} to ${to} in ${this._name}`);
    }

    documents::insert(this, edge, if is_whole { second } else { () })
}

/// Same as `insert`.
///
/// `graph_collection.save(edge: any, options?: Object) -> Object`
fn save(first, second, third) { this.insert(first, second, third) }

/// Removes a vertex or an edge, given by key or id, and the edges from and to it.
///
/// `graph_collection.remove(id: string, options?: Object) -> boolean`
fn remove(id, options) {
    let target = js::assign(js::create(this), #{ graph: this._graph._name });
    let route = "DELETE /_api/gharial/{graph}/{_kind}/{_name}/" + documents::key_of(this, id);
    api::send(target, route, #{ query: options }).removed
}
