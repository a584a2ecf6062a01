// Ported from "hoisting_suite.js", a jsunity suite
// Hashes: source 0f96ccca240cb305, translation 3de107a3037d0ebf

import "arangosh/jsunity" as jsunity;

// The variables that functions share.
const state = js::object(#{ limit: (), price: () });

state.price = js::function(|function__| {
    1
}, #{ name: "price", constructor: true });

fn describeLimit() {
    `${js::typeof(global::state.limit)} ${js::text(global::state.limit)}`
}

const before = describeLimit();
state.limit = 3;
const firstPrice = js::invoke(state.price);
state.price = js::function(|function__| 2, #{ name: "price" });

fn test_variable_is_undefined_before_its_declaration() {
    js::assert_equal(["undefined undefined", "number 3"], [global::before, describeLimit()]);
}

fn test_variable_replaces_function() {
    js::assert_equal([1, 2], [global::firstPrice, js::invoke(global::state.price)]);
}

jsunity::run_tests();
jsunity::done();
