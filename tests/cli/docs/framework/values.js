jsunity.run(() => ({
  testRoot() {
    assertEqual("team", instanceManager.agencyMgr.getStructure().root);
  },
}));
return jsunity.done();
