//! DB-servers and coordinators.

use std::net::IpAddr;
use std::time::SystemTime;

use agencysh_store::{Value, from_value};
use serde::{Deserialize, Serialize};

use crate::{Lock, Node, Tree, child_str, copy, paths};

/// Status in the heartbeats of a running server; the supervision copies it to `SyncStatus`.
pub const STATUS_SERVING: &str = "SERVING";
/// Status in the last heartbeat of a server.
pub const STATUS_SHUTDOWN: &str = "SHUTDOWN";

/// Appended to the coordinator's id in [`paths::BOOTSTRAP`] once it has finished the bootstrap.
pub const BOOTSTRAP_DONE_SUFFIX: &str = ": done";

/// Health status, by the time since the last heartbeat.
#[derive(Clone, Copy, Debug, derive_more::Display, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum HealthStatus {
    /// The last heartbeat is no older than `okThreshold`.
    #[display("GOOD")]
    Good,
    /// The last heartbeat is no older than `gracePeriod`.
    #[display("BAD")]
    Bad,
    /// The last heartbeat is older than `gracePeriod`, or there has been none.
    #[display("FAILED")]
    Failed,
}

/// The role of a server that the Plan lists.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// Holds shards.
    DbServer,
    /// Serves clients.
    Coordinator,
    /// A single server of an Active Failover deployment, which exists up to version 3.11.
    Single,
}

impl Role {
    /// The roles in a cluster.
    pub const IN_CLUSTER: [Self; 2] = [Self::DbServer, Self::Coordinator];

    /// The key below `Plan` and `Current` that lists the servers of this role.
    pub fn key(self) -> &'static str {
        match self {
            Self::DbServer => "DBServers",
            Self::Coordinator => "Coordinators",
            Self::Single => "Singles",
        }
    }

    /// The role that the prefix of an id stands for.
    pub fn of_id(id: &str) -> Option<Self> {
        let (prefix, _uuid) = id.split_once('-')?;
        match prefix {
            "PRMR" => Some(Self::DbServer),
            "CRDN" => Some(Self::Coordinator),
            _ => None,
        }
    }
}

impl Tree {
    /// The server with an id.
    pub fn server<'a>(&'a self, id: &'a str) -> Server<'a> {
        Server { tree: self, id }
    }

    /// The servers of a role in the Plan.
    pub fn planned_servers(&self, role: Role) -> impl Iterator<Item = Server<'_>> + use<'_> {
        let planned = self.node("Plan").at(role.key()).members();
        planned.map(move |(id, _)| self.server(id))
    }

    /// The servers that are planned, are registered or have a health record: first DB-servers, then coordinators.
    pub fn known_servers(&self) -> Vec<Server<'_>> {
        let mut servers = Vec::new();
        for role in Role::IN_CLUSTER {
            let mut ids = self.node(paths::HEALTH).unrecorded().keys();
            ids.retain(|id| Role::of_id(id) == Some(role));
            for section in ["Plan", "Current"] {
                ids.extend(self.node(section).at(role.key()).unrecorded().keys());
            }
            ids.sort_unstable();
            ids.dedup();
            servers.extend(ids.into_iter().map(|id| self.server(id)));
        }

        servers
    }

    /// Finds a server by its id, its short name (ignoring case), its endpoint, or [its host or pod](is_host_or_pod).
    pub fn find_server(&self, name: &str) -> Option<Server<'_>> {
        let known = self.known_servers();
        if let Some(server) = known.iter().find(|server| server.id == name) {
            return Some(*server);
        }

        // A name that matches two servers, as after a replacement, is ambiguous and selects neither.
        let mut matching = known.into_iter().filter(|server| {
            let has_endpoint = server.endpoint() == Some(name) || server.original_endpoint().as_deref() == Some(name);
            server.name().eq_ignore_ascii_case(name) || has_endpoint || server.runs_on(name)
        });
        let server = matching.next()?;
        if matching.next().is_some() {
            return None;
        }
        Some(server)
    }
}

