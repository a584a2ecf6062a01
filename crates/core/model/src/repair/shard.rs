//! Moves, forced failovers, and the replacement of followers.
//!
//! Each repair applies to a whole *group*: a prototype shard and the shards that are distributed like it, which must
//! all have the same servers. A move is left to a job of the supervision, while `resync` and `failover` edit the Plan
//! directly.

use std::collections::HashSet;

use serde_json::json;

use super::{Decision, find_server, fix_command, job, refuse, see_doctor};
use crate::words::{count, listed, names, server_with_state, word};
use crate::{
    Advice, Comparison, Job, JobKind, Refusal, ReplicaChecksum, Role, Server, Shard, ShardGroup, Snapshot, Step,
    server_id,
};

/// The reason why a change of the leader cannot be undone.
pub const LEADER_CHANGE: &str = "the new leader accepts writes at once, and the former one does not have them";

/// Searches the Plan for a shard.
///
/// # Errors
/// There is none of this name.
pub fn find_shard<'a>(snapshot: &'a Snapshot, name: &'a str) -> Result<Shard<'a>, Refusal> {
    let shard = snapshot.tree.find_shard(name);
    shard.ok_or_else(|| Refusal::UnknownName(format!("unknown shard '{name}'; its name is like s1234").into()))
}

/// Such as `s11 of shop/orders and 2 shards that are distributed like it`.
pub fn describe(group: &ShardGroup<'_>) -> String {
    let prototype = group.prototype();
    let name = format!("{} of {}", prototype.name, prototype.collection.full_name());
    // The prototype is one of the group's shards.
    match group.shards().len() - 1 {
        0 => name,
        others => format!("{name} and {} distributed like it", count(others, "shard")),
    }
}

/// Requires that no coordinator and no job is working on the group of a shard.
fn require_idle(shard: &Shard<'_>, group: &ShardGroup<'_>) -> Result<(), Refusal> {
    if shard.collection.is_building() || group.prototype().collection.is_building() {
        refuse!("{} is still being created", shard.collection.full_name());
    }

    match group.busy_shard() {
        None => Ok(()),
        Some((busy, id)) if Job::find_open(shard.tree(), id).is_some() => Err(job::busy(id, busy.name)),
        Some((busy, _)) => {
            refuse!([format!("{} has a stale lock: ", busy.name), fix_command("lock-stale")])
        }
    }
}

/// The group of a shard whose planned servers may be edited.
pub fn changeable_group<'a>(shard: &Shard<'a>) -> Result<ShardGroup<'a>, Refusal> {
    if shard.collection.has_logs() {
        refuse!(
            "{} has a replicated log, whose leader and participants only the supervision changes",
            shard.name
        );
    }

    let group = shard.group();
    require_idle(shard, &group)?;
    if group.is_chained() {
        refuse!([
            format!("the prototype of {} has a prototype itself: ", shard.name),
            Advice::explanation("distribute-shards-like-mismatch")
        ]);
    }

    Ok(group)
}

/// Edits the planned servers of each shard in a group: filters them, drops duplicates, and puts a new `leader` first.
/// The former leader becomes the last follower, as after a failover by the supervision.
pub fn replan(mut step: Step, group: &ShardGroup<'_>, leader: Option<&str>, keeps: impl Fn(&str) -> bool) -> Step {
    for shard in group.shards() {
        let mut entries = shard.servers.clone();
        if let Some(leader) = leader {
            let former = Vec::from_iter(shard.leader());
            let followers = shard.servers.get(1..).unwrap_or_default();
            entries = [&[leader], followers, &former].concat();
        }

        let mut servers: Vec<&str> = Vec::new();
        for entry in entries.into_iter().filter(|entry| keeps(server_id(entry))) {
            if !servers.iter().any(|kept| server_id(kept) == server_id(entry)) {
                servers.push(entry);
            }
        }
        step = step.set(&shard.plan(), servers);
    }
    step
}

