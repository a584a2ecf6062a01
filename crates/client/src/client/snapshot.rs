//! Reads a live cluster into the model, and asks its servers whether they are alive.

use std::ops::ControlFlow;
use std::time::Duration;

use agencysh_agency::{LenientParseError, Value, absolute_path, json};
use agencysh_model::paths::REPLICATION_STATE;
use agencysh_model::{AgentState, Agents, Snapshot, Tree};

use super::{AgencyClient, Result, WRONG_RESULT_COUNT, finish};
use crate::http::{Endpoint, HttpError, Request};

/// Time that a server has to show that it is alive.
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// Number of servers that are asked at a time, each from its own thread.
const MAX_PARALLEL_PROBES: usize = 64;

impl AgencyClient {
    /// Reads the whole tree of the cluster in one request, without asking the other agents.
    ///
    /// # Errors
    /// As for [`AgencyClient::read`].
    pub fn snapshot_of_tree(&self) -> Result<Snapshot> {
        let tree = Tree::new(self.read_value(&["/arango", REPLICATION_STATE])?);
        Ok(Snapshot {
            tree,
            now: Some(self.deadline().environment().system_now()),
            agents: Agents::default(),
        })
    }

    /// Asks all agents, and then reads `paths`, or the whole tree of the cluster if there are none. Without a leader,
    /// the tree is missing.
    ///
    /// # Errors
    /// As for [`AgencyClient::health`] and [`AgencyClient::read`].
    pub fn snapshot(&self, paths: &[&str]) -> Result<Snapshot> {
        let states = self.health()?.agents.into_iter().map(|health| {
            let config = health.error.map_or_else(|| Ok(health.config.into()), Err);
            AgentState::new(health.agent.id, health.agent.endpoint, config)
        });
        let agents = Agents::new(states.collect());

        let tree = match paths {
            _ if agents.leader_id.is_none() => Tree::excerpt(Value::Null),
            [] => self.snapshot_of_tree()?.tree,
            _ => Tree::excerpt(self.read_value(paths)?),
        };
        Ok(Snapshot { tree, now: Some(self.deadline().environment().system_now()), agents })
    }

    /// As [`AgencyClient::read`], as a value whose copies share their memory.
    ///
    /// # Errors
    /// [`ClientError`](super::ClientError).
    pub fn read_value(&self, paths: &[&str]) -> Result<Value> {
        let paths: Vec<String> = paths.iter().map(|path| absolute_path(path)).collect();
        let response = finish(self.send_read(&paths, &self.budget()))?;
        response.check_value_count()?;

        let deadline = self.deadline();
        let cancel = || {
            if deadline.is_stopped() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        };
        let parsed = json::parse_lenient(&response.body, &cancel);
        if matches!(parsed, Err(LenientParseError::Cancelled)) {
            deadline.check()?;
        }
        match parsed.map_err(|error| response.rejected_or_invalid(&error.to_string()))?.as_array() {
            Some([tree]) => Ok(tree.clone()),
            _ => Err(response.rejected_or_invalid(WRONG_RESULT_COUNT)),
        }
    }

    /// Asks the DB-servers and coordinators that count as `GOOD` whether they are alive. Returns the ids of those that
    /// do not respond, each with the reason.
    ///
    /// The requests have no credentials, as the endpoints come from the tree; status 401 shows life, too.
    ///
    /// # Errors
    /// The deadline has passed.
    pub fn silent_servers(&self, tree: &Tree) -> Result<Vec<(String, String)>> {
        let good = tree.known_servers().into_iter().filter(|server| server.is_good());
        let endpoints: Vec<_> = good.map(|server| (server.id, server.endpoint())).collect();

        let mut silent = Vec::new();
        for servers in endpoints.chunks(MAX_PARALLEL_PROBES) {
            let environment = self.deadline().environment();
            let results =
                environment.map_concurrently(servers, |(_, endpoint)| self.probe_server(*endpoint));
            for ((id, _), result) in servers.iter().zip(results) {
                silent.extend(result?.map(|reason| ((*id).to_owned(), reason)));
            }
        }
        Ok(silent)
    }

    /// The reason why a server does not count as alive.
    fn probe_server(&self, endpoint: Option<&str>) -> Result<Option<String>> {
        let Some(Ok(endpoint @ Endpoint::Tcp { .. })) = endpoint.map(Endpoint::parse) else {
            return Ok(Some("it has registered no TCP endpoint".to_owned()));
        };
        let request =
            Request::new("GET", format!("{}/_api/version", endpoint.url())).timeout(PROBE_TIMEOUT);
        match self.http.send(request, self.deadline()) {
            Ok(response) if matches!(response.status, 200 | 401 | 403) => Ok(None),
            Ok(response) => Ok(Some(format!("it responds with status {}", response.status))),
            Err(HttpError::Stopped(stop)) => Err(stop.into()),
            Err(error) => Ok(Some(error.to_string())),
        }
    }
}
