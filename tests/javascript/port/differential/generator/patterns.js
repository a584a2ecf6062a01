// Destructuring.
'use strict';

const { binding, fragment, list, primary, statement } = require('../tree');
const { key } = require('./syntax');
const { ANY, arrayOf, isData, objectOf, randomType } = require('./types');

const isReadable = (type) => isData(type) || type.kind === 'function';

/** Declares variables for a value of `type`, with the options of `Context.declare`: one, or a pattern of them. */
function bind(at, type, options, patternChance = 0.3) {
  if (type.kind === 'array' && at.random.chance(patternChance)) {
    return arrayPattern(at, type, options);
  }
  if (type.kind === 'object' && at.random.chance(patternChance)) {
    return objectPattern(at, type, options);
  }
  return binding(at.declare(type, options));
}

function bindWithDefault(at, type, options, defaultChance) {
  const fallback = at.random.chance(defaultChance) ? at.with({ depth: 1 }).value(type) : undefined;
  const target = bind(at, type, options);
  return fallback ? fragment`${target} = ${fallback}` : target;
}

function arrayPattern(at, type, options) {
  // the array may be shorter, so later elements have defaults more often
  const element = (index) => bindWithDefault(at, type.element, options, index === 0 ? 0.2 : 0.7);
  const elements = at.random.several(1, 2, element);
  if (at.random.chance(0.1)) {
    elements.unshift('');
  }
  if (at.random.chance(0.3)) {
    elements.push(fragment`...${binding(at.declare(type, options))}`);
  }
  return fragment`[${list(elements)}]`;
}

function objectPattern(at, type, options) {
  const members = [...type.members].filter(([, member]) => isReadable(member));
  const chosen = at.random.sample(members, at.random.integer(1, 3));
  const properties = chosen.map(([name, member]) => {
    if (/^(\w|id|size|next|zeta|alpha|len|tag|fn|call|keys)$/.test(name) && isNaN(name) && at.random.chance(0.6)) {
      const variable = at.declare(member, { ...options, names: [name] });
      return variable.name === name ? binding(variable) : fragment`${name}: ${binding(variable)}`;
    }
    return fragment`${key(name)}: ${bindWithDefault(at, member, options, 0.2)}`;
  });

  if (at.random.chance(0.25)) {
    properties.push(fragment`missing: ${bindWithDefault(at, randomType(at.random, 0), options, 1)}`);
  }
  if (at.random.chance(0.2)) {
    const rest = objectOf(members.filter((member) => !chosen.includes(member)));
    properties.push(fragment`...${binding(at.declare(rest, options))}`);
  }
  return fragment`{ ${list(properties)} }`;
}

/** Assigns to existing variables and members. */
function destructuringAssignment(at) {
  const type = randomType(at.random, 0);
  const [first, second] = [at.target(type), at.target(type)];
  if (!first) {
    return undefined;
  }

  const rest = at.target(arrayOf(type));
  return at.apply([
    [3, () => statement`[${first}, ${second}] = [${primary`${second}`}, ${primary`${first}`}];`],
    [2, () => statement`[${first}, ${second} = ${at.value(type)}] = ${at.array(type)};`],
    [2, () => rest && statement`[${first}, ...${rest}] = ${at.array(type)};`],
    [2, () => statement`({ b: ${first}, a: ${second} } = ${at.value(objectOf([['a', type], ['b', type]]))});`],
    [1, () => statement`({ a: [${first} = ${at.leaf(type)}] } = { z: ${at.leaf(ANY)}, a: ${at.array(type)} });`],
  ]);
}

module.exports = { bind, bindWithDefault, destructuringAssignment, isReadable };
