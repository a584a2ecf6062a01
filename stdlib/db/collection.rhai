//! The methods of the collections that `db` returns.
//!
//! A collection has the properties `name`, `id` and `database`. It stays bound to its database. A *selector*
//! is a key, `NAME/KEY`, or a map with `_id` or `_key`; with `_rev`, the document must have this revision (1200).
//! For an array of documents or selectors, the result is an array in the same order, in which a failed element is a map
//! with `error`, `errorNum` and `errorMessage`.
//! Option `timeout: seconds`: for all requests together; by default each has `arango::timeout()`.
//!
//! ```rhai
//! let orders = db::create("orders");
//! let order = orders.insert(#{ coins: 3 });
//! assert::equal(orders.update(order, #{ paid: true }, #{ return_new: true })["new"].coins, 3);
//! ```

import "<stdlib>/db/adapter" as adapter;

const DOCUMENT_COLLECTION = 2;

/// Inserts a document or an array of them, and returns `_id`, `_key` and `_rev`.
///
/// `collection.insert(data: map | array, options?: map) -> map | array`
///
/// Option `overwrite_mode: string`: what happens if the key exists: "conflict" (1210), "ignore", "replace" or "update".
/// Options of `update` except `overwrite`.
fn insert(data, options) {
    adapter::value(this._handle, "insert", [take(data), adapter::options(options)], options)
}

/// Returns the document for a selector, or the documents for an array of selectors.
///
/// `collection.get(selector: any, options?: map) -> map | array`
///
/// Errors: 1202 if there is none.
fn get(selector, options) { adapter::value(this._handle, "document", [take(selector)], options) }

/// Returns whether a document exists.
///
/// `collection.exists(selector: any, options?: map) -> boolean`
fn exists(selector, options) { adapter::value(this._handle, "exists", [selector], options) != false }

/// Replaces a document, or one for each selector of an array.
///
/// `collection.replace(selector: any, data: map | array, options?: map) -> map | array`
///
/// Option `return_new: boolean`.
/// Option `skip_document_validation: boolean`.
/// Option `version_attribute: string`.
/// Options of `remove`.
fn replace(selector, data, options) {
    adapter::value(this._handle, "replace", [take(selector), take(data), adapter::options(options)], options)
}

/// Like `replace`, but keeps the attributes that the patch lacks.
///
/// `collection.update(selector: any, patch: map | array, options?: map) -> map | array`
///
/// Option `keep_null: boolean`.
/// Option `merge_objects: boolean`.
/// Options of `replace`.
fn update(selector, patch, options) {
    adapter::value(this._handle, "update", [take(selector), take(patch), adapter::options(options)], options)
}

/// Removes the document for a selector, or one for each selector in an array.
///
/// `collection.remove(selector: any, options?: map) -> map | array`
///
/// Option `wait_for_sync: boolean`.
/// Option `return_old: boolean`.
/// Option `silent: boolean`.
/// Option `refill_index_caches: boolean`.
/// Option `overwrite: boolean`: ignores `_rev`.
/// Options of `get`.
fn remove(selector, options) {
    adapter::value(this._handle, "remove", [take(selector), adapter::options(options)], options)
}

/// Returns all documents, in no defined order.
///
/// `collection.all(options?: map) -> array`
fn all(options) { adapter::value(this._handle, "toArray", [], options) }

/// Returns the documents whose attributes equal those of an example; a dotted name refers to a nested attribute.
///
/// `collection.find(example: map, options?: map) -> array`
fn find(example, options) {
    let object = this._handle;
    adapter::within(options, || adapter::value(adapter::handle(object, "byExample", [example]), "toArray", []))
}

