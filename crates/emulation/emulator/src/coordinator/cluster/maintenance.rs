//! Maintenance modes: of the supervision, which then does nothing, and of one DB-server (cluster-model.md §3.5).

use std::sync::Arc;
use std::time::Duration;

use agencysh_model::timestamp::timestamp;
use agencysh_model::{MAINTENANCE, Transaction, Tree, paths};
use agencysh_store::Value;
use serde_json::{Value as Json, json};

use crate::coordinator::Coordinator;
use crate::coordinator::http_json::{self, JsonBody, as_unsigned, bad_request, ok, precondition_failed};
use crate::coordinator::lookup::{child_at, db_server_id, server_id};
use crate::environment;
use crate::web::{ApiRequest, ApiResult};

const DEFAULT_MAINTENANCE_SECONDS: u64 = 3600;
/// Ten years.
const MAX_MAINTENANCE_SECONDS: u64 = 10 * 365 * 24 * 3600;

/// What a client asks the supervision to do.
enum SupervisionRequest {
    Resume,
    Suspend { seconds: u64 },
}

impl SupervisionRequest {
    /// Reads the maintenance mode: `"on"`, `"off"` or a duration in seconds. Returns `None` if it is invalid.
    fn parse(body: &Json) -> Option<Self> {
        let seconds = match body.as_str() {
            Some("on") => DEFAULT_MAINTENANCE_SECONDS,
            Some("off") => return Some(Self::Resume),
            Some(number) => number.parse().ok()?,
            None => as_unsigned(body)?,
        };
        if seconds == 0 || seconds > MAX_MAINTENANCE_SECONDS {
            return None;
        }
        Some(Self::Suspend { seconds })
    }
}

fn timestamp_in(seconds: u64) -> String {
    timestamp(environment::system_now() + Duration::from_secs(seconds))
}

impl Coordinator {
    /// `GET maintenance`.
    pub(super) fn supervision_mode(&self) -> ApiResult {
        http_json::result(self.view().tree().string(paths::SUPERVISION_MODE).unwrap_or("Normal"))
    }

    /// `PUT maintenance`.
    pub(super) async fn set_supervision_mode(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let body = http_json::read_json(&request).await?;
        let (transaction, mode, warning) = match body.as_ref().and_then(SupervisionRequest::parse) {
            None => return Err(bad_request("the body must be \"on\", \"off\" or seconds")),
            Some(SupervisionRequest::Resume) => {
                let warning = "supervision resumed: servers that do not respond become FAILED";
                (Transaction::new().delete(MAINTENANCE), "Normal", warning.to_owned())
            }
            Some(SupervisionRequest::Suspend { seconds }) => {
                let until = timestamp_in(seconds);
                let warning = format!("supervision suspended until {until}: no failover");
                // The agency removes the key after `ttl`, which ends the maintenance.
                let operation = json!({ "op": "set", "new": until, "ttl": seconds });
                let transaction = Transaction::new().operation(MAINTENANCE, operation);
                (transaction, "Maintenance", warning)
            }
        };

        self.write(transaction).await?;

        let message = "timeout: the supervision has not changed its mode";
        self.wait_until(message, |tree| tree.string(paths::SUPERVISION_MODE) == Some(mode))
            .await?;
        ok(json!({ "warning": warning }))
    }

    /// `GET maintenance/<dbserver>`.
    pub(super) async fn server_maintenance(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let name = request.path_parameter("server");
        let tree = self.view().tree();
        let server = server_id(&tree, name);
        match current_maintenance(&tree, &server) {
            Some(entry) => http_json::result(Json::from(entry)),
            None => ok(json!({})),
        }
    }

