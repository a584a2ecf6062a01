// agencysh test scripts/scenarios/lock_test.rhai --seeds 200

fn cluster() { #{ agents: 3 } }

/// Takes the lock twice, and is listed among the builders while it has it.
fn take_turns(name) {
    for round in 0..2 {
        wait::poll(|| agency::cas("Build/lock", (), name), #{ label: "the lock" });
        errors::finally(|| build(name), || agency::remove("Build/lock"));
    }
}

fn build(name) {
    agency::push("Build/builders", name);
    time::sleep(0.05);
    agency::erase("Build/builders", name);
}

fn test_a_lock_has_one_owner_although_the_leader_restarts() {
    agency::always("Build/builders", |builders| (builders ?? []).len() <= 1, || {
        task::all([|| take_turns("ann"), || take_turns("bob"), || cluster::leader().restart()]);
    });
}
