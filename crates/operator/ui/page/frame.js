/** The parts around each view: header, notices and navigation. */

import { element, setAttributes, setChildren } from "./dom.js";
import { count, millis, plain, time } from "./text.js";
import { link } from "./route.js";
import { icon, isolated } from "./parts.js";
import { IMPACTS } from "./problems.js";

export function pageHeader(source) {
    const status = element("span", { class: "connection", role: "status" });
    const node = element("header", {},
        element("span", { class: "brand" }, "agencysh"),
        element("span", { class: "source", title: plain(source) }, isolated(plain(source, 100))),
        status);

    function update(state) {
        const [level, label] = connectionStatus(state);
        setChildren(status, element("span", { class: `status ${level}` }, label));
    }

    return { node, update };
}

/** Class and label of the status in the header. */
function connectionStatus({ model, isConnected }) {
    if (!isConnected) return ["error", "Disconnected"];
    if (model.live) return model.outage ? ["warning", "No updates"] : ["good", "Live"];
    if (!model.time) return ["", "Dump"];
    return ["", [element("span", { class: "extra" }, "Dump of "), `${time(model.time)} UTC`]];
}

/** Says when a view does not show the whole, latest state: what could not be read, and which moment it is. */
export function notices() {
    const node = element("div", { class: "notices" });
    const alert = text => element("p", { class: "notice-error", role: "alert" }, text);

    function update(state) {
        const { model, isConnected, error } = state;
        setChildren(node,
            !isConnected && alert("agencysh has ended, or the connection to it is lost. This is the last known state."),
            isConnected && error && alert(`This view could not be loaded: ${plain(error)}`),
            isConnected && model.outage && alert(`This is the last known state. ${gapText(model.outage)}`),
            gapsOf(state).map(gap => element("p", { class: "notice-gap" }, gapText(gap))),
            momentNotice(state));
    }

    return { node, update };
}

/** A missing log matters only to the views of the past; a truncated log also misleads the slider. */
function gapsOf({ model: { history_gap: logGap }, report: { gaps }, view, entries }) {
    const matters = entries.length > 0 || view === "events" || view === "changes";
    const isNew = logGap && !gaps.some(gap => gap.next_step === logGap.next_step);
    return matters && isNew ? [...gaps, logGap] : gaps;
}

function gapText(gap) {
    return plain(`Cannot read ${gap.what}: ${gap.reason}. Next: ${gap.next_step}`, 1000);
}

function momentNotice({ model, report, needs, view, params, index, isLoading }) {
    if (report.is_latest && index === undefined || needs === "history" || needs === "timeline") return null;

    const when = report.time === null ? "" : ` of ${time(millis(report.time))} UTC,`;
    const shown = report.is_latest ? "the latest state" : `the state${when} after entry ${report.index}`;
    const isSubstitute = model.moments && !isLoading && (report.is_latest || report.index !== index);

    return element("p", { class: "notice-past" },
        `This is ${shown}. `,
        isSubstitute && "This file has it only around events, not at the selected entry. ",
        element("a", { href: link(view, { ...params, at: null }) }, "Back to the latest"));
}

/** Links to the views that have a `label`. */
export function viewLinks(views) {
    const names = Object.keys(views).filter(name => views[name].label);
    const links = new Map(names.map(name => [name, element("a")]));
    const node = element("nav", { class: "views", "aria-label": "Views" });

    function update({ view, report: { impact, counts } }) {
        const badge = (number, level, noun) => number > 0
            && element("b", { class: `badge ${level}`, title: count(number, noun) }, number);
        const badges = {
            overview: badge(counts.problems, IMPACTS[impact]?.level, "problem"),
            jobs: badge(counts.open_jobs, "", "open job"),
        };

        for (const [name, anchor] of links) {
            const isCurrent = name === (views[view].parent ?? view);
            setAttributes(anchor, { href: link(name), "aria-current": isCurrent ? "page" : null });
            setChildren(anchor, icon(name), element("span", {}, views[name].label), badges[name]);
        }

        const isOffered = name => name !== "logs" || counts.logs > 0 || view === "logs";
        setChildren(node, [...links].map(([name, anchor]) => isOffered(name) && anchor));
    }

    return { node, update };
}
