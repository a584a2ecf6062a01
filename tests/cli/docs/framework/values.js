jsunity.run(() => ({
  testRoot() {
    assertEqual("team", require("@arangodb/test-helper").getInstanceInfo().agencyMgr.getStructure().root);
  },
}));
return jsunity.done();
