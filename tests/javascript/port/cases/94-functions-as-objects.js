// A function stays a function with its name and identity.
const steps = [{ collections: ['orders'], action: () => 'checked' }, { verify: function (a, b = 1) { return this; } }];
print(steps[0].action(), String(steps[0].action), steps[1].verify.name, steps[1].verify.length);

const listeners = [1, 2].map(() => () => 0);
print(listeners[0] === listeners[1]);

function describe(value) { return value.name; }
function tag(target) { target.tagged = true; return target; }
print(describe(describe), tag(describe).tagged);
