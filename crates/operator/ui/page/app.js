/**
 * The state of the page, and its views.
 *
 * Each view and each part of the frame is an object `{ node, update(state) }`. It creates its fields, buttons and
 * scrolling areas once; `update` renders their content again after each change of the address or the data.
 */

import { element, memoized, setAttributes, setChildren } from "./dom.js";
import { positionOf, seek } from "./tree.js";
import { millis, plain } from "./text.js";
import { route } from "./route.js";
import { POLL_INTERVAL_MILLIS, openFeed } from "./data.js";
import { ageOf, stalenessOf } from "./freshness.js";
import { missingMomentView, notices, pageHeader, viewLinks } from "./frame.js";
import { timeline } from "./timeline.js";
import { eventsView } from "./events.js";
import { jobsView } from "./jobs.js";
import { serverView, serversView } from "./servers.js";
import { collectionView } from "./collection.js";
import { overviewView } from "./overview.js";
import { matrixView } from "./matrix.js";
import { treeView } from "./browser.js";
import { changesView } from "./changes.js";

/** Views with a `label` are in the navigation, the others below their `parent`. `needs` is the document they show. */
const VIEWS = {
    overview: { label: "Overview", needs: "overview", create: overviewView },
    events: { label: "Events", needs: "timeline", create: eventsView },
    servers: { label: "Servers", needs: "overview", create: serversView },
    shards: { label: "Shards", needs: "details", create: () => matrixView("shards") },
    logs: { label: "Replicated logs", needs: "details", create: () => matrixView("logs") },
    jobs: { label: "Jobs", needs: "details", create: jobsView },
    tree: { label: "Tree", needs: "history", create: treeView },
    changes: { label: "Changes", needs: "history", create: changesView },
    server: { parent: "servers", needs: "details", create: serverView },
    collection: { parent: "shards", needs: "details", create: collectionView },
};

/** Time from one update of the age to the next. */
const AGE_INTERVAL_MILLIS = 1000;

/** Everything that the views show, for the current address. Requests what is missing. */
function stateOf(feed) {
    const { model, connection } = feed;
    const { view: name, params } = route();
    const view = Object.hasOwn(VIEWS, name) ? name : "overview";
    const { needs } = VIEWS[view];

    const { entries } = model;
    const position = params.at === undefined ? entries.length : positionOf(entries, Number(params.at));
    const from = Math.min(position, params.from === undefined ? 0 : positionOf(entries, Number(params.from)));
    const isLatest = position === entries.length;
    const index = isLatest ? undefined : entries[position - 1]?.index ?? entries[0].index - 1;

    // the details include the overview; the frame shows the overview alone until they are there
    const details = needs === "details" ? feed.report("details", index) : null;
    const shown = details?.report ? details : feed.report("overview", index);
    const { report } = shown;
    const isMissing = !isLatest && model.moments?.includes(index) === false;
    const history = needs === "history" ? feed.loadHistory() : null;
    const tree = history && model.tree ? treeAt(model, position) : undefined;
    const now = !isLatest && (history || isMissing) ? entries[position - 1]?.time : millis(report.time);

    // the tree follows the log, and the other views the diagnosis
    const readAt = history ? connection?.freshness?.answered_at : report.read_at;
    const isPresent = model.live && (history ? isLatest : report.is_latest);

    return {
        model, view, needs, params, entries, position, from, isLatest, index, report, tree, now, isMissing,
        isReady: history ? tree !== undefined : !details || details.report !== undefined,
        isLoading: Boolean(shown.isLoading),
        error: (history ?? details)?.error ?? shown.error,
        staleness: stalenessOf(connection, report.read_at),
        age: isPresent ? ageOf(connection, readAt) : now && Date.now() - now,
    };
}

let lastMoment = {};

/** The tree at a position. Begins with the last result, because neighbours differ little. */
function treeAt({ tree, entries }, position) {
    const isUsable = lastMoment.entries === entries && position < entries.length;
    const start = isUsable ? lastMoment : { tree, position: entries.length };

    lastMoment = { entries, position, tree: seek(start.tree, entries, start.position, position) };
    return lastMoment.tree;
}

const loadingView = () => ({ node: element("p", { class: "loading" }, "Loading…") });

/** The function that creates the view of a state. The diagnosis of another moment must not stand in for its own. */
function creatorOf({ view, needs, isReady, isMissing }) {
    if (isMissing && (needs === "overview" || needs === "details")) return missingMomentView;
    return isReady ? VIEWS[view].create : loadingView;
}

/** Builds the page in `root`. Returns the function that shows a state; with `onlyFrame`, it leaves the view. */
function createPage(root, source) {
    const main = element("main", { id: "main", tabindex: -1 });
    const skipToMain = event => {
        event.preventDefault();
        main.focus();
    };
    const skip = element("a", { class: "skip", href: "#main", onclick: skipToMain }, "Skip to the content");
    const header = pageHeader(source);
    const banners = notices();
    const links = viewLinks(VIEWS);
    const footer = timeline();

    // the second input, the name of a server or collection, only makes the view begin anew
    const openView = memoized(create => {
        const view = create();
        const hadFocus = main.contains(document.activeElement);
        main.replaceChildren(view.node);
        main.scrollTop = 0;

        // the link that led here is gone, and the keyboard would begin at the top of the page again
        if (hadFocus) main.focus();
        return view;
    });

    return (state, onlyFrame) => {
        for (const part of [header, banners, links, footer]) part.update(state);
        setAttributes(root, { class: state.staleness && state.report.is_latest ? "stale" : null });
        setAttributes(main, { "aria-busy": state.isLoading || !state.isReady });
        if (onlyFrame) return;

        setChildren(root, skip, header.node, banners.node, links.node, main, state.entries.length > 0 && footer.node);

        // last, because lists measure the space that the frame leaves
        openView(creatorOf(state), state.params.name).update?.(state);
    };
}

function selectSearchField(event) {
    const field = document.querySelector("input[type=search]");
    const isTyping = event.target.matches?.("input[type=search], textarea, select");
    if (!field || event.key !== "/" || isTyping || event.ctrlKey || event.metaKey) return;

    event.preventDefault();
    field.select();
}

async function start(root) {
    let shown;
    const render = () => {
        shown = stateOf(feed);
        show(shown);
    };
    // time changes only the frame, and rendering the view of a large cluster takes a while
    const refresh = () => {
        const state = stateOf(feed);
        const hasChanged = state.model !== shown.model || state.staleness || shown.staleness;
        shown = state;
        show(state, !hasChanged);
    };

    const feed = await openWithRetries(root, render, refresh);
    const show = createPage(root, feed.model.source);

    document.title = `${plain(feed.model.source, 60)} – agencysh`;
    render();

    addEventListener("hashchange", render);
    addEventListener("keydown", selectSearchField);
    // browsers slow down the timers of a hidden tab
    document.addEventListener("visibilitychange", refresh);
    setInterval(refresh, AGE_INTERVAL_MILLIS);
}

async function openWithRetries(root, onLoad, onPoll) {
    for (;;) {
        try {
            return await openFeed(onLoad, onPoll);
        } catch (error) {
            showFailure(root, error);
            await new Promise(resolve => setTimeout(resolve, POLL_INTERVAL_MILLIS));
        }
    }
}

function showFailure(root, error) {
    setChildren(root, element("p", { class: "loading" }, `The agency could not be loaded: ${error.message}`));
}

const root = document.getElementById("app");
start(root).catch(error => showFailure(root, error));
