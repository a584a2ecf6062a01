//! Removes reports about shards of dropped collections if their server is gone and cannot do so itself.

use agencysh_model::paths::CURRENT_COLLECTIONS;
use agencysh_model::{JobState, Transaction, Tree, paths, server_id};
use serde_json::json;

use crate::supervision::{IdPool, Round, RoundResult, Worklist};

/// Removes the lost shards of all collections that may have changed.
///
/// A collection stays on the worklist until a round finds no lost shard in it. That retries the removals that got no
/// job id or failed a precondition.
pub(crate) fn remove_lost_shards(round: &mut Round<'_>, ids: &mut IdPool, worklist: &mut Worklist) -> RoundResult {
    let tree = round.tree()?;
    let sections = [CURRENT_COLLECTIONS, paths::PLAN_COLLECTIONS];
    worklist.update(&tree, &sections, &[paths::PLAN_DB_SERVERS, paths::HEALTH]);

    let mut removals = Vec::new();
    worklist.retain(|database, collection| {
        let shards = lost_shards(&tree, database, collection);
        for shard in &shards {
            let Some(job_id) = ids.next_id() else { break };
            removals.push(removal(round, job_id, database, collection, shard));
        }
        !shards.is_empty()
    });
    round.apply_all(&removals)
}

/// Removes a shard from Current, and records that as a finished job.
fn removal(round: &Round<'_>, job_id: u64, database: &str, collection: &str, shard: &str) -> Transaction {
    let path = format!("{CURRENT_COLLECTIONS}/{database}/{collection}/{shard}");
    let now = round.timestamp();
    let job = json!({
        "type": "cleanUpLostCollection", "server": shard,
        "timeStarted": now, "timeFinished": now,
    });

    Transaction::new()
        .create_job(JobState::Finished, job_id, round.now, job)
        .when_exists(path.as_str())
        .when_missing(paths::plan_collection(database, collection))
        .delete(path)
        .increment(paths::CURRENT_VERSION)
}

/// Returns the names of the lost shards of a collection. A shard is lost if it is still in Current although its
/// collection has left the Plan, and its last reported leader has failed or left the cluster.
fn lost_shards<'a>(tree: &'a Tree, database: &str, collection: &str) -> Vec<&'a str> {
    if tree.has(&paths::plan_collection(database, collection)) || tree.uses_replication2(database) {
        return Vec::new();
    }

    let is_gone = |server: &str| !tree.server(server).is_planned() || tree.server(server).is_failed();
    let path = paths::current_collection(database, collection);
    let lost = tree.children(&path).map(|(shard, _)| shard).filter(|shard| {
        let leader = tree.strings(&format!("{path}/{shard}/servers")).next();
        leader.is_some_and(|leader| is_gone(server_id(leader)))
    });
    lost.collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::supervision::tests::SimulatedCluster;

    /// Spec: cluster-model.md §9
    #[test]
    fn lost_collections_are_removed_when_their_server_fails() {
        let mut cluster = SimulatedCluster::with_servers(2, 1);
        for (collection, server) in [("5", "PRMR-a"), ("6", "PRMR-b"), ("7", "PRMR-b")] {
            cluster.agency.set(
                &format!("{CURRENT_COLLECTIONS}/_system/{collection}/s{collection}"),
                json!({"servers": [server]}),
            );
        }

        cluster
            .agency
            .set("/arango/Plan/Collections/_system/7", json!({"id": "7", "shards": {}}));
        cluster.run(3.0);
        assert!(cluster.jobs("cleanUpLostCollection").is_empty());

        cluster.suspend("PRMR-b");
        cluster.until(|cluster| cluster.status("PRMR-b") == "FAILED");
        cluster.run(1.0);
        let jobs = cluster.jobs("cleanUpLostCollection");
        assert_eq!(
            (jobs.len(), jobs[0].0, &jobs[0].1["server"]),
            (1, "Finished", &json!("s6"))
        );

        let has = |path: &str| {
            cluster
                .agency
                .tree()
                .has(&format!("{CURRENT_COLLECTIONS}/_system/{path}"))
        };
        assert!(has("5/s5") && !has("6/s6") && has("7/s7"));
    }
}
