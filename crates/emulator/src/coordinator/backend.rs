//! Access of a coordinator to the agency and to other servers.

use std::future::Future;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use agencysh_agency::Value;
use agencysh_client::Outcome;
use agencysh_model::Transaction;
use axum::http::{Method, StatusCode};
use serde_json::{Value as Json, json};
use tokio::sync::Mutex;

use super::http_json::unavailable;
use crate::member::{AgencyView, Member, PeerError};
use crate::web::{ApiResult, BoxFuture};

const COMMIT_INDEX_TIMEOUT: Duration = Duration::from_secs(1);

/// In the transient store.
const HEARTBEATS: &str = "/arango/Sync/ServerStates";

/// Status and body.
pub(crate) type PeerResponse = Result<(StatusCode, Value), PeerError>;

/// The agency and the other servers; in tests an in-memory cluster.
pub(crate) trait CoordinatorBackend: Send + Sync + 'static {
    /// The local copy of the agency's tree.
    fn view(&self) -> &AgencyView;

    fn reboot_id(&self) -> u64;

    fn write(&self, transaction: Transaction) -> BoxFuture<'_, ApiResult<Outcome>>;

    /// Reads the agency's current commit index.
    fn commit_index(&self) -> BoxFuture<'_, ApiResult<u64>>;

    /// Reads tree and log of the leading agent.
    fn agency_state(&self) -> BoxFuture<'_, ApiResult<Json>>;

    /// Reads the last heartbeat of each server, by id.
    fn heartbeats(&self) -> BoxFuture<'_, ApiResult<Json>>;

    /// Sends a request to another server and returns status and body.
    fn send<'a>(
        &'a self,
        endpoint: &'a str,
        method: &Method,
        target: &'a str,
        body: Option<&'a Value>,
        timeout: Duration,
    ) -> BoxFuture<'a, PeerResponse>;
}

impl CoordinatorBackend for Member {
    fn view(&self) -> &AgencyView {
        &self.view
    }

    fn reboot_id(&self) -> u64 {
        Member::reboot_id(self)
    }

    fn write(&self, transaction: Transaction) -> BoxFuture<'_, ApiResult<Outcome>> {
        Box::pin(async move { self.agency.write(transaction).await.map_err(|e| unavailable(&e)) })
    }

    fn commit_index(&self) -> BoxFuture<'_, ApiResult<u64>> {
        Box::pin(async move {
            let config = self.agency.client.with_timeout(COMMIT_INDEX_TIMEOUT).config().await;
            let config = config.map_err(|error| unavailable(&error))?;
            Ok(config["commitIndex"].as_u64().unwrap_or_default())
        })
    }

    fn agency_state(&self) -> BoxFuture<'_, ApiResult<Json>> {
        Box::pin(async move { self.agency.client.state().await.map_err(|error| unavailable(&error)) })
    }

    fn heartbeats(&self) -> BoxFuture<'_, ApiResult<Json>> {
        Box::pin(async move {
            let trees = self.agency.client.transient(&[json!([HEARTBEATS])]).await;
            let trees = trees.map_err(|error| unavailable(&error))?;
            Ok(trees
                .first()
                .and_then(|tree| tree.pointer(HEARTBEATS))
                .cloned()
                .unwrap_or_default())
        })
    }

    fn send<'a>(
        &'a self,
        endpoint: &'a str,
        method: &Method,
        target: &'a str,
        body: Option<&'a Value>,
        timeout: Duration,
    ) -> BoxFuture<'a, PeerResponse> {
        Box::pin(self.peers.send_json(endpoint, method.clone(), target, body, timeout))
    }
}

#[derive(Debug, Default)]
pub(super) struct CommitIndexReader {
    /// Number of requests that were started.
    started: AtomicU64,
    /// Number and result of the latest request that has ended.
    last: Mutex<(u64, Option<u64>)>,
}

impl CommitIndexReader {
    /// Returns the result of a request that started after this call, possibly another caller's.
    pub(super) async fn read(&self, request: impl Future<Output = Option<u64>>) -> Option<u64> {
        let before = self.started.load(Ordering::SeqCst);

        let mut last = self.last.lock().await;
        if last.0 <= before {
            let number = self.started.fetch_add(1, Ordering::SeqCst) + 1;
            *last = (number, request.await);
        }
        last.1
    }
}
