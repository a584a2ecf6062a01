// Calls in which our lodash once differed from the real one.
const _ = require('lodash');
const show = (...values) => print(values.map((value) => String(JSON.stringify(value))).join(' '));
const heir = Object.assign(Object.create({ inherited: 1 }), { own: 2 });
const arrayLike = { 0: 'a', 1: 'b', length: 2 };

// Patterns
const shards = [{ servers: ['A', 'B'] }, { servers: ['B', 'C'] }, { servers: 'B' }, { servers: { 0: 'B' } }];
show(_.map(shards, { servers: ['B'] }), _.map(shards, ['servers', ['B', 'A']]));
show(_.map(shards, { servers: ['B', 'B'] }), _.map(shards, { servers: [] }), _.map(shards, { servers: {} }));
show(_.some([{ jobs: [{ id: 1 }, { id: 2, done: true }] }], { jobs: [{ done: true }] }));
show(_.map([{}, { a: undefined }], { a: undefined }), _.map([{}, { a: undefined }, { a: 1 }], ['a']));
show(_.map([null, 1], {}));

// Paths
show(_.get({ a: 1 }, [], 'none'), _.has({}, []), _.has({ a: 'xy' }, 'a[0]'));
show(_.set({}, 'hosts["db.local"].port', 1), _.set({}, 'a..b', 1));
show(_.pick({ 'log.level': 'info' }, 'log.level'));
show(_.orderBy([{ a: { b: 2 } }, { a: { b: 1 } }], [['a', 'b']]));

// What counts as a list
show(_.take({ a: 1 }), _.uniq({ a: 1 }), _.join({ a: 1 }), _.sum({ a: 1 }), _.zipObject({ a: 'b' }, [1]));
show(_.map(arrayLike), _.tail(arrayLike), _.size(arrayLike), _.toArray(arrayLike), _.indexOf(arrayLike, 'b'));
show(_.difference(['a', 'ab'], 'ab'), _.union('ab', [1]), _.zip([1], null, [2]));
show(_.values(new Set([1])), _.toArray(new Set([1])));

// Missing and inherited values
show(_.assign(undefined, heir), _.extend(null, heir), _.defaults(undefined, heir), _.merge(null, heir));
show(_.pick(heir, 'inherited'), _.omit(heir, 'own'), _.pickBy(heir));
show(_.fromPairs(undefined), _.fill(null, 1), _.reverse(null), _.sumBy([{}], 'size'), _.indexOf([NaN], NaN));
show(_.range(3, undefined), _.range(NaN, 2), _.range(-2, 0.5, 0.7));

// The arguments of callbacks
_.forOwn([7], (value, key) => show(key + 1));
show(_.findKey([0, 1]), _.mapValues([7], (value, key) => key + 1), _.pickBy([7], (value, key) => key));
show(_.partition([1, 2], (value, index) => index), _.find([1, 2, 3], (n) => n % 2, 1));
show([[2, 1], [4, 3]].map(_.sortBy), _.map([[1, 2], [3, 4]], _.take), [{ a: 1 }, { b: 2 }].reduce(_.merge, {}));

// Holes count as elements
const sparse = [, 1];
const joined = [_.flatten([sparse]), _.concat(sparse), _.flatMap([0], () => sparse)];
for (const copy of [...joined, _.clone(sparse), _.cloneDeep(sparse)]) {
  show(Object.keys(copy));
}
show(_.flattenDeep([[sparse]]).length, Object.keys(_.assign({}, sparse)), Object.keys(_.merge({}, { sparse }).sparse));
show(_.keys(sparse), _.toPairs(sparse).length, _.size("a😀"), _.toArray("a😀"));
