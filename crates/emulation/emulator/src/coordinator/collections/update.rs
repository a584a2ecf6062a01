//! Changes and drops collections: `PUT /_api/collection/<name>/properties`, `DELETE /_api/collection/<name>`.

use std::sync::Arc;

use agencysh_model::{Transaction, Tree, paths};
use agencysh_store::ErrorCode;
use serde_json::{Value as Json, json};

use super::create_request::{
    ReplicationFactor, lenient_bool, mutable_properties, note_unserved_members, write_concern,
};
use super::find::{PlannedCollection, all_collections, find_collection, properties};
use super::{replication1, replication2};
use crate::coordinator::http_json::{JsonBody, bad_request, object, ok, read_json};
use crate::coordinator::lookup::{available_db_servers, check_server_count};
use crate::coordinator::{Coordinator, DROP_REPORT_TIMEOUT};
use crate::member::CreationPolicy;
use crate::web::{ApiError, ApiRequest, ApiResult};

/// Validated body of the request. As in ArangoDB, the properties that cannot change are ignored.
#[derive(Clone, Debug, Default)]
struct UpdateProperties {
    /// The properties that never belong to a collection group, such as `schema`.
    own_properties: Vec<(&'static str, Json)>,
    replication_factor: Option<ReplicationFactor>,
    write_concern: Option<u64>,
    wait_for_sync: Option<bool>,
}

impl UpdateProperties {
    fn parse(body: &JsonBody) -> ApiResult<Self> {
        // Clients send back the properties that they have read, so ignore the members of a response.
        note_unserved_members(body, &["code", "error", "groupId", "id"]);

        if body.get("replicationFactor") == Some(&json!(0)) {
            return Err(bad_request("'replicationFactor' must be at least 1"));
        }

        Ok(Self {
            own_properties: mutable_properties(body)?,
            replication_factor: ReplicationFactor::requested(body)?,
            write_concern: write_concern(body)?,
            wait_for_sync: lenient_bool(body, "waitForSync"),
        })
    }

    /// Checks that the collection may have the requested replication factor and write concern. If only one of them
    /// changes, it has to fit the current value of the other.
    fn check_replication(&self, tree: &Tree, collection: &PlannedCollection, policy: &CreationPolicy) -> ApiResult<()> {
        if self.replication_factor.is_none() && self.write_concern.is_none() {
            return Ok(());
        }

        let current = properties(tree, collection);
        let factor = current
            .get("replicationFactor")
            .and_then(|value| ReplicationFactor::from_json(value).ok())
            .unwrap_or(ReplicationFactor(1));
        let requested = self.replication_factor.unwrap_or(factor);

        if (requested == ReplicationFactor::SATELLITE) != (factor == ReplicationFactor::SATELLITE) {
            let detail = "'replicationFactor' cannot change from or to \"satellite\"";
            return Err(ApiError::with_detail(ErrorCode::Forbidden, detail));
        }
        if requested != factor {
            if collection.distribute_shards_like(tree).is_some() {
                let detail = "change 'replicationFactor' in the collection that 'distributeShardsLike' names";
                return Err(ApiError::with_detail(ErrorCode::Forbidden, detail));
            }
            check_server_count(requested.0, available_db_servers(tree).len())?;
            requested.check_limits(policy)?;
        }

        let write_concern = current.get("writeConcern").and_then(Json::as_u64).unwrap_or(1);
        requested.check_write_concern(self.write_concern.unwrap_or(write_concern))
    }

    /// The changed attributes of the collection group, with replication version 2.
    fn group_attributes(&self) -> Vec<(&'static str, Json)> {
        let mut attributes = Vec::new();
        if let Some(factor) = self.replication_factor {
            attributes.push(("replicationFactor", json!(factor.0)));
        }
        if let Some(write_concern) = self.write_concern {
            attributes.push(("writeConcern", json!(write_concern)));
        }
        if let Some(wait_for_sync) = self.wait_for_sync {
            attributes.push(("waitForSync", json!(wait_for_sync)));
        }
        attributes
    }

