//! The methods of the cursor that a query returns. It requests further batches as its rows are read.
//!
//! ```rhai
//! import "arangosh/db" as db;
//! let cursor = db::_query("FOR n IN 1..5 RETURN n", #{}, #{ batchSize: 2, count: true });
//! assert::equal([cursor.count(), cursor.next(), cursor.toArray().len], [5, 1, 4]);
//! ```

import "arangosh/support/api" as api;

/// Returns the rows that have not been read yet.
///
/// `cursor.toArray() -> List`
fn toArray() {
    let batches = [];
    while this.hasNext() {
        batches.push(js::drop(this._response.result, this._position));
        this._position = this._response.result.len;
    }
    js::flatten(batches)
}

/// Returns whether there is another row.
///
/// `cursor.hasNext() -> boolean`
fn hasNext() {
    // a batch of a streaming query may be empty
    while this._position >= this._response.result.len && this._response.hasMore == true {
        this._response = api::send(this, "POST /_api/cursor/{_id}");
        this._position = 0;
    }
    this._position < this._response.result.len
}

/// Returns the next row.
///
/// `cursor.next() -> any`
///
/// Errors: an Error if there is none.
fn next() {
    if !this.hasNext() {
        throw js::error("the cursor has no more results");
    }
    this._position += 1;
    this._response.result[this._position - 1]
}

/// Returns the number of all rows; undefined without the option `count`.
///
/// `cursor.count() -> integer | ()`
fn count() { this._count }

/// Returns the statistics and warnings of the latest batch.
///
/// `cursor.getExtra() -> Object`
fn getExtra() { this._response.extra ?? js::object(#{}) }

/// Deletes the cursor in the server, if that has further batches.
///
/// `cursor.dispose() -> ()`
fn dispose() {
    if this._response.hasMore == true {
        api::send(this, "DELETE /_api/cursor/{_id}");
        this._response.hasMore = false;
    }
}
