//! Finds dead servers before the supervision does, and even when the supervision is not running.
//!
//! A server that does not respond may only be out of reach from this machine, so its heartbeats decide. The check waits
//! for a heartbeat to change instead of comparing it with the local time, as the clocks may differ.
//!
//! Every server starts as `Liveness::Unknown`, and the check gathers evidence in three steps. First it *probes* each
//! server, that is, asks it for its version. Then it watches the heartbeats of those that are still in doubt, or has a
//! coordinator probe them if no agent is in reach. Last, it asks the coordinators whether they reach the leaders of the
//! shards, which reveals a broken *route* between two servers that are both alive. At that point,
//! it also has `terms` question the servers whose replicated logs lag.

use std::collections::BTreeSet;
use std::time::Duration;

use agencysh_model::bootstrap::is_bootstrapped;
use agencysh_model::{LivenessReport, Role, STATUS_SHUTDOWN, Server, Snapshot, Tree, copy, paths};
use agencysh_os::lock;
use serde_json::{Value as Json, json};

use super::error::bad_argument;
use super::retry::{ApiCall, RetryBudget};
use super::{AgencyClient, ClientError, Result, finish};
use crate::http::{Endpoint, HttpError, Identity, Request};

/// Time that a server has to show that it is alive.
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// Time after which no further coordinator is asked whether it reaches a DB-server.
const ROUTES_TIMEOUT: Duration = Duration::from_secs(10);

/// Number of servers that are asked at a time, each from its own thread.
const MAX_PARALLEL_PROBES: usize = 64;

/// Number of missed heartbeats after which a server counts as down if it does not respond while others do.
const MISSED_HEARTBEATS: u32 = 3;

/// The same limit for when heartbeats are the only evidence. By default, the supervision tolerates as many.
const MISSED_HEARTBEATS_ALONE: u32 = 5;

/// The time for the first heartbeat to reach a new leader: twice the usual interval.
const FIRST_HEARTBEAT_WAIT: Duration = Duration::from_secs(2);

/// Time for each request that finds out whether an agency is standalone. It outlasts an election.
const STANDALONE_TIMEOUT: Duration = Duration::from_secs(10);

/// The heartbeat interval of a cluster whose tree does not specify one.
const DEFAULT_HEARTBEAT_INTERVAL_MS: u64 = 5000;

/// The result of checking whether a server is alive.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Liveness {
    Alive,
    /// The server is down. The string describes the evidence.
    Down(String),
    /// The server has not responded, which may be due to the network.
    Unresponsive,
    /// The server cannot be probed from this machine.
    Unknown,
    /// The server has not responded, and its health record cannot be trusted either.
    Unverified,
}

impl Liveness {
    /// Returns whether a later step of the check should look for more evidence.
    fn is_in_doubt(&self) -> bool {
        matches!(self, Self::Unresponsive | Self::Unknown)
    }
}