    /// Changes collections with replication version 1. The entries of collections that are distributed like them stay
    /// unchanged.
    fn update_plan(&self, database: &str, ids: &[&str]) -> Transaction {
        let mut changes = self.own_properties.clone();
        if let Some(wait_for_sync) = self.wait_for_sync {
            changes.push(("waitForSync", json!(wait_for_sync)));
        }
        if let Some(factor) = self.replication_factor {
            changes.push(("replicationFactor", factor.to_json()));
        }
        if let Some(write_concern) = self.write_concern {
            changes.push(("writeConcern", json!(write_concern)));
            changes.push(("minReplicationFactor", json!(write_concern)));
        }

        let mut transaction = Transaction::new();
        for id in ids {
            let path = paths::plan_collection(database, id);
            for (name, value) in &changes {
                transaction = transaction.set(format!("{path}/{name}"), value).when_exists(&*path);
            }
        }

        transaction.increment(paths::PLAN_VERSION)
    }
}

impl Coordinator {
    /// `PUT /_api/collection/<name>/properties`.
    pub(super) async fn update_properties(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let name = request.path_parameter("name");
        let body = JsonBody(object(read_json(&request).await?.unwrap_or_default()));
        let update = UpdateProperties::parse(&body)?;
        let database = &*request.database;

        let (id, group) = self
            .read_and_write(|tree| {
                let collection = find_collection(tree, database, name)?;
                update.check_replication(tree, &collection, &self.policy)?;

                let mut ids = collection.shadow_collections();
                ids.push(&collection.id);
                let Some(group) = collection.group(tree) else {
                    return Ok((update.update_plan(database, &ids), (collection.id.clone(), None)));
                };

                let (transaction, version) = group.update(&update.group_attributes(), &update.own_properties, &ids);
                Ok((transaction, (collection.id.clone(), Some((group.id, version)))))
            })
            .await?;

        // A change of the Target reaches the Plan only through the supervision.
        if let Some((group, version)) = group {
            let message = format!("timeout: the supervision has not changed '{name}'");
            self.wait_until(message, |tree| {
                replication2::has_reached_version(tree, database, group, version)
            })
            .await?;
        }

        let tree = self.view().tree();
        ok(properties(&tree, &find_collection(&tree, database, &id)?).into())
    }

    /// `DELETE /_api/collection/<name>`.
    pub(super) async fn drop_collection(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let name = request.path_parameter("name");
        let database = &*request.database;
        let (id, dropped) = self
            .read_and_write(|tree| {
                let collection = find_collection(tree, database, name)?;
                if collection.is_system() && !request.flag("isSystem", false) {
                    let detail = format!("'{name}' is a system collection; drop it with isSystem=true");
                    return Err(ApiError::with_detail(ErrorCode::Forbidden, &detail));
                }

                let (transaction, dropped) = removal(tree, &collection)?;
                Ok((transaction, (collection.id, dropped)))
            })
            .await?;

        let message = format!("timeout: '{name}' is still in the Plan");
        self.wait_until(message, |tree| {
            dropped
                .iter()
                .all(|collection| tree.collection(database, &collection.id).is_none())
        })
        .await?;

        self.remove_reports(database, &dropped).await?;
        ok(json!({ "id": id }))
    }

