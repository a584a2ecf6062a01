//! Moves that give each DB-server about the same number of replicas, and of leaders.
//!
//! Shards that are distributed alike can only move together, so each such group is represented by its prototype, with
//! the number of its shards as its *weight*. The *load* of a server is the sum of the weights on it.
//!
//! The agency does not know how large a shard is, but the shards of one collection are similar. So the plan first evens
//! out each collection. Then it evens out the total loads, with only those moves that leave their collection as even as
//! it is. Both steps are greedy: they keep moving a group from the fullest server to the emptiest one that can take it.
//! That is done for replicas, and then for leaderships, which only go to existing followers.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::ops::Range;

use agencysh_store::Value;
use serde::Serialize;

use super::job::CREATOR;
use super::server::Replicas;
use super::shard::describe;
use crate::{Collection, Job, JobKind, Role, Shard, Snapshot};

/// A move of a replica or its leadership, together with the shards that are distributed like it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Move {
    /// The name of the shard.
    pub shard: String,
    /// The id of the server that has the replica.
    pub from: String,
    /// The id of the server that gets it.
    pub to: String,
    /// Such as `move s11 of shop/orders from DBServer0001 to DBServer0002`.
    pub action: String,
}

/// The moves for a cluster.
#[derive(Clone, Debug, Default)]
pub struct Rebalancing {
    /// The number of replicas on each DB-server that takes part, by id, after the moves that are under way.
    pub replicas: BTreeMap<String, usize>,
    /// The ids of the unfinished jobs from an earlier rebalancing.
    pub running: Vec<String>,
    /// The new moves, the most effective first. Replica moves come before leadership moves.
    pub moves: Vec<Move>,
}

/// A number for each DB-server that takes part, by id.
type PerServer<'a> = BTreeMap<&'a str, usize>;

/// The replicas and the leaderships of one collection, or of all.
#[derive(Clone)]
struct Loads<'a> {
    replicas: PerServer<'a>,
    leaders: PerServer<'a>,
}

impl<'a> Loads<'a> {
    fn of(&self, which: Replicas) -> &PerServer<'a> {
        match which {
            Replicas::All => &self.replicas,
            Replicas::Leaders => &self.leaders,
        }
    }

    /// Counts a shard as it will be after its open job, so that a second run does not repeat the work of the first.
    fn add(&mut self, shard: &Shard<'a>, job: Option<&'a Job>, weight: usize) {
        for id in servers_after(shard, job) {
            self.replicas.entry(id).and_modify(|load| *load += weight);
        }
        if let Some(id) = leader_after(shard, job) {
            self.leaders.entry(id).and_modify(|load| *load += weight);
        }
    }

    /// Counts a move as done. A moved leader remains the leader.
    fn shift(&mut self, shard: &Shard<'_>, Route { from, to, which }: Route<'a>, weight: usize) {
        let shift = |loads: &mut PerServer<'a>| {
            loads.entry(from).and_modify(|load| *load -= weight);
            loads.entry(to).and_modify(|load| *load += weight);
        };
        if which == Replicas::All {
            shift(&mut self.replicas);
        }
        if shard.leader() == Some(from) {
            shift(&mut self.leaders);
        }
    }
}

/// A move of a replica or of a leadership, for which a shard is yet to be chosen.
#[derive(Clone, Copy)]
struct Route<'a> {
    from: &'a str,
    to: &'a str,
    which: Replicas,
}

impl Route<'_> {
    /// How much more the source has than the destination.
    fn surplus(self, loads: &PerServer<'_>) -> usize {
        loads[self.from].saturating_sub(loads[self.to])
    }

    fn is_possible_for(self, shard: &Shard<'_>) -> bool {
        let servers = &shard.servers;
        match self.which {
            Replicas::All => servers.contains(&self.from) && !servers.contains(&self.to),
            Replicas::Leaders => servers.first() == Some(&self.from) && servers.contains(&self.to),
        }
    }
}

/// A prototype collection.
struct Layout<'a> {
    /// Each shard counts as 1 here.
    loads: Loads<'a>,
    /// The number of shards that move with each of its own, including that one.
    weight: usize,
    /// The shards that can be moved now. Each moves at most once.
    movable: Vec<Shard<'a>>,
}

