//! Compares the replicas of shards by their checksums, without locks or writes.
//!
//! Equal checksums settle the matter at once. Different ones may be due to a write in flight, so they count only if
//! neither they nor the shard's servers change for a while. A write can be held up for much longer than that. However,
//! a leader commits a write after its followers, so such a write shows as a follower with a later revision.
//!
//! The comparison makes passes over the shards that have no verdict yet, until none is left or the time is up.

use std::collections::{BTreeMap, HashMap};
use std::time::{Duration, Instant};

use agencysh_model::{Collection, Comparison, ReplicaChecksum, Scope, Server, Shard, Tree};
use serde_json::Value as Json;

use super::error::bad_argument;
use super::{AgencyClient, AgencyRequest, ClientError, Mirror, Result};
use crate::connection::with_database;
use crate::http::{Endpoint, Identity, Response};

/// Time for which a difference has to stay the same.
const SETTLE_TIME: Duration = Duration::from_secs(3);

/// Time for further attempts after the first, unless the operation has a timeout.
const RETRY_TIMEOUT: Duration = Duration::from_secs(15);

/// Pause between attempts. It is not a round number, to avoid running in lockstep with a periodic writer.
const RETRY_DELAY: Duration = Duration::from_millis(470);

/// The digits of a revision, in ascending order.
const REVISION_DIGITS: &str = "-_ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";

/// The state of a replica, or the reason why it is unknown.
type ReplicaReading = std::result::Result<ReplicaSample, String>;

#[derive(Clone, PartialEq)]
struct ReplicaSample {
    content: ReplicaChecksum,
    /// The revision of the last write.
    revision: String,
    /// The commit index of the shard's replicated log, if it has one.
    commit_index: Option<u64>,
}

/// What each pass of a comparison hands on to the next.
#[derive(Default)]
struct PassHistory {
    /// The latest readings, by the name of the shard.
    shards: HashMap<String, ShardReadings>,
    /// The error message for each server that has timed out, by its id.
    silent_servers: HashMap<String, String>,
}

/// The states of the in-sync replicas of one shard.
struct ShardReadings {
    readings: Vec<ReplicaReading>,
    unchanged_since: Instant,
}

impl AgencyClient {
    /// Compares the in-sync followers of these shards with their leaders. The result has an entry for each name.
    /// `collection` is the database and id of their collection, if they have the same; that saves a search.
    ///
    /// # Errors
    /// The agency cannot be read, or the run was stopped. Trouble with a DB-server is a [`Comparison::blocker`].
    pub fn compare_replicas(
        &self,
        shards: &[&str],
        collection: Option<(&str, &str)>,
    ) -> Result<BTreeMap<String, Comparison>> {
        let control = self.control();
        let clock = control.environment();
        // A shard keeps this result only if no pass finds it in the tree.
        let dropped = inconclusive("it is no longer in the Plan");
        let mut results: BTreeMap<_, _> = shards.iter().map(|&name| (name.to_owned(), dropped.clone())).collect();
        let mut history = PassHistory::default();
        let mut retries_began = None;
        let mut mirror = Mirror::default();
        let mut scope = Scope::servers();

        loop {
            let pass_began = clock.now();
            let tree = mirror.evaluate(self, &mut scope, |tree| {
                // The pass sends requests, so it cannot be the rule itself. This looks at all that it needs.
                for shard in planned_shards(tree, collection) {
                    in_sync_replicas(&shard);
                }
                tree.clone()
            })?;
            let planned = planned_shards(&tree, collection);
            let is_complete = self.compare_undecided_shards(planned, &mut results, &mut history, pass_began)?;

            let retries_began = *retries_began.get_or_insert_with(|| clock.now());
            let is_over = match control.operation_remaining() {
                // Stop while there is still time to return the results: another pass takes about as long as this one.
                Some(remaining) => remaining <= RETRY_DELAY * 2 + clock.since(pass_began),
                None => pass_began.saturating_duration_since(retries_began) >= RETRY_TIMEOUT,
            };
            if is_complete || is_over {
                return Ok(results);
            }
            control.sleep(RETRY_DELAY)?;
        }
    }

