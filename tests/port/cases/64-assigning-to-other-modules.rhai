// A script changes what a module exports, and a member of a global object.

import "./lib/diary" as diary;

let target = js::require("./lib/diary");
target.text = js::add(target.text, "rain");
let target = js::require("./lib/diary");
target.text = js::add(target.text, ", sun");
js::set_member(js::require("./lib/diary"), "torn", true);
js::print_line(js::require("./lib/diary").text, js::require("./lib/diary").torn);
