//! Shards: their servers in Plan and Current.
//!
//! Each [`Outage`] is reported by one check. With replication version 2, a check of the shard's log reports it.
//!
//! Both sections list the servers of a shard with the leader first: the Plan those that should have a replica, and
//! Current, in the leader's *report*, those that are in sync. Shards that are tied by `distributeShardsLike` form a
//! *group* and follow its *prototype*, so a fix of the Plan changes the whole group. Many checks skip a shard that a
//! job is changing, since the two lists are then expected to differ.

use std::collections::HashSet;
use std::rc::Rc;

use agencysh_model::repair::server::failover_command;
use agencysh_model::repair::shard::{LEADER_CHANGE, changeable_group, describe, replan};
use agencysh_model::words::{
    bring_back, bring_back_one, count, duration, names, plain, server_with_state, servers_with_state, word,
};
use agencysh_model::{Advice, Job, JobState, Outage, Role, Server, Shard, ShardGroup, Snapshot, Step, Tree, advice};

use super::{NO_ACCESS, NO_WRITES, REDUCED_REDUNDANCY};
use crate::Impact::{Degraded, Note, Unavailable};
use crate::cache::CachedSnapshot;
use crate::finding::Problem;
use crate::waiting::why_waiting;

checks! {
    "shard-on-failed-server": Shards if has_no_log => on_failed_server, Replicas;
    "shard-on-unknown-server": Shards if has_no_log => on_unknown_server, Replicas;
    "shard-on-cleaned-server": Shards if is_idle => on_cleaned_server;
    "shard-without-servers": Shards if has_no_log => without_servers, Replicas;
    "shard-leader-resigned": Shards if is_idle_without_log => leader_resigned, Replicas;
    "shard-leader-change-stuck": Shards if has_no_log => leader_change_stuck, Replicas;
    "shard-server-repeated": Shards if is_idle => server_repeated;
    "shard-missing-in-current": Shards if is_idle_without_log => missing_in_current;
    "shard-error": Shards => error, Replicas;
    "shard-leader-mismatch": Shards if is_idle_without_log => leader_mismatch, Replicas, HealthUncertain;
    "write-concern-unmet": Shards if has_no_log => write_concern_unmet, Replicas, HealthUncertain;
    "shard-follower-not-in-sync": Shards if is_idle_without_log => follower_not_in_sync, Replicas;
    "replication-factor-unmet": Shards if is_idle => replication_factor_unmet;
    "shard-failover-candidate-missing": Shards if is_idle_without_log => failover_candidate_missing;
    "shard-unplanned-server": Shards if is_idle_without_log => unplanned_server;
}

/// The shards that may have a problem: all but those that are exactly as planned, on servers that are `GOOD`.
pub(super) fn suspects(tree: &Tree) -> impl Iterator<Item = Shard<'_>> {
    let healthy = tree
        .planned_servers(Role::DbServer)
        .filter(|server| server.is_good() && !server.is_down() && !server.is_cleaned());
    let healthy: HashSet<&str> = healthy.map(|server| server.id).collect();

    tree.shards().filter(move |shard| !is_as_planned(shard, &healthy))
}

/// Returns whether Current agrees with the Plan, and the shard has the right number of distinct, healthy servers.
fn is_as_planned(shard: &Shard<'_>, healthy: &HashSet<&str>) -> bool {
    let report = shard.current();
    let planned = shard.plan().value();
    let is_reported_as_planned = report.at("servers").value() == planned
        && report.at("failoverCandidates").value() == planned
        && !report.at("error").is_true();
    if !is_reported_as_planned {
        return false;
    }

    for (position, id) in shard.servers.iter().enumerate() {
        if !healthy.contains(id) || shard.servers[..position].contains(id) {
            return false;
        }
    }

    let replicas = shard.servers.len() as u64;
    shard.collection.replication_factor() == Some(replicas) && shard.collection.write_concern().max(1) <= replicas
}

/// Returns whether no job is changing the shard.
fn is_idle(shard: &Shard<'_>) -> bool {
    shard.running_job().is_none()
}

