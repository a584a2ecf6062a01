// Generates calls of lodash's functions. Each argument is a piece of source text.
'use strict';

/**
 * The parameters of each function, by the names of the generators below. `?` marks one that may be left out, and `*`
 * one that may be repeated.
 */
const SIGNATURES = [
  ['value', 'clone cloneDeep identity isArray isBoolean isEmpty isFinite isFunction isInteger isNaN isNil isNull'],
  ['value', 'isNumber isObject isPlainObject isString isUndefined'],
  ['value value', 'isEqual'],
  ['value*', 'concat'],
  ['number count?', 'ceil floor round'],
  ['count count? count?', 'range'],
  ['count iteratee?', 'times'],
  ['integer? integer?', 'random'],

  ['list', 'compact first flatten flattenDeep head initial last sum tail uniq'],
  ['array', 'max min reverse'],
  ['list*', 'difference intersection union zip'],
  ['list list* combiner?', 'zipWith'],
  ['list list* comparator?', 'intersectionWith'],
  ['list list?', 'zipObject'],
  ['list count?', 'chunk drop dropRight nth take takeRight'],
  ['list iteratee?', 'sumBy takeWhile uniqBy'],
  ['array iteratee?', 'maxBy minBy'],
  ['list iteratee? count?', 'findIndex findLastIndex'],
  ['list primitive*', 'without'],
  ['list primitive?', 'join'],
  ['list primitive count?', 'indexOf'],
  ['array primitive count? count?', 'fill'],
  ['pairs', 'fromPairs'],

  ['collection', 'entries keys keysIn sample shuffle size toArray toPairs toPlainObject values'],
  ['object', 'functionsIn toPairsIn'],
  ['collection count?', 'sampleSize'],
  ['collection callback', 'each forEach forOwn'],
  ['collection iteratee?', 'countBy every filter findKey flatMap groupBy keyBy map mapKeys mapValues omitBy'],
  ['collection iteratee?', 'partition pickBy reject some'],
  ['collection iteratee? count?', 'find'],
  ['collection primitive count?', 'includes'],
  ['collection combiner value?', 'reduce'],
  ['sortable criteria*', 'sortBy'],
  ['sortable criteria? orders?', 'orderBy'],

  ['object object*', 'assign defaults extend merge'],
  ['collection path', 'has'],
  ['collection path value?', 'get'],
  ['object path value', 'set'],
  ['object path*', 'pick'],
  ['object namedPath*', 'omit'],
];

const PARAMETERS = new Map(
  SIGNATURES.flatMap(([parameters, names]) => names.split(' ').map((name) => [name, parameters.split(' ')])),
);

/** These functions are also passed to `map`, which gives them an index and a list as further arguments. */
const CALLBACKS = 'chunk drop dropRight every some sortBy take takeRight sum max uniq keys size clone'.split(' ');

const MAX_DEPTH = 2;

/** Few different keys and values are used, so that searches and comparisons often succeed. */
class Arguments {
  constructor(random) {
    this.random = random;
  }

  oneOf(...choices) {
    const choice = this.random.pick(choices);
    return typeof choice === 'function' ? choice() : String(choice);
  }

  listOf(element, max = 4) {
    return `[${this.random.several(0, max, element).join(', ')}]`;
  }

  integer() {
    return String(this.random.integer(0, 3));
  }

  number() {
    return this.oneOf(0, 7, -15, 2.5, -2.5, 1.005, 4060, 0.046, 1234.5678, 'NaN', 'Infinity', '"6.5"', 'null');
  }

  count() {
    return this.random.chance(0.6) ? this.integer() : this.oneOf(-1, -2, 9, 1.5, 0.7, '"2"', 'NaN', () => this.nil());
  }

  nil() {
    return this.oneOf('null', 'undefined');
  }

  string() {
    return this.oneOf('"a"', '"b"', '"ab"', '""', '"1"');
  }

  primitive() {
    const rare = () => this.oneOf('null', 'undefined', 'true', 'false', 'NaN', -1, 1.5);
    return this.oneOf(() => this.integer(), () => this.string(), rare);
  }

  /** An object that is neither plain nor an array. `Point` has an own and an inherited member. */
  instance() {
    return this.oneOf('new Point(1)', 'new Point(2)', 'new Set([1, 2])', 'new Map([["a", 1]])', 'new Date(5)', '/a/');
  }

  value(depth = 0) {
    if (depth >= MAX_DEPTH || this.random.chance(0.4)) return this.primitive();
    if (depth === 0 && this.random.chance(0.2)) return this.instance();
    return this.oneOf(() => this.record(depth), () => this.listOf(() => this.value(depth + 1), 3));
  }

