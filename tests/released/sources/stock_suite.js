const jsunity = require('jsunity');
const { db } = require('@arangodb');
const { Stock, label } = require('./stock');

function stockSuite() {
  return {
    testTake: function () {
      const stock = new Stock({ nail: 5, screw: 2 });
      assertEqual(4, stock.take('nail', 2).take('screw').total);
      try {
        stock.take('bolt');
        fail();
      } catch (error) {
        assertEqual('RangeError: not enough of bolt', `${error.name}: ${error.message}`);
      }
    },

    testCluster: function () {
      const { agencyMgr } = global.instanceManager;
      agencyMgr.set('Shop/items', ['nail', 'screw'].map(label));
      const items = db._create('items');
      for (const name of agencyMgr.getAt('Shop/items')) {
        items.save({ _key: name, note: null });
      }
      assertEqual(['Nail', 'Screw'], items.toArray().map((item) => item._key).sort());
      assertNull(items.document('Nail').note);
    },
  };
}

jsunity.run(stockSuite);
return jsunity.done();
