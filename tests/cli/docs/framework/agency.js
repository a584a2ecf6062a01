// A manager that, unlike the bundled one, knows its team.
class Manager {
  constructor(options) {
    this.team = options.team;
  }
  getStructure() {
    return { team: this.team };
  }
  set(path, value) {
    arango.POST("/_api/agency/write", [[{ [`arango/${path}`]: value }]]);
  }
  getAt(path) {
    const [tree] = arango.POST("/_api/agency/read", [["arango"]]);
    return _.get(tree.arango, path.split("/"));
  }
  casValue(key, deltaValue) {
    const before = this.getAt(key);
    this.set(key, before + deltaValue);
    return before;
  }
}

exports.Manager = Manager;
exports.addDefaults = (options) => { options.team = "shop"; };
