/** The parts around each view: header, notices and navigation. */

import { element, setAttributes, setChildren } from "./dom.js";
import { count, duration, millis, plain, time } from "./text.js";
import { link } from "./route.js";
import { icon, isolated } from "./parts.js";
import { IMPACTS } from "./problems.js";

/** How the header and the notice show each reason for which the data is not current. */
const STALENESS = {
    disconnected: { level: "error", label: "Disconnected", text: "agencysh has ended, or does not answer" },
    silent: { level: "warning", label: "No updates", text: "The agency does not answer" },
    unreadable: { level: "warning", label: "No updates", text: "Cannot read the agency" },
    outdated: { level: "warning", label: "Outdated", text: "Waiting for a new diagnosis" },
};

export function pageHeader(source) {
    // the age is outside of the status, or screen readers would announce it every second
    const status = element("span", { role: "status" });
    const age = element("span");
    const node = element("header", {},
        element("span", { class: "brand" }, "agencysh"),
        element("span", { class: "source", title: plain(source) }, isolated(plain(source, 100))),
        element("span", { class: "connection" }, status, age));

    function update(state) {
        const [level, label] = connectionStatus(state);
        setChildren(status, element("span", { class: `status ${level}` }, label));
        setAttributes(age, { class: state.model.live ? "age muted" : "age muted extra" });
        setChildren(age, Number.isFinite(state.age) && state.age >= 0 && `${duration(state.age)} old`);
    }

    return { node, update };
}

/** Class and label of the status in the header. */
function connectionStatus({ model, staleness }) {
    if (staleness) return [STALENESS[staleness.kind].level, STALENESS[staleness.kind].label];
    if (model.live) return ["good", "Live"];
    if (!model.time) return ["", "Dump"];
    return ["", [element("span", { class: "extra" }, "Dump of "), `${time(model.time)} UTC`]];
}

/** Says when a view does not show the whole, latest state: what could not be read, and which moment it is. */
export function notices() {
    const node = element("div", { class: "notices" });
    const alert = text => element("p", { class: "notice-error", role: "alert" }, text);

    function update(state) {
        const { staleness, error } = state;
        setChildren(node,
            staleness && alert(stalenessText(staleness)),
            error && staleness?.kind !== "disconnected" && alert(`This view could not be loaded: ${plain(error)}`),
            gapsOf(state).map(gap => element("p", { class: "notice-gap" }, gapText(gap))),
            momentNotice(state));
    }

    return { node, update };
}

function stalenessText({ kind, error }) {
    return `${STALENESS[kind].text}${error ? `: ${plain(error, 1000)}` : ""}. This is the last known state.`;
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

function momentNotice({ report, needs, view, params, index, isMissing }) {
    if (report.is_latest && index === undefined || needs === "history" || needs === "timeline") return null;
    if (isMissing) return null;

    const when = report.time === null ? "" : ` of ${time(millis(report.time))} UTC,`;
    const shown = report.is_latest ? "the latest state" : `the state${when} after entry ${report.index}`;

    return element("p", { class: "notice-past" },
        `This is ${shown}. `,
        element("a", { href: link(view, { ...params, at: null }) }, "Back to the latest"));
}

/** Takes the place of a view at a moment for which a file has no diagnosis, and links to the nearest that have one. */
export function missingMomentView() {
    const node = element("div", { class: "loading" });

    function update({ model: { moments }, view, params, index }) {
        const linkTo = (at, text) => element("p", {}, element("a", { href: link(view, { ...params, at }) }, text));
        const earlier = moments.findLast(moment => moment < index);
        const later = moments.find(moment => moment > index) ?? null;
        setChildren(node,
            element("p", {}, `This file has no room for the diagnosis after entry ${index}. `,
                "Tree and Changes have every moment, and so has the page that agencysh ui serves for the dump."),
            earlier !== undefined && linkTo(earlier, `Earlier: entry ${earlier}`),
            linkTo(later, later === null ? "Later: the latest state" : `Later: entry ${later}`));
    }

    return { node, update };
}

/** Links to the views that have a `label`. */
export function viewLinks(views) {
    const names = Object.keys(views).filter(name => views[name].label);
    const links = new Map(names.map(name => [name, element("a")]));
    const node = element("nav", { class: "views", "aria-label": "Views" });

    function update({ view, isMissing, report: { impact, counts } }) {
        const badge = (number, level, noun) => number > 0 && !isMissing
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
