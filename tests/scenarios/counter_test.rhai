//! Three processes count to 300 by compare-and-swap, while the leading agent dies.

fn cluster() { #{ agents: 3 } }

// Adds 100 to the count. It trusts the result of each `cas`, so a wrong one makes the total too high or too low. Its
// last increment waits for the election, which therefore cannot come too late.
const WORKER = #"
    let agency = agency::current();
    let done = 0;
    while done < 100 {
        if done == 99 {
            agency.wait_until("Test/elected", |elected| elected);
        }
        let count = agency.get("Test/count");
        if agency.cas("Test/count", count, count + 1) {
            done += 1;
        }
    }
"#;

fn test_no_increment_is_lost_or_doubled() {
    let agency = agency::current();
    agency.set("Test", #{ count: 0, elected: false });
    let file = fs::join(fs::temp_dir(), "worker.rhai");
    fs::write(file, global::WORKER);
    let workers = [1, 2, 3].map(|number| process::start_script(file).pid);

    agency.wait_until("Test/count", |count| count >= 50);
    let leader = cluster::current().leader();
    leader.kill();
    agency.set("Test/elected", true);

    for pid in workers {
        process::wait_for_script(pid);
    }
    assert::equal(agency.get("Test/count"), 300);
    leader.restart();
    agency.remove("Test");
    fs::remove_file(file);
}
