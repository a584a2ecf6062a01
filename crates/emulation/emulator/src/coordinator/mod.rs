//! HTTP API of an emulated coordinator.
//!
//! A coordinator reads its local copy of the agency's tree and changes the cluster through agency transactions only.
//! The only state of its own is a block of unique ids and the cursors of its clients.
//!
//! * `backend`: access to the agency and to other servers
//! * `bootstrap`: the system collections of a new cluster
//! * `catalogs`: empty lists of graphs, views and the like
//! * `cluster`: `/_admin/cluster` and `/_api/cluster`: health, jobs, maintenance
//! * `collections`: `/_api/collection`
//! * `cursors`: `/_api/cursor`
//! * `databases`: `/_api/database`
//! * `documents`: `/_api/document`
//! * `http_json`: JSON bodies of requests, responses and errors
//! * `ids`: ids that are unique in the cluster
//! * `logs`: `/_api/log`: replicated logs
//! * `lookup`: finds servers and databases in the tree
//! * `queries`: runs AQL
//! * `query_request`: the body of a request for a query
//! * `replication`: `/_api/replication`: the inventory of a database
//! * `users`: login, `/_api/user`, access levels

mod backend;
mod bootstrap;
mod catalogs;
mod cluster;
mod collections;
mod cursors;
mod databases;
mod documents;
mod http_json;
mod ids;
mod logs;
mod lookup;
mod queries;
mod query_request;
mod replication;
mod users;

#[cfg(test)]
mod tests;

use std::sync::{Arc, LazyLock};
use std::time::Duration;

use agencysh_client::{JwtSecret, Outcome};
use agencysh_model::{ServerId, Transaction, Tree};
use agencysh_store::ErrorCode;
use axum::http::Method;
use serde_json::{Map, Value as Json, json};
use tokio::task::JoinSet;

use self::backend::{CommitIndexReader, CoordinatorBackend, PeerResponse};
use self::cursors::Cursors;
use self::http_json::{not_found, request_timeout};
use self::ids::ReservedIds;
use self::lookup::SYSTEM_DATABASE;
use super::member::{AgencyView, CreationPolicy, MemberConfig, MemberTiming};
use super::web::routes::Segments;
use super::web::{ApiError, ApiRequest, ApiResult, Routes};
use crate::environment;

pub(crate) use users::AgencyUsers;

/// Maximum number of attempts to write a change while others are changing the same part of the tree.
const MAX_WRITE_ATTEMPTS: usize = 100;

/// Time for DB-servers to remove their reports of something that was dropped. A server that takes longer may be
/// suspended, so the coordinator then removes its reports.
const DROP_REPORT_TIMEOUT: Duration = Duration::from_secs(1);

/// Longest wait for a change of the tree between two attempts.
const NEWER_TREE_TIMEOUT: Duration = Duration::from_secs(1);

static ROUTES: LazyLock<Routes<Coordinator>> = LazyLock::new(|| {
    cluster::routes()
        .merge(catalogs::routes())
        .merge(collections::routes())
        .merge(cursors::routes())
        .merge(databases::routes())
        .merge(documents::routes())
        .merge(logs::routes())
        .merge(users::routes())
        .get("/_api/replication/clusterInventory", Coordinator::inventory)
        .any("/_admin/deployment/id", async |this, _| this.deployment_id())
        .any("/_admin/support-info", async |this, _| this.support_info())
        .fallback(async |_, request| Err(fallback_error(&request)))
});

/// One server's response to a request that was sent to several.
struct ProbeResult {
    id: String,
    endpoint: String,
    response: PeerResponse,
}

/// The coordinator-specific part of a cluster member.
pub(crate) struct Coordinator {
    id: ServerId,
    backend: Arc<dyn CoordinatorBackend>,
    timing: MemberTiming,
    policy: CreationPolicy,
    /// See [`MemberConfig::system_replication_factor`].
    system_replication_factor: Option<usize>,
    /// See [`MemberConfig::failed_write_concern_status`].
    failed_write_concern_status: u16,
    /// Signs the session tokens of users; `None` without authentication.
    session_secret: Option<JwtSecret>,
    reserved_ids: ReservedIds,
    commit_index: CommitIndexReader,
    cursors: Cursors,
}

impl Coordinator {
    pub(crate) fn new(
        id: ServerId,
        backend: Arc<dyn CoordinatorBackend>,
        config: &MemberConfig,
        session_secret: Option<JwtSecret>,
    ) -> Arc<Self> {
        Arc::new(Self {
            id,
            backend,
            timing: config.timing,
            policy: config.creation,
            system_replication_factor: config.system_replication_factor,
            failed_write_concern_status: config.failed_write_concern_status,
            session_secret,
            reserved_ids: ReservedIds::default(),
            commit_index: CommitIndexReader::default(),
            cursors: Cursors::default(),
        })
    }

