// Methods in object literals, getters, and functions that borrow `this`.

let account = js::object(#{
    name: "orders",
    entries: [],
    add: |amount| {
        this.entries.push(amount);
        this
    },
    sum: || {
        let sum = 0;
        this.entries.forEach(|amount| { sum += js::appended(sum, amount); });
        sum
    },
    "get last": || {
        js::property(this.entries, this.entries.length - 1)
    },
    "set limit": |value| {
        this.most = js::mul(value, 2);
    },
});
account.add(5).add(7);
js::print_line(account.sum(), account.last, account.entries.length);
account.limit = 10;
js::print_line(account.most);

// a suite-like object: its functions share variables, not `this`
fn makeSuite() {
    let calls = js::list();
    let note = |what| { calls.push(what); };
    js::object(#{
        setUp: || { js::invoke(note, "setUp"); },
        testOne: || { js::invoke(note, "one"); },
        tearDown: || { js::invoke(note, "tearDown"); },
        calls: || calls.join(" "),
    })
}

const suite = makeSuite();
for name in ["setUp", "testOne", "tearDown"] {
    js::apply_method(suite, name, []);
}
js::print_line(suite.calls());

let describe = |prefix, suffix| {
    js::add(js::add(prefix, this.name), js::or(suffix, ""))
};
js::print_line(js::call_on(account, describe, "<", ">"), js::apply_method(describe, "apply", [account, ["- "]]));
let bound = js::apply_method(describe, "bind", [#{ name: "bound" }, "* "]);
js::print_line(js::invoke(bound, "!"));

const handlers = js::object();
handlers.count = 0;
js::set_member(handlers, "onError", |text| {
    handlers.count = js::increment(handlers.count);
    `error ${js::text(handlers.count)}: ${js::text(text)}`
});
js::print_line(global::handlers.onError("a"));
js::print_line(global::handlers.onError("b"));

let copy = js::assign(#{}, js::object(#{ name: "copy", show: account.sum, entries: [1, 2] }));
js::print_line(copy.show(), account.sum());
let table = js::object(#{
    rows: [[1, 2], [3, 4]],
    map: |f| { let self = this; this.rows.map(|row| row.map(|cell| js::apply_method(f, "call", [self, cell]))) },
    factor: 3,
});
js::print_line(table.map(|cell| { js::mul(cell, this.factor) }));
