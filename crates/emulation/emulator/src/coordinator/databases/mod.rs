//! Databases: `/_api/database` (cluster-model.md §6.1).
//!
//! A database is created in two steps. Its entry is first written to the Plan with `isBuilding` and the id and reboot
//! id of this coordinator, which hides it from clients. Once the DB-servers have reported it in Current and its system
//! collections exist, these marks are removed. After an error the entry is deleted again; after a crash, the marks let
//! the restarted coordinator or the supervision do that.

use agencysh_model::{Transaction, Tree, paths};
use agencysh_store::{ErrorCode, Object};
use axum::http::StatusCode;
use serde_json::{Map, Value as Json, json};

use super::lookup::{SYSTEM_DATABASE, available_db_servers, complete_database, database};
use super::{Coordinator, DROP_REPORT_TIMEOUT};
use crate::coordinator::collections::{DatabaseDefaults, ReplicationFactor, invalid_definition};
use crate::coordinator::http_json::{JsonBody, bad_request, object, result, success};
use crate::coordinator::lookup::{child_at, combined_result, is_system_name, is_valid_name, running_db_servers};
use crate::member::CreationPolicy;
use crate::web::{ApiError, ApiRequest, ApiResult, Routes, unsupported};

const MAX_NAME_BYTES: usize = 128;

/// The members of `options` that are emulated.
const SERVED_OPTIONS: &[&str] = &[
    "minReplicationFactor",
    "replicationFactor",
    "replicationVersion",
    "sharding",
    "writeConcern",
];

/// Keys in Current with one entry per database.
const CURRENT_KEYS: [&str; 4] = ["Databases", "Collections", "CollectionGroups", "ReplicatedLogs"];

/// The endpoints below `/_api/database`.
pub(super) fn routes() -> Routes<Coordinator> {
    Routes::<Coordinator>::new()
        .get("/_api/database", async |this, request| {
            require_system_database(&request)?;
            result(names(&this.view().tree()))
        })
        .post("/_api/database", async |this, request| {
            require_system_database(&request)?;
            this.create_database(&request).await
        })
        // These are not separate routes, because then databases with such names could not be dropped.
        .get("/_api/database/{name}", async |this, request| {
            match request.path_parameter("name") {
                "user" => result(names(&this.view().tree())),
                "shardStatistics" => this.database_shard_statistics(&request),
                "current" => result(this.current_database(&request)?),
                _ => Err(bad_request("expected /_api/database/user or /_api/database/current")),
            }
        })
        .delete("/_api/database/{name}", async |this, request| {
            require_system_database(&request)?;
            this.drop_database(request.path_parameter("name")).await
        })
        .delete("/_api/database", async |_, _| Err(invalid_path()))
        .post("/_api/database/{name}", async |_, _| Err(invalid_path()))
        .any("/_api/database/{name}/{*rest}", async |_, _| Err(invalid_path()))
}

fn invalid_path() -> ApiError {
    ApiError::invalid_request("expected POST /_api/database or DELETE /_api/database/<name>")
}

fn require_system_database(request: &ApiRequest) -> ApiResult<()> {
    if request.database == SYSTEM_DATABASE {
        return Ok(());
    }

    let message = "operation only allowed in system database";
    Err(ApiError::new(ErrorCode::ArangoUseSystemDatabase, message))
}

impl Coordinator {
    pub(super) fn current_database(&self, request: &ApiRequest) -> ApiResult<Json> {
        let tree = self.view().tree();
        let database = database(&tree, &request.database).ok_or(ApiError::DatabaseNotFound)?;
        let is_system = request.database == SYSTEM_DATABASE;

        let defaults = DatabaseDefaults::from_plan(Some(database), &self.policy);
        let mut body = json!({
            "name": request.database, "path": "", "isSystem": is_system,
            "sharding": if defaults.one_shard { "single" } else { "" },
            "replicationFactor": defaults.replication_factor.to_json(), "writeConcern": defaults.write_concern,
        });
        for key in ["id", "replicationVersion"] {
            if let Some(value) = database.get(key) {
                body[key] = value.into();
            }
        }

        Ok(body)
    }

