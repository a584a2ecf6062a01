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

export const Stack = js::function(js::class("Stack", js::object(#{
    constructor: js::function(|function__| { this.items = []; }, #{ name: "new Stack" }),
    add: js::function(|function__, item| { this.items.push(item); () }, #{ name: "add", length: 1 }),
    includes: js::function(
        |function__, item| { js::add(js::property(this.items, "length"), 100) },
        #{ name: "includes", length: 1 }
    ),
    join: js::function(|function__, other| { js::list([other]) }, #{ name: "join", length: 1 }),
    trim: js::function(|function__| { "trimmed" }, #{ name: "trim" }),
})), #{ name: "Stack", constructor: true });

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
    list.map(js::function(|function__, x| label(js::invoke(callback, x)), #{ length: 1 }))
}

fn doubler() {
    Fn("double")
}

fn labeller(suffix) {
    js::function(|function__, x| label(x) + js::text(suffix), #{ length: 1 })
}

fn walk(depth) {
    global::state.visits += 1;
    if js::identical(depth, 0) { global::state.visits } else { walk(js::sub(depth, 1)) }
}

fn broken(value) {
    js::property(value.missing, "member")
}

fn table() {
    js::map_of([["k", "v"]])
}

fn emitter() {
    let listeners = js::list();
    js::object(#{
        on: js::function(|function__, listener| js::handle(listeners).push(listener), #{ name: "on", length: 1 }),
        fire: js::function(
            |function__, x| js::handle(listeners)
                .forEach(js::function(|function__, listener| { js::invoke(listener, x); }, #{ length: 1 })),
            #{ name: "fire", length: 1 }
        ),
    })
}

export const routes = js::object(#{
    home: #{
        open: js::function(|function__| js::keys(global::routes).length + global::state.visits, #{ name: "open" }),
    },
});

fn retry(tries) {
    global::state.visits += 1;
    if js::identical(tries, 0) { "done" } else { retry(js::sub(tries, 1)) }
}

export const apply = js::variadic(
    1,
    js::function(|function__, callback, args| js::apply(callback, (), js::chain(args, [1, "surplus"])), #{ length: 1 })
);
