//! Replicated logs: their leaders, their quorums, and the agreement of Target, Plan and Current.
//!
//! Target has the configuration that is *requested* or *wanted*, the supervision turns it into the Plan step by step,
//! and the participants report their state in Current. The first two checks look for an overwritten term, and the next
//! five share the kinds of `Outage` between them. A mere difference between the sections is a notice, as the
//! supervision may still be working on it.

use agencysh_model::words::{bring_back, count, listed, names, plain, server_with_state, servers_with_state};
use agencysh_model::{Log, Node, Outage, ParticipantFlags, Snapshot, Step, Tree, child_str};

use super::groups::counterpart;
use super::{NO_ACCESS, NO_WRITES, NOT_AS_REQUESTED, REDUCED_REDUNDANCY, TreeEntry};
use crate::Impact::{Degraded, Leftover, Note, Unavailable};
use crate::finding::Problem;

checks! {
    "log-term-overwritten": Logs if has_database => term_overwritten, Replicas, Term;
    "logs-stalled": Cluster => stalled, Replicas, HealthUncertain, Term;
    "log-without-leader": Logs if has_database => without_leader, Replicas, Term;
    "log-leader-gone": Logs if has_database => leader_gone, Replicas;
    "log-term-not-established": Logs if has_database => term_not_established, Replicas, HealthUncertain, Term;
    "log-cannot-commit": Logs if has_database => cannot_commit, HealthUncertain, Term;
    "log-write-concern-unmet": Logs if has_database => write_concern_unmet, Replicas;
    "log-leader-invalid": Logs => leader_invalid;
    "log-leader-mismatch": Logs => leader_mismatch;
    "log-participant-unknown": Logs => participant_unknown;
    "log-participant-not-ready": Logs if has_database => participant_not_ready, Replicas, Term;
    "log-participants-mismatch": Logs => participants_mismatch;
    "log-not-converged": Logs => not_converged;
    "log-not-planned": DatabaseEntries["Target/ReplicatedLogs"] => not_planned;
    "log-leftover": Logs => leftover_plan;
    "log-leftover": DatabaseEntries["Current/ReplicatedLogs"] => leftover_report;
}

const NO_ELECTION: &str = "may get no new leader after a failure";
const INCOMPLETE_WRITES: &str = "may not complete writes";
const CONTRADICTORY: &str = "may have contradictory entries";

/// Returns whether the log's database exists. The logs of a dropped one remain until the supervision removes them.
fn has_database(log: &Log<'_>) -> bool {
    log.tree().node("Plan/Databases").child(log.database).exists()
}

/// The problem of a log with an [`Outage`]. It names the participants that are down, as they are the likely cause.
fn unavailable(snapshot: &Snapshot, log: &Log<'_>, node: &Node<'_>, consequence: &str, cause: String) -> Problem {
    let down = log.down_participants();
    if down.is_empty() {
        let problem = advise_new_term(Unavailable.at(node, consequence, cause), snapshot, log);
        return problem.in_progress_if(log.is_in_transition(snapshot));
    }

    let cause = format!("{cause}, without {}", servers_with_state(snapshot, &down));
    let problem = Unavailable.at(node, consequence, cause);
    problem.next(bring_back(snapshot, &down)).servers(down)
}

/// Adds the cure for a term that the supervision has overwritten, if the log may have one.
fn advise_new_term(problem: Problem, snapshot: &Snapshot, log: &Log<'_>) -> Problem {
    if !log.is_term_incomplete() {
        return problem;
    }
    problem.next(snapshot.new_term_advice("if this persists, start a new term", &[log.name()].into()))
}

/// Reports participants that are in a later term than the Plan. They never return to that of the Plan.
fn term_overwritten(snapshot: &Snapshot, log: &Log<'_>) -> Option<Problem> {
    let ahead = log.participants_ahead();
    let latest = ahead.values().max()?;
    let servers = ahead.keys().copied();

    let cause = format!(
        "the Plan of log {} has gone back to term {} after term {latest} had begun on {}, which can stall other logs",
        log.name(),
        log.term()?,
        names(snapshot, servers.clone())
    );
    let problem = Unavailable
        .at(&log.plan.at("currentTerm"), NO_ACCESS, cause)
        .servers(servers);
    Some(problem.next(snapshot.new_term_advice("start a new term", &[log.name()].into())))
}

