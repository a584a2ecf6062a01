// Translates programs, runs the translations and the JavaScript itself, and compares both with the originals.
'use strict';

const { execFile } = require('child_process');
const fs = require('fs');
const os = require('os');
const path = require('path');
const { isSameResult } = require('./original');

/** Ends an endless loop in a translation; the originals take a few thousand steps at most. */
const MAX_OPERATIONS = 2_000_000;
const PROCESS_TIMEOUT_MS = 120_000;
const MAX_OUTPUT_BYTES = 64 << 20;
const SEPARATOR = '-- end of the program --';

const ENVIRONMENT = {
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('AGENCYSH_'))),
  AGENCYSH_NO_CACHE: '1',
};

function call(agencysh, args, cwd) {
  const options = { cwd, env: ENVIRONMENT, timeout: PROCESS_TIMEOUT_MS, maxBuffer: MAX_OUTPUT_BYTES };
  return new Promise((resolve, reject) => {
    execFile(agencysh, args, options, (error, stdout, stderr) => {
      if (error?.syscall) {
        reject(error);
        return;
      }
      // scripts that throw exit with 1; anything else is a panic, a signal or a limit
      const hasCrashed = error !== null && error.code !== 1;
      resolve({ stdout, stderr: stderr || (error?.signal ?? ''), succeeded: error === null, hasCrashed });
    });
  });
}

function writeFiles(folder, files) {
  fs.mkdirSync(folder, { recursive: true });
  files.forEach((text, name) => fs.writeFileSync(path.join(folder, name), text));
}

function readScripts(folder) {
  const names = fs.readdirSync(folder).filter((name) => name.endsWith('.rhai'));
  return new Map(names.map((name) => [name, fs.readFileSync(path.join(folder, name), 'utf8')]));
}

/** Translates the folders `names`. Returns `{ finding, error }` for those that are not translated completely. */
async function translate(agencysh, root, names) {
  const { stdout, stderr, hasCrashed } = await call(agencysh, ['port', '--force', '--format', 'json', ...names], root);
  if (hasCrashed || stdout === '') {
    if (names.length === 1) {
      return new Map([[names[0], { error: stderr }]]);
    }
    // halves the batch until the program that crashes the translator is alone
    const half = names.length >> 1;
    const first = await translate(agencysh, root, names.slice(0, half));
    return new Map([...first, ...await translate(agencysh, root, names.slice(half))]);
  }

  const problems = new Map();
  for (const { source, findings, error } of JSON.parse(stdout).files) {
    const name = path.basename(path.dirname(source));
    if (error) {
      problems.set(name, { error });
    } else if (findings.length > 0 && !problems.has(name)) {
      problems.set(name, { finding: findings[0].construct });
    }
  }
  return problems;
}

/** Runs the file `main` in the folders `names`. One process runs them all, up to the first that fails. */
async function runBatch(agencysh, root, names, main) {
  const options = ['--server.endpoint', 'none', '--no-warnings', '--max-operations', String(MAX_OPERATIONS)];
  const results = [];
  while (results.length < names.length) {
    const scripts = names.slice(results.length).flatMap((name) => [`${name}/${main}`, 'separator.rhai']);
    const args = [...options, ...scripts.flatMap((script) => ['--javascript.execute', script])];
    const run = await call(agencysh, args, root);

    const outputs = run.stdout.split(`${SEPARATOR}\n`);
    const unfinished = outputs.pop();
    results.push(...outputs.map((stdout) => ({ stdout, stderr: '', succeeded: true })));
    if (results.length < names.length) {
      results.push({ ...run, stdout: unfinished });
    }
  }
  return results;
}

/** Returns why a translation differs, without names and numbers, so that equal faults have equal reasons. */
function reasonOf(original, actual) {
  if (actual.succeeded) {
    return original.succeeded ? 'other output' : 'succeeds, but the original throws';
  }
  const message = actual.stderr.split('\n').find((line) => line.trim() !== '') ?? 'no message';
  return message.replace(/'[^']*'|"[^"]*"/g, '…').replace(/\d+/g, 'N').slice(0, 100);
}

const agrees = (original, actual) => isSameResult(original, actual) && !actual.hasCrashed;

/** Returns whether a ported file has done the same up to a rare case of a short form, and then shows the exact form. */
function hasStopped(original, actual) {
  const showsExactForm =
    /js::((property|truthy|iterate)\(value|invoke\(function|function\(\|function__\| …|constructor\("\w*", …)/;
  return !actual.hasCrashed && original.stdout.startsWith(actual.stdout) && showsExactForm.test(actual.stderr);
}

/** Runs the file `main` of the programs `names`, and returns the results by name. `originals` are by name, too. */
async function runPrograms(agencysh, root, originals, names, main) {
  const batch = await runBatch(agencysh, root, names, main);
  const results = new Map();
  for (const [index, name] of names.entries()) {
    // the programs before it in the same process must not be to blame
    const isInDoubt = names.length > 1 && !agrees(originals.get(name), batch[index]);
    results.set(name, isInDoubt ? (await runBatch(agencysh, root, [name], main))[0] : batch[index]);
  }
  return results;
}

async function compareIn(agencysh, root, originals) {
  const names = originals.map((_, index) => `program${index}`);
  originals.forEach((original, index) => writeFiles(path.join(root, names[index]), original.files));
  fs.writeFileSync(path.join(root, 'separator.rhai'), `print("${SEPARATOR}");\n`);

  // This comes first, so that `require` cannot find a translation.
  const byName = new Map(names.map((name, index) => [name, originals[index]]));
  const unported = await runPrograms(agencysh, root, byName, names, 'main.js');

  const problems = await translate(agencysh, root, names);
  const complete = names.filter((name) => !problems.has(name));
  const results = await runPrograms(agencysh, root, byName, complete, 'main.rhai');

  const outcomes = [];
  for (const [index, original] of originals.entries()) {
    const name = names[index];
    const { finding, error } = problems.get(name) ?? {};
    if (finding !== undefined) {
      outcomes.push({ verdict: 'reported', reason: finding, scripts: readScripts(path.join(root, name)) });
      continue;
    }

    // the programs are valid JavaScript, so a refusal is no report but a fault
    const actual = results.get(name) ?? { stdout: '', stderr: `port: ${error}`, hasCrashed: true };
    if (!agrees(original, unported.get(name))) {
      const reason = `run as JavaScript: ${reasonOf(original, unported.get(name))}`;
      outcomes.push({ verdict: 'different', reason, scripts: new Map(), actual: unported.get(name) });
    } else if (agrees(original, actual)) {
      outcomes.push({ verdict: 'same' });
    } else if (hasStopped(original, actual)) {
      const scripts = readScripts(path.join(root, name));
      outcomes.push({ verdict: 'stopped', reason: reasonOf(original, actual), scripts, actual });
    } else {
      const scripts = readScripts(path.join(root, name));
      outcomes.push({ verdict: 'different', reason: reasonOf(original, actual), scripts, actual });
    }
  }
  return outcomes;
}

/**
 * Returns `{ verdict, reason, scripts, actual }` for each result of `runOriginal`. The verdict is `same`, `reported`,
 * `stopped` or `different`.
 */
async function compare(agencysh, originals) {
  const root = fs.mkdtempSync(path.join(os.tmpdir(), 'agencysh-differential-'));
  try {
    return await compareIn(agencysh, root, originals);
  } finally {
    fs.rmSync(root, { recursive: true });
  }
}

module.exports = { compare, writeFiles };
