// Arithmetic converts its operands, and whole results have no fraction.
const data = JSON.parse('{"id":"105","five":"5","n":7,"yes":true,"half":0.5,"nothing":null}');
print(data.id - data.five, data.id - 5, 200 - data.id, data.five * 2, data.id % 10, data.five ** 2, -data.five);
print(data.id + 1, 1 + data.id, data.n + 1, data.yes + 1, data.missing + 1, data.n % 0, data.half * 4);
print(`${data.half * 4} ${data.half + data.half} ${data.nothing} ${data.n / 0}`, [data.half * 2].join());
print(data.id | 0, data.five & 4, data.half << 1);

let id = data.id;
id++;
let rest = data.id;
rest -= data.five;
let joined = data.id;
joined += 1;
data.five--;
const before = data.id++;
print(id, rest, joined, data.five, before, data.id);

const counts = { a: 1, b: 1 };
let calls = 0;
const key = () => (calls++ === 0 ? 'a' : 'b');
counts[key()]++;
counts[key()] *= 2.5;
print(counts, calls);

const fallback = (value) => value || [];
print(fallback(0), fallback(''), fallback(false), fallback([1]), (data.unknown || 0) + 1);
const length = (text) => text && text.length;
print([length(''), length('ab')]);
