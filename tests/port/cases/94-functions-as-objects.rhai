// A function stays a function with its name and identity, and any value has members.

let steps = js::list([
    #{
        collections: ["orders"],
        action: js::function(|function__| "checked", #{ name: "action", source: "() => 'checked'" }),
    },
    #{
        verify: js::function(
            |function__, a, b| { let b = b ?? 1; this },
            #{ name: "verify", length: 1, constructor: true, global_this: true }
        ),
    },
]);
js::print_line(
    steps[0].action(),
    js::text(steps[0].action),
    js::property(steps[1].verify, "name"),
    js::property(steps[1].verify, "length")
);

let listeners = js::list([1, 2]).map(js::function(|function__| js::function(|function__| 0, #{}), #{}));
print(js::identical(listeners[0], listeners[1]));

fn describe(value) {
    js::property(value, "name")
}

fn tag(target) {
    target.tagged = true;
    target
}

js::print_line(describe(7), describe("text"), describe(describe), js::property(tag(describe), "tagged"));
try {
    js::invoke(js::function(|function__, value| js::property(value.first, "second"), #{ length: 1 }), 7);
} catch (error) {
    let error = js::caught(error);
    print(js::instance_of(error, "TypeError"));
}