/// Reports each log of a stall whose cause the participants could not be asked for.
fn stalled(snapshot: &Snapshot, tree: &Tree) -> Vec<Problem> {
    let mut problems = Vec::new();
    for stall in snapshot.stalls().into_iter().filter(|stall| stall.is_cause_unknown) {
        let servers = stall.servers.iter().map(String::as_str);
        let cause = format!(
            "the terms of logs {} stay unconfirmed on {}, although all participants are GOOD",
            listed(&stall.logs),
            names(snapshot, servers.clone())
        );

        let mut keys = Vec::from_iter(stall.logs.iter().filter_map(|name| name.split_once('/')));
        keys.sort_unstable();
        for log in keys
            .into_iter()
            .filter_map(|(database, id)| tree.log(database, id.into()))
        {
            let problem = if log.outage().is_some_and(|outage| !outage.allows_reads()) {
                Unavailable.at(&log.plan, NO_ACCESS, &cause)
            } else {
                Degraded.at(&log.plan, INCOMPLETE_WRITES, &cause)
            };
            problems.push(problem.servers(servers.clone()).of_log(&log));
        }
    }
    problems
}

/// The reasons that the supervision gives for not acting.
fn status_report<'a>(log: &Log<'a>) -> Vec<&'a str> {
    let entries = log.current.at("supervision/StatusReport").elements().iter();
    entries
        .filter_map(|entry| child_str(entry, "type"))
        .filter(|kind| *kind != "LeaderElectionSuccess")
        .collect()
}

fn without_leader(snapshot: &Snapshot, log: &Log<'_>) -> Option<Problem> {
    if log.outage() != Some(Outage::NoLeader) {
        return None;
    }

    let down = log.down_participants().len();
    let needed = log.required_votes();
    let left = (log.participants().len() - down) as u64;
    let term = log.term();
    let reasons = status_report(log);

    let cause = if down > 0 && left < needed {
        let voters = count(left, "participant");
        format!("the election of a leader needs a quorum of {needed}, and has {voters}")
    } else if let Some(term) = term {
        match reasons.first() {
            Some(reason) => format!("term {term} has no leader; the supervision reports {reason}"),
            None => format!("term {term} has no leader"),
        }
    } else {
        "there is no planned term, and no leader".to_owned()
    };
    Some(unavailable(snapshot, log, &log.plan, NO_ACCESS, cause))
}

/// Reports an outage in which the planned leader is down, unregistered, or has restarted.
fn leader_gone(snapshot: &Snapshot, log: &Log<'_>) -> Option<Problem> {
    let node = log.plan.at("currentTerm/leader");
    let leader = snapshot.tree.server(log.leader()?);
    if let Outage::LeaderDown(_) = log.outage()? {
        let cause = format!("the leader is {}", server_with_state(snapshot, leader.id));
        let problem = Unavailable.at(&node, NO_ACCESS, cause).servers([leader.id]);
        return Some(problem.next(bring_back(snapshot, &[leader.id])));
    }

    let cause = if leader.reboot_id().is_none() {
        format!("the leader {} is not in Current/ServersKnown", leader.name())
    } else if log.has_leader_restarted() {
        format!(
            "the leader {} has restarted: its reboot id is not the planned one",
            leader.name()
        )
    } else {
        return None;
    };
    Some(Unavailable.at(&node, NO_ACCESS, cause).servers([leader.id]))
}

/// Reports a planned leader that is running but does not lead yet. A restarted one is left to `leader_gone`.
fn term_not_established(snapshot: &Snapshot, log: &Log<'_>) -> Option<Problem> {
    if !matches!(log.outage()?, Outage::NotLeading(_)) || log.has_leader_restarted() {
        return None;
    }

    let term = log.term().unwrap_or_default();
    let cause = match log.current.at("leader/term").number() {
        None => format!("no leader has reported for term {term}"),
        Some(reported) if reported != term => {
            format!("the planned term is {term}, that of the leader {reported}")
        }
        Some(_) => {
            format!("the leadership is not established: too few participants have the first entry of term {term}")
        }
    };
    Some(unavailable(snapshot, log, &log.current.at("leader"), NO_ACCESS, cause))
}

