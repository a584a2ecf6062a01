// Calls each function of our lodash and of the real one with the same random arguments, and compares the outcomes.
'use strict';

const { spawnSync } = require('node:child_process');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const { parseArgs } = require('node:util');

const { Random } = require('../generator/random');
const { generateCall } = require('./calls');

const USAGE = 'usage: run.js AGENCYSH LODASH_DIRECTORY [--seed NUMBER] [--count CALLS_PER_FUNCTION]';
const PRELUDE = fs.readFileSync(path.join(__dirname, 'prelude.js'), 'utf8');
const CALLS_PER_PROCESS = 500;
const SHOWN_PER_FUNCTION = 3;
const TIMEOUT_MILLISECONDS = 120_000;

/** Returns the lines that a program prints under agencysh. If it fails, its error is the last of them. */
function runOurs(agencysh, source) {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'lodash-'));
  try {
    fs.writeFileSync(path.join(directory, 'calls.js'), source);
    const options = { cwd: directory, encoding: 'utf8', timeout: TIMEOUT_MILLISECONDS };
    const run = spawnSync(agencysh, ['run', '--endpoint', 'none', 'calls.js'], options);
    if (run.error) throw run.error;

    const lines = run.stdout.split('\n').slice(0, -1);
    return run.status === 0 ? lines : [...lines, `fails: ${run.stderr}`];
  } finally {
    fs.rmSync(directory, { recursive: true });
  }
}

function runReal(lodash, source) {
  const lines = [];
  new Function('require', 'print', source)(() => lodash, (line) => lines.push(line));
  return lines;
}

function findDifferences(agencysh, lodash, calls) {
  const differences = [];
  for (let start = 0; start < calls.length; ) {
    const batch = calls.slice(start, start + CALLS_PER_PROCESS);
    const source = PRELUDE + batch.map(({ callee, args }) => `check(${callee}, [${args.join(', ')}]);\n`).join('');
    const real = runReal(lodash, source);
    const ours = runOurs(agencysh, source);

    // After a call that ends the run, the next batch continues with the following call.
    const finished = batch.slice(0, Math.max(ours.length, 1));
    const outcomes = finished.map((call, index) => ({ ...call, real: real[index], ours: ours[index] }));
    differences.push(...outcomes.filter((outcome) => outcome.real !== outcome.ours));
    start += finished.length;
  }
  return differences;
}

/** Prints the shortest calls of each function that differ. */
function report(names, differences) {
  const text = ({ callee, args }) => `${callee}(${args.join(', ')})`;
  differences.sort((a, b) => text(a).length - text(b).length);

  for (const name of names) {
    for (const call of differences.filter((call) => call.name === name).slice(0, SHOWN_PER_FUNCTION)) {
      console.log(`${text(call)}\n  real: ${call.real}\n  ours: ${call.ours}`);
    }
  }
}

function main() {
  const options = { seed: { type: 'string', default: '1' }, count: { type: 'string', default: '40' } };
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  if (positionals.length !== 2) {
    console.error(USAGE);
    return 2;
  }
  const [agencysh, lodashDirectory] = positionals.map((given) => path.resolve(given));

  // The names come from the program, so that a new function cannot stay untested.
  const names = runOurs(agencysh, 'Object.keys(require("lodash")).forEach((name) => print(name));');
  const random = new Random(Number(values.seed));
  const calls = names.flatMap((name) =>
    Array.from({ length: Number(values.count) }, () => ({ name, ...generateCall(name, random) })),
  );

  const differences = findDifferences(agencysh, require(lodashDirectory), calls);
  report(names, differences);
  console.log(`${calls.length} calls of ${names.length} functions: ${differences.length} different`);
  return calls.length > 0 && differences.length === 0 ? 0 : 1;
}

process.exitCode = main();
