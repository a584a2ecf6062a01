//! Joining a cluster: registration in the agency.
//!
//! A member initializes the agency if it is the first, adds itself to Plan and Current, gets a short id, and finally
//! registers its endpoint. The transactions are built in `registration`. Those of the first steps have preconditions
//! that make them do nothing if they have been done before.

use std::time::Duration;

use agencysh_client::Outcome;
use agencysh_model::Tree;
use agencysh_model::paths::{self, reboot_id};

use super::agency::RetryingAgency;
use super::registration::{self, HostInfo, MemberIdentity, Registration};
use super::{Member, MemberConfig, MemberError, MemberRole, Result};
use crate::environment;
use crate::initial_tree::{initial_tree, write_initial_tree};

/// Default interval of heartbeats, if the agency has none.
const DEFAULT_HEARTBEAT_INTERVAL: Duration = Duration::from_secs(5);

/// Registers a member in the agency. Returns the interval of its heartbeats.
pub(super) async fn join_cluster(
    member: &Member,
    config: &MemberConfig,
    identity: &MemberIdentity,
) -> Result<Duration> {
    let mut agency = RetryingAgency::new(&member.agency);
    if agency.write(&write_initial_tree(&initial_tree())).await?.is_some() {
        log_info!("initialized the agency");
    }

    let role = member.role;
    let id = &*member.id;
    agency.write(&registration::add_to_plan(role, id)).await?;
    agency.write(&registration::add_to_current(role, id)).await?;
    assign_short_id(&mut agency, role, id).await?;
    let registration_index = register(&mut agency, config, identity).await?;

    let reboot_id = reboot_id(id);
    let tree = agency
        .read([reboot_id.clone(), paths::HEARTBEAT_INTERVAL.to_owned()])
        .await?;
    member.adopt_reboot_id(tree.number(&reboot_id).unwrap_or(1));

    // Wait until the local tree shows the registration. If the log index is unknown, wait for the first poll.
    member.view.wait_for_index(registration_index.unwrap_or(1)).await;
    Ok(heartbeat_interval(&tree))
}

/// Takes the next free short id, such as `DBServer0001`, unless this is a DB-server that has one already.
async fn assign_short_id(agency: &mut RetryingAgency<'_>, role: MemberRole, id: &str) -> Result<()> {
    loop {
        let paths = [paths::short_id(id), registration::latest_short_id_path(role)];
        let tree = agency.read(paths).await?;
        let Some(step) = registration::assign_short_id(&tree, role, id) else {
            return Ok(());
        };
        // A failed precondition means that another member has taken the number.
        if agency.write(&step).await?.is_some() {
            return Ok(());
        }
    }
}

/// Registers the member exactly once. Returns the log index, or `None` if it is unknown.
async fn register(
    agency: &mut RetryingAgency<'_>,
    config: &MemberConfig,
    identity: &MemberIdentity,
) -> Result<Option<u64>> {
    let id = &*identity.id;
    let registration = Registration::new(config, HostInfo::read(), environment::system_now());

    let step = registration::register(id, &registration, identity.is_new);
    loop {
        match agency.write_once(&step).await? {
            Some(Outcome::Applied { index }) => return Ok(Some(index)),
            Some(_) => return Err(MemberError::DuplicateId { id: id.to_owned() }),
            None => {}
        }
        // The response was lost: registering twice would increment the reboot id twice.
        if registration.is_registered_in(&agency.read([paths::registered_server(id)]).await?, id) {
            return Ok(None);
        }
    }
}

fn heartbeat_interval(tree: &Tree) -> Duration {
    match tree.number(paths::HEARTBEAT_INTERVAL) {
        Some(millis) if millis > 0 => Duration::from_millis(millis),
        _ => DEFAULT_HEARTBEAT_INTERVAL,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Spec: cluster-model.md §2.4
    #[test]
    fn an_unreadable_heartbeat_interval_is_5_seconds() {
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
