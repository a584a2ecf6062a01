//! An in-memory cluster for tests: an agency without Raft, and servers with canned responses.

use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh_client::{JwtSecret, Outcome};
use agencysh_model::{Transaction, Tree};
use agencysh_store::store::transaction::{self, TransactionOutcome};
use agencysh_store::{Store, Value};
use axum::body::Bytes;
use axum::http::{Method, StatusCode};
use http_body_util::BodyExt;
use serde_json::{Value as Json, json};

use crate::coordinator::Coordinator;
use crate::coordinator::backend::{CoordinatorBackend, PeerResponse};
use crate::member::{AgencyView, CreationPolicy, MemberConfig, MemberRole, MemberTiming, PeerError};
use crate::web::response::BodyFormat;
use crate::web::{ApiError, ApiRequest, ApiResult, BoxFuture, response};
use crate::{initial_tree, lock};

/// Handles `METHOD target` and a body; returns status and body.
type Server = Box<dyn Fn(&str, &Json) -> (u16, Json) + Send + Sync>;

/// Clones share the cluster.
#[derive(Clone)]
pub(crate) struct TestCluster(Arc<TestClusterInner>);

#[derive(Default)]
struct TestClusterInner {
    view: AgencyView,
    agency: Mutex<Agency>,
    servers: Mutex<BTreeMap<String, Server>>,
    suspended: Mutex<BTreeSet<String>>,
    sent: Mutex<Vec<String>>,
    commit_index_reads: AtomicUsize,
}

#[derive(Default)]
struct Agency {
    store: Store,
    /// Set while coordinators do not see writes.
    frozen: bool,
}

impl TestCluster {
    /// An initialized agency without servers.
    pub(crate) fn bootstrapped() -> Self {
        let cluster = Self(Arc::default());
        cluster.set("/arango", initial_tree());
        cluster
    }

    /// A cluster with registered servers, such as `PRMR-a`, all with status `GOOD`.
    pub(crate) fn with_servers(db_servers: &[&str], coordinators: &[&str]) -> Self {
        let cluster = Self::bootstrapped();
        for (index, id) in db_servers.iter().enumerate() {
            cluster.register(id, "DBServer", index + 1);
        }
        for (index, id) in coordinators.iter().enumerate() {
            cluster.register(id, "Coordinator", index + 1);
        }
        cluster
    }

    /// Registers a server whose short name consists of `role` and `number`.
    fn register(&self, id: &str, role: &str, number: usize) {
        let short_name = format!("{role}{number:04}");
        let endpoint = format!("tcp://{id}:1");
        let short_id = json!({"TransactionID": number, "ShortName": short_name});
        let registered = json!({"endpoint": endpoint, "advertisedEndpoint": ""});
        let health = json!({
            "ShortName": short_name, "Endpoint": endpoint, "Status": "GOOD",
            "SyncStatus": "SERVING", "Version": "3.12.6", "Engine": "rocksdb",
        });

        self.set(&format!("/arango/Plan/{role}s/{id}"), json!("none"));
        self.set(&format!("/arango/Current/{role}s/{id}"), json!("none"));
        self.set(&format!("/arango/Target/MapUniqueToShortID/{id}"), short_id);
        self.set(&format!("/arango/Current/ServersKnown/{id}"), json!({"rebootId": 1}));
        self.set(&format!("/arango/Current/ServersRegistered/{id}"), registered);
        self.set(&format!("/arango/Supervision/Health/{id}"), health);
    }

    pub(crate) fn add_database(&self, name: &str, replication_version: &str) {
        let entry = json!({
            "id": "77", "name": name, "isSystem": false, "sharding": "", "replicationFactor": 2,
            "writeConcern": 1, "replicationVersion": replication_version,
        });
        self.set(&format!("/arango/Plan/Databases/{name}"), entry);
    }

    /// A coordinator that gives simulated servers enough time, and has short timeouts otherwise.
    pub(crate) fn coordinator(&self, id: &str) -> Arc<Coordinator> {
        self.coordinator_with_policy(id, CreationPolicy::default())
    }

    /// As [`Self::coordinator`], with other defaults and limits.
    pub(crate) fn coordinator_with_policy(&self, id: &str, policy: CreationPolicy) -> Arc<Coordinator> {
        self.new_coordinator(id, Duration::from_secs(30), policy)
    }

