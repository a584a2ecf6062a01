// CommonJS: the ways to export, and the ways to require.
'use strict';

const { binding, block, file, fragment, list, primary, reference, statement } = require('../tree');
const { functionValue } = require('./functions');
const { bind, isReadable } = require('./patterns');
const { key, member } = require('./syntax');
const { objectOf, randomFunctionType } = require('./types');
const { METHOD_NAMES, PLAIN_MEMBERS } = require('./vocabulary');

/** A module is treated like a variable, so that shrinking removes its file only when nothing requires it. */
function requireCall(at, module) {
  return primary`require('./${reference(module)}${at.random.chance(0.15) ? '.js' : ''}')`;
}

function requireModule(at, module = at.random.pick(at.modules)) {
  if (!module) {
    return undefined;
  }

  const call = requireCall(at, module);
  const options = { isAssignable: false };
  const [name, type] = at.random.pick([...module.type.members ?? []]) ?? [];
  if (type && at.random.chance(0.15)) {
    return statement`const ${binding(at.declare(type, options))} = ${primary`${member(call, name)}`};`;
  }
  return statement`${at.random.pick(['const', 'const', 'let'])} ${bind(at, module.type, options)} = ${call};`;
}

/** Requires a module that may be loading at that moment: only functions use its members. */
function requireInCycle(at, module) {
  const variable = Object.assign(at.declare(module.type, { isAssignable: false }), { isDeferred: true });
  return [
    statement`const ${binding(variable)} = ${requireCall(at, module)};`,
    statement`print(Object.keys(${at.use(variable)}).join());`,
  ];
}

/** Names and types for the members of a module; most are functions. */
function randomExports(at) {
  const names = at.random.sample([...new Set([...METHOD_NAMES, ...PLAIN_MEMBERS])], at.random.integer(2, 3));
  return names.map((name) => [name, at.random.chance(0.6) ? randomFunctionType(at.random) : at.type()]);
}

function exported(at, type) {
  return type.kind === 'function' && at.random.chance(0.8) ? functionValue(at, type) : at.value(type);
}

/** `exports.name = …`, member by member; later code uses the earlier members through `exports`. */
function exportMembers(at, members) {
  const name = at.random.chance(0.8) ? 'exports' : 'module.exports';
  const variable = at.scope.add({ name, type: objectOf([]) });
  return members.flatMap(([memberName, type]) => {
    const value = exported(at, type);
    variable.type.members.set(memberName, type);
    return [statement`${member(name, memberName)} = ${value};`, ...at.statements(0, 1)];
  });
}

/** Variables that a module has anyway, as further members. */
function exportedVariables(at) {
  const variables = at.scope.variables.filter(({ type }) => isReadable(type) || type.kind === 'class');
  return at.random.sample(variables.filter(({ name }) => /^\w+$/.test(name) && name !== 'exports'), 2);
}

function exportObject(at, members) {
  const variables = exportedVariables(at).filter(({ name }) => !members.some(([taken]) => taken === name));
  const properties = [
    ...members.map(([name, type]) => fragment`${key(name)}: ${exported(at, type)}`),
    ...variables.map((variable) => at.use(variable)),
  ];
  const type = objectOf([...members, ...variables.map((variable) => [variable.name, variable.type])]);
  const object = fragment`{ ${list(properties)} }`;
  const node = at.random.chance(0.8)
    ? statement`module.exports = ${object};`
    : statement`Object.assign(exports, ${object});`;
  return { type, statements: [node] };
}

/** Sometimes puts the statements into a function that is called at once. */
function wrap(at, statements) {
  const body = block(statements);
  return at.apply([
    [7, () => statements],
    [1, () => [statement`(function () ${body})();`]],
    [1, () => [statement`(function () ${body}());`]],
    [0.5, () => [statement`(() => ${body})();`]],
    [0.5, () => [statement`(function (exports) ${body})(exports);`]],
  ]);
}

/**
 * Returns the file of `module`, and sets its `type`. A module that has a type already is part of a cycle with
 * `partner`, and keeps it.
 */
function moduleFile(at, module, partner) {
  const statements = [...partner ? requireInCycle(at, partner) : [], ...at.statements(1, 3)];
  const members = module.type ? [...module.type.members] : randomExports(at);

  const style = at.random.weighted([[5, 'members'], [partner ? 1 : 3, 'object'], [partner ? 0 : 1.5, 'value']]);
  if (style === 'members') {
    statements.push(...exportMembers(at, members));
    module.type = objectOf(members);
  } else if (style === 'object') {
    const result = exportObject(at, members);
    statements.push(...result.statements);
    module.type = result.type;
  } else {
    [[, module.type]] = members;
    statements.push(statement`module.exports = ${exported(at, module.type)};`);
  }

  const implicit = [module, ...at.scope.variables.filter(({ name }) => name.endsWith('exports'))];
  const node = file(`${module.name}.js`, wrap(at, statements));
  return { ...node, parts: [...implicit.map((variable) => binding(variable, '')), ...node.parts] };
}

module.exports = { moduleFile, randomExports, requireModule, wrap };
