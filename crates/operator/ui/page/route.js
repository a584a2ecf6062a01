/** The view and its filters are in the address, so that every state of the page has a link. */

/** Parameters that links to other views keep. */
const KEPT = ["at", "from"];

export function route() {
    const [view, query] = location.hash.slice(1).split("?");
    return { view, params: Object.fromEntries(new URLSearchParams(query)) };
}

/** Address of a view; empty parameters are left out. */
export function link(view, params = {}) {
    const current = route().params;
    const kept = Object.fromEntries(KEPT.map(key => [key, current[key]]));
    const query = new URLSearchParams();
    for (const [key, value] of Object.entries({ ...kept, ...params })) {
        if (value !== undefined && value !== null && value !== "") query.set(key, value);
    }
    return query.size ? `#${view}?${query}` : `#${view}`;
}

/** Changes parameters of the current view without a new entry in the browser's history. */
export function setParams(params) {
    const { view, params: current } = route();
    history.replaceState(null, "", link(view, { ...current, ...params }));
    dispatchEvent(new HashChangeEvent("hashchange"));
}
