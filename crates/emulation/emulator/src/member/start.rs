//! Startup and shutdown of a member.
//!
//! `start` returns once the server id is known, and leaves the rest to two tasks: one joins the cluster, and the other
//! accepts connections as soon as the member is ready. The owner of the `MemberHandle` learns the result from
//! `wait_serving` or `failed`.

use std::sync::Arc;
use std::time::Duration;

use agencysh_model::paths::CURRENT_VERSION;
use agencysh_model::{STATUS_SERVING, STATUS_SHUTDOWN, Transaction};

use super::agency::{RetryingAgency, connect};
use super::forwarding::first_id;
use super::heartbeat::{self, HeartbeatSender};
use super::http::{self, RegisteredMember, RunningMember, ShutdownMode};
use super::registration::MemberIdentity;
use super::service::MemberService;
use super::{
    AgencyView, Member, MemberAgency, MemberConfig, MemberError, MemberRole, PeerClient, Result, join, registration,
};
use crate::coordinator::AgencyUsers;
use crate::tasks::run_blocking;
use crate::web::{Listener, ListenerConfig, listener};

/// Time limit for writing the shutdown to the agency.
const UNREGISTER_TIMEOUT: Duration = Duration::from_secs(5);
/// Tasks that run longer than this after a shutdown are aborted.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(3);

/// A running member. Dropping the handle does not stop it.
pub(crate) struct MemberHandle {
    url: String,
    identity: Arc<MemberIdentity>,
    running: Arc<RunningMember>,
}

/// Starts a member on `listener`. It responds once it is ready, or at once with `early_connections`.
pub(crate) async fn start(listener: Listener, config: MemberConfig) -> Result<MemberHandle> {
    let url = listener
        .url(&config.endpoint, config.certificate.is_some())
        .map_err(MemberError::Listener)?;

    let storage = config.storage.clone();
    let role = config.role;
    let identity = run_blocking(move || MemberIdentity::load(&storage, role)).await;
    let identity = Arc::new(identity.map_err(|_| MemberError::ShuttingDown)??);
    let running = Arc::new(RunningMember::new(identity.id.clone(), config));

    let tasks = &running.tasks;
    tasks.spawn_graceful(listen(listener, running.clone()));
    tasks.spawn(join_and_report(running.clone(), identity.clone()));
    Ok(MemberHandle { url, identity, running })
}

/// A real arangod opens its port only when it is ready. Ours is open already, so connections wait in its backlog.
async fn listen(listener: Listener, running: Arc<RunningMember>) {
    let config = listener_config(&running);
    let shutdown = running.tasks.shutdown.clone();
    let mut readiness = running.is_ready.subscribe();
    let is_early = running.config.early_connections;
    // This task lives as long as the port is open, and needs no reference of its own to the member's state.
    drop(running);

    let ready = async move { readiness.wait_for(|is_ready| *is_ready || is_early).await.is_ok() };
    if shutdown.run_until_cancelled(ready).await == Some(true) {
        listener::run(listener, config, shutdown).await;
    }
}

/// Runs [`join_and_serve`] and publishes its result.
async fn join_and_report(running: Arc<RunningMember>, identity: Arc<MemberIdentity>) {
    let result = join_and_serve(&running, &identity).await;
    if result.is_ok() {
        log_info!("{} serves at {}", identity.id, running.config.endpoint);
    }

    // The task of `spawn_service` may have published an error already, which must not be overwritten.
    running.started.send_if_modified(|started| {
        let is_starting = started.is_none();
        if is_starting {
            *started = Some(result.map_err(Arc::new));
        }
        is_starting
    });
}

fn listener_config(running: &Arc<RunningMember>) -> ListenerConfig {
    ListenerConfig {
        handler: listener::handler(running, http::respond),
        is_peer: Arc::new(|_| false),
        limits: running.config.limits.clone(),
        statistics: Arc::clone(&running.statistics),
        certificate: running.config.certificate.clone(),
    }
}

