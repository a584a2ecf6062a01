//! Finds the objects that a test file leaves behind, by comparing snapshots from before and after it.
//!
//! An *object* is anything that could disturb a later file: a collection, an open job, an unhealthy server, a child
//! process. It is identified by the phrase that describes it in a failure, such as "the database shop". Each belongs to
//! one of the `ISOLATION_CHECKS`, which users can skip by name. Objects that have disappeared are not reported.

use std::collections::BTreeMap;

use agencysh_client::{AgencyClient, ClientError};
use agencysh_cluster::Cluster;
use agencysh_model::paths;
use agencysh_runtime::script::ScriptError;
use rhai::Dynamic;
use serde_json::Value;

use crate::cluster_checks::FailurePointsError;
use crate::deployment::get_json;
use crate::healing::{ActiveFaults, escape_segment};
use crate::kinds;
use crate::{Failure, Phase};

/// Names of the checks, which compare the state before and after a file.
pub const ISOLATION_CHECKS: [&str; 7] = [
    "agency",
    "collections",
    "databases",
    "failurepoints",
    "marks",
    "processes",
    "servers",
];

/// Invalid names of checks to skip.
#[derive(Debug, thiserror::Error)]
pub enum CheckNameError {
    /// The function `unchecked` of a test file has returned something other than names.
    #[error("unchecked() must return an array of names")]
    NotNames,
    /// The name is none of [`ISOLATION_CHECKS`].
    #[error("unknown check '{0}', expected one of {known}", known = ISOLATION_CHECKS.join(", "))]
    Unknown(String),
}

/// Converts the result of `fn unchecked()`: the names of checks to skip.
pub(crate) fn parse_skipped_checks(value: &Dynamic) -> Result<Vec<String>, CheckNameError> {
    let items = value.clone().into_array().map_err(|_| CheckNameError::NotNames)?;
    let names: Option<Vec<String>> = items.into_iter().map(|item| item.into_string().ok()).collect();
    let names = names.ok_or(CheckNameError::NotNames)?;

    names.iter().try_for_each(|name| validate_isolation_check(name))?;
    Ok(names)
}

/// Fails unless a check has this name.
///
/// # Errors
/// The name is unknown.
pub fn validate_isolation_check(name: &str) -> Result<(), CheckNameError> {
    if !ISOLATION_CHECKS.contains(&name) {
        return Err(CheckNameError::Unknown(name.to_owned()));
    }
    Ok(())
}

/// Objects that exist at one moment, each with its check.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct StateSnapshot {
    objects: BTreeMap<String, &'static str>,
    pub(crate) faults: ActiveFaults,
}

impl StateSnapshot {
    /// Reads the objects in the agency.
    ///
    /// # Errors
    /// The agency does not respond.
    pub(crate) fn of_agency(client: &AgencyClient) -> Result<Self, ClientError> {
        let tree = client.read(&[
            paths::TARGET_LOGS,
            paths::TODO_JOBS,
            paths::PENDING_JOBS,
            paths::PLAN_DATABASES,
            paths::PLAN_COLLECTIONS,
            paths::HEALTH,
            paths::TEST_MARKERS,
            paths::MAINTENANCE,
            paths::TARGET_SERVER_MAINTENANCE,
        ])?;
        Ok(Self::of_tree(&tree))
    }

    /// Asks a single server or a coordinator for its databases and collections; `None` if it does not report them.
    pub(crate) fn of_frontend(deployment: &Cluster) -> Option<Self> {
        let mut snapshot = Self::default();
        let frontend = deployment.frontend().ok()?;
        if frontend.state.is_down() {
            snapshot.add(
                "servers",
                format!("the server {}, which is {}", frontend.name, frontend.state),
            );
            return Some(snapshot);
        }

        let databases = get_json(deployment, "/_api/database/user")?;
        for database in databases["result"].as_array()?.iter().filter_map(Value::as_str) {
            snapshot.add("databases", format!("the database {database}"));

            let path = format!("/_db/{}/_api/collection?excludeSystem=true", escape_segment(database));
            let collections = get_json(deployment, &path)?;
            for collection in collections["result"].as_array().into_iter().flatten() {
                let name = collection["name"].as_str()?;
                snapshot.add("collections", format!("the collection {database}/{name}"));
            }
        }
        Some(snapshot)
    }

    /// Lists the objects in an agency's tree, which must contain the paths that `of_agency` reads.
    fn of_tree(tree: &Value) -> Self {
        let mut snapshot = Self::default();
        snapshot.faults.maintenance = crate::healing::maintenance_in(tree);
        let at = |path: &str| tree.pointer(path).unwrap_or(&Value::Null);
        for (database, logs) in members(at(paths::TARGET_LOGS)) {
            snapshot.add_all("agency", logs, |log| format!("the replicated log {database}/{log}"));
        }

        snapshot.add_all("agency", at(paths::TODO_JOBS), |job| format!("the job {job} in ToDo"));
        snapshot.add_all("agency", at(paths::PENDING_JOBS), |job| {
            format!("the job {job} in Pending")
        });
        snapshot.add_all("databases", at(paths::PLAN_DATABASES), |name| {
            format!("the database {name}")
        });

        for (database, collections) in members(at(paths::PLAN_COLLECTIONS)) {
            for (id, collection) in members(collections) {
                let name = collection["name"].as_str().unwrap_or(id);
                // System collections come and go with their database.
                if !name.starts_with('_') {
                    snapshot.add("collections", format!("the collection {database}/{name}"));
                }
            }
        }

        for (id, health) in members(at(paths::HEALTH)) {
            let status = health["Status"].as_str().unwrap_or_default();
            if !status.is_empty() && status != "GOOD" {
                let name = health["ShortName"].as_str().unwrap_or(id);
                snapshot.add("servers", format!("the server {name}, which is {status}"));
            }
        }

        // Test markers are meant to stay, regardless of their author, because they give a later dump its timeline.
        for (key, value) in members(at(paths::TEST_MARKERS)) {
            if value.get("Begin").is_none() && value.get("End").is_none() {
                snapshot.add("marks", format!("the key Testing/{key}"));
            }
        }
        snapshot
    }