/// Requires that the planned leader of each shard in a group is `GOOD` and has taken over.
fn require_working_leader(snapshot: &Snapshot, group: &ShardGroup<'_>) -> Result<(), Refusal> {
    for shard in group.visible_shards() {
        let Some(leader) = shard.leader() else {
            refuse!("{} has no planned server", shard.name)
        };

        if !snapshot.tree.server(leader).is_good() {
            refuse!([
                format!(
                    "the leader of {} is {}",
                    shard.name,
                    server_with_state(snapshot, leader)
                ),
                see_doctor()
            ]);
        }

        if !shard.is_led_as_planned() || shard.current().at("error").is_true() {
            refuse!([
                format!("the planned leader of {} does not lead it at present", shard.name),
                see_doctor()
            ]);
        }
    }
    Ok(())
}

/// Requires that a server can get a shard or a leadership now, and is not about to go down.
fn require_fit(snapshot: &Snapshot, server: &Server<'_>) -> Result<(), Refusal> {
    if !server.is_good() || !server.is_planned() {
        refuse!("{} is not a running DB-server", server_with_state(snapshot, server.id));
    }
    if server.has_maintenance(snapshot.now) {
        refuse!("{} is in maintenance", server.name());
    }
    if !server.can_take_over() {
        refuse!("{} is locked by job {}", server.name(), listed(server.lock().holders()));
    }
    Ok(())
}

/// Moves a replica of a shard, and of the shards distributed like it, to another DB-server. If `from` is the leader
/// and `to` a follower, they change roles. If this move is under way already, the step only names its job.
///
/// # Errors
/// A name is unknown, the shard is busy or has no working leader, or `to` cannot take it. [`Refusal::NotYet`] while the
/// shard lists other servers than its replicated log has.
pub fn move_replica(snapshot: &Snapshot, shard: &str, from: &str, to: &str) -> Decision {
    move_replica_of(snapshot, find_shard(snapshot, shard)?, from, to)
}

/// Like [`move_replica`], for a shard that is known already.
///
/// This checks those shards of the group [that the tree has](Shard::group_as_read). The job waits for the others.
pub fn move_replica_of(snapshot: &Snapshot, shard: Shard<'_>, from: &str, to: &str) -> Decision {
    let from = find_server(snapshot, from, Some(Role::DbServer))?;
    let to = find_server(snapshot, to, Some(Role::DbServer))?;
    let prototype = shard.prototype();
    let group = shard.group_as_read();
    let step = Step::new(
        "move",
        format!("{} from {} to {}", describe(&group), from.name(), to.name()),
    );

    if let Some(open) = Job::all_open(&snapshot.tree).find(|job| job.string("shard") == Some(prototype.name)) {
        let servers = ["fromServer", "toServer"].map(|key| open.string(key));
        if open.kind() == Some(JobKind::MoveShard) && servers == [Some(from.id), Some(to.id)] {
            return Ok(job::resume(step, &open));
        }
        return Err(job::busy(&open.id, prototype.name));
    }

    require_idle(&shard, &group)?;
    if prototype.lags_behind_log() {
        let until = format!("{} lists the servers of its log", prototype.name);
        return Err(job::postponed(snapshot, step.action(), until));
    }
    require_working_leader(snapshot, &group)?;
    require_fit(snapshot, &to)?;
    require_valid_move(snapshot, &shard, &group, &from, &to)?;

    let is_leader = prototype.leader() == Some(from.id);
    let is_swap = prototype.planned().contains(&to.id);
    let parameters = [
        ("database", json!(prototype.collection.database)),
        ("collection", json!(prototype.collection.id)),
        ("shard", json!(prototype.name)),
        ("fromServer", json!(from.id)),
        ("toServer", json!(to.id)),
        ("isLeader", json!(is_leader)),
        ("remainsFollower", json!(is_swap)),
        ("tryUndo", json!(false)),
    ];

    // If a search has found the shard, only the version of the Plan has been recorded for its servers.
    snapshot.tree.get(&prototype.plan().path());
    job::leave_to_supervision(snapshot);
    job::create(snapshot, step, JobKind::MoveShard, parameters)
}

