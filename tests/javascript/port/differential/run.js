#!/usr/bin/env node
// The differential test: generated programs must do the same under node, under agencysh, and after `agencysh port`.
'use strict';

const path = require('path');
const { parseArgs } = require('util');
const { compare, writeFiles } = require('./compare');
const { generate } = require('./generator');
const { shrink } = require('./shrink');

const USAGE = `usage: node run.js PROGRAM [OPTIONS]

  PROGRAM          the agencysh to test
  --from SEED      first seed (1)
  --count N        number of programs (1000)
  --jobs N         processes at a time (2)
  --keep DIR       write the programs that differ or are reported to DIR/SEED, with translation and outputs
  --shrink SEED    only reduce this program, and print the result
  --shrink-all N   after the run, reduce the first N programs that differ

Exit code: 1 if a program differs or more than 5 % are reported, 2 for an error of the test itself.`;

const BATCH_SIZE = 100;
const MAX_REPORTED_SHARE = 0.05;
const MAX_STOPPED_SHARE = 0.2;
const MAX_REPORTED_SEEDS_SHOWN = 10;

function parseOptions() {
  const names = ['from', 'count', 'jobs', 'keep', 'shrink', 'shrink-all'];
  const options = Object.fromEntries(names.map((name) => [name, { type: 'string' }]));
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  if (positionals.length !== 1) {
    throw new Error(USAGE);
  }

  const number = (name, fallback, minimum) => {
    if (values[name] === undefined) {
      return fallback;
    }
    if (!/^\d+$/.test(values[name]) || Number(values[name]) < minimum) {
      throw new Error(`--${name} takes an integer of at least ${minimum}`);
    }
    return Number(values[name]);
  };

  const [program] = positionals;
  return {
    agencysh: program.includes(path.sep) ? path.resolve(program) : program,
    from: number('from', 1, 0),
    count: number('count', 1000, 1),
    jobs: number('jobs', 2, 1),
    keep: values.keep,
    shrinkSeed: number('shrink', undefined, 0),
    shrinkCount: number('shrink-all', 0, 0),
  };
}

/** Calls `work` for all items, `jobs` at a time. */
async function inParallel(items, jobs, work) {
  const queue = [...items];
  const worker = async () => {
    while (queue.length > 0) {
      await work(queue.shift());
    }
  };
  await Promise.all(Array.from({ length: jobs }, worker));
}

/** The sources, the translation and both outputs, by file name. */
function evidence(original, { scripts, actual }) {
  const files = new Map([...original.files, ...scripts]);
  files.set('node.out', original.stdout + (original.succeeded ? '' : '(uncaught exception)\n'));
  if (actual) {
    files.set('agencysh.out', actual.stdout + actual.stderr);
  }
  return files;
}

async function shrinkSeed(agencysh, seed) {
  const { program, original } = generate(seed);
  const [outcome] = await compare(agencysh, [original]);
  if (outcome.verdict === 'same') {
    console.log(`==== seed ${seed}: same`);
    return true;
  }

  const smallest = await shrink(agencysh, { program, original, outcome });
  console.log(`==== seed ${seed}: ${outcome.verdict}: ${outcome.reason}`);
  evidence(smallest.original, smallest.outcome).forEach((text, name) => console.log(`-- ${name}\n${text.trimEnd()}`));
  return outcome.verdict !== 'different';
}

/** Returns `{ seed, verdict, reason }` for all seeds, in their order. */
async function testSeeds({ agencysh, from, count, jobs, keep }) {
  const batches = [];
  for (let start = 0; start < count; start += BATCH_SIZE) {
    batches.push(Array.from({ length: Math.min(BATCH_SIZE, count - start) }, (_, index) => from + start + index));
  }

  const results = [];
  await inParallel(batches, jobs, async (seeds) => {
    const originals = seeds.map((seed) => generate(seed).original);
    const outcomes = await compare(agencysh, originals);
    for (const [index, outcome] of outcomes.entries()) {
      results.push({ seed: seeds[index], verdict: outcome.verdict, reason: outcome.reason });
      if (keep !== undefined && outcome.verdict !== 'same') {
        writeFiles(path.join(keep, String(seeds[index])), evidence(originals[index], outcome));
      }
    }
    if (process.stderr.isTTY) {
      process.stderr.write(`${results.length} of ${count}\r`);
    }
  });
  return results.sort((left, right) => left.seed - right.seed);
}

/** Prints the seeds for each reason, the most frequent reason first. */
function printByReason(results, maxSeeds) {
  const groups = new Map();
  for (const { seed, verdict, reason } of results) {
    const title = `${verdict}: ${reason}`;
    groups.set(title, [...groups.get(title) ?? [], seed]);
  }

  for (const [title, seeds] of [...groups].sort(([, left], [, right]) => right.length - left.length)) {
    const shown = seeds.slice(0, maxSeeds).join(' ') + (seeds.length > maxSeeds ? ' …' : '');
    console.log(`${seeds.length} ${title}\n    seeds: ${shown}`);
  }
}

async function main() {
  const options = parseOptions();
  if (options.shrinkSeed !== undefined) {
    return shrinkSeed(options.agencysh, options.shrinkSeed);
  }

  const results = await testSeeds(options);
  const verdicts = ['same', 'reported', 'stopped', 'different'];
  const groups = verdicts.map((verdict) => results.filter((result) => result.verdict === verdict));
  const [, reported, stopped, different] = groups;

  printByReason([...reported, ...stopped], MAX_REPORTED_SEEDS_SHOWN);
  printByReason(different, Infinity);
  console.log(verdicts.map((verdict, index) => `${groups[index].length} ${verdict}`).join(', '));

  const shrunk = different.slice(0, options.shrinkCount);
  await inParallel(shrunk, options.jobs, ({ seed }) => shrinkSeed(options.agencysh, seed));
  const isRare = (group, share) => group.length <= share * results.length;
  return different.length === 0 && isRare(reported, MAX_REPORTED_SHARE) && isRare(stopped, MAX_STOPPED_SHARE);
}

main().then(
  (hasPassed) => { process.exitCode = hasPassed ? 0 : 1; },
  (error) => {
    console.error(error.message);
    process.exitCode = 2;
  },
);
