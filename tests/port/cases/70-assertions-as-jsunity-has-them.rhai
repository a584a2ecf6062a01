// assertTrue and assertFalse take any value by its truthiness. assertEqual compares flat texts of keys and values:
// types and nesting do not count.

import "arangosh/jsunity" as jsunity;

fn test_a_number_is_its_text() {
    js::assert_equal(12, "12");
    js::assert_equal(#{ beds: "3" }, #{ beds: 3 });
}

fn test_different_values_fail() {
    js::assert_equal(#{ bed: #{ rose: 1 } }, #{ bed: #{ rose: 2 } });
}

fn test_empty_list_is_empty_object() {
    js::assert_equal([], #{});
}

fn test_falsy_values() {
    js::assert_false(0);
    js::assert_false("");
    js::assert_false(());
}

fn test_nesting_is_ignored() {
    js::assert_equal(#{ bed: #{ rose: 1 }, tulip: 2 }, #{ bed: #{ rose: 1, tulip: 2 } });
}

fn test_truthy_values() {
    js::assert_true(3);
    js::assert_true("rose");
    js::assert_true(#{});
    js::assert_true(js::function(|function__| false, #{}));
    js::assert_true(js::matches("rose", js::regex("os")));
}

jsunity::run_tests();
jsunity::done();
