// Modules of a project are required by their name below a module folder, not by a relative path. The folder is ./lib
// (AGENCYSH_MODULE_PATH).

import "@arangodb/testutils/scales" as scales;

const globals = js::globals(["scales"]);

globals.scales = js::require("@arangodb/testutils/scales");
js::print_line(scales::weigh(2500));
