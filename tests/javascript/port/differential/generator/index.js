// Generates the program of a seed.
'use strict';

const { runOriginal } = require('../original');
const { file, list, primary, program, renderFiles, statement } = require('../tree');
const { Context } = require('./context');
const { WILD_EXPRESSIONS } = require('./expressions');
const { callOf } = require('./functions');
const { moduleFile, randomExports, requireModule, wrap } = require('./modules');
const { Random } = require('./random');
const { rareCase } = require('./rare_cases');
const { declaration } = require('./statements');
const { evaluate } = require('./syntax');
const { NUMBER, STRING, arrayOf, isData, objectOf, randomObjectType, randomType } = require('./types');

const MIN_LINES = 20;
const MAX_LINES = 60;

/** The share of the seeds whose program may end with an uncaught exception. */
const FAILURE_SHARE = 0.04;

const RARE_CASE_SHARE = 0.4;

/** Prints the variables of the file, so that a wrong value does not go unnoticed. */
function printState(at) {
  const values = at.scope.variables.filter(({ type }) => isData(type)).map((variable) => primary`${at.use(variable)}`);
  const statements = [];
  while (values.length > 0) {
    const texts = values.splice(0, 4).map((value) => primary`typeof ${value} + JSON.stringify(${value})`);
    statements.push(statement`print(${list(texts)});`);
  }
  return statements;
}

/** Returns the files of up to three modules, and adds them to `modules`. Each can require the earlier ones. */
function moduleFiles(random, modules) {
  const newContext = () => new Context(random, [...modules]).with({ nesting: random.integer(1, 2) });
  const files = [];

  if (random.chance(0.3)) {
    const [hen, egg] = ['hen', 'egg'].map((name) => ({ name, type: objectOf(randomExports(newContext())) }));
    files.push(moduleFile(newContext(), hen, egg), moduleFile(newContext(), egg, hen));
    modules.push(hen, egg);
  }
  for (const name of random.sample(['store', 'util', 'fn', 'js'], files.length > 0 ? 0 : random.integer(1, 3))) {
    const module = { name };
    files.push(moduleFile(newContext(), module));
    modules.push(module);
  }
  return files;
}

function randomProgram(random, hasModules, mayFail) {
  const modules = [];
  const files = hasModules ? moduleFiles(random, modules) : [];

  const at = new Context(random, modules).with({ nesting: random.pick([2, 2, 3]) });
  const imports = random.sample(modules, 2).map((module) => requireModule(at, module));
  const firstTypes = [NUMBER, STRING, arrayOf(randomType(random, 1)), randomObjectType(random), at.type()];
  const variables = random.sample(firstTypes, random.integer(2, 4))
    .map((type) => declaration(at.with({ depth: 0, nesting: 0 }), type));

  const code = hasModules ? at.statements(2, 4) : at.statements(4, 8);
  const calls = random.several(1, 3, () => callOf(at.with({ depth: 1 }), () => true)).filter(Boolean);
  const results = calls.map((call) => statement`print(JSON.stringify([${call}]));`);
  const risk = mayFail ? [evaluate(at.with({ depth: 1 }).apply(WILD_EXPRESSIONS))] : [];
  // It comes last, because the ported file may stop there.
  const rare = random.chance(RARE_CASE_SHARE) ? [rareCase(random)] : [];

  const statements = wrap(at, [...imports, ...variables, ...code, ...results, ...risk, ...printState(at), ...rare]);
  return program([file('main.js', random.chance(0.3) ? ["'use strict';", ...statements] : statements), ...files]);
}

/** Returns `{ program, original }`: the first program of this seed that is within all limits, and its result. */
function generate(seed) {
  const random = new Random(seed);
  const hasModules = random.chance(0.3);
  const mayFail = random.chance(FAILURE_SHARE);
  for (;;) {
    const candidate = randomProgram(random, hasModules, mayFail);
    const lines = [...renderFiles(candidate).values()].join('').split('\n').length - 1;
    const original = lines >= MIN_LINES && lines <= MAX_LINES ? runOriginal(candidate) : undefined;
    if (original && original.stdout !== '' && (original.succeeded || mayFail)) {
      return { program: candidate, original };
    }
  }
}

module.exports = { generate };
