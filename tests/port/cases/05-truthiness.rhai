// Conditions take any value: undefined, null, false, 0, '' and NaN count as
// false, all else as true, also empty lists and objects.

// The variables that functions share.
const state = js::object(#{ looked: 0 });

let values = js::list([
    (),
    js::NULL,
    false,
    0,
    "",
    js::builtin("NaN"),
    true,
    1,
    -1,
    0.5,
    "0",
    "false",
    [],
    #{},
    js::function(|function__| 0, #{}),
]);
let text = "";
for value in values {
    text += if js::truthy(value) { "+" } else { "-" };
}
print(text);

let plan = js::object(#{
    collections: #{ orders: #{ shards: 3 } },
    leader: "",
    term: 0,
    participants: [],
});

if js::truthy(js::property(plan.collections, "orders")) {
    print("orders are planned");
}
if !js::truthy(js::property(plan.collections, "invoices")) {
    print("invoices are not");
}
if !js::truthy(plan.leader) {
    print("no leader");
}
if js::truthy(js::property(plan.participants, "length")) {
    print("never printed");
} else if js::truthy(plan.participants) {
    print("an empty list is there");
}
while js::truthy(plan.term) {
    plan.term = js::sub(plan.term, 1);
}

// || and && give one of their values
let leader = js::or(plan.leader, "none");
let shards = if js::truthy(js::property(plan.collections, "orders")) {
    js::property(plan.collections.orders, "shards")
} else {
    js::property(plan.collections, "orders")
};
let missing = if js::truthy(js::property(plan.collections, "invoices")) {
    js::property(plan.collections.invoices, "shards")
} else {
    js::property(plan.collections, "invoices")
};
js::print_line(leader, shards, missing == ());
js::print_line(
    js::or(0, js::NULL),
    js::or(js::or(0, "a"), "b"),
    js::and(js::and("a", 0), "b"),
    js::or(js::NULL, #{}).name == ()
);

let options = js::object();
options.timeout = js::or(options.timeout, 30);
options.tries = js::add(js::or(options.tries, 0), 1);
options.tries = js::add(js::or(options.tries, 0), 1);
js::print_line(options.timeout, options.tries);

// the right side is not looked at unless needed
fn look(value) {
    global::state.looked += 1;
    value
}

if js::truthy(look(0)) && js::truthy(look(1)) || js::truthy(look("x")) {
    print(`looked ${state.looked} times`);
}
if state.looked > 5 {
    print("never printed");
}
if state.looked == 2 {
    print("a call as a condition's value");
}

print("text" != "", 0 != 0, !js::truthy(plan.leader) && !js::truthy(plan.other), js::truthy([]));
js::print_line(js::list([0, 1, "", "a", js::NULL, 2]).filter(js::function(|function__, x| x, #{ length: 1 })));
print(js::list([0, 1, "", "a", js::NULL, 2]).filter(js::builtin("Boolean")).length);
js::print_line(
    js::defined(plan.term) ?? 5,
    js::defined(plan.other) ?? 5,
    js::optional(plan.other, "name", "length") == ()
);
print(1 == 1, "1" == 1, js::same(plan.leader, ""), !js::same(plan.leader, ""));
let either = js::list() ?? "right";
print(either.length);
