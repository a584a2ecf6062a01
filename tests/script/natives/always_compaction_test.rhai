//! `agency::always` does not pass over entries that it cannot see.

fn cluster() {
    let options = ["--agency.compaction-step-size", "10", "--agency.compaction-keep-size", "10"];
    #{ backend: "processes", agents: 1, arguments: #{ agent: options } }
}

fn test_it_names_the_entries_that_a_compaction_has_dropped() {
    let first = agency::set("n", 0) + 1;
    let last = cell::create(());
    let write = || wait::poll(|| {
        for n in 0..20 { last.set(agency::set("n", n)); }
        agency::poll(first).snapshot != ()
    });

    let context = assert::throws(|| agency::always("n", |n| true, write), "agency.compacted").context;
    assert(context.first <= first && context.last >= last.get());
}
