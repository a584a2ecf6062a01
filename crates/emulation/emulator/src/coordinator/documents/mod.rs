//! Documents: a coordinator splits a request by shards, and sends each part to the leader of its shard.
//!
//! Each element of a request is validated and becomes an *item*: a key, an optional revision and a body. Each has its
//! own *outcome*, so an invalid element does not fail the others.
//!
//! * `api`: `/_api/document`, and the routes of a collection that count or remove its documents
//! * `routing`: one request to a shard, which is held while the shard gets a new leader
//! * `sharding`: which shard has a document

mod api;
mod routing;
mod sharding;

use std::sync::Arc;

use agencysh_aql::WriteKind;
use agencysh_model::collection::{EDGE_COLLECTION, indexes, is_true};
use agencysh_store::{ErrorCode, Value, from_value};
use axum::http::StatusCode;

use super::Coordinator;
use super::collections::{PlannedCollection, find_collection, properties};
use crate::documents::{
    DocumentError, DocumentItem, DocumentResult, DocumentWrite, DocumentWriteOptions, KeySequence, MAX_DEPTH,
    ShardOperation, UniqueIndex, is_deeper, is_valid_key, padded_key,
};
use crate::environment;
use crate::web::{ApiError, ApiRequest, ApiResult, unsupported};

pub(super) use api::routes;
pub(super) use sharding::Sharding;

/// The access to a collection that a request needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CollectionAccess {
    Read,
    Write,
}

/// Status 501 for a feature of ArangoDB whose absence would give a wrong result.
pub(super) fn not_emulated(feature: &str) -> ApiError {
    unsupported::note(feature);
    let message = format!("not implemented: the emulator has no {feature}");
    ApiError::new(ErrorCode::NotImplemented, message)
}

/// Fails for a request that belongs to a stream transaction.
pub(super) fn reject_transaction(request: &ApiRequest) -> ApiResult<()> {
    if request.headers.contains_key("x-arango-trx-id") {
        return Err(not_emulated("stream transactions"));
    }
    Ok(())
}

/// What is known about the shard keys of the documents in a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ShardKeys {
    /// New documents have all of them.
    Complete,
    /// A selector or an update may have only `_key`.
    Partial,
}

/// The items of a request that go to one shard.
#[derive(Clone, Default)]
struct ShardBatch {
    items: Vec<DocumentItem>,
    /// The position of each item in the request.
    positions: Vec<usize>,
}

impl Coordinator {
    /// Finds a collection. The agency is asked only about unknown ones, so documents stay available while it is down.
    pub(super) async fn known_collection(&self, database: &str, name: &str) -> ApiResult<PlannedCollection> {
        let find = || find_collection(&self.view().tree(), database, name);
        if find().is_err() {
            self.catch_up().await;
        }
        find()
    }

    /// Finds a collection, and checks that the request may use its documents.
    pub(super) async fn collection_for_documents(
        &self,
        request: &ApiRequest,
        name: &str,
        access: CollectionAccess,
    ) -> ApiResult<PlannedCollection> {
        reject_transaction(request)?;

        let collection = self.known_collection(&request.database, name).await?;
        self.authorize_documents(request, &collection.name, access)?;
        note_index_effects(&collection, access);
        if super::users::is_users_collection(&request.database, &collection.name) {
            unsupported::note("access to the documents of _users other than by a query that reads");
        }

        let has = |property| is_enabled(&collection, property);
        if has("isSmart") || has("smartJoinAttribute") {
            return Err(not_emulated("documents in smart collections"));
        }

        match access {
            CollectionAccess::Read => Ok(collection),
            CollectionAccess::Write if self.view().tree().is_read_only() => Err(ErrorCode::ArangoReadOnly.into()),
            CollectionAccess::Write if has("schema") => Err(not_emulated("schema validation")),
            CollectionAccess::Write if has("computedValues") => Err(not_emulated("computed values")),
            CollectionAccess::Write => Ok(collection),
        }
    }

    /// The documents of the `selected` shards, or of all if there is no selection, in no defined order.
    pub(super) async fn scan(&self, collection: &PlannedCollection, selected: &[String]) -> ApiResult<Vec<Value>> {
        let shards = Sharding::of(collection)?.select(selected);
        if shards.is_empty() {
            let message = format!("'shardIds' names no shard of the collection '{}'", collection.name);
            let number = ErrorCode::QueryCollectionLockFailed.number();
            return Err(ApiError::numbered(StatusCode::BAD_REQUEST, number, message));
        }

        if shards.len() < collection.shards().len() {
            sharding::note_other_hash();
        }

        let requests = shards.into_iter().map(|shard| (shard, ShardOperation::All)).collect();
        let outcomes = self.ask_shards(requests).await?;
        outcomes.into_iter().flatten().map(|document| Ok(document?)).collect()
    }

