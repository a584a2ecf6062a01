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
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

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

/// A number for DB-servers that take part, by id. A server without an entry has 0.
type PerServer<'a> = BTreeMap<&'a str, usize>;

fn load_of(loads: &PerServer<'_>, id: &str) -> usize {
    loads.get(id).copied().unwrap_or_default()
}

/// The replicas and the leaderships of one collection, or of all.
#[derive(Default)]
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
    fn add(&mut self, shard: &Shard<'a>, job: Option<&'a Job>, weight: usize, members: &BTreeSet<&str>) {
        for id in servers_after(shard, job).into_iter().filter(|id| members.contains(*id)) {
            *self.replicas.entry(id).or_default() += weight;
        }
        if let Some(id) = leader_after(shard, job).filter(|id| members.contains(*id)) {
            *self.leaders.entry(id).or_default() += weight;
        }
    }

    /// Counts a move as done. A moved leader remains the leader.
    fn shift(&mut self, shard: &Shard<'_>, Route { from, to, which }: Route<'a>, weight: usize) {
        let shift = |loads: &mut PerServer<'a>| {
            loads.entry(from).and_modify(|load| *load -= weight);
            *loads.entry(to).or_default() += weight;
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
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Route<'a> {
    from: &'a str,
    to: &'a str,
    which: Replicas,
}

impl Route<'_> {
    /// How much more the source has than the destination.
    fn surplus(self, loads: &PerServer<'_>) -> usize {
        load_of(loads, self.from).saturating_sub(load_of(loads, self.to))
    }

    fn is_possible_for(self, shard: &Shard<'_>) -> bool {
        let servers = &shard.servers;
        match self.which {
            Replicas::All => servers.contains(&self.from) && !servers.contains(&self.to),
            Replicas::Leaders => servers.first() == Some(&self.from) && servers.contains(&self.to),
        }
    }
}

/// The shards that can take a route, and that its source either leads or follows.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Candidates<'a> {
    route: Route<'a>,
    moves_leader: bool,
}

impl<'a> Candidates<'a> {
    /// In the order of preference. A follower comes first: it moves without an interruption.
    fn of(route: Route<'a>) -> impl Iterator<Item = Self> {
        [false, true]
            .into_iter()
            .map(move |moves_leader| Self { route, moves_leader })
    }

    fn include(self, shard: &Shard<'_>) -> bool {
        self.route.is_possible_for(shard) && (shard.leader() == Some(self.route.from)) == self.moves_leader
    }
}

/// A prototype collection.
struct Layout<'a> {
    /// Each shard counts as 1 here.
    loads: Loads<'a>,
    /// The number of shards that move with each of its own, including that one.
    weight: usize,
    /// The shards that can be moved now. Each moves at most once, and leaves `None` behind.
    movable: Vec<Option<Shard<'a>>>,
    /// The position in `movable` at which each search goes on.
    cursors: HashMap<Candidates<'a>, usize>,
}

impl<'a> Layout<'a> {
    /// The difference between the loads of the fullest and the emptiest of this many servers.
    fn imbalance(&self, which: Replicas, servers: usize) -> usize {
        let loads = self.loads.of(which);
        let fullest = loads.values().max().unwrap_or(&0);
        let emptiest = loads.values().min().filter(|_| loads.len() == servers).unwrap_or(&0);
        (fullest - emptiest) * self.weight
    }

    /// Returns whether its replicas and its leaderships are at least as even after a move as before.
    fn stays_even(&self, Candidates { route, moves_leader }: Candidates<'_>) -> bool {
        route.surplus(self.loads.of(route.which)) > 0 && (!moves_leader || route.surplus(&self.loads.leaders) > 0)
    }

    /// The position in `movable` of the first candidate.
    fn first(&mut self, candidates: Candidates<'a>) -> Option<usize> {
        let cursor = self.cursors.entry(candidates).or_default();
        while !self
            .movable
            .get(*cursor)?
            .as_ref()
            .is_some_and(|shard| candidates.include(shard))
        {
            *cursor += 1;
        }
        Some(*cursor)
    }
}

/// The state of a search through all collections. One that had no suitable shard gets none until it has a move.
#[derive(Default)]
struct CollectionSearch {
    /// The index of the first collection that has not been looked at.
    next: usize,
    /// The indexes below `next` that are worth another look.
    open: BTreeSet<usize>,
    /// The number of moves that `open` takes into account.
    known_moves: usize,
}

/// A movable shard, as the index of its collection and its position in [`Layout::movable`].
type ShardIndex = (usize, usize);

/// The loads as they will be after the moves that have been planned so far.
struct Planner<'a> {
    totals: Loads<'a>,
    collections: Vec<Layout<'a>>,
    moves: Vec<Move>,
    /// The index of the collection of each move.
    moved_collections: Vec<usize>,
    searches: HashMap<Candidates<'a>, CollectionSearch>,
    limit: usize,
}

impl<'a> Planner<'a> {
    /// Evens out each collection, beginning with the most uneven one.
    fn even_out_collections(&mut self, which: Replicas) {
        let servers = self.totals.replicas.len();
        let imbalance = |index: usize| self.collections[index].imbalance(which, servers);
        let mut order = Vec::from_iter(0..self.collections.len());
        order.retain(|&index| imbalance(index) > self.collections[index].weight);
        order.sort_by_cached_key(|&index| Reverse(imbalance(index)));

        for index in order {
            while self.moves.len() < self.limit
                && let Some((shard, route)) = self.next_for_collection(index, which)
            {
                self.take(shard, route);
            }
        }
    }

