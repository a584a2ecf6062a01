// Each of these would stop in a short form, and the file shows that it expects the case.
for (const doc of JSON.parse('["k1", 7, { "_key": "k2", "a-b": 1 }]')) {
  print(doc._key ? doc._key : doc, doc._key || 'none', doc._key ?? 'none', typeof doc['a-b']);
  print(String(doc._key === undefined), String(!doc._key), [doc].filter((each) => each._key).length);
  const key = doc && doc._key;
  const { _key = 'default' } = doc;
  print(key ? key : 'none', _key);
}

function Queue(size) {
  if (!(this instanceof Queue)) { return new Queue(size); }
  this.size = size;
}
print(Queue(1).size, [2].map(Queue)[0].size);

function empty() {}
const kinds = { pool: function (size) { this.size = size; }, nothing: empty };
kinds.stack = function (size) { this.size = size; };
kinds.stack.prototype.twice = function () { return 2 * this.size; };
const { pool } = kinds;
print(new kinds.stack(3).twice(), new pool(4).size, typeof new kinds.nothing());

const lookup = (table) => (name) => table[name];
const filter = { test: (name) => name.match(/^a/), has: lookup({ a: 1 }) };
print(filter.test('ab') ? 'yes' : 'no', filter.has('b') ? 'yes' : 'no');
