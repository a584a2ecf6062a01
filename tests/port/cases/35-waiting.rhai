// Waits until something is so: the condition gives true, or an error that
// tells what is still missing.

import "arangosh/internal" as internal;

fn waitFor(condition, tries, onError) {
    let tries = tries ?? 10;
    let onError = onError ?? ();
    let pauses = js::list([0.001, 0.001, 0.002]);
    let count = 0;
    let result = js::NULL;
    while count < tries {
        result = js::invoke(condition, count);
        if result == true || result == () {
            return count;
        }
        if !js::instance_of(result, "Error") {
            throw js::error("expected an error or true");
        }
        count += 1;
        internal::sleep(pauses[js::min(pauses.length - 1, count)]);
    }
    if onError != () {
        return js::invoke(onError, result);
    }
    throw result;
}

fn waitFor(condition, tries) {
    waitFor(condition, tries, ())
}

fn waitFor(condition) {
    waitFor(condition, (), ())
}

const state = js::object(#{ leader: js::NULL, participants: ["a"], version: 0 });

// every look moves the state on
fn step() {
    global::state.version = js::increment(global::state.version);
    if js::identical(global::state.version, 3) {
        global::state.leader = "a";
    }
    if js::identical(js::rem(global::state.version, 2), 0) {
        global::state.participants.push(`p${js::text(global::state.version)}`);
    }
}

fn hasLeader() {
    js::function(|function__| {
        step();
        if !js::truthy(global::state.leader) {
            return js::error(`no leader in version ${js::text(global::state.version)}`);
        }
        true
    }, #{})
}

fn participantsAre(wanted) {
    js::function(|function__| {
        step();
        let missing = js::difference(wanted, global::state.participants);
        if missing.length == 0 { true } else { js::error(`missing: ${missing.join(" ")}`) }
    }, #{ constructor: true })
}

js::print_line(waitFor(hasLeader()));
js::print_line(waitFor(participantsAre(js::list(["a", "p4", "p8"]))), state.version);
js::print_line(waitFor(js::function(|function__| {}, #{})));
try {
    waitFor(participantsAre(js::list(["z", "a", "y"])), 3);
} catch (e) {
    let e = js::caught(e);
    js::print_line(js::property(e, "message"));
}
js::print_line(
    waitFor(
        participantsAre(js::list(["z"])),
        2,
        js::function(|function__, last| `gave up: ${js::text(js::property(last, "message"))}`, #{ length: 1 })
    )
);
try {
    waitFor(js::function(|function__| "text", #{}));
} catch (e) {
    let e = js::caught(e);
    js::print_line(js::property(e, "message"));
}

let all = js::variadic(0, js::function(|function__, conditions| js::function(|function__, count| {
    for condition in conditions {
        let result = js::invoke(condition, count);
        if result != true {
            return result;
        }
    }
    true
}, #{ length: 1 }), #{ name: "all" }));
js::print_line(
    waitFor(
        js::invoke(
            all,
            hasLeader(),
            js::function(
                |function__, count| if js::greater(count, 2) { true } else { js::error("too early") },
                #{ length: 1 }
            )
        )
    )
);
