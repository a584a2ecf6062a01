//! The methods of a collection that `arangosh/db` returns.
//!
//! A handle has the member `_id`, and stays bound to the database in which it was obtained. Its requests throw an
//! ArangoError with the server's `errorNum` if they fail. A *selector* is a key, `NAME/KEY`, or an object with `_id`
//! or else `_key`; if it has `_rev`, the document must have that revision (1200).
//!
//! ```rhai
//! import "arangosh/db" as db;
//! let orders = db::_create("orders", #{ numberOfShards: 2 });
//! orders.update(orders.insert(#{ _key: "17", coins: 3 }), #{ paid: true });
//! assert::equal(orders.document("17").paid, true);
//! ```

import "<stdlib>/arangosh/support/api" as api;
import "<stdlib>/arangosh/support/data_sources" as data_sources;
import "<stdlib>/arangosh/support/documents" as documents;
import "<stdlib>/arangosh/support/queries" as queries;
import "<stdlib>/arangosh/support/values" as values;
import "<stdlib>/db/support" as support;

export const isArangoCollection = true;

// The module of an ArangoDB installation that has the simple queries, and its methods once it has been loaded.
const INSTALLED_FILE = "@arangodb/arango-collection-common";
const INSTALLED_METHODS = js::object();

// A placeholder: each handle has its own value.
export const _id = ();
export const _name = ();
export const _dbName = ();

const DOCUMENT_TYPE = 2;
const EDGE_TYPE = 3;

const STATUS_DELETED = 5;

const BATCH_TTL_SECONDS = 3600;

/// Returns the name.
///
/// `collection.name() -> string`
fn name() { this._name }

