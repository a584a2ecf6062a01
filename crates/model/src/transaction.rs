//! Builder for write transactions of the agency.

use agencysh_agency::Value;
use serde::Serialize;
use serde_json::{Map, Value as Json, json};

use super::paths::PLAN_VERSION;

/// Operations that are applied together if all preconditions hold; paths are absolute.
#[derive(Clone, Debug, Default, PartialEq)]
#[must_use]
pub struct Transaction {
    operations: Map<String, Json>,
    preconditions: Map<String, Json>,
}

impl Transaction {
    /// An empty transaction.
    pub fn new() -> Self {
        Self::default()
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
    pub fn update(self, path: &str, before: impl Serialize, after: impl Serialize) -> Self {
        let members = |object: Json| object.as_object().cloned().unwrap_or_default();
        let (before, after) = (members(json!(before)), members(json!(after)));
        let removed = before.keys().filter(|key| !after.contains_key(*key));
        let changed = after.iter().filter(|(key, value)| before.get(*key) != Some(value));
        let update = removed.fold(self, |it, key| it.delete(format!("{path}/{key}")));
        changed.fold(update, |it, (key, value)| it.set(format!("{path}/{key}"), value))
    }

    /// Deletes everything about a database in Plan and Target.
    pub fn delete_database(self, name: &str) -> Self {
        let parts = [
            "Plan/Databases",
            "Plan/Collections",
            "Plan/CollectionGroups",
            "Plan/ReplicatedLogs",
            "Plan/Views",
            "Plan/Analyzers",
            "Target/Collections",
            "Target/CollectionNames",
            "Target/CollectionGroups",
            "Target/ReplicatedLogs",
        ];
        let deleted = parts.iter().map(|part| format!("/arango/{part}/{name}"));
        deleted.fold(self, Self::delete).increment(PLAN_VERSION)
    }

    /// Deletes the entries of a server in Plan, Current, Target and Supervision.
    pub fn delete_server(self, id: &str) -> Self {
        let entries = [
            "Plan/Coordinators",
            "Plan/DBServers",
            "Current/ServersRegistered",
            "Current/DBServers",
            "Current/Coordinators",
            "Current/ServersKnown",
            "Supervision/Health",
            "Target/MapUniqueToShortID",
        ];
        entries
            .iter()
            .fold(self, |it, key| it.delete(format!("/arango/{key}/{id}")))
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

    /// Requires that a path still has this value, or none. `null` is not checked.
    pub fn when_unchanged(self, path: impl Into<String>, value: Option<impl Serialize>) -> Self {
        match value.map(|value| json!(value)) {
            None => self.when_missing(path),
            Some(Json::Null) => self,
            Some(value) => self.when_equal(path, value),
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

    /// The transaction as an element of a request's body, without a client id.
    pub fn to_value(&self) -> Value {
        json!([self.operations, self.preconditions]).into()
    }
}
