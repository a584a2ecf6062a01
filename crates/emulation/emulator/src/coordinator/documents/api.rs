//! `/_api/document`, and the routes of a collection that count or remove its documents.
//!
//! A request for one document is run as a list with one *element*. Only the responses differ: the error of a single
//! document becomes the HTTP status, whereas a list succeeds and has each error in the place of its element.

use std::collections::BTreeMap;
use std::sync::Arc;

use agencysh_aql::{OverwriteMode, WriteKind};
use agencysh_store::{ErrorCode, Value};
use axum::http::{HeaderName, HeaderValue, StatusCode, header};
use axum::response::Response;
use serde_json::{Value as Json, json};

use super::{CollectionAccess, Sharding, not_emulated};
use crate::coordinator::Coordinator;
use crate::coordinator::collections::{PlannedCollection, properties};
use crate::coordinator::http_json::{bad_request, ok};
use crate::documents::{DocumentError, DocumentResult, DocumentWriteOptions, ShardOperation};
use crate::web::routes::encode_segment;
use crate::web::{ApiError, ApiRequest, ApiResult, Routes, response};

/// Counts the errors in the response to a list of writes.
const ERROR_CODES_HEADER: &str = "x-arango-error-codes";

pub(in crate::coordinator) fn routes() -> Routes<Coordinator> {
    const LIST: &str = "/_api/document/{name}";
    const SINGLE: &str = "/_api/document/{name}/{key}";

    Routes::<Coordinator>::new()
        .post("/_api/document", async |this, request| {
            this.write_body(&request, WriteKind::Insert).await
        })
        .post(LIST, async |this, request| {
            this.write_body(&request, WriteKind::Insert).await
        })
        .put(LIST, async |this, request| {
            if request.flag("onlyget", false) {
                this.read_list(&request).await
            } else {
                this.write_body(&request, WriteKind::Replace).await
            }
        })
        .patch(LIST, async |this, request| {
            this.write_body(&request, WriteKind::Update).await
        })
        .delete(LIST, async |this, request| {
            this.write_body(&request, WriteKind::Remove).await
        })
        .get(LIST, async |_, _| Err(missing_key(ErrorCode::ArangoDataSourceNotFound)))
        .post(SINGLE, async |_, _| Err(ErrorCode::HttpSuperfluousSuffices.into()))
        .any("/_api/document/{name}/{key}/{*rest}", async |_, _| {
            Err(ErrorCode::HttpSuperfluousSuffices.into())
        })
        .get(SINGLE, Coordinator::read_single)
        .put(SINGLE, async |this, request| {
            this.write_single(&request, WriteKind::Replace).await
        })
        .patch(SINGLE, async |this, request| {
            this.write_single(&request, WriteKind::Update).await
        })
        .delete(SINGLE, async |this, request| {
            this.write_single(&request, WriteKind::Remove).await
        })
        .get("/_api/collection/{name}/count", Coordinator::count)
        .put("/_api/collection/{name}/truncate", Coordinator::truncate)
        .put(
            "/_api/collection/{name}/responsibleShard",
            Coordinator::show_responsible_shard,
        )
}

impl Coordinator {
    /// The collection that the path names, or for an insert the parameter `collection`.
    async fn addressed_collection(
        &self,
        request: &ApiRequest,
        access: CollectionAccess,
    ) -> ApiResult<PlannedCollection> {
        let name = match request.path_parameter("name") {
            "" => request.parameter("collection"),
            name => Some(name.to_owned()),
        };
        let name = name.ok_or_else(|| ApiError::from(ErrorCode::ArangoCollectionParameterMissing))?;
        self.collection_for_documents(request, &name, access).await
    }

    /// `GET /_api/document/<name>/<key>`.
    async fn read_single(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let collection = self.addressed_collection(&request, CollectionAccess::Read).await?;
        let selector = with_key_and_revision(&request, Value::Null);
        let check_revisions = true;
        let outcome = single_outcome(self.read_documents(&collection, &[selector], check_revisions).await?);

        Ok(match outcome {
            Ok(document) if is_unchanged(&request, &document) => {
                with_etag(response::empty(StatusCode::NOT_MODIFIED), &document)
            }
            Ok(document) => with_etag(response::value(StatusCode::OK, &document), &document),
            Err(error) => error_response(&error),
        })
    }

