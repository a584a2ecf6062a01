//! arangosh's `internal.wal`.
//!
//! ```rhai
//! import "arangosh/wal" as wal;
//! wal::flush(true);
//! ```

import "<stdlib>/arangosh/support/requests" as requests;
import "<stdlib>/arangosh/support/values" as values;

/// Asks the current server to flush its write-ahead log; as in arangosh, the response is not checked.
///
/// `wal::flush(waitForSync?: boolean, waitForCollector?: boolean) -> ()`
fn flush() { flush((), ()) }
fn flush(waitForSync) { flush(waitForSync, ()) }
fn flush(waitForSync, waitForCollector) {
    let flags = #{ waitForSync: js::truthy(waitForSync), waitForCollector: js::truthy(waitForCollector) };
    requests::raw("PUT", "/_admin/wal/flush" + values::query(flags), (), #{ api: true });
    ()
}

/// Returns the settings of the write-ahead log, after it has sent the changes if there are any.
///
/// `wal::properties(changes?: Object) -> Object`
///
/// As in arangosh, a refusal is returned and not thrown.
fn properties() { properties(()) }
fn properties(changes) {
    let method = if changes == () { "GET" } else { "PUT" };
    requests::body(method, "/_admin/wal/properties", changes, #{ api: true })
}

/// Returns the number of running transactions as `runningTransactions`, or the server's refusal.
///
/// `wal::transactions() -> Object`
fn transactions() { requests::body("GET", "/_admin/wal/transactions", (), #{ api: true }) }
