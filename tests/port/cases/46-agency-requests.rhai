// needs: agents

import "arangosh/internal" as internal;
import "arangosh/jsunity" as jsunity;
import "arangosh/request" as request;

// The variables that functions share.
const state = js::object(#{ leader: () });

let instanceInfo = js::parse(js::property(internal::get_env(), "INSTANCEINFO"));
let agents = instanceInfo.arangods.filter(
    js::function(|function__, s| js::property(s, "instanceRole") == "agent", #{ length: 1 })
).map(js::function(|function__, s| js::property(s, "url"), #{ length: 1 }));
state.leader = agents[agents.length - 1];

// asks the leader, and finds it by the redirects of the others
fn accessAgency(api, list, timeout) {
    let timeout = timeout ?? 60;
    let tries = 0;
    while ({ tries += 1; tries }) < 100 {
        let res = request::request(js::object(#{
            url: `${js::text(global::state.leader)}/_api/agency/${api}`,
            method: "POST",
            followRedirect: false,
            body: js::stringify(list),
            headers: #{ "Content-Type": "application/json" },
            timeout: timeout, // seconds
        }));
        if js::property(res, "statusCode") == 307 {
            global::state.leader = js::property(res.headers, "location");
            let l = 0;
            for i in 0..3 {
                l = global::state.leader.indexOf("/", l + 1);
            }
            global::state.leader = global::state.leader.substring(0, l);
            continue;
        } else if js::property(res, "statusCode") == 503 {
            internal::wait(0.1);
            continue;
        }
        res.bodyParsed = js::parse(js::property(res, "body"));
        return res;
    }
    throw js::error(`no leader after ${tries} tries`);
}

fn accessAgency(api, list) {
    accessAgency(api, list, ())
}

fn readAndCheck(list) {
    let res = accessAgency("read", list);
    js::assert_equal(200, js::property(res, "statusCode"));
    js::property(res, "bodyParsed")
}

fn writeAndCheck(list) {
    let res = accessAgency("write", list);
    js::assert_equal(200, js::property(res, "statusCode"));
    js::property(res, "bodyParsed")
}

fn set_up() {
    writeAndCheck(js::list([[#{ "/case": #{ op: "delete" } }]]));
}

fn tear_down() {
    writeAndCheck(js::list([[#{ "/case": #{ op: "delete" } }]]));
}

fn test_arrays() {
    writeAndCheck(js::list([[#{ "/case/a": [1, 2] }]]));
    writeAndCheck(js::list([[#{ "/case/a": #{ op: "push", "new": "three" } }], [#{ "/case/a": #{ op: "shift" } }]]));
    js::assert_equal([#{ "case": #{ a: [2, "three"] } }], readAndCheck(js::list([["/case/a"]])));
}

fn test_counting() {
    for i in 0..3 {
        writeAndCheck(js::list([[#{ "/case/n": #{ op: "increment" } }]]));
    }
    writeAndCheck(js::list([[#{ "/case/n": #{ op: "decrement", step: 2 } }]]));
    let n = js::property(js::property(js::property(readAndCheck(js::list([["/case/n"]])), 0), "case"), "n");
    js::assert_equal(1, n);
    print(`n is ${js::text(n)}`);
}

fn test_many_at_once() {
    let trxs = js::list();
    for i in 0..20 {
        let key = `/case/key${i}`;
        let trx = js::list([#{}]);
        trx[0][key] = `value${i}`;
        trxs.push(trx);
    }
    let results = js::property(writeAndCheck(trxs), "results");
    js::assert_equal(20, js::property(results, "length"));
    js::assert_true(
        js::handle(results)
            .every(
                js::function(
                    |function__, index, i| i == 0 || js::greater(index, js::property(results, i - 1)),
                    #{ length: 2 }
                )
            )
    );
    js::assert_equal(
        "value7",
        js::property(js::property(js::property(readAndCheck(js::list([["/case"]])), 0), "case"), "key7")
    );
}

fn test_preconditions() {
    writeAndCheck(js::list([[#{ "/case/a": 5 }, #{ "/case/a": #{ oldEmpty: true } }]]));
    let res = accessAgency("write", js::list([[#{ "/case/a": 6 }, #{ "/case/a": #{ old: 4 } }], [#{ "/case/b": 1 }]]));
    js::assert_equal(412, js::property(res, "statusCode"));
    js::assert_equal(0, js::property(res.bodyParsed.results, 0));
    js::assert_true(js::greater(js::property(res.bodyParsed.results, 1), 0));
    js::print_line(js::stringify(readAndCheck(js::list([["/case"]]))));
}

jsunity::run_tests();
jsunity::done();
