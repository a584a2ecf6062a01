//! The methods of the cursor that a query returns. It requests further batches as its rows are read.
//!
//! ```rhai
//! import "arangosh/db" as db;
//! let cursor = db::_query("FOR n IN 1..5 RETURN n", #{}, #{ batchSize: 2, count: true });
//! assert::equal([cursor.count(), cursor.next(), cursor.toArray().len], [5, 1, 4]);
//! ```

import "arangosh/support/api" as api;

// Placeholders only: each cursor has its own values for these fields. `data` is the response with the latest batch.
export const data = ();
export const planCacheKey = ();
export const _cached = ();
export const _stream = ();

/// Returns the rows that have not been read yet.
///
/// `cursor.toArray() -> List`
fn toArray() {
    let batches = [];
    while this.hasNext() {
        batches.push(js::drop(this.data.result, this._position));
        this._position = this.data.result.len;
    }
    js::flatten(batches)
}

/// Returns whether there is another row.
///
/// `cursor.hasNext() -> boolean`
fn hasNext() {
    // a batch of a streaming query may be empty
    while this._position >= this.data.result.len && this.data.hasMore == true {
        this.data = api::send(this, "POST /_api/cursor/{_id}");
        this._position = 0;
    }
    this._position < this.data.result.len
}

/// Returns the next row.
///
/// `cursor.next() -> any`
///
/// Errors: a string if there is none, as in arangosh.
fn next() {
    if !this.hasNext() {
        throw "No more results";
    }
    this._position += 1;
    this.data.result[this._position - 1]
}

/// Returns the number of all rows; undefined without the option `count`.
///
/// `cursor.count() -> integer | ()`
fn count() { this._count }

/// Returns the statistics and warnings of the latest batch.
///
/// `cursor.getExtra() -> Object`
fn getExtra() { this.data.extra ?? js::object(#{}) }

/// Returns whether the result is from the server's cache of query results.
///
/// `cursor.cached() -> boolean`
fn cached() { this._cached }

/// Returns whether the query has the option `stream`.
///
/// `cursor.stream() -> boolean`
fn stream() { this._stream }

/// Returns whether the query has the option `allowRetry`.
///
/// `cursor.retriable() -> boolean`
fn retriable() { this._retriable }

/// Whether the server has further batches.
///
/// `cursor.get__hasMore() -> boolean`
fn get__hasMore() { this.data.hasMore == true }

/// Deletes the cursor on the server if the server still has batches to send, or is keeping the last one for a retry.
///
/// `cursor.dispose() -> ()`
fn dispose() {
    if this._id != () && this._disposed != true && (this.data.hasMore == true || this._retriable) {
        api::send(this, "DELETE /_api/cursor/{_id}");
        this.data.hasMore = false;
        this._disposed = true;
    }
}
