//! In real time, each kind of wait lets other tasks run. In each test, only another task can end the wait.

fn cluster() { #{ backend: "embedded", agents: 1 } }

/// Calls `wait`, and `release` once that has begun.
private fn released(wait, release) {
    task::all([wait, || { time::sleep(0.05); release.call(); }])[0]
}

fn test_two_tasks_make_the_first_request() {
    assert::equal(task::all([|| agency::get("x"), || agency::get("x")]), [(), ()]);
}

fn test_requests() {
    let agent = cluster::leader();
    let large = "";
    large.pad(8_000_000, "x");
    for request in [|| agency::get("x"), || agency::transient([[#{ "/x": large }]]), || agency::health()] {
        agent.suspend();
        let is_resumed = cell::create(false);
        assert(released(|| { request.call(); is_resumed.get() }, || { is_resumed.set(true); agent.resume(); }));
    }
}

fn test_a_watch() {
    assert(released(|| agency::watch("flag", |flag| flag == true), || agency::set("flag", true)));
}

fn test_the_pipes_and_the_end_of_a_process() {
    let pid = process::start("cat", [], #{ stdin: "pipe", stdout: "pipe" }).pid;
    assert::equal(released(|| process::read_pipe(pid, 2), || process::write_pipe(pid, "hi")), "hi");
    assert::equal(released(|| process::status(pid, #{ wait: true }), || process::close_pipe(pid, "write")).exit, 0);
}

fn test_a_process_whose_output_is_captured() {
    let pipe = fs::join(fs::temp_dir(), "pipe");
    process::run("mkfifo", [pipe]);
    assert::equal(released(|| process::run("cat", [pipe], #{ capture: true }), || fs::write(pipe, "hi")).stdout, "hi");
}

fn test_a_write_does_not_overtake_its_cleanup() {
    let agent = cluster::leader();
    agency::set("x", 0);
    for round in 0..5 {
        agent.suspend();
        let tasks = [
            || errors::finally(|| agency::set("lock", true), || agency::remove("lock")),
            || errors::finally(|| time::sleep(60), || { time::sleep(0.01); agent.resume(); }),
            || { time::sleep(0.01); throw "broken"; },
        ];
        assert::throws(|| task::all(tasks), "script.thrown");
        assert(!agency::exists("lock"));
    }
}
