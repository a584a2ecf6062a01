//! The rules for a connection that leaves the target. Each compares two clusters.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use agencysh_client::ServerIdentity;
use agencysh_client::connection::Connection;
use agencysh_client::http::Endpoint;
use agencysh_cluster::BackendKind;
use agencysh_cluster::processes::INSTANCE_INFO_VARIABLE;

use super::connections::{CurrentConnection, Doubt};
use super::identity::{self, ClusterId, cluster_of, launched_cluster};
use crate::kinds;
use crate::prelude::*;

/// Rule 2: refuses the names of the target while `arango` is in another cluster.
///
/// # Errors
/// `usage.target`. Also fails if the run has to end.
pub fn check_target(run: &Run) -> Result<()> {
    if run.target.is_guarded
        && let Some(current) = run.target.connections.existing()
        && cluster_of(run, &current)? != ClusterId::TARGET
    {
        let url = current.endpoint().url();
        let message = format!(
            "arango has moved to {url}, which is not known to belong to the target; to use agency, cluster and the \
             managers, reconnect to the target"
        );
        return Err(NativeError::plain(kinds::USAGE_TARGET, message));
    }
    Ok(())
}

/// Rule 3: gives up the connection after a reconnect to `address` has failed, unless there is no doubt which cluster
/// the following code means.
pub fn after_failed_reconnect(run: &Run, address: Option<&Endpoint>) {
    let connections = &run.target.connections;
    if is_in_framework(run) {
        return;
    }
    let is_started = match connections.state() {
        CurrentConnection::None(none) if none.doubt.is_some() => return,
        CurrentConnection::None(_) => false,
        CurrentConnection::Open(current) => launched_cluster(run, &current).is_some(),
        CurrentConnection::Unopened { .. } => {
            let own = run.target.clusters.current();
            own.is_ok_and(|own| own.backend().kind() != BackendKind::Attached)
        }
    };
    if is_started {
        return;
    }

    let last = connections.current(&run.control).ok();
    let pair = last.as_ref().zip(address);
    if !pair.is_some_and(|(current, address)| identity::lists(run, current, address)) {
        connections.give_up("the last reconnect failed", Some(Doubt { last, home: None }));
    }
}

/// Rule 3: runs `work`, and gives up the connection if that ends on another cluster than it began on. The code after it
/// may mean either. `subject` names it in the error, as `an earlier test` does.
pub fn within_one_cluster<T>(run: &Run, subject: &str, work: impl FnOnce() -> T) -> T {
    let connections = &run.target.connections;
    // The work, or that before it, may have used up its time.
    let find = |connection: &Arc<Connection>| run.control.clean_up(|| cluster_of(run, connection).ok());
    let home = match connections.state() {
        _ if is_in_framework(run) => None,
        CurrentConnection::Unopened { .. } => Some(ClusterId::TARGET),
        CurrentConnection::Open(current) => find(&current),
        CurrentConnection::None(none) => none.doubt.and_then(|doubt| doubt.home.or_else(|| find(&doubt.last?))),
    };

    let result = work();

    if home.is_some()
        && let Some(last) = connections.existing()
        && launched_cluster(run, &last).is_none()
        && find(&last) != home
    {
        let reason = format!("{subject} has ended on another cluster than it began on");
        let last = Some(last);
        connections.give_up(&reason, Some(Doubt { last, home }));
    }
    result
}

/// Rule 3, for a run that takes the place of one that has ended in doubt.
pub fn begin_in_doubt(run: &Run) {
    let doubt = Doubt {
        last: None,
        home: Some(ClusterId::TARGET),
    };
    let reason = "an earlier test has ended without a connection";
    run.target.connections.give_up(reason, Some(doubt));
}

/// Returns whether ArangoDB's test framework runs this process. It starts all servers that its suites move between.
fn is_in_framework(run: &Run) -> bool {
    run.is_arangosh && std::env::var_os(INSTANCE_INFO_VARIABLE).is_some_and(|servers| !servers.is_empty())
}

/// Makes a connection current. Rule 4: the values from its cluster follow.
///
/// # Errors
/// The run has to end. The connection is current even then.
pub fn move_to(run: &Run, connection: Arc<Connection>) -> Result<()> {
    let connections = &run.target.connections;
    connections.select(Arc::clone(&connection));
    // Without such values, a reconnect costs no further request.
    if connections.seen.has_values.load(Ordering::Relaxed) {
        connections.set_latest_in(cluster_of(run, &connection)?, connection);
    }
    Ok(())
}

/// Makes a connection current that has just failed. Its server is not asked for its cluster before a value needs that.
pub fn force_move_to(run: &Run, connection: Arc<Connection>) {
    run.target.connections.select(connection);
}

/// Rule 4: returns the cluster with which a new value from the current connection stays.
///
/// # Errors
/// There is no connection, or the run has to end.
pub fn cluster_of_new_value(run: &Run) -> Result<ClusterId> {
    let connections = &run.target.connections;
    let current = connections.current(&run.control)?;
    let cluster = cluster_of(run, &current)?;
    connections.seen.has_values.store(true, Ordering::Relaxed);
    connections.set_latest_in(cluster, current);
    Ok(cluster)
}

/// Rule 4: returns the connection for the values from a cluster; `None` if this task has never been there.
///
/// # Errors
/// The run has to end.
pub fn connection_to(run: &Run, cluster: ClusterId) -> Result<Option<Arc<Connection>>> {
    let connections = &run.target.connections;
    // The value may come from another task, which is connected in another way.
    if let Some(current) = connections.existing() {
        connections.set_latest_in(cluster_of(run, &current)?, current);
    }
    Ok(connections.latest_in(cluster))
}

/// Rule 4, for a value that another run has got from `server`: fails unless a connection leads to the same cluster.
///
/// # Errors
/// `argument.invalid`. Also fails if the run has to end.
pub fn check_value_of_other_run(run: &Run, connection: &Arc<Connection>, server: &ServerIdentity) -> Result<()> {
    ensure!(
        identity::is_in_cluster_of(run, connection, server)?,
        "this handle belongs to another cluster than the current server"
    );
    Ok(())
}