fn cannot_commit(snapshot: &Snapshot, log: &Log<'_>) -> Option<Problem> {
    let status = log.current.at("leader/commitStatus");
    match log.outage() {
        Some(Outage::WaitsForFollowers(_)) => {
            let cause = "each commit needs all forced participants".to_owned();
            Some(unavailable(snapshot, log, &log.plan, NO_WRITES, cause))
        }
        // Other checks report the other outages.
        Some(_) => None,
        None => reported_commit_failure(snapshot, log, &status),
    }
}

/// The problem of a log without an outage whose leader nevertheless reports, in `status`, that it cannot commit.
fn reported_commit_failure(snapshot: &Snapshot, log: &Log<'_>, status: &Node<'_>) -> Option<Problem> {
    // Enough participants are running, so the report may be about a write that was still in progress.
    let reason = status.at("reason").string()?;
    if reason == "NothingToCommit" {
        return None;
    }
    let servers = [status.at("who").keys(), status.at("candidates").keys()].concat();

    let mut cause = format!("the leader gets no quorum to commit: {reason}");
    if !servers.is_empty() {
        cause += &format!(" ({})", names(snapshot, servers.iter().copied()));
    }
    let problem = Degraded.at(status, INCOMPLETE_WRITES, cause).servers(servers);
    Some(problem.in_progress_if(log.is_in_transition(snapshot)))
}

/// Checks three write concerns against the participants that could meet them: the one in effect, the one that Target
/// requests, and the one that the supervision assumes for elections.
fn write_concern_unmet(snapshot: &Snapshot, log: &Log<'_>) -> Vec<Problem> {
    let participants = log.participants();
    let mut problems = Vec::new();
    problems.extend(quorum_too_small(snapshot, log, &participants));
    problems.extend(requested_write_concern_too_high(log));
    problems.extend(assumed_write_concern_too_high(log, participants.len() as u64));
    problems
}

fn quorum_too_small(snapshot: &Snapshot, log: &Log<'_>, participants: &[&str]) -> Option<Problem> {
    let Outage::WriteConcernUnmet(required) = log.outage()? else {
        return None;
    };

    let down = log.down_participants();
    let usable = participants
        .iter()
        .filter(|id| !down.contains(id) && log.flags(id).allowed_in_quorum)
        .count();
    let total = participants.len();
    let cause = format!("the write concern is {required}, and the quorum has {usable} of {total} participants left");
    let node = log.plan.at("participantsConfig");
    Some(unavailable(snapshot, log, &node, NO_WRITES, cause))
}

fn requested_write_concern_too_high(log: &Log<'_>) -> Option<Problem> {
    let node = log.target.at("config/writeConcern");
    let participant_count = log.target.at("participants").keys().len() as u64;
    let required = node.number()?;
    if required <= participant_count {
        return None;
    }

    let participants = count(participant_count, "participant");
    let cause = format!("writeConcern is {required}, but Target has {participants}");
    Some(Note.at(&node, "may stop accepting writes", cause))
}

fn assumed_write_concern_too_high(log: &Log<'_>, participant_count: u64) -> Option<Problem> {
    let node = log.current.at("supervision/assumedWriteConcern");
    let required = node.number()?;
    if required <= participant_count {
        return None;
    }

    let participants = count(participant_count, "participant");
    let cause = format!("assumedWriteConcern is {required}, but the Plan has {participants}");
    Some(Note.at(&node, NO_ELECTION, cause))
}

/// Changes the Target of a log, and raises the versions so that the supervision notices.
fn retarget(step: Step, log: &Log<'_>) -> Step {
    step.raise(&log.target.at("version"))
        .raise(&log.tree().node("Target/Version"))
}

/// The leader that Target requests, if it is none of the requested participants.
fn invalid_requested_leader<'a>(log: &Log<'a>) -> Option<&'a str> {
    log.target
        .at("leader")
        .string()
        .filter(|id| !log.target.at("participants").child(*id).exists())
}

