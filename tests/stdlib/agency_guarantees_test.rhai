//! Runs every operation of the agency manager without a quorum, across an election, and under a deadline.

if cluster::current().backend != "simulated" {
    test::skip("these tests measure simulated time");
}

fn cluster() { #{ agents: 3, dbservers: 4, coordinators: 1 } }

// These send no request, or are themselves the faults and the life cycle of a cluster.
const NOT_OPERATIONS = #{
    agency: ["connect", "current", "endpoints", "with_velocypack"],
    agents: ["credentials_in"],
    cluster: [
        "adopt", "agency", "capabilities", "check_alive", "current", "cut", "delay", "heal", "launch",
        "lose_responses", "partition", "run_tool", "shutdown", "snapshot", "start_tool", "stop_tool", "wait_tool",
    ],
    nemesis: ["run", "schedule"],
    server: ["kill", "log_tail", "power_off", "resume", "state", "status", "stop", "suspend"],
};

// How often a call may have taken effect, by the `outcome` of its error.
const EFFECTS = #{ unchanged: [0], changed: [1], unknown: [0, 1] };

/// Returns the table. Each row is `[name, call, traits?]`, and `call` gets a fixture `it` and the options. The traits:
///
/// * `effect`: returns a number that the call raises by one, or a condition that it makes true.
/// * `before`: prepares the fixture.
/// * `local`: the call needs no agency.
/// * `all_agents`: it needs every agent, or starts a server that may ask any. Its election comes from a restart.
/// * `overrun`: the seconds by which it may outlast its timeout, if that is more than 0.5.
/// * `deadlines`: further moments at which it is cut short.
fn operations() { agency_operations() + log_operations() + job_operations() + server_operations() }

