/** How old the data on the page is, and whether it still counts as current. Times are in milliseconds. */

/** The time without an answer after which agencysh counts as silent. */
const SILENCE_LIMIT_MILLIS = 5000;

/**
 * What agencysh says about a running agency. The times are on its own clock; see `FreshnessReport` in freshness.rs.
 * @typedef {object} Freshness
 * @property {number} now
 * @property {number} answered_at
 * @property {number} read_at
 * @property {number} valid_since
 * @property {boolean} is_silent
 * @property {string | null} error
 */

/**
 * The outcome of the polls so far.
 * @typedef {object} Connection
 * @property {number} answeredAt when agencysh has last answered, by `Date.now`
 * @property {Freshness | null} freshness from that answer; `null` for a dump
 * @property {string | null} error why the polls since then have failed
 */

/**
 * Why the data is not current.
 * @typedef {object} Staleness
 * @property {"disconnected" | "silent" | "unreadable" | "outdated"} kind
 * @property {number} [silence] how long there has been no answer
 * @property {string | null} [error]
 */

/**
 * Returns why a report is not current, or `null` if it is.
 * @param {Connection | null} connection `null` for a page in a file
 * @param {number | null} readAt when the state of the report was read; `null` for a past moment, which does not age
 * @returns {Staleness | null}
 */
export function stalenessOf(connection, readAt) {
    if (!connection) return null;

    const { answeredAt, freshness, error } = connection;
    const silence = Date.now() - answeredAt;
    if (error !== null || silence > SILENCE_LIMIT_MILLIS) return { kind: "disconnected", silence, error };
    if (!freshness) return null;

    if (freshness.is_silent) {
        return { kind: "silent", silence: freshness.now - freshness.answered_at + silence, error: freshness.error };
    }
    if (freshness.error !== null) return { kind: "unreadable", error: freshness.error };
    return readAt !== null && readAt < freshness.valid_since ? { kind: "outdated" } : null;
}

/**
 * The time since a moment on the clock of agencysh.
 * @param {Connection & { freshness: Freshness }} connection
 * @param {number} moment
 * @returns {number}
 */
export function ageOf({ answeredAt, freshness }, moment) {
    // a report may have been read after the last poll
    return Math.max(0, freshness.now - moment + Date.now() - answeredAt);
}