    /// Reads documents; a selector is a key, an id, or an object that contains either. Returns an outcome for each.
    async fn read_documents(
        &self,
        collection: &PlannedCollection,
        selectors: &[Value],
        check_revisions: bool,
    ) -> ApiResult<Vec<DocumentResult>> {
        let items = selectors
            .iter()
            .map(|selector| selected_item(collection, selector, check_revisions));
        self.distribute(collection, items.collect(), ShardKeys::Partial, ShardOperation::Read)
            .await
    }

    /// Writes documents. For a removal, each element is a selector instead of a document. Returns an outcome for each.
    pub(super) async fn write_documents(
        &self,
        collection: &PlannedCollection,
        kind: WriteKind,
        elements: &[Value],
        mut options: DocumentWriteOptions,
    ) -> ApiResult<Vec<DocumentResult>> {
        let sharding = Sharding::of(collection)?;
        options.wait_for_sync |= self.always_syncs(collection);

        // Reserve one id for the write, and one key for each new document.
        let key_count = if kind == WriteKind::Insert {
            elements.len() as u64
        } else {
            0
        };
        let id = self.unique_ids(1 + key_count).await?;
        let first_key = id + 1;

        let items = elements
            .iter()
            .zip(first_key..)
            .map(|(element, key)| match kind {
                WriteKind::Insert => inserted_item(collection, &sharding, element, key),
                WriteKind::Replace | WriteKind::Update => changed_item(collection, element, options.check_revisions),
                WriteKind::Remove => selected_item(collection, element, options.check_revisions),
            })
            .collect();

        let shard_keys = match kind {
            WriteKind::Insert => ShardKeys::Complete,
            _ => ShardKeys::Partial,
        };
        self.distribute(collection, items, shard_keys, |items| {
            ShardOperation::Write(DocumentWrite {
                id,
                collection: collection.name.as_str().into(),
                has_edges: collection.entry.get("type") == Some(&Value::Int(EDGE_COLLECTION as i64)),
                shard_keys: sharding.keys.clone(),
                unique_indexes: UniqueIndex::all_of(&collection.entry),
                key_sequence: match kind {
                    WriteKind::Insert => key_sequence(collection, &sharding),
                    _ => None,
                },
                kind,
                options,
                items,
            })
        })
        .await
    }

    /// Returns whether a collection has the property `waitForSync`.
    fn always_syncs(&self, collection: &PlannedCollection) -> bool {
        properties(&self.view().tree(), collection).get("waitForSync") == Some(&true.into())
    }

    /// Sends each valid item to its shard, and returns the outcomes in the order of the items.
    ///
    /// An item whose shard is unknown goes to all shards. So every outcome starts as "not found", and any other
    /// response replaces it. `operation` builds the request for the items of one shard.
    async fn distribute(
        &self,
        collection: &PlannedCollection,
        items: Vec<Result<DocumentItem, DocumentError>>,
        shard_keys: ShardKeys,
        operation: impl Fn(Vec<DocumentItem>) -> ShardOperation,
    ) -> ApiResult<Vec<DocumentResult>> {
        let sharding = Sharding::of(collection)?;
        let mut outcomes = vec![Err(DocumentError::NotFound); items.len()];
        let mut batches = vec![ShardBatch::default(); sharding.shards.len()];

        for (position, item) in items.into_iter().enumerate() {
            match item {
                Ok(item) => add_to_batches(&mut batches, &sharding, shard_keys, &item, position),
                Err(error) => outcomes[position] = Err(error),
            }
        }

        // A shard responds with one outcome per item, so `positions` lines up with the concatenated responses.
        let mut positions = Vec::new();
        let mut requests = Vec::new();
        for (shard, batch) in sharding.shards.into_iter().zip(batches) {
            if !batch.items.is_empty() {
                positions.extend(batch.positions);
                requests.push((shard, operation(batch.items)));
            }
        }
        let responses = self.ask_shards(requests).await?;

        // An item that was sent to all shards is found on at most one of them.
        for (position, outcome) in positions.into_iter().zip(responses.into_iter().flatten()) {
            if outcome != Err(DocumentError::NotFound) {
                outcomes[position] = outcome;
            }
        }
        Ok(outcomes)
    }

    /// Sends the same operation to all shards. Returns their outcomes in the order of the shards.
    pub(super) async fn ask_all_shards(
        &self,
        collection: &PlannedCollection,
        operation: impl Fn() -> ShardOperation,
    ) -> ApiResult<Vec<Vec<DocumentResult>>> {
        let shards = Sharding::of(collection)?.shards.into_iter();
        self.ask_shards(shards.map(|shard| (shard, operation())).collect())
            .await
    }
}

