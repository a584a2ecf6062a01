// needs: a coordinator and DB-servers
// The instance manager knows the servers; a test talks to one after another.

import "arangosh/arango" as arango;
import "arangosh/db" as db;
import "arangosh/instance_manager" as IM;
import "arangosh/internal" as internal;
import "arangosh/jsunity" as jsunity;

// The variables that functions share.
const state = js::object(#{ visited: () });

fn withRole(role) {
    IM::get_arangods().filter(js::function(|function__, arangod| arangod.isRole(role), #{ length: 1 }))
}

fn set_up() {
    global::state.visited = js::list();
    IM::rememberConnection();
}

fn tear_down() {
    IM::reconnectMe();
    js::assert_equal(IM::get_endpoint(), arango::getEndpoint());
}

fn test_each_answers() {
    IM::get_arangods().forEach(js::function(|function__, arangod| {
        arango::reconnect(js::property(arangod, "endpoint"), "_system");
        let reply = arango::GET("/_api/version");
        js::assert_equal("arango", js::property(reply, "server"), js::property(arangod, "name"));
        global::state.visited.push(js::property(arangod, "instanceRole"));
    }, #{ length: 1 }));
    js::assert_equal(js::property(IM::get_arangods(), "length"), global::state.visited.length);
    js::assert_true(
        js::list(["agent", "coordinator", "dbserver"])
            .every(js::function(|function__, role| global::state.visited.includes(role), #{ length: 1 }))
    );
}

fn test_only_agents_have_a_tree() {
    for arangod in js::iterate(IM::get_arangods()) {
        arango::reconnect(js::property(arangod, "endpoint"), db::_name());
        let code = js::property(arango::GET_RAW("/_api/agency/config"), "code");
        js::assert_equal(
            arangod.isAgent(),
            js::identical(code, 200),
            #{ code: code, name: js::property(arangod, "name") }
        );
    }
}

fn test_roles() {
    js::assert_true(internal::isCluster());
    js::assert_false(
        IM::get_arangods()
            .some(js::function(|function__, arangod| arangod.isAgent() && arangod.isFrontend(), #{ length: 1 }))
    );
    js::assert_equal(IM::get_url(), js::property(withRole("coordinator")[0], "url"));
    js::assert_equal(1, withRole("agent").length % 2);
}

if IM::debugCanUseFailAt() {
    print("this server can be made to fail");
}
jsunity::run_tests();
jsunity::done();
