//! A coordinator's access to the agency and to other servers.

use std::future::Future;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use agencysh_client::Outcome;
use agencysh_model::{Transaction, paths};
use agencysh_store::{ErrorCode, Value};
use axum::http::{Method, StatusCode};
use serde_json::{Value as Json, json};
use tokio::sync::Mutex;

use super::http_json::unavailable;
use crate::member::{AgencyView, Member, PeerError};
use crate::web::{ApiError, ApiResult, BoxFuture};

const COMMIT_INDEX_TIMEOUT: Duration = Duration::from_secs(1);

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

    /// Reads the leading agent's tree and log.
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
        Box::pin(async move {
            self.agency
                .write(transaction)
                .await
                .map_err(|error| unavailable(&error))
        })
    }

    fn commit_index(&self) -> BoxFuture<'_, ApiResult<u64>> {
        Box::pin(async move {
            let config = self.agency.client.with_timeout(COMMIT_INDEX_TIMEOUT).config().await;
            let config = config.map_err(|error| unavailable(&error))?;
            commit_index_of(&config)
        })
    }

    fn agency_state(&self) -> BoxFuture<'_, ApiResult<Json>> {
        Box::pin(async move { self.agency.client.state().await.map_err(|error| unavailable(&error)) })
    }

    fn heartbeats(&self) -> BoxFuture<'_, ApiResult<Json>> {
        Box::pin(async move {
            let trees = self.agency.client.transient(&[json!([paths::HEARTBEATS])]).await;
            let trees = trees.map_err(|error| unavailable(&error))?;
            Ok(trees
                .first()
                .and_then(|tree| tree.pointer(paths::HEARTBEATS))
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

/// Reads the commit index from the response to `GET /_api/agency/config`.
fn commit_index_of(config: &Json) -> ApiResult<u64> {
    let missing = || ApiError::new(ErrorCode::HttpServiceUnavailable, "the agency reports no commit index");
    config["commitIndex"].as_u64().ok_or_else(missing)
}

/// A completed request for the commit index.
#[derive(Debug, Default)]
struct FinishedRequest {
    /// The requests are numbered from 1 in the order in which they start; 0 means that none has finished.
    number: u64,
    /// `None` if the request failed.
    commit_index: Option<u64>,
}

/// Lets concurrent callers share one request for the agency's commit index.
#[derive(Debug, Default)]
pub(super) struct CommitIndexReader {
    /// Number of requests that were started.
    started: AtomicU64,
    /// Locked during a request, so that other callers wait for its result.
    last: Mutex<FinishedRequest>,
}

impl CommitIndexReader {
    /// Returns the result of a request that started after this call, possibly another caller's.
    pub(super) async fn read(&self, request: impl Future<Output = Option<u64>>) -> Option<u64> {
        // A request that is already under way does not count: it may miss a write that the caller knows of.
        let before = self.started.load(Ordering::SeqCst);

        let mut last = self.last.lock().await;
        if last.number <= before {
            let number = self.started.fetch_add(1, Ordering::SeqCst) + 1;
            let commit_index = request.await;
            *last = FinishedRequest { number, commit_index };
        }

        last.commit_index
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_commit_index_is_an_error() {
        assert_eq!(commit_index_of(&json!({"commitIndex": 7})).ok(), Some(7));
        assert!(commit_index_of(&json!({})).is_err());
    }
}
