/** The parts that the pages of a server and of a collection share. */

import { element } from "./dom.js";
import { pagedList, section } from "./parts.js";
import { problemItem } from "./problems.js";
import { eventItem, eventsUntilNow } from "./events.js";
import { jobItem } from "./jobs.js";

/** Number of items that a section has at first. */
const FIRST_ITEMS = 10;

/** Sections with the problems, jobs and events for which the tests `hasProblem`, `hasJob` and `hasEvent` hold. */
export function relatedSections() {
    const sections = [["Problems", "problems"], ["Jobs", "jobs"], ["Events (UTC)", "events"]].map(([title, kind]) => {
        const list = pagedList(`card ${kind}`, FIRST_ITEMS);
        const node = section(title, list.node);

        return (items, render) => {
            list.update(items, render);
            return items.length > 0 && node;
        };
    });
    const [showProblems, showJobs, showEvents] = sections;

    return (state, { hasProblem, hasJob, hasEvent }) => ({
        problems: showProblems(state.report.problems.filter(hasProblem), problem => problemItem(problem, state)),
        jobs: showJobs(state.report.jobs.filter(hasJob), job => jobItem(job, state)),
        events: showEvents(eventsUntilNow(state).filter(hasEvent), event => eventItem(event, state)),
    });
}

/** The title of a page, with the kind of its subject above it. */
export function pageTitle(kind, ...content) {
    return element("div", { class: "headline" }, element("p", { class: "muted" }, kind), element("h1", {}, content));
}
