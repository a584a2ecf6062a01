// Times one feature in JavaScript. `xtask/src/bench/features/mod.rs` describes the arguments and the output.
/* global ARGUMENTS, print, V8_TO_VPACK, VPACK_TO_V8 */
const fs = require("fs");
const internal = require("internal");
const { db } = require("@arangodb");
const crypto = require("@arangodb/crypto");
const request = require("@arangodb/request");

/** @returns {object[]} */
const records = () => JSON.parse(fs.read("records.json"));
/** @returns {string} */
const text = () => fs.read("text.txt");
/** @returns {object} */
const manager = () => global.instanceManager.agencyMgr;
/** @returns {object} the handle of the agency's leader */
const agent = () => require("agency/agents").wait_until_ready();
/** @type {(collection: string) => object} */
const shard = (collection) => agent().cluster.shards(collection)[0];
/** @returns {object} */
const replicatedLog = () => require("agency/logs").get(manager().getAt("Bench/log"), { database: "logs" });

/** @type {(collections: object) => number} */
const countItems = (collections) => Object.values(collections).filter(({ name }) => name.startsWith("item")).length;

/** @type {(url: string) => number} */
const countResponse = (url) =>
  JSON.parse(request.post(url, { body: '[["/arango/Bench/large"]]' }).body)[0].arango.Bench.large.length;

/** @type {(log: object) => boolean} */
function raiseTerm(log) {
  const term = log.term();
  log.bump_term();
  return log.term() > term;
}

/** @type {(input: [object, object, object[]]) => boolean} */
function moveLeader([jobs, moved, servers]) {
  const from = moved.leader();
  const to = servers.find((server) => server !== from);
  jobs.move_shard(moved, { from, to }).wait_until_finished();
  return moved.leader() === to;
}

/** @type {(content: string) => boolean} */
function writeAndRead(content) {
  fs.write("copy.txt", content);
  return fs.read("copy.txt") === content;
}

/** @type {(count: number) => void} */
function logLines(count) {
  for (let i = 0; i < count; i++) {
    console.warn("item");
  }
}

/**
 * For each feature, what makes its input, which is not timed, and the call that is.
 * @type {Record<string, [() => any, (input: any) => unknown]>}
 */
const FEATURES = {
  "get": [manager, (agency) => agency.getAt("Bench/small").length],
  "get-large": [manager, (agency) => agency.getAt("Bench/large").length],
  "set": [manager, (agency) => agency.set("Bench/written", ["item"])],
  "set-large": [() => [manager(), records()], ([agency, list]) => agency.set("Bench/written", list)],
  "transaction": [() => [manager(), JSON.parse(fs.read("transaction.json"))], ([agency, list]) => agency.write(list)],
  "filter-plan": [manager, (agency) => countItems(agency.getAt("Plan/Collections/_system"))],
  "server-health": [() => shard("stored").leader(), (server) => server.health() === "GOOD"],
  "shard-leader": [() => shard("stored"), (stored) => stored.leader().role === "dbserver"],
  "log-leader": [replicatedLog, (log) => log.leader().role === "dbserver"],
  "logs-of": [() => require("agency/recovery"), (recovery) => recovery.logs_of("orders", { database: "logs" }).length],
  "create-log": [() => require("agency/logs"), (logs) => logs.create({ writeConcern: 2 }, { database: "logs" }).id > 0],
  "bump-term": [replicatedLog, raiseTerm],
  "recover": [() => require("agency/recovery"), (recovery) => !recovery.recover("orders", { database: "logs" })],
  "maintenance": [() => require("agency/servers"), (all) => [true, false].every((on) => !all.set_maintenance(on))],
  "move-shard": [() => [require("agency/jobs"), shard("moved"), agent().cluster.servers("dbserver")], moveLeader],
  "server-request": [agent, (server) => server.request("GET", "/_api/version").code === 200],
  "http": [() => `${agent().url}/_api/version`, (url) => request.get(url).status === 200],
  "http-large": [() => `${agent().url}/_api/agency/read`, countResponse],
  "document": [() => db._collection("stored"), (collection) => collection.document("one").tags.length],
  "query": [() => "FOR d IN stored FILTER d.rank >= 0 RETURN d", (query) => db._query(query).toArray().length],
  "insert": [() => [db._collection("inserted"), records()], ([collection, list]) => collection.insert(list).length],

  "json-parse": [() => fs.read("records.json"), (json) => JSON.parse(json).length],
  "json-stringify": [records, (list) => JSON.stringify(list).endsWith("}]")],
  "velocypack": [records, (list) => VPACK_TO_V8(V8_TO_VPACK(list)).length],
  "files": [text, writeAndRead],
  "process": [() => ["text.txt", "copy.txt"], (files) => internal.executeExternalAndWait("cp", files).exit === 0],
  "regex": [text, (content) => [...content.matchAll(/item\d+/g)].length],
  "sha256": [text, (content) => crypto.sha256(content).length],
  "base64": [text, (content) => internal.base64Decode(internal.base64Encode(content)).length === content.length],
  "jwt": [records, (list) => crypto.jwtDecode("key", crypto.jwtEncode("key", { list }, "HS256")).list.length],
  "random": [() => records().length, (length) => crypto.genRandomSalt(length).length],
  "logging": [() => records().length, logLines],
};

const budget = Number(ARGUMENTS[1]);
const [prepare, action] = FEATURES[ARGUMENTS[0]];
const input = prepare();

const durations = [];
let total = 0;
let result;
while (total < budget || (durations.length < 3 && total < 10 * budget)) {
  const started = internal.time();
  result = action(input);
  durations.push(internal.time() - started);
  total += durations[durations.length - 1];
}
print(JSON.stringify([durations, result]));
