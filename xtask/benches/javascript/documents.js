// Creates, filters, groups, sorts and serializes as many documents as DOCUMENTS says.
const count = Number(process.env.DOCUMENTS);
const documents = [];
for (let i = 0; i < count; i++) {
  documents.push({ _key: `key${i}`, value: (i * 7919) % 1000, group: `group${i % 100}`, tags: ['new', i % 7] });
}

const sums = {};
documents.filter(document => document.value % 2 === 0).forEach(document => {
  sums[document.group] = (sums[document.group] || 0) + document.value;
});
const largest = documents.filter(document => document.value > 900).sort((a, b) => b.value - a.value);
const keys = largest.map(document => document._key);

print(sums.group0, keys[0], JSON.stringify(documents).length);
