//! arangosh's module `@arangodb/test-helper`: the same as `arangosh/test_helper_common`, except for `getEndpointById`.
//!
//! ```rhai
//! import "arangosh/test_helper" as helper;
//! let agent = helper::getAgents()[0];
//! assert::equal(helper::getEndpointById(agent.id), agent.url);
//! ```

import "arangosh/test_helper_common" as common;

export const agency = js::require("arangosh/test_helper_agency");
export const helper = js::require("arangosh/test_helper_wal");

/// Returns the URL, not the endpoint, of the server with an id or a short name.
///
/// `test_helper::getEndpointById(id: string) -> string`
///
/// Errors: `cluster.unknown_server`.
fn getEndpointById(id) { common::getUrlById(id) }

/// Same as `test_helper_common::getInstanceInfo`.
///
/// `test_helper::getInstanceInfo() -> Object`
fn getInstanceInfo() { common::getInstanceInfo() }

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

/// Same as `test_helper_common::getCtrlAgents`.
///
/// `test_helper::getCtrlAgents() -> [server]`
fn getCtrlAgents() { common::getCtrlAgents() }

/// Same as `test_helper_common::getCtrlDBServers`.
///
/// `test_helper::getCtrlDBServers() -> [server]`
fn getCtrlDBServers() { common::getCtrlDBServers() }

/// Same as `test_helper_common::getCtrlCoordinators`.
///
/// `test_helper::getCtrlCoordinators() -> [server]`
fn getCtrlCoordinators() { common::getCtrlCoordinators() }

/// Same as `test_helper_common::getServerById`.
///
/// `test_helper::getServerById(id: string) -> server`
fn getServerById(id) { common::getServerById(id) }

/// Same as `test_helper_common::getUrlById`.
///
/// `test_helper::getUrlById(id: string) -> string`
fn getUrlById(id) { common::getUrlById(id) }

/// Same as `test_helper_common::getEndpointsByType`.
///
/// `test_helper::getEndpointsByType(role: string) -> List`
fn getEndpointsByType(role) { common::getEndpointsByType(role) }

/// Same as `test_helper_common::getEndpoints`.
///
/// `test_helper::getEndpoints(role: string) -> List`
fn getEndpoints(role) { common::getEndpoints(role) }

/// Same as `test_helper_common::getAgentEndpoints`.
///
/// `test_helper::getAgentEndpoints() -> List`
fn getAgentEndpoints() { common::getAgentEndpoints() }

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

/// Same as `test_helper_common::getChecksum`.
///
/// `test_helper::getChecksum(endpoint: string, shard: string) -> string`
fn getChecksum(endpoint, shard) { common::getChecksum(endpoint, shard) }

/// Same as `test_helper_common::logServer`.
///
/// `test_helper::logServer(message: string, level?: string, id?: string, topic?: string) -> any`
fn logServer(message) { logServer(message, (), (), ()) }
fn logServer(message, level) { logServer(message, level, (), ()) }
fn logServer(message, level, id) { logServer(message, level, id, ()) }
fn logServer(message, level, id, topic) { common::logServer(message, level, id, topic) }

/// Same as `test_helper_common::waitForEstimatorSync`.
///
/// `test_helper::waitForEstimatorSync() -> Object`
fn waitForEstimatorSync() { common::waitForEstimatorSync() }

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

/// Same as `test_helper_common::runWithRetry`.
///
/// `test_helper::runWithRetry(action: Fn, onFailure: Fn, retries?: integer) -> ()`
fn runWithRetry(action, onFailure) { runWithRetry(action, onFailure, ()) }
fn runWithRetry(action, onFailure, retries) { common::runWithRetry(action, onFailure, retries) }

/// Same as `test_helper_common::deriveTestSuiteWithnamespace`.
///
/// `test_helper::deriveTestSuiteWithnamespace(from: Object, to: Object, suffix: string) -> Object`
fn deriveTestSuiteWithnamespace(from, to, suffix) { common::deriveTestSuiteWithnamespace(from, to, suffix) }

/// Same as `test_helper_common::triggerMetrics`.
///
/// `test_helper::triggerMetrics() -> ()`
fn triggerMetrics() { common::triggerMetrics() }

/// Same as `test_helper_common::activateFailure`.
///
/// `test_helper::activateFailure(point: string) -> ()`
fn activateFailure(point) { common::activateFailure(point) }

/// Same as `test_helper_common::clearAllFailurePoints`.
///
/// `test_helper::clearAllFailurePoints() -> ()`
fn clearAllFailurePoints() { common::clearAllFailurePoints() }

/// Same as `test_helper_common::debugResetRaceControl`.
///
/// `test_helper::debugResetRaceControl(server: string) -> ()`
fn debugResetRaceControl(server) { common::debugResetRaceControl(server) }

/// Same as `test_helper_common::AQL_EXPLAIN`.
///
/// `test_helper::AQL_EXPLAIN(text: string, bindVars?: Object, options?: Object) -> Object`
fn AQL_EXPLAIN(text) { AQL_EXPLAIN(text, (), ()) }
fn AQL_EXPLAIN(text, bindVars) { AQL_EXPLAIN(text, bindVars, ()) }
fn AQL_EXPLAIN(text, bindVars, options) { common::AQL_EXPLAIN(text, bindVars, options) }

/// Same as `test_helper_common::isEqual`.
///
/// `test_helper::isEqual(a: any, b: any) -> boolean`
fn isEqual(a, b) { common::isEqual(a, b) }

/// Same as `test_helper_common::compareStringIds`.
///
/// `test_helper::compareStringIds(a: string, b: string) -> integer`
fn compareStringIds(a, b) { common::compareStringIds(a, b) }

/// Same as `test_helper_common::endpointToURL`.
///
/// `test_helper::endpointToURL(endpoint: string) -> string`
fn endpointToURL(endpoint) { common::endpointToURL(endpoint) }

/// Same as `test_helper_common::insertManyDocumentsIntoCollection`.
///
/// `test_helper::insertManyDocumentsIntoCollection(database, name, maker, limit, batchSize, abort?) -> ()`
fn insertManyDocumentsIntoCollection(database, name, maker, limit, batchSize) {
    insertManyDocumentsIntoCollection(database, name, maker, limit, batchSize, ())
}
fn insertManyDocumentsIntoCollection(database, name, maker, limit, batchSize, abort) {
    common::insertManyDocumentsIntoCollection(database, name, maker, limit, batchSize, abort)
}

/// Same as `test_helper_common::transactionFailure`.
///
/// `test_helper::transactionFailure(spec: Object, errorNum: integer, message?, crash?) -> integer`
fn transactionFailure(spec, errorNum) { transactionFailure(spec, errorNum, (), ()) }
fn transactionFailure(spec, errorNum, message) { transactionFailure(spec, errorNum, message, ()) }
fn transactionFailure(spec, errorNum, message, crash) { common::transactionFailure(spec, errorNum, message, crash) }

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
