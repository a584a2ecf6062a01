/** How a replica is drawn. */

import { element } from "./dom.js";

/** The states that the program reports. `shape` is a class of the style sheet. */
export const REPLICA_STATES = {
    in_sync: { label: "in sync", shape: "" },
    behind: { label: "not in sync", shape: "half" },
    lost: { label: "server lost", shape: "hollow lost" },
    excluded: { label: "excluded from the quorum", shape: "hollow" },
    unknown: { label: "state unknown", shape: "hollow unknown" },
};

/** A square for a leader, a circle for a follower. */
export function replicaShape(state, isLeader) {
    return element("i", { class: `shape ${isLeader ? "square" : "circle"} ${REPLICA_STATES[state].shape}` });
}
