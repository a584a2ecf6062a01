//! Balance of the shards among the DB-servers: `/_admin/cluster/rebalance`.

use std::collections::BTreeMap;

use agencysh_model::{ServerId, Tree, child_str};
use axum::http::{Method, StatusCode};
use serde_json::{Value as Json, json};

use crate::coordinator::Coordinator;
use crate::coordinator::collections::all_collections;
use crate::coordinator::http_json::{self, JsonBody, bad_request, success};
use crate::coordinator::lookup::available_db_servers;
use crate::web::{ApiRequest, ApiResult};

const DEFAULT_MAX_MOVES: u64 = 1000;

/// Validated body of a request to compute moves.
#[derive(Clone, Debug)]
struct RebalanceOptions {
    max_moves: u64,
    /// Allows an in-sync follower to become the leader.
    leader_changes: bool,
    move_leaders: bool,
    move_followers: bool,
    exclude_system: bool,
    excluded_databases: Vec<String>,
}

impl RebalanceOptions {
    fn parse(body: &JsonBody) -> ApiResult<Self> {
        check_version(body)?;
        let flag = |name, default| body.bool(name).map(|given| given.unwrap_or(default));
        let excluded = body.strings("databasesExcluded")?.unwrap_or_default();
        Ok(Self {
            max_moves: body.number("maximumNumberOfMoves")?.unwrap_or(DEFAULT_MAX_MOVES),
            leader_changes: flag("leaderChanges", true)?,
            move_leaders: flag("moveLeaders", false)?,
            move_followers: flag("moveFollowers", false)?,
            exclude_system: flag("excludeSystemCollections", false)?,
            excluded_databases: excluded.into_iter().map(str::to_owned).collect(),
        })
    }
}

fn check_version(body: &JsonBody) -> ApiResult<()> {
    match body.number("version")? {
        Some(1) => Ok(()),
        _ => Err(bad_request("'version' must be 1")),
    }
}

/// A shard, and those of other collections that are always on the same servers.
#[derive(Clone, Debug)]
struct BalancedShard {
    database: String,
    collection: String,
    name: String,
    /// The leader first.
    servers: Vec<ServerId>,
    in_sync: Vec<ServerId>,
    /// Number of shards that move together.
    weight: u64,
    is_system: bool,
    is_moved: bool,
}

impl BalancedShard {
    /// Its leader, or all its servers.
    fn replicas(&self, only_leader: bool) -> &[ServerId] {
        &self.servers[..if only_leader {
            self.servers.len().min(1)
        } else {
            self.servers.len()
        }]
    }
}

#[derive(Clone, Debug, PartialEq)]
struct Move {
    from: ServerId,
    to: ServerId,
    is_leader: bool,
}

/// Weight and number of the shards on each server.
type Load<'a> = BTreeMap<&'a str, (u64, u64)>;

/// All shards, and the servers that may have them.
#[derive(Clone, Debug)]
struct Distribution {
    shards: Vec<BalancedShard>,
    servers: Vec<ServerId>,
}

impl Distribution {
    fn read(tree: &Tree) -> Self {
        let mut shards = Vec::new();
        for (database, _) in tree.children("/arango/Plan/Databases") {
            let mut collections = all_collections(tree, database);
            let mut dependents: BTreeMap<String, u64> = BTreeMap::new();
            collections.retain(|collection| match collection.distribute_shards_like(tree) {
                Some(like) => {
                    *dependents.entry(like).or_default() += 1;
                    false
                }
                None => true,
            });
            for collection in &collections {
                shards.extend(collection.shards().into_iter().map(|shard| BalancedShard {
                    database: database.to_owned(),
                    collection: collection.id.clone(),
                    in_sync: collection.in_sync_servers(tree, &shard.name),
                    name: shard.name,
                    servers: shard.servers,
                    weight: 1 + dependents.get(&collection.id).unwrap_or(&0),
                    is_system: collection.name.starts_with('_'),
                    is_moved: false,
                }));
            }
        }

        Self {
            shards,
            servers: available_db_servers(tree),
        }
    }