impl AgencyClient {
    /// Checks the DB-servers and coordinators, and adds a [`LivenessReport`] to the snapshot. Returns the ids of the
    /// servers that could not be checked, so that only their health records are known.
    ///
    /// # Errors
    /// The deadline has passed.
    pub fn check_servers(&self, snapshot: &mut Snapshot) -> Result<Vec<String>> {
        let Snapshot { tree, agents, gaps, .. } = &*snapshot;
        if self.recorded.is_some() {
            return Ok(Vec::new());
        }

        // The servers of a dump do not belong to its copy.
        let (copied, mut servers): (Vec<_>, Vec<_>) = monitored_servers(tree)
            .into_iter()
            .partition(|(server, _)| server.endpoint().is_some_and(copy::is_moved));
        let mut unchecked = ids_of(&copied);
        if servers.is_empty() {
            return Ok(unchecked);
        }

        // Only the leader has the heartbeats. They are read first, so that the time of the probes counts as waiting.
        let has_asked_agents = agents.agents.iter().any(|agent| agent.term.is_some());
        let is_at_leader = has_asked_agents && gaps.is_empty();
        let heartbeats = if is_at_leader { self.probe_heartbeats()? } else { None };
        if heartbeats.is_some() && agents.is_supervision_disabled() && self.is_known_to_be_standalone()? {
            unchecked.extend(ids_of(&servers));
            return Ok(unchecked);
        }
        let budget = self.budget();

        // Behind a forwarded port, the registered addresses are unreachable or belong to other servers.
        let is_forwarded = agents.is_indirect && has_asked_agents;
        if !is_forwarded {
            self.probe_servers(tree, &mut servers)?;
        }
        // A coordinator proves nothing about the network: often it is the only server that is exposed.
        let is_network_open = servers
            .iter()
            .any(|(server, liveness)| *liveness == Liveness::Alive && server.role() == Some(Role::DbServer));

        let responding: BTreeSet<&str> = alive_servers(&servers).iter().map(|server| server.id).collect();

        let mut report = LivenessReport::default();
        remove_failed_servers(&mut servers, &mut report);

        // Settle the remaining doubts by the heartbeats, or else through the coordinator.
        if let Some(first) = heartbeats {
            self.watch_heartbeats(&first, tolerated_silence(tree, is_network_open), &budget, &mut servers)?;
        } else if agents.is_indirect && !has_asked_agents && !is_network_open {
            self.probe_through_coordinator(&mut servers)?;
        }

        // Without the agency, a coordinator may refuse to relay anything, and the Plan cannot be read again.
        if gaps.is_empty() {
            self.probe_routes(tree, &alive_servers(&servers), &responding, &mut report)?;
            report.terms = self.ask_for_terms(snapshot, &responding)?;
        }

        unchecked.extend(record_verdicts(servers, is_network_open, is_at_leader, &mut report));
        snapshot.add_liveness(report);
        Ok(unchecked)
    }

