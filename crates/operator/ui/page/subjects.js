/** The collections that a raw write concerns: the tree knows them only by their ids and by the names of shards. */

import { at, child, keysOf, members } from "./tree.js";

const PLANNED = ["arango", "Plan", "Collections"];

/** Maps collection ids and shard names to `database/name`, even for dropped collections. */
export function collectionNames(tree, entries) {
    const names = new Map();
    const add = (database, id, collection) => {
        const name = child(collection, "name");
        if (typeof name !== "string") return;

        names.set(id, `${database}/${name}`);
        for (const [shard] of members(child(collection, "shards"))) names.set(shard, `${database}/${name}`);
    };

    for (const { changes } of entries) {
        for (const change of changes) forEachPlanned(change.path, change.before, add);
    }
    forEachPlanned("/", tree, add);
    return names;
}

/** Calls `visit` with the database, id and entry of each planned collection found in the value at a path. */
function forEachPlanned(path, value, visit) {
    const keys = keysOf(path);
    if (keys.length > PLANNED.length + 2 || PLANNED.some((key, depth) => depth < keys.length && keys[depth] !== key)) {
        return;
    }

    const [database, id] = keys.slice(PLANNED.length);
    const databases = database === undefined ? members(at(value, ...PLANNED.slice(keys.length))) : [[database, value]];
    for (const [name, collections] of databases) {
        for (const [key, entry] of id === undefined ? members(collections) : [[id, value]]) visit(name, key, entry);
    }
}

/** The names of the collections whose entry, shard or job a change writes. */
export function collectionsOf({ path, before, after }, names) {
    const keys = keysOf(path);
    const [, section, part, , id] = keys;
    const value = after ?? before;
    const candidates = [];

    if (part === "Collections" && id !== undefined) candidates.push(id);
    else if (part === "Collections" && keys.length === 4) candidates.push(...members(value).map(([key]) => key));
    else if (part === "Shards") candidates.push(keys[3]);
    else if (section === "Target") candidates.push(child(value, "collection"));
    else forEachPlanned(path, value, (_database, key) => candidates.push(key));

    return [...new Set(candidates.map(key => names.get(key)).filter(Boolean))];
}