/// Requires that `from` has a replica of the shard, and that `to` may receive this replica or its leadership.
fn require_valid_move(
    snapshot: &Snapshot,
    shard: &Shard<'_>,
    group: &ShardGroup<'_>,
    from: &Server<'_>,
    to: &Server<'_>,
) -> Result<(), Refusal> {
    let prototype = shard.prototype();
    let planned = prototype.planned();
    // A server that has a replica already can only be given the leadership.
    let is_swap = planned.contains(&to.id);
    let hands_over_leadership = prototype.leader() == Some(from.id) && from.id != to.id;

    if prototype.collection.distribute_shards_like().is_some() {
        refuse!([
            format!("the prototype of {} is missing or has a prototype itself", shard.name),
            see_doctor()
        ]);
    }
    if !planned.contains(&from.id) {
        refuse!(
            "{} is on {}, not on {}",
            shard.name,
            names(snapshot, planned),
            from.name()
        );
    }
    if is_swap && !hands_over_leadership {
        refuse!("{} already has a replica of {}", to.name(), shard.name);
    }
    if !to.is_available() {
        refuse!("{} is cleaned out, being cleaned out, or listed as failed", to.name());
    }
    if !is_swap
        && group
            .shards()
            .iter()
            .any(|shard| shard.failover_candidates().contains(&to.id))
    {
        refuse!([
            format!("{} is still a failover candidate: ", to.name()),
            fix_command("shard-unplanned-server")
        ]);
    }
    Ok(())
}

/// The followers that lack writes, provided that the shard has replication version 1 and no job is working on it.
pub fn stale_followers<'a>(shard: &Shard<'a>) -> Vec<&'a str> {
    if shard.collection.is_building() || shard.collection.has_logs() {
        return Vec::new();
    }

    let complete = shard.complete_copies();
    let stale: Vec<_> = shard
        .planned()
        .into_iter()
        .skip(1)
        .filter(|id| !complete.contains(id))
        .collect();
    if stale.is_empty() || shard.running_job().is_some() {
        Vec::new()
    } else {
        stale
    }
}

/// Removes a follower that stays out of sync, or that differs from its leader according to `comparison`. The
/// supervision then adds a follower, which copies the shard afresh.
///
/// # Errors
/// A name is unknown, the shard is busy or has no working leader, or the follower holds every write of a shard and is
/// not known to differ.
pub fn resync(snapshot: &Snapshot, shard: &str, server: &str, comparison: &Comparison) -> Decision {
    let shard = find_shard(snapshot, shard)?;
    let server = find_server(snapshot, server, Some(Role::DbServer))?;
    let group = changeable_group(&shard)?;
    if !shard.planned().contains(&server.id) || group.shards().iter().any(|member| member.leader() == Some(server.id)) {
        refuse!("{} is not a follower of {}", server.name(), shard.name);
    }

    require_working_leader(snapshot, &group)?;
    let step = match (comparison.difference(server.id), &comparison.blocker) {
        (Some((leader, follower)), _) => diverged_removal(&shard, &group, leader, follower)?,
        (None, Some(blocker)) if shard.is_in_sync(server.id) => refuse!(
            "{} counts as in sync, and the replicas of {} cannot be compared: {blocker}",
            server.name(),
            shard.name
        ),
        (None, _) => stale_removal(&shard, &group, &server)?,
    };
    let new_leader = None;
    let step = replan(step, &group, new_leader, |id| id != server.id);
    if snapshot.tree.maintenance(snapshot.now).is_active() {
        return Ok(step.warn("the supervision is in maintenance, and adds a new follower only after that has ended"));
    }
    Ok(step)
}

/// Describes the removal of a follower, provided that it has no complete copy of any shard in the group.
fn stale_removal(shard: &Shard<'_>, group: &ShardGroup<'_>, server: &Server<'_>) -> Decision {
    if shard.complete_copies().contains(&server.id) {
        refuse!(
            "{} is in sync or a failover candidate, and so holds every write of {}",
            server.name(),
            shard.name
        );
    }
    if let Some(other) = group
        .shards()
        .iter()
        .find(|other| other.complete_copies().contains(&server.id))
    {
        refuse!([
            format!(
                "{} would also lose its complete copy of {}, which must have the same servers. ",
                server.name(),
                other.name
            ),
            "A move replaces it only when another copy is complete: ",
            Advice::command(format!(
                "shard move {} {} OTHER_SERVER",
                word(shard.name),
                word(server.name())
            ))
        ]);
    }

    Ok(Step::new(
        "remove",
        format!("the stale follower {} from {}", server.name(), describe(group)),
    ))
}

