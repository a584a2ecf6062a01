// A suite changes a variable of its own, and the names that a translation might give to the holder of such variables
// are taken.

import "arangosh/jsunity" as jsunity;

// The variables that functions share.
const state_ = js::object(#{ degrees: 20 });

fn heat(by) {
    let state = if global::state_.degrees > 100 { "hot" } else { "cold" };
    global::state_.degrees += by;
    state
}

fn test_first_round() {
    js::assert_equal("cold", heat(150));
}

fn test_second_round() {
    js::assert_equal("hot", heat(10));
    js::assert_equal(180, global::state_.degrees);
}

jsunity::run_tests();
jsunity::done();
