//! arangosh's module `@arangodb/general-graph`: creates, finds and drops named graphs.
//!
//! ```rhai
//! import "arangosh/general_graph" as graphs;
//! assert::equal(graphs::_relation("knows", "people", "people").from, ["people"]);
//! ```

import "<stdlib>/arangosh/support/api" as api;
import "<stdlib>/arangosh/support/data_sources" as data_sources;
import "<stdlib>/arangosh/support/graphs" as graphs;

/// Creates a graph, and those of its collections that do not exist.
///
/// `general_graph::_create(name: string, edgeDefinitions?: List, orphans?: List, options?: Object) -> graph`
fn _create(name) { _create(name, (), (), ()) }
fn _create(name, edgeDefinitions) { _create(name, edgeDefinitions, (), ()) }
fn _create(name, edgeDefinitions, orphans) { _create(name, edgeDefinitions, orphans, ()) }
fn _create(name, edgeDefinitions, orphans, options) { graphs::create(name, edgeDefinitions, orphans, options, #{}) }

/// Returns a graph.
///
/// `general_graph::_graph(name: string) -> graph`
fn _graph(name) { graphs::handle_of(api::send(#{ name: name }, "GET /_api/gharial/{name}").graph) }

/// Returns whether a graph exists.
///
/// `general_graph::_exists(name: string) -> boolean`
fn _exists(name) {
    api::send(#{ name: name }, "GET /_api/gharial/{name}", #{ unless: [errors::GRAPH_NOT_FOUND] }) != ()
}

/// Drops a graph. Optionally also drops those of its collections that no other graph uses.
///
/// `general_graph::_drop(name: string, dropCollections?: boolean) -> ()`
fn _drop(name) { _drop(name, ()) }
fn _drop(name, dropCollections) {
    let query = #{ dropCollections: js::truthy(dropCollections) };
    api::send(#{ name: name }, "DELETE /_api/gharial/{name}", #{ query: query });
    data_sources::forget_all();
}

/// Returns an edge definition; `from` and `to` are names of vertex collections, or lists of them.
///
/// `general_graph::_relation(name: string, from: any, to: any) -> Object`
fn _relation(name, from, to) { js::object(#{ collection: name, from: js::flatten([from]), to: js::flatten([to]) }) }

/// Returns its arguments, which are edge definitions, as a list.
///
/// `general_graph::_edgeDefinitions(rest: List) -> List`
fn _edgeDefinitions(rest) { rest }

/// Lists the names of all graphs.
///
/// `general_graph::_list() -> List`
fn _list() { js::map(api::send(#{}, "GET /_api/gharial").graphs, "_key") }
