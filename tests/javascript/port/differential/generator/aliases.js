// Code that uses an array or object while it is changed under another name, or by a function.
'use strict';

const { binding, block, fragment, primary, statement } = require('../tree');
const { NUMBER, OPAQUE } = require('./types');

/** Changes `owner`, or its `list` or `table`. The list stays short, so that loops over it end. */
function change(at, { owner, list, table }) {
  const number = at.leaf(NUMBER);
  return at.random.pick([
    primary`(${list}.length < 5 && ${list}.push(${number}))`,
    primary`${list}.${at.random.pick(['pop', 'shift'])}()`,
    primary`(${list}[0] = ${number})`,
    primary`(${table}.b += 1)`,
    primary`(delete ${table}['ab'[1]])`,
    primary`Object.assign(${table}, { a: 1, b: ${number} }).b`,
    primary`(${owner}.list = [${number}]).length`,
    primary`(${owner}.table = { a: 1, b: ${number} }).b`,
  ]);
}

/** Uses `list` or `table` both before and after `effect` is evaluated. */
function useAround(at, { list, table }, effect) {
  const show = (values) => statement`print(JSON.stringify([${values}]));`;
  const body = block([show(fragment`each, ${effect}`)]);
  return at.random.pick([
    statement`for (let each = 0; each < ${list}.length; each++) ${body}`,
    statement`for (let each = 0; each < ${table}.a; each++) ${body}`,
    statement`for (const each of ${list}) ${body}`,
    statement`for (const each in ${at.random.pick([list, table])}) ${body}`,
    statement`for (const [eachKey, each] of Object.entries(${at.random.pick([list, table])})) ${body}`,
    statement`${list}.forEach((each) => ${body});`,
    statement`${list}.push(${effect});`,
    statement`${table}.b ${at.random.pick(['=', '+='])} ${effect};`,
    show(fragment`${list}[${effect} & 1]`),
    show(fragment`${table}.b + ${effect}`),
    show(fragment`{ ...${table}, c: ${effect} }`),
    show(fragment`...${list}, ${effect}`),
  ]);
}

function changeThroughAlias(at) {
  const variables = at.random.several(5, 5, () => at.declare(OPAQUE, { isAssignable: false }));
  const [list, table, owner, alias, helper] = variables.map((variable) => at.use(variable));
  const declare = (index, value) => statement`const ${binding(variables[index])} = ${value};`;

  const through = (name) => ({ owner: name, list: fragment`${name}.list`, table: fragment`${name}.table` });
  const anyNames = () => at.random.pick([through(owner), through(alias), { owner, list, table }]);
  const effect = () => at.random.pick([
    change(at, anyNames()),
    primary`${helper}(${alias})`,
    primary`[${alias}].map(${helper})[0]`,
  ]);

  return [
    declare(0, '[1, 2, 3]'),
    declare(1, '{ a: 3, b: 2 }'),
    declare(2, fragment`{ list: ${list}, table: ${table} }`),
    declare(3, owner),
    declare(4, fragment`(given) => ${change(at, at.random.pick([through('given'), anyNames()]))}`),
    ...at.random.several(2, 4, () => useAround(at, anyNames(), effect())),
    statement`print(JSON.stringify([${list}, ${table}, ${owner}]));`,
  ];
}

module.exports = { changeThroughAlias };
