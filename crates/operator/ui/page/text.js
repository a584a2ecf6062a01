/** Values and times as text. */

import { isObject } from "./tree.js";

const INVISIBLE = /[\u0000-\u001f\u007f-\u009f\u200b-\u200f\u2028-\u202e\u2060-\u2069\ufeff]/g;

const escaped = text => text.replace(INVISIBLE, letter => `\\u${letter.charCodeAt(0).toString(16).padStart(4, "0")}`);

/** A text of several lines: other control characters and changes of the text direction become escapes. */
export const lines = text => text.split("\n").map(escaped).join("\n");

/** A name in one line, escaped like `lines`. */
export function plain(value, limit = 200) {
    const text = String(value?.rawJSON ?? value ?? "");
    const start = text.length > limit ? `${text.slice(0, limit)}…` : text;
    return escaped(start);
}

/** The beginning of a value as JSON, without visiting the rest. */
export function preview(value, limit = 120) {
    let text = "";
    const add = value => {
        if (text.length > limit) return;
        if (Array.isArray(value) || isObject(value)) {
            const isArray = Array.isArray(value);
            text += isArray ? "[" : "{";
            let separator = "";
            for (const key in value) {
                if (text.length > limit) break;
                text += separator + (isArray ? "" : `${JSON.stringify(key.slice(0, limit))}: `);
                separator = ", ";
                add(value[key]);
            }
            text += isArray ? "]" : "}";
        } else {
            text += JSON.stringify(typeof value === "string" ? value.slice(0, limit + 1) : value);
        }
    };
    add(value);
    return plain(text, limit);
}

/** Two values as JSON; long ones begin shortly before the first difference. */
export function previews(before, after, limit) {
    const [a, b] = [before, after].map(value => preview(value, 50 * limit));
    let same = 0;
    while (same < a.length && a[same] === b[same]) same++;

    const start = same > limit / 2 ? a.lastIndexOf(", ", same - 2) + 2 : 0;
    const shortened = text => (start ? "… " : "")
        + (text.length > start + limit ? `${text.slice(start, start + limit)}…` : text.slice(start));
    return [shortened(a), shortened(b)];
}

/** The server that wrote a log entry: its id is the first part of the client id. Empty if it is unknown. */
export const writer = client => client ? plain(client.split(":")[0], 60) : client === "" ? "agency" : "";

const twoDigits = number => String(number).padStart(2, "0");

/** A time in milliseconds since 1970, in UTC as in ArangoDB's logs. */
export function time(millis, withDate = true) {
    const date = new Date(millis);
    if (millis === null || millis === undefined || Number.isNaN(date.getTime())) return "";

    const clock = [date.getUTCHours(), date.getUTCMinutes(), date.getUTCSeconds()].map(twoDigits).join(":");
    return withDate ? `${date.toISOString().slice(0, 10)} ${clock}` : clock;
}

/** The time that a number or string denotes, in milliseconds since 1970; null for other values. */
export function timestamp(value) {
    if (typeof value === "string" && /^\d{4}-\d\d-\d\dT\d\d:\d\d/.test(value)) {
        const millis = Date.parse(value);
        return Number.isNaN(millis) ? null : millis;
    }
    if (typeof value !== "number") return null;

    // seconds, milliseconds, microseconds from 2001 to 2100
    const scale = [1000, 1, 0.001].find(scale => value * scale > 1e12 && value * scale < 4.1e12);
    return scale === undefined ? null : value * scale;
}

/** A duration in the largest unit in which it is at least 2, such as `3 min`, as in agencysh's messages. */
export function duration(millis) {
    const seconds = Math.abs(millis) / 1000;
    const units = [[86400, "days"], [3600, "h"], [60, "min"], [1, "s"]];
    const [size, unit] = units.find(([size]) => seconds >= 2 * size) ?? [1, "s"];
    return `${Math.floor(seconds / size)} ${unit}`;
}

/** Unix seconds, as in overviews and events, in milliseconds. */
export const millis = seconds => seconds === null ? null : seconds * 1000;

/** Formats when a state began (given in Unix seconds) and how long it has lasted: `15:09:23 UTC (for 4 min)`. */
export function since(seconds, now) {
    const begin = millis(seconds);
    const isToday = time(begin).slice(0, 10) === time(now).slice(0, 10);
    return `${time(begin, !isToday)} UTC${now >= begin ? ` (for ${duration(now - begin)})` : ""}`;
}

/** The words of a filter, in lower case. */
export const wordsOf = query => query.toLowerCase().split(/\s+/).filter(Boolean);

export const count = (number, noun) => `${number.toLocaleString("en")} ${noun}${number === 1 ? "" : "s"}`;
