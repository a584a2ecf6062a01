// agencysh test scripts/scenarios/reconfigure_job_test.rhai
//
// A job of the supervision replaces the leader and a participant of a log.

import "agency_manager" as am;
import "assert" as assert;
import "coordinator" as coordinator;
import "jobs" as jobs;
import "log_parts" as parts;
import "replicated_log" as replicated_log;
import "testing" as testing;

testing::skip_without("replication2");

fn cluster() {
    #{ agents: 3, dbservers: 4, coordinators: 1, supervision_frequency: 0.5 }
}

fn set_up_all() {
    let body = #{ name: "shop", options: #{ replicationVersion: "2" } };
    coordinator::result_of(am::current(), "POST", "/_api/database", #{ json: body, timeout: 60 });
}

fn tear_down_all() {
    coordinator::result_of(am::current(), "DELETE", "/_api/database/shop", #{ timeout: 60 });
}

/// Polls a job until it is finished or failed; returns its record in each state.
fn record_states(m, job) {
    let records = #{};
    let start = time::monotonic();
    while !("Finished" in records) && !("Failed" in records) && time::monotonic() - start < 120.0 {
        let status = jobs::job_status(m, job);
        assert::not_equal(status.state, ());
        records[status.state] = status.job;
        time::sleep(0.02);
    }
    records
}

/// The operation by which the job entered `state`. The supervision writes plain values, without `op` and `new`.
fn written(entries, state, job) {
    let key = `/arango/Target/${state}/${job}`;
    let entry = entries.find(|entry| key in entry.operations && entry.operations[key].op != "delete");
    if entry == () { () } else { entry.operations[key] }
}

fn test_z3_a_job_replaces_leader_and_participant() {
    let m = am::current();
    let log = replicated_log::create(m, "shop", #{ writeConcern: 2, softWriteConcern: 2, waitForSync: false });
    let old = log.leader;
    let next = log.followers[0];
    let leaving = log.followers[1];
    let spare = parts::able_servers(m).find(|server| !(server in log.servers));

    let before = replicated_log::read_log(m, "shop", log.logId);
    let index = m.agency.increment("Test/mark") + 1;
    let operations = [jobs::op_set_leader(next), jobs::op_remove_participant(leaving), jobs::op_add_participant(spare)];

    let job = jobs::create_reconfigure(m, "shop", log.logId, operations);
    let records = record_states(m, job);
    let done = jobs::wait_job(m, job);
    assert::equal(records.Finished, done);

    let entries = m.agency.poll(index, 1).log;
    assert::equal(written(entries, "ToDo", job)["new"], #{
        "type": "reconfigureReplicatedLog",
        database: "shop",
        logId: log.logId,
        jobId: job.to_string(),
        operations: operations,
    });

    let expected = (before.target.version ?? 1) + 1;
    assert::equal(written(entries, "Pending", job).expectedVersion, expected);
    let after = replicated_log::read_log(m, "shop", log.logId);
    assert::equal(after.current.supervision.targetVersion, expected);

    let participants = [old, next, spare];
    participants.sort();
    assert::equal(after.plan.participantsConfig.participants.keys(), participants);
    assert::equal(after.plan.currentTerm.leader.serverId, next);
    assert::is_true(after.plan.currentTerm.term > before.plan.currentTerm.term);
    assert::is_true(after.plan.participantsConfig.generation > before.plan.participantsConfig.generation);

    replicated_log::delete_target(m, "shop", log.logId);
    let failing = jobs::create_reconfigure(m, "shop", log.logId, [jobs::op_set_leader(old)]);
    let error = assert::throws(|| jobs::wait_job(m, failing), "jobs.failed");
    assert::equal(error.context.job.jobId, failing.to_string());
    assert::is_true(type_of(error.context.reason) == "string" && error.context.reason != "");
    assert::equal(jobs::job_status(m, failing).state, "Failed");
}
