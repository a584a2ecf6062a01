//! An emulated DB-server: it has shards, runs replicated logs, and reports to the agency.
//!
//! * `api`: the HTTP API of replicated logs and shards
//! * `engine`: runs all logs of a server
//! * `reports`: reports databases, and the shards of logs, to Current
//! * `log`: one participant of a log, without I/O
//! * `shards`: shards with replication version 1
//! * `store`: stores logs and shards, in memory or in a journal

mod api;
mod engine;
mod log;
mod reports;
mod shards;
mod store;

#[cfg(test)]
mod tests;

use std::sync::{Arc, Mutex};

use agencysh_model::paths;

use self::engine::{LogEngine, LogEngineHandle};
use self::shards::LocalShards;
use crate::lock;
use crate::member::{Member, MemberTiming};
use crate::web::routes::Segments;
use crate::web::statistics::Metric;
use crate::web::{ApiRequest, ApiResult};

pub(crate) use api::log_name;
pub(crate) use store::{LogDisk, LogStore, ShardDisk, ShardStore, StoreError};

pub(crate) struct DbServer {
    member: Arc<Member>,
    engine: LogEngineHandle,
    shards: LocalShards,
    timing: MemberTiming,
    /// Taken by [`Self::run`].
    idle_engine: Mutex<Option<LogEngine>>,
}

impl DbServer {
    pub(crate) fn new(member: Arc<Member>, logs: LogStore, shards: ShardStore, timing: MemberTiming) -> Arc<Self> {
        let (handle, engine) = LogEngine::new(Arc::clone(&member), logs, timing);
        let shards = LocalShards::new(Arc::clone(&member), shards, timing);
        Arc::new(Self {
            member,
            engine: handle,
            shards,
            timing,
            idle_engine: Mutex::new(Some(engine)),
        })
    }

    pub(crate) fn has_database(&self, name: &str) -> bool {
        let tree = self.member.view.tree();
        tree.children(paths::PLAN_DATABASES).any(|(planned, _)| planned == name)
    }

    pub(crate) fn dropped_followers_metric(&self) -> Metric {
        Metric {
            name: "arangodb_dropped_followers_total",
            help: "Followers that were dropped during a write",
            value: self.shards.dropped_followers() as f64,
        }
    }

    /// Runs the replicated logs and the shards until a store fails.
    pub(crate) async fn run(self: Arc<Self>) -> Result<(), StoreError> {
        let engine = lock(&self.idle_engine).take();
        let Some(engine) = engine else { return Ok(()) };

        let result = tokio::select! {
            biased;
            result = engine.run() => result,
            result = self.shards.run() => result,
        };
        result.inspect_err(|error| {
            let error: &dyn std::error::Error = error;
            log_error!("the server stops: cannot store changes error={error:?}");
        })
    }

    /// Handles an authorized request.
    pub(crate) async fn respond(self: &Arc<Self>, request: ApiRequest) -> ApiResult {
        api::ROUTES.respond(Arc::clone(self), Segments::Raw, request).await
    }
}