    pub(crate) fn add(&mut self, check: &'static str, object: String) {
        self.objects.insert(object, check);
    }

    /// Adds an object for each key of a JSON map.
    fn add_all(&mut self, check: &'static str, map: &Value, describe: impl Fn(&str) -> String) {
        for (key, _) in members(map) {
            self.add(check, describe(key));
        }
    }

    /// Removes the objects of some checks.
    pub(crate) fn without_checks(mut self, checks: &[&[String]]) -> Self {
        let is_skipped = |check: &str| checks.iter().any(|names| names.iter().any(|name| name == check));
        self.objects.retain(|_, check| !is_skipped(check));
        if is_skipped("failurepoints") {
            self.faults.unknown_points.clear();
        }
        self
    }

    /// Objects that do not exist in `before`, and the servers whose failure points cannot be compared.
    pub(crate) fn added_since(&self, before: &Self) -> Self {
        let new = self
            .objects
            .iter()
            .filter(|(object, _)| !before.objects.contains_key(*object));
        let objects = new.map(|(object, check)| (object.clone(), *check)).collect();

        let mut faults = ActiveFaults::default();
        for snapshot in [before, self] {
            faults.unknown_points.extend(snapshot.faults.unknown_points.clone());
        }
        Self { objects, faults }
    }

    /// Failures and notes about what could not be checked. An invalid response is a failure.
    pub(crate) fn incomplete_checks(&self) -> (Vec<Failure>, Vec<String>) {
        let mut failures = Vec::new();
        let mut notes = Vec::new();
        for error in self.faults.unknown_points.values() {
            if matches!(error, FailurePointsError::Malformed { .. }) {
                let error = ScriptError::new(kinds::TEST_CHECK_FAILED, error.to_string()).with_hint(
                    "check what responds at this endpoint, or let fn unchecked() return [\"failurepoints\"]",
                );
                failures.push(Failure::new(Phase::Isolation, error));
            } else {
                notes.push(error.to_string());
            }
        }
        (failures, notes)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.objects.is_empty()
    }

    pub(crate) fn objects(&self) -> impl Iterator<Item = &String> {
        self.objects.keys()
    }

    /// One failure per check. `first_seen` contains the test after which each object appeared.
    pub(crate) fn failures(&self, first_seen: &BTreeMap<String, String>) -> Vec<Failure> {
        let mut by_check: BTreeMap<&str, Vec<&String>> = BTreeMap::new();
        for (object, check) in &self.objects {
            by_check.entry(*check).or_default().push(object);
        }

        by_check
            .into_iter()
            .map(|(check, objects)| leftovers_failure(check, &objects, first_seen))
            .collect()
    }
}

fn leftovers_failure(check: &str, objects: &[&String], first_seen: &BTreeMap<String, String>) -> Failure {
    let listed: Vec<String> = objects
        .iter()
        .map(|object| match first_seen.get(*object) {
            Some(test) => format!("{object} (since {test})"),
            None => (*object).clone(),
        })
        .collect();

    let message = format!("left behind: {}", listed.join(", "));
    let hint = format!("undo it in tear_down, or let fn unchecked() return [\"{check}\"]");
    let error = ScriptError::new(kinds::TEST_LEFT_BEHIND, message)
        .with_context("check", check)
        .with_hint(hint);
    Failure::new(Phase::Isolation, error)
}

fn members(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn snapshot(objects: &[(&'static str, &str)]) -> StateSnapshot {
        let mut snapshot = StateSnapshot::default();
        objects
            .iter()
            .for_each(|(check, object)| snapshot.add(check, (*object).to_owned()));
        snapshot
    }

    /// Spec: M88
    #[test]
    fn only_new_entries_of_enabled_checks_are_reported() {
        let before = snapshot(&[("agency", "a")]);
        let after = snapshot(&[("agency", "a"), ("agency", "b"), ("servers", "c")]);
        let new = after.added_since(&before);
        assert_eq!(new, snapshot(&[("agency", "b"), ("servers", "c")]));

        let skipped = ["servers".to_owned()];
        let left = new.without_checks(&[&skipped, &[]]);
        let first_seen = [("b".to_owned(), "test_x".to_owned())].into_iter().collect();
        let failures = left.failures(&first_seen);
        let messages: Vec<&str> = failures.iter().map(|failure| failure.error.message.as_str()).collect();
        assert_eq!(messages, ["left behind: b (since test_x)"]);
        assert!(before.added_since(&after).is_empty());
    }

    /// Spec: M88
    #[test]
    fn keys_below_testing_are_reported_except_the_markers_of_tests() {
        let tree = serde_json::json!({"arango": {"Testing": {"suite~test_a": {"Begin": "1"}, "other": 1}}});
        let left = StateSnapshot::of_tree(&tree).added_since(&snapshot(&[]));
        assert_eq!(left, snapshot(&[("marks", "the key Testing/other")]));
    }
}
