//! Readiness, elections and credentials of agents (agency-manager.md).

import "arangosh/agency_mgr" as agencyMgr;

fn cluster() { #{ agents: 3 } }

fn tear_down() { servers::revive_all(); }

fn test_an_election_replaces_the_leader_and_leaves_it_running() {
    let old_leader = agents::wait_until_ready();
    assert(agents::elect_new_leader() != old_leader);
    assert::equal(old_leader.state(), "running");
}

/// Lets a follower win an election in which the only other candidate lacks the latest write.
private fn make_leader(follower) {
    let leader = agents::wait_until_ready();
    let other = cluster::current().servers("agent").find(|agent| agent != leader && agent != follower);

    other.kill();
    agency::current().set("Test/latest", true);
    leader.kill();
    other.restart();
    wait::poll(|| cluster::current().leader() == follower);
    leader.restart();
}

fn test_an_election_is_repeated_if_the_old_leader_comes_back() {
    let old_leader = agents::wait_until_ready();
    let has_come_back = false;

    // The first time that this cluster is asked for its servers under a new leader, it reinstates the old one.
    let cluster = #{
        capabilities: || #{ actions: ["suspend", "resume"] },
        servers: |role| {
            if !has_come_back && old_leader.state() == "running" && agents::wait_until_ready() != old_leader {
                make_leader(old_leader);
                has_come_back = true;
            }
            cluster::current().servers(role)
        },
    };

    // This copy of the module accepts the mock in place of a cluster.
    let source = fs::read(fs::join(env::script_dir(), "../../stdlib/agency/agents.rhai"));
    source.replace(`cluster: "Cluster"`, `cluster: "map"`);
    let copy = fs::join(fs::temp_dir(), "agents.rhai");
    fs::write(copy, source);

    import copy as mocked;
    assert(mocked::elect_new_leader(#{ cluster: cluster }) != old_leader);
    assert(has_come_back);
}

/// Spec: M74
fn test_a_dead_agent_ends_the_wait() {
    cluster::current().find("agent2").kill();
    assert::equal(assert::throws(|| agents::wait_until_ready(), "agency.agent_died").context.agent, "agent2");
    assert(!agencyMgr::shouldBeCompleted());
}

fn test_revived_agents_have_their_data() {
    let members = cluster::current().servers("agent");
    agency::current().set("Test/kept", [1, 2]);
    for agent in members {
        agent.kill();
    }

    assert::equal(servers::revive_all(), members);
    assert::equal(agency::current().get("Test/kept"), [1, 2]);
}

/// Spec: M26
fn test_the_last_secret_wins_over_a_key_file() {
    let arguments = ["--server.jwt-secret", "old", "--server.jwt-secret=new", "--server.jwt-secret-folder", "/keys"];
    assert::equal(agents::credentials_in(arguments), #{ jwt_secret: "new" });
    assert::equal(agents::credentials_in(arguments.extract(3)), #{ jwt_secret_file: "/keys" });
    assert::equal(agents::credentials_in([]), #{ username: "root", password: "" });
}

/// Spec: M67
fn test_a_delay_reaches_every_agent_and_can_be_set_back() {
    let cluster = cluster::current();
    let delays = || cluster::current().servers("agent").map(|agent| {
        agency::current().config(agent.id).configuration["supervision delay add follower job time"]
    });

    agencyMgr::delaySupervisionFailoverActions(3);
    let previous = cluster.configure_agents(#{ supervision_delay_add_follower: 5 });
    assert::equal(delays.call(), [5, 5, 5]);

    cluster.configure_agents(previous);
    assert::throws(|| agencyMgr::delaySupervisionFailoverActions(-1), "argument.invalid");
    assert::equal(delays.call(), [3, 3, 3]);
}

fn test_agency_mgr_checks_and_dumps_each_agent() {
    assert(agencyMgr::shouldBeCompleted() && !agencyMgr::moreIsAlreadyRunning());
    agencyMgr::detectAgencyAlive();
    agencyMgr::dumpAgencyIfNotYet(true, true);

    for agent in agencyMgr::get_agencyInstances() {
        agencyMgr::dumpAgent(agent, "/_api/agency/read", "POST", "plan", fs::temp_dir());
        assert("arango" in json::parse(fs::read(`${fs::temp_dir()}/plan_${agent.pid}.json`))[0]);
    }
}

fn test_agency_mgr_takes_over_a_structure() {
    let original = agencyMgr::getStructure();
    assert::equal([original.agencySize, js::size(original.urls), original.supervision], [3, 3, "true"]);

    agencyMgr::setFromStructure(js::assign(agencyMgr::getStructure(), #{ agencySize: 5 }));
    assert::equal([agencyMgr::get_agencySize(), agencyMgr::getStructure().agencySize], [5, 5]);
    agencyMgr::setFromStructure(original);
}
