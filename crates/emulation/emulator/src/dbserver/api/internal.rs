//! Requests from other DB-servers: `/_api/log/internal`.

use std::sync::Arc;

use agencysh_model::{LogName, ServerId};
use agencysh_store::{DeserializeError, from_value};
use axum::http::StatusCode;
use serde::{Deserialize, Serialize};

use crate::dbserver::DbServer;
use crate::dbserver::engine::{AppendBatch, BatchResponse};
use crate::web::{ApiError, ApiRequest, ApiResult, response};

pub(super) const COMPACT_PATH: &str = "/_api/log/internal/compact";

/// Body of a request to compact a log.
#[derive(Debug, Deserialize, Serialize)]
pub(super) struct CompactRequest {
    /// The receiver. Another server may reuse its port.
    pub(super) to: ServerId,
    #[serde(flatten)]
    pub(super) log: LogName,
}

/// Handles a call from the leader of a log: `append` replicates entries, and `compact` passes on a client's request for
/// compaction.
pub(super) async fn respond(server: Arc<DbServer>, request: ApiRequest) -> ApiResult {
    let body = request.value().await?.unwrap_or_default();

    match request.path_parameter("call") {
        "append" => {
            let batch: AppendBatch = from_value(&body).map_err(invalid_body)?;
            check_receiver(&server, &batch.to)?;

            let batch = BatchResponse {
                responses: server.engine.append(batch).await?,
            };

            let body = serde_json::to_vec(&batch).map_err(|error| ApiError::internal(error.to_string()))?;
            Ok(response::raw_json(body))
        }
        "compact" => {
            let CompactRequest { to, log } = from_value(&body).map_err(invalid_body)?;
            check_receiver(&server, &to)?;
            compact(&server, log).await?;
            Ok(response::empty_with_content_type(StatusCode::OK))
        }
        _ => Err(request.not_implemented()),
    }
}

fn invalid_body(error: DeserializeError) -> ApiError {
    ApiError::invalid_request(format!("invalid body: {error}"))
}

/// Rejects a request that is meant for an earlier owner of this server's port.
pub(super) fn check_receiver(server: &DbServer, to: &ServerId) -> ApiResult<()> {
    if *to == server.member.id {
        Ok(())
    } else {
        Err(ApiError::WrongRecipient)
    }
}

/// Compacts a log on this server.
pub(super) async fn compact(server: &DbServer, log: LogName) -> ApiResult<()> {
    let compacted = server.engine.with_log(log, |running| {
        running.participant.compact();
        Ok(())
    });
    Ok(compacted.await?)
}
