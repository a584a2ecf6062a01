// Nothing is known about values from another file: neither their types, nor who else refers to them.

const globals = js::globals([
    "store", "label", "map", "double", "list", "kept", "stack", "item", "trimmed", "emitter",
]);

globals.label = js::function(
    |function__, x| { `main ${js::text(x)}` },
    #{ name: "label", length: 1, constructor: true }
);
globals.map = js::function(
    |function__, x| { `no method ${js::text(x)}` },
    #{ name: "map", length: 1, constructor: true }
);
globals.double = js::function(
    |function__, x| { `not ${js::text(x)}` },
    #{ name: "double", length: 1, constructor: true }
);
import "./lib/store" as store;

globals.store = js::require("./lib/store");

js::print_line(
    js::sub(store::id(), 5),
    js::less(store::id(), 99),
    store::minus("105", "5"),
    store::less("5", 7),
    store::less(2.5, js::builtin("Infinity"))
);

globals.list = js::list();
js::print_line(store::fill(globals.list) == (), globals.list);
globals.kept = js::object(#{ n: 1 });
store::keep(globals.kept);
globals.kept.n = 2;
store::defaults.tags.push("t");
store::names.sort().push("c");
js::print_line(store::entries, store::defaults, store::names);

globals.stack = js::construct(store::Stack);
globals.item = js::list([1]);
js::apply_method(globals.stack, "add", [globals.item]);
globals.stack.add([2]);
js::property(globals.stack.items, 1).push(3);
globals.item.push(4);
globals.trimmed = js::function(
    |function__, value| js::apply_method(value, "trim", []),
    #{ name: "trimmed", length: 1 }
);
js::print_line(
    js::property(globals.stack, "items"),
    globals.stack.includes(1),
    globals.stack.join(2),
    js::invoke(globals.trimmed, globals.stack),
    js::invoke(globals.trimmed, " a ")
);

js::print_line(
    store::each(js::list([1]), globals.label),
    store::each(js::list([2]), js::function(|function__, x| js::invoke(global::globals.label, x), #{ length: 1 })),
    js::invoke(store::labeller("!"), 3),
    js::invoke(store::doubler(), 4),
    js::invoke(globals.double, 4)
);
js::print_line(
    js::invoke(globals.map, 1),
    js::property(js::property(store::entries, 0), "n"),
    store::routes.home.open(),
    store::retry(2),
    js::invoke(store::apply, js::require("./lib/store").minus, 7)
);
js::print_line(store::walk(3), js::require("./lib/store").walk(0, store::walk(0)));
store::table().forEach(js::function(|function__, value, key| js::print_line(key, value), #{ length: 2 }));

globals.emitter = store::emitter();
for name in ["x", "y"] {
    let name = name;
    js::apply_method(globals.emitter, "on", [js::function(|function__, depth| {
        js::print_line(name, depth);
        if js::greater(depth, 0) {
            global::globals.emitter.fire(js::sub(depth, 1));
        }
        ()
    }, #{ length: 1 })]);
}
globals.emitter.fire(1);

try {
    store::broken(js::object());
} catch (e) {
    let e = js::caught(e);
    js::print_line(js::property(e, "name"));
}