impl Layout<'_> {
    /// The difference between the loads of the fullest and the emptiest server.
    fn imbalance(&self, which: Replicas) -> usize {
        let loads = self.loads.of(which).values();
        let difference = loads.clone().max().unwrap_or(&0) - loads.min().unwrap_or(&0);
        difference * self.weight
    }

    /// Returns whether its replicas and its leaderships are at least as even after a move as before.
    fn stays_even(&self, shard: &Shard<'_>, route: Route<'_>) -> bool {
        let moves_leader = shard.leader() == Some(route.from);
        route.surplus(self.loads.of(route.which)) > 0 && (!moves_leader || route.surplus(&self.loads.leaders) > 0)
    }
}

/// A movable shard, as the index of its collection and its position in [`Layout::movable`].
type ShardIndex = (usize, usize);

/// The loads as they will be after the moves that have been planned so far.
struct Planner<'a> {
    totals: Loads<'a>,
    collections: Vec<Layout<'a>>,
    moves: Vec<Move>,
    limit: usize,
}

impl<'a> Planner<'a> {
    /// Evens out each collection, beginning with the most uneven one.
    fn even_out_collections(&mut self, which: Replicas) {
        let mut order = Vec::from_iter(0..self.collections.len());
        order.retain(|&index| self.collections[index].imbalance(which) > self.collections[index].weight);
        order.sort_by_cached_key(|&index| Reverse(self.collections[index].imbalance(which)));

        for index in order {
            while self.moves.len() < self.limit
                && let Some((shard, route)) = self.next_for_collection(index, which)
            {
                self.take(shard, route);
            }
        }
    }

    fn next_for_collection(&self, index: usize, which: Replicas) -> Option<(ShardIndex, Route<'a>)> {
        let own = self.collections[index].loads.of(which);
        // Of two servers with equal parts of the collection, the total load decides.
        let routes = self.routes(which, |id| (own[id], self.totals.of(which)[id]));
        let mut useful = routes.into_iter().filter(|route| route.surplus(own) > 1);
        useful.find_map(|route| Some((self.choose(index..index + 1, route, |_, _| true)?, route)))
    }

    fn even_out_totals(&mut self, which: Replicas) {
        while self.moves.len() < self.limit
            && let Some((shard, route)) = self.next_for_totals(which)
        {
            self.take(shard, route);
        }
    }

    fn next_for_totals(&self, which: Replicas) -> Option<(ShardIndex, Route<'a>)> {
        let totals = self.totals.of(which);
        let routes = self.routes(which, |id| totals[id]);
        let mut useful = routes.into_iter().filter(|route| route.surplus(totals) > 1);
        useful.find_map(|route| {
            // A move narrows the difference by twice its weight, and must not overshoot.
            let surplus = route.surplus(totals);
            let helps = |layout: &Layout<'_>, shard: &Shard<'_>| {
                2 * layout.weight <= surplus && layout.stays_even(shard, route)
            };
            Some((self.choose(0..self.collections.len(), route, helps)?, route))
        })
    }

    /// All pairs of servers, beginning with that of the fullest and the emptiest one. The emptiest server may already
    /// have every shard of the fullest, so the other pairs are needed as well.
    fn routes<K: Ord>(&self, which: Replicas, load: impl Fn(&str) -> K) -> Vec<Route<'a>> {
        let mut servers = Vec::from_iter(self.totals.replicas.keys().copied());
        servers.sort_by_key(|id| load(id));

        let mut routes = Vec::new();
        for &from in servers.iter().rev() {
            routes.extend(servers.iter().map(|&to| Route { from, to, which }));
        }
        routes
    }

    /// Chooses a shard of the collections with these indexes. A follower is preferred: it moves without an
    /// interruption.
    fn choose(
        &self,
        collections: Range<usize>,
        route: Route<'_>,
        helps: impl Fn(&Layout<'_>, &Shard<'_>) -> bool,
    ) -> Option<ShardIndex> {
        let mut first_leader = None;
        for index in collections {
            let layout = &self.collections[index];
            for (position, shard) in layout.movable.iter().enumerate() {
                if !route.is_possible_for(shard) || !helps(layout, shard) {
                    continue;
                }
                if shard.leader() != Some(route.from) {
                    return Some((index, position));
                }
                first_leader = first_leader.or(Some((index, position)));
            }
        }
        first_leader
    }

    /// Adds a move to the plan.
    fn take(&mut self, (index, position): ShardIndex, route: Route<'a>) {
        let layout = &mut self.collections[index];
        let shard = layout.movable.remove(position);
        layout.loads.shift(&shard, route, 1);
        self.totals.shift(&shard, route, layout.weight);
        self.moves.push(new_move(&shard, route));
    }
}

