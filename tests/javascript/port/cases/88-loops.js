// Each round of a loop has its own variable, except with `var`.
const _ = require('lodash');
const kept = [];
const registry = { on (callback) { kept.push(callback); } };
const data = JSON.parse('{"object":{"a":1,"b":2},"list":["x","y"]}');

for (let i = 0; i < 2; i++) { registry.on(() => i); }
for (let i = 4; i > 0; i -= 2) { registry.on(() => i); }
for (const x of data.list) { registry.on(() => x); }
for (const key in data.object) { registry.on(() => key); }
for (const [key, value] of Object.entries(data.object)) { registry.on(() => key + value); }
for (const { n } of [{ n: 7 }, { n: 8 }]) { registry.on(() => n); }
Object.entries(data.object).forEach(([key, value]) => { registry.on(() => value + key); });
['p', 'q'].forEach((x, i) => { registry.on(() => x + i); });
_.each(data.object, (value, key) => { registry.on(() => key + value); });
for (const x of [1, 2]) { [0].map(zero => registry.on(() => x + zero)); }
for (var shared = 0; shared < 2; shared++) { registry.on(() => shared); }
print(kept.map(callback => callback()).join());

const byName = new Map([['a', 1], ['b', 2]]);
const visit = (collection) => {
  collection.forEach(value => print(value));
  collection.forEach((value, key) => print(key));
};
visit(byName);
visit(['z']);
for (const index in data.list) { print(index + 1); }
const isSmall = (x) => JSON.parse(x < 2 ? 'true' : 'false');
_.each([1, 2, 3], x => { print(x); return isSmall(x); });
