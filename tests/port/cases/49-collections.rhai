// needs: a coordinator and two DB-servers

import "arangosh/arango" as arango;
import "arangosh/db" as db;
import "arangosh/jsunity" as jsunity;

const dbName = "CaseDatabase";
const cn = "CaseOrders";

fn names() {
    db::_collections().map(js::function(|function__, c| c.name(), #{ length: 1 }))
        .filter(js::function(|function__, name| js::property(name, 0) != "_", #{ length: 1 })).sort()
}

fn set_up_all() {
    db::_useDatabase("_system");
    try {
        db::_dropDatabase(global::dbName);
    } catch (err) {
        js::caught(err);
    }
    db::_createDatabase(global::dbName);
    db::_useDatabase(global::dbName);
}

fn tear_down_all() {
    db::_useDatabase("_system");
    db::_dropDatabase(global::dbName);
}

fn tear_down() {
    db::_drop(global::cn);
}

fn test_create() {
    js::assert_equal(global::dbName, db::_name());
    let c = db::_create(global::cn, js::object(#{ numberOfShards: 3, replicationFactor: 2 }));
    js::assert_equal(global::cn, c.name());
    let result = c.properties();
    let numberOfShards = js::property(result, "numberOfShards");
    let replicationFactor = js::property(result, "replicationFactor");
    js::assert_equal([3, 2], [numberOfShards, replicationFactor]);
    js::assert_equal([global::cn], names());
    js::assert_not_equal(js::NULL, db::_collection(global::cn));
}

fn test_distribution() {
    db::_create(global::cn, js::object(#{ numberOfShards: 4, replicationFactor: 2 }));
    let shards = js::property(arango::GET(`/_api/collection/${global::cn}/shards?details=true`), "shards");
    js::assert_equal(4, js::keys(shards).length);
    for shard in js::keys(shards) {
        let list = js::list(js::property(shards, shard));
        let leader = list[0];
        let followers = list.slice(1);
        js::assert_equal(1, js::property(followers, "length"));
        js::assert_equal(-1, followers.indexOf(leader));
        js::assert_true(shard.startsWith("s") && js::greater(js::property(leader, "length"), 0));
    }
}

fn test_drop() {
    db::_create(global::cn).drop();
    js::assert_equal([], names());
    js::assert_equal(js::NULL, db::_collection(global::cn));
    db::_drop(global::cn); // once more does no harm
}

fn test_errors() {
    db::_create(global::cn);
    try {
        db::_create(global::cn);
        js::fail();
    } catch (err) {
        let err = js::caught(err);
        js::assert_equal(errors::ARANGO_DUPLICATE_NAME, js::property(err, "errorNum"));
    }
    try {
        db::_useDatabase("CaseMissing");
        js::fail();
    } catch (err) {
        let err = js::caught(err);
        js::assert_equal(errors::ARANGO_DATABASE_NOT_FOUND, js::property(err, "errorNum"));
    }
    js::assert_true(db::_databases().includes(global::dbName));
}

jsunity::run_tests();
jsunity::done();
