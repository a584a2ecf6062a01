const jsunity = require("jsunity");

jsunity.run(function ordersSuite() {
  return {
    testDocumentsAreStored() {
      const orders = db._create("orders", { waitForSync: true });
      orders.insert({ _key: "first" });
      assertEqual(1, orders.count());
      orders.drop();
    },
  };
});
return jsunity.done();