    /// `DELETE /_api/database/<name>`.
    async fn drop_database(&self, name: &str) -> ApiResult {
        if name == SYSTEM_DATABASE {
            return Err(ApiError::with_detail(
                ErrorCode::Forbidden,
                "the system database cannot be dropped",
            ));
        }

        let exists = complete_database(&self.view().tree(), name).is_some();
        let plan = paths::plan_database(name);
        let removal = Transaction::new().delete_database(name).when_exists(&*plan);
        if !exists || !self.write(removal).await? {
            return Err(ApiError::DatabaseNotFound);
        }

        // A timeout is no error: the remaining reports are removed below.
        self.wait_for_condition(DROP_REPORT_TIMEOUT, |tree| is_gone(tree, name))
            .await;

        // Remove the reports of servers that are not running, unless a new database has taken this name.
        let mut removal = Transaction::new();
        for key in CURRENT_KEYS {
            removal = removal.delete(format!("{}/{key}/{name}", paths::CURRENT));
        }
        self.write(removal.increment(paths::CURRENT_VERSION).when_missing(plan))
            .await?;
        result(true)
    }

    /// `POST /_api/database`.
    async fn create_database(&self, request: &ApiRequest) -> ApiResult {
        // A body that is too large keeps its own error.
        request.body()?;
        let body = JsonBody::read(request).await.map_err(malformed)?;
        let db_servers = available_db_servers(&self.view().tree()).len();
        let entry = plan_entry(&body, self.unique_id().await?, &self.policy, db_servers)?;
        let name = body.required_string("name")?;
        self.check_capacity(name)?;

        let mut building = entry.clone();
        building.extend(self.building_attributes());
        self.begin_creation(name, &building).await?;

        if let Err(error) = self.complete_creation(name, &entry, &building).await {
            self.cancel_creation(name, building.into()).await;
            return Err(error);
        }

        self.add_database_users(request, name, &body).await?;
        Ok(success(StatusCode::CREATED, json!({ "result": true })))
    }

    /// Checks whether the cluster has room for another database. A duplicate name is reported later instead.
    fn check_capacity(&self, name: &str) -> ApiResult<()> {
        let tree = self.view().tree();
        if database(&tree, name).is_some() {
            return Ok(());
        }

        let limit = self.policy.max_databases;
        if tree.children(paths::PLAN_DATABASES).count() as u64 >= limit {
            let detail = format!("--database.max-databases is {limit}");
            return Err(ApiError::with_detail(ErrorCode::ResourceLimit, &detail));
        }
        Ok(())
    }

    /// Writes the entry of an unfinished database to the Plan. Fails if the name is taken.
    async fn begin_creation(&self, name: &str, building: &Map<String, Json>) -> ApiResult<()> {
        let path = paths::plan_database(name);
        let begin = Transaction::new()
            .set(&*path, building)
            .increment(paths::PLAN_VERSION)
            .when_missing(path)
            .when_missing(paths::analyzers(name));
        if !self.write(begin).await? {
            let message = format!("duplicate name: database '{name}' exists");
            return Err(ApiError::new(ErrorCode::ArangoDuplicateName, message));
        }
        Ok(())
    }

