// One set of tests, run with several settings under names of their own.

import "arangosh/jsunity" as jsunity;
import "arangosh/test_helper" as test_helper;

fn BaseSuite(limit) {
    let queue = ();
    let refused = ();

    let add = js::variadic(0, js::function(|function__, jobs| {
        jobs.forEach(js::function(|function__, job| {
            if queue.length < limit {
                js::handle(queue).push(job);
            } else {
                refused = js::add(refused, 1);
            }
        }, #{ length: 1 }));
    }, #{ name: "add" }));

    js::object(#{
        setUp: js::function(|function__| {
            queue = js::list();
            refused = 0;
        }, #{ name: "setUp", constructor: true }),

        tearDown: js::function(|function__| {
            queue = js::NULL;
        }, #{ name: "tearDown", constructor: true }),

        testAddsMany: js::function(|function__| {
            js::invoke(add, "a", "b", "c", "d");
            js::assert_equal(4, js::add(queue.length, refused));
            js::assert_true(queue.length <= limit);
            print(`limit ${limit}: ${queue.join("")}`);
        }, #{ name: "testAddsMany", constructor: true }),

        testAddsNone: js::function(|function__| {
            js::invoke(add);
            js::assert_equal([], queue);
            js::assert_equal(0, refused);
        }, #{ name: "testAddsNone", constructor: true }),

        testNeedsRoom: js::function(|function__| {
            js::invoke(add, "a", "b");
            js::assert_equal(["a", "b"], queue);
        }, #{ name: "testNeedsRoom", constructor: true }),
    })
}

fn ShortQueueSuite() {
    let suite = js::object();
    test_helper::deriveTestSuite(BaseSuite(1), suite, "_short", js::list(["testNeedsRoom"]));
    suite
}

fn LongQueueSuite() {
    let suite = js::object();
    test_helper::deriveTestSuite(BaseSuite(3), suite, "_long");
    js::set_member(suite, "testOwn_long", js::function(|function__| {
        js::assert_true(suite.hasOwnProperty("setUp"));
    }, #{ constructor: true }));
    let names = js::keys(suite).filter(js::function(|function__, name| name.startsWith("test"), #{ length: 1 }));
    js::assert_equal(4, names.length);
    suite
}

for suite in [ShortQueueSuite, LongQueueSuite] {
    jsunity::run(suite);
}
jsunity::done();
