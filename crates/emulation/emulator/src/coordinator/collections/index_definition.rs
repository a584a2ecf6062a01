//! Validates and completes the definition of an index: the body of `POST /_api/index`.

use std::collections::BTreeSet;

use agencysh_store::{ErrorCode, Value};
use axum::http::StatusCode;
use serde_json::{Value as Json, json};

use super::PlannedCollection;
use crate::coordinator::documents::not_emulated;
use crate::coordinator::http_json::{JsonBody, bad_request, object};
use crate::coordinator::lookup::is_valid_name;
use crate::web::{ApiError, ApiResult, unsupported};

/// The members that are supported, or that have no effect on ArangoDB's responses.
const SERVED: [&str; 19] = [
    "cacheEnabled",
    "deduplicate",
    "estimates",
    "expireAfter",
    "fieldValueTypes",
    "fields",
    "geoJson",
    "id",
    "inBackground",
    "isNewlyCreated",
    "legacyPolygons",
    "minLength",
    "name",
    "parallelism",
    "selectivityEstimate",
    "sparse",
    "storedValues",
    "type",
    "unique",
];

/// Two definitions that agree in these members describe the same index.
const IDENTITY: [&str; 8] = [
    "type",
    "fields",
    "unique",
    "sparse",
    "expireAfter",
    "geoJson",
    "legacyPolygons",
    "minLength",
];

const MAX_NAME_BYTES: usize = 256;
const MAX_STORED_VALUES: usize = 32;

/// The `fields` that a type of index accepts.
#[derive(Clone, Copy)]
struct FieldLimits {
    max_count: usize,
    /// How often each field may contain `[*]`, which indexes the elements of an array.
    max_expansions: usize,
}

impl FieldLimits {
    const PERSISTENT: Self = Self {
        max_count: usize::MAX,
        max_expansions: 1,
    };
    const SINGLE: Self = Self {
        max_count: 1,
        max_expansions: 0,
    };
    const GEO: Self = Self {
        max_count: 2,
        max_expansions: 0,
    };
    const MULTI_DIMENSIONAL: Self = Self {
        max_count: usize::MAX,
        max_expansions: 0,
    };
}

/// Returns the entry for the Plan.
pub(super) fn parse(body: &JsonBody, id: u64) -> ApiResult<Json> {
    let kind = body.required_string("type")?;

    let specific = type_specific_members(body, kind)?;

    let mut index = object(json!({
        "id": id.to_string(), "type": kind, "name": name(body, id)?, "unique": false, "sparse": true,
        "inBackground": flag(body, "inBackground", false),
    }));
    index.extend(object(specific));
    let can_store_values = !matches!(kind, "ttl" | "fulltext" | "geo");
    if can_store_values && body.get("storedValues").is_some_and(Json::is_array) {
        index.insert("storedValues".to_owned(), json!(stored_values(body)?));
    }

    unsupported::note_unserved("index option", body.names(), &SERVED);
    Ok(index.into())
}

/// Validates the members that depend on the type of the index. They override those that all types have.
fn type_specific_members(body: &JsonBody, kind: &str) -> ApiResult<Json> {
    let specific = match kind {
        "persistent" | "hash" | "skiplist" => json!({
            "fields": fields(body, FieldLimits::PERSISTENT)?,
            "unique": flag(body, "unique", false), "sparse": flag(body, "sparse", false),
            "deduplicate": flag(body, "deduplicate", true), "estimates": flag(body, "estimates", true),
            "cacheEnabled": flag(body, "cacheEnabled", false),
        }),
        "ttl" => json!({
            "fields": fields(body, FieldLimits::SINGLE)?, "expireAfter": expire_after(body)?, "estimates": false,
        }),
        "fulltext" => json!({
            "fields": fields(body, FieldLimits::SINGLE)?, "minLength": body.number("minLength")?.unwrap_or(2).max(1),
        }),
        "geo" => {
            let fields = fields(body, FieldLimits::GEO)?;
            let mut geo = json!({ "fields": fields, "legacyPolygons": flag(body, "legacyPolygons", false) });
            if fields.len() == 1 {
                geo["geoJson"] = json!(flag(body, "geoJson", false));
            }
            geo
        }
        "mdi" | "zkd" if body.string("fieldValueTypes")? == Some("double") => json!({
            "fields": fields(body, FieldLimits::MULTI_DIMENSIONAL)?,
            "unique": flag(body, "unique", false), "sparse": flag(body, "sparse", false),
            "fieldValueTypes": "double", "estimates": false,
        }),
        "mdi" | "zkd" => return Err(bad_request("'fieldValueTypes' must be \"double\"")),
        "inverted" | "vector" | "mdi-prefixed" | "geo1" | "geo2" => {
            return Err(not_emulated(&format!("{kind} indexes")));
        }
        "primary" | "edge" => {
            let message = format!("an index of type '{kind}' is created only with its collection");
            return Err(ApiError::new(ErrorCode::Forbidden, message));
        }
        _ => return Err(bad_request(format!("invalid index type '{kind}'"))),
    };
    Ok(specific)
}

/// Reads a boolean member. As in ArangoDB, a value of another type gets the default.
fn flag(body: &JsonBody, name: &str, default: bool) -> bool {
    body.get(name).and_then(Json::as_bool).unwrap_or(default)
}

