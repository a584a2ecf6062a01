// sort and reverse give the list, also if another file has made it.

import "./lib/pantry" as pantry;

let shelf = js::object(#{ beans: 1, oats: 2, rice: 3 });
let chosen = pantry::firstOf(pantry::jars, 3);
js::print_line(chosen.sort());
print(js::stringify(js::keys(shelf).sort()) == js::stringify(chosen.sort()));
js::print_line(pantry::firstOf(pantry::jars, 2).reverse());