fn agency_operations() {
    let counts = #{ effect: |it| it.agency.get("Test/count") };
    let grows = #{ effect: |it| it.agency.get("Test/list").len() };
    let shrinks = #{ effect: |it| -it.agency.get("Test/list").len() };
    let count_up = #{ "Test/count": #{ op: "increment" } };
    [
        ["agency::get", |it, options| it.agency.get("Test", options)],
        ["agency::read", |it, options| it.agency.read("Test", options)],
        ["agency::tree", |it, options| it.agency.tree("Test", options)],
        ["agency::read_tree", |it, options| it.agency.read_tree("Test", options)],
        ["agency::exists", |it, options| it.agency.exists("Test", options)],
        ["agency::config", |it, options| it.agency.config(options)],
        ["agency::state", |it, options| it.agency.state(options)],
        ["agency::leader", |it, options| it.agency.leader(options)],
        ["agency::agents", |it, options| it.agency.agents(options)],
        ["agency::health", |it, options| it.agency.health(options)],
        ["agency::request", |it, options| it.agency.request("GET", "/_api/agency/stores", options)],
        ["agency::inquire", |it, options| it.agency.inquire("id", options)],
        ["agency::preview", |it, options| it.agency.preview([[count_up]], options)],
        ["agency::transient", |it, options| it.agency.transient([["Test"]], options)],
        ["agency::poll", |it, options| it.agency.poll(0, options), #{ overrun: 1.5 }],
        ["agency::watch", |it, options| it.agency.watch("Test", |value| true, options)],
        ["agency::wait_until", |it, options| it.agency.wait_until("Test", |value| true, options)],
        ["agency::write", |it, options| it.agency.write([[count_up]], options), counts],
        ["agency::transact", |it, options| it.agency.transact([[count_up]], options), counts],
        ["agency::increment", |it, options| it.agency.increment("Test/count", options), counts],
        ["agency::update", |it, options| it.agency.update("Test/count", |count| count + 1, options), counts],
        ["agency::cas", |it, options| assert(it.agency.cas("Test/count", 0, 1, options)), counts],
        ["agency::set", |it, options| it.agency.set("Test/count", 1, options), counts],
        ["agency::remove", |it, options| it.agency.remove("Test", options), #{
            effect: |it| !it.agency.exists("Test"),
        }],
        ["agency::push", |it, options| it.agency.push("Test/list", 4, options), grows],
        ["agency::prepend", |it, options| it.agency.prepend("Test/list", 0, options), grows],
        ["agency::pop", |it, options| it.agency.pop("Test/list", options), shrinks],
        ["agency::shift", |it, options| it.agency.shift("Test/list", options), shrinks],
        ["agency::erase", |it, options| it.agency.erase("Test/list", 2, options), shrinks],
        ["agency::replace", |it, options| it.agency.replace("Test/list", 1, 2, options), #{
            effect: |it| it.agency.get("Test/list")[0],
        }],
        ["agency::unique_id", |it, options| it.agency.unique_id(options)],
        ["state::update", |it, options| state::update(count_up, options), counts],
        ["agents::wait_until_ready", |it, options| agents::wait_until_ready(options), #{ all_agents: true }],
        ["agents::elect_new_leader", |it, options| agents::elect_new_leader(options), #{ all_agents: true }],
    ]
}

fn log_operations() {
    let members = |it| it.log.read().target.participants;
    let longer_trace = |target| {
        target.supervision.maxActionsTraceLength += 1;
        target
    };
    let next_generation = |plan| {
        plan.participantsConfig.generation += 1;
        plan
    };
    [
        ["logs::all", |it, options| logs::all(options)],
        ["logs::get", |it, options| logs::get(it.log.id, options)],
        ["logs::of_shard", |it, options| logs::of_shard(it.shard, options)],
        ["recovery::logs_of", |it, options| recovery::logs_of("orders", options)],
        ["log::read", |it, options| it.log.read(options)],
        ["log::term", |it, options| it.log.term(options)],
        ["log::leader", |it, options| it.log.leader(options)],
        ["log::followers", |it, options| it.log.followers(options)],
        ["log::participants", |it, options| it.log.participants(options)],
        ["log::flags", |it, options| it.log.flags("DBServer0002", options)],
        ["log::commit_failure", |it, options| it.log.commit_failure(options)],
        ["log::entry", |it, options| it.log.entry(1, options)],
        ["log::wait_until", |it, options| it.log.wait_until(|state| true, options)],
        ["log::wait_until_ready", |it, options| it.log.wait_until_ready(options)],
        ["log::wait_for_failover", |it, options| it.log.wait_for_failover("DBServer0002", options)],
        ["logs::create", |it, options| logs::create(#{}, options), #{ effect: |it| logs::all().len() }],
        ["log::drop", |it, options| it.log.drop(options), #{ effect: |it| -logs::all().len() }],
        ["log::append", |it, options| it.log.append("coin", options), #{ effect: |it| coins_in(it.log) }],
        ["log::add_participant", |it, options| it.log.add_participant("DBServer0004", options), #{
            effect: |it| members.call(it).len(),
        }],
        ["log::remove_participant", |it, options| it.log.remove_participant(it.server, options), #{
            effect: |it| -members.call(it).len(),
        }],
        ["log::set_flags", |it, options| it.log.set_flags(it.server, #{ forced: true }, options), #{
            effect: |it| members.call(it)[it.server.id].forced,
        }],
        ["log::set_leader", |it, options| it.log.set_leader(it.server, options), #{
            effect: |it| it.log.read().target.leader == it.server.id,
        }],
        ["log::update_target", |it, options| it.log.update_target(longer_trace, options), #{
            effect: |it| it.log.read().target.supervision.maxActionsTraceLength,
        }],
        ["log::update_plan", |it, options| it.log.update_plan(next_generation, options), #{
            effect: |it| it.log.read().plan.participantsConfig.generation,
        }],
        ["log::bump_term", |it, options| it.log.bump_term(options), #{
            before: |it| it.log.set_leader(()),
            effect: |it| elections_in(it.log),
        }],
        ["recovery::recover", |it, options| recovery::recover("orders", options), #{
            effect: |it| elections_in(logs::of_shard(it.shard)),
        }],
    ]
}