/// A view of everything that the tree says about one server id, which may be nothing.
#[derive(Clone, Copy, Debug)]
pub struct Server<'a> {
    tree: &'a Tree,
    /// The server's id, such as `PRMR-` and a UUID.
    pub id: &'a str,
}

impl<'a> Server<'a> {
    /// The server's entry below a key such as `Current/ServersKnown`.
    pub fn entry(&self, parent: &'static str) -> Node<'a> {
        self.tree.node(parent).child(self.id)
    }

    /// The server's health record.
    pub fn health(&self) -> Node<'a> {
        self.entry(paths::HEALTH)
    }

    /// The server's short name, such as `DBServer0001`.
    pub fn short_name(&self) -> Option<&'a str> {
        let name = |entry: Node<'a>| entry.at("ShortName").unrecorded().string();
        name(self.entry(paths::SHORT_IDS)).or_else(|| name(self.health()))
    }

    /// The server's short name, or else its id.
    pub fn name(&self) -> &'a str {
        self.short_name().unwrap_or(self.id)
    }

    /// The endpoint that it has registered, or else the endpoint in its health record.
    pub fn endpoint(&self) -> Option<&'a str> {
        let registered = self.entry(paths::REGISTERED_SERVERS).at("endpoint").unrecorded();
        registered
            .string()
            .or_else(|| self.health().at("Endpoint").unrecorded().string())
            // An orderly shutdown leaves an empty string in the health record.
            .filter(|endpoint| !endpoint.is_empty())
    }

    /// As [`Self::endpoint`], but in a [copy] of a cluster it is that of the original server.
    pub fn original_endpoint(&self) -> Option<String> {
        self.endpoint().map(copy::original_address)
    }

    /// Returns whether `name` is the server's [host or pod](is_host_or_pod).
    pub fn runs_on(&self, name: &str) -> bool {
        is_host_or_pod(name, self.id, self.endpoint().unwrap_or_default())
    }

    /// The server's role according to the Plan or, failing that, the prefix of its id.
    pub fn role(&self) -> Option<Role> {
        let planned = Role::IN_CLUSTER
            .into_iter()
            .find(|role| self.plan_entry(*role).unrecorded().exists());
        planned.or_else(|| Role::of_id(self.id))
    }

    /// The server's entry in `Plan/DBServers` or `Plan/Coordinators`.
    pub fn plan_entry(&self, role: Role) -> Node<'a> {
        self.tree.node("Plan").at(role.key()).child(self.id)
    }

    /// The evidence from a live check that the server is down, if any. The server's health record shows a crash only
    /// after a few seconds, and not at all while the supervision is not running.
    pub fn probe_failure(&self) -> Option<&'a str> {
        self.tree.liveness().silent.get(self.id).map(String::as_str)
    }

    /// The `GOOD` server that has taken the endpoint of this one. A server that starts without its data gets a new id.
    pub fn replacement(&self) -> Option<Server<'a>> {
        let others = self.tree.good_servers_at(self.endpoint()?);
        let id = others.iter().find(|id| id.as_str() != self.id)?;
        Some(self.tree.server(id))
    }

    /// The persisted health status, except that a [silent](Self::probe_failure) server is `BAD` instead of `GOOD`.
    pub fn status(&self) -> Option<HealthStatus> {
        match self.health().at("Status").string()? {
            "GOOD" if self.probe_failure().is_some() => Some(HealthStatus::Bad),
            "GOOD" => Some(HealthStatus::Good),
            "BAD" => Some(HealthStatus::Bad),
            "FAILED" => Some(HealthStatus::Failed),
            _ => None,
        }
    }

    /// Returns whether its status is `GOOD`.
    pub fn is_good(&self) -> bool {
        self.status() == Some(HealthStatus::Good)
    }

    /// Returns whether its status is `FAILED`.
    pub fn is_failed(&self) -> bool {
        self.status() == Some(HealthStatus::Failed)
    }

    /// Returns whether its status is `GOOD` or `BAD`.
    pub fn is_alive(&self) -> bool {
        matches!(self.status(), Some(HealthStatus::Good | HealthStatus::Bad))
    }

    /// Returns whether it is `GOOD`, and neither starting nor shutting down.
    pub fn is_serving(&self) -> bool {
        self.is_good()
            && self
                .health()
                .at("SyncStatus")
                .string()
                .is_none_or(|state| state == STATUS_SERVING)
    }

    /// The server's reboot id, which grows with each restart.
    pub fn reboot_id(&self) -> Option<u64> {
        self.entry(paths::KNOWN_SERVERS).at("rebootId").number()
    }

    /// Returns whether it is a DB-server in the Plan.
    pub fn is_planned(&self) -> bool {
        self.entry(paths::PLAN_DB_SERVERS).exists()
    }

    /// Returns whether the server has left the cluster: it is not planned, and is either unregistered or `FAILED`.
    pub fn is_removed(&self, role: Role) -> bool {
        !self.plan_entry(role).exists() && (!self.is_registered(role) || self.is_failed())
    }

    /// Returns whether it has registered, and is alive or still listed in Current.
    fn is_registered(&self, role: Role) -> bool {
        self.entry(paths::REGISTERED_SERVERS).exists()
            && (self.is_alive() || self.tree.node("Current").at(role.key()).child(self.id).exists())
    }

    /// Returns whether the shards of this DB-server are out of reach: it is `FAILED`, or has left the cluster.
    pub fn is_lost(&self) -> bool {
        self.is_failed() || self.is_removed(Role::DbServer)
    }

    /// Returns whether it is in `Target/FailedServers`, so that its failover has begun.
    pub fn is_listed_as_failed(&self) -> bool {
        self.entry(paths::FAILED_SERVERS).exists()
    }

    /// Returns whether a `cleanOutServer` job has moved all its shards away.
    pub fn is_cleaned(&self) -> bool {
        self.tree.node(paths::CLEANED_SERVERS).strings().contains(&self.id)
    }

    /// Returns whether a `cleanOutServer` or `resignLeadership` job is running for it.
    pub fn is_to_be_cleaned(&self) -> bool {
        self.tree
            .node(paths::TO_BE_CLEANED_SERVERS)
            .strings()
            .contains(&self.id)
    }

    /// Returns whether the supervision has put it into maintenance.
    pub fn is_in_maintenance(&self) -> bool {
        self.entry(paths::CURRENT_SERVER_MAINTENANCE).exists()
    }

    /// Returns whether the server is in maintenance, or will be as soon as the supervision sees the request. If the
    /// current time is unknown, no request counts as expired.
    pub fn has_maintenance(&self, now: Option<SystemTime>) -> bool {
        if self.is_in_maintenance() {
            return true;
        }

        let request = self.entry(paths::TARGET_SERVER_MAINTENANCE);
        request.exists() && request.at("Until").time().zip(now).is_none_or(|(end, now)| end >= now)
    }

    /// The lock that jobs take on this server.
    pub fn lock(&self) -> Lock<'a> {
        Lock::read(&self.entry(paths::SERVER_LOCKS))
    }

    /// Returns whether one job has locked it for itself.
    pub fn is_locked_exclusively(&self) -> bool {
        Lock::exclusive_holder(&self.entry(paths::SERVER_LOCKS)).is_some()
    }

    /// Returns whether it may replace another server: it is `GOOD`, not locked exclusively and not in maintenance.
    pub fn can_take_over(&self) -> bool {
        self.is_good() && self.is_planned() && !self.is_locked_exclusively() && !self.is_in_maintenance()
    }

    /// Returns whether the server has neither failed nor been cleaned out, and is not being cleaned out.
    pub fn is_available(&self) -> bool {
        !self.is_cleaned() && !self.is_to_be_cleaned() && !self.is_listed_as_failed()
    }

    /// Returns whether it may get a new shard.
    pub fn accepts_shards(&self) -> bool {
        self.is_available() && self.can_take_over()
    }
}

