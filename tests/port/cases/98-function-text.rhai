// Code for the server keeps its text.

import "arangosh/db" as db;

let transaction = js::object(#{
    collections: #{ write: "orders" },
    action: js::function(|function__, params| {
        // the server runs this
        db::_collection(js::property(params, "name")).count()
    }, #{
        name: "action",
        length: 1,
        constructor: true,
        source: "function (params) {\n    // the server runs this\n    return require(\"@arangodb\").db._collection(params.name).count();\n  }",
    }),
});
print(js::text(transaction.action));

fn twice(n) {
    js::mul(2, n)
}

js::print_line(
    `(${js::text(js::function(twice, #{ name: "twice", length: 1, constructor: true, global_this: true, source: "function twice(n) { return 2 * n; }" }))})(4)`,
    js::function(twice, #{
        name: "twice",
        length: 1,
        constructor: true,
        global_this: true,
        source: "function twice(n) { return 2 * n; }",
    }).toString()
        == js::text(js::function(twice, #{
            name: "twice",
            length: 1,
            constructor: true,
            global_this: true,
            source: "function twice(n) { return 2 * n; }",
        })),
    twice(4)
);
print(js::text(js::function(|function__, a, b| js::add(a, b), #{ length: 2, source: "(a, b) => a + b" })));

// any other action is an ordinary function
let step = js::object(#{
    name: "greet",
    action: js::function(|function__| "hello", #{ name: "action", source: "() => \"hello\"" }),
});
js::print_line(step.action());
