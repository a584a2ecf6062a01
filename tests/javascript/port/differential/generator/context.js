// A point in the program that is being generated. Rules get one, called `at`, and ask it for their parts.
//
// A rule is a function that returns a node, or nothing if it does not apply; tables have pairs of weight and rule.
'use strict';

const { block, fragment, primary, reference } = require('../tree');
const { expressionRules, leafRules } = require('./expressions');
const { YIELDS } = require('./generators');
const { Scope } = require('./scope');
const { member } = require('./syntax');
const { COMPOUND_STATEMENTS, SIMPLE_STATEMENTS } = require('./statements');
const { ANY, BOOLEAN, NUMBER, STRING, arrayOf, fits, isData, randomType } = require('./types');
const { AWKWARD_NAMES, PLAIN_NAMES } = require('./vocabulary');

/** Adds `path`, and its elements and members down to `depth`. */
function collectPaths(paths, path, depth) {
  paths.push(path);
  if (depth === 0) {
    return;
  }

  const add = (type, isAssignable, build) => collectPaths(paths, { type, isAssignable, build }, depth - 1);
  if (path.type.kind === 'array') {
    add(path.type.element, true, () => fragment`${path.build()}[0]`);
  }
  path.type.members?.forEach((type, name) => {
    const isAssignable = type.kind !== 'getter' && type.kind !== 'method';
    add(type.kind === 'getter' ? type.result : type, isAssignable, () => member(path.build(), name));
  });
}

class Context {
  scope = new Scope(undefined, true);

  /** How many more levels of expressions and of statements may follow. */
  depth = 2;
  nesting = 2;

  /** The result type of the function around this point, if there is one. */
  result = undefined;

  /** The `break` and `continue` statements that are valid here. */
  jumps = [];

  /** The type of the values of `yield`, if it is valid here. */
  yields = undefined;

  /** Whether a `catch` is around this point. */
  isInTry = false;

  /** `modules` are those that can be required, each with `name` and `type`. */
  constructor(random, modules) {
    this.random = random;
    this.modules = modules;
  }

  with(changes) {
    return Object.assign(Object.create(Context.prototype), this, changes);
  }

  inBlock(changes = {}) {
    return this.with({ scope: new Scope(this.scope, false), nesting: this.nesting - 1, ...changes });
  }

  inFunction(result) {
    const scope = new Scope(this.scope, true);
    return this.with({ scope, nesting: this.nesting - 1, result, jumps: [], yields: undefined });
  }

  /** Draws rules from a table until one applies, and returns its node. */
  apply(rules, ...args) {
    for (;;) {
      const result = this.random.weighted(rules)(this, ...args);
      if (result !== undefined) {
        return result;
      }
    }
  }

  // ---- variables

  /** Declares a variable; generate its initial value first. `isHoisted` is for `var`. */
  declare(type, { isAssignable = true, isHoisted = false, names = undefined } = {}) {
    const scopes = isHoisted ? this.scope.hoistingPath() : [this.scope];
    let name = this.random.pick(names ?? (this.random.chance(0.3) ? AWKWARD_NAMES : PLAIN_NAMES));
    while (scopes.some((scope) => scope.takenNames.has(name))) {
      name += this.random.integer(1, 9);
    }

    const variable = { name, type, isAssignable };
    scopes.forEach((scope) => scope.takenNames.add(name));
    if (isHoisted && isData(type) && scopes.length > 1) {
      // outside of its block it may not have been assigned
      scopes.at(-1).add({ name, type: ANY, isAssignable, declaration: variable });
    }
    return this.scope.add(variable);
  }

  use(variable) {
    this.scope.markUsed(variable);
    return reference(variable.declaration ?? variable);
  }

  /** Picks a variable, or a member or element of one, that passes `test`. Returns `{ type, isAssignable, node }`. */
  path(test) {
    const paths = [];
    for (const variable of this.scope.visibleVariables()) {
      if (!variable.isDeferred || this.result) {
        const { type, isAssignable } = variable;
        collectPaths(paths, { type, isAssignable, build: () => this.use(variable) }, 2);
      }
    }

    // inner variables come first, and are preferred
    const candidates = paths.filter(test);
    const path = this.random.pick(this.random.chance(0.4) ? candidates.slice(0, 3) : candidates);
    return path && { type: path.type, isAssignable: path.isAssignable, node: path.build() };
  }

  read(type) {
    const path = this.path((candidate) => fits(candidate.type, type));
    return path && primary`${path.node}`;
  }

  /** The target of an assignment, with exactly this kind of type. */
  target(type) {
    return this.path((path) => path.isAssignable && fits(path.type, type) && fits(type, path.type))?.node;
  }

  // ---- expressions

  type() {
    return randomType(this.random);
  }

  value(type) {
    const isLeaf = this.depth <= 0 || this.random.chance(0.2);
    return this.with({ depth: this.depth - 1 }).apply(isLeaf ? leafRules(type) : expressionRules(type), type);
  }

  leaf(type) {
    return this.with({ depth: 0 }).value(type);
  }

  number() {
    return this.value(NUMBER);
  }

  string() {
    return this.value(STRING);
  }

  any() {
    return this.value(ANY);
  }

  array(element) {
    return this.value(arrayOf(element));
  }

  condition() {
    return this.value(this.random.chance(0.7) ? BOOLEAN : ANY);
  }

  /** An index or a count, mostly a small one. */
  index() {
    return this.random.chance(0.8) ? primary`${this.random.pick([0, 0, 1, 1, 2, 3, -1])}` : this.leaf(NUMBER);
  }

  // ---- statements

  /** Returns at least `min` statements. Some function declarations come after the code that calls them. */
  statements(min, max) {
    const at = this.with({ depth: this.nesting >= 1 ? 2 : 1 });
    const plain = () => at.nesting > 0 && at.random.chance(0.45) ? COMPOUND_STATEMENTS : SIMPLE_STATEMENTS;
    const next = () => at.apply(at.yields && at.random.chance(0.4) ? YIELDS : plain());
    const statements = this.random.several(min, max, next).flat();
    return [...statements.filter((node) => !node.isMovedDown), ...statements.filter((node) => node.isMovedDown)];
  }

  block(changes) {
    return block(this.inBlock(changes).statements(1, 2));
  }
}

module.exports = { Context };
