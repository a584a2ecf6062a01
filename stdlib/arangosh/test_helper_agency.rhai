//! The member `agency` of arangosh's `@arangodb/test-helper`: a part of `arangosh/agency_mgr`, with the same errors.
//!
//! ```rhai
//! import "arangosh/test_helper_agency" as helper_agency;
//! helper_agency::set("Test/colour", "green");
//! assert::equal(helper_agency::get("Test/colour").arango.Test.colour, "green");
//! ```

import "arangosh/agency_mgr" as agencyMgr;
import "<stdlib>/arangosh/support/servers" as servers;

/// Reads a key and returns the tree from the root; a JWT replaces the credentials of the run.
///
/// `test_helper_agency::get(key: string, token?: string) -> Object`
fn get(key) { get(key, ()) }
fn get(key, token) {
    if !js::truthy(token) {
        return agencyMgr::get(key);
    }

    let agency = agency::connect(#{ endpoints: servers::agency().endpoints(), jwt_token: token });
    js::value(agency.read("/arango/" + js::text(key)))
}

/// Sets a key and returns `results`.
///
/// `test_helper_agency::set(key: string, value: any) -> Object`
fn set(key, value) { agencyMgr::set(key, value) }

/// Removes a key and returns `results`.
///
/// `test_helper_agency::remove(key: string) -> Object`
fn remove(key) { agencyMgr::remove(key) }

/// Increments a key and returns true.
///
/// `test_helper_agency::increaseVersion(key: string) -> boolean`
fn increaseVersion(key) {
    agencyMgr::increaseVersion(key);
    true
}

/// Sends write transactions and returns `results`.
///
/// `test_helper_agency::write(body: List) -> Object`
fn write(body) { agencyMgr::write(body) }

/// Sends transactions that read and write, and returns their results.
///
/// `test_helper_agency::transact(body: List) -> List`
fn transact(body) { agencyMgr::transact(body) }
