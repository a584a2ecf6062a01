//! The methods of the cursor that a query returns. It requests further batches as its rows are read.
//! A cursor is iterable.
//!
//! ```rhai
//! import "arangosh/db" as db;
//! let cursor = db::_query("FOR n IN 1..5 RETURN n", #{}, #{ batchSize: 2, count: true });
//! assert::equal([cursor.count(), cursor.next(), cursor.toArray().len], [5, 1, 4]);
//! ```

import "<stdlib>/arangosh/support/api" as api;

// Placeholders only: each cursor has its own values for these fields. `data` is the response with the latest batch.
// Reading and printing advance separately: `_position` is the index in `data.result` of the next row to read, and
// `_printed`, once it is set, that of the next row to print.
export const data = ();
export const planCacheKey = ();
export const _cached = ();
export const _stream = ();

const PAGE_ROWS = 10;
const MAX_ATTEMPTS = 3;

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
    // A batch of a streaming query may be empty.
    while this._position >= this.data.result.len && this.data.hasMore == true {
        // Both indexes are relative to the batch that is about to be replaced.
        this._printed = max((this._printed ?? 0) - this.data.result.len, 0);
        this.data = next_batch(this);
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
    let row = this.data.result[this._position];
    this._position += 1;

    // As in arangosh, the last row of a batch requests the next batch.
    this.hasNext();
    row
}

/// Returns the total number of rows; undefined without the option `count`.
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

/// Prints the cursor as `print` does, and returns an empty string, as in arangosh.
///
/// `cursor.toString() -> string`
fn toString() {
    term::write(take_page_to_print(this));
    ""
}

/// Appends a summary and the next ten rows that have not been printed to `context.output`. No row counts as read.
///
/// `cursor._PRINT(context: Object) -> ()`
///
/// If there are further rows, the cursor becomes the global variable `more`.
fn _PRINT(context) { context.output += take_page_to_print(this); }

/// Requests the next batch. With `allowRetry`, the server keeps it until the one after it is requested.
private fn next_batch(cursor) {
    let target = #{ _id: cursor._id, _dbName: cursor._dbName, batch: cursor.data.nextBatchId };
    if target.batch == () {
        return api::send(target, "POST /_api/cursor/{_id}");
    }

    let attempts = if cursor._retriable { global::MAX_ATTEMPTS } else { 1 };
    loop {
        attempts -= 1;
        try {
            let batch = api::send(target, "POST /_api/cursor/{_id}/{batch}");
            return if cursor._retriable { js::assign(batch, #{ id: cursor._id }) } else { batch };
        } catch (error) {
            let permanent_errors = [errors::QUERY_KILLED, errors::CURSOR_NOT_FOUND, errors::CURSOR_BUSY];
            if attempts == 0 || js::caught(error).errorNum in permanent_errors {
                throw error;
            }
        }
    }
}

/// Returns the text for the next rows that have been neither read nor printed, and marks them as printed.
///
/// This requests batches until the page is full, and sets the global variable `more` if rows remain.
private fn take_page_to_print(cursor) {
    let start = max(cursor._printed ?? 0, cursor._position);
    let end = start + global::PAGE_ROWS;
    while cursor.data.result.len < end && cursor.data.hasMore == true {
        // The script has yet to read the rows of the earlier batches.
        let batch = next_batch(cursor);
        batch.result = cursor.data.result.concat(batch.result);
        cursor.data = batch;
    }

    let rows = cursor.data.result.slice(start, end);
    let has_more = end < cursor.data.result.len || cursor.data.hasMore == true;
    cursor._printed = start + rows.len;

    let text = summary(cursor, has_more) + "\n";
    if rows.len > 0 {
        text += "\n" + term::capture(|| js::print_line(rows));
    }
    if has_more {
        js::set_member(js::globals(), "more", cursor);
        text += "\ntype 'more' to show more documents\n";
    }
    text + "\n"
}

/// Returns the line above the rows, such as `[object ArangoQueryCursor, count: 2, …]`.
private fn summary(cursor, has_more) {
    let parts = [if cursor.data.id == () { "ArangoQueryCursor" } else { `ArangoQueryCursor ${cursor.data.id}` }];
    if cursor.planCacheKey != () {
        parts.push(`plan cache key: "${cursor.planCacheKey}"`);
    }
    parts.push(if cursor._stream { "stream: true" } else { `count: ${cursor.data.result.len}` });
    parts += [`results cached: ${cursor._cached}`, `hasMore: ${has_more}`];

    let warnings = js::plain(cursor.data.extra?.warnings) ?? [];
    warnings.dedup(|first, second| first.code == second.code);
    if !warnings.is_empty() {
        parts.push("warning(s): " + warnings.map(|warning| `"${warning.code} ${warning.message}"`).join(", "));
    }
    `[object ${parts.join(", ")}]`
}
