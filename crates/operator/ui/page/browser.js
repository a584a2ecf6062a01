/** The whole tree, with search. */

import { element, memoized, setAttributes, setChildren } from "./dom.js";
import { at, child, compareNames, isLargeInteger, isObject, keysOf, members } from "./tree.js";
import { plain, preview, time, timestamp } from "./text.js";
import { setParams } from "./route.js";
import { isolated, searchField, virtualList } from "./parts.js";
import { detailsPane } from "./details.js";
import { collectionNames } from "./subjects.js";

const ROW_HEIGHT = 26;
const MAX_RESULTS = 1000;

const OPEN_SEPARATOR = "\n";

export function treeView() {
    const field = searchField("Search keys and values");
    const status = element("p", { class: "muted", role: "status" });
    const list = virtualList({
        rowHeight: ROW_HEIGHT,
        attributes: {
            class: "rows nodes", role: "tree", "aria-label": "Agency", onkeydown: onKeyDown, onclick: onClick,
        },
        afterRender: markSelection,
    });
    const details = detailsPane();
    const panes = element("div", { class: "panes" });
    const toolbar = element("div", { class: "toolbar" }, element("h1", {}, "Tree"), field.node, status);
    const node = element("div", { class: "view browser" }, toolbar, panes);

    const namesOf = memoized(namesById);
    const rowsOf = memoized((tree, open, query) => query ? search(tree, query, namesOf(tree)) : visible(tree, open));

    // paths of the open nodes; replaced instead of changed, so that `rowsOf` notices
    let open = new Set(["/arango"]);
    // these paths as the address has them, so that Back finds them
    let openInAddress;
    let state;
    let query;
    let path;
    let rows = [];
    let selected = -1;

    function update(newState) {
        const previous = { query, path, selected };
        state = newState;
        query = state.params.q ?? "";
        path = state.params.path ?? "/arango";

        if (state.params.open !== undefined && state.params.open !== openInAddress) {
            openInAddress = state.params.open;
            open = new Set(openInAddress.split(OPEN_SEPARATOR));
        }
        if (path !== previous.path) openParents();
        rows = rowsOf(state.tree, open, query);
        selected = rows.findIndex(row => row.path === path);

        field.update(query);
        const more = rows.length >= MAX_RESULTS ? ", there may be more" : "";
        setChildren(status, query && `${rows.length.toLocaleString("en")} found${more}`);
        details.update(state, path);

        const nothing = element("p", { class: "empty" }, "Nothing has this text in its key or value.");
        setChildren(panes, rows.length === 0 ? nothing : list.node, details.node);
        setAttributes(list.node, { "aria-activedescendant": selected >= 0 ? `node-${selected}` : null });

        // writes that only shift the selected node must not scroll back to it
        const isNewSelection = path !== previous.path || query !== previous.query || previous.selected < 0;
        const render = row => query ? resultItem(row) : treeItem(row, open.has(row.path));
        list.update(rows, render, isNewSelection ? selected : -1);
    }

    /** A link can lead to a node whose parents are closed. */
    function openParents() {
        const parents = keysOf(path).map((_, index, keys) => `/${keys.slice(0, index).join("/")}`);
        if (parents.some(parent => !open.has(parent))) open = new Set([...open, ...parents]);
    }

    /** Changes the items in place: a click that ends the selection of a text must not replace that text. */
    function markSelection(items, first) {
        for (const [offset, item] of items.entries()) {
            setAttributes(item, { id: `node-${first + offset}`, "aria-selected": first + offset === selected });
        }
    }

    function toggle(row) {
        open = new Set(open);
        if (!open.delete(row.path)) open.add(row.path);
    }

    function goTo(path) {
        openInAddress = [...open].join(OPEN_SEPARATOR);
        setParams({ path, open: openInAddress });
    }

    function onClick(event) {
        const clicked = event.target.closest(".node")?.dataset.key;
        const row = rows.find(row => row.path === clicked);
        if (!row) return;

        if (row.size && !query) toggle(row);
        goTo(row.path);
    }

    function onKeyDown(event) {
        const row = rows[selected];
        const select = index => rows[index] && goTo(rows[index].path);
        const selectParent = () => select(rows.findIndex(other => other.path === path.slice(0, path.lastIndexOf("/"))));
        const toggleSelected = () => {
            toggle(row);
            goTo(path);
        };
        const actions = {
            ArrowDown: () => select(selected + 1),
            ArrowUp: () => select(Math.max(0, selected - 1)),
            Home: () => select(0),
            End: () => select(rows.length - 1),
            ArrowRight: () => row?.size && (open.has(path) ? select(selected + 1) : toggleSelected()),
            ArrowLeft: () => row && (row.size && open.has(path) ? toggleSelected() : selectParent()),
            Enter: () => row?.size && toggleSelected(),
        };
        if (!actions[event.key] || event.ctrlKey || event.metaKey || event.altKey) return;

        event.preventDefault();
        actions[event.key]();
    }

    return { node, update };
}

