// Prints a table of ArangoDB's CI jobs, with what `agencysh check` finds in their tests. Run it in a checkout.
// Its arguments are the file with the definitions of the jobs, and the program.
'use strict';

const fs = require('fs');
const internal = require('internal');
const yaml = require('js-yaml');

const [definitions, program] = ARGUMENTS;

/** The jobs whose suites have all been run in full on a real server. */
const RUN = ['replication_aql', 'server_secrets', 'shell_client_traffic'];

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

print('| Job | Deployment | State |\n|---|---|---|');
for (const [name, job] of yaml.load(fs.read(definitions)).flatMap(Object.entries)) {
  const type = job?.options?.type ?? 'both';
  const suites = (job?.suites ?? [name]).map((suite) => typeof suite === 'string' ? suite : Object.keys(suite)[0]);
  const otherDeployment = { single: /-cluster/, cluster: /-noncluster/ }[type];

  // Some suites register only in maintainer mode.
  const sources = suites.flatMap((suite) => paths[suite] ?? [`tests/js/client/${suite}`]);
  const found = sources.flatMap((folder) => obstaclesOf(folder));
  const names = _.uniq(found.filter(([file]) => !otherDeployment?.test(file)).map(([, name]) => shortName(name)));
  const listed = names.sort().slice(0, 3).join(', ') + (names.length > 3 ? ', …' : '');
  print(`| \`${name}\` | ${type} | ${listed || (RUN.includes(name) ? 'run' : 'no known obstacle')} |`);
}
