// The cases in which a short form of `port` could differ from JavaScript.
//
// They are plain text, so the guard does not see their values, and a product may pass 2^53.
'use strict';

const { statement } = require('../tree');

const VALUES = ["'text'", "''", '5', '1.5', 'true', 'null', 'undefined', '[1]', '{ code: 2, length: 3 }', '(a) => a'];
const KEYS = ['code', 'name', 'length', 'len', 'tag', 'is_empty', 'constructor', 'new'];
const PREDICATES = ['has', 'includes', 'startsWith', 'test'];

const FUNCTIONS = [
  '() => 1',
  '(a, b = 2, c) => a',
  '({ a } = {}, b) => a',
  '(a, ...rest) => a',
  'function (a) { return { a }; }',
  'function named(a, b) { return a; }',
  'function (a) { return arguments.length; }',
  "function () { 'use strict'; return typeof this; }",
  'function (a) { this.a = a; }',
  'class { constructor(a, b = 1) { this.a = a; } }',
];

/** Ways to store a function, and to get it back. They decide its name. */
const HOLDERS = [
  (value) => `(${value})`,
  (value) => `(() => { const local = ${value}; return local; })()`,
  (value) => `(() => { let Local; Local = ${value}; return Local; })()`,
  (value) => `(() => { const match = ${value}; return match; })()`,
  (value) => `({ key: ${value} }).key`,
  (value) => `({ 'two words': ${value} })['two words']`,
  (value) => `(() => { const owner = {}; owner.member = ${value}; return owner.member; })()`,
];

const USES = [
  '[make().name, make().length]',
  '[make() === make(), new Set([make(), make()]).size]',
  '((f) => [f === f, [make(), f].indexOf(f)])(make())',
  '((f, g) => { f.mark = 1; return [f.mark, g.mark]; })(make(), make())',
  'typeof new (make())(1)',
  'typeof make().prototype',
  'make().bind(null).name',
];

/** Each returns an expression. */
const CASES = [
  (random) => `((value) => typeof value.${random.pick(KEYS)})(${random.pick(VALUES)})`,
  (random) => `((value) => typeof value.part.${random.pick(KEYS)}.code)({ part: ${random.pick(VALUES)} })`,
  (random) =>
    `((value, at) => typeof value[at].${random.pick(KEYS)})(${random.pick(VALUES)}, ${random.integer(-1, 1)})`,
  (random) => `((value) => typeof value['a-b'])(${random.pick(VALUES)})`,
  (random) => `((value) => Object.keys({ 0: 1, a: 1 }).map((key) => typeof value[key]))(${random.pick(VALUES)})`,
  (random) => `(({ ${random.pick(['code', 'length', 'len'])}: part }) => typeof part)(${random.pick(VALUES)})`,
  (random) => {
    const use = random.pick([
      'each', 'typeof each', 'each.length', "each === 't'", 'each + 1', 'new Set([each]).has("t")',
    ]);
    const loop = `const all = []; for (const each of value) { all.push(${use}); } return all;`;
    return `((value) => { ${loop} })(${random.pick([...VALUES, "'text'", 'new Map([[1, 2]])'])})`;
  },
  (random) =>
    `((a, b) => \`\${a} \${b}\`)(${random.pick(VALUES.slice(0, -1))}, ${random.pick(['1e21', '1e-7', 'NaN'])})`,
  (random) => {
    const [name, test] = [random.pick(PREDICATES), random.pick(['', '!', 'true && '])];
    return `((owner) => ${test}owner.${name}(1) ? 'yes' : 'no')({ ${name}: () => (${random.pick(VALUES)}) })`;
  },
  (random) => `((make) => ${random.pick(USES)})(() => ${random.pick(HOLDERS)(random.pick(FUNCTIONS))})`,
  (random) => `((make) => ${random.pick(USES)})(() => ${random.pick(HOLDERS)(random.pick(FUNCTIONS))})`,
  (random) => `((make) => ${random.pick(USES)})(() => ({ method(a) { return a; } }).method)`,
  () => "((detached) => detached())(({ method() { 'use strict'; return typeof this; } }).method)",
  (random) => {
    const step = random.pick([
      'seed * 1103515245 + 12345', 'seed * seed * 48271', 'seed ** 2 * 8191', 'seed *= 16807123457',
    ]);
    const draws = `[1, 2, 3, 4].map(() => seed = (${step}) % 2147483647)`;
    return `(() => { let seed = ${random.integer(7, 9999)}; return ${draws}; })()`;
  },
];

function rareCase(random) {
  const value = random.pick(CASES)(random);
  return statement`try { print(JSON.stringify([${value}])); } catch (e) { print(String(e instanceof TypeError)); }`;
}

module.exports = { rareCase };
