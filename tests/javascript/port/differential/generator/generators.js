// Generators, and the ways to read them.
'use strict';

const { binding, block, fragment, primary, statement } = require('../tree');
const { argumentsFor, body, enter } = require('./functions');
const { ANY, OPAQUE, arrayOf, functionOf, randomType } = require('./types');

const YIELDS = [
  [6, (at) => statement`yield ${at.value(at.yields)};`],
  [1, (at) => statement`yield* ${at.array(at.yields)};`],
  [1, (at) => {
    const value = at.value(at.yields);
    return statement`let ${binding(at.declare(ANY))} = yield ${value};`;
  }],
];

/** Reads a part or all of the generator that `call` creates. Other code runs between its steps. */
function consumer(at, call, element) {
  const declare = (context, type) => binding(context.declare(type, { isAssignable: false }));
  return at.apply([
    [2, () => statement`const ${declare(at, arrayOf(element))} = [...${call}];`],
    [1, () => statement`const [${declare(at, ANY)}, ${declare(at, ANY)}] = ${call};`],
    [1, () => statement`print(JSON.stringify([...{ *[Symbol.iterator]() { yield* ${call}; } }]));`],
    [3, () => {
      const inner = at.inBlock({ jumps: [...new Set([...at.jumps, 'break', 'continue'])] });
      const variable = inner.declare(element, { isAssignable: false, names: ['yielded'] });
      const show = statement`print(JSON.stringify([${inner.use(variable)}]));`;
      return statement`for (const ${binding(variable)} of ${call}) ${block([show, ...inner.statements(0, 2)])}`;
    }],
    [3, () => {
      const variable = at.declare(OPAQUE, { isAssignable: false });
      const step = () => [
        statement`print(JSON.stringify(${at.use(variable)}.next(${at.leaf(ANY)})));`,
        ...at.with({ nesting: 0 }).statements(0, 1),
      ];
      return [statement`const ${binding(variable)} = ${call};`, ...at.random.several(1, 4, step).flat()];
    }],
  ]);
}

function generator(at) {
  if (at.nesting < 2 || at.yields) {
    return undefined;
  }

  const type = functionOf(at.random.several(0, 2, () => randomType(at.random, 1)), ANY);
  const element = randomType(at.random, 1);
  const variable = at.declare(OPAQUE, { isAssignable: false });

  const { inner, parameters } = enter(at.with({ nesting: 3 }), type, OPAQUE);
  const definition = fragment`${parameters} ${body(inner.with({ yields: element }))}`;
  const call = primary`${at.use(variable)}(${argumentsFor(at.with({ depth: 0 }), type.parameters)})`;
  return [statement`function* ${binding(variable)}${definition}`, consumer(at, call, element)].flat();
}

module.exports = { YIELDS, generator };