/// Returns the number of documents; with `by_shard`, a map of numbers.
///
/// `collection.count(by_shard?: boolean, options?: map) -> integer | map`
fn count() { this.count(false) }
fn count(by_shard) { if type_of(by_shard) == "map" { this.count(false, by_shard) } else { this.count(by_shard, #{}) } }
fn count(by_shard, options) { adapter::value(this._handle, "count", [by_shard], options) }

/// Removes all documents.
///
/// `collection.truncate(options?: map) -> ()`
fn truncate(options) { adapter::value(this._handle, "truncate", [], options) }

/// Returns the properties, after applying any `changes`; they have ArangoDB's names, such as `writeConcern`.
///
/// `collection.properties(changes?: map, options?: map) -> map`
///
/// Properties that cannot change, such as `numberOfShards`, are not sent. With `()` as `changes`, nothing is changed.
fn properties() { this.properties(()) }
fn properties(changes, options) {
    adapter::check_maps("collection.properties(changes, options)", changes, options);
    adapter::value(this._handle, "properties", [changes], options)
}

/// Lists the shards in `cluster::current()`, each with its leader, followers and wait methods.
///
/// `collection.shards(options?: map) -> array`
fn shards(options) { cluster::shards(cluster::current(), this.name, this.database, options) }

/// Lists the shards with a follower that counts as in sync, but whose documents differ from the leader's.
///
/// `collection.diverged_shards(options?: map) -> array`
///
/// Each is a `Shard`. Writes in flight and followers that are not in sync do not count;
/// `agencysh doc cluster::diverged_shards` has the details.
/// Errors: `cluster.not_compared` if a shard does not hold still or a server does not answer.
fn diverged_shards(options) { cluster::diverged_shards(cluster::current(), this.name, this.database, options) }

/// Returns the shard of a document or a key in `cluster::current()`, with its leader, followers and wait methods.
///
/// `collection.shard(document: map | string, options?: map) -> Shard`
///
/// The document need not exist. `agencysh doc shard` lists the methods.
fn shard(document, options) {
    let collection = this;
    adapter::within(options, || cluster::shard(cluster::current(), collection.shard_of(document), options))
}

/// Returns the name of the shard that a document or a key belongs to.
///
/// `collection.shard_of(document: map | string, options?: map) -> string`
fn shard_of(document, options) { adapter::value(this._handle, "getResponsibleShard", [document], options) }

/// Starts to write documents in the background; `writer.anomalies()` then checks that none was lost.
///
/// `collection.start_writer(options?: map) -> Writer`
///
/// `agencysh doc writer` has the details.
/// Option `operations: array = ["insert"]`: you can add "update" and "remove".
/// Option `per_second: number = 10`: the highest rate.
/// Option `timeout: seconds = 5`: after it, the outcome of a write is unknown.
/// Errors: `argument.invalid` unless this is a document collection that accepts the writer's keys.
fn start_writer(options) {
    // Otherwise every write would fail, and a test would find that none was lost.
    let properties = this.properties((), #{ timeout: options.timeout });
    let accepts_keys = (properties.shardKeys ?? ["_key"]) == ["_key"] && properties.keyOptions?.allowUserKeys != false;
    if !accepts_keys || adapter::value(this._handle, "type", []) != global::DOCUMENT_COLLECTION {
        let needed = "a document collection that is sharded by _key and allows user keys";
        throw errors::of_kind("argument.invalid", `cannot write to '${this.name}': a writer needs ${needed}`);
    }

    writer::start(this.database, this.name, options)
}

/// Returns the statistics of the collection.
///
/// `collection.figures(options?: map) -> map`
fn figures(options) { adapter::value(this._handle, "figures", [], options) }

/// Returns a checksum of the keys, revisions and contents of all documents.
///
/// `collection.checksum(options?: map) -> string`
fn checksum(options) { adapter::value(this._handle, "checksum", [true, true], options).checksum }

/// Lists the indexes.
///
/// `collection.indexes(options?: map) -> array`
fn indexes(options) { adapter::value(this._handle, "indexes", [], options) }

/// Creates an index unless it exists, and returns its description with `isNewlyCreated`.
///
/// `collection.ensure_index(description: map, options?: map) -> map`
fn ensure_index(description, options) { adapter::value(this._handle, "ensureIndex", [description], options) }

/// Drops an index, given by its id, name or description.
///
/// `collection.drop_index(index: string | map, options?: map) -> ()`
fn drop_index(index, options) { adapter::value(this._handle, "dropIndex", [index], options); () }

/// Drops the collection, which may be gone already.
///
/// `collection.drop(options?: map) -> ()`
fn drop(options) { adapter::value(this._handle, "drop", [], options) }
