// The module sets module.exports inside a function and after a test with typeof.

const globals = js::globals(["Ruler"]);

globals.Ruler = js::require("./lib/ruler");
js::print_line(js::construct(globals.Ruler, 5).draw());
