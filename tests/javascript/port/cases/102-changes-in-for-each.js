const numbers = new Set([1]);
numbers.forEach((n) => { if (n < 4) numbers.add(n + 1); });
print(numbers.size);

const terms = new Map([['a', 1], ['b', 2], ['c', 3]]);
terms.forEach((term, id) => {
  print(id, term);
  if (term === 1) {
    terms.delete('a');
    terms.set('a', 4).set('b', 5).delete('c');
  } else if (term === 4) {
    terms.clear();
    terms.set('d', 6);
  }
});
