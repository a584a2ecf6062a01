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

import "<stdlib>/db/support" as support;

/// Returns whether there is another row.
///
/// `cursor.has_next(options?: map) -> boolean`
fn Cursor.has_next() { this.has_next(#{}) }
fn Cursor.has_next(options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);

    let cursor = this;
    support::within(options, || fill_batch(cursor))
}

/// Returns the next row; it is an error if there is none.
///
/// `cursor.next(options?: map) -> any`
fn Cursor.next() { this.next(#{}) }
fn Cursor.next(options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);

    if !this.has_next(options) {
        throw errors::make(errors::FAILED, "the cursor has no more results");
    }
    take_row(this)
}

/// Returns the rows that have not been read yet.
///
/// `cursor.rest(options?: map) -> array`
fn Cursor.rest() { this.rest(#{}) }
fn Cursor.rest(options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);

    let cursor = this;
    support::within(options, || {
        let rows = [];
        while cursor.has_next() {
            rows += take_rest_of_batch(cursor);
        }
        take(rows)
    })
}

/// Returns the total number of rows; `()` without the option `count`.
///
/// `cursor.count() -> integer | ()`
fn Cursor.count() { this._count }

/// Returns `stats` and `warnings` of the query.
///
/// `cursor.extra() -> map`
fn Cursor.extra() { extra_of_batch(this) }

/// Deletes the cursor on the server if the server still has batches to send.
///
/// `cursor.close(options?: map) -> ()`
fn Cursor.close() { this.close(#{}) }
fn Cursor.close(options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);

    let id = id_on_server(this);
    if id != () {
        support::send("DELETE", `/_api/cursor/${id}`, (), scope_of(this) + support::NO_CHANGE, options);
        mark_closed(this);
    }
}

private fn scope_of(cursor) { #{ origin: cursor._origin, database: cursor._database } }

// The properties of a handle are constant, so the current `batch` and the `position` in it are kept in a cell.
// Only the functions below access it. They also read with `modify`, because `get` would copy the batch.

/// Requests batches until one has an unread row, and returns whether there is such a row.
private fn fill_batch(cursor) {
    let state = cursor._state;
    let scope = scope_of(cursor);
    state.modify(|| {
        // A batch of a streaming query may be empty.
        while this.position >= this.batch.result.len() && this.batch?.hasMore == true {
            this.batch = support::next_batch(scope, this.batch.id);
            this.position = 0;
        }
        this.position < this.batch.result.len()
    })
}

private fn take_row(cursor) {
    cursor._state.modify(|| {
        this.position += 1;
        this.batch.result[this.position - 1]
    })
}

/// Removes the unread rows from the batch, and returns them. The position is then at the end of the batch.
private fn take_rest_of_batch(cursor) {
    cursor._state.modify(|| this.batch.result.split(this.position))
}

private fn extra_of_batch(cursor) {
    cursor._state.modify(|| this.batch.extra ?? #{})
}

/// Returns the id of the cursor if the server still has batches to send, and `()` otherwise.
private fn id_on_server(cursor) {
    cursor._state.modify(|| if this.batch?.hasMore == true { this.batch.id })
}

private fn mark_closed(cursor) {
    cursor._state.modify(|| { this.batch.hasMore = false; });
}