/// Adds the item at `position` of a request to the batch of each shard that may have its document.
fn add_to_batches(
    batches: &mut [ShardBatch],
    sharding: &Sharding,
    shard_keys: ShardKeys,
    item: &DocumentItem,
    position: usize,
) {
    // If the collection is not sharded by `_key`, a key says nothing about the shard.
    let shards = if shard_keys == ShardKeys::Complete || sharding.is_by_key() {
        let shard = sharding.position(Some(&item.key), &item.body);
        shard..shard + 1
    } else {
        0..batches.len()
    };
    for batch in &mut batches[shards] {
        batch.positions.push(position);
        batch.items.push(item.clone());
    }
}

/// Records the effects that indexes have on documents in ArangoDB, but not here.
fn note_index_effects(collection: &PlannedCollection, access: CollectionAccess) {
    for index in indexes(&collection.entry) {
        match (index.get("type").and_then(Value::as_str), access) {
            (Some("ttl"), CollectionAccess::Read) => unsupported::note("expiry of documents by a TTL index"),
            (Some("mdi" | "zkd"), CollectionAccess::Write) if !is_true(index, "sparse") => {
                unsupported::note("validation of documents by a multi-dimensional index");
            }
            _ => {}
        }
    }
}

fn key_option<'a>(collection: &'a PlannedCollection, name: &str) -> Option<&'a Value> {
    collection.entry.get("keyOptions")?.get(name)
}

/// The sequence from which the only shard of a collection takes new keys; `None` if coordinators generate them.
fn key_sequence(collection: &PlannedCollection, sharding: &Sharding) -> Option<KeySequence> {
    if sharding.shards.len() > 1 {
        return None;
    }

    let number = |name| from_value::<u64>(key_option(collection, name)?).ok();
    match key_option(collection, "type")?.as_str()? {
        "padded" => Some(KeySequence::Padded),
        "autoincrement" => Some(KeySequence::Autoincrement {
            offset: number("offset").unwrap_or(0),
            increment: number("increment").unwrap_or(1),
        }),
        _ => None,
    }
}

/// Returns whether a property of a collection has a value that is neither `false` nor empty.
fn is_enabled(collection: &PlannedCollection, property: &str) -> bool {
    match collection.entry.get(property) {
        None | Some(Value::Null | Value::Bool(false)) => false,
        Some(Value::Array(elements)) => !elements.is_empty(),
        Some(Value::Object(members)) => !members.is_empty(),
        Some(_) => true,
    }
}

/// Checks that a value can be stored as a document.
fn check_document(element: &Value) -> Result<(), DocumentError> {
    if element.as_object().is_none() {
        return Err(DocumentError::NotAnObject);
    }
    if is_deeper(element, MAX_DEPTH) {
        return Err(DocumentError::TooDeep);
    }
    Ok(())
}

/// The item for a key, an id, or an object with one of them.
fn selected_item(
    collection: &PlannedCollection,
    selector: &Value,
    check_revision: bool,
) -> Result<DocumentItem, DocumentError> {
    let name = selector.get("_key").or_else(|| selector.get("_id")).unwrap_or(selector);
    let name = name.as_str().ok_or(DocumentError::InvalidSelector)?;
    let key = match name.split_once('/') {
        Some((prefix, key)) if prefix == collection.name => key,
        Some(_) => return Err(DocumentError::OtherCollection),
        None => name,
    };

    let revision = if check_revision {
        selector.get("_rev").and_then(Value::as_str)
    } else {
        None
    };
    Ok(DocumentItem {
        key: key.into(),
        revision: revision.map(Arc::from),
        body: Value::Null,
    })
}

/// The item that replaces or updates a stored document with `document`.
fn changed_item(
    collection: &PlannedCollection,
    document: &Value,
    check_revision: bool,
) -> Result<DocumentItem, DocumentError> {
    check_document(document)?;
    let mut item = selected_item(collection, document, check_revision)?;
    item.body = document.clone();
    Ok(item)
}

/// The item for a new document. If the document has no key, one is made from the unique number `generated`.
fn inserted_item(
    collection: &PlannedCollection,
    sharding: &Sharding,
    document: &Value,
    generated: u64,
) -> Result<DocumentItem, DocumentError> {
    check_document(document)?;

    let allows_keys = key_option(collection, "allowUserKeys");
    let key = match document.get("_key") {
        // An empty key makes the shard's leader generate one.
        None if key_sequence(collection, sharding).is_some() => "".into(),
        None => match key_option(collection, "type").and_then(Value::as_str) {
            Some("uuid") => environment::uuid().to_string().into(),
            Some("padded") => padded_key(generated).into(),
            _ => generated.to_string().into(),
        },
        Some(_) if !sharding.is_by_key() => return Err(DocumentError::KeyWithShardKeys),
        Some(_) if allows_keys == Some(&Value::Bool(false)) => {
            return Err(DocumentError::UnexpectedKey);
        }
        Some(Value::String(key)) if is_valid_key(key) => key.clone(),
        Some(_) => return Err(DocumentError::InvalidKey),
    };

    Ok(DocumentItem {
        key,
        revision: None,
        body: document.clone(),
    })
}
