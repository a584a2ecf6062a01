// The variables that functions share.
const state = js::object(#{ visits: 0 });

export const entries = js::list();
export const defaults = js::object(#{ tags: [] });

private fn label(x) {
    `store ${js::text(x)}`
}

private fn double(x) {
    js::mul(x, 2)
}

export const Stack = js::class("Stack", js::object(#{
    constructor: || { this.items = []; },
    add: |item| { this.items.push(item); () },
    includes: |item| { js::add(this.items.length, 100) },
    join: |other| { js::list([other]) },
    trim: || { "trimmed" },
}));

export const names = js::list(["b", "a"]);

fn id() {
    "105"
}

fn minus(a, b) {
    js::sub(a, b)
}

fn less(a, b) {
    js::less(a, b)
}

fn fill(list) {
    list.push("filled");
    ()
}

fn keep(value) {
    global::entries.push(value);
    ()
}

fn each(list, callback) {
    list.map(|x| label(js::invoke(callback, x)))
}

fn doubler() {
    Fn("double")
}

fn labeller(suffix) {
    |x| `${label(x)}${js::text(suffix)}`
}

fn walk(depth) {
    global::state.visits += 1;
    if js::identical(depth, 0) { global::state.visits } else { walk(js::sub(depth, 1)) }
}

fn broken(value) {
    value.missing.member
}

fn table() {
    js::map_of([["k", "v"]])
}

fn emitter() {
    let listeners = js::list();
    js::object(#{
        on: |listener| listeners.push(listener),
        fire: |x| listeners.forEach(|listener| { js::invoke(listener, x); }),
    })
}

export const routes = js::object(#{ home: #{ open: || js::keys(global::routes).length + global::state.visits } });

fn retry(tries) {
    global::state.visits += 1;
    if js::identical(tries, 0) { "done" } else { retry(js::sub(tries, 1)) }
}

export const apply = js::variadic(
    1,
    js::function(|function__, callback, args| js::apply(callback, (), js::chain(args, [1, "surplus"])), #{ length: 1 })
);
