// Lists what the client's modules in a checkout of ArangoDB export, but scripts cannot reach. Run it in that checkout.
'use strict';

const fs = require('fs');
const internal = require('internal');
const shell = require('@arangodb');

const FOLDERS = ['js/client/modules/@arangodb', 'js/common/modules/@arangodb'];

/** Our objects that stand for the instances of ArangoDB's classes. */
const INSTANCES = {
  ArangoCollection: shell.db._create('members'),
  ArangoDatabase: shell.db,
  ArangoQueryCursor: shell.db._query('RETURN 1'),
  ArangoStatement: shell.db._createStatement('RETURN 1'),
};

/** Returns the value of an expression, or nothing if it throws or meets something without a translation. */
function attempt(expression) {
  try {
    return internal.executeScript(expression, undefined, 'members.js');
  } catch (error) {
    return undefined;
  }
}

function unreachableMembers(name, text) {
  const module = `require('@arangodb/${name}')`;
  const members = attempt(module) === undefined ? ['the module itself'] : [];
  for (const [, owner, member] of text.matchAll(/^(exports|\w+\.prototype)\.(\w+) = /gm)) {
    const instance = INSTANCES[owner.replace('.prototype', '')];
    const isMissing = owner === 'exports'
      ? attempt(`${module}.${member}`) === undefined
      : instance !== undefined && !(member in instance);
    if (isMissing) {
      members.push(`${owner}.${member}`);
    }
  }
  return members;
}

for (const folder of FOLDERS) {
  for (const file of fs.list(folder).filter((name) => name.endsWith('.js')).sort()) {
    const members = unreachableMembers(file.slice(0, -3), fs.read(fs.join(folder, file)));
    if (members.length > 0) {
      print(`${folder}/${file}: ${members.join(', ')}`);
    }
  }
}