fn job_operations() {
    // The jobs that the supervision starts for another one have a hyphen in their id.
    let starts = #{ effect: |it| jobs::all().filter(|job| "-" !in job.id).len() };
    [
        ["jobs::all", |it, options| jobs::all(options)],
        ["jobs::get", |it, options| jobs::get(it.job.id, options)],
        ["job::abort", |it, options| it.job.abort(options)],
        ["job::read", |it, options| it.job.read(options)],
        ["job::state", |it, options| it.job.state(options)],
        ["job::wait_until_finished", |it, options| it.job.wait_until_finished(options)],
        ["log::reconfigure", |it, options| it.log.reconfigure(options + #{ leader: it.server }), starts],
        ["jobs::move_shard", |it, options| jobs::move_shard(it.shard, options + #{ to: it.other }), starts],
        ["jobs::resign_leadership", |it, options| jobs::resign_leadership("DBServer0004", options), starts],
        ["jobs::clean_out", |it, options| jobs::clean_out("DBServer0004", options), starts],
    ]
}

fn server_operations() {
    let local = #{ local: true };
    let all_agents = #{ all_agents: true };
    let reboots = #{ effect: |it| it.server.reboot_id() };
    let settings = #{ supervision_delay_add_follower: 0 };
    [
        ["cluster::servers", |it, options| it.cluster.servers(options), local],
        ["cluster::find", |it, options| it.cluster.find("DBServer0003", options), local],
        ["cluster::leader", |it, options| it.cluster.leader(options)],
        ["cluster::shard", |it, options| it.cluster.shard(it.shard.name, options)],
        ["cluster::shards", |it, options| it.cluster.shards("orders", "shop", options)],
        ["cluster::diverged_shards", |it, options| it.cluster.diverged_shards("orders", "shop", options)],
        ["cluster::wait_until_healthy", |it, options| it.cluster.wait_until_healthy(options), all_agents],
        ["cluster::configure_agents", |it, options| it.cluster.configure_agents(settings, options), local],
        ["cluster::set_log_level", |it, options| it.cluster.set_log_level((), "agency", "info", options), local],
        ["shard::leader", |it, options| it.shard.leader(options)],
        ["shard::followers", |it, options| it.shard.followers(options)],
        ["shard::wait_until_in_sync", |it, options| it.shard.wait_until_in_sync(options)],
        ["shard::wait_for_failover", |it, options| it.shard.wait_for_failover(it.other, options)],
        ["server::health", |it, options| it.server.health(options)],
        ["server::reboot_id", |it, options| it.server.reboot_id(options)],
        ["server::wait_until_healthy", |it, options| it.server.wait_until_healthy(options)],
        ["server::request", |it, options| it.server.request("GET", "/_api/version", options), local],
        ["server::supports_fail_points", |it, options| it.server.supports_fail_points(options), local],
        ["server::fail_points", |it, options| it.server.fail_points(options), local],
        ["server::fail_at", |it, options| it.server.fail_at("SynchronizeShard::disable", options), local],
        ["server::clear_fail_at", |it, options| it.server.clear_fail_at(options), local],
        ["server::bump_reboot_id", |it, options| it.server.bump_reboot_id(options), reboots],
        ["servers::set_maintenance", |it, options| servers::set_maintenance(true, options), #{
            effect: |it| it.agency.exists("Supervision/Maintenance"),
        }],
        ["servers::rolling_restart", |it, options| servers::rolling_restart(options), reboots + all_agents + #{
            deadlines: [1.5, 2, 3, 5, 8, 10, 12, 14],
        }],
        ["server::wait_until_failed", |it, options| it.server.wait_until_failed(options), #{
            before: |it| it.server.suspend(),
        }],
        ["server::remove", |it, options| it.cluster.find(it.newcomer).remove(options), #{
            before: |it| it.cluster.add_dbserver().kill(),
            effect: |it| -it.agency.get("Plan/DBServers").len(),
        }],
        ["cluster::add_dbserver", |it, options| it.cluster.add_dbserver(options), all_agents + #{
            effect: |it| it.cluster.servers().len(),
        }],
        ["server::restart", |it, options| it.server.restart(options), reboots + all_agents],
        ["servers::revive_all", |it, options| servers::revive_all(options), local + #{
            before: |it| it.server.suspend(),
        }],
    ]
}

