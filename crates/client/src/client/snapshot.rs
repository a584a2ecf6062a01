//! Reads a live cluster into the model, and asks its servers whether they are alive.

use std::ops::ControlFlow;
use std::time::Duration;

use agencysh_agency::{LenientParseError, Value, absolute_path, json};
use agencysh_model::{Gap, Snapshot, Tree, paths};

use super::{AgencyClient, ClientError, Result, Route, WRONG_RESULT_COUNT, finish};
use crate::http::{Endpoint, HttpError, Request, Response};

/// Time that a server has to show that it is alive.
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// Number of servers that are asked at a time, each from its own thread.
const MAX_PARALLEL_PROBES: usize = 64;

/// The paths that make up the tree of a cluster.
const CLUSTER_PATHS: [&str; 2] = [paths::ROOT, paths::REPLICATION_STATE];

impl AgencyClient {
    /// Reads the whole tree of the cluster in one request, without asking the other agents.
    ///
    /// # Errors
    /// As for [`AgencyClient::read`].
    pub fn snapshot_of_tree(&self) -> Result<Snapshot> {
        let tree = Tree::new(self.read_value(&CLUSTER_PATHS)?);
        Ok(Snapshot {
            tree,
            now: Some(self.deadline().environment().system_now()),
            ..Snapshot::default()
        })
    }

    /// Asks all agents that can be reached, and then reads at least `paths`, or the whole tree of the cluster if there
    /// are none. The endpoints may be forwarded ports, or a coordinator's. If the leader cannot be read, the tree is an
    /// agent's own copy, and a gap says so.
    ///
    /// # Errors
    /// As for [`AgencyClient::health`] and [`AgencyClient::read`].
    pub fn snapshot(&self, paths: &[&str]) -> Result<Snapshot> {
        if let Some(recorded) = &self.recorded {
            return Ok(Snapshot::clone(recorded));
        }

        let (agents, route) = self.survey()?;
        let mut gaps: Vec<_> = route.gap().cloned().into_iter().collect();

        let wanted: &[&str] = if paths.is_empty() { &CLUSTER_PATHS } else { paths };
        let read = self.tree_by(&route, wanted);
        let (root, index) = match (read, gaps.first_mut()) {
            // The agents alone still tell what is wrong.
            (Err(error), Some(gap)) if !matches!(error, ClientError::Stopped(_)) => {
                gap.reason = format!("{}, and cannot be read either: {error}", gap.reason);
                (Value::Null, None)
            }
            (read, _) => read?,
        };

        if matches!(route, Route::Coordinator) && agents.agents.is_empty() {
            gaps.push(Gap {
                what: "the state of the agents".to_owned(),
                reason: "the coordinator has not reported them with their leader".to_owned(),
                next_step: "try again, or give the endpoint of an agent".to_owned(),
            });
        }

        // An agent that has just started has an empty copy.
        let is_whole = paths.is_empty() && !matches!(route, Route::Copy(..));
        let tree = if is_whole { Tree::new(root) } else { Tree::excerpt(root) };
        let now = Some(self.deadline().environment().system_now());
        Ok(Snapshot {
            tree,
            now,
            agents,
            index,
            gaps,
        })
    }

    /// As [`AgencyClient::read`], as a value whose copies share their memory.
    ///
    /// # Errors
    /// [`ClientError`].
    pub fn read_value(&self, paths: &[&str]) -> Result<Value> {
        let paths: Vec<String> = paths.iter().map(|path| absolute_path(path)).collect();
        let response = finish(self.send_read(&paths, &self.budget()))?;
        match self.parse_value(&response)?.as_array() {
            Some([tree]) => Ok(tree.clone()),
            _ => Err(response.rejected_or_invalid(WRONG_RESULT_COUNT)),
        }
    }

    pub(super) fn parse_value(&self, response: &Response) -> Result<Value> {
        response.check_value_count()?;

        let deadline = self.deadline();
        let cancel = || {
            if deadline.is_stopped() {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            }
        };
        let parsed = json::parse_lenient(&response.body, &cancel);
        if matches!(parsed, Err(LenientParseError::Cancelled)) {
            deadline.check()?;
        }
        parsed.map_err(|error| response.rejected_or_invalid(&error.to_string()))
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
            let results = environment.map_concurrently(servers, |(_, endpoint)| self.probe_server(*endpoint));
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

        let request = Request::new("GET", format!("{}/_api/version", endpoint.url())).timeout(PROBE_TIMEOUT);
        match self.http.send(request, self.deadline()) {
            Ok(response) if matches!(response.status, 200 | 401 | 403) => Ok(None),
            Ok(response) => Ok(Some(format!("it responds with status {}", response.status))),
            Err(HttpError::Stopped(stop)) => Err(stop.into()),
            Err(error) => Ok(Some(error.to_string())),
        }
    }
}
