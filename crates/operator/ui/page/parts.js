/** Elements that several views use. */

import { element, setAttributes, setChildren } from "./dom.js";
import { plain } from "./text.js";
import { link, setParams } from "./route.js";

const ICONS = {
    overview: "M4 4h7v7H4zM13 4h7v4h-7zM13 10h7v10h-7zM4 13h7v7H4z",
    shards: "M4 5h16M4 12h16M4 19h16M9 4v16M15 4v16",
    events: "M5 21V4h13l-3 4.5 3 4.5H5",
    servers: "M4 4h16v7H4zM4 13h16v7H4zM8 7.5h.5M8 16.5h.5",
    jobs: "M4 7l2 2 3-4M13 7h7M4 17l2 2 3-4M13 17h7",
    logs: "M6 4v16M6 8h5v8h7M18 12v8",
    tree: "M4 5h6M8 5v14h4M8 12h4M14 12h6M14 19h6",
    changes: "M12 7v5l3 3M4 12a8 8 0 1 0 3-6.2M4 4v4h4",
    copy: "M9 9h10v11H9zM5 15V4h10",
    error: "M8 3h8l5 5v8l-5 5H8l-5-5V8zM12 8v5M12 16v.5",
    warning: "M12 4 2.5 20h19zM12 10v5M12 17v.5",
    notice: "M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18zM12 11v5M12 8v.5",
    good: "M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18zM8 12l3 3 5-6",
};

/** Time for which a button shows the result of copying. */
const COPY_RESULT_MILLIS = 1500;

/** Rows that a list renders beyond each end of its visible part. */
const SPARE_ROWS = 10;

/** Number of items that a list has at first, and that "Show more" adds. */
const PAGE_ITEMS = 200;

/** An icon; screen readers skip it unless it has a `label`. */
export function icon(name, label) {
    const meaning = label ? { role: "img", "aria-label": label } : { "aria-hidden": true };
    const attributes = { class: `icon icon-${name}`, viewBox: "0 0 24 24", ...meaning };
    return element("svg", attributes, element("path", { d: ICONS[name] }));
}

/** Text from the agency, whose direction must not affect its neighbours. */
export const isolated = text => element("bdi", {}, text);

/** A link to a path in the tree. */
export function pathLink(path) {
    return element("a", { class: "path", href: link("tree", { path }) }, isolated(plain(path, 300)));
}

/** A button that copies the result of the function `text`. */
export function copyButton(label, text) {
    const caption = element("span", { "aria-live": "polite" }, label);
    const copy = async () => {
        caption.textContent = await toClipboard(text()) ? "Copied" : "Copying failed";
        setTimeout(() => { caption.textContent = label; }, COPY_RESULT_MILLIS);
    };

    return element("button", { class: "quiet", onclick: copy }, icon("copy"), caption);
}

async function toClipboard(text) {
    try {
        await navigator.clipboard.writeText(text);
        return true;
    } catch {
        // the clipboard's API is only for secure pages
        const area = document.body.appendChild(element("textarea", {}, text));
        area.select();
        const isCopied = document.execCommand("copy");
        area.remove();
        return isCopied;
    }
}

/** The text field for the parameter `q` of the address. */
export function searchField(label) {
    const node = element("input", {
        type: "search",
        placeholder: `${label}  ( / )`,
        "aria-label": label,
        spellcheck: false,
        oninput: () => setParams({ q: node.value }),
    });

    function update(text) {
        // an assignment would interrupt the composition of a character
        if (node.value !== text) node.value = text;
    }

    return { node, update };
}

/** A checkbox that sets a parameter of the address. */
export function checkbox(parameter, label) {
    const onchange = () => setParams({ [parameter]: box.checked ? 1 : null });
    const box = element("input", { type: "checkbox", onchange });
    const update = params => { box.checked = Boolean(params[parameter]); };

    return { node: element("label", { class: "check" }, box, label), update };
}

export function section(title, ...content) {
    return element("section", {}, element("h2", {}, title), content);
}

/** Content that is folded away. It stays open when it is rendered again with the same `key`. */
export function disclosure(key, summary, ...content) {
    return element("details", { "data-key": key }, element("summary", { "data-key": key }, summary), content);
}

