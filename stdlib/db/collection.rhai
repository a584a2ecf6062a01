//! The methods of the collections that `db` returns.
//!
//! A collection has the properties `name`, `id` and `database`. It stays bound to its database. A *selector*
//! is a key, `NAME/KEY`, or a map with `_id` or `_key`; with `_rev`, the document must have this revision (1200).
//! For an array of documents or selectors, the result is an array in the same order, in which a failed element is a map
//! with `error`, `errorNum` and `errorMessage`.
//!
//! All writes have the options `wait_for_sync`, `return_old`, `silent` and `refill_index_caches`; all but `remove` also
//! have `return_new`, `skip_document_validation` and `version_attribute`.
//!
//! ```rhai
//! import "db" as db;
//! let orders = db::create("orders");
//! let order = orders.insert(#{ coins: 3 });
//! assert::equal(orders.update(order, #{ paid: true }, #{ return_new: true })["new"].coins, 3);
//! ```

import "db/adapter" as adapter;

const DOCUMENT_COLLECTION = 2;

const REMOVE_OPTIONS = ["refill_index_caches", "return_old", "silent", "wait_for_sync"];
const STORE_OPTIONS = REMOVE_OPTIONS + ["return_new", "skip_document_validation", "version_attribute"];
const MERGE_OPTIONS = STORE_OPTIONS + ["keep_null", "merge_objects"];

/// Inserts a document or an array of them, and returns `_id`, `_key` and `_rev`.
///
/// `collection.insert(data: map | array, options?: map) -> map | array`
///
/// The option `overwrite_mode` says what happens if the key exists: "conflict" (1210), "ignore", "replace", or "update"
/// with the options of `update`.
fn insert(data) { this.insert(data, #{}) }
fn insert(data, options) {
    let options = adapter::options(options, global::MERGE_OPTIONS + ["overwrite_mode"]);
    adapter::value(this._handle, "insert", [take(data), options])
}

/// Returns the document for a selector, or the documents for an array of selectors.
///
/// `collection.get(selector: any) -> map | array`
///
/// Errors: 1202 if there is none.
fn get(selector) { adapter::value(this._handle, "document", [take(selector)]) }

/// Returns whether a document exists.
///
/// `collection.exists(selector: any) -> boolean`
fn exists(selector) { adapter::value(this._handle, "exists", [selector]) != false }

/// Replaces a document, or one for each selector of an array; the option `overwrite` ignores `_rev`.
///
/// `collection.replace(selector: any, data: map | array, options?: map) -> map | array`
fn replace(selector, data) { this.replace(selector, data, #{}) }
fn replace(selector, data, options) {
    let options = adapter::options(options, global::STORE_OPTIONS + ["overwrite"]);
    adapter::value(this._handle, "replace", [take(selector), take(data), options])
}

/// Like `replace`, but keeps the attributes that the patch lacks; further options: `keep_null`, `merge_objects`.
///
/// `collection.update(selector: any, patch: map | array, options?: map) -> map | array`
fn update(selector, patch) { this.update(selector, patch, #{}) }
fn update(selector, patch, options) {
    let options = adapter::options(options, global::MERGE_OPTIONS + ["overwrite"]);
    adapter::value(this._handle, "update", [take(selector), take(patch), options])
}

/// Removes the document for a selector, or one for each selector in an array; the option `overwrite` ignores `_rev`.
///
/// `collection.remove(selector: any, options?: map) -> map | array`
fn remove(selector) { this.remove(selector, #{}) }
fn remove(selector, options) {
    let options = adapter::options(options, global::REMOVE_OPTIONS + ["overwrite"]);
    adapter::value(this._handle, "remove", [take(selector), options])
}

/// Returns all documents, in no defined order.
///
/// `collection.all() -> array`
fn all() { adapter::value(this._handle, "toArray", []) }

/// Returns the documents whose attributes equal those of an example; a dotted name refers to a nested attribute.
///
/// `collection.find(example: map) -> array`
fn find(example) { adapter::value(adapter::handle(this._handle, "byExample", [example]), "toArray", []) }

/// Returns the number of documents; with `by_shard`, a map of numbers.
///
/// `collection.count(by_shard?: boolean) -> integer | map`
fn count() { this.count(false) }
fn count(by_shard) { adapter::value(this._handle, "count", [by_shard]) }

/// Removes all documents.
///
/// `collection.truncate() -> ()`
fn truncate() { adapter::value(this._handle, "truncate", []) }

/// Returns the properties, after applying any `changes`; they have ArangoDB's names, such as `writeConcern`.
///
/// `collection.properties(changes?: map) -> map`
///
/// Properties that cannot change, such as `numberOfShards`, are not sent.
fn properties() { this.properties(()) }
fn properties(changes) { adapter::value(this._handle, "properties", [changes]) }

/// Lists the shards in `cluster::current()`, each with its leader, followers and wait methods.
///
/// `collection.shards() -> array`
fn shards() { cluster::shards(cluster::current(), this.name, this.database) }

/// Returns the shard of a document or a key in `cluster::current()`, with its leader, followers and wait methods.
///
/// `collection.shard(document: map | string) -> Shard`
///
/// The document need not exist. `agencysh doc shard` lists the methods.
fn shard(document) { cluster::shard(cluster::current(), this.shard_of(document)) }

/// Returns the name of the shard that a document or a key belongs to.
///
/// `collection.shard_of(document: map | string) -> string`
fn shard_of(document) { adapter::value(this._handle, "getResponsibleShard", [document]) }

/// Starts to insert documents in the background, until `writer.stop()` returns their keys by outcome.
///
/// `collection.start_writer(options?: map) -> Writer`
///
/// Options: `per_second` (10); `timeout` (5 s) of one write. `agencysh doc writer` has the details.
/// Errors: `argument.invalid` unless this is a document collection that accepts the writer's keys.
fn start_writer() { this.start_writer(#{}) }
fn start_writer(options) {
    // Otherwise every write would fail, and a test would find that none was lost.
    let properties = this.properties();
    let accepts_keys = (properties.shardKeys ?? ["_key"]) == ["_key"] && properties.keyOptions?.allowUserKeys != false;
    if !accepts_keys || adapter::value(this._handle, "type", []) != global::DOCUMENT_COLLECTION {
        let needed = "a document collection that is sharded by _key and allows user keys";
        throw errors::of_kind("argument.invalid", `cannot write to '${this.name}': a writer needs ${needed}`);
    }

    writer::start(this.database, this.name, options)
}

/// Returns the statistics of the collection.
///
/// `collection.figures() -> map`
fn figures() { adapter::value(this._handle, "figures", []) }

/// Returns a checksum of the keys, revisions and contents of all documents.
///
/// `collection.checksum() -> string`
fn checksum() { adapter::value(this._handle, "checksum", [true, true]).checksum }

/// Lists the indexes.
///
/// `collection.indexes() -> array`
fn indexes() { adapter::value(this._handle, "indexes", []) }

/// Creates an index unless it exists, and returns its description with `isNewlyCreated`.
///
/// `collection.ensure_index(description: map) -> map`
fn ensure_index(description) { adapter::value(this._handle, "ensureIndex", [description]) }

/// Drops an index, given by its id, name or description.
///
/// `collection.drop_index(index: string | map) -> ()`
fn drop_index(index) { adapter::value(this._handle, "dropIndex", [index]); () }

/// Drops the collection, which may be gone already.
///
/// `collection.drop() -> ()`
fn drop() { adapter::value(this._handle, "drop", []) }
