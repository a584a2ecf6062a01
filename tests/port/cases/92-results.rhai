// Results of functions: `try` has no value in Rhai, and the last statement of a function has one.

// The variables that functions share.
const state = js::object(#{ last: 0 });

fn caught() {
    try {
        throw js::error("x");
    } catch (e) {
        js::caught(e);
        return 2;
    }
}

fn tried() {
    try {
        return 1;
    } catch (e) {
        js::caught(e);
        return 2;
    }
}

fn nested(fails) {
    if fails {
        try {
            js::parse("{");
            return "parsed";
        } catch (e) {
            let e = js::caught(e);
            return js::property(e, "name");
        }
    } else {
        let outcome = js::finally(|| {
            return ["body"];
        }, || {
            print("finally");
        });
        if outcome != () {
            return outcome[0];
        }
    }
}

fn rescued() {
    let outcome = js::finally(|| {
        try {
            throw js::error("x");
        } catch (e) {
            let e = js::caught(e);
            return [js::property(e, "message")];
        }
    }, || {
        print("cleanup");
    });
    if outcome != () {
        return outcome[0];
    }
}

js::print_line(caught(), tried(), nested(true), nested(false), rescued());

const log = js::list();

fn quiet() {
    try {
        global::log.push(1);
    } catch (e) {
        let e = js::caught(e);
        js::print_line(e);
    }
    ()
}

fn sometimes(x) {
    if x != 0 {
        "yes"
    } else {
        global::log.push(2);
        ()
    }
}

let object = js::object(#{ add: js::function(|function__| { log.push(3); () }, #{ name: "add" }) });
js::print_line(quiet() == (), sometimes(1), sometimes(0) == (), object.add() == ());
print(
    js::list([1, 2]).map(js::function(|function__| { log.push(4); () }, #{ constructor: true }))
        .every(js::function(|function__, x| x == (), #{ length: 1 }))
);

fn remember(x) {
    { global::state.last = x; global::state.last }
}

print(remember(4), state.last);
