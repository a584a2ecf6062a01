// sort and reverse give the list, also if another file has made it.

import "./lib/pantry" as pantry;

const globals = js::globals(["pantry", "shelf", "chosen"]);

globals.pantry = js::require("./lib/pantry");
globals.shelf = js::object(#{ beans: 1, oats: 2, rice: 3 });
globals.chosen = pantry::firstOf(pantry::jars, 3);
js::print_line(globals.chosen.sort());
print(js::stringify(js::keys(globals.shelf).sort()) == js::stringify(globals.chosen.sort()));
js::print_line(pantry::firstOf(pantry::jars, 2).reverse());
