const jsunity = require('jsunity');

function describeLimit() {
  return `${typeof limit} ${limit}`;
}
const before = describeLimit();
var limit = 3;

function price() {
  return 1;
}
const firstPrice = price();
var price = () => 2;

function hoistingSuite() {
  return {
    testVariableIsUndefinedBeforeItsDeclaration: function () {
      assertEqual(['undefined undefined', 'number 3'], [before, describeLimit()]);
    },

    testVariableReplacesFunction: function () {
      assertEqual([1, 2], [firstPrice, price()]);
    },
  };
}

jsunity.run(hoistingSuite);
return jsunity.done();
