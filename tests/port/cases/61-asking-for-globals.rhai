// needs: a coordinator
// A helper asks which globals there are before it uses them.

import "arangosh/instance_manager" as instanceManager;

let exports = js::current_module().exports;
let cooks = if true { instanceManager::get_arangods().filter(|s| s.isRole("dbserver")).length } else { -1 };
print(cooks);
print(
    js::globals().hasOwnProperty("noSuchThing"), js::typeof(exports), js::typeof(js::current_module()), "function",
    js::typeof(js::require("arangosh/arango")), js::typeof(js::globals().noSuchThing)
);
