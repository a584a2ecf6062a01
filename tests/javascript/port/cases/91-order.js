// Operands and arguments are evaluated from left to right, also variables that later ones change.
let n = 1;
const next = () => ++n;
function first (a, b) { return a; }
const both = (a, b) => `${a} ${b} ${n}`;
print(first(n, next()), both(n, next()), [n, next()], `${n} ${next()}`, n + next(), n < next(), n === next());
print(n, next());
print(Math.max(n, -next()), n / next() === 1, first(n, n++), first(n, n = 50), n);

n += next();
print(n);

let text = 'a';
const grow = () => { text += 'b'; return '!'; };
print(text.concat(grow()), text + grow(), text.replace('a', grow()));
text += grow();
print(text);

const totals = { sum: 1 };
const raise = () => { totals.sum = 100; return 1; };
totals.sum += raise().toString().length;
print(totals.sum);

const slots = [];
let at = 0;
const move = () => ++at;
slots[at] = move();
slots[at++] = at;
print(slots);

let list = [1];
const replace = () => { list = [9]; return 0; };
print(list[replace()], list);

const steps = [];
const step = (name, result) => { steps.push(name); return result; };
print(step('object', [4, 5]).concat(step('argument', 6)), step('list', [7])[step('index', 0)], steps);

let callback = () => 'old';
const exchange = () => { callback = () => 'new'; };
print(callback(exchange()), callback());
