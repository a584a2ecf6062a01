//! The part of `@arangodb/test-helper` that ArangoDB's suites for replication 2 use.
//!
//! These suites were written to run inside a server, and arangosh's module of this name lacks `agency` and `uniqid`.
//! With the two lists of servers, they can be ported without that module and the test framework that it loads.
//! All other members need a checkout of ArangoDB on the module path.
//!
//! ```rhai
//! import "arangosh/test_helper" as helper;
//! assert(helper::getServersByType("agent")[0].isAgent());
//! ```

import "<stdlib>/arangosh/support/servers" as servers;

export const agency = js::require("arangosh/test_helper_agency");

/// Returns a number that is new in the cluster.
///
/// `test_helper::uniqid() -> integer`
fn uniqid() { servers::manager().agencyMgr.uniqId(1) }

/// Lists the servers with a role: "agent", "dbserver", "coordinator" or "single".
///
/// `test_helper::getServersByType(role: string) -> [server]`
fn getServersByType(role) {
    let wanted = role.to_lower();
    js::filter(servers::manager().arangods, |server| server.instanceRole.to_lower() == wanted)
}

/// Lists the DB-servers.
///
/// `test_helper::getDBServers() -> [server]`
///
/// Errors: an Error if there is none.
fn getDBServers() {
    let matching = getServersByType("dbserver");
    if js::is_empty(matching) {
        throw js::error("the cluster has no server with the role 'dbserver'");
    }
    matching
}

/// Stops a script that reads any other member, since the original may have it.
///
/// `test_helper::member(name: string) -> ()`
fn member(name) {
    // Printing and conversions look for these in every object.
    if name !in ["_PRINT", "toJSON", "toString", "valueOf"] {
        js::unsupported(`test_helper.${name} has no translation; it needs a checkout of ArangoDB on the module path`);
    }
}