    /// A coordinator for requests that no server completes.
    pub(crate) fn impatient_coordinator(&self, id: &str) -> Arc<Coordinator> {
        self.new_coordinator(id, Duration::from_millis(500), CreationPolicy::default())
    }

    fn new_coordinator(&self, id: &str, completion_timeout: Duration, creation: CreationPolicy) -> Arc<Coordinator> {
        let timing = MemberTiming {
            removal_retry_delay: Duration::from_millis(2),
            max_removal_attempts: 5,
            completion_timeout,
            probe_timeout: Duration::from_millis(200),
            forward_timeout: Duration::from_millis(500),
            ..MemberTiming::default()
        };

        let defaults = MemberConfig::new(MemberRole::Coordinator, "", Vec::new());
        let config = MemberConfig {
            timing,
            creation,
            ..defaults
        };
        Coordinator::new(id.into(), Arc::new(self.clone()), &config, Some(JwtSecret::random()))
    }

    fn publish(&self, agency: &Agency) {
        if !agency.frozen {
            self.0.view.replace(Tree::new(agency.store.root().clone()));
        }
    }

    fn run(&self, transaction: &Transaction) -> Outcome {
        let mut agency = lock(&self.0.agency);
        match transaction::apply(&mut agency.store, &transaction.to_value()) {
            TransactionOutcome::Applied { .. } => {
                self.publish(&agency);
                Outcome::Applied {
                    index: self.0.view.index(),
                }
            }
            TransactionOutcome::PreconditionFailed { .. } => Outcome::PreconditionFailed,
            _ => Outcome::OperationFailed,
        }
    }

    /// Runs a transaction that must succeed.
    pub(crate) fn apply(&self, transaction: Transaction) {
        let outcome = self.run(&transaction);
        assert!(
            matches!(outcome, Outcome::Applied { .. }),
            "{outcome:?}: {transaction:?}"
        );
    }

    pub(crate) fn set(&self, path: &str, value: Json) {
        self.apply(Transaction::new().set(path, value));
    }

    pub(crate) fn delete(&self, path: &str) {
        self.apply(Transaction::new().delete(path));
    }

    /// Sets `.agency/pool`, which no transaction can change.
    pub(crate) fn set_pool(&self, pool: Json) {
        let mut agency = lock(&self.0.agency);
        let mut root = agency.store.root().clone();
        root.ensure_object()
            .insert(".agency".into(), Value::from(json!({ "pool": pool })));
        agency.store = Store::from_value(root);
        self.publish(&agency);
    }

    /// Hides later writes from coordinators.
    pub(crate) fn freeze(&self) {
        lock(&self.0.agency).frozen = true;
    }

    /// Makes all writes visible again.
    pub(crate) fn thaw(&self) {
        let mut agency = lock(&self.0.agency);
        agency.frozen = false;
        self.publish(&agency);
    }

    pub(crate) fn tree(&self) -> Tree {
        Tree::new(lock(&self.0.agency).store.root().clone())
    }

    /// The value at a path; `null` if there is none.
    pub(crate) fn json(&self, path: &str) -> Json {
        self.tree().get(path).map(Json::from).unwrap_or_default()
    }

    pub(crate) fn has(&self, path: &str) -> bool {
        self.tree().has(path)
    }

    /// The versions of Target, Plan and Current.
    pub(crate) fn versions(&self) -> [u64; 3] {
        let tree = self.tree();
        ["Target", "Plan", "Current"].map(|key| tree.number(&format!("/arango/{key}/Version")).unwrap_or(0))
    }

    /// Sets the handler of a server.
    pub(crate) fn serve(&self, endpoint: &str, handler: impl Fn(&str, &Json) -> (u16, Json) + Send + Sync + 'static) {
        lock(&self.0.servers).insert(endpoint.to_owned(), Box::new(handler));
    }

    /// Makes a server never respond.
    pub(crate) fn suspend(&self, endpoint: &str) {
        lock(&self.0.suspended).insert(endpoint.to_owned());
    }

    /// Number of requests for the commit index.
    pub(crate) fn commit_index_reads(&self) -> usize {
        self.0.commit_index_reads.load(Ordering::SeqCst)
    }

    /// Requests to servers: `endpoint METHOD target`.
    pub(crate) fn sent(&self) -> Vec<String> {
        lock(&self.0.sent).clone()
    }

