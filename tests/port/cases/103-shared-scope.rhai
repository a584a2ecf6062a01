let count = ();
js::define_property(js::globals(), "count", #{ get: || count, set: |new_count| { count = new_count; } });
js::define_property(js::globals(), "label", #{ get: || Fn("label") });
js::define_property(js::globals(), "names", #{ get: || global::names });
js::define_property(js::globals(), "prefix", #{ get: || global::prefix });
const prefix = "shop";
const names = js::list();
count = 0;

fn label(n) {
    global::prefix + js::text(n)
}

js::require("./lib/plug-in").run();
js::invoke(js::globals().addName);
js::print_line(count, names.join());