fn has_no_log(shard: &Shard<'_>) -> bool {
    !shard.is_replicated_by_log()
}

fn is_idle_without_log(shard: &Shard<'_>) -> bool {
    has_no_log(shard) && is_idle(shard)
}

/// Returns whether the planned leader is running, but does not lead.
fn is_not_leading(shard: &Shard<'_>) -> bool {
    matches!(shard.outage(), Some(Outage::NotLeading(_)))
}

/// Returns whether the Plan has the `_` that asks the leader to resign.
fn is_asked_to_resign(shard: &Shard<'_>) -> bool {
    shard.servers.first().copied() != shard.leader()
}

/// Returns whether the leader has reported the shard without an error.
fn is_reported(shard: &Shard<'_>) -> bool {
    shard.current().is_object() && !shard.current().at("error").is_true()
}

fn is_leader_down(shard: &Shard<'_>) -> bool {
    shard
        .leader()
        .is_none_or(|leader| shard.tree().server(leader).is_down())
}

/// The fix of the planned servers in the group of a shard. `None` if the prototype's fix covers this shard.
///
/// All shards of a group may have the same problem, so `decide` runs once for each group and `purpose`.
fn group_fix(
    snapshot: &CachedSnapshot<'_>,
    shard: &Shard<'_>,
    purpose: &str,
    decide: impl FnOnce(&ShardGroup<'_>) -> Option<Step>,
) -> Option<Rc<Step>> {
    let prototype = shard.prototype();
    let is_covered = prototype.name != shard.name && prototype.servers == shard.servers;
    if is_covered || shard.collection.has_logs() {
        return None;
    }

    let key = format!("{purpose} in {}", prototype.plan().path());
    snapshot.cache.group_fixes.get_for(&snapshot.tree, &key, || {
        let group = changeable_group(shard).ok()?;
        decide(&group).map(Rc::new)
    })
}

/// The filter for a `replan` that takes no server away from the shards.
fn keep_every_server(_: &str) -> bool {
    true
}

/// Returns whether no other server has data of the shard.
fn has_only_copy(shard: &Shard<'_>, server: &str) -> bool {
    let has_no_other = |ids: Vec<&str>| ids.iter().all(|id| *id == server);

    // The supervision plans a follower for a failed leader even with one replica; that follower stays empty.
    let is_unreplicated = shard.collection.replication_factor() == Some(1)
        && has_no_other(shard.in_sync())
        && has_no_other(shard.failover_candidates());
    is_unreplicated || has_no_other(shard.planned())
}

/// The problem of a shard with a planned server that is down. Losing a follower only reduces redundancy.
fn lost_server(snapshot: &Snapshot, shard: &Shard<'_>, lost: &str) -> Problem {
    if shard.leader() == Some(lost) {
        return lost_leader(snapshot, shard, lost);
    }

    let recovery = bring_back(snapshot, &[lost]);
    let cause = format!("a follower is planned on {}", server_with_state(snapshot, lost));
    let problem = Degraded.at(&shard.plan(), REDUCED_REDUNDANCY, cause);
    problem.servers([lost]).next(format!("{recovery}, or add a DB-server"))
}

/// The outage of a shard whose leader is down. The advice depends on whether there is no other copy, no running
/// complete copy, or a follower that could take over.
fn lost_leader(snapshot: &Snapshot, shard: &Shard<'_>, lost: &str) -> Problem {
    let recovery = bring_back(snapshot, &[lost]);
    let state = server_with_state(snapshot, lost);
    let outage = |cause: String| Unavailable.at(&shard.plan(), NO_ACCESS, cause).servers([lost]);
    let mut successors = shard.complete_copies();
    successors.retain(|id| *id != lost && !snapshot.tree.server(id).is_down());

    if has_only_copy(shard, lost) {
        let cause = format!("the only copy is on {state}");
        return outage(cause).next(format!("{recovery}, or restore a backup"));
    }

    let failover = Advice::command(format!("shard failover {}", word(shard.name)));
    if successors.is_empty() {
        let cause = format!("the leader is {state}, and no running follower is known to have all writes");
        let others = shard.complete_copies().into_iter().filter(|id| *id != lost);
        let holders: Vec<&str> = [lost].into_iter().chain(others).collect();
        let restart = bring_back_one(snapshot, &holders);
        return outage(cause).next(advice![restart, "; if the data there is lost for good: ", failover]);
    }

    let cause = format!("the leader is {state}, and no follower has taken over yet, though one has all writes");
    let next_step = missed_failover_advice(snapshot, lost).unwrap_or_else(|| {
        advice![
            Advice::inspection("jobs"),
            "; if the supervision does not act: ",
            failover
        ]
    });
    outage(cause).next(next_step)
}

/// The advice for a server that is down, if there is a reason why its failover has not begun.
fn missed_failover_advice(snapshot: &Snapshot, id: &str) -> Option<Advice> {
    let server = snapshot.tree.server(id);
    if let Some(left) = snapshot.supervision_pause()
        && !server.is_failed()
    {
        let recovery = bring_back(snapshot, &[id]);
        let left = duration(left);
        return Some(format!("{recovery}, or wait {left} until the agency's new leader checks the servers").into());
    }
    if !server.is_failed() || !server.is_planned() || server.is_listed_as_failed() {
        return None;
    }

    let name = word(server.name());
    let recovery = bring_back(snapshot, &[id]);
    Some(if server.has_maintenance(snapshot.now) {
        let end = Advice::command(format!("server maintenance {name} off"));
        advice![recovery, "; or ", end, ", then ", failover_command()]
    } else {
        advice![recovery, "; or ", failover_command()]
    })
}

/// The planned servers in their order, without the repetitions that `server_repeated` reports.
fn distinct_servers<'a>(shard: &Shard<'a>) -> Vec<&'a str> {
    let mut seen = HashSet::new();
    shard.planned().into_iter().filter(|id| seen.insert(*id)).collect()
}