    /// `PUT maintenance/<dbserver>`.
    pub(super) async fn set_server_maintenance(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let name = request.path_parameter("server");
        let body = JsonBody::read(&request).await?;
        let is_enabled = match body.required_string("mode")? {
            "maintenance" => true,
            "normal" => false,
            mode => return Err(bad_request(format!("invalid mode '{mode}'"))),
        };

        let seconds = body.number("timeout")?.unwrap_or(DEFAULT_MAINTENANCE_SECONDS);
        if seconds == 0 || seconds > MAX_MAINTENANCE_SECONDS {
            return Err(bad_request("'timeout' must be a number of seconds"));
        }

        let server = db_server_id(&self.view().tree(), name).map_err(|error| precondition_failed(error.to_string()))?;
        let path = paths::target_server_maintenance(&server);
        let transaction = if is_enabled {
            let entry = json!({ "Mode": "maintenance", "Until": timestamp_in(seconds) });
            Transaction::new().set(path, entry)
        } else {
            Transaction::new().delete(path)
        };

        let transaction = transaction.when_equal(paths::health_status(&server), "GOOD");
        if !self.write(transaction).await? {
            return Err(precondition_failed(format!("the status of '{name}' is not GOOD")));
        }

        let message = "timeout: the supervision has not changed the server's mode";
        self.wait_until(message, |tree| {
            current_maintenance(tree, &server).is_some() == is_enabled
        })
        .await?;
        ok(json!({}))
    }
}

fn current_maintenance<'a>(tree: &'a Tree, server: &str) -> Option<&'a Value> {
    child_at(tree, paths::CURRENT_SERVER_MAINTENANCE, server)
}

#[cfg(test)]
mod tests {
    use agencysh_model::timestamp;

    use super::*;
    use crate::coordinator::tests::TestCluster;

    const CLUSTER: &str = "PUT /_admin/cluster/maintenance";

    /// Changes the mode of the supervision.
    fn supervision(tree: &Tree) -> Option<Transaction> {
        let mode = if tree.has(MAINTENANCE) { "Maintenance" } else { "Normal" };
        if tree.string(paths::SUPERVISION_MODE) == Some(mode) {
            return None;
        }
        Some(Transaction::new().set(paths::SUPERVISION_MODE, mode))
    }

    /// Spec: S31
    #[tokio::test(start_paused = true)]
    async fn maintenance_is_on_once_the_supervision_confirms_it() {
        let cluster = TestCluster::bootstrapped();
        let coordinator = cluster.coordinator("CRDN-1");
        let get = "GET /_admin/cluster/maintenance";
        let normal = json!("Normal");
        assert_eq!(coordinator.send(get, None).await.1["result"], normal);

        for (body, seconds) in [
            (json!("on"), 3600),
            (json!(60), 60),
            (json!("120"), 120),
            (json!(30.0), 30),
        ] {
            let request = coordinator.send(CLUSTER, Some(body.clone()));
            let (status, response) = cluster.simulating(supervision, request).await;
            assert_eq!((status, &response["error"]), (200, &json!(false)), "{body}");
            assert!(response["warning"].is_string());

            let until = cluster.json(MAINTENANCE);
            let until = timestamp::parse_timestamp(until.as_str().unwrap()).unwrap();
            let left = until
                .duration_since(environment::system_now())
                .unwrap_or_default()
                .as_secs();
            assert!((seconds - 10..=seconds).contains(&left), "{body}: {left}");
            assert_eq!(coordinator.send(get, None).await.1["result"], "Maintenance");
        }

        let request = coordinator.send(CLUSTER, Some(json!("off")));
        assert_eq!(cluster.simulating(supervision, request).await.0, 200);
        assert!(!cluster.has(MAINTENANCE));
        assert_eq!(coordinator.send(get, None).await.1["result"], normal);
    }

