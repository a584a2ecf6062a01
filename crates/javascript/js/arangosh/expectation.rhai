//! The members of a result of `chai::expect`: chainable no-op words, flags, and assertions.
//!
//! An assertion throws an `AssertionError` of the kind `assert.expect` if it fails. The methods take a message as one
//! more argument. Any other member aborts the script, because an assertion that is missing would pass unnoticed.
//!
//! ```rhai
//! import "arangosh/chai" as chai;
//! chai::expect(#{ shards: [1, 2] }).to.have.property("shards").that.deep.equals([1, 2]);
//! chai::expect("leader").to.not.have.length.above(6);
//! ```

import "<stdlib>/arangosh/support/expectations" as expectations;

// A chain such as `expect(x).to.not.equal(1)` is evaluated word by word. A function `get_WORD` implements the property
// `WORD`. Each word returns an expectation for the next one, whose `_state` has the `subject` under test, the user's
// `message`, and these flags:
//
//   is_negated        set by `not`
//   is_deep           set by `deep`
//   needs_any         set by `any`, and cleared by `all`
//   is_about_length   set by `length`
//   allows_others     set by `include`
//
// A flag that no word has set is `()`, which Rhai does not accept as a condition. That is why flags are compared with
// `true`.
//
// An assertion works out whether its claim holds, and calls `expectations::verify`. That applies `not`, and throws on
// failure. Its last two arguments are the claim and its operands, for the error message.

/// Has no meaning.
///
/// `expectation.get_to() -> expectation`
fn get_to() { next_link(this) }

/// Has no meaning.
///
/// `expectation.get_be() -> expectation`
fn get_be() { next_link(this) }

/// Has no meaning.
///
/// `expectation.get_been() -> expectation`
fn get_been() { next_link(this) }

/// Has no meaning.
///
/// `expectation.get_is() -> expectation`
fn get_is() { next_link(this) }

/// Has no meaning.
///
/// `expectation.get_that() -> expectation`
fn get_that() { next_link(this) }

/// Has no meaning.
///
/// `expectation.get_which() -> expectation`
fn get_which() { next_link(this) }

/// Has no meaning.
///
/// `expectation.get_and() -> expectation`
fn get_and() { next_link(this) }

/// Has no meaning.
///
/// `expectation.get_has() -> expectation`
fn get_has() { next_link(this) }

/// Has no meaning.
///
/// `expectation.get_have() -> expectation`
fn get_have() { next_link(this) }

/// Has no meaning.
///
/// `expectation.get_with() -> expectation`
fn get_with() { next_link(this) }

/// Has no meaning.
///
/// `expectation.get_at() -> expectation`
fn get_at() { next_link(this) }

/// Has no meaning.
///
/// `expectation.get_of() -> expectation`
fn get_of() { next_link(this) }

/// Has no meaning.
///
/// `expectation.get_same() -> expectation`
fn get_same() { next_link(this) }

