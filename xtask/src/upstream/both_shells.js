// Runs a job through `scripts/unittest` with the shells in `build-real` and `build`, and compares each test.
'use strict';

const fs = require('fs');
const internal = require('internal');

/** The members of a report that have a status without being tests. */
const NOT_TESTS = ['processStats', 'FATAL', 'setUp', 'tearDown', 'setUpAll', 'tearDownAll'];

/** A sample skips a file that takes this many times as long as the sample should. Our shell gets that much more. */
const TIMEOUT_FACTOR = 3;

/** Returns pairs of name and verdict for the tests in a report, which nests them in suites and files. */
function verdicts(report, path) {
  return Object.entries(report).flatMap(([name, value]) => {
    if (!_.isPlainObject(value) || NOT_TESTS.includes(name)) {
      return [];
    }
    // A suite that needs another build of the server reports one passed test, whose message says so.
    if (/please recompile/.test(value.message)) {
      return [];
    }
    const inner = verdicts(value, [...path, name]);
    // arangosh's mocha marks a skipped test only by leaving out its duration.
    const isSkipped = value.skipped || (/-spec/.test(_.last(path)) && value.status && !('duration' in value));
    // A file or a suite has a status of its own, which a hook or a check for leftovers can spoil.
    const verdict = value.status ? 'passed' : 'failed';
    return 'status' in value ? [...inner, [[...path, name].join(' / '), isSkipped ? 'skipped' : verdict]] : inner;
  });
}

/** Runs a suite, or one `file` of it, and returns the verdicts. After `seconds` there are none; 0 means no limit. */
function run(build, { suite, file }, seconds) {
  const output = `logs/${suite.name}-${file?.split('/').pop() ?? 'all'}-${build}`;
  const report = `${output}/UNITTEST_RESULT.json`;
  // The framework assumes that the server has V8 if the real shell has it.
  const hasV8 = 'build/bin/arangod --version | grep -q "^v8-version: [0-9]"';
  const skipServerJS = internal.executeExternalAndWait('sh', ['-c', hasV8]).exit !== 0;
  const options = { ...suite.options, skipServerJS, build, testOutput: output, writeXmlReport: false, test: file };
  // A value such as `$EncryptionAtRest` is a variable of ArangoDB's CI.
  const given = Object.entries(options).filter(([, value]) => value !== undefined && !`${value}`.startsWith('$'));

  // `timeout` kills its whole process group, and so the servers, too.
  const command = 'rm -rf "$0"; mkdir -p "$0"; export TMPDIR=$(mktemp -d); ' +
    `timeout -s KILL ${seconds} bash scripts/unittest "$@" >"$0/log" 2>&1 </dev/null; rm -rf "$TMPDIR"`;
  const words = given.flatMap(([name, value]) => [`--${name}`, `${value}`]);
  internal.executeExternalAndWait('sh', ['-c', command, output, suite.name, ...words]);
  return new Map(fs.exists(report) ? verdicts(JSON.parse(fs.read(report)), []) : []);
}

/**
 * Returns the `state` for the table, the numbers of `tests` and `differences`, and the `seconds` that the real shell
 * took for the compared files. `sample` is seconds or null.
 */
exports.compareJob = function (suites, sample) {
  // The files of some suites are the steps of one test, between which the runner calls the client tools.
  const parts = _.shuffle(suites.flatMap((suite) => {
    const isDivisible = sample && suite.files.length > 1 && !/dump|import|export|backup/i.test(suite.name);
    return isDivisible ? suite.files.map((file) => ({ suite, file })) : [{ suite }];
  }));
  const limit = (sample ?? 0) * TIMEOUT_FACTOR;

  const compared = [];
  let [seconds, lostSeconds, tests, differences] = [0, 0, 0, 0];
  for (const part of parts) {
    if (sample && (seconds >= sample || lostSeconds >= limit)) {
      break;
    }
    const start = internal.time();
    const real = run('build-real', part, limit);
    const elapsed = internal.time() - start;
    // A run in which most tests fail says little about the shells.
    const passed = [...real.values()].filter((verdict) => verdict === 'passed').length;
    if (real.size < 2 || passed < real.size / 2) {
      print(`${part.file ?? part.suite.name}: no usable result with arangosh after ${Math.round(elapsed)} s`);
      lostSeconds += elapsed;
      continue;
    }
    seconds += elapsed;

    const ours = run('build', part, limit * TIMEOUT_FACTOR);
    for (const [name, verdict] of real) {
      if (ours.get(name) !== verdict) {
        print(`${name}: ${verdict} with arangosh, but ${ours.get(name) ?? 'missing'} with agencysh`);
        differences += 1;
      }
    }
    compared.push(part);
    tests += real.size;
  }

  const files = _.sumBy(compared, (part) => part.file ? 1 : Math.max(part.suite.files.length, 1));
  const extent = compared.length < parts.length ? ` in a sample of ${files} file${files === 1 ? '' : 's'}` : '';
  const outcome = differences === 0 ? 'same results' : `${differences} of ${tests} results differ`;
  return { state: tests > 0 ? outcome + extent : 'not run', tests, differences, seconds: Math.round(seconds) };
};