    /// Makes one pass, which updates the results that have a blocker. Returns whether each shard that it has compared
    /// now has a verdict.
    fn compare_undecided_shards(
        &self,
        planned: Vec<Shard<'_>>,
        results: &mut BTreeMap<String, Comparison>,
        history: &mut PassHistory,
        pass_began: Instant,
    ) -> Result<bool> {
        let mut is_complete = true;
        for shard in planned {
            let Some(result) = results.get_mut(shard.name) else {
                continue;
            };
            if result.blocker.is_none() {
                // An earlier pass has already reached a verdict.
                continue;
            }

            // The readings name their servers in order, so a change of the leader also restarts the settle time.
            let readings = self.read_replicas(&shard, &mut history.silent_servers)?;
            let unchanged_since = match history.shards.remove(shard.name) {
                Some(earlier) if earlier.readings == readings => earlier.unchanged_since,
                _ => self.control().environment().now(),
            };
            let is_settled = pass_began.saturating_duration_since(unchanged_since) >= SETTLE_TIME;
            *result = compare_with_leader(&readings, is_settled);
            is_complete &= result.blocker.is_none();

            let latest = ShardReadings {
                readings,
                unchanged_since,
            };
            history.shards.insert(shard.name.to_owned(), latest);
        }
        Ok(is_complete)
    }

    /// Reads the in-sync replicas, the leader first. `silent` collects the servers that have timed out, with the
    /// message for each. They are not asked again, as each of their shards would take as long.
    fn read_replicas(&self, shard: &Shard<'_>, silent: &mut HashMap<String, String>) -> Result<Vec<ReplicaReading>> {
        let clock = self.control().environment();
        let ids = in_sync_replicas(shard);
        let tree = shard.tree();
        let database = shard.collection.database;
        let log = shard.log().map(|log| log.id);
        let responses = clock.map_concurrently(&ids, |id| {
            if silent.contains_key(*id) {
                return None;
            }
            let began = clock.now();
            let response = self.read_replica(&tree.server(id), database, shard.name, log.as_deref());
            Some((response, clock.since(began)))
        });

        let mut readings = Vec::new();
        for (id, timed_response) in ids.into_iter().zip(responses) {
            let Some((response, duration)) = timed_response else {
                readings.push(Err(silent[id].clone()));
                continue;
            };
            readings.push(match response {
                Ok(state) => Ok(state),
                Err(stopped @ ClientError::Stopped(_)) => return Err(stopped),
                Err(error) => {
                    let name = tree.server(id).name();
                    let message = format!("{name} does not answer with a checksum: {}", cause(&error));
                    if duration >= SETTLE_TIME {
                        silent.insert(id.to_owned(), message.clone());
                    }
                    Err(message)
                }
            });
        }
        Ok(readings)
    }

    /// Asks one DB-server for the state of its replica. `log` is the id of the shard's replicated log, if it has one.
    fn read_replica(
        &self,
        server: &Server<'_>,
        database: &str,
        shard: &str,
        log: Option<&str>,
    ) -> Result<ReplicaSample> {
        let get = |path: String| self.get_from_dbserver(server, &with_database(database, &path));
        let missing = |attribute: &str| bad_argument(format!("its response has no '{attribute}'"));

        let collection = format!("/_api/collection/{shard}");
        let summary = get(format!("{collection}/checksum?withRevisions=true&withData=true"))?;
        let checksum = summary["checksum"].as_str().ok_or_else(|| missing("checksum"))?;
        let count = get(format!("{collection}/count"))?["count"].as_u64();

        let mut commit_index = None;
        if let Some(log) = log {
            let status = get(format!("/_api/log/{log}/local-status"))?;
            let index = status["result"]["local"]["commitIndex"].as_u64();
            commit_index = Some(index.ok_or_else(|| missing("commitIndex"))?);
        }

        Ok(ReplicaSample {
            content: ReplicaChecksum {
                id: server.id.to_owned(),
                server: server.name().to_owned(),
                count: count.ok_or_else(|| missing("count"))?,
                checksum: checksum.to_owned(),
            },
            revision: summary["revision"].as_str().unwrap_or_default().to_owned(),
            commit_index,
        })
    }