/// Reports a planned or requested leader that is no participant, and a log that no participant may lead.
fn leader_invalid(snapshot: &Snapshot, log: &Log<'_>) -> Vec<Problem> {
    let participants = log.participants();
    let mut problems = Vec::new();

    if let Some(leader) = log.leader().filter(|leader| !participants.contains(leader)) {
        let cause = format!("the leader {} is not a participant", names(snapshot, [leader]));
        problems.push(
            Note.at(&log.plan.at("currentTerm/leader"), CONTRADICTORY, cause)
                .servers([leader]),
        );
    }

    if !participants.is_empty() && participants.iter().all(|id| !log.flags(id).allowed_as_leader) {
        let node = log.plan.at("participantsConfig/participants");
        problems.push(Note.at(&node, NO_ELECTION, "no participant has allowedAsLeader"));
    }

    if let Some(wanted) = invalid_requested_leader(log) {
        let node = log.target.at("leader");
        let name = names(snapshot, [wanted]);
        let fix = Step::removal(
            format!("the request that {name} leads log {}/{}", log.database, log.id),
            &node,
        );
        let problem = Note.at(
            &node,
            NOT_AS_REQUESTED,
            format!("the requested leader {name} is not a participant"),
        );
        problems.push(problem.servers([wanted]).fix(retarget(fix, log)));
    }
    problems
}

/// Compares the planned leader with the one that reports in the same term, and then with the requested one.
fn leader_mismatch(snapshot: &Snapshot, log: &Log<'_>) -> Option<Problem> {
    let planned = log.leader()?;
    let report = log.current.at("leader");
    let name = |id| snapshot.tree.server(id).name();

    if let Some(reported) = report.at("serverId").string()
        && report.at("term").number() == log.term()
        && reported != planned
    {
        let cause = format!("the leader is {}, but {} is planned", name(reported), name(planned));
        return Some(Note.at(&report, CONTRADICTORY, cause).servers([reported, planned]));
    }

    let wanted = log.target.at("leader").string()?;
    if wanted == planned {
        return None;
    }
    // `log-leader-invalid` and `log-not-converged` report these
    if invalid_requested_leader(log).is_some() || !status_report(log).is_empty() {
        return None;
    }

    let cause = format!(
        "the leader is {}, requested is {}, which takes over when it is ready",
        name(planned),
        name(wanted)
    );
    let problem = Note.at(&log.plan.at("currentTerm/leader"), "will get another leader", cause);
    Some(problem.servers([planned, wanted]))
}

fn participant_unknown(snapshot: &Snapshot, log: &Log<'_>) -> Vec<Problem> {
    let unknown = log
        .participants()
        .into_iter()
        .filter(|id| !snapshot.tree.server(id).is_planned());
    unknown.map(|id| unknown_participant(snapshot, log, id)).collect()
}

/// The problem of a participant that is not in the cluster. The fix removes it from Target, but only if the log has
/// another, healthy leader and keeps enough participants for its write concern.
fn unknown_participant(snapshot: &Snapshot, log: &Log<'_>, id: &str) -> Problem {
    let requested = log.target.at("participants").child(id);
    let wanted = log.target.at("participants").keys();

    // Without this condition, an election would need fewer votes and could miss committed entries.
    let can_spare_participant = requested.exists()
        && snapshot.tree.server(id).is_lost()
        && log.is_established()
        && log
            .leader()
            .is_some_and(|leader| leader != id && snapshot.tree.server(leader).is_good())
        && log.target.at("leader").string() != Some(id)
        && wanted.len() as u64 > log.write_concern();
    let fix = if can_spare_participant {
        let object = format!(
            "{id} from the requested participants of log {}/{}",
            log.database, log.id
        );
        Some(retarget(Step::removal(object, &requested), log))
    } else {
        None
    };

    let node = log.plan.at("participantsConfig/participants").child(id);
    let cause = format!("the participant {id} is not a DB-server of this cluster");
    Degraded.at(&node, REDUCED_REDUNDANCY, cause).fix(fix)
}

