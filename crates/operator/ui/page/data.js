/**
 * The documents that the program provides: from its server, or from the file that contains the page.
 *
 * Each is loaded when a view first needs it, so that the first view of a large cluster does not wait for its tree.
 */

import { parseJson, seek } from "./tree.js";
import { reloadPage, requestDocument, requestUpdate } from "./requests.js";

/** Maximum number of log entries of a running agency. */
const MAX_ENTRIES = 20_000;

/** Time from one poll of the server to the next. */
export const POLL_INTERVAL_MILLIS = 1000;

/**
 * Loads the timeline and the latest overview. Calls `onLoad` whenever the request for another document has ended, and
 * `onPoll` after each poll of the server.
 *
 * The `model` of the result is the timeline. `loadHistory` adds its `tree` and the `changes` of its entries.
 */
export async function openFeed(onLoad, onPoll) {
    const isFile = document.getElementById("timeline") !== null;
    const load = isFile ? unpack : requestDocument;
    const connection = isFile ? null : connectionOf(await requestUpdate({}));
    const [model, overview] = await Promise.all([load("timeline"), load("overview")]);

    const feed = { model, connection, report, loadHistory };
    const latestKey = () => `latest ${feed.connection?.freshness?.read_at}`;
    const slots = { overview: { key: latestKey(), report: overview }, details: {}, history: {} };

    /**
     * The report `overview` or `details` after a log entry, or the latest for `undefined`. Until it has arrived, the
     * result has the previous one, so that the page does not flicker while the slider moves.
     */
    function report(name, index) {
        const slot = slots[name];
        const wanted = isFile ? nearestInFile(feed.model, index) : index;
        fill(slot, wanted ?? latestKey(), async () => { slot.report = await load(name, wanted); });
        return slot;
    }

    function loadHistory() {
        fill(slots.history, "history", async () => {
            const loaded = await load("history");
            feed.model = withEntries({ ...feed.model, ...loaded }, feed.model.entries);
        });
        return slots.history;
    }

    /** Calls `receive` unless a slot has the document `key`. After a failure, it waits for a poll that succeeds. */
    async function fill(slot, key, receive) {
        if (slot.key === key) slot.error = null;
        // one request at a time: the moments that the slider passes meanwhile are skipped
        if (slot.key === key || slot.failedKey === key || slot.isLoading || feed.connection?.error) return;

        slot.isLoading = true;
        try {
            await receive();
            Object.assign(slot, { key, failedKey: null, error: null });
        } catch (error) {
            Object.assign(slot, { failedKey: key, error: error.message });
        }
        slot.isLoading = false;
        onLoad();
    }

    async function poll() {
        const interval = new Promise(resolve => setTimeout(resolve, POLL_INTERVAL_MILLIS));
        try {
            const update = await requestUpdate({ after: feed.model.index, events_version: feed.model.events_version });
            if (update.entries === null) await reloadPage();

            feed.model = withUpdate(feed.model, update);
            feed.connection = connectionOf(update);
            for (const slot of Object.values(slots)) slot.failedKey = null;
        } catch (error) {
            feed.connection = { ...feed.connection, error: error.message };
        }

        interval.then(poll);
        onPoll();
    }

    if (!isFile) poll();
    return feed;
}

function connectionOf({ freshness }) {
    return { answeredAt: Date.now(), freshness, error: null };
}

/** Returns the same model if nothing has changed. */
function withUpdate(model, { entries, events, events_version, history_gap }) {
    if (entries.length === 0 && events === null) return model;
    return withEntries({ ...model, events: events ?? model.events, events_version, history_gap }, entries);
}

/**
 * A file has reports only at `moments`. Picks the last up to `index`, or else the first, or else the latest state.
 * The report of another moment only provides the names of servers and collections.
 */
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

/** A document in the file, gzipped and in base64. Past moments have only details, which include the overview. */
function unpack(name, index) {
    const text = document.getElementById(index === undefined ? name : `details-${index}`).textContent;
    const bytes = Uint8Array.fromBase64?.(text) ?? Uint8Array.from(atob(text), letter => letter.charCodeAt(0));
    return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"))).text().then(parseJson);
}
