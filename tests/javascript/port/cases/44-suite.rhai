////////////////////////////////////////////////////////////////////////////////
// @brief a suite without servers; two of its tests are meant to fail
////////////////////////////////////////////////////////////////////////////////

import "arangosh/jsunity" as jsunity;

// The variables that functions share.
const state = js::object(#{ list: () });

const initial = js::list(["a", "b"]);

fn set_up() {
    global::state.list = global::initial.slice();
}

fn tear_down() {
    global::state.list = js::NULL;
}

////////////////////////////////////////////////////////////////////////////////
// @brief every test has a list of its own
////////////////////////////////////////////////////////////////////////////////

fn test_append() {
    global::state.list.push("c");
    js::assert_equal(3, global::state.list.length);
    js::assert_equal(["a", "b", "c"], global::state.list);
    js::assert_not_equal(global::initial, global::state.list);
}

fn test_compare() {
    js::assert_equal(#{ a: [1, #{ b: 2 }], c: js::NULL }, #{ c: js::NULL, a: [1, #{ b: 2 }] });
    js::assert_not_equal([1, 2], [2, 1]);
    js::assert_not_equal("1", 2);
    js::assert_true(global::state.list.length == 2, `the list is ${js::text(js::stringify(global::state.list))}`);
    js::assert_false(global::state.list.includes("c"));
}

fn test_fails_by_assertion() {
    js::assert_equal(["x"], global::state.list, "lists differ");
    print("never printed");
}

fn test_fails_by_error() {
    global::state.list.missing.member = 1;
}

fn test_find() {
    js::assert_undefined(global::state.list.find(|x| x == "z"));
    js::assert_not_undefined(global::state.list.find(|x| x == "a"));
    js::assert_null(js::NULL);
    js::assert_not_null(global::state.list);
    js::assert_equal(-1, global::state.list.indexOf("z"));
    js::assert_type_of("string", global::state.list[0]);
    js::assert_match(js::regex("^[ab]+$"), global::state.list.join(""));
}

fn test_throws() {
    js::assert_exception(|| {
        throw js::error("meant to be");
    });
    let count = 0;
    for n in [1, 2, 3] {
        count += n;
        js::assert_true(count > 0);
    }
    js::assert_equal(6, count);
}

jsunity::run_tests();

jsunity::done();
