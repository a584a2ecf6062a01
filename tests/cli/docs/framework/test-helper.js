const { Manager } = require("@arangodb/testutils/agency");

const inherited = () => ({ agencyMgr: new Manager(JSON.parse(internal.env.INSTANCEINFO).options) });
exports.getInstanceInfo = () => ("instanceManager" in global ? global.instanceManager : inherited());
