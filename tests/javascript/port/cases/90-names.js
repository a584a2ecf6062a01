// Variables hide functions and constants of the same name; functions hide neither methods nor operators.
const LIMIT = 3;
const error = 'constant';
function count (list) { return list.length; }
function contains (a, b) { return 'mine'; }
function keys () { return 'mine'; }

function scaled (count) { return [1, 2].map(x => x * count); }
function local () {
  let count = 0;
  const add = () => { count += 2; };
  add();
  return count;
}
print(scaled(5), local(), count([1]), [[1, 2]].map(list => count(list)));
print('a' in { a: 1 }, ['a'].indexOf('a') !== -1, contains(1, 2), keys(), Object.keys({ b: 1 }));

for (const LIMIT of [7]) { print(LIMIT); }
try { throw new Error('caught'); } catch (error) { print(error.message); }
print(LIMIT, error);