fn participant_not_ready(snapshot: &Snapshot, log: &Log<'_>) -> Vec<Problem> {
    // The outage finding already names the participants that are down. The others are only waiting for them.
    let is_explained = log.outage().is_some() && !log.down_participants().is_empty();
    if is_explained || log.current.at("localStatus").is_empty() {
        return Vec::new();
    }

    let participants = log.participants().into_iter();
    participants
        .filter_map(|id| unready_participant(snapshot, log, id))
        .collect()
}

fn unready_participant(snapshot: &Snapshot, log: &Log<'_>, id: &str) -> Option<Problem> {
    let server = snapshot.tree.server(id);
    let status = log.current.at("localStatus").child(id);

    // A server that has left the cluster is a finding of its own.
    if !server.is_planned() {
        return None;
    }
    if server.is_down() {
        let cause = format!("a participant is {}", server_with_state(snapshot, id));
        let problem = Degraded.at(&status, REDUCED_REDUNDANCY, cause).servers([id]);
        return Some(problem.next(bring_back(snapshot, &[id])));
    }

    let reason = if status.is_empty() {
        "has not reported".to_owned()
    } else if status.at("term").number() != log.term() {
        "has not confirmed the planned term".to_owned()
    } else if status.at("snapshotAvailable").boolean() == Some(false) {
        "has no snapshot".to_owned()
    } else {
        let state = status.at("state").string()?;
        if state == "ServiceOperational" {
            return None;
        }
        format!("is in state {state}")
    };

    let cause = format!("the participant {} {reason}, and cannot take over", server.name());
    // A participant that a move adds may take a long time to get its snapshot.
    let is_joining = log.has_pending_request() && server.is_good();
    let mut problem = Degraded.at(&status, REDUCED_REDUNDANCY, cause);
    // A new term would not help a participant that is fetching its snapshot.
    if status.at("snapshotAvailable").boolean() != Some(false) {
        problem = advise_new_term(problem, snapshot, log);
    }
    Some(problem.in_progress_if(is_joining || log.is_in_transition(snapshot)))
}

fn participants_mismatch(snapshot: &Snapshot, log: &Log<'_>) -> Option<Problem> {
    let wanted = log.target.at("participants").keys();
    let mut planned = log.participants();
    // Servers that have left the cluster are a finding of their own.
    planned.retain(|id| wanted.contains(id) || snapshot.tree.server(id).is_planned());
    if !log.target.is_object() || wanted == planned {
        return None;
    }

    let differing = planned
        .iter()
        .chain(&wanted)
        .filter(|id| planned.contains(id) != wanted.contains(id));
    let differing: Vec<&str> = differing.copied().collect();
    let cause = format!(
        "the participants are {}, requested are {}",
        names(snapshot, planned),
        names(snapshot, wanted)
    );
    let node = log.plan.at("participantsConfig/participants");
    Some(Note.at(&node, NOT_AS_REQUESTED, cause).servers(differing))
}

/// The names of the settings in Target that the Plan does not have yet, such as "forced of DBServer0001".
fn unapplied_settings(log: &Log<'_>) -> Vec<String> {
    let mut differing = Vec::new();
    for id in log.participants() {
        let entry = log.target.at("participants").child(id);
        let wanted = ParticipantFlags::read(&entry);
        let planned = log.flags(id);
        let name = entry.tree().server(id).name();
        if wanted == planned || !entry.exists() {
            continue;
        }

        if wanted.forced != planned.forced {
            differing.push(format!("forced of {name}"));
        }
        if wanted.allowed_as_leader != planned.allowed_as_leader {
            differing.push(format!("allowedAsLeader of {name}"));
        }
        if wanted.allowed_in_quorum != planned.allowed_in_quorum {
            differing.push(format!("allowedInQuorum of {name}"));
        }
    }

    if both_exist_and_differ(
        &log.target.at("config/waitForSync"),
        &log.plan.at("participantsConfig/config/waitForSync"),
    ) {
        differing.push("waitForSync".to_owned());
    }
    if both_exist_and_differ(&log.target.at("properties"), &log.plan.at("properties")) {
        differing.push("properties".to_owned());
    }
    if log
        .effective_write_concern()
        .is_some_and(|effective| effective < log.write_concern())
    {
        differing.push("writeConcern".to_owned());
    }
    differing
}

