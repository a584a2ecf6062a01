const shapes = require("./lib/shapes");
const steps = require("./lib/steps");
const callable = require("./lib/callable");
print(callable(1), callable.limit, callable.twice(1), Object.keys(callable).join(), callable.other);

const point = new shapes.point(3);
shapes.point.prototype.double = function () { return this.x * 2; };
print(point.double(), point instanceof shapes.point, point.constructor === shapes.point);
class Named extends shapes.point { constructor() { super(4); } }
print(new Named().double());

function make() { return function () {}; }
const [a, b] = [make(), make()];
a.count = 1;
a.count++;
print(a === b, a === a, a.count, b.count, new Set([a, b, a]).size, "count" in a, a.hasOwnProperty("count"));
print(delete a.count, a.count, a.hasOwnProperty("call"));
print(Object.defineProperty(b, "name", { value: "renamed" }) === b, b.name, Object.assign(a, { n: 5 }).n);

function mark(f) { f.marked = true; }
mark(steps.first);
mark(make);
print(steps.first.marked, steps.second.marked, make.marked);

const types = { list: function () { this.size = arguments.length; }, arrow: () => 1 };
types.list.prototype = { kind: "list" };
print(new types.list(1, 2).size, new types.list().kind, types.arrow.prototype);
try { new types.arrow(); } catch (error) { print(error.name); }

function sloppy() { return this; }
function strict() { "use strict"; return (function () { return this; })(); }
print(sloppy() === global, sloppy.call(null) === global, strict());