/// Returns the id in the Plan, which on a coordinator is `_id`.
///
/// `collection.planId() -> string`
fn planId() { send(this, "GET", "/properties", #{}).planId ?? this._id }

/// Returns 2 for a document collection, 3 for an edge collection.
///
/// `collection.type() -> integer`
fn type() { this._type ?? send(this, "GET", "", #{}).type }

/// Returns 3, which means loaded; 5 after `drop`.
///
/// `collection.status() -> integer`
fn status() { this._status ?? send(this, "GET", "", #{}).status }

/// Returns the properties, after applying any `changes`.
///
/// `collection.properties(changes?: Object) -> Object`
///
/// As in arangosh, only the properties that can change are sent, so an earlier result may be passed.
fn properties(changes) {
    let all = if js::is_nil(changes) {
        send(this, "GET", "/properties", #{})
    } else {
        send(this, "PUT", "/properties", #{ body: js::pick(changes, support::CHANGEABLE_PROPERTIES) })
    };
    js::pick(all, support::CHANGEABLE_PROPERTIES + support::FIXED_PROPERTIES)
}

/// Lists the names of the shards, or returns the servers by shard.
///
/// `collection.shards(details?: boolean) -> List | Object`
fn shards(details) { send(this, "GET", "/shards", flags(#{ details: details })).shards }

/// Returns the shard of a document or a key.
///
/// `collection.getResponsibleShard(document: any) -> string`
fn getResponsibleShard(document) {
    let is_key = js::is_string(document) || js::is_number(document);
    let body = if is_key { #{ _key: js::text(document) } } else { values::given_or(document, #{}) };
    send(this, "PUT", "/responsibleShard", #{ body: body }).shardId
}

/// Returns the number of documents, or the numbers by shard.
///
/// `collection.count(details?: boolean) -> integer | Object`
fn count(details) { send(this, "GET", "/count", flags(#{ details: details })).count }

/// Makes the server recount the documents.
///
/// `collection.recalculateCount() -> any`
fn recalculateCount() { send(this, "PUT", "/recalculateCount", #{}).result }

/// Returns the statistics of the collection.
///
/// `collection.figures(details?: boolean) -> Object`
fn figures(details) { send(this, "GET", "/figures", flags(#{ details: details })).figures }

/// Returns `checksum` and `revision`.
///
/// `collection.checksum(withRevisions?: boolean, withData?: boolean) -> Object`
fn checksum(withRevisions, withData) {
    let parts = flags(#{ withRevisions: withRevisions, withData: withData });
    js::pick(send(this, "GET", "/checksum", parts), ["checksum", "revision"])
}

/// Returns the revision of the collection.
///
/// `collection.revision() -> string`
fn revision() { send(this, "GET", "/revision", #{}).revision }

/// Removes all documents; options: `waitForSync`, `compact`.
///
/// `collection.truncate(options?: Object) -> ()`
fn truncate(options) {
    let query = js::pick(options_or(options, #{ waitForSync: options }), ["waitForSync", "compact"]);
    send(this, "PUT", "/truncate", #{ query: query });
    ()
}

/// Renames the collection.
///
/// `collection.rename(name: string) -> ()`
fn rename(name) {
    send(this, "PUT", "/rename", #{ fields: #{ name: name } });
    data_sources::rename("collection", this, name);
}

/// Asks the server to load the collection.
///
/// `collection.load() -> ()`
fn load() { send(this, "PUT", "/load", #{}); () }

/// Asks the server to unload the collection.
///
/// `collection.unload() -> ()`
fn unload() { send(this, "PUT", "/unload", #{}); () }

/// Asks the server to fill the caches of the indexes.
///
/// `collection.loadIndexesIntoMemory() -> Object`
fn loadIndexesIntoMemory() { js::pick(send(this, "PUT", "/loadIndexesIntoMemory", #{}), ["result"]) }

/// Compacts the data of the collection.
///
/// `collection.compact() -> ()`
fn compact() { send(this, "PUT", "/compact", #{}); () }

/// Drops the collection if it still exists; a system collection needs the option `isSystem`.
///
/// `collection.drop(options?: Object) -> ()`
fn drop(options) {
    let query = js::pick(options_or(options, #{ isSystem: options }), ["isSystem"]);
    send(this, "DELETE", "", #{ query: query, unless: [errors::ARANGO_DATA_SOURCE_NOT_FOUND] });
    // `db._drop(id)` uses a handle that has the id as its name.
    if this._id == () { data_sources::forget_all() } else { data_sources::forget("collection", this) }
    this._status = global::STATUS_DELETED;
}

/// Inserts a document and returns `_id`, `_key` and `_rev`. For a list, returns these or an error for each element.
///
/// `collection.insert(data: any, options?: Object) -> any`
///
/// An edge can also be given as `insert(from, to, data, options)`. With the option `silent` the result is true.
fn insert(first, second, third, fourth) {
    // The arguments are either `(data, options)` or, for an edge, `(from, to, data, options)`.
    if js::is_nil(third) || this._type == global::DOCUMENT_TYPE {
        return documents::insert(this, first, second);
    }

    if !js::is_object(third) || js::is_list(third) {
        throw api::error(errors::ARANGO_DOCUMENT_TYPE_INVALID);
    }
    let edge = js::assign(js::clone(third), #{ _from: vertex_id(first), _to: vertex_id(second) });
    documents::insert(this, edge, fourth)
}

/// Alias for `insert`.
///
/// `collection.save(data: any, options?: Object) -> any`
fn save(first, second, third, fourth) { this.insert(first, second, third, fourth) }

/// Returns the document of a selector; for a list of selectors, a document or an error for each.
///
/// `collection.document(selector: any, options?: Object) -> any`
fn document(selector, options) { documents::read(this, selector, options, []) }

/// Returns `NAME/KEY`, without a request.
///
/// `collection.documentId(key: any) -> string`
///
/// Errors: 1221 for an invalid key.
fn documentId(key) {
    if !js::truthy(key) || !js::regex(`^[\w:.@()+,=;$!*'%-]{1,254}$`).test(key) {
        throw api::error(errors::ARANGO_DOCUMENT_KEY_BAD);
    }
    `${this._name}/${js::text(key)}`
}

/// Returns `_id`, `_key` and `_rev` of a document; false if there is none.
///
/// `collection.exists(selector: any, options?: Object) -> Object | boolean`
fn exists(selector, options) {
    if js::is_list(selector) {
        throw api::error(errors::ARANGO_DOCUMENT_HANDLE_BAD);
    }

    let document = documents::read(this, selector, options, [errors::ARANGO_DOCUMENT_NOT_FOUND]);
    if document == () { false } else { js::pick(document, ["_id", "_key", "_rev"]) }
}

/// Replaces a document or a list of documents; the option `overwrite` turns off the revision check.
///
/// `collection.replace(selector: any, data: any, options?: Object) -> any`
///
/// In place of `options`, the older arguments `overwrite, waitForSync` are accepted.
fn replace(selector, data, options, waitForSync) {
    check_last_argument(options, waitForSync);
    let options = options_or(options, #{ overwrite: options, waitForSync: waitForSync });
    documents::change(this, "PUT", selector, data, options)
}

/// Changes attributes of a document or a list of documents; the option `overwrite` turns off the revision check.
///
/// `collection.update(selector: any, patch: any, options?: Object) -> any`
///
/// In place of `options`, the older arguments `overwrite, keepNull, waitForSync` are accepted.
fn update(selector, patch, options, keepNull, waitForSync) {
    check_last_argument(options, keepNull);
    let options = options_or(options, #{ overwrite: options, keepNull: keepNull, waitForSync: waitForSync });
    documents::change(this, "PATCH", selector, patch, options)
}

/// Removes a document or a list of documents; the option `overwrite` turns off the revision check.
///
/// `collection.remove(selector: any, options?: Object) -> any`
///
/// In place of `options`, the older arguments `overwrite, waitForSync` are accepted.
fn remove(selector, options, waitForSync) {
    check_last_argument(options, waitForSync);
    let options = options_or(options, #{ overwrite: options, waitForSync: waitForSync });
    documents::change(this, "DELETE", selector, (), options)
}

/// Lists all documents.
///
/// `collection.toArray() -> List`
fn toArray() { js::apply_method(this.all(), "toArray", []) }

/// Returns a cursor over all documents.
///
/// `collection.all() -> example_cursor`
fn all() { cursor_by_example(this, #{}) }

/// Returns a cursor over the documents that match an example: an object, or alternating names and values.
///
/// `collection.byExample(rest: List) -> example_cursor`
fn byExample(rest) { cursor_by_example(this, documents::example_of(rest)) }

/// Returns a document that matches an example, as for `byExample`; null if there is none.
///
/// `collection.firstExample(rest: List) -> Object`
fn firstExample(rest) { first_row(this, documents::example_of(rest), "LIMIT 1 RETURN doc") }

/// Returns a random document; null if there is none.
///
/// `collection.any() -> Object`
fn any() { first_row(this, #{}, "SORT RAND() LIMIT 1 RETURN doc") }

/// Removes the documents that match an example, and returns their number; options: `limit`, `waitForSync`.
///
/// `collection.removeByExample(example: Object, options?: Object) -> integer`
///
/// In place of `options`, the older arguments `waitForSync, limit` are accepted.
fn removeByExample(example, options, limit) {
    write_matching(this, example, "REMOVE doc", #{}, options_or(options, #{ waitForSync: options, limit: limit }))
}

/// Replaces the documents that match an example, and returns their number; options as for `removeByExample`.
///
/// `collection.replaceByExample(example: Object, data: Object, options?: Object) -> integer`
fn replaceByExample(example, data, options, limit) {
    let options = options_or(options, #{ waitForSync: options, limit: limit });
    write_matching(this, example, "REPLACE doc WITH @data", #{ data: data }, options)
}

/// Updates the documents that match an example, and returns their number; extra options: `keepNull`, `mergeObjects`.
///
/// `collection.updateByExample(example: Object, patch: Object, options?: Object) -> integer`
///
/// In place of `options`, the older arguments `keepNull, waitForSync, limit` are accepted.
fn updateByExample(example, patch, options, waitForSync, limit) {
    let options = options_or(options, #{ keepNull: options, waitForSync: waitForSync, limit: limit });
    write_matching(this, example, "UPDATE doc WITH @data", #{ data: patch }, options)
}

/// Lists the edges from and to a vertex, or a list of vertices; each is an id or an object with `_id`.
///
/// `collection.edges(vertices: any) -> List`
fn edges(vertices) { edges_of(this, vertices, ()) }

/// Lists the edges to vertices, which are given as for `edges`.
///
/// `collection.inEdges(vertices: any) -> List`
fn inEdges(vertices) { edges_of(this, vertices, "in") }

/// Lists the edges from vertices, which are given as for `edges`.
///
/// `collection.outEdges(vertices: any) -> List`
fn outEdges(vertices) { edges_of(this, vertices, "out") }

/// Creates an index unless it exists, and returns its description with `isNewlyCreated`.
///
/// `collection.ensureIndex(description: Object) -> Object`
///
/// Errors: a string, as in arangosh, if `description` is not an object.
fn ensureIndex(description) {
    if js::typeof(description) != "object" || js::is_list(description) {
        throw "an index needs a description with its type and fields";
    }
    api::send(this, "POST /_api/index?collection={_name}", #{ body: description })
}

/// Creates a hash index on the fields in `rest`, whose last element may be an object with options.
///
/// `collection.ensureHashIndex(rest: List) -> Object`
fn ensureHashIndex(rest) { ensure_index_on(this, rest, #{ type: "hash" }) }

/// Creates a unique hash index on the fields in `rest`, whose last element may be an object with options.
///
/// `collection.ensureUniqueConstraint(rest: List) -> Object`
fn ensureUniqueConstraint(rest) { ensure_index_on(this, rest, #{ type: "hash", unique: true }) }

/// Creates a skiplist index on the fields in `rest`, whose last element may be an object with options.
///
/// `collection.ensureSkiplist(rest: List) -> Object`
fn ensureSkiplist(rest) { ensure_index_on(this, rest, #{ type: "skiplist" }) }

/// Creates a unique skiplist index on the fields in `rest`, whose last element may be an object with options.
///
/// `collection.ensureUniqueSkiplist(rest: List) -> Object`
fn ensureUniqueSkiplist(rest) { ensure_index_on(this, rest, #{ type: "skiplist", unique: true }) }

/// Creates a full-text index on a field, for words of at least `minLength` characters.
///
/// `collection.ensureFulltextIndex(field: string, minLength?: integer) -> Object`
fn ensureFulltextIndex(field, minLength) { ensure_index_on(this, [field], #{ type: "fulltext", minLength: minLength }) }

/// Creates a geo index on two fields, or on one field whose coordinates are in GeoJSON's order if `second` is true.
///
/// `collection.ensureGeoIndex(first: string, second?: string | boolean) -> Object`
fn ensureGeoIndex(first, second) {
    let fields = if js::is_string(second) { [first, second] } else { [first] };
    ensure_index_on(this, fields, #{ type: "geo", geoJson: second == true })
}

/// The same as `ensureGeoIndex`.
///
/// `collection.ensureGeoConstraint(first: string, second?: string | boolean) -> Object`
fn ensureGeoConstraint(first, second) { this.ensureGeoIndex(first, second) }

/// Returns the `documents` with these keys; a missing one is left out.
///
/// `collection.documents(keys: List) -> Object`
fn documents(keys) {
    // A stored document may have an attribute `error`, too. Unlike the entry for a missing one, it has a key.
    let found = js::filter(this.document(keys), |document| document.error != true || document._key != ());
    js::object(#{ documents: found })
}

/// Removes the documents with these keys. Returns how many were `removed`, and how many keys were `ignored`.
///
/// `collection.removeByKeys(keys: List) -> Object`
fn removeByKeys(keys) {
    let ignored = js::filter(this.remove(keys), |result| result.error == true).len;
    js::object(#{ removed: keys.len - ignored, ignored: ignored })
}

/// Calls a function with each document and its position. Options: `limit`, and the `probability` of each document.
///
/// `collection.iterate(iterator: function, options?: Object) -> ()`
fn iterate(iterator, options) {
    let options = values::options(options, ["limit", "probability"]);
    let limit = if js::is_nil(options?.limit) { "" } else { `LIMIT ${js::number(options.limit)} ` };
    let ending = `FILTER RAND() < ${js::number(options.probability ?? 1)} ${limit}RETURN doc`;

    let cursor = queries::execute(this, documents::example_query(this, #{}, ending, #{}));
    let position = 0;
    while cursor.hasNext() {
        js::invoke(iterator, cursor.next(), position);
        position += 1;
    }
}

/// Like `ensureIndex`, for an index on `_from` or `_to` and further fields.
///
/// `collection.ensureVertexCentricIndex(rest: List) -> Object`
///
/// The arguments are the fields, and then options with `direction`: "outbound" or "inbound".
/// Errors: 10 without fields or direction.
fn ensureVertexCentricIndex(rest) {
    let options = js::assign(js::object(#{ type: "hash" }), options_or(js::last(rest), #{}));
    let fields = if rest.len > 1 { js::take(rest, rest.len - 1) } else { options.fields };
    let vertex = #{ outbound: "_from", inbound: "_to" }.get(js::text(options.direction).to_lower());
    if vertex == () || !js::is_list(fields) || fields.len == 0 {
        throw api::error(errors::BAD_PARAMETER, "the index needs fields, and the direction 'outbound' or 'inbound'");
    }
    this.ensureIndex(js::assign(options, #{ fields: js::concat([vertex], fields) }))
}

/// Lists the indexes.
///
/// `collection.indexes(withStats?: boolean, withHidden?: boolean) -> List`
fn indexes(withStats, withHidden) {
    let query = flags(#{ withStats: withStats, withHidden: withHidden }).query + #{ collection: this._name };
    api::send(this, "GET /_api/index", #{ query: query }).indexes
}

/// Alias for `indexes`.
///
/// `collection.getIndexes(withStats?: boolean, withHidden?: boolean) -> List`
fn getIndexes(withStats, withHidden) { this.indexes(withStats, withHidden) }

/// Describes an index, given as `NAME/ID`, by its id or name, or as an object with `id` or `name`.
///
/// `collection.index(index: any) -> Object`
fn index(index) { api::send(index_target(this, index), "GET /_api/index/{_name}/{index}") }

/// Drops an index, given as for `index`.
///
/// `collection.dropIndex(index: any) -> boolean`
fn dropIndex(index) {
    api::send(index_target(this, index), "DELETE /_api/index/{_name}/{index}");
    true
}

/// Returns the installation's simple query for a half-open range of an attribute; only a server with V8 runs it.
///
/// `collection.range(rest: List) -> Object`
fn range(rest) { simple_query(this, "range", rest) }

/// Returns the installation's simple query for a closed range of an attribute; only a server with V8 runs it.
///
/// `collection.closedRange(rest: List) -> Object`
fn closedRange(rest) { simple_query(this, "closedRange", rest) }

/// Returns the installation's simple query on a fulltext index; only a server with V8 runs it.
///
/// `collection.fulltext(rest: List) -> Object`
fn fulltext(rest) { simple_query(this, "fulltext", rest) }

/// Returns the installation's simple query on a geo index; only a server with V8 runs it.
///
/// `collection.geo(rest: List) -> Object`
fn geo(rest) { simple_query(this, "geo", rest) }

/// Returns the installation's simple query for the documents near a point; only a server with V8 runs it.
///
/// `collection.near(rest: List) -> Object`
fn near(rest) { simple_query(this, "near", rest) }

/// Returns the installation's simple query for the documents in a circle; only a server with V8 runs it.
///
/// `collection.within(rest: List) -> Object`
fn within(rest) { simple_query(this, "within", rest) }

/// Returns the installation's simple query for the documents in a rectangle; only a server with V8 runs it.
///
/// `collection.withinRectangle(rest: List) -> Object`
fn withinRectangle(rest) { simple_query(this, "withinRectangle", rest) }

/// Same as `documents`.
///
/// `collection.lookupByKeys(keys: List) -> Object`
fn lookupByKeys(keys) { js::apply_method(this, "documents", [keys]) }

/// Returns `db`.
///
/// `collection.get__database() -> Object`
fn get__database() { js::require("arangosh/db") }

/// Returns the stored revision tree, one that is computed from the documents, and whether they are `equal`.
///
/// `collection._revisionTreeVerification() -> Object`
///
/// Unlike in arangosh, the trees come without their empty nodes, of which there can be a quarter of a million.
fn _revisionTreeVerification() {
    let collection = this;
    let batch = api::send(this, "POST /_api/replication/batch", #{ fields: #{ ttl: global::BATCH_TTL_SECONDS } });
    js::finally(
        || send_to_revision_tree(collection, "GET", #{ verification: true, onlyPopulated: true, batchId: batch.id }),
        || api::send(#{ _dbName: collection._dbName, id: batch.id }, "DELETE /_api/replication/batch/{id}"),
    )
}

/// Returns the numbers of `inserts`, `removes` and `truncates` that the revision tree does not have yet.
///
/// `collection._revisionTreePendingUpdates() -> Object`
fn _revisionTreePendingUpdates() { api::send(this, "GET /_api/replication/revisions/treepending?collection={_name}") }

/// Rebuilds the revision tree.
///
/// `collection._revisionTreeRebuild() -> Object`
fn _revisionTreeRebuild() {
    send_to_revision_tree(this, "POST", #{});
    js::object(#{ result: true })
}

/// Overwrites count and hash of the revision tree; this needs a server with failure points.
///
/// `collection._CollectionRevisionTreeCorrupt(count: integer, hash: integer) -> any`
fn _CollectionRevisionTreeCorrupt(count, hash) { send_to_revision_tree(this, "PUT", #{ count: count, hash: hash }) }

/// Returns `[ArangoCollection: ID]`.
///
/// `collection.toString() -> string`
fn toString() { `[ArangoCollection: ${this._id}]` }

/// Appends the text that `print` shows to `context.output`.
///
/// `collection._PRINT(context: Object) -> ()`
fn _PRINT(context) {
    let kind = if this._type == global::EDGE_TYPE { "edge" } else { "document" };
    let status = if this._status == global::STATUS_DELETED { "deleted" } else { "loaded" };
    context.output += `[ArangoCollection ${this._id}, "${this._name}" (type ${kind}, status ${status})]`;
}

/// Creates an index on the fields in `rest`, which may end with options. `description` overrides these options.
private fn ensure_index_on(collection, rest, description) {
    let options = options_or(js::last(rest), #{});
    let fields = js::filter(rest, |field| js::is_string(field) || js::is_list(field));
    js::apply_method(collection, "ensureIndex", [js::assign(js::object(), options, description, #{ fields: fields })])
}

private fn send_to_revision_tree(collection, method, query) {
    query.collection = collection._name;
    api::send(collection, method + " /_api/replication/revisions/tree", #{ query: query, verbatim: true })
}

private fn edges_of(collection, vertices, direction) {
    let ids = js::map(js::flatten([vertices]), |vertex| vertex_id(vertex) ?? vertex);
    api::send(collection, "POST /_api/edges/{_name}", #{ query: #{ direction: direction }, body: ids }).edges
}

private fn send(collection, method, path, parts) {
    api::send(collection, method + " /_api/collection/{_name}" + path, parts)
}

/// Returns request parts with a query string made of those arguments that are truthy.
private fn flags(arguments) { #{ query: values::members(js::map_values(js::pick_by(arguments), || true)) } }

/// Many methods take either an object of options, or some of these as single arguments.
private fn options_or(options, positional) { if js::is_object(options) { options } else { positional } }

/// An object of options must be the last argument. arangosh throws a string otherwise.
private fn check_last_argument(options, next) {
    if js::is_object(options) && !js::is_undefined(next) {
        throw "too many arguments";
    }
}

private fn vertex_id(vertex) { if js::is_object(vertex) { vertex._id } else { vertex } }

private fn cursor_by_example(collection, example) {
    js::cursor(api::handle("example_cursor", #{ _collection: collection, _example: example, _skip: 0 }))
}

/// Runs a query by example that ends with the AQL in `ending`, and returns its first row, or null.
private fn first_row(collection, example, ending) {
    let cursor = queries::execute(collection, documents::example_query(collection, example, ending, #{}));
    if cursor.hasNext() { cursor.next() } else { js::NULL }
}

/// Applies an AQL `operation`, such as `REMOVE doc`, to the documents that match an example. Returns their number.
private fn write_matching(collection, example, operation, bind_vars, options) {
    let options = values::options(options, ["keepNull", "limit", "mergeObjects", "waitForSync"]);
    let limit = if js::truthy(options?.limit) { `LIMIT ${js::number(options.limit)} ` } else { "" };
    let ending = `${limit}${operation} IN @@collection OPTIONS ${js::stringify(js::omit(options, ["limit"]))}`;
    let cursor = queries::execute(collection, documents::example_query(collection, example, ending, bind_vars));
    cursor.getExtra().stats.writesExecuted
}

/// The collection and the id or name of an index, for `api::send`.
private fn index_target(collection, index) {
    let segments = js::text(if js::is_object(index) { index.id ?? index.name } else { index }).split("/");
    if segments.len() > 2 || segments[-1] == "" {
        throw api::error(errors::ARANGO_INDEX_HANDLE_BAD);
    }
    if segments.len() == 2 && segments[0] != collection._name {
        throw api::error(errors::ARANGO_CROSS_COLLECTION_REQUEST);
    }

    #{ _dbName: collection._dbName, _name: collection._name, index: segments[-1] }
}

/// Calls one of the methods that ArangoDB's `INSTALLED_FILE` adds to collections.
///
/// Loading that file overwrites our methods in the prototype of all collections. The first call therefore saves ours,
/// loads the file, copies its versions to `INSTALLED_METHODS`, and restores ours, even if loading fails.
private fn simple_query(collection, name, arguments) {
    let installed = js::handle(global::INSTALLED_METHODS);
    if js::is_empty(installed) {
        let prototype = js::require("arangosh/collection");
        let ours = js::pick_by(prototype, |member| js::is_function(member));
        js::finally(
            || {
                js::require(global::INSTALLED_FILE);
                js::assign(installed, js::pick(prototype, js::keys(ours)));
            },
            || js::assign(prototype, ours),
        );
    }
    js::apply(installed[name], collection, arguments)
}