/// Plans at most `limit` moves. It leaves out servers that cannot take shards or are in maintenance; satellite
/// collections and those with replicated logs, which the supervision distributes; and shards that are being created or
/// changed, or are not in sync.
pub fn plan(snapshot: &Snapshot, limit: usize) -> Rebalancing {
    let tree = &snapshot.tree;
    let servers = tree.planned_servers(Role::DbServer);
    let servers = servers.filter(|server| server.accepts_shards() && !server.has_maintenance(snapshot.now));
    let zeros = PerServer::from_iter(servers.map(|server| (server.id, 0)));
    let empty = Loads {
        replicas: zeros.clone(),
        leaders: zeros,
    };

    let jobs: Vec<Job> = Job::all_open(tree).collect();
    let job_of: HashMap<&str, &Job> = jobs
        .iter()
        .filter_map(|job| Some((job.string("shard")?, job)))
        .collect();

    let mut planner = Planner {
        totals: empty.clone(),
        collections: Vec::new(),
        moves: Vec::new(),
        limit,
    };
    for collection in tree.collections().filter(takes_part) {
        let first = collection.shards().next();
        let mut layout = Layout {
            loads: empty.clone(),
            weight: first.map_or(1, |shard| shard.group().shards().len()),
            movable: Vec::new(),
        };
        for shard in collection.shards() {
            let job = job_of.get(shard.name).copied();
            layout.loads.add(&shard, job, 1);
            planner.totals.add(&shard, job, layout.weight);

            let has_leader = shard.leader().is_some_and(|id| empty.leaders.contains_key(id));
            if job.is_none() && has_leader && is_settled(&shard) {
                layout.movable.push(shard);
            }
        }
        planner.collections.push(layout);
    }

    let replicas = planner.totals.replicas.iter();
    let replicas = replicas.map(|(id, load)| ((*id).to_owned(), *load)).collect();
    let own_moves = jobs
        .iter()
        .filter(|job| job.kind() == Some(JobKind::MoveShard) && job.string("creator") == Some(CREATOR));
    let running = own_moves.map(|job| job.id.clone()).collect();

    for which in [Replicas::All, Replicas::Leaders] {
        planner.even_out_collections(which);
        planner.even_out_totals(which);
    }
    Rebalancing {
        replicas,
        running,
        moves: planner.moves,
    }
}

/// Returns whether a collection counts towards the loads. One that follows a prototype counts in the weight of that.
fn takes_part(collection: &Collection<'_>) -> bool {
    collection.distribute_shards_like().is_none()
        && !collection.is_building()
        && !collection.has_logs()
        && !collection.is_satellite()
}

/// Returns whether all shards that move with this one are in sync, and no job has locked them.
fn is_settled(shard: &Shard<'_>) -> bool {
    let group = shard.group();
    group.shards().iter().all(is_ready) && group.complete_copies() == shard.planned() && group.busy_shard().is_none()
}

/// Returns whether Current reports a shard as it is planned.
fn is_ready(shard: &Shard<'_>) -> bool {
    let planned = shard.planned();
    shard.is_led_as_planned()
        && shard.in_sync().len() == planned.len()
        && shard.failover_candidates().iter().all(|id| planned.contains(id))
}

/// The servers of a shard after the job that is queued or running for it.
fn servers_after<'a>(shard: &Shard<'a>, job: Option<&'a Job>) -> HashSet<&'a str> {
    let mut servers: HashSet<&str> = shard.planned().into_iter().collect();
    if let Some(job) = job.filter(|job| job.kind() == Some(JobKind::MoveShard)) {
        servers.extend(job.string("toServer"));
        // By default, a leader keeps its replica.
        let remains = job.get("remainsFollower").or(job.get("isLeader")) == Some(&Value::Bool(true));
        servers.retain(|id| remains || job.string("fromServer") != Some(id));
    }
    servers
}

/// The leader of a shard after the job that is queued or running for it.
fn leader_after<'a>(shard: &Shard<'a>, job: Option<&'a Job>) -> Option<&'a str> {
    let handover = job.filter(|job| job.string("fromServer") == shard.leader());
    handover.and_then(|job| job.string("toServer")).or(shard.leader())
}

fn new_move(shard: &Shard<'_>, Route { from, to, which }: Route<'_>) -> Move {
    let from_name = shard.tree().server(from).name();
    let to_name = shard.tree().server(to).name();
    let part = if which == Replicas::Leaders {
        "the leadership of "
    } else {
        ""
    };
    let action = format!("move {part}{} from {from_name} to {to_name}", describe(&shard.group()));
    Move {
        shard: shard.name.to_owned(),
        from: from.to_owned(),
        to: to.to_owned(),
        action,
    }
}