    /// Spec: cluster-model.md §8.2
    #[tokio::test(start_paused = true)]
    async fn maintenance_that_the_supervision_ignores_times_out() {
        let cluster = TestCluster::bootstrapped();
        let coordinator = cluster.impatient_coordinator("CRDN-1");
        assert_eq!(coordinator.status(CLUSTER, Some(json!("on"))).await, 408);
        assert!(cluster.has(MAINTENANCE));

        for body in [
            json!("maybe"),
            json!(0),
            json!(-5),
            json!("-5"),
            json!(1.5),
            json!({}),
            json!(true),
            json!("99999999999999999999"),
            json!(1e15),
        ] {
            assert_eq!(coordinator.status(CLUSTER, Some(body.clone())).await, 400, "{body}");
        }

        assert_eq!(coordinator.status(CLUSTER, None).await, 400);
    }

    /// Copies maintenance entries from Target to Current.
    fn copy_entries(tree: &Tree) -> Option<Transaction> {
        let target = "/arango/Target/MaintenanceDBServers/PRMR-a";
        let current = "/arango/Current/MaintenanceDBServers/PRMR-a";
        match (tree.get(target), tree.get(current)) {
            (Some(target), None) => Some(Transaction::new().set(current, target)),
            (None, Some(_)) => Some(Transaction::new().delete(current)),
            _ => None,
        }
    }

    /// Spec: cluster-model.md §3.5
    #[tokio::test(start_paused = true)]
    async fn a_server_is_in_maintenance_once_it_is_in_current() {
        let cluster = TestCluster::with_servers(&["PRMR-a"], &["CRDN-1"]);
        let coordinator = cluster.coordinator("CRDN-1");
        let get = "GET /_admin/cluster/maintenance/DBServer0001";
        let put = "PUT /_admin/cluster/maintenance/PRMR-a";
        let done = json!({"error": false, "code": 200});
        assert_eq!(coordinator.send(get, None).await, (200, done.clone()));

        let request = coordinator.send(put, Some(json!({"mode": "maintenance", "timeout": 100})));
        assert_eq!(cluster.simulating(copy_entries, request).await, (200, done.clone()));
        let entry = coordinator.send(get, None).await.1["result"].clone();
        assert_eq!(entry["Mode"], "maintenance");

        let until = timestamp::parse_timestamp(entry["Until"].as_str().unwrap()).unwrap();
        let left = until
            .duration_since(environment::system_now())
            .unwrap_or_default()
            .as_secs();
        assert!((90..=100).contains(&left), "{left}");

        let request = coordinator.send(put, Some(json!({"mode": "normal"})));
        assert_eq!(cluster.simulating(copy_entries, request).await, (200, done));
        assert!(!cluster.has("/arango/Target/MaintenanceDBServers/PRMR-a"));
    }

    /// Spec: cluster-model.md §8.2
    #[tokio::test(start_paused = true)]
    async fn maintenance_of_a_server_needs_one_that_is_good() {
        let cluster = TestCluster::with_servers(&["PRMR-a"], &["CRDN-1"]);
        let coordinator = cluster.impatient_coordinator("CRDN-1");
        let put = "PUT /_admin/cluster/maintenance/PRMR-a";
        let body = || Some(json!({"mode": "maintenance"}));
        assert_eq!(coordinator.status(put, body()).await, 408);

        for status in ["BAD", "FAILED"] {
            cluster.set("/arango/Supervision/Health/PRMR-a/Status", json!(status));
            assert_eq!(coordinator.status(put, body()).await, 412);
        }

        for server in ["PRMR-x", "CRDN-1", "x%2Fy"] {
            for (method, status) in [("GET", 200), ("PUT", 412)] {
                let request = format!("{method} /_admin/cluster/maintenance/{server}");
                assert_eq!(coordinator.status(&request, body()).await, status, "{request}");
            }
        }

        for body in [
            json!("on"),
            json!({}),
            json!({"mode": "on"}),
            json!({"mode": 1}),
            json!({"mode": "normal", "timeout": "x"}),
            json!({"mode": "normal", "timeout": -1}),
            json!({"mode": "normal", "timeout": 0}),
        ] {
            assert_eq!(coordinator.status(put, Some(body.clone())).await, 400, "{body}");
        }
    }
}
