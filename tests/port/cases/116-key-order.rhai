// Objects keep the order of their keys wherever their literal stands.

let job = js::object(#{ type: "move", args: #{ to: "B", from: "A" }, steps: [#{ z: 1, "a b": 2, "7": 3 }], "": 0 });
print(js::stringify(job));
print(js::stringify([[js::object(#{ op: "set", "new": #{ b: 1, a: 2 } })]]));
print(
    js::stringify(
        js::list([1, 2])
            .map(
                js::function(
                    |function__, n| js::object(#{
                        n: n,
                        half: if n > 1 { js::object(#{ y: 1, x: 2 }) } else { js::NULL },
                    }),
                    #{ length: 1 }
                )
            )
    )
);
print(`ä ${js::text(js::keys(js::object(#{ "ü": 1, b: 2, a: 3 })))}`);
print(
    js::stringify(js::assign(#{}, js::object(#{ z: 1, y: 2 }), job.args, js::object(#{ b: #{ d: 1, c: 2 }, a: 4 })))
);

let counter = js::object(#{
    value: 2,
    "get double": js::function(
        |function__| { js::mul(js::property(this, "value"), 2) },
        #{ name: "double", global_this: true }
    ),
    add: js::function(|function__, b, a| { js::object(#{ b: b, a: a }) }, #{ name: "add", length: 2 }),
});
js::print_line(js::keys(counter).join(), counter.double, js::stringify(counter.add(1, 2)));

fn describe(kind) {
    switch kind {
        "list" => {
            return js::list([#{ size: 1, kind: kind }]);
        }
        _ => {
            return js::object(#{ size: #{ b: 1, a: 2 }.a, kind: kind });
        }
    }
}

js::print_line(js::stringify(describe("list")), js::stringify(describe("other")));
