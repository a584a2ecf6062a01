//! arangosh's `internal.wal`.
//!
//! ```rhai
//! import "arangosh/wal" as wal;
//! wal::flush(true);
//! ```

import "arangosh/support/requests" as requests;
import "arangosh/support/values" as values;

/// Asks the current server to flush its write-ahead log; as in arangosh, the response is not checked.
///
/// `wal::flush(waitForSync?: boolean, waitForCollector?: boolean) -> ()`
fn flush() { flush((), ()) }
fn flush(waitForSync) { flush(waitForSync, ()) }
fn flush(waitForSync, waitForCollector) {
    let flags = #{ waitForSync: js::truthy(waitForSync), waitForCollector: js::truthy(waitForCollector) };
    requests::raw("PUT", "/_admin/wal/flush" + values::query(flags), (), ());
    ()
}
