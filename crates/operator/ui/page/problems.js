/** The problems of an overview: what, since when, why, and what to do. */

import { element, setAttributes } from "./dom.js";
import { count, millis, plain, since, time } from "./text.js";
import { copyButton, disclosure, facts, icon, isolated, pathLink } from "./parts.js";
import { linked } from "./names.js";

/** The label and the colour of each impact. */
export const IMPACTS = {
    unavailable: { label: "Unavailable", level: "error" },
    blocked: { label: "Blocked", level: "error" },
    degraded: { label: "Degraded", level: "warning" },
    note: { label: "For information", level: "notice" },
    leftover: { label: "Harmless leftover", level: "notice" },
};

/** The harm to a collection or a shard; `null` means no known harm. */
export function harmBadge(harm, report) {
    const unharmed = report?.is_whole ? { label: "Healthy", level: "good" } : { label: "Unknown", level: "notice" };
    const { label, level } = IMPACTS[harm] ?? unharmed;
    return element("b", { class: `badge ${level} ${harm ?? ""}` }, label);
}

/** What to do, from parts that are either a `text` or a `command`. */
export function nextStep(parts, names) {
    return parts.map(({ text, command }) => command
        ? element("code", { class: "command" }, isolated(plain(command, Infinity)))
        // the font takes the place of the backticks around a command
        : linked(text.replace(/^`|`$/g, ""), names));
}

export function problemItem(problem, { report, now }) {
    const { id, severity, impact, path, paths, path_count: pathCount, transaction } = problem;
    const names = { servers: report.servers, collections: problem.collections };
    const key = `${id} ${path}`;

    const heading = element("h3", {}, linked(problem.consequence, names), " ", harmBadge(impact));
    const evidence = disclosure(`${key} paths`, `Evidence: ${count(pathCount, "path")}`,
        element("ul", {},
            paths.map(path => element("li", {}, pathLink(path.startsWith("/") ? path : `/arango/${path}`))),
            pathCount > paths.length && element("li", { class: "muted" }, `and ${pathCount - paths.length} more`)));

    return element("li", { class: "problem" },
        icon(severity),
        element("div", {},
            heading,
            facts({
                "Since": beginning(problem, now),
                "Why": linked(problem.cause, names),
                "What to do": nextStep(problem.advice, names),
            }),
            element("div", { class: "details" },
                evidence,
                transaction && suggestedFix(`${key} fix`, transaction, report.target),
                element("small", { class: "muted", title: `Explained by: agencysh doc ${id}` }, id))));
}

function beginning(problem, now) {
    if (problem.since !== null) return since(problem.since, now);
    if (problem.after !== null) return `some time after ${time(millis(problem.after))} UTC, the last event in the log`;
    return element("span", { class: "muted" }, "not recorded");
}

function suggestedFix(key, transaction, target) {
    const input = `'${JSON.stringify(transaction).replaceAll("'", "'\\''")}'`;
    const command = `agencysh txn <<< ${input} ${target.servers}`.trimEnd();

    // the text may be shortened: with the whole command in it, the button is replaced whenever that changes
    const copy = copyButton("Copy command", () => command);
    setAttributes(copy, { "data-key": key, value: command });

    const text = element("pre", { tabindex: 0, "data-key": key }, plain(command, 20000));
    return disclosure(key, "Suggested fix", text, copy);
}
