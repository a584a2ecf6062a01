//! arangosh's module `@arangodb/smart-graph`: `arangosh/general_graph`, but it creates SmartGraphs.
//!
//! ```rhai
//! import "arangosh/smart_graph" as graphs;
//! assert::equal(graphs::_relation("knows", "people", "people").from, ["people"]);
//! ```

import "arangosh/general_graph" as common;
import "<stdlib>/arangosh/support/graphs" as graphs;

/// Creates a SmartGraph, and its collections.
///
/// `smart_graph::_create(name: string, edgeDefinitions?: List, orphans?: List, options?: Object) -> graph`
fn _create(name) { _create(name, (), (), ()) }
fn _create(name, edgeDefinitions) { _create(name, edgeDefinitions, (), ()) }
fn _create(name, edgeDefinitions, orphans) { _create(name, edgeDefinitions, orphans, ()) }
fn _create(name, edgeDefinitions, orphans, options) {
    graphs::create(name, edgeDefinitions, orphans, options, #{ isSmart: true })
}

/// Same as `general_graph::_graph`.
///
/// `smart_graph::_graph(name: string) -> graph`
fn _graph(name) { common::_graph(name) }

/// Same as `general_graph::_exists`.
///
/// `smart_graph::_exists(name: string) -> boolean`
fn _exists(name) { common::_exists(name) }

/// Same as `general_graph::_drop`.
///
/// `smart_graph::_drop(name: string, dropCollections?: boolean) -> ()`
fn _drop(name) { _drop(name, ()) }
fn _drop(name, dropCollections) { common::_drop(name, dropCollections) }

/// Same as `general_graph::_relation`.
///
/// `smart_graph::_relation(name: string, from: any, to: any) -> Object`
fn _relation(name, from, to) { common::_relation(name, from, to) }

/// Lists the names of all graphs.
///
/// `smart_graph::_list() -> List`
fn _list() { common::_list() }
