// Run this with `agencysh test tests/scenarios/agency_failover_test.rhai`.
//
// Four processes increment one counter while agents are suspended and killed. Each value is returned exactly once.

/// The workers are processes, which need real ports.
fn cluster() {
    #{ backend: "embedded", agents: 3 }
}

/// Increments of each worker.
fn increments() {
    50
}

fn tear_down(name) {
    servers::revive_all();
    agency::current().remove("Test");
}

/// The program for workers; the one that runs this script, unless an option or `AGENCYSH_PROGRAM` names another.
fn program() {
    let own = "/proc/self/exe";
    env::options().program ?? env::get("AGENCYSH_PROGRAM") ?? if fs::exists(own) { own } else { "agencysh" }
}

/// Starts a process that increments the counter and writes the values to a file.
fn start_worker(file) {
    let code = `
        let agency = agency::current();
        let all = [];
        for n in 0..${increments()} {
            all.push(agency.increment("Test/counter") - 1);
            time::sleep(0.05);
        }
        print(json::stringify(all));
        ()`;

    let arguments = [];
    for agent in cluster::current().servers("agent") {
        arguments += ["--endpoint", agent.endpoint];
    }

    let options = #{ stdout: #{ file: file }, stderr: #{ file: file + ".err" } };
    process::start(program(), arguments + ["eval", code], options).pid
}

fn wait_for_count(minimum) {
    wait::poll(|| (agency::current().get("Test/counter") ?? 0) >= minimum, #{ label: `the count ${minimum}` });
}

/// Waits until an agent other than `old` is the leader, and returns it.
fn wait_for_successor(old) {
    wait::poll(|| cluster::current().leader() != old, #{ label: `a leader other than ${old}` });
    cluster::current().leader()
}

/// Spec: Z5
fn test_counting_continues_while_leaders_fail() {
    let agency = agency::current();
    let folder = fs::temp_dir();
    let files = [0, 1, 2, 3].map(|n| `${folder}/agencysh-${process::id()}-${random::alphanumeric(8)}-${n}`);
    let workers = files.map(|file| start_worker(file));
    wait_for_count(50);

    let first = cluster::current().leader();
    first.suspend();
    // The workers may be done already.
    wait_for_count(min(agency.get("Test/counter") + 1, 4 * increments()));

    let second = wait_for_successor(first);
    first.resume();
    second.kill();
    wait_for_successor(second);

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
    assert::equal(agency.get("Test/counter"), 4 * increments());
}

/// Spec: Z5
fn test_a_call_ends_in_time_when_no_agent_responds() {
    let agency = agency::current();
    agency.set("Test/counter", 0);
    for agent in cluster::current().servers("agent") {
        agent.suspend();
    }

    let is_unavailable = || {
        try {
            agency.get("Test/counter", #{ timeout: 0.5 });
            return "an agent responds";
        } catch {
            return true;
        }
    };
    wait::poll(is_unavailable, #{ label: "no agent responds" });

    let start = time::monotonic();
    let error = assert::throws(|| agency.increment("Test/counter", #{ timeout: 3 }));
    let elapsed = time::monotonic() - start;
    assert(error.kind in ["agency.timeout", "agency.no_leader"], error.kind);
    // The limit is the timeout plus that of one request.
    assert(elapsed < 3.0 + 10.0, `after ${elapsed} s`);
}
