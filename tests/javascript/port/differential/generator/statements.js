// Rules for statements. A rule may return several.
'use strict';

const { attempt, binding, block, fragment, list, operand, primary, statement } = require('../tree');
const { changeThroughAlias } = require('./aliases');
const { classDeclaration, cyclicObject, objectWithMethods } = require('./classes');
const { EFFECTS, WILD_EXPRESSIONS } = require('./expressions');
const { callback, functionDeclaration, functionValue, recursion } = require('./functions');
const { generator } = require('./generators');
const { requireModule } = require('./modules');
const { bind, destructuringAssignment } = require('./patterns');
const { binary, describeError, evaluate, method } = require('./syntax');
const { ANY, NUMBER, OPAQUE, STRING, arrayOf, functionOf, randomObjectType, randomType } = require('./types');
const { COMMENTS, LABELS } = require('./vocabulary');

// ---- simple statements

/** Picks `var`, `let` or `const`, with the options of `Context.declare` for it. */
function keyword(at) {
  const word = at.random.pick(['let', 'let', 'const', 'const', 'var']);
  return [word, { isAssignable: word !== 'const', isHoisted: word === 'var' }];
}

function declaration(at, wanted = undefined) {
  const [word, options] = keyword(at);
  const declarator = () => {
    const type = wanted ?? at.type();
    const value = at.value(type);
    return fragment`${bind(at, type, options)} = ${value}`;
  };
  return statement`${word} ${list(at.random.several(1, at.random.chance(0.1) ? 2 : 1, declarator))};`;
}

/** A second name for an array or an object. */
function alias(at) {
  const path = at.path(({ type }) => type.kind === 'array' || type.kind === 'object');
  const [word, options] = keyword(at);
  return path && statement`${word} ${bind(at, path.type, options)} = ${primary`${path.node}`};`;
}

/** A variable that starts as one type, or without a value, and may get any other. */
function untypedVariable(at) {
  const value = at.random.chance(0.7) ? fragment` = ${at.leaf(randomType(at.random, 0))}` : '';
  const isHoisted = at.random.chance(0.3);
  return statement`${isHoisted ? 'var' : 'let'} ${binding(at.declare(ANY, { isHoisted }))}${value};`;
}

/** A `var` that is used before its declaration, or declared twice. */
function hoistedVariable(at) {
  const value = at.any();
  const variable = at.declare(ANY, { isHoisted: true });
  const name = at.use(variable);
  const before = at.random.pick([
    statement`print(typeof ${name});`,
    statement`${name} = ${at.any()};`,
    statement`var ${name} = ${at.any()};`,
  ]);
  return [before, statement`var ${binding(variable)}${at.random.chance(0.6) ? fragment` = ${value}` : ''};`];
}

/** Only strings are printed, so that the format of `print` does not matter. */
function printed(at) {
  return at.apply([
    [3, () => primary`JSON.stringify([${list(at.random.several(1, 2, () => at.any()))}])`],
    [3, () => primary`String(${at.value(randomType(at.random, 0))})`],
    [1, () => primary`\`\${${at.any()}}\``],
    [1, () => binary(primary`''`, '+', at.string())],
  ]);
}

const print = (at) => statement`print(${list(at.random.several(1, 2, () => printed(at)))});`;

function thrownValue(at) {
  const name = at.random.pick(['Error', 'TypeError', 'RangeError']);
  return at.random.chance(0.4) ? primary`new ${name}(${at.leaf(STRING)})` : at.any();
}

/** `break`, `continue`, `return` or `throw`. */
function exit(at) {
  const exits = [
    ...at.jumps.map((jump) => () => statement`${jump};`),
    ...at.result ? [() => statement`return ${at.value(at.result)};`] : [],
    ...at.isInTry ? [() => statement`throw ${thrownValue(at)};`] : [],
  ];
  return at.random.pick(exits)?.();
}

function conditionalExit(at) {
  const node = exit(at);
  return node && statement`if (${at.condition()}) ${at.random.chance(0.7) ? block([node]) : node}`;
}

function commented(at) {
  const comment = at.random.pick(COMMENTS);
  const end = comment.startsWith('//') ? '\n' : ' ';
  return at.apply([
    [3, () => statement`${comment}`],
    [1, () => statement`${print(at)} ${comment}`],
    [1, () => statement`print(${printed(at)}, ${comment}${end}${printed(at)});`],
    [1, () => statement`print(String(${operand(at.number())} ${comment}${end}+ ${operand(at.leaf(NUMBER))}));`],
  ]);
}

const SIMPLE_STATEMENTS = [
  [6, declaration],
  [1.5, alias],
  [1.5, untypedVariable],
  [0.4, hoistedVariable],
  [9, (at) => evaluate(at.with({ depth: 1 }).apply(EFFECTS))],
  [0.7, (at) => evaluate(binary(at.leaf(ANY), at.random.pick(['&&', '||']), at.with({ depth: 1 }).apply(EFFECTS)))],
  [1.2, (at) => destructuringAssignment(at.with({ depth: 1 }))],
  [5, print],
  [4, conditionalExit],
  [1, commented],
  [1.5, requireModule],
];

