//! `moveShard` with replication version 1: the new server gets a replica, the old leader resigns, the new one takes over, the
//! old replica is removed.

use std::iter::once;

use serde_json::json;

use super::{EarlyExit, JobContext, MoveShard, StepResult, finish_move};
use agencysh_model::server_id;
use agencysh_model::{Shard, Transaction};

/// Starts the job.
pub(super) fn start(context: &JobContext<'_>, parameters: &MoveShard) -> StepResult {
    let JobContext { job, tree, now } = *context;
    let (from, to) = (&*parameters.from_server, &*parameters.to_server);
    let shard = parameters.shard.find(tree);
    let mut shard = shard.or(Err("the shard does not exist"))?;
    if shard.collection.distribute_shards_like().is_some() {
        return Err("the collection is distributed like another one".into());
    }
    let index = shard.servers.iter().position(|server| *server == from);
    let index = index.ok_or("the old server has no replica")?;
    if (index == 0) != parameters.is_leader {
        return Err("`isLeader` does not match the Plan".into());
    }
    let started =
        job.start(now, json!({})).lock_shard(shard.name, &job.id).lock_server_shared(to, &job.id);
    if shard.servers.contains(&to) {
        return match parameters.is_leader {
            true => Ok(vec![started]),
            false => Err("the new server already has a replica".into()),
        };
    }
    shard.servers.push(to);
    Ok(vec![started.plan_servers(&shard.group(), &shard.servers)])
}

/// Executes the next step of a running job.
pub(super) fn advance(context: &JobContext<'_>, parameters: &MoveShard) -> StepResult {
    let tree = context.tree;
    let shard = parameters.shard.find(tree)?;
    let current: Vec<_> = shard.group().shards().iter().map(Shard::reported).collect();
    let resigned = format!("_{}", parameters.from_server);
    let next = next_servers(&shard.servers, &current, parameters, &resigned)?;
    Ok(vec![match next {
        Some(servers) => Transaction::new().plan_servers(&shard.group(), &servers),
        None => {
            let from_server_has_replica = shard.servers.contains(&&*parameters.from_server);
            finish_move(context, parameters, from_server_has_replica)
        }
    }])
}

/// Returns the servers of a shard to be planned next; `None` if the shard has moved. Depends on its planned servers and on the current
/// servers of all shards that move together. `resigned` is the old server as a leader that should resign.
fn next_servers<'a>(
    servers: &[&'a str],
    current: &[Vec<&str>],
    parameters: &'a MoveShard,
    resigned: &'a str,
) -> Result<Option<Vec<&'a str>>, EarlyExit> {
    let (from, to) = (&*parameters.from_server, &*parameters.to_server);
    let is_planned = |server: &str| servers.contains(&server);
    let is_in_sync = |server: &str| current.iter().all(|current| current.contains(&server));
    let is_leader = |server: &str| current.iter().all(|current| current.first() == Some(&server));
    let without = |removed| servers.iter().copied().filter(move |server| *server != removed);
    let all_in_sync = servers.iter().all(|server| is_in_sync(server));
    let plan_is_executed =
        all_in_sync && current.iter().all(|current| current.len() == servers.len());
    let leader = servers.first().copied().unwrap_or_default();
    if !is_planned(to) || (parameters.is_leader && ![from, resigned, to].contains(&leader)) {
        return Err("the planned servers of the shard have been changed".into());
    }
    let removes_old = is_planned(from) && !parameters.remains_follower;
    if !parameters.is_leader {
        return match is_planned(from) {
            true if is_in_sync(to) => Ok(removes_old.then(|| without(from).collect())),
            false if plan_is_executed => Ok(None),
            _ => Err(EarlyExit::Wait),
        };
    }
    if leader == from && is_in_sync(to) {
        Ok(Some(once(resigned).chain(without(from)).collect()))
    } else if leader == resigned && is_in_sync(to) && is_leader(resigned) {
        let others = without(to).filter(|server| *server != resigned);
        Ok(Some(once(to).chain(others).chain([from]).collect()))
    } else if leader == to && is_leader(to) && all_in_sync && (removes_old || plan_is_executed) {
        Ok(removes_old.then(|| without(from).collect()))
    } else {
        Err(EarlyExit::Wait)
    }
}

