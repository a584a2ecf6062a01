// agencysh test scripts/scenarios/reconfigure_job_test.rhai

test::skip_without("replication2");

fn cluster() { #{ dbservers: 4, coordinators: 1, supervision_frequency: 0.5 } }

fn set_up_all() {
    db::create_database("shop", #{ replicationVersion: "2" });
    db::use_database("shop");
}

fn tear_down_all() {
    db::use_database("_system");
    db::drop_database("shop");
}

fn test_a_job_replaces_the_leader_of_a_log() {
    let log = logs::create(#{ writeConcern: 2 });
    let leaving = log.leader();
    let joining = cluster::servers("dbserver").find(|server| server !in log.participants());

    let job = log.reconfigure(#{ add: [joining], remove: [leaving], leader: joining });
    job.wait_until_finished();

    assert::equal(log.leader(), joining);
    assert(leaving !in log.participants());
    log.drop();
}
