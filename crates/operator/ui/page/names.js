/** Links to the pages of servers, collections and jobs, including links inside agencysh's messages. */

import { element } from "./dom.js";
import { plain } from "./text.js";
import { link } from "./route.js";
import { isolated } from "./parts.js";

/** Longest sentence, in characters. */
const MAX_TEXT_CHARS = 1000;

/** Characters that continue a name: `shop/order` is not named in `shop/orders`. */
const NAME_CHAR = "[\\p{L}\\p{N}_/-]";

function nameLink(href, name) {
    return element("a", { href }, isolated(plain(name, 150)));
}

export const serverLink = name => nameLink(link("server", { name }), name);

export const collectionLink = name => nameLink(link("collection", { name }), name);

export const jobLink = id => nameLink(link("jobs", { job: id }), id);

/** A sentence in which the given servers (objects with `id` and `name`), collections and `job ID` are links. */
export function linked(sentence, { servers = [], collections = [] }) {
    const text = String(sentence ?? "");
    const start = text.slice(0, MAX_TEXT_CHARS);
    const links = new Map();
    const add = (name, createLink) => name && start.includes(name) && links.set(name, createLink);
    for (const name of collections) add(name, collectionLink);
    for (const name of servers.flatMap(server => [server.id, server.name])) add(name, serverLink);

    const names = [...links.keys()].sort((a, b) => b.length - a.length);
    const literals = names.map(name => name.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&"));
    const alternatives = [...literals, "(?<=\\b[Jj]ob )\\d+(?:-\\d+)*"].join("|");
    const parts = start.split(new RegExp(`(?<!${NAME_CHAR})(${alternatives})(?!${NAME_CHAR})`, "u"));

    // the matches are at the odd positions
    const nodes = parts.map((part, index) => index % 2 ? (links.get(part) ?? jobLink)(part) : plain(part, Infinity));
    return element("bdi", { dir: "ltr" }, nodes, text.length > start.length && "…");
}
