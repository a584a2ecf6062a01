//! Joining a cluster: registration in the agency, and the bootstrap by the first coordinator.

use std::time::{Duration, Instant, SystemTime};

use serde_json::json;

use super::agency::RetryingAgency;
use super::registration::{self, HostInfo, Identity, Registration};
use super::{Member, MemberConfig, MemberError, MemberRole, Result};
use crate::initial_tree::{initial_tree, write_initial_tree};
use crate::web::server_info::version_number;
use agencysh_client::Outcome;
use agencysh_model::paths::{self, reboot_id};
use agencysh_model::{Transaction, Tree};

/// Default interval of heartbeats, if the agency has none.
const DEFAULT_HEARTBEAT_INTERVAL: Duration = Duration::from_secs(5);

/// Delay between two checks whether another coordinator has finished the bootstrap.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Time after which the bootstrap is taken over: the coordinator may have been killed.
const BOOTSTRAP_TIMEOUT: Duration = Duration::from_secs(10);

const HEARTBEAT_INTERVAL: &str = "/arango/Sync/HeartbeatIntervalMs";
const BOOTSTRAP: &str = "/arango/Bootstrap";
const UPGRADE_VERSION: &str = "/arango/ClusterUpgradeVersion";

/// Registers a member in the agency. Returns the interval of its heartbeats.
pub(super) async fn join_cluster(
    member: &Member,
    config: &MemberConfig,
    identity: &Identity,
) -> Result<Duration> {
    let mut agency = RetryingAgency::new(&member.agency);
    if agency.write(&write_initial_tree(&initial_tree())).await?.is_some() {
        tracing::info!("initialized the agency");
    }
    let (role, id) = (member.role, &*member.id);
    agency.write(&registration::add_to_plan(role, id)).await?;
    agency.write(&registration::add_to_current(role, id)).await?;
    assign_short_id(&mut agency, role, id).await?;
    let registered = register(&mut agency, config, identity).await?;
    let reboot_id = reboot_id(id);
    let tree = agency.read([reboot_id.clone(), HEARTBEAT_INTERVAL.to_owned()]).await?;
    member.adopt_reboot_id(tree.number(&reboot_id).unwrap_or(1));
    member.view.wait_for_index(registered.max(1)).await;
    if role == MemberRole::Coordinator {
        bootstrap(&mut agency, id, &config.version).await?;
    }
    Ok(heartbeat_interval(&tree))
}

async fn assign_short_id(
    agency: &mut RetryingAgency<'_>,
    role: MemberRole,
    id: &str,
) -> Result<()> {
    loop {
        let paths = [paths::short_id(id), registration::latest_short_id_path(role)];
        let tree = agency.read(paths).await?;
        let Some(step) = registration::assign_short_id(&tree, role, id) else { return Ok(()) };
        // a failed precondition means that another member has taken the number
        if agency.write(&step).await?.is_some() {
            return Ok(());
        }
    }
}

/// Registers the member exactly once. Returns the log index, or 0 if it is unknown.
async fn register(
    agency: &mut RetryingAgency<'_>,
    config: &MemberConfig,
    identity: &Identity,
) -> Result<u64> {
    let id = &*identity.id;
    let registration = Registration::new(config, HostInfo::read(), SystemTime::now());
    let step = registration::register(id, &registration, identity.is_new);
    loop {
        match agency.write_once(&step).await? {
            Some(Outcome::Applied { index }) => return Ok(index),
            Some(_) => return Err(MemberError::DuplicateId { id: id.to_owned() }),
            None => {}
        }
        // the response was lost: registering twice would increment the reboot id twice
        if registration.is_registered_in(&agency.read([paths::registered_server(id)]).await?, id) {
            return Ok(0);
        }
    }
}

fn heartbeat_interval(tree: &Tree) -> Duration {
    match tree.number(HEARTBEAT_INTERVAL) {
        Some(millis) if millis > 0 => Duration::from_millis(millis),
        _ => DEFAULT_HEARTBEAT_INTERVAL,
    }
}

/// Bootstraps the cluster, or waits until another coordinator has done so.
async fn bootstrap(agency: &mut RetryingAgency<'_>, id: &str, version: &str) -> Result<()> {
    let begin = Instant::now();
    loop {
        let paths = [BOOTSTRAP, UPGRADE_VERSION, "/arango/Current/Coordinators"];
        let tree = agency.read(paths.map(str::to_owned)).await?;
        match next_bootstrap_step(&tree, id, version, begin.elapsed()) {
            BootstrapStep::Done => return Ok(()),
            BootstrapStep::Write(step) => {
                agency.write(&step).await?;
            }
            BootstrapStep::Wait => tokio::time::sleep(POLL_INTERVAL).await,
        }
    }
}

/// Next step of a coordinator in the bootstrap.
#[derive(Debug, PartialEq)]
enum BootstrapStep {
    Done,
    Write(Transaction),
    Wait,
}

