// needs: a coordinator

import "arangosh/arango" as arango;
import "arangosh/jsunity" as jsunity;

const url = "/_admin/cluster/maintenance";
const re = js::regex(#"(\d{4}-\d{2}-\d{2}T\d{2}:\d{2}:\d{2}Z)"#);

fn tear_down() {
    arango::PUT(global::url, "\"off\"");
}

fn test_off() {
    let result = arango::GET(global::url);
    js::assert_false(result.error);
    js::assert_equal("Normal", result.result);
}

fn test_on() {
    let now = js::now();
    let result = arango::PUT(global::url, "\"on\"");
    js::assert_false(result.error);

    let match_ = js::matches(result.warning, global::re);
    js::assert_true(js::is_list(match_));
    js::assert_true(
        js::at_least(js::sub(js::parse_date(match_[0]), now), 3600 * 1000 - 1000),
        js::object(#{ now: now, "match": match_ })
    );

    result = arango::GET(global::url);
    js::assert_equal("Maintenance", result.result);
}

fn test_raw() {
    let answer = arango::GET_RAW("/_api/version");
    js::assert_equal(200, answer.code);
    js::assert_false(answer.error);
    js::assert_equal("arango", answer.parsedBody.server);
    js::assert_true(answer.headers.hasOwnProperty("content-type"));

    let missing = arango::GET_RAW("/_api/collection/missing");
    js::assert_equal(404, missing.code);
    js::assert_true(missing.error);
    js::assert_equal(1203, missing.parsedBody.errorNum);
    js::assert_equal(404, arango::GET("/_api/collection/missing").code);
}

fn test_wrong_body() {
    let result = arango::PUT(global::url, "\"maybe\"");
    js::assert_true(result.error);
    js::assert_equal(400, result.code);
}

jsunity::run_tests();

// who is there?
let health = arango::GET("/_admin/cluster/health").Health;
let roles = js::object();
for id in js::keys_in(health) {
    let server = health[id];
    if js::property(server, "Status") != "GOOD" {
        print(`not good: ${id}`);
    }
    roles[js::property(server, "Role")] = js::add(js::or(roles[js::property(server, "Role")], 0), 1);
}
print(js::identical(js::rem(roles.Agent, 2), 1), js::greater(roles.DBServer, 0), js::greater(roles.Coordinator, 0));

let endpoint = arango::getEndpoint();
js::assert_match(js::regex(#"^(http\+)?tcp:"#), endpoint);
let agent = js::values(health).find(|server| js::property(server, "Role") == "Agent");
js::finally(|| {
    arango::reconnect(agent.Endpoint, "_system");
    let reply = arango::POST_RAW("/_api/agency/read", js::list([["/arango/Plan/Version"]]));
    print(reply.code == 200 || reply.code == 307);
}, || {
    arango::reconnect(endpoint, "_system");
});
js::print_line(arango::isConnected(), arango::GET("/_api/version").server);
jsunity::done();
