// An object changes under another name while a loop or an expression uses it.

fn append(list, value) {
    list.push(value);
}

let plan = js::object(#{ todo: [1], load: #{ one: 5, two: 1 } });
let i = 0;
while i < plan.todo.length {
    if i < 2 {
        append(plan.todo, i);
    }
    i += 1;
}
print(plan.todo.join());

let load = plan.load;
for entry in js::entries(load) {
    let server = entry[0];
    let shards = entry[1];
    plan.load.two = js::increment(plan.load.two);
    js::print_line(server, shards);
}
let object = plan.load;
for server in js::keys_in(object) {
    if !js::in_object(server, js::to_object(object)) {
        continue;
    }
    js::delete(load, if server == "one" { "two" } else { "one" });
    print(server);
}

let terms = js::list([1, 2]);
const sameTerms = terms;
terms.forEach(|term| { global::sameTerms.push(term); () });
print(terms.join());

// The bound depends on the counter.
let limits = js::list([3, 1, 3]);
let i = 0;
while js::less(i, limits[i]) {
    print(i);
    i += 1;
}

fn restart(owner) {
    owner.todo = [];
    7
}

let samePlan = plan;
js::apply_method(plan.todo, "push", [restart(samePlan)]);
js::set_member(plan.todo, 0, restart(samePlan));
print(plan.todo.length);
print(
    js::stringify(
        js::assign(
            #{},
            js::assign(#{}, load),
            #{ next: { let before = js::number(plan.load.one); plan.load.one = js::increment(before); before } }
        )
    )
);

// Only some values have forEach.
fn visit(callback) {
    js::invoke(callback, "own");
    ()
}

for value in js::list([js::parse("{\"a\": 1}"), js::set(["set"]), "text", #{ forEach: visit }]) {
    try {
        value.forEach(|element| { js::print_line(element); });
    } catch (error) {
        let error = js::caught(error);
        js::print_line(error.name);
    }
}
try {
    for shards in ({ let value2 = plan.load; js::apply(js::property(value2, "values"), value2, []) }) {
        js::print_line(shards);
    }
} catch (error) {
    let error = js::caught(error);
    js::print_line(error.name);
}