fn on_failed_server(snapshot: &Snapshot, shard: &Shard<'_>) -> Vec<Problem> {
    let servers = distinct_servers(shard).into_iter().map(|id| snapshot.tree.server(id));
    let failed = servers.filter(|server| server.is_down() && server.is_planned());
    failed
        .map(|server| failed_replica(snapshot, shard, server.id))
        .collect()
}

/// Like `lost_server`, but first recognizes a follower that blocks writes, and one that has been replaced.
fn failed_replica(snapshot: &Snapshot, shard: &Shard<'_>, id: &str) -> Problem {
    let state = server_with_state(snapshot, id);
    if matches!(shard.outage(), Some(Outage::WaitsForFollowers(ids)) if ids.iter().any(|awaited| awaited == id)) {
        let cause = format!("writes wait for the follower on {state}, whose failover has not begun");
        let problem = Unavailable.at(&shard.plan(), NO_WRITES, cause);
        let next_step = missed_failover_advice(snapshot, id).unwrap_or_else(|| bring_back(snapshot, &[id]).into());
        return problem.servers([id]).next(next_step);
    }
    if !is_replaced(shard, id) {
        return lost_server(snapshot, shard, id);
    }

    let cause = format!("the replica on {state} has been replaced, but is still planned");
    Note.at(&shard.plan(), "got a new replica", cause)
        .servers([id])
        .next("nothing; the supervision removes it after the failover")
}

/// Returns whether a shard has enough replicas in sync for its replication factor without this follower.
fn is_replaced(shard: &Shard<'_>, follower: &str) -> bool {
    let in_sync = shard.in_sync();
    let is_working = |id: &&str| in_sync.contains(id) && !shard.tree().server(id).is_down();
    let working = distinct_servers(shard).into_iter().filter(is_working).count() as u64;
    shard.leader() != Some(follower)
        && shard
            .collection
            .replication_factor()
            .is_some_and(|factor| factor > 0 && working >= factor)
}

