//! The globals of mocha, which files named `NAME-spec.js` or `NAME.spec.js` have. Their translation ends with `run`.
//!
//! A hook applies to the `describe` around it and to all nested ones. The name of a test is `test: `, followed by the
//! titles of its groups and its own title. A group that a running test or hook declares is added to the end of the
//! file, as in mocha.
//!
//! ```rhai
//! import "arangosh/mocha" as mocha;
//! mocha::describe("a sum", || mocha::it("is computed", || js::assert_equal(2, 1 + 1)));
//! assert(mocha::run().status);
//! ```

import "arangosh/jsunity" as jsunity;
import "<stdlib>/arangosh/support/results" as results;

// A spec is processed in two phases. First, `describe` and `it` build a tree of groups, whose root stands for the file.
// Then `run` flattens the tree into a suite of jsunity. As jsunity has no nesting, the suite's `setUp` *enters* the
// groups of each test, which runs their `before` hooks, and `tearDown` *leaves* those that have no more tests, which
// runs their `after` hooks. Each such suite is a *round*; tests that are declared meanwhile go into the next one.

// The groups around the declaration that is being read, and those whose `before` has run; outermost first.
const OPEN_GROUPS = js::list();
const ENTERED_GROUPS = js::list();

// `groups` and `body` of each test by name; a skipped test has neither.
const TESTS = js::object();

reset();

/// Returns the global functions of a spec by name.
private fn globals() {
    let functions = js::object(#{
        describe: |title, body| describe(title, body),
        xdescribe: |title, body| xdescribe(title, body),
        it: |title, body| it(title, body),
        xit: |title| xit(title),
        // A description may precede the function of a hook.
        before: |first, second| before(second ?? first),
        after: |first, second| after(second ?? first),
        beforeEach: |first, second| beforeEach(second ?? first),
        afterEach: |first, second| afterEach(second ?? first),
    });
    js::set_member(functions.describe, "skip", functions.xdescribe);
    js::set_member(functions.it, "skip", functions.xit);
    functions
}

/// Prepares for the next spec: forgets all tests, hooks and groups, and defines the global functions.
///
/// `mocha::reset() -> ()`
fn reset() {
    // An earlier file may have assigned to an undeclared variable such as `before`.
    js::assign(js::globals(), globals());
    for groups in [global::OPEN_GROUPS, global::ENTERED_GROUPS] {
        js::set_member(groups, "length", 0);
    }
    for name in js::keys(global::TESTS) {
        js::delete(global::TESTS, name);
    }
}

/// Declares a group: calls a function that declares its tests, hooks and groups.
///
/// `mocha::describe(title: string, body: function) -> ()`
fn describe(title, body) { declare_group(title, body, false); }

/// Declares a group whose tests are skipped: `describe.skip`.
///
/// `mocha::xdescribe(title: string, body: function) -> ()`
fn xdescribe(title, body) { declare_group(title, body, true); }

