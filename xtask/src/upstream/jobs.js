// Updates the table of ArangoDB's CI jobs: the results with both shells, and what `agencysh check` finds in the
// tests. Run it in a checkout. Its argument has the settings of `update_jobs_table` in mod.rs.
'use strict';

const fs = require('fs');
const internal = require('internal');
const yaml = require('js-yaml');
const { compareJob } = require('./both_shells');

const settings = JSON.parse(ARGUMENTS[0]);
const program = settings.program;

const HEADER = '| State | Jobs |';

/** Findings in code that a test sends to the server, which has these names. */
const OF_THE_SERVER =
  /^(the name (ArangoAgent|params)|internal\.reloadRouting|aql\.flush)$|^the module @arangodb\/(cluster|foxx)/;

/** Findings that come from not knowing the framework's own objects and the variables of the shell. */
const OF_THE_FRAMEWORK = /^server\.|^the name more$/;

/** Obstacles that `check` does not see: the name, the tests that may have it, and their text. */
const PATTERNS = [
  // The tests in `server_permissions` pass the same options to the server.
  ['allowlists', /client\/permissions/, /javascript\.(files|endpoints|environment-variables|startup-options)-\w+list/],
  ['joi or qs', /./, /require\(['"](joi|qs)['"]\)/],
];

/** Returns the runner of each suite, which may have tests of its own, and the files and directories of its tests. */
function suitePaths() {
  const paths = {};
  for (const runner of testFiles('js/client/modules/@arangodb/testsuites')) {
    const [suites, tests] = [{}, {}];
    require(runner.replace('js/client/modules/', '')).setup(suites, {}, {}, [], tests);
    for (const suite of Object.keys(suites)) {
      paths[suite] = [runner, ...tests[suite] ?? []];
    }
  }
  return paths;
}

function testFiles(path) {
  const files = fs.isDirectory(path) ? fs.list(path).map((name) => fs.join(path, name)) : [path];
  return files.filter((file) => file.endsWith('.js') && fs.isFile(file));
}

/** Returns the obstacles in the files themselves, as pairs of file and name. */
function findObstacles(files) {
  const report = fs.getTempFile();
  const command = '"$0" --javascript.startup-directory js check --json "$@" >"$REPORT"';
  internal.executeExternalAndWait('sh', ['-c', command, program, ...files], false, 0, [`REPORT=${report}`]);

  const findings = JSON.parse(fs.read(report))
    .map(({ file, message }) => [file, message.replace(/ has no translation.*/, '')])
    .filter(([file, name]) => files.includes(file) && !OF_THE_SERVER.test(name) && !OF_THE_FRAMEWORK.test(name));
  const seen = PATTERNS.flatMap(([name, path, text]) => {
    return files.filter((file) => path.test(file) && text.test(fs.read(file))).map((file) => [file, name]);
  });
  return [...findings, ...seen];
}

function shortName(obstacle) {
  if (/telemetrics/i.test(obstacle)) {
    return 'telemetry';
  }
  return obstacle === 'arango.fuzzRequests' ? 'fuzzer' : obstacle.replace(/^the (name|module) /, '');
}

/** Returns the row of a job that has run with both shells. The recorded result has the size of its sample. */
function outcome({ state, differences }) {
  if (differences > 0) {
    return 'different results';
  }
  return state.startsWith('same results in') ? 'same results in a sample' : 'same results';
}

/** Returns a table with one row for each outcome, and one for each set of missing features. */
function table(jobs) {
  const compared = jobs.filter((job) => job.result);
  const blocked = jobs.filter((job) => job.lacks);
  const outcomes = _.groupBy(compared, (job) => outcome(job.result));
  const gaps = _.groupBy(blocked, (job) => `lacks ${job.lacks}`);

  const rows = [outcomes, gaps].flatMap((groups) => Object.keys(groups).sort().map((state) => {
    const names = groups[state].map((job) => `${job.title.replace(' | ', ' (')})`);
    return `| ${state} | ${names.join(', ')} |\n`;
  }));
  return `${HEADER}\n|---|---|\n${rows.join('')}`;
}

const paths = suitePaths();
const known = {};
const obstaclesOf = (folder) => known[folder] ??= testFiles(folder).length > 0 ? findObstacles(testFiles(folder)) : [];

const results = JSON.parse(fs.read(settings.results));
const missingFeatures = new Map();
let hasDifferences = false;
for (const [name, job] of yaml.load(fs.read(settings.definitions)).flatMap(Object.entries)) {
  const type = job?.options?.type ?? 'both';
  const title = `\`${name}\` | ${type}${job?.options?.suffix ? `, ${job.options.suffix}` : ''}`;
  // The tests of the C++ code need no shell, and a nightly job may repeat another.
  if (name.startsWith('gtest') || missingFeatures.has(title)) {
    continue;
  }

  const otherDeployment = { single: /-cluster/, cluster: /-noncluster/ }[type];
  const isOfJob = (file) => !otherDeployment?.test(file);
  const suites = (job?.suites ?? [name]).map((entry) => {
    const [suite, own] = typeof entry === 'string' ? [entry, {}] : Object.entries(entry)[0];
    // Some suites register only in maintainer mode.
    const sources = paths[suite] ?? [`tests/js/client/${suite}`];
    const files = sources.filter((path) => path.startsWith('tests/')).flatMap(testFiles).filter(isOfJob);
    return { name: suite, sources, files, options: { cluster: type === 'cluster', ...job?.args, ...own?.args } };
  });

  if (settings.compares && title.includes(settings.filter ?? '')) {
    const result = compareJob(suites, settings.sample);
    print(`${title}: ${result.state}`);
    hasDifferences ||= result.differences > 0;
    if (result.tests > 0) {
      results[title] = { ...result, state: result.state + (type === 'both' ? ' on a single server' : '') };
    }
    fs.write(settings.results, `${JSON.stringify(results, null, 2)}\n`);
  }
  missingFeatures.set(title, () => {
    const found = suites.flatMap((suite) => suite.sources).flatMap((folder) => obstaclesOf(folder));
    const names = _.uniq(found.filter(([file]) => isOfJob(file)).map(([, obstacle]) => shortName(obstacle)));
    return names.sort().slice(0, 3).join(', ') + (names.length > 3 ? ', …' : '');
  });
}

// The check of all tests takes minutes, so a run of some jobs leaves the table for later.
if (!settings.filter) {
  const jobs = [...missingFeatures].map(([title, find]) => ({ title, result: results[title], lacks: find() }));
  const before = fs.read(settings.guide).split(HEADER)[0];
  fs.write(settings.guide, before + table(jobs));
}
internal.exit(hasDifferences ? 1 : 0);
