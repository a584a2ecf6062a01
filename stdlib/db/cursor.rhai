//! The methods of the cursor that `db::cursor` returns. A cursor requests further batches as its rows are read.
//!
//! A cursor is a map with these methods; its copies share one position.
//!
//! ```rhai
//! import "db" as db;
//! let cursor = db::cursor("FOR n IN 1..3 RETURN n", #{}, #{ batch_size: 2 });
//! assert::equal(cursor.next(), 1);
//! assert::equal(cursor.rest(), [2, 3]);
//! ```

import "db/adapter" as adapter;

const OPTIONS = [
    "allow_dirty_reads", "batch_size", "cache", "count", "fail_on_warning", "full_count", "max_runtime", "memory_limit",
    "optimizer", "profile", "stream", "ttl",
];

/// Runs a query by calling a method on an arangosh object; the other arguments are those of `db::query`.
///
/// `cursor::open(owner: Object, method: string, text: string, bind_vars: map, options: map) -> map`
fn open(owner, method, text, bind_vars, options) {
    #{
        _handle: adapter::handle(owner, method, [text, take(bind_vars), adapter::options(options, global::OPTIONS)]),
        _label: "cursor",
        _kind: "db/cursor",
        has_next: Fn("has_next"),
        next: Fn("next"),
        rest: Fn("rest"),
        count: Fn("count"),
        extra: Fn("extra"),
        close: Fn("close"),
    }
}

/// Returns whether there is another row.
///
/// `cursor.has_next() -> boolean`
fn has_next() { adapter::value(this._handle, "hasNext", []) }

/// Returns the next row; it is an error if there is none.
///
/// `cursor.next() -> any`
fn next() {
    if !this.has_next() {
        throw errors::make(errors::FAILED, "the cursor has no more results");
    }
    adapter::value(this._handle, "next", [])
}

/// Returns the rows that have not been read yet.
///
/// `cursor.rest() -> array`
fn rest() { adapter::value(this._handle, "toArray", []) }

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
/// `cursor.close() -> ()`
fn close() { adapter::value(this._handle, "dispose", []) }
