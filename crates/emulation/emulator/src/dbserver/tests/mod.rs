//! DB-servers with an agency, but without supervision.

mod endpoints;
mod engine;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use agencysh_client::{AsyncAgencyClient, Outcome};
use agencysh_model::{Transaction, Tree, paths};
use axum::extract::Request;
use axum::http::{Method, StatusCode};
use axum::response::Response;
use serde_json::{Value as Json, json};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::{DbServer, LogStore};
use crate::environment::{self, Environment, ServerNode};
use crate::in_process::test_agency;
use crate::member::{Member, MemberTiming, PeerClient};
use crate::web::listener::{self, ListenerConfig};
use crate::web::{ServerLimits, service};

/// Limit of a request or a wait, in simulated time.
const TEST_TIMEOUT: Duration = Duration::from_secs(300);

/// Has replication version 2.
const DATABASE: &str = "shop";

const POLL_INTERVAL: Duration = Duration::from_millis(10);

const MAX_BODY_BYTES: usize = 64 << 20;

const ABC: [&str; 3] = ["PRMR-a", "PRMR-b", "PRMR-c"];

struct RunningServer {
    endpoint: String,
    node: Arc<ServerNode>,
}

struct DbServerCluster {
    environment: Environment,
    client: AsyncAgencyClient,
    peers: PeerClient,
    stores: BTreeMap<String, LogStore>,
    servers: BTreeMap<String, RunningServer>,
}

impl DbServerCluster {
    /// Starts an agency with [`DATABASE`], and servers.
    async fn start(environment: Environment, servers: &[&str]) -> Self {
        let (_agent, client) = test_agency(&environment).await;
        let mut cluster = Self {
            environment,
            client,
            peers: PeerClient::new(None),
            stores: BTreeMap::new(),
            servers: BTreeMap::new(),
        };

        let database = json!({"id": "7", "name": DATABASE, "replicationVersion": "2"});
        let planned = format!("/arango/Plan/Databases/{DATABASE}");
        cluster.write(Transaction::new().set(planned, database)).await;
        for id in servers {
            cluster.launch(id).await;
        }
        cluster
    }

    /// Starts or restarts a server.
    async fn launch(&mut self, id: &str) {
        let address = self.environment.reserve_address().unwrap();
        let listener = self.environment.listen(&address).unwrap();
        let endpoint = address.endpoint().to_owned();

        let registered = format!("/arango/Current/ServersRegistered/{id}");
        let register = Transaction::new()
            .set(registered, json!({"endpoint": &endpoint}))
            .increment(paths::reboot_id(id));
        self.write(register).await;
        let reboot_id = self.tree().await.number(&paths::reboot_id(id)).unwrap();

        let node = ServerNode::new(self.environment.clone(), address.port());
        let store = self.stores.entry(id.to_owned()).or_default().clone();
        let own_id = id.to_owned();
        let client = self.client.clone();
        node.spawn(async move {
            let member = Arc::new(Member::without_view(&own_id, client.clone()));
            member.adopt_reboot_id(reboot_id);
            environment::spawn(member.view.clone().poll_changes(client));

            let server = DbServer::new(member, store, Default::default(), MemberTiming::default());
            let config = ListenerConfig {
                handler: listener::handler(&server, serve),
                is_peer: Arc::new(|_| true),
                limits: ServerLimits::default(),
                statistics: Arc::default(),
                certificate: None,
            };
            environment::spawn(listener::run(listener, config, CancellationToken::new()));
            server.run().await.unwrap();
        });
        self.servers.insert(id.to_owned(), RunningServer { endpoint, node });
    }

    /// Ends a server. Its store remains.
    async fn kill(&mut self, id: &str) {
        self.servers.remove(id).unwrap().node.kill().await;
    }

    fn suspend(&self, id: &str) {
        self.servers[id].node.suspend();
    }

    fn resume(&self, id: &str) {
        self.servers[id].node.resume();
    }

