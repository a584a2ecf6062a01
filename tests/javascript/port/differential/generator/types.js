// The types that steer the generator. They say what a value is meant to be, so that most programs run on; a number
// may still turn out to be `undefined`, for example as an element of an empty array.
'use strict';

const { AWKWARD_MEMBERS, PLAIN_MEMBERS } = require('./vocabulary');

const NUMBER = { kind: 'number' };
const STRING = { kind: 'string' };
const BOOLEAN = { kind: 'boolean' };
const ANY = { kind: 'any' };

/** Of variables that only the rule that declared them may use. */
const OPAQUE = { kind: 'opaque' };

const arrayOf = (element) => ({ kind: 'array', element });

/** `members` are pairs of name and type. */
const objectOf = (members) => ({ kind: 'object', members: new Map(members) });
const functionOf = (parameters, result) => ({ kind: 'function', parameters, result });

/** A function that needs its `this`: it is called, but never read or replaced. */
const methodOf = (parameters, result) => ({ kind: 'method', parameters, result });

/** A member without a setter. */
const getterOf = (result) => ({ kind: 'getter', result });
const classOf = (parameters, instance, isClassSyntax) => ({ kind: 'class', parameters, instance, isClassSyntax });

const isData = (type) => ['number', 'string', 'boolean', 'any', 'array', 'object'].includes(type.kind);
const isCallable = (type) => type.kind === 'function' || type.kind === 'method';

/** Whether a value of `type` can be used where `wanted` is expected. */
function fits(type, wanted) {
  if (type === wanted || (wanted === ANY && isData(type))) {
    return true;
  }
  if (type.kind !== wanted.kind) {
    return false;
  }

  switch (type.kind) {
    case 'array':
      return fits(type.element, wanted.element);
    case 'object':
      return [...wanted.members].every(([name, member]) => fits(type.members.get(name) ?? OPAQUE, member));
    case 'function':
      return fits(type.result, wanted.result) &&
        type.parameters.every((parameter, index) => fits(wanted.parameters[index] ?? OPAQUE, parameter));
    default:
      return false;
  }
}

function randomType(random, depth = 2) {
  const nested = depth > 0 ? 1 : 0;
  return random.weighted([
    [6, () => NUMBER],
    [3, () => STRING],
    [1, () => BOOLEAN],
    [3, () => ANY],
    [4 * nested, () => arrayOf(randomType(random, random.integer(0, depth - 1)))],
    [3 * nested, () => randomObjectType(random, depth)],
    [1 * nested, () => randomFunctionType(random, depth)],
  ])();
}

function randomObjectType(random, depth = 2) {
  const names = random.chance(0.3) ? [...PLAIN_MEMBERS, ...AWKWARD_MEMBERS] : PLAIN_MEMBERS;
  return objectOf(random.sample(names, random.integer(1, 3)).map((name) => [name, randomType(random, depth - 1)]));
}

function randomFunctionType(random, depth = 2) {
  return functionOf(random.several(0, 3, () => randomType(random, depth - 1)), randomType(random, depth - 1));
}

module.exports = {
  ANY, BOOLEAN, NUMBER, OPAQUE, STRING, arrayOf, classOf, fits, functionOf, getterOf, isCallable, isData, methodOf,
  objectOf, randomFunctionType, randomObjectType, randomType,
};