fn next_bootstrap_step(tree: &Tree, id: &str, version: &str, waited: Duration) -> BootstrapStep {
    let Some(owner) = tree.string(BOOTSTRAP) else {
        let begin = Transaction::new().set(BOOTSTRAP, id);
        return BootstrapStep::Write(match tree.get(BOOTSTRAP).is_some() {
            // an object or null, which `old` preconditions cannot match
            true => begin.when_exists(BOOTSTRAP),
            false => begin.when_missing(BOOTSTRAP),
        });
    };
    if owner.ends_with(": done") {
        return BootstrapStep::Done;
    }
    if owner != id {
        let is_registered = tree.has(&format!("/arango/Current/Coordinators/{owner}"));
        return match is_registered && waited < BOOTSTRAP_TIMEOUT {
            true => BootstrapStep::Wait,
            false => BootstrapStep::Write(
                Transaction::new().set(BOOTSTRAP, id).when_equal(BOOTSTRAP, owner),
            ),
        };
    }
    let done = Transaction::new()
        .set("/arango/SystemCollectionsCreated", true)
        .set(BOOTSTRAP, format!("{id}: done"))
        .when_equal(BOOTSTRAP, id);
    let number = version_number(version) / 100 * 100;
    BootstrapStep::Write(match tree.number(UPGRADE_VERSION) {
        Some(newer) if newer >= number => done,
        _ => done.set(UPGRADE_VERSION, json!(number)),
    })
}

#[cfg(test)]
mod tests {
    use super::super::tests::Agency;
    use super::*;

    #[test]
    fn c1_1_the_first_coordinator_prepares_the_cluster_and_the_others_wait() {
        let mut agency = Agency::default();
        let step = |agency: &Agency, id: &str| {
            next_bootstrap_step(&agency.tree(), id, "3.12.7", POLL_INTERVAL)
        };
        let write = |agency: &mut Agency, step: BootstrapStep| match step {
            BootstrapStep::Write(step) => agency.run(&step),
            other => panic!("{other:?}"),
        };
        for id in ["CRDN-a", "CRDN-b"] {
            agency.set(&format!("/arango/Current/Coordinators/{id}"), json!("none"));
        }
        let (first, second) = (step(&agency, "CRDN-a"), step(&agency, "CRDN-b"));
        assert!(write(&mut agency, first) && !write(&mut agency, second));
        assert_eq!(agency.json(BOOTSTRAP), json!("CRDN-a"));
        assert_eq!(step(&agency, "CRDN-b"), BootstrapStep::Wait);
        let late =
            super::next_bootstrap_step(&agency.tree(), "CRDN-b", "3.12.7", BOOTSTRAP_TIMEOUT);
        assert!(matches!(late, BootstrapStep::Write(_)), "the other one may have been killed");
        let done = step(&agency, "CRDN-a");
        assert!(write(&mut agency, done));
        assert_eq!(agency.json(BOOTSTRAP), json!("CRDN-a: done"));
        assert_eq!(agency.json("/arango/SystemCollectionsCreated"), json!(true));
        assert_eq!(agency.json(UPGRADE_VERSION), json!(31200));
        assert_eq!(step(&agency, "CRDN-b"), BootstrapStep::Done);
        assert_eq!(step(&agency, "CRDN-a"), BootstrapStep::Done);
    }

    #[test]
    fn c1_1_the_work_of_a_coordinator_that_is_gone_is_taken_over() {
        let mut agency = Agency::default();
        for left in [json!("CRDN-gone"), json!(7), json!({}), json!(null)] {
            agency.set(BOOTSTRAP, left.clone());
            agency.set(UPGRADE_VERSION, json!(40000));
            for _ in 0..2 {
                let BootstrapStep::Write(step) =
                    next_bootstrap_step(&agency.tree(), "CRDN-a", "3.12.7", POLL_INTERVAL)
                else {
                    panic!("{left}");
                };
                assert!(agency.run(&step), "{left}");
            }
            assert_eq!(
                next_bootstrap_step(&agency.tree(), "CRDN-a", "3.12.7", POLL_INTERVAL),
                BootstrapStep::Done,
                "{left}"
            );
            assert_eq!(agency.json(UPGRADE_VERSION), json!(40000));
        }
    }

    #[test]
    fn c2_4_an_unreadable_heartbeat_interval_is_5_seconds() {
        for (value, millis) in [
            (json!(1000), 1000),
            (json!(50), 50),
            (json!("x"), 5000),
            (json!(0), 5000),
            (json!(-3), 5000),
            (json!(null), 5000),
            (json!({}), 5000),
        ] {
            let tree = json!({ "arango": { "Sync": { "HeartbeatIntervalMs": value } } });
            let interval = heartbeat_interval(&Tree::from(tree));
            assert_eq!(interval, Duration::from_millis(millis), "{value}");
        }
        assert_eq!(heartbeat_interval(&Tree::default()), DEFAULT_HEARTBEAT_INTERVAL);
    }
}
