// A hole reads as undefined, but is no element.
function show(list) {
  print(list.length, Object.keys(list).join(), JSON.stringify(list));
}

const grown = [];
grown[5] = 1;
grown.forEach(value => print("visited", value));
grown.forEach((value, index) => print("visited", value, "at", index));
for (const value of grown) { print(`loop ${value}`); }
for (const key in grown) { print("key", key); }

const pruned = [1, 2, 3];
delete pruned[1];
print(pruned.filter(() => true).length, 1 in pruned, pruned.hasOwnProperty(1), pruned.hasOwnProperty(2));
print(pruned.indexOf(undefined), pruned.lastIndexOf(undefined), pruned.includes(undefined));
print(pruned.every(value => value > 0), pruned.some(value => value === undefined));
print(pruned.reduce((sum, value) => sum + value), pruned.findIndex(value => value === undefined));
print(Object.values(pruned).join(), JSON.stringify(Object.entries(pruned)), [...pruned.keys()].join());

const rest = [7, , 8];
for (const list of [
  [1, , 3], [, ], [1, , ...rest], [, ...rest, rest.length.toFixed()], [...[1, , 2]], new Array(2),
  Array(2).map(() => 1), pruned.map(value => value * 2), pruned.slice(1), pruned.concat(rest), pruned.slice().reverse(),
  [3, , undefined, 1].sort(), [[1, , 2], , 3].flat(), pruned.flatMap(value => [value, , value]),
  Array.from(pruned), Array(2).fill(0), pruned.toReversed(), Object.assign([], pruned), rest.slice().splice(1, 2),
]) {
  show(list);
}
for (const doubled of Array(1).map(() => 1)) { print(`${doubled}`); }

// What is read from a hole is an ordinary undefined.
const copies = [pruned[1], [, 1].shift(), [1, , ].pop(), pruned.at(1), pruned.find((value, index) => index === 1)];
const [, second] = pruned;
copies.push(second);
show(copies);

const shortened = [1, 2];
shortened.length = 1;
shortened.length = 3;
shortened.unshift(0);
show(shortened);

const [, ...others] = Array(3);
show(others);
