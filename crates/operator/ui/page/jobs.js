/** The jobs of the supervision, and why they wait. */

import { element, setChildren } from "./dom.js";
import { count, millis, plain, since, time, wordsOf } from "./text.js";
import { link } from "./route.js";
import { checkbox, facts, isolated, pagedList, searchField } from "./parts.js";
import { jobLink, linked } from "./names.js";
import { nextStep } from "./problems.js";

const STATE_CLASSES = new Map([["ToDo", "warning"], ["Pending", "active"], ["Failed", "error"], ["Finished", "good"]]);

export function jobsView() {
    const field = searchField("Collection, server or id");
    const onlyOpen = checkbox("open", "Only open jobs");
    const status = element("p", { class: "muted", role: "status" });
    const toolbar = element("div", { class: "toolbar" }, element("h1", {}, "Jobs"), field.node, onlyOpen.node, status);
    const list = pagedList("jobs");
    const scroller = element("div", { class: "rows", tabindex: 0, role: "region", "aria-label": "Jobs" }, list.node);
    const node = element("div", { class: "view" });

    function update(state) {
        const { report: { jobs }, params } = state;
        const shown = matching(jobs, params);
        const part = shown.length === jobs.length ? "" : `${shown.length.toLocaleString("en")} of `;

        field.update(params.q ?? "");
        onlyOpen.update(params);
        setChildren(status,
            part + count(jobs.length, "job"),
            params.job && [" · ", element("a", { href: link("jobs") }, "all jobs")]);
        list.update(shown, job => jobItem(job, state));

        const empty = jobs.length === 0 ? "The agency has no jobs." : "No job matches these filters.";
        setChildren(node, toolbar, shown.length > 0 ? scroller : element("p", { class: "empty" }, empty));
    }

    return { node, update };
}

function matching(jobs, { q = "", open, job: id }) {
    const words = wordsOf(q);
    const text = job => [job.id, job.state, job.kind, job.subject, job.collection, job.servers].join(" ").toLowerCase();

    return jobs.filter(job =>
        (!id || job.id === id || job.parent === id)
        && (!open || job.waiting !== null)
        && words.every(word => text(job).includes(word)));
}

export function jobItem(job, { report, now }) {
    const collections = [job.collection, ...report.problems.flatMap(problem => problem.collections)];
    const names = { servers: report.servers, collections };
    const isOpen = job.waiting !== null;
    const begin = job.started ?? job.created;
    const entry = link("tree", { path: `/arango/Target/${job.state}/${job.id}` });

    const heading = element("h3", {},
        element("b", { class: `badge ${STATE_CLASSES.get(job.state) ?? ""}` }, plain(job.state, 20)),
        " ",
        isolated(plain(job.kind, 60)),
        " ",
        linked(job.subject, names));
    const origin = element("small", { class: "muted" },
        element("a", { href: entry, title: "Its entry in the tree" }, "job ", isolated(plain(job.id, 60))),
        job.parent && [", part of ", jobLink(job.parent)],
        job.finished !== null && `, ended ${time(millis(job.finished))} UTC`);

    return element("li", { class: "job" },
        element("div", { class: "job-head" }, heading, origin),
        facts({
            "Since": isOpen && begin !== null && since(begin, now),
            "Why it waits": isOpen && linked(job.waiting, names),
            "What to do": job.advice && nextStep(job.advice, names),
            "Reason": job.reason && linked(job.reason, names),
        }));
}