    /// `PUT /_api/document/<name>?onlyget=true`.
    async fn read_list(&self, request: &ApiRequest) -> ApiResult {
        let collection = self.addressed_collection(request, CollectionAccess::Read).await?;
        let body = body(request).await?;
        let selectors = body.as_array().ok_or(DocumentError::NotAnObject)?;

        let check_revisions = !request.flag("ignoreRevs", true);
        let outcomes = self.read_documents(&collection, selectors, check_revisions).await?;
        let mut response = list_response(StatusCode::OK, outcomes);
        response.headers_mut().remove(ERROR_CODES_HEADER);
        Ok(response)
    }

    /// `PUT`, `PATCH` or `DELETE /_api/document/<name>/<key>`.
    async fn write_single(&self, request: &ApiRequest, kind: WriteKind) -> ApiResult {
        let collection = self.addressed_collection(request, CollectionAccess::Write).await?;
        let body = if kind == WriteKind::Remove {
            Value::Null
        } else {
            body(request).await?
        };
        if kind != WriteKind::Remove && body.as_object().is_none() {
            return Err(DocumentError::NotAnObject.into());
        }

        let mut options = write_options(request)?;
        options.check_revisions |= revision_header(request, header::IF_MATCH).is_some();
        let element = with_key_and_revision(request, body);
        check_shard_keys(&collection, kind, std::slice::from_ref(&element))?;
        self.write_element(request, &collection, kind, element, options).await
    }

    /// A write whose body is a list, or one new document.
    async fn write_body(&self, request: &ApiRequest, kind: WriteKind) -> ApiResult {
        let collection = self.addressed_collection(request, CollectionAccess::Write).await?;
        let body = body(request).await?;
        let options = write_options(request)?;

        let Some(elements) = body.as_array() else {
            return match kind {
                WriteKind::Insert => self.write_element(request, &collection, kind, body, options).await,
                WriteKind::Remove => Err(missing_key(ErrorCode::HttpBadParameter)),
                WriteKind::Replace | WriteKind::Update => Err(DocumentError::NotAnObject.into()),
            };
        };

        check_shard_keys(&collection, kind, elements)?;
        let mut outcomes = self.write_documents(&collection, kind, elements, options).await?;
        let status = self.write_status(&collection, kind, options);
        if request.flag("silent", false) {
            outcomes.retain(DocumentResult::is_err);
        }
        Ok(list_response(status, outcomes))
    }

    /// Writes one document, and responds with its `ETag` and `Location` unless the request is `silent`.
    async fn write_element(
        &self,
        request: &ApiRequest,
        collection: &PlannedCollection,
        kind: WriteKind,
        element: Value,
        options: DocumentWriteOptions,
    ) -> ApiResult {
        let status = self.write_status(collection, kind, options);
        let outcomes = self.write_documents(collection, kind, &[element], options).await?;

        Ok(match single_outcome(outcomes) {
            Ok(_) if request.flag("silent", false) => response::json(status, &json!({})),
            Ok(written) => {
                let response = with_etag(response::value(status, &written), &written);
                with_location(response, collection, &written)
            }
            Err(error) => error_response(&error),
        })
    }

    /// The status of a successful write, which tells the client whether it has been synced: 202 means that it has not.
    fn write_status(
        &self,
        collection: &PlannedCollection,
        kind: WriteKind,
        options: DocumentWriteOptions,
    ) -> StatusCode {
        if !options.wait_for_sync && !self.always_syncs(collection) {
            StatusCode::ACCEPTED
        } else if kind == WriteKind::Remove {
            StatusCode::OK
        } else {
            StatusCode::CREATED
        }
    }