/// Negates the assertions that follow.
///
/// `expectation.get_not() -> expectation`
fn get_not() { expectations::copy_with(this, #{ is_negated: true }) }

/// Makes `equal` compare contents, and `property` take a path.
///
/// `expectation.get_deep() -> expectation`
fn get_deep() { expectations::copy_with(this, #{ is_deep: true }) }

/// Makes `keys` require one of the keys.
///
/// `expectation.get_any() -> expectation`
fn get_any() { expectations::copy_with(this, #{ needs_any: true }) }

/// Makes `keys` require all of the keys.
///
/// `expectation.get_all() -> expectation`
fn get_all() { expectations::copy_with(this, #{ needs_any: false }) }

/// Makes comparisons apply to the length. When called as a method, it is the same as `lengthOf`.
///
/// `expectation.get_length() -> expectation`
fn get_length() {
    callable(expectations::copy_with(this, #{ is_about_length: true }), |n, message| this.lengthOf(n, message))
}

/// Does nothing; called with the name of a type, such as "array", it asserts that type.
///
/// `expectation.get_a() -> expectation`
fn get_a() { callable(next_link(this), |type, message| assert_type(with_message(this, message), type)) }

/// Same as `a`.
///
/// `expectation.get_an() -> expectation`
fn get_an() { this.a }

/// Makes `keys` allow other keys. When called as a method, it asserts an element, a substring, or object members.
///
/// `expectation.get_include() -> expectation`
fn get_include() {
    let flagged = expectations::copy_with(this, #{ allows_others: true });
    callable(flagged, |part, message| assert_includes(with_message(this, message), part))
}

/// Same as `include`.
///
/// `expectation.get_includes() -> expectation`
fn get_includes() { this.include }

/// Same as `include`.
///
/// `expectation.get_contain() -> expectation`
fn get_contain() { this.include }

/// Same as `include`.
///
/// `expectation.get_contains() -> expectation`
fn get_contains() { this.include }

/// Asserts a truthy value.
///
/// `expectation.get_ok() -> expectation`
fn get_ok() { expectations::verify(this, js::truthy(this._state.subject), "be truthy", []) }

/// Asserts the value `true`.
///
/// `expectation.get_true() -> expectation`
fn get_true() { expectations::verify(this, js::identical(this._state.subject, true), "be true", []) }

/// Asserts the value `false`.
///
/// `expectation.get_false() -> expectation`
fn get_false() { expectations::verify(this, js::identical(this._state.subject, false), "be false", []) }

/// Asserts the value `null`.
///
/// `expectation.get_null() -> expectation`
fn get_null() { expectations::verify(this, js::identical(this._state.subject, js::NULL), "be null", []) }

/// Asserts the value `undefined`.
///
/// `expectation.get_undefined() -> expectation`
fn get_undefined() { expectations::verify(this, js::identical(this._state.subject, ()), "be undefined", []) }

/// Asserts a value other than `null` and `undefined`.
///
/// `expectation.get_exist() -> expectation`
fn get_exist() { expectations::verify(this, !js::is_nil(this._state.subject), "exist", []) }

/// Asserts a list without elements, an object without keys, or a falsy value of another type.
///
/// `expectation.get_empty() -> expectation`
fn get_empty() {
    let subject = this._state.subject;
    let content = if js::typeof(subject) == "object" { js::keys(subject).length } else { subject };
    expectations::verify(this, !js::truthy(content), "be empty", [])
}

/// Asserts the same value; after `deep`, the same contents.
///
/// `expectation.equal(value: any, message?: any) -> expectation`
fn equal(value, message) {
    let expectation = with_message(this, message);
    expectations::verify(expectation, is_same(this._state, this._state.subject, value), "equal", [value])
}

/// Same as `equal`.
///
/// `expectation.equals(value: any, message?: any) -> expectation`
fn equals(value, message) { this.equal(value, message) }

/// Same as `equal`.
///
/// `expectation.eq(value: any, message?: any) -> expectation`
fn eq(value, message) { this.equal(value, message) }

/// Asserts the same contents.
///
/// `expectation.eql(value: any, message?: any) -> expectation`
fn eql(value, message) { this.deep.equal(value, message) }

/// Asserts that the value, or its length, is above a limit.
///
/// `expectation.above(limit: any, message?: any) -> expectation`
fn above(limit, message) {
    let holds = js::greater(compared_value(this._state), limit);
    assert_comparison(with_message(this, message), holds, "above", [limit])
}

/// Same as `above`.
///
/// `expectation.greaterThan(limit: any, message?: any) -> expectation`
fn greaterThan(limit, message) { this.above(limit, message) }

/// Same as `above`.
///
/// `expectation.gt(limit: any, message?: any) -> expectation`
fn gt(limit, message) { this.above(limit, message) }

/// Asserts that the value, or its length, is below a limit.
///
/// `expectation.below(limit: any, message?: any) -> expectation`
fn below(limit, message) {
    let holds = js::less(compared_value(this._state), limit);
    assert_comparison(with_message(this, message), holds, "below", [limit])
}

/// Same as `below`.
///
/// `expectation.lessThan(limit: any, message?: any) -> expectation`
fn lessThan(limit, message) { this.below(limit, message) }

/// Same as `below`.
///
/// `expectation.lt(limit: any, message?: any) -> expectation`
fn lt(limit, message) { this.below(limit, message) }

/// Asserts that the value, or its length, is at least a limit.
///
/// `expectation.least(limit: any, message?: any) -> expectation`
fn least(limit, message) {
    let holds = js::at_least(compared_value(this._state), limit);
    assert_comparison(with_message(this, message), holds, "at least", [limit])
}

/// Same as `least`.
///
/// `expectation.gte(limit: any, message?: any) -> expectation`
fn gte(limit, message) { this.least(limit, message) }

/// Asserts that the value, or its length, is at most a limit.
///
/// `expectation.most(limit: any, message?: any) -> expectation`
fn most(limit, message) {
    let holds = js::at_most(compared_value(this._state), limit);
    assert_comparison(with_message(this, message), holds, "at most", [limit])
}

/// Same as `most`.
///
/// `expectation.lte(limit: any, message?: any) -> expectation`
fn lte(limit, message) { this.most(limit, message) }

/// Asserts that the value, or its length, is in a range, including both ends.
///
/// `expectation.within(low: any, high: any, message?: any) -> expectation`
fn within(low, high, message) {
    let value = compared_value(this._state);
    let holds = js::at_least(value, low) && js::at_most(value, high);
    assert_comparison(with_message(this, message), holds, "within", [[low, high]])
}

/// Asserts a length.
///
/// `expectation.lengthOf(length: integer, message?: any) -> expectation`
fn lengthOf(length, message) {
    let holds = js::same(require_length(this._state), length);
    expectations::verify(with_message(this, message), holds, "have a length of", [length])
}

/// Asserts an object of a class.
///
/// `expectation.instanceof(class: any, message?: any) -> expectation`
fn instanceof(class, message) {
    assert_type(expectations::about(class, message), "function");
    let holds = js::instance_of(this._state.subject, class);
    expectations::verify(with_message(this, message), holds, "be an instance of", [class])
}

/// Same as `instanceof`.
///
/// `expectation.instanceOf(class: any, message?: any) -> expectation`
fn instanceOf(class, message) { this.instanceof(class, message) }

/// Asserts one of the elements of a list.
///
/// `expectation.oneOf(list: List, message?: any) -> expectation`
fn oneOf(list, message) {
    assert_type(expectations::about(list, message), "array");
    expectations::verify(with_message(this, message), list.indexOf(this._state.subject) >= 0, "be one of", [list])
}

/// Asserts a list with these elements in any order; after `include` it may have others.
///
/// `expectation.members(list: List, message?: any) -> expectation`
fn members(list, message) {
    let state = this._state;
    assert_type(expectations::about(state.subject, message), "array");
    assert_type(expectations::about(list, message), "array");

    let holds = is_subset(state, list, state.subject)
        && (state.allows_others == true || is_subset(state, state.subject, list));
    expectations::verify(with_message(this, message), holds, "have the members", [list])
}

/// Asserts that a regular expression matches.
///
/// `expectation.match_(pattern: RegExp, message?: any) -> expectation`
fn match_(pattern, message) {
    expectations::verify(with_message(this, message), js::truthy(pattern.exec(this._state.subject)), "match", [pattern])
}

/// Asserts a string with a substring.
///
/// `expectation.string(part: string, message?: any) -> expectation`
fn string(part, message) {
    assert_type(without_negation(with_message(this, message)), "string");
    assert_includes(with_message(this, message), js::text(part))
}

/// Asserts an own member.
///
/// `expectation.ownProperty(name: string, message?: any) -> expectation`
fn ownProperty(name, message) {
    let holds = js::has_own(this._state.subject, name);
    expectations::verify(with_message(this, message), holds, "have the own property", [name])
}

/// Same as `ownProperty`.
///
/// `expectation.haveOwnProperty(name: string, message?: any) -> expectation`
fn haveOwnProperty(name, message) { this.ownProperty(name, message) }

/// Asserts a member, and its value if a second argument is given; the chain continues with that member.
///
/// `expectation.property(name: string, rest: List) -> expectation`
fn property(name, rest) {
    // The arguments come as a list, because an explicit `undefined` is a value to compare with.
    let expected = rest[0];
    let message = rest[1];
    let expectation = with_message(this, message);
    let state = this._state;
    // Only a deep path may pass through a missing value, even after `not`.
    let value = if state.is_deep == true { js::get(state.subject, name) } else { js::property(state.subject, name) };
    let exists = value != () || subject_has_property(state, name);

    if js::is_empty(rest) {
        expectations::verify(expectation, exists, "have the property", [name]);
    } else {
        // `not` negates only the comparison of the value.
        let has_value = if state.is_negated == true { value != () } else { exists };
        expectations::verify(without_negation(expectation), has_value, "have the property", [name]);
        let holds = js::identical(value, expected);
        expectations::verify(expectation, holds, `have the property '${name}' of`, [expected]);
    }
    expectations::copy_with(expectation, #{ subject: value })
}

/// Asserts exactly these keys, given as arguments, as a list, or as the keys of an object.
///
/// `expectation.keys(rest: List) -> expectation`
fn keys(rest) {
    let names = expected_keys(rest);
    let state = this._state;
    let actual = js::keys(state.subject);
    let matches = js::size(js::filter(names, |name| js::includes(actual, name)));
    let holds = if state.needs_any == true {
        matches > 0
    } else {
        // After `not`, having all these keys fails the assertion even if there are others.
        let allows_others = state.allows_others == true || state.is_negated == true;
        matches == js::size(names) && (allows_others || matches == js::size(actual))
    };
    expectations::verify(this, holds, "have the keys", [names])
}

/// Asserts that a function throws. An argument may require a class, an error, or a substring or pattern of the message.
///
/// `expectation.throw_(expected?: any, text?: any, message?: any) -> expectation`
fn throw_(expected, text, message) {
    let expectation = with_message(this, message);
    assert_type(without_negation(expectation), "function");

    try {
        js::invoke(this._state.subject);
    } catch (error) {
        let error = js::caught(error);
        // After `not`, chai requires both the class and the message to differ.
        let one_suffices = this._state.is_negated == true && js::is_function(expected) && js::truthy(text);
        let matches_expected = error_matches(error, expected);
        let matches_text = error_matches(error, text);
        let holds = if one_suffices { matches_expected || matches_text } else { matches_expected && matches_text };
        let wanted = [expected, text].filter(|operand| operand != ());
        expectations::verify(expectation, holds, `throw (it threw ${js::text(error)})`, wanted);
        return expectations::copy_with(expectation, #{ subject: error });
    }

    let has_thrown = false;
    expectations::verify(expectation, has_thrown, "throw", [])
}

/// Ends the run.
///
/// `expectation.member(name: string) -> never`
fn member(name) { js::unsupported(`chai's '${name}' has no translation`) }

/// The result of a no-op word. After `length` and similar words it stays callable, as in `length.of(2)`.
private fn next_link(expectation) {
    if js::is_function(expectation) { expectation } else { expectations::copy_with(expectation, #{}) }
}

/// Returns a function that also has the members of an expectation.
///
/// Some words are both a method and a property, as in `include(1)` and `include.keys("a")`.
private fn callable(expectation, function) { js::set_prototype(js::bind(function, expectation), expectation) }

/// The expectation with the message of an assertion, if it has one.
private fn with_message(expectation, message) {
    if js::truthy(message) { expectations::copy_with(expectation, #{ message: message }) } else { expectation }
}

/// The expectation without `not`, for conditions that must hold whether or not the assertion is negated.
private fn without_negation(expectation) { expectations::copy_with(expectation, #{ is_negated: false }) }

/// Compares two values by `===`, or by their contents after `deep`.
private fn is_same(state, a, b) { if state.is_deep == true { js::is_equal(a, b) } else { js::identical(a, b) } }

private fn is_subset(state, part, whole) { js::every(part, |a| js::some(whole, |b| is_same(state, a, b))) }

/// Returns whether the subject has a property, even one whose value is undefined. After `deep`, `name` is a path.
private fn subject_has_property(state, name) {
    if state.is_deep == true {
        return js::has(state.subject, name);
    }

    // JavaScript's `in` throws for a string or a number.
    !js::is_string(state.subject) && !js::is_number(state.subject) && js::in_object(name, state.subject)
}

/// Returns the names that the arguments of `keys` stand for. Throws if there are none, or if the forms are mixed.
private fn expected_keys(arguments) {
    let first = arguments[0];
    let names = if js::is_list(first) { first } else if js::is_object(first) { js::keys(first) } else { arguments };
    if js::is_empty(names) {
        throw js::error("keys required");
    }
    if js::is_object(first) && arguments.length > 1 {
        throw js::error("keys takes one list, one object, or several strings");
    }
    names
}

/// Returns the length of the subject. A subject without one fails the assertion, even after `not`.
private fn require_length(state) {
    let length = js::optional(state.subject, "length");
    expectations::verify(expectations::about(state.subject, state.message), length != (), "have a length", []);
    length
}

/// The operand of a comparison: the subject, or its length after `length`.
private fn compared_value(state) { if state.is_about_length == true { require_length(state) } else { state.subject } }

/// Asserts the result of a comparison. `relation`, such as "at least", is for the error message.
private fn assert_comparison(expectation, holds, relation, operands) {
    let verb = if expectation._state.is_about_length == true { "have a length" } else { "be" };
    expectations::verify(expectation, holds, `${verb} ${relation}`, operands)
}

/// Asserts the type of the subject, as `Object.prototype.toString` names it: "array" stands for `[object Array]`.
private fn assert_type(expectation, type) {
    let actual = js::class_text(expectation._state.subject).to_lower();
    expectations::verify(expectation, actual == `[object ${type.to_lower()}]`, "be of the type", [type])
}

/// Asserts that `part` is an element of a list, a substring of a string, or some of the properties of an object.
///
/// In a list, a plain object is found by its contents, and any other value by `===`.
private fn assert_includes(expectation, part) {
    let whole = expectation._state.subject;
    let is_container = js::class_text(whole) in ["[object Array]", "[object Object]", "[object String]"];
    expectations::verify(without_negation(expectation), is_container, "be a list, an object or a string", []);

    let is_object = js::class_text(part) == "[object Object]";
    if is_object && !js::is_list(whole) {
        return assert_properties(expectation, part);
    }

    let holds = if is_object {
        js::some(whole, |element| js::is_equal(element, part))
    } else {
        js::apply_method(whole, "indexOf", [part]) >= 0
    };
    expectations::verify(expectation, holds, "include", [part])
}

/// Asserts that the subject has all properties of `part` with their values.
private fn assert_properties(expectation, part) {
    // After `not`, one difference is enough, so the properties cannot be asserted one by one.
    if expectation._state.is_negated == true {
        let whole = expectation._state.subject;
        let has_all = js::every(js::entries(part), |entry| js::is_equal(js::property(whole, entry[0]), entry[1]));
        return expectations::verify(expectation, has_all, "include", [part]);
    }

    for name in js::keys(part) {
        js::apply_method(expectation, "property", [name, part[name]]);
    }
    next_link(expectation)
}

/// Returns whether a thrown value is what an argument of `throw` describes. chai ignores arguments of other types.
private fn error_matches(error, expected) {
    let text = js::text(js::optional(error, "message") ?? error);
    switch js::class_text(expected) {
        "[object Function]" => js::instance_of(error, expected),
        "[object RegExp]" => js::truthy(expected.exec(text)),
        "[object String]" => expected in text,
        "[object Error]" => js::identical(error, expected),
        _ => true,
    }
}
