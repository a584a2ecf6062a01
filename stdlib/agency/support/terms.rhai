//! Starts new terms of replicated logs, for `log.bump_term`, `logs::bump_terms` and `recovery::recover`.
//!
//! ArangoDB's supervision writes the Plan of a log without a precondition. If it acts on a snapshot from before our
//! write, it overwrites the new term, and the participants stay as they are for good. So a supervision that is still
//! working on a log gets some time to finish. That makes the fault rarer, but cannot exclude it. So a wait for a new
//! term also checks that the Plan still has it.

import "<stdlib>/agency/support/feasibility" as feasibility;
import "<stdlib>/agency/support/operation" as operation;
import "<stdlib>/agency/support/specs" as specs;
import "<stdlib>/agency/support/store" as store;

// The longest wait for the supervision. The term is then written anyway, since that is also the cure for a stuck log.
const MAX_SETTLE_SECONDS = 5.0;

/// Starts a new term of several logs of one cluster, in one transaction. `options` has `wait` and `timeout`.
///
/// `find` returns the `logs`, and `related` paths on which their state is known to depend. The model would find those
/// by itself, but it would have to read the logs once more for that. `name` stands for the logs in errors.
fn start(name, options, find) {
    write(name, options, find, |subject| if options.wait {
        wait_until_ready(subject, #{ label: `${name} to be ready`, since: subject.model, timeout: options.timeout });
    })
}

/// Starts a new term of a log at once, and returns it for `check_kept`.
fn start_now(log) {
    write(log, #{ wait: false, timeout: 120 }, || #{ logs: [log], related: [] }, |subject| subject.terms[0])
}

/// Throws if one of the `logs` has been dropped, or if its Plan has gone back behind its entry in `terms`. `model` must
/// have their `store::status_paths`.
///
/// The records of the former term are still there, so the log would look ready although its servers have left it.
fn check_kept(model, logs, terms) {
    let lost = [];
    for (log, index) in logs {
        let plan = model.get(operation::log_path(log, "Plan"));
        if store::planned_database(model, log.database) == () || plan == () {
            store::throw_dropped(log);
        }
        let planned = plan.currentTerm?.term ?? 0;
        if planned < terms[index] {
            lost.push(#{ log: log, term: terms[index], planned: planned });
        }
    }
    if lost.is_empty() {
        return;
    }

    // Each of these logs can stall the others, so a new term for only one of them would time out.
    let names = lost.map(|entry| `${entry.log.database}/${entry.log.id}`);
    let advice = if lost.len() == 1 {
        "call bump_term on it again"
    } else {
        `it is not the only one, so call logs::bump_terms(${json::stringify(names)})`
    };

    let first = lost[0];
    let cause = `term ${first.term} of ${first.log} has been overwritten, and its Plan has term ${first.planned}`;
    let context = #{ database: first.log.database, log_id: first.log.id, term: first.term };
    throw errors::of_kind("log.term_overwritten", `${cause}; ${advice}`, context);
}

/// Writes the terms, and returns the result of `confirm`. That gets the `logs`, their `terms`, `cluster` and `paths`,
/// and the `model` from before the write.
private fn write(name, options, find, confirm) {
    let may_settle = options.wait;
    let attempt = || {
        let found = find.call();
        let logs = found.logs;
        let paths = logs.map(|log| store::status_paths(log)).flat() + found.related;
        let subject = #{ logs: logs, cluster: logs[0].cluster, paths: paths };

        let decision = decide(subject, options);
        if may_settle && busy_log(decision.model) != () {
            may_settle = false;
            let_supervision_finish(subject, options);
            decision = decide(subject, options);
        }
        operation::commit(subject.cluster.agency(), decision.transaction, decision.preconditions, operation::CONFLICT);
        subject + #{ terms: decision.terms, model: decision.model }
    };

    operation::write_once(`the new term of ${name}`, options, attempt, confirm)
}

/// Reads all logs at once, and returns that `model`, the new `terms`, the `transaction` and its `preconditions`.
///
/// The preconditions are taken before `reported_term` and `busy_log` ask the model, so a log that keeps changing its
/// state still gets its term.
private fn decide(subject, options) {
    let model = model::read(subject.cluster, subject.paths);
    let plans = subject.logs.map(|log| next_plan(log, model, options));
    let decision = #{ model: model, terms: [], transaction: #{}, preconditions: model.preconditions() };

    for (log, index) in subject.logs {
        let plan = plans[index];
        plan.currentTerm.term = max(plan.currentTerm.term, reported_term(log, model) + 1);
        decision.terms.push(plan.currentTerm.term);
        decision.transaction += operation::log_transaction(log, "Plan", plan);
    }
    decision
}

/// Returns the latest term that a participant has confirmed. After an overwrite, that can be later than the Plan's.
private fn reported_term(log, model) {
    let reports = model.get(operation::log_path(log, "Current") + "/localStatus") ?? #{};
    let terms = reports.values().map(|report| report?.term).filter(|term| type_of(term) == "i64");
    terms.reduce(|latest, term| max(latest, term), 0)
}

/// Returns the Plan of a log with its next term. With `options.wait`, it throws if that term would get no leader.
private fn next_plan(log, model, options) {
    let plan = operation::log_part(model, log, "Plan");
    if options.wait {
        let problem = model.election_problem(log.database, log.id);
        feasibility::refuse_if(problem, log, specs::participants_of(plan).keys(), model, options);
    }

    plan.currentTerm.term += 1;
    let leader = specs::leader_of(plan);
    if model.get(operation::log_path(log, "Target")) != () {
        // The supervision holds an election in a term that has no leader.
        plan.currentTerm.remove("leader");
    } else if leader != () {
        // A term is valid for one start of its leader, which may have restarted.
        let reboot_id = model.get(`Current/ServersKnown/${leader}/rebootId`);
        if reboot_id == () {
            throw errors::of_kind("cluster.unknown_server", `${leader} cannot lead: it has no reboot id in the agency`);
        }
        plan.currentTerm.leader.rebootId = reboot_id;
    }
    plan
}

/// Returns a log of the model on which the supervision may be working, or `()`. One whose leader is down does not
/// count, since its failover may take much longer than the wait.
private fn busy_log(model) {
    let down = model.servers().filter(|server| server.status != "GOOD").map(|server| server.id);
    model.logs().find(|status| status.problem != () && status.leader !in down)
}

private fn let_supervision_finish(subject, options) {
    let timeout = min(global::MAX_SETTLE_SECONDS, options.timeout / 3.0);
    let limit = #{ label: "the supervision to finish", timeout: timeout, heartbeats: false };
    try {
        model::wait_for(subject.cluster, subject.paths, |model| busy_log(model) == (), limit);
    } catch (error) {
        let has_timed_out = error.context.elapsed != () && error.kind != "deadline.script";
        if !has_timed_out {
            throw;
        }
    }
}

private fn wait_until_ready(subject, options) {
    model::wait_for(subject.cluster, subject.paths, |model| {
        check_kept(model, subject.logs, subject.terms);
        let late = model.logs().find(|status| status.problem != ());
        if late == () {
            return true;
        }
        if subject.logs.len() == 1 { late.problem } else { `log ${late.database}/${late.id}: ${late.problem}` }
    }, options);
}
