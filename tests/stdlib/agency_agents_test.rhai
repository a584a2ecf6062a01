//! The agents as servers: M10, M24, M27, M67, M74 (agency-manager.md).

import "agency_agents" as agents;
import "agency_manager" as am;
import "assert" as assert;
import "wait" as wait;

fn test_m10_without_options_there_are_three_agents_with_supervision() {
    let m = am::current();
    assert::equal(agents::agents(m).len(), 3);
    let config = agents::request(m, "/_api/agency/config", "GET", ()).body.configuration;
    assert::equal(config["agency size"], 3);
    assert::equal(config.supervision, true);
}

fn test_m27_a_direct_request_to_a_follower_gets_its_redirect() {
    let m = am::current();
    let members = am::connect(agents::agents(m).map(|agent| agent.endpoint)).agency.agents();
    let path = "/_api/agency/read";
    let leader = agents::leader(m);
    let follower = members.find(|agent| agent.id != leader);

    let response = agents::agent_request(m, follower, path, "POST", [["/arango/none"]], #{ direct: true });
    assert::equal(response.code, 307);
    assert::matches(response.headers.location, path + "$");

    assert::equal(agents::agent_request(m, follower, path, "POST", [["/arango/none"]]).code, 200);
    let config = agents::agent_request(m, follower, "/_api/agency/config", "GET", (), #{ direct: true }).body;
    assert::equal(config.configuration.id, follower.id);
}

/// The two delays of each agent.
private fn delays(m) {
    agents::agents(m).map(|agent| {
        let response = agents::agent_request(m, agent, "/_api/agency/config", "GET", (), #{ direct: true });
        let config = response.body.configuration;
        [config["supervision delay add follower job time"], config["supervision delay failed follower job time"]]
    })
}

fn test_m67_a_delay_reaches_every_agent_and_can_be_set_back() {
    let m = am::current();

    agents::delay_failover(m, 3);
    let second = agents::agents(m)[1];
    agents::agent_request(m, second, "/_api/agency/config", "PUT", #{ delayFailedFollower: 4 }, #{ direct: true });
    let before = delays(m);
    assert::equal(before, [[3, 3], [3, 4], [3, 3]]);

    let previous = agents::delay_failover(m, 5);
    assert::equal(previous.len(), 3);
    assert::equal(previous[second.endpoint], #{ delayAddFollower: 3, delayFailedFollower: 4 });
    assert::equal(delays(m), [[5, 5], [5, 5], [5, 5]]);

    let undone = agents::delay_failover(m, previous);
    assert::equal(undone[second.endpoint], #{ delayAddFollower: 5, delayFailedFollower: 5 });
    assert::equal(delays(m), before);

    let wrong = previous;
    wrong[second.endpoint].delayAddFollower = -1;
    for bad in [-1, 2.5, "5", (), wrong] {
        assert::throws(|| agents::delay_failover(m, bad), "argument.invalid");
    }
    assert::equal(delays(m), before);
}

/// Calls `action` with the manager of a new agency.
private fn with_agents(count, action) {
    let cluster = cluster::launch(#{ agents: count });
    let failure = ();
    try {
        action.call(am::of_cluster(cluster));
    } catch (error) {
        failure = error;
    }

    cluster.shutdown(#{ dump: false });
    if failure != () {
        throw failure;
    }
}

fn test_m24_m74_suspended_agents_are_skipped_and_a_killed_one_is_reported_at_once() {
    with_agents(3, |m| {
        assert::is_true(agents::is_complete(m));
        assert::is_false(agents::has_more_running(m));
        assert::equal(agents::wait_ready(m).leader, agents::leader(m));

        let cluster = m.cluster;
        let first = cluster.instances("agent")[0];
        first.suspend();
        am::set_at(m, "Test/m24", 1, #{ timeout: 60 });
        assert::equal(am::get_at(m, "Test/m24"), 1);
        let error = assert::throws(|| agents::wait_ready(m, #{ timeout: 1, force: true }), "agency.not_ready");
        assert::equal(error.context.agents.map(|agent| agent.code), [(), 200, 200]);

        first.resume();
        wait::retry(|| agents::wait_ready(m, #{ force: true }), #{ kinds: ["agency.not_ready"], timeout: 60 });

        first.kill();
        am::set_at(m, "Test/m24", 2, #{ timeout: 60 });
        assert::equal(am::get_at(m, "Test/m24"), 2);

        let begin = time::monotonic();
        let error = assert::throws(|| agents::wait_ready(m, #{ timeout: 60, force: true }), "agency.agent_died");
        assert::equal(error.context.agent, first.name);
        assert::is_true(time::monotonic() - begin < if cluster.backend == "simulated" { 0.1 } else { 10.0 });
    });
}

fn test_options_of_agents_are_checked() {
    let m = am::current();
    let first = agents::agents(m)[0];
    for bad in [#{ timeout: "1" }, #{ timeout: 0 }, #{ force: 1 }, #{ forse: true }] {
        assert::throws(|| agents::wait_ready(m, bad), "argument.invalid");
    }

    for bad in [#{ direct: "yes" }, #{ timeout: -1 }] {
        assert::throws(|| agents::agent_request(m, first, "/_api/agency/config", "GET", (), bad), "argument.invalid");
    }
}
