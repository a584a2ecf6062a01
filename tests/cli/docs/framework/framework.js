// Runs each file of a suite in a child shell: SUITE [--test FILE]. It searches for modules and tests in *.js.
const sourcesIn = (folder) => fs.list(folder).filter((name) => name.endsWith(".js"));

const options = {};
for (const name of sourcesIn("js/client/modules/@arangodb/testutils")) {
  require(`@arangodb/testutils/${name}`).addDefaults(options);
}
internal.env.INSTANCEINFO = JSON.stringify({ options });

const [suite, , only] = ARGUMENTS;
const folder = `tests/js/client/${suite}`;
for (const name of sourcesIn(folder).filter((name) => !only || name === only)) {
  print(`running ${name}`);
  const shell = internal.executeExternalAndWait("build/bin/arangosh", [
    `--server.endpoint=${arango.getEndpoint()}`,
    "--javascript.startup-directory=js",
    `--javascript.unit-tests=${folder}/${name}`,
  ]);
  assertEqual(0, shell.exit);
}
