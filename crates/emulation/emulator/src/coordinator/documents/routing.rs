//! Requests to the leaders of shards. They are held while a shard gets a new leader, unless the old one has shut
//! down in an orderly way.

use std::sync::Arc;
use std::time::Duration;

use agencysh_model::{Tree, server_id};
use agencysh_store::{ErrorCode, from_value};
use axum::http::{Method, StatusCode};
use http_body_util::LengthLimitError;
use tokio::task::JoinSet;

use super::Sharding;
use crate::coordinator::Coordinator;
use crate::coordinator::backend::{CoordinatorBackend, PeerResponse};
use crate::coordinator::collections::PlannedCollection;
use crate::documents::{
    DocumentResult, REQUEST_PATH, ShardName, ShardOperation, ShardRefusal, ShardRequest, ShardResponse, to_value,
};
use crate::environment;
use crate::member::PeerError;
use crate::web::{ApiError, ApiResult};

/// The delay between attempts starts at the first value and doubles up to the second.
const FIRST_RETRY_DELAY: Duration = Duration::from_millis(10);
const LAST_RETRY_DELAY: Duration = Duration::from_millis(500);

/// Time for a FAILED server to respond to a query, as it may be back already.
const LOST_SHARD_TIMEOUT: Duration = Duration::from_millis(1500);

impl Coordinator {
    /// Sends requests at the same time. Returns their outcomes in the same order, or the first error. As in
    /// arangod, an error of one shard does not keep the others from executing their part.
    pub(super) async fn ask_shards(
        &self,
        requests: Vec<(ShardName, ShardOperation)>,
    ) -> ApiResult<Vec<Vec<DocumentResult>>> {
        let mut responses = Vec::new();
        let mut tasks = JoinSet::new();
        for (position, (shard, operation)) in requests.into_iter().enumerate() {
            let backend = Arc::clone(&self.backend);
            let timeout = self.timing.forward_timeout;
            environment::spawn_in(&mut tasks, async move {
                let request = ShardRequest { shard, operation };
                let response = tokio::time::timeout(timeout, ask_leader(&*backend, &request, timeout)).await;
                (position, response.unwrap_or_else(|_| Err(no_leader(&request.shard))))
            });
        }

        while let Some(response) = tasks.join_next().await {
            responses.push(response.map_err(|_| ApiError::ShuttingDown)?);
        }
        responses.sort_by_key(|(position, _)| *position);

        // `ask_leader` retries all refusals except the one for the write concern
        responses
            .into_iter()
            .map(|(_, response)| response?.map_err(|_| self.write_concern_error()))
            .collect()
    }

    /// Awaits the requests of a query to the `selected` shards, or to all if there is no selection. Unlike other
    /// requests, these do not wait for a shard whose servers are all FAILED.
    pub(in crate::coordinator) async fn fail_on_lost_shard<T>(
        &self,
        collection: &PlannedCollection,
        selected: &[String],
        requests: impl Future<Output = ApiResult<T>>,
    ) -> ApiResult<T> {
        let shards = Sharding::of(collection)?.select(selected);
        let lost = async {
            loop {
                tokio::time::sleep(LOST_SHARD_TIMEOUT).await;
                let tree = self.view().tree();
                if let Some(shard) = shards.iter().find(|shard| is_lost(&tree, shard)) {
                    return no_leader(shard);
                }
            }
        };

        tokio::select! {
            biased;
            result = requests => result,
            error = lost => Err(error),
        }
    }

    /// The error for a write while too few servers are in sync.
    fn write_concern_error(&self) -> ApiError {
        let detail = "fewer servers of a shard are in sync than its write concern";
        match self.failed_write_concern_status {
            503 => ApiError::with_detail(ErrorCode::ReplicationWriteConcernNotFulfilled, detail),
            _ => ApiError::with_detail(ErrorCode::ArangoReadOnly, detail),
        }
    }
}

/// Returns whether all planned servers of a shard are FAILED.
fn is_lost(tree: &Tree, shard: &ShardName) -> bool {
    let mut servers = tree.strings(&shard.planned_servers()).peekable();
    servers.peek().is_some() && servers.all(|server| tree.server(server_id(server)).is_failed())
}

fn no_leader(shard: &ShardName) -> ApiError {
    let detail = format!("no leader of shard {} has responded", shard.shard);
    ApiError::with_detail(ErrorCode::ClusterBackendUnavailable, &detail)
}

/// Sends a request until a leader of its shard has executed it, or has refused it because the write concern is not met.
/// Fails at once if the leader has shut down.
async fn ask_leader(
    backend: &dyn CoordinatorBackend,
    request: &ShardRequest,
    timeout: Duration,
) -> ApiResult<ShardResponse> {
    let view = backend.view();
    let shard = &request.shard;
    let body = to_value(request);
    let mut delay = FIRST_RETRY_DELAY;

    loop {
        let index = view.index();
        let tree = view.tree();
        if !tree.has(&shard.planned_collection()) {
            return Err(ErrorCode::ArangoDataSourceNotFound.into());
        }

        if let Some(leader) = shard.leader(&tree) {
            // A server withdraws its endpoint in an orderly shutdown, but not in a crash.
            let endpoint = tree.endpoint(leader).ok_or_else(|| no_leader(shard))?;
            let target = format!("{REQUEST_PATH}?to={leader}&index={index}");
            // A suspended leader never responds, so the request is given up as soon as the shard has another leader.
            let response = tokio::select! {
                biased;
                response = backend.send(endpoint, &Method::POST, &target, Some(&body), timeout) => response,
                () = view.wait_until(|tree| shard.leader(tree) != Some(leader)) => continue,
            };
            let response = shard_response(response)?;
            if !matches!(response, Err(ShardRefusal::NotLeader)) {
                return Ok(response);
            }
        }

        tokio::time::sleep(delay).await;
        delay = (delay * 2).min(LAST_RETRY_DELAY);
    }
}

/// Reads a response. A server that is down, starting or shutting down counts as no leader.
///
/// The outer error ends the request. The inner one is a refusal, after which `ask_leader` may try again.
fn shard_response(response: PeerResponse) -> ApiResult<ShardResponse> {
    match response {
        Ok((StatusCode::OK, body)) => from_value(&body).map_err(|error| ApiError::internal(error.to_string())),
        // 403 and 404 come from another server on the leader's former port
        Ok((status, body)) if !matches!(status.as_u16(), 403 | 404 | 503) => {
            let message = agencysh_model::child_str(&body, "errorMessage").unwrap_or_default();
            Err(ApiError::numbered(status, status.as_u16().into(), message))
        }
        Err(error @ PeerError::Codec { .. }) => Err(ApiError::internal(error.to_string())),
        Err(PeerError::BodyUnreadable { source, .. }) if source.is::<LengthLimitError>() => {
            Err(ApiError::internal("the response of a shard is too large"))
        }
        _ => Ok(Err(ShardRefusal::NotLeader)),
    }
}