/// Describes the removal of a follower whose documents differ from the leader's, with what may be lost.
fn diverged_removal(
    shard: &Shard<'_>,
    group: &ShardGroup<'_>,
    leader: &ReplicaChecksum,
    follower: &ReplicaChecksum,
) -> Decision {
    if shard.leader() != Some(leader.id.as_str()) {
        refuse!("the leader of {} has just changed; run the command again", shard.name);
    }

    let name = &follower.server;
    let mut step = Step::new(
        "remove",
        format!("the diverged follower {name} from {}", describe(group)),
    )
    .warn(format!(
        "{} has {} on the leader {}, and {} on {name}; the checksums differ",
        shard.name,
        count(leader.count, "document"),
        leader.server,
        count(follower.count, "document"),
    ))
    .warn("the follower may hold the better copy; whatever only it has will be lost")
    .irreversible("the follower deletes its copy");

    for member in group.visible_shards() {
        let remaining = member.in_sync().into_iter().filter(|id| *id != follower.id).count();
        if (remaining as u64) < member.collection.write_concern() {
            step = step.warn(format!(
                "{} refuses writes until a new follower is in sync",
                member.name
            ));
        }
    }
    Ok(step)
}

/// Returns whether the leader of a shard with replication version 1 is `FAILED` or has left the cluster.
pub fn needs_failover(shard: &Shard<'_>) -> bool {
    shard
        .leader()
        .is_some_and(|leader| shard.tree().server(leader).is_lost())
        && !shard.collection.has_logs()
        && !shard.collection.is_building()
}

/// The living follower to promote: the `requested` one, or else one that has all writes and can take over.
fn choose_leader<'a>(
    snapshot: &'a Snapshot,
    shard: &Shard<'a>,
    group: &ShardGroup<'a>,
    followers: &[&'a str],
    requested: Option<&str>,
) -> Result<Server<'a>, Refusal> {
    let tree = &snapshot.tree;
    let successor = group
        .successors()
        .into_iter()
        .find(|id| require_fit(snapshot, &tree.server(id)).is_ok());

    let leader = match (requested, successor) {
        (Some(name), _) => find_server(snapshot, name, Some(Role::DbServer))?,
        (None, Some(successor)) => tree.server(successor),
        (None, None) if followers.is_empty() => {
            refuse!("{} has no running follower; start its leader again", shard.name)
        }
        (None, None) => {
            if let Some(complete) = group.complete_copies().into_iter().find(|id| followers.contains(id)) {
                refuse!(
                    "{} has all writes, but cannot take over at present; wait for it",
                    server_with_state(snapshot, complete)
                );
            }
            refuse!(
                "no running follower of {} has all writes; name the one to promote: {}",
                shard.name,
                names(snapshot, followers.iter().copied())
            )
        }
    };

    if !followers.contains(&leader.id) {
        refuse!(
            "{} is not a running follower of {}; these are: {}",
            leader.name(),
            shard.name,
            names(snapshot, followers.iter().copied())
        );
    }
    Ok(leader)
}

/// The names of the group's shards for which a server may lack some writes.
fn incomplete_on<'a>(group: &ShardGroup<'a>, id: &str) -> Vec<&'a str> {
    let incomplete = group
        .visible_shards()
        .filter(|shard| !shard.complete_copies().contains(&id));
    incomplete.map(|shard| shard.name).collect()
}

