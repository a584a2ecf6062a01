//! Balance of the shards among the DB-servers: `/_admin/cluster/rebalance`.
//!
//! The *weight* of a shard is the number of shards that move with it through `distributeShardsLike`, itself included;
//! the size of its data plays no part. The *load* of a server is the total weight of its shards, and is computed once
//! for leaders and once for all replicas.
//!
//! The search is greedy. It applies the best single move to a copy of the distribution, and repeats that until no move
//! helps or there are enough. Executing a move means creating a `moveShard` job for the supervision.

use std::collections::BTreeMap;
use std::sync::Arc;

use agencysh_model::{Job, JobKind, JobState, ServerId, Tree, paths};
use axum::http::{Method, StatusCode};
use serde::Serialize;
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
        let excluded = body.strings("databasesExcluded")?.unwrap_or_default();
        Ok(Self {
            max_moves: body.number("maximumNumberOfMoves")?.unwrap_or(DEFAULT_MAX_MOVES),
            leader_changes: body.bool("leaderChanges")?.unwrap_or(true),
            move_leaders: body.bool("moveLeaders")?.unwrap_or(false),
            move_followers: body.bool("moveFollowers")?.unwrap_or(false),
            exclude_system: body.bool("excludeSystemCollections")?.unwrap_or(false),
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

/// A shard, together with the shards of other collections that always share its servers.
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
    /// A shard moves at most once in a plan.
    is_moved: bool,
}

impl BalancedShard {
    fn is_movable(&self, options: &RebalanceOptions) -> bool {
        !self.is_moved && !options.excluded_databases.contains(&self.database)
    }

    /// Returns whether the options allow the replica on `from` to move to `to`.
    fn may_move(&self, from: &ServerId, to: &ServerId, options: &RebalanceOptions) -> bool {
        let is_leader = self.servers.first() == Some(from);
        if self.servers.contains(to) {
            // A server cannot have two replicas, but an in-sync follower can swap roles with the leader.
            is_leader && options.leader_changes && self.in_sync.contains(to) && to != from
        } else if is_leader {
            options.move_leaders
        } else {
            options.move_followers
        }
    }

    fn apply(&mut self, step: &ProposedMove) {
        self.is_moved = true;

        // A move to a server that already has the shard can only be a change of leader.
        if let Some(follower) = self.servers.iter().position(|id| *id == step.to) {
            self.servers.swap(0, follower);
            return;
        }

        for server in &mut self.servers {
            if *server == step.from {
                server.clone_from(&step.to);
            }
        }
    }
}

/// An element of `moves`, in requests and responses.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
struct ProposedMove {
    from: ServerId,
    to: ServerId,
    shard: String,
    collection: String,
    database: String,
    is_leader: bool,
}

impl ProposedMove {
    fn parse(step: &Json) -> ApiResult<Self> {
        let is_leader = match step["isLeader"] {
            Json::Bool(is_leader) => is_leader,
            Json::Null => false,
            _ => return Err(bad_request("'isLeader' of a move must be a boolean")),
        };

        Ok(Self {
            database: move_attribute(step, "database")?,
            collection: move_attribute(step, "collection")?,
            shard: move_attribute(step, "shard")?,
            from: move_attribute(step, "from")?.into(),
            to: move_attribute(step, "to")?.into(),
            is_leader,
        })
    }

    fn to_job(&self) -> Json {
        json!({
            "type": JobKind::MoveShard,
            "database": self.database,
            "collection": self.collection,
            "shard": self.shard,
            "fromServer": self.from,
            "toServer": self.to,
            "isLeader": self.is_leader,
            "remainsFollower": self.is_leader,
            "tryUndo": false,
        })
    }
}

/// Reads a required attribute of a move as a string; a number is accepted too.
fn move_attribute(step: &Json, name: &str) -> ApiResult<String> {
    match &step[name] {
        Json::String(text) => Ok(text.clone()),
        Json::Number(number) => Ok(number.to_string()),
        _ => Err(bad_request(format!("a move has no '{name}'"))),
    }
}

/// A move that improves the balance.
#[derive(Clone, Debug)]
struct ScoredMove {
    step: ProposedMove,
    /// Position in [`Distribution::shards`].
    shard_index: usize,
    /// The load of the source before the move, less that of the destination after it. Always positive.
    /// For a leader's move, the number of the collection's shards that a server leads is added to its load.
    gain: u64,
}

/// The shards that are counted for one server.
#[derive(Clone, Copy, Debug, Default)]
struct WeightedLoad {
    weight: u64,
    shards: u64,
}

/// The load of each available server.
#[derive(Clone, Debug)]
struct Load<'a>(BTreeMap<&'a str, WeightedLoad>);