    /// Handles an authorized request.
    pub(crate) async fn respond(self: &Arc<Self>, request: ApiRequest) -> ApiResult {
        self.prepare(&request).await?;
        let location = collections::location(&request);
        let mut response = ROUTES.respond(Arc::clone(self), Segments::Decoded, request).await?;
        if let Some(location) = location
            && response.status().is_success()
        {
            response.headers_mut().insert(axum::http::header::LOCATION, location);
        }
        Ok(response)
    }

    /// Except for the most frequent requests, brings the local tree up to date, so that a client sees what it has
    /// changed through another coordinator. Then rejects the request if its database does not exist, or if it would
    /// change a database, collection or index while the cluster is read-only.
    async fn prepare(&self, request: &ApiRequest) -> ApiResult<()> {
        let segments = request.path.decoded_segments();
        let segments: Vec<&str> = segments.iter().map(|segment| &**segment).collect();
        match segments[..] {
            // Inserts skip the catch-up: they are frequent, and only the log's leader accepts them. See `forward`.
            ["_api", "log", _, "insert" | "multi-insert"] => {}
            // Requests for documents are frequent too; see `collection_for_documents`.
            ["_api", "document" | "cursor", ..] => {}
            ["_admin" | "_api" | "_open", ..] => self.catch_up().await,
            _ => return Ok(()),
        }

        self.check_database(&request.database)?;
        let tree = self.view().tree();
        match segments[..] {
            // These requests concern documents: see `collection_for_documents`.
            ["_api", "collection", _, "truncate" | "responsibleShard"] => Ok(()),
            ["_api", "collection" | "database" | "index", ..] if !request.is_read() && tree.is_read_only() => {
                Err(ErrorCode::Forbidden.into())
            }
            _ => Ok(()),
        }
    }

    /// As [`Self::check_database`], but does not miss a database that another coordinator has just created.
    pub(crate) async fn check_database_after_catch_up(&self, name: &str) -> ApiResult<()> {
        if self.check_database(name).is_err() {
            self.catch_up().await;
        }
        self.check_database(name)
    }

    fn check_database(&self, name: &str) -> ApiResult<()> {
        // `_system` always exists, even before the agency is initialized.
        if name == SYSTEM_DATABASE || lookup::complete_database(&self.view().tree(), name).is_some() {
            Ok(())
        } else {
            Err(ApiError::DatabaseNotFound)
        }
    }

    /// Waits until the local tree has everything that is committed now.
    async fn catch_up(&self) {
        let request = async {
            let index = self.backend.commit_index().await;
            index
                .inspect_err(|error| log_debug!("using a possibly stale tree error={error}"))
                .ok()
        };
        if let Some(index) = self.commit_index.read(request).await {
            self.view().catch_up(index).await;
        }
    }

    fn view(&self) -> &AgencyView {
        self.backend.view()
    }

    /// Runs a transaction and waits until the local tree has it. Returns false if a precondition
    /// failed.
    async fn write(&self, transaction: Transaction) -> ApiResult<bool> {
        if transaction.is_empty() {
            return Ok(true);
        }

        match self.backend.write(transaction).await? {
            Outcome::Applied { index } => {
                self.view().catch_up(index).await;
                Ok(true)
            }
            Outcome::PreconditionFailed => Ok(false),
            Outcome::Forbidden | Outcome::OperationFailed => {
                Err(ApiError::internal("the agency rejected the transaction"))
            }
        }
    }

    /// Runs the transaction that `prepare` builds from the local tree, and returns the value that `prepare` returned
    /// alongside. If a precondition fails, tries again with a newer tree.
    async fn read_and_write<T>(&self, prepare: impl Fn(&Tree) -> ApiResult<(Transaction, T)>) -> ApiResult<T> {
        for _ in 0..MAX_WRITE_ATTEMPTS {
            let index = self.view().index();
            let (transaction, value) = prepare(&self.view().tree())?;
            if self.write(transaction).await? {
                return Ok(value);
            }
            self.wait_for_newer_tree(index).await;
        }

        let message = "conflict: others changed the same part of the agency in each attempt";
        Err(ApiError::new(ErrorCode::ArangoConflict, message))
    }

