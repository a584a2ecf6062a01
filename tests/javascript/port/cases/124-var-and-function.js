// A name that is declared as a function and with `var` begins as the function.
function first() { return 1; }
print(first());
var first = function () { return 2; };
print(first());

var second = 1;
print(second);
function second() {}
print(second);

var third;
function third() { return 3; }
print(third());

function inner(replaces) {
  var before = typeof value;
  if (replaces) {
    var value = "text";
  }
  function value() {}
  return before + " " + typeof value;
}
print(inner(true), inner(false));

function shadowed() {
  "use strict";
  var value = 1;
  if (value) {
    function value() { return 2; }
    print(value());
  }
  print(value);
}
shadowed();
