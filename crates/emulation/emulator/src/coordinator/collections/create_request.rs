//! Validated body of `POST /_api/collection`, and the collections that it creates.
//!
//! The body is called a *definition*. `inherit` completes it from the collection in `distributeShardsLike`, and
//! `CreateCollection::parse` validates it, with defaults from the database and from the coordinator's `CreationPolicy`.
//! `CreateCollection::collections` then yields the entries for the agency, still without shards. Changes of properties
//! and the creation of databases share some of the checks.

use agencysh_model::collection::{EDGE_COLLECTION, SHARDING_STRATEGIES};
use agencysh_store::{ErrorCode, Object, Value};
use axum::http::StatusCode;
use serde_json::{Map, Value as Json, json};

use crate::coordinator::http_json::{JsonBody, as_unsigned, bad_request, object};
use crate::coordinator::lookup::{is_system_name, is_valid_name};
use crate::member::CreationPolicy;
use crate::web::{ApiError, ApiResult, unsupported};

const MAX_SATELLITE_WRITE_CONCERN: u64 = 10;
const MAX_NAME_BYTES: usize = 256;
const MAX_SHARD_KEYS: usize = 8;
/// `type` of document collections.
pub(crate) const DOCUMENT_COLLECTION: u64 = 2;

/// The emulated members of a collection definition, followed by the members that ArangoDB ignores.
#[rustfmt::skip]
const SERVED_MEMBERS: &[&str] = &[
    "avoidServers", "cacheEnabled", "computedValues", "distributeShardsLike", "isDisjoint", "isSmart", "isSystem",
    "keyOptions", "minReplicationFactor", "name", "numberOfShards", "replicationFactor", "schema", "shardKeys",
    "shardingStrategy", "smartGraphAttribute", "smartJoinAttribute", "syncByRevision", "type", "waitForSync",
    "writeConcern",

    "doCompact", "enforceReplicationFactor", "globallyUniqueId", "indexBuckets", "isVolatile", "journalSize", "status",
    "statusString", "waitForSyncReplication",
];

/// Records the unsupported members of a definition, unless they are `ignored` or have their default values.
pub(super) fn note_unserved_members(body: &JsonBody, ignored: &[&str]) {
    let defaults = default_properties(DOCUMENT_COLLECTION);
    let has_effect = |name: &&str| !ignored.contains(name) && body.get(name) != defaults.get(*name);
    unsupported::note_unserved("collection option", body.names().filter(has_effect), SERVED_MEMBERS);
}

/// Number of replicas of each shard; 0 for satellite collections, which have one on each DB-server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ReplicationFactor(pub(crate) u64);

impl ReplicationFactor {
    pub(crate) const SATELLITE: Self = Self(0);

    /// Reads `"satellite"` or a number.
    pub(crate) fn from_json(value: &Json) -> ApiResult<Self> {
        match as_unsigned(value) {
            None if value == "satellite" => Ok(Self::SATELLITE),
            Some(number) => Ok(Self(number)),
            None => Err(bad_request("'replicationFactor' must be a number or \"satellite\"")),
        }
    }

    /// The factor in the body of a request, where `null` is invalid.
    pub(super) fn requested(body: &JsonBody) -> ApiResult<Option<Self>> {
        body.0.get("replicationFactor").map(Self::from_json).transpose()
    }

    /// Checks the limits of this coordinator, which do not apply to satellite collections.
    pub(crate) fn check_limits(self, policy: &CreationPolicy) -> ApiResult<()> {
        if self == Self::SATELLITE || policy.permits_replication_factor(self.0) {
            return Ok(());
        }

        let limit = if self.0 < policy.min_replication_factor {
            format!("at least {}", policy.min_replication_factor)
        } else {
            format!("at most {}", policy.max_replication_factor)
        };
        Err(bad_request(format!("'replicationFactor' must be {limit}")))
    }

    /// The JSON form that is used in databases, and in collections with replication version 1.
    pub(crate) fn to_json(self) -> Json {
        if self == Self::SATELLITE {
            json!("satellite")
        } else {
            json!(self.0)
        }
    }

    pub(crate) fn check_write_concern(self, write_concern: u64) -> ApiResult<()> {
        let max = if self == Self::SATELLITE {
            MAX_SATELLITE_WRITE_CONCERN
        } else {
            self.0
        };
        if (1..=max).contains(&write_concern) {
            return Ok(());
        }

        Err(bad_request(format!(
            "'writeConcern' must be from 1 to the replication factor, {max}"
        )))
    }
}

