//! Checks the DB-servers and coordinators for a dump, as the commands do for a running cluster.
//!
//! The health records in the tree lag behind a failure, and whoever reads the dump later cannot ask the servers. The
//! result of the check is therefore stored in the manifest. It is optional, so no error here fails the dump.

use std::time::Duration;

use agencysh_client::AgencyClient;
use agencysh_client::client::Route;
use agencysh_client::http::Endpoint;
use agencysh_model::{AgentState, Agents, Gap, LivenessReport, Server, Snapshot, Tree, paths};

use crate::manifest::{AgentRecord, Manifest};
use crate::source::live;

/// Checks the servers through the best source among the manifest's agents, and adds the result and its time.
/// Nothing is added if that source no longer responds. `timeout` limits each request.
pub(super) fn record_liveness(client: &AgencyClient, timeout: Duration, manifest: &mut Manifest) {
    // A follower's tree comes from its log. If a request to it has just failed, another would only delay the dump.
    let usable = manifest
        .agents
        .iter()
        .filter(|agent| agent.plan_source.is_some())
        .filter(|agent| agent.leader == Some(true) || agent.errors.is_empty());
    // This picks the leader if there is one, and else the first usable agent.
    let Some(source) = usable.min_by_key(|agent| agent.leader != Some(true)) else {
        return;
    };

    let Ok(endpoint) = Endpoint::parse(&source.url) else {
        return;
    };
    let Ok(client) = client.with_agents(vec![endpoint.clone()]) else {
        return;
    };
    let client = client.with_timeout(timeout);

    let Ok(time) = client.cluster_time() else { return };
    manifest.cluster_time = time.map(crate::utc_time);

    let snapshot = if source.is_coordinator() {
        live::snapshot(&client, &[]).ok()
    } else {
        snapshot_of_agent(&client, source, endpoint)
    };
    let Some(mut snapshot) = snapshot else { return };

    manifest.liveness = Some(if client.check_servers(&mut snapshot).is_ok() {
        snapshot.tree.liveness().clone()
    } else {
        // The time ran out while waiting for a server. Unchecked servers must not appear healthy.
        let good = snapshot.tree.known_servers().into_iter().filter(Server::is_good);
        LivenessReport {
            unverified: good.map(|server| server.id.to_owned()).collect(),
            ..LivenessReport::default()
        }
    });
    if source.is_coordinator() {
        manifest.reported_agents = Some(snapshot.agents);
    }
}

/// Reads the servers from one agent. The other agents are not probed, because a suspended one would delay the dump.
fn snapshot_of_agent(client: &AgencyClient, agent: &AgentRecord, endpoint: Endpoint) -> Option<Snapshot> {
    let route = if agent.leader == Some(true) {
        Route::Leader
    } else {
        let gap = Gap {
            what: "the heartbeats".to_owned(),
            reason: "only the leader has them".to_owned(),
            next_step: "take a dump that includes the leader".to_owned(),
        };
        Route::Copy(endpoint, gap)
    };
    let wanted = [
        &paths::SERVER_STATE[..],
        &[paths::BOOTSTRAP, paths::HEARTBEAT_INTERVAL, paths::PLAN],
    ]
    .concat();
    let (root, _) = live::tree_by(client, &route, &wanted).ok()?;

    let config = client.config(None).ok()?;
    let state = AgentState::new(agent.id.clone()?, agent.url.clone(), Ok(config.into()));
    Some(Snapshot {
        tree: Tree::new(root),
        agents: Agents {
            is_indirect: !client.forwarded_agents().ok()?.is_empty(),
            ..Agents::new(vec![state])
        },
        gaps: route.gap().cloned().into_iter().collect(),
        ..Snapshot::default()
    })
}
