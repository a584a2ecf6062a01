// needs: a coordinator
// `arango` and `db` are objects: they are tested, indexed by a name that is computed, and passed on.

import "arangosh/arango" as arango;

print(
    js::require("arangosh/arango") == (),
    js::require("arangosh/db") == (),
    js::truthy(
        if js::truthy(js::require("arangosh/arango")) { arango::isConnected() } else { js::require("arangosh/arango") }
    )
);
for verb in ["GET", "GET_RAW", "FETCH"] {
    print(
        verb,
        if js::truthy(js::property(js::require("arangosh/arango"), verb)) {
            js::typeof(js::apply_method(js::require("arangosh/arango"), verb, ["/_api/version"]))
        } else {
            "unknown"
        }
    );
}

fn nameOf(database) {
    database._name()
}

js::print_line(nameOf(js::require("arangosh/db")));
