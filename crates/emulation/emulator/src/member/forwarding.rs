//! Cursors and async jobs exist on one coordinator, to which the others forward the requests for them.
//!
//! The upper bits of a cursor or job id hold the number in the coordinator's short id, which changes with each start.

use std::time::Duration;

use agencysh_client::http::MAX_BODY_BYTES;
use agencysh_client::unsupported;
use agencysh_model::{Tree, child_str, paths};
use agencysh_store::{ErrorCode, json};
use axum::body::{Body, Bytes};
use axum::http::HeaderName;
use axum::response::Response;
use percent_encoding::{NON_ALPHANUMERIC, percent_decode, utf8_percent_encode};

use super::{Member, MemberRole};
use crate::environment;
use crate::web::peer_client::PeerRequest;
use crate::web::{ApiError, ApiRequest, ApiResult, response};

/// Timeout of requests that are forwarded to another server.
pub(super) const FORWARD_TIMEOUT: Duration = Duration::from_secs(30);

/// Number of the lower bits of an id, which the coordinator chooses.
const LOCAL_ID_BITS: u32 = 40;

/// Marks a forwarded request. Has the percent-encoded name of its user, or nothing for a superuser.
static USER_HEADER: HeaderName = HeaderName::from_static("x-agencysh-forwarded-user");

/// The smallest id that belongs to a coordinator.
///
/// A server without a short id counts as number 0, which is never assigned.
pub(super) fn first_id(tree: &Tree, coordinator: &str) -> u64 {
    let number = tree.number(&format!("{}/TransactionID", paths::short_id(coordinator)));
    number.unwrap_or(0) << LOCAL_ID_BITS
}

/// A random id that belongs to a coordinator.
pub(crate) fn random_id(tree: &Tree, coordinator: &str) -> u64 {
    first_id(tree, coordinator) | (environment::random() >> (u64::BITS - LOCAL_ID_BITS))
}

/// The coordinator that an id belongs to.
fn owner(tree: &Tree, id: u64) -> Option<&str> {
    let owner_number = id >> LOCAL_ID_BITS;
    for (server, entry) in tree.children(paths::SHORT_IDS) {
        let short_name = child_str(entry, "ShortName").unwrap_or_default();
        let is_coordinator = short_name.starts_with(MemberRole::Coordinator.short_name());
        if is_coordinator && first_id(tree, server) >> LOCAL_ID_BITS == owner_number {
            return Some(server);
        }
    }
    None
}

/// Forwards a request for a cursor or job of another coordinator, and returns `None` for any other request. A request
/// that was forwarded to this coordinator gets its original user back.
pub(super) async fn forward_to_owner(member: &Member, request: &mut ApiRequest) -> Option<ApiResult> {
    let ["_api", "cursor" | "job", id, ..] = request.path.segments()[..] else {
        return None;
    };
    let id = id.parse().ok()?;

    if let Some(user) = request.headers.get(&USER_HEADER) {
        // Only a superuser, such as another coordinator, may act for a user.
        if request.user.is_none() && !user.is_empty() {
            request.user = Some(percent_decode(user.as_bytes()).decode_utf8_lossy().into());
        }
        return None;
    }

    let tree = member.view.tree();
    let owner = owner(&tree, id)?;
    if owner == &*member.id {
        return None;
    }
    Some(send(member, tree.endpoint(owner)?, request).await)
}

/// Repeats a request at the owning coordinator on behalf of its user. Only the method and the path are passed on, not
/// the query or the body.
async fn send(member: &Member, endpoint: &str, request: &ApiRequest) -> ApiResult {
    let user = utf8_percent_encode(request.user.as_deref().unwrap_or_default(), NON_ALPHANUMERIC).to_string();
    let database = request.path.database.as_deref().unwrap_or("_system");
    let forwarded = PeerRequest {
        method: request.method.clone(),
        endpoint,
        target: &format!("/_db/{database}{}", request.path.text),
        header: Some((&USER_HEADER, &user)),
        body: Bytes::new(),
        timeout: FORWARD_TIMEOUT,
        max_response_bytes: MAX_BODY_BYTES as usize,
    };
    let received = member.peers.exchange(forwarded).await;
    let received =
        received.map_err(|error| ApiError::with_detail(ErrorCode::HttpServiceUnavailable, &error.to_string()))?;
    let (mut head, body) = received.into_parts();

    // A cursor's batch is encoded as the client requests now. A job's result was already encoded when it was stored.
    if request.path.text.starts_with("/_api/cursor/")
        && let Ok(batch) = json::parse(&body)
    {
        return Ok(response::value(head.status, &batch));
    }
    // The peer client has passed these entries on already.
    head.headers.remove(unsupported::HEADER);
    Ok(Response::from_parts(head, Body::from(body)))
}