fn on_unknown_server(snapshot: &CachedSnapshot<'_>, shard: &Shard<'_>) -> Vec<Problem> {
    distinct_servers(shard)
        .into_iter()
        .filter(|id| !snapshot.tree.server(id).is_planned())
        .map(|id| unknown_replica(snapshot, shard, id))
        .collect()
}

fn unknown_replica(snapshot: &CachedSnapshot<'_>, shard: &Shard<'_>, id: &str) -> Problem {
    if snapshot.tree.server(id).is_removed(Role::DbServer) {
        let purpose = format!("remove {id}");
        let fix = group_fix(snapshot, shard, &purpose, |group| replica_removal(snapshot, group, id));
        return lost_server(snapshot, shard, id).shared_fix(fix);
    }

    let cause = format!(
        "a replica is on {}, which is running, but not in Plan/DBServers",
        names(snapshot, [id])
    );
    Degraded
        .at(&shard.plan(), "may not fail over", cause)
        .servers([id])
        .next(format!("restart {}", names(snapshot, [id])))
}

/// The step that removes a departed server from a group, or `None` if that is not safe.
fn replica_removal(snapshot: &Snapshot, group: &ShardGroup<'_>, removed: &str) -> Option<Step> {
    let object = format!("{} from {}", snapshot.tree.server(removed).name(), describe(group));

    let is_leader = |shard: &Shard<'_>| shard.leader() == Some(removed);
    if !group.shards().iter().any(is_leader) {
        // Without a working leader, this entry may be the last hint at where the data is.
        let has_working_leaders = group
            .visible_shards()
            .all(|shard| shard.is_led_as_planned() && !is_leader_down(shard));
        if !has_working_leaders {
            return None;
        }
        let new_leader = None;
        let step = Step::new("remove", object);
        return Some(replan(step, group, new_leader, |id| id != removed));
    }

    // The server is a leader. It can be removed only if it leads the whole group and a follower can take over.
    let mut successors = group.successors().into_iter();
    let leader = successors.find(|id| !snapshot.tree.server(id).has_maintenance(snapshot.now))?;
    if !group.shards().iter().all(is_leader) {
        return None;
    }

    let name = snapshot.tree.server(leader).name();
    let step = Step::new("remove", format!("{object}, with {name} as the new leader"));
    Some(replan(step, group, Some(leader), |id| id != removed).irreversible(LEADER_CHANGE))
}

fn on_cleaned_server(snapshot: &Snapshot, shard: &Shard<'_>) -> Vec<Problem> {
    // With replication version 2, a shard's list in the Plan follows its log only some time after a clean-out.
    let replicas = match shard.log() {
        Some(log) => log.participants(),
        None => distinct_servers(shard),
    };
    let servers = replicas.into_iter().map(|id| snapshot.tree.server(id));
    let cleaned = servers.filter(|server| server.is_cleaned() && !server.is_down());

    let mut problems = Vec::new();
    for server in cleaned {
        let name = server.name();
        let cause = format!("{name} is in Target/CleanedServers, but still planned");
        let problem = Degraded.at(
            &shard.plan(),
            format!("would lose a replica if {name} were removed"),
            cause,
        );
        let next_step = Advice::command(format!("shard move {} {} OTHER_SERVER", word(shard.name), word(name)));
        problems.push(problem.servers([server.id]).next(next_step));
    }
    problems
}

fn without_servers(_: &Snapshot, shard: &Shard<'_>) -> Option<Problem> {
    if !shard.servers.is_empty() {
        return None;
    }
    Some(Unavailable.at(&shard.plan(), NO_ACCESS, "no server is planned"))
}

/// Reports a leader that was asked to resign although no job is running. The fix reinstates it.
fn leader_resigned(snapshot: &CachedSnapshot<'_>, shard: &Shard<'_>) -> Option<Problem> {
    let leader = snapshot.tree.server(shard.leader()?);
    if !is_asked_to_resign(shard) || !is_not_leading(shard) {
        return None;
    }

    let purpose = format!("reinstate {}", leader.id);
    let fix = group_fix(snapshot, shard, &purpose, |group| reinstatement(group, &leader));

    let cause = format!(
        "the leader {} was asked to resign, and no job chooses another",
        leader.name()
    );
    Some(
        Unavailable
            .at(&shard.plan(), NO_ACCESS, cause)
            .servers([leader.id])
            .shared_fix(fix),
    )
}

