// Renews the table of ArangoDB's CI jobs: the result with both shells, or else what `agencysh check` finds in the
// tests. Run it in a checkout. Its argument has the settings of `update_jobs_table` in mod.rs.
'use strict';

const fs = require('fs');
const internal = require('internal');
const yaml = require('js-yaml');
const { compareJob } = require('./both_shells');

const settings = JSON.parse(ARGUMENTS[0]);
const program = settings.program;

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

const paths = suitePaths();
const known = {};
const obstaclesOf = (folder) => known[folder] ??= testFiles(folder).length > 0 ? findObstacles(testFiles(folder)) : [];

const results = JSON.parse(fs.read(settings.results));
const rows = new Map();
let hasDifferences = false;
for (const [name, job] of yaml.load(fs.read(settings.definitions)).flatMap(Object.entries)) {
  const type = job?.options?.type ?? 'both';
  const title = `\`${name}\` | ${type}${job?.options?.suffix ? `, ${job.options.suffix}` : ''}`;
  // The tests of the C++ code need no shell, and a nightly job may repeat another.
  if (name.startsWith('gtest') || rows.has(title)) {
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
  rows.set(title, () => {
    const found = suites.flatMap((suite) => suite.sources).flatMap((folder) => obstaclesOf(folder));
    const names = _.uniq(found.filter(([file]) => isOfJob(file)).map(([, obstacle]) => shortName(obstacle)));
    const listed = names.sort().slice(0, 3).join(', ') + (names.length > 3 ? ', …' : '');
    return _.compact([results[title]?.state, listed && `lacks ${listed}`]).join('; ') || 'not run';
  });
}

// The check of all tests takes minutes, so a run of some jobs leaves the table for later.
if (!settings.filter) {
  const table = [...rows].map(([title, state]) => `| ${title} | ${state()} |\n`).join('');
  const before = fs.read(settings.guide).split('| Job |')[0];
  fs.write(settings.guide, `${before}| Job | Deployment | State |\n|---|---|---|\n${table}`);
}
internal.exit(hasDifferences ? 1 : 0);
