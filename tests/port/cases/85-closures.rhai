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
    js::list([5, 6]).map(js::function(|function__| global::state.calls, #{})),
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
    global::handlers.forEach(js::function(|function__, handler| { js::invoke(handler, event); }, #{ length: 1 }));
}

handlers.push(js::function(|function__, event| {
    js::print_line(event);
    if event == "a" {
        emit("b");
    }
    ()
}, #{ length: 1 }));
emit("a");

const list = js::list([3, 1, 2]);
js::print_line(
    global::list.filter(js::function(|function__, x| js::less(x, list.length), #{ length: 1 })),
    global::list.map(js::function(|function__, x| global::list.indexOf(x), #{ length: 1 })),
    global::list.slice().sort(js::function(|function__, a, b| js::sub(global::list[a], a), #{ length: 2 }))
);

fn size() {
    global::list.length
}

let viaVariable = js::list([size])[0];
js::print_line(
    global::list.map(size),
    global::list.some(viaVariable),
    global::list.reduce(js::function(|function__, sum, x| js::add(sum, js::mul(x, size())), #{ length: 2 }), 0)
);

const tree = js::object(#{
    items: [[1, 2]],
    name: "t",
    describe: js::function(|function__| { global::tree.name }, #{ name: "describe" }),
    "get label": js::function(|function__| { `${js::text(global::tree.name)}!` }, #{ name: "label" }),
});
js::print_line(
    global::tree.describe(),
    global::tree.label,
    js::property(global::tree.items, 0)
        .map(js::function(|function__, x| js::add(x, js::property(tree.items, "length")), #{ length: 1 }))
);
js::print_line(
    js::keys(tree).filter(js::function(|function__, key| js::typeof(global::tree[key]) == "string", #{ length: 1 }))
        .sort()
);

let Grid = js::function(js::class("Grid", js::object(#{
    constructor: js::function(|function__| { this.rows = [1, 2]; this.scale = 10; }, #{ name: "new Grid" }),
    cells: js::function(
        |function__| {
            let self = this;
            this.rows.map(
                js::function(
                    |function__, row| js::handle(self).rows
                        .map(
                            js::function(
                                |function__, column| js::add(js::mul(row, js::property(self, "scale")), column),
                                #{ length: 1 }
                            )
                        ),
                    #{ length: 1 }
                )
            )
        },
        #{ name: "cells" }
    ),
})), #{ name: "Grid", constructor: true });
js::print_line(js::construct(Grid).cells());
js::print_line(
    js::list([#{ parts: [1], factor: 2 }])
        .map(
            js::function(
                |function__, options| {
                    let parts = js::property(options, "parts");
                    let factor = js::property(options, "factor");
                    parts.map(js::function(|function__, part| js::mul(part, factor), #{ length: 1 }))
                },
                #{ length: 1 }
            )
        )
);

// a closure that has captured a variable is stored in it, and passed on by its methods
fn channel() {
    let once_group = js::object();
    let listeners = js::list();
    let byName = js::object();
    let on = js::function(
        |function__, name, listener| {
            js::apply_method(js::handle(listeners), "push", [listener]);
            js::set_member(js::handle(byName), name, listener);
        },
        #{ name: "on", length: 2 }
    );
    let off = js::function(
        |function__, listener| {
            listeners = js::apply_method(
                js::handle(listeners),
                "filter",
                [js::function(|function__, other| !js::identical(other, listener), #{ length: 1 })]
            );
        },
        #{ name: "off", length: 1 }
    );
    js::set_member(
        once_group,
        "once",
        js::function(
            |function__, once_group| {
                js::invoke(off, js::recursive(once_group, "once"));
                listeners.length + js::keys(byName).length
            },
            #{ name: "once" }
        )
    );
    on.call("once", js::recursive(once_group, "once"));
    js::set_member(byName, "size", js::function(|function__| js::keys(byName).length, #{}));
    js::list([
        js::apply_method(js::handle(listeners), "indexOf", [js::recursive(once_group, "once")]),
        js::handle(byName).once(),
        js::apply_method(js::handle(byName), "size", []),
    ])
}

js::print_line(channel());

let Lazy = js::function(js::class("Lazy", #{
    constructor: js::function(|function__| {
        let self = this;
        for n in [1] {
            let n = n;
            this.get = js::function(|function__| js::add(js::property(self, "base"), n), #{});
        }
        this.base = 1;
    }, #{ name: "new Lazy" }),
    later: js::function(
        |function__| {
            let self = this;
            js::function(
                |function__| {
                    js::set_member(self, "twice", js::function(|function__| js::mul(js::handle(self).get(), 2), #{}));
                    js::handle(self).twice()
                },
                #{}
            )
        },
        #{ name: "later" }
    ),
}), #{ name: "Lazy", constructor: true });
js::print_line(js::invoke(js::construct(Lazy).later()));
