/** The agency's tree. Keys can be any string, such as `__proto__`: only own properties are read. */

/** Whether a value is an integer that no number can hold. It has its digits as `rawJSON`. */
export const isLargeInteger = value => Boolean(JSON.isRawJSON?.(value));

export const isObject = value =>
    typeof value === "object" && value !== null && !Array.isArray(value) && !isLargeInteger(value);

/** Parses JSON without rounding its integers, where the browser can do that. */
export function parseJson(text) {
    // a reviver takes several times as long
    if (!JSON.rawJSON || !/[:,[]-?\d{16}/.test(text)) return JSON.parse(text);

    const isRounded = (value, source) => !Number.isSafeInteger(value) && /^-?\d+$/.test(source);
    return JSON.parse(text, (_key, value, { source }) => isRounded(value, source) ? JSON.rawJSON(source) : value);
}

export const child = (node, key) => isObject(node) && Object.hasOwn(node, key) ? node[key] : undefined;

/** The value below `node` at these keys; undefined if there is none. */
export const at = (node, ...keys) => keys.reduce(child, node);

export const keysOf = path => path.split("/").filter(Boolean);

export const members = node => isObject(node) ? Object.entries(node) : [];

/** Natural order: `s9` before `s10`. */
export const compareNames = new Intl.Collator("en", { numeric: true }).compare;

/** The number of log entries up to a log index. */
export function positionOf(entries, index) {
    let [low, high] = [0, entries.length];
    while (low < high) {
        const middle = (low + high) >> 1;
        if (entries[middle].index <= index) low = middle + 1;
        else high = middle;
    }
    return low;
}

/** The tree after `to` log entries, given the tree after `from`. Unchanged parts are shared. */
export function seek(tree, entries, from, to) {
    const copies = new Set();
    for (let position = from; position < to; position++) {
        for (const { path, after } of entries[position].changes) {
            tree = replaced(tree, keysOf(path), after, copies);
        }
    }
    for (let position = from; position > to; position--) {
        for (const { path, before } of [...entries[position - 1].changes].reverse()) {
            tree = replaced(tree, keysOf(path), before, copies);
        }
    }
    return tree;
}

/** The tree with another value at a path; undefined removes it. Changes nodes in `copies`, and adds copies to it. */
function replaced(tree, keys, value, copies) {
    if (keys.length === 0) return value ?? {};

    const copyOf = node => {
        if (copies.has(node)) return node;
        const copy = isObject(node) ? { ...node } : {};
        copies.add(copy);
        return copy;
    };

    const root = copyOf(tree);
    let node = root;
    for (const key of keys.slice(0, -1)) {
        const next = copyOf(child(node, key));
        define(node, key, next);
        node = next;
    }

    const last = keys.at(-1);
    if (value === undefined) delete node[last];
    else define(node, last, value);
    return root;
}

/** Assigns a member; an assignment to `__proto__` would not create one. */
function define(node, key, value) {
    Object.defineProperty(node, key, { value, enumerable: true, configurable: true, writable: true });
}

/** Differences between two trees that share unchanged parts, as `{ path, before, after }`. */
export function difference(before, after, path = "", changes = []) {
    if (before === after) return changes;
    if (!isObject(before) || !isObject(after)) {
        if (JSON.stringify(before) !== JSON.stringify(after)) changes.push({ path: path || "/", before, after });
        return changes;
    }

    for (const key of new Set([...Object.keys(before), ...Object.keys(after)])) {
        difference(child(before, key), child(after, key), `${path}/${key}`, changes);
    }
    return changes;
}

/** Whether one path is the other one or above it. */
export const overlaps = (a, b) => a === b
    || `${a}/`.startsWith(b === "/" ? b : `${b}/`)
    || `${b}/`.startsWith(a === "/" ? a : `${a}/`);
