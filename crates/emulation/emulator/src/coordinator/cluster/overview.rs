//! Health of all servers, coordinator endpoints, agency dump, unique ids for clients, target numbers of servers.

use std::sync::Arc;

use agencysh_model::timestamp::timestamp;
use agencysh_model::{Transaction, Tree, child_str, paths};
use agencysh_store::Value;
use serde_json::{Map, Value as Json, json};

use super::remove_server::is_responsible;
use super::shards;
use crate::coordinator::http_json::{JsonBody, bad_request, ok};
use crate::coordinator::ids::ID_BLOCK_SIZE;
use crate::coordinator::lookup::{child_at, server_id};
use crate::coordinator::{Coordinator, ProbeResult};
use crate::environment;
use crate::member::MemberRole;
use crate::web::{ApiRequest, ApiResult, response};

/// The endpoints of the agents, by id.
const AGENT_POOL: &str = "/.agency/pool";

impl Coordinator {
    /// `GET endpoints`.
    pub(super) fn endpoints(&self) -> ApiResult {
        let tree = self.view().tree();
        let ids = tree.children(paths::CURRENT_COORDINATORS).map(|(id, _)| id);
        let endpoints: Vec<Json> = ids.filter_map(|id| endpoint_entry(&tree, id)).collect();
        ok(json!({ "endpoints": endpoints }))
    }

    /// `GET agency-dump`: the state of the leading agent.
    pub(super) async fn agency_dump(&self) -> ApiResult {
        Ok(response::ok(&self.backend.agency_state().await?))
    }

    /// `GET /_admin/deployment/id`.
    pub(in crate::coordinator) fn deployment_id(&self) -> ApiResult {
        let tree = self.view().tree();
        Ok(response::ok(&json!({ "id": tree.string(paths::CLUSTER_ID) })))
    }

    /// `GET /_admin/support-info`: the servers of the cluster and their machines.
    pub(in crate::coordinator) fn support_info(&self) -> ApiResult {
        let tree = self.view().tree();
        let servers: Map<String, Json> = tree
            .children(paths::REGISTERED_SERVERS)
            .filter(|(_, server)| server.as_object().is_some())
            .map(|(id, server)| (id.to_owned(), Json::from(server)))
            .collect();

        Ok(response::ok(&json!({
            "date": timestamp(environment::system_now()),
            "deployment": {
                "type": "cluster",
                "servers": servers,
                "agents": tree.children(AGENT_POOL).count(),
                "coordinators": tree.children(paths::PLAN_COORDINATORS).count(),
                "dbServers": tree.children(paths::PLAN_DB_SERVERS).count(),
                "shards": shards::statistics(&tree, None, None),
            },
        })))
    }

    /// `PUT uniqId`: reserves `number` consecutive ids, none below `minimum`, and responds with the inclusive range.
    pub(super) async fn allocate_ids(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let minimum = request.number("minimum")?;
        let count = match request.number("number")? {
            Some(count) => count,
            None if minimum.is_some() => 1,
            None => return Err(bad_request("'number' or 'minimum' is required")),
        };
        if count == 0 || count > ID_BLOCK_SIZE {
            return Err(bad_request(format!("'number' must be from 1 to {ID_BLOCK_SIZE}")));
        }

        let smallest = match minimum {
            None => self.unique_ids(count).await?,
            Some(minimum) => self.unique_ids_at_least(count, minimum).await?,
        };
        let largest = smallest + (count - 1);
        ok(json!({ "smallest": smallest.to_string(), "largest": largest.to_string() }))
    }

    /// `GET numberOfServers`.
    pub(super) fn number_of_servers(&self) -> ApiResult {
        let tree = self.view().tree();
        ok(json!({
            "numberOfDBServers": tree.get(paths::NUMBER_OF_DB_SERVERS).map(Json::from),
            "numberOfCoordinators": tree.get(paths::NUMBER_OF_COORDINATORS).map(Json::from),
            "cleanedServers": tree.get(paths::CLEANED_SERVERS).map_or_else(|| json!([]), Json::from),
        }))
    }

