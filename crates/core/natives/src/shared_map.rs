//! `shared_map`: state that the functions of a module, or hooks and tests, share.

use agencysh_runtime::prelude::*;
use agencysh_runtime::shared_map::SharedMap;

#[natives("shared_map")]
pub(crate) mod natives {
    /// Creates a map that functions can change: the state of a module, or the fixture of tests.
    ///
    /// `shared_map::create(members: map) -> SharedMap`
    ///
    /// All copies of a shared map are the same map, and it can be changed even if it is a constant. Its members are
    /// ordinary values: `let list = state.list;` makes a copy, `==` compares their content, and a missing key is an
    /// error. It has a map's methods `get`, `contains`, `remove`, `keys`, `values`, `len`, `is_empty` and `clear`, and
    /// `to_map()` returns a copy. Each use of a member copies it, so keep large data as a tree.
    /// Errors: none. A method fails with `script.data_race` if both it and its callback change the same member.
    /// arangosh equivalent: a variable outside of functions.
    ///
    /// ```rhai
    /// const state = shared_map::create(#{ servers: [] });
    /// fn remember(id) { global::state.servers.push(id); }
    ///
    /// remember("DB1");
    /// assert::equal(state.servers, ["DB1"]);
    /// ```
    fn create(members: Map) -> Result<Dynamic> {
        Ok(Dynamic::from(SharedMap::new(&members)))
    }
}