/// Returns whether `name` is the host or the Kubernetes pod of the server with this id and endpoint.
///
/// A host may be given with its port, or without its domain. The name of a pod contains the id: `PRMR-x7k2` runs in
/// `shop-prmr-x7k2-5d1c0a`.
pub fn is_host_or_pod(name: &str, id: &str, endpoint: &str) -> bool {
    let [name, id, endpoint] = [name, id, &copy::original_address(endpoint)].map(str::to_ascii_lowercase);
    if !id.is_empty() && format!("{name}-").contains(&format!("-{id}-")) {
        return true;
    }

    let Some((_, address)) = endpoint.split_once("://") else {
        return false;
    };
    let host = address.rsplit_once(':').map_or(address, |(host, _port)| host);
    let host = host.trim_matches(['[', ']']);
    let lacks_domain = host.parse::<IpAddr>().is_err() && host.starts_with(&format!("{name}."));
    name == address || name == host || lacks_domain
}

/// Returns whether the coordinator named in an entry under construction is still running: it is planned, has not
/// failed, and has not restarted since.
pub fn is_creator_running(tree: &Tree, entry: &Value) -> bool {
    let Some(id) = child_str(entry, "coordinator") else {
        return false;
    };

    let creator = tree.server(id);
    let reboot_id = entry.get("coordinatorRebootId").and_then(|id| from_value(id).ok());
    let has_restarted = creator
        .reboot_id()
        .zip(reboot_id)
        .is_some_and(|(now, then): (u64, u64)| now != then);

    creator.plan_entry(Role::Coordinator).exists() && !creator.is_failed() && !has_restarted
}

