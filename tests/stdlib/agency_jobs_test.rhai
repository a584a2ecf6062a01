//! Clean-outs and resignations never start in the same round of the supervision, and no clean-out starts beside one.

fn cluster() { #{ agents: 1, dbservers: 4, coordinators: 1 } }

fn set_up_all() { db::create("orders", #{ numberOfShards: 8, replicationFactor: 2 }); }

fn set_up() { cluster::current().wait_until_healthy(); }

fn tear_down() {
    agency::current().set("Target/CleanedServers", []);
    servers::set_maintenance(false);
    servers::revive_all();
}

fn tear_down_all() { db::drop("orders"); }

fn test_the_second_job_is_queued_when_the_first_has_started_and_both_finish() {
    let resign = |server| jobs::resign_leadership(server);
    let clean_out = |server| jobs::clean_out(server);
    for starts in [[resign, resign], [clean_out, resign], [resign, clean_out], [clean_out, clean_out]] {
        let used = db::collection("orders").shards()[0];
        let pair = [used.leader(), used.followers()[0]];
        let first = starts[0].call(pair[0]);
        let second = starts[1].call(pair[1]);
        assert(first.state() != "ToDo");

        first.wait_until_finished();
        second.wait_until_finished();
        agency::current().set("Target/CleanedServers", []);
        cluster::current().wait_until_healthy();
    }
}

fn test_a_clean_out_is_queued_when_the_job_of_another_server_has_ended() {
    for start in [|server| jobs::resign_leadership(server), |server| jobs::clean_out(server)] {
        let used = db::collection("orders").shards()[0];
        let follower = used.followers()[0];
        let first = start.call(used.leader());
        let second = jobs::clean_out(follower);
        assert::equal(first.state(), "Finished");

        second.wait_until_finished();
        agency::current().set("Target/CleanedServers", []);
        cluster::current().wait_until_healthy();
    }
}

fn test_in_maintenance_the_second_job_is_refused_and_the_first_is_returned_again() {
    servers::set_maintenance(true);
    let first = jobs::resign_leadership("dbserver1");

    let error = assert::throws(|| jobs::clean_out("dbserver2"), "change.refused");
    assert::contains(error.message, `job ${first.id} (resignLeadership of`);
    assert::equal(jobs::resign_leadership("dbserver1"), first);
    assert::equal(jobs::all(#{ state: "ToDo" }), [first]);
}

fn test_a_timeout_names_the_job_that_has_not_started() {
    // The supervision starts no job for a server that is locked.
    let server = cluster::current().find("dbserver1");
    let lock = `Supervision/DBServers/${server.id}`;
    servers::set_maintenance(true);
    let first = jobs::resign_leadership(server);
    agency::current().set(lock, "1");
    servers::set_maintenance(false);

    let error = assert::throws(|| jobs::clean_out("dbserver2", #{ timeout: 3 }), "wait.timeout");
    assert::contains(error.message, `job ${first.id} (resignLeadership of`);
    assert::equal(error.context.outcome, "unchanged");
    agency::current().remove(lock);
}
