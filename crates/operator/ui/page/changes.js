/** The writes between two moments, and the difference between them. */

import { element, memoized, setAttributes, setChildren } from "./dom.js";
import { difference, seek } from "./tree.js";
import { count, plain, preview, previews, time, wordsOf, writer } from "./text.js";
import { link, setParams } from "./route.js";
import { isolated, pathLink, searchField } from "./parts.js";
import { collectionLink } from "./names.js";
import { collectionNames, collectionsOf } from "./subjects.js";

/** Number of changes that are listed at first, and that "Show more" adds. */
const FIRST_CHANGES = 200;
const MORE_CHANGES = 1000;

/** Longest value in the list. */
const MAX_VALUE_CHARS = 140;

const SIGNS = { added: "+", removed: "−", changed: "~" };

export function changesView() {
    const field = searchField("Collection, path or client");
    const eachWrite = element("button", { onclick: () => setParams({ net: null }) }, "Each write");
    const netOnly = element("button", { onclick: () => setParams({ net: 1 }) }, "Difference");
    const grouping = element("div", { class: "segments", role: "group", "aria-label": "Grouping" }, eachWrite, netOnly);
    const status = element("p", { class: "muted", role: "status" });
    const toolbar = element("div", { class: "toolbar" });

    const differenceList = element("ul");
    const differenceItem = element("li", {}, differenceList);
    const more = element("li", {}, element("button", { onclick: showMore }, "Show more"));
    const list = element("ol", { class: "entries", tabindex: 0 });
    const node = element("div", { class: "view" });

    const groupsOf = memoized(groupsBetween);
    const matchingGroups = memoized(matching);
    const namesOf = memoized(collectionNames);
    let state;
    let limit = FIRST_CHANGES;

    function update(newState) {
        state = newState;
        const { model, entries, from, position, params: { q = "", net } } = state;
        const groups = groupsOf(model.tree, entries, from, position, net);
        const names = namesOf(model.tree, entries);
        const matches = matchingGroups(groups, q, names);
        const total = matches.reduce((sum, group) => sum + group.changes.length, 0);

        field.update(q);
        setAttributes(eachWrite, { "aria-pressed": !net });
        setAttributes(netOnly, { "aria-pressed": Boolean(net) });
        setChildren(status, summary(total, state));
        setChildren(toolbar, element("h1", {}, "Changes"), field.node, grouping, from < position && status);

        if (total === 0) {
            const hasChanges = groups.some(group => group.changes.length > 0);
            setChildren(node, toolbar, element("p", { class: "empty" }, whyEmpty(state, hasChanges)));
            return;
        }

        const shown = firstChanges(matches, limit);
        if (net) setChildren(differenceList, shown[0].changes.map(change => changeItem(change, names)));
        setChildren(list, net ? differenceItem : shown.map(entry => entryItem(entry, names)), total > limit && more);
        setChildren(node, toolbar, list);
    }

    function showMore() {
        limit += MORE_CHANGES;
        update(state);
    }

    return { node, update };
}

/** The entries between two positions, the latest first; or their net effect as a single group of changes. */
function groupsBetween(latestTree, entries, from, to, isNet) {
    if (!isNet) return entries.slice(from, to).reverse();

    const treeAt = position => seek(latestTree, entries, entries.length, position);
    return [{ changes: difference(treeAt(from), treeAt(to)) }];
}

function matching(groups, query, names) {
    const words = wordsOf(query);
    if (words.length === 0) return groups;

    const reduced = groups.map(group => {
        const text = change => [change.path, group.client, collectionsOf(change, names)].join(" ").toLowerCase();
        return { ...group, changes: group.changes.filter(change => words.every(word => text(change).includes(word))) };
    });
    return reduced.filter(group => group.changes.length > 0);
}

/** The first groups, with at most `limit` changes in all. */
function firstChanges(groups, limit) {
    const shown = [];
    let left = limit;
    for (const group of groups) {
        if (left <= 0) break;

        if (group.changes.length > 0) shown.push({ ...group, changes: group.changes.slice(0, left) });
        left -= group.changes.length;
    }
    return shown;
}

function summary(total, { entries, from, position }) {
    const moment = position => {
        const entry = entries[position - 1];
        return entry ? time(entry.time) || `entry ${entry.index}` : "the beginning";
    };

    return [
        `${count(total, "change")} from ${moment(from)} to ${moment(position)}`,
        from > 0 && [" · ", element("a", { href: link("changes", { from: null }) }, "from the beginning")],
    ];
}

function whyEmpty({ model, from, position }, hasChanges) {
    if (model.entries.length === 0 && !model.live) {
        const command = element("code", {}, "agencysh ui BEFORE AFTER");
        return ["No changes are known. To compare two dumps: ", command];
    }
    if (hasChanges) {
        const clear = element("button", { class: "quiet", onclick: () => setParams({ q: null }) }, "Clear filter");
        return ["No change matches this filter. ", clear];
    }
    if (from < position) return "Nothing differs between these moments.";
    if (model.live && position === model.entries.length) return "No changes since then. New ones appear here.";
    return "The list begins at this moment: select a later one.";
}

function entryItem(entry, names) {
    const origin = [writer(entry.client), entry.time && `entry ${entry.index}`].filter(Boolean).join(" · ");
    const heading = element("h2", {},
        element("a", { href: link("changes", { at: entry.index }) }, time(entry.time) || `Entry ${entry.index}`),
        " ",
        element("span", { class: "muted" }, element("bdi", { title: plain(entry.client) }, origin)));

    return element("li", {}, heading, element("ul", {}, entry.changes.map(change => changeItem(change, names))));
}

function changeItem(change, names) {
    const { path, before, after } = change;
    const collections = collectionsOf(change, names);
    const kind = before === undefined ? "added" : after === undefined ? "removed" : "changed";
    const [old, current] = kind === "changed"
        ? previews(before, after, MAX_VALUE_CHARS)
        : [before, after].map(value => preview(value, MAX_VALUE_CHARS));

    return element("li", { class: `change ${kind}` },
        element("span", { class: "sign", "aria-hidden": true }, SIGNS[kind]),
        element("span", { class: "visually-hidden" }, kind),
        element("span", {},
            pathLink(path),
            collections.length === 1 && [" ", element("span", { class: "subject" }, collectionLink(collections[0]))]),
        element("span", { class: "values" },
            before !== undefined && element("del", {}, isolated(old)),
            after !== undefined && element("ins", {}, isolated(current))));
}