impl Load<'_> {
    /// `None` for a server that is not available.
    fn weight(&self, server: &str) -> Option<u64> {
        self.0.get(server).map(|load| load.weight)
    }

    fn statistics(&self) -> LoadStatistics {
        let weights: Vec<u64> = self.0.values().map(|load| load.weight).collect();
        let shards: Vec<u64> = self.0.values().map(|load| load.shards).collect();
        let total_weight: u64 = weights.iter().sum();
        let mean = total_weight as f64 / weights.len().max(1) as f64;

        LoadStatistics {
            imbalance: weights.iter().map(|weight| (*weight as f64 - mean).powi(2)).sum(),
            target_weights: vec![mean; weights.len()],
            total_shards: shards.iter().sum(),
            weights,
            total_weight,
            shards,
        }
    }
}

/// The figures of a [`Load`]; each list has an element for each server.
#[derive(Clone, Debug)]
struct LoadStatistics {
    weights: Vec<u64>,
    /// The mean weight.
    target_weights: Vec<f64>,
    total_weight: u64,
    shards: Vec<u64>,
    total_shards: u64,
    /// Sum of the squared differences from the mean weight.
    imbalance: f64,
}

/// Rates possible moves against the loads of one distribution.
struct MoveScorer<'a> {
    leaders: Load<'a>,
    replicas: Load<'a>,
    /// The number of shards that a server leads, by server and collection.
    leader_counts: BTreeMap<(&'a ServerId, &'a str), u64>,
}

impl<'a> MoveScorer<'a> {
    /// How much moving a replica of `shard` improves the balance; 0 if it does not.
    ///
    /// A leader's move is judged by the load of leaders, a follower's by the load of all replicas. Replicas on
    /// unavailable servers have no load to compare, and stay where they are.
    fn gain(&self, shard: &'a BalancedShard, from: &'a ServerId, to: &'a ServerId, is_leader: bool) -> u64 {
        let load = if is_leader { &self.leaders } else { &self.replicas };
        let (Some(mut source), Some(mut destination)) = (load.weight(from), load.weight(to)) else {
            return 0;
        };

        // The leaders of one collection should be spread out, even if the servers have equal loads.
        if is_leader {
            source += self.shards_led_by(from, &shard.collection);
            // The destination is counted as after the move, when it also leads this shard.
            destination += self.shards_led_by(to, &shard.collection) + 1;
        }

        // A move only helps if the destination ends up with less load than the source has.
        source.saturating_sub(destination + shard.weight)
    }

    fn shards_led_by(&self, server: &'a ServerId, collection: &'a str) -> u64 {
        self.leader_counts.get(&(server, collection)).copied().unwrap_or(0)
    }
}

/// All shards, and the servers that may have them.
#[derive(Clone, Debug)]
struct Distribution {
    shards: Vec<BalancedShard>,
    servers: Vec<ServerId>,
}

