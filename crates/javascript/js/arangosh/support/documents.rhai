//! The requests for documents, and the queries that implement arangosh's searches by example.
//!
//! A *selector* is a key, `NAME/KEY`, or an object with `_id` or else `_key`, and perhaps `_rev`.
//!
//! ```rhai
//! import "<stdlib>/arangosh/support/documents" as documents;
//! assert::equal(documents::collection_name(#{ _id: "orders/17" }), "orders");
//! ```

import "<stdlib>/arangosh/support/api" as api;
import "<stdlib>/arangosh/support/requests" as requests;
import "<stdlib>/db/support" as support;

const WRITE_OPTIONS = [
    "keepNull", "mergeObjects", "refillIndexCaches", "returnNew", "returnOld", "silent", "skipDocumentValidation",
    "versionAttribute", "waitForSync",
];
const INSERT_OPTIONS = WRITE_OPTIONS + ["isRestore", "overwrite", "overwriteMode"];

/// Inserts a document, or a list of them.
///
/// `documents::insert(collection: Object, data: any, options: any) -> any`
fn insert(collection, data, options) {
    if !js::is_object(data) {
        throw api::error(errors::ARANGO_DOCUMENT_TYPE_INVALID);
    }

    let parts = #{};
    if js::is_object(options) {
        parts = #{ query: js::pick(options, global::INSERT_OPTIONS), headers: headers_of(options) };
    }
    unless_silent(requests::check_result(api::exchange(collection, "POST", path_of(collection), data, parts)), options)
}

/// Reads the documents for a selector or a list of selectors; the result is `()` for the error numbers in `unless`.
///
/// `documents::read(collection: Object, selector: any, options: any, unless: array) -> any`
fn read(collection, selector, options, unless) {
    let parts = #{ headers: headers_of(options), unless: unless };
    if js::is_list(selector) {
        // The selectors go in the body, so ArangoDB takes this read as a PUT with `onlyget`.
        parts.query = #{ onlyget: true, ignoreRevs: false };
        return api::exchange(collection, "PUT", path_of(collection), selector, parts);
    }

    parts.headers += revision_header(selector);
    api::exchange(collection, "GET", `${path_of(collection)}/${key_of(collection, selector)}`, (), take(parts))
}

/// Replaces (PUT), updates (PATCH) or removes (DELETE) the documents for a selector or a list of selectors.
///
/// `documents::change(collection: Object, method: string, selector: any, data: any, options: any) -> any`
fn change(collection, method, selector, data, options) {
    let ignores_revisions = js::truthy(options?.overwrite);
    let query = js::pick(options, global::WRITE_OPTIONS);
    // `db._replace` and `db._update` set `_ignoresRevisionInData`. The revision of the selector still counts then.
    query.ignoreRevs = ignores_revisions || collection._ignoresRevisionInData == true;
    let parts = #{ query: query, headers: headers_of(options) };
    if js::is_list(selector) {
        parts.body = if method == "DELETE" { selector } else { with_identities(selector, data) };
        return unless_silent(api::send(collection, method + " /_api/document/{_name}", parts), options);
    }

    let key = key_of(collection, selector);
    if method != "DELETE" {
        // `api::send` would treat a plain string as JSON text.
        parts.body = js::serialize(data);
    }
    if !ignores_revisions {
        parts.headers += revision_header(selector);
    }

    unless_silent(api::send(collection, method + " /_api/document/{_name}/" + key, parts), options)
}

/// Returns the collection in `NAME/KEY`, or in the `_id` of an object.
///
/// `documents::collection_name(selector: any) -> string`
///
/// Errors: 1205 if there is none.
fn collection_name(selector) {
    let id = id_of(selector);
    if !js::is_string(id) || !id.contains("/") {
        throw api::error(errors::ARANGO_DOCUMENT_HANDLE_BAD);
    }
    id.split("/")[0]
}

/// Returns the example for arguments that are either one object, or alternating names and values.
///
/// `documents::example_of(arguments: List) -> Object`
fn example_of(arguments) {
    if arguments.len == 1 { arguments[0] } else { js::from_entries(js::chunk(arguments, 2)) }
}

/// Returns `query` and `bindVars` to find documents by example. `ending` is appended, and refers to each one as `doc`.
///
/// `documents::example_query(collection: Object, example: Object, ending: string, bind_vars: map) -> Object`
///
/// A dotted name refers to a nested attribute.
/// Errors: 10 if the example is not an object.
fn example_query(collection, example, ending, bind_vars) {
    if js::typeof(example) != "object" || js::is_nil(example) || js::is_list(example) {
        throw api::error(errors::BAD_PARAMETER, "an example must be an object");
    }

    let attributes = js::plain(js::keys(example));
    let search = support::by_example(collection._name, attributes, attributes.map(|name| example[name] ?? js::NULL));
    js::object(#{ query: `${search.query} ${ending}`, bindVars: bind_vars + search.bindVars })
}

private fn id_of(selector) { if js::is_object(selector) { selector._id ?? selector?._key } else { selector } }

/// Returns the key of a selector, encoded for a path.
///
/// `documents::key_of(collection: Object, selector: any) -> string`
fn key_of(collection, selector) { arango::document_key(js::text(collection._name), id_of(selector)) }

private fn path_of(collection) { "/_api/document/" + js::encode_uri_component(collection._name) }

/// Returns the header that makes the server check the `_rev` of a selector; an empty map if it has none.
private fn revision_header(selector) {
    let has_revision = js::is_object(selector) && !js::is_nil(selector?._rev);
    if has_revision { #{ "if-match": js::stringify(selector._rev) } } else { #{} }
}

/// Returns the options that are sent as headers. A header whose value is `()` is left out of the request.
private fn headers_of(options) {
    if !js::is_object(options) {
        return #{};
    }
    let allows_dirty_reads = if js::truthy(options?.allowDirtyReads) { true } else { () };
    #{ "x-arango-allow-dirty-read": allows_dirty_reads, "x-arango-trx-id": options?.transactionId }
}

/// Returns the response, or `true` if the option `silent` is set.
private fn unless_silent(response, options) {
    if js::is_object(options) && js::truthy(options?.silent) { true } else { response }
}

/// The documents of a write for a list of selectors, each with the key and revision of its selector.
private fn with_identities(selectors, documents) {
    if !js::is_list(documents) || documents.len != selectors.len {
        throw api::error(errors::ARANGO_DOCUMENT_TYPE_INVALID, "there must be one document for each selector");
    }
    js::zip_with(selectors, documents, |selector, document| with_identity(selector, document))
}

/// Returns a copy of a document with the key and revision of its selector.
///
/// The server reports invalid elements one by one, so they are not refused here.
private fn with_identity(selector, document) {
    if !js::is_object(document) || js::is_list(document) {
        return document;
    }

    let id = id_of(selector);
    let key = if js::is_string(id) { id.split("/")[-1] } else { () };
    let revision = if js::is_object(selector) { selector._rev ?? document._rev } else { () };
    js::assign(js::clone(document), #{ _id: (), _key: key, _rev: revision })
}