    /// Simulates other servers until the future is done: after each change, applies the
    /// transactions that `react` returns for the tree.
    pub(crate) async fn simulating<T>(
        &self,
        react: impl Fn(&Tree) -> Option<Transaction>,
        future: impl Future<Output = T>,
    ) -> T {
        let mut changes = self.0.view.changes();
        let simulation = async {
            loop {
                changes.borrow_and_update();
                while let Some(transaction) = react(&self.tree()) {
                    self.apply(transaction);
                    tokio::task::yield_now().await;
                }
                if changes.changed().await.is_err() {
                    std::future::pending::<()>().await;
                }
            }
        };

        tokio::select! {
            biased;
            done = future => done,
            () = simulation => unreachable!("the simulation never ends"),
        }
    }
}

impl CoordinatorBackend for TestCluster {
    fn view(&self) -> &AgencyView {
        &self.0.view
    }

    fn reboot_id(&self) -> u64 {
        1
    }

    fn write(&self, transaction: Transaction) -> BoxFuture<'_, ApiResult<Outcome>> {
        Box::pin(async move { Ok(self.run(&transaction)) })
    }

    fn commit_index(&self) -> BoxFuture<'_, ApiResult<u64>> {
        Box::pin(async {
            let index = self.0.view.index();
            self.0.commit_index_reads.fetch_add(1, Ordering::SeqCst);
            // Waits so that other tasks can join this request.
            for _ in 0..10 {
                tokio::task::yield_now().await;
            }
            Ok(index)
        })
    }

    fn agency_state(&self) -> BoxFuture<'_, ApiResult<Json>> {
        let state = json!({ "index": 1, "term": 1, "agency": self.json("/"), "log": [] });
        Box::pin(std::future::ready(Ok(state)))
    }

    /// This agency has no transient store, so tests write heartbeats into the tree.
    fn heartbeats(&self) -> BoxFuture<'_, ApiResult<Json>> {
        Box::pin(std::future::ready(Ok(self.json("/arango/Sync/ServerStates"))))
    }

    fn send<'a>(
        &'a self,
        endpoint: &'a str,
        method: &Method,
        target: &'a str,
        body: Option<&'a Value>,
        _timeout: Duration,
    ) -> BoxFuture<'a, PeerResponse> {
        lock(&self.0.sent).push(format!("{endpoint} {method} {target}"));
        if lock(&self.0.suspended).contains(endpoint) {
            return Box::pin(std::future::pending());
        }

        let body = body.map(Json::from).unwrap_or_default();
        let response = match lock(&self.0.servers).get(endpoint) {
            Some(server) => {
                let (status, body) = server(&format!("{method} {target}"), &body);
                Ok((StatusCode::from_u16(status).unwrap(), Value::from(body)))
            }
            None => Err(PeerError::Timeout {
                endpoint: endpoint.to_owned(),
            }),
        };
        Box::pin(std::future::ready(response))
    }
}

/// Parses `METHOD target`, such as `PUT /_db/d/_api/log?x=y`.
pub(crate) fn parse_request(request: &str, body: Option<Json>) -> ApiRequest {
    let (method, target) = request.split_once(' ').unwrap();
    let body = body.map_or_else(Bytes::new, |body| body.to_string().into());
    ApiRequest::for_test(method, target, body)
}

impl Coordinator {
    /// Handles a request and returns status and body; an empty body becomes `null`.
    pub(crate) async fn send(self: &Arc<Self>, request: &str, body: Option<Json>) -> (u16, Json) {
        let response = self.respond(parse_request(request, body)).await;
        let response = response.unwrap_or_else(ApiError::into_response);
        let response = response::encode(response, BodyFormat::Json);

        let status = response.status().as_u16();
        let body = response.into_body().collect().await.unwrap().to_bytes();
        let body = if body.is_empty() {
            Json::Null
        } else {
            serde_json::from_slice(&body).unwrap()
        };

        let code = body.get("code").and_then(Json::as_u64);
        assert!(code.is_none_or(|code| code == u64::from(status)), "{request}: {body}");
        (status, body)
    }

    pub(crate) async fn status(self: &Arc<Self>, request: &str, body: Option<Json>) -> u16 {
        self.send(request, body).await.0
    }
}
