//! Decides what a user may do.
//!
//! Access is checked in two steps. `authorize` compares the path of a request with the user's level for a database, and
//! `authorize_documents` checks the level for a collection once that is known. A request without a user passes both.

use agencysh_store::ErrorCode;
use axum::http::Method;

use super::record::{AccessLevel, find_user};
use crate::coordinator::Coordinator;
use crate::coordinator::documents::CollectionAccess;
use crate::coordinator::lookup::SYSTEM_DATABASE;
use crate::web::{ApiError, ApiRequest, ApiResult};

impl Coordinator {
    /// Checks whether the user of a request may send it.
    ///
    /// With few exceptions, the user needs at least read access to the request's database, or is unauthorized.
    /// Administrative requests also need write access, to that database or to `_system`, or are forbidden.
    pub(crate) fn authorize(&self, request: &ApiRequest) -> ApiResult<()> {
        let Some(name) = &request.user else { return Ok(()) };
        let unauthorized = ApiError::Unauthorized { silent: false };
        let Ok(user) = find_user(&self.view().tree(), name) else {
            return Err(unauthorized);
        };

        let is_read = request.is_read();
        // The path is decoded as for the lookup, so that `/%5fapi` is as protected as `/_api`.
        let segments = request.path.decoded_segments();
        let segments: Vec<&str> = segments.iter().map(|segment| &**segment).collect();

        let needs_write_access_to = match segments.as_slice() {
            ["_api", "database", "user"] | ["_open", ..] => return Ok(()),
            // Users may read and change their own account, but not delete it.
            ["_api", "user", own] if **name == **own && request.method != Method::DELETE => {
                return Ok(());
            }
            // The agency dump needs the same rights, because it has the password hashes of all users.
            ["_api", "user", ..]
            | ["_api", "cluster", "agency-dump" | "cluster-info", ..]
            | ["_admin", "support-info"] => Some(SYSTEM_DATABASE),
            // The entries of a shard's log are its documents, and the server's log concerns all databases.
            ["_api" | "_admin", "log", ..] => Some(SYSTEM_DATABASE),
            ["_admin", "cluster", "shardDistribution" | "shardStatistics"] => Some(SYSTEM_DATABASE),
            // Monitoring reads the metrics of all servers through one coordinator.
            ["_admin", "metrics"] | ["_admin", "metrics", "v2"] if is_read => None,
            // The server that `serverId` names sees a superuser, so it cannot check anything itself.
            ["_admin", ..] if request.parameter("serverId").is_some() => Some(SYSTEM_DATABASE),
            ["_admin", ..] | ["_api", "database", ..] if !is_read => Some(SYSTEM_DATABASE),
            // These requests are left to `authorize_documents`.
            ["_api", "collection", _, "truncate" | "responsibleShard"] => None,
            ["_api", "collection" | "index", ..] if !is_read => Some(&*request.database),
            _ => None,
        };

        if user.level(&request.database) == AccessLevel::None {
            return Err(unauthorized);
        }

        match needs_write_access_to {
            Some(database) if user.level(database) < AccessLevel::Rw => Err(ErrorCode::Forbidden.into()),
            _ => Ok(()),
        }
    }

    /// Checks whether the user of a request may read or write the documents of a collection.
    pub(in crate::coordinator) fn authorize_documents(
        &self,
        request: &ApiRequest,
        collection: &str,
        access: CollectionAccess,
    ) -> ApiResult<()> {
        let Some(name) = &request.user else { return Ok(()) };
        let user = find_user(&self.view().tree(), name).map_err(|_| ApiError::Unauthorized { silent: false })?;

        match (user.collection_level(&request.database, collection), access) {
            (AccessLevel::None, _) => Err(ErrorCode::Forbidden.into()),
            (AccessLevel::Ro, CollectionAccess::Write) => Err(ErrorCode::ArangoReadOnly.into()),
            _ => Ok(()),
        }
    }
}
