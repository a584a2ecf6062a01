/**
 * The documents that the program provides: from its server, or from the file that contains the page.
 *
 * Each is loaded when a view first needs it, so that the first view of a large cluster does not wait for its tree.
 */

import { seek } from "./tree.js";

/** Maximum number of log entries of a running agency. */
const MAX_ENTRIES = 20_000;

/**
 * Loads the timeline and the latest overview, and calls `onChange` whenever more has arrived.
 *
 * The `model` of the result is the timeline. `loadHistory` adds its `tree` and the `changes` of its entries.
 */
export async function openFeed(onChange) {
    const isFile = document.getElementById("timeline") !== null;
    const load = isFile ? unpack : request;
    const [model, overview] = await Promise.all([load("timeline"), load("overview")]);

    const feed = { model, isConnected: true, error: null, report, loadHistory };
    const slots = { overview: { key: "latest 0", report: overview }, details: {} };
    let diagnoses = 0;
    let history;

    function fail(error) {
        feed.error = error.message;
    }

    /**
     * The report `overview` or `details` after a log entry, or the latest for `undefined`. Until it has arrived, the
     * result has the previous one, so that the page does not flicker while the slider moves.
     */
    function report(name, index) {
        const slot = slots[name];
        const wanted = isFile ? nearestInFile(feed.model, index) : index;
        const key = wanted ?? `latest ${diagnoses}`;

        // one request at a time: the moments that the slider passes meanwhile are skipped
        if (slot.key !== key && slot.failedKey !== key && !slot.isLoading) {
            slot.isLoading = true;
            load(name, wanted)
                .then(report => {
                    Object.assign(slot, { key, report, failedKey: null });
                    feed.error = null;
                })
                .catch(error => {
                    slot.failedKey = key;
                    fail(error);
                })
                .finally(() => {
                    slot.isLoading = false;
                    onChange();
                });
        }
        return { report: slot.report, isLoading: Boolean(slot.isLoading) };
    }

    function loadHistory() {
        history ??= load("history")
            .then(loaded => { feed.model = withEntries({ ...feed.model, ...loaded }, feed.model.entries); })
            .catch(fail)
            .finally(onChange);
    }

    if (!isFile) {
        const updates = new EventSource(address("updates", { after: model.index }));
        const on = (name, apply) => updates.addEventListener(name, event => {
            apply(event.data);
            onChange();
        });

        on("open", () => { feed.isConnected = true; });
        on("error", () => { feed.isConnected = false; });
        on("entries", data => { feed.model = withEntries(feed.model, JSON.parse(data)); });
        on("events", data => { feed.model = { ...feed.model, events: JSON.parse(data) }; });
        on("outage", data => { feed.model = { ...feed.model, outage: JSON.parse(data) }; });
        on("diagnosis", data => { diagnoses = Number(data); });
        updates.addEventListener("reload", () => location.reload());
    }
    return feed;
}

/** A file has reports only at `moments`. Picks the last up to `index`, or else the first, or else the latest state. */
function nearestInFile({ moments }, index) {
    return index === undefined ? undefined : moments.findLast(moment => moment <= index) ?? moments[0];
}

function withEntries(model, received) {
    const added = received.filter(entry => entry.index > model.index);
    if (added.length === 0) return model;

    const entries = [...model.entries, ...added].slice(-MAX_ENTRIES);
    const tree = model.tree && seek(model.tree, added, 0, added.length);
    return { ...model, entries, tree, index: added.at(-1).index };
}

/** An address on the server, with the token of the page. */
function address(name, parameters) {
    const ofPage = Object.fromEntries(new URLSearchParams(location.search));
    return `${name}?${new URLSearchParams({ ...ofPage, ...parameters })}`;
}

async function request(name, index) {
    const response = await fetch(address(name, index === undefined ? {} : { at: index }));
    if (!response.ok) throw new Error(`${name}: HTTP status ${response.status}`);
    return response.json();
}

/** A document in the file, gzipped and in base64. Past moments have only details, which include the overview. */
function unpack(name, index) {
    const text = document.getElementById(index === undefined ? name : `details-${index}`).textContent;
    const bytes = Uint8Array.fromBase64?.(text) ?? Uint8Array.from(atob(text), letter => letter.charCodeAt(0));
    return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"))).json();
}
