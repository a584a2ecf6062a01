// Counters that all who load this file share.

// The variables that functions share.
const state = js::object(#{ changes: 0 });

const counters = js::object();

fn value(name) {
    js::or(global::counters[name], 0)
}

fn increase(name, by) {
    let by = by ?? 1;
    global::counters[name] = js::add(value(name), by);
    global::state.changes += 1;
    global::counters[name]
}

fn increase(name) {
    increase(name, ())
}

const changes_ = js::function(|function__| global::state.changes, #{});
export changes_ as changes;

fn names() {
    js::keys(global::counters).sort()
}

export const LIMIT = 100;
