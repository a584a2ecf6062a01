// agencysh test scripts/scenarios/unique_ids_test.rhai --seeds 200

fn cluster() { #{ agents: 3 } }

fn take_ids(count) {
    let ids = [];
    while ids.len() < count {
        ids.push(agency::update("Shop/last_id", |id| (id ?? 0) + 1));
        time::sleep(random::float() * 0.2);
    }
    ids
}

fn test_no_id_is_taken_twice_during_elections() {
    let client = || take_ids(10);
    let elections = || for round in 0..2 { agents::elect_new_leader(); };
    let results = task::all([client, client, client, elections]);

    let ids = results[0] + results[1] + results[2];
    ids.sort();
    ids.dedup();
    assert::equal(ids.len(), 30);
}
