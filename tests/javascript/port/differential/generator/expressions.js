// Rules for expressions of a given type.
'use strict';

const { PRECEDENCE, assignment, expression, fragment, list, operand, primary, unary } = require('../tree');
const { callback, callOf, functionValue, immediateCall, instanceOfClass } = require('./functions');
const { binary, conditional, key, method } = require('./syntax');
const { ANY, BOOLEAN, NUMBER, STRING, arrayOf, fits, functionOf, randomObjectType, randomType } = require('./types');
const vocabulary = require('./vocabulary');

const oneOf = (at, text) => at.random.pick(text.split(' '));
const prefix = (operator, value) => unary`${operator}${operand(value, PRECEDENCE.postfix)}`;
const simpleType = (at) => randomType(at.random, 0);
const someObject = (at) => at.path(({ type }) => type.kind === 'object')?.node;
const memberName = (at) => at.random.pick(vocabulary.PLAIN_MEMBERS);

// ---- literals

function numberLiteral(at) {
  return unary`${at.random.pick(at.random.chance(0.07) ? vocabulary.RARE_NUMBERS : vocabulary.NUMBERS)}`;
}

function stringLiteral(at) {
  return primary`${at.random.pick(at.random.chance(0.25) ? vocabulary.AWKWARD_STRINGS : vocabulary.STRINGS)}`;
}

function anyLiteral(at) {
  return at.random.chance(0.3) ? primary`${oneOf(at, 'undefined null')}` : at.value(randomType(at.random, 0));
}

function arrayLiteral(at, type) {
  const spreadChance = at.depth >= 0 ? 0.15 : 0;
  const element = () => at.random.chance(spreadChance) ? fragment`...${at.value(type)}` : at.value(type.element);
  return primary`[${list(at.random.several(at.random.chance(0.1) ? 0 : 1, 3, element))}]`;
}

function objectLiteral(at, type) {
  const members = [...type.members];
  if (members.some(([, member]) => member.kind === 'method' || member.kind === 'getter')) {
    return at.read(type) ?? instanceOfClass(at, type) ?? primary`{}`;
  }

  const properties = at.random.sample(members, members.length).map(([name, member]) => {
    const variable = at.scope.visibleVariables().find((known) => known.name === name && fits(known.type, member));
    if (variable && name !== 'this') {
      return fragment`${at.use(variable)}`;
    }
    return fragment`${at.random.chance(0.1) ? `['${name}']` : key(name)}: ${at.value(member)}`;
  });
  return primary`{ ${list(properties)} }`;
}

function template(at) {
  const text = () => at.random.pick(vocabulary.TEMPLATE_TEXTS);
  return primary`\`${text()}${list(at.random.several(0, 2, () => fragment`\${${at.any()}}${text()}`), '')}\``;
}

const LITERALS = {
  number: numberLiteral,
  string: stringLiteral,
  boolean: (at) => primary`${oneOf(at, 'true false')}`,
  any: anyLiteral,
  array: arrayLiteral,
  object: objectLiteral,
  function: functionValue,
};

// ---- effects, which make the order of evaluation visible

function assign(at, type, operator = '=', valueType = type) {
  const target = at.target(type);
  return target && assignment`${target} ${operator} ${at.value(valueType)}`;
}

function update(at) {
  const target = at.target(at.random.chance(0.85) ? NUMBER : ANY);
  const operator = oneOf(at, '++ ++ --');
  if (target) {
    return at.random.chance(0.5) ? unary`${operator}${target}` : expression(PRECEDENCE.postfix)`${target}${operator}`;
  }
}

/** The index is evaluated once, and before the right side. */
function assignElement(at) {
  const array = at.path(({ type }) => type.kind === 'array' && type.element === NUMBER)?.node;
  const index = () => binary(update(at) ?? at.number(), '&', primary`1`);
  return array && assignment`${array}[${index()}] ${oneOf(at, '= += *=')} ${at.number()}`;
}

function changeArray(at) {
  const array = at.path(({ type }) => type.kind === 'array');
  if (!array) {
    return undefined;
  }
  const [receiver, element] = [primary`${array.node}`, () => at.value(array.type.element)];
  return at.apply([
    [6, () => method(receiver, oneOf(at, 'push push push unshift'), ...at.random.several(1, 2, element))],
    [1, () => method(receiver, 'push', fragment`...${at.value(array.type)}`)],
    [2, () => method(receiver, oneOf(at, 'pop shift reverse sort'))],
    [1, () => method(receiver, 'splice', at.index(), at.index(), ...at.random.several(0, 1, element))],
    [0.3, () => assignment`${array.node}.length = ${at.random.integer(0, 1)}`],
    [0.5, () => assignment`${array.node}[${array.node}.length] = ${element()}`],
  ]);
}