    async fn write(&self, transaction: Transaction) {
        let response = self.client.write(std::slice::from_ref(&transaction)).await.unwrap();
        assert!(
            matches!(response.outcome(0), Outcome::Applied { .. }),
            "{transaction:?}"
        );
    }

    async fn tree(&self) -> Tree {
        Tree::from(self.client.read(&["/arango"]).await.unwrap())
    }

    /// Waits until a condition on the tree holds.
    async fn wait_until(&self, description: &str, holds: impl Fn(&Tree) -> bool) -> Tree {
        let end = Instant::now() + TEST_TIMEOUT;
        loop {
            let tree = self.tree().await;
            if holds(&tree) {
                return tree;
            }
            let current = tree.get("/arango/Current").map(Json::from).unwrap_or_default();
            assert!(Instant::now() < end, "{description} never came: {current:#}");
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Waits until [`is_operational`] holds.
    async fn wait_until_operational(&self, id: u64, term: u64, generation: u64, servers: &[&str]) -> Tree {
        let description = format!("generation {generation} of log {id} in term {term}");
        self.wait_until(&description, |tree| is_operational(tree, id, term, generation, servers))
            .await
    }

    /// Writes a log to the Plan.
    async fn plan(&self, id: u64, plan: Json) {
        let path = paths::plan_log(DATABASE, id);
        self.write(Transaction::new().set(path, plan).increment(paths::PLAN_VERSION))
            .await;
    }

    async fn send(&self, server: &str, method: Method, path: &str, body: Option<&Json>) -> (StatusCode, Json) {
        let endpoint = &self.servers[server].endpoint;
        let target = format!("/_db/{DATABASE}{path}");
        self.peers
            .send_json(endpoint, method, &target, body, TEST_TIMEOUT)
            .await
            .unwrap()
    }

    async fn get(&self, server: &str, path: &str) -> (StatusCode, Json) {
        self.send(server, Method::GET, path, None).await
    }

    async fn post(&self, server: &str, path: &str, body: Json) -> (StatusCode, Json) {
        self.send(server, Method::POST, path, Some(&body)).await
    }
}

/// An entry of `Plan/ReplicatedLogs`.
fn plan(id: u64, term: u64, leader: Option<(&str, u64)>, generation: u64, servers: &[&str]) -> Json {
    let participants: serde_json::Map<String, Json> = servers.iter().map(|id| ((*id).to_owned(), json!({}))).collect();
    let mut plan = json!({
        "id": id, "currentTerm": {"term": term},
        "participantsConfig": {"generation": generation, "participants": participants,
            "config": {"effectiveWriteConcern": 2, "waitForSync": false}},
        "properties": {"implementation": {"type": "black-hole", "parameters": {}}},
    });
    if let Some((server, reboot_id)) = leader {
        plan["currentTerm"]["leader"] = json!({"serverId": server, "rebootId": reboot_id});
    }
    plan
}

/// The entry of a log in Current.
fn current(tree: &Tree, id: u64) -> Json {
    tree.get(&paths::current_log(DATABASE, id))
        .map(Json::from)
        .unwrap_or_default()
}

/// Returns whether the leader is established in this term and generation, and all servers are operational.
fn is_operational(tree: &Tree, id: u64, term: u64, generation: u64, servers: &[&str]) -> bool {
    let current = current(tree, id);
    let leader = &current["leader"];
    leader["term"] == term
        && leader["leadershipEstablished"] == true
        && leader["committedParticipantsConfig"]["generation"] == generation
        && servers.iter().all(|server| {
            let status = &current["localStatus"][*server];
            status["term"] == term && status["state"] == "ServiceOperational"
        })
}

/// Handles requests without authentication and async jobs.
async fn serve(server: Arc<DbServer>, request: Request) -> Response {
    service::respond(request, MAX_BODY_BYTES, |request| server.respond(request)).await
}
