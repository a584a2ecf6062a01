//! An emulated DB-server: it runs replicated logs and reports to the agency.
//!
//! * `api`: the HTTP API of replicated logs
//! * `engine`: runs all logs of a server
//! * `reports`: reports databases and shards to Current
//! * `log`: one participant of a log, without I/O
//! * `store`: stores the logs, in memory or in a journal

mod api;
mod engine;
mod log;
mod reports;
mod store;

use std::sync::{Arc, Mutex};

use crate::lock;
use crate::member::{Member, MemberTiming};
use crate::web::routes::Segments;
use crate::web::{ApiRequest, ApiResult};
use engine::{LogEngine, LogEngineHandle};

#[cfg(test)]
mod tests;

pub(crate) use store::{LogDisk, LogStore, StoreError};

pub(crate) struct DbServer {
    member: Arc<Member>,
    engine: LogEngineHandle,
    timing: MemberTiming,
    /// Taken by [`Self::run`].
    idle_engine: Mutex<Option<LogEngine>>,
}

impl DbServer {
    pub(crate) fn new(member: Arc<Member>, store: LogStore, timing: MemberTiming) -> Arc<Self> {
        let (handle, engine) = LogEngine::new(Arc::clone(&member), store, timing);
        Arc::new(Self { member, engine: handle, timing, idle_engine: Mutex::new(Some(engine)) })
    }

    pub(crate) fn has_database(&self, name: &str) -> bool {
        let tree = self.member.view.tree();
        tree.children("/arango/Plan/Databases").any(|(planned, _)| planned == name)
    }

    /// Runs the replicated logs until the store fails.
    pub(crate) async fn run(self: Arc<Self>) -> Result<(), StoreError> {
        let engine = lock(&self.idle_engine).take();
        let Some(engine) = engine else { return Ok(()) };
        engine.run().await.inspect_err(|error| {
            let error: &dyn std::error::Error = error;
            tracing::error!(error, "the replicated logs have stopped: cannot store changes");
        })
    }

    /// Handles an authorized request.
    pub(crate) async fn respond(self: &Arc<Self>, request: ApiRequest) -> ApiResult {
        api::ROUTES.respond(Arc::clone(self), Segments::Raw, request).await
    }
}