/// Declares a test; one without a function is skipped.
///
/// `mocha::it(title: string, body?: function) -> ()`
fn it(title) { it(title, ()) }
fn it(title, body) {
    let group = innermost_group();
    // Once the `before` hooks of a group have run, mocha ignores further tests for it.
    if group.has_started == true {
        return;
    }

    let groups = js::clone(global::OPEN_GROUPS);
    let titles = js::concat(js::compact(js::map(groups, "title")), [title]);

    // Mocha allows duplicate titles.
    let tests = global::TESTS;
    let first_name = "test: " + js::join(titles, " ");
    let name = first_name;
    let number = 0;
    while name in tests {
        number += 1;
        name = `${first_name} ${number}`;
    }

    let is_skipped = group.is_skipped || js::is_nil(body);
    tests[name] = if is_skipped { #{ groups: [] } } else { #{ groups: groups, body: body } };
    group.tests.push(name);
}

/// Declares a test that is skipped: `it.skip`.
///
/// `mocha::xit(title: string, body?: function) -> ()`
fn xit(title) { it(title) }
fn xit(title, body) { it(title) }

/// Declares a function that runs before the first test of the group; if it throws, all of them fail.
///
/// `mocha::before(description?: string, hook: function) -> ()`
fn before(hook) { add_hook("before", hook); }
fn before(description, hook) { add_hook("before", hook); }

/// Declares a function that runs after the last test of the group.
///
/// `mocha::after(description?: string, hook: function) -> ()`
fn after(hook) { add_hook("after", hook); }
fn after(description, hook) { add_hook("after", hook); }

/// Declares a function that runs before each test of the group.
///
/// `mocha::beforeEach(description?: string, hook: function) -> ()`
fn beforeEach(hook) { add_hook("beforeEach", hook); }
fn beforeEach(description, hook) { add_hook("beforeEach", hook); }

/// Declares a function that runs after each test of the group.
///
/// `mocha::afterEach(description?: string, hook: function) -> ()`
fn afterEach(hook) { add_hook("afterEach", hook); }
fn afterEach(description, hook) { add_hook("afterEach", hook); }

/// Runs the declared tests like `jsunity::run`, and returns the result of `jsunity::done`.
///
/// `mocha::run() -> Object`
///
/// It only returns the results so far if nothing is declared yet, or within `describe`. There a spec may require a
/// helper that is named like one, and the tests run at the end of that spec.
fn run() {
    if js::size(global::OPEN_GROUPS) != 1 {
        return results::current().result;
    }

    results::begin_suite();
    let file = innermost_group();

    // Tests may declare further groups, so they run in rounds. The file's own group stays entered between these.
    do {
        run_round();
    } while !js::is_empty(global::ENTERED_GROUPS) && !js::is_empty(pending_names());

    // A filter of the test runner may have left out the last round.
    leave_groups(|group| true);
    js::assign(file, #{ has_started: false, ignores_groups: false });
    jsunity::done()
}

/// The selected tests that no round has taken yet.
private fn pending_names() {
    let file = file_group();
    let words = results::current().filters;
    let tests = global::TESTS;
    let is_selected = |name| js::is_empty(words) || js::some(words, |word| word in name.sub_string("test: ".len));
    js::filter(js::filter(names_in_order(file), |name| tests[name].is_taken != true), is_selected)
}

/// Returns whether a group is the file's root group, and has to stay entered for another round.
private fn awaits_round(group) { js::identical(group, file_group()) && !js::is_empty(pending_names()) }

/// Runs the pending tests as one suite of jsunity, and marks them as taken.
private fn run_round() {
    let tests = global::TESTS;
    let suite = js::object(#{
        setUp: |name| start_test(name),
        tearDown: |name| finish_test(name),
        tearDownAll: || leave_groups(|group| !awaits_round(group)),
    });

    for name in pending_names() {
        let test = tests[name];
        test.is_taken = true;
        for group in test.groups {
            js::set_member(group, "last_test", name);
        }

        if test.body != () {
            suite[name] = || run_function(js::last(test.groups).context, test.body);
        } else if test::is_loading() {
            suite[name] = || test::skip("the spec skips it");
        } else {
            results::add_skipped(name, "the spec skips it");
        }
    }

    jsunity::run(|| suite);
}

/// Creates a group. `context` is the `this` of its hooks and tests, `tests` has names, and `inner` the nested groups.
///
/// Further members are `()` until the tests run:
///
/// * `has_started`: whether its `before` hooks have run.
/// * `failure` and `unsupported`: the error of those hooks, and the unsupported features that they have requested.
/// * `last_test`: the name of the test after which the group is left.
/// * `ignores_groups`: whether a `describe` in it has no effect at present.
private fn new_group(title, context, is_skipped) {
    let hooks = #{ before: [], after: [], beforeEach: [], afterEach: [] };
    js::object(#{ title: title, context: context, hooks: hooks, is_skipped: is_skipped, tests: [], inner: [] })
}

/// mocha runs the tests of a group before the groups inside it.
private fn names_in_order(group) { js::concat(group.tests, js::flat_map(group.inner, |inner| names_in_order(inner))) }

/// The group that is being declared; outside of `describe`, the file's own group.
private fn innermost_group() {
    let open = global::OPEN_GROUPS;
    if js::is_empty(open) {
        open.push(new_group("", js::object(), false));
    }
    js::last(open)
}

private fn file_group() { js::head(global::OPEN_GROUPS) }

/// Adds a group to the innermost one, and keeps it open while `body` declares its contents.
private fn declare_group(title, body, is_skipped) {
    let parent = innermost_group();
    if parent.ignores_groups == true {
        return;
    }
    let open = global::OPEN_GROUPS;

    // The `this` of the group's hooks and tests inherits from the `this` of the enclosing groups.
    let group = new_group(title, js::create(parent.context), is_skipped || parent.is_skipped);
    parent.inner.push(group);

    open.push(group);
    js::finally(|| js::invoke(body), || open.pop());
}

private fn add_hook(kind, hook) { innermost_group().hooks[kind].push(hook); }

/// Calls a test or hook. If it has a parameter, that is `done`, which it has to call once before it returns.
private fn run_function(context, body) {
    if (js::property(body, "length") ?? 0) == 0 {
        return js::call_on(context, body);
    }

    let outcomes = js::list();
    js::call_on(context, body, |error| { outcomes.push(error); });
    if outcomes.len == 0 {
        throw js::error("done() was not called; tests and hooks are synchronous, so call it before returning");
    }
    if js::truthy(outcomes[0]) {
        throw outcomes[0];
    }
    if outcomes.len > 1 {
        throw js::error("done() was called more than once");
    }
}

private fn run_hooks(group, kind) {
    // mocha ignores the groups of the file's `after`. A retry repeats its `before`, which would add groups forever.
    group.ignores_groups = group.has_started == true && kind in ["before", "after"];
    for hook in group.hooks[kind] {
        run_function(group.context, hook);
    }
    group.ignores_groups = false;
}

/// Enters the groups of a test, and runs their `beforeEach` hooks, outermost first. A skipped test has no groups.
private fn start_test(name) {
    let groups = global::TESTS[name].groups;
    if js::is_empty(groups) {
        return;
    }

    // A filter may have left out the last test of a group.
    leave_groups(|group| !js::includes(groups, group));
    for group in groups {
        enter_group(group);
    }

    for group in groups {
        run_hooks(group, "beforeEach");
    }
}

/// Runs the `afterEach` hooks of a test, innermost first. Even if one throws, the groups that end here are left.
private fn finish_test(name) {
    // An error that cannot be caught may have ended the test within a `describe`.
    js::set_member(global::OPEN_GROUPS, "length", 1);

    let groups = js::reverse(js::clone(global::TESTS[name].groups));
    let run_after_each = || {
        // If a `before` hook failed, the test never started, so `afterEach` is skipped.
        if js::every(groups, |group| group.failure == ()) {
            for group in groups {
                run_hooks(group, "afterEach");
            }
        }
    };
    js::finally(run_after_each, || leave_groups(|group| group.last_test == name && !awaits_round(group)));
}

/// Runs the `before` hooks of a group unless it is entered already. Their error is thrown for each of its tests.
private fn enter_group(group) {
    let entered = global::ENTERED_GROUPS;
    if !js::includes(entered, group) {
        entered.push(group);
        // This error remains if the hook ends in an uncatchable way, for example at untranslated code.
        group.failure = js::error(`the hook before of "${js::text(group.title)}" has failed in an earlier test`);
        try {
            run_hooks(group, "before");
            group.failure = ();
        } catch (error) {
            group.failure = js::caught(error);
        }
        group.has_started = true;
        group.unsupported = test::unsupported([]);
    }

    // Unsupported features that `before` has requested count for each test of the group.
    test::unsupported(js::plain(group.unsupported) ?? []);
    if group.failure != () {
        throw group.failure;
    }
}

/// Leaves the entered groups from the inside out, running their `after` hooks, until it reaches one that is not done.
private fn leave_groups(is_done) {
    let entered = global::ENTERED_GROUPS;
    if !js::is_empty(entered) && is_done.call(js::last(entered)) {
        let group = entered.pop();
        js::finally(|| run_hooks(group, "after"), || leave_groups(is_done));
    }
}