    /// Returns once Current no longer has any shard of the dropped collections. The DB-servers get some time to
    /// remove their entries; those that remain, for example of a server that is down, are deleted here.
    async fn remove_reports(&self, database: &str, dropped: &[PlannedCollection]) -> ApiResult<()> {
        let reports: Vec<String> = dropped
            .iter()
            .map(|collection| paths::current_collection(database, &collection.id))
            .collect();

        let are_gone = |tree: &Tree| reports.iter().all(|path| tree.children(path).next().is_none());
        if self.wait_for_condition(DROP_REPORT_TIMEOUT, are_gone).await {
            return Ok(());
        }

        let removal = reports.into_iter().fold(Transaction::new(), Transaction::delete);
        self.write(removal.increment(paths::CURRENT_VERSION)).await.map(drop)
    }
}

/// Returns the transaction that drops a collection and its hidden collections, and the list of what it drops.
fn removal(tree: &Tree, collection: &PlannedCollection) -> ApiResult<(Transaction, Vec<PlannedCollection>)> {
    let database = &*collection.database;
    let shadows = collection.shadow_collections().into_iter();
    let shadows = shadows.filter_map(|id| find_collection(tree, database, id).ok());
    let dropped: Vec<_> = shadows.chain([collection.clone()]).collect();
    check_unused(tree, database, &dropped)?;

    let transaction = match collection.group(tree) {
        Some(group) => group.remove(&dropped),
        // This also happens with replication version 2, because scripts may create collections without a group.
        None => {
            let version = tree.get(paths::PLAN_VERSION).ok_or(ApiError::LeadershipLost)?;
            let ids = dropped.iter().map(|dropped| &dropped.id);
            replication1::remove_from_plan(database, ids).when_equal(paths::PLAN_VERSION, version)
        }
    };
    Ok((transaction, dropped))
}

/// Fails if other collections are distributed like the dropped ones.
fn check_unused(tree: &Tree, database: &str, dropped: &[PlannedCollection]) -> ApiResult<()> {
    let is_dropped = |id: &str| dropped.iter().any(|dropped| dropped.id == id);

    for collection in all_collections(tree, database) {
        if !is_dropped(&collection.id)
            && let Some(prototype) = collection.distribute_shards_like(tree)
            && is_dropped(&prototype)
        {
            let code = ErrorCode::ClusterMustNotDropCollOtherDistributeshardslike;
            return Err(ApiError::with_detail(code, &collection.name));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::coordinator::tests::simulated_servers::{cluster, db_servers, supervision};

    const CREATE: &str = "POST /_db/d/_api/collection";
    const CHANGE: &str = "PUT /_db/d/_api/collection/a/properties";

    #[tokio::test]
    async fn unserved_members_are_recorded_unless_they_are_null_or_the_default() {
        let body = json!({ "id": "1", "x": null, "isSmartChild": false, "internalValidatorType": 2 });
        let body = super::JsonBody(super::object(body));
        let noted = crate::web::unsupported::noted_by(async { super::UpdateProperties::parse(&body) }).await;
        assert_eq!(noted, ["collection option 'internalValidatorType'"]);
    }

    /// Spec: S54
    #[tokio::test(start_paused = true)]
    async fn properties_are_changed_in_the_group() {
        let cluster = cluster("2");
        let coordinator = cluster.coordinator("CRDN-1");
        let send = async |request: &str, body: Json| {
            cluster
                .simulating(supervision, coordinator.send(request, Some(body)))
                .await
        };
        send(CREATE, json!({"name": "a"})).await;
        send(CREATE, json!({"name": "b", "distributeShardsLike": "a"})).await;

        let body = json!({"replicationFactor": 3, "writeConcern": 2, "waitForSync": true, "cacheEnabled": true,
            "schema": {"rule": {}, "level": "new"}});
        let (status, response) = send(CHANGE, body.clone()).await;
        assert_eq!(status, 200, "{response}");

        for (name, value) in body.as_object().unwrap() {
            assert_eq!(response[name], *value, "{name}");
        }

        let groups = cluster.json("/arango/Target/CollectionGroups/d");
        let group = groups.as_object().unwrap().values().next().unwrap();
        assert_eq!(group["version"], 3);

        let mutable = json!({"replicationFactor": 3, "waitForSync": true, "writeConcern": 2});
        assert_eq!(group["attributes"]["mutable"], mutable);

        let dependent = send(
            "PUT /_db/d/_api/collection/b/properties",
            json!({"replicationFactor": 2}),
        )
        .await;
        assert_eq!(dependent.0, 403);

        let dependent = send("PUT /_db/d/_api/collection/b/properties", json!({"cacheEnabled": true})).await;
        assert_eq!((dependent.0, &dependent.1["replicationFactor"]), (200, &json!(3)));

        let (_, response) = send(CHANGE, json!({"schema": null})).await;
        assert_eq!(response["schema"], Json::Null);

        let coordinator = cluster.impatient_coordinator("CRDN-1");
        assert_eq!(
            coordinator.status(CHANGE, Some(json!({"waitForSync": false}))).await,
            408
        );
    }

    /// Spec: cluster-model.md §6.2
    #[tokio::test(start_paused = true)]
    async fn properties_are_changed_in_the_plan() {
        let cluster = cluster("1");
        let coordinator = cluster.coordinator("CRDN-1");
        let send = async |request: &str, body: Json| {
            cluster
                .simulating(db_servers, coordinator.send(request, Some(body)))
                .await
        };
        send(CREATE, json!({"name": "a", "replicationFactor": 1})).await;
        send(CREATE, json!({"name": "b", "distributeShardsLike": "a"})).await;

        let [_, plan, _] = cluster.versions();
        let body = json!({"replicationFactor": 2, "writeConcern": 2, "waitForSync": true});
        let (status, response) = send(CHANGE, body.clone()).await;
        assert_eq!((status, cluster.versions()[1]), (200, plan + 1), "{response}");

        for (name, value) in body.as_object().unwrap() {
            assert_eq!(response[name], *value, "{name}");
        }

        let dependent = coordinator
            .send("GET /_db/d/_api/collection/b/properties", None)
            .await
            .1;
        assert_eq!(
            (&dependent["replicationFactor"], &dependent["waitForSync"]),
            (&json!(1), &json!(false))
        );
    }

    /// Spec: cluster-model.md §6
    #[tokio::test(start_paused = true)]
    async fn invalid_changes_have_no_effect() {
        for (version, simulator) in [("1", db_servers as fn(&Tree) -> _), ("2", supervision)] {
            let cluster = cluster(version);
            let coordinator = cluster.coordinator("CRDN-1");
            let create = coordinator.send(CREATE, Some(json!({"name": "a"})));
            cluster.simulating(simulator, create).await;
            let before = cluster.json("/arango");

            for body in [
                json!({"replicationFactor": 0}),
                json!({"replicationFactor": "2"}),
                json!({"writeConcern": 2}),
                json!({"writeConcern": 0}),
                json!({"writeConcern": "1"}),
                json!({"schema": 1}),
                json!({"computedValues": {}}),
            ] {
                assert_eq!(coordinator.status(CHANGE, Some(body.clone())).await, 400, "{body}");
            }

            let (status, body) = coordinator.send(CHANGE, Some(json!({"replicationFactor": 4}))).await;
            assert_eq!((status, &body["errorNum"]), (500, &json!(1487)));
            assert_eq!(cluster.json("/arango"), before);

            let nope = "PUT /_db/d/_api/collection/nope/properties";
            assert_eq!(coordinator.status(nope, Some(json!({}))).await, 404);
        }
    }
}

#[cfg(test)]
mod drop_tests {
    use serde_json::Value as Json;

    use super::*;
    use crate::coordinator::tests::simulated_servers::{cluster, db_servers, supervision};

    /// Spec: S55
    #[tokio::test(start_paused = true)]
    async fn a_dropped_collection_leaves_its_group() {
        let cluster = cluster("2");
        let coordinator = cluster.coordinator("CRDN-1");
        let send = async |request: &str, body: Option<Json>| {
            cluster.simulating(supervision, coordinator.send(request, body)).await
        };
        let create = "POST /_db/d/_api/collection";
        let (_, a) = send(create, Some(json!({"name": "a"}))).await;
        send(create, Some(json!({"name": "b", "distributeShardsLike": "a"}))).await;

        let (status, body) = send("DELETE /_db/d/_api/collection/a", None).await;
        assert_eq!((status, &body["errorNum"]), (500, &json!(1485)));

        let (status, _) = send("DELETE /_db/d/_api/collection/b", None).await;
        assert_eq!(status, 200);
        let groups = cluster.json("/arango/Target/CollectionGroups/d");
        let group = groups.as_object().unwrap().values().next().unwrap();
        let id = a["id"].as_str().unwrap();
        assert_eq!(
            (&group["version"], &group["collections"]),
            (&json!(3), &json!({id: {}}))
        );
        assert_eq!(cluster.json("/arango/Target/CollectionNames/d"), json!({"a": {}}));

        let (status, body) = send(&format!("DELETE /_db/d/_api/collection/{id}"), None).await;
        assert_eq!((status, body), (200, json!({"error": false, "code": 200, "id": id})));
        let groups = cluster.json("/arango/Target/CollectionGroups/d");
        let group = groups.as_object().unwrap().values().next().unwrap();
        assert_eq!((&group["version"], &group["collections"]), (&json!(4), &json!({})));
        assert_eq!(send("DELETE /_db/d/_api/collection/a", None).await.0, 404);
    }

    /// Spec: DS4
    #[tokio::test(start_paused = true)]
    async fn a_collection_is_dropped_without_its_db_servers() {
        let cluster = cluster("1");
        let coordinator = cluster.coordinator("CRDN-1");
        let create = coordinator.send("POST /_db/d/_api/collection", Some(json!({"name": "a"})));
        cluster.simulating(db_servers, create).await;
        let [_, plan, _] = cluster.versions();

        let coordinator = cluster.impatient_coordinator("CRDN-1");
        assert_eq!(coordinator.status("DELETE /_db/d/_api/collection/a", None).await, 200);
        assert_eq!(cluster.json("/arango/Current/Collections/d"), json!({}));
        assert_eq!(cluster.json("/arango/Plan/Collections/d"), json!({}));
        assert_eq!(cluster.versions()[1], plan + 1);
    }
}
