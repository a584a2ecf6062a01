// A variable is never undefined if it is assigned to before each read.
function assignments (flag) {
  var i, key, maybe, skipped, failed, late;
  for (i = 0; i < 2; ++i) {
    print(`round ${i}`);
  }
  for (key in { b: 1, a: 2 }) {
    print(`key ${key}`);
  }

  if (flag) maybe = 1; else print(`else ${maybe}`);
  switch (flag) {
    case true: skipped = 1; break;
    default: print(`default ${skipped}`);
  }
  try {
    JSON.parse('{');
    failed = 1;
  } catch (e) {
    print(`catch ${failed}`);
  }

  show();
  late = 1;
  function show () { print(`hoisted ${late}`); }
}
assignments(false);

function counter (start) {
  // These two need nothing of `counter`.
  function isEven (n) { return n === 0 || isOdd(n - 1); }
  const isOdd = (n) => n !== 0 && isEven(n - 1);

  const shifted = (n, by) => start + n + (by || 0);
  const twice = (n) => shifted(shifted(n));
  print(twice(1));
  return () => isEven(start);
}
print(counter(4)());

function first () {
  const label = () => 'first';
  return () => label();
}
function second (label1) {
  const label = () => 'second';
  return () => label() + label1;
}
print(first()(), second('!')());

function countArguments () {
  const count = () => arguments.length;
  return count();
}
print(countArguments(4, 5));

// An error without a code differs from every number.
try {
  throw new Error('no code');
} catch (e) {
  print(e.code === 404, e.code !== 404);
}

print(JSON.stringify([{ a: { z: 1, x: 2, y: 3 }, b: [{ d: 1, c: 2 }] }]));
