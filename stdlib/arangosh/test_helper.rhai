//! arangosh's module `@arangodb/test-helper`: the same as `arangosh/test_helper_common`, except for `getEndpointById`.
//!
//! ```rhai
//! import "arangosh/test_helper" as helper;
//! let agent = helper::getAgents()[0];
//! assert::equal(helper::getEndpointById(agent.id), agent.url);
//! ```

import "arangosh/test_helper_common" as common;

export const agency = js::require("arangosh/test_helper_agency");

/// Returns the URL, not the endpoint, of the server with an id or a short name.
///
/// `test_helper::getEndpointById(id: string) -> string`
///
/// Errors: `cluster.unknown_server`.
fn getEndpointById(id) { common::getUrlById(id) }

/// Same as `test_helper_common::getServersByType`.
///
/// `test_helper::getServersByType(role: string) -> [server]`
fn getServersByType(role) { common::getServersByType(role) }

/// Same as `test_helper_common::getServers`.
///
/// `test_helper::getServers(role: string) -> [server]`
fn getServers(role) { common::getServers(role) }

/// Same as `test_helper_common::getAgents`.
///
/// `test_helper::getAgents() -> [server]`
fn getAgents() { common::getAgents() }

/// Same as `test_helper_common::getDBServers`.
///
/// `test_helper::getDBServers() -> [server]`
fn getDBServers() { common::getDBServers() }

/// Same as `test_helper_common::getCoordinators`.
///
/// `test_helper::getCoordinators() -> [server]`
fn getCoordinators() { common::getCoordinators() }

/// Same as `test_helper_common::getCtrlDBServers`.
///
/// `test_helper::getCtrlDBServers() -> [server]`
fn getCtrlDBServers() { common::getCtrlDBServers() }

/// Same as `test_helper_common::getServerById`.
///
/// `test_helper::getServerById(id: string) -> server`
fn getServerById(id) { common::getServerById(id) }

/// Same as `test_helper_common::getUrlById`.
///
/// `test_helper::getUrlById(id: string) -> string`
fn getUrlById(id) { common::getUrlById(id) }

/// Same as `test_helper_common::getEndpoints`.
///
/// `test_helper::getEndpoints(role: string) -> List`
fn getEndpoints(role) { common::getEndpoints(role) }

/// Same as `test_helper_common::getDBServerEndpoints`.
///
/// `test_helper::getDBServerEndpoints() -> List`
fn getDBServerEndpoints() { common::getDBServerEndpoints() }

/// Same as `test_helper_common::getCoordinatorEndpoints`.
///
/// `test_helper::getCoordinatorEndpoints() -> List`
fn getCoordinatorEndpoints() { common::getCoordinatorEndpoints() }

/// Same as `test_helper_common::uniqid`.
///
/// `test_helper::uniqid() -> integer`
fn uniqid() { common::uniqid() }

/// Same as `test_helper_common::versionHas`.
///
/// `test_helper::versionHas(name: string) -> boolean`
fn versionHas(name) { common::versionHas(name) }

/// Same as `test_helper_common::isEnterprise`.
///
/// `test_helper::isEnterprise() -> boolean`
fn isEnterprise() { common::isEnterprise() }

/// Same as `test_helper_common::deriveTestSuite`.
///
/// `test_helper::deriveTestSuite(from: Object, to: Object, suffix: string, skip?: List) -> ()`
fn deriveTestSuite(from, to, suffix) { deriveTestSuite(from, to, suffix, ()) }
fn deriveTestSuite(from, to, suffix, skip) { common::deriveTestSuite(from, to, suffix, skip) }

/// Same as `test_helper_common::findCollectionServers`.
///
/// `test_helper::findCollectionServers(database: string, name: string, version?: string) -> List`
fn findCollectionServers(database, name) { findCollectionServers(database, name, ()) }
fn findCollectionServers(database, name, version) { common::findCollectionServers(database, name, version) }

/// Same as `test_helper_common::waitForShardsInSync`.
///
/// `test_helper::waitForShardsInSync(name: string, seconds?: number, followers?: integer) -> ()`
fn waitForShardsInSync(name) { waitForShardsInSync(name, (), ()) }
fn waitForShardsInSync(name, seconds) { waitForShardsInSync(name, seconds, ()) }
fn waitForShardsInSync(name, seconds, followers) { common::waitForShardsInSync(name, seconds, followers) }

/// Same as `test_helper_common::getRawMetric`.
///
/// `test_helper::getRawMetric(endpoint: string, query?: string) -> Object`
fn getRawMetric(endpoint) { getRawMetric(endpoint, ()) }
fn getRawMetric(endpoint, query) { common::getRawMetric(endpoint, query) }