/// The step that makes a resigned leader lead again. It has to be healthy, and Current must show that no other server
/// has taken over in the group.
fn reinstatement(group: &ShardGroup<'_>, leader: &Server<'_>) -> Option<Step> {
    let was_last_leader = |shard: &Shard<'_>| shard.in_sync().first() == Some(&leader.id);
    let can_lead_again = leader.is_good()
        && group.shards().iter().all(|shard| shard.leader() == Some(leader.id))
        && group.visible_shards().all(was_last_leader);
    if !can_lead_again {
        return None;
    }

    let object = format!("{} as the leader of {}", leader.name(), describe(group));
    let step = Step::new("restore", object);
    Some(replan(step, group, Some(leader.id), keep_every_server).irreversible(LEADER_CHANGE))
}

fn leader_change_stuck(snapshot: &CachedSnapshot<'_>, shard: &Shard<'_>) -> Option<Problem> {
    let tree = &snapshot.tree;
    let job = Job::find(tree, JobState::Pending, shard.running_job()?)?;
    if !is_not_leading(shard) || shard.is_in_transition(snapshot) {
        return None;
    }

    let wait = snapshot
        .cache
        .running_jobs
        .get_for(tree, &job.id, || why_waiting(snapshot, &job));
    let cause = format!("a {} job is changing the leader: {}", job.type_name(), wait.reason);
    let problem = Unavailable.at(&shard.current(), NO_ACCESS, cause);
    Some(
        problem
            .servers(job.string("fromServer"))
            .next(wait.next_step.unwrap_or_else(|| Advice::inspection("jobs"))),
    )
}

fn server_repeated(snapshot: &CachedSnapshot<'_>, shard: &Shard<'_>) -> Option<Problem> {
    let planned = shard.planned();
    let (_, repeated) = planned
        .iter()
        .enumerate()
        .find(|(at, id)| planned[..*at].contains(id))?;

    let name = snapshot.tree.server(repeated).name();
    let fix = group_fix(snapshot, shard, &format!("deduplicate {name}"), |group| {
        let step = Step::new("remove", format!("the second entry of {name} from {}", describe(group)));
        let new_leader = None;
        Some(replan(step, group, new_leader, keep_every_server))
    });

    let problem = Degraded.at(&shard.plan(), REDUCED_REDUNDANCY, format!("{name} is planned twice"));
    Some(problem.servers([*repeated]).shared_fix(fix))
}

fn missing_in_current(snapshot: &Snapshot, shard: &Shard<'_>) -> Option<Problem> {
    let leader = snapshot.tree.server(shard.leader()?);
    if !shard.in_sync().is_empty() || !is_not_leading(shard) {
        return None;
    }

    let cause = format!(
        "the shard is missing in Current: its leader {} has not created it",
        leader.name()
    );
    let problem = Unavailable.at(&shard.plan(), NO_ACCESS, cause).servers([leader.id]);
    Some(problem.next(format!("read the log of {}", leader.name())))
}

fn error(_: &Snapshot, shard: &Shard<'_>) -> Option<Problem> {
    let report = shard.current();
    if !report.at("error").is_true() {
        return None;
    }

    let number = plain(report.at("errorNum").value());
    let message = plain(report.at("errorMessage").value());
    let cause = format!("the leader reports error {number}: {message}");
    Some(Unavailable.at(&report, NO_ACCESS, cause))
}

