// Closures take any number of arguments, call themselves, and use the variable whose method calls them.

// The variables that functions share.
const state = js::object(#{ calls: 0 });

fn pair(a, b) {
    global::state.calls += 1;
    js::list([a, b == ()])
}

fn pair(a) {
    pair(a, ())
}

fn pair() {
    pair((), ())
}

js::print_line(
    pair(1),
    js::invoke(pair, 1, 2, 3),
    js::invoke(pair, 1, 2, { state.calls += 1; state.calls - 1 }),
    state.calls
);

fn single(a) {
    a
}

js::print_line(
    js::invoke(single, 1, pair()),
    state.calls,
    js::list([5, 6]).map(single),
    js::list([5, 6]).map(|| global::state.calls),
    js::list(["1"]).map(js::builtin("Number"))
);

fn even(k) {
    global::state.calls += 1;
    if k == 0 { true } else { odd(k - 1) }
}

fn odd(k) {
    if k == 0 { false } else { even(k - 1) }
}

fn countdown(k) {
    if k == 0 { global::state.calls } else { countdown(k - 1) }
}

print(even(6), countdown(2));

// the parameter is a variable of its own, also if a closure has captured the argument
const depth = 2;

fn peek() {
    global::depth
}

fn descend(k) {
    global::state.calls += 1;
    k -= 1;
    if k < 0 { peek() } else { descend(k) }
}

print(descend(depth), depth);

const handlers = js::list();

fn emit(event) {
    global::handlers.forEach(|handler| { js::invoke(handler, event); });
}

handlers.push(|event| {
    js::print_line(event);
    if event == "a" {
        emit("b");
    }
});
emit("a");

const list = js::list([3, 1, 2]);
js::print_line(
    global::list.filter(|x| js::less(x, list.length)),
    global::list.map(|x| global::list.indexOf(x)),
    global::list.slice().sort(|a, b| js::sub(global::list[a], a))
);

fn size() {
    global::list.length
}

let viaVariable = js::list([size])[0];
js::print_line(
    global::list.map(size),
    global::list.some(viaVariable),
    global::list.reduce(|sum, x| js::add(sum, js::mul(x, size())), 0)
);

const tree = js::object(#{
    items: [[1, 2]],
    name: "t",
    describe: || { global::tree.name },
    "get label": || { `${js::text(global::tree.name)}!` },
});
js::print_line(
    global::tree.describe(),
    global::tree.label,
    global::tree.items[0].map(|x| js::add(x, tree.items.length))
);
js::print_line(js::keys(tree).filter(|key| js::typeof(global::tree[key]) == "string").sort());

let Grid = js::class("Grid", js::object(#{
    constructor: || { this.rows = [1, 2]; this.scale = 10; },
    cells: || {
        let self = this;
        this.rows.map(|row| js::handle(self).rows.map(|column| js::add(js::mul(row, self.scale), column)))
    },
}));
js::print_line(js::construct(Grid).cells());
js::print_line(
    js::list([#{ parts: [1], factor: 2 }])
        .map(
            |options| {
                let parts = options.parts;
                let factor = options.factor;
                parts.map(|part| js::mul(part, factor))
            }
        )
);

// a closure that has captured a variable is stored in it, and passed on by its methods
fn channel() {
    let once_group = js::object();
    let listeners = js::list();
    let byName = js::object();
    let on = |name, listener| {
        js::apply_method(js::handle(listeners), "push", [listener]);
        js::set_member(js::handle(byName), name, listener);
    };
    let off = |listener| {
        listeners = js::apply_method(js::handle(listeners), "filter", [|other| !js::identical(other, listener)]);
    };
    js::set_member(
        once_group,
        "once",
        |once_group| { js::invoke(off, js::recursive(once_group, "once")); listeners.length + js::keys(byName).length }
    );
    on.call("once", js::recursive(once_group, "once"));
    js::set_member(byName, "size", || js::keys(byName).length);
    js::list([
        js::apply_method(js::handle(listeners), "indexOf", [js::recursive(once_group, "once")]),
        js::handle(byName).once(),
        js::apply_method(js::handle(byName), "size", []),
    ])
}

js::print_line(channel());

let Lazy = js::class("Lazy", #{
    constructor: || {
        let self = this;
        for n in [1] {
            let n = n;
            this.get = || js::add(self.base, n);
        }
        this.base = 1;
    },
    later: || {
        let self = this;
        || { js::set_member(self, "twice", || js::mul(js::handle(self).get(), 2)); js::handle(self).twice() }
    },
});
js::print_line(js::invoke(js::construct(Lazy).later()));