    fn next_for_collection(&mut self, index: usize, which: Replicas) -> Option<(ShardIndex, Route<'a>)> {
        let layout = &mut self.collections[index];
        // Of two servers with equal parts of the collection, the total load decides.
        let mut servers = Vec::from_iter(self.totals.of(which).iter().map(|(id, total)| (*total, *id)));
        servers.sort_unstable();
        for (load, id) in &mut servers {
            *load = load_of(layout.loads.of(which), id);
        }
        servers.sort_by_key(|(load, _)| *load);

        let mut choices = useful_routes(&servers, which).flat_map(Candidates::of);
        choices.find_map(|candidates| Some(((index, layout.first(candidates)?), candidates.route)))
    }

    fn even_out_totals(&mut self, which: Replicas) {
        while self.moves.len() < self.limit
            && let Some((shard, route)) = self.next_for_totals(which)
        {
            self.take(shard, route);
        }
    }

    fn next_for_totals(&mut self, which: Replicas) -> Option<(ShardIndex, Route<'a>)> {
        let mut servers = Vec::from_iter(self.totals.of(which).iter().map(|(id, total)| (*total, *id)));
        servers.sort_unstable();

        let mut choices = useful_routes(&servers, which).flat_map(Candidates::of);
        choices.find_map(|candidates| Some((self.first_for_totals(candidates)?, candidates.route)))
    }

    /// The first candidate whose move helps the totals, and leaves its collection as even as it is.
    fn first_for_totals(&mut self, candidates: Candidates<'a>) -> Option<ShardIndex> {
        let surplus = candidates.route.surplus(self.totals.of(candidates.route.which));
        let search = self.searches.entry(candidates).or_default();
        for &index in &self.moved_collections[search.known_moves..] {
            if index < search.next {
                search.open.insert(index);
            }
        }
        search.known_moves = self.moved_collections.len();

        let mut start = 0;
        loop {
            let index = search.open.range(start..).next().copied().unwrap_or(search.next);
            let layout = self.collections.get_mut(index)?;
            start = index + 1;
            search.next = search.next.max(start);

            search.open.remove(&index);
            if layout.stays_even(candidates)
                && let Some(position) = layout.first(candidates)
            {
                search.open.insert(index);
                // A move narrows the difference by twice its weight, and must not overshoot.
                if 2 * layout.weight <= surplus {
                    return Some((index, position));
                }
            }
        }
    }

    /// Adds a move to the plan.
    fn take(&mut self, (index, position): ShardIndex, route: Route<'a>) {
        let layout = &mut self.collections[index];
        let Some(shard) = layout.movable[position].take() else {
            return;
        };
        layout.loads.shift(&shard, route, 1);
        self.totals.shift(&shard, route, layout.weight);
        self.moves.push(new_move(&shard, route));
        self.moved_collections.push(index);
    }
}

/// The pairs of servers whose loads differ by more than 1, beginning with the fullest and the emptiest one. That may
/// already have every shard of the fullest, so the other pairs are needed as well. `servers` is sorted by load.
fn useful_routes<'a>(servers: &[(usize, &'a str)], which: Replicas) -> impl Iterator<Item = Route<'a>> {
    servers.iter().rev().flat_map(move |&(load, from)| {
        let emptier = servers.iter().take_while(move |other| other.0 + 1 < load);
        emptier.map(move |&(_, to)| Route { from, to, which })
    })
}

/// Plans at most `limit` moves. It leaves out servers that cannot take shards or are in maintenance; satellite
/// collections and those with replicated logs, which the supervision distributes; and shards that are being created or
/// changed, or are not in sync.
pub fn plan(snapshot: &Snapshot, limit: usize) -> Rebalancing {
    let tree = &snapshot.tree;
    let servers = tree.planned_servers(Role::DbServer);
    let servers = servers.filter(|server| server.accepts_shards() && !server.has_maintenance(snapshot.now));
    let members: BTreeSet<&str> = servers.map(|server| server.id).collect();
    let zeros = PerServer::from_iter(members.iter().map(|id| (*id, 0)));

    let jobs: Vec<Job> = Job::all_open(tree).collect();
    let job_of: HashMap<&str, &Job> = jobs
        .iter()
        .filter_map(|job| Some((job.string("shard")?, job)))
        .collect();

    let mut planner = Planner {
        totals: Loads {
            replicas: zeros.clone(),
            leaders: zeros,
        },
        collections: Vec::new(),
        moves: Vec::new(),
        moved_collections: Vec::new(),
        searches: HashMap::new(),
        limit,
    };
    for collection in tree.collections().filter(takes_part) {
        let first = collection.shards().next();
        let mut layout = Layout {
            loads: Loads::default(),
            weight: first.map_or(1, |shard| shard.group().shards().len()),
            movable: Vec::new(),
            cursors: HashMap::new(),
        };
        for shard in collection.shards() {
            let job = job_of.get(shard.name).copied();
            layout.loads.add(&shard, job, 1, &members);
            planner.totals.add(&shard, job, layout.weight, &members);

            let has_leader = shard.leader().is_some_and(|id| members.contains(id));
            if job.is_none() && has_leader && is_settled(&shard) {
                layout.movable.push(Some(shard));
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
