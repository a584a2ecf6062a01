// Calls of arangojs against the coordinator at URL: node arangojs.mjs URL
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { Database } from "arangojs";

const url = process.argv[2];
const counts = { ok: 0, failed: 0 };

async function call(name, run) {
  try {
    const result = await run();
    counts.ok += 1;
    return result;
  } catch (error) {
    counts.failed += 1;
    console.log(`failed  ${name}: ${error.errorNum ?? error.name}: ${error.message}`);
  }
}

async function failsWith(number, name, run) {
  const seen = await run().then(() => "no error", (error) => error.errorNum);
  counts[seen === number ? "ok" : "failed"] += 1;
  if (seen !== number) console.log(`failed  ${name}: ${seen} instead of ${number}`);
}

const system = new Database(url);
await call("login", () => system.login("root", ""));
await call("renewAuthToken", () => system.renewAuthToken());

const callsWithoutArguments = [
  "acquireHostList", "version", "engine", "time", "status", "availability", "supportInfo", "getLicense",
  "getClusterImbalance", "get", "exists", "listDatabases", "listUserDatabases", "listCollections", "listUsers",
  "getLogEntries", "listLogMessages", "getLogLevel", "listPendingJobs", "listCompletedJobs",
];
for (const name of callsWithoutArguments) {
  await call(name, () => system[name]());
}
await call("setLogLevel", () => system.setLogLevel({ agency: "DEBUG" }));

await call("createUser", () => system.createUser("bob", "x"));
await call("updateUser", () => system.updateUser("bob", { active: true }));
await call("getUser", () => system.getUser("bob"));
const shop = await call("createDatabase", () => system.createDatabase("shop2", [{ username: "bob" }]));
await call("setUserAccessLevel", () => system.setUserAccessLevel("bob", { database: "shop2" }, "ro"));
await call("getUserAccessLevel", () => system.getUserAccessLevel("bob", { database: "shop2" }));
await call("getUserDatabases", () => system.getUserDatabases("bob", true));
await call("clearUserAccessLevel", () => system.clearUserAccessLevel("bob", { database: "shop2" }));

const orders = await call("createCollection", () => shop.createCollection("orders", { numberOfShards: 2 }));
for (const name of ["get", "exists", "properties", "shards", "indexes"]) {
  await call(`collection ${name}`, () => orders[name]());
}
const index = await call("ensureIndex", () => orders.ensureIndex({ type: "persistent", fields: ["customer"] }));
await call("index", () => orders.index(index.id));
await call("dropIndex", () => orders.dropIndex(index.id));

const plan = await call("computeClusterRebalance", () => system.computeClusterRebalance({ moveFollowers: true }));
await call("executeClusterRebalance", () => system.executeClusterRebalance(plan.moves));

const saved = await call("save", () => orders.save({ x: 1 }));
await call("document", () => orders.document(saved._key));
await call("a query in batches", async () => (await shop.query("FOR i IN 1..3 RETURN i", {}, { batchSize: 1 })).all());

await failsWith(9, "a stream transaction", () => shop.beginTransaction(orders));
await failsWith(1203, "an unknown collection", () => shop.collection("nope").get());
await failsWith(1228, "an unknown database", () => system.database("nope").version());

await call("drop", () => orders.drop());
await call("dropDatabase", () => system.dropDatabase("shop2"));
await call("removeUser", () => system.removeUser("bob"));

const manifest = createRequire(import.meta.url).resolve("arangojs").replace(/arangojs\/.*/, "arangojs/package.json");
console.log(`arangojs ${JSON.parse(readFileSync(manifest)).version}: ${counts.ok} passed, ${counts.failed} failed`);
process.exit(counts.failed ? 1 : 0);
