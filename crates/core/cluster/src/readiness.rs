//! The condition that a cluster must meet before any backend hands it to the caller.

use agencysh_client::AgencyClient;
use agencysh_model::{MAINTENANCE, Role as MemberRole, STATUS_SERVING, paths};
use serde_json::Value;

use crate::Role;

/// Returns why a DB-server or coordinator is not ready, or `None`. It must be registered, and also GOOD if the cluster
/// is `supervised`.
pub fn member_problem(agency: &AgencyClient, role: Role, id: &str, supervised: bool) -> Option<String> {
    let list = match role {
        Role::DbServer => MemberRole::DbServer.key(),
        Role::Coordinator => MemberRole::Coordinator.key(),
        Role::Agent | Role::Single => return None,
    };
    let current = paths::current_server(list, id);
    let registered = paths::registered_server(id);
    let health = paths::health(id);
    match agency.read(&[&current, &registered, &health, MAINTENANCE]) {
        Ok(tree) => registration_problem(&tree, [&current, &registered, &health], supervised),
        Err(error) => Some(error.to_string()),
    }
}

/// Judges a member by its entries at three paths in `tree`. The result continues a sentence that begins with the
/// member's name, as in "is not registered".
fn registration_problem(tree: &Value, [current, registered, health]: [&str; 3], supervised: bool) -> Option<String> {
    if tree.pointer(registered).is_none() || tree.pointer(current).is_none() {
        return Some("is not registered".to_owned());
    }

    // During maintenance the supervision does not check the health of servers.
    if !supervised || tree.pointer(MAINTENANCE).is_some() {
        return None;
    }

    let field = |key: &str| tree.pointer(health)?.get(key)?.as_str();
    match (field("SyncStatus"), field("Status")) {
        (Some(STATUS_SERVING), Some("GOOD")) => None,
        (None, _) => Some("is not supervised".to_owned()),
        (Some(sync), status) => Some(format!("is {sync} and {}", status.unwrap_or("UNCLEAR"))),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Spec: S1
    #[test]
    fn a_member_is_ready_when_it_is_registered_and_in_good_health() {
        let mut tree = json!({ "arango": {
            "Current": { "DBServers": { "x": "none" }, "ServersRegistered": { "x": {} } },
            "Supervision": { "Health": { "x": { "Status": "GOOD", "SyncStatus": "SERVING" } } },
        } });
        let paths = [
            "/arango/Current/DBServers/x",
            "/arango/Current/ServersRegistered/x",
            "/arango/Supervision/Health/x",
        ];
        let problem = |tree: &Value| registration_problem(tree, paths, true).unwrap_or_default();
        assert_eq!(problem(&tree), "");

        tree["arango"]["Supervision"]["Health"]["x"]["Status"] = json!("BAD");
        assert_eq!(problem(&tree), "is SERVING and BAD");
        tree["arango"]["Supervision"]["Health"]["x"] = json!(7);
        assert_eq!(problem(&tree), "is not supervised");

        tree["arango"]["Supervision"]["Maintenance"] = json!("on");
        assert_eq!(problem(&tree), "", "nobody will supervise it");
        tree["arango"]["Current"]["DBServers"] = json!({});
        assert_eq!(problem(&tree), "is not registered");
        assert_eq!(problem(&json!(null)), "is not registered");
    }
}
