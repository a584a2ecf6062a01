// agencysh test scripts/scenarios/server_removal_test.rhai

test::skip_without("replication2");

fn cluster() { #{ dbservers: 3, coordinators: 1, supervision_ok_threshold: 1.5, supervision_grace_period: 3 } }

fn set_up_all() {
    db::create_database("shop", #{ replicationVersion: "2" });
    db::use_database("shop");
}

fn tear_down_all() {
    db::use_database("_system");
    db::drop_database("shop");
}

fn test_a_failed_leader_is_replaced_and_removed() {
    let leader = cluster::add_dbserver();
    let log = logs::create(#{ writeConcern: 2 }, #{ servers: [leader, "dbserver1", "dbserver2"], leader: leader });
    let index = log.append(#{ coins: 3 });

    leader.kill();
    log.wait_for_failover(leader);
    log.add_participant("dbserver3");
    log.remove_participant(leader);
    leader.remove();

    assert(leader !in cluster::servers());
    assert::equal(log.entry(index).coins, 3);
    log.drop();
}
