// agencysh test scripts/scenarios/agency_failover_test.rhai
//
// Four processes increment one counter while agents are suspended and killed. Each value is returned exactly once.

import "agency_agents" as agents;
import "agency_manager" as am;
import "assert" as assert;
import "wait" as wait;

/// The workers are processes, which need real ports.
fn cluster() {
    #{ backend: "embedded", agents: 3 }
}

/// Increments of each worker.
fn increments() {
    50
}

fn tear_down(name) {
    let m = am::current();
    for agent in m.cluster.instances("agent") {
        if agent.state == "suspended" {
            agent.resume();
        } else if agent.state != "running" {
            agent.restart();
        }
    }

    agents::wait_ready(m);
    am::remove_at(m, "Test");
}

/// The program for workers; the one that runs this script, unless an option or `AGENCYSH_PROGRAM` names another.
fn program() {
    let own = "/proc/self/exe";
    env::options().program ?? env::get("AGENCYSH_PROGRAM") ?? if fs::exists(own) { own } else { "agencysh" }
}

/// Starts a process that increments the counter and writes the values to a file.
fn start_worker(m, file) {
    let code = `
        import "agency_manager" as am;
        let m = am::current();
        let all = [];
        for n in 0..${increments()} {
            all.push(am::cas_add(m, "Test/counter", 1));
            time::sleep(0.05);
        }
        print(json::stringify(all));
        ()`;

    let arguments = [];
    for agent in m.cluster.instances("agent") {
        arguments += ["--endpoint", agent.endpoint];
    }

    let options = #{ stdout: #{ file: file }, stderr: #{ file: file + ".err" } };
    process::start(program(), arguments + ["eval", code], options).pid
}

fn wait_count(m, min) {
    let is_reached = || {
        let count = am::get_at(m, "Test/counter") ?? 0;
        if count >= min { true } else { `the counter is ${count}` }
    };
    wait::wait_for(is_reached, #{ watch: ["Test/counter"], agency: m, label: `counter ${min}`, timeout: 60 });
}

/// Waits until an agent other than `old` is leader.
fn wait_other_leader(m, old) {
    let is_replaced = || {
        let leader = agents::leader(m, #{ timeout: 5 });
        if leader == old { `${old} is leader` } else { true }
    };
    wait::wait_for(is_replaced, #{ label: `a leader other than ${old}`, timeout: 60 });
    agents::leader(m)
}

fn instance_of(m, id) {
    let agent = agents::agents(m).find(|agent| agent.id == id);
    m.cluster.find(agent.endpoint)
}

fn test_z5_counting_continues_while_leaders_fail() {
    let m = am::current();
    let folder = fs::temp_dir();
    let files = [0, 1, 2, 3].map(|n| `${folder}/agencysh-${process::id()}-${random::alphanumeric(8)}-${n}`);
    let workers = files.map(|file| start_worker(m, file));
    wait_count(m, 50);

    let first = agents::leader(m);
    let suspended = instance_of(m, first);
    suspended.suspend();
    let count = am::get_at(m, "Test/counter");
    // the workers may be done already
    wait_count(m, min(count + 1, 4 * increments()));

    let second = wait_other_leader(m, first);
    suspended.resume();
    instance_of(m, second).kill();
    let third = wait_other_leader(m, second);
    assert::not_equal(third, second);

    let all = [];
    for i in 0..4 {
        let status = process::status(workers[i], #{ wait: true, timeout: 120 });
        assert::equal(status.exit, 0, `worker ${i}: ${fs::read(files[i] + ".err")}`);
        all += json::parse(fs::read(files[i]));
        fs::remove_file(files[i]);
        fs::remove_file(files[i] + ".err");
    }

    all.sort();
    let expected = [];
    for n in 0..4 * increments() {
        expected.push(n);
    }
    assert::equal(all, expected);
    assert::equal(am::get_at(m, "Test/counter"), 4 * increments());
}

fn test_z5_a_call_ends_in_time_when_no_agent_responds() {
    let m = am::current();
    am::set_at(m, "Test/counter", 0);
    for agent in m.cluster.instances("agent") {
        agent.suspend();
    }

    let is_unavailable = || {
        try {
            am::get_at(m, "Test/counter", (), #{ timeout: 0.5 });
            return "an agent responds";
        } catch {
            return true;
        }
    };
    wait::wait_for(is_unavailable, #{ label: "no agent responds" });

    let start = time::monotonic();
    let error = assert::throws(|| am::cas_add(m, "Test/counter", 1, #{ timeout: 3 }));
    let elapsed = time::monotonic() - start;
    assert::is_true(error.kind in ["agency.timeout", "agency.no_leader"], error.kind);
    // the timeout, and that of one request
    assert::is_true(elapsed < 3.0 + 10.0, `after ${elapsed} s`);
}
