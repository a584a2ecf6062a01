//! Runs AQL on the coordinator: reads the collections of a query, and does its writes.
//!
//! All documents that a query reads are fetched from the DB-servers first. The query then runs on this copy, once as a
//! trial in which writes are only checked, and, if it writes, a second time for real.

use std::collections::BTreeMap;
use std::sync::Arc;

use agencysh_aql::{Collections, PendingWrite, Query, QueryError, QueryProgress, QueryResult};
use agencysh_store::{ErrorCode, Value};
use axum::http::StatusCode;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use super::Coordinator;
use super::collections::PlannedCollection;
use super::documents::{CollectionAccess, not_emulated};
use super::query_request::QueryRequest;
use super::users::is_users_collection;
use crate::documents::{DocumentError, DocumentWriteOptions};
use crate::web::{ApiError, ApiRequest, ApiResult, unsupported};
use crate::{environment, tasks};

/// A query with everything that it needs, so that it can run twice in the same way.
struct PreparedQuery {
    query: Arc<Query>,
    documents: Arc<Collections>,
    /// The collections that it writes to, by their names in the query.
    targets: BTreeMap<String, PlannedCollection>,
    random_seed: u64,
}

/// One of the two runs of a query.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Pass {
    /// Checks the writes without doing them.
    Trial,
    Real,
}

impl Coordinator {
    /// Computes the whole result of a query.
    pub(super) async fn run_query(&self, request: &ApiRequest, body: &QueryRequest) -> ApiResult<QueryResult> {
        let text = body.text.clone();
        let parameters = body.parameters.clone();
        let query = compute(move || Query::parse(&text, &parameters)).await?;
        let prepared = self.prepare_query(request, query, &body.shards).await?;

        // There are no transactions to roll back, so a trial run has to find errors before the first write.
        let trial = self.execute_query(&prepared, Pass::Trial).await?;
        if body.fail_on_warning
            && let Some(warning) = trial.warnings.first()
        {
            return Err(warning.clone().into());
        }
        if prepared.targets.is_empty() {
            return Ok(trial);
        }

        // The result may be large, so it is freed before the real run builds another one.
        drop(trial);
        self.execute_query(&prepared, Pass::Real).await
    }

    /// Looks up the collections of a query, checks the user's access to them, and fetches the documents that it reads.
    /// Unless `shards` is empty, only those shards are read.
    async fn prepare_query(&self, request: &ApiRequest, query: Query, shards: &[String]) -> ApiResult<PreparedQuery> {
        if !shards.is_empty() && !query.only_scans() {
            return Err(not_emulated(
                "shardIds in queries that write to a collection or take its length",
            ));
        }

        let mut targets = BTreeMap::new();
        for name in query.written_collections() {
            let collection = self
                .collection_for_documents(request, name, CollectionAccess::Write)
                .await?;
            targets.insert(name.clone(), collection);
        }

        // All names are checked first: a read may wait long for a leader.
        let mut sources = Vec::new();
        let mut documents = Collections::new();
        for name in query.read_collections() {
            if is_users_collection(&request.database, name) && shards.is_empty() {
                documents.insert(name.clone(), self.user_documents(request).await?);
            } else {
                let collection = self
                    .collection_for_documents(request, name, CollectionAccess::Read)
                    .await?;
                sources.push((name, collection));
            }
        }

        for (name, collection) in sources {
            let scan = self.scan(&collection, shards);
            documents.insert(name.clone(), self.fail_on_lost_shard(&collection, shards, scan).await?);
        }

        Ok(PreparedQuery {
            query: Arc::new(query),
            documents: Arc::new(documents),
            targets,
            random_seed: environment::random(),
        })
    }

    /// Runs a query once. The evaluator does no I/O: it pauses at each write, and is resumed with the results.
    async fn execute_query(&self, prepared: &PreparedQuery, pass: Pass) -> ApiResult<QueryResult> {
        let query = Arc::clone(&prepared.query);
        let documents = Arc::clone(&prepared.documents);
        // The same seed makes the trial and the real run compute the same values.
        let mut rng = StdRng::seed_from_u64(prepared.random_seed);
        let random = Box::new(move || rng.random());

        let mut progress = compute(move || query.execute(documents, random)).await?;
        loop {
            let write = match progress {
                QueryProgress::Done(result) => return Ok(result),
                QueryProgress::Write(write) => write,
            };
            let collection = &prepared.targets[&write.collection];
            let results = self.write_for_query(collection, &write, pass).await?;
            progress = compute(move || write.resume(results)).await?;
        }
    }

    /// Returns a result for each element, or `None` for an error that the query ignores.
    async fn write_for_query(
        &self,
        collection: &PlannedCollection,
        write: &PendingWrite,
        pass: Pass,
    ) -> ApiResult<Vec<Option<Value>>> {
        let options = DocumentWriteOptions {
            overwrite_mode: write.options.overwrite_mode,
            keep_null: write.options.keep_null,
            merge_objects: write.options.merge_objects,
            check_revisions: !write.options.ignore_revisions,
            return_new: write.needs_documents,
            return_old: write.needs_documents,
            wait_for_sync: write.options.wait_for_sync,
            dry_run: pass == Pass::Trial,
        };

        let writing = self.write_documents(collection, write.kind, &write.elements, options);
        let outcomes = match pass {
            Pass::Trial => self.fail_on_lost_shard(collection, &[], writing).await?,
            // Do not give up on a lost shard here: that would leave the writes half done.
            Pass::Real => writing.await?,
        };
        let results = outcomes.into_iter().map(|outcome| match outcome {
            Ok(result) => Ok(Some(result)),
            Err(_) if write.options.ignore_errors => Ok(None),
            // Status 409, whereas the document API has 412.
            Err(DocumentError::Conflict(_)) => Err(ErrorCode::ArangoConflict.into()),
            Err(error) => Err(error.into()),
        });
        results.collect()
    }
}

/// Runs a step of a query on a thread where it does not delay heartbeats and other requests.
async fn compute<T: Send + 'static>(step: impl FnOnce() -> Result<T, QueryError> + Send + 'static) -> ApiResult<T> {
    let result = tasks::run_blocking(step).await;
    // The outer error is a failure of the thread, and the inner one is the query's own.
    Ok(result.map_err(|error| ApiError::internal(format!("the query has failed: {error}")))??)
}

impl From<QueryError> for ApiError {
    fn from(error: QueryError) -> Self {
        let status = match &error {
            QueryError::Unsupported(construct) => {
                unsupported::note(&format!("{construct} in AQL"));
                StatusCode::NOT_IMPLEMENTED
            }
            QueryError::ResourceLimit(_) => StatusCode::INTERNAL_SERVER_ERROR,
            QueryError::IdAsKey(_) | QueryError::UnknownVariable(_) => StatusCode::NOT_FOUND,
            _ => StatusCode::BAD_REQUEST,
        };
        Self::numbered(status, error.code().number(), error.to_string())
    }
}
