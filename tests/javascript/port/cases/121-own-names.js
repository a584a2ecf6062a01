// The own name of a function expression keeps its meaning when the variable gets another value.
let calls = 0;
let countDown = function next(left) { return left === 0 ? 'done' : next(left - 1); };
const unwatched = countDown;
countDown = function (left) { calls++; return unwatched(left); };
print(countDown(3), calls);

var depth = function depth(n) { return n === 0 ? 0 : 1 + depth(n - 1); };
const measure = depth;
depth = null;
print(measure(2));

const all = [];
for (let i = 0; i < 2; i++) {
  var each = function self(again) { return again ? self(false) : i; };
  all.push(each);
}
print(all[0](true), all[1](true));

var Point = function Point(x) {
  if (!(this instanceof Point)) { return new Point(x); }
  this.x = x;
};
Point.prototype.twice = function () { return 2 * this.x; };
print(new Point(2).twice());

var counter = function counter() { return ++counter.count; };
counter.count = 4;
print(counter(), counter.count);

var fresh = function fresh(n) { return n > 0 ? fresh(n - 1) : fresh; };
print(String(fresh(2) === fresh));
