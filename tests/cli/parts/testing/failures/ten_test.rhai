//! Ten kinds of failure; `ten.txt` has their reports.

fn cluster() {
    #{ agents: 1 }
}

private fn servers(failed) {
    let all = #{};
    for n in 10..50 {
        all[`server${n}`] = #{ Status: if n == failed { "FAILED" } else { "GOOD" }, Port: 8500 + n };
    }
    all
}

private fn leader_of(shards, name) {
    if name !in shards {
        throw `no shard ${name}`;
    }
    shards[name][0]
}

private fn is_led_by(shards, name, server) {
    leader_of(shards, name) == server
}

fn set_up(name) {
    if name == "test_set_up" {
        let free_ports = [8529];
        assert(free_ports.len() >= 3, "too few ports");
    }
}

fn test_maps() {
    assert::equal(servers(37), servers(0));
}

fn test_lists() {
    assert::equal(["DB1", "DB2", "DB4", "DB5"], ["DB1", "DB2", "DB3", "DB4", "DB5"]);
}

fn test_long_strings() {
    let start = "the supervision has checked all servers. ".repeat(5);
    assert::equal(start + "DB2 is FAILED. " + start, start + "DB2 is GOOD. " + start);
}

fn test_comparison() {
    let followers = ["DB2"];
    let write_concern = 3;
    assert(followers.len() + 1 >= write_concern);
}

fn test_membership() {
    let in_sync = ["DB1", "DB2"];
    assert("DB3" in in_sync);
}

fn test_missing_key() {
    assert::contains(#{ Status: "GOOD", Endpoint: "tcp://[::1]:8530" }, "status");
}

fn test_helper_throws() {
    assert(is_led_by(#{ s1: ["DB1"] }, "s2", "DB1"));
}

fn test_error_did_not_come() {
    assert::throws(|| leader_of(#{ s1: ["DB1"] }, "s1"), "script.thrown");
}

fn test_floats() {
    assert::close(2.0 / 3.0, 0.66, 0.001);
}

fn test_set_up() {}