function changeObject(at) {
  const object = someObject(at);
  return object && at.apply([
    [2, () => assignment`${object}.${oneOf(at, 'extra more')} = ${at.any()}`],
    [2, () => assignment`${object}[${at.value(simpleType(at))}] = ${at.any()}`],
    [2, () => unary`delete ${object}.${at.random.chance(0.5) ? 'extra' : memberName(at)}`],
    [1, () => primary`Object.assign(${object}, { more: ${at.any()} })`],
  ]);
}

function assignAnything(at) {
  const path = at.path(({ type, isAssignable }) => isAssignable && type.kind in LITERALS);
  return path && assignment`${path.node} = ${at.value(path.type)}`;
}

const compoundNumber = (at) => assign(at, NUMBER, oneOf(at, '+= += += -= -= *= /= %= |= &= ^= <<= >>= >>>='));

const EFFECTS = [
  [5, assignAnything],
  [3, compoundNumber],
  [2, update],
  [1, assignElement],
  [2, (at) => assign(at, STRING, '+=', ANY)],
  [2, (at) => assign(at, ANY, oneOf(at, '= += -= ||= &&= ??='))],
  [4, changeArray],
  [2, changeObject],
  [6, (at) => callOf(at, () => true)],
  [0.5, (at) => primary`print(${at.string()})`],
];

// ---- by type

const ANY_TYPE_RULES = [
  [3, (at, type) => at.read(type)],
  [7, (at, type) => callOf(at, (result) => fits(result, type))],
  [1.5, (at, type) => conditional(at.condition(), at.value(type), at.value(type))],
  [1.5, (at, type) => binary(at.value(type), oneOf(at, '|| && ??'), at.value(type))],
  [1, (at, type) => assign(at, type)],
  [1, (at, type) => primary`(${at.apply(EFFECTS)}, ${at.value(type)})`],
  [0.5, (at, type) => primary`(print(${stringLiteral(at)}), ${at.value(type)})`],
  [0.5, immediateCall],
  [0.7, (at, type) => binary(primary`${operand(at.array(type))}[${at.index()}]`, '??', at.leaf(type))],
  [0.7, reduce],
];

function reduce(at, type) {
  const element = simpleType(at);
  return method(at.array(element), 'reduce', callback(at, [type, element, NUMBER], type), at.leaf(type));
}

/** Calls one of these methods of an array with a predicate. */
function search(at, names, element = simpleType(at)) {
  const parameters = [element, NUMBER, arrayOf(element)];
  return method(at.array(element), oneOf(at, names), callback(at, parameters, at.random.pick([BOOLEAN, BOOLEAN, ANY])));
}

function lookUp(at, names) {
  const element = simpleType(at);
  return method(at.array(element), oneOf(at, names), at.value(element));
}

const NUMBER_RULES = [
  [9, (at) => binary(at.number(), oneOf(at, '+ + + - - * * / %'), at.number())],
  [2, (at) => binary(at.any(), oneOf(at, '- * / %'), at.any())],
  [2, (at) => binary(at.value(simpleType(at)), oneOf(at, '| & ^ << >> >>>'), at.number())],
  [0.5, (at) => binary(at.number(), '**', unary`${oneOf(at, '0 1 2 2')}`)],
  [1.5, (at) => prefix(oneOf(at, '- + ~'), at.value(simpleType(at)))],
  [3, update],
  [1.5, compoundNumber],
  [2, (at) => primary`${operand(at.random.chance(0.5) ? at.string() : at.array(ANY))}.length`],
  [1, (at) => primary`Math.${oneOf(at, 'floor ceil round abs trunc sign')}(${at.number()})`],
  [1, (at) => primary`Math.${oneOf(at, 'min max')}(${at.number()}, ${at.number()})`],
  [0.5, (at) => primary`Math.${oneOf(at, 'min max')}(${at.leaf(NUMBER)}, ...${at.array(NUMBER)})`],
  [1, (at) => primary`${oneOf(at, 'Number parseInt parseFloat')}(${at.value(simpleType(at))})`],
  [0.7, (at) => lookUp(at, 'indexOf lastIndexOf')],
  [0.5, (at) => search(at, 'findIndex')],
  [0.5, (at) => method(at.string(), oneOf(at, 'indexOf lastIndexOf'), at.string())],
  [0.3, (at) => method(at.string(), 'charCodeAt', at.index())],
];

function typeOf(at) {
  const anything = at.random.chance(0.5) && at.path(({ type }) => type.kind !== 'opaque')?.node;
  return prefix('typeof ', anything ? primary`${anything}` : at.any());
}

