// The module sets module.exports inside a function and after a test with typeof.

let Ruler = js::require("./lib/ruler");
js::print_line(js::construct(Ruler, 5).draw());
