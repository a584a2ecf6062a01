// A manager that, unlike the bundled one, keeps its keys below a root of its own.
class Manager {
  constructor(options) {
    this.root = options.root;
  }
  getStructure() {
    return { root: this.root };
  }
  set(path, value) {
    arango.POST("/_api/agency/write", [[{ [`${this.root}/${path}`]: value }]]);
  }
  getAt(path) {
    const [tree] = arango.POST("/_api/agency/read", [[this.root]]);
    return _.get(tree[this.root], path.split("/"));
  }
}

exports.Manager = Manager;
exports.addDefaults = (options) => { options.root = "team"; };