const STRING_RULES = [
  [4, (at) => binary(at.string(), '+', at.any())],
  [2, (at) => binary(at.any(), '+', at.string())],
  [4, template],
  [2, typeOf],
  [1, (at) => primary`String(${at.any()})`],
  [1, (at) => primary`JSON.stringify([${at.any()}])`],
  [1, (at) => assign(at, STRING, '+=', ANY)],
  [2, (at) => method(at.array(simpleType(at)), 'join', ...at.random.several(0, 1, () => stringLiteral(at)))],
  [1.5, (at) => method(at.string(), oneOf(at, 'toUpperCase toLowerCase trim'))],
  [1.5, (at) => method(at.string(), oneOf(at, 'slice substring substr'), ...at.random.several(1, 2, () => at.index()))],
  [0.5, (at) => method(at.string(), 'charAt', at.index())],
  [0.5, (at) => binary(primary`${operand(at.string())}[${at.index()}]`, '||', stringLiteral(at))],
  [0.5, (at) => method(at.string(), oneOf(at, 'padStart padEnd'), primary`4`, stringLiteral(at))],
  [0.3, (at) => method(at.string(), 'repeat', primary`2`)],
  [0.7, (at) => method(at.string(), 'replace', primary`${oneOf(at, "'a' ',' /[ab]/g /\\d/")}`, at.string())],
  [0.5, (at) => method(at.string(), 'replace', primary`/[a-c1]/g`, callback(at, [STRING, NUMBER], STRING))],
  [0.5, (at) => method(at.number(), 'toString')],
  [0.3, (at) => method(at.number(), 'toFixed', primary`${at.random.integer(0, 2)}`)],
];

function hasMember(at) {
  const object = someObject(at);
  const name = primary`'${memberName(at)}'`;
  if (object) {
    const receiver = primary`${object}`;
    return at.random.chance(0.6) ? binary(name, 'in', receiver) : method(receiver, 'hasOwnProperty', name);
  }
}

function isInstance(at) {
  const constructor = at.path(({ type }) => type.kind === 'class');
  const value = constructor && at.random.chance(0.6) ? at.read(constructor.type.instance) : undefined;
  return binary(value ?? at.any(), 'instanceof', fragment`${constructor?.node ?? oneOf(at, 'Array Object Error')}`);
}

const COMPARISONS = '< <= > >= === !== == !=';

function compareAlike(at) {
  const type = randomType(at.random, 1);
  return binary(at.value(type), oneOf(at, type.kind === 'function' ? '=== !==' : '=== !== == !='), at.value(type));
}

const BOOLEAN_RULES = [
  [6, (at) => binary(at.number(), oneOf(at, COMPARISONS), at.number())],
  [2, (at) => binary(at.string(), oneOf(at, COMPARISONS), at.string())],
  [4, (at) => binary(at.any(), oneOf(at, COMPARISONS), at.any())],
  [2, compareAlike],
  [2, (at) => binary(at.any(), oneOf(at, '=== !== == !='), primary`${oneOf(at, 'null undefined')}`)],
  [1, (at) => binary(typeOf(at), '===', primary`'${oneOf(at, 'number string object undefined function')}'`)],
  [3, (at) => prefix(oneOf(at, '! ! !!'), at.condition())],
  [1.5, hasMember],
  [0.5, (at) => binary(at.index(), 'in', at.array(ANY))],
  [1, isInstance],
  [1, (at) => primary`${oneOf(at, 'Array.isArray Boolean isNaN Number.isInteger')}(${at.any()})`],
  [1, (at) => search(at, 'some every')],
  [1, (at) => lookUp(at, 'includes')],
  [1, (at) => method(at.string(), oneOf(at, 'includes startsWith endsWith'), at.string())],
];

function optionalChain(at) {
  const rest = at.apply([
    [3, () => fragment`${memberName(at)}`],
    [2, () => fragment`${memberName(at)}?.${memberName(at)}`],
    [2, () => fragment`[${at.number()}]`],
    [1, () => fragment`missing?.(${at.any()})`],
    [1, () => fragment`missing?.deeper.still(${at.any()})`],
  ]);
  return unary`${operand(at.any())}?.${rest}`;
}

const ANY_RULES = [
  [14, (at) => at.with({ depth: at.depth + 1 }).value(randomType(at.random, 1).element ?? simpleType(at))],
  [3, (at) => at.value(at.random.pick([arrayOf(simpleType(at)), randomObjectType(at.random, 1)]))],
  [2, (at) => binary(at.any(), '+', at.any())],
  [2, optionalChain],
  [1, (at) => search(at, 'find')],
  [1, (at) => primary`${operand(at.array(ANY))}[${at.index()}]`],
  [1, (at) => at.apply(EFFECTS)],
  [0.3, (at) => prefix('void ', at.any())],
  [0.3, (at) => primary`{ ${memberName(at)}: ${at.value(functionOf([], NUMBER))} }`],
];

