// needs: a coordinator
// A helper asks which globals there are before it uses them.

let exports = js::property(js::current_module(), "exports");
let cooks = if js::truthy(js::globals().hasOwnProperty("instanceManager")) {
    js::property(
        js::globals().instanceManager.arangods
            .filter(js::function(|function__, s| s.isRole("dbserver"), #{ length: 1 })),
        "length"
    )
} else {
    -1
};
js::print_line(cooks);
js::print_line(
    js::globals().hasOwnProperty("noSuchThing"), js::typeof(exports), js::typeof(js::current_module()),
    js::typeof(|path| js::require(path)),
    js::typeof(js::require("arangosh/arango")), js::typeof(js::globals().noSuchThing)
);
