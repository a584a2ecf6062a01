// Arrays are shared, and their methods are JavaScript's, not Rhai's functions of the same names.
const numbers = [3, 10, 2];
print(numbers.reduce((a, b) => a + b), [2, 3].reduce((a, b) => a * b), numbers.reduce((a, b, i) => a + i, 0));
print('ab'.split(''), 'a,b'.split(',')[5] === undefined, [3, 10, 2].sort(), [3, 10, 2].sort((a, b) => a - b));
print([0, 1, ''].filter(x => x), [1, 2].some(x => x - 1), [0.1 + 0.2].includes(0.3), [1 / 0, 2].join());
const each = [1, 2].forEach(function (x) { print(x); });
print(each === undefined);

const rows = [];
const row = { n: 1 };
rows.push(row);
rows.push({ n: 2 });
row.n = 5;
for (const item of rows) { item.n++; }
for (const item of [{ n: 1 }]) { const same = item; same.n = 2; print(item.n); }
print(rows);

const queue = [1];
for (const x of queue) { if (x < 3) { queue.push(x + 1); } }
const mixed = [1];
const alias = mixed;
alias.push('2');
for (const x of mixed) { print(x - 1, x < 10); }
print(queue);

// passing a large array takes no time
const large = [];
for (let i = 0; i < 20000; i++) { large.push(i); }
function at (list, i) { return list[i]; }
let sum = 0;
for (let i = 0; i < large.length; i++) { sum += at(large, i); }
print(sum);