/// Properties of a database that its collections inherit.
#[derive(Clone, Copy, Debug)]
pub(crate) struct DatabaseDefaults {
    pub(crate) replication_factor: ReplicationFactor,
    /// Number of replicas that must acknowledge a write.
    pub(crate) write_concern: u64,
    /// True if all collections have one shard, on the same servers.
    pub(crate) one_shard: bool,
}

impl DatabaseDefaults {
    /// Reads a database's entry in the Plan. Missing and invalid values, as in `_system`, come from the policy.
    pub(crate) fn from_plan(database: Option<&Object>, policy: &CreationPolicy) -> Self {
        let get = |key: &str| database.and_then(|database| database.get(key));
        let factor = get("replicationFactor").map(Json::from);
        let factor = factor.and_then(|value| ReplicationFactor::from_json(&value).ok());
        let write_concern = get("writeConcern").and_then(|value| Json::from(value).as_u64());

        Self {
            replication_factor: factor.unwrap_or(ReplicationFactor(policy.default_replication_factor)),
            write_concern: write_concern.unwrap_or(policy.write_concern),
            one_shard: policy.force_one_shard || get("sharding").and_then(Value::as_str) == Some("single"),
        }
    }

    /// The write concern of a collection that has this replication factor and does not specify a write concern.
    fn write_concern_for(self, factor: ReplicationFactor) -> u64 {
        match factor {
            ReplicationFactor::SATELLITE => 1,
            _ => self.write_concern,
        }
    }
}

/// Validated body of `POST /_api/collection`.
#[derive(Clone, Debug)]
pub(super) struct CreateCollection {
    pub(super) name: String,
    pub(super) number_of_shards: u64,
    pub(super) replication_factor: ReplicationFactor,
    /// Number of replicas that must acknowledge a write.
    pub(super) write_concern: u64,
    pub(super) wait_for_sync: bool,
    /// Name or id of another collection.
    pub(super) distribute_shards_like: Option<String>,
    /// Ids of the DB-servers that get no replica at the creation.
    pub(super) avoid_servers: Vec<String>,
    /// True if the replication factor must be within the limits, and there must be a DB-server for each replica.
    pub(super) enforce_replication_factor: bool,
    /// True if the creation waits until the followers are in sync.
    pub(super) wait_for_sync_replication: bool,
    /// True if hidden collections have the shards, as with smart edge collections.
    is_virtual: bool,
    properties: Map<String, Json>,
}

impl CreateCollection {
    /// Validates a definition, and records the options in it that are not emulated.
    pub(super) fn parse(body: &JsonBody, defaults: DatabaseDefaults, policy: &CreationPolicy) -> ApiResult<Self> {
        note_unserved_members(body, &[]);

        let name = collection_name(body)?;
        let collection_type = collection_type(body);

        let factor = replication_factor(body)?.unwrap_or(defaults.replication_factor);
        let write_concern = write_concern(body)?.unwrap_or(defaults.write_concern_for(factor));
        factor.check_write_concern(write_concern)?;

        let number_of_shards = number_of_shards(body, policy)?;
        let has_one_shard = factor == ReplicationFactor::SATELLITE || defaults.one_shard;
        if number_of_shards > 1 && has_one_shard {
            return Err(bad_request("'numberOfShards' must be 1 here"));
        }

        let like = body.string("distributeShardsLike")?.filter(|like| !like.is_empty());
        let properties = properties(body, collection_type)?;
        if number_of_shards > 1 && properties["keyOptions"]["type"] == "autoincrement" {
            let detail = "the key generator 'autoincrement' needs a collection with one shard";
            return Err(invalid_definition(ErrorCode::ClusterUnsupported, detail));
        }

        // A satellite collection is on every DB-server, so none can be avoided.
        let mut avoid_servers = body.strings("avoidServers")?.unwrap_or_default();
        if factor == ReplicationFactor::SATELLITE {
            avoid_servers.clear();
        }

        Ok(Self {
            name: name.to_owned(),
            number_of_shards,
            replication_factor: factor,
            write_concern,
            wait_for_sync: lenient_bool(body, "waitForSync").unwrap_or(policy.wait_for_sync),
            distribute_shards_like: like.map(str::to_owned),
            avoid_servers: avoid_servers.into_iter().map(str::to_owned).collect(),
            enforce_replication_factor: true,
            wait_for_sync_replication: policy.wait_for_sync_replication,
            is_virtual: properties["isSmart"] == true && collection_type == EDGE_COLLECTION,
            properties,
        })
    }