    /// Waits until all DB-servers have the database, creates its system collections, and marks it
    /// as complete. `building` is its entry with the marks of the creation, which `entry` replaces.
    async fn complete_creation(
        &self,
        name: &str,
        entry: &Map<String, Json>,
        building: &Map<String, Json>,
    ) -> ApiResult<()> {
        let message = format!("timeout: not all DB-servers have created '{name}'");
        self.wait_for_result(message, |tree| {
            let reports = child_at(tree, paths::CURRENT_DATABASES, name);
            let servers = running_db_servers(tree);
            combined_result(servers.iter().map(|server| reports?.get(server)))
        })
        .await?;

        self.create_system_collections(name).await?;

        let path = paths::plan_database(name);
        let finish = Transaction::new()
            .set(&*path, entry)
            .set(paths::analyzers(name), json!({ "revision": 0, "buildingRevision": 0 }))
            .increment(paths::PLAN_VERSION)
            .when_equal(path, building)
            .when_missing(paths::analyzers(name));
        if self.write(finish).await? {
            Ok(())
        } else {
            Err(ApiError::internal(format!("'{name}' was dropped during its creation")))
        }
    }

    /// Removes an unfinished database and everything that was requested for it. If this fails, the supervision removes
    /// the database once this coordinator is gone.
    async fn cancel_creation(&self, name: &str, building: Json) {
        let removal = Transaction::new()
            .delete_database(name)
            .when_equal(paths::plan_database(name), building);
        match self.write(removal).await {
            Ok(done) => log_info!("removed an unfinished database name={name:?} done={done:?}"),
            Err(error) => log_error!("cannot remove an unfinished database error={error} name={name:?}"),
        }
    }

    /// Removes databases that earlier incarnations of this coordinator have not finished.
    pub(crate) async fn remove_unfinished_databases(&self) {
        // The reboot id is needed to tell earlier incarnations from this one.
        let tree = self.wait_for(std::time::Duration::MAX, |tree| {
            let is_ready = self.backend.reboot_id() > 0 && tree.has(paths::PLAN);
            if is_ready { Some(tree.clone()) } else { None }
        });
        let Some(tree) = tree.await else { return };

        let databases = tree.children(paths::PLAN_DATABASES);
        let databases: Vec<(&str, Json)> = databases.map(|(name, entry)| (name, entry.into())).collect();

        for (name, entry) in databases {
            let is_own = entry["isBuilding"] == true && entry["coordinator"] == *self.id;
            let reboot_id = entry["coordinatorRebootId"].as_u64();
            if is_own && reboot_id.is_some_and(|earlier| earlier < self.backend.reboot_id()) {
                self.cancel_creation(name, entry).await;
            }
        }
    }
}

/// The names of all databases that are not being created.
fn names(tree: &Tree) -> Json {
    let names = tree.children(paths::PLAN_DATABASES).map(|(name, _)| name);
    names
        .filter(|name| complete_database(tree, name).is_some())
        .map(Json::from)
        .collect()
}

/// ArangoDB's error for a body of the wrong structure, with the message of `error`.
fn malformed(error: impl std::fmt::Display) -> ApiError {
    ApiError::invalid_request(error.to_string())
}

/// The replication factor and the write concern of a new database.
fn replication(options: &JsonBody, policy: &CreationPolicy, db_servers: usize) -> ApiResult<(ReplicationFactor, u64)> {
    let requested = options.get("replicationFactor").map(ReplicationFactor::from_json);
    let factor = match requested.transpose()? {
        // The Community Edition ignores "satellite".
        None | Some(ReplicationFactor::SATELLITE) => ReplicationFactor(policy.default_replication_factor),
        Some(factor) => factor,
    };
    factor.check_limits(policy)?;

    // `minReplicationFactor` is the old name of `writeConcern`.
    let write_concern = match (options.number("writeConcern")?, options.number("minReplicationFactor")?) {
        (Some(new), Some(old)) if new != old => {
            return Err(bad_request("'writeConcern' and 'minReplicationFactor' must be equal"));
        }
        (new, old) => new.or(old).unwrap_or(policy.write_concern.min(factor.0).max(1)),
    };

    let required = factor.0.max(write_concern);
    if required > db_servers as u64 {
        let detail = format!("{required} DB-servers are required, {db_servers} available");
        return Err(invalid_definition(ErrorCode::ClusterInsufficientDbservers, &detail));
    }
    factor.check_write_concern(write_concern)?;
    Ok((factor, write_concern))
}

