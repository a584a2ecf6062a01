// Nothing is known about values from another file: neither their types, nor who else refers to them.

import "./lib/store" as store;

fn label(x) {
    `main ${js::text(x)}`
}

fn map(x) {
    `no method ${x}`
}

fn double(x) {
    `not ${x}`
}

js::print_line(
    js::sub(store::id(), 5),
    js::less(store::id(), 99),
    store::minus("105", "5"),
    store::less("5", 7),
    store::less(2.5, js::builtin("Infinity"))
);

let list = js::list();
js::print_line(store::fill(list) == (), list);
let kept = js::object(#{ n: 1 });
store::keep(kept);
kept.n = 2;
store::defaults.tags.push("t");
store::names.sort().push("c");
js::print_line(store::entries, store::defaults, store::names);

let stack = js::construct(store::Stack);
let item = js::list([1]);
stack.add(item);
stack.add([2]);
stack.items[1].push(3);
item.push(4);

fn trimmed(value) {
    js::apply_method(value, "trim", [])
}

js::print_line(stack.items, stack.includes(1), stack.join(2), trimmed(stack), trimmed(" a "));

js::print_line(
    store::each(js::list([1]), label),
    store::each(js::list([2]), |x| label(x)),
    js::invoke(store::labeller("!"), 3),
    js::invoke(store::doubler(), 4),
    double(4)
);
js::print_line(
    map(1),
    store::entries[0].n,
    store::routes.home.open(),
    store::retry(2),
    js::invoke(store::apply, js::require("./lib/store").minus, 7)
);
js::print_line(store::walk(3), js::require("./lib/store").walk(0, store::walk(0)));
store::table().forEach(|value, key| { js::print_line(key, value); });

const emitter = store::emitter();
for name in ["x", "y"] {
    let name = name;
    global::emitter.on(|depth| {
        js::print_line(name, depth);
        if js::greater(depth, 0) {
            global::emitter.fire(js::sub(depth, 1));
        }
        ()
    });
}
global::emitter.fire(1);

try {
    store::broken(js::object());
} catch (e) {
    let e = js::caught(e);
    js::print_line(e.name);
}