/// Restores the planned servers from before the job, unless the new server is the leader already.
pub(super) fn revert(
    transaction: Transaction,
    context: &JobContext<'_>,
    parameters: &MoveShard,
) -> Transaction {
    let (from, to) = (&*parameters.from_server, &*parameters.to_server);
    let Ok(shard) = parameters.shard.find(context.tree) else { return transaction };
    let servers = &shard.servers;
    let has_old_leader = servers.first().is_some_and(|leader| server_id(leader) != to);
    // The job adds its server at the end; one at another position was a follower before.
    let is_added = servers.len() > 1 && servers.last() == Some(&to);
    let before: Vec<&str> = servers
        .iter()
        .map(|server| if server_id(server) == from { from } else { *server })
        .filter(|server| !(is_added && *server == to))
        .collect();
    if !has_old_leader || before == *servers || !before.contains(&from) {
        return transaction;
    }
    transaction.plan_servers(&shard.group(), &before)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parameters(is_leader: bool, remains_follower: bool) -> MoveShard {
        let json = json!({
            "database": "d", "collection": "c", "shard": "s", "fromServer": "A", "toServer": "D",
            "isLeader": is_leader, "remainsFollower": remains_follower, "creator": "x",
        });
        agencysh_agency::de::from_value(&json.into()).unwrap()
    }

    const WAIT: Step = Err(EarlyExit::Wait);
    const FINISH: Step = Ok(None);

    type Step = Result<Option<Vec<&'static str>>, EarlyExit>;

    fn planned(servers: &[&'static str]) -> Step {
        Ok(Some(servers.to_vec()))
    }

    #[test]
    fn c7_4_the_leader_of_a_shard_without_a_log_moves_step_by_step() {
        let changed = || Err("the planned servers of the shard have been changed".into());
        for (plan, current, step) in [
            (vec!["A", "B", "D"], vec!["A", "B"], WAIT),
            (vec!["A", "B", "D"], vec!["A", "B", "D"], planned(&["_A", "B", "D"])),
            (vec!["_A", "B", "D"], vec!["A", "B", "D"], WAIT),
            (vec!["_A", "B", "D"], vec!["_A", "B", "D"], planned(&["D", "B", "A"])),
            (vec!["D", "B", "A"], vec!["_A", "B", "D"], WAIT),
            (vec!["D", "B", "A"], vec!["D", "B"], WAIT),
            (vec!["D", "B", "A"], vec!["D", "B", "A"], planned(&["D", "B"])),
            (vec!["D", "B"], vec!["D", "B", "A"], WAIT),
            (vec!["D", "B"], vec!["D", "B"], FINISH),
            (vec!["B", "D"], vec!["B", "D"], changed()),
            (vec!["A", "B"], vec!["A", "B"], changed()),
            (vec![], vec![], changed()),
        ] {
            let parameters = parameters(true, false);
            let next = next_servers(&plan, std::slice::from_ref(&current), &parameters, "_A");
            assert_eq!(next, step, "{plan:?}");
        }
        let parameters = parameters(true, true);
        let done = next_servers(&["D", "B", "A"], &[vec!["D", "A", "B"]], &parameters, "_A");
        assert_eq!(done, FINISH);
    }

    #[test]
    fn c7_4_a_follower_without_a_log_moves_once_the_new_one_is_in_sync_everywhere() {
        let plan = ["B", "A", "D"];
        let (behind, in_sync) = (vec!["B", "A"], vec!["B", "A", "D"]);
        let parameters = parameters(false, false);
        for (plan, current, step) in [
            (&plan[..], vec![in_sync.clone(), behind], WAIT),
            (&plan, vec![in_sync.clone(), in_sync], planned(&["B", "D"])),
            (&["B", "D"], vec![vec!["B", "D"]], FINISH),
        ] {
            assert_eq!(next_servers(plan, &current, &parameters, "_A"), step);
        }
    }
}
