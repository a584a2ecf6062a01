/** The first screen: what is unavailable, since when, why, and what to do. */

import { element, setChildren } from "./dom.js";
import { count, duration, plain } from "./text.js";
import { link } from "./route.js";
import { disclosure, icon, pagedList, section } from "./parts.js";
import { collectionLink, linked } from "./names.js";
import { IMPACTS, harmBadge, problemItem } from "./problems.js";
import { eventItem, eventsUntilNow } from "./events.js";
import { jobItem } from "./jobs.js";

const FIRST_PROBLEMS = 20;
const LATEST_EVENTS = 8;

export function overviewView() {
    const headline = element("div", { class: "headline" });
    const totals = element("ul", { class: "totals" });
    const harmed = element("ul", { class: "card harmed", "aria-label": "Harmed collections" });
    const problems = pagedList("card problems", FIRST_PROBLEMS);
    const problemsSection = section("Problems", problems.node);
    const notes = pagedList("card problems", FIRST_PROBLEMS);
    const notesLabel = element("span");
    const notesFold = disclosure("notes", notesLabel, notes.node);
    const jobs = element("ol", { class: "card jobs" });
    const jobsSection = section("Open jobs", jobs);
    const events = element("ol", { class: "card events" });
    const eventsSection = section("Latest events (UTC)", events);
    const mainColumn = element("div", { class: "column" });
    const columns = element("div", { class: "columns" });
    const node = element("div", { class: "page" });

    function update(state) {
        const { report, report: { counts } } = state;
        const serious = report.problems.filter(problem => problem.severity !== "notice");
        const harmless = report.problems.filter(problem => problem.severity === "notice");
        const omitted = counts.problems - report.problems.length;
        const latest = eventsUntilNow(state).slice(0, LATEST_EVENTS);
        const render = problem => problemItem(problem, state);

        setChildren(totals, totalsOf(report));
        const isStale = state.staleness && report.is_latest;
        setChildren(headline, isStale ? staleTitle(state.staleness) : [title(report), totals]);
        setChildren(harmed, report.harmed.map(harmItem));

        // notes are folded away only if there is something worse to read
        problems.update(serious.length > 0 ? serious : harmless, render);
        notes.update(serious.length > 0 ? harmless : [], render);
        setChildren(notesLabel, `${count(harmless.length, "note")} without harm`);

        setChildren(jobs,
            report.open_jobs.map(job => jobItem(job, state)),
            counts.open_jobs > report.open_jobs.length && moreItem(link("jobs", { open: 1 }), "All open jobs"));
        setChildren(events,
            latest.map(event => eventItem(event, state, false)),
            moreItem(link("events"), "All events"));

        setChildren(mainColumn,
            report.problems.length > 0 && problemsSection,
            serious.length > 0 && harmless.length > 0 && notesFold,
            omitted > 0 && element("p", { class: "muted" },
                `${count(omitted, "more problem")}: agencysh doctor ${report.target.state}`),
            counts.open_jobs > 0 && jobsSection);
        setChildren(columns, mainColumn.hasChildNodes() && mainColumn, latest.length > 0 && eventsSection);
        setChildren(node, headline, report.harmed.length > 0 && harmed, columns);
    }

    return { node, update };
}

function title({ headline, impact, gaps, servers, harmed }) {
    const collections = harmed.flatMap(group => [...group.own, ...group.system]).map(collection => collection.name);
    const level = IMPACTS[impact]?.level ?? (gaps.length > 0 ? "notice" : "good");
    return element("h1", {}, icon(level), linked(headline, { servers, collections }));
}

/** What takes the place of a verdict that may no longer be true. */
function staleTitle({ kind, silence }) {
    const reasons = {
        disconnected: `agencysh has not answered for ${duration(silence)}`,
        silent: `the agency has not answered for ${duration(silence)}`,
        unreadable: "the agency cannot be read",
        outdated: "waiting for a new diagnosis",
    };
    return element("h1", {}, icon("warning"), `Cannot tell whether anything is unavailable: ${reasons[kind]}`);
}

function totalsOf({ servers, agency: { agents }, counts, supervision, is_whole: isWhole }) {
    const total = (key, href, text) => element("li", {}, element("a", { href, "data-key": key }, text));
    const part = (number, whole, noun) => `${number.toLocaleString("en")} of ${count(whole, noun)}`;
    const good = servers.filter(server => server.status === "GOOD").length;
    const reachable = agents.filter(agent => agent.reachable).length;
    const unknown = agents.filter(agent => !agent.reachable && agent.error === null).length;
    const agentsText = `${part(reachable, agents.length, "agent")} up${unknown > 0 ? `, ${unknown} unknown` : ""}`;
    const doubt = supervision && supervision !== "running" ? " when last checked" : "";
    const shardsText = `${part(counts.healthy_shards, counts.shards, "shard")} healthy${doubt}`;
    const failedJobs = counts.failed_jobs > 0 ? `, ${counts.failed_jobs.toLocaleString("en")} failed` : "";

    return [
        servers.length > 0 && total("servers", link("servers"), `${part(good, servers.length, "server")} good${doubt}`),
        agents.length > 0 && total("agents", link("servers"), agentsText),
        isWhole && counts.shards > 0 && total("shards", link("shards"), shardsText),
        total("jobs", link("jobs"), count(counts.open_jobs, "open job") + failedJobs),
        supervision && element("li", { class: "muted" }, `supervision: ${plain(supervision)}`),
    ];
}

/** The collections with one kind of harm. */
function harmItem({ harm, own, own_count: ownCount, system, system_count: systemCount }) {
    const names = (collections, total, params) => element("ul", { class: "names" },
        collections.map(({ name, shards, harmed_shards: harmedShards }) => element("li", {},
            collectionLink(name),
            harmedShards > 0 && harmedShards < shards
                && element("small", { class: "muted" }, ` ${harmedShards} of ${shards} shards`))),
        total > collections.length && element("li", {},
            element("a", { href: link("shards", params) },
                `and ${(total - collections.length).toLocaleString("en")} more`)));

    const systemFold = systemCount > 0 && disclosure(`${harm} system`, count(systemCount, "system collection"),
        names(system, systemCount, { trouble: 1, system: 1 }));
    return element("li", {},
        element("span", {}, harmBadge(harm)),
        element("div", {}, ownCount > 0 && names(own, ownCount, { trouble: 1 }), systemFold));
}

function moreItem(href, label) {
    return element("li", { class: "more" }, element("a", { href }, label));
}
