//! arangosh's module `@arangodb/replication-common`.
//!
//! ```rhai
//! import "arangosh/replication_common" as replication;
//! assert::equal(replication::compareTicks("99", "100"), -1);
//! ```

import "<stdlib>/arangosh/support/values" as values;
import "arangosh/test_helper_common" as helper;

/// Compares two ticks, which are decimal strings of any length, and returns -1, 0 or 1; null is 0.
///
/// `replication_common::compareTicks(a: string, b: string) -> integer`
fn compareTicks(a, b) {
    let a = js::text(values::given_or(a, 0));
    let b = js::text(values::given_or(b, 0));
    // Ticks may exceed 64 bits, so they are compared as text, by length first.
    if a.len != b.len { sign(a.len - b.len) } else if a == b { 0 } else if a < b { -1 } else { 1 }
}

/// Like `arango.reconnect`, with up to six tries.
///
/// `replication_common::reconnectRetry(endpoint: string, database: string, user?: string, password?: string) -> ()`
fn reconnectRetry(endpoint, database) { reconnectRetry(endpoint, database, (), ()) }
fn reconnectRetry(endpoint, database, user) { reconnectRetry(endpoint, database, user, ()) }
fn reconnectRetry(endpoint, database, user, password) { helper::reconnectRetry(endpoint, database, user, password); () }
