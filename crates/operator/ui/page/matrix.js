/** The shard map and the replicated logs: a row for each, the worst first, and a column for each DB-server. */

import { element, memoized, setAttributes, setChildren } from "./dom.js";
import { compareNames } from "./tree.js";
import { count, plain, wordsOf } from "./text.js";
import { link, setParams } from "./route.js";
import { checkbox, isolated, searchField, virtualList } from "./parts.js";
import { linked, serverLink } from "./names.js";
import { IMPACTS, harmBadge } from "./problems.js";
import { REPLICA_STATES, replicaShape } from "./replicas.js";
import { isDbserver } from "./servers.js";

const ROW_HEIGHT = 28;

/** The end of a collection's name, which is always shown: long names often begin alike. */
const END_CHARS = 6;

/** More columns than these have narrow, vertical headings. */
const MAX_WIDE_COLUMNS = 7;

const KINDS = {
    shards: {
        title: "Shards",
        noun: "shard",
        filterLabel: "Collection or shard",
        firstColumn: "Collection and shard",
        numberColumns: {},
        states: ["behind", "lost"],
        rowsOf: shardRows,
    },
    logs: {
        title: "Replicated logs",
        noun: "replicated log",
        filterLabel: "Database or id",
        firstColumn: "Log",
        numberColumns: { term: "Term", quorum: "Quorum", commit_index: "Commit index" },
        states: ["behind", "lost", "excluded"],
        rowsOf: logRows,
    },
};

/** The view of shards or of logs, depending on `kind`. */
export function matrixView(kind) {
    const { title, noun, filterLabel, firstColumn, numberColumns, states } = KINDS[kind];
    const toolbar = matrixToolbar(title, filterLabel, kind === "shards");
    const legend = legendOf(states);
    const head = element("div", { class: "line head", role: "row" });
    const attributes = { role: "table", "aria-label": `Replicas of each ${noun}` };
    const list = virtualList({ rowHeight: ROW_HEIGHT, attributes, head });
    const node = element("div", { class: "view" });

    const rowsOf = memoized(KINDS[kind].rowsOf);
    const databasesOf = memoized(rows => [...new Set(rows.map(row => row.database))].sort(compareNames));
    const columnsOf = memoized(serverColumns);
    const filteredRows = memoized(filtered);

    function update({ report, params }) {
        const { q = "", server = "", db = "", trouble, system } = params;
        const rows = rowsOf(report);
        const servers = columnsOf(report.servers, rows);
        const { matching, lines } = filteredRows(rows, q, server, db, trouble, system);

        const part = matching === rows.length ? "" : `${matching.toLocaleString("en")} of `;
        toolbar.update(params, databasesOf(rows), servers, part + count(rows.length, noun));

        if (lines.length === 0) {
            const reason = element("p", { class: "empty" }, whyEmpty(noun, rows, params));
            setChildren(node, toolbar.node, reason, legend);
            return;
        }

        const numbers = Object.keys(numberColumns);
        setChildren(head, columnHeaders(firstColumn, servers, Object.values(numberColumns)));
        setAttributes(list.node, {
            class: `rows matrix ${kind} ${servers.length > MAX_WIDE_COLUMNS ? "narrow-columns" : ""}`,
            "aria-rowcount": lines.length + 1,
            style: gridStyle(servers.length, numbers.length),
        });
        setChildren(node, toolbar.node, list.node, legend);
        list.update(lines, (line, index) => line.isHeading
            ? headingLine(line, index, report, noun, link(kind, { ...params, system: 1 }))
            : replicasLine(line, index, lines[index - 1], servers, numbers, report));
    }

    return { node, update };
}

function shardRows({ collections }) {
    return collections.flatMap(({ name, database, is_system: isSystem, shards }) => shards.map(shard => ({
        ...shard, name, database, isSystem, shard: shard.name,
        leader: shard.has_leader ? shard.replicas[0]?.server : undefined,
    })));
}

function logRows({ logs }) {
    return logs.map(log => ({ ...log, name: `${log.database}/${log.id}` }));
}

/** The DB-servers, and servers that have left the cluster but are still planned for a replica. */
function serverColumns(servers, rows) {
    const columns = new Map(servers.filter(isDbserver).map(server => [server.name, server]));
    for (const { server: name } of rows.flatMap(row => row.replicas)) {
        if (!columns.has(name)) columns.set(name, { name, status: "not in the cluster" });
    }
    return [...columns.values()];
}

function matrixToolbar(title, filterLabel, hasSystemRows) {
    const search = searchField(filterLabel);
    const database = choice("db", "All databases");
    const server = choice("server", "All servers");
    const onlyProblems = checkbox("trouble", "Only problems");
    const withSystem = checkbox("system", "System collections");
    const status = element("p", { class: "muted", role: "status" });
    const node = element("div", { class: "toolbar" },
        element("h1", {}, title),
        search.node, database.node, server.node, onlyProblems.node, hasSystemRows && withSystem.node, status);

    function update(params, databases, servers, summary) {
        search.update(params.q ?? "");
        database.update(params.db ?? "", databases);
        server.update(params.server ?? "", servers.map(({ name }) => name));
        onlyProblems.update(params);
        withSystem.update(params);
        setChildren(status, summary);
    }

    return { node, update };
}

