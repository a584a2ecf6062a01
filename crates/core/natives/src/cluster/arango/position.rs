//! Tells whether `arango` has moved to another cluster since code has looked at the present one.

use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, Weak};

use agencysh_client::connection::{Connection, ConnectionOptions};
use agencysh_runtime::prelude::*;

use super::{ArangoTarget, membership};
use crate::cluster::target::TargetSettings;

/// Where `arango` was at some time.
#[derive(Clone)]
pub struct ClusterPosition {
    /// `None` for the target.
    connection: Option<Arc<Connection>>,
    /// How often the target had been replaced.
    replacements: u32,
    /// The connection that was last compared with it, and whether that leads elsewhere.
    verdict: Arc<Mutex<(Weak<Connection>, bool)>>,
}

impl ClusterPosition {
    /// Returns the present one.
    pub fn current(run: &Run) -> Self {
        let target = run.extension::<ArangoTarget>();
        Self {
            connection: target.existing(),
            replacements: target.replacements.load(Ordering::Relaxed),
            verdict: Arc::default(),
        }
    }

    /// Refuses the connection until the next reconnect if this has been left, for code that relies on it.
    pub fn refuse_if_left(&self, run: &Run) {
        let target = run.extension::<ArangoTarget>();
        if let Some(current) = target.existing()
            && self.is_left(run)
        {
            target.refuse(self.connection.clone(), current.endpoint().url());
        }
    }

    /// Returns whether the target has been replaced since, or `arango` is known to be in another cluster. A server
    /// that is down is no evidence of that, since a failover looks the same.
    fn is_left(&self, run: &Run) -> bool {
        let target = run.extension::<ArangoTarget>();
        if self.replacements != target.replacements.load(Ordering::Relaxed) {
            return true;
        }
        let Some(later) = target.existing() else { return false };
        if !target.has_reconnected() || membership::is_in_framework(run) {
            return false;
        }

        let (compared, is_elsewhere) = lock(&self.verdict).clone();
        if compared.ptr_eq(&Arc::downgrade(&later)) {
            return is_elsewhere;
        }
        // The target's other endpoints stand in for one that is down.
        let mut earlier = Vec::from_iter(self.connection.clone());
        if earlier.iter().all(|own| membership::is_made_for_target(run, own)) {
            let is_new = |other: &Arc<Connection>| earlier.iter().all(|own| own.endpoint() != other.endpoint());
            let others: Vec<_> = target_connections(run).into_iter().filter(is_new).collect();
            earlier.extend(others);
        }
        let is_elsewhere = if earlier.is_empty() {
            // The run has started its target, or has none.
            membership::is_running(run, Some(&later))
        } else {
            earlier
                .iter()
                .any(|earlier| membership::is_other_cluster(run, earlier, &later))
        };
        *lock(&self.verdict) = (Arc::downgrade(&later), is_elsewhere);
        is_elsewhere
    }
}

/// Returns connections to the running servers that the user has named.
fn target_connections(run: &Run) -> Vec<Arc<Connection>> {
    let target = run.extension::<TargetSettings>().options();
    let connections = target.endpoints.iter().filter_map(|endpoint| {
        let options = ConnectionOptions {
            database: run.extension::<ArangoTarget>().first_database.clone(),
            access: target.access.clone(),
            hosts: target.hosts.clone(),
            ..ConnectionOptions::new(endpoint.clone())
        };
        Connection::new(options).ok()
    });
    connections.map(Arc::new).collect()
}
