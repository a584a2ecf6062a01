// Functions and calls.
'use strict';

const { assignment, binding, block, fragment, leading, list, primary, statement } = require('../tree');
const { bindWithDefault } = require('./patterns');
const { binary, conditional } = require('./syntax');
const types = require('./types');

const { ANY, NUMBER, OPAQUE, arrayOf, fits, functionOf, isCallable, randomFunctionType, randomType } = types;

/**
 * Enters a function of this type. Returns the context of its body, and its parameters in parentheses.
 * `self` is the type of `this`; arrow functions have none of their own.
 */
function enter(at, type, self) {
  const inner = at.inFunction(type.result);
  const declare = (name, variableType) => binding(inner.scope.add({ name, type: variableType }), '');
  const implicit = self ? fragment`${declare('this', self)}${declare('arguments', OPAQUE)}` : '';

  const parameters = type.parameters.map((parameter) => bindWithDefault(inner, parameter, {}, 0.15));
  if (!type.isAccessor && at.random.chance(0.12)) {
    parameters.push(fragment`...${binding(inner.declare(arrayOf(ANY)))}`);
  }
  return { inner, parameters: fragment`${implicit}(${list(parameters)})` };
}

function useArguments(at) {
  const variable = at.scope.variables.find(({ name }) => name === 'arguments');
  if (!variable || !at.random.chance(0.12)) {
    return [];
  }

  const name = at.use(variable);
  const [type, value] = at.random.pick([
    [NUMBER, primary`${name}.length`],
    [ANY, primary`${name}[${at.random.integer(0, 2)}]`],
    [arrayOf(ANY), primary`Array.from(${name})`],
    [arrayOf(ANY), primary`[...${name}]`],
    [arrayOf(ANY), primary`Array.prototype.slice.call(${name}, 1)`],
  ]);
  return [statement`const ${binding(at.declare(type, { isAssignable: false }))} = ${value};`];
}

/** The body of a function that `enter` has begun. */
function body(at) {
  const statements = [...useArguments(at), ...at.nesting >= 0 ? at.statements(0, at.nesting + 1) : []];
  const shallow = at.with({ depth: Math.min(at.depth, at.nesting + 1) });
  const result = () => statement`return ${shallow.value(at.result)};`;
  if (at.result !== ANY || at.random.chance(0.5)) {
    statements.push(result());
  } else if (at.nesting >= 0 && at.random.chance(0.5)) {
    // a result in only one of the last branches
    statements.push(statement`if (${shallow.condition()}) ${block([result()])} else ${at.block()}`);
  }
  return block(statements);
}

/** Parameters and body. */
function definition(at, type, self = OPAQUE) {
  const { inner, parameters } = enter(at, type, self);
  return fragment`${parameters} ${body(inner)}`;
}

function functionValue(at, type) {
  if (at.random.chance(0.3)) {
    return assignment`function ${definition(at, type)}`;
  }

  const { inner, parameters } = enter(at, type);
  const depth = at.nesting > 0 ? Math.max(at.depth, 1) : at.depth;
  const result = at.random.chance(0.6) ? leading(inner.with({ depth }).value(type.result)) : body(inner);
  return assignment`${parameters} => ${result}`;
}

/** A function that uses some of the arguments that a built-in method gives it. */
function callback(at, parameters, result) {
  const known = at.random.chance(0.25) ? at.read(functionOf(parameters, result)) : undefined;
  const count = at.random.chance(0.6) ? parameters.length - 1 : at.random.integer(0, parameters.length);
  return known ?? functionValue(at, functionOf(parameters.slice(0, count), result));
}

/** Some calls have too few arguments, too many, or spread ones. */
function argumentsFor(at, parameters) {
  const values = parameters.map((parameter) => at.value(parameter));
  return list(at.apply([
    [14, () => values],
    [1.5, () => parameters.at(-1)?.element || parameters.at(-1)?.members ? undefined : values.slice(0, -1)],
    [2, () => [...values, at.any()]],
    [1, () => [...values.slice(0, 1), fragment`...[${list(values.slice(1))}]`]],
    [1, () => [...values, fragment`...${at.array(ANY)}`]],
  ]));
}

