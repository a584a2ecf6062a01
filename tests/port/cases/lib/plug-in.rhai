fn run() {
    let addName = || {
        let target = js::globals();
        target.count = js::add(target.count, 1);
        js::apply_method(js::globals().names, "push", [js::invoke(js::globals().label, js::globals().count)]);
        ()
    };
    js::define_property(js::globals(), "addName", #{ get: || addName });
    js::invoke(addName);
    js::print_line(js::globals().prefix)
}
