// Small pieces of syntax that several groups of rules need.
'use strict';

const { PRECEDENCE, expression, fragment, leading, list, operand, primary, statement } = require('../tree');

const OPERATORS = {
  coalescing: '??', or: '||', and: '&&', bitOr: '|', bitXor: '^', bitAnd: '&', equality: '== != === !==',
  relational: '< <= > >= in instanceof', shift: '<< >> >>>', additive: '+ -', multiplicative: '* / %', power: '**',
};

function binary(left, operator, right) {
  const level = PRECEDENCE[Object.keys(OPERATORS).find((name) => OPERATORS[name].split(' ').includes(operator))];

  // `??` does not mix with `||` and `&&`, nor `**` with a sign
  const strictLevel = { '??': PRECEDENCE.bitOr, '**': PRECEDENCE.postfix }[operator];
  const [first, second] = [operand(left, strictLevel ?? level), operand(right, strictLevel ?? level + 1)];
  return expression(level)`${first} ${operator} ${second}`;
}

function conditional(test, consequent, alternative) {
  return expression(PRECEDENCE.conditional)`${operand(test, PRECEDENCE.coalescing)} ? ${consequent} : ${alternative}`;
}

const isIdentifier = (name) => /^[a-z_$][\w$]*$/i.test(name);

/** The name of a member in a literal or a pattern. */
const key = (name) => isIdentifier(name) || /^\d+$/.test(name) ? name : `'${name}'`;
const member = (object, name) => isIdentifier(name) ? fragment`${object}.${name}` : fragment`${object}[${key(name)}]`;
const method = (receiver, name, ...args) => primary`${operand(receiver)}.${name}(${list(args)})`;
const evaluate = (value) => statement`${leading(value)};`;

/** Describes an exception. The message of a `TypeError` is left out: it may be the engine's own. */
function describeError(error) {
  const text = binary(primary`String(${error})`, '+', primary`JSON.stringify([${error}])`);
  return conditional(binary(error, 'instanceof', 'TypeError'), primary`${error}.name`, text);
}

module.exports = { binary, conditional, describeError, evaluate, key, member, method };
