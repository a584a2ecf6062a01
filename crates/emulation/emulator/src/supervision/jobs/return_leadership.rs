//! `Target/ReturnLeadership`: returns the leadership of logs and shards to a server after its restart.
//!
//! A job that takes the leadership from a server can leave an entry there, whose key is the name of the shard or the id
//! of the log. Once the server is `GOOD` with a higher reboot id, the entry gets a job that moves the leadership back.
//! The entry is removed when that job has ended, when there is nothing to return, or after `RESTART_TIMEOUT` without
//! a restart.

use std::time::{Duration, SystemTime};

use agencysh_model::paths::RETURN_LEADERSHIP;
use agencysh_model::timestamp::{parse_timestamp, timestamp};
use agencysh_model::{Job, JobKind, JobState, LogName, Transaction, Tree, is_valid_key, paths, server_id};
use agencysh_store::{Value, from_value};
use serde::Deserialize;
use serde_json::{Value as Json, json};

use super::clean_out_server::log_operation;
use super::{EarlyExit, JobContext, ShardParameters};
use crate::supervision::{IdPool, Round, RoundResult};

/// Maximum time until the restart of the server.
const RESTART_TIMEOUT: Duration = Duration::from_secs(20 * 60);

/// An entry. A valid one has either `reconfigure_replicated_log` or `move_shard`.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
struct LeadershipReturn {
    remove_if_not_started_by: String,
    /// The reboot id of the server when it lost the leadership.
    reboot_id: u64,
    reconfigure_replicated_log: Option<LogReturn>,
    move_shard: Option<ShardReturn>,
    #[serde(default)]
    started: bool,
    job_id: Option<String>,
}

#[derive(Debug, Deserialize)]
struct LogReturn {
    database: String,
    server: String,
}

/// The move that is to be undone.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
struct ShardReturn {
    #[serde(flatten)]
    shard: ShardParameters,
    from_server: String,
    to_server: String,
}

/// Finishes a job and adds an entry for the old leader; `parameters` are a [`LogReturn`] or a [`ShardReturn`].
pub(super) fn finish_and_return_leadership(
    context: &JobContext<'_>,
    key: &str,
    server: &str,
    kind: JobKind,
    parameters: Json,
) -> Transaction {
    let finished = context.finish();
    if !is_valid_key(server) {
        return finished;
    }
    let Some(reboot_id) = context.tree.number(&paths::reboot_id(server)) else {
        return finished;
    };

    let entry = json!({
        "timeStamp": timestamp(context.now),
        "removeIfNotStartedBy": timestamp(context.now + RESTART_TIMEOUT),
        "rebootId": reboot_id,
        kind.name(): parameters,
    });
    finished.set(format!("{RETURN_LEADERSHIP}/{key}"), entry)
}

/// Creates jobs for servers that have restarted, and removes old entries.
pub(crate) fn return_leadership(round: &mut Round<'_>, ids: &mut IdPool) -> RoundResult {
    let tree = round.tree()?;
    let mut transactions = Vec::new();
    for (key, entry) in tree.children(RETURN_LEADERSHIP) {
        let path = format!("{RETURN_LEADERSHIP}/{key}");
        let transaction = match next_job(key, entry, &tree, round.now) {
            Err(EarlyExit::Wait) => continue,
            Err(EarlyExit::Finish(_)) => Transaction::new().delete(path),
            Err(EarlyExit::Fail(error)) => {
                log_error!("unreadable entry, removed path={path:?} error={error:?}");
                Transaction::new().delete(path)
            }
            Ok(job) => {
                let Some(id) = ids.next_id() else { break };
                Transaction::new()
                    .create_job(JobState::ToDo, id, round.now, job)
                    .when_exists(path.as_str())
                    .set(format!("{path}/started"), true)
                    .set(format!("{path}/jobId"), id.to_string())
            }
        };
        transactions.push(transaction);
    }

    round.apply_all(&transactions)
}

/// Returns the job that gives the leadership back, if it is time to create it.
///
/// The early exits refer to the entry rather than to a job: it stays (`Wait`), is obsolete (`Finish`), or is unreadable
/// (`Fail`).
fn next_job(key: &str, entry: &Value, tree: &Tree, now: SystemTime) -> Result<Json, EarlyExit> {
    const OBSOLETE: EarlyExit = EarlyExit::Finish("expired, or nothing to return");

    let entry: LeadershipReturn = from_value(entry).map_err(|error| error.to_string())?;
    if entry.started {
        let job = entry.job_id.as_deref().filter(|id| is_valid_key(id));
        let is_open = job.is_some_and(|id| Job::find_open(tree, id).is_some());
        return Err(if is_open { EarlyExit::Wait } else { OBSOLETE });
    }

    let (server, job) = match (&entry.reconfigure_replicated_log, &entry.move_shard) {
        (Some(log), None) => (&log.server, log.job(key, tree)),
        (None, Some(shard)) => (&shard.from_server, shard.job(tree)),
        _ => return Err(OBSOLETE),
    };

    let has_expired = parse_timestamp(&entry.remove_if_not_started_by).is_none_or(|end| end < now);
    if has_expired || !is_valid_key(server) || !tree.server(server).is_planned() {
        return Err(OBSOLETE);
    }
    let job = job.ok_or(OBSOLETE)?;

    let reboot_id = tree.number(&paths::reboot_id(server));
    let has_restarted = reboot_id.is_some_and(|id| id > entry.reboot_id);
    if has_restarted && tree.server(server).is_good() {
        Ok(job)
    } else {
        Err(EarlyExit::Wait)
    }
}

impl LogReturn {
    /// The job that makes the server the leader again; `None` if the server already leads, or is no longer a
    /// participant.
    fn job(&self, id: &str, tree: &Tree) -> Option<Json> {
        let Self { database, server } = self;
        let log = LogName::parse(&database.as_str().into(), id)?;
        let requested = tree.string(&format!("{}/leader", log.target()));
        let has_returned =
            tree.planned_leader(database, id) == Some(server) && requested.is_none_or(|requested| requested == server);
        let is_participant = tree.has(&format!("{}/participants/{server}", log.target()));
        if !is_valid_key(database) || !is_participant || has_returned {
            return None;
        }

        Some(json!({
            "type": JobKind::ReconfigureReplicatedLog, "database": database, "logId": log.log,
            "operations": [log_operation("set-leader", server)],
        }))
    }
}

impl ShardReturn {
    /// The job that makes the server the leader again; `None` if the server already leads, or has no replica.
    fn job(&self, tree: &Tree) -> Option<Json> {
        let ShardParameters {
            database,
            collection,
            shard,
        } = &self.shard;
        let mut keys = [database, collection, shard, &self.to_server].into_iter();
        if !keys.all(|key| is_valid_key(key)) {
            return None;
        }

        if let Some(collection) = tree.collection(database, collection)
            && !collection.has_logs()
        {
            let servers = collection.shard(shard)?.servers;
            let is_follower = servers.iter().skip(1).any(|server| *server == self.from_server);
            if !is_follower || server_id(servers[0]) == self.from_server {
                return None;
            }
        } else if !tree.has(&paths::plan_collection(database, collection)) {
            return None;
        }

        Some(json!({
            "type": JobKind::MoveShard, "database": database, "collection": collection, "shard": shard,
            "fromServer": self.to_server, "toServer": self.from_server,
            "isLeader": true, "remainsFollower": true, "tryUndo": false,
        }))
    }
}