    /// A system collection: one shard, with the replication of its database.
    pub(super) fn system(name: &str, defaults: DatabaseDefaults) -> ApiResult<Self> {
        let write_concern = defaults.write_concern_for(defaults.replication_factor);
        defaults.replication_factor.check_write_concern(write_concern)?;

        let mut properties = default_properties(DOCUMENT_COLLECTION);
        properties.insert("isSystem".to_owned(), json!(true));

        Ok(Self {
            name: name.to_owned(),
            number_of_shards: 1,
            replication_factor: defaults.replication_factor,
            write_concern,
            wait_for_sync: false,
            distribute_shards_like: None,
            avoid_servers: Vec::new(),
            enforce_replication_factor: false,
            wait_for_sync_replication: true,
            is_virtual: false,
            properties,
        })
    }

    /// The collections to create, with ids from `first_id` on. The first one has shards, the last
    /// one has the requested name.
    pub(super) fn collections(&self, first_id: u64) -> Vec<NewCollection> {
        if !self.is_virtual {
            return vec![self.collection(first_id, self.name.clone(), json!({}))];
        }

        let mut collections = Vec::new();
        for (id, prefix) in (first_id..).zip(["local", "from", "to"]) {
            let hidden = json!({ "isSystem": true, "isSmartChild": true });
            collections.push(self.collection(id, format!("_{prefix}_{}", self.name), hidden));
        }

        let shadows: Vec<&str> = collections.iter().map(|hidden| &*hidden.id).collect();
        let visible = json!({ "shadowCollections": shadows, "numberOfShards": 0 });
        let id = first_id + collections.len() as u64;
        collections.push(self.collection(id, self.name.clone(), visible));
        collections
    }

    /// A collection with the requested properties, except where `overrides` has others.
    fn collection(&self, id: u64, name: String, overrides: Json) -> NewCollection {
        let id = id.to_string();
        let mut entry = object(json!({ "id": id, "name": name }));
        entry.extend(self.properties.clone());
        entry.extend(object(overrides));
        NewCollection { id, name, entry }
    }
}

/// A collection to be created.
#[derive(Clone, Debug)]
pub(super) struct NewCollection {
    pub(super) id: String,
    pub(super) name: String,
    /// Its own properties, without those that describe its shards.
    pub(super) entry: Map<String, Json>,
}

impl NewCollection {
    /// Returns whether the collection has its own shards, rather than keeping them in hidden collections.
    pub(super) fn has_shards(&self) -> bool {
        !self.entry.contains_key("shadowCollections")
    }
}

/// An error with status 400, regardless of the status that its code has in other responses.
pub(crate) fn invalid_definition(code: ErrorCode, detail: &str) -> ApiError {
    ApiError::numbered(
        StatusCode::BAD_REQUEST,
        code.number(),
        format!("{}: {detail}", code.message()),
    )
}

/// A flag of a definition. ArangoDB ignores a value of another type.
pub(super) fn lenient_bool(body: &JsonBody, name: &str) -> Option<bool> {
    body.get(name)?.as_bool()
}

/// Completes a definition with the properties that it inherits through `distributeShardsLike`.
pub(super) fn inherit(body: &mut JsonBody, prototype: &JsonBody, one_shard: bool) -> ApiResult<()> {
    let expected_keys = shard_keys(prototype)?.len();
    if !one_shard && shard_keys(body)?.len() != expected_keys {
        return Err(bad_request(format!(
            "'shardKeys' must have as many attributes as in the collection of 'distributeShardsLike': {expected_keys}"
        )));
    }

    let mut inherited = vec!["numberOfShards", "replicationFactor", "shardingStrategy"];
    let own_write_concern = write_concern(body)?;
    if own_write_concern.is_none() {
        inherited.push("writeConcern");
    } else if prototype.has_field("groupId") && own_write_concern != write_concern(prototype)? {
        // With replication version 2, the write concern belongs to the group that both collections are in.
        let message = "'writeConcern' must be that of the collection in 'distributeShardsLike'";
        return Err(bad_request(message));
    }

    for name in inherited {
        if let Some(value) = prototype.get(name) {
            body.0.insert(name.to_owned(), value.clone());
        }
    }
    Ok(())
}

