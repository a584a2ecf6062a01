//! The methods of a graph that `arangosh/general_graph` and its kin return. Its collections are members of it.
//!
//! ```rhai
//! import "arangosh/general_graph" as general_graph;
//! import "arangosh/support/graphs" as graphs;
//! let knows = general_graph::_relation("knows", "people", "people");
//! let graph = graphs::handle_of(#{ _key: "social", edgeDefinitions: [knows], orphanCollections: [] });
//! assert::equal(graph.people.name(), "people");
//! ```

import "arangosh/support/api" as api;

/// Returns an edge or vertex collection of the graph; undefined if it has none of this name.
///
/// `graph.member(name: string) -> graph_collection`
fn member(name) {
    let description = this._description;
    let kind = if js::includes(edge_names(description), name) {
        "edge"
    } else if js::includes(js::concat(vertex_names(description), description.orphanCollections), name) {
        "vertex"
    } else {
        return;
    };

    api::handle("graph_collection", #{ _dbName: this._dbName, _graph: this._name, _kind: kind, _name: name })
}

/// Lists the edge collections.
///
/// `graph._edgeCollections() -> [graph_collection]`
fn _edgeCollections() { collections_of(this, edge_names(this._description)) }

/// Lists the vertex collections; with `excludeOrphans`, returns those of the edge definitions by name.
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

/// Adds an edge definition.
///
/// `graph._extendEdgeDefinitions(definition: Object, options?: Object) -> ()`
fn _extendEdgeDefinitions(definition, options) {
    let fields = js::assign(js::object(), definition, #{ options: options });
    this._description = api::send(this, "POST /_api/gharial/{_name}/edge", #{ fields: fields }).graph;
}

private fn edge_names(description) { js::map(description.edgeDefinitions, "collection") }

private fn vertex_names(description) {
    js::uniq(js::flat_map(description.edgeDefinitions, |definition| js::concat(definition.from, definition.to)))
}

private fn collections_of(graph, names) { js::map(names, |name| graph[name]) }
