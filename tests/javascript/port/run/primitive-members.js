// A member of a string or a number is undefined, also where a chain goes on from it.
const optional = (value) => [value.a?.b, value.a?.[0], value.toString.foo];
print(JSON.stringify(JSON.parse('["x", 1]').map(optional)));

// The value of a loop
print(JSON.stringify([
  'for (var i = 0; i < 3; i++) i, 7',
  'for (var i = 0; i < 3; i++) { i; continue }',
  'a: for (var i = 0; i < 3; i++) { (i) }',
].map((text) => eval(text))));