/** Calls a visible function or method whose result type passes `test`. */
function callOf(at, test) {
  const callee = at.depth >= -1 ? at.path(({ type }) => isCallable(type) && test(type.result)) : undefined;
  if (!callee) {
    return undefined;
  }

  const args = argumentsFor(at, callee.type.parameters);
  const indirect = callee.type.kind === 'function' ? 1 : 0;
  return at.apply([
    [25, () => primary`${callee.node}(${args})`],
    [indirect, () => primary`${callee.node}.call(${list(['null', ...args.parts])})`],
    [indirect, () => primary`${callee.node}.apply(null, [${args}])`],
    [indirect, () => primary`${callee.node}.bind(${list(['null', ...args.parts])})()`],
  ]);
}

function immediateCall(at, result) {
  const type = functionOf(at.random.several(0, 1, () => randomType(at.random, 1)), result);
  return primary`(${functionValue(at, type)})(${argumentsFor(at, type.parameters)})`;
}

function instanceOfClass(at, wanted) {
  const constructor = at.depth >= -1 && at.path(({ type }) => type.kind === 'class' && fits(type.instance, wanted));
  return constructor ? primary`new ${constructor.node}(${argumentsFor(at, constructor.type.parameters)})` : undefined;
}

// ---- declarations

/** Prints the result of a call, so that the function is not dead code. */
function firstCall(at, variable) {
  if (at.random.chance(0.25)) {
    return [];
  }
  const call = primary`${at.use(variable)}(${argumentsFor(at.with({ depth: 1 }), variable.type.parameters)})`;
  return [statement`let ${binding(at.declare(variable.type.result))} = ${call};`];
}

function functionDeclaration(at) {
  const type = randomFunctionType(at.random);
  if (at.random.chance(0.2)) {
    // a factory of closures
    type.result = randomFunctionType(at.random, 1);
  }

  const variable = at.declare(OPAQUE, { isAssignable: false });
  const node = at.random.chance(at.scope.isFunction ? 0.6 : 0.1)
    ? { ...statement`function ${binding(variable)}${definition(at, type)}`, isMovedDown: at.random.chance(0.25) }
    : statement`const ${binding(variable)} = ${functionValue(at, type)};`;
  variable.type = type;
  return [node, ...firstCall(at, variable)];
}

/** One function that calls itself, or two that call each other. */
function recursion(at) {
  const result = randomType(at.random, 1);
  const variables = at.random.several(1, 2, () => at.declare(OPAQUE, { isAssignable: false, isHoisted: true }));

  const declarations = variables.map((variable, index) => {
    const inner = at.inFunction(result).with({ depth: 1 });
    inner.scope.add({ name: 'this', type: OPAQUE });
    const next = inner.use(variables[(index + 1) % variables.length]);
    const level = inner.declare(NUMBER, { isAssignable: false });

    const descent = conditional(
      binary(primary`${inner.use(level)}`, '>', primary`0`),
      primary`${next}(${inner.use(level)} - 1)`,
      inner.value(result),
    );
    const first = statement`let ${binding(inner.declare(result))} = ${descent};`;
    const code = block([first, ...body(inner.with({ nesting: 0 })).parts]);
    return at.random.pick([
      statement`function ${binding(variable)}(${binding(level)}) ${code}`,
      statement`const ${binding(variable)} = (${binding(level)}) => ${code};`,
      statement`var ${binding(variable)} = function ${variable.name}(${binding(level)}) ${code};`,
    ]);
  });

  const call = primary`${at.use(variables[0])}(${at.random.integer(1, 3)})`;
  return [...declarations, statement`let ${binding(at.declare(result))} = ${call};`];
}

module.exports = {
  argumentsFor, body, callOf, callback, definition, enter, functionDeclaration, functionValue,
  immediateCall, instanceOfClass, recursion,
};
