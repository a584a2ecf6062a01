// Counts the shards whose servers in Current are not those of the Plan. TREE_FILE names a dump of the agency.
const fs = require('fs');
const { Plan, Current } = JSON.parse(fs.readFileSync(process.env.TREE_FILE, 'utf8')).arango;

let shards = 0;
const differing = [];
for (const [database, collections] of Object.entries(Plan.Collections)) {
  for (const [id, collection] of Object.entries(collections)) {
    Object.keys(collection.shards).forEach(shard => {
      const planned = collection.shards[shard];
      const current = Current.Collections[database][id][shard].servers;
      shards++;
      if (planned[0] !== current[0] || !planned.every(server => current.includes(server))) {
        differing.push(`${database}/${collection.name}/${shard}`);
      }
    });
  }
}
print(shards, differing.length);
