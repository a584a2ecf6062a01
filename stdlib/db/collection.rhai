//! The methods of the collections that `db` returns.
//!
//! A collection has the properties `name`, `id` and `database`. It stays with its database and its cluster. A
//! *selector* is a key, `NAME/KEY`, or a map with `_id` or `_key`; with `_rev`, the document must have this revision
//! (1200). A call with a selector of another collection is refused as a whole (1213).
//! For an array of documents or selectors, the result is an array in the same order, in which a failed element is a map
//! with `error`, `errorNum` and `errorMessage`.
//! Option `timeout: seconds`: for all requests together; by default each has `arango::timeout()`.
//!
//! ```rhai
//! let orders = db::create("orders");
//! let order = orders.insert(#{ coins: 3 });
//! assert::equal(orders.update(order, #{ paid: true }, #{ return_new: true })["new"].coins, 3);
//! ```

import "<stdlib>/db/support" as support;

const REMOVE_OPTIONS = support::REQUEST_OPTIONS + #{
    wait_for_sync: "boolean",
    return_old: "boolean",
    silent: "boolean",
    refill_index_caches: "boolean",
    overwrite: "boolean",
};
const REPLACE_OPTIONS = REMOVE_OPTIONS + #{
    return_new: "boolean",
    skip_document_validation: "boolean",
    version_attribute: "string",
};
const UPDATE_OPTIONS = REPLACE_OPTIONS + #{ keep_null: "boolean", merge_objects: "boolean" };
const INSERT_OPTIONS = UPDATE_OPTIONS.filter(|name, type| name != "overwrite") + #{ overwrite_mode: "string" };

