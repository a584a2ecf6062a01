//! `select`, `group_by`, `count_by`, `metric` and `search_logs`.

fn cluster() { #{ agents: 1, dbservers: 2, coordinators: 1 } }

fn paths(matches) { matches.map(|found| found.path) }

fn test_wildcards_match_whole_keys_and_each_path_once() {
    let tree = json::tree(`{"a": {"a": {"b": 1}, "b": [{"b": 2}]}, "b": null}`);
    assert::equal(paths(tree.select("*")), ["a", "b"]);
    assert::equal(paths(tree.select("**/b")), ["a/a/b", "a/b", "b"]);
    assert::equal(paths(tree.select("/**/a/**/**")), ["/a", "/a/a", "/a/a/b", "/a/b"]);
    assert::equal(tree.select("a/a/b"), [#{ path: "a/a/b", value: 1 }]);
    assert::equal(tree.select("a/b/*"), [#{ path: "a/b/0", value: #{ b: 2 } }]);
    assert::equal(paths(tree.select("**/0/b")), ["a/b/0/b"]);
    assert::equal(paths(tree.select("a/b/**")), ["a/b"]);
    assert::throws(|| tree.select("a/b*"), "argument.invalid");
}

fn test_a_whole_tree_is_selected_as_the_agency_is() {
    let tree = agency::tree("/");
    for pattern in ["Plan/Collections/*/*/shards/*", "/arango/Plan/DBServers/*", "*/DBServers/*", "/**/ShortName"] {
        let matches = agency::select(pattern);
        assert(matches.len() > 1);
        assert::equal(tree.select(pattern), matches);
        assert::equal(agency::get("/").select(pattern), matches);
        assert::equal(agency::get(matches[1].path), matches[1].value);
    }
    assert::equal(agency::select("Nothing/*"), []);
}

fn test_elements_are_grouped_by_the_text_of_their_keys() {
    assert::equal([1, (), 1.5, "1"].count_by(|key| key), #{ "1": 2, "()": 1, "1.5": 1 });
    assert::equal(json::tree("[3, 2, 1]").group_by(|n| n % 2), #{ "0": [2], "1": [3, 1] });
    assert::equal(cluster::servers("dbserver").count_by(|server| server), #{ dbserver1: 1, dbserver2: 1 });
    assert::throws(|| [[1]].group_by(|list| list), "argument.type");
}

fn test_a_metric_follows_its_server() {
    let leading = |server| server.metric("arangodb_shards_leader_number", #{ timeout: 5 });
    let before = cluster::servers("dbserver").map(leading).sum();
    db::create("orders", #{ numberOfShards: 3 });
    test::defer(|| db::drop("orders"));
    wait::poll(|| cluster::servers("dbserver").map(leading).sum() == before + 3);

    let error = assert::throws(|| cluster::find("dbserver1").metric("out_of_sync"), "argument.invalid");
    assert("did you mean 'arangodb_shards_out_of_sync'?" in error.message);
}

fn test_a_failure_masks_the_value_of_a_secret_path() {
    let tree = json::tree(`{"password": "hunter2"}`);
    let found = tree.select("*");
    for expected in [[], [#{ path: found[0].path, value: 1 }]] {
        let error = assert::throws(|| assert::equal(found, expected), "assert.equal");
        assert("hunter2" !in error.message);
    }
    let error = assert::throws(|| wait::poll(|| tree.select("*")[0].value == "", #{ timeout: 1 }));
    assert("hunter2" !in error.message);
}

fn test_a_failure_masks_the_parts_of_a_secret() {
    let data = #{ secret: #{ first: "hunter2" } };
    let error = assert::throws(|| assert::equal(data.select("*/*"), []), "assert.equal");
    assert("hunter2" !in error.message);
    let error = assert::throws(|| wait::poll(|| data.select("*/*")[0].value == "", #{ timeout: 1 }));
    assert("hunter2" !in error.message);
}

fn test_a_key_named_arango_is_not_always_the_root() {
    assert::equal(paths(#{ arango: #{ x: 1 } }.select("/*/x")), ["/arango/x"]);
    assert::equal(paths(#{ arango: #{ app: #{ x: 1 } } }.select("app/*")), ["app/x"]);
    assert::throws(|| #{ arango: #{ x: 1 } }.select("*/x"), "argument.invalid");
    assert::equal(paths(json::tree(`{"arango": {"x": 1}, "shop": {"x": 2}}`).select("*/x")), ["arango/x", "shop/x"]);
}

fn test_a_dump_prints_as_its_type() {
    let file = fs::join(fs::temp_dir(), "tree.json");
    fs::write(file, `{"arango": {"Plan": {}}}`);
    assert::equal(term::compact([dump::open(file), 0..2]), "[ [Dump], 0..2 ]");
}
