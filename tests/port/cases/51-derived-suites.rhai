// One set of tests, run with several settings under names of their own.

import "arangosh/jsunity" as jsunity;
import "arangosh/test_helper" as test_helper;

fn BaseSuite(limit) {
    let queue = ();
    let refused = ();

    let add = js::variadic(0, |jobs| {
        jobs.forEach(|job| {
            if queue.length < limit {
                js::handle(queue).push(job);
            } else {
                refused = js::add(refused, 1);
            }
        });
    });

    js::object(#{
        setUp: || {
            queue = js::list();
            refused = 0;
        },

        tearDown: || {
            queue = js::NULL;
        },

        testAddsMany: || {
            js::invoke(add, "a", "b", "c", "d");
            js::assert_equal(4, js::add(queue.length, refused));
            js::assert_true(queue.length <= limit);
            print(`limit ${limit}: ${queue.join("")}`);
        },

        testAddsNone: || {
            js::invoke(add);
            js::assert_equal([], queue);
            js::assert_equal(0, refused);
        },

        testNeedsRoom: || {
            js::invoke(add, "a", "b");
            js::assert_equal(["a", "b"], queue);
        },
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
    js::set_member(suite, "testOwn_long", || {
        js::assert_true(suite.hasOwnProperty("setUp"));
    });
    let names = js::keys(suite).filter(|name| name.startsWith("test"));
    js::assert_equal(4, names.length);
    suite
}

for suite in [ShortQueueSuite, LongQueueSuite] {
    jsunity::run(suite);
}
jsunity::done();
