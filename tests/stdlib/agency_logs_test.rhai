//! Replicated logs, jobs and recovery in a running cluster (agency-manager.md).

import "<stdlib>/agency/support/terms" as terms;

test::skip_without("replication2");

const FLAGS = #{ allowedAsLeader: true, allowedInQuorum: true, forced: false };

fn cluster() { #{ agents: 1, dbservers: 4, coordinators: 1 } }

fn set_up_all() {
    db::create_database("shop", #{ replicationVersion: "2" });
    db::use_database("shop");
}

fn tear_down_all() {
    db::use_database("_system");
    db::drop_database("shop");
}

fn spare(used) { cluster::current().servers("dbserver").find(|server| server !in used) }

/// Returns the index of the agency's next log entry.
fn next_index() { agency::current().set("Test/mark", true) + 1 }

/// Lists the operations of the transactions since `index` that have written a key.
fn writes(index, key) {
    let transactions = agency::current().poll(index, #{ timeout: 1 }).log.map(|entry| entry.operations);
    transactions.filter(|operations| `/arango/${key}` in operations)
}

/// Spec: M40, M41
fn test_a_log_is_created_in_one_transaction() {
    let index = next_index();
    let log = logs::create();

    let written = writes(index, `Target/ReplicatedLogs/shop/${log.id}`);
    assert::equal(written.map(|operations| operations["/arango/Target/Version"]), [#{ op: "increment" }]);
    let target = log.read().target;
    assert::equal(target.remove("participants").values(), [global::FLAGS, global::FLAGS, global::FLAGS]);
    assert::equal(target, #{
        id: log.id,
        config: #{ writeConcern: 2, softWriteConcern: 2, waitForSync: false },
        supervision: #{ maxActionsTraceLength: 20 },
        properties: #{ implementation: #{ type: "black-hole", parameters: #{} } },
    });
    log.drop();
}

fn test_a_unit_in_place_of_the_servers_does_not_select_random_ones() {
    assert::throws(|| logs::create(#{}, #{ servers: () }), "argument.type");
}

/// Spec: M42
fn test_a_log_is_a_handle() {
    let log = logs::create(#{ replicationFactor: 2 }, #{ leader: "dbserver4" });
    assert::equal([log.leader().name, log.followers().len()], ["dbserver4", 1]);
    assert::equal(log.entry(log.append("text")), "text");

    assert::equal(logs::get(`${log.id}`), log);
    assert(log in logs::all());
    assert::equal([`${log}`, term::compact(log)], [`log shop/${log.id}`, `[log shop/${log.id}]`]);

    log.drop();
    assert::throws(|| logs::get(log.id), "log.not_found");
    assert::throws(|| log.leader(), "log.not_found");
    assert::throws(|| log.wait_until_ready(), "log.not_found");
    assert::throws(|| log.wait_for_failover("dbserver4"), "log.not_found");
    assert::throws(|| log.wait_until(|state| state.plan.currentTerm.term > 1), "log.not_found");
}

/// Spec: M42
fn test_a_log_without_a_target_is_edited_in_the_plan() {
    let log = logs::create(#{}, #{ plan_only: true });
    let leader = log.leader();
    log.bump_term();
    assert::equal([log.read().target, log.term(), log.leader()], [(), 2, leader]);

    let followers = log.followers();
    log.update_plan(|plan| {
        for follower in followers {
            plan.participantsConfig.participants[follower.id].allowedInQuorum = false;
        }
        plan.participantsConfig.generation += 1;
        plan
    });
    wait::poll(|| log.commit_failure() == "NonEligibleServerRequiredForQuorum");
    log.drop();
}

/// Spec: M47, MD92
fn test_changes_have_taken_effect_when_they_return() {
    let log = logs::create();
    let leaving = log.followers()[0];
    let joining = spare(log.participants());

    log.add_participant(joining.name, #{ flags: #{ allowedAsLeader: false } });
    log.set_flags(joining, #{ forced: true });
    assert::equal(log.flags(joining), #{ allowedAsLeader: false, allowedInQuorum: true, forced: true });
    log.set_leader(leaving.id);
    assert::equal(log.leader(), leaving);
    log.remove_participant(leaving.short_name);
    assert(leaving !in log.participants());

    assert::throws(|| log.remove_participant(leaving), "log.not_a_participant");
    assert::throws(|| log.set_leader(leaving), "log.not_a_participant");
    assert::throws(|| log.add_participant(joining), "log.already_a_participant");
    assert::throws(|| log.add_participant("DBServer0099"), "cluster.unknown_server");
    assert::throws(|| log.add_participant("coordinator1"), "argument.invalid");
    assert::throws(|| log.set_leader(joining), "argument.invalid");
    log.remove_participant(joining);
    assert::throws(|| log.remove_participant(log.followers()[0]), "argument.invalid");
    assert::throws(|| log.set_flags(log.leader(), #{ force: true }), "argument.invalid");
    log.drop();
}

/// Spec: M52, MD76
fn test_a_log_that_cannot_work_is_not_written() {
    let before = logs::all();

    let suspended = cluster::current().find("dbserver1");
    suspended.suspend();
    assert::throws(|| logs::create(#{ replicationFactor: 4 }), "cluster.not_enough_servers");
    suspended.resume();

    agency::current().push("Target/CleanedServers", suspended.id);
    assert::throws(|| logs::create(#{ replicationFactor: 4 }), "cluster.not_enough_servers");
    assert::throws(|| logs::create(#{}, #{ servers: [suspended] }), "change.refused");
    agency::current().pop("Target/CleanedServers");

    let misplaced = #{ database: "shop" };
    assert::contains(assert::throws(|| logs::create(misplaced)).message, "second map");
    assert::throws(|| logs::create(#{}, #{ database: "_system" }), "log.unsupported");
    assert::throws(|| logs::create(#{ writeConcern: 4 }), "argument.invalid");
    for options in [
        #{ timeout: 0 }, #{ servers: ["dbserver1", "dbserver1"] }, #{ servers: ["dbserver1"], leader: "dbserver2" },
    ] {
        assert::throws(|| logs::create(#{}, options), "argument.invalid");
    }
    assert::equal(logs::all(), before);
}

/// Spec: M65, Z3
fn test_a_job_reconfigures_a_log() {
    let log = logs::create();
    let followers = log.followers();
    let joining = spare(log.participants());
    assert::throws(|| log.reconfigure(#{}), "argument.invalid");
    assert::throws(|| log.reconfigure(#{ remove: followers }), "argument.invalid");
    assert::throws(|| log.reconfigure(#{ add: (), remove: [followers[0]] }), "argument.type");
    assert::throws(|| log.reconfigure(#{ leader: joining }), "log.not_a_participant");
    let index = next_index();

    let job = log.reconfigure(#{ leader: followers[0], add: [joining], remove: [followers[1]] });
    job.wait_until_finished();

    assert::equal(writes(index, `Target/ToDo/${job.id}`)[0].values()[0]["new"], #{
        type: "reconfigureReplicatedLog",
        database: "shop",
        logId: log.id,
        jobId: job.id,
        operations: [
            #{ operation: "add-participant", participant: joining.id },
            #{ operation: "remove-participant", participant: followers[1].id },
            #{ operation: "set-leader", participant: followers[0].id },
        ],
    });
    assert::equal(log.read().current.supervision.targetVersion, 2);
    assert::equal(log.leader(), followers[0]);
    assert(joining in log.participants() && followers[1] !in log.participants());
    assert(job in jobs::all());
    log.drop();
}

/// Spec: MD94
fn test_a_shard_moves_and_its_leader_resigns() {
    let orders = db::create("moving", #{ replicationFactor: 2 });
    let shard = orders.shards()[0];
    let follower = shard.followers()[0];
    let joining = spare([shard.leader(), follower]);
    let list = `Plan/Collections/shop/${orders.id}/shards/${shard.name}`;

    for options in [#{ to: shard.leader() }, #{ from: joining, to: follower }, #{ from: follower, to: follower }] {
        assert::throws(|| jobs::move_shard(shard, options), "change.refused");
    }
    jobs::move_shard(shard, #{ to: joining }).wait_until_finished();
    assert::equal(agency::current().get(list), [joining.id, follower.id]);

    jobs::resign_leadership(joining.short_name).wait_until_finished();
    assert::equal(agency::current().get(list), [follower.id, joining.id]);
    orders.drop();
}

fn test_an_aborted_move_fails_and_leaves_the_shard_in_place() {
    let orders = db::create("staying", #{ replicationFactor: 1 }, #{ database: "_system" });
    let shard = orders.shards()[0];
    let leader = shard.leader();

    // The move cannot finish while its destination is suspended.
    let destination = spare([leader]);
    destination.suspend();
    let job = jobs::move_shard(shard, #{ to: destination });
    errors::finally(|| job.abort(), || servers::revive_all());
    assert::equal([job.state(), shard.leader()], ["Failed", leader]);

    job.abort();
    assert::equal(job.state(), "Failed");
    orders.drop();
}

fn test_other_jobs_cannot_be_aborted() {
    let log = logs::create();
    servers::set_maintenance(true);
    let job = log.reconfigure(#{ leader: log.followers()[0] });
    assert::throws(|| job.abort(), "change.refused");

    servers::set_maintenance(false);
    job.wait_until_finished();
    log.drop();
}

/// Spec: M62, M63, Z1
fn test_all_logs_of_a_collection_get_a_new_term() {
    let orders = db::create("orders", #{ numberOfShards: 3, replicationFactor: 3, writeConcern: 2 });
    let logs = recovery::logs_of("orders");
    let group = agency::current().get(`Plan/Collections/shop/${orders.id}/groupId`);
    let sheaves = agency::current().get(`Plan/CollectionGroups/shop/${group}/shardSheaves`);
    assert::equal(logs.map(|log| log.id), sheaves.map(|sheaf| sheaf.replicatedLog));
    assert::throws(|| logs[0].drop(), "log.unsupported");
    let terms = logs.map(|log| log.term());
    let targets = logs.map(|log| log.read().target);

    let start = next_index();
    recovery::recover(orders);

    let elections = writes(start, `Plan/ReplicatedLogs/shop/${logs[0].id}`)[0];
    assert(logs.all(|log| `/arango/Plan/ReplicatedLogs/shop/${log.id}` in elections));
    for (log, index) in logs {
        assert::equal(log.read().target, targets[index]);
        assert(log.read().current.leader.term > terms[index]);
    }
    orders.drop();
}

/// Spec: Z2
fn test_a_failed_leader_is_replaced_and_stays_removed() {
    let agency = agency::current();
    let log = logs::create(#{}, #{ leader: cluster::current().add_dbserver() });
    let leader = log.leader();

    // The failover is over before the wait for it begins.
    leader.suspend();
    log.wait_until_ready();
    assert(logs::get(log.id).wait_for_failover(leader) != leader);

    log.remove_participant(leader);
    leader.remove();
    assert(agency.exists(`Target/RemovedServers/${leader.id}`));

    // Three heartbeats do not bring it back.
    leader.resume();
    time::sleep(3);
    for path in ["Supervision/Health", "Plan/DBServers", "Current/DBServers", "Current/ServersKnown"] {
        assert(!agency.exists(`${path}/${leader.id}`), path);
    }
    leader.kill();
    assert::throws(|| leader.wait_until_healthy(), "cluster.unknown_server");
    log.drop();
}

fn test_a_malformed_queued_job_does_not_fail_a_change_of_its_log() {
    let log = logs::create();
    let follower = log.followers()[0];
    let job = #{ type: "reconfigureReplicatedLog", database: "shop", logId: log.id, jobId: "1" };
    servers::set_maintenance(true);

    let malformed = [7, #{}, #{ operation: "remove-participant" }];
    for rest in [#{}, #{ operations: 7 }, #{ operations: malformed }] {
        agency::current().set("Target/ToDo/1", job + rest);
        agency::current().remove(`Target/ToDo/${log.reconfigure(#{ leader: follower }).id}`);
    }

    agency::current().remove("Target/ToDo/1");
    servers::set_maintenance(false);
    log.drop();
}

fn test_a_job_is_not_finished_while_its_leader_cannot_take_over() {
    let log = logs::create();
    let follower = log.followers()[0];
    servers::set_maintenance(true);
    let job = log.reconfigure(#{ leader: follower });
    log.set_flags(follower, #{ allowedAsLeader: false }, #{ wait: false });
    assert::throws(|| log.reconfigure(#{ leader: follower }), "argument.invalid");
    assert::throws(|| log.set_flags(follower, #{ allowedAsLeader: () }), "argument.type");

    servers::set_maintenance(false);
    assert::throws(|| job.wait_until_finished(#{ timeout: 5 }), "wait.timeout");

    log.set_flags(follower, #{ allowedAsLeader: true });
    job.wait_until_finished();
    assert(job in jobs::all(#{ state: "Finished" }) && job !in jobs::all(#{ state: ["ToDo", "Failed"] }));
    log.drop();
}

fn test_the_logs_of_an_unknown_database_are_an_error() {
    assert::throws(|| logs::all(#{ database: "typo" }), "argument.invalid");
}

fn test_an_election_that_cannot_succeed_is_not_started() {
    let log = logs::create(#{ replicationFactor: 2, writeConcern: 1 });
    log.set_flags(log.followers()[0], #{ allowedAsLeader: false });

    assert::throws(|| log.bump_term(), "argument.invalid");
    log.append(1);
    log.drop();
}

fn test_a_change_waits_for_a_server_that_is_back_but_still_recorded_as_failed() {
    for change in [
        |log, other| log.remove_participant(other),
        |log, other| log.reconfigure(#{ remove: [other] }).wait_until_finished(),
        |log, other| log.bump_term(),
    ] {
        let log = logs::create(#{ writeConcern: 2 });
        let followers = log.followers();
        log.set_flags(followers[1], #{ allowedAsLeader: false });
        followers[0].suspend();
        followers[0].wait_until_failed();
        assert::throws(|| change.call(log, followers[1]), "argument.invalid");

        followers[0].resume();
        change.call(log, followers[1]);
        log.drop();
        cluster::current().wait_until_healthy();
    }
}

fn test_a_failed_server_is_not_appointed_as_the_leader() {
    let log = logs::create();
    let follower = log.followers()[0];
    follower.suspend();
    follower.wait_until_failed();
    assert::throws(|| log.set_leader(follower), "argument.invalid");
    assert::throws(|| log.reconfigure(#{ leader: follower }), "argument.invalid");
    assert::throws(|| logs::create(#{}, #{ leader: follower }), "argument.invalid");

    follower.resume();
    log.set_leader(follower);
    log.drop();
}

fn test_a_creation_waits_for_a_server_that_is_back_but_still_recorded_as_failed() {
    let servers = cluster::current().servers("dbserver");
    let create = || logs::create(#{ replicationFactor: servers.len() });
    servers[0].suspend();
    servers[0].wait_until_failed();
    assert::throws(create, "cluster.not_enough_servers");

    servers::set_maintenance(true);
    servers[0].resume();
    assert::throws(create, "cluster.not_enough_servers");

    servers::set_maintenance(false, #{ wait: false });
    create.call().drop();
}

/// Spec: M52
fn test_a_creation_with_a_failed_participant_needs_a_healthy_leader_and_enough_others() {
    let all = cluster::current().servers("dbserver");
    let failed = all[0];
    let options = #{ servers: all.extract(0, 3) };
    failed.suspend();
    failed.wait_until_failed();

    let before = logs::all();
    for more in [#{}, #{ leader: failed }, #{ plan_only: true }] {
        let error = assert::throws(|| logs::create(#{}, options + more), "argument.invalid");
        assert::matches(error.message, `${failed} is FAILED.* leader: "(${all[1].name}|${all[2].name})"`);
    }
    for more in [#{}, #{ leader: all[1] }, #{ leader: all[1], plan_only: true }] {
        let error = assert::throws(|| logs::create(#{ writeConcern: 3 }, options + more), "argument.invalid");
        assert::contains(error.message, "writeConcern needs 3");
    }
    assert::equal(logs::all(), before);

    // The supervision would choose another first leader for each of three consecutive ids.
    let named = #{ leader: all[1] };
    for more in [named, named, named, #{ plan_only: true, servers: [all[1], failed, all[2]] }] {
        let log = logs::create(#{ softWriteConcern: 3 }, options + more);
        log.append(1);
        log.drop();
    }
    logs::create(#{ writeConcern: 3 }, options + #{ wait: false }).drop();

    failed.resume();
    logs::create(#{}, options).drop();
    cluster::current().wait_until_healthy();
}

fn test_a_new_term_waits_for_the_election_of_the_last_one() {
    let log = logs::create();
    let term = log.term();
    log.bump_term(#{ wait: false });
    log.bump_term();
    assert(log.term() >= term + 4);
    log.drop();
}

fn test_a_log_that_stays_unready_gets_its_term_anyway_and_the_error_advises_another() {
    let log = logs::create();
    servers::set_maintenance(true);
    log.bump_term(#{ wait: false });
    let term = log.term();

    let error = assert::throws(|| log.bump_term(#{ timeout: 9 }), "wait.timeout");
    assert::equal([log.term(), error.context.outcome], [term + 1, "changed"]);
    assert::contains(error.message, "call bump_term");
    servers::set_maintenance(false);
    log.drop();
}

fn test_a_new_term_is_later_than_one_that_was_confirmed_and_overwritten() {
    let log = logs::create();
    let former = log.read().plan;
    log.bump_term();
    let confirmed = log.term();
    log.update_plan(|plan| former);

    log.bump_term();
    assert(log.term() > confirmed);
    log.append(1);
    log.drop();
}

fn test_the_error_for_several_overwritten_terms_advises_a_new_one_for_each() {
    let all = [logs::create(), logs::create(), logs::create()];
    let plans = all.map(|log| log.read().plan);
    logs::bump_terms(all);
    let written = all.map(|log| log.term());
    for index in [0, 2] {
        all[index].update_plan(|plan| plans[index]);
    }

    let error = assert::throws(|| terms::check_kept(model::read(cluster::current()), all, written));
    let names = [`shop/${all[0].id}`, `shop/${all[2].id}`];
    assert::equal(error.kind, "log.term_overwritten");
    assert::contains(error.message, `logs::bump_terms(${json::stringify(names)})`);

    logs::bump_terms(names);
    for log in all {
        log.append(1);
        log.drop();
    }
}

fn test_several_logs_get_their_new_terms_in_one_transaction() {
    let both = [logs::create(), logs::create()];
    let terms = both.map(|log| log.term());
    for slip in [both[0].id, "shop", "shop/x", "/1", ()] {
        assert::throws(|| logs::bump_terms([both[0], slip]), "argument.invalid");
    }
    assert::throws(|| logs::bump_terms(both[0]), "argument.type");
    assert::throws(|| logs::bump_terms([both[0], "shop/1"]), "log.not_found");
    logs::bump_terms([]);
    assert::equal(both.map(|log| log.term()), terms);

    let start = next_index();
    logs::bump_terms([both[0], `shop/${both[1].id}`]);

    let first = writes(start, `Plan/ReplicatedLogs/shop/${both[0].id}`)[0];
    assert(`/arango/Plan/ReplicatedLogs/shop/${both[1].id}` in first);
    for (log, index) in both {
        assert(log.read().current.leader.term > terms[index]);
        log.drop();
    }
}

fn test_the_timeout_for_a_stalled_log_advises_a_new_term_of_all_that_lag() {
    let servers = cluster::current().servers("dbserver").extract(0, 3);
    let both = [logs::create(#{}, #{ servers: servers }), logs::create(#{}, #{ servers: servers })];
    let plans = both.map(|log| log.read().plan);
    logs::bump_terms(both);
    for (log, index) in both {
        log.update_plan(|plan| plans[index]);
    }

    let error = assert::throws(|| both[0].wait_until_ready(#{ timeout: 25 }), "wait.timeout");
    let names = both.map(|log| `shop/${log.id}`);
    assert::contains(error.message, "logs::bump_terms(");
    assert(names.all(|name| `"${name}"` in error.message), error.message);

    logs::bump_terms(names);
    for log in both {
        log.append(1);
        log.drop();
    }
}

fn test_a_new_term_without_a_target_has_the_present_reboot_id() {
    let log = logs::create(#{}, #{ plan_only: true });
    let reboot_id = log.leader().bump_reboot_id();

    log.bump_term(#{ wait: false });
    assert::equal(log.read().plan.currentTerm.leader.rebootId, reboot_id);
    log.drop();
}

fn test_a_cluster_is_not_healthy_while_a_log_has_no_leader() {
    let log = logs::create();
    cluster::current().wait_until_healthy();
    servers::set_maintenance(true);
    log.bump_term(#{ wait: false });

    let error = assert::throws(|| cluster::current().wait_until_healthy(#{ timeout: 5 }), "wait.timeout");
    assert::contains(error.message, `${log}`);
    servers::set_maintenance(false);
    log.drop();
}
