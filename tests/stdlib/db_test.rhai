//! Documents and queries, through the module `db` and through arangosh's names.

import "arangosh/aql" as aql;
import "arangosh/arangodb" as arangodb;
import "arangosh/db" as shell;
import "assert" as assert;

fn cluster() {
    #{ agents: 1, dbservers: 2, coordinators: 1 }
}

fn set_up() {
    db::create("orders", #{ numberOfShards: 3, replicationFactor: 2 });
}

fn tear_down() {
    db::use_database("_system");
    db::drop("orders");
}

fn same(actual, expected) {
    assert::equal(js::plain(actual), expected);
}

fn error_num(action) {
    try {
        action.call();
    } catch (error) {
        return js::caught(error).errorNum;
    }
    "no error"
}

fn test_lists_and_objects_of_js_are_accepted_as_arrays_and_maps() {
    let orders = db::collection("orders");
    let first = orders.insert(js::object(#{ _key: "a", coins: 1 }), js::object(#{ wait_for_sync: true }));
    orders.insert(js::list([#{ _key: "b" }]));
    orders.update(js::object(first), js::object(#{ coins: 2 }));
    orders.replace([js::object(#{ _key: "b" })], [js::object(#{ coins: 3 })]);

    assert::equal(orders.get(js::list(["a", "b"])).map(|order| order.coins), [2, 3]);
    assert::equal(orders.find(js::object(#{ coins: 3 })).len(), 1);
    assert::equal(db::document(js::object(#{ _id: "orders/a" })).coins, 2);
    assert::equal(db::query("RETURN @a", js::object(#{ a: [1] })), [[1]]);
    assert(orders.properties(js::object(#{ waitForSync: true })).waitForSync);

    orders.drop_index(js::object(orders.ensure_index(js::object(#{ type: "persistent", fields: ["coins"] }))));
    orders.remove(js::list(["a", "b"]));
    assert::equal(orders.count(js::object(#{ timeout: 30 })), 0);
    db::create("others", js::object(#{ numberOfShards: 2 })).drop();
}

fn test_a_batch_with_a_selector_of_another_collection_is_refused() {
    let orders = db::collection("orders");
    orders.insert([#{ _key: "a" }, #{ _key: "b" }]);
    let before = orders.get(["a", "orders/b"]);

    let foreign = #{ _id: "orders2/b", _key: "b" };
    for selector in [foreign._id, foreign, js::object(foreign)] {
        let selectors = ["a", selector];
        let changes = [#{ coins: 1 }, #{ coins: 2 }];
        let calls = [
            || orders.get(selectors),
            || orders.update(selectors, changes),
            || orders.replace(selectors, changes),
            || orders.remove(selectors),
        ];
        assert::equal(calls.map(|action| error_num(action)), [1213, 1213, 1213, 1213]);
    }
    assert::equal(orders.get(before), before);
}

fn test_a_document_from_insert_to_removal() {
    let orders = db::collection("orders");
    let first = orders.insert(#{ _key: "a", coins: 3, note: () });
    assert::equal(orders.get("orders/a"), first + #{ coins: 3, note: () });

    let second = orders.update(first, #{ note: (), paid: true }, #{ keep_null: false, return_new: true });
    assert::equal(second["new"].keys(), ["_id", "_key", "_rev", "coins", "paid"]);
    assert::equal(error_num(|| orders.replace(first, #{})), 1200);

    orders.replace(first, #{ coins: 9007199254740993 }, #{ overwrite: true });
    assert::equal(db::document("orders/a").coins, 9007199254740993);
    assert(orders.exists("a"));

    orders.remove("a");
    assert::equal([orders.exists("a"), orders.count()], [false, 0]);
}

fn test_an_attribute_called_error_is_data() {
    let orders = db::collection("orders");
    orders.insert(#{ _key: "a", error: true });
    assert(orders.get("a").error);
}

fn test_errors_are_maps_with_the_number_of_the_server() {
    let orders = db::collection("orders");
    let error = assert::throws(|| orders.get("none"), "arango.error");
    assert::equal([type_of(error), error.error_num, error.code], ["map", 1202, 404]);

    assert::equal(assert::throws(|| db::collection("none"), "arango.error").error_num, 1203);
    let misspelt = #{ returnNew: true };
    assert::throws(|| orders.insert(#{}, misspelt), "argument.invalid");
}

fn test_mistakes_that_need_no_request() {
    let orders = shell::_collection("orders");
    for selector in [js::NULL, "a b", "", 5, #{}] {
        assert::equal(error_num(|| orders.document(selector)), 1205);
    }
    assert::equal(error_num(|| orders.remove("stock/a")), 1213);
    assert::equal(error_num(|| orders.insert("text")), 1227);
    assert::equal(error_num(|| orders.update(["a", "b"], [#{}])), 1227);
    assert::equal(error_num(|| shell::_document("a")), 1205);
    assert::equal(error_num(|| shell::_createTransaction(#{})), 10);
    assert::equal(error_num(|| shell::_createTransaction(true)), 10);
    assert::equal(error_num(|| shell::_executeTransaction(#{ collections: #{} })), 10);
}

fn test_failed_elements_stay_in_the_result_of_a_list() {
    let orders = db::collection("orders");
    let inserted = orders.insert([#{ _key: "a" }, #{ _key: "a" }, #{ _key: "b" }]);
    assert::equal(inserted.map(|result| result?.errorNum), [(), 1210, ()]);

    orders.update(["a", inserted[2]], [#{ n: 1 }, #{ n: 2 }]);
    assert::equal(orders.get(["b", "none", "a"]).map(|order| order.n ?? order.errorNum), [2, 1202, 1]);
    assert::equal(orders.remove(["a", "none"]).map(|result| result?.errorNum), [(), 1202]);
    assert::equal(orders.all().map(|order| order._key), ["b"]);
}

fn test_a_silent_list_returns_its_errors() {
    let orders = db::collection("orders");
    let silent = #{ silent: true };
    let numbers = |failed| failed.map(|result| result.errorNum);

    assert::equal(orders.insert([#{ _key: "a" }], silent), true);
    assert::equal(numbers.call(orders.insert([#{ _key: "a" }, #{ _key: "b" }], silent)), [1210]);
    assert::equal(numbers.call(orders.update(["a", "none"], [#{}, #{}], silent)), [1202]);
    assert::equal(numbers.call(orders.replace(["none", "b"], [#{}, #{}], silent)), [1202]);
    assert::equal(numbers.call(orders.remove(["a", "none"], silent)), [1202]);
    assert::equal(orders.remove("b", silent), true);
}

fn test_a_property_that_would_be_ignored_is_refused() {
    let orders = db::collection("orders");
    let message = |changes| assert::throws(|| orders.properties(changes), "argument.invalid").message;

    assert("'numberOfShards' cannot be changed" in message.call(#{ numberOfShards: 5, waitForSync: true }));
    assert("'waitforsync' is unknown" in message.call(#{ waitforsync: true }));
    assert(!orders.properties().waitForSync);
    assert(orders.properties(orders.properties() + #{ waitForSync: true }).waitForSync);
}

fn test_options_are_not_sent_as_a_body() {
    let orders = db::collection("orders");
    orders.insert(#{});
    let path = "/_api/collection/orders/truncate";
    let options = #{ database: "shop" };

    for action in [
        || arango::put(path, options),
        || arango::put(path, js::object(options)),
        || arango::put(path, #{ query: #{ compact: false }, headers: #{}, unless: [1203] }),
        || arango::post(path, #{ transaction: "7" }),
        || arango::patch(path, options),
        || arango::options(path, options),
        || arango::request("PUT", path, options),
        || arango::response("PUT", path, options),
    ] {
        assert("in the place of the body" in assert::throws(action, "argument.invalid").message);
    }
    assert::equal(orders.count(), 1);

    assert::equal(arango::post("/_api/cursor", #{ query: "RETURN 1" }).result, [1]);
    arango::post("/_api/document/orders", options, #{});
    for body in [#{}, #{ database: 5 }, #{ database: "shop", coins: 1 }, #{ query: #{ a: [] } }] {
        arango::post("/_api/document/orders", body);
    }
    assert::equal([orders.count(), orders.find(options).len()], [6, 2]);
}

fn test_a_transaction_does_not_move_a_collection_into_its_database() {
    let transaction = shell::_createTransaction(71);
    db::create_database("elsewhere");
    db::use_database("elsewhere");
    let named = transaction.collection("orders");
    db::use_database("_system");
    db::drop_database("elsewhere");

    assert::equal([named._dbName, transaction.collection(named)._dbName], ["elsewhere", "elsewhere"]);
}

fn test_a_collection_stays_in_its_database() {
    let orders = db::collection("orders");
    db::create_database("other");
    db::use_database("other");

    orders.insert(#{ n: 1 });
    assert::equal([orders.count(), orders.find(#{ n: 1 }).len()], [1, 1]);
    assert("orders" !in db::collections());

    db::use_database("_system");
    db::drop_database("other");
}

fn test_cursors_read_through_all_batches() {
    assert::equal(db::query("FOR n IN 1..@last RETURN [n]", #{ last: 3 }, #{ batch_size: 2 }), [[1], [2], [3]]);

    let options = #{ batch_size: 1, count: true, full_count: true };
    let cursor = db::cursor("FOR n IN [1, null, 3, 4] LIMIT 3 RETURN n", #{}, options);
    assert::equal([cursor.count(), cursor.next(), cursor.next(), cursor.rest()], [3, 1, (), [3]]);
    assert::equal([cursor.has_next(), cursor.extra().stats.fullCount], [false, 4]);
    assert::throws(|| cursor.next());
}

fn test_dispose_deletes_the_cursor_in_the_server() {
    let cursor = shell::_query(#{ query: "FOR n IN 1..5 RETURN n" }, #{ batchSize: 2 });
    cursor.dispose();
    assert::equal(arango::response("POST", "/_api/cursor/" + cursor._id).error_num, 1600);
    cursor.dispose();
}

fn test_examples() {
    let orders = shell::_collection("orders");
    assert(js::is_null(orders.any()));
    orders.save([#{ n: 1, to: #{ city: "Bonn" } }, #{ n: 1 }, #{ n: 2 }, #{ n: 3 }]);

    assert::equal([orders.all().count(), orders.toArray().len, orders.byExample("n", 1).count()], [4, 4, 2]);
    assert::equal([orders.all().skip(1).count(), orders.all().limit(3).skip(2).count()], [3, 1]);
    assert::equal(orders.firstExample(#{ "to.city": "Bonn" }).n, 1);
    assert(js::is_null(orders.firstExample("n", 1, "to", 7)));
    assert(orders.any().n in [1, 2, 3]);

    assert::equal(orders.updateByExample(#{ n: 1 }, #{ paid: true }), 2);
    assert::equal(orders.updateByExample(#{ n: 1 }, #{ n: js::NULL }, false, false, 1), 1);
    assert::equal(orders.firstExample("n", js::NULL).n, ());
    assert::equal(orders.replaceByExample(#{ n: 2 }, #{ paid: true }), 1);
    assert::equal(orders.removeByExample(#{ paid: true }, #{ limit: 2 }), 2);
    assert::equal(orders.count(), 2);
}

fn test_indexes() {
    let orders = db::collection("orders");
    let index = orders.ensure_index(#{ type: "persistent", fields: ["n"] });
    assert::equal([index.isNewlyCreated, orders.indexes().len()], [true, 2]);
    same(shell::_index(index.id).fields, ["n"]);

    orders.drop_index(index);
    assert::equal(orders.indexes().len(), 1);
}

fn test_the_tag_aql() {
    let orders = shell::_collection("orders");
    let filter = aql::aql(["FILTER d.n IN ", " ", ""], [aql::aql(["[", "]"], [aql::join([7, 8], ", ")]), ()]);
    let built = aql::aql(["FOR d IN ", " ", "", " ", ""], [orders, filter, aql::literal("RETURN"), 7]);
    same(built, #{
        query: "FOR d IN @@value0 FILTER d.n IN [@value1, @value2] RETURN @value1",
        bindVars: #{ "@value0": "orders", value1: 7, value2: 8 },
    });

    orders.insert(#{ n: 8 });
    same(shell::_query(built).toArray(), [7]);
    same(arangodb::query(["RETURN ", ""], [js::NULL]).toArray(), [()]);
    same(js::invoke(arangodb::query(#{ count: true }, []), ["RETURN ", ""], 7).count(), 1);
    same(js::invoke(aql::aql(["", ""], [7])._source).args, [7]);
    same(aql::aql(["", ""], [js::object(#{ isArangoCollection: true, name: || "c" })]).bindVars, #{ "@value0": "c" });
    assert::equal(aql::literal(aql::literal("x")).toAQL(), "x");
    assert::equal(aql::join([]).query, "");
}

fn test_statements_and_cursors_show_their_state() {
    let statement = shell::_createStatement(#{ query: "RETURN 1", batchSize: 7 });
    statement.setBatchSize(-1);
    statement.setQuery("RETURN 2");
    assert::equal([statement.getBatchSize(), statement.getCount(), statement.getCache()], [7, false, ()]);

    let cursor = statement.execute();
    assert::equal([cursor.data.extra.warnings.len, cursor.cached(), cursor.next()], [0, false, 2]);
    let thrown = ();
    try { cursor.next(); } catch (error) { thrown = error; }
    assert::equal(thrown, "No more results");
}

fn test_responses_are_velocypack_unless_json_is_forced() {
    let connection = arangodb::arango;
    let globals = js::require("arangosh/globals");
    let response = connection.GET_RAW("/_api/version");
    assert::equal(response.headers["content-type"], "application/x-velocypack");
    assert::equal(response.headers["http/1.1"], "200 OK");
    assert::equal([globals.VPACK_TO_V8(response.body).server, globals.SYS_IS_V8_BUILD], ["arango", false]);

    connection.forceJson(true);
    let text = connection.GET_RAW("/_api/version").body;
    connection.forceJson(false);
    assert::equal(js::parse(text), response.parsedBody);
}

fn test_without_authentication_the_user_is_root_and_every_login_succeeds() {
    let connection = arangodb::arango;
    let handle = connection.getConnectionHandle();
    assert::equal(connection.connectedUser(), "root");
    assert(connection.reconnect(connection.getEndpoint(), "_system", "nobody", "wrong"));
    connection.connectHandle(handle);
}

fn test_classes() {
    let statement = js::construct(arangodb::get_ArangoStatement(), arangodb::db, #{ query: "RETURN @n" });
    statement.bind(#{ n: 4 });
    assert::equal(statement.execute().next(), 4);
    assert(js::instance_of(shell::_collection("orders"), arangodb::get_ArangoCollection()));
    assert(!js::instance_of(statement, arangodb::get_ArangoCollection()));
}

fn test_users() {
    db::create_user("clerk", "secret");
    db::grant("clerk", "_system", "ro");
    assert("clerk" in db::users().map(|user| user.user));
    assert::equal(arango::get("/_api/user/clerk/database/_system").result, "ro");
    db::drop_user("clerk");
}

fn test_a_collection_is_created_in_another_database() {
    db::create_database("north");
    let north = #{ database: "north" };

    db::create("stock", #{}, north).insert(#{});

    assert::equal(db::collection("stock", north).count(#{ timeout: 30 }), 1);
    assert(!("stock" in db::collections()));
    db::drop("stock", north);
    assert::equal(error_num(|| db::collection("stock", north)), 1203);
    assert::equal(db::name(), "_system");
    db::drop_database("north");
}

fn test_a_key_in_the_wrong_map_is_refused() {
    let message = |action| assert::throws(action, "argument.invalid").message;

    assert("in the options" in message.call(|| db::create("c", #{ database: "north" })));
    assert("in the options" in message.call(|| db::create_database("d", #{ timeout: 1 })));
    let properties = #{ replicationFactor: 2 };
    assert("in the properties" in message.call(|| db::create("c", #{}, properties)));
    assert("in the properties" in message.call(|| db::create_database("d", #{}, properties)));
    assert("'wait_for_sync'" in message.call(|| db::begin(#{ write: "orders", wait_for_sync: true })));
    assert("'replicationFactor'" in message.call(|| db::create("c", #{ replication_factor: 2 })));
}