    /// `GET /_api/collection/<name>/count`.
    async fn count(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let collection = self.addressed_collection(&request, CollectionAccess::Read).await?;
        let counts = self.ask_all_shards(&collection, || ShardOperation::Count).await?;
        let counts = counts
            .into_iter()
            .map(|outcomes| single_outcome(outcomes).map(Json::from));
        let counts = counts.collect::<Result<Vec<_>, _>>()?;

        let count = if request.flag("details", false) {
            // The counts depend on the hash function only if there are documents and several shards.
            if counts.len() > 1 && counts.iter().any(|count| *count != 0) {
                super::sharding::note_other_hash();
            }
            collection
                .shards()
                .into_iter()
                .map(|shard| shard.name)
                .zip(counts)
                .collect()
        } else {
            Json::from(counts.iter().filter_map(Json::as_u64).sum::<u64>())
        };

        let mut properties = properties(&self.view().tree(), &collection);
        properties.insert("count".to_owned(), count);
        ok(properties.into())
    }

    /// `PUT /_api/collection/<name>/truncate`.
    async fn truncate(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let collection = self.addressed_collection(&request, CollectionAccess::Write).await?;
        let wait_for_sync = request.flag("waitForSync", false) || self.always_syncs(&collection);
        let write_id = self.unique_id().await?;

        let operation = || ShardOperation::Truncate {
            write_id,
            wait_for_sync,
        };
        for outcomes in self.ask_all_shards(&collection, operation).await? {
            single_outcome(outcomes)?;
        }
        self.show_collection(&request, &collection.name)
    }

    /// `PUT /_api/collection/<name>/responsibleShard`.
    async fn show_responsible_shard(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let collection = self.addressed_collection(&request, CollectionAccess::Read).await?;
        let document = body(&request).await?;
        if document.as_object().is_none() {
            return Err(bad_request("the body must be an object"));
        }

        let sharding = Sharding::of(&collection)?;
        if !sharding.has_all_keys(&document) {
            return Err(ErrorCode::ClusterNotAllShardingAttributesGiven.into());
        }

        ok(json!({ "shardId": sharding.shard_of(&document) }))
    }
}

fn missing_key(code: ErrorCode) -> ApiError {
    ApiError::new(code, "the path must be /_api/document/COLLECTION/KEY")
}

/// Fails the whole request if a replacement document lacks a shard key.
fn check_shard_keys(collection: &PlannedCollection, kind: WriteKind, elements: &[Value]) -> ApiResult<()> {
    if kind != WriteKind::Replace {
        return Ok(());
    }

    let sharding = Sharding::of(collection)?;
    let mut documents = elements.iter().filter(|element| element.as_object().is_some());
    if !documents.all(|document| sharding.has_all_keys(document)) {
        return Err(ErrorCode::ClusterNotAllShardingAttributesGiven.into());
    }
    Ok(())
}

/// The parsed body; null if it is empty.
async fn body(request: &ApiRequest) -> ApiResult<Value> {
    let body = request.value().await?.unwrap_or_default();
    let text = request.body()?;

    // The parser hides a duplicate member, which shows only in that the text has more members than the value.
    // A VelocyPack object or array never starts like JSON.
    if matches!(text.first(), Some(b'{' | b'[')) && members_in_json(&text) > members(&body) {
        return Err(ApiError::new(
            ErrorCode::HttpCorruptedJson,
            "an object in the body has a duplicate attribute name",
        ));
    }
    Ok(body)
}

/// The number of members of all objects in a value.
fn members(value: &Value) -> usize {
    match value {
        Value::Array(elements) => elements.iter().map(members).sum(),
        Value::Object(object) => object.iter().map(|(_, child)| 1 + members(child)).sum(),
        _ => 0,
    }
}

/// Counts the members of all objects in valid JSON, which is the number of colons outside strings.
fn members_in_json(text: &[u8]) -> usize {
    let mut count = 0;
    let mut is_in_string = false;
    let mut is_escaped = false;
    for byte in text {
        match byte {
            _ if is_escaped => is_escaped = false,
            b'\\' => is_escaped = true,
            b'"' => is_in_string = !is_in_string,
            b':' if !is_in_string => count += 1,
            _ => {}
        }
    }
    count
}