fn coins_in(log) {
    let entries = log.leader().request("GET", `/_db/shop/_api/log/${log.id}/tail`).body;
    entries.split("coin").len() - 1
}

/// An election takes two terms.
fn elections_in(log) {
    log.wait_until_ready();
    log.term() / 2
}

fn set_up_all() {
    db::create_database("shop", #{ replicationVersion: "2" });
    db::use_database("shop");
    db::create("orders", #{ replicationFactor: 1 });
    jobs::resign_leadership("dbserver4").wait_until_finished();
}

fn tear_down_all() {
    db::use_database("_system");
    db::drop_database("shop");
}

/// Replaces the logs of earlier operations by a new one.
fn new_log() {
    for log in logs::all().filter(|log| log.read().target.properties.implementation.type == "black-hole") {
        log.drop();
    }
    logs::create(#{}, #{ servers: ["dbserver1", "dbserver2", "dbserver3"], leader: "dbserver1" })
}

fn reset_keys() { state::update(#{ "Test": #{ count: 0, list: [1, 2, 3] }, "Target/CleanedServers": [] }); }

fn fixture() { fixture(()) }

/// Undoes what earlier operations have done, and returns the handles for the next one, with `log` or a new log.
fn fixture(log) {
    let cluster = cluster::current();
    let agency = cluster.agency();
    let shard = cluster.shards("orders", "shop")[0];

    servers::set_maintenance(false, #{ wait: false });
    servers::revive_all();
    wait::poll(|| jobs::all(#{ state: ["ToDo", "Pending"] }).is_empty());
    reset_keys();

    let leader = shard.leader();
    #{
        cluster: cluster,
        agency: agency,
        shard: shard,
        server: cluster.find("dbserver2"),
        other: cluster.servers("dbserver").find(|server| server != leader),
        newcomer: `dbserver${agency.get("Target/LatestDBServerId") + 1}`,
        job: jobs::all(#{ state: "Finished" })[0],
        log: log ?? new_log(),
    }
}

/// Returns the fixture for the run after `operation`. It renews only what that may have changed, as a new log is slow.
fn fixture_after(operation, it) {
    if operation.effect == () && operation.before == () {
        return it;
    }
    switch operation.name.split("::")[0] {
        "agency" | "state" => {
            reset_keys();
            it
        }
        "log" | "logs" => fixture(),
        _ => fixture(it.log),
    }
}

/// Calls `check` with each row of the table, as a map, and with a fixture for it.
fn for_each_operation(check) {
    let it = fixture();
    for row in operations() {
        let operation = #{ name: row[0], run: row[1] } + (row.get(2) ?? #{});
        check.call(operation, it);
        it = fixture_after(operation, it);
    }
}

fn effect_of(operation, it) {
    let effect = if operation.effect != () { call(operation.effect, it) };
    if type_of(effect) == "bool" { if effect { 1 } else { 0 } } else { effect }
}

/// Runs an operation within `disturb`, and checks that its effect is what it has reported. Returns its error or `()`.
fn checked_run(operation, it, options, disturb) {
    if operation.before != () {
        call(operation.before, it);
    }
    let before = effect_of(operation, it);

    let error = ();
    try { disturb.call(|| call(operation.run, it, options)); } catch (caught) { error = errors::normalize(caught); }

    if before != () {
        // A late request gets time to arrive.
        time::sleep(0.2);
        let possible = if error == () { [1] } else { global::EFFECTS[error.context.outcome ?? "unknown"] };
        assert(effect_of(operation, it) - before in possible, `${operation.name}: ${error}`);
    }
    error
}

fn test_the_table_has_every_operation() {
    let listed = operations().map(|row| row[0]);
    for owner in global::NOT_OPERATIONS.keys() {
        listed += global::NOT_OPERATIONS[owner].map(|name| `${owner}::${name}`);
    }

    // Another test keeps this list equal to the public API.
    let names = fs::read_lines(fs::join(env::script_dir(), "../../docs/reference/names.md"));
    names.retain(|name| regex::is_match(name, "^(agency(/[a-z]+)*|cluster|server|shard)::"));
    names = names.map(|name| name.split("/")[-1]);
    assert::equal(names.filter(|name| name !in listed), []);
    assert::equal(listed.filter(|name| name !in names), []);
}

fn test_without_a_quorum_an_operation_ends_by_its_timeout() {
    let it = fixture() + #{ newcomer: "dbserver2" };
    for agent in it.cluster.servers("agent") {
        agent.suspend();
    }

    for row in operations() {
        let start = time::monotonic();
        let error = ();
        try { call(row[1], it, #{ timeout: 2 }); } catch (caught) { error = errors::normalize(caught); }
        let seconds = time::monotonic() - start;

        let has_timed_out = seconds > 1.99 && regex::is_match(error?.kind ?? "", "timeout|no_leader|unknown_outcome");
        let has_succeeded = error == () && row.get(2)?.local == true;
        let is_right = seconds < 2 + (row.get(2)?.overrun ?? 0.5) && (has_timed_out || has_succeeded);
        assert::soft(|| assert(is_right, `${row[0]} after ${seconds} s: ${error}`));
    }
    servers::revive_all();
}

fn test_after_the_loss_of_the_quorum_the_error_has_the_outcome_and_the_cause() {
    let it = fixture();
    let leader = it.cluster.leader();
    for agent in it.cluster.servers("agent").filter(|agent| agent != leader) {
        agent.kill();
    }

    // The leader still accepts this write, and the client inquires about it for as long as it may.
    let start = time::monotonic();
    assert::throws(|| state::update(#{ "Test/count": 1 }, #{ timeout: 50 }), "agency.unknown_outcome");
    assert::equal((time::monotonic() - start).round(), 50);

    for round in 0..5 {
        let error = assert::throws(|| it.log.bump_term(#{ timeout: 2 }), "agency.no_leader");
        assert::equal(error.context.outcome, "unchanged");
    }
    servers::revive_all();
}

fn test_across_an_election_an_operation_takes_effect_once() {
    for_each_operation(|operation, it| {
        let leader = agents::wait_until_ready();
        let others = it.cluster.servers().filter(|server| server != leader);

        let error = checked_run(operation, it, #{}, |run| {
            if operation?.all_agents == true {
                leader.restart();
                run.call();
            } else if operation.effect != () {
                // For a moment, this leader still serves reads and accepts writes, but it can commit none of them.
                it.cluster.partition([[leader], others]);
                errors::finally(run, || cluster::current().heal());
            } else {
                leader.kill();
                errors::finally(run, || leader.restart());
            }
        });
        assert::soft(|| assert(error == () || error.context.outcome == "unknown", `${operation.name}: ${error}`));
    });
}

fn test_under_a_deadline_an_operation_restores_what_it_has_switched_off() {
    for_each_operation(|operation, first| {
        for (seconds, index) in [0.002, 0.3] + (operation.deadlines ?? []) {
            let it = if index > 0 { fixture_after(operation, first) } else { first };
            let error = checked_run(operation, it, #{}, |run| time::with_deadline(seconds, run));

            let note = `${operation.name} within ${seconds} s: ${error}`;
            assert(error == () || (error.kind == "deadline.script" && error.context.cleanup == ()), note);
            if operation.before == () && operation.name !in ["servers::set_maintenance", "server::restart"] {
                assert(!it.agency.exists("Supervision/Maintenance"), note);
                assert(it.cluster.servers().all(|server| server.state() == "running"), note);
            }
        }
    });
}
