//! DB-servers with an agency, but without supervision.

mod endpoints;
mod engine;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::extract::Request;
use axum::http::{Method, StatusCode};
use axum::response::Response;
use serde_json::{Value as Json, json};
use tokio::net::TcpListener;

use super::{DbServer, LogStore};
use crate::EmbeddedAgency;
use crate::member::{Member, MemberAgency, MemberTiming, PeerClient, Suspension};
use crate::tasks::BackgroundTasks;
use crate::web::listener::{self, ListenerConfig};
use crate::web::{ServerLimits, service};
use agencysh_client::http::Endpoint;
use agencysh_client::{AgencyClient, ClientOptions, Deadline, Outcome};
use agencysh_model::{Transaction, Tree, paths};

/// Long enough for a busy machine.
const TEST_TIMEOUT: Duration = Duration::from_secs(60);

/// Has replication version 2.
const DATABASE: &str = "shop";

struct RunningServer {
    endpoint: String,
    member: Arc<Member>,
    deadline: Deadline,
    tasks: BackgroundTasks,
}

impl RunningServer {
    async fn end(self) {
        self.deadline.interrupt();
        self.tasks.shutdown.cancel();
        self.member.suspension.resume();
        self.tasks.join_or_abort(TEST_TIMEOUT).await;
    }
}

struct DbServerCluster {
    agency: EmbeddedAgency,
    client: AgencyClient,
    writer: MemberAgency,
    peers: PeerClient,
    stores: BTreeMap<String, LogStore>,
    servers: BTreeMap<String, RunningServer>,
    timing: MemberTiming,
}

fn client(agency: &EmbeddedAgency, deadline: Deadline) -> AgencyClient {
    let endpoints = agency.endpoints();
    let endpoints = endpoints.iter().map(|url| Endpoint::parse(url).unwrap()).collect();
    AgencyClient::new(ClientOptions { endpoints, ..ClientOptions::default() }, deadline).unwrap()
}

impl DbServerCluster {
    /// Starts an agency with [`DATABASE`], and servers.
    async fn start(servers: &[&str]) -> Self {
        Self::start_with(servers, MemberTiming::default()).await
    }

    async fn start_with(servers: &[&str], timing: MemberTiming) -> Self {
        let starting = tokio::task::spawn_blocking(|| EmbeddedAgency::start(1).unwrap());
        let agency = starting.await.unwrap();
        let client = client(&agency, Deadline::after(None));
        let writer = MemberAgency::start(client.clone(), Suspension::default());
        let mut cluster = Self {
            agency,
            client,
            writer,
            peers: PeerClient::new(None, crate::partition::Link::default()),
            stores: BTreeMap::new(),
            servers: BTreeMap::new(),
            timing,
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
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let endpoint = format!("tcp://{}", listener.local_addr().unwrap());
        let deadline = Deadline::after(None);
        let client = client(&self.agency, deadline.clone());
        let suspension = Suspension::default();
        let agency = MemberAgency::start(client.clone(), suspension);
        let member = Arc::new(Member::without_view(id, agency));
        let registered = format!("/arango/Current/ServersRegistered/{id}");
        let register = Transaction::new()
            .set(registered, json!({"endpoint": &endpoint}))
            .increment(paths::reboot_id(id));
        self.write(register).await;
        let reboot_id = self.tree().await.number(&paths::reboot_id(id)).unwrap();
        member.adopt_reboot_id(reboot_id);
        let store = self.stores.entry(id.to_owned()).or_default().clone();
        let server = DbServer::new(member.clone(), store, self.timing);
        let tasks = BackgroundTasks::default();
        let site = ListenerConfig {
            handler: listener::handler(&server, serve),
            is_peer: Arc::new(|_| true),
            limits: ServerLimits::default(),
            statistics: Arc::default(),
            certificate: None,
        };
        tasks.spawn_graceful(listener::run(listener, site, tasks.shutdown.clone()));
        tasks.spawn(async move { server.run().await.unwrap() });
        let (view, suspension) = (member.view.clone(), member.suspension.clone());
        tasks.spawn_graceful(async move { view.poll_changes(client, suspension).await });
        self.servers.insert(id.to_owned(), RunningServer { endpoint, deadline, tasks, member });
    }

    /// Stops a server. Its store remains.
    async fn kill(&mut self, id: &str) {
        self.servers.remove(id).unwrap().end().await;
    }

    fn suspend(&self, id: &str) {
        self.servers[id].member.suspension.suspend();
    }

    fn resume(&self, id: &str) {
        self.servers[id].member.suspension.resume();
    }

    async fn write(&self, transaction: Transaction) {
        let outcome = self.writer.write(transaction.clone()).await.unwrap();
        assert!(matches!(outcome, Outcome::Applied { .. }), "{transaction:?}");
    }

    async fn tree(&self) -> Tree {
        let client = self.client.clone();
        let read = tokio::task::spawn_blocking(move || client.read(&["/arango"]).unwrap());
        Tree::from(read.await.unwrap())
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
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }

    /// Writes a log to the Plan.
    async fn plan(&self, id: u64, plan: Json) {
        let path = paths::plan_log(DATABASE, id);
        self.write(Transaction::new().set(path, plan).increment(paths::PLAN_VERSION)).await;
    }

    async fn send(
        &self,
        server: &str,
        method: Method,
        path: &str,
        body: Option<&Json>,
    ) -> (StatusCode, Json) {
        let endpoint = &self.servers[server].endpoint;
        let target = format!("/_db/{DATABASE}{path}");
        self.peers.send_json(endpoint, method, &target, body, TEST_TIMEOUT).await.unwrap()
    }

    async fn get(&self, server: &str, path: &str) -> (StatusCode, Json) {
        self.send(server, Method::GET, path, None).await
    }

    async fn end(mut self) {
        for (_, server) in std::mem::take(&mut self.servers) {
            server.end().await;
        }
        self.client.deadline().interrupt();
        let agency = self.agency;
        tokio::task::spawn_blocking(move || agency.shutdown()).await.unwrap();
    }
}

/// An entry of `Plan/ReplicatedLogs`.
fn plan(
    id: u64,
    term: u64,
    leader: Option<(&str, u64)>,
    generation: u64,
    servers: &[&str],
) -> Json {
    let participants: serde_json::Map<String, Json> =
        servers.iter().map(|id| ((*id).to_owned(), json!({}))).collect();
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
    tree.get(&paths::current_log(DATABASE, id)).map(Json::from).unwrap_or_default()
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
    service::respond(request, 64 << 20, |request| server.respond(request)).await
}