impl Distribution {
    fn read(tree: &Tree) -> Self {
        let mut shards = Vec::new();
        for (database, _) in tree.children(paths::PLAN_DATABASES) {
            // Collections with `distributeShardsLike` cannot move alone; they add to the weight of their prototype.
            let mut prototypes = Vec::new();
            let mut dependents: BTreeMap<String, u64> = BTreeMap::new();
            for collection in all_collections(tree, database) {
                match collection.distribute_shards_like(tree) {
                    Some(prototype) => *dependents.entry(prototype).or_default() += 1,
                    None => prototypes.push(collection),
                }
            }

            for collection in &prototypes {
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

    fn leader_load(&self) -> Load<'_> {
        self.load(|shard| shard.servers.get(..1).unwrap_or_default())
    }

    fn replica_load(&self) -> Load<'_> {
        self.load(|shard| &shard.servers)
    }

    /// Counts each shard for the servers that `counted` returns for it.
    fn load(&self, counted: impl Fn(&BalancedShard) -> &[ServerId]) -> Load<'_> {
        let mut loads: BTreeMap<_, _> = self.servers.iter().map(|id| (&**id, WeightedLoad::default())).collect();
        for shard in &self.shards {
            for server in counted(shard) {
                if let Some(load) = loads.get_mut(&**server) {
                    load.weight += shard.weight;
                    load.shards += 1;
                }
            }
        }
        Load(loads)
    }

    /// The imbalance among leaders, and the imbalance among all replicas.
    fn imbalance(&self) -> Json {
        let leaders = self.leader_load().statistics();
        let duplicates: Vec<u64> = self.servers.iter().map(|id| self.leader_duplicates(id)).collect();
        let replicas = self.replica_load().statistics();
        let system_shards = self.shards.iter().filter(|shard| shard.is_system).count();

        json!({
            "leader": {
                "weightUsed": leaders.weights,
                "targetWeight": leaders.target_weights,
                "totalWeight": leaders.total_weight,
                "numberShards": leaders.shards,
                "totalShards": leaders.total_shards,
                "imbalance": leaders.imbalance,
                "leaderDupl": duplicates,
            },
            "shards": {
                "sizeUsed": replicas.weights,
                "targetSize": replicas.target_weights,
                "totalUsed": replicas.total_weight,
                "numberShards": replicas.shards,
                "totalShards": replicas.total_shards,
                "imbalance": replicas.imbalance,
                "totalShardsFromSystemCollections": system_shards,
            },
        })
    }

    /// Sum over all collections of the squared number of shards that the server leads.
    fn leader_duplicates(&self, server: &ServerId) -> u64 {
        let counts = self.leader_counts().into_iter();
        counts
            .filter(|((leader, _), _)| *leader == server)
            .map(|(_, count)| count * count)
            .sum()
    }

    /// The number of shards that each server leads in each collection.
    fn leader_counts(&self) -> BTreeMap<(&ServerId, &str), u64> {
        let mut counts = BTreeMap::new();
        for shard in &self.shards {
            if let Some(leader) = shard.servers.first() {
                *counts.entry((leader, &*shard.collection)).or_default() += 1;
            }
        }
        counts
    }

    /// The allowed move that improves the balance most; the first of several equally good ones.
    ///
    /// Tries every replica on every available server.
    fn best_move(&self, options: &RebalanceOptions) -> Option<ScoredMove> {
        let scorer = MoveScorer {
            leaders: self.leader_load(),
            replicas: self.replica_load(),
            leader_counts: self.leader_counts(),
        };
        let shards = self.shards.iter().enumerate();

        let mut best: Option<ScoredMove> = None;
        for (shard_index, shard) in shards.filter(|(_, shard)| shard.is_movable(options)) {
            for (index, from) in shard.servers.iter().enumerate() {
                let is_leader = index == 0;
                for to in self.servers.iter().filter(|to| shard.may_move(from, to, options)) {
                    let gain = scorer.gain(shard, from, to, is_leader);
                    if gain <= best.as_ref().map_or(0, |best| best.gain) {
                        continue;
                    }

                    let step = ProposedMove {
                        from: from.clone(),
                        to: to.clone(),
                        shard: shard.name.clone(),
                        collection: shard.collection.clone(),
                        database: shard.database.clone(),
                        is_leader,
                    };
                    best = Some(ScoredMove {
                        step,
                        shard_index,
                        gain,
                    });
                }
            }
        }

        best
    }

