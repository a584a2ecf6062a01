// Gives Node.js the parts of arangosh that the maintenance tasks use on a dump. Runs at the root of ArangoDB's tree.

const fs = require("node:fs");
const Module = require("node:module");
const path = require("node:path");

const modules = new Map();
for (const name of ["lodash", "semver"]) {
  modules.set(name, require(path.resolve("js/node/node_modules", name)));
}
modules.set("internal", { version: "3.12.0" });
modules.set("fs", {
  isFile: fs.existsSync,
  join: path.join,
  listTree: fs.readdirSync,
  makeAbsolute: path.resolve,
  read: (file) => fs.readFileSync(file, "utf8"),
  write: fs.writeFileSync,
});

const requireFromNode = Module.prototype.require;
Module.prototype.require = function (name) {
  return modules.get(name) ?? requireFromNode.call(this, name);
};

const format = (value) => (typeof value === "string" ? value : JSON.stringify(value));
global.print = (...values) => console.log(values.map(format).join(" "));
global.ARGUMENTS = process.argv.slice(2);
global.arango = { isConnected: () => false };
global.db = {};
