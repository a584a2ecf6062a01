// Ported from "stock_suite.js", a jsunity suite
// Hashes: source 6658f7c71928dcb6, translation c9ab958013f755b2

import "arangosh/db" as db;
import "arangosh/jsunity" as jsunity;
import "./stock" as stock;

const Stock = stock::Stock;

fn test_take() {
    let stock = js::construct(global::Stock, #{ nail: 5, screw: 2 });
    js::assert_equal(4, stock.take("nail", 2).take("screw").total);
    try {
        stock.take("bolt");
        js::fail();
    } catch (error) {
        let error = js::caught(error);
        js::assert_equal("RangeError: not enough of bolt", js::text(`${error.name}: ${error.message}`));
    }
}

fn test_cluster() {
    let agencyMgr = js::globals().instanceManager.agencyMgr;
    agencyMgr.set("Shop/items", js::list(["nail", "screw"]).map(js::require("./stock").label));
    let items = db::_create("items");
    for name in agencyMgr.getAt("Shop/items") {
        items.save(#{ _key: name, note: js::NULL });
    }
    js::assert_equal(["Nail", "Screw"], items.toArray().map(|item| item._key).sort());
    js::assert_null(items.document("Nail").note);
}

jsunity::run_tests();
jsunity::done();
