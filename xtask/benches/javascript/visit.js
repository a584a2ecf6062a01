// Counts the nodes of a dump of the agency, which TREE_FILE names.
const fs = require('fs');

function countNodes(node) {
  let count = 1;
  if (Array.isArray(node)) {
    node.forEach(element => { count += countNodes(element); });
  } else if (node !== null && typeof node === 'object') {
    for (const key of Object.keys(node)) {
      count += countNodes(node[key]);
    }
  }
  return count;
}

const tree = JSON.parse(fs.readFileSync(process.env.TREE_FILE, 'utf8'));
print(countNodes(tree));
