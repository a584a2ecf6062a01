//! Takes the place of `display` for values with objects of JavaScript.
//!
//! A `kind` is the type of a handle for which an object stands, or the module of an arangosh object, such as
//! `arangosh/cursor`.

import "<stdlib>/agency/support/store" as store;
import "<stdlib>/arangosh/support/servers" as instances;
import "<stdlib>/display" as display;

/// As `display::cursor`.
///
/// `javascript_display::cursor(kind: string, handle: any) -> map | ()`
fn cursor(kind, handle) {
    if kind !in ["arangosh/cursor", "arangosh/example_cursor"] {
        return display::cursor(kind, handle);
    }

    // This runs the query of an example cursor, and fetches the next batch if the script has read all of the last one.
    handle.hasNext();
    let cursor = handle._cursor ?? handle;
    display::fetched_rows(js::plain(cursor.data), cursor._position, "toArray")
}

/// As `display::states`.
///
/// `javascript_display::states(kind: string, handles: any) -> map | ()`
fn states(kind, handles) {
    // JavaScript has each of our handles inside an object.
    if !kind.starts_with("arangosh/") {
        return display::states(kind, js::plain(handles));
    }

    switch kind {
        "arangosh/server" => display::states("Server", handles.map(|server| instances::instance_of(server))),
        "arangosh/replicated_log" => {
            display::states("Log", handles.map(|log| store::log_handle(cluster::current(), log._dbName, log._id)))
        }
        "arangosh/collection" => display::collections(handles, |collection| collection._name),
    }
}
