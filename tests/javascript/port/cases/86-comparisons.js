// Comparisons of values whose types only the run shows, of floats, of infinity and of NaN.
const data = JSON.parse('{"text":"5","ten":"10","n":7,"yes":true,"list":[3],"half":0.5}');
const order = (a, b) => [a < b, a <= b, a > b, a >= b].join();
const equality = (a, b) => [a === b, a !== b, a == b, a != b].join();
const pairs = [
  [data.text, data.n], [data.ten, data.text], [data.ten, data.n], [data.missing, 1], [data.yes, 1], [data.list, 3],
  [Infinity, Infinity], [3.5, Infinity], [-Infinity, 2], [NaN, 1], [NaN, NaN], [0.1 + 0.2, 0.3], [1e-20, 0],
  [data.half * 2, 1], [data.list, data.list], [data.list, [3]],
];
for (const [a, b] of pairs) {
  print(order(a, b), equality(a, b));
}

print(equality(order, order), equality(order, equality));
print(data.text < 7, data.text >= 5, data.missing <= 1, data.missing >= 1, 7 > data.text, data.text === 5);
print(parseInt('x') !== 1, 1 / 0 !== 2, 1 / 0 === Infinity, Math.floor(data.n / 0) > 5, 0.1 + 0.2 - 0.3 === 0);

let least = Infinity;
let most = -Infinity;
print(least, `${most}`, least ? 'truthy' : 'falsy', NaN ? 'truthy' : 'falsy', 1e-20 ? 'truthy' : 'falsy');
for (const x of [3.5, 2, 8.25]) {
  if (x < least) { least = x; }
  most = Math.max(most, x);
}
print(least, most, Math.min(Infinity, 2.5), Math.max(1.5, -Infinity));

function rounds (limit) {
  let count = 0;
  for (let i = 0; i < limit; i++) {
    if (++count === 5) { break; }
  }
  for (let i = 1; i <= limit && i < 3; i++) { count += 10; }
  return count;
}
print(rounds('3'), rounds(2.5), rounds(data.missing), rounds(Infinity));
