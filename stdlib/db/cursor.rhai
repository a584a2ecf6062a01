//! The methods of the cursor that `db::cursor` returns. A cursor requests further batches as its rows are read.
//!
//! The copies of a cursor share one position.
//! Option `timeout: seconds`: for all requests together; by default each has `arango::timeout()`.
//!
//! ```rhai
//! let cursor = db::cursor("FOR n IN 1..3 RETURN n", #{}, #{ batch_size: 2 });
//! assert::equal(cursor.next(), 1);
//! assert::equal(cursor.rest(), [2, 3]);
//! ```

import "<stdlib>/db/adapter" as adapter;

/// Returns whether there is another row.
///
/// `cursor.has_next(options?: map) -> boolean`
fn has_next(options) { adapter::value(this._handle, "hasNext", [], options) }

/// Returns the next row; it is an error if there is none.
///
/// `cursor.next(options?: map) -> any`
fn next(options) {
    if !this.has_next(options) {
        throw errors::make(errors::FAILED, "the cursor has no more results");
    }
    adapter::value(this._handle, "next", [])
}

/// Returns the rows that have not been read yet.
///
/// `cursor.rest(options?: map) -> array`
fn rest(options) { adapter::value(this._handle, "toArray", [], options) }

/// Returns the number of all rows; `()` without the option `count`.
///
/// `cursor.count() -> integer | ()`
fn count() { adapter::value(this._handle, "count", []) }

/// Returns `stats` and `warnings` of the query.
///
/// `cursor.extra() -> map`
fn extra() { adapter::value(this._handle, "getExtra", []) }

/// Deletes the cursor on the server if the server still has batches to send.
///
/// `cursor.close(options?: map) -> ()`
fn close(options) { adapter::value(this._handle, "dispose", [], options) }
