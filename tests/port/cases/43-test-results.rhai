// Goes through nested results of tests and reports them.

const ownMembers = js::list(["duration", "failed", "status", "total"]);

fn isOwnMember(object, name) {
    !object.hasOwnProperty(name) || global::ownMembers.indexOf(name) != -1
}

let results = js::object(#{
    agency: #{
        duration: 65000,
        status: false,
        "agency-read.js": #{
            status: true,
            testEmpty: #{ duration: 20, status: true },
            testTree: #{ duration: 31, status: true },
        },
        "agency-write.js": #{
            status: false,
            testConflict: #{ duration: 1500, message: "expected 412\n  at line 7", status: false },
            testSet: #{ duration: 12, status: true },
        },
    },
    shell: #{
        duration: 3725000,
        status: true,
        "shell-print.js": #{ status: true, testPrint: #{ duration: 1, status: true } },
    },
});

fn timeText(seconds) {
    let hours = js::bit_not(js::bit_not(js::div(seconds, 3600)));
    let minutes = js::bit_not(js::bit_not(js::div(js::rem(seconds, 3600), 60)));
    let rest = js::bit_not(js::bit_not(seconds)) % 60;
    let text = "";
    if hours > 0 {
        text += `${hours}:${(if minutes < 10 { "0" } else { "" })}`;
    }
    text += `${minutes}:${(if rest < 10 { "0" } else { "" })}`;
    text += `${rest}`;
    text
}

fn iterate(results, state, handlers) {
    for runName in js::keys_in(results) {
        let run = results[runName];
        if js::truthy(handlers.run) {
            handlers.run(run, runName, state);
        }
        for suiteName in js::keys_in(run) {
            if isOwnMember(run, suiteName) {
                continue;
            }
            let suite = js::property(run, suiteName);
            for testName in js::keys_in(suite) {
                if isOwnMember(suite, testName) {
                    continue;
                }
                if handlers.hasOwnProperty("test") {
                    handlers.test(js::property(suite, testName), testName, suiteName, state);
                }
            }
        }
    }
}

let state = js::object(#{ failed: #{}, slowest: #{ duration: 0, name: "" }, tests: 0 });
iterate(results, state, js::object(#{
    run: js::function(|function__, run, name| {
        print(
            js::text(name) + " " + (if js::truthy(js::property(run, "status")) { "passed" } else { "FAILED" }) + " in "
                + timeText(js::div(js::property(run, "duration"), 1000))
        );
    }, #{ name: "run", length: 2, constructor: true }),
    test: js::function(|function__, test, name, suite, state| {
        state.tests = js::increment(state.tests);
        if !js::truthy(js::property(test, "status")) {
            state.failed[`${js::text(suite)}/${js::text(name)}`] = js::property(test, "message");
        }
        if js::greater(js::property(test, "duration"), js::property(state.slowest, "duration")) {
            state.slowest = #{ duration: js::property(test, "duration"), name: name };
        }
    }, #{ name: "test", length: 4, constructor: true }),
}));

print(`${js::text(state.tests)} tests, the slowest: ${js::text(js::property(state.slowest, "name"))}`);
for name in js::keys(state.failed) {
    let list = js::split(js::property(state.failed, name), "\n");
    let first = list[0];
    let more = list.slice(1);
    print(` * ${name}: ${js::text(first)}`);
    more.forEach(js::function(|function__, line| { print(`   ${js::trim(line)}`); }, #{ length: 1 }));
}

let allGood = js::values(results).reduce(js::function(|function__, all, run| {
    if js::truthy(all) { js::property(run, "status") } else { all }
}, #{ length: 2, constructor: true }), true);
let failedRuns = js::values(results)
    .reduce(
        js::function(|function__, sum, run| js::add(sum, !js::truthy(js::property(run, "status"))), #{ length: 2 }),
        0
    );
js::print_line(allGood, failedRuns);