/// Same as `test_helper_common::getAllMetric`.
///
/// `test_helper::getAllMetric(endpoint: string, query?: string) -> string`
fn getAllMetric(endpoint) { getAllMetric(endpoint, ()) }
fn getAllMetric(endpoint, query) { common::getAllMetric(endpoint, query) }

/// Same as `test_helper_common::getMetric`.
///
/// `test_helper::getMetric(endpoint: string, name: string) -> number`
fn getMetric(endpoint, name) { common::getMetric(endpoint, name) }

/// Same as `test_helper_common::getMetricSingle`.
///
/// `test_helper::getMetricSingle(name: string) -> number`
fn getMetricSingle(name) { common::getMetricSingle(name) }

/// Same as `test_helper_common::getAllMetricsFromEndpoints`.
///
/// `test_helper::getAllMetricsFromEndpoints(roles?: string) -> List`
fn getAllMetricsFromEndpoints() { getAllMetricsFromEndpoints(()) }
fn getAllMetricsFromEndpoints(roles) { common::getAllMetricsFromEndpoints(roles) }

/// Same as `test_helper_common::getCompleteMetricsValues`.
///
/// `test_helper::getCompleteMetricsValues(names: any, roles?: string) -> any`
fn getCompleteMetricsValues(names) { getCompleteMetricsValues(names, ()) }
fn getCompleteMetricsValues(names, roles) { common::getCompleteMetricsValues(names, roles) }

/// Same as `test_helper_common::logServer`.
///
/// `test_helper::logServer(message: string, level?: string, id?: string, topic?: string) -> any`
fn logServer(message) { logServer(message, (), (), ()) }
fn logServer(message, level) { logServer(message, level, (), ()) }
fn logServer(message, level, id) { logServer(message, level, id, ()) }
fn logServer(message, level, id, topic) { common::logServer(message, level, id, topic) }

/// Same as `test_helper_common::reconnectRetry`.
///
/// `test_helper::reconnectRetry(endpoint: string, database?: string, user?: string, password?: string) -> boolean`
fn reconnectRetry(endpoint) { reconnectRetry(endpoint, (), (), ()) }
fn reconnectRetry(endpoint, database) { reconnectRetry(endpoint, database, (), ()) }
fn reconnectRetry(endpoint, database, user) { reconnectRetry(endpoint, database, user, ()) }
fn reconnectRetry(endpoint, database, user, password) { common::reconnectRetry(endpoint, database, user, password) }

/// Same as `test_helper_common::debugCanUseFailAt`.
///
/// `test_helper::debugCanUseFailAt(server: string) -> boolean`
fn debugCanUseFailAt(server) { common::debugCanUseFailAt(server) }

/// Same as `test_helper_common::debugSetFailAt`.
///
/// `test_helper::debugSetFailAt(server: string, point: string) -> boolean`
fn debugSetFailAt(server, point) { common::debugSetFailAt(server, point) }

/// Same as `test_helper_common::debugRemoveFailAt`.
///
/// `test_helper::debugRemoveFailAt(server: string, point: string) -> boolean`
fn debugRemoveFailAt(server, point) { common::debugRemoveFailAt(server, point) }

/// Same as `test_helper_common::debugClearFailAt`.
///
/// `test_helper::debugClearFailAt(server: string) -> boolean`
fn debugClearFailAt(server) { common::debugClearFailAt(server) }

/// Same as `test_helper_common::clearAllFailurePoints`.
///
/// `test_helper::clearAllFailurePoints() -> ()`
fn clearAllFailurePoints() { common::clearAllFailurePoints() }

/// Same as `test_helper_common::isEqual`.
///
/// `test_helper::isEqual(a: any, b: any) -> boolean`
fn isEqual(a, b) { common::isEqual(a, b) }

/// Same as `test_helper_common::endpointToURL`.
///
/// `test_helper::endpointToURL(endpoint: string) -> string`
fn endpointToURL(endpoint) { common::endpointToURL(endpoint) }

/// Same as `test_helper_common::executeExternalAndWaitWithSanitizer`.
///
/// `test_helper::executeExternalAndWaitWithSanitizer(program, words: List, name?, options?) -> Object`
fn executeExternalAndWaitWithSanitizer(program, words) { executeExternalAndWaitWithSanitizer(program, words, (), ()) }
fn executeExternalAndWaitWithSanitizer(program, words, name) {
    executeExternalAndWaitWithSanitizer(program, words, name, ())
}
fn executeExternalAndWaitWithSanitizer(program, words, name, options) {
    common::executeExternalAndWaitWithSanitizer(program, words, name, options)
}
