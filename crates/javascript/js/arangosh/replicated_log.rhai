//! The methods of a replicated log that `arangosh/db` returns.
//!
//! A handle stays bound to the database in which it was obtained. Its requests throw an ArangoError with the server's
//! `errorNum` if they fail.
//!
//! ```rhai
//! import "arangosh/db" as db;
//! db::_createDatabase("ledger", #{ replicationVersion: "2" });
//! db::_useDatabase("ledger");
//! let log = db::_createReplicatedLog(#{ config: #{ writeConcern: 2, softWriteConcern: 2, waitForSync: false } });
//! assert::equal(log.at(log.insert(#{ coins: 3 }).index).payload.coins, 3);
//! ```

import "<stdlib>/arangosh/support/api" as api;
import "<stdlib>/arangosh/support/requests" as requests;
import "<stdlib>/arangosh/support/values" as values;

/// Returns the id.
///
/// `replicated_log.id() -> any`
fn id() { this._id }

/// Returns the status of the log and of its participants.
///
/// `replicated_log.status() -> Object`
fn status() { get(this, "", #{}) }

/// Returns the status as all participants report it; option: `useLocalCache`.
///
/// `replicated_log.globalStatus(options?: Object) -> Object`
fn globalStatus() { this.globalStatus(()) }
fn globalStatus(options) {
    get(this, "/global-status", #{ useLocalCache: false } + values::options(options, ["useLocalCache"]))
}

/// Lists the first entries.
///
/// `replicated_log.head(limit?: integer) -> List`
fn head() { this.head(()) }
fn head(limit) { get(this, "/head", #{ limit: limit }) }

/// Lists the last entries.
///
/// `replicated_log.tail(limit?: integer) -> List`
fn tail() { this.tail(()) }
fn tail(limit) { get(this, "/tail", #{ limit: limit }) }

/// Lists the entries from one index up to another, which is excluded.
///
/// `replicated_log.slice(start?: integer, stop?: integer) -> List`
fn slice() { this.slice((), ()) }
fn slice(start) { this.slice(start, ()) }
fn slice(start, stop) { get(this, "/slice", #{ start: start, stop: stop }) }

/// Waits for the entry at the given index, and lists the entries from there on.
///
/// `replicated_log.poll(first?: integer, limit?: integer) -> List`
fn poll() { this.poll((), ()) }
fn poll(first) { this.poll(first, ()) }
fn poll(first, limit) { get(this, "/poll", #{ first: first, limit: limit }) }

/// Returns the entry at the given index.
///
/// `replicated_log.at(index: integer) -> Object`
fn at(index) { get(this, "/entry/" + values::encoded(index), #{}) }

/// Appends an entry; options: `waitForSync`, `dontWaitForCommit`.
///
/// `replicated_log.insert(payload: any, options?: Object) -> Object`
fn insert(payload) { this.insert(payload, ()) }
fn insert(payload, options) { post(this, "/insert" + insert_query(options), js::serialize(payload)) }

/// Appends several entries; options as for `insert`.
///
/// `replicated_log.multiInsert(payloads: List, options?: Object) -> Object`
fn multiInsert(payloads) { this.multiInsert(payloads, ()) }
fn multiInsert(payloads, options) { post(this, "/multi-insert" + insert_query(options), payloads) }

/// Appends an entry without a payload.
///
/// `replicated_log.ping(message?: string) -> Object`
fn ping() { this.ping(()) }
fn ping(message) { post(this, "/ping", js::object(#{ message: message })) }

/// Allows the entries before an index to be compacted.
///
/// `replicated_log.release(index: integer) -> ()`
fn release(index) { post(this, "/release" + values::query(#{ index: index }), #{}); }

/// Removes the released entries, and returns the outcome by participant.
///
/// `replicated_log.compact() -> Object`
fn compact() { post(this, "/compact", #{}) }

/// Drops the log.
///
/// `replicated_log.drop() -> ()`
fn drop() { requests::send("DELETE", path_of(this)); }

/// Returns the text that `print` shows.
///
/// `replicated_log.toString() -> string`
fn toString() { `[object ArangoReplicatedLog ${this._id}]` }

private fn path_of(log) {
    `${requests::database_path(log._dbName)}/_api/log/${values::encoded(log._id)}`
}

private fn get(log, path, query) { requests::send("GET", path_of(log) + path + values::query(query)).result }

private fn post(log, path, body) { requests::send("POST", path_of(log) + path, body).result }

private fn insert_query(options) {
    let defaults = #{ waitForSync: false, dontWaitForCommit: false };
    values::query(defaults + values::options(options, defaults.keys()))
}
