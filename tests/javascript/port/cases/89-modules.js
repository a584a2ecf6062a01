// Nothing is known about values from another file: neither their types, nor who else refers to them.
const store = require('./lib/store');

function label (x) { return `main ${x}`; }
function map (x) { return `no method ${x}`; }
function double (x) { return `not ${x}`; }

print(store.id() - 5, store.id() < 99, store.minus('105', '5'), store.less('5', 7), store.less(2.5, Infinity));

const list = [];
print(store.fill(list) === undefined, list);
const kept = { n: 1 };
store.keep(kept);
kept.n = 2;
store.defaults.tags.push('t');
store.names.sort().push('c');
print(store.entries, store.defaults, store.names);

const stack = new store.Stack();
const item = [1];
stack.add(item);
stack.add([2]);
stack.items[1].push(3);
item.push(4);
const trimmed = (value) => value.trim();
print(stack.items, stack.includes(1), stack.join(2), trimmed(stack), trimmed(' a '));

print(store.each([1], label), store.each([2], x => label(x)), store.labeller('!')(3), store.doubler()(4), double(4));
print(map(1), store.entries[0].n, store.routes['home'].open(), store.retry(2), store.apply(store.minus, 7));
print(store.walk(3), store.walk(0, store.walk(0)));
store.table().forEach((value, key) => print(key, value));

const emitter = store.emitter();
for (const name of ['x', 'y']) {
  emitter.on(depth => { print(name, depth); if (depth > 0) { emitter.fire(depth - 1); } });
}
emitter.fire(1);

try { store.broken({}); } catch (e) { print(e.name); }
