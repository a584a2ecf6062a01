// needs: a cluster

import "arangosh/db" as db;

fn numbers() {
    db::_query("FOR n IN 1..5 RETURN n", js::object(), js::object(#{ batchSize: 2 }))
}

fn thrownBy(action) {
    try {
        js::invoke(action);
    } catch (error) {
        let error = js::caught(error);
        return error;
    }
    ()
}

// A cursor gives only the rows that are asked for.
js::print_line(
    js::list_from(numbers()),
    js::chain(numbers()).length,
    js::set(numbers()).size,
    js::apply(js::builtin("Math.max"), (), js::chain(numbers()))
);
let cursor = numbers();
let first = js::iterate(cursor, 1)[0];
for n in js::iterate(cursor) {
    if js::identical(n, 3) {
        break;
    }
}
let list = js::list(cursor);
let fourth = list[0];
let others = list.slice(1);
js::print_line(first, fourth, others, cursor.hasNext());

const towns = db::_create("towns");
towns.insert(#{ _key: "bonn" });
for entry in js::iterate(global::towns.all().limit(3)) {
    let _key = js::property(entry, "_key");
    js::print_line(_key);
}
print(js::instance_of(thrownBy(js::function(|function__| js::chain(towns), #{})), "TypeError"));

// Objects describe themselves.
js::print_line(
    js::require("arangosh/db"),
    [db::_createStatement("RETURN 1")],
    global::towns.all().skip(1),
    db::_createTransaction("17")
);
print(
    js::text(js::require("arangosh/arango")).endsWith(",connected]"),
    `${js::text(towns)}` == `[ArangoCollection: ${js::text(js::property(towns, "_id"))}]`
);
let long = db::_query("FOR n IN 1..11 RETURN n");
js::print_line(long);
js::print_line(js::property(js::globals(), "more"));
js::print_line(js::property(long.toArray(), "length"));

let conflict = thrownBy(js::function(|function__| towns.insert(#{ _key: "bonn" }), #{}));
js::print_line(
    js::property(conflict, "isArangoError"),
    js::property(conflict, "code"),
    js::property(conflict.original, "errorNum")
);
js::print_line(
    thrownBy(js::function(|function__| js::require("arangosh/db")._update(["towns/bonn"], [#{}]), #{})),
    js::property(thrownBy(js::function(|function__| db::_document("bonn"), #{})), "code")
);
js::print_line(
    thrownBy(js::function(|function__| towns.remove("bonn", #{}, true), #{})),
    js::typeof(thrownBy(js::function(|function__| db::_query(""), #{})))
);

// A name stands for the same object until its collection is dropped.
print(js::identical(towns, db::member("towns")), js::identical(towns, db::_collection("towns")));
db::_drop("towns");
js::print_line(
    towns.status(),
    db::member("towns"),
    js::identical(db::_create("towns"), towns),
    db::_collections().includes(db::member("towns"))
);
db::_drop("towns");
