//! Jobs of the supervision: M65 and M66 (agency-manager.md).

import "agency_manager" as am;
import "assert" as assert;
import "coordinator" as coordinator;
import "jobs" as jobs;
import "log_predicates" as log_predicates;
import "replicated_log" as replicated_log;
import "testing" as testing;
import "wait" as wait;

testing::skip_without("replication2");

fn cluster() {
    #{ agents: 1, dbservers: 4, coordinators: 1 }
}

fn set_up_all() {
    let body = #{ name: "shop", options: #{ replicationVersion: "2" } };
    coordinator::result_of(am::current(), "POST", "/_api/database", #{ json: body, timeout: 60 });
}

fn tear_down_all() {
    coordinator::result_of(am::current(), "DELETE", "/_api/database/shop", #{ timeout: 60 });
}

fn config() {
    #{ writeConcern: 2, softWriteConcern: 2, waitForSync: false }
}

fn test_m65_the_job_object_is_what_the_supervision_reads() {
    let m = am::current();
    let operations = [
        jobs::op_set_leader("B"), jobs::op_add_participant("C"), jobs::op_remove_participant("A"),
    ];
    let index = m.agency.increment("Test/mark") + 1;

    let job = jobs::create_reconfigure(m, "nowhere", 65, operations);
    assert::equal(type_of(job), "i64");

    let key = `/arango/Target/ToDo/${job}`;
    let written = m.agency.poll(index, 1).log.filter(|entry| key in entry.operations);
    assert::equal(written[0].operations.keys(), [key]);
    assert::equal(written[0].operations[key]["new"], #{
        "type": "reconfigureReplicatedLog",
        database: "nowhere",
        logId: 65,
        jobId: job.to_string(),
        operations: [
            #{ operation: "set-leader", participant: "B" },
            #{ operation: "add-participant", participant: "C" },
            #{ operation: "remove-participant", participant: "A" },
        ],
    });
}

fn test_m65_operations_are_checked_before_anything_is_written() {
    let m = am::current();
    let before = jobs::supervision_state(m).ToDo;
    for operations in [
        [], "set-leader", [#{ operation: "set-lead", participant: "A" }], [#{ operation: "set-leader" }],
    ] {
        assert::throws(|| jobs::create_reconfigure(m, "nowhere", 65, operations), "argument.invalid");
    }
    assert::throws(|| jobs::create_reconfigure(m, (), 65, [jobs::op_set_leader("A")]), "argument.invalid");
    assert::throws(|| jobs::create_reconfigure(m, "nowhere", "65", [jobs::op_set_leader("A")]), "argument.invalid");

    let added = jobs::supervision_state(m).ToDo.keys().filter(|id| !(id in before));
    assert::equal(added, []);
}

fn test_m65_a_moving_job_is_always_somewhere() {
    let m = am::current();
    let log = replicated_log::create(m, "shop", config());
    let leader = log.leader;

    for round in 0..5 {
        let next = log.servers.find(|server| server != leader);
        let job = jobs::create_reconfigure(m, "shop", log.logId, [jobs::op_set_leader(next)]);
        let seen = [];
        let begun = time::monotonic();
        while !("Finished" in seen) && time::monotonic() - begun < 60.0 {
            let state = jobs::job_status(m, job).state;
            assert::not_equal(state, ());
            if !(state in seen) {
                seen.push(state);
            }
            time::sleep(0.02);
        }

        assert::equal(seen[seen.len - 1], "Finished");
        leader = next;
    }

    assert::equal(jobs::job_status(m, 1).state, ());
    replicated_log::delete_target(m, "shop", log.logId, #{ wait_gone: true });
}

fn test_m66_wait_job_returns_the_finished_job() {
    let m = am::current();
    let log = replicated_log::create(m, "shop", config());
    let job = jobs::create_reconfigure(m, "shop", log.logId, [jobs::op_set_leader(log.followers[0])]);
    let done = jobs::wait_job(m, job);

    assert::equal(done.jobId, job.to_string());
    assert::is_true(done.timeFinished != ());
    assert::equal(jobs::in_state_pred(m, job, "Finished").check.call(), true);
    assert::equal(jobs::in_state_pred(m, job, "Failed").check.call(), `job ${job} is Finished, expected Failed`);

    wait::wait_for(log_predicates::leader_plan_is_pred(m, "shop", log.logId, log.followers[0]));
    replicated_log::delete_target(m, "shop", log.logId, #{ wait_gone: true });
}

fn test_m66_wait_job_reports_the_failed_job() {
    let m = am::current();
    let job = jobs::create_reconfigure(m, "shop", 66, [jobs::op_set_leader("A")]);
    let error = assert::throws(|| jobs::wait_job(m, job, #{ timeout: 30 }), "jobs.failed");
    assert::equal(error.context.job.jobId, job.to_string());
    assert::equal(error.context.reason, error.context.job.reason);
    // A real supervision writes the record a second time, with another reason.
    assert(job.to_string() in jobs::supervision_state(m).Failed);
}

fn test_m66_there_is_no_waiting_for_no_job() {
    let m = am::current();
    assert::throws(|| jobs::wait_job(m, 1), "jobs.not_found");
    assert::throws(|| jobs::in_state_pred(m, 1, "Done"), "argument.invalid");
    for nothing in ["", (), "1/type", 1.5] {
        assert::throws(|| jobs::job_status(m, nothing), "argument.invalid");
        assert::throws(|| jobs::wait_job(m, nothing), "argument.invalid");
    }
}

fn test_d94_a_server_resigns_by_any_of_its_names() {
    let m = am::current();
    let log = replicated_log::create(m, "shop", config());
    let leader = m.cluster.find(log.leader);

    let job = jobs::resign_leadership(m, leader.name);
    assert::equal(jobs::job_status(m, job).state, "Finished");

    // also as an instance, which is no leader any more
    assert::equal(jobs::job_status(m, jobs::resign_leadership(m, leader)).state, "Finished");
    assert::throws(|| jobs::resign_leadership(m, ()), "argument.type");

    wait::wait_for(log_predicates::leader_plan_changed_pred(m, "shop", log.logId, log.leader));
    replicated_log::delete_target(m, "shop", log.logId, #{ wait_gone: true });
}
