// Inner functions that use themselves or each other, and a variable of the function around them.
function parity (label) {
  function even (n) { return n === 0 ? label + ' even' : odd(n - 1); }
  function odd (n) { return n === 0 ? label + ' odd' : even(n - 1); }
  return even;
}

function leaves (tree) {
  const found = [];
  const walk = (node) => Array.isArray(node) ? node.forEach(walk) : found.push(node);
  walk(tree);
  return found.join();
}

function itself (step) {
  return function again (n) { return n > 0 ? again(n - step) : again; };
}

function total (start) {
  function add (first, ...rest) { return first === undefined ? start : first + add(...rest); }
  return add(1, 2, 3);
}

const [first, second] = [parity('a'), parity('b')];
print(first(3), second(4), leaves([1, [2, [3]]]), total(10));
const again = itself(2);
print(String(again(5) === again), String(again === itself(2)));
