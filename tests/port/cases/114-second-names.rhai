// An object changes under another name while a loop or an expression uses it.

const globals = js::globals([
    "append", "plan", "load", "terms", "sameTerms", "limits", "restart", "samePlan", "visit",
]);

globals.restart = js::function(
    |function__, owner| { owner.todo = []; 7 },
    #{ name: "restart", length: 1, constructor: true }
);

// Only some values have forEach.
globals.visit = js::function(
    |function__, callback| { js::invoke(callback, "own"); () },
    #{ name: "visit", length: 1, constructor: true }
);
globals.append = js::function(
    |function__, list, value| { list.push(value); () },
    #{ name: "append", length: 2, constructor: true }
);
globals.plan = js::object(#{ todo: [1], load: #{ one: 5, two: 1 } });
let i = 0;
while js::less(i, js::property(globals.plan.todo, "length")) {
    if i < 2 {
        js::invoke(globals.append, js::property(globals.plan, "todo"), i);
    }
    i += 1;
}
js::print_line(globals.plan.todo.join());

globals.load = js::property(globals.plan, "load");
for entry in js::entries(globals.load) {
    let server = entry[0];
    let shards = entry[1];
    globals.plan.load.two = js::increment(globals.plan.load.two);
    js::print_line(server, shards);
}
let object = js::property(globals.plan, "load");
for server in js::keys_in(object) {
    if !js::in_object(server, js::to_object(object)) {
        continue;
    }
    js::delete(globals.load, if server == "one" { "two" } else { "one" });
    print(server);
}

globals.terms = js::list([1, 2]);
globals.sameTerms = globals.terms;
js::apply_method(
    globals.terms,
    "forEach",
    [js::function(|function__, term| { global::globals.sameTerms.push(term); () }, #{ length: 1 })]
);
js::print_line(globals.terms.join());

// The bound depends on the counter.
globals.limits = js::list([3, 1, 3]);
let i = 0;
while js::less(i, js::property(globals.limits, i)) {
    print(i);
    i += 1;
}
globals.samePlan = globals.plan;
js::apply_method(globals.plan.todo, "push", [js::invoke(globals.restart, globals.samePlan)]);
js::set_member(globals.plan.todo, 0, js::invoke(globals.restart, globals.samePlan));
js::print_line(js::property(globals.plan.todo, "length"));
print(
    js::stringify(
        js::assign(
            #{},
            js::assign(#{}, globals.load),
            #{
                next: {
                    let before = js::number(globals.plan.load.one);
                    globals.plan.load.one = js::increment(before);
                    before
                },
            }
        )
    )
);
for value in js::list([js::parse("{\"a\": 1}"), js::set(["set"]), "text", #{ forEach: globals.visit }]) {
    try {
        value.forEach(js::function(|function__, element| { js::print_line(element); }, #{ length: 1 }));
    } catch (error) {
        let error = js::caught(error);
        js::print_line(js::property(error, "name"));
    }
}
try {
    for shards in js::iterate(
        { let value2 = globals.plan.load; js::apply(js::property(value2, "values"), value2, []) }
    ) {
        js::print_line(shards);
    }
} catch (error) {
    let error = js::caught(error);
    js::print_line(js::property(error, "name"));
}
