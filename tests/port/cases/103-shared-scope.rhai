const globals = js::globals(["prefix", "names", "count", "label"]);

globals.label = js::function(|function__, n| {
    js::add(global::globals.prefix, n)
}, #{ name: "label", length: 1, constructor: true });
globals.prefix = "shop";
globals.names = js::list();
globals.count = 0;

js::load("./lib/plug-in");
js::invoke(js::global_variable("addName"));
js::print_line(globals.count, globals.names.join());
