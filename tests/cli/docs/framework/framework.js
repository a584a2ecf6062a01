// Runs the files of a suite: SUITE [--test FILE]. It finds its modules and tests by searching for *.js.
const sourcesIn = (folder) => fs.list(folder).filter((name) => name.endsWith(".js"));

const options = {};
for (const name of sourcesIn("js/client/modules/@arangodb/testutils")) {
  require(`@arangodb/testutils/${name}`).addDefaults(options);
}
const { Manager } = require("@arangodb/testutils/agency");
global.instanceManager = { agencyMgr: new Manager(options) };

const [suite, , only] = ARGUMENTS;
const folder = `tests/js/client/${suite}`;
for (const name of sourcesIn(folder).filter((name) => !only || name === only)) {
  print(`running ${name}`);
  assertTrue(jsunity.runTest(`${folder}/${name}`));
}
