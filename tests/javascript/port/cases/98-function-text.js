// Code for the server keeps its text.
const transaction = {
  collections: { write: "orders" },
  action: function (params) {
    // the server runs this
    return require("@arangodb").db._collection(params.name).count();
  },
};
print(String(transaction.action));

function twice(n) { return 2 * n; }
print(`(${twice})(4)`, twice.toString() === String(twice), twice(4));
print(String((a, b) => a + b));

// any other action is an ordinary function
const step = { name: "greet", action: () => "hello" };
print(step.action());
