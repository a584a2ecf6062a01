/** The page of one collection. */

import { element, setChildren } from "./dom.js";
import { plain } from "./text.js";
import { link } from "./route.js";
import { facts, isolated, pathLink, tableSection } from "./parts.js";
import { collectionLink, jobLink, serverLink } from "./names.js";
import { harmBadge } from "./problems.js";
import { pageTitle, relatedSections } from "./related.js";
import { REPLICA_STATES, replicaShape } from "./replicas.js";

const SHARD_COLUMNS = { Shard: "", State: "", Leader: "", Followers: "list", Job: "" };

/** The page of the collection whose database and name are the parameter `name`. */
export function collectionView() {
    const related = relatedSections();
    const shards = tableSection("Shards", SHARD_COLUMNS);
    const node = element("div", { class: "page" });

    function update(state) {
        const { report, params: { name = "" } } = state;
        const collection = report.collections.find(collection => collection.name === name);
        const harms = new Set(collection ? [collection, ...collection.shards].map(part => part.problem) : []);

        const { problems, jobs, events } = related(state, {
            hasProblem: (problem, index) => harms.has(index) || problem.collections.includes(name),
            hasJob: job => job.collection === name,
            hasEvent: event => event.collections.includes(name),
        });

        setChildren(node,
            pageTitle("Collection", isolated(plain(name, 300)), collection && harmBadge(collection.harm, report)),
            !collection && element("p", { class: "muted" }, "The cluster has no such collection at this moment."),
            problems,
            shards.update(collection?.shards ?? [], shard => shardCells(shard, report)),
            collection && collectionFacts(collection),
            jobs,
            events);
    }

    return { node, update };
}

function collectionFacts({ name, database, id, replication_factor: factor, write_concern: writeConcern, like }) {
    return element("div", { class: "card properties" }, facts({
        "Replication factor": factor === 0 ? "satellite" : plain(factor),
        "Write concern": plain(writeConcern),
        "Distributed like": like && collectionLink(like),
        "In the tree": pathLink(`/arango/Plan/Collections/${database}/${id}`),
        "History": element("a", { href: link("changes", { q: name }) }, "all writes that concern it"),
    }));
}

function shardCells({ name, harm, has_leader, replicas, job }, report) {
    const followers = replicas.map((replica, position) => element("span", { class: "replica" },
        replicaShape(replica.state, has_leader && position === 0),
        serverLink(replica.server),
        replica.state !== "in_sync" && element("small", { class: "muted" }, REPLICA_STATES[replica.state].label)));
    const leader = has_leader && followers.shift();

    return [isolated(plain(name, 60)), harmBadge(harm, report), leader, followers, job && jobLink(job)];
}
