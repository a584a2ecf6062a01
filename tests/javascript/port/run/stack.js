const steps = require("./lib/steps");
function show(error) {
  const frames = error.stack.split("\n").map((line) => /^    at (?:\S*?(\w+) \()?.*?(\w+\.js:\d+):\d+\)?$/.exec(line));
  print(frames.filter((frame) => frame).map((frame) => `${frame[1] || ""} ${frame[2]}`).join());
}
function attempt(action) {
  try {
    action();
  } catch (error) { show(error); }
}
function inner(n, unused) {
  if (n > 100) { return 1; } if (n > 50) { return 2; }
  throw new Error("too small");
}
function outer() {
  try {
    inner(1);
  } finally { print("finally"); }
}
attempt(outer);
attempt(() => steps.fail({}));
attempt(() => JSON.parse("{"));
attempt(() => require("fs").readFileSync("/no/such/file"));
show(new Error());

class Timeout extends Error {
  constructor() { super("late"); }
}
show(new Timeout());
function Legacy() {
  this.message = "old";
  Error.captureStackTrace(this, Legacy);
}
show(new Legacy());
print(new Legacy().stack.split("\n")[0], Object.keys(new Legacy()).join());
try {
  const nothing = steps.first().a;
  const never = nothing.b;
} catch (error) { show(error); }
