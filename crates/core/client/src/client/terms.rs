//! Asks the participants of replicated logs that lag for their own term, which the agency may not know.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use agencysh_model::{Log, Server, Snapshot, TermAnswers, Tree};

use super::{AgencyClient, ClientError, Result};
use crate::connection::with_database;

/// Number of requests in one check. All logs of a server may lag, and there may be thousands.
const MAX_TERM_REQUESTS: usize = 60;

/// Time for one answer, and the time after which a server gets no further request.
const TERM_TIMEOUT: Duration = Duration::from_secs(2);

/// The request for a participant's status in one log.
struct TermRequest {
    /// The [name](Log::name) of the log.
    log: String,
    target: String,
}

impl AgencyClient {
    /// Asks those participants of the logs that lag that are `responding` to this machine. Returns the answers by the
    /// name of the log.
    pub(super) fn ask_for_terms(
        &self,
        snapshot: &Snapshot,
        responding: &BTreeSet<&str>,
    ) -> Result<BTreeMap<String, TermAnswers>> {
        let tree = &snapshot.tree;
        let logs = snapshot.lagging_logs();
        let requests = requests_by_server(&logs, responding);

        let client = self.clone().with_timeout(TERM_TIMEOUT);
        let results = self
            .control()
            .environment()
            .map_concurrently(&requests, |(id, requests)| client.own_terms(&tree.server(id), requests));

        let mut answers: BTreeMap<String, TermAnswers> = BTreeMap::new();
        for (id, result) in requests.keys().zip(results) {
            for (log, term) in result? {
                answers.entry(log).or_default().own.insert((*id).to_owned(), term);
            }
        }
        self.add_planned_terms(&logs, &mut answers)?;
        Ok(answers)
    }

    /// Sends the requests to one server in turn, as long as it answers quickly. Returns its terms by the log's name.
    fn own_terms(&self, server: &Server<'_>, requests: &[TermRequest]) -> Result<BTreeMap<String, u64>> {
        let clock = self.control().environment();
        let began = clock.now();
        let mut terms = BTreeMap::new();

        for request in requests {
            match self.send_to_member(server, &request.target) {
                Ok(response) if response.status == 200 => {
                    let status = response.json().unwrap_or_default();
                    if let Some(term) = status["result"]["term"].as_u64() {
                        terms.insert(request.log.clone(), term);
                    }
                }
                // The server has not created this log yet.
                Ok(response) if response.status == 404 => {}
                Err(stopped @ ClientError::Stopped(_)) => return Err(stopped),
                // Its other logs would fail in the same way, for example for want of credentials.
                _ => break,
            }
            if clock.since(began) >= TERM_TIMEOUT {
                break;
            }
        }
        Ok(terms)
    }

    /// Adds the planned term to the answers about these logs.
    ///
    /// An answer beyond the snapshot may be due to a term that has begun since, so that Plan is read again. If that
    /// fails, the answers prove nothing, and are removed.
    fn add_planned_terms(&self, logs: &[Log<'_>], answers: &mut BTreeMap<String, TermAnswers>) -> Result<()> {
        let mut doubtful = Vec::new();
        for log in logs {
            if let Some(TermAnswers { own, planned }) = answers.get_mut(&log.name()) {
                *planned = log.term().unwrap_or_default();
                if own.values().any(|term| *term > *planned) {
                    doubtful.push(log);
                }
            }
        }
        if doubtful.is_empty() {
            return Ok(());
        }

        let paths: Vec<String> = doubtful.iter().map(|log| log.plan.path()).collect();
        let paths: Vec<&str> = paths.iter().map(String::as_str).collect();
        let latest = match self.read_value(&paths) {
            Err(stopped @ ClientError::Stopped(_)) => return Err(stopped),
            result => Tree::new(result.unwrap_or_default()),
        };

        for log in doubtful {
            let planned = latest.log(log.database, log.id.clone()).and_then(|log| log.term());
            if let Some(TermAnswers { own, .. }) = answers.remove(&log.name())
                && let Some(planned) = planned
            {
                answers.insert(log.name(), TermAnswers { own, planned });
            }
        }
        Ok(())
    }
}

/// The requests for the first of these logs, by the id of the server.
fn requests_by_server<'a>(logs: &[Log<'a>], responding: &BTreeSet<&str>) -> BTreeMap<&'a str, Vec<TermRequest>> {
    let mut all = Vec::new();
    for log in logs {
        // Any other key in the tree is no log for the servers, and must not become a part of a URL.
        let Ok(number) = log.id.parse::<u64>() else { continue };
        for id in log.participants().into_iter().filter(|id| responding.contains(*id)) {
            all.push((id, log, number));
        }
    }

    let mut requests: BTreeMap<&str, Vec<TermRequest>> = BTreeMap::new();
    for (id, log, number) in all.into_iter().take(MAX_TERM_REQUESTS) {
        requests.entry(id).or_default().push(TermRequest {
            log: log.name(),
            target: with_database(log.database, &format!("/_api/log/{number}/local-status")),
        });
    }
    requests
}
