/** The value and the last writes of the node that is selected in the tree. */

import { element, memoized, setChildren } from "./dom.js";
import { at, keysOf, overlaps } from "./tree.js";
import { count, duration, lines, plain, preview, time, timestamp, writer } from "./text.js";
import { link } from "./route.js";
import { copyButton, isolated } from "./parts.js";

/** Longest value that is shown as a whole, in characters. */
const MAX_VALUE_CHARS = 200_000;

const MAX_WRITES = 20;

export function detailsPane() {
    let path;
    let value;
    const jsonOf = memoized(value => JSON.stringify(value, null, 2));
    const writesOf = memoized(lastWrites);

    const crumbs = element("nav", { class: "crumbs", "aria-label": "Path" });
    const copyPath = copyButton("Copy path", () => path);
    const copyValue = copyButton("Copy value", () => typeof value === "string" ? value : jsonOf(value));
    const actions = element("p", { class: "actions" });
    const text = element("pre", { tabindex: 0, "aria-label": "Value" });
    const writeList = element("ol", { class: "writes" });
    const node = element("section", { class: "details-pane", "aria-label": "Selected node" });
    const showValue = memoized(value => setChildren(text, shortened(jsonOf(value))));

    function update({ tree, entries, position, now }, selectedPath) {
        path = selectedPath;
        value = at(tree, ...keysOf(path));
        const exists = value !== undefined;
        const writes = writesOf(entries, position, path);
        const note = text => element("p", { class: "muted" }, text);

        setChildren(crumbs, keysOf(path).map(crumb));
        setChildren(actions, copyPath, exists && copyValue);
        setChildren(writeList, writes.map(write => writeItem(write, path)));

        const content = exists
            ? [dateLine(timestamp(value), now), showValue(value)]
            : note("This key does not exist at this moment.");
        const history = [element("h2", {}, "Last writes"), writes.length > 0 ? writeList : note("None in the log.")];
        setChildren(node, crumbs, actions, content, entries.length > 0 && history);
    }

    return { node, update };
}

function crumb(key, index, keys) {
    const path = `/${keys.slice(0, index + 1).join("/")}`;
    return element("a", { href: link("tree", { path }) }, isolated(plain(key, 100)));
}

function shortened(text) {
    if (text.length <= MAX_VALUE_CHARS) return lines(text);

    const rest = count(text.length - MAX_VALUE_CHARS, "more character");
    return `${lines(text.slice(0, MAX_VALUE_CHARS))}\n… ${rest}; Copy value copies all`;
}

function dateLine(millis, now) {
    if (millis === null) return null;

    const distance = `${duration(now - millis)} ${millis > now ? "later" : "earlier"}`;
    return element("p", {},
        element("span", { class: "date" }, `${time(millis)} UTC`),
        Boolean(now) && [" ", element("span", { class: "muted" }, distance)]);
}

function writeItem({ entry, effect }, path) {
    return element("li", {},
        element("a", { href: link("tree", { path, at: entry.index }) }, time(entry.time) || `entry ${entry.index}`),
        " ",
        element("span", { class: "muted" }, element("bdi", { title: plain(entry.client) }, writer(entry.client))),
        element("code", {}, isolated(effect)));
}

/** The entries before `position` that concern a path, the latest first. */
function lastWrites(entries, position, path) {
    const writes = [];
    for (let index = position - 1; index >= 0 && writes.length < MAX_WRITES; index--) {
        const effect = effectOn(path, entries[index].changes);
        if (effect) writes.push({ entry: entries[index], effect });
    }
    return writes;
}

/** The new value at or below a path as text; undefined if the changes do not concern it. */
function effectOn(path, changes) {
    for (const change of changes.filter(change => overlaps(change.path, path))) {
        const below = keysOf(path).slice(keysOf(change.path).length);
        const [before, after] = [change.before, change.after].map(value => at(value, ...below));
        if (before === undefined && after === undefined) continue;

        const name = below.length ? "" : change.path.slice(path.length + 1);
        return `${plain(name, 100)} ${after === undefined ? "removed" : preview(after, 100)}`;
    }
}
