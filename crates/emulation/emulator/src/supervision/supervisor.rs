//! Runs rounds while an agent is the leader. [`Supervisor`] has their stages in order, and the state that they keep
//! between rounds.
//!
//! Each stage sees the writes of the previous ones before they are committed. That is safe: they precede the stage's
//! own writes in the log, so if they are lost, its writes are lost too. Servers and scripts write concurrently, so each
//! transaction has preconditions on everything that its decision was based on.

use std::time::Duration;

use agencysh_model::{SupervisionConfig, Transaction, Tree, paths};
use serde_json::json;
use tokio::time::Instant;

use super::jobs::{self, JobRunner, ReplicationFactorCheck};
use super::orphaned_builds::clean_up_orphaned_builds;
use super::servers::{self, ClusterMaintenance, HealthMonitor};
use super::{AgencyAccess, GroupSupervisor, IdPool, LogSupervisor, Round, RoundResult, Worklist};
use crate::agent::{Leadership, LeadershipLost, SupervisionHandle};
use crate::environment;
use crate::tasks::run_blocking;

/// Changes below these paths start the next round without delay.
const URGENT_PATHS: [&str; 7] = [
    paths::TARGET_LOGS,
    paths::PLAN_LOGS,
    paths::CURRENT_LOGS,
    paths::TARGET_GROUPS,
    paths::PLAN_GROUPS,
    paths::TARGET_COLLECTIONS,
    paths::CURRENT_COLLECTIONS,
];

/// Delay before the supervision restarts after a round that panicked.
const RESTART_DELAY: Duration = Duration::from_secs(1);

/// Supervises the cluster whenever the agent is the leader; returns when the agent shuts down.
pub(crate) async fn run(agent: SupervisionHandle) {
    while let Some(leadership) = agent.wait_for_leadership().await {
        // This returns only when the leadership has ended.
        let _ = run_rounds(leadership).await;
    }
}

/// Runs rounds until the leadership ends or a round panics. The writes of a round are committed before the next starts.
async fn run_rounds(leadership: Leadership) -> RoundResult {
    let mut supervisor = Supervisor::default();
    let mut random = environment::rng();
    loop {
        let settings = leadership.settings();
        // Changes made during the round, including by the round itself, may be urgent.
        let before = leadership.tree()?;
        let started = Instant::now();

        if settings.enabled {
            // A round over many logs would block other tasks for too long. The supervisor and the random number
            // generator move to the blocking thread, and come back with its result.
            let mut agency = leadership.clone();
            let settings = settings.clone();
            let task = run_blocking(move || {
                let result = supervisor.round(&mut Round {
                    leadership_age: agency.age(),
                    agency: &mut agency,
                    now: environment::system_now(),
                    settings: &settings,
                    random: &mut random,
                });
                result.map(|()| (supervisor, random))
            });

            (supervisor, random) = match task.await {
                Ok(result) => result?,
                Err(error) => {
                    log_error!("a round of the supervision panicked error={error}");
                    tokio::time::sleep(RESTART_DELAY).await;
                    // The supervisor was lost in the panic. `run` starts a new one, as it does for a new leadership.
                    return Err(LeadershipLost);
                }
            };
            leadership.wait_for_commit().await?;
            log_trace!("round of the supervision took={:?}", started.elapsed());
        }

        wait(&leadership, &before, delay(&settings, started.elapsed())).await?;
    }
}

/// Remaining time until the next round. Despite its name, `frequency` is the pause in seconds after a round that took
/// no time. The pause shrinks linearly, down to zero after a round that took a second.
fn delay(settings: &SupervisionConfig, took: Duration) -> Duration {
    let seconds = (1.0 - took.as_secs_f64()).max(0.0) * settings.frequency.max(0.0);
    Duration::try_from_secs_f64(seconds).unwrap_or(Duration::from_secs(1))
}

/// Waits for a time or an urgent change, whichever comes first.
async fn wait(leadership: &Leadership, before: &Tree, delay: Duration) -> RoundResult {
    let deadline = Instant::now() + delay;
    let mut commits = leadership.subscribe_to_commits();
    loop {
        if !before.is_same_at(&leadership.tree()?, &URGENT_PATHS) {
            return Ok(());
        }
        tokio::select! {
            biased;
            committed = leadership.next_commit(&mut commits) => committed?,
            () = tokio::time::sleep_until(deadline) => return Ok(()),
        }
    }
}

/// The supervision during one leadership.
#[derive(Debug, Default)]
pub(super) struct Supervisor {
    ids: IdPool,
    maintenance: ClusterMaintenance,
    health: HealthMonitor,
    replication_factor: ReplicationFactorCheck,
    lost_shards: Worklist,
    orphaned_builds: Worklist,
    groups: GroupSupervisor,
    logs: LogSupervisor,
    jobs: JobRunner,
}

impl Supervisor {
    /// Runs all stages once, unless the cluster is in maintenance. The order matters: later stages decide by the new
    /// health, and the jobs run last so that they can start in the round that creates them.
    pub(super) fn round(&mut self, round: &mut Round<'_>) -> RoundResult {
        // The first server of a cluster has not written the initial tree yet.
        if round.tree()?.children(paths::SUPERVISION).next().is_none() {
            return Ok(());
        }

        // Refill the pool if it is empty. If that fails, the stages that need ids leave their work to a later round.
        self.ids.reserve(round, 1)?;
        if self.maintenance.update_and_check(round)? {
            return persist_mode(round, "Maintenance");
        }
        round.agency.write_transient(&set_mode(round, "Normal"));

        servers::copy_maintenance_to_current(round)?;
        self.health.check(round, &mut self.ids)?;
        self.health.remove_expired(round)?;

        jobs::shrink_cluster(round, &mut self.ids)?;
        self.replication_factor.enforce(round, &mut self.ids)?;
        jobs::remove_lost_shards(round, &mut self.ids, &mut self.lost_shards)?;
        clean_up_orphaned_builds(round, &mut self.orphaned_builds)?;
        jobs::return_leadership(round, &mut self.ids)?;

        self.groups.supervise(round, &mut self.ids)?;
        self.logs.supervise(round)?;
        self.jobs.run(round)?;

        // This comes last, so that a client waiting for the end of maintenance sees the effects of a whole round.
        persist_mode(round, "Normal")
    }
}

fn set_mode(round: &Round<'_>, mode: &str) -> Transaction {
    let state = json!({ "Mode": mode, "Timestamp": round.timestamp() });
    Transaction::new().set(paths::SUPERVISION_STATE, state)
}

/// Writes the mode to the persisted tree if it has changed.
fn persist_mode(round: &mut Round<'_>, mode: &str) -> RoundResult {
    if round.tree()?.string(paths::SUPERVISION_MODE) != Some(mode) {
        round.apply(set_mode(round, mode))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use crate::supervision::tests::TestAgency;

    /// Spec: S1
    #[test]
    fn the_mode_is_normal_once_the_initial_contents_are_there() {
        let mut agency = TestAgency::empty();
        agency.round();
        assert_eq!(agency.string("/arango/Supervision/State/Mode"), None);

        let mut agency = TestAgency::bootstrapped();
        agency.round();
        assert_eq!(
            agency.string("/arango/Supervision/State/Mode").as_deref(),
            Some("Normal")
        );
    }
}