fn replication_version(options: &JsonBody, policy: &CreationPolicy) -> ApiResult<&'static str> {
    match options.0.get("replicationVersion") {
        None if policy.default_to_replication2 => Ok("2"),
        None => Ok("1"),
        Some(given) if given == "1" => Ok("1"),
        Some(given) if given == "2" => Ok("2"),
        Some(_) => Err(bad_request("'replicationVersion' must be \"1\" or \"2\"")),
    }
}

/// Checks that each of the optional `users` has a name, in `username` or else in `user`.
fn check_users(body: &JsonBody) -> ApiResult<()> {
    let Some(users) = body.get("users") else {
        return Ok(());
    };

    let has_name = |user: &Json| {
        let name = user["username"].as_str().or(user["user"].as_str());
        name.is_some_and(|name| !name.is_empty())
    };
    if users.as_array().is_some_and(|users| users.iter().all(has_name)) {
        return Ok(());
    }
    Err(malformed("'users' must be an array of objects with a 'username'"))
}

/// Validates the body of `POST /_api/database`. Returns the entry for the Plan.
fn plan_entry(body: &JsonBody, id: u64, policy: &CreationPolicy, db_servers: usize) -> ApiResult<Map<String, Json>> {
    let name = body.get("name").and_then(Json::as_str).unwrap_or_default();
    if !is_valid_name(name, MAX_NAME_BYTES) || is_system_name(name) {
        let detail = format!("database '{name}'");
        return Err(ApiError::with_detail(ErrorCode::ArangoIllegalName, &detail));
    }

    check_users(body)?;

    let options = body.object("options").map_err(malformed)?.unwrap_or_default();
    unsupported::note_unserved("database attribute", body.names(), &["name", "options", "users"]);
    unsupported::note_unserved("database option", options.names(), SERVED_OPTIONS);

    let one_shard = policy.force_one_shard || options.get("sharding").is_some_and(|given| given == "single");
    let sharding = if one_shard { "single" } else { "" };
    let (replication_factor, write_concern) = replication(&options, policy, db_servers)?;

    let version = replication_version(&options, policy)?;

    Ok(object(json!({
        "id": id.to_string(),
        "name": name,
        "isSystem": false,
        "sharding": sharding,
        "replicationFactor": replication_factor.to_json(),
        "writeConcern": write_concern,
        "replicationVersion": version,
    })))
}

/// Returns whether no running DB-server has the database.
fn is_gone(tree: &Tree, name: &str) -> bool {
    let Some(reports) = child_at(tree, paths::CURRENT_DATABASES, name) else {
        return true;
    };
    reports.as_object().is_none_or(Object::is_empty)
        || running_db_servers(tree)
            .iter()
            .all(|server| reports.get(server).is_none())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::coordinator::tests::TestCluster;

    /// Spec: cluster-model.md §6.1
    #[tokio::test(start_paused = true)]
    async fn unfinished_and_invalid_databases_are_not_listed() {
        let cluster = TestCluster::bootstrapped();
        let coordinator = cluster.coordinator("CRDN-1");
        cluster.add_database("d", "2");
        cluster.add_database("making", "2");
        cluster.set("/arango/Plan/Databases/making/isBuilding", json!(true));
        cluster.set("/arango/Plan/Databases/garbage", json!("x"));
        let done = |result: Json| (200, json!({"error": false, "code": 200, "result": result}));
        let names = done(json!(["_system", "d"]));
        assert_eq!(coordinator.send("GET /_api/database", None).await, names);
        assert_eq!(coordinator.send("GET /_api/database/user", None).await, names);
        assert_eq!(coordinator.send("GET /_db/d/_api/database/user", None).await, names);
    }
}

