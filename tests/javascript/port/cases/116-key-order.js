// Objects keep the order of their keys wherever their literal stands.
const job = { type: 'move', args: { to: 'B', from: 'A' }, steps: [{ z: 1, 'a b': 2, 7: 3 }], '': 0 };
print(JSON.stringify(job));
print(JSON.stringify([[{ op: 'set', new: { b: 1, a: 2 } }]]));
print(JSON.stringify([1, 2].map((n) => ({ n, half: n > 1 ? { y: 1, x: 2 } : null }))));
print(`ä ${Object.keys({ ü: 1, b: 2, a: 3 })}`);
print(JSON.stringify({ z: 1, y: 2, ...job.args, b: { d: 1, c: 2 }, a: 4 }));

const counter = { value: 2, get double() { return this.value * 2; }, add(b, a) { return { b, a }; } };
print(Object.keys(counter).join(), counter.double, JSON.stringify(counter.add(1, 2)));

function describe(kind) {
  switch (kind) {
    case 'list':
      return [{ size: 1, kind }];
    default:
      return { size: { b: 1, a: 2 }.a, kind };
  }
}
print(JSON.stringify(describe('list')), JSON.stringify(describe('other')));