// ---- branches

function ifStatement(at) {
  const first = fragment`if (${at.condition()}) ${at.block()}`;
  return at.apply([
    [3, () => statement`${first}`],
    [3, () => statement`${first} else ${at.block()}`],
    [1, () => statement`${first} else if (${at.condition()}) ${at.block()} else ${at.block()}`],
  ]);
}

function switchStatement(at) {
  const type = at.random.pick([NUMBER, NUMBER, STRING, ANY]);
  const small = () => type === NUMBER && at.random.chance(0.7) ? at.index() : at.leaf(type);
  const subject = type === NUMBER ? binary(at.leaf(NUMBER), '%', primary`3`) : at.value(type);
  const labels = at.random.several(1, 3, () => fragment`case ${small()}:`);
  if (at.random.chance(0.7)) {
    labels.splice(at.random.chance(0.7) ? labels.length : at.random.integer(0, labels.length), 0, 'default:');
  }

  const jumps = [...at.jumps, 'break'];
  const cases = labels.map((label) => at.apply([
    [1, () => fragment`${label}`],
    [3, () => fragment`${label} ${at.block({ jumps })}`],
    [3, () => fragment`${label} ${at.block({ jumps })} break;`],
    [2, () => fragment`${label} ${print(at.with({ depth: 0 }))} ${exit(at.with({ jumps, depth: 1 }))}`],
  ]));
  return statement`switch (${subject}) ${block(cases)}`;
}

const freeLabel = (at) => at.random.pick(LABELS.filter((label) => !at.jumps.includes(`break ${label}`)));

function labelledBlock(at) {
  const label = freeLabel(at);
  const inner = at.inBlock({ jumps: [...at.jumps, `break ${label}`] });
  const leave = statement`if (${inner.condition()}) break ${label};`;
  return statement`${label}: ${block([leave, ...inner.statements(1, 2)])}`;
}

// ---- loops: each rule gets the context of the loop's head, and a function that makes the body

const counter = (at, isHoisted = false) => at.declare(NUMBER, { isAssignable: false, isHoisted });

function countingLoop(at, body) {
  const array = at.random.chance(0.3) ? at.read(arrayOf(ANY)) : undefined;
  const bound = array ? primary`${operand(array)}.length` : primary`${at.random.pick([2, 3, 3, 4, 2.5])}`;
  const isHoisted = at.random.chance(0.25);
  const variable = counter(at, isHoisted);
  const [start, index] = [fragment`${isHoisted ? 'var' : 'let'} ${binding(variable)}`, at.use(variable)];

  // the body of a loop that counts upwards may skip rounds
  const skip = () => at.random.chance(0.15) ? [statement`if (${at.condition()}) ${index}++;`] : [];
  return at.apply([
    [5, () => fragment`for (${start} = 0; ${index} < ${bound}; ${index}++) ${body(skip())}`],
    [1, () => fragment`for (${start} = 1; ${index} <= ${bound}; ${index} += 2) ${body(skip())}`],
    [1, () => fragment`for (${start} = ${bound}; ${index} > 0; --${index}) ${body()}`],
    [1, () => fragment`for (${start} = 0; ${index} < ${bound}; ++${index}, ${at.apply(EFFECTS)}) ${body()}`],
    [0.5, () => fragment`for (${start} = 0; ; ${index}++) ${body([statement`if (${index} >= ${bound}) break;`])}`],
  ]);
}

function forOf(at, body) {
  const isString = at.random.chance(0.12);
  const element = isString ? STRING : randomType(at.random, 1);
  const items = isString ? at.string() : at.array(element);
  const [word, options] = keyword(at);
  return fragment`for (${word} ${bind(at, element, options)} of ${items}) ${body()}`;
}

function forEntries(at, body) {
  const object = at.path(({ type }) => type.kind === 'object' || type.kind === 'array')?.node;
  const subject = object ? primary`${object}` : at.leaf(randomObjectType(at.random, 1));
  const [word, options] = keyword(at);
  const name = binding(at.declare(STRING, options));
  if (at.random.chance(0.7)) {
    return fragment`for (${word} ${name} in ${subject}) ${body()}`;
  }
  const value = binding(at.declare(ANY, options));
  return fragment`for (${word} [${name}, ${value}] of Object.entries(${subject})) ${body()}`;
}

/** `head` makes the loop; `first` makes statements for the start of its body. */
function loop(at, head, first = () => []) {
  const label = at.random.chance(0.25) ? freeLabel(at) : undefined;
  const labelled = label ? [`break ${label}`, `continue ${label}`] : [];
  const jumps = [...new Set([...at.jumps, 'break', 'continue', ...labelled])];
  const headContext = at.inBlock({ depth: 1, nesting: at.nesting });
  const body = (start = []) => {
    const inner = headContext.inBlock({ jumps });
    headContext.scope.takenNames.forEach((name) => inner.scope.takenNames.add(name));
    return block([...start, ...first(inner), ...inner.statements(1, 2)]);
  };
  return statement`${label ? `${label}: ` : ''}${head(headContext, body)}`;
}