#[cfg(test)]
mod create_tests {
    use super::*;
    use crate::coordinator::tests::TestCluster;
    use crate::coordinator::tests::simulated_servers::supervision;

    const CREATE: &str = "POST /_api/database";

    fn cluster() -> TestCluster {
        TestCluster::with_servers(&["PRMR-a", "PRMR-b"], &["CRDN-1"])
    }

    /// Simulates DB-servers and supervision.
    fn other_servers(tree: &Tree) -> Option<Transaction> {
        let databases = tree.children("/arango/Plan/Databases").map(|(name, _)| name);
        let names: Vec<&str> = databases.collect();
        for name in names {
            for server in ["PRMR-a", "PRMR-b"] {
                let path = format!("/arango/Current/Databases/{name}/{server}");
                if !tree.has(&path) {
                    let report = json!({"error": false, "errorNum": 0, "errorMessage": "", "name": name});
                    return Some(Transaction::new().set(path, report));
                }
            }
        }

        supervision(tree)
    }

    /// Spec: cluster-model.md §6.1
    #[tokio::test(start_paused = true)]
    async fn a_database_with_logs_has_its_collections_in_one_group() {
        let cluster = cluster();
        let coordinator = cluster.coordinator("CRDN-1");
        let [_, plan, _] = cluster.versions();
        let body = json!({"name": "d", "options": {"replicationVersion": "2", "replicationFactor": 2}});
        let response = cluster
            .simulating(other_servers, coordinator.send(CREATE, Some(body)))
            .await;
        assert_eq!(response, (201, json!({"error": false, "code": 201, "result": true})));

        assert_eq!(cluster.versions()[1], plan + 2);

        let groups = cluster.json("/arango/Target/CollectionGroups/d");
        let groups = groups.as_object().unwrap();
        assert_eq!(groups.len(), 1);

        let group = groups.values().next().unwrap();
        assert_eq!(group["collections"].as_object().unwrap().len(), 8);
        assert_eq!(group["attributes"]["mutable"]["replicationFactor"], 2);
    }

    /// Spec: cluster-model.md §6.1
    #[tokio::test(start_paused = true)]
    async fn the_creation_of_a_database_is_rolled_back_if_a_server_fails() {
        let cluster = cluster();
        let coordinator = cluster.coordinator("CRDN-1");
        let begun = std::sync::Mutex::new(Json::Null);
        let fails = |tree: &Tree| {
            let entry = tree.get("/arango/Plan/Databases/d")?;
            *begun.lock().unwrap() = Json::from(entry);
            let path = "/arango/Current/Databases/d/PRMR-b";
            let report = json!({"error": true, "errorMessage": "disk full"});
            if tree.has(path) {
                return None;
            }
            Some(Transaction::new().set(path, report))
        };

        let creating = coordinator.send(CREATE, Some(json!({"name": "d"})));
        let (status, body) = cluster.simulating(fails, creating).await;
        assert_eq!(status, 500);
        assert!(body["errorMessage"].as_str().unwrap().contains("disk full"));

        let begun = begun.into_inner().unwrap();
        assert_eq!(
            (
                &begun["isBuilding"],
                &begun["coordinator"],
                &begun["coordinatorRebootId"]
            ),
            (&json!(true), &json!("CRDN-1"), &json!(1))
        );
        assert!(!cluster.has("/arango/Plan/Databases/d"));
        assert_eq!(coordinator.status(CREATE, Some(json!({"name": "d"}))).await, 500);

        cluster.delete("/arango/Current/Databases/d");
        let coordinator = cluster.impatient_coordinator("CRDN-1");
        assert_eq!(coordinator.status(CREATE, Some(json!({"name": "d"}))).await, 408);
        assert!(!cluster.has("/arango/Plan/Databases/d"));
    }

