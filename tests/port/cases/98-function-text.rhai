// Code for the server keeps its text.

let transaction = js::object(#{
    collections: #{ write: "orders" },
    action: `function (params) {
    // only the server has this
    return require("@arangodb/only-in-the-server").count(params.name);
  }`,
});
print(js::text(transaction.action));

fn twice(n) {
    2 * n
}

print(
    "(" + "function twice(n) { return 2 * n; }" + ")(4)",
    "function twice(n) { return 2 * n; }" == "function twice(n) { return 2 * n; }",
    twice(4)
);
print("(a, b) => a + b");

// any other action is an ordinary function
let step = js::object(#{ name: "greet", action: || "hello" });
js::print_line(step.action());
