/** Creates and replaces elements. Strings always become text nodes, so data cannot become markup. */

const SVG_TAGS = ["svg", "path"];

/** Creates an element. Children are nodes, strings, numbers, or arrays of them; `false` and `null` are left out. */
export function element(tag, attributes = {}, ...children) {
    const node = SVG_TAGS.includes(tag)
        ? document.createElementNS("http://www.w3.org/2000/svg", tag)
        : document.createElement(tag);

    setAttributes(node, attributes);
    for (const child of toNodes(children)) node.append(child);
    return node;
}

/** Sets attributes; `null` removes one. `style` is an object of properties; `onclick` and its like are functions. */
export function setAttributes(node, attributes) {
    for (const [name, value] of Object.entries(attributes)) {
        if (name === "style") {
            // the content security policy forbids the attribute
            for (const [property, text] of Object.entries(value)) node.style.setProperty(property, text);
        } else if (name.startsWith("on")) {
            node[name] = value;
        } else if (value === null || value === undefined) {
            node.removeAttribute(name);
        } else if (node.getAttribute(name) !== String(value)) {
            node.setAttribute(name, value);
        }
    }
}

function toNodes(children) {
    return children.flat(Infinity)
        .filter(child => child || child === 0)
        .map(child => child instanceof Node ? child : new Text(child));
}

/** The content of each node when it was inserted, before the user opened or selected anything in it. */
const insertedAs = new WeakMap();

/**
 * Like `replaceChildren`, but a child stays in place if it is passed again, or if its successor has the same content:
 * removing it would end text selection, focus and scrolling in it. So its listeners must not depend on other data than
 * that content. Returns `parent`.
 */
export function setChildren(parent, ...children) {
    const nodes = toNodes(children);
    const passed = new Set(nodes);
    const others = [...parent.childNodes].filter(node => !passed.has(node));
    const unchanged = new Map(others.map(node => [insertedAs.get(node), node]));

    const wanted = nodes.map(node => {
        if (node.parentNode === parent) return node;

        const content = node.outerHTML ?? `text:${node.data}`;
        const kept = unchanged.get(content) ?? node;
        unchanged.delete(content);
        insertedAs.set(kept, content);
        return kept;
    });

    const focused = document.activeElement;
    const hadFocus = parent.contains(focused);
    const remaining = new Set(wanted);
    const removed = others.filter(node => !remaining.has(node));
    const added = wanted.filter(node => node.parentNode !== parent);
    for (const node of removed) node.remove();

    let next = parent.firstChild;
    for (const node of wanted) {
        if (node === next) next = next.nextSibling;
        else parent.insertBefore(node, next);
    }

    reopenDetails(removed, added);
    if (hadFocus && focused !== document.activeElement) restoreFocus(focused, added, parent);
    return parent;
}

/** Identifies an element across renderings. Those whose address or text can change need `data-key`. */
const identity = node => `${node.tagName} ${node.dataset.key ?? node.getAttribute("href") ?? node.textContent}`;

function findAll(nodes, selector) {
    return nodes.filter(node => node instanceof Element)
        .flatMap(node => [...node.matches(selector) ? [node] : [], ...node.querySelectorAll(selector)]);
}

function reopenDetails(removed, added) {
    const opened = new Set(findAll(removed, "details[open]").map(identity));
    if (opened.size === 0) return;

    for (const details of findAll(added, "details")) details.open = opened.has(identity(details));
}

/** Focuses the element again, or its successor, or else the area that contained it. */
function restoreFocus(focused, added, parent) {
    const successor = () => findAll(added, focused.tagName).find(node => identity(node) === identity(focused));
    const target = focused.isConnected ? focused : successor() ?? parent.closest("[tabindex]");
    target?.focus({ preventScroll: true });
}

/** Returns a function that calls `compute` only if its arguments differ from those of the previous call. */
export function memoized(compute) {
    let previous;
    let result;

    return (...inputs) => {
        if (!previous || inputs.some((input, index) => !Object.is(input, previous[index]))) {
            result = compute(...inputs);
            previous = inputs;
        }
        return result;
    };
}