    /// `PUT numberOfServers`. A number that is `null` removes the target.
    pub(super) async fn set_number_of_servers(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let body = JsonBody::read(&request).await?;
        let mut transaction = Transaction::new();
        for (name, path) in [
            ("numberOfDBServers", paths::NUMBER_OF_DB_SERVERS),
            ("numberOfCoordinators", paths::NUMBER_OF_COORDINATORS),
        ] {
            if body.has_field(name) {
                transaction = transaction.set(path, body.number(name)?);
            }
        }

        if body.has_field("cleanedServers") {
            let servers = body.strings("cleanedServers")?;
            let servers = servers.ok_or_else(|| bad_request("'cleanedServers' must be an array"))?;
            let tree = self.view().tree();
            let ids: Vec<_> = servers.into_iter().map(|name| server_id(&tree, name)).collect();
            transaction = transaction.set(paths::CLEANED_SERVERS, ids);
        }

        self.write(transaction).await?;
        ok(json!({}))
    }

    /// `GET health`.
    pub(super) async fn health(&self) -> ApiResult {
        let agents = self.probe_agents().await;
        let tree = self.view().tree();
        let mut health = member_health(&tree);
        health.extend(agent_health(&agents));

        let id = tree.string(paths::CLUSTER_ID).unwrap_or_default();
        ok(json!({ "ClusterId": id, "Health": health }))
    }

    /// Asks each agent for its configuration, since agents have no health records in the tree.
    async fn probe_agents(&self) -> Vec<ProbedAgent> {
        let tree = self.view().tree();
        let pool = tree
            .children(AGENT_POOL)
            .filter_map(|(id, endpoint)| Some((id.to_owned(), endpoint.as_str()?.to_owned())));
        let responses = self.probe_all(pool.collect(), "/_api/agency/config").await;

        let mut agents = Vec::new();
        for ProbeResult { id, endpoint, response } in responses {
            let config = match response {
                Ok((status, body)) if status.is_success() => Json::from(body),
                _ => Json::Null,
            };
            agents.push(ProbedAgent { id, endpoint, config });
        }
        agents
    }
}

struct ProbedAgent {
    id: String,
    endpoint: String,
    /// `null` if the agent does not respond.
    config: Json,
}

/// The entry of a coordinator in `GET endpoints`; `None` if it is not registered.
fn endpoint_entry(tree: &Tree, id: &str) -> Option<Json> {
    let registered = child_at(tree, paths::REGISTERED_SERVERS, id)?;
    let internal = child_str(registered, "endpoint")?;
    Some(match child_str(registered, "advertisedEndpoint") {
        None | Some("") => json!({ "endpoint": internal }),
        Some(advertised) => json!({ "endpoint": advertised, "internal": internal }),
    })
}

/// The entries of DB-servers and coordinators, from the supervision's health records.
fn member_health(tree: &Tree) -> Map<String, Json> {
    let mut entries = Map::new();
    for (id, record) in tree.children(paths::HEALTH) {
        let Json::Object(mut entry) = Json::from(record) else {
            continue;
        };
        let Some(role) = MemberRole::from_server_id(id) else {
            continue;
        };
        entry.insert("Role".to_owned(), json!(role.short_name()));
        entry.insert("CanBeDeleted".to_owned(), json!(can_be_deleted(tree, id, role, record)));
        entries.insert(id.to_owned(), Json::Object(entry));
    }
    entries
}

fn can_be_deleted(tree: &Tree, id: &str, role: MemberRole, record: &Value) -> bool {
    child_str(record, "Status") == Some("FAILED") && (role == MemberRole::Coordinator || !is_responsible(tree, id))
}