const anyFor = (at, body) => at.apply([[5, countingLoop], [3, forOf], [2, forEntries]], body);

function whileLoop(at) {
  const variable = counter(at);
  const rounds = at.use(variable);
  const head = (inner, body) => inner.apply([
    [2, () => fragment`while (${rounds}++ < 3) ${body()}`],
    [1, () => fragment`while (${rounds} < 3 && ${operand(inner.condition())}) ${body([statement`${rounds} += 1;`])}`],
    [1, () => fragment`while (true) ${body([statement`if (++${rounds} > 2) break;`])}`],
    [2, () => fragment`do ${body()} while (++${rounds} < ${at.random.integer(0, 3)});`],
  ]);
  return [statement`let ${binding(variable)} = 0;`, loop(at, head)];
}

/** Closures that outlive the round of the loop that made them. */
function closuresOfLoop(at) {
  const type = functionOf([], randomType(at.random, 0));
  const variable = at.declare(OPAQUE, { isAssignable: false });
  const collect = (inner) => {
    const closures = inner.use(variable);
    const local = inner.random.chance(0.4) ? [declaration(inner)] : [];
    return [...local, statement`${closures}.push(${functionValue(inner, type)});`];
  };

  const statements = [statement`const ${binding(variable)} = [];`, loop(at, anyFor, collect)];
  variable.type = arrayOf(type);
  return [...statements, statement`print(JSON.stringify(${at.use(variable)}.map((made) => [made(), made()])));`];
}

function forEach(at) {
  const element = randomType(at.random, 1);
  return evaluate(method(at.array(element), 'forEach', callback(at, [element, NUMBER, arrayOf(element)], ANY)));
}

// ---- exceptions

function catchClause(at) {
  const inner = at.inBlock();
  if (at.random.chance(0.1)) {
    return fragment` catch ${block(inner.statements(0, 1))}`;
  }

  const error = inner.declare(OPAQUE, { isAssignable: false, names: ['e', 'e', 'err', 'error', 'x'] });
  const rethrow = at.isInTry && at.random.chance(0.3) ? [statement`throw ${inner.use(error)};`] : [];
  const report = statement`print(${describeError(inner.use(error))});`;
  return fragment` catch (${binding(error)}) ${block([report, ...inner.statements(0, 1), ...rethrow])}`;
}

/** Statements, of which the last may be an unconditional exit. */
function blockWithExit(at, exitChance) {
  const statements = at.statements(1, 2);
  const last = at.random.chance(exitChance) ? exit(at.with({ depth: 1 })) : undefined;
  return block(last ? [...statements, last] : statements);
}

function tryStatement(outer) {
  // A `yield` in any of these blocks is reported.
  const at = outer.with({ yields: undefined });
  const hasCatch = at.random.chance(0.8);
  const body = attempt(blockWithExit(at.inBlock({ isInTry: hasCatch || at.isInTry }), 0.6));
  const handler = hasCatch ? catchClause(at) : '';
  const hasFinally = !hasCatch || at.random.chance(0.35);
  return statement`try ${body}${handler}${hasFinally ? fragment` finally ${blockWithExit(at.inBlock(), 0.2)}` : ''}`;
}

function wildCode(at) {
  const inner = at.inBlock({ depth: 1 });
  const show = (value) => statement`print(JSON.stringify([${value}]));`;
  const code = inner.apply([
    [8, () => show(inner.apply(WILD_EXPRESSIONS))],
    [1, () => statement`for (const each of ${inner.any()}) ${block([show('each')])}`],
    [1, () => statement`for (const each in ${inner.any()}) ${block([show('each')])}`],
    [1, () => statement`const [one, two = 2] = ${inner.any()}; ${show('one, two')}`],
    [1, () => statement`const { a: one, length: two } = ${inner.any()}; ${show('one, two')}`],
  ]);
  return statement`try ${attempt(block([code]))} catch (e) { print(String(e instanceof TypeError)); }`;
}

const COMPOUND_STATEMENTS = [
  [4, ifStatement],
  [2, switchStatement],
  [0.7, labelledBlock],
  [0.7, (at) => statement`${at.block()}`],
  [5, (at) => loop(at, anyFor)],
  [1.5, whileLoop],
  [1, closuresOfLoop],
  [1.5, forEach],
  [4, changeThroughAlias],
  [4, tryStatement],
  [2.5, wildCode],
  [6, functionDeclaration],
  [1, recursion],
  [4, generator],
  [1.5, objectWithMethods],
  [0.3, cyclicObject],
  [2, (at) => at.nesting > 1 ? classDeclaration(at) : undefined],
];

module.exports = { COMPOUND_STATEMENTS, SIMPLE_STATEMENTS, declaration };