/** A selection that changes a parameter of the address. */
function choice(parameter, label) {
    const node = element("select", { "aria-label": label, onchange: () => setParams({ [parameter]: node.value }) });

    function update(selected, values) {
        const option = (value, text) => element("option", { value }, plain(text, 60));
        setChildren(node, option("", label), values.map(value => option(value, value)));
        if (node.value !== selected || node.selectedIndex < 0) node.value = selected;
    }

    return { node, update };
}

function legendOf(states) {
    return element("ul", { class: "legend" },
        element("li", {}, replicaShape("in_sync", true), "leader"),
        element("li", {}, replicaShape("in_sync", false), "follower in sync"),
        states.map(state => element("li", {}, replicaShape(state, false), REPLICA_STATES[state].label)));
}

/** The number of rows that are shown, and these rows below a heading for each harm. */
function filtered(rows, query, server, database, onlyProblems, withSystem) {
    const words = wordsOf(query);
    const matches = row => (!onlyProblems || row.harm)
        && (!database || row.database === database)
        && (!server || row.replicas.some(replica => replica.server === server))
        && words.every(word => `${row.name} ${row.shard ?? ""}`.toLowerCase().includes(word));

    // a search finds system collections, too
    const isFolded = row => row.isSystem && !withSystem && words.length === 0;

    const byHarm = Map.groupBy(rows.filter(matches), row => row.harm);
    const lines = [...Object.keys(IMPACTS), null].filter(harm => byHarm.has(harm)).flatMap(harm => {
        const all = byHarm.get(harm);
        const shown = all.filter(row => !isFolded(row));
        return [{ isHeading: true, harm, shown: shown.length, folded: all.length - shown.length }, ...shown];
    });
    return { matching: lines.length - byHarm.size, lines };
}

function whyEmpty(noun, rows, { q, db, server, trouble }) {
    if (rows.length === 0) return `The agency has no ${noun}s.`;
    if (server && !(q || db || trouble)) return `This server has no ${noun}s.`;
    return `No ${noun} matches these filters.`;
}

function gridStyle(servers, numbers) {
    const columns = [
        "minmax(var(--name-width), var(--max-name-width))",
        ...Array(servers).fill("minmax(var(--column), var(--max-column))"),
        ...Array(numbers).fill("var(--extra-column)"),
        "var(--reason-column)",
    ];
    return {
        "--columns": columns.join(" "),
        "--width": `calc(var(--name-width) + ${servers} * var(--column) + ${numbers} * var(--extra-column) + 32px)`,
    };
}

function columnHeaders(firstColumn, servers, numberLabels) {
    const header = (attributes, content) => element("span", { role: "columnheader", ...attributes }, content);
    const serverHeader = ({ name, status }) => header({
        class: status === "FAILED" ? "server failed" : "server",
        title: `${plain(name)}: ${plain(status)}`,
    }, serverLink(name));

    return [
        header({}, firstColumn),
        servers.map(serverHeader),
        numberLabels.map(label => header({ class: "server number" }, label)),
        header({ class: "reason" }, "Why"),
    ];
}

/** A row of the table. Its number counts from 1, and the column headers come first. */
function tableRow(className, index, ...cells) {
    return element("div", { class: `line ${className}`, role: "row", "aria-rowindex": index + 2 }, cells);
}

function headingLine({ harm, shown, folded }, index, report, noun, unfolded) {
    const cell = element("span", { role: "cell" },
        harmBadge(harm, report),
        shown > 0 && element("span", {}, count(shown, noun)),
        folded > 0 && element("a", { href: unfolded }, `${shown > 0 ? "+ " : ""}${count(folded, `system ${noun}`)}`));
    return tableRow("heading", index, cell);
}

function replicasLine(line, index, previous, servers, numbers, report) {
    const name = plain(line.name, 100);
    const nameLink = element("a", {
        class: previous.name === line.name ? "collection repeated" : "collection",
        title: plain(line.name),
        href: line.shard === undefined
            ? link("tree", { path: `/arango/Plan/ReplicatedLogs/${line.name}` })
            : link("collection", { name: line.name }),
    }, isolated(name.slice(0, -END_CHARS)), isolated(name.slice(-END_CHARS)));
    const header = element("span", { role: "rowheader", class: "name" },
        nameLink,
        line.shard !== undefined && element("span", { class: "id" }, isolated(plain(line.shard, 60))));
    const reason = report.problems[line.problem]?.cause;

    return tableRow(IMPACTS[line.harm]?.level ?? "", index,
        header,
        servers.map(server => replicaCell(line, server.name)),
        numbers.map(field => element("span", { role: "cell", class: "number" }, plain(line[field], 20))),
        element("span", { role: "cell", class: "reason", title: plain(reason, 500) },
            reason && linked(reason, { servers: report.servers })));
}

function replicaCell({ replicas, leader }, server) {
    const state = replicas.find(replica => replica.server === server)?.state;
    if (!state) return element("span", { role: "cell" });

    const role = server === leader ? "Leader" : "Follower";
    const label = `${role} on ${plain(server, 60)}: ${REPLICA_STATES[state].label}`;
    return element("span", { role: "cell", title: label },
        replicaShape(state, server === leader),
        element("span", { class: "visually-hidden" }, label));
}
