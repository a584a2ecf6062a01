//! Shared by the modules for the kinds of named graphs: creation, and handles.
//!
//! ```rhai
//! import "<stdlib>/arangosh/support/graphs" as graphs;
//! let graph = graphs::handle_of(#{ _key: "social", edgeDefinitions: [], orphanCollections: ["towns"] });
//! assert::equal(graph._orphanCollections(), ["towns"]);
//! ```

import "<stdlib>/arangosh/support/api" as api;

/// Creates a graph; `kind` has further members of the request.
///
/// `graphs::create(name: string, edge_definitions: any, orphans: any, options: any, kind: map) -> graph`
fn create(name, edge_definitions, orphans, options, kind) {
    let fields = #{ name: name, edgeDefinitions: edge_definitions, orphanCollections: orphans, options: options };
    handle_of(api::send(#{}, "POST /_api/gharial", #{ fields: fields + kind }).graph)
}

/// Returns the handle for the server's description of a graph.
///
/// `graphs::handle_of(description: Object) -> graph`
fn handle_of(description) { api::handle("graph", #{ _name: description._key, _description: description }) }
