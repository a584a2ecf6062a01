//! arangosh's test harness against servers of another process that behave like release builds of arangod.

use std::sync::{Arc, OnceLock};

use agencysh::unstable::Target;
use agencysh::{Host, Permissions};
use agencysh_client::ClientAuth;
use agencysh_client::http::Endpoint;
use serde_json::json as value;

use crate::server::{MockServer, json};

const NOT_FOUND: &str = r#"{"error": true, "code": 404, "errorNum": 404}"#;

/// Starts an agent without failure points.
fn start_agent() -> MockServer {
    let url = Arc::new(OnceLock::<String>::new());
    let own_url = Arc::clone(&url);

    let agent = MockServer::start(move |request| {
        if request.target == "/_api/agency/read" {
            return json(200, "[{}]");
        }
        if request.target != "/_api/agency/config" {
            return json(404, NOT_FOUND);
        }
        let configuration = value!({"id": "AGNT-1", "pool": {"AGNT-1": own_url.get()}});
        json(
            200,
            &value!({"term": 1, "leaderId": "AGNT-1", "configuration": configuration}).to_string(),
        )
    });
    url.set(agent.url.clone()).unwrap();
    agent
}

/// Starts a coordinator without failure points. Its health report lists itself and the agent.
fn start_coordinator(agent_url: String) -> MockServer {
    let url = Arc::new(OnceLock::<String>::new());
    let own_url = Arc::clone(&url);

    let server = MockServer::start(move |request| {
        let body = match request.target.trim_start_matches("/_db/_system") {
            target if target.starts_with("/_api/version") => {
                value!({"server": "arango", "version": "3.12.0"})
            }
            "/_admin/server/role" => value!({"role": "COORDINATOR"}),
            "/_admin/server/id" => value!({"id": "CRDN-1"}),
            "/_admin/cluster/health" => {
                value!({"Health": {
                    "AGNT-1": {"Endpoint": agent_url, "Role": "Agent"},
                    "CRDN-1": {"Endpoint": own_url.get(), "Role": "Coordinator"},
                }})
            }
            _ => return json(404, NOT_FOUND),
        };
        json(200, &body.to_string())
    });
    url.set(server.url.clone()).unwrap();
    server
}

#[test]
fn failure_points_can_be_cleared_but_not_set() {
    let agent = start_agent();
    let server = start_coordinator(agent.url.clone());
    let target = Target::agency(vec![Endpoint::parse(&server.url).unwrap()], ClientAuth::default());
    let host = Host::builder()
        .permissions(Permissions::all())
        .target(target)
        .build()
        .unwrap();

    let script = r#"
        import "arangosh/instance_manager" as instanceManager;
        import "assert" as assert;

        let server = instanceManager::get_arangods()[0];
        assert(!(instanceManager::debugCanUseFailAt() || cluster::current().find(server.url).supports_fail_points()));
        instanceManager::debugClearFailAt();
        instanceManager::debugRemoveFailAt("point", "agent", server.id);
        assert(js::is_empty(server.debugGetFailurePoints()));

        assert::throws(|| instanceManager::debugSetFailAt("point"), "cluster.unsupported");
        assert::throws(|| instanceManager::debugTerminate(), "cluster.unsupported");
    "#;
    host.eval(script).unwrap_or_else(|error| panic!("{error}"));

    assert!(server.requests().iter().any(|request| request.method == "DELETE"));
}
