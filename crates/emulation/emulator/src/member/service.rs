//! The part of a member that is specific to its role.

use std::sync::Arc;

use agencysh_store::ErrorCode;

use super::{Member, MemberConfig, MemberError, MemberRole, Result};
use crate::agent::Storage;
use crate::coordinator::Coordinator;
use crate::dbserver::{DbServer, LogStore, ShardStore, StoreError};
use crate::web::{ApiError, ApiRequest, ApiResult, JwtSecrets};

#[derive(Clone)]
pub(super) enum MemberService {
    DbServer(Arc<DbServer>),
    Coordinator(Arc<Coordinator>),
}

impl MemberService {
    /// Called after the registration. Fails if the data directory cannot be used.
    pub(super) fn new(member: &Arc<Member>, config: &MemberConfig) -> Result<Self> {
        match config.role {
            MemberRole::DbServer => {
                let (logs, shards) =
                    open_stores(&config.storage).map_err(|error| MemberError::Data(Box::new(error)))?;
                let server = DbServer::new(member.clone(), logs, shards, config.timing);
                Ok(Self::DbServer(server))
            }
            MemberRole::Coordinator => {
                let secret = config.authentication.as_ref().map(JwtSecrets::secret).cloned();
                let coordinator = Coordinator::new(member.id.clone(), member.clone(), config, secret);
                Ok(Self::Coordinator(coordinator))
            }
        }
    }

    /// Checks whether the user of a request may send it; only coordinators have users.
    pub(super) fn authorize(&self, request: &ApiRequest) -> ApiResult<()> {
        match self {
            Self::DbServer(_) => Ok(()),
            Self::Coordinator(coordinator) => coordinator.authorize(request),
        }
    }

    /// Fails if there is no database of this name.
    pub(super) async fn check_database(&self, name: &str) -> ApiResult<()> {
        match self {
            Self::DbServer(server) if !server.has_database(name) => Err(ApiError::DatabaseNotFound),
            Self::DbServer(_) => Ok(()),
            Self::Coordinator(coordinator) => coordinator.check_database_after_catch_up(name).await,
        }
    }

    /// Handles an authorized request for an endpoint of this role.
    pub(super) async fn handle(&self, request: ApiRequest) -> ApiResult {
        match self {
            Self::DbServer(_) if request.path.segments()[..] == ["_api", "cluster", "endpoints"] => Err(ApiError::new(
                ErrorCode::NotImplemented,
                "only coordinators list the endpoints",
            )),
            Self::DbServer(_) if request.is_for_coordinators() => Err(ApiError::only_on_coordinators()),
            Self::DbServer(server) => server.respond(request).await,
            Self::Coordinator(coordinator) => coordinator.respond(request).await,
        }
    }

    /// Runs the background tasks of this role. After an error, the server cannot continue.
    pub(super) async fn run_background_tasks(self, config: &MemberConfig) -> Result<()> {
        match self {
            Self::DbServer(server) => server.run().await.map_err(|error| MemberError::Data(Box::new(error))),
            Self::Coordinator(coordinator) => {
                coordinator.remove_unfinished_databases().await;
                coordinator
                    .bootstrap(config.system_replication_factor, &config.version)
                    .await;
                Ok(())
            }
        }
    }
}

/// Opens the replicated logs and the shards of a DB-server.
fn open_stores(storage: &Storage) -> Result<(LogStore, ShardStore), StoreError> {
    Ok(match storage {
        Storage::Disk(directory) => (LogStore::on_disk(directory)?, ShardStore::on_disk(directory)?),
        Storage::Emulated(disk) => (
            LogStore::emulated(disk.logs.clone()),
            ShardStore::emulated(disk.shards.clone()),
        ),
        Storage::Memory => Default::default(),
    })
}
