// agencysh test scripts/scenarios/dump_on_failure_test.rhai

fn cluster() { #{ agents: 3 } }

/// The test runner takes such a dump automatically whenever a test fails.
fn test_a_dump_is_taken_although_an_agent_hangs() {
    agency::set("Shop", #{ orders: 3, password: "secret" });
    let leader = cluster::leader();
    let follower = cluster::servers("agent").find(|agent| agent != leader);

    follower.suspend();
    let archive = dump::agency(cluster::current(), #{ output: fs::temp_file() + ".zip" }).archive;
    follower.resume();

    assert::equal(dump::open(archive).tree().arango.Shop, #{ orders: 3, password: "***" });
    fs::remove_file(archive);
}
