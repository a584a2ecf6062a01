import "arangosh/fs" as fs;

const exports = js::current_module().exports;
import "./lib/counters" as counters;
import "./lib/paths" as paths;

let root = paths::root;
let Path = paths::Path;
let increase = js::require("./lib/counters").increase;

js::print_line(
    js::require("./lib/counters").increase("moves"),
    js::require("./lib/counters").increase("moves", 5),
    js::invoke(increase, "jobs")
);
js::print_line(
    js::require("./lib/counters").value("moves"),
    js::require("./lib/counters").names(),
    js::require("./lib/counters").changes()
);
js::print_line(
    js::identical(js::require("./lib/counters"), js::require("./lib/counters")),
    js::require("./lib/counters").LIMIT,
    js::property(js::require("./lib/counters"), "counters") == ()
);

let plan = root.below("Plan");
js::print_line(plan.toString(), js::text(plan.below("Version")), root.toString());
js::print_line(paths::parse("/a//b/").parts, js::instance_of(plan, Path));

// a file is loaded once, and only when it is asked for
private fn later() {
    let helper = js::require("./lib/counters");
    helper.increase("late")
}

js::print_line(js::add(later(), later()), js::require("./lib/counters").changes());

let data = js::parse(fs::read(fs::join(js::list([js::script_dir(), "data", "dump.json"]))));
print(js::keys(data.arango).sort().join(" "));

// exports of this file
exports.name = "modules";
js::set_member(exports, "run", || {
    `${js::text(exports.name)}!`
});
js::print_line(exports.run(), js::typeof(js::property(js::current_module().exports, "run")));
const name = "only in here";
print(name.length);
print(js::typeof(js::require("arangosh/internal").wait), js::typeof(js::builtin("lodash.each")));
