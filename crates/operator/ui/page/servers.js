/** All servers and agents, and the page of one server. */

import { element, setChildren } from "./dom.js";
import { count, plain, since } from "./text.js";
import { link } from "./route.js";
import { facts, isolated, pathLink, tableSection } from "./parts.js";
import { collectionLink, linked, serverLink } from "./names.js";
import { harmBadge } from "./problems.js";
import { pageTitle, relatedSections } from "./related.js";

const STATUS_CLASSES = new Map([["GOOD", "good"], ["BAD", "warning"], ["FAILED", "error"]]);

const ROLES = new Map([["dbserver", "DB-server"], ["coordinator", "Coordinator"], ["single", "Single server"]]);

/** The headings of the tables, each with the class of its column. */
const SERVER_COLUMNS = {
    Server: "", Status: "", Role: "", Leaders: "number", Followers: "number", Version: "", Endpoint: "endpoint",
};
const AGENT_COLUMNS = {
    Agent: "", Status: "", Term: "number", "Commit index": "number", Behind: "number", Endpoint: "endpoint",
};
const COLLECTION_COLUMNS = { Collection: "", State: "", Leads: "list", Follows: "list" };

/** Number of shards that a cell names. */
const MAX_SHARD_NAMES = 6;

export const isDbserver = server => server.role === "dbserver";

export function serversView() {
    const servers = tableSection("Servers", SERVER_COLUMNS);
    const agents = tableSection("Agency", AGENT_COLUMNS);
    const node = element("div", { class: "page" });

    function update({ report, now }) {
        const noAgents = element("p", { class: "muted" }, "The state of the agents is not known for this moment.");
        setChildren(node,
            element("h1", { class: "visually-hidden" }, "Servers"),
            servers.update(report.servers, server => serverCells(server, report, now))
                || element("p", { class: "muted" }, "The agency knows no DB-server and no coordinator."),
            agents.update(report.agency.agents, agent => agentCells(agent, report.agency.agents)) || noAgents);
    }

    return { node, update };
}

function serverCells(server, report, now) {
    const { shards, logs } = server;
    const remarks = [server.since !== null && `since ${since(server.since, now)}`, ...server.notes].filter(Boolean);

    return [
        element("span", { class: "server-name", title: plain(server.id) }, serverLink(server.name)),
        [serverStatus(server), remarks.map(remark => element("small", { class: "remark" }, linked(remark, report)))],
        ROLES.get(server.role),
        isDbserver(server) && shards.led + logs.led,
        isDbserver(server) && shards.followed + logs.followed,
        plain(server.version, 40),
        plain(server.endpoint),
    ];
}

function serverStatus({ status }) {
    return element("span", { class: `status ${STATUS_CLASSES.get(status) ?? ""}` }, plain(status, 20));
}

function agentCells(agent, agents) {
    const newest = Math.max(0, ...agents.map(other => other.commit_index ?? 0));
    return [
        element("bdi", { class: "server-name", title: plain(agent.id) }, plain(agent.id, 60)),
        agentStatus(agent),
        agent.term,
        agent.commit_index?.toLocaleString("en"),
        typeof agent.commit_index === "number" && (newest - agent.commit_index).toLocaleString("en"),
        plain(agent.endpoint),
    ];
}

function agentStatus({ reachable, leading, error }) {
    if (!reachable && error === null) return element("span", { class: "status" }, "Cannot be queried from here");
    if (!reachable) return element("span", { class: "status error", title: plain(error, 500) }, "Unreachable");
    if (leading) return element("span", { class: "status good leader" }, "Leader");
    return element("span", { class: "status good" }, "Follower");
}

/** The page of the server whose short name or id is the parameter `name`. */
export function serverView() {
    const related = relatedSections();
    const collections = tableSection("Collections", COLLECTION_COLUMNS);
    const node = element("div", { class: "page" });

    function update(state) {
        const { report, now, params: { name = "" } } = state;
        const server = report.servers.find(server => server.id === name || server.name === name);
        const id = server?.id ?? name;
        const shortName = server?.name ?? name;

        const { problems, jobs, events } = related(state, {
            hasProblem: problem => problem.servers.includes(id) || problem.path.split("/").includes(id),
            hasJob: job => job.servers.includes(id),
            hasEvent: event => event.servers.includes(id) || event.text.includes(shortName),
        });
        const isHere = shard => shard.replicas.some(replica => replica.server === shortName);
        const hosted = report.collections.filter(collection => collection.shards.some(isHere));
        const own = hosted.filter(collection => !collection.is_system);

        setChildren(node,
            pageTitle(ROLES.get(server?.role) ?? "Server",
                isolated(plain(shortName, 150)), server && serverStatus(server)),
            server ? serverFacts(server, hosted.length - own.length, report, now)
                : element("p", { class: "muted" }, "The cluster has no such server at this moment."),
            problems,
            collections.update(own, collection => collectionCells(collection, shortName, report)),
            jobs,
            events);
    }

    return { node, update };
}

function serverFacts(server, systemCollections, report, now) {
    const replicas = (view, { led, followed }) => led + followed > 0 && element("a", {
        href: link(view, { server: server.name, system: 1 }),
    }, `leads ${led.toLocaleString("en")}, follows ${followed.toLocaleString("en")}`);
    const system = systemCollections > 0 && `, including those of ${count(systemCollections, "system collection")}`;

    return element("div", { class: "card properties" }, facts({
        "Since": server.since !== null && since(server.since, now),
        "Notes": server.notes.length > 0 && linked(server.notes.join("; "), report),
        "Shards": isDbserver(server) && [replicas("shards", server.shards) || "none", system],
        "Replicated logs": replicas("logs", server.logs),
        "Endpoint": plain(server.endpoint),
        "Version": plain(server.version, 40),
        "Reboot id": plain(server.reboot_id),
        "Id": isolated(plain(server.id)),
        "In the tree": pathLink(`/arango/Supervision/Health/${server.id}`),
    }));
}

function collectionCells(collection, serverName, report) {
    const shardNames = hasRole => {
        const names = collection.shards
            .filter(shard => hasRole(shard.replicas.findIndex(replica => replica.server === serverName)))
            .map(shard => plain(shard.name, 40));
        const more = names.length - MAX_SHARD_NAMES;
        return names.slice(0, MAX_SHARD_NAMES).join(", ") + (more > 0 ? ` and ${more} more` : "");
    };

    return [
        collectionLink(collection.name),
        harmBadge(collection.harm, report),
        shardNames(position => position === 0),
        shardNames(position => position > 0),
    ];
}
