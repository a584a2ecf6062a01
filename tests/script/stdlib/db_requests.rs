//! The requests of `db` and related modules, above all those that the emulator does not serve.
//!
//! Methods, paths and the shapes of bodies are those in ArangoDB's manual for 3.12; the data are ours. Each test names
//! its page below <https://docs.arangodb.com/3.12/develop/http-api/>.

use std::time::Duration;

use serde_json::{Value, json as value};

use crate::mock_network::{MockNetwork, VirtualServer};
use crate::server::{MockResponse, ReceivedRequest, json};

/// Gives each script the objects of arangosh, and the module `db` for Rhai as `plain`.
const PRELUDE: &str = r#"
    import "assert" as assert;
    import "db" as plain;
    let db = js::require("arangosh/db");
    let analyzers = js::require("arangosh/analyzers");
    let queries = js::require("arangosh/aql/queries");
    let tasks = js::require("arangosh/tasks");
    fn social() { js::require("arangosh/general_graph")._graph("social") }
    fn error_num(action) { try { action.call(); } catch (error) { return js::caught(error).errorNum; } }
"#;

/// An expression; method and target of its last request, without the database; the body, or null for none; and the
/// value of the expression.
type Row = (&'static str, &'static str, Value, Value);

/// Runs a script against a server, and returns its value as JSON.
fn run(network: &MockNetwork, server: &VirtualServer, script: &str) -> Value {
    // In Rhai, a last statement has a value even with a semicolon.
    let ending = if script.ends_with(';') { "()" } else { "" };
    let script = format!(
        "{PRELUDE} arango::reconnect({:?}, #{{ database: \"shop\" }});
         let result = {{ {script} {ending} }};
         js::stringify(result) ?? \"null\"",
        server.url
    );

    let outcome = network.host().build().unwrap().eval(&script);
    let outcome = outcome.unwrap_or_else(|error| panic!("{script}: {error}"));
    serde_json::from_str(&outcome.value.into_string().unwrap()).unwrap()
}

