// Errors are thrown, caught, thrown again; `finally` runs in any case.

// The variables that functions share.
const state = js::object(#{ open: 0 });

fn check(value) {
    if value < 0 {
        throw js::error(`negative: ${value}`);
    }
    value
}

try {
    check(1);
    check(-1);
    print("never printed");
} catch (e) {
    let e = js::caught(e);
    js::print_line(js::property(e, "message"));
    print(js::instance_of(e, "Error"));
    print(js::text(e));
}

fn run(value) {
    print("begin", value);
    let outcome = js::finally(|| {
        try {
            return [check(value)];
        } catch (err) {
            js::caught(err);
            return ["failed"];
        }
    }, || {
        print("end", value);
    });
    if outcome != () {
        return outcome[0];
    }
}

print(run(5));
print(run(-5));

// without catch the error goes on, after the cleaning up
fn withFile(action) {
    global::state.open += 1;
    let outcome = js::finally(|| {
        return [js::invoke(action)];
    }, || {
        global::state.open -= 1;
    });
    if outcome != () {
        return outcome[0];
    }
}

try {
    withFile(|| withFile(|| {
        print(`open: ${global::state.open}`);
        throw js::error("disk full");
    }));
} catch (e) {
    let e = js::caught(e);
    print(`${js::text(js::property(e, "message"))}, open: ${state.open}`);
}

// some errors are expected, others not
fn ignoring(text, action) {
    try {
        js::invoke(action);
    } catch (e) {
        let e = js::caught(e);
        if js::property(e, "message").indexOf(text) == -1 {
            throw e;
        }
        print("ignored");
    }
}

ignoring("negative", || check(-2));
try {
    ignoring("something else", || check(-3));
} catch (e) {
    let e = js::caught(e);
    print(`not ignored: ${js::text(js::property(e, "message"))}`);
}

// a text, a number, an object with members
for f in [
    || {
        throw "only a text";
    },
    || {
        throw js::object(#{ code: 503, message: "try later" });
    },
    || {
        let e = js::error("with a number");
        e.errorNum = 1200;
        throw e;
    },
] {
    try {
        js::invoke(f);
    } catch (e) {
        let e = js::caught(e);
        js::print_line(
            js::typeof(e),
            js::or(js::property(e, "message"), e),
            js::or(
                if js::truthy(js::property(e, "code")) { js::property(e, "code") } else { js::property(e, "errorNum") },
                "no number"
            )
        );
    }
}

try {
    check(-4);
} catch (e) {
    js::caught(e);
}
for i in 0..3 {
    let outcome = js::finally(|| {
        if i == 1 {
            return "continue";
        }
        print("round", i);
    }, || {
        print("after", i);
    });
    if outcome == "continue" {
        continue;
    }
}
