//! A path means the same in every function.

fn cluster() { #{ agents: 1 } }

const SHOP = #{ north: #{ queue: [["Ada"], ["Bob"]] } };

fn set_up() { agency::set("T", global::SHOP); }

fn tear_down() { agency::remove("T"); }

private fn seen_by_always(path) {
    let seen = cell::create([]);
    agency::always(path, |value| { seen.modify(|| this.push(value)); true }, || ());
    seen.get()
}

private fn seen_by_watch(path) {
    let seen = cell::create(());
    assert(agency::watch(path, |value| { seen.set(value); true }));
    seen.get()
}

/// Each function that takes a path of the agency, except for the protocol's own calls. `wildcard` is its outcome for
/// `T/*/queue/1`, and `index` that for `T/north/queue/1`: a result, or the kind of an error.
private fn functions() {
    let row = |name, apply, wildcard, index| #{ name: name, apply: apply, wildcard: wildcard, index: index };
    let reads = |name, apply, index| row.call(name, apply, "argument.invalid", index);
    let writes = |name, apply| row.call(name, apply, "argument.invalid", "agency.type_error");
    let at = |path, value| [[path, value]].to_map();
    let bob = ["Bob"];
    [
        row.call("always", |path| seen_by_always(path), [bob], [bob]),
        row.call("select", |path| agency::select(path).map(|found| found.value), [bob], [bob]),
        row.call("Tree.select", |path| agency::tree("/").select(path).map(|found| found.value), [bob], [bob]),
        reads.call("exists", |path| agency::exists(path), true),
        reads.call("get", |path| agency::get(path), bob),
        reads.call("model.get", |path| model::read(agency::current()).get(path), bob),
        reads.call("model::read", |path| model::read(agency::current(), [path]).get(path), bob),
        reads.call("model::read of a cluster", |path| model::read(cluster::current(), [path]).get(path), bob),
        reads.call("read", |path| agency::read(path).arango.T.north.queue[1], bob),
        reads.call("read_tree", |path| agency::read_tree([path, "Plan/Version"]).arango.T.north.queue[1], bob),
        reads.call("tree", |path| agency::tree(path), bob),
        reads.call("wait_until", |path| agency::wait_until(path, |value| true), bob),
        reads.call("watch", |path| seen_by_watch(path), bob),
        reads.call("the option watch", |path| wait::retry(|| true, #{ watch: [path] }), true),
        writes.call("cas", |path| agency::cas(path, bob, [])),
        writes.call("cas of nothing", |path| agency::cas(path, (), [])),
        writes.call("erase", |path| agency::erase(path, "Bob")),
        writes.call("increment", |path| agency::increment(path)),
        writes.call("pop", |path| agency::pop(path)),
        writes.call("prepend", |path| agency::prepend(path, "Eve")),
        writes.call("push", |path| agency::push(path, "Eve")),
        writes.call("remove", |path| agency::remove(path)),
        writes.call("replace", |path| agency::replace(path, "Bob", "Eve")),
        writes.call("set", |path| agency::set(path, [])),
        writes.call("shift", |path| agency::shift(path)),
        writes.call("update", |path| agency::update(path, |value| value)),
        writes.call("state::update", |path| state::update(at.call(path, []))),
        writes.call("bump", |path| state::update(#{ "T/x": 1 }, #{ bump: [path] })),
        writes.call("precondition", |path| state::update(#{ "T/x": 1 }, #{ preconditions: at.call(path, bob) })),
        writes.call("precondition of absence", |path| {
            state::update(#{ "T/x": 1 }, #{ preconditions: at.call(path, #{ oldEmpty: true }) })
        }),
    ]
}

private fn outcome_of(apply, path) {
    try { return apply.call(path); } catch (error) { return error.kind; }
}

fn test_no_function_takes_a_wildcard_or_an_index_for_a_missing_key() {
    for function in functions() {
        for pair in [["T/*/queue/1", function.wildcard], ["T/**/queue/1", function.wildcard],
                     ["T/north/queue/1", function.index]] {
            assert::equal(outcome_of(function.apply, pair[0]), pair[1], `${function.name} of ${pair[0]}`);
            assert::equal(agency::get("T"), global::SHOP, function.name);
        }
    }
}

fn test_a_wildcard_is_a_mistake_that_passes_for_no_expected_failure() {
    assert::throws(|| errors::attempt(|| agency::get("T/*")), "argument.invalid");
    assert::throws(|| assert::throws(|| state::update(#{ "T/*": 1 })), "assert.throws");
}

fn test_the_protocol_sends_a_wildcard_as_a_key() {
    assert(agency::write([[#{ "T/*": 1 }]]).applied);
    assert::equal(agency::transact([["T/*"]]).results[0].arango.T, #{ "*": 1 });
    assert(agency::write([[#{ "T/*": #{ op: "delete" } }]]).applied);
    assert::equal(agency::get("T"), global::SHOP);
}

fn test_an_index_has_to_exist_and_a_map_may_have_numbers_as_keys() {
    assert::equal(agency::get("T/north/queue/0/0"), "Ada");
    for key in ["2", "01", "-1", "0/0/0", "len"] {
        assert(!agency::exists(`T/north/queue/${key}`), key);
    }

    agency::set("T/orders", #{ "7": [1] });
    assert::equal([agency::get("T/orders/7/0"), agency::get("T/orders/8")], [1, ()]);
    assert::equal(agency::read(["T/orders/8", "T/north/queue/0"]).arango.T, global::SHOP + #{ orders: #{} });
    assert::equal(agency::increment("T/orders/8"), 1);
    assert::equal(agency::cas("T/orders/9", 1, 2), false);
}

fn test_a_wait_finds_an_element_of_an_array_that_comes_later() {
    for before in [#{}, #{ later: () }, #{ later: #{} }, #{ later: #{ a: 1 } }, #{ later: [1] }] {
        agency::set("T", before);
        let write = || { sleep(1); agency::set("T/later", [1, 2]); };
        let watch = || agency::watch("T/later/1", |value| value == 2, #{ timeout: 5 });
        let wait = || agency::wait_until("T/later/1", |value| value == 2, #{ timeout: 5 });
        assert::equal(task::all([watch, wait, write]).extract(0, 2), [true, 2]);
    }
}

fn test_reads_take_every_spelling_of_the_root_and_writes_need_a_clear_one() {
    for root in ["T", "/arango/T", "arango/T", "//arango//T/"] {
        assert::equal(agency::get(`${root}/north`), global::SHOP.north);
        assert::equal(agency::select(`${root}/*`).map(|found| found.value), [global::SHOP.north]);
    }
    assert::throws(|| agency::remove("arango"), "argument.invalid");
    assert::throws(|| agency::write([[#{ "arango/T": 1 }]]), "argument.invalid");
}

fn test_a_pattern_that_names_a_hidden_key_finds_it() {
    agency::set("T/north/.lock", "Ada");
    assert::equal(agency::select("T/*/.lock"), [#{ path: "T/north/.lock", value: "Ada" }]);
    assert::equal(seen_by_always("T/*/.lock"), ["Ada"]);
    assert::equal(agency::select("T/north/*").len(), 1);
}