/// A server that accepts connections, and leaves all other requests to `handler`.
fn serve(
    network: &MockNetwork,
    handler: impl Fn(&ReceivedRequest) -> MockResponse + Send + Sync + 'static,
) -> VirtualServer {
    network.serve(move |request| {
        if request.target.ends_with("/_open/auth") {
            return json(200, r#"{"jwt": "token"}"#);
        }
        if request.target.contains("/_api/version") {
            return json(200, r#"{"server": "arango", "version": "3.12.0"}"#);
        }
        handler(request)
    })
}

/// Checks rows against a server that gives one response to all requests, and returns the last request of each.
fn check(response: &Value, rows: &[Row]) -> Vec<ReceivedRequest> {
    let network = MockNetwork::new();
    let response = response.to_string();
    let server = serve(&network, move |_| json(200, &response));

    let mut requests = Vec::new();
    for (script, line, body, result) in rows {
        assert_eq!(run(&network, &server, script), *result, "{script}");

        let request = server.requests().pop().unwrap();
        let target = request.target.strip_prefix("/_db/shop").unwrap();
        assert_eq!(format!("{} {target}", request.method), *line, "{script}");
        let sent = if request.body.is_empty() { "null" } else { &request.body };
        assert_eq!(serde_json::from_str::<Value>(sent).unwrap(), *body, "{script}");
        requests.push(request);
    }
    requests
}

/// In a [`Row`]: a request without a body, or an expression without a value.
const NONE: Value = Value::Null;

/// `transactions/stream-transactions/`
#[test]
#[rustfmt::skip]
fn stream_transactions_send_the_expected_requests() {
    let status = value!({"id": "71", "status": "running"});
    let listed = value!([{"id": "71", "state": "running"}]);

    check(&value!({"error": false, "result": status, "transactions": listed, "name": "stock"}), &[
        (r#"db._createTransaction(#{ collections: #{ write: "orders", read: [db.stock] }, lockTimeout: 3 }).id()"#,
            "POST /_api/transaction/begin",
            value!({"collections": {"write": ["orders"], "read": ["stock"]}, "lockTimeout": 3}), value!("71")),
        (r#"plain::begin(#{ exclusive: "orders" }, #{ wait_for_sync: true }).id"#, "POST /_api/transaction/begin",
            value!({"collections": {"exclusive": ["orders"]}, "waitForSync": true}), value!("71")),
        ("db._createTransaction(71).status()", "GET /_api/transaction/71", NONE, status.clone()),
        ("db._createTransaction(71).commit()", "PUT /_api/transaction/71", NONE, status.clone()),
        ("db._createTransaction(71).abort()", "DELETE /_api/transaction/71", NONE, status.clone()),
        ("plain::begin(#{}).status()", "GET /_api/transaction/71", NONE, value!("running")),
        ("plain::begin(#{}).commit()", "PUT /_api/transaction/71", NONE, NONE),
        ("plain::begin(#{}).abort()", "DELETE /_api/transaction/71", NONE, NONE),
        ("db._transactions()", "GET /_api/transaction", NONE, listed.clone()),
        ("plain::transactions()", "GET /_api/transaction", NONE, listed.clone()),
    ]);
}

/// `transactions/stream-transactions/`
#[test]
#[rustfmt::skip]
fn operations_in_a_transaction_carry_its_id_until_it_ends() {
    let requests = check(&value!({"result": [5], "count": 2}), &[
        (r#"db._createTransaction(71).collection("orders").count()"#,
            "GET /_api/collection/orders/count", NONE, value!(2)),
        (r#"db._createTransaction(71).collection("orders").remove("a", #{ silent: true })"#,
            "DELETE /_api/document/orders/a?ignoreRevs=false&silent=true", NONE, value!(true)),
        (r#"db._createTransaction(71).query("RETURN 5").toArray()"#,
            "POST /_api/cursor", value!({"query": "RETURN 5"}), value!([5])),
    ]);
    assert!(requests.iter().all(|request| request.header("x-arango-trx-id") == Some("71")));

    check(&value!({"result": {"id": "71"}}), &[
        (r#"let t = db._createTransaction(71); let c = t.collection("orders"); t.commit();
            [t.running(), error_num(|| c.insert(#{})), error_num(|| t.query("RETURN 1"))]"#,
            "PUT /_api/transaction/71", NONE, value!([false, 1650, 1650])),
        (r#"let t = plain::begin(#{}); let c = t.collection("orders"); t.abort();
            [error_num(|| c.insert(#{})), error_num(|| t.query("RETURN 1"))]"#,
            "DELETE /_api/transaction/71", NONE, value!([1650, 1650])),
    ]);
}

/// `transactions/javascript-transactions/`
#[test]
#[rustfmt::skip]
fn javascript_transactions_send_the_expected_requests() {
    let body = value!({"collections": {"write": ["orders"]}, "action": "n => n + 1", "params": 2});

    check(&value!({"error": false, "result": 3}), &[
        (r#"db._executeTransaction(#{ collections: #{ write: "orders" }, action: "n => n + 1", params: 2 })"#,
            "POST /_api/transaction", body.clone(), value!(3)),
        (r#"plain::execute_transaction(#{ write: "orders" }, "n => n + 1", #{ params: 2 })"#,
            "POST /_api/transaction", body, value!(3)),
    ]);
}

/// `views/arangosearch-views/`
#[test]
#[rustfmt::skip]
fn views_send_the_expected_requests() {
    let view = value!({
        "id": "9", "name": "search", "type": "arangosearch", "links": {}, "globallyUniqueId": "h1/9", "code": 200,
    });
    let created = value!({"name": "search", "type": "arangosearch", "links": {}});
    let changes = value!({"commitIntervalMsec": 5});
    let properties = value!({"links": {}});

    check(&view, &[
        (r#"db._createView("search", "arangosearch", #{ links: #{} }).type()"#,
            "POST /_api/view", created, value!("arangosearch")),
        (r#"db._view("9").name()"#, "GET /_api/view/9", NONE, value!("search")),
        (r#"db._view("9").properties()"#, "GET /_api/view/search/properties", NONE, properties.clone()),
        (r#"db._view("9").properties(#{ commitIntervalMsec: 5 })"#,
            "PATCH /_api/view/search/properties", changes.clone(), properties.clone()),
        (r#"db._view("9").properties(#{ commitIntervalMsec: 5 }, false)"#,
            "PUT /_api/view/search/properties", changes, properties),
        (r#"let view = db._view("9"); view.rename("find"); view.name()"#,
            "PUT /_api/view/search/rename", value!({"name": "find"}), value!("find")),
        (r#"db._dropView("search")"#, "DELETE /_api/view/search", NONE, NONE),
    ]);

    check(&value!({"result": [{"name": "B"}, {"name": "a"}]}), &[
        ("db._views().map(|view| view.name())", "GET /_api/view", NONE, value!(["a", "B"])),
    ]);
}

/// `analyzers/`
#[test]
#[rustfmt::skip]
fn analyzers_send_the_expected_requests() {
    let words = value!({"name": "words", "type": "delimiter", "properties": {"delimiter": " "}, "features": ["norm"]});

    check(&words, &[
        (r#"analyzers.save("words", "delimiter", #{ delimiter: " " }, ["norm"])"#,
            "POST /_api/analyzer", words.clone(), words.clone()),
        (r#"let a = analyzers.analyzer("shop::words"); [a.name(), a.type(), a.properties(), a.features()]"#,
            "GET /_api/analyzer/shop%3A%3Awords", NONE, value!(["words", "delimiter", {"delimiter": " "}, ["norm"]])),
        (r#"analyzers.remove("words", true)"#, "DELETE /_api/analyzer/words?force=true", NONE, NONE),
    ]);

    check(&value!({"result": [words]}), &[
        ("analyzers.toArray()[0].name()", "GET /_api/analyzer", NONE, value!("words")),
    ]);
}

/// `tasks/`
#[test]
#[rustfmt::skip]
fn tasks_send_the_expected_requests() {
    let task = value!({"id": "tick"});

    check(&task, &[
        (r#"tasks.register(#{ command: "1;", period: 2 })"#,
            "POST /_api/tasks", value!({"command": "1;", "period": 2}), task.clone()),
        (r#"tasks.register(#{ id: "tick", command: "1;" })"#,
            "PUT /_api/tasks/tick", value!({"id": "tick", "command": "1;"}), task.clone()),
        (r#"tasks.get("tick")"#, "GET /_api/tasks/tick", NONE, task.clone()),
        (r#"tasks.unregister(#{ id: "tick" })"#, "DELETE /_api/tasks/tick", NONE, task.clone()),
    ]);

    check(&value!([task]), &[("tasks.get()", "GET /_api/tasks", NONE, value!([task]))]);
}

/// `queries/aql-queries/`
#[test]
#[rustfmt::skip]
fn explaining_and_tracking_queries_send_the_expected_requests() {
    let explained = value!({"plan": {"nodes": []}, "warnings": [], "cacheable": true});
    check(&explained, &[
        (r#"let s = db._createStatement(#{ query: "RETURN @n", options: #{ fullCount: true } }); s.bind("n", 1);
            s.explain(#{ allPlans: false })"#, "POST /_api/explain",
            value!({"query": "RETURN @n", "bindVars": {"n": 1}, "options": {"fullCount": true, "allPlans": false}}),
            explained.clone()),
        (r#"plain::explain("RETURN @n", #{ n: () })"#, "POST /_api/explain",
            value!({"query": "RETURN @n", "bindVars": {"n": null}}), explained.clone()),
    ]);

    let parsed = value!({"bindVars": ["n"], "collections": [], "ast": []});
    let text = value!({"query": "RETURN @n"});
    check(&parsed, &[
        (r#"db._createStatement("RETURN @n").parse()"#, "POST /_api/query", text.clone(), parsed.clone()),
        (r#"plain::parse("RETURN @n")"#, "POST /_api/query", text, parsed.clone()),
    ]);

    let tracking = value!({"enabled": true});
    check(&tracking, &[
        ("queries.properties()", "GET /_api/query/properties", NONE, tracking.clone()),
        ("queries.properties(#{ enabled: true })", "PUT /_api/query/properties", tracking.clone(), tracking.clone()),
    ]);

    check(&value!([]), &[
        ("queries.current(true)", "GET /_api/query/current?all=true", NONE, value!([])),
        ("queries.slow()", "GET /_api/query/slow", NONE, value!([])),
        ("queries.clearSlow();", "DELETE /_api/query/slow", NONE, NONE),
        (r#"queries.kill(#{ id: "8", all: true });"#, "DELETE /_api/query/8?all=true", NONE, NONE),
    ]);
}

/// `collections/` and `indexes/`
#[test]
#[rustfmt::skip]
fn collections_and_indexes_send_the_expected_requests() {
    let response = value!({
        "name": "orders", "figures": {"size": 1}, "checksum": "5", "revision": "6", "result": true, "indexes": [],
    });

    check(&response, &[
        (r#"db._create("a", #{}, 3.5);"#, "POST /_api/collection", value!({"name": "a", "type": 3.5}), NONE),
        (r#"db._create("a", []);"#, "POST /_api/collection", value!([]), NONE),
        (r#"plain::create("a", #{ type: 3 });"#, "POST /_api/collection", value!({"name": "a", "type": 3}), NONE),
        ("db.orders.figures(true)", "GET /_api/collection/orders/figures?details=true", NONE, value!({"size": 1})),
        (r#"plain::collection("orders").figures()"#, "GET /_api/collection/orders/figures", NONE, value!({"size": 1})),
        ("db.orders.checksum(false, true)",
            "GET /_api/collection/orders/checksum?withData=true", NONE, value!({"checksum": "5", "revision": "6"})),
        (r#"plain::collection("orders").checksum()"#,
            "GET /_api/collection/orders/checksum?withData=true&withRevisions=true", NONE, value!("5")),
        ("db.orders.revision()", "GET /_api/collection/orders/revision", NONE, value!("6")),
        ("db.orders.recalculateCount()", "PUT /_api/collection/orders/recalculateCount", NONE, value!(true)),
        ("db.orders.loadIndexesIntoMemory().result",
            "PUT /_api/collection/orders/loadIndexesIntoMemory", NONE, value!(true)),
        ("db.orders.compact()", "PUT /_api/collection/orders/compact", NONE, NONE),
        (r#"db.orders.rename("old")"#, "PUT /_api/collection/orders/rename", value!({"name": "old"}), NONE),
        ("db.orders.truncate(#{ compact: false })", "PUT /_api/collection/orders/truncate?compact=false", NONE, NONE),
        (r#"db.orders.ensureIndex(#{ type: "ttl", fields: ["at"], expireAfter: 5 });"#,
            "POST /_api/index?collection=orders", value!({"type": "ttl", "fields": ["at"], "expireAfter": 5}), NONE),
        (r#"db.orders.ensureUniqueSkiplist("a", "b", #{ sparse: true });"#, "POST /_api/index?collection=orders",
            value!({"type": "skiplist", "unique": true, "sparse": true, "fields": ["a", "b"]}), NONE),
        (r#"db.orders.ensureGeoIndex("at", true);"#, "POST /_api/index?collection=orders",
            value!({"type": "geo", "geoJson": true, "fields": ["at"]}), NONE),
        ("db.orders.getIndexes(true)", "GET /_api/index?collection=orders&withStats=true", NONE, value!([])),
        (r#"db._index("orders/12");"#, "GET /_api/index/orders/12", NONE, NONE),
        (r#"db.orders.dropIndex(#{ id: "orders/12" })"#, "DELETE /_api/index/orders/12", NONE, value!(true)),
    ]);
}

/// `documents/`
#[test]
#[rustfmt::skip]
fn revisions_and_options_of_documents_reach_the_server() {
    let requests = check(&value!({"name": "orders"}), &[
        (r#"db.orders.update(#{ _id: "orders/a:1", _rev: "r" }, #{ n: js::NULL }, #{ keepNull: false });"#,
            "PATCH /_api/document/orders/a%3A1?ignoreRevs=false&keepNull=false", value!({"n": null}), NONE),
        (r#"db.orders.replace(#{ _key: "a", _rev: "r" }, #{ n: 1 }, true, true);"#,
            "PUT /_api/document/orders/a?ignoreRevs=true&waitForSync=true", value!({"n": 1}), NONE),
        (r#"db.orders.document(["a"], #{ allowDirtyReads: true });"#,
            "PUT /_api/document/orders?ignoreRevs=false&onlyget=true", value!(["a"]), NONE),
        (r#"db.orders.replace(["orders/a", #{ _key: "b", _rev: "r" }], [#{ _key: "x", _rev: "old" }, #{ n: 1 }]);"#,
            "PUT /_api/document/orders?ignoreRevs=false",
            value!([{"_key": "a"}, {"_key": "b", "_rev": "r", "n": 1}]), NONE),
        (r#"db.orders.insert("v/1", #{ _id: "v/2" }, #{ n: 1 }, #{ waitForSync: true });"#,
            "POST /_api/document/orders?waitForSync=true", value!({"_from": "v/1", "_to": "v/2", "n": 1}), NONE),
    ]);

    assert_eq!(requests[0].header("if-match"), Some("\"r\""));
    assert_eq!(requests[1].header("if-match"), None);
    assert_eq!(requests[2].header("x-arango-allow-dirty-read"), Some("true"));
}

#[test]
fn a_write_waits_twenty_minutes_and_is_not_repeated() {
    let network = MockNetwork::new();
    let server = serve(&network, |_| MockResponse::Hang);

    let script = r#"assert::throws(|| db._remove("orders/a"), "arango.timeout");"#;
    run(&network, &server, script);

    let requests = server.requests();
    let deletes = requests.iter().filter(|request| request.method == "DELETE");
    assert_eq!(deletes.count(), 1);
    assert_eq!(network.elapsed(), Duration::from_secs(1200));
}

#[test]
fn a_name_that_is_no_collection_may_be_a_view() {
    let network = MockNetwork::new();
    let server = serve(&network, |request| {
        if request.target.ends_with("/_api/view/search") {
            return json(200, r#"{"name": "search", "type": "arangosearch"}"#);
        }
        json(
            404,
            r#"{"error": true, "code": 404, "errorNum": 1203, "errorMessage": "not found"}"#,
        )
    });

    let script = r#"[db.search.type(), db.other == (), db._view("other"), db._dropView("other") == ()]"#;
    assert_eq!(
        run(&network, &server, script),
        value!(["arangosearch", true, null, true])
    );
}

/// `graphs/named-graphs/`
#[test]
#[rustfmt::skip]
fn named_graphs_send_the_expected_requests() {
    let knows = value!({"collection": "knows", "from": ["people"], "to": ["people", "pets"]});
    let graph = value!({"_key": "social", "edgeDefinitions": [knows], "orphanCollections": ["towns"]});
    let response = value!({"graph": graph, "graphs": [graph], "removed": true});

    check(&response, &[
        (r#"let graphs = js::require("arangosh/general_graph");
            let knows = graphs._relation("knows", "people", ["people", "pets"]);
            graphs._create("social", [knows], ["towns"])._vertexCollections().map(|vertices| vertices.name())"#,
            "POST /_api/gharial",
            value!({"name": "social", "edgeDefinitions": [knows], "orphanCollections": ["towns"]}),
            value!(["people", "pets", "towns"])),
        (r#"js::require("arangosh/smart_graph")._create("social", (), js::NULL, #{ smartGraphAttribute: "land" });"#,
            "POST /_api/gharial",
            value!({"name": "social", "isSmart": true, "options": {"smartGraphAttribute": "land"}}), NONE),
        (r#"js::require("arangosh/satellite_graph")._create("social");"#, "POST /_api/gharial",
            value!({"name": "social", "options": {"replicationFactor": "satellite"}}), NONE),
        (r#"js::require("arangosh/smart_graph")._list()"#, "GET /_api/gharial", NONE, value!(["social"])),
        (r#"js::require("arangosh/smart_graph")._exists("social")"#, "GET /_api/gharial/social", NONE, value!(true)),
        (r#"js::require("arangosh/smart_graph")._drop("social", true)"#,
            "DELETE /_api/gharial/social?dropCollections=true", NONE, NONE),
        (r#"let graph = js::require("arangosh/general_graph")._graph("social");
            [js::keys(graph._vertexCollections(true)), graph._edgeCollections()[0].name(), graph.other == ()]"#,
            "GET /_api/gharial/social", NONE, value!([["people", "pets"], "knows", true])),
        (r#"social()._extendEdgeDefinitions(#{ collection: "owns" })"#,
            "POST /_api/gharial/social/edge", value!({"collection": "owns"}), NONE),
        (r#"social().towns.insert(#{ n: 1 })"#,
            "POST /_api/document/towns", value!({"n": 1}), response.clone()),
        (r#"let knows = social().knows;
            knows.save("people/a", "pets/b", #{ n: 1 });
            [error_num(|| knows.save(#{ _from: "pets/b", _to: "pets/b" })), error_num(|| knows.save(#{}))]"#,
            "POST /_api/document/knows", value!({"n": 1, "_from": "people/a", "_to": "pets/b"}), value!([1906, 1205])),
        (r#"social().towns.remove("towns/a")"#, "DELETE /_api/gharial/social/vertex/towns/a", NONE, value!(true)),
        (r#"social()._editEdgeDefinitions(#{ collection: "knows" })"#,
            "PUT /_api/gharial/social/edge/knows", value!({"collection": "knows"}), NONE),
        (r#"social()._deleteEdgeDefinition("knows")"#,
            "DELETE /_api/gharial/social/edge/knows?dropCollections=false", NONE, NONE),
        (r#"social()._addVertexCollection("v")"#,
            "POST /_api/gharial/social/vertex?createCollection=true", value!({"collection": "v"}), NONE),
        (r#"social()._removeVertexCollection("v", true)"#,
            "DELETE /_api/gharial/social/vertex/v?dropCollection=true", NONE, NONE),
    ]);
}

/// `graphs/edges/`
#[test]
#[rustfmt::skip]
fn edge_methods_send_the_expected_requests() {
    check(&value!({"name": "e", "edges": []}), &[
        (r#"db.e.outEdges("v/1")"#, "POST /_api/edges/e?direction=out", value!(["v/1"]), value!([])),
        (r#"db.e.edges([#{ _id: "v/1" }, "v/2"])"#, "POST /_api/edges/e", value!(["v/1", "v/2"]), value!([])),
        (r#"db.e.ensureVertexCentricIndex("a", #{ direction: "inbound" });"#, "POST /_api/index?collection=e",
            value!({"type": "hash", "fields": ["_to", "a"], "direction": "inbound"}), NONE),
    ]);
}

/// `monitoring/statistics/` and `replication/replication-dump/`
#[test]
#[rustfmt::skip]
fn statistics_and_revision_trees_send_the_expected_requests() {
    check(&value!({"name": "c", "id": "7", "equal": true, "server": {"uptime": 1}, "result": 2}), &[
        (r#"js::require("arangosh/internal").serverStatistics().uptime"#, "GET /_admin/statistics", NONE, value!(1)),
        (r#"js::require("arangosh/internal").ttlProperties(#{ active: true })"#,
            "PUT /_api/ttl/properties", value!({"active": true}), value!(2)),
        ("db.c._revisionTreeVerification().equal", "DELETE /_api/replication/batch/7", NONE, value!(true)),
        ("db.c._revisionTreeRebuild();", "POST /_api/replication/revisions/tree?collection=c", NONE, NONE),
    ]);
}

/// `queries/aql-queries/`
#[test]
fn explain_and_profile_throw_the_error_of_the_server() {
    let network = MockNetwork::new();
    let server = serve(&network, |_| json(400, r#"{"error": true, "errorNum": 1501}"#));
    let script = r#"[error_num(|| db._explain("x")), error_num(|| db._profileQuery("x"))]"#;
    assert_eq!(run(&network, &server, script), value!([1501, 1501]));
}

/// The routes of `cluster-info` that the tests on the emulator leave out, and the helpers on top of `db`.
#[test]
#[rustfmt::skip]
fn test_helpers_send_the_expected_requests() {
    check(&value!({"revision": 4, "plan": {"nodes": []}}), &[
        (r#"js::require("arangosh/cluster_info").getAnalyzersRevision("a b").revision"#,
            "GET /_api/cluster/cluster-info/get_analyzers_revision/a%20b", NONE, value!(4)),
        (r#"js::require("arangosh/wal").properties(#{ historicLogfiles: 0 }).revision"#,
            "PUT /_admin/wal/properties", value!({"historicLogfiles": 0}), value!(4)),
        (r#"js::require("arangosh/wal").properties().revision"#, "GET /_admin/wal/properties", NONE, value!(4)),
        (r#"js::require("arangosh/wal").transactions().revision"#, "GET /_admin/wal/transactions", NONE, value!(4)),
    ]);
}

/// `queries/aql-queries/#read-a-batch-from-the-cursor-again`
#[test]
fn a_cursor_with_allow_retry_asks_for_a_lost_batch_again() {
    let network = MockNetwork::new();
    let attempts = std::sync::atomic::AtomicUsize::new(0);
    let server = serve(&network, move |request| match request.target.as_str() {
        "/_db/shop/_api/cursor" => json(201, r#"{"id": "7", "result": [1], "hasMore": true, "nextBatchId": 2}"#),
        "/_db/shop/_api/cursor/7/2" if attempts.fetch_add(1, std::sync::atomic::Ordering::SeqCst) % 2 == 1 => {
            json(200, r#"{"result": [2], "hasMore": false}"#)
        }
        _ => json(500, r#"{"error": true, "errorNum": 22, "code": 500}"#),
    });

    let rows = |retries| format!(r#"db._query("RETURN 1", #{{}}, #{{ allowRetry: {retries} }}).toArray()"#);
    assert_eq!(run(&network, &server, &rows(true)), value!([1, 2]));
    assert_eq!(
        run(&network, &server, &format!("error_num(|| {})", rows(false))),
        value!(22)
    );
}

/// `documents/`
#[test]
#[rustfmt::skip]
fn document_methods_in_rhai_send_the_expected_requests() {
    // A document may have an attribute `error`, and a whole number is an integer.
    let requests = check(&value!({"name": "orders", "error": true, "n": 4.0}), &[
        (r#"let d = plain::document("orders/a"); [d.error, type_of(d.n)]"#,
            "GET /_api/document/orders/a", NONE, value!([true, "i64"])),
        (r#"plain::collection("orders").update(#{ _id: "orders/a:1", _rev: "r" }, #{ n: () }, #{ keep_null: false });"#,
            "PATCH /_api/document/orders/a%3A1?ignoreRevs=false&keepNull=false", value!({"n": null}), NONE),
        (r#"plain::collection("orders").remove(#{ _key: "a", _rev: "r" }, #{ overwrite: true, silent: true })"#,
            "DELETE /_api/document/orders/a?ignoreRevs=true&silent=true", NONE, value!(true)),
        (r#"plain::collection("orders").replace(["orders/a", #{ _key: "b", _rev: "r" }], [#{ _rev: "x" }, #{}]);"#,
            "PUT /_api/document/orders?ignoreRevs=false", value!([{"_key": "a"}, {"_key": "b", "_rev": "r"}]), NONE),
        (r#"let c = plain::collection("orders"); ["a b", "stock/a", 5].map(|key| error_num(|| c.get(key)))"#,
            "GET /_api/collection/orders", NONE, value!([1205, 1213, 1205])),
    ]);

    assert_eq!(requests[0].header("authorization"), Some("Basic cm9vdDo="));
    assert_eq!(requests[1].header("if-match"), Some("\"r\""));
    assert_eq!(requests[2].header("if-match"), None);
}

#[test]
fn a_transaction_in_rhai_stays_with_its_server() {
    let network = MockNetwork::new();
    let answer = |_: &ReceivedRequest| json(200, r#"{"name": "orders", "id": "5", "result": {"id": "71"}}"#);
    let [own, other] = [serve(&network, answer), serve(&network, answer)];

    let script = format!(
        r#"let transaction = plain::begin(#{{ write: "orders" }});
           let orders = plain::collection("orders");
           arango::reconnect({:?}, #{{ database: "shop" }});
           assert::throws(|| transaction.collection(plain::collection("orders")), "argument.invalid");
           transaction.collection(orders).insert(#{{}});
           transaction.commit();"#,
        other.url
    );
    run(&network, &own, &script);

    let writes = |server: &VirtualServer| -> Vec<String> {
        let requests = server.requests().into_iter().filter(|request| request.method != "GET");
        requests.map(|request| request.target).collect()
    };
    let expected = ["transaction/begin", "document/orders", "transaction/71"];
    assert_eq!(writes(&own), expected.map(|path| format!("/_db/shop/_api/{path}")));
    // This mock passes for an agent, which is asked for its servers.
    assert!(writes(&other).iter().all(|path| path == "/_api/agency/read"));
}

#[test]
fn a_document_keeps_the_order_of_its_attributes_for_javascript() {
    let network = MockNetwork::new();
    let server = serve(&network, |_| json(200, r#"{"name": "orders", "b": 1, "a": 2}"#));

    let script = r#"[js::keys(db.orders.document("k")), js::keys(db.orders.insert(#{}, true))]"#;
    let keys = ["name", "b", "a"];
    assert_eq!(run(&network, &server, script), value!([keys, keys]));
}

#[test]
fn a_change_without_a_response_has_an_unknown_outcome_and_is_not_retried() {
    for (hangs, of_read) in [(false, "arango.not_read"), (true, "arango.timeout")] {
        let network = MockNetwork::new();
        let server = serve(&network, move |request| {
            let apis = ["/_api/collection", "/_api/cursor", "/_api/document"];
            let is_lookup = request.method == "GET" && request.target.ends_with("/_api/collection/orders");
            if is_lookup || !apis.iter().any(|api| request.target.contains(api)) {
                return json(200, r#"{"name": "orders", "id": "1", "type": 2}"#);
            }
            if hangs { MockResponse::Hang } else { MockResponse::Reset }
        });
        let kind_of = |call: &str| {
            let script = format!("let orders = plain::collection(`orders`); errors::attempt(|| {call}).error.kind");
            run(&network, &server, &script)
        };

        for change in [
            "wait::retry(|| orders.insert(#{}))",
            "orders.remove(`a`, #{ timeout: 5 })",
            "orders.truncate()",
            "plain::create(`new`)",
            "plain::query(`for n in 1..2 insert {} into orders`)",
            r#"plain::query(`LET url = "http://a/'" INSERT { url, other: "'" } INTO orders`)"#,
        ] {
            assert_eq!(kind_of(change), "arango.unknown_outcome", "{change}");
        }
        let inserts = server
            .requests()
            .into_iter()
            .filter(|request| request.target.contains("/document/orders"));
        assert_eq!(inserts.filter(|request| request.method == "POST").count(), 1);

        for read in [
            "orders.count()",
            "orders.get([`a`])",
            "plain::query(`FOR order IN orders RETURN order.lastUpdate`)",
            r#"plain::query(`FOR o IN orders /* insert */ FILTER o.op IN ["update", 'remove'] RETURN o // upsert`)"#,
        ] {
            assert_eq!(kind_of(read), of_read, "{read}");
        }
    }
}