/// Connects to the agency, registers the member and starts its background tasks.
async fn join_and_serve(running: &RunningMember, identity: &MemberIdentity) -> Result<()> {
    let RunningMember { config, tasks, .. } = running;
    let client = connect(config).await?;
    let agency = MemberAgency::start(client.clone());
    let heartbeats = Arc::new(HeartbeatSender::new(&client));
    let member = Arc::new(Member {
        id: identity.id.clone(),
        role: config.role,
        view: AgencyView::default(),
        agency,
        peers: PeerClient::new(config.authentication.as_ref()),
        failure_points: running.failure_points.clone(),
        reboot_id: Default::default(),
    });

    tasks.spawn(member.view.clone().poll_changes(client));
    let interval = join::join_cluster(&member, config, identity).await?;

    let service = MemberService::new(&member, config)?;
    let registered = RegisteredMember {
        member: member.clone(),
        service: service.clone(),
        heartbeats: heartbeats.clone(),
    };
    if config.role == MemberRole::Coordinator {
        running.jobs.set_users(Arc::new(AgencyUsers(member.view.clone())));
        running.jobs.skip_ids_to(first_id(&member.view.tree(), &member.id));
    }
    // The value is set only here.
    let _ = running.registered.set(registered);

    spawn_service(running, service);

    heartbeats.send(&member, STATUS_SERVING).await;
    tasks.spawn(heartbeats.run(member.clone(), interval));
    tasks.spawn(heartbeat::watch_tree(member.clone()));

    let serving = Transaction::new().increment(CURRENT_VERSION);
    RetryingAgency::new(&member.agency).write(&serving).await.map(drop)
}

/// Starts the background work of the member's role, and publishes its error if it fails.
///
/// A DB-server is ready at once, and its work never ends. A coordinator becomes ready when its work, the bootstrap of
/// the cluster, is done.
fn spawn_service(running: &RunningMember, service: MemberService) {
    let started = running.started.clone();
    let is_ready = running.is_ready.clone();
    let config = running.config.clone();

    is_ready.send_replace(config.role == MemberRole::DbServer);
    running.tasks.spawn(async move {
        match service.run_background_tasks(&config).await {
            Ok(()) => is_ready.send_modify(|is_ready| *is_ready = true),
            Err(error) => {
                started.send_replace(Some(Err(Arc::new(error))));
            }
        }
    });
}

impl MemberHandle {
    pub(crate) fn url(&self) -> &str {
        &self.url
    }

    pub(crate) fn id(&self) -> &str {
        &self.identity.id
    }

    /// Returns once the member serves its API, or has failed to start.
    pub(crate) fn wait_serving(&self) -> impl Future<Output = Result<(), Arc<MemberError>>> + Send + use<> {
        let mut started = self.running.started.subscribe();
        async move {
            let result = started
                .wait_for(Option::is_some)
                .await
                .ok()
                .and_then(|result| result.clone());
            result.unwrap_or_else(|| Err(Arc::new(MemberError::ShuttingDown)))
        }
    }

    /// Returns the error when the member cannot start or continue.
    pub(crate) fn failed(&self) -> impl Future<Output = Arc<MemberError>> + Send + use<> {
        let mut started = self.running.started.subscribe();
        async move {
            let failed = started.wait_for(|result| matches!(result, Some(Err(_)))).await;
            match failed.ok().and_then(|result| result.clone()) {
                Some(Err(error)) => error,
                _ => Arc::new(MemberError::ShuttingDown),
            }
        }
    }

    /// Returns when a client requests a shutdown, which the owner of the handle has to carry out; `None` if the member
    /// ends first.
    pub(crate) fn shutdown_requested(&self) -> impl Future<Output = Option<ShutdownMode>> + Send + use<> {
        let mut requested = self.running.shutdown_requested.subscribe();
        async move { requested.wait_for(Option::is_some).await.ok().and_then(|mode| *mode) }
    }

    /// Shuts down gracefully: unregisters from the agency, if it responds, and releases port and data directory.
    pub(crate) async fn shutdown(self, mode: ShutdownMode) {
        let Self { running, identity, .. } = self;
        running.tasks.shutdown.cancel();

        let registered = running.registered.get().cloned();
        if let Some(registered) = registered
            && tokio::time::timeout(UNREGISTER_TIMEOUT, unregister(&registered, mode))
                .await
                .is_err()
        {
            log_warn!(
                "{} shuts down without unregistering: no response from the agency",
                identity.id
            );
        }

        running.tasks.join_or_abort(SHUTDOWN_TIMEOUT).await;
    }

    /// Ends the member at once, like SIGKILL.
    pub(crate) async fn kill(self) {
        self.running.tasks.join_or_abort(Duration::ZERO).await;
    }
}

/// Sends the last heartbeat and removes the registration.
async fn unregister(registered: &RegisteredMember, mode: ShutdownMode) {
    let RegisteredMember { member, heartbeats, .. } = registered;
    heartbeats.send(member, STATUS_SHUTDOWN).await;

    let role = member.role;
    let id = &*member.id;
    let transaction = match mode {
        ShutdownMode::KeepRegistered => registration::remove_from_current(role, id),
        ShutdownMode::RemoveFromCluster => registration::remove_permanently(role, id),
    };
    if let Err(error) = RetryingAgency::new(&member.agency).write(&transaction).await {
        log_debug!("unregistering failed error={error}");
    }
}