/// Makes a follower the leader of a shard whose leader is lost. Without `server`, picks one that holds every write.
/// A follower that lacks writes is promoted only if no living server has more, and the step warns of the loss.
///
/// # Errors
/// A name is unknown, the shard is busy, its leader is not lost, or another follower is the better choice.
pub fn failover(snapshot: &Snapshot, shard: &str, server: Option<&str>) -> Decision {
    let tree = &snapshot.tree;
    let shard = find_shard(snapshot, shard)?;
    let group = changeable_group(&shard)?;
    let Some(former) = shard.leader() else {
        refuse!("{} has no planned server", shard.name)
    };
    require_lost_leader(snapshot, &shard, &group, former)?;

    let mut followers = shard.planned();
    followers.retain(|id| *id != former && !tree.server(id).is_lost());
    let leader = choose_leader(snapshot, &shard, &group, &followers, server)?;
    require_fit(snapshot, &leader)?;
    if let Some(other) = group
        .visible_shards()
        .find(|other| !other.planned().contains(&leader.id))
    {
        refuse!([
            format!(
                "{} has no copy of {}, which must have the same leader",
                leader.name(),
                other.name
            ),
            see_doctor()
        ]);
    }

    let losing = incomplete_on(&group, leader.id);
    require_no_better_follower(snapshot, &group, &followers, &leader, &losing)?;

    let step = Step::new(
        "promote",
        format!("{} to the leader of {} in the Plan", leader.name(), describe(&group)),
    );
    let step = replan(step, &group, Some(leader.id), |id| {
        !tree.server(id).is_removed(Role::DbServer)
    });
    let step = step.irreversible(LEADER_CHANGE);
    if losing.is_empty() {
        return Ok(step);
    }

    Ok(step.warn(data_loss_warning(snapshot, &group, former, &leader, losing)))
}

/// Requires that `former`, the leader of `shard`, is lost and is the leader of the whole group.
fn require_lost_leader(
    snapshot: &Snapshot,
    shard: &Shard<'_>,
    group: &ShardGroup<'_>,
    former: &str,
) -> Result<(), Refusal> {
    if !needs_failover(shard) {
        refuse!([
            format!(
                "the leader of {} is {}; `",
                shard.name,
                server_with_state(snapshot, former)
            ),
            Advice::command(format!(
                "shard move {} {} OTHER_SERVER",
                word(shard.name),
                word(snapshot.tree.server(former).name())
            )),
            "` changes it safely"
        ]);
    }
    if let Some(other) = group.shards().iter().find(|other| other.leader() != Some(former)) {
        refuse!([
            format!(
                "{} should have the same leader as {}, but does not",
                other.name, shard.name
            ),
            see_doctor()
        ]);
    }
    Ok(())
}

/// Requires that no follower would lose less than the new `leader`, which may lack writes of the shards in `losing`.
///
/// A follower is better only if it is incomplete for a strict subset of these shards. If each lacks different shards,
/// the choice is the operator's.
fn require_no_better_follower(
    snapshot: &Snapshot,
    group: &ShardGroup<'_>,
    followers: &[&str],
    leader: &Server<'_>,
    losing: &[&str],
) -> Result<(), Refusal> {
    let lost: HashSet<&str> = losing.iter().copied().collect();
    let better = followers.iter().find(|id| {
        let theirs = incomplete_on(group, id);
        theirs.len() < losing.len() && theirs.iter().all(|name| lost.contains(*name))
    });
    if let Some(better) = better {
        let better = server_with_state(snapshot, better);
        refuse!(
            "{} lacks writes that {better} has; promote that one, when it is ready",
            leader.name()
        );
    }
    Ok(())
}

/// Says that the new `leader` may lack writes of the shards in `losing`, and which servers have these writes.
fn data_loss_warning(
    snapshot: &Snapshot,
    group: &ShardGroup<'_>,
    former: &str,
    leader: &Server<'_>,
    losing: Vec<&str>,
) -> String {
    let tree = &snapshot.tree;
    let mut holders = vec![tree.server(former).name()];
    for id in group.complete_copies() {
        if id != former {
            holders.push(tree.server(id).name());
        }
    }
    format!(
        "DATA MAY BE LOST: {} is not known to have all writes of {}. Those that it lacks are lost for good. \
         If you can, start {} instead",
        leader.name(),
        listed(losing),
        holders.join(" or ")
    )
}
