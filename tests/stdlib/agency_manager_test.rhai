//! The state of the agency: M12, M15, M26, M28, M30 to M36, M39 (agency-manager.md).

import "agency_agents" as agents;
import "agency_manager" as am;
import "assert" as assert;

/// One agent, so that there are no elections.
fn cluster() {
    #{ agents: 1 }
}

/// The operations of the log entry at an index.
private fn logged(m, index) {
    agents::agent_request(m, agents::leader(m), `/_api/agency/poll?index=${index}&timeout=0`, "GET", ())
        .body.result.log[0].query
}

fn test_m15_an_agency_without_cluster_reads_and_writes_and_reports_the_missing_cluster() {
    let alone = am::connect(agents::agents(am::current()).map(|agent| agent.endpoint));
    am::set_at(alone, "Test/m15", 1);
    assert::equal(am::get_at(alone, "Test/m15"), 1);
    assert::is_true(agents::is_complete(alone));
    assert::equal(agents::wait_ready(alone).leader, agents::leader(alone));

    assert::throws(|| agents::has_more_running(alone), "agency.no_cluster");
    assert::throws(|| am::of_cluster(()), "agency.no_cluster");
    assert::throws(|| am::get_at(7, "Test/m15"), "argument.type");
}

fn test_m26_credentials_come_from_the_first_source_that_has_some() {
    let server = #{
        restart_arguments: ["--log.level", "info", "--server.jwt-secret=newest"],
        arguments: ["--server.jwt-secret", "older", "--server.jwt-secret-keyfile", "/of/the/server"],
        jwt_secret: "of the cluster",
        jwt_secret_file: "/of/the/cluster",
        username: "alice", password: "pw",
    };
    let expected = [
        ["restart_arguments", #{ jwt_secret: "newest" }],
        ["arguments", #{ jwt_secret: "older" }],
        ["jwt_secret", #{ jwt_secret: "of the cluster" }],
        ["jwt_secret_file", #{ jwt_secret_file: "/of/the/cluster" }],
        ["username", #{ username: "alice", password: "pw" }],
    ];

    for pair in expected {
        assert::equal(am::credentials_of(server), pair[1]);
        server.remove(pair[0]);
    }

    server.remove("password");
    assert::equal(am::credentials_of(server), #{ username: "root", password: "" });
    let file = #{ arguments: ["--server.jwt-secret-keyfile", "/key"] };
    assert::equal(am::credentials_of(file), #{ jwt_secret_file: "/key" });
}

fn test_m28_a_post_needs_a_body_and_a_get_has_none() {
    let m = am::current();
    assert::throws(|| agents::request(m, "/_api/agency/read", "POST", ()), "argument.invalid");
    assert::throws(|| agents::request(m, "/_api/agency/config", "GET", []), "argument.invalid");
    assert::throws(|| am::post_op(m, "read", ()), "argument.invalid");
    assert::equal(type_of(am::post_op(m, "read", [["/"]])[0].arango), "map");
}

fn test_m30_the_tree_has_the_value_at_its_path() {
    let m = am::current();
    assert::equal(am::get_tree(m, "Plan/Version").arango.Plan.Version, am::get_at(m, "Plan/Version"));
}

fn test_m31_missing_keys_and_null_are_distinguished() {
    let m = am::current();
    am::set_at(m, "Test/m31", #{ nothing: (), number: 5, list: [1] });

    for key in ["Test/m31/none", "Test/m31/number/deeper", "Test/m31/nothing/deeper", "Test/m31/list/0"] {
        assert::is_unit(am::get_at(m, key), key);
        assert::equal(am::get_at(m, key, "else"), "else", key);
        assert::is_false(am::has_at(m, key), key);
    }

    assert::is_unit(am::get_at(m, "Test/m31/nothing", "else"));
    assert::is_true(am::has_at(m, "Test/m31/nothing"));

    let tree = am::read(m, ["Test/m31/number", "Test/m31/nothing"]);
    assert::is_unit(am::unwrap_at("Test/m31/number/deeper", tree));
    assert::equal(am::unwrap_at("Test/m31/number", tree), 5);

    for broken in [(), 5, [1], "text", #{ arango: () }, #{ arango: [1] }] {
        assert::is_unit(am::unwrap_at("Test/m31", broken));
    }
}

fn test_m32_all_spellings_of_a_key_are_the_same_node() {
    let m = am::current();
    let spellings = [
        "Test/m32/b", "/Test/m32/b", "Test/m32//b/", "/arango/Test/m32/b", "arango/Test/m32/b",
        "//arango//Test/m32/b//",
    ];
    for (spelling, index) in spellings {
        am::set_at(m, spelling, index);
        for other in spellings {
            assert::equal(am::get_at(m, other), index, other);
        }
    }
    assert::equal(am::get_at(m, "Test/m32").keys(), ["b"]);

    for nothing in ["", "/", "arango", "/arango/"] {
        assert::throws(|| am::set_at(m, nothing, 1), "argument.invalid");
        assert::throws(|| am::remove_at(m, nothing), "argument.invalid");
    }
}

fn test_m33_the_operations_are_sent_as_they_are_named() {
    let m = am::current();
    let key = "/arango/Test/m33";

    assert::equal(logged(m, am::set_at(m, key, [1])), #{ "/arango/Test/m33": #{ "op": "set", "new": [1] } });
    assert::equal(logged(m, am::remove_at(m, key)), #{ "/arango/Test/m33": #{ "op": "delete" } });
    assert::is_true(am::remove_at(m, key) > 0, "nothing is there, and it succeeds");

    assert::equal(logged(m, am::increment_at(m, key)), #{ "/arango/Test/m33": #{ "op": "increment" } });
    assert::equal(logged(m, am::increment_at(m, key, 5)), #{ "/arango/Test/m33": #{ "op": "increment", step: 5 } });
    assert::equal(am::get_at(m, key), 6);
}

fn test_m34_a_failed_precondition_is_an_error_or_a_response() {
    let m = am::current();
    am::set_at(m, "Test/m34", 1);
    let body = [[#{ "/arango/Test/m34": 2 }, #{ "/arango/Test/m34": #{ old: 5 } }]];

    let error = assert::throws(|| am::post_op(m, "write", body), "agency.precondition_failed");
    assert::equal(error.code, 412);
    assert::equal(error.context.op, "write");
    assert::throws(|| am::write(m, body), "agency.precondition_failed");
    let unmet = #{ preconditions: #{ "Test/m34": 5 } };
    assert::throws(|| am::update(m, #{ "Test/m34": 2 }, unmet), "agency.precondition_failed");

    let options = #{ preconditions: #{ "Test/m34": #{ old: 1 }, "Test/other": #{ oldEmpty: false } } };
    let response = am::try_update(m, #{ "Test/m34": 2 }, options);
    assert::equal(response, #{ applied: false, index: (), failed: ["Test/other"] });
    assert::equal(am::get_at(m, "Test/m34"), 1);

    let response = am::try_update(m, #{ "Test/m34": 2 }, #{ preconditions: #{ "Test/m34": #{ old: 1 } } });
    assert::is_true(response.applied && response.index > 0);
}

fn test_m35_a_bump_is_part_of_the_transaction() {
    let m = am::current();
    let version = am::get_at(m, "Plan/Version");
    let index = am::update(m, #{ "Test/m35": 7 }, #{ bump: ["Plan/Version"] }).index;

    let entry = logged(m, index);
    assert::equal(entry.keys(), ["/arango/Plan/Version", "/arango/Test/m35"]);
    assert::equal(entry["/arango/Plan/Version"], #{ "op": "increment" });
    assert::equal(am::get_at(m, "Plan/Version"), version + 1);
    assert::throws(|| am::update(m, #{ "Test/m35": 8 }, #{ bumps: ["Plan/Version"] }), "argument.invalid");
}

fn test_m36_cas_add_counts_from_nothing_and_rejects_strings() {
    let m = am::current();
    assert::equal(am::cas_add(m, "Test/m36/a", 5), 0);
    assert::equal(am::get_at(m, "Test/m36/a"), 5);

    am::set_at(m, "Test/m36/b", "5");
    let error = assert::throws(|| am::cas_add(m, "Test/m36/b", 1), "agency.type_error");
    assert::equal(error.context.op, "cas_add");
    assert::equal(error.context.key, "Test/m36/b");
    assert::equal(am::get_at(m, "Test/m36/b"), "5");
    assert::throws(|| am::cas_add(m, "Test/m36/a", 0.5), "argument.type");
}

fn test_m39_blocks_of_ids_do_not_overlap_and_numbers_keep_their_bits() {
    let m = am::current();
    let first = am::unique_id(m, 5);
    assert::is_true(first > 0);
    assert::equal(am::next_id(m), first + 5);
    assert::equal(am::unique_id(m, 3), first + 6);
    assert::throws(|| am::unique_id(m, 0), "argument.invalid");

    am::set_at(m, "Test/m39", 9007199254740993);
    assert::equal(am::cas_add(m, "Test/m39", 9214364837600034813), 9007199254740993);
    assert::equal(am::get_at(m, "Test/m39"), 9223372036854775806);
    assert::throws(|| am::cas_add(m, "Test/m39", 2), "agency.type_error");
}

fn test_d40_errors_contain_the_request() {
    let m = am::current();
    let error = assert::throws(|| am::post_op(m, "write", [["/arango/Test"]]));
    assert::equal(error.context.op, "write");

    let error = assert::throws(|| am::post_op(m, "write", [[#{ "/.agency": 1 }]]), "agency.forbidden");
    assert::equal(error.context.key, "/.agency");
    assert::equal(error.code, 403);
}

fn test_a_timeout_can_be_given_for_each_operation() {
    let m = am::current();
    assert::is_unit(am::get_at(m, "Test/none", (), #{ timeout: 30 }));
    assert::is_false(am::has_at(m, "Test/none", #{ timeout: 30 }));
    assert::throws(|| am::has_at(m, "Test/none", #{ timout: 5 }), "argument.invalid");
}

fn test_m12_a_snapshot_that_is_taken_up_gives_the_same_snapshot() {
    let three = cluster::launch(#{ agents: 3 });
    let alone = am::connect(three.instances("agent").map(|agent| agent.endpoint));
    let taken = am::snapshot(alone);

    let again = am::restore(taken);
    assert::equal(am::snapshot(again), taken);
    assert::equal(agents::agents(am::restore(am::snapshot(again))).len(), 3);
    assert::throws(|| am::restore(#{}), "argument.invalid");
    three.shutdown(#{ dump: false });
}