/// Inserts a document or an array of them, and returns `_id`, `_key` and `_rev`.
///
/// `collection.insert(data: map | array, options?: map) -> map | array`
///
/// Option `overwrite_mode: string`: what happens if the key exists: "conflict" (1210), "ignore", "replace" or "update".
/// Options of `update` except `overwrite`.
fn Collection.insert(data) { this.insert(take(data), #{}) }
fn Collection.insert(data, options) {
    let options = errors::check_options(options, global::INSERT_OPTIONS);
    let data = support::plain(take(data));

    check_type(type_of(data));
    let parts = scope_of(this) + #{ query: arango::parameters(options) };
    let result = support::send("POST", documents_path(this), take(data), take(parts), options);
    if options.silent == true { silent_result(take(result)) } else { take(result) }
}

/// Returns the document for a selector, or the documents for an array of selectors.
///
/// `collection.get(selector: any, options?: map) -> map | array`
///
/// Errors: 1202 if there is none.
fn Collection.get(selector) { this.get(take(selector), #{}) }
fn Collection.get(selector, options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    let selector = support::plain(take(selector));
    read(this, take(selector), (), options)
}

/// Returns whether a document exists.
///
/// `collection.exists(selector: any, options?: map) -> boolean`
fn Collection.exists(selector) { this.exists(selector, #{}) }
fn Collection.exists(selector, options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    let selector = support::plain(take(selector));

    if type_of(selector) == "array" {
        throw support::error(errors::ARANGO_DOCUMENT_HANDLE_BAD);
    }
    read(this, selector, [errors::ARANGO_DOCUMENT_NOT_FOUND], options) != ()
}

/// Replaces a document, or one for each selector of an array.
///
/// `collection.replace(selector: any, data: map | array, options?: map) -> map | array`
///
/// Option `return_new: boolean`.
/// Option `skip_document_validation: boolean`.
/// Option `version_attribute: string`.
/// Options of `remove`.
fn Collection.replace(selector, data) { this.replace(take(selector), take(data), #{}) }
fn Collection.replace(selector, data, options) {
    let options = errors::check_options(options, global::REPLACE_OPTIONS);
    change(this, "PUT", take(selector), take(data), options)
}

/// Like `replace`, but keeps the attributes that the patch lacks.
///
/// `collection.update(selector: any, patch: map | array, options?: map) -> map | array`
///
/// Option `keep_null: boolean`.
/// Option `merge_objects: boolean`.
/// Options of `replace`.
fn Collection.update(selector, patch) { this.update(take(selector), take(patch), #{}) }
fn Collection.update(selector, patch, options) {
    let options = errors::check_options(options, global::UPDATE_OPTIONS);
    change(this, "PATCH", take(selector), take(patch), options)
}

/// Removes the document for a selector, or one for each selector in an array.
///
/// `collection.remove(selector: any, options?: map) -> map | array`
///
/// Option `wait_for_sync: boolean`.
/// Option `return_old: boolean`.
/// Option `silent: boolean`: the result is true, or the array of errors if elements of an array have failed.
/// Option `refill_index_caches: boolean`.
/// Option `overwrite: boolean`: ignores `_rev`.
/// Options of `get`.
fn Collection.remove(selector) { this.remove(take(selector), #{}) }
fn Collection.remove(selector, options) {
    let options = errors::check_options(options, global::REMOVE_OPTIONS);
    change(this, "DELETE", take(selector), (), options)
}

/// Returns all documents, in no defined order.
///
/// `collection.all(options?: map) -> array`
fn Collection.all() { this.all(#{}) }
fn Collection.all(options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    this.find(#{}, options)
}

/// Returns the documents whose attributes equal those of an example; a dotted name refers to a nested attribute.
///
/// `collection.find(example: map, options?: map) -> array`
fn Collection.find(example) { this.find(example, #{}) }
fn Collection.find(example, options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    let example = support::plain(take(example));
    support::check_map(example, "an example");
    let search = support::by_example(this.name, example.keys(), example.values());
    support::rows(scope_of(this), search.query + " RETURN doc", search.bindVars, options)
}

/// Returns the number of documents; with `by_shard`, a map of numbers.
///
/// `collection.count(by_shard?: boolean, options?: map) -> integer | map`
fn Collection.count() { this.count(false) }
fn Collection.count(by_shard) {
    let by_shard = support::plain(take(by_shard));
    if type_of(by_shard) == "map" { this.count(false, by_shard) } else { this.count(by_shard, #{}) }
}
fn Collection.count(by_shard, options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    send(this, "GET", if by_shard == true { "/count?details=true" } else { "/count" }, (), options).count
}

/// Removes all documents.
///
/// `collection.truncate(options?: map) -> ()`
fn Collection.truncate() { this.truncate(#{}) }
fn Collection.truncate(options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    send(this, "PUT", "/truncate", (), options);
    ()
}

/// Returns the properties, after applying any `changes`; they have ArangoDB's names, such as `writeConcern`.
///
/// `collection.properties(changes?: map, options?: map) -> map`
///
/// With `()` as `changes`, nothing is changed.
/// Errors: `argument.invalid` for an unknown property, or a new value of one that is fixed, such as `numberOfShards`.
fn Collection.properties() { this.properties(()) }
fn Collection.properties(changes) { this.properties(changes, #{}) }
fn Collection.properties(changes, options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS, "other keys belong in the changes");
    let changes = support::plain(take(changes));

    support::check_maps("collection.properties(changes, options)", changes, options);
    let all = if changes == () {
        send(this, "GET", "/properties", (), options)
    } else {
        check_changes(this, changes, options);
        send(this, "PUT", "/properties", support::members(changes, support::CHANGEABLE_PROPERTIES), options)
    };
    support::members(all, support::CHANGEABLE_PROPERTIES + support::FIXED_PROPERTIES)
}

/// Lists the shards, each with its leader, followers and wait methods.
///
/// `collection.shards(options?: map) -> array`
fn Collection.shards() { this.shards(#{}) }
fn Collection.shards(options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    cluster_of(this, options).shards(this.name, this.database, options)
}

/// Lists the shards with a follower that counts as in sync, but whose documents differ from the leader's.
///
/// `collection.diverged_shards(options?: map) -> array`
///
/// Each is a `Shard`. Writes in flight and followers that are not in sync do not count;
/// `agencysh doc cluster::diverged_shards` has the details.
/// Errors: `cluster.not_compared` if a shard keeps changing or a server does not answer.
fn Collection.diverged_shards() { this.diverged_shards(#{}) }
fn Collection.diverged_shards(options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    cluster_of(this, options).diverged_shards(this.name, this.database, options)
}

/// Returns the shard of a document or a key, with its leader, followers and wait methods.
///
/// `collection.shard(document: map | string, options?: map) -> Shard`
///
/// The document need not exist. `agencysh doc shard` lists the methods.
fn Collection.shard(document) { this.shard(document, #{}) }
fn Collection.shard(document, options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    let collection = this;
    support::within(options, || {
        let name = collection.shard_of(document);
        // The shards of a smart edge collection belong to hidden collections, so they take a search.
        let own = collection.shards(options).find(|shard| shard.name == name);
        own ?? cluster_of(collection, options).shard(name, options)
    })
}

/// Returns the name of the shard that a document or a key belongs to.
///
/// `collection.shard_of(document: map | string, options?: map) -> string`
fn Collection.shard_of(document) { this.shard_of(document, #{}) }
fn Collection.shard_of(document, options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    let body = if type_of(document) in ["string", "i64"] { #{ _key: `${document}` } } else { document };
    let parts = scope_of(this) + support::NO_CHANGE;
    support::send("PUT", collection_path(this) + "/responsibleShard", body, parts, options).shardId
}

/// Starts writing documents in the background; `writer.anomalies()` then checks that none was lost.
///
/// `collection.start_writer(options?: map) -> Writer`
///
/// `agencysh doc writer` has the details.
/// Options of `writer::start` except `origin`.
/// Errors: `argument.invalid` unless this is a document collection that accepts the writer's keys.
fn Collection.start_writer() { this.start_writer(#{}) }
fn Collection.start_writer(options) {
    let options = errors::check_options(options, #{
        operations: #{ type: "array", "default": ["insert"] },
        per_second: #{ type: "number", "default": 10 },
        timeout: #{ type: "seconds", "default": 5 },
    });

    // Otherwise every write would fail, and a test would find that none was lost.
    let properties = send(this, "GET", "/properties", (), options);
    let accepts_keys = (properties.shardKeys ?? ["_key"]) == ["_key"] && properties.keyOptions?.allowUserKeys != false;
    if !accepts_keys || properties.type != support::DOCUMENT_COLLECTION {
        let needed = "a document collection that is sharded by _key and allows user keys";
        throw errors::of_kind("argument.invalid", `cannot write to '${this.name}': a writer needs ${needed}`);
    }

    writer::start(this.database, this.name, options + #{ origin: this._origin })
}

/// Returns the statistics of the collection.
///
/// `collection.figures(options?: map) -> map`
fn Collection.figures() { this.figures(#{}) }
fn Collection.figures(options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    send(this, "GET", "/figures", (), options).figures
}

/// Returns a checksum of the keys, revisions and contents of all documents.
///
/// `collection.checksum(options?: map) -> string`
fn Collection.checksum() { this.checksum(#{}) }
fn Collection.checksum(options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    send(this, "GET", "/checksum?withData=true&withRevisions=true", (), options).checksum
}

/// Lists the indexes.
///
/// `collection.indexes(options?: map) -> array`
fn Collection.indexes() { this.indexes(#{}) }
fn Collection.indexes(options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    send_to_indexes(this, "GET", (), options).indexes
}

/// Creates an index unless it exists, and returns its description with `isNewlyCreated`.
///
/// `collection.ensure_index(description: map, options?: map) -> map`
fn Collection.ensure_index(description) { this.ensure_index(description, #{}) }
fn Collection.ensure_index(description, options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    let description = support::plain(take(description));
    support::check_map(description, "the description of an index");
    support::without_status(send_to_indexes(this, "POST", description, options))
}

/// Drops an index, given by its id, name or description.
///
/// `collection.drop_index(index: string | map, options?: map) -> ()`
fn Collection.drop_index(index) { this.drop_index(index, #{}) }
fn Collection.drop_index(index, options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    let index = support::plain(take(index));

    let given = if type_of(index) == "map" { index.id ?? index?.name } else { index };
    // An index is `ID` or `COLLECTION/ID`. A value of another type is refused below, like an empty id.
    let segments = if type_of(given) in ["i64", "string"] { `${given}`.split("/") } else { [""] };
    if segments.len() == 2 && segments[0] != this.name {
        throw support::error(errors::ARANGO_CROSS_COLLECTION_REQUEST);
    }
    if segments.len() > 2 || segments[-1] == "" {
        throw support::error(errors::ARANGO_INDEX_HANDLE_BAD);
    }

    let path = `/_api/index/${http::percent_encode(this.name)}/${http::percent_encode(segments[-1])}`;
    support::send("DELETE", path, (), scope_of(this), options);
    ()
}

/// Drops the collection if it still exists.
///
/// `collection.drop(options?: map) -> ()`
fn Collection.drop() { this.drop(#{}) }
fn Collection.drop(options) {
    let options = errors::check_options(options, support::REQUEST_OPTIONS);
    let parts = scope_of(this) + #{ unless: [errors::ARANGO_DATA_SOURCE_NOT_FOUND] };
    support::send("DELETE", collection_path(this), (), parts, options);
    ()
}

/// Throws unless the server would apply all `changes`. A fixed property may have its present value, so that a result
/// of `properties` can be passed back.
private fn check_changes(collection, changes, limit) {
    let others = changes.keys().filter(|name| name !in support::CHANGEABLE_PROPERTIES);
    if others.is_empty() {
        return;
    }

    let present = send(collection, "GET", "/properties", (), limit);
    for name in others {
        let is_fixed = name in support::FIXED_PROPERTIES;
        if !is_fixed || support::plain(changes[name]) != present.get(name) {
            let problem = if is_fixed { "cannot be changed" } else { "is unknown" };
            let remedy = `the changeable ones are ${support::CHANGEABLE_PROPERTIES.join(", ")}`;
            throw errors::of_kind("argument.invalid", `the property '${name}' ${problem}; ${remedy}`);
        }
    }
}

private fn cluster_of(collection, limit) { support::within(limit, || arango::cluster_of(collection._origin)) }

/// Returns the scope for the requests of a collection. Throws if its transaction has ended.
private fn scope_of(collection) {
    let transaction = collection._transaction;
    if transaction != () {
        return support::scope_of(transaction);
    }
    #{ origin: collection._origin, database: collection.database }
}

private fn collection_path(collection) { `/_api/collection/${http::percent_encode(collection.name)}` }

private fn documents_path(collection) { `/_api/document/${http::percent_encode(collection.name)}` }

private fn send(collection, method, path, body, limit) {
    support::send(method, collection_path(collection) + path, body, scope_of(collection), limit)
}

private fn send_to_indexes(collection, method, body, limit) {
    let parts = scope_of(collection) + #{ query: #{ collection: collection.name } };
    support::send(method, "/_api/index", body, parts, limit)
}

/// Reads the documents for a selector or an array of them. The result is `()` for the error numbers in `unless`.
private fn read(collection, selector, unless, limit) {
    let parts = scope_of(collection) + #{ unless: unless };
    if type_of(selector) == "array" {
        selector.check_belong_to(collection.name);
        // The selectors go in the body, so ArangoDB takes this read as a PUT with `onlyget`.
        parts.query = #{ onlyget: true, ignoreRevs: false };
        return support::send("PUT", documents_path(collection), take(selector), parts + support::NO_CHANGE, limit);
    }

    parts.headers = precondition(selector);
    support::send("GET", document_path(collection, selector), (), take(parts), limit)
}

/// Replaces (PUT), updates (PATCH) or removes (DELETE) the documents for a selector or an array of selectors.
private fn change(collection, method, selector, data, given) {
    let selector = support::plain(take(selector));
    let data = support::plain(take(data));
    if method != "DELETE" {
        check_type(type_of(data));
    }
    // The server knows our option `overwrite` as `ignoreRevs`.
    let parts = scope_of(collection) + #{ query: arango::parameters(given + #{ overwrite: () }) };
    parts.query.ignoreRevs = given.overwrite == true;

    let result = if type_of(selector) == "array" {
        selector.check_belong_to(collection.name);
        let body = if method == "DELETE" { take(selector) } else { with_identities(selector, take(data)) };
        support::send(method, documents_path(collection), take(body), parts, given)
    } else {
        parts.headers = if !parts.query.ignoreRevs { precondition(selector) };
        support::send(method, document_path(collection, selector), take(data), parts, given)
    };
    if given.silent == true { silent_result(take(result)) } else { take(result) }
}

/// With the option `silent`, the response to an array lists only the elements that have failed.
private fn silent_result(response) {
    if type_of(response) == "array" && !response.is_empty() { take(response) } else { true }
}

private fn check_type(type) {
    if type !in ["map", "array"] {
        throw support::error(errors::ARANGO_DOCUMENT_TYPE_INVALID);
    }
}

/// Throws if a selector in `this` names another collection, since its key would select a document of this one.
private fn check_belong_to(name) {
    let prefix = name + "/";
    let has_foreign = this.some(|| {
        let id = if type_of(this) == "string" { this } else { id_of(support::plain(this)) };
        type_of(id) == "string" && id.contains("/") && !id.starts_with(prefix)
    });
    if has_foreign {
        throw support::error(errors::ARANGO_CROSS_COLLECTION_REQUEST);
    }
}

private fn id_of(selector) { if type_of(selector) == "map" { selector._id ?? selector?._key } else { selector } }

private fn revision_of(selector) { if type_of(selector) == "map" { selector?._rev } }

/// Returns the header that makes the server check the `_rev` of a selector; `()` if it has none.
private fn precondition(selector) {
    let revision = revision_of(selector);
    if revision != () { #{ "if-match": json::stringify(revision) } }
}

private fn document_path(collection, selector) {
    `${documents_path(collection)}/${arango::document_key(collection.name, id_of(selector))}`
}

/// Gives each document the key and the revision of its selector. The server reports invalid ones one by one.
private fn with_identities(selectors, documents) {
    if type_of(documents) != "array" || documents.len() != selectors.len() {
        throw support::error(errors::ARANGO_DOCUMENT_TYPE_INVALID, "there must be one document for each selector");
    }

    selectors.zip(documents, |selector, document| {
        let selector = support::plain(take(selector));
        let document = support::plain(take(document));
        if type_of(document) != "map" {
            return document;
        }
        let id = id_of(selector);
        let identity = #{
            _key: if type_of(id) == "string" { id.split("/")[-1] },
            _rev: if type_of(selector) == "map" { selector._rev ?? document?._rev },
        };
        document.filter(|name, value| name !in ["_id", "_key", "_rev"]) + identity.filter(|name, value| value != ())
    })
}
