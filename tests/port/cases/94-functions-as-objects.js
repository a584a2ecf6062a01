// A function stays a function with its name and identity, and any value has members.
const steps = [{ collections: ['orders'], action: () => 'checked' }, { verify: function (a, b = 1) { return this; } }];
print(steps[0].action(), String(steps[0].action), steps[1].verify.name, steps[1].verify.length);

const listeners = [1, 2].map(() => () => 0);
print(listeners[0] === listeners[1]);

function describe(value) { return value.name; }
function tag(target) { target.tagged = true; return target; }
print(describe(7), describe('text'), describe(describe), tag(describe).tagged);
try {
  ((value) => value.first.second)(7);
} catch (error) {
  print(error instanceof TypeError);
}