function map(at, type) {
  const element = randomType(at.random, 1);
  return method(at.array(element), 'map', callback(at, [element, NUMBER, arrayOf(element)], type.element));
}

function entriesOfObject(at, { element }) {
  const object = someObject(at);
  const name = { string: 'keys', any: oneOf(at, 'keys values entries') }[element.kind];
  return object && name && primary`Object.${name}(${object})`;
}

/** The comparison is consistent for all values; otherwise the result would depend on the algorithm. */
const sortNumbers = (at) => method(at.array(NUMBER), 'sort', fragment`(p, q) => (q | 0) - (p | 0)`);

const ARRAY_RULES = [
  [7, arrayLiteral],
  [4, map],
  [2, (at, type) => search(at, 'filter', type.element)],
  [1.5, (at, type) => method(at.value(type), 'slice', ...at.random.several(0, 2, () => at.index()))],
  [1.5, (at, type) => method(at.value(type), 'concat', at.value(type))],
  [0.7, (at, type) => method(at.value(type), 'reverse')],
  [0.5, (at, type) => method(at.array(NUMBER), 'flatMap', callback(at, [NUMBER, NUMBER], type))],
  [0.5, (at, type) => primary`Array.from(${at.value(type)})`],
  [2, entriesOfObject],
  [1, (at, { element }) => element === NUMBER ? sortNumbers(at) : undefined],
  [1, (at, { element }) => fits(STRING, element) ? method(at.array(STRING), 'sort') : undefined],
  [2, (at, { element }) => fits(STRING, element) ? method(at.string(), 'split', stringLiteral(at)) : undefined],
  [0.5, (at, { element }) => fits(STRING, element) ? primary`[...${at.string()}]` : undefined],
];

function spreadObject(at, type) {
  const [name, member] = at.random.pick([...type.members]) ?? [];
  if (member?.kind in LITERALS) {
    const parts = [fragment`...${at.value(type)}`, fragment`${key(name)}: ${at.value(member)}`];
    return primary`{ ${list(at.random.sample(parts, 2))} }`;
  }
}

const OBJECT_RULES = [
  [12, objectLiteral],
  [3, spreadObject],
  [4, instanceOfClass],
  [1, (at, type) => primary`Object.assign({}, ${at.value(type)})`],
  [0.5, (at, type) => primary`Object.create(${at.value(type)})`],
  [0.5, (at, type) => primary`JSON.parse(JSON.stringify(${at.value(type)}))`],
];

const RULES = {
  number: [...NUMBER_RULES, ...ANY_TYPE_RULES],
  string: [...STRING_RULES, ...ANY_TYPE_RULES],
  boolean: [...BOOLEAN_RULES, ...ANY_TYPE_RULES],
  any: [...ANY_RULES, ...ANY_TYPE_RULES],
  array: [...ARRAY_RULES, ...ANY_TYPE_RULES],
  object: [...OBJECT_RULES, ...ANY_TYPE_RULES],
  function: [[40, functionValue], ...ANY_TYPE_RULES],
};

const expressionRules = (type) => RULES[type.kind];
const leafRules = (type) => [[3, (at) => at.read(type)], [2, LITERALS[type.kind]]];

/** Operations on values of any type, which often throw. */
const WILD_EXPRESSIONS = [
  [3, (at) => primary`${operand(at.any())}.${memberName(at)}`],
  [3, (at) => primary`${operand(at.any())}.${memberName(at)}.${memberName(at)}`],
  [1, (at) => primary`${operand(at.any())}.length`],
  [2, (at) => primary`${operand(at.any())}[${at.any()}]`],
  [2, (at) => primary`(0, ${at.any()})(${at.any()})`],
  [2, (at) => method(at.any(), oneOf(at, 'push concat slice indexOf includes join trim'), at.any())],
  [1, (at) => assignment`${operand(at.any())}.${memberName(at)} = ${at.any()}`],
  [1, (at) => primary`[...${at.any()}]`],
  [1, (at) => primary`{ ...${at.any()} }`],
  [1, (at) => primary`Object.keys(${at.any()})`],
  [1, (at) => binary(primary`'${memberName(at)}'`, 'in', at.any())],
];

module.exports = { EFFECTS, WILD_EXPRESSIONS, expressionRules, leafRules };
