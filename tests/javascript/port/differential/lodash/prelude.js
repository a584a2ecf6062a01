// The start of each generated program. It runs under node and under agencysh.
'use strict';

const _ = require('lodash');

function Point(a) {
  this.a = a;
}
Point.prototype.c = 3;

/** Unlike JSON, this tells all values apart. Negative zero and holes are documented differences, and do not show. */
function show(value) {
  if (typeof value === 'function') return 'function';
  // lodash sometimes wraps a string in an object before it passes it to a callback.
  if (Object.prototype.toString.call(value) === '[object String]') return JSON.stringify(value);
  if (typeof value !== 'object' || value === null) return String(value);
  if (Array.isArray(value)) return `[${Array.from(value).map(show).join()}]`;
  if (value instanceof Set || value instanceof Map) return String(value) + show(Array.from(value));
  if (value instanceof Date) return value.toISOString();
  if (value instanceof RegExp) return String(value);

  const members = Object.keys(value).map((key) => `${key}:${show(value[key])}`);
  return `${value instanceof Point ? 'Point' : ''}{${members.join()}}`;
}

const callbackArguments = [];

function seen(...args) {
  callbackArguments.push(show(args));
  return args[0];
}

/** Reduces the result of a random function to what is certain about it. */
function certain(callee, args, result) {
  if (callee === _.shuffle) return result.map(show).sort();
  if (callee === _.sampleSize) return [result.length, _.difference(result, _.values(args[0]))];
  if (callee === _.sample) return _.values(args[0]).includes(result);
  if (callee !== _.random) return result;

  const bounds = [[0, 1], [0, args[0]], args][args.length];
  return Number.isInteger(result) && result >= Math.min(...bounds) && result <= Math.max(...bounds);
}

/** Prints a line with the result of a call, its arguments afterwards, and what its callback has seen. */
function check(callee, args) {
  callbackArguments.length = 0;
  try {
    const result = certain(callee, args, callee(...args));
    const identity = typeof result === 'object' && result === args[0] ? ' (the argument)' : '';
    print(`${show(result)}${identity} | ${show(args)} | ${callbackArguments.join(' ')}`);
  } catch (error) {
    print(`throws ${error.name}`);
  }
}
