// Objects with behaviour: literals with methods, classes, and constructor functions with prototypes.
'use strict';

const { binding, block, fragment, list, primary, statement } = require('../tree');
const { argumentsFor, body, callOf, definition, enter } = require('./functions');
const { evaluate, key, member } = require('./syntax');
const types = require('./types');
const { CLASS_NAMES, METHOD_NAMES } = require('./vocabulary');

const { ANY, OPAQUE, classOf, fits, functionOf, getterOf, methodOf, objectOf, randomObjectType, randomType } = types;

const thisOf = (at) => at.use(at.scope.visibleVariables().find(({ name }) => name === 'this'));

/**
 * Adds methods and accessors to the type `self`, one after the other, so that none calls itself.
 * Returns `{ prefix, name, code }` for each.
 */
function addMethods(at, self, hasAccessors) {
  const names = at.random.sample(METHOD_NAMES.filter((name) => !self.members.has(name)), at.random.integer(1, 2));
  const inner = at.with({ nesting: 1 });
  return names.flatMap((name) => {
    const result = randomType(at.random, 1);
    if (!hasAccessors || at.random.chance(0.7)) {
      const type = methodOf(at.random.several(0, 2, () => randomType(at.random, 1)), result);
      const code = definition(inner, type, self);
      self.members.set(name, type);
      return [{ prefix: '', name, code }];
    }

    const accessor = (parameters, type) => definition(inner, { ...methodOf(parameters, type), isAccessor: true }, self);
    const accessors = [{ prefix: 'get ', name, code: accessor([], result) }];
    if (at.random.chance(0.3)) {
      accessors.push({ prefix: 'set ', name, code: accessor([result], ANY) });
    }
    self.members.set(name, accessors.length > 1 ? result : getterOf(result));
    return accessors;
  });
}

/** Calls some methods, so that they are not dead code. */
function firstCalls(at) {
  const call = () => callOf(at.with({ depth: 1 }), () => true);
  const calls = at.random.several(1, 2, call).filter(Boolean);
  return calls.map((value) => at.random.chance(0.7) ? statement`print(JSON.stringify([${value}]));` : evaluate(value));
}

/** The methods reach the object through `this` and through its variable. */
function objectWithMethods(at) {
  const self = randomObjectType(at.random);
  const fields = [...self.members].map(([name, type]) => fragment`${key(name)}: ${at.leaf(type)}`);
  const variable = at.declare(self, { isAssignable: false });

  const methods = addMethods(at, self, true).map(({ prefix, name, code }) =>
    prefix === '' && at.random.chance(0.5) ? fragment`${name}: function ${code}` : fragment`${prefix}${name}${code}`);
  const members = [...fields, ...methods].map((node) => fragment`${node},`);
  return [statement`const ${binding(variable)} = ${block(members)};`, ...firstCalls(at)];
}

/** An object that contains itself. */
function cyclicObject(at) {
  const type = randomObjectType(at.random, 1);
  const value = at.leaf(type);
  const [name, memberType] = at.random.pick([...type.members]);
  const variable = at.declare(OPAQUE, { isAssignable: false });
  const object = at.use(variable);
  return [
    statement`const ${binding(variable)} = { ...${value} };`,
    statement`${object}.self = ${object};`,
    statement`${member(fragment`${object}.self.self`, name)} = ${at.value(memberType)};`,
    statement`print(JSON.stringify([${object}.self === ${object}, ${member(object, name)}]));`,
  ];
}

/** Parameters and body of a constructor, which sets `fields`. `callBase` makes its first statement. */
function constructorCode(at, parameters, fields, callBase) {
  const entered = enter(at.with({ nesting: 0, depth: 1 }), functionOf(parameters, ANY), OPAQUE);
  const { inner } = entered;
  const first = callBase ? [callBase(inner)] : [];
  const assignments = fields.map(([name, type]) => statement`${member(thisOf(inner), name)} = ${inner.value(type)};`);
  return fragment`${entered.parameters} ${block([...first, ...assignments])}`;
}

/** A method that replaces one of the base class, and calls it. */
function override(at, base, self) {
  const [name, type] = at.random.pick([...base.members].filter(([, { kind }]) => kind === 'method')) ?? [];
  if (!type) {
    return [];
  }
  const { inner, parameters } = enter(at.with({ nesting: 1, depth: 1 }), type, objectOf(dataMembers(self)));
  const call = primary`super.${name}(${argumentsFor(inner, type.parameters)})`;
  const first = statement`let ${binding(inner.declare(type.result))} = ${call};`;
  return [fragment`${name}${parameters} ${block([first, ...body(inner).parts])}`];
}

const dataMembers = (type) => [...type.members].filter(([, memberType]) => fits(memberType, ANY));

function classSyntax(at, variable, type, fields, base) {
  const callBase = base && ((inner) => statement`super(${argumentsFor(inner, base.type.parameters)});`);
  const members = [fragment`constructor${constructorCode(at, type.parameters, fields, callBase)}`];
  if (base) {
    members.push(...override(at, base.type.instance, type.instance));
  }
  const methods = addMethods(at, type.instance, true);
  members.push(...methods.map(({ prefix, name, code }) => fragment`${prefix}${name}${code}`));

  if (at.random.chance(0.25)) {
    const helper = methodOf([randomType(at.random, 0)], randomType(at.random, 0));
    members.push(fragment`static create${definition(at.with({ nesting: 1 }), helper)}`);
    type.members = new Map([['create', helper]]);
  }
  return [statement`class ${binding(variable)}${base ? fragment` extends ${base.node}` : ''} ${block(members)}`];
}

function prototypeSyntax(at, variable, type, fields, base) {
  const name = at.use(variable);
  const callBase = base && ((inner) => {
    const args = argumentsFor(inner, base.type.parameters).parts;
    return statement`${base.node}.call(${list([thisOf(inner), ...args])});`;
  });

  return [
    statement`function ${binding(variable)}${constructorCode(at, type.parameters, fields, callBase)}`,
    ...base ? [statement`${name}.prototype = Object.create(${base.node}.prototype);`] : [],
    ...addMethods(at, type.instance, false)
      .map((added) => statement`${name}.prototype.${added.name} = function ${added.code};`),
  ];
}

/** A class, often derived from the one before, and an instance of it. */
function classDeclaration(at, base = at.path(({ type }) => type.kind === 'class')) {
  const inherited = [...base?.type.instance.members ?? []];
  const fields = [...randomObjectType(at.random).members].filter(([name]) => !base?.type.instance.members.has(name));
  const parameters = fields.slice(0, 2).map(([, type]) => type);
  const isClassSyntax = base?.type.isClassSyntax || at.random.chance(0.6);
  const type = classOf(parameters, objectOf([...inherited, ...fields]), isClassSyntax);

  const constructor = at.declare(OPAQUE, { isAssignable: false, names: CLASS_NAMES });
  const declaration = (isClassSyntax ? classSyntax : prototypeSyntax)(at, constructor, type, fields, base);
  constructor.type = type;

  const name = at.use(constructor);
  if (!base && at.random.chance(0.3)) {
    return [...declaration, ...classDeclaration(at, { type, node: name })];
  }

  const instance = primary`new ${name}(${argumentsFor(at.with({ depth: 1 }), parameters)})`;
  const variable = at.declare(type.instance, { isAssignable: false });
  return [...declaration, statement`const ${binding(variable)} = ${instance};`, ...firstCalls(at)];
}

module.exports = { classDeclaration, cyclicObject, objectWithMethods };
