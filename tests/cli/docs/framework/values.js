jsunity.run(() => ({
  testTeam() {
    assertEqual("shop", require("@arangodb/test-helper").getInstanceInfo().agencyMgr.getStructure().team);
  },
}));
return jsunity.done();