function treeItem(row, isOpen) {
    const twisty = element("span", { class: row.size ? "twisty" : "twisty leaf" });
    return item(row, row.size ? isOpen : null, twisty, keyLabel("key", row.key));
}

function resultItem(row) {
    return item(row, null, element("span", { class: "twisty leaf" }), keyLabel("key result", row.path));
}

function item(row, isExpanded, ...label) {
    const attributes = {
        class: "node",
        role: "treeitem",
        "data-key": row.path,
        "aria-level": row.level + 1,
        "aria-expanded": isExpanded,
        style: { "padding-left": `${8 + row.level * 16}px` },
    };
    const content = row.size === undefined ? valueLabel(row.value) : element("span", { class: "muted" }, row.size);
    return element("div", attributes, label, content);
}

function keyLabel(className, text) {
    return element("span", { class: className }, element("bdi", { dir: "ltr" }, plain(text, 300)));
}

/** A scalar or the beginning of an array, with the date if it is a timestamp. */
function valueLabel(value) {
    const kind = isLargeInteger(value) ? "number" : typeof value;
    const type = value === null ? "null" : Array.isArray(value) ? "array" : kind;
    const millis = type === "number" ? timestamp(value) : null;

    return element("span", { class: `value ${type}` },
        isolated(preview(value, 100)),
        millis !== null && [" ", element("span", { class: "date" }, time(millis))]);
}

function nodeRow(path, key, value, level) {
    return { path, key, value, level, size: isObject(value) ? Object.keys(value).length : undefined };
}

/** The rows of the open nodes. */
function visible(tree, open) {
    const rows = [];
    const add = (node, path, level) => {
        for (const [key, value] of members(node).sort(([a], [b]) => compareNames(a, b))) {
            const row = nodeRow(`${path}/${key}`, key, value, level);
            rows.push(row);
            if (row.size && open.has(row.path)) add(value, row.path, level + 1);
        }
    };
    add(tree, "", 0);
    return rows;
}

/** The names that the other views show for the ids of servers and collections. */
function namesById(tree) {
    const names = collectionNames(tree, []);
    for (const [id, record] of members(at(tree, "arango", "Supervision", "Health"))) {
        if (typeof child(record, "ShortName") === "string") names.set(id, record.ShortName);
    }
    return names;
}

/** Nodes whose key, path or value contains a text, as it is stored or shown, or is the id of something of that name. */
function search(tree, text, names) {
    const wanted = text.toLowerCase();
    const named = new Set([...names].filter(([, name]) => name.toLowerCase() === wanted).map(([id]) => id));
    const has = text => text.toLowerCase().includes(wanted);
    const contains = value => {
        const stored = String(value?.rawJSON ?? value);
        const date = typeof value === "number" ? timestamp(value) : null;
        return has(stored) || named.has(stored) || (date !== null && has(time(date)))
            || (/[^ -~]|["\\]/.test(stored) && (has(plain(stored, Infinity)) || has(preview(stored, Infinity))));
    };
    const matches = value => {
        if (Array.isArray(value)) return value.some(matches);
        if (isObject(value)) return members(value).some(([key, value]) => contains(key) || matches(value));
        return contains(value);
    };

    const rows = [];
    const visit = (node, path) => {
        for (const key of Object.keys(node)) {
            if (rows.length >= MAX_RESULTS) return;

            const value = node[key];
            const isInner = isObject(value);
            const isInName = contains(key) || (wanted.includes("/") && contains(`${path}/${key}`));
            if (isInName || (!isInner && matches(value))) rows.push(nodeRow(`${path}/${key}`, key, value, 0));
            if (isInner) visit(value, `${path}/${key}`);
        }
    };
    visit(tree, "");
    return rows;
}
