//! The member `agency` of arangosh's `@arangodb/test-helper`: a part of `instanceManager.agencyMgr`, with its errors.
//!
//! ```rhai
//! import "arangosh/test_helper_agency" as helper_agency;
//! helper_agency::set("Test/colour", "green");
//! assert::equal(helper_agency::get("Test/colour").arango.Test.colour, "green");
//! ```

import "<stdlib>/arangosh/support/servers" as servers;

/// Reads a key and returns the tree from the root; a JWT replaces the credentials of the run.
///
/// `test_helper_agency::get(key: string, token?: string) -> Object`
fn get(key) { get(key, ()) }
fn get(key, token) {
    if !js::truthy(token) {
        return call_manager("get", [key]);
    }

    let agency = agency::connect(#{ endpoints: js::plain(servers::manager().agencyMgr.urls), jwt_token: token });
    js::value(agency.read("/arango/" + js::text(key)))
}

/// Sets a key and returns `results`.
///
/// `test_helper_agency::set(key: string, value: any) -> Object`
fn set(key, value) { call_manager("set", [key, value]) }

/// Removes a key and returns `results`.
///
/// `test_helper_agency::remove(key: string) -> Object`
fn remove(key) { call_manager("remove", [key]) }

/// Increments a key and returns true.
///
/// `test_helper_agency::increaseVersion(key: string) -> boolean`
fn increaseVersion(key) {
    call_manager("increaseVersion", [key]);
    true
}

/// Sends write transactions and returns `results`.
///
/// `test_helper_agency::write(body: List) -> Object`
fn write(body) { call_manager("write", [body]) }

/// Sends transactions that read and write, and returns their results.
///
/// `test_helper_agency::transact(body: List) -> List`
fn transact(body) { call_manager("transact", [body]) }

/// A method call would resolve to the function in this file with the same name.
private fn call_manager(name, arguments) { js::apply_method(servers::manager().agencyMgr, name, arguments) }