fn write_options(request: &ApiRequest) -> ApiResult<DocumentWriteOptions> {
    let version_attribute = request.parameter("versionAttribute");
    if version_attribute.is_some_and(|name| !name.is_empty()) {
        return Err(not_emulated("external versioning (versionAttribute)"));
    }

    let mode_name = request.parameter("overwriteMode");
    let overwrite_mode = match mode_name.and_then(|name| OverwriteMode::named(&name)) {
        Some(mode) => mode,
        None if request.flag("overwrite", false) => OverwriteMode::Replace,
        None => OverwriteMode::Conflict,
    };

    Ok(DocumentWriteOptions {
        overwrite_mode,
        keep_null: request.flag("keepNull", true),
        merge_objects: request.flag("mergeObjects", true),
        check_revisions: !request.flag("ignoreRevs", true),
        return_new: request.flag("returnNew", false),
        return_old: request.flag("returnOld", false),
        wait_for_sync: request.flag("waitForSync", false),
        dry_run: false,
    })
}

/// The revision in a header, without its quotes.
fn revision_header(request: &ApiRequest, name: HeaderName) -> Option<&str> {
    Some(request.headers.get(name)?.to_str().ok()?.trim().trim_matches('"'))
}

/// Returns whether `If-None-Match` names the revision of the document.
fn is_unchanged(request: &ApiRequest, document: &Value) -> bool {
    let known = revision_header(request, header::IF_NONE_MATCH);
    known.is_some() && known == document.get("_rev").and_then(Value::as_str)
}

/// Converts a single-document request into a list element, with the key from the path and the revision from `If-Match`.
fn with_key_and_revision(request: &ApiRequest, mut body: Value) -> Value {
    let element = body.ensure_object();
    element.insert("_key".into(), request.path_parameter("key").into());
    if let Some(revision) = revision_header(request, header::IF_MATCH) {
        element.insert("_rev".into(), revision.into());
    }
    body
}

/// The outcome of a request with one element.
fn single_outcome(mut outcomes: Vec<DocumentResult>) -> DocumentResult {
    outcomes.pop().unwrap_or(Err(DocumentError::NotFound))
}

fn with_etag(mut response: Response, document: &Value) -> Response {
    if let Some(revision) = document.get("_rev").and_then(Value::as_str)
        && let Ok(etag) = HeaderValue::try_from(format!("\"{revision}\""))
    {
        response.headers_mut().insert(header::ETAG, etag);
    }
    response
}

fn with_location(mut response: Response, collection: &PlannedCollection, document: &Value) -> Response {
    let key = document.get("_key").and_then(Value::as_str).unwrap_or_default();
    let [database, name, key] = [&*collection.database, &*collection.name, key].map(encode_segment);
    if let Ok(location) = HeaderValue::try_from(format!("/_db/{database}/_api/document/{name}/{key}")) {
        response.headers_mut().insert(header::LOCATION, location);
    }
    response
}

/// Builds an error response. Unlike an [`ApiError`], it includes the stored revision after a conflict.
fn error_response(error: &DocumentError) -> Response {
    let (status, _) = error.status_and_code();
    let mut body = error.to_value();
    body.ensure_object()
        .insert("code".into(), u64::from(status.as_u16()).into());

    if let DocumentError::Conflict(Value::Object(meta)) = error {
        for (name, value) in meta.iter() {
            body.ensure_object().insert(name.clone(), value.clone());
        }
    }
    with_etag(response::value(status, &body), &body)
}

/// An array with an element for each outcome.
fn list_response(status: StatusCode, outcomes: Vec<DocumentResult>) -> Response {
    let mut error_counts: BTreeMap<u32, usize> = BTreeMap::new();
    let mut elements = Vec::new();
    for outcome in outcomes {
        match outcome {
            Ok(element) => elements.push(element),
            Err(error) => {
                let (_, code) = error.status_and_code();
                *error_counts.entry(code.number()).or_default() += 1;
                elements.push(error.to_value());
            }
        }
    }

    let mut response = response::value(status, &elements.into());
    if !error_counts.is_empty()
        && let Ok(counts) = HeaderValue::try_from(json!(error_counts).to_string())
    {
        response.headers_mut().insert(ERROR_CODES_HEADER, counts);
    }
    response
}