    /// Computes moves and applies them to this distribution.
    fn balance(&mut self, options: &RebalanceOptions) -> Vec<ProposedMove> {
        let mut moves = Vec::new();
        while (moves.len() as u64) < options.max_moves
            && let Some(best) = self.best_move(options)
        {
            self.shards[best.shard_index].apply(&best.step);
            moves.push(best.step);
        }

        moves
    }
}

impl Coordinator {
    /// `GET rebalance`.
    pub(super) fn show_imbalance(&self) -> ApiResult {
        let tree = self.view().tree();
        let mut result = Distribution::read(&tree).imbalance();
        result["pendingMoveShards"] = json!(count_move_jobs(&tree, JobState::Pending));
        result["todoMoveShards"] = json!(count_move_jobs(&tree, JobState::ToDo));
        http_json::result(result)
    }

    /// `POST rebalance` computes moves, `PUT rebalance` also creates the jobs for them.
    pub(super) async fn rebalance(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let options = RebalanceOptions::parse(&JsonBody::read(&request).await?)?;

        let mut distribution = Distribution::read(&self.view().tree());
        if options.exclude_system {
            distribution.shards.retain(|shard| !shard.is_system);
        }
        let before = distribution.imbalance();
        let moves = distribution.balance(&options);
        if request.method == Method::PUT {
            self.create_move_jobs(&moves).await?;
        }

        let after = distribution.imbalance();
        http_json::result(json!({ "imbalanceBefore": before, "imbalanceAfter": after, "moves": moves }))
    }

    /// `POST rebalance/execute`.
    pub(super) async fn execute_moves(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let body = JsonBody::read(&request).await?;
        check_version(&body)?;
        let moves = body.get("moves").and_then(Json::as_array);
        let moves = moves.ok_or_else(|| bad_request("'moves' must be an array"))?;
        let moves = moves.iter().map(ProposedMove::parse).collect::<ApiResult<Vec<_>>>()?;

        self.create_move_jobs(&moves).await?;

        let status = if moves.is_empty() {
            StatusCode::OK
        } else {
            StatusCode::ACCEPTED
        };
        Ok(success(status, json!({})))
    }

    async fn create_move_jobs(&self, moves: &[ProposedMove]) -> ApiResult<()> {
        let jobs = moves.iter().map(ProposedMove::to_job).collect();
        self.create_jobs(jobs).await.map(drop)
    }
}