    /// Sends `GET target` to servers, given by id and endpoint, at the same time.
    async fn probe_all(&self, servers: Vec<(String, String)>, target: &str) -> Vec<ProbeResult> {
        let mut probes = JoinSet::new();
        for (id, endpoint) in servers {
            let backend = Arc::clone(&self.backend);
            let target = target.to_owned();
            let timeout = self.timing.probe_timeout;
            environment::spawn_in(&mut probes, async move {
                let response = backend.send(&endpoint, &Method::GET, &target, None, timeout).await;
                ProbeResult { id, endpoint, response }
            });
        }
        probes.join_all().await
    }

    /// Properties of a database or collection while this coordinator creates it.
    fn building_attributes(&self) -> Map<String, Json> {
        http_json::object(json!({
            "isBuilding": true,
            "coordinator": &*self.id,
            "coordinatorRebootId": self.backend.reboot_id(),
        }))
    }

    /// Waits briefly for a tree newer than `index`.
    async fn wait_for_newer_tree(&self, index: u64) {
        let newer = self.view().wait_for_index(index + 1);
        // A timeout is not an error: the caller tries again with the current tree.
        let _ = tokio::time::timeout(NEWER_TREE_TIMEOUT, newer).await;
    }

    /// Calls `find` for each new tree until it returns something or the timeout expires.
    async fn wait_for<T>(&self, timeout: Duration, mut find: impl FnMut(&Tree) -> Option<T>) -> Option<T> {
        let mut changes = self.view().changes();
        let waiting = async {
            loop {
                // The changes are marked as seen before the tree is read, so that none is missed.
                changes.borrow_and_update();
                if let Some(value) = find(&self.view().tree()) {
                    return Some(value);
                }
                changes.changed().await.ok()?;
            }
        };
        tokio::time::timeout(timeout, waiting).await.ok().flatten()
    }

    /// Waits until the tree satisfies a condition. Returns false if the timeout expires first.
    async fn wait_for_condition(&self, timeout: Duration, condition: impl Fn(&Tree) -> bool) -> bool {
        let find = |tree: &Tree| if condition(tree) { Some(()) } else { None };
        self.wait_for(timeout, find).await.is_some()
    }

    /// Waits until supervision and DB-servers have done something, or have reported an error. After the
    /// timeout, fails with status 408 and `message`.
    async fn wait_for_result(
        &self,
        message: impl Into<String>,
        result: impl Fn(&Tree) -> Option<ApiResult<()>>,
    ) -> ApiResult<()> {
        let result = self.wait_for(self.timing.completion_timeout, result).await;
        result.ok_or_else(|| request_timeout(message))?
    }

    /// As [`Self::wait_for_result`], until a condition holds.
    async fn wait_until(&self, message: impl Into<String>, condition: impl Fn(&Tree) -> bool) -> ApiResult<()> {
        if self.wait_for_condition(self.timing.completion_timeout, condition).await {
            Ok(())
        } else {
            Err(request_timeout(message))
        }
    }
}

/// The error for a path without a route.
///
/// It tells apart a path that is wrong from a part of ArangoDB's API that is not emulated.
fn fallback_error(request: &ApiRequest) -> ApiError {
    let path = &request.path.text;
    let segments = request.path.decoded_segments();
    let segments: Vec<&str> = segments.iter().map(|segment| &**segment).collect();

    match segments[..] {
        ["_admin", "cluster", "rebalanceShards" | "vpackSortMigration", ..]
        | ["_api", "cluster", "agency-cache" | "cluster-info"] => request.not_implemented(),
        ["_admin", "cluster"] => ApiError::new(
            ErrorCode::HttpSuperfluousSuffices,
            "expecting /_admin/cluster/<command>",
        ),
        ["_admin", "cluster", ..] => ApiError::invalid_request(format!("unknown command '{path}'")),
        ["_api", "cluster" | "database" | "index" | "user", ..] => unknown_path(path),
        [
            "_api",
            "aqlfunction" | "batch" | "control_pseudo" | "cursor" | "edges" | "explain" | "export" | "gharial"
            | "import" | "query" | "query-cache" | "replication" | "simple" | "tasks" | "transaction" | "traversal"
            | "ttl" | "view" | "wal",
            ..,
        ] => documents_not_supported(path),
        _ => request.not_implemented(),
    }
}

fn unknown_path(path: &str) -> ApiError {
    not_found(format!("unknown path '{path}'"))
}

fn documents_not_supported(path: &str) -> ApiError {
    ApiError::new(
        ErrorCode::NotImplemented,
        format!(
            "'{path}' not implemented: this server emulates how a cluster coordinates itself, \
             and has only the basic operations on documents"
        ),
    )
}
