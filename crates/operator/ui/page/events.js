/** What has happened, the latest first. */

import { element, memoized, setChildren } from "./dom.js";
import { count, millis, time, wordsOf } from "./text.js";
import { link } from "./route.js";
import { checkbox, icon, pagedList, searchField } from "./parts.js";
import { linked } from "./names.js";

export function eventsView() {
    const field = searchField("Collection, server or text");
    const onlyProblems = checkbox("trouble", "Only problems");
    const status = element("p", { class: "muted", role: "status" });
    const toolbar = element("div", { class: "toolbar" },
        element("h1", {}, "Events"), field.node, onlyProblems.node, status);
    const list = pagedList("events");
    const scroller = element("div", { class: "rows", tabindex: 0, role: "region", "aria-label": "Events" }, list.node);
    const node = element("div", { class: "view" });
    const matchingEvents = memoized(matching);

    function update(state) {
        const { model, report, params } = state;
        const shown = matchingEvents(model.events, report.servers, params.q ?? "", params.trouble);
        const part = shown.length === model.events.length ? "" : `${shown.length.toLocaleString("en")} of `;

        field.update(params.q ?? "");
        onlyProblems.update(params);
        setChildren(status, `${part}${count(model.events.length, "event")}, times in UTC`);
        list.update(shown, event => eventItem(event, state));
        setChildren(node, toolbar, shown.length > 0 ? scroller : element("p", { class: "empty" }, whyEmpty(model)));
    }

    return { node, update };
}

/** The events that match all words. Servers and collections match even if the text only counts them. */
function matching(events, servers, query, onlyProblems) {
    const words = wordsOf(query);
    const names = new Map(servers.map(server => [server.id, server.name]));
    const hasWords = event => {
        const serverNames = event.servers.map(id => names.get(id));
        const text = [event.text, event.collections, event.servers, serverNames, event.jobs].join(" ").toLowerCase();
        return words.every(word => text.includes(word));
    };

    const isShown = event => (!onlyProblems || event.severity !== "notice") && (words.length === 0 || hasWords(event));
    return events.filter(isShown).reverse();
}

function whyEmpty({ events }) {
    return events.length > 0 ? "No event matches these filters." : "No events are known.";
}

/** The events up to the selected moment, the latest first. */
export function eventsUntilNow({ model, report, isLatest }) {
    return model.events.filter(event => isLatest || event.index <= report.index).reverse();
}

/** An event, whose time links to the overview after it. Without `withDate`, the date is shown only for other days. */
export function eventItem(event, { report, entries, index, now }, withDate = true) {
    const when = millis(event.time);
    const isToday = time(when).slice(0, 10) === time(now).slice(0, 10);
    const label = time(when, withDate || !isToday) || `entry ${event.index}`;
    const isInLog = event.last_index >= entries[0]?.index;
    const moment = isInLog
        ? element("a", { href: link("overview", { at: event.last_index }), title: "Overview at this time" }, label)
        : element("span", { class: "muted" }, label);

    return element("li", { class: event.index > index ? "event later" : "event" },
        element("time", {}, moment),
        event.severity === "notice" ? element("span", { class: "icon" }) : icon(event.severity, event.severity),
        linked(event.text, { servers: report.servers, collections: event.collections }));
}
