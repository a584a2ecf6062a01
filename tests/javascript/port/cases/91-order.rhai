// Operands and arguments are evaluated from left to right, also variables that later ones change.

// The variables that functions share.
const state = js::object(#{ n: 1, text: "a", at: 0, list: (), callback: () });

fn next() {
    { global::state.n += 1; global::state.n }
}

fn first(a, b) {
    a
}

fn both(a, b) {
    `${a} ${b} ${global::state.n}`
}

js::print_line(
    first(state.n, next()),
    both(state.n, next()),
    [state.n, next()],
    `${state.n} ${next()}`,
    state.n + next(),
    state.n < next(),
    state.n == next()
);
print(state.n, next());
print(
    js::max(state.n, -next()),
    js::identical(js::div(state.n, next()), 1),
    first(state.n, { state.n += 1; state.n - 1 }),
    first(state.n, { state.n = 50; state.n }),
    state.n
);

state.n = js::add(state.n, next());
print(state.n);

fn grow() {
    js::append_member(global::state, "text", global::state.text, "b");
    "!"
}

print(
    js::apply_method(state.text, "concat", [grow()]),
    `${state.text}${grow()}`,
    js::apply_method(state.text, "replace", ["a", grow()])
);
state.text = js::add(state.text, grow());
print(state.text);

const totals = js::object(#{ sum: 1 });

fn raise() {
    global::totals.sum = 100;
    1
}

totals.sum = js::add(totals.sum, raise().toString().length);
js::print_line(totals.sum);

let slots = js::list();

fn move() {
    { global::state.at += 1; global::state.at }
}

js::set_member(slots, state.at, move());
js::set_member(slots, { state.at += 1; state.at - 1 }, state.at);
js::print_line(slots);

state.list = js::list([1]);

fn replace() {
    global::state.list = js::list([9]);
    0
}

js::print_line(js::property(state.list, replace()), state.list);

const steps = js::list();

fn step(name, result) {
    global::steps.push(name);
    result
}

js::print_line(
    js::apply_method(step("object", js::list([4, 5])), "concat", [step("argument", 6)]),
    js::property(step("list", js::list([7])), step("index", 0)),
    steps
);

state.callback = js::function(|function__| "old", #{ name: "callback" });

fn exchange() {
    global::state.callback = js::function(|function__| "new", #{ name: "callback" });
}

js::print_line(js::invoke(state.callback, exchange()), js::invoke(state.callback));
