// Closures take any number of arguments, call themselves, and use the variable whose method calls them.
let calls = 0;
const pair = (a, b) => { calls++; return [a, b === undefined]; };
print(pair(1), pair(1, 2, 3), pair(1, 2, calls++), calls);
function single (a) { return a; }
print(single(1, pair()), calls, [5, 6].map(single), [5, 6].map(() => calls), ['1'].map(Number));

const even = (k) => { calls++; return k === 0 ? true : odd(k - 1); };
const odd = (k) => k === 0 ? false : even(k - 1);
const countdown = function self (k) { return k === 0 ? calls : self(k - 1); };
print(even(6), countdown(2));

// the parameter is a variable of its own, also if a closure has captured the argument
let depth = 2;
const peek = () => depth;
const descend = (k) => { calls++; k--; return k < 0 ? peek() : descend(k); };
print(descend(depth), depth);

const handlers = [];
const emit = (event) => handlers.forEach(handler => handler(event));
handlers.push(event => { print(event); if (event === 'a') { emit('b'); } });
emit('a');

const list = [3, 1, 2];
print(list.filter(x => x < list.length), list.map(x => list.indexOf(x)), list.slice().sort((a, b) => list[a] - a));
const size = () => list.length;
const viaVariable = [size][0];
print(list.map(size), list.some(viaVariable), list.reduce((sum, x) => sum + x * size(), 0));

const tree = {
  items: [[1, 2]],
  name: 't',
  describe () { return tree.name; },
  get label () { return tree.name + '!'; },
};
print(tree.describe(), tree.label, tree.items[0].map(x => x + tree.items.length));
print(Object.keys(tree).filter(key => typeof tree[key] === 'string').sort());

class Grid {
  constructor () { this.rows = [1, 2]; this.scale = 10; }
  cells () { return this.rows.map(row => this.rows.map(column => row * this.scale + column)); }
}
print(new Grid().cells());
print([{ parts: [1], factor: 2 }].map(({ parts, factor }) => parts.map(part => part * factor)));

// a closure that has captured a variable is stored in it, and passed on by its methods
function channel () {
  let listeners = [];
  const byName = {};
  const on = (name, listener) => { listeners.push(listener); byName[name] = listener; };
  const off = (listener) => { listeners = listeners.filter(other => other !== listener); };
  const once = () => { off(once); return listeners.length + Object.keys(byName).length; };
  on('once', once);
  byName.size = () => Object.keys(byName).length;
  return [listeners.indexOf(once), byName.once(), byName.size()];
}
print(channel());

class Lazy {
  constructor () { [1].forEach(n => { this.get = () => this.base + n; }); this.base = 1; }
  later () { return () => { this.twice = () => this.get() * 2; return this.twice(); }; }
}
print(new Lazy().later()());