/** Labels with their values; those without a value are left out. */
export function facts(values) {
    const known = Object.entries(values).filter(([, value]) => value);
    const pairs = known.map(([label, value]) => [element("dt", {}, label), element("dd", {}, value)]);
    return known.length > 0 && element("dl", { class: "facts" }, pairs);
}

/** A list that shows its first items, and more on request. */
export function pagedList(className, firstItems = PAGE_ITEMS) {
    const node = element("ol", { class: className });
    const button = element("button", { class: "quiet" });
    const more = element("li", { class: "more" }, button);
    let limit = firstItems;

    function update(items, renderItem) {
        button.onclick = () => {
            limit += PAGE_ITEMS;
            update(items, renderItem);
        };
        setChildren(button, `Show more (${(items.length - limit).toLocaleString("en")} left)`);
        setChildren(node, items.slice(0, limit).map(item => renderItem(item)), items.length > limit && more);
    }

    return { node, update };
}

/** A table whose rows are cards on narrow screens. Its `update` returns the section, or false if there is no row. */
export function tableSection(label, columnClasses) {
    const columns = Object.entries(columnClasses);
    const headings = element("tr", {}, columns.map(([heading, type]) => element("th", { class: type }, heading)));
    const body = element("tbody");
    const frame = element("div", { class: "card table-frame", tabindex: 0, role: "region", "aria-label": label },
        element("table", {}, element("thead", {}, headings), body));
    const more = element("button", { class: "quiet" }, "Show more");
    const node = section(label, frame);
    let limit = PAGE_ITEMS;

    function cell(content, index) {
        const [heading, type] = columns[index];
        const title = type === "endpoint" ? content : null;
        return element("td", { class: type, "data-label": heading, title }, content);
    }

    function update(items, cellsOf) {
        more.onclick = () => {
            limit += PAGE_ITEMS;
            update(items, cellsOf);
        };

        // cell by cell: an agent's name stays selected while its commit index grows
        const row = (item, index) => setChildren(body.rows[index] ?? element("tr"), cellsOf(item).map(cell));
        setChildren(body, items.slice(0, limit).map(row));
        setChildren(node, node.firstChild, frame, items.length > limit && more);
        return items.length > 0 && node;
    }

    return { update };
}

/** A long list of rows of equal height, of which only the visible ones exist as elements. `head` stays at the top. */
export function virtualList({ rowHeight, attributes, head, afterRender }) {
    const visible = element("div", { role: "presentation" });
    const body = element("div", { role: "presentation", class: "rows-body" }, visible);
    const node = element("div", { ...attributes, tabindex: 0, onscroll: () => render(true) }, head, body);

    let rows = [];
    let renderRow;
    let first = 0;

    function render(isSameData) {
        const start = Math.max(0, Math.floor(node.scrollTop / rowHeight) - SPARE_ROWS);
        const end = Math.ceil((node.scrollTop + node.clientHeight) / rowHeight) + SPARE_ROWS;
        const existing = isSameData ? [...visible.children] : [];
        const rowAt = (row, offset) => existing[start + offset - first] ?? renderRow(row, start + offset);

        setChildren(visible, rows.slice(start, end).map(rowAt));
        setAttributes(visible, { style: { transform: `translateY(${start * rowHeight}px)` } });
        first = start;
        afterRender?.([...visible.children], first);
    }

    /** Shows other rows, and scrolls to the index `reveal` if there is one. The list must be in the document. */
    function update(newRows, newRenderRow, reveal = -1) {
        rows = newRows;
        renderRow = newRenderRow;
        setAttributes(body, { style: { height: `${rows.length * rowHeight}px` } });

        if (reveal >= 0) {
            const top = reveal * rowHeight;
            const space = node.clientHeight - rowHeight;
            if (top < node.scrollTop) node.scrollTop = top;
            else if (top > node.scrollTop + space) node.scrollTop = top - space / 2;
        }
        render(false);
    }

    new ResizeObserver(() => render(true)).observe(node);
    return { node, update };
}