fn both_exist_and_differ(wanted: &Node<'_>, planned: &Node<'_>) -> bool {
    wanted.exists() && planned.exists() && wanted.value() != planned.value()
}

/// Reports the first stage that a requested change has not passed: the Plan takes over the settings, the supervision
/// has no objection, the leader commits the configuration, and the supervision confirms the version of Target.
///
/// A missing or invalid leader and differing participants are left to their own checks.
fn not_converged(snapshot: &Snapshot, log: &Log<'_>) -> Option<Problem> {
    let settings = unapplied_settings(log);
    if !settings.is_empty() {
        let cause = format!("the Plan differs from Target in {}", listed(settings));
        return Some(Note.at(&log.plan.at("participantsConfig"), NOT_AS_REQUESTED, cause));
    }
    if log.leader().is_none() || invalid_requested_leader(log).is_some() {
        return None;
    }

    supervision_objection(log)
        .or_else(|| uncommitted_configuration(log))
        .or_else(|| unconfirmed_version(snapshot, log))
}

fn supervision_objection(log: &Log<'_>) -> Option<Problem> {
    let mut reasons = status_report(log);
    // Objections to the requested leader are obsolete if Target no longer requests one.
    reasons.retain(|reason| log.target.at("leader").exists() || !reason.starts_with("TargetLeader"));
    if reasons.is_empty() {
        return None;
    }

    let cause = format!("the supervision reports {}", listed(reasons));
    Some(Note.at(&log.current.at("supervision/StatusReport"), NOT_AS_REQUESTED, cause))
}

fn uncommitted_configuration(log: &Log<'_>) -> Option<Problem> {
    let committed = log.current.at("leader/committedParticipantsConfig/generation");
    let planned = log.plan.at("participantsConfig/generation");
    if !committed.exists() || !log.is_established() || committed.value() == planned.value() {
        return None;
    }

    let cause = format!(
        "generation {} of the configuration is committed, planned is {}",
        plain(committed.value()),
        plain(planned.value())
    );
    Some(Note.at(&committed, NOT_AS_REQUESTED, cause))
}

fn unconfirmed_version(snapshot: &Snapshot, log: &Log<'_>) -> Option<Problem> {
    let established = log.current.at("supervision/targetVersion");
    let wanted = log.target.at("version");
    if !wanted.exists() || wanted.value() == established.value() || participants_mismatch(snapshot, log).is_some() {
        return None;
    }

    let cause = format!(
        "the established version is {}, requested is {}",
        plain(established.value()),
        plain(wanted.value())
    );
    Some(Note.at(&log.plan, NOT_AS_REQUESTED, cause))
}

fn not_planned(_: &Snapshot, entry: &TreeEntry<'_>) -> Option<Problem> {
    if counterpart("Plan/ReplicatedLogs", entry).exists() {
        return None;
    }

    let cause = "it is in Target, but not in Plan: the supervision has not created it";
    let problem = Note.at(&entry.node, "cannot be used yet", cause);
    Some(problem.about(format!("replicated log {}/{}", entry.database, entry.key)))
}

fn leftover_plan(_: &Snapshot, log: &Log<'_>) -> Option<Problem> {
    if log.target.exists() || log.plan.at("owner").string() != Some("target") {
        return None;
    }

    let cause = "it is planned, but not in Target: the supervision has not deleted it";
    Some(Leftover.at(&log.plan, "may still use disk space", cause))
}

fn leftover_report(_: &Snapshot, entry: &TreeEntry<'_>) -> Option<Problem> {
    if counterpart("Plan/ReplicatedLogs", entry).exists() || counterpart("Target/ReplicatedLogs", entry).exists() {
        return None;
    }

    let subject = format!("replicated log {}/{}", entry.database, entry.key);
    let fix = Step::removal(format!("the report about the deleted {subject}"), &entry.node);
    let problem = Leftover.at(
        &entry.node,
        "may still use disk space",
        "it is reported, but neither planned nor in Target",
    );
    Some(problem.about(subject).fix(fix))
}
