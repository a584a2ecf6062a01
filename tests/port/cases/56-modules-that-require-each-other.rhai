// Each of the two modules requires the other at its top, and uses it only inside functions.

import "./lib/hens" as hens;
import "./lib/eggs" as eggs;

js::print_line(hens::lay());
js::print_line(eggs::hatch());
