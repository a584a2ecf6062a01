//! Validated body of `POST /_api/collection`, and the collections that it creates.

use agencysh_agency::{ErrorCode, Object, Value};
use serde_json::{Map, Value as Json, json};

use crate::coordinator::http_json::{JsonBody, as_unsigned, bad_request, object};
use crate::coordinator::lookup::{is_system_name, is_valid_name};
use crate::member::CreationPolicy;
use crate::web::{ApiError, ApiResult};

const MAX_SATELLITE_WRITE_CONCERN: u64 = 10;
const MAX_NAME_BYTES: usize = 256;
const MAX_SHARD_KEYS: usize = 8;
/// `type` of document collections.
const DOCUMENT_COLLECTION: u64 = 2;
/// `type` of edge collections.
pub(crate) const EDGE_COLLECTION: u64 = 3;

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

    /// Checks the limits of this coordinator, which do not apply to satellite collections.
    pub(crate) fn check_limits(self, policy: &CreationPolicy) -> ApiResult<()> {
        if self == Self::SATELLITE || policy.permits_replication_factor(self.0) {
            return Ok(());
        }

        let limit = match policy.min_replication_factor {
            min if self.0 < min => format!("at least {min}"),
            _ => format!("at most {}", policy.max_replication_factor),
        };
        Err(bad_request(format!("'replicationFactor' must be {limit}")))
    }

    /// The value in databases and in collections with replication version 1.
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
    /// Reads a database's entry in the Plan. The policy stands in for missing and invalid values, as in `_system`.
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

    /// The write concern of a collection that has this replication factor and requests none.
    fn write_concern_for(self, factor: ReplicationFactor) -> u64 {
        match factor {
            ReplicationFactor::SATELLITE => 1,
            ReplicationFactor(number) => self.write_concern.min(number),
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
    pub(super) fn parse(body: &JsonBody, defaults: DatabaseDefaults, policy: &CreationPolicy) -> ApiResult<Self> {
        let name = body.string("name")?.unwrap_or_default();
        let collection_type = body.number("type")?.unwrap_or(DOCUMENT_COLLECTION);
        if !(DOCUMENT_COLLECTION..=EDGE_COLLECTION).contains(&collection_type) {
            return Err(bad_request("'type' must be 2 for documents or 3 for edges"));
        }

        let is_system = body.bool("isSystem")?.unwrap_or(false);
        if !is_valid_name(name, MAX_NAME_BYTES) || (is_system_name(name) && !is_system) {
            let message = format!("illegal name: '{name}'");
            return Err(ApiError::new(ErrorCode::ArangoIllegalName, message));
        }

        let factor = body
            .get("replicationFactor")
            .map(ReplicationFactor::from_json)
            .transpose()?;
        let factor = factor.unwrap_or(defaults.replication_factor);
        let write_concern = write_concern(body)?.unwrap_or(defaults.write_concern_for(factor));
        factor.check_write_concern(write_concern)?;

        let number_of_shards = number_of_shards(body, policy)?;
        let has_one_shard = factor == ReplicationFactor::SATELLITE || defaults.one_shard;
        if number_of_shards > 1 && has_one_shard {
            return Err(bad_request("'numberOfShards' must be 1 here"));
        }

        let like = body.string("distributeShardsLike")?.filter(|like| !like.is_empty());
        let is_smart = body.bool("isSmart")?.unwrap_or(false);

        // a satellite collection is on every DB-server, so none can be avoided
        let mut avoid_servers = body.strings("avoidServers")?.unwrap_or_default();
        if factor == ReplicationFactor::SATELLITE {
            avoid_servers.clear();
        }

        Ok(Self {
            name: name.to_owned(),
            number_of_shards,
            replication_factor: factor,
            write_concern,
            wait_for_sync: body.bool("waitForSync")?.unwrap_or(policy.wait_for_sync),
            distribute_shards_like: like.map(str::to_owned),
            avoid_servers: avoid_servers.into_iter().map(str::to_owned).collect(),
            enforce_replication_factor: true,
            wait_for_sync_replication: policy.wait_for_sync_replication,
            is_virtual: is_smart && collection_type == EDGE_COLLECTION,
            properties: properties(body, collection_type)?,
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
    /// Returns whether it has shards itself instead of hidden collections.
    pub(super) fn has_shards(&self) -> bool {
        !self.entry.contains_key("shadowCollections")
    }
}

fn number_of_shards(body: &JsonBody, policy: &CreationPolicy) -> ApiResult<u64> {
    let limit = policy.shard_limit();
    match body.number("numberOfShards")?.unwrap_or(1) {
        0 => Err(bad_request("'numberOfShards' must be at least 1")),
        _ if policy.force_one_shard => Ok(1),
        number if number <= limit => Ok(number),
        _ => {
            let detail = format!("'numberOfShards' must be at most {limit}");
            Err(ApiError::with_detail(ErrorCode::ClusterTooManyShards, &detail))
        }
    }
}

/// `writeConcern`, or its old name.
pub(super) fn write_concern(body: &JsonBody) -> ApiResult<Option<u64>> {
    match body.number("writeConcern")? {
        None => body.number("minReplicationFactor"),
        given => Ok(given),
    }
}

/// Validates a property, and adds the defaults of its attributes.
pub(super) fn parse_property(name: &str, value: &Json) -> ApiResult<Json> {
    let (is_valid, expected) = match name {
        "cacheEnabled" => (value.is_boolean(), "a bool"),
        "schema" => (value.is_object() || value.is_null(), "an object or null"),
        "computedValues" => (value.is_array() || value.is_null(), "an array or null"),
        _ => (value.is_object(), "an object"),
    };
    if !is_valid {
        return Err(bad_request(format!("'{name}' must be {expected}")));
    }

    match (name, value) {
        ("computedValues", Json::Array(values)) => values.iter().map(computed_value).collect(),
        ("keyOptions", Json::Object(given)) => Ok(with_defaults(given, default_key_options())),
        ("schema", Json::Object(given)) if !given.is_empty() => Ok(with_defaults(given, json!({ "level": "strict" }))),
        _ => Ok(value.clone()),
    }
}

fn default_key_options() -> Json {
    json!({ "type": "traditional", "allowUserKeys": true })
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
        indexes.push(builtin_index("1", "edge", "edge_from", "_from"));
        indexes.push(builtin_index("2", "edge", "edge_to", "_to"));
    }

    object(json!({
        "type": collection_type, "isSystem": false, "isSmart": false, "isDisjoint": false,
        "cacheEnabled": false, "schema": null, "computedValues": null, "indexes": indexes,
        "shardKeys": ["_key"], "shardingStrategy": "hash",
        "keyOptions": default_key_options(),
    }))
}

/// The default properties, with those of the request in their place.
fn properties(body: &JsonBody, collection_type: u64) -> ApiResult<Map<String, Json>> {
    let mut properties = default_properties(collection_type);

    for name in ["isSystem", "isSmart", "isDisjoint"] {
        if let Some(value) = body.bool(name)? {
            properties.insert(name.to_owned(), json!(value));
        }
    }

    for name in ["cacheEnabled", "schema", "computedValues", "keyOptions"] {
        if let Some(value) = body.get(name) {
            properties.insert(name.to_owned(), parse_property(name, value)?);
        }
    }

    if let Some(keys) = body.strings("shardKeys")? {
        if keys.is_empty() || keys.len() > MAX_SHARD_KEYS || keys.iter().any(|key| key.is_empty()) {
            let message = format!("'shardKeys' must be 1 to {MAX_SHARD_KEYS} names of attributes");
            return Err(bad_request(message));
        }
        properties.insert("shardKeys".to_owned(), json!(keys));
    }

    for name in ["shardingStrategy", "smartGraphAttribute", "smartJoinAttribute"] {
        if let Some(value) = body.string(name)?.filter(|value| !value.is_empty()) {
            properties.insert(name.to_owned(), json!(value));
        }
    }

    Ok(properties)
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
    fn c6_2_a_minimal_create_request_has_defaults() {
        let request = parse(json!({"name": "c"})).unwrap();
        assert_eq!(
            (
                request.number_of_shards,
                request.replication_factor,
                request.write_concern
            ),
            (1, ReplicationFactor(1), 1)
        );

        let collections = request.collections(7);
        assert_eq!(collections.len(), 1);
        assert_eq!(
            Json::Object(collections[0].entry.clone()),
            json!({
                "id": "7", "name": "c", "type": 2, "isSystem": false, "isSmart": false,
                "isDisjoint": false, "cacheEnabled": false, "schema": null, "computedValues": null,
                "indexes": [{"id": "0", "type": "primary", "name": "primary", "fields": ["_key"],
                    "unique": true, "sparse": false}],
                "shardKeys": ["_key"], "shardingStrategy": "hash",
                "keyOptions": {"type": "traditional", "allowUserKeys": true},
            })
        );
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
            json!({"type": "traditional", "allowUserKeys": false})
        );
    }

    #[test]
    fn s56_smart_edges_have_three_hidden_collections() {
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
            json!({}),
            json!({"name": 1}),
            json!({"name": ""}),
            json!({"name": "1a"}),
            json!({"name": "_a"}),
            json!({"name": "a/b"}),
            json!({"name": "a".repeat(257)}),
            json!({"name": "c", "type": 4}),
            json!({"name": "c", "type": "edge"}),
            json!({"name": "c", "numberOfShards": 0}),
            json!({"name": "c", "numberOfShards": 1001}),
            json!({"name": "c", "numberOfShards": "3"}),
            json!({"name": "c", "avoidServers": "PRMR-a"}),
            json!({"name": "c", "computedValues": [{"name": "x"}]}),
            json!({"name": "c", "replicationFactor": "all"}),
            json!({"name": "c", "writeConcern": 2}),
            json!({"name": "c", "writeConcern": 0}),
            json!({"name": "c", "replicationFactor": -1}),
            json!({"name": "c", "numberOfShards": 2, "replicationFactor": "satellite"}),
            json!({"name": "c", "schema": 1}),
            json!({"name": "c", "keyOptions": []}),
            json!({"name": "c", "shardKeys": []}),
            json!({"name": "c", "shardKeys": "a"}),
            json!({"name": "c", "isSmart": 1}),
            json!({"name": "c", "distributeShardsLike": 1}),
            json!({"name": "c", "computedValues": {}}),
            json!({"name": "c", "cacheEnabled": 1}),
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
