// needs: a coordinator
// A helper asks which globals there are before it uses them.

import "arangosh/instance_manager" as instanceManager;

let exports = js::current_module().exports;
let cooks = if js::globals().hasOwnProperty("instanceManager") {
    instanceManager::get_arangods().filter(|s| s.isRole("dbserver")).length
} else {
    -1
};
print(cooks);
print(
    js::globals().hasOwnProperty("noSuchThing"), js::typeof(exports), js::typeof(js::current_module()),
    js::typeof(|path| js::require(path)),
    js::typeof(js::require("arangosh/arango")), js::typeof(js::globals().noSuchThing)
);