fn leader_mismatch(snapshot: &Snapshot, shard: &Shard<'_>) -> Option<Problem> {
    let planned = shard.leader()?;
    let reported = *shard.in_sync().first()?;
    if is_asked_to_resign(shard) || !is_not_leading(shard) {
        return None;
    }

    let leader = snapshot.tree.server(planned).name();
    let former = snapshot.tree.server(reported).name();
    let cause = if planned == reported {
        format!("the leader {leader} has resigned, and has not yet taken over again")
    } else if shard.is_resigned() {
        format!("the leader {former} has resigned, and {leader} has not taken over")
    } else {
        format!(
            "{leader} is planned as the leader, but has not taken over from {former}, \
             and rejects what coordinators send to it"
        )
    };

    let mut problem = Unavailable.at(&shard.current(), NO_ACCESS, cause).servers([planned]);
    if planned != reported {
        problem = problem.servers([reported]);
    }
    Some(problem.in_progress_if(shard.is_in_transition(snapshot)))
}

/// Reports a shard with fewer replicas in sync than its write concern. This is an outage only if the leader is certain
/// to reject writes.
fn write_concern_unmet(snapshot: &Snapshot, shard: &Shard<'_>) -> Option<Problem> {
    let rejects_writes = match shard.outage() {
        Some(Outage::WriteConcernUnmet(_)) => true,
        None if shard.may_ignore_write_concern() => false,
        _ => return None,
    };

    let is_down = |id: &&str| snapshot.tree.server(id).is_down();
    let down: Vec<&str> = distinct_servers(shard).into_iter().filter(is_down).collect();
    let in_sync = count(shard.in_sync().iter().filter(|id| !is_down(id)).count(), "replica");
    let mut cause = format!(
        "writeConcern is {}, with {in_sync} in sync",
        shard.collection.write_concern()
    );
    if !down.is_empty() {
        cause += &format!(", without {}", servers_with_state(snapshot, &down));
    }

    let problem = if rejects_writes {
        Unavailable.at(&shard.current(), NO_WRITES, cause)
    } else {
        Degraded.at(&shard.current(), "may reject writes", cause)
    };
    if !down.is_empty() {
        return Some(problem.next(bring_back(snapshot, &down)));
    }

    // A client may raise the write concern together with the replication factor.
    let is_growing = !rejects_writes
        && shard.collection.replication_factor() >= Some(shard.collection.write_concern())
        && (shard.is_settling(snapshot) || will_get_follower(snapshot, shard));
    Some(problem.in_progress_if(is_growing || shard.is_in_transition(snapshot)))
}

fn required_replicas(shard: &Shard<'_>) -> Option<u64> {
    // A factor of 0 stands for a satellite collection.
    match shard.collection.replication_factor()? {
        0 => Some(shard.tree().usable_db_servers()),
        factor => Some(factor),
    }
}

/// Returns whether the supervision is about to plan a missing follower.
fn will_get_follower(snapshot: &Snapshot, shard: &Shard<'_>) -> bool {
    let prototype = shard.prototype();
    snapshot.tree.is_whole()
        && snapshot.is_supervised()
        && required_replicas(shard).is_some_and(|required| required > prototype.servers.len() as u64)
        && prototype.lock().holders().is_empty()
        && snapshot
            .tree
            .planned_servers(Role::DbServer)
            .any(|server| !prototype.servers.contains(&server.id) && server.accepts_shards())
}

fn follower_not_in_sync(snapshot: &Snapshot, shard: &Shard<'_>) -> Vec<Problem> {
    if !is_reported(shard) || is_leader_down(shard) {
        return Vec::new();
    }

    let in_sync = shard.in_sync();
    let followers = distinct_servers(shard)
        .into_iter()
        .skip(1)
        .map(|id| snapshot.tree.server(id));
    let behind = followers.filter(|server| !in_sync.contains(&server.id) && !server.is_down());

    let mut problems = Vec::new();
    for server in behind {
        let cause = format!("the follower {} is planned, but not in sync", server.name());
        let resync = Advice::command(format!("shard resync {} {}", word(shard.name), word(server.name())));
        let problem = Degraded
            .at(&shard.current(), REDUCED_REDUNDANCY, cause)
            .servers([server.id]);
        let next_step = if shard.complete_copies().contains(&server.id) {
            advice![
                "wait: it has all writes so far; if it does not return, read the log of ",
                server.name()
            ]
        } else {
            advice!["wait while it catches up; if it does not: ", resync]
        };
        problems.push(problem.next(next_step).in_progress_if(shard.is_settling(snapshot)));
    }
    problems
}