    fn load(&self, only_leaders: bool) -> Load<'_> {
        let mut load: Load<'_> = self.servers.iter().map(|id| (&**id, (0, 0))).collect();
        for shard in &self.shards {
            for server in shard.replicas(only_leaders) {
                if let Some((weight, count)) = load.get_mut(&**server) {
                    *weight += shard.weight;
                    *count += 1;
                }
            }
        }
        load
    }

    /// The sum of the squared differences from the mean, with the numbers that it is made of.
    fn imbalance(&self) -> Json {
        let describe = |only_leaders: bool, [used, target, total]: [&str; 3]| {
            let (weights, counts): (Vec<u64>, Vec<u64>) = self.load(only_leaders).into_values().unzip();
            let sum: u64 = weights.iter().sum();
            let mean = sum as f64 / weights.len().max(1) as f64;
            let squares = weights.iter().map(|weight| (*weight as f64 - mean).powi(2));
            json!({
                used: weights,
                target: vec![mean; weights.len()],
                total: sum,
                "numberShards": counts,
                "totalShards": counts.iter().sum::<u64>(),
                "imbalance": squares.sum::<f64>(),
            })
        };
        let duplicates = self.servers.iter().map(|server| {
            let mut by_collection: BTreeMap<&str, u64> = BTreeMap::new();
            for shard in self.shards.iter().filter(|shard| shard.servers.first() == Some(server)) {
                *by_collection.entry(&shard.collection).or_default() += 1;
            }
            by_collection.values().map(|number| number * number).sum::<u64>()
        });
        let mut leader = describe(true, ["weightUsed", "targetWeight", "totalWeight"]);
        leader["leaderDupl"] = json!(duplicates.collect::<Vec<_>>());
        let mut shards = describe(false, ["sizeUsed", "targetSize", "totalUsed"]);
        let system = self.shards.iter().filter(|shard| shard.is_system).count();
        shards["totalShardsFromSystemCollections"] = json!(system);
        json!({ "leader": leader, "shards": shards })
    }

    /// The possible move that improves the balance most, with the position of its shard.
    fn best_move(&self, options: &RebalanceOptions) -> Option<(usize, Move)> {
        let (leaders, replicas) = (self.load(true), self.load(false));
        let mut best: Option<(u64, usize, Move)> = None;
        for (position, shard) in self.shards.iter().enumerate() {
            let is_excluded = options.excluded_databases.contains(&shard.database);
            if shard.is_moved || is_excluded || (options.exclude_system && shard.is_system) {
                continue;
            }
            for (index, from) in shard.servers.iter().enumerate() {
                let is_leader = index == 0;
                let load = if is_leader { &leaders } else { &replicas };
                let Some((source, _)) = load.get(&**from) else { continue };
                for to in &self.servers {
                    let is_allowed = match (is_leader, shard.servers.contains(to)) {
                        (true, true) => options.leader_changes && shard.in_sync.contains(to) && to != from,
                        (true, false) => options.move_leaders,
                        (false, false) => options.move_followers,
                        (false, true) => false,
                    };
                    let gain = source.saturating_sub(load[&**to].0 + shard.weight);
                    if is_allowed && gain > best.as_ref().map_or(0, |best| best.0) {
                        let found = Move {
                            from: from.clone(),
                            to: to.clone(),
                            is_leader,
                        };
                        best = Some((gain, position, found));
                    }
                }
            }
        }
        best.map(|(_, position, found)| (position, found))
    }

    /// Computes moves and applies them to this distribution.
    fn balance(&mut self, options: &RebalanceOptions) -> Vec<Json> {
        let mut moves = Vec::new();
        while (moves.len() as u64) < options.max_moves
            && let Some((position, Move { from, to, is_leader })) = self.best_move(options)
        {
            let shard = &mut self.shards[position];
            shard.is_moved = true;
            match shard.servers.iter().position(|id| *id == to) {
                Some(follower) => shard.servers.swap(0, follower),
                None => shard
                    .servers
                    .iter_mut()
                    .filter(|id| **id == from)
                    .for_each(|id| id.clone_from(&to)),
            }
            moves.push(json!({
                "from": from, "to": to, "shard": shard.name, "collection": shard.collection,
                "database": shard.database, "isLeader": is_leader,
            }));
        }

        moves
    }
}

impl Coordinator {
    /// `GET rebalance`.
    pub(super) fn show_imbalance(&self) -> ApiResult {
        let tree = self.view().tree();
        let count = |state: &str| {
            let jobs = tree.children(state);
            jobs.filter(|(_, job)| child_str(job, "type") == Some("moveShard"))
                .count()
        };
        http_json::ok(json!({
            "result": Distribution::read(&tree).imbalance(),
            "pendingMoveShards": count("/arango/Target/Pending"),
            "todoMoveShards": count("/arango/Target/ToDo"),
        }))
    }

