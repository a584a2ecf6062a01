// A `var` is undefined until its declaration has run, also for a function that is called before that.
function label() { return "label " + name; }
function next() { return count + 1; }
function viaOther() { return typeof settings + " " + label(); }
var viaVariable = function () { return "size " + size; };
print(label(), next(), viaOther(), viaVariable());
[1].forEach(function () { print("in a callback: " + size); });
var holder = { read: function () { return "in a method: " + size; } };
print(holder.read());
var name = "x", count = 1, settings = {}, size = 5;
count++;
print(label(), next(), viaOther(), viaVariable(), holder.read());

var own = (function () { return "own " + own; })();
print(own);

function inner() {
  function text() { return "a" + part + (part === undefined); }
  var first = text();
  var part = "b";
  return first + " " + text();
}
print(inner());

function skipped(leaves) {
  var read = function () { return "skipped " + late; };
  if (leaves) return read;
  var late = "not";
  return read;
}
print(skipped(true)(), skipped(false)());

var accessor = { get text() { return "in a getter: " + afterGetter; } };
var fromGetter = accessor.text;
var afterGetter = "set";
function both() { return left + " " + right; }
var [left, right = both()] = ["left"];
print(fromGetter, right);