    /// Finds out whether each `alive` coordinator reaches each `alive` DB-server that leads a shard. Only the
    /// coordinators that are `responding` to this machine are asked.
    fn probe_routes(
        &self,
        tree: &Tree,
        alive: &[Server<'_>],
        responding: &BTreeSet<&str>,
        report: &mut LivenessReport,
    ) -> Result<()> {
        let leaders: BTreeSet<&str> = tree.shards().filter_map(|shard| shard.intended_leader()).collect();
        let leaders: Vec<_> = alive.iter().filter(|server| leaders.contains(server.id)).collect();
        let mut routes = Vec::new();
        for coordinator in alive.iter().filter(|server| server.role() == Some(Role::Coordinator)) {
            for leader in &leaders {
                routes.push((coordinator, leader.id));
            }
        }

        let client = self.clone().with_timeout(PROBE_TIMEOUT);
        let environment = self.control().environment();
        let began = environment.now();
        for chunk in routes.chunks(MAX_PARALLEL_PROBES) {
            let has_time = environment.since(began) < ROUTES_TIMEOUT;
            let results = environment.map_concurrently(chunk, |(coordinator, leader)| {
                if !has_time || !responding.contains(coordinator.id) {
                    return Ok(Liveness::Unknown);
                }
                self.probe_route(&client, coordinator, leader)
            });

            for ((coordinator, leader), result) in chunk.iter().zip(results) {
                let list = match result? {
                    Liveness::Alive => continue,
                    Liveness::Unverified => report.unreachable.entry((*leader).to_owned()).or_default(),
                    _ => &mut report.unasked,
                };
                list.insert(coordinator.id.to_owned());
            }
        }
        Ok(())
    }

    /// Asks `coordinator`, by means of `client`, whether it reaches the DB-server `leader`.
    ///
    /// One lost or slow request, such as the first after a restart, proves nothing, so a failed probe is repeated once.
    fn probe_route(&self, client: &Self, coordinator: &Server<'_>, leader: &str) -> Result<Liveness> {
        let liveness = client.relayed_probe(Some(coordinator), leader)?;
        if liveness != Liveness::Unverified {
            return Ok(liveness);
        }

        // The coordinator itself may have stopped meanwhile.
        let has_cluster_started = true;
        if self.probe_server(coordinator, has_cluster_started)? != Liveness::Alive {
            return Ok(Liveness::Unknown);
        }
        client.relayed_probe(Some(coordinator), leader)
    }

    /// Probes the doubtful DB-servers through the coordinator to which this client is connected.
    fn probe_through_coordinator(&self, servers: &mut [(Server<'_>, Liveness)]) -> Result<()> {
        let mut doubtful: Vec<_> = servers
            .iter_mut()
            .filter(|(server, liveness)| liveness.is_in_doubt() && server.role() == Some(Role::DbServer))
            .collect();

        for chunk in doubtful.chunks_mut(MAX_PARALLEL_PROBES) {
            let ids: Vec<&str> = chunk.iter().map(|(server, _)| server.id).collect();
            let results = self
                .control()
                .environment()
                .map_concurrently(ids, |id| self.relayed_probe(None, id));
            for ((_, liveness), result) in chunk.iter_mut().zip(results) {
                *liveness = result?;
            }
        }
        Ok(())
    }

    /// Returns whether a server answers a request of the coordinator to which this client is connected.
    ///
    /// # Errors
    /// The coordinator does not relay such a request, or the run was stopped.
    pub fn answers_coordinator(&self, id: &str) -> Result<bool> {
        match self.relayed_probe(None, id)? {
            Liveness::Unknown => Err(bad_argument(format!(
                "the coordinator does not ask {id} whether it is alive: connect as an administrator, or to an agent"
            ))),
            liveness => Ok(liveness == Liveness::Alive),
        }
    }

    /// Lets a coordinator, by default the one that this client uses, ask a server for its version.
    fn relayed_probe(&self, coordinator: Option<&Server<'_>>, id: &str) -> Result<Liveness> {
        let target = format!("/_admin/cluster/nodeVersion?ServerID={id}");
        let call = ApiCall {
            attempt_timeout: Some(PROBE_TIMEOUT),
            accepts_status: |_| true,
            ..ApiCall::get(&target)
        };
        let response = match coordinator {
            Some(coordinator) => self.send_to_member(coordinator, &target),
            None => finish(self.request_agent(&self.inner.endpoints.current(), &call)),
        };

        match response.map(|response| response.status) {
            Ok(200) => Ok(Liveness::Alive),
            Err(error @ ClientError::Stopped(_)) => Err(error),
            // The coordinator does not offer this route, or not to this user.
            Ok(400..=405 | 501) | Err(ClientError::BadArgument { .. }) => Ok(Liveness::Unknown),
            // The cause may also be the coordinator or the agency, so this does not prove that the server is down.
            _ => Ok(Liveness::Unverified),
        }
    }

    /// Probes all servers from this machine, and stores each result next to its server.
    fn probe_servers(&self, tree: &Tree, servers: &mut [(Server<'_>, Liveness)]) -> Result<()> {
        let has_started = is_bootstrapped(tree);

        for chunk in servers.chunks_mut(MAX_PARALLEL_PROBES) {
            let environment = self.control().environment();
            let results = environment.map_concurrently(&*chunk, |(server, _)| self.probe_server(server, has_started));
            for ((_, liveness), result) in chunk.iter_mut().zip(results) {
                *liveness = result?;
            }
        }
        Ok(())
    }

    /// Asks a server for its version, without credentials.
    ///
    /// Only a server that has shown its id counts as alive. For that one, even status 401 is proof enough. Status 503
    /// counts as down only once the cluster has finished its bootstrap.
    fn probe_server(&self, server: &Server<'_>, has_cluster_started: bool) -> Result<Liveness> {
        let Some(Ok(endpoint @ Endpoint::Tcp { .. })) = server.endpoint().map(Endpoint::parse) else {
            return Ok(Liveness::Unknown);
        };

        let mut request = Request::to(&endpoint, "GET", "/_api/version").timeout(PROBE_TIMEOUT);
        request.recipient = self.recipient(&endpoint, Identity::Server(vec![server.id.to_owned()]));
        let result = match self.http.send(request, self.control()) {
            Err(HttpError::Unidentified { answer, .. }) if answer.status == 503 => Ok(*answer),
            result => result,
        };

        Ok(match result {
            Ok(response) if matches!(response.status, 200 | 401 | 403) => Liveness::Alive,
            Err(HttpError::Unidentified { .. }) => Liveness::Unknown,
            // A proxy returns this status for an unreachable address, but without ArangoDB's error object.
            Ok(response)
                if response.status == 503 && has_cluster_started && response.error_object()["error"] == true =>
            {
                Liveness::Down("refuses requests with status 503".to_owned())
            }
            Err(HttpError::Stopped(stop)) => return Err(stop.into()),
            Err(error) if !error.is_permanent() => Liveness::Unresponsive,
            // An untrusted certificate, for example, does not mean that the server is down.
            _ => Liveness::Unknown,
        })
    }

    /// Decides whether the doubtful servers are alive, by waiting up to `limit` for a heartbeat newer than the one in
    /// `first`. They remain in doubt if the leader is lost meanwhile, or if the budget runs out first.
    fn watch_heartbeats(
        &self,
        first: &Json,
        limit: Duration,
        budget: &RetryBudget<'_>,
        servers: &mut [(Server<'_>, Liveness)],
    ) -> Result<()> {
        while servers.iter().any(|(_, liveness)| liveness.is_in_doubt()) && finish(budget.backoff())? {
            let is_over = budget.elapsed() >= limit;
            let Some(latest) = self.probe_heartbeats()? else { break };

            for (server, liveness) in servers.iter_mut().filter(|(_, liveness)| liveness.is_in_doubt()) {
                let heartbeat = &latest[server.id];
                if heartbeat["status"] == STATUS_SHUTDOWN {
                    *liveness = Liveness::Down("has shut down".to_owned());
                } else if !heartbeat.is_null() && *heartbeat != first[server.id] {
                    *liveness = Liveness::Alive;
                } else if *liveness == Liveness::Unresponsive && is_over {
                    *liveness = Liveness::Down("does not respond and sends no heartbeats".to_owned());
                } else if is_over && latest.is_null() {
                    // The servers may all be running, and still be waiting for the former leader.
                    *liveness = Liveness::Unverified;
                } else if is_over {
                    *liveness = Liveness::Down("sends no heartbeats".to_owned());
                }
            }
        }
        Ok(())
    }

    /// Returns whether this agency runs without members, like one into which somebody has written the tree of another
    /// cluster. The DB-servers and coordinators in its tree then belong to that cluster, although they show the
    /// expected ids.
    ///
    /// It has no supervision and gets no heartbeats. A new leader starts without any, so the first such answer takes 2
    /// seconds. An agency that has had members is never standalone again, and neither is that of a coordinator.
    ///
    /// # Errors
    /// The agency refuses the requests, or has no leader in reach for 10 seconds, and has never given an answer.
    pub fn is_standalone(&self) -> Result<bool> {
        let last_answer = &self.inner.endpoints.is_standalone;
        let last = *lock(last_answer);
        if last == Some(false) {
            return Ok(false);
        }

        let client = self.clone().with_timeout(STANDALONE_TIMEOUT);
        let answer = match client.lacks_members() {
            Ok(true) if last.is_none() => {
                self.control().sleep(FIRST_HEARTBEAT_WAIT)?;
                client.lacks_members()?
            }
            Ok(answer) => answer,
            Err(error) => return last.ok_or(error),
        };
        *lock(last_answer) = Some(answer);
        Ok(answer)
    }

    /// As [`Self::is_standalone`], but an agency that does not answer is taken for an ordinary one.
    fn is_known_to_be_standalone(&self) -> Result<bool> {
        match self.is_standalone() {
            Err(error @ ClientError::Stopped(_)) => Err(error),
            result => Ok(result.unwrap_or(false)),
        }
    }

    /// Returns whether the agency has neither a supervision nor any heartbeats at this moment.
    fn lacks_members(&self) -> Result<bool> {
        match self.config(None) {
            Ok(config) => Ok(config["configuration"]["supervision"] == false && self.heartbeats()?.is_null()),
            Err(ClientError::NotAnAgent { .. }) => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// The latest heartbeat of each server, by id, or null if the leader has had none.
    fn heartbeats(&self) -> Result<Json> {
        let results = self.transient(&[json!([paths::HEARTBEATS])])?;
        let heartbeats = results.first().and_then(|tree| tree.pointer(paths::HEARTBEATS));
        match heartbeats {
            Some(Json::Object(by_id)) if !by_id.is_empty() => Ok(Json::Object(by_id.clone())),
            _ => Ok(Json::Null),
        }
    }

    /// As [`Self::heartbeats`], but returns `None` if they cannot be read within the time of a probe.
    fn probe_heartbeats(&self) -> Result<Option<Json>> {
        let client = self.clone().with_timeout(self.timeout().min(PROBE_TIMEOUT));
        match client.heartbeats() {
            Err(error @ ClientError::Stopped(_)) => Err(error),
            result => Ok(result.ok()),
        }
    }
}

/// Returns the servers that have a health record, in the state in which the check begins.
fn monitored_servers(tree: &Tree) -> Vec<(Server<'_>, Liveness)> {
    tree.known_servers()
        .into_iter()
        .filter(|server| server.status().is_some())
        .map(|server| (server, Liveness::Unknown))
        .collect()
}

fn ids_of(servers: &[(Server<'_>, Liveness)]) -> Vec<String> {
    servers.iter().map(|(server, _)| server.id.to_owned()).collect()
}

fn alive_servers<'a>(servers: &[(Server<'a>, Liveness)]) -> Vec<Server<'a>> {
    let alive = servers.iter().filter(|(_, liveness)| *liveness == Liveness::Alive);
    alive.map(|(server, _)| *server).collect()
}

/// Removes the servers that the supervision has already declared failed, and reports those that respond nevertheless.
fn remove_failed_servers(servers: &mut Vec<(Server<'_>, Liveness)>, report: &mut LivenessReport) {
    for server in alive_servers(servers) {
        if server.is_failed() {
            report.responding.insert(server.id.to_owned());
        }
    }
    servers.retain(|(server, _)| !server.is_failed());
}

/// Adds the servers that are down or unverified to `report`. Returns the ids of those about which nothing was learnt.
///
/// `is_network_open` says that some DB-server has responded to this machine; only then is the silence of another server
/// evidence. `is_at_leader` says that the snapshot comes from the agency's leader, which has the heartbeats.
fn record_verdicts(
    servers: Vec<(Server<'_>, Liveness)>,
    is_network_open: bool,
    is_at_leader: bool,
    report: &mut LivenessReport,
) -> Vec<String> {
    let mut unchecked = Vec::new();
    for (server, liveness) in servers {
        let id = server.id.to_owned();
        match liveness {
            Liveness::Alive => {}
            Liveness::Down(evidence) => {
                report.silent.insert(id, evidence);
            }
            Liveness::Unresponsive if is_network_open => {
                report.silent.insert(id, "does not respond".to_owned());
            }
            doubt if server.is_good() && (is_at_leader || doubt == Liveness::Unverified) => {
                report.unverified.insert(id);
            }
            _ => unchecked.push(id),
        }
    }
    unchecked
}

/// Returns how long a server may send no heartbeat before it counts as down.
fn tolerated_silence(tree: &Tree, is_network_open: bool) -> Duration {
    let missed = if is_network_open {
        MISSED_HEARTBEATS
    } else {
        MISSED_HEARTBEATS_ALONE
    };
    heartbeat_interval(tree) * missed
}

/// The time in which a heartbeat changes: at least a second, as its timestamp has no fraction.
fn heartbeat_interval(tree: &Tree) -> Duration {
    let millis = tree
        .node("Sync/HeartbeatIntervalMs")
        .number()
        .unwrap_or(DEFAULT_HEARTBEAT_INTERVAL_MS);
    Duration::from_millis(millis).max(Duration::from_secs(1))
}