    /// `POST rebalance` computes moves, `PUT rebalance` also creates the jobs for them.
    pub(super) async fn rebalance(&self, request: &ApiRequest) -> ApiResult {
        let options = RebalanceOptions::parse(&JsonBody::read(request).await?)?;

        let mut distribution = Distribution::read(&self.view().tree());
        let before = distribution.imbalance();
        let moves = distribution.balance(&options);
        if request.method == Method::PUT {
            self.create_move_jobs(&moves).await?;
        }

        let after = distribution.imbalance();
        http_json::result(json!({ "imbalanceBefore": before, "imbalanceAfter": after, "moves": moves }))
    }

    /// `POST rebalance/execute`.
    pub(super) async fn execute_moves(&self, request: &ApiRequest) -> ApiResult {
        let body = JsonBody::read(request).await?;
        check_version(&body)?;
        let moves = body.get("moves").and_then(Json::as_array);
        let moves = moves.ok_or_else(|| bad_request("'moves' must be an array"))?;
        self.create_move_jobs(moves).await?;
        let status = if moves.is_empty() {
            StatusCode::OK
        } else {
            StatusCode::ACCEPTED
        };
        Ok(success(status, json!({})))
    }

    async fn create_move_jobs(&self, moves: &[Json]) -> ApiResult<()> {
        let jobs = moves.iter().map(|one| {
            let text = |name: &str| match &one[name] {
                Json::String(text) => Ok(text.clone()),
                Json::Number(number) => Ok(number.to_string()),
                _ => Err(bad_request(format!("a move has no '{name}'"))),
            };
            let is_leader = one["isLeader"].as_bool().unwrap_or(false);
            Ok(json!({
                "type": "moveShard", "database": text("database")?,
                "collection": text("collection")?, "shard": text("shard")?,
                "fromServer": text("from")?, "toServer": text("to")?, "isLeader": is_leader,
                "remainsFollower": is_leader, "tryUndo": false,
            }))
        });
        self.create_jobs(jobs.collect::<ApiResult<_>>()?).await.map(drop)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::coordinator::tests::TestCluster;

    #[tokio::test(start_paused = true)]
    async fn moves_balance_the_leaders_and_become_jobs() {
        let cluster = TestCluster::with_servers(&["PRMR-a", "PRMR-b"], &["CRDN-1"]);
        let coordinator = cluster.coordinator("CRDN-1");
        cluster.add_database("d", "1");

        let servers = json!(["PRMR-a", "PRMR-b"]);
        let shards = json!({"s1": servers, "s2": servers, "s3": servers, "s4": servers});
        cluster.set("/arango/Plan/Collections/d/7", json!({"name": "c", "shards": shards}));
        for shard in ["s1", "s2", "s3", "s4"] {
            cluster.set(
                &format!("/arango/Current/Collections/d/7/{shard}"),
                json!({"servers": servers}),
            );
        }
        let path = "/_admin/cluster/rebalance";
        let (_, shown) = coordinator.send(&format!("GET {path}"), None).await;
        let leader = &shown["result"]["leader"];
        assert_eq!(
            (&leader["weightUsed"], &leader["leaderDupl"]),
            (&json!([4, 0]), &json!([16, 0]))
        );
        let options = json!({"version": 1});
        let (status, plan) = coordinator.send(&format!("POST {path}"), Some(options.clone())).await;
        let moves = plan["result"]["moves"].as_array().unwrap();
        assert_eq!((status, moves.len()), (200, 2), "{plan}");
        assert_eq!(plan["result"]["imbalanceAfter"]["leader"]["weightUsed"], json!([2, 2]));
        assert!(cluster.tree().children("/arango/Target/ToDo").next().is_none());
        let body = json!({"version": 1, "moves": moves});
        assert_eq!(
            coordinator.status(&format!("POST {path}/execute"), Some(body)).await,
            202
        );
        assert_eq!(coordinator.status(&format!("PUT {path}"), Some(options)).await, 200);
        assert_eq!(cluster.tree().children("/arango/Target/ToDo").count(), 4);
        assert_eq!(coordinator.status(&format!("POST {path}"), Some(json!({}))).await, 400);
    }
}