fn count_move_jobs(tree: &Tree, state: JobState) -> usize {
    Job::all(tree, state)
        .filter(|job| job.kind() == Some(JobKind::MoveShard))
        .count()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::coordinator::tests::TestCluster;

    #[test]
    fn is_leader_of_a_move_is_an_optional_boolean() {
        let mut step = json!({"database": "d", "collection": "7", "shard": "s1", "from": "PRMR-a", "to": "PRMR-b"});
        assert!(ProposedMove::parse(&step).is_ok_and(|step| !step.is_leader));

        step["isLeader"] = json!("true");
        assert!(ProposedMove::parse(&step).is_err());
    }

    const PATH: &str = "/_admin/cluster/rebalance";

    /// Four shards that `PRMR-a` leads and `PRMR-b` follows in sync.
    fn unbalanced(db_servers: &[&str]) -> TestCluster {
        let cluster = TestCluster::with_servers(db_servers, &["CRDN-1"]);
        cluster.add_database("d", "1");

        let servers = json!(["PRMR-a", "PRMR-b"]);
        let shards = json!({"s1": servers, "s2": servers, "s3": servers, "s4": servers});
        cluster.set("/arango/Plan/Collections/d/7", json!({"name": "c", "shards": shards}));
        for shard in ["s1", "s2", "s3", "s4"] {
            let path = format!("/arango/Current/Collections/d/7/{shard}");
            cluster.set(&path, json!({"servers": servers}));
        }
        cluster
    }

    async fn compute(cluster: &TestCluster, method: &str, options: Json) -> Json {
        let coordinator = cluster.coordinator("CRDN-1");
        let (status, body) = coordinator.send(&format!("{method} {PATH}"), Some(options)).await;
        assert_eq!(status, 200, "{body}");
        body["result"].clone()
    }

    fn move_of_s1(from: &str, to: &str, is_leader: bool) -> Json {
        json!({"from": from, "to": to, "shard": "s1", "collection": "7", "database": "d", "isLeader": is_leader})
    }

    #[tokio::test(start_paused = true)]
    async fn the_imbalance_shows_the_load_of_each_server() {
        let cluster = unbalanced(&["PRMR-a", "PRMR-b"]);

        let (_, shown) = cluster.coordinator("CRDN-1").send(&format!("GET {PATH}"), None).await;

        assert_eq!(shown["result"]["leader"]["weightUsed"], json!([4, 0]));
        assert_eq!(shown["result"]["leader"]["leaderDupl"], json!([16, 0]));
        assert_eq!(shown["result"]["shards"]["sizeUsed"], json!([4, 4]));
    }

    #[tokio::test(start_paused = true)]
    async fn post_balances_the_leaders_without_creating_jobs() {
        let cluster = unbalanced(&["PRMR-a", "PRMR-b"]);

        let plan = compute(&cluster, "POST", json!({"version": 1})).await;

        assert_eq!(plan["moves"].as_array().unwrap().len(), 2);
        assert_eq!(plan["moves"][0], move_of_s1("PRMR-a", "PRMR-b", true));
        assert_eq!(plan["imbalanceAfter"]["leader"]["weightUsed"], json!([2, 2]));
        assert_eq!(count_move_jobs(&cluster.tree(), JobState::ToDo), 0);
    }

    #[tokio::test(start_paused = true)]
    async fn the_leaders_of_a_collection_are_spread_and_system_collections_can_be_excluded() {
        let cluster = unbalanced(&["PRMR-a", "PRMR-b"]);
        let shards = json!({"s5": ["PRMR-b"], "s6": ["PRMR-b"], "s7": ["PRMR-b"], "s8": ["PRMR-b"]});
        cluster.set("/arango/Plan/Collections/d/8", json!({"name": "_s", "shards": shards}));

        for (is_excluded, weights) in [(false, [4, 4]), (true, [4, 0])] {
            let options = json!({"version": 1, "excludeSystemCollections": is_excluded});
            let plan = compute(&cluster, "POST", options).await;
            assert_eq!(plan["imbalanceBefore"]["leader"]["weightUsed"], json!(weights));
            assert_eq!(plan["moves"][0], move_of_s1("PRMR-a", "PRMR-b", true));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn put_creates_a_job_for_each_move() {
        let cluster = unbalanced(&["PRMR-a", "PRMR-b"]);

        compute(&cluster, "PUT", json!({"version": 1})).await;

        assert_eq!(count_move_jobs(&cluster.tree(), JobState::ToDo), 2);
    }

    #[tokio::test(start_paused = true)]
    async fn computed_moves_can_be_executed() {
        let cluster = unbalanced(&["PRMR-a", "PRMR-b"]);
        let coordinator = cluster.coordinator("CRDN-1");
        let plan = compute(&cluster, "POST", json!({"version": 1})).await;

        let body = json!({"version": 1, "moves": plan["moves"]});
        let status = coordinator.status(&format!("POST {PATH}/execute"), Some(body)).await;

        assert_eq!(status, 202);
        assert_eq!(count_move_jobs(&cluster.tree(), JobState::ToDo), 2);
    }

    #[tokio::test(start_paused = true)]
    async fn replicas_move_to_an_empty_server_only_on_request() {
        let cluster = unbalanced(&["PRMR-a", "PRMR-b", "PRMR-c"]);

        for (move_leaders, move_followers, expected) in [
            (false, false, Json::Null),
            (true, false, move_of_s1("PRMR-a", "PRMR-c", true)),
            (false, true, move_of_s1("PRMR-b", "PRMR-c", false)),
        ] {
            let options = json!({"version": 1, "leaderChanges": false,
                "moveLeaders": move_leaders, "moveFollowers": move_followers});
            let plan = compute(&cluster, "POST", options).await;
            assert_eq!(plan["moves"][0], expected, "{plan}");
        }
    }
}
