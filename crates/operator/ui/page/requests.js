/** Requests to the server of the page. Each has a timeout, and all responses are from the same model. */

import { parseJson } from "./tree.js";

/** The time without a byte after which a poll is given up. */
const POLL_TIMEOUT_MILLIS = 4000;

/** The same for a document. It adapts within these limits, because a large one takes the server a while. */
const MIN_TIMEOUT_MILLIS = 5000;
const MAX_TIMEOUT_MILLIS = 120_000;

/** Parameters in the address that are log indexes, and mean nothing in another model. */
const INDEX_PARAMETERS = ["at", "from"];

/**
 * The timeout of the next request, by the name of the document.
 * @type {Map<string, number>}
 */
const timeouts = new Map();

/**
 * The id of the model from which the first response came.
 * @type {string | null | undefined}
 */
let modelId;

/**
 * Asks what has changed since a position, and how old the data is.
 * @param {Record<string, string | number>} position
 * @returns {Promise<unknown>}
 */
export function requestUpdate(position) {
    return request("updates", position, POLL_TIMEOUT_MILLIS);
}

/**
 * Loads a document for the moment after a log entry, or else the latest one.
 * @param {string} name
 * @param {number} [index]
 * @returns {Promise<unknown>}
 */
export async function requestDocument(name, index) {
    const start = performance.now();
    try {
        return await request(name, index === undefined ? {} : { at: index }, timeouts.get(name) ?? MIN_TIMEOUT_MILLIS);
    } finally {
        const needed = 2 * (performance.now() - start);
        timeouts.set(name, Math.min(Math.max(needed, MIN_TIMEOUT_MILLIS), MAX_TIMEOUT_MILLIS));
    }
}

/**
 * Loads the page again. The result stays pending, so that nothing more is shown meanwhile.
 * @returns {Promise<never>}
 */
export function reloadPage() {
    location.reload();
    return new Promise(() => {});
}

/**
 * @param {string} name
 * @param {Record<string, string | number>} parameters
 * @param {number} timeoutMillis the longest silence of the server
 * @returns {Promise<unknown>}
 */
async function request(name, parameters, timeoutMillis) {
    const controller = new AbortController();
    const startTimer = () => setTimeout(() => controller.abort(), timeoutMillis);
    let timer = startTimer();
    const progress = new TransformStream({
        transform(chunk, output) {
            clearTimeout(timer);
            timer = startTimer();
            output.enqueue(chunk);
        },
    });

    try {
        // a browser's cache makes the requests of several tabs for the same address wait for each other
        const response = await fetch(address(name, parameters), { signal: controller.signal, cache: "no-store" });
        if (response.status === 403) throw new Error("open the address that agencysh ui has printed");
        if (!response.ok) throw new Error(`${name}: HTTP status ${response.status}`);

        const id = response.headers.get("x-agencysh-model");
        if (id === null) throw new Error("another program answers at this address");
        modelId ??= id;
        if (id !== modelId) return await startAnew();

        return parseJson(await new Response(response.body?.pipeThrough(progress)).text());
    } catch (error) {
        throw controller.signal.aborted ? new Error("no response in time") : error;
    } finally {
        clearTimeout(timer);
    }
}

/**
 * An address on the server, with the token of the page.
 * @param {string} name
 * @param {Record<string, string | number>} parameters
 * @returns {string}
 */
function address(name, parameters) {
    const query = new URLSearchParams(location.search);
    for (const [key, value] of Object.entries(parameters)) query.set(key, String(value));
    return `${name}?${query}`;
}

/**
 * Opens the same view at the latest state of the new model.
 * @returns {Promise<never>}
 */
function startAnew() {
    const [view, query] = location.hash.slice(1).split("?");
    const params = new URLSearchParams(query);
    for (const key of INDEX_PARAMETERS) params.delete(key);

    history.replaceState(null, "", params.size > 0 ? `#${view}?${params}` : `#${view}`);
    return reloadPage();
}