/// The entries of the agents, by id. One that has not responded is BAD, and its engine, version and leader are empty.
fn agent_health(agents: &[ProbedAgent]) -> impl Iterator<Item = (String, Json)> {
    let leader = agents.iter().find(|agent| agent.config["leaderId"] == *agent.id);
    // Only the leader knows when the others acknowledged last.
    let last_acked = leader.map_or(&Json::Null, |leader| &leader.config["lastAcked"]);

    agents.iter().map(move |ProbedAgent { id, endpoint, config }| {
        let property = |name| config.get(name).cloned().unwrap_or_else(|| json!(""));
        let mut entry = json!({
            "Role": "Agent",
            "Endpoint": endpoint,
            "CanBeDeleted": false,
            "Engine": property("engine"),
            "Version": property("version"),
            "Leader": property("leaderId"),
            "Status": if config.is_null() { "BAD" } else { "GOOD" },
        });

        if leader.is_some_and(|leader| leader.id == *id) {
            entry["Leading"] = json!(true);
        }
        if let Some(seconds) = last_acked[id].get("lastAckedTime") {
            entry["LastAckedTime"] = seconds.clone();
        }

        (id.clone(), entry)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::coordinator::tests::TestCluster;

    /// Spec: cluster-model.md §8.2
    #[tokio::test(start_paused = true)]
    async fn endpoints_are_those_of_the_current_coordinators() {
        let cluster = TestCluster::with_servers(&["PRMR-a"], &["CRDN-1", "CRDN-2", "CRDN-3"]);
        let registered = json!({"endpoint": "tcp://in:1", "advertisedEndpoint": "tcp://out:1"});
        cluster.set("/arango/Current/ServersRegistered/CRDN-2", registered);
        cluster.set("/arango/Current/ServersRegistered/CRDN-3", json!("garbage"));

        let (status, body) = cluster
            .coordinator("CRDN-1")
            .send("GET /_api/cluster/endpoints", None)
            .await;

        let endpoints = json!([
            {"endpoint": "tcp://CRDN-1:1"},
            {"endpoint": "tcp://out:1", "internal": "tcp://in:1"},
        ]);
        assert_eq!(
            (status, body),
            (200, json!({"error": false, "code": 200, "endpoints": endpoints}))
        );
    }

    /// Spec: S2
    #[tokio::test(start_paused = true)]
    async fn clients_get_unique_numbers() {
        let cluster = TestCluster::bootstrapped();
        let coordinator = cluster.coordinator("CRDN-1");
        let range = async |query: &str| {
            let request = format!("PUT /_admin/cluster/uniqId{query}");
            let (status, body) = coordinator.send(&request, None).await;
            assert_eq!(status, 200, "{query} {body}");
            let bound = |name: &str| body[name].as_str().unwrap().parse::<u64>().unwrap();
            (bound("smallest"), bound("largest"))
        };

        let single = range("?number=1").await;
        assert_eq!(single.0, single.1);

        let many = range("?number=1000000").await;
        assert_eq!(many.1 - many.0, 999_999);
        assert!(many.0 > single.1);

        let high = range("?minimum=5000000000&number=3").await;
        assert_eq!(high, (5_000_000_000, 5_000_000_002));
        assert!(range("?number=1").await.0 > high.1);

        for query in [
            "?number=0",
            "?number=1000001",
            "?number=x",
            "?number=-1",
            "?minimum=x",
            "?minimum=18446744073709551615&number=5",
            "?minimum=9223372036854775807&number=2",
        ] {
            let request = format!("PUT /_admin/cluster/uniqId{query}");
            assert_eq!(coordinator.status(&request, None).await, 400, "{query}");
        }
    }

    /// Spec: cluster-model.md §8.2
    #[tokio::test(start_paused = true)]
    async fn the_number_of_servers_is_shown_and_set() {
        let cluster = TestCluster::with_servers(&["PRMR-a"], &["CRDN-1"]);
        let coordinator = cluster.coordinator("CRDN-1");
        let path = "PUT /_admin/cluster/numberOfServers";
        let get = "GET /_admin/cluster/numberOfServers";
        let shown = |db: Json, coordinators: Json, cleaned: Json| {
            json!({"error": false, "code": 200, "numberOfDBServers": db,
                "numberOfCoordinators": coordinators, "cleanedServers": cleaned})
        };
        assert_eq!(
            coordinator.send(get, None).await,
            (200, shown(json!(null), json!(null), json!([])))
        );

        for (body, after) in [
            (json!({}), shown(json!(null), json!(null), json!([]))),
            (json!({"numberOfDBServers": 3}), shown(json!(3), json!(null), json!([]))),
            (
                json!({"numberOfCoordinators": 2.0, "cleanedServers": ["DBServer0001", "PRMR-x"]}),
                shown(json!(3), json!(2), json!(["PRMR-a", "PRMR-x"])),
            ),
            (
                json!({"numberOfDBServers": null, "cleanedServers": []}),
                shown(json!(null), json!(2), json!([])),
            ),
        ] {
            let response = coordinator.send(path, Some(body.clone())).await;
            assert_eq!(response, (200, json!({"error": false, "code": 200})), "{body}");
            assert_eq!(coordinator.send(get, None).await.1, after, "{body}");
        }

        for body in [
            json!([]),
            json!("3"),
            json!({"numberOfDBServers": "3"}),
            json!({"numberOfDBServers": -1}),
            json!({"numberOfCoordinators": 1.5}),
            json!({"cleanedServers": "PRMR-a"}),
            json!({"cleanedServers": [1]}),
            json!({"cleanedServers": null}),
            json!({"numberOfDBServers": 7, "cleanedServers": 1}),
        ] {
            assert_eq!(coordinator.status(path, Some(body.clone())).await, 400, "{body}");
        }

        assert_eq!(coordinator.status(path, None).await, 400);
        assert_eq!(cluster.json(paths::NUMBER_OF_DB_SERVERS), Json::Null);
    }
}

#[cfg(test)]
mod health_tests {
    use super::*;
    use crate::coordinator::tests::TestCluster;

    /// Spec: cluster-model.md §8.2
    #[tokio::test(start_paused = true)]
    async fn health_contains_members_and_agents() {
        let cluster = TestCluster::with_servers(&["PRMR-a", "PRMR-b"], &["CRDN-1", "CRDN-2"]);
        let pool = json!({"AGNT-x": "tcp://x:1", "AGNT-y": "tcp://y:1", "AGNT-z": "tcp://z:1"});
        cluster.set_pool(pool);
        let config = |leader: &str| json!({"leaderId": leader, "engine": "rocksdb", "version": "3.12.6"});
        let mut leading = config("AGNT-x");
        leading["lastAcked"] = json!({"AGNT-x": {"lastAckedTime": 0.0}, "AGNT-y": {"lastAckedTime": 0.25}});
        cluster.serve("tcp://x:1", move |_, _| (200, leading.clone()));
        cluster.serve("tcp://y:1", move |_, _| (200, config("AGNT-x")));
        for id in ["PRMR-b", "CRDN-2"] {
            cluster.set(&format!("/arango/Supervision/Health/{id}/Status"), json!("FAILED"));
        }

        let coordinator = cluster.coordinator("CRDN-1");
        let (status, body) = coordinator.send("GET /_admin/cluster/health", None).await;
        assert_eq!(
            (status, &body["error"], &body["code"]),
            (200, &json!(false), &json!(200))
        );
        assert_eq!(body["ClusterId"], cluster.json("/arango/Cluster"));

        let health = &body["Health"];
        assert_eq!(health.as_object().unwrap().len(), 7);
        assert_eq!(
            health["PRMR-a"],
            json!({
                "ShortName": "DBServer0001", "Endpoint": "tcp://PRMR-a:1", "Status": "GOOD",
                "SyncStatus": "SERVING", "Version": "3.12.6", "Engine": "rocksdb",
                "Role": "DBServer", "CanBeDeleted": false,
            })
        );

        let deletable = |id: &str| (health[id]["Role"].clone(), health[id]["CanBeDeleted"].clone());
        assert_eq!(deletable("PRMR-b"), (json!("DBServer"), json!(true)));
        assert_eq!(deletable("CRDN-2"), (json!("Coordinator"), json!(true)));
        assert_eq!(
            health["AGNT-x"],
            json!({
                "Role": "Agent", "Endpoint": "tcp://x:1", "CanBeDeleted": false, "Leading": true,
                "LastAckedTime": 0, "Engine": "rocksdb", "Version": "3.12.6", "Leader": "AGNT-x",
                "Status": "GOOD",
            })
        );
        assert_eq!(health["AGNT-y"]["LastAckedTime"], 0.25);
        assert!(health["AGNT-y"].get("Leading").is_none());
        assert_eq!(
            (&health["AGNT-z"]["Status"], &health["AGNT-z"]["Leader"]),
            (&json!("BAD"), &json!(""))
        );
    }

    /// Spec: cluster-model.md §8.2
    #[tokio::test(start_paused = true)]
    async fn a_failed_leader_cannot_be_deleted_and_invalid_entries_are_omitted() {
        let cluster = TestCluster::with_servers(&["PRMR-a"], &[]);
        cluster.set("/arango/Supervision/Health/PRMR-a/Status", json!("FAILED"));
        let term = json!({"term": 1, "leader": {"serverId": "PRMR-a", "rebootId": 1}});
        cluster.set("/arango/Plan/ReplicatedLogs/d/1", json!({ "currentTerm": term }));
        cluster.set("/arango/Supervision/Health/PRMR-x", json!("garbage"));
        cluster.set("/arango/Supervision/Health/who", json!({}));
        cluster.set_pool(json!({"AGNT-x": 7}));

        let (_, body) = cluster
            .coordinator("CRDN-1")
            .send("GET /_admin/cluster/health", None)
            .await;
        assert_eq!(body["Health"].as_object().unwrap().len(), 1);
        assert_eq!(body["Health"]["PRMR-a"]["CanBeDeleted"], false);
    }
}
