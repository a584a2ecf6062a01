// A script changes what a module exports, and a member of a global object.

import "./lib/diary" as diary;

const globals = js::globals(["diary"]);

globals.diary = js::require("./lib/diary");
let target = js::require("./lib/diary");
target.text = js::add(target.text, "rain");
let target = js::require("./lib/diary");
target.text = js::add(target.text, ", sun");
js::set_member(js::require("./lib/diary"), "torn", true);
js::print_line(js::property(js::require("./lib/diary"), "text"), js::property(js::require("./lib/diary"), "torn"));
