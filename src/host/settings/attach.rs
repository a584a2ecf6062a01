//! The argument of Python's `Cluster.attach`: lists of servers, and the settings of a host that say how to reach them.

use agencysh_client::ConnectionSettings;
use agencysh_cluster::{ClusterError, Role, Server, listed_servers};
use serde_json::{Map, Value, json};

use super::HostSettings;
use crate::host::kinds;
use crate::{HostError, RunningServers};

/// The members of [`HostSettings`] that name running servers.
const SERVER_SETTINGS: [&str; 3] = ["coordinator", "endpoints", "topology"];

/// Splits a description into the first two arguments of [`Cluster::attach`](crate::Cluster::attach).
///
/// # Errors
/// It has another shape, names no servers, or a file cannot be read.
pub fn attach_arguments(description: &Value) -> Result<(Value, RunningServers), HostError> {
    let members: Map<String, Value> = serde_json::from_value(description.clone()).map_err(ClusterError::Description)?;
    let is_setting = |(name, _): &(String, Value)| {
        SERVER_SETTINGS.contains(&name.as_str()) || ConnectionSettings::NAMES.contains(&name.as_str())
    };
    let (settings, mut lists): (Map<_, _>, Map<_, _>) = members.into_iter().partition(is_setting);
    let mut settings = HostSettings::from_json(&settings.into())?;

    if let Some(endpoint) = settings.coordinator.take()
        && lists.insert("coordinators".to_owned(), json!([endpoint])).is_some()
    {
        return Err(HostError::new(
            kinds::USAGE_OPTIONS,
            "coordinator cannot be used with coordinators",
        ));
    }
    let lists = Value::from(lists);
    let listed = listed_servers(&lists)?;
    if settings.endpoints.is_none() && settings.topology.is_none() {
        settings.endpoints = entry_points(&listed, settings.connection.username.is_some());
    }

    Ok((lists, RunningServers(settings)))
}

/// The URLs of the listed servers through which the others are found. Agents have no users.
fn entry_points(listed: &[Server], has_user: bool) -> Option<Vec<String>> {
    let preferred = if has_user { Role::Coordinator } else { Role::Agent };
    let mut roles = [preferred, Role::Agent, Role::Coordinator, Role::Single].into_iter();
    let role = roles.find(|role| listed.iter().any(|server| server.role == *role))?;
    let servers = listed.iter().filter(|server| server.role == role);
    Some(servers.map(|server| server.url.clone()).collect())
}
