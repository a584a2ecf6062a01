//! Finds dead servers before the supervision does, and even when the supervision is not running.
//!
//! A server that does not respond may only be out of reach from this machine, so its heartbeats decide. The check waits
//! for a heartbeat to change instead of comparing it with the local time, as the clocks may differ.

use std::collections::BTreeMap;
use std::time::Duration;

use agencysh_model::{BOOTSTRAP_DONE_SUFFIX, Role, STATUS_SHUTDOWN, Server, Snapshot, Tree, paths};
use serde_json::{Value as Json, json};

use super::retry::RetryBudget;
use super::{AgencyClient, ClientError, Result, finish};
use crate::http::{Endpoint, HttpError, Request};

/// Time that a server has to show that it is alive.
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// Number of servers that are asked at a time, each from its own thread.
const MAX_PARALLEL_PROBES: usize = 64;

/// Number of missed heartbeats after which a server counts as down if it does not respond while others do.
const MISSED_HEARTBEATS: u32 = 3;

/// The same limit for when heartbeats are the only evidence. By default, the supervision tolerates as many.
const MISSED_HEARTBEATS_ALONE: u32 = 5;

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
}

impl Liveness {
    fn is_in_doubt(&self) -> bool {
        matches!(self, Self::Unresponsive | Self::Unknown)
    }
}

impl AgencyClient {
    /// Checks the DB-servers and coordinators that have not `FAILED`, and marks those that are down as
    /// [silent](Server::silence) in the snapshot. Returns the ids of the servers whose state could not be determined.
    ///
    /// # Errors
    /// The deadline has passed.
    pub fn check_servers(&self, snapshot: &mut Snapshot) -> Result<Vec<String>> {
        let Snapshot { tree, agents, gaps, .. } = &*snapshot;
        let alive = tree.known_servers().into_iter().filter(Server::is_alive);
        let mut servers: Vec<_> = alive.map(|server| (server, Liveness::Unknown)).collect();
        if servers.is_empty() || self.recorded.is_some() {
            return Ok(Vec::new());
        }

        // Only the leader has the heartbeats. They are read first, so that the time of the probes counts as waiting.
        let has_asked_agents = agents.agents.iter().any(|agent| agent.term.is_some());
        let heartbeats = if has_asked_agents && gaps.is_empty() {
            self.heartbeats()?
        } else {
            None
        };
        let budget = self.budget();

        // Behind a forwarded port, the registered addresses are unreachable or belong to other servers.
        if !(agents.is_indirect && has_asked_agents) {
            self.probe_servers(tree, &mut servers)?;
        }
        // A coordinator proves nothing about the network: often it is the only server that is exposed.
        let is_network_open = servers
            .iter()
            .any(|(server, liveness)| *liveness == Liveness::Alive && server.role() == Some(Role::DbServer));

        if let Some(first) = heartbeats {
            let missed = if is_network_open {
                MISSED_HEARTBEATS
            } else {
                MISSED_HEARTBEATS_ALONE
            };
            self.watch_heartbeats(&first, heartbeat_interval(tree) * missed, &budget, &mut servers)?;
        }

        let (mut silent, mut unchecked) = (BTreeMap::new(), Vec::new());
        for (server, liveness) in servers {
            let evidence = match liveness {
                Liveness::Alive => continue,
                Liveness::Down(evidence) => evidence,
                Liveness::Unresponsive if is_network_open => "does not respond".to_owned(),
                Liveness::Unresponsive | Liveness::Unknown => {
                    unchecked.push(server.id.to_owned());
                    continue;
                }
            };
            silent.insert(server.id.to_owned(), evidence);
        }
        snapshot.tree = tree.with_silent_servers(silent);
        Ok(unchecked)
    }

    fn probe_servers(&self, tree: &Tree, servers: &mut [(Server<'_>, Liveness)]) -> Result<()> {
        let bootstrap = tree.string(paths::BOOTSTRAP);
        let has_started = bootstrap.is_some_and(|state| state.ends_with(BOOTSTRAP_DONE_SUFFIX));

        for chunk in servers.chunks_mut(MAX_PARALLEL_PROBES) {
            let environment = self.control().environment();
            let results = environment.map_concurrently(&*chunk, |(server, _)| self.probe_server(server, has_started));
            for ((_, liveness), result) in chunk.iter_mut().zip(results) {
                *liveness = result?;
            }
        }
        Ok(())
    }

    /// The request has no credentials, because the endpoint comes from the tree. Even status 401 proves that the server
    /// is alive.
    fn probe_server(&self, server: &Server<'_>, has_cluster_started: bool) -> Result<Liveness> {
        let Some(Ok(endpoint @ Endpoint::Tcp { .. })) = server.endpoint().map(Endpoint::parse) else {
            return Ok(Liveness::Unknown);
        };

        let request = Request::new("GET", format!("{}/_api/version", endpoint.url())).timeout(PROBE_TIMEOUT);
        Ok(match self.http.send(request, self.control()) {
            Ok(response) if matches!(response.status, 200 | 401 | 403) => Liveness::Alive,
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
            let Some(latest) = self.heartbeats()? else { break };

            for (server, liveness) in servers.iter_mut().filter(|(_, liveness)| liveness.is_in_doubt()) {
                let heartbeat = &latest[server.id];
                if heartbeat["status"] == STATUS_SHUTDOWN {
                    *liveness = Liveness::Down("has shut down".to_owned());
                } else if !heartbeat.is_null() && *heartbeat != first[server.id] {
                    *liveness = Liveness::Alive;
                } else if *liveness == Liveness::Unresponsive && is_over {
                    *liveness = Liveness::Down("does not respond and sends no heartbeats".to_owned());
                } else if is_over {
                    *liveness = Liveness::Down("sends no heartbeats".to_owned());
                }
            }
        }
        Ok(())
    }

    /// The latest heartbeat of each server, by id. `None` if they cannot be read, or if a new leader has none yet.
    fn heartbeats(&self) -> Result<Option<Json>> {
        let client = self.clone().with_timeout(self.timeout().min(PROBE_TIMEOUT));
        let results = match client.transient(&[json!([paths::HEARTBEATS])]) {
            Err(error @ ClientError::Stopped(_)) => return Err(error),
            Err(_) => return Ok(None),
            Ok(results) => results,
        };
        let heartbeats = results.first().and_then(|tree| tree.pointer(paths::HEARTBEATS));
        Ok(heartbeats
            .filter(|all| all.as_object().is_some_and(|all| !all.is_empty()))
            .cloned())
    }
}

/// The time in which a heartbeat changes: at least a second, as its timestamp has no fraction.
fn heartbeat_interval(tree: &Tree) -> Duration {
    let millis = tree.node("Sync/HeartbeatIntervalMs").number().unwrap_or(5000);
    Duration::from_millis(millis).max(Duration::from_secs(1))
}
