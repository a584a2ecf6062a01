//! The modules of `arangosh` that talk to a cluster.

import "arangosh/agency_mgr" as agencyMgr;
import "arangosh/arango" as connection;
import "arangosh/db" as db;
import "arangosh/instance_manager" as instanceManager;
import "arangosh/internal" as internal;
import "arangosh/request" as request;
import "arangosh/test_helper" as helper;
import "arangosh/users" as users;
import "assert" as assert;

fn cluster() {
    #{ agents: 1, dbservers: 4, coordinators: 1 }
}

fn set_up_all() {
    db::_createDatabase("ledger");
}

fn tear_down() {
    instanceManager::reconnect();
}

fn tear_down_all() {
    db::_dropDatabase("ledger");
}

fn same(actual, expected) {
    assert::equal([js::plain(actual)], [expected]);
}

/// The error of a function, as a translated `catch` sees it.
fn error_of(action) {
    try {
        action.call();
    } catch (error) {
        return js::caught(error);
    }
    assert::fail("nothing was thrown");
}

fn skip_without_echo() {
    if connection::GET_RAW("/_admin/echo").code == 501 {
        test::skip("this arangod has no /_admin/echo, which needs V8");
    }
}

fn test_verbs_return_errors_of_the_server() {
    let missing = connection::GET_RAW("_api/collection/missing");
    same([missing.code, missing.error, missing.errorNum, missing.parsedBody.errorNum], [404, true, 404, 1203]);
    same(connection::DELETE("/_api/collection/missing").errorNum, 1203);
    same(connection::PATCH("/_api/user/missing", #{}).errorNum, 1703);
    same(connection::PUT("/_admin/cluster/maintenance", "\"maybe\"").code, 400);
    assert(connection::HEAD("/_api/collection/missing").error);
}

fn test_bodies_keep_their_order_and_null() {
    skip_without_echo();
    let body = js::parse(`{"b":null,"a":1}`);
    body.absent = ();
    let echo = connection::POST("/_admin/echo", body, #{ "X-Mark": 5 });
    same([echo.requestBody, echo.headers["x-mark"]], [`{"b":null,"a":1}`, "5"]);
}

fn test_a_server_that_is_down_throws() {
    let other = cluster::launch(#{ agents: 1 });
    connection::reconnect(other.find("agent1").endpoint);
    same(connection::getRole(), "AGENT");
    other.shutdown(#{ dump: false });

    assert(!connection::isConnected());
    same(error_of(|| db::_version()).errorNum, 2001);
    same(error_of(|| connection::GET("/_api/version")).errorNum, 2001);
    same(request::get(http::endpoint_to_url(connection::getEndpoint())).statusCode, 500);
}

fn test_connections_keep_their_credentials() {
    let first = connection::getConnectionHandle();
    connection::reconnect(instanceManager::get_url(), "ledger", "root", "");
    instanceManager::rememberConnection();
    same(db::_name(), "_system");

    connection::reconnect(helper::getDBServers()[0].endpoint, (), (), (), false);
    same([connection::getRole(), connection::connectedUser(), internal::isCluster()], ["PRIMARY", "root", false]);
    instanceManager::reconnectMe();
    same([connection::getDatabaseName(), internal::isCluster(), internal::isEnterprise()], ["ledger", true, false]);

    connection::connectHandle(first);
    same([users::currentUser(), connection::getEndpoint()], ["", instanceManager::findEndpoint()]);
}

fn test_a_function_can_run_on_another_server() {
    let dbserver = instanceManager::getInstancesRole("dbserver")[0];
    same(dbserver.toThisInstance(|| connection::getRole()), "PRIMARY");
    assert::throws(|| dbserver.toThisInstance(|| throw errors::of_kind("argument.invalid", "no")), "argument.invalid");
    dbserver.toThisInstance(|| connection::flushConnectionCache());
    same(connection::getRole(), "COORDINATOR");
}

fn test_metrics_are_read_by_name() {
    let uptime = "arangodb_server_statistics_server_uptime_total";
    wait::poll(|| instanceManager::getMetric(uptime) > 0);
    wait::poll(|| instanceManager::getInstancesRole("dbserver")[0].getMetric(uptime) > 0);
    assert::throws(|| instanceManager::getMetric("arangodb_server"), "argument.invalid");
}

fn test_settings_of_the_connection() {
    let before = connection::timeout();
    connection::timeout(77);
    same([connection::timeout(), connection::getMode(), connection::protocol()], [77, "server", "http"]);
    connection::timeout(before);
}

fn test_raw_verbs_need_no_body() {
    skip_without_echo();
    for verb in ["DELETE", "OPTIONS", "PATCH", "POST", "PUT"] {
        same(js::apply_method(js::require("arangosh/arango"), verb + "_RAW", ["/_admin/echo"]).code, 200);
    }
}

fn test_a_collection_as_text() {
    let orders = db::_create("stock");
    same(`${orders}`, `[ArangoCollection: ${orders._id}]`);
    orders.drop();
}

fn test_databases() {
    db::_createDatabase("shop", #{}, js::list([#{ username: "owner", passwd: "word" }]));
    same([db::_databases(), users::permission("owner", "shop")], [["_system", "ledger", "shop"], "rw"]);

    db::_useDatabase("shop");
    same(error_of(|| db::_useDatabase("missing")).errorNum, 1228);
    same([db::_name(), db::_isSystem(), db::_id()], ["shop", false, db::_properties().id]);
    same([db::_version(true).details.role, db::_version()], ["COORDINATOR", connection::getVersion()]);
    same(db::_engine().name, "rocksdb");

    db::_useDatabase("_system");
    db::_dropDatabase("shop");
    users::remove("owner");
    same(error_of(|| db::_dropDatabase("shop")).errorNum, 1228);
}

fn test_collections() {
    let orders = db::_create("orders", #{ numberOfShards: 2 }, #{ waitForSyncReplication: true });
    let types = [orders, db::_createEdgeCollection("Roads"), db::_create("paths", js::NULL, "edge")].map(|c| c.type());
    same(types, [2, 3, 3]);
    same(db::_collections().map(|c| c.name()).filter(|name| !name.starts_with("_")), ["orders", "paths", "Roads"]);
    same([js::require("arangosh/db").orders._id, db::_collection(orders._id).name()], [orders.planId(), "orders"]);
    same(error_of(|| db::_createDocumentCollection("orders")).errorNum, 1207);
    same(error_of(|| db::_create("x", #{}, 2, #{ unknown: 1 })).kind, "argument.invalid");

    // The handle stays in its database.
    db::_useDatabase("ledger");
    let properties = orders.properties();
    properties.replicationFactor = 2;
    same([orders.properties(properties).replicationFactor, properties.name], [2, ()]);
    db::_useDatabase("_system");

    wait::poll(|| js::plain(orders.shards(true)).values().map(|servers| servers.len()) == [2, 2]);

    orders.drop();
    for name in ["orders", "paths", db::member("Roads")] {
        db::_drop(name);
    }
    assert(js::is_null(db::_collection("Roads")) && db::member("orders") == ());
    assert(js::is_null(db::_collection("")) && js::is_null(db::_view("")) && db::member("") == ());
}

fn test_users() {
    users::save("clerk", "word", true, #{ desk: 1 });
    users::update("clerk", (), false);
    same(js::pick(users::document("clerk"), ["active", "extra"]), #{ active: false, extra: #{ desk: 1 } });
    users::replace("clerk", "other");
    same([users::isValid("clerk", "other"), users::isValid("clerk", "word")], [true, false]);
    same(users::all().map(|user| user.user).sort(), ["clerk", "root"]);

    users::grantDatabase("clerk", "ledger");
    users::grantCollection("clerk", "ledger", "*", "ro");
    same([users::permission("clerk").ledger, users::permissionFull("clerk").ledger.collections["*"]], ["rw", "ro"]);
    users::revokeCollection("clerk", "ledger", "*");
    users::revokeDatabase("clerk", "ledger");
    same(users::permission("clerk", "ledger"), "none");
    users::reload();

    users::remove("clerk");
    same([users::exists("root"), users::exists("clerk"), users::isValid("clerk", "")], [true, false, false]);
    same(error_of(|| users::remove("clerk")).errorNum, 1703);
}

fn test_requests() {
    skip_without_echo();
    let url = instanceManager::get_url() + "/_admin/echo";
    let options = #{ body: #{ a: 1 }, json: true, qs: #{ q: "a b" }, headers: #{ "X-Mark": "m" } };
    let echo = request::post(url, options).json;
    same([echo.requestBody, echo.parameters.q, echo.headers["x-mark"]], [`{"a":1}`, "a b", "m"]);
    same(request::put(#{ url: url, form: #{ a: "&" } }).json.requestBody, "a=%26");
    same(js::invoke(js::require("arangosh/request"), url).json.requestType, "GET");
    same(js::apply_method(js::require("arangosh/request").request, "put", [url]).json.requestType, "PUT");
    same(request::patch(url, #{ json: false }).json, ());
    same(error_of(|| request::get(url, #{ sslProtocol: 1 })).kind, "argument.invalid");
    same(request::post(url, #{ body: "a", addContentLength: true }).json.requestBody, "a");
    let chunked = #{ body: "a", addContentLength: false, headers: #{ "Transfer-Encoding": "chunked" } };
    same(request::post(url, chunked).json.headers["transfer-encoding"], "chunked");
    same(error_of(|| request::post(url, #{ addContentLength: false })).kind, "argument.invalid");

    let missing = instanceManager::get_url() + "/_api/collection/missing";
    same(error_of(|| js::apply_method(request::delete(missing), "throw", [])).statusCode, 404);
    same(internal::download(missing).body, ());
    same(js::parse(internal::download(missing, "", #{ returnBodyOnError: true }).body).errorNum, 1203);

    let file = fs::temp_file();
    internal::download(instanceManager::get_url() + "/_api/version", "", #{}, file);
    same(json::read(file).server, "arango");
    fs::remove_file(file);
}

fn test_servers_are_found() {
    let roles = instanceManager::get_arangods().map(|server| server.instanceRole);
    same(roles, ["agent", "dbserver", "dbserver", "dbserver", "dbserver", "coordinator"]);
    same(js::parse(internal::get_env().INSTANCEINFO).arangods.map(|server| server.instanceRole), js::plain(roles));

    let server = helper::getDBServers()[1];
    assert(js::identical(server, instanceManager::get_arangods()[2]));
    assert(server.matches("dbserver", server.shortName) && server.matches() && !server.matches("agent"));
    same(instanceManager::getTypeToUrlsMap().get("dbserver"), js::plain(js::map(helper::getDBServers(), "url")));
    same(js::map(helper::getServersByType("coordinator"), "url"), js::plain(instanceManager::get_urls()));
    same(helper::getServersByType("single"), []);
}

fn test_servers_are_suspended_by_pid_and_restarted() {
    let server = helper::getDBServers()[3];
    assert(internal::suspendExternal(server.pid) && server.suspend() && server.suspended);
    assert(internal::continueExternal(server.pid) && server.resume() && !server.suspended);

    same(internal::killExternal(server.pid, 9).status, "ABORTED");
    assert(server.waitForInstanceShutdown(1) && js::is_null(server.pid));
    assert(!instanceManager::checkInstanceAlive());

    server.restartOneInstance();
    assert(server.checkArangoAlive() && js::is_null(server.exitStatus));
    assert(instanceManager::checkClusterAlive());
}

fn test_keys_of_the_agency() {
    let manager = instanceManager::agencyMgr;
    manager.set("Case/a", js::object(#{ n: 1, none: js::NULL, absent: () }));
    same([helper::agency.increaseVersion("Case/a/n"), manager.casValue("Case/a/n", 5)], [true, 2]);
    same(manager.getFromPlan("Case"), #{ arango: #{ Case: #{ a: #{ n: 7, none: () } } } });
    assert(js::is_null(manager.getAt("Case/a/none")) && manager.getAt("Case/b/c") == ());

    same(error_of(|| manager.write([[#{ "/arango/Case/a/n": 0 }, #{ "/arango/Case/a/n": 1 }]])).code, 412);
    same(manager.transact([[#{ "/outside": 1 }], ["/outside"]])[1], #{ outside: 1 });
    same(js::parse(manager.getAgency("/_api/agency/read", "POST").body)[0].outside, 1);
    same(manager.getAnyAgent(manager.agencyInstances[0], "/_api/agency/config", "GET").code, 200);

    agencyMgr::call_("write", [[#{ "/outside": #{ op: "delete" } }, #{}, "client"]]);
    helper::agency.remove("Case");
    same(helper::agency.get("Case", "any token"), #{ arango: #{} });

    let first = manager.uniqId(10);
    assert(helper::uniqid() >= first + 10);
}

fn test_wait_for_takes_only_errors_as_not_yet() {
    let results = js::list([js::error("one"), ()]);
    same(agencyMgr::waitFor(|| results.shift()), ());
    same(results, []);
    assert(agencyMgr::waitFor(|manager| manager.serverHealthy(manager.getDbServers()[0])));

    same(error_of(|| agencyMgr::waitFor(|| js::error("never"), 2)).message, "never");
    same(agencyMgr::waitFor(|| js::error("taken"), 1, |error| results.push(error.message)), ());
    same(results, ["taken"]);
    assert("not false" in error_of(|| agencyMgr::waitFor(|| false)).message);
}
