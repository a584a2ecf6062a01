//! Moves that give each DB-server about the same number of replicas, and of leaders.
//!
//! Shards that are distributed alike can only move together, so each such group is represented by its prototype, with
//! the number of its shards as its *weight*. The *load* of a server is the sum of the weights on it.
//!
//! The plan is greedy: it keeps moving a group from the fullest server to the emptiest one that can take it. A first
//! pass does this for replicas, and a second one for leaderships, which only go to existing followers.

use std::collections::{BTreeMap, HashMap, HashSet};

use agencysh_store::Value;
use serde::Serialize;

use super::job::CREATOR;
use super::server::Replicas;
use super::shard::describe;
use crate::{Job, JobKind, Role, Shard, Snapshot};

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

/// A shard that belongs to a prototype collection and can be moved now.
struct Movable<'a> {
    shard: Shard<'a>,
    /// The number of shards that move together.
    weight: usize,
}

/// Plans at most `limit` moves. It leaves out servers that cannot take shards or are in maintenance; satellite
/// collections and those with replicated logs, which the supervision distributes; and shards that are being created or
/// changed, or are not in sync.
pub fn plan(snapshot: &Snapshot, limit: usize) -> Rebalancing {
    let tree = &snapshot.tree;
    let servers = tree.planned_servers(Role::DbServer);
    let servers = servers.filter(|server| server.accepts_shards() && !server.has_maintenance(snapshot.now));
    let mut loads: BTreeMap<&str, usize> = servers.map(|server| (server.id, 0)).collect();

    let jobs: Vec<Job> = Job::all_open(tree).collect();
    let job_of: HashMap<&str, &Job> = jobs
        .iter()
        .filter_map(|job| Some((job.string("shard")?, job)))
        .collect();

    // Count the loads as they will be after the open jobs, so that a second run does not repeat their work.
    let mut leaders = HashMap::new();
    let mut movable = Vec::new();
    for shard in tree.shards().filter(takes_part) {
        let group = shard.group();
        let job = job_of.get(shard.name).copied();
        let weight = group.shards().len();
        for id in servers_after(&shard, job) {
            loads.entry(id).and_modify(|load| *load += weight);
        }
        if let Some(leader) = leader_after(&shard, job) {
            leaders.insert(shard.name, (leader, weight));
        }

        let is_settled = group.shards().iter().all(is_ready) && group.complete_copies() == shard.planned();
        let has_leader = shard.leader().is_some_and(|leader| loads.contains_key(leader));
        if job.is_none() && is_settled && has_leader && group.busy_shard().is_none() {
            movable.push(Movable { shard, weight });
        }
    }

    let replicas = loads.iter().map(|(id, load)| ((*id).to_owned(), *load)).collect();
    let own_moves = jobs
        .iter()
        .filter(|job| job.kind() == Some(JobKind::MoveShard) && job.string("creator") == Some(CREATOR));
    let running = own_moves.map(|job| job.id.clone()).collect();
    let mut moves = even_out(&mut loads, &mut movable, Replicas::All, limit);

    // A moved leader remains the leader. Any remaining imbalance is evened out with the other shards.
    let mut leaderships = leaderships_after(&moves, loads.keys().copied(), leaders);
    let remaining = limit - moves.len();
    moves.extend(even_out(&mut leaderships, &mut movable, Replicas::Leaders, remaining));

    Rebalancing {
        replicas,
        running,
        moves,
    }
}

/// Counts the shards that each of `servers` leads after `moves`. `leaders` has each shard's leader and weight.
fn leaderships_after<'a>(
    moves: &[Move],
    servers: impl Iterator<Item = &'a str>,
    leaders: HashMap<&str, (&str, usize)>,
) -> BTreeMap<&'a str, usize> {
    let move_of: HashMap<&str, &Move> = moves.iter().map(|planned| (&*planned.shard, planned)).collect();

    let mut leaderships: BTreeMap<&str, usize> = servers.map(|id| (id, 0)).collect();
    for (shard, (leader, weight)) in leaders {
        let new_leader: &str = match move_of.get(shard) {
            Some(planned) if planned.from == leader => planned.to.as_str(),
            _ => leader,
        };
        if let Some(load) = leaderships.get_mut(new_leader) {
            *load += weight;
        }
    }
    leaderships
}

/// Plans up to `limit` moves, for as long as they help. Updates `loads`, and removes the moved shards from `movable`.
fn even_out(
    loads: &mut BTreeMap<&str, usize>,
    movable: &mut Vec<Movable<'_>>,
    which: Replicas,
    limit: usize,
) -> Vec<Move> {
    let mut moves = Vec::new();
    while moves.len() < limit
        && let Some(planned) = take_next_move(loads, movable, which)
    {
        moves.push(planned);
    }
    moves
}

/// Returns whether a shard counts towards the loads. One that follows a prototype counts in the weight of that.
fn takes_part(shard: &Shard<'_>) -> bool {
    let collection = &shard.collection;
    collection.distribute_shards_like().is_none()
        && !collection.is_building()
        && !collection.has_logs()
        && !collection.is_satellite()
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
        let remains = job.get("remainsFollower") == Some(&Value::Bool(true));
        servers.retain(|id| remains || job.string("fromServer") != Some(id));
    }
    servers
}

/// The leader of a shard after the job that is queued or running for it.
fn leader_after<'a>(shard: &Shard<'a>, job: Option<&'a Job>) -> Option<&'a str> {
    let handover = job.filter(|job| job.string("fromServer") == shard.leader());
    handover.and_then(|job| job.string("toServer")).or(shard.leader())
}

/// The position of a shard to move between two servers whose loads differ by `difference`.
fn best_candidate(movable: &[Movable<'_>], from: &str, to: &str, difference: usize, which: Replicas) -> Option<usize> {
    // A move narrows the difference by twice its weight, and must not overshoot.
    let fits = |candidate: &Movable<'_>| {
        let servers = &candidate.shard.servers;
        let is_possible = match which {
            Replicas::All => servers.contains(&from) && !servers.contains(&to),
            Replicas::Leaders => servers.first() == Some(&from) && servers.contains(&to),
        };
        is_possible && 2 * candidate.weight <= difference
    };

    // A follower moves without an interruption.
    let follower = movable
        .iter()
        .position(|candidate| fits(candidate) && candidate.shard.leader() != Some(from));
    follower.or_else(|| movable.iter().position(fits))
}

/// Finds a move from a full server to an empty one, and counts it as done. Each shard moves at most once.
fn take_next_move(loads: &mut BTreeMap<&str, usize>, movable: &mut Vec<Movable<'_>>, which: Replicas) -> Option<Move> {
    let mut by_load: Vec<(&str, usize)> = loads.iter().map(|(id, load)| (*id, *load)).collect();
    by_load.sort_by_key(|(_, load)| *load);

    // The emptiest server may already have every shard of the fullest one, so other pairs are tried as well.
    for &(from, from_load) in by_load.iter().rev() {
        for &(to, to_load) in &by_load {
            let difference = from_load.saturating_sub(to_load);
            if difference > 1
                && let Some(position) = best_candidate(movable, from, to, difference, which)
            {
                let Movable { shard, weight } = movable.remove(position);
                loads.entry(from).and_modify(|load| *load -= weight);
                loads.entry(to).and_modify(|load| *load += weight);

                return Some(new_move(&shard, from, to, which));
            }
        }
    }
    None
}

fn new_move(shard: &Shard<'_>, from: &str, to: &str, which: Replicas) -> Move {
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