/// Validates `name`. A missing name is reported as an illegal one.
fn collection_name(body: &JsonBody) -> ApiResult<&str> {
    let name = body.get("name").and_then(Json::as_str).unwrap_or_default();
    let is_system = lenient_bool(body, "isSystem").unwrap_or(false);
    if !is_valid_name(name, MAX_NAME_BYTES) || (is_system_name(name) && !is_system) {
        let message = format!("illegal name: '{name}'");
        return Err(ApiError::new(ErrorCode::ArangoIllegalName, message));
    }
    Ok(name)
}

/// Reads `type`. Any type other than that of edges means a document collection.
fn collection_type(body: &JsonBody) -> u64 {
    match body.get("type") {
        Some(given) if given == "edge" || as_unsigned(given) == Some(EDGE_COLLECTION) => EDGE_COLLECTION,
        _ => DOCUMENT_COLLECTION,
    }
}

/// Validates the `replicationFactor` of a new collection, if one is given.
fn replication_factor(body: &JsonBody) -> ApiResult<Option<ReplicationFactor>> {
    // Satellite collections have the factor 0 internally, but a client has to write "satellite".
    if body.get("replicationFactor").and_then(as_unsigned) == Some(0) {
        return Err(invalid_definition(
            ErrorCode::OnlyEnterprise,
            "'replicationFactor' must be at least 1",
        ));
    }
    ReplicationFactor::requested(body)
}

/// The shard keys without empty names, which ArangoDB skips.
fn shard_keys(body: &JsonBody) -> ApiResult<Vec<&str>> {
    let mut keys = body.strings("shardKeys")?.unwrap_or_else(|| vec!["_key"]);
    if keys.is_empty() || keys.len() > MAX_SHARD_KEYS {
        let message = format!("'shardKeys' must be 1 to {MAX_SHARD_KEYS} names of attributes");
        return Err(bad_request(message));
    }
    if keys.iter().any(|key| matches!(key.trim_matches(':'), "_id" | "_rev")) {
        return Err(bad_request("'shardKeys' must not contain '_id' or '_rev'"));
    }

    keys.retain(|key| !key.is_empty());
    Ok(if keys.is_empty() { vec!["_key"] } else { keys })
}

/// Validates `numberOfShards`. A value that is not a number is rejected like 0. If the policy forces one shard, any
/// larger number becomes 1.
fn number_of_shards(body: &JsonBody, policy: &CreationPolicy) -> ApiResult<u64> {
    let limit = policy.shard_limit();
    // ArangoDB truncates a fractional number.
    let requested = match body.get("numberOfShards") {
        Some(number) => number.as_f64().unwrap_or(0.0) as u64,
        None => 1,
    };

    if requested == 0 {
        return Err(bad_request("'numberOfShards' must be a number of at least 1"));
    }
    if policy.force_one_shard {
        return Ok(1);
    }
    if requested > limit {
        let detail = format!("'numberOfShards' must be at most {limit}");
        return Err(ApiError::with_detail(ErrorCode::ClusterTooManyShards, &detail));
    }
    Ok(requested)
}

/// `writeConcern`, or its old name.
pub(super) fn write_concern(body: &JsonBody) -> ApiResult<Option<u64>> {
    let name = if body.has_field("writeConcern") {
        "writeConcern"
    } else if body.has_field("minReplicationFactor") {
        "minReplicationFactor"
    } else {
        return Ok(None);
    };

    match body.number(name)? {
        Some(number) => Ok(Some(number)),
        None => Err(bad_request(format!("'{name}' must be a number"))),
    }
}

/// Extracts the mutable properties that belong to the collection rather than its group, and fills in their defaults.
pub(super) fn mutable_properties(body: &JsonBody) -> ApiResult<Vec<(&'static str, Json)>> {
    let mut properties = Vec::new();
    if let Some(enabled) = lenient_bool(body, "cacheEnabled") {
        properties.push(("cacheEnabled", json!(enabled)));
    }

    if let Some(schema) = body.0.get("schema") {
        let schema = match schema {
            Json::Object(given) if !given.is_empty() => with_defaults(given, json!({ "level": "strict" })),
            Json::Object(_) | Json::Null => schema.clone(),
            _ => {
                let detail = "'schema' must be an object or null";
                return Err(invalid_definition(ErrorCode::ValidationBadParameter, detail));
            }
        };
        properties.push(("schema", schema));
    }

    if let Some(values) = body.0.get("computedValues") {
        let values = match values {
            Json::Array(values) => values.iter().map(computed_value).collect::<ApiResult<_>>()?,
            Json::Null => Json::Null,
            _ => return Err(bad_request("'computedValues' must be an array or null")),
        };
        properties.push(("computedValues", values));
    }
    Ok(properties)
}

