const entries = [];
const defaults = { tags: [] };
let visits = 0;

function label (x) { return `store ${x}`; }
function double (x) { return x * 2; }

class Stack {
  constructor () { this.items = []; }
  add (item) { this.items.push(item); }
  includes (item) { return this.items.length + 100; }
  join (other) { return [other]; }
  trim () { return 'trimmed'; }
}

exports.names = ['b', 'a'];
exports.defaults = defaults;
exports.Stack = Stack;
exports.entries = entries;
exports.id = () => '105';
exports.minus = (a, b) => a - b;
exports.less = (a, b) => a < b;
exports.fill = function (list) { list.push('filled'); };
exports.keep = function (value) { entries.push(value); };
exports.each = (list, callback) => list.map(x => label(callback(x)));
exports.doubler = () => double;
exports.labeller = (suffix) => (x) => label(x) + suffix;
exports.walk = (depth) => { visits++; return depth === 0 ? visits : exports.walk(depth - 1); };
exports.broken = (value) => value.missing.member;
exports.table = () => new Map([['k', 'v']]);
exports.emitter = () => {
  const listeners = [];
  return { on: (listener) => listeners.push(listener), fire: (x) => listeners.forEach(listener => listener(x)) };
};

const routes = { home: { open: () => Object.keys(routes).length + visits } };
const retry = (tries) => { visits++; return tries === 0 ? 'done' : retry(tries - 1); };
exports.routes = routes;
exports.retry = retry;
exports.apply = (callback, ...args) => callback(...args, 1, 'surplus');