    #[tokio::test(start_paused = true)]
    async fn a_read_only_cluster_has_no_new_databases() {
        let cluster = cluster();
        cluster.set("/arango/Readonly", json!(true));
        let coordinator = cluster.coordinator("CRDN-1");
        let (status, response) = coordinator.send(CREATE, Some(json!({"name": "d"}))).await;
        assert_eq!((status, &response["errorNum"]), (403, &json!(11)));
        assert_eq!(coordinator.status("GET /_api/database", None).await, 200);
    }

    /// Spec: cluster-model.md §6.1
    #[tokio::test(start_paused = true)]
    async fn databases_that_an_earlier_incarnation_was_creating_are_removed() {
        let cluster = cluster();
        let building = |coordinator: &str, reboot_id: u64| {
            json!({"id": "7", "name": "d", "isBuilding": true, "coordinator": coordinator,
                "coordinatorRebootId": reboot_id})
        };

        for (name, entry) in [
            ("own", building("CRDN-1", 0)),
            ("now", building("CRDN-1", 1)),
            ("other", building("CRDN-2", 0)),
            ("done", json!({"coordinator": "CRDN-1", "coordinatorRebootId": 0})),
        ] {
            cluster.set(&format!("/arango/Plan/Databases/{name}"), entry);
            cluster.set(&format!("/arango/Target/CollectionNames/{name}"), json!({"c": {}}));
        }

        cluster.coordinator("CRDN-1").remove_unfinished_databases().await;
        for (name, exists) in [("own", false), ("now", true), ("other", true), ("done", true)] {
            assert_eq!(cluster.has(&format!("/arango/Plan/Databases/{name}")), exists, "{name}");
            assert_eq!(
                cluster.has(&format!("/arango/Target/CollectionNames/{name}")),
                exists,
                "{name}"
            );
        }
    }

    #[tokio::test(start_paused = true)]
    async fn options_of_the_coordinator_are_defaults_and_limits_for_databases() {
        let cluster = cluster();
        let policy = CreationPolicy {
            default_replication_factor: 2,
            min_replication_factor: 2,
            write_concern: 2,
            force_one_shard: true,
            default_to_replication2: true,
            max_databases: 2,
            ..CreationPolicy::default()
        };
        let coordinator = cluster.coordinator_with_policy("CRDN-1", policy);
        let create = async |body: Json| {
            let (_, body) = cluster
                .simulating(other_servers, coordinator.send(CREATE, Some(body)))
                .await;
            body["errorNum"].as_u64()
        };

        assert_eq!(
            create(json!({"name": "d", "options": {"replicationFactor": 1}})).await,
            Some(10)
        );
        assert_eq!(create(json!({"name": "d"})).await, None);
        assert_eq!(create(json!({"name": "e"})).await, Some(32));

        let entry = cluster.json("/arango/Plan/Databases/d");
        let keys = ["replicationFactor", "writeConcern", "sharding", "replicationVersion"];
        assert_eq!(json!(keys.map(|key| &entry[key])), json!([2, 2, "single", "2"]));
    }

    fn parse(json: Json) -> ApiResult<Map<String, Json>> {
        plan_entry(&JsonBody(object(json)), 5, &CreationPolicy::default(), 3)
    }

    /// Spec: cluster-model.md §6.1
    #[test]
    fn a_create_request_becomes_an_entry() {
        let plain = json!({"id": "5", "name": "d", "isSystem": false, "sharding": "",
            "replicationFactor": 1, "writeConcern": 1, "replicationVersion": "1"});
        let entry = |body: Json| Json::Object(parse(body).unwrap());
        assert_eq!(entry(json!({"name": "d"})), plain);
        assert_eq!(
            entry(json!({"name": "d", "users": [{"username": "root"}], "options": {}})),
            plain
        );

        let full = entry(json!({"name": "D_-1", "options": {"sharding": "single",
            "replicationFactor": 3, "writeConcern": 2, "replicationVersion": "2"}}));
        assert_eq!(
            full,
            json!({"id": "5", "name": "D_-1", "isSystem": false, "sharding": "single",
                "replicationFactor": 3, "writeConcern": 2, "replicationVersion": "2"})
        );

        let satellite = entry(json!({"name": "d", "options": {"replicationFactor": "satellite"}}));
        assert_eq!(satellite["replicationFactor"], 1);
    }