/// Validates `keyOptions`, and returns them as the Plan has them.
fn key_options(given: &JsonBody) -> ApiResult<Json> {
    let served = ["type", "allowUserKeys", "lastValue", "increment", "offset"];
    unsupported::note_unserved("key option", given.names(), &served);
    let last_value = given.number("lastValue")?.unwrap_or(0);
    if last_value > 0 {
        unsupported::note("key option 'lastValue'");
    }

    let invalid = |detail| Err(invalid_definition(ErrorCode::ArangoInvalidKeyGenerator, detail));
    let generator = given.string("type")?.unwrap_or("traditional");
    let mut options = match generator {
        "uuid" => json!({}),
        "traditional" | "padded" => json!({ "lastValue": last_value }),
        "autoincrement" => {
            let increment = given.number("increment")?.unwrap_or(1);
            if increment == 0 || increment > u64::from(u16::MAX) {
                return invalid("'increment' must be from 1 to 65535");
            }
            let offset = given.number("offset")?.unwrap_or(0);
            json!({ "lastValue": last_value, "increment": increment, "offset": offset })
        }
        _ => return invalid("'type' must be traditional, padded, autoincrement or uuid"),
    };

    options["type"] = json!(generator);
    options["allowUserKeys"] = json!(lenient_bool(given, "allowUserKeys").unwrap_or(true));
    Ok(options)
}

/// Validates an element of `computedValues`, and adds its defaults.
fn computed_value(value: &Json) -> ApiResult<Json> {
    const OPERATIONS: [&str; 3] = ["insert", "update", "replace"];

    let given = JsonBody(object(value.clone()));
    given.required_string("name")?;
    given.required_string("expression")?;
    given
        .bool("overwrite")?
        .ok_or_else(|| bad_request("'overwrite' is missing"))?;
    given.bool("keepNull")?;
    given.bool("failOnWarning")?;

    let operations = given.strings("computeOn")?.unwrap_or(OPERATIONS.into());
    if operations.is_empty() || operations.iter().any(|name| !OPERATIONS.contains(name)) {
        return Err(bad_request(format!("'computeOn' must have some of {OPERATIONS:?}")));
    }

    let defaults = json!({ "computeOn": OPERATIONS, "keepNull": true, "failOnWarning": false });
    Ok(with_defaults(&given.0, defaults))
}

/// Fills in the attributes that are missing or `null`.
fn with_defaults(given: &Map<String, Json>, defaults: Json) -> Json {
    let mut all = given.clone();
    for (name, default) in object(defaults) {
        if all.get(&name).is_none_or(Json::is_null) {
            all.insert(name, default);
        }
    }
    all.into()
}

fn builtin_index(id: &str, kind: &str, name: &str, field: &str) -> Json {
    json!({ "id": id, "type": kind, "name": name, "fields": [field], "unique": kind == "primary", "sparse": false })
}

/// Defaults of all properties that the collection group does not have.
fn default_properties(collection_type: u64) -> Map<String, Json> {
    let mut indexes = vec![builtin_index("0", "primary", "primary", "_key")];
    if collection_type == EDGE_COLLECTION {
        indexes.push(builtin_index("1", "edge", "edge", "_from"));
        indexes.push(builtin_index("2", "edge", "edge", "_to"));
    }

    object(json!({
        "type": collection_type, "isSystem": false, "isSmart": false, "isDisjoint": false,
        "cacheEnabled": false, "schema": null, "computedValues": null, "indexes": indexes,
        "shardKeys": ["_key"], "shardingStrategy": "hash",
        "keyOptions": { "type": "traditional", "allowUserKeys": true, "lastValue": 0 },
        "isSmartChild": false, "syncByRevision": true, "usesRevisionsAsDocumentIds": true, "internalValidatorType": 0,
    }))
}

