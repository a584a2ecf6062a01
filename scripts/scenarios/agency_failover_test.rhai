// agencysh test scripts/scenarios/agency_failover_test.rhai

fn cluster() { #{ agents: 3 } }

fn test_the_agency_survives_the_loss_of_its_leader() {
    agency::set("Shop/orders", 1);
    let leader = cluster::leader();

    leader.kill();
    agency::increment("Shop/orders");

    assert(cluster::leader() != leader);
    assert::equal(agency::get("Shop/orders"), 2);

    leader.restart();
    leader.wait_until_healthy();
}
