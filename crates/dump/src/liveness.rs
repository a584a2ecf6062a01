//! Checks the DB-servers and coordinators for a dump, as the commands do for a running cluster.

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
    let mut sources: Vec<_> = manifest
        .agents
        .iter()
        .filter(|agent| agent.plan_source.is_some() && (agent.leader == Some(true) || agent.errors.is_empty()))
        .collect();
    sources.sort_by_key(|agent| agent.leader != Some(true));

    let read = sources.first().and_then(|source| {
        let endpoint = Endpoint::parse(&source.url).ok()?;
        let client = client.with_agents(vec![endpoint.clone()]).ok()?.with_timeout(timeout);
        manifest.cluster_time = client.cluster_time().ok()?.map(crate::utc_time);
        let snapshot = if source.is_coordinator() {
            live::snapshot(&client, &[]).ok()?
        } else {
            snapshot_of_agent(&client, source, endpoint)?
        };
        Some((client, snapshot, source.is_coordinator()))
    });
    let Some((client, mut snapshot, is_coordinator)) = read else {
        return;
    };

    manifest.liveness = Some(if client.check_servers(&mut snapshot).is_ok() {
        snapshot.tree.liveness().clone()
    } else {
        // The time ran out during the wait for a server, which must not look like health.
        let good = snapshot.tree.known_servers().into_iter().filter(Server::is_good);
        LivenessReport {
            unverified: good.map(|server| server.id.to_owned()).collect(),
            ..LivenessReport::default()
        }
    });
    manifest.reported_agents = is_coordinator.then_some(snapshot.agents);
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
