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
    js::assert_false(js::property(result, "error"));
    js::assert_equal("Normal", js::property(result, "result"));
}

fn test_on() {
    let now = js::now();
    let result = arango::PUT(global::url, "\"on\"");
    js::assert_false(js::property(result, "error"));

    let match_ = js::matches(result.warning, global::re);
    js::assert_true(js::is_list(match_));
    js::assert_true(
        js::at_least(js::sub(js::parse_date(match_[0]), now), 3600 * 1000 - 1000),
        js::object(#{ now: now, "match": match_ })
    );

    result = arango::GET(global::url);
    js::assert_equal("Maintenance", js::property(result, "result"));
}

fn test_raw() {
    let answer = arango::GET_RAW("/_api/version");
    js::assert_equal(200, js::property(answer, "code"));
    js::assert_false(js::property(answer, "error"));
    js::assert_equal("arango", js::property(answer.parsedBody, "server"));
    js::assert_true(answer.headers.hasOwnProperty("content-type"));

    let missing = arango::GET_RAW("/_api/collection/missing");
    js::assert_equal(404, js::property(missing, "code"));
    js::assert_true(js::property(missing, "error"));
    js::assert_equal(1203, js::property(missing.parsedBody, "errorNum"));
    js::assert_equal(404, js::property(arango::GET("/_api/collection/missing"), "code"));
}

fn test_wrong_body() {
    let result = arango::PUT(global::url, "\"maybe\"");
    js::assert_true(js::property(result, "error"));
    js::assert_equal(400, js::property(result, "code"));
}

jsunity::run_tests();

// who is there?
let health = js::property(arango::GET("/_admin/cluster/health"), "Health");
let roles = js::object();
for id in js::keys_in(health) {
    let server = js::property(health, id);
    if js::property(server, "Status") != "GOOD" {
        print(`not good: ${id}`);
    }
    roles[js::property(server, "Role")] = js::add(js::or(roles[js::property(server, "Role")], 0), 1);
}
print(js::identical(js::rem(roles.Agent, 2), 1), js::greater(roles.DBServer, 0), js::greater(roles.Coordinator, 0));

let endpoint = arango::getEndpoint();
js::assert_match(js::regex(#"^(http\+)?tcp:"#), endpoint);
let agent = js::values(health)
    .find(js::function(|function__, server| js::property(server, "Role") == "Agent", #{ length: 1 }));
js::finally(|| {
    arango::reconnect(js::property(agent, "Endpoint"), "_system");
    let reply = arango::POST_RAW("/_api/agency/read", js::list([["/arango/Plan/Version"]]));
    print(js::property(reply, "code") == 200 || js::property(reply, "code") == 307);
}, || {
    arango::reconnect(endpoint, "_system");
});
js::print_line(arango::isConnected(), js::property(arango::GET("/_api/version"), "server"));
jsunity::done();
