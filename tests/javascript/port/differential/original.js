// Runs a program under node, in this process, and refuses those that depend on a documented limit of the translator.
'use strict';

const vm = require('vm');
const { renderFiles } = require('./tree');

const MAX_STEPS = 3000;
const MAX_VALUE_SIZE = 400;
const TIMEOUT_MS = 2000;

/** Errors of temporal dead zones, constants, endless recursion, cycles in JSON, and invalid source. */
const EXCLUDED_ERRORS = /^(ReferenceError|SyntaxError)|constant variable|call stack|circular|Cannot find module/;

/** Watches all values and exceptions of a run. */
class Guard {
  isViolated = false;
  steps = 0;

  /** The program may catch the exception, but then the next value throws again. */
  require(condition) {
    this.isViolated ||= !condition;
    if (this.isViolated) {
      throw new Error('beyond the limits');
    }
  }

  observeValue(value) {
    this.require(++this.steps <= MAX_STEPS && sizeOf(value, []) <= MAX_VALUE_SIZE);
    return value;
  }

  observeError(error) {
    this.require(!EXCLUDED_ERRORS.test(`${error?.name}: ${error?.message}`));
    return error;
  }
}

/** The size is infinite for negative zero, huge integers, and arrays with holes, named members or cycles. */
function sizeOf(value, ancestors) {
  if (typeof value === 'number') {
    const isHuge = Number.isFinite(value) && Math.abs(value) > Number.MAX_SAFE_INTEGER;
    return isHuge || Object.is(value, -0) ? Infinity : 1;
  }
  if (typeof value === 'string') {
    return value.length;
  }
  if (typeof value !== 'object' || value === null) {
    return 1;
  }

  const keys = Object.keys(value);
  if (Array.isArray(value)) {
    const isDense = keys.length === value.length && keys.every((key, index) => key === String(index));
    if (!isDense || ancestors.includes(value)) {
      return Infinity;
    }
  }
  if (ancestors.includes(value)) {
    return 1;
  }

  // descriptors, because a getter may have effects
  const members = keys.map((key) => Object.getOwnPropertyDescriptor(value, key).value);
  return members.reduce((sum, member) => sum + sizeOf(member, [...ancestors, value]), 1);
}

const START = new vm.Script('start()');

// These scripts make the guard see the differences that docs/guides/porting.md lists.
const FORBID_FUNCTION_TEXT = new vm.Script('Function.prototype.toString = () => violate();');
const FORBID_RHAI_METHODS = new vm.Script(`
  for (const name of ['contains', 'len', 'remove', 'to_string']) {
    Object.defineProperty(Object.prototype, name, {
      get: violate,
      set(value) {
        Object.defineProperty(this, name, { value, configurable: true, enumerable: true, writable: true });
      },
    });
  }`);

const NEW_MODULE = new vm.Script('({ exports: {} })');

/** Runs `main.js` as a CommonJS module. */
function execute(files, context, guard) {
  let stdout = '';
  context.print = (...values) => {
    guard.require(values.every((value) => typeof value === 'string'));
    stdout += `${values.join(' ')}\n`;
  };

  const modules = new Map();
  const load = (path) => {
    const name = path.replace(/^\.\/(\w+)(\.js)?$/, '$1.js');
    if (!modules.has(name)) {
      guard.require(files.has(name));
      const module = NEW_MODULE.runInContext(context);
      modules.set(name, module);
      const body = vm.compileFunction(files.get(name), ['exports', 'require', 'module'], { parsingContext: context });
      try {
        body.call(module.exports, module.exports, load, module);
      } catch (error) {
        modules.delete(name);
        throw error;
      }
    }
    return modules.get(name).exports;
  };

  context.start = () => load('./main');
  try {
    START.runInContext(context, { timeout: TIMEOUT_MS });
    return { stdout, succeeded: true };
  } catch (error) {
    guard.isViolated ||= error?.code === 'ERR_SCRIPT_EXECUTION_TIMEOUT';
    guard.isViolated ||= EXCLUDED_ERRORS.test(`${error?.name}: ${error?.message}`);
    return { stdout, succeeded: false };
  }
}

/**
 * Returns `{ files, stdout, succeeded }`, or nothing for a program beyond the limits.
 *
 * The program runs twice: guarded and in strict mode, then as it is written. So a program is also refused if it
 * depends on the mode.
 */
function runOriginal(program) {
  const guard = new Guard();
  const context = vm.createContext({
    observeValue: (value) => guard.observeValue(value),
    observeError: (error) => guard.observeError(error),
    violate: () => guard.require(false),
  });
  FORBID_FUNCTION_TEXT.runInContext(context);
  FORBID_RHAI_METHODS.runInContext(context);

  const guardedFiles = [...renderFiles(program, true)].map(([name, text]) => [name, `'use strict'; ${text}`]);
  const guarded = execute(new Map(guardedFiles), context, guard);
  if (guard.isViolated) {
    return undefined;
  }

  const files = renderFiles(program);
  const result = execute(files, vm.createContext(), guard);
  return !guard.isViolated && isSameResult(guarded, result) ? { files, ...result } : undefined;
}

const isSameResult = (left, right) => left.stdout === right.stdout && left.succeeded === right.succeeded;

module.exports = { isSameResult, runOriginal };
