//! Tests of the schedules of `nemesis`, and of how their faults begin and end.

fn cluster() { #{ agents: 3, dbservers: 3, coordinators: 1 } }

fn servers_down() { cluster::current().servers().filter(|server| server.state() != "running") }

fn test_a_schedule_depends_only_on_the_seed() {
    random::seed(7);
    let schedule = nemesis::schedule();
    random::digits(100);

    assert::equal(schedule.len(), 10);
    assert::equal(nemesis::schedule(), schedule);
    assert::equal(nemesis::schedule(#{ seed: 7, count: 4 }), schedule.extract(0, 4));
    assert(nemesis::schedule(#{ seed: 8 }) != schedule);
}

fn test_the_default_has_every_role_and_one_fault_at_a_time() {
    let schedule = nemesis::schedule(#{ seed: 1, count: 300 });

    for fault in ["kill", "suspend", "restart"] {
        for server in ["agent1", "dbserver1", "coordinator1"] {
            assert(schedule.some(|step| step.fault == fault && step.server == server));
        }
    }
    assert(schedule.some(|step| step.fault == "election") && schedule.some(|step| step.fault == "move_shard"));
    assert(schedule.all(|step| step.overlap == () && step.fault != "partition"));
}

fn test_a_mistake_in_the_last_step_prevents_the_first() {
    let server = cluster::current().find("dbserver1");
    let reboot_id = server.reboot_id();

    let mistakes = [
        "kill",
        #{ fault: "kil", server: "agent1" },
        #{ fault: "kill" },
        #{ fault: "kill", server: "agent9" },
        #{ fault: "kill", server: "agent1", second: 1 },
        #{ fault: "kill", server: "agent1", seconds: -1 },
        #{ fault: "suspend", server: "dbserver1" },
        #{ fault: "move_shard", shard: "s1" },
    ];
    if cluster::current().capabilities().faults {
        mistakes.push(#{ fault: "delay", server: "agent1" });
    }

    for step in mistakes {
        let kind = if type_of(step) == "map" && step?.server == "agent9" { "cluster.unknown_server" };
        let steps = [#{ fault: "kill", server: server, overlap: true }, step];
        let error = assert::throws(|| nemesis::run(steps), kind ?? "argument.invalid");
        assert(error.message.starts_with("step 2 of the schedule: "), error.message);
    }
    assert::equal(server.reboot_id(), reboot_id);
}

fn test_a_move_changes_the_leader_of_a_shard() {
    let shard = db::create("orders", #{ replicationFactor: 2 }).shards()[0];
    let leader = shard.leader();

    nemesis::run([#{ fault: "move_shard" }]);

    assert(shard.leader() != leader);
    db::drop("orders");
}

fn test_a_timeout_heals_all_faults_that_overlap() {
    test::skip_without("faults");
    let server = cluster::current().find("dbserver1");
    let reboot_id = server.reboot_id();
    let schedule = [
        #{ fault: "partition", server: "dbserver2", overlap: true },
        #{ fault: "kill", server: "dbserver1", overlap: true },
        #{ fault: "suspend", server: "coordinator1", seconds: 1000 },
    ];

    assert::throws(|| nemesis::run(schedule, #{ timeout: 8 }), "wait.timeout");

    assert::equal(servers_down(), []);
    assert(server.reboot_id() > reboot_id);
    cluster::current().wait_until_healthy();
}

fn test_a_deadline_heals_the_fault() {
    time::set_deadline(8);
    assert::throws(|| nemesis::run([#{ fault: "suspend", server: "dbserver1", seconds: 1000 }]), "deadline.script");
    time::clear_deadline();

    assert::equal(servers_down(), []);
    cluster::current().wait_until_healthy();
}

fn test_an_election_cannot_overlap_the_loss_of_an_agent() {
    let steps = [#{ fault: "kill", server: "agent1", overlap: true }, #{ fault: "election" }];
    assert(assert::throws(|| nemesis::run(steps)).message.ends_with("remove 'overlap' from step 1"));
}

fn test_the_work_runs_while_each_fault_is_active() {
    let down = [];
    let steps = [#{ fault: "kill", server: "dbserver1", seconds: 0.5 }, #{ fault: "election" }];

    nemesis::run(steps, || down += servers_down().map(|server| server.role));

    assert(down.filter(|role| role == "dbserver").len() > 1);
    assert(down.filter(|role| role == "agent").len() > 1);
    assert::equal(servers_down(), []);
}

fn test_an_error_of_the_work_ends_the_schedule_after_the_fault_is_healed() {
    let steps = [#{ fault: "suspend", server: "dbserver1", seconds: 100 }];

    assert::equal(assert::throws(|| nemesis::run(steps, || throw "enough", #{ timeout: 50 })).message, "enough");
    assert::equal(servers_down(), []);
}

fn test_a_schedule_is_plain_data_that_runs_on_any_cluster() {
    let other = cluster::launch(#{ agents: 1, dbservers: 1, coordinators: 1 });
    let options = #{ count: 1, faults: ["suspend"], roles: ["coordinator"], max_seconds: 1, cluster: other };
    let steps = nemesis::schedule(options);

    let down = [];
    nemesis::run(steps, || down += servers_down().map(|server| server.name));
    assert::contains(down, "coordinator1");
}
