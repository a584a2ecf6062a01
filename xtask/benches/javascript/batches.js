// Fill a collection in batches and read it back, as the set-up of most suites does.
const { db } = require("@arangodb");
db._drop("speed");
const collection = db._create("speed");
let documents = [];
for (let i = 0; i < 40000; i++) {
  documents.push({
    _key: "test" + i, value: i, group: "g" + (i % 17), tags: [i % 3, i % 5], nested: { even: i % 2 === 0 },
  });
  if (documents.length === 5000) {
    collection.insert(documents);
    documents = [];
  }
}
const rows = db._query("FOR d IN speed RETURN d").toArray();
db._drop("speed");
print(rows.filter(row => row.nested.even).length);