/// Reports too few or too many planned replicas. A shard with none is left to `without_servers`, and a satellite
/// collection, whose factor is 0, never has too many.
fn replication_factor_unmet(snapshot: &Snapshot, shard: &Shard<'_>) -> Option<Problem> {
    let tree = &snapshot.tree;
    let factor = shard.collection.replication_factor()?;
    let required = required_replicas(shard)?;
    let planned = shard.servers.len() as u64;
    let running = shard.planned().iter().filter(|id| !tree.server(id).is_failed()).count() as u64;

    let (impact, consequence) = if planned > 0 && planned < required {
        (Degraded, "can tolerate fewer failures than intended")
    } else if factor > 0 && running > required {
        (Note, "may use more disk space until the supervision removes a follower")
    } else {
        return None;
    };

    let factor = plain(
        shard
            .prototype()
            .collection
            .attributes()
            .at("replicationFactor")
            .value(),
    );
    let required = count(required, "replica");
    let cause = format!("replicationFactor {factor} requires {required}, the Plan has {planned}");
    let problem = impact.at(&shard.plan(), consequence, cause);
    Some(problem.in_progress_if(will_get_follower(snapshot, shard)))
}

/// Returns whether the lists in Current may be corrected. That is safe if the planned leader wrote them and is running,
/// because then no failover depends on them.
fn may_edit_report(shard: &Shard<'_>) -> bool {
    shard.is_led_as_planned()
        && shard
            .leader()
            .is_some_and(|leader| shard.tree().server(leader).is_good())
        && !shard.collection.has_logs()
        && shard.prototype().lock().holders().is_empty()
        && shard.lock().holders().is_empty()
}

fn failover_candidate_missing(snapshot: &Snapshot, shard: &Shard<'_>) -> Option<Problem> {
    let node = shard.current().at("failoverCandidates");
    let candidates = shard.failover_candidates();
    let planned = shard.planned();
    let mut missing = shard.in_sync();
    missing.retain(|id| planned.contains(id) && !candidates.contains(id));
    if missing.is_empty() || !node.exists() || !is_reported(shard) {
        return None;
    }

    let servers = names(snapshot, missing.iter().copied());
    let cause = format!("in sync, but no failover candidate: {servers}");
    Some(Note.at(&node, "may have an outdated report", cause).servers(missing))
}

/// Reports the servers that Current lists for a shard although the Plan does not.
fn unplanned_server(snapshot: &Snapshot, shard: &Shard<'_>) -> Vec<Problem> {
    let planned = shard.planned();
    let lists = [
        ("servers", "in sync", shard.in_sync()),
        (
            "failoverCandidates",
            "a failover candidate",
            shard.failover_candidates(),
        ),
    ];

    let mut problems = Vec::new();
    for (key, role, listed) in lists {
        let (kept, unplanned): (Vec<&str>, Vec<&str>) = listed.into_iter().partition(|id| planned.contains(id));
        if unplanned.is_empty() || planned.is_empty() || !is_reported(shard) {
            continue;
        }

        let node = shard.current().at(key);
        let servers = names(snapshot, unplanned.iter().copied());
        let fix = if may_edit_report(shard) {
            let step = Step::new("remove", format!("{servers} from the {key} of {}", shard.name)).set(&node, kept);
            Some(step.irreversible("a server that misses writes meanwhile must not count as complete again"))
        } else {
            None
        };

        let cause = format!("Current lists {servers} as {role}, but the Plan has no replica there");
        let problem = Degraded.at(&node, format!("cannot be moved to {servers}"), cause);
        let problem = problem.servers(unplanned).fix(fix);
        problems.push(problem.in_progress_if(shard.is_settling(snapshot)));
    }
    problems
}