    /// Spec: cluster-model.md §6.1
    #[test]
    fn invalid_create_requests_are_rejected() {
        for json in [
            json!({"name": "d", "users": [1]}),
            json!({"name": "d", "users": [{"username": ""}]}),
            json!({"name": "d", "options": []}),
            json!({"name": "d", "options": {"replicationVersion": null}}),
            json!({"name": "d", "options": {"writeConcern": 1, "minReplicationFactor": 2}}),
            json!({"name": "d", "options": {"writeConcern": 2}}),
            json!({"name": "d", "options": {"writeConcern": 0}}),
            json!({"name": "d", "options": {"replicationVersion": 2}}),
            json!({"name": "d", "options": {"replicationVersion": "3"}}),
        ] {
            assert!(parse(json.clone()).is_err(), "{json}");
        }
    }
}

#[cfg(test)]
mod drop_tests {
    use agencysh_model::Transaction;
    use serde_json::json;

    use super::*;
    use crate::coordinator::tests::TestCluster;

    /// Everything about a database in the agency, apart from its own entry.
    const DATABASE_KEYS: [&str; 13] = [
        "Plan/Collections",
        "Plan/CollectionGroups",
        "Plan/ReplicatedLogs",
        "Plan/Views",
        "Plan/Analyzers",
        "Target/Collections",
        "Target/CollectionNames",
        "Target/CollectionGroups",
        "Target/ReplicatedLogs",
        "Current/Databases",
        "Current/Collections",
        "Current/CollectionGroups",
        "Current/ReplicatedLogs",
    ];

    /// Spec: cluster-model.md §6.1
    #[tokio::test(start_paused = true)]
    async fn a_dropped_database_leaves_nothing() {
        let cluster = TestCluster::with_servers(&["PRMR-a", "PRMR-b"], &["CRDN-1"]);
        let coordinator = cluster.coordinator("CRDN-1");
        cluster.add_database("d", "2");
        cluster.add_database("e", "2");
        for key in DATABASE_KEYS {
            cluster.set(&format!("/arango/{key}/d"), json!({"1": {}}));
            cluster.set(&format!("/arango/{key}/e"), json!({"1": {}}));
        }

        cluster.set(
            "/arango/Current/Databases/d",
            json!({"PRMR-a": {}, "PRMR-b": {}, "PRMR-gone": {}}),
        );
        cluster.set("/arango/Target/FailedServers/PRMR-b", json!([]));
        let [_, plan, current] = cluster.versions();
        let servers = |tree: &Tree| {
            let path = "/arango/Current/Databases/d/PRMR-a";
            if tree.has("/arango/Plan/Databases/d") || !tree.has(path) {
                return None;
            }
            Some(Transaction::new().delete(path))
        };
        assert_eq!(coordinator.status("DELETE /_api/database/_system", None).await, 403);
        assert_eq!(coordinator.status("DELETE /_api/database/nope", None).await, 404);

        let dropping = coordinator.send("DELETE /_api/database/d", None);
        let response = cluster.simulating(servers, dropping).await;
        assert_eq!(response, (200, json!({"error": false, "code": 200, "result": true})));

        for key in DATABASE_KEYS.into_iter().chain(["Plan/Databases"]) {
            assert!(!cluster.has(&format!("/arango/{key}/d")), "{key}");
            assert!(cluster.has(&format!("/arango/{key}/e")), "{key}");
        }

        assert_eq!((cluster.versions()[1], cluster.versions()[2]), (plan + 1, current + 1));
        assert_eq!(coordinator.status("DELETE /_api/database/d", None).await, 404);
    }
}
