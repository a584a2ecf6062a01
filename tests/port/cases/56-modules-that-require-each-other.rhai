// Each of the two modules requires the other at its top, and uses it only inside functions.

import "./lib/hens" as hens;

const globals = js::globals(["hens", "eggs"]);

globals.hens = js::require("./lib/hens");
import "./lib/eggs" as eggs;

globals.eggs = js::require("./lib/eggs");
js::print_line(hens::lay());
js::print_line(eggs::hatch());
