const globals = js::globals(["addName"]);

globals.addName = js::function(|function__| {
    js::global_variable("count");
    let target = js::globals();
    target.count = js::add(target.count, 1);
    js::apply_method(
        js::global_variable("names"),
        "push",
        [js::invoke(js::global_variable("label"), js::global_variable("count"))]
    );
    ()
}, #{ name: "addName", constructor: true });
js::invoke(globals.addName);
js::print_line(js::global_variable("prefix"))
