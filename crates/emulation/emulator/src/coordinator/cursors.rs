//! `/_api/cursor`: starts queries, and hands out their results in batches.
//!
//! A query always runs to its end first, even as a stream, and its cursor holds the remaining rows in memory. Each
//! request takes the cursor out of `Cursors`, and puts it back if rows are left.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh_aql::QueryResult;
use agencysh_os::{LockGuard, lock};
use agencysh_store::{ErrorCode, Value};
use axum::http::StatusCode;
use axum::response::Response;
use serde_json::json;
use tokio::time::Instant;

use super::Coordinator;
use super::documents::reject_transaction;
use super::http_json::success;
use super::query_request::{QueryRequest, retry_not_emulated};
use crate::member::forwarding;
use crate::web::{ApiError, ApiRequest, ApiResult, Routes, response};

pub(super) fn routes() -> Routes<Coordinator> {
    Routes::<Coordinator>::new()
        .post("/_api/cursor", Coordinator::create_cursor)
        .post("/_api/cursor/{id}", async |this, request| {
            this.cursors.next_batch(&request)
        })
        .put("/_api/cursor", async |_, _| Err(missing_id()))
        .delete("/_api/cursor", async |_, _| Err(missing_id()))
        .post("/_api/cursor/{id}/{batch}", async |this, request| {
            this.cursors.next_batch(&request)
        })
        .put("/_api/cursor/{id}", async |this, request| {
            this.cursors.next_batch(&request)
        })
        .delete("/_api/cursor/{id}", async |this, request| this.cursors.delete(&request))
}

fn missing_id() -> ApiError {
    ApiError::invalid_request("the path needs the id of a cursor: /_api/cursor/ID")
}

impl Coordinator {
    async fn create_cursor(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        reject_transaction(&request)?;
        let body = QueryRequest::parse(&request.value().await?.unwrap_or_default())?;

        let start = Instant::now();
        let mut result = self.run_query(&request, &body).await?;
        result.warnings.truncate(body.max_warnings);

        let has_count = body.count && !body.stream;
        let cursor = QueryCursor {
            batch_size: body.batch_size,
            next_batch_id: 1,
            count: if has_count { Some(result.rows.len()) } else { None },
            extra: extra(&result, start.elapsed(), body.full_count),
            is_stream: body.stream,
            remaining: result.rows.into_iter(),
            ttl: body.ttl,
            last_use: Instant::now(),
        };

        // The id is not one of the cluster's unique ids, so that a read does not need a write to the agency.
        let id = forwarding::random_id(&self.view().tree(), &self.id);
        let key = CursorKey::new(&request, &id.to_string());
        Ok(self.cursors.respond_with_batch(key, cursor, StatusCode::CREATED))
    }
}

/// The member `extra` of each batch.
fn extra(result: &QueryResult, duration: Duration, has_full_count: bool) -> Value {
    let statistics = result.statistics;
    let mut stats = json!({
        "writesExecuted": statistics.writes_executed,
        "writesIgnored": statistics.writes_ignored,
        "scannedFull": statistics.scanned,
        "filtered": statistics.filtered,
        "executionTime": duration.as_secs_f64(),
        // These describe indexes, caches and the engine, none of which a query uses here.
        "scannedIndex": 0,
        "cacheHits": 0,
        "cacheMisses": 0,
        "cursorsCreated": 0,
        "cursorsRearmed": 0,
        "documentLookups": 0,
        "seeks": 0,
        "httpRequests": 0,
        "intermediateCommits": 0,
        "peakMemoryUsage": 0,
    });
    if has_full_count {
        stats["fullCount"] = statistics.full_count.unwrap_or(result.rows.len()).into();
    }

    let warnings = result.warnings.iter();
    let warnings = warnings.map(|warning| json!({ "code": warning.code().number(), "message": warning.to_string() }));
    json!({ "warnings": warnings.collect::<Vec<_>>(), "stats": stats }).into()
}

/// Only the user who has created a cursor finds it, and only in the same database.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct CursorKey {
    id: String,
    database: String,
    user: Option<Arc<str>>,
}

impl CursorKey {
    fn new(request: &ApiRequest, id: &str) -> Self {
        Self {
            id: id.to_owned(),
            database: request.database.clone(),
            user: request.user.clone(),
        }
    }
}

struct QueryCursor {
    remaining: std::vec::IntoIter<Value>,
    batch_size: usize,
    next_batch_id: u64,
    /// The number of all rows, if the client has asked for it.
    count: Option<usize>,
    extra: Value,
    /// A stream has `extra` only in its last batch.
    is_stream: bool,
    ttl: Duration,
    last_use: Instant,
}

