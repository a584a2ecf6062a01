//! Three processes count under a lock, while the leading agent dies and a holder hangs beyond its lease.

fn cluster() { #{ agents: 3 } }

// Adds 100 to the count, which nothing but the lock protects. Its own progress is part of each transaction, so a
// worker can go on after any error. The first to see the count 100 suspends itself between its read and its write.
const WORKER = #"
    let agency = agency::current();
    let own = `Test/done/${process::id()}`;
    let count_up = |lock| {
        let count = agency.get("Test/count");
        let done = agency.get(own) ?? 0;
        if count == 100 && agency.cas("Test/sleeper", (), process::id()) {
            process::run("sh", ["-c", `kill -STOP ${process::id()}`]);
        }
        if done < 100 {
            let changes = [["Test/count", count + 1], [own, done + 1]].to_map();
            state::update(changes, #{ preconditions: locks::precondition(lock) });
        }
    };

    while agency.get(own) != 100 {
        try {
            locks::hold("Test/lock", count_up, #{ lease: 2 });
        } catch (error) {
            if error.kind !in ["agency.precondition_failed", "agency.unknown_outcome", "lock.lost"] { throw; }
        }
    }
"#;

fn test_no_increment_is_lost() {
    let agency = agency::current();
    agency.set("Test/count", 0);
    let file = fs::join(fs::temp_dir(), "worker.rhai");
    fs::write(file, global::WORKER);
    let workers = [1, 2, 3].map(|number| process::start_script(file).pid);

    agency.wait_until("Test/count", |count| count >= 120);
    let leader = cluster::current().leader();
    leader.kill();
    agency.wait_until("Test/count", |count| count >= 150);
    process::resume(agency.get("Test/sleeper"));

    for pid in workers {
        process::wait_for_script(pid);
    }
    assert::equal(agency.get("Test/count"), 300);
    leader.restart();
    agency.remove("Test");
}