#[cfg(test)]
mod tests {
    use serde_json::{Value as Json, json};

    use super::*;

    /// Spec: cluster-model.md §7.4
    #[test]
    fn a_replacement_is_good_and_neither_locked_nor_in_maintenance() {
        let can_take_over = |id: &str, status: &str, lock: Json, maintenance: Json| {
            let tree = Tree::from(json!({"arango": {
                "Plan": {"DBServers": {"A": "none"}},
                "Supervision": {"Health": {"A": {"Status": status}}, "DBServers": {"A": lock}},
                "Current": {"MaintenanceDBServers": maintenance}}}));
            tree.server(id).can_take_over()
        };
        assert!(can_take_over("A", "GOOD", json!({}), json!({})));
        assert!(can_take_over("A", "GOOD", json!(["7"]), json!({})));
        assert!(!can_take_over("A", "BAD", json!({}), json!({})));
        assert!(!can_take_over("A", "UNCLEAR", json!({}), json!({})));
        assert!(!can_take_over("A", "GOOD", json!("7"), json!({})));
        assert!(!can_take_over("A", "GOOD", json!(7), json!({})));
        assert!(!can_take_over("A", "GOOD", json!({}), json!({"A": {}})));
        assert!(!can_take_over("B", "GOOD", json!({}), json!({})));
    }

    #[test]
    fn a_server_is_found_by_each_name_that_no_other_has() {
        let tree = Tree::from(json!({"arango": {"Supervision": {"Health": {
            "PRMR-a": {"ShortName": "DBServer0001", "Endpoint": "tcp://a.svc:1"},
            "PRMR-e": {"ShortName": "DBServer0004", "Endpoint": "tcp://10.0.0.1:1"},
            "PRMR-b": {"ShortName": "DBServer0002", "Endpoint": "tcp://b:1"},
            "PRMR-c": {"ShortName": "DBServer0003", "Endpoint": "tcp://b:1"},
        }}}}));
        let find = |name: &str| tree.find_server(name).map(|server| server.id);
        for name in [
            "PRMR-a",
            "DBServer0001",
            "dbserver0001",
            "tcp://a.svc:1",
            "a.svc:1",
            "a.svc",
            "a",
            "shop-prmr-a-5d1c0a",
        ] {
            assert_eq!(find(name), Some("PRMR-a"), "{name}");
        }
        for name in ["tcp://b:1", "b", "PRMR-d", "10", "shop-prmr-ab-5d1c0a", ""] {
            assert_eq!(find(name), None, "{name}");
        }
    }
}
