//! Builder for write transactions of the agency.

use agencysh_store::Value;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json, json};

use crate::paths;

/// Operations that are applied together if all preconditions hold; paths are absolute.
#[derive(Clone, Debug, Default, PartialEq)]
#[must_use]
pub struct Transaction {
    operations: Map<String, Json>,
    preconditions: Map<String, Json>,
    client_id: Option<String>,
}

impl Transaction {
    /// An empty transaction.
    pub fn new() -> Self {
        Self::default()
    }

    /// A transaction from operations and preconditions by path, in the agency's JSON format.
    pub fn from_parts(operations: Map<String, Json>, preconditions: Map<String, Json>) -> Self {
        Self {
            operations,
            preconditions,
            client_id: None,
        }
    }

    /// Sets the id with which the outcome can be looked up. Without one, the client generates it.
    pub fn with_client_id(mut self, id: impl Into<String>) -> Self {
        self.client_id = Some(id.into());
        self
    }

    /// Returns whether there are no operations.
    pub fn is_empty(&self) -> bool {
        self.operations.is_empty()
    }

    /// Adds an operation in the agency's JSON format.
    pub fn operation(mut self, path: impl Into<String>, operation: Json) -> Self {
        self.operations.insert(path.into(), operation);
        self
    }

    /// Sets a value.
    pub fn set(self, path: impl Into<String>, value: impl Serialize) -> Self {
        self.operation(path, json!({ "op": "set", "new": value }))
    }

    /// Deletes a path.
    pub fn delete(self, path: impl Into<String>) -> Self {
        self.operation(path, json!({ "op": "delete" }))
    }

    /// Writes the members of an object that differ between `before` and `after`.
    pub fn update(mut self, path: &str, before: impl Serialize, after: impl Serialize) -> Self {
        let before = json!(before).as_object().cloned().unwrap_or_default();
        let after = json!(after).as_object().cloned().unwrap_or_default();

        for removed in before.keys().filter(|key| !after.contains_key(*key)) {
            self = self.delete(format!("{path}/{removed}"));
        }
        for (key, value) in &after {
            if before.get(key) != Some(value) {
                self = self.set(format!("{path}/{key}"), value);
            }
        }
        self
    }

    /// Deletes everything about a database in Plan and Target.
    pub fn delete_database(self, name: &str) -> Self {
        let parts = [
            paths::PLAN_DATABASES,
            paths::PLAN_COLLECTIONS,
            paths::PLAN_GROUPS,
            paths::PLAN_LOGS,
            paths::PLAN_VIEWS,
            paths::PLAN_ANALYZERS,
            paths::TARGET_COLLECTIONS,
            paths::TARGET_NAMES,
            paths::TARGET_GROUPS,
            paths::TARGET_LOGS,
        ];
        let deleted = parts.iter().map(|part| format!("{part}/{name}"));
        deleted.fold(self, Self::delete).increment(paths::PLAN_VERSION)
    }

    /// Deletes the entries of a server in Plan, Current, Target and Supervision.
    pub fn delete_server(self, id: &str) -> Self {
        let entries = [
            paths::PLAN_COORDINATORS,
            paths::PLAN_DB_SERVERS,
            paths::REGISTERED_SERVERS,
            paths::CURRENT_DB_SERVERS,
            paths::CURRENT_COORDINATORS,
            paths::KNOWN_SERVERS,
            paths::HEALTH,
            paths::SHORT_IDS,
        ];
        entries
            .iter()
            .fold(self, |transaction, key| transaction.delete(format!("{key}/{id}")))
    }

    /// Adds 1 to a number.
    pub fn increment(self, path: impl Into<String>) -> Self {
        self.operation(path, json!({ "op": "increment" }))
    }

    /// Appends to an array.
    pub fn push(self, path: impl Into<String>, value: impl Serialize) -> Self {
        self.operation(path, json!({ "op": "push", "new": value }))
    }

    /// Removes an element from an array.
    pub fn erase(self, path: impl Into<String>, value: impl Serialize) -> Self {
        self.operation(path, json!({ "op": "erase", "val": value }))
    }

    /// Adds a precondition in the agency's JSON format.
    pub fn when(mut self, path: impl Into<String>, condition: Json) -> Self {
        self.preconditions.insert(path.into(), condition);
        self
    }

    /// Requires that a path has this value.
    pub fn when_equal(self, path: impl Into<String>, value: impl Serialize) -> Self {
        self.when(path, json!({ "old": value }))
    }

    /// Requires that a path exists.
    pub fn when_exists(self, path: impl Into<String>) -> Self {
        self.when(path, json!({ "oldEmpty": false }))
    }

    /// Requires that a path does not exist.
    pub fn when_missing(self, path: impl Into<String>) -> Self {
        self.when(path, json!({ "oldEmpty": true }))
    }

    /// Requires that a path still has this value, or is still missing. A `null` is not checked.
    pub fn when_unchanged(self, path: impl Into<String>, value: Option<impl Serialize>) -> Self {
        match value.map(|value| json!(value)) {
            None => self.when_missing(path),
            Some(Json::Null) => self,
            Some(value) => self.when(path, Json::from_iter([("old", value)])),
        }
    }

    /// The operations by path.
    pub fn operations(&self) -> &Map<String, Json> {
        &self.operations
    }

    /// The preconditions by path.
    pub fn preconditions(&self) -> &Map<String, Json> {
        &self.preconditions
    }

    /// The id that was set with [`Self::with_client_id`].
    pub fn client_id(&self) -> Option<&str> {
        self.client_id.as_deref()
    }

    /// The transaction as an element of a request's body, without a client id.
    pub fn to_value(&self) -> Value {
        // This never fails: every JSON value is a `Value`.
        let convert = |part: &Map<String, Json>| Value::deserialize(part).unwrap_or_default();
        vec![convert(&self.operations), convert(&self.preconditions)].into()
    }
}
