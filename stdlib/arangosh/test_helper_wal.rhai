//! The member `helper` of arangosh's `@arangodb/test-helper`.
//!
//! ```rhai
//! import "arangosh/test_helper_wal" as helper;
//! helper::waitUnload("orders");
//! ```

import "arangosh/wal" as wal;

/// Flushes the write-ahead log; servers no longer unload collections.
///
/// `test_helper_wal::waitUnload(collection: any, waitForCollector?: boolean) -> ()`
fn waitUnload(collection) { waitUnload(collection, ()) }
fn waitUnload(collection, waitForCollector) { wal::flush(true, waitForCollector); }