  record(depth = 0, max = 3) {
    const names = this.random.chance(0.85) ? ['a', 'b', 'c'] : ['a', '1', '"a.b"'];
    const keys = this.random.sample(names, this.random.integer(0, max));
    return `{${keys.map((key) => `${key}: ${this.value(depth + 1)}`).join(', ')}}`;
  }

  /** A value that a script passes by accident, or because something is missing. */
  unusual() {
    const arrayLike = '{0: "a", 1: "b", length: 2}';
    return this.oneOf('null', 'undefined', '"ab"', 3, arrayLike, () => this.record(), () => this.instance());
  }

  list() {
    return this.random.chance(0.15) ? this.unusual() : this.array();
  }

  /** For the functions that end the run if they get another kind of object. */
  array() {
    if (this.random.chance(0.05)) return this.nil();

    const withList = () => `{a: ${this.listOf(() => this.integer())}}`;
    const elements = [() => this.integer(), () => this.primitive(), () => this.record(), () => this.value(1), withList];
    return this.listOf(this.random.pick(elements));
  }

  object() {
    return this.random.chance(0.2) ? this.oneOf('null', 'undefined', 'new Point(1)') : this.record();
  }

  collection() {
    return this.random.chance(0.6) ? this.list() : this.object();
  }

  pairs() {
    return this.random.chance(0.1) ? this.nil() : this.listOf(() => `[${this.primitive()}, ${this.value()}]`);
  }

  path() {
    const unusual = () => this.oneOf('"a[0]"', '"[1].a"', '"a.0.b"', `'["a.b"]'`, '"a..b"', '""', '[]', 0, 1);
    return this.oneOf('"a"', '"b"', '"c"', '"a.b"', '["a", "b"]', unusual, unusual);
  }

  /** With an index in a path, the real `omit` changes its argument. That is a documented difference. */
  namedPath() {
    return this.oneOf('"a"', '"b"', '"c"', '"a.b"', '["a", "b"]', '[["a", "c"]]', '[]', 1);
  }

  /** `seen` records its arguments, and returns the first. */
  callback() {
    return this.oneOf('seen', '(x, key) => key', '(x) => x > 1', '(x) => typeof x', '(x) => seen(x) !== 1');
  }

  iteratee() {
    return this.oneOf(
      () => this.callback(),
      () => this.callback(),
      () => this.path(),
      () => this.record(0, 1),
      () => `{a: ${this.listOf(() => this.integer(), 2)}}`,
      () => this.oneOf(() => `["a", ${this.value(1)}]`, '["a"]', 'null'),
    );
  }

  combiner() {
    return this.oneOf('seen', '(x, y) => [x, y]');
  }

  comparator() {
    return this.oneOf('_.isEqual', '(x, y) => typeof x === typeof y');
  }

  /** Values of mixed types have no consistent order, so their result would depend on the sorting algorithm. */
  sortable() {
    const number = () => (this.random.chance(0.8) ? this.integer() : this.nil());
    const record = () => `{a: ${number()}, b: ${this.string()}, c: {a: ${number()}}}`;
    return this.listOf(this.random.pick([number, record, record, () => this.string()]), 6);
  }

  criteria() {
    const criterion = () => this.oneOf('"a"', '"b"', '"c.a"', 'seen', '{a: 1}');
    return this.oneOf(criterion, () => this.listOf(criterion, 2), '[["c", "a"]]');
  }

  orders() {
    const order = () => this.oneOf('"asc"', '"desc"');
    return this.oneOf(order, () => this.listOf(order, 2));
  }
}

/** Returns the source of a function, and of the arguments to call it with. */
function generateCall(name, random) {
  if (!PARAMETERS.has(name)) throw new Error(`_.${name} has no signature: add it to ${__filename}`);

  const generators = new Arguments(random);
  if (CALLBACKS.includes(name) && random.chance(0.05)) {
    return { callee: '_.map', args: [generators.listOf(() => generators.sortable()), `_.${name}`] };
  }

  const args = [];
  for (const parameter of PARAMETERS.get(name)) {
    if (parameter.endsWith('?') && random.chance(0.25)) break;

    const generate = () => generators[parameter.replace(/[?*]/, '')]();
    args.push(...(parameter.endsWith('*') ? random.several(0, 3, generate) : [generate()]));
  }
  if (name === 'isEqual' && random.chance(0.4)) args[1] = args[0];
  return { callee: `_.${name}`, args };
}

module.exports = { generateCall };
