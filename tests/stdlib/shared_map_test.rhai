//! A shared map is shared, and what it holds keeps Rhai's rules.

const state = shared_map::create(#{ servers: [], count: 0, name: "shop" });

fn cluster() { #{ agents: 1 } }

fn set_up() {
    global::state.servers = ["A"];
    global::state.count = 0;
}

private fn count_up(counter) { counter.count += 1; }

fn test_all_copies_are_the_same_map() {
    global::state.servers.push("B");
    global::state["servers"].push("C");
    global::state.servers[0] = "D";
    count_up(global::state);
    global::state.servers.for_each(|| { global::state.count += global::state.servers.len(); });
    assert::equal([global::state.servers, global::state.count], [["D", "B", "C"], 10]);
}

fn test_members_are_values() {
    let before = global::state.servers;
    global::state.servers.push("B");
    assert::equal(before, ["A"]);

    global::state.other = ["A", "B"];
    assert(global::state.other == global::state.servers);
    assert::equal(global::state.remove("other").len(), 2);
    assert("other" !in global::state);

    assert::equal(global::state["name"].to_upper().split("").len(), 6);
    assert::equal(global::state.name, "shop");
}

fn test_a_missing_key_is_an_error() {
    assert::contains(assert::throws(|| global::state.cuont, "script.unknown_key").message, "did you mean");
    assert::throws(|| { global::state["cuont"] += 1; }, "script.unknown_key");
    assert::equal([global::state.other ?? 7, global::state?.other, global::state.get("other")], [7, (), ()]);
}

fn test_it_is_shown_by_its_content() {
    let map = shared_map::create(#{});
    map.tag = 1;
    assert::equal([json::stringify(map), map.tag, map.keys()], [`{"tag":1}`, 1, ["tag"]]);
    assert::throws(|| map != map.to_map(), "argument.type");

    map.cycle = [map];
    assert::contains(`${map}`, "cycle");
    map.remove("cycle");
}

fn test_a_closure_can_capture_it() {
    let local = shared_map::create(#{ list: [1, 2], count: 0 });
    local.list.for_each(|| { local.count += 1; });
    assert::equal(local.count, 2);
}

fn test_a_change_in_a_callback_is_not_undone() {
    let local = shared_map::create(#{ open: #{ a: 1, b: 2 }, list: [1] });
    local.open.keys().map(|key| local.open.remove(key));
    local["list"].map(|n| { local.list.push(n + 1); n });
    assert::equal(local.to_map(), #{ open: #{}, list: [1, 2] });

    let before = local.list;
    assert::throws(|| local.list.retain(|n| local.list.pop() == 0), "script.data_race");
    local.list = before;
    assert::equal(local.list, [1, 2]);
    local.clear();
    assert::equal([local.len(), local.values(), local.is_empty()], [0, [], true]);
}