fn name(body: &JsonBody, id: u64) -> ApiResult<String> {
    match body.get("name").and_then(Json::as_str) {
        None | Some("") => Ok(format!("idx_{id}")),
        Some(name) if is_valid_name(name, MAX_NAME_BYTES) => Ok(name.to_owned()),
        Some(name) => Err(refusal(
            ErrorCode::ArangoIllegalName,
            format!("illegal index name '{name}'"),
        )),
    }
}

/// Validates the options of a TTL index, and returns its `expireAfter`.
fn expire_after(body: &JsonBody) -> ApiResult<&Json> {
    if body.get("unique") == Some(&Json::Bool(true)) {
        return Err(bad_request("a TTL index cannot be unique"));
    }
    body.get("expireAfter")
        .filter(|seconds| seconds.as_f64().is_some_and(|seconds| seconds >= 0.0))
        .ok_or_else(|| bad_request("'expireAfter' must be a number that is not negative"))
}

/// Reads a member that lists distinct attribute paths.
fn attribute_paths<'a>(body: &'a JsonBody, member: &str) -> ApiResult<Vec<&'a str>> {
    let invalid = || bad_request(format!("'{member}' must be an array of different attribute names"));
    let elements = body.get(member).and_then(Json::as_array).ok_or_else(invalid)?;

    let mut seen = BTreeSet::new();
    let mut paths = Vec::new();
    for element in elements {
        let path = element.as_str().ok_or_else(invalid)?;
        if path.is_empty() || !seen.insert(path) {
            return Err(invalid());
        }
        paths.push(path);
    }
    Ok(paths)
}

/// Reads and validates the indexed attributes.
fn fields(body: &JsonBody, limits: FieldLimits) -> ApiResult<Vec<&str>> {
    let FieldLimits {
        max_count,
        max_expansions,
    } = limits;
    let fields = attribute_paths(body, "fields")?;
    if fields.is_empty() {
        return Err(bad_request("'fields' must not be empty"));
    }
    if fields.len() > max_count {
        return Err(bad_request(format!(
            "too many 'fields': this type of index takes at most {max_count}"
        )));
    }

    for field in &fields {
        let has_outer_colon = field.starts_with(':') || field.ends_with(':');
        if *field == "_id" || has_outer_colon || field.matches("[*]").count() > max_expansions {
            return Err(bad_request(format!("'{field}' cannot be a field of this index")));
        }
    }

    // `a[*].x` and `a[*].y` expand the same array, whereas `a[*]` and `b[*]` do not.
    let arrays: BTreeSet<_> = fields
        .iter()
        .filter_map(|field| field.split_once("[*]"))
        .map(|(array, _rest)| array)
        .collect();
    if arrays.len() > 1 {
        return Err(not_emulated("indexes that expand several arrays"));
    }
    Ok(fields)
}

fn stored_values(body: &JsonBody) -> ApiResult<Vec<&str>> {
    let stored = attribute_paths(body, "storedValues")?;
    let fields = attribute_paths(body, "fields")?;
    if stored.len() > MAX_STORED_VALUES {
        return Err(bad_request(format!(
            "'storedValues' takes at most {MAX_STORED_VALUES} attributes"
        )));
    }
    match stored.iter().find(|path| fields.contains(path)) {
        Some(path) => Err(bad_request(format!(
            "'{path}' cannot be in both 'fields' and 'storedValues'"
        ))),
        None => Ok(stored),
    }
}

/// Fails for a unique index whose conflicting documents could be in different shards.
pub(super) fn check_shard_keys(collection: &PlannedCollection, index: &Json) -> ApiResult<()> {
    if index["unique"] != true || collection.shards().len() <= 1 {
        return Ok(());
    }

    let fields = index["fields"].as_array();
    let keys = collection.entry.get("shardKeys").and_then(Value::as_array);
    for key in keys.unwrap_or_default().iter().filter_map(Value::as_str) {
        let is_indexed = fields.is_some_and(|fields| fields.iter().any(|field| field == key));
        if !is_indexed {
            let message = format!("shard key '{key}' must be present in unique index");
            return Err(refusal(ErrorCode::ClusterUnsupported, message));
        }
    }
    Ok(())
}

/// Adds an index to a collection's list, unless an identical one exists. Returns the one that is in the list.
pub(super) fn ensure(indexes: &mut Vec<Json>, new: &Json) -> ApiResult<Json> {
    if let Some(known) = indexes.iter().find(|index| is_same_index(index, new)) {
        return Ok(known.clone());
    }
    if new["type"] == "ttl" && indexes.iter().any(|index| index["type"] == "ttl") {
        return Err(bad_request("a collection can have only one TTL index"));
    }
    if indexes.iter().any(|index| index["name"] == new["name"]) {
        let message = format!("another index has the name {}", new["name"]);
        return Err(refusal(ErrorCode::ArangoDuplicateIdentifier, message));
    }

    indexes.push(new.clone());
    Ok(new.clone())
}

fn is_same_index(a: &Json, b: &Json) -> bool {
    IDENTITY.iter().all(|name| a[name] == b[name])
}

/// An index that cannot be created gets status 400, whatever status the error has elsewhere.
pub(super) fn refusal(code: ErrorCode, message: String) -> ApiError {
    ApiError::numbered(StatusCode::BAD_REQUEST, code.number(), message)
}
