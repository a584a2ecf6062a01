/** The slider that selects a moment in the log, with the events as marks. */

import { element, memoized, setAttributes, setChildren } from "./dom.js";
import { positionOf } from "./tree.js";
import { millis, plain, time } from "./text.js";
import { link, setParams } from "./route.js";

/** Events that are closer than this fraction of the slider's length share a mark. */
const MARK_DISTANCE = 1 / 150;

/** Number of events that the tooltip of a mark lists. */
const MAX_MARK_LINES = 6;

const SEVERITIES = ["error", "warning", "notice"];

export function timeline() {
    let state;
    let stops = [];

    const step = (label, symbol, target) => element("button", {
        class: "quiet",
        "aria-label": label,
        title: label,
        onclick: () => go(target()),
    }, symbol);
    const earlierStop = () => stops.findLast(stop => stop.position < state.position)?.position;
    const laterStop = () => stops.find(stop => stop.position > state.position)?.position;
    const previousEvent = step("Previous event", "«", earlierStop);
    const previous = step("Previous write", "‹", () => state.position - 1);
    const next = step("Next write", "›", () => state.position + 1);
    const nextEvent = step("Next event", "»", laterStop);

    const slider = element("input", {
        type: "range",
        min: 0,
        "aria-label": "Moment in the log",
        oninput: () => go(Number(slider.value)),
    });
    const marks = element("span", { class: "marks", onclick: goToMark });
    const track = element("span", { class: "track" });
    const moment = element("span", { class: "moment" });
    const since = element("button", {
        class: "since",
        title: "List the changes after this moment",
        onclick: listChanges,
    }, "Changes since");
    const latest = element("button", { class: "primary", onclick: () => go(state.entries.length) }, "Latest");
    const node = element("footer", { "aria-label": "Time" },
        previousEvent, previous, track, next, nextEvent, moment, since, latest);

    const showEvents = memoized((events, entries) => {
        stops = events.map(event => ({ event, position: positionOf(entries, event.last_index) }))
            .filter(stop => stop.position > 0)
            .sort((a, b) => a.position - b.position);
        setChildren(marks, marksOf(stops, entries.length));
    });

    function update(newState) {
        state = newState;
        const { model, entries, position, from, isLatest } = state;
        const entry = entries[position - 1];
        const label = entry
            ? [time(entry.time), `entry ${entry.index}`].filter(Boolean).join(" · ")
            : "before the first entry";

        setAttributes(node, { class: isLatest ? "timeline" : "timeline past" });
        setChildren(moment, label);
        showEvents(model.events, entries);

        const fromMark = from > 0 && element("i", { style: { left: `${100 * from / entries.length}%` } });
        setChildren(track, fromMark, marks, slider);
        setAttributes(slider, { max: entries.length, "aria-valuetext": label });
        slider.value = position;

        previousEvent.disabled = earlierStop() === undefined;
        previous.disabled = position === 0;
        next.disabled = isLatest;
        nextEvent.disabled = laterStop() === undefined;
        since.disabled = isLatest && !model.live;
        latest.disabled = isLatest;
    }

    function go(position) {
        const { entries } = state;
        const index = position === 0 ? entries[0].index - 1 : entries[position - 1]?.index;
        setParams({ at: position >= entries.length ? null : index });
    }

    function goToMark({ target }) {
        if (target.dataset.position) go(Number(target.dataset.position));
    }

    function listChanges() {
        location.hash = link("changes", { from: state.entries[state.position - 1]?.index, at: null });
    }

    return { node, update };
}

/** A mark stands for the worst of its events. The keyboard reaches them with the buttons next to the slider. */
function marksOf(stops, length) {
    const groups = Map.groupBy(stops, stop => Math.round(stop.position / length / MARK_DISTANCE));

    return [...groups.values()].map(group => {
        const rank = stop => SEVERITIES.indexOf(stop.event.severity);
        const worstFirst = group.toSorted((a, b) => rank(a) - rank(b));
        const [{ event, position }] = worstFirst;
        const lines = worstFirst.slice(0, MAX_MARK_LINES)
            .map(({ event }) => `${time(millis(event.time), false)} ${plain(event.text)}`);

        return element("span", {
            class: `event-mark ${event.severity}`,
            title: lines.join("\n"),
            "data-position": position,
            style: { left: `${100 * position / length}%` },
        });
    });
}
