// Methods in object literals, getters, and functions that borrow `this`.

let account = js::object(#{
    name: "orders",
    entries: [],
    add: js::function(|function__, amount| {
        this.entries.push(amount);
        this
    }, #{ name: "add", length: 1, constructor: true }),
    sum: js::function(|function__| {
        let sum = 0;
        this.entries.forEach(js::function(|function__, amount| { sum += js::appended(sum, amount); }, #{ length: 1 }));
        sum
    }, #{ name: "sum" }),
    "get last": js::function(|function__| {
        js::property(this.entries, js::sub(js::property(this.entries, "length"), 1))
    }, #{ name: "last" }),
    "set limit": js::function(|function__, value| {
        this.most = js::mul(value, 2);
    }, #{ name: "limit", length: 1 }),
});
account.add(5).add(7);
js::print_line(account.sum(), account.last, js::property(account.entries, "length"));
account.limit = 10;
js::print_line(account.most);

// a suite-like object: its functions share variables, not `this`
fn makeSuite() {
    let calls = js::list();
    let note = js::function(|function__, what| { calls.push(what); }, #{ name: "note", length: 1 });
    js::object(#{
        setUp: js::function(|function__| { js::invoke(note, "setUp"); () }, #{ name: "setUp", constructor: true }),
        testOne: js::function(|function__| { js::invoke(note, "one"); () }, #{ name: "testOne", constructor: true }),
        tearDown: js::function(
            |function__| { js::invoke(note, "tearDown"); () },
            #{ name: "tearDown", constructor: true }
        ),
        calls: js::function(|function__| calls.join(" "), #{ name: "calls" }),
    })
}

const suite = makeSuite();
for name in ["setUp", "testOne", "tearDown"] {
    js::apply_method(suite, name, []);
}
js::print_line(suite.calls());

let describe = js::function(|function__, prefix, suffix| {
    js::add(js::add(prefix, js::property(this, "name")), js::or(suffix, ""))
}, #{ name: "describe", length: 2, constructor: true });
js::print_line(js::call_on(account, describe, "<", ">"), js::apply_method(describe, "apply", [account, ["- "]]));
let bound = js::apply_method(describe, "bind", [#{ name: "bound" }, "* "]);
js::print_line(js::invoke(bound, "!"));

const handlers = js::object();
handlers.count = 0;
js::set_member(handlers, "onError", js::function(|function__, text| {
    handlers.count = js::increment(handlers.count);
    `error ${js::text(handlers.count)}: ${js::text(text)}`
}, #{ length: 1, constructor: true }));
js::print_line(global::handlers.onError("a"));
js::print_line(global::handlers.onError("b"));

let copy = js::assign(#{}, js::object(#{ name: "copy", show: account.sum, entries: [1, 2] }));
js::print_line(copy.show(), account.sum());
let table = js::object(#{
    rows: [[1, 2], [3, 4]],
    map: js::function(
        |function__, f| {
            let self = this;
            this.rows.map(
                js::function(
                    |function__, row| row.map(
                        js::function(|function__, cell| js::apply_method(f, "call", [self, cell]), #{ length: 1 })
                    ),
                    #{ length: 1 }
                )
            )
        },
        #{ name: "map", length: 1 }
    ),
    factor: 3,
});
js::print_line(
    table.map(
        js::function(
            |function__, cell| { js::mul(cell, js::property(this, "factor")) },
            #{ length: 1, constructor: true }
        )
    )
);