/// The cursors of a coordinator that have more rows.
#[derive(Default)]
pub(super) struct Cursors(Mutex<BTreeMap<CursorKey, QueryCursor>>);

impl Cursors {
    /// Responds with the next batch. The path may omit the batch id, which is then empty. Any id but the next one is
    /// refused and leaves the cursor as it is, because batches are not kept for retries.
    fn next_batch(&self, request: &ApiRequest) -> ApiResult {
        let (key, cursor) = self.take(request)?;
        let batch = request.path_parameter("batch");
        if !batch.is_empty() && batch.parse() != Ok(cursor.next_batch_id) {
            self.lock_and_expire().insert(key, cursor);
            return Err(retry_not_emulated());
        }
        Ok(self.respond_with_batch(key, cursor, StatusCode::OK))
    }

    fn delete(&self, request: &ApiRequest) -> ApiResult {
        let (key, _) = self.take(request)?;
        Ok(success(StatusCode::ACCEPTED, json!({ "id": key.id })))
    }

    /// Removes the cursor that the path names.
    fn take(&self, request: &ApiRequest) -> ApiResult<(CursorKey, QueryCursor)> {
        reject_transaction(request)?;
        let key = CursorKey::new(request, request.path_parameter("id"));
        let entry = self.lock_and_expire().remove_entry(&key);
        entry.ok_or_else(|| ApiError::from(ErrorCode::CursorNotFound))
    }

    /// Takes a batch from the cursor, and stores the cursor if it has more.
    fn respond_with_batch(&self, key: CursorKey, mut cursor: QueryCursor, status: StatusCode) -> Response {
        let batch: Vec<Value> = cursor.remaining.by_ref().take(cursor.batch_size).collect();
        let has_more = cursor.remaining.len() > 0;

        let mut body = response::object([
            ("error", Value::Bool(false)),
            ("code", Value::Int(status.as_u16().into())),
            ("result", batch.into()),
            ("hasMore", Value::Bool(has_more)),
            ("cached", Value::Bool(false)),
        ]);
        let is_last_batch = !has_more;
        if is_last_batch || !cursor.is_stream {
            body.ensure_object().insert("extra".into(), cursor.extra.clone());
        }
        if let Some(count) = cursor.count {
            body.ensure_object().insert("count".into(), (count as u64).into());
        }

        let mut cursors = self.lock_and_expire();
        if has_more {
            body.ensure_object().insert("id".into(), key.id.as_str().into());
            cursor.next_batch_id += 1;
            let next = cursor.next_batch_id.to_string();
            body.ensure_object().insert("nextBatchId".into(), next.as_str().into());
            cursor.last_use = Instant::now();
            cursors.insert(key, cursor);
        }
        response::value(status, &body)
    }

    /// Drops the expired cursors, and returns the others. Every request does this, so no timer is needed.
    fn lock_and_expire(&self) -> LockGuard<'_, BTreeMap<CursorKey, QueryCursor>> {
        let mut cursors = lock(&self.0);
        cursors.retain(|_, cursor| cursor.last_use.elapsed() < cursor.ttl);
        cursors
    }
}

#[cfg(test)]
mod tests {
    use axum::http::HeaderValue;

    use super::*;
    use crate::coordinator::tests::{TestCluster, parse_request};

    /// Spec: DS23
    #[tokio::test]
    async fn a_cursor_belongs_to_its_user() {
        let coordinator = TestCluster::bootstrapped().coordinator("CRDN-1");
        let body = json!({ "query": "FOR i IN 1..9 RETURN i", "batchSize": 1 });
        let request = |user: &str, line: &str, body| ApiRequest {
            user: Some(user.into()),
            ..parse_request(line, body)
        };
        coordinator
            .respond(request("ann", "POST /_api/cursor", Some(body)))
            .await
            .unwrap();
        let id = coordinator.cursors.lock_and_expire().keys().next().unwrap().id.clone();

        for (method, status) in [("PUT", 200), ("DELETE", 202)] {
            let line = format!("{method} /_api/cursor/{id}");
            for (user, status) in [("bob", 404), ("ann", status)] {
                let response = coordinator.respond(request(user, &line, None)).await.unwrap();
                assert_eq!(response.status(), status, "{user}: {line}");
            }
        }
    }

    #[tokio::test]
    async fn a_query_in_a_stream_transaction_is_not_implemented() {
        let coordinator = TestCluster::bootstrapped().coordinator("CRDN-1");
        let mut request = parse_request("POST /_api/cursor", Some(json!({ "query": "RETURN 1" })));
        request.headers.insert("x-arango-trx-id", HeaderValue::from_static("1"));

        let response = coordinator.respond(request).await.unwrap();
        assert_eq!(response.status(), StatusCode::NOT_IMPLEMENTED);
    }
}
