//! Hard assertions.

import "assert" as assert;

fn cluster() {
    #{ agents: 1 }
}

fn fails(kind, action) {
    assert::throws(action, kind)
}

/// Spec: M85
fn test_values_of_different_types_differ() {
    for pair in [
        [1, "1"], [(), "null"], [[], #{}], [[], ""], [#{}, ""], [true, 1], [true, "true"], [(), false], [(), 0],
        [[1], ["1"]], [[1], 1], [#{ a: () }, #{}], [#{ a: 1 }, #{ a: "1" }], [[[]], [#{}]], [0, ""], ['a', "b"],
    ] {
        let left = pair[0];
        let right = pair[1];
        fails("assert.equal", || assert::equal(left, right));
        fails("assert.equal", || assert::equal(right, left));
    }
}

/// Spec: M85
fn test_the_order_of_keys_does_not_matter() {
    let ascending = json::parse(`{"a":1,"b":{"c":[1,2],"d":null}}`);
    let descending = json::parse(`{"b":{"d":null,"c":[1,2]},"a":1}`);
    assert::equal(ascending, descending);
}

/// Spec: MF1
fn test_numbers_are_compared_by_value_at_any_depth() {
    assert::equal(1, 1.0);
    assert::equal([1, [2.0]], [1.0, [2]]);
    assert::equal(#{ a: #{ b: 3 } }, #{ a: #{ b: 3.0 } });
    fails("assert.equal", || assert::equal(1, 1.5));
    fails("assert.equal", || assert::equal([1, 2], [2, 1]));
    fails("assert.equal", || assert::equal(#{ "a,b": 1 }, #{ a: 1, b: 1 }));
}

fn test_a_failure_shows_both_values_and_the_message() {
    let error = fails("assert.equal", || assert::equal(#{ a: 1 }, #{ a: "1" }, "the answer"));
    assert::equal(error.message.split("\n"), [
        "the answer: { \"a\" : 1 } is not the expected { \"a\" : \"1\" }",
        "  .a: 1 (a number), expected \"1\" (a string)",
    ]);
    assert::equal(error.context.actual, #{ a: 1 });
    assert::equal(error.context.expected, #{ a: "1" });
}

fn test_patterns() {
    assert::matches("PRMR-17", "^PRMR-[0-9]+$");

    let error = fails("assert.matches", || assert::matches("abc", "^b", "the name"));
    assert::equal(error.message, "the name: \"abc\" does not match ^b");

    fails("assert.matches", || assert::matches(17, "17"));
    fails("regex.syntax", || assert::matches("abc", "("));
}

fn test_infinity_nan_and_large_integers() {
    assert::equal(1.0 / 0.0, 1.0 / 0.0);
    fails("assert.equal", || assert::equal(1.0 / 0.0, 5));
    fails("assert.equal", || assert::equal(0.0 / 0.0, 5));
    fails("assert.equal", || assert::equal(0.0 / 0.0, 0));
    fails("assert.close", || assert::close(9007199254740993, 9007199254740992, 0));
}

fn test_throws_checks_the_kind_and_returns_the_error() {
    let error = assert::throws(|| fs::read("/no/such/file"), "fs.not_found");
    assert::equal(error.error_num, 14);
    assert::equal(fails("assert.throws", || assert::throws(|| ())).message, "nothing was thrown");
    let other = fails("assert.throws", || assert::throws(|| fs::read("/no/such/file"), "agency.no_leader"));
    assert::contains(other.message, "fs.not_found was thrown, not agency.no_leader: No such file");
    assert::contains(fails("assert.throws", || assert::throws(1)).message, "1 is not a function");
    assert::equal(assert::throws(|| { throw () }).context.value, ());
    assert::equal(fails("assert.fail", || assert::fail("why")).message, "why");
}

private fn message_of(action) {
    try { action.call(); } catch (error) { return errors::normalize(error).message; }
    assert::fail("the assertion holds");
}

/// The lines below the first one.
private fn differences(actual, expected) {
    message_of(|| assert::equal(actual, expected)).split("\n  ").extract(1)
}

fn test_differences_are_listed_by_path() {
    assert::equal(differences(#{ a: [1, #{ "b c": 2 }], d: 1 }, #{ a: [1, #{ "b c": 3 }], e: () }), [
        ".a[1][\"b c\"]: 2, expected 3",
        ".d: not expected, but is 1",
        ".e: missing, expected ()",
    ]);
    assert::equal(differences([0, 1, 2], [1, 2]), ["length 3, expected 2", "[0]: not expected, but is 0"]);
    assert::equal(differences(json::tree(`{"a":{"b":1}}`), js::object(#{ a: #{ b: 2 } })), [".a.b: 1, expected 2"]);
    assert::equal(differences("a\nbc", "a\nbd")[0], "first difference at line 2, column 2; length 4, expected 4");
}

fn test_the_number_of_differences_is_bounded() {
    let ones = [];
    let twos = [];
    ones.pad(500, 1);
    twos.pad(500, 2);
    assert::equal(differences(ones, twos).extract(9), ["[9]: 1, expected 2", "… and 490 more"]);
}

fn test_a_condition_shows_its_operands() {
    let n = 3;
    assert::equal(message_of(|| assert(n + 1 > 5)), "4 > 5 is false");
    assert::equal(message_of(|| assert(!(n !in [1]), "why")), "why: 3 !in [ 1 ] is true");
    assert::equal(message_of(|| assert([n] == [4])), "[ 3 ] == [ 4 ] is false\n  [0]: 3, expected 4");
    assert::equal(
        message_of(|| assert(n > 0 && (n < 2 || n == 1))),
        "the condition is false\n  3 < 2 is false\n  3 == 1 is false"
    );
    assert::equal(message_of(|| assert(n.is_even)), "the condition is false");
}

private fn assert_only_first(first, second, list) {
    assert(first in list && second !in list && contains(list, first) && !("c" in list));
}

fn test_a_search_in_a_local_variable_shows_its_operands_as_written() {
    assert_only_first("a", "b", ["a"]);
    assert::equal(message_of(|| assert_only_first("a", "b", ["b"])), `"a" in [ "b" ] is false`);
    assert::equal(message_of(|| assert_only_first("a", "b", "ab")), `"b" !in "ab" is false`);
    assert::equal(message_of(|| assert_only_first("a", "b", "ac")), `"c" in "ac" is true`);
}

fn test_operands_are_evaluated_once_and_in_order() {
    let list = [1, 2, 3, 4];
    assert(list.shift() < list.shift());
    assert(!(list.pop() in list));
    assert::equal(list, [3]);
}

fn test_operators_mean_in_an_assertion_what_they_mean_elsewhere() {
    let values = [1, 1.0, 0.1 + 0.2, 0.3, 0.0, 0.0 / 0.0, 1.0 / 0.0, "a", 'a', (), true, [1], #{ a: 1 }];
    for a in values {
        for b in values {
            // With a `()` in it, an assertion may compare anything.
            let outside = [a == b, a != b, a in [b]];
            if outside[0] { assert(a == b, ()); } else { assert(!(a == b), ()); }
            if outside[1] { assert(a != b, ()); } else { assert(!(a != b), ()); }
            if outside[2] { assert(a in [b], ()); } else { assert(a !in [b], ()); }
        }
    }

    for (a, index) in values.extract(0, 9) {
        for b in if index < 7 { values.extract(0, 7) } else { ["a", 'a'] } {
            if a < b { assert(a < b); } else { assert(!(a < b)); }
            if a >= b { assert(a >= b); } else { assert(!(a >= b)); }
        }
    }
}

fn test_tolerance() {
    fails("assert.close", || assert::close(0.0 / 0.0, 1, 0.5));
    fails("argument.invalid", || assert::close(1, 1, -1));
}

fn test_elements_keys_and_substrings() {
    assert::contains("äbc", "c");
    assert::contains(#{ a: () }, "a");
    fails("assert.contains", || assert::contains(#{ a: "b" }, "b"));
    fails("assert.contains", || assert::contains((), 1));
    fails("argument.type", || assert::contains("1", 1));
    assert::contains([#{ a: 1 }], #{ a: 1.0 });
    fails("assert.contains", || assert::contains([1], "1"));
}

fn test_jsunity_and_chai_list_differences_by_their_own_equality() {
    import "arangosh/chai" as chai;

    let actual = js::object(#{ a: 1, b: 2 });
    let expected = js::object(#{ a: "1", b: 3 });
    assert::equal(message_of(|| js::assert_equal(expected, actual)).split("\n  ").extract(1), [".b: 2, expected 3"]);
    assert::equal(message_of(|| chai::expect(actual).to.eql(expected)).split("\n  ").extract(1), [
        ".a: 1 (a number), expected \"1\" (a string)",
        ".b: 2, expected 3",
    ]);
}

fn test_a_thrown_value_has_the_kind_that_a_report_shows() {
    for value in ["busy", 7, #{ message: "busy" }] {
        assert::throws(|| throw value, "script.thrown");
    }
}

fn test_not_equal_compares_content() {
    assert::not_equal(js::list([1]), js::list([2]));
    for pair in [[js::list([1]), js::list([1])], [#{ a: 1 }, js::object(#{ a: 1.0 })], [[17], ["17"]], [(), ()]] {
        assert::throws(|| assert::not_equal(pair[0], pair[1]), "assert.not_equal");
    }
}

fn test_attempt_gives_the_result_or_the_error_as_a_value() {
    assert::equal(errors::attempt(|| 7), #{ ok: true, value: 7, error: () });
    assert::equal(errors::attempt(|| ()), #{ ok: true, value: (), error: () });

    let closed = errors::attempt(|| throw errors::of_kind("shop.closed", "closed", #{ day: "Sunday" }));
    assert::equal([closed.ok, closed.value, closed.error.kind], [false, (), "shop.closed"]);
    assert::equal(closed.error.context.day, "Sunday");
    assert::equal(errors::attempt(|| throw "retry").error.message, "retry");
    assert::equal(errors::attempt(|| parse_int("seven")).ok, false);
}

fn test_attempt_does_not_catch_the_mistakes_of_the_script() {
    assert::throws(|| errors::attempt(|| no_such_function()), "script.unknown_function");
    assert::throws(|| errors::attempt(|| #{ a: 1 }.b), "script.unknown_key");
    assert::throws(|| errors::attempt(|| assert::equal(1, 2)), "assert.equal");
    assert::throws(|| errors::attempt(|| test::skip("no")), "test.skipped");
}