/// The default properties, overridden by those in the request.
fn properties(body: &JsonBody, collection_type: u64) -> ApiResult<Map<String, Json>> {
    let mut properties = default_properties(collection_type);

    let mut flags = vec!["isSystem", "syncByRevision"];
    // Only the collections of a graph can be smart.
    if collection_type == EDGE_COLLECTION || body.has_field("smartGraphAttribute") {
        flags.extend(["isSmart", "isDisjoint"]);
    }
    for name in flags {
        if let Some(value) = lenient_bool(body, name) {
            properties.insert(name.to_owned(), json!(value));
        }
    }

    for (name, value) in mutable_properties(body)? {
        properties.insert(name.to_owned(), value);
    }
    // Key options that are not an object are ignored.
    if let Ok(Some(given)) = body.object("keyOptions") {
        properties.insert("keyOptions".to_owned(), key_options(&given)?);
    }
    properties.insert("shardKeys".to_owned(), json!(shard_keys(body)?));

    check_sharding_strategy(body)?;

    for name in ["shardingStrategy", "smartGraphAttribute", "smartJoinAttribute"] {
        if let Some(value) = body.string(name)?.filter(|value| !value.is_empty()) {
            properties.insert(name.to_owned(), json!(value));
        }
    }

    Ok(properties)
}

/// Rejects an unknown `shardingStrategy`, and records the use of one that is not emulated.
fn check_sharding_strategy(body: &JsonBody) -> ApiResult<()> {
    match body.string("shardingStrategy")? {
        None | Some("" | "hash") => {}
        Some(known) if SHARDING_STRATEGIES.contains(&known) => {
            unsupported::note(&format!("sharding strategy '{known}'"))
        }
        Some(other) => return Err(bad_request(format!("unknown 'shardingStrategy' '{other}'; use 'hash'"))),
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(json: Json) -> Result<CreateCollection, ApiError> {
        let policy = CreationPolicy::default();
        let defaults = DatabaseDefaults::from_plan(None, &policy);
        CreateCollection::parse(&JsonBody(object(json)), defaults, &policy)
    }

    #[test]
    fn nested_properties_get_their_defaults() {
        let computed = json!({"name": "x", "expression": "RETURN 1", "overwrite": true, "keepNull": false});
        let body = json!({"name": "c", "computedValues": [computed], "keyOptions": {"allowUserKeys": false}});
        let properties = parse(body).unwrap().properties;

        let computed = json!({"name": "x", "expression": "RETURN 1", "overwrite": true, "keepNull": false,
            "computeOn": ["insert", "update", "replace"], "failOnWarning": false});
        assert_eq!(properties["computedValues"], json!([computed]));
        assert_eq!(
            properties["keyOptions"],
            json!({"type": "traditional", "allowUserKeys": false, "lastValue": 0})
        );
    }

    /// Spec: S56
    #[test]
    fn smart_edges_have_three_hidden_collections() {
        let request = parse(json!({"name": "e", "type": 3, "isSmart": true})).unwrap();
        let collections = request.collections(7);
        let names: Vec<_> = collections.iter().map(|new| (&*new.name, &*new.id)).collect();
        assert_eq!(
            names,
            [("_local_e", "7"), ("_from_e", "8"), ("_to_e", "9"), ("e", "10")]
        );

        let visible = Json::Object(collections[3].entry.clone());
        assert_eq!(visible["shadowCollections"], json!(["7", "8", "9"]));
        assert_eq!(
            (&visible["numberOfShards"], &visible["isSmart"]),
            (&json!(0), &json!(true))
        );

        let local = Json::Object(collections[0].entry.clone());
        assert_eq!(
            (&local["isSmartChild"], &local["isSystem"]),
            (&json!(true), &json!(true))
        );
        assert!(local.get("shadowCollections").is_none());
        assert_eq!(local["indexes"].as_array().unwrap().len(), 3);
    }

    #[test]
    fn invalid_properties_are_rejected() {
        for json in [
            json!({"name": "a".repeat(257)}),
            json!({"name": "c", "avoidServers": "PRMR-a"}),
            json!({"name": "c", "computedValues": [{"name": "x"}]}),
            json!({"name": "c", "minReplicationFactor": null}),
            json!({"name": "c", "numberOfShards": 2, "replicationFactor": "satellite"}),
            json!({"name": "c", "keyOptions": {"type": "autoincrement", "increment": 0}}),
            json!({"name": "c", "distributeShardsLike": 1}),
            json!({"name": "c", "computedValues": {}}),
        ] {
            assert!(parse(json.clone()).is_err(), "{json}");
        }

        assert!(parse(json!({"name": "_a", "isSystem": true})).is_ok());
        let satellite = parse(json!({"name": "c", "replicationFactor": "satellite"})).unwrap();
        assert_eq!(
            (satellite.replication_factor, satellite.write_concern),
            (ReplicationFactor::SATELLITE, 1)
        );
    }
}
