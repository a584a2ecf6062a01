//! The methods of a graph that `arangosh/general_graph` and similar modules return. Each collection is a member.
//!
//! ```rhai
//! import "arangosh/general_graph" as general_graph;
//! import "<stdlib>/arangosh/support/graphs" as graphs;
//! let knows = general_graph::_relation("knows", "people", "people");
//! let graph = graphs::handle_of(#{ _key: "social", edgeDefinitions: [knows], orphanCollections: [] });
//! assert::equal(graph.people.name(), "people");
//! ```

import "<stdlib>/arangosh/support/api" as api;
import "<stdlib>/arangosh/support/data_sources" as data_sources;
import "<stdlib>/arangosh/support/values" as values;

/// Returns an edge or vertex collection of the graph; undefined if it has none of this name.
///
/// `graph.member(name: string) -> collection`
///
/// The methods of `arangosh/graph_collection` replace those of the same name.
fn member(name) {
    let description = this._description;
    let kind = if js::includes(edge_names(description), name) {
        "edge"
    } else if js::includes(js::concat(vertex_names(description), description.orphanCollections), name) {
        "vertex"
    } else {
        return;
    };

    let collection = api::handle("collection", #{ _dbName: this._dbName, _kind: kind, _name: name });
    let overridden = if kind == "edge" { ["insert", "save", "remove"] } else { ["remove"] };
    js::define_property(collection, "_graph", #{ value: this });
    js::assign(collection, js::pick(js::require("arangosh/graph_collection"), overridden))
}

/// Lists the edge collections.
///
/// `graph._edgeCollections() -> [collection]`
fn _edgeCollections() { collections_of(this, edge_names(this._description)) }

/// Lists the vertex collections; with `excludeOrphans`, returns only the ones in edge definitions, keyed by name.
///
/// `graph._vertexCollections(excludeOrphans?: boolean) -> any`
fn _vertexCollections(excludeOrphans) {
    let names = vertex_names(this._description);
    if js::truthy(excludeOrphans) {
        js::zip_object(names, collections_of(this, names))
    } else {
        collections_of(this, js::concat(names, this._description.orphanCollections))
    }
}

/// Lists the names of the vertex collections that are in no edge definition.
///
/// `graph._orphanCollections() -> List`
fn _orphanCollections() { this._description.orphanCollections }

/// The result of `_orphanCollections`, which arangosh also has as a property.
///
/// `graph.get___orphanCollections() -> List`
fn get___orphanCollections() { this._description.orphanCollections }

/// Adds an edge definition.
///
/// `graph._extendEdgeDefinitions(definition: Object, options?: Object) -> ()`
fn _extendEdgeDefinitions(definition, options) {
    let fields = js::assign(js::object(), definition, #{ options: options });
    change(this, "POST", "edge", #{ fields: fields });
}

/// Replaces the definition of an edge collection, in all graphs that have it.
///
/// `graph._editEdgeDefinitions(definition: Object, options?: Object) -> ()`
fn _editEdgeDefinitions(definition, options) {
    let fields = js::assign(js::object(), definition, #{ options: options });
    change(this, "PUT", "edge/" + values::encoded(definition.collection), #{ fields: fields });
}

/// Removes the definition of an edge collection, and optionally drops the collection.
///
/// `graph._deleteEdgeDefinition(name: string, dropCollection?: boolean) -> ()`
fn _deleteEdgeDefinition(name, dropCollection) {
    change(this, "DELETE", "edge/" + values::encoded(name), #{ query: #{ dropCollections: dropCollection == true } });
}

/// Adds a vertex collection, which by default is created if it does not exist.
///
/// `graph._addVertexCollection(name: string, createCollection?: boolean, options?: Object) -> ()`
fn _addVertexCollection(name, createCollection, options) {
    let query = #{ createCollection: createCollection != false };
    change(this, "POST", "vertex", #{ query: query, fields: #{ collection: name, options: options } });
}

/// Removes a vertex collection that is in no edge definition, and drops it if asked to.
///
/// `graph._removeVertexCollection(name: string, dropCollection?: boolean) -> ()`
fn _removeVertexCollection(name, dropCollection) {
    change(this, "DELETE", "vertex/" + values::encoded(name), #{ query: #{ dropCollection: dropCollection == true } });
}

/// Sends a change of the graph, and stores the new description from the response in the handle.
private fn change(graph, method, path, parts) {
    graph._description = api::send(graph, method + " /_api/gharial/{_name}/" + path, parts).graph;

    // The change may have dropped collections.
    data_sources::forget_all();
}

private fn edge_names(description) { js::map(description.edgeDefinitions, "collection") }

private fn vertex_names(description) {
    js::uniq(js::flat_map(description.edgeDefinitions, |definition| js::concat(definition.from, definition.to)))
}

private fn collections_of(graph, names) { js::map(names, |name| graph[name]) }