    /// Sends one request with the client's credentials to a DB-server or a coordinator.
    pub(super) fn send_to_member(&self, server: &Server<'_>, target: &str) -> Result<Response> {
        let Some(Ok(endpoint @ Endpoint::Tcp { .. })) = server.endpoint().map(Endpoint::parse) else {
            return Err(bad_argument("it has no registered TCP endpoint"));
        };
        // The endpoint comes from the tree, which must not be able to send the credentials over plain HTTP.
        if self.is_downgrade(&endpoint) {
            return Err(bad_argument("its endpoint has no TLS, unlike the one that was given"));
        }

        let request = AgencyRequest {
            method: "GET",
            target,
            body: None,
            headers: &[],
        };
        self.send_once_to(&endpoint, Identity::Server(vec![server.id.to_owned()]), &request)
    }

    /// Fetches a JSON document. A body that cannot be parsed becomes null, so the caller reports a missing attribute.
    fn get_from_dbserver(&self, server: &Server<'_>, target: &str) -> Result<Json> {
        let response = self.send_to_member(server, target)?;
        match response.status {
            200 => Ok(super::response::parse(&response.body).unwrap_or_default()),
            401 | 403 => Err(bad_argument("it needs the cluster's JWT secret or a superuser's token")),
            status => Err(bad_argument(format!("it responds with status {status}"))),
        }
    }
}

/// The cause of an error. Its own message would speak of the agency, although a DB-server was asked.
fn cause(error: &ClientError) -> String {
    std::error::Error::source(error).map_or_else(|| error.to_string(), ToString::to_string)
}

/// The shards of the collection with this database and id, or else all shards.
fn planned_shards<'a>(tree: &'a Tree, collection: Option<(&'a str, &'a str)>) -> Vec<Shard<'a>> {
    match collection {
        Some((database, id)) => tree
            .collection(database, id)
            .iter()
            .flat_map(Collection::shards)
            .collect(),
        None => tree.shards().collect(),
    }
}

/// The leader, and then the followers that are in sync; nothing while the leader changes.
fn in_sync_replicas<'a>(shard: &Shard<'a>) -> Vec<&'a str> {
    let Some(leader) = shard.intended_leader() else {
        return Vec::new();
    };
    if !shard.has_established_leader() {
        return Vec::new();
    }

    let mut followers = shard.intended_replicas();
    followers.retain(|id| *id != leader && shard.is_in_sync(id));
    [vec![leader], followers].concat()
}

fn inconclusive(blocker: &str) -> Comparison {
    Comparison {
        blocker: Some(blocker.to_owned()),
        ..Comparison::default()
    }
}

/// Compares the followers with the leader. `is_settled` says that the readings have lasted for [`SETTLE_TIME`].
fn compare_with_leader(readings: &[ReplicaReading], is_settled: bool) -> Comparison {
    let (leader, followers) = match readings {
        [] => return inconclusive("it has no established leader; try again when it has one"),
        [Err(problem), ..] => return inconclusive(problem),
        [Ok(leader), followers @ ..] => (leader, followers),
    };

    let mut comparison = Comparison {
        replicas: readings.iter().flatten().map(|state| state.content.clone()).collect(),
        blocker: followers.iter().find_map(|reading| reading.as_ref().err()).cloned(),
        ..Comparison::default()
    };
    for follower in followers.iter().flatten() {
        let ReplicaChecksum {
            id, server, checksum, ..
        } = &follower.content;
        if *checksum == leader.content.checksum {
            continue;
        }

        let blocker = if !is_settled {
            let seconds = SETTLE_TIME.as_secs();
            format!("it kept changing for {seconds} s; pause the writes and try again")
        } else if follower.commit_index != leader.commit_index {
            format!("writes are in flight: {server} is at a different log index than the leader; try again later")
        } else if revision_order(&follower.revision) > revision_order(&leader.revision) {
            comparison.ahead.push(id.clone());
            format!("{server} has a later write than the leader, which is in flight unless the leader has lost it")
        } else {
            comparison.diverged.push(id.clone());
            continue;
        };
        comparison.blocker.get_or_insert(blocker);
    }
    comparison
}

/// A key that sorts revisions by their time.
///
/// A revision is a number written with `REVISION_DIGITS`, which are not in ASCII order. A longer revision is the later
/// one, and those of equal length are compared by the values of their digits.
fn revision_order(revision: &str) -> (usize, Vec<Option<usize>>) {
    let digits = revision.chars().map(|digit| REVISION_DIGITS.find(digit));
    (revision.len(), digits.collect())
}
