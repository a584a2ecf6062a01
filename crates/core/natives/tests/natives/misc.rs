//! N1-N3, EN1-EN2, VP1-VP5, T1-T5 (host-natives.md).

use std::net::TcpListener;
use std::os::unix::net::UnixListener;

use agencysh_natives::{Invocation, NativeContextBuilder, Permission, Permissions};

use crate::engine::TestEngine;
use crate::wait::wait_until;

fn engine_without(permission: Permission) -> TestEngine {
    TestEngine::with(|builder| builder.permissions(Permissions::all().deny(permission)))
}

/// Spec: N1
#[test]
fn a_port_is_free_once_its_listener_closes() {
    let engine = TestEngine::new();
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    engine.assert_true(&format!(
        r#"!net::port_free({port}) && !net::port_free("tcp://127.0.0.1:{port}") && net::can_connect({port})"#
    ));
    drop(listener);

    // Another test may have the port for a while, or be starting a program with a copy of the socket.
    let is_free = format!("net::port_free({port}) && !net::can_connect({port}, 1)");
    wait_until("the free port", || engine.eval(&is_free).as_bool() == Ok(true));

    for bad in ["\"x\"", r#""tcp://:1""#, r#""a:99999""#, "0", "70000", "()"] {
        assert_eq!(engine.error_num(&format!("net::port_free({bad})")), 10, "{bad}");
    }

    assert_eq!(engine_without(Permission::Ports).error_num("net::port_free(8529)"), 11);
}

/// Spec: N1
#[test]
fn a_unix_socket_is_checked_without_creating_it() {
    let engine = TestEngine::new();
    engine.assert_true("net::port_free(`unix://${dir}/s`) && net::port_free(`unix://${dir}/s`) && fs::list(dir) == []");
    let listener = UnixListener::bind(engine.directory.path().join("s")).unwrap();
    engine.assert_true(
        r#"!net::port_free(`unix://${dir}/s`) && !net::port_free(`unix://${dir}/no/s`) && fs::list(dir) == ["s"]"#,
    );
    drop(listener);

    assert_eq!(
        engine_without(Permission::Files).error_num("net::port_free(`unix://${dir}/s`)"),
        11
    );
}

/// Spec: N2
#[test]
fn a_free_port_is_not_in_the_excluded_ones() {
    let engine = TestEngine::new();
    // The range is below the ephemeral ports, which other tests get.
    engine.assert_true(
        "let p = net::find_free_port(30000, 32000, [30001]); p >= 30000 && p <= 32000 && net::port_free(p)",
    );
    assert_eq!(engine.error_num("net::find_free_port(30000, 30000, [30000])"), 4);
    assert_eq!(engine.error_num("net::find_free_port(5, 1)"), 10);
}

/// Spec: N3
#[test]
fn ip_version_is_4_or_6_for_an_address_and_0_otherwise() {
    let engine = TestEngine::new();
    for (text, version) in [
        ("1.2.3.4", 4),
        ("01.2.3.4", 0),
        ("::1", 6),
        ("::ffff:1.2.3.4", 6),
        ("x", 0),
    ] {
        engine.assert_true(&format!(r#"net::ip_version("{text}") == {version}"#));
    }
}

/// Spec: EN1
#[test]
fn a_variable_is_set_for_its_run_only() {
    let engine = TestEngine::new();
    engine.assert_true(
        r#"
            env::set("AGENCYSH_TEST_Z1", 5);
            env::get("AGENCYSH_TEST_Z1") == "5" && "AGENCYSH_TEST_Z1" in env::all()
        "#,
    );
    TestEngine::new().assert_true(r#"env::get("AGENCYSH_TEST_Z1") == ()"#);
    engine.assert_true(
        r#"env::set("AGENCYSH_TEST_Z1", ()); env::get("AGENCYSH_TEST_Z1", 7) == 7 && !env::has("AGENCYSH_TEST_Z1")"#,
    );

    for bad in ["\"\"", r#""a=b""#, r#""a\x00""#] {
        assert_eq!(engine.error_num(&format!(r#"env::set({bad}, "x")"#)), 10);
    }

    assert_eq!(engine.error_num(r#"env::set("A", [])"#), 10);
    assert_eq!(
        engine_without(Permission::Environment).error_num(r#"env::get("PATH")"#),
        11
    );
}

/// Spec: EN2
#[test]
fn arguments_keep_their_dashes() {
    let words = vec!["-x".to_owned(), "--y".to_owned(), "3".to_owned()];
    TestEngine::with(|builder| NativeContextBuilder {
        invocation: Invocation {
            arguments: words,
            ..Invocation::default()
        },
        ..builder
    })
    .assert_true(r#"env::args() == ["-x", "--y", "3"]"#);
}

/// Spec: VP1
#[test]
fn integers_of_64_bits_are_exact() {
    let engine = TestEngine::new();
    for number in ["-9223372036854775808", "9223372036854775807", "9007199254740993"] {
        assert_eq!(
            engine.eval_string(&format!(r#"json::stringify(json::parse("{number}"))"#)),
            number
        );
    }

    for parse in [
        "json::parse(text)",
        "json::tree(text)",
        "vpack::decode(vpack::encode(json::parse(text)))",
    ] {
        for claim in [
            "json::stringify(n) == text && n.to_json() == text",
            "`${n.b}` == `18446744073709551615`",
            "n.a < n.b && n.a != n.b && n.a == n.a && n.a > 0 && 1.5 < n.a && n.a.to_float() > 1.8e19",
            "[n.b, 1, n.a].order_by(|a, b| if a < b { -1 } else { 1 }) == [1, n.a, n.b]",
        ] {
            let text = r#"{"a":18446744073709551614,"b":18446744073709551615}"#;
            engine.assert_true(&format!("let text = `{text}`; let n = {parse}; {claim}"));
        }
    }
}

/// Spec: VP1
#[test]
fn every_json_value_round_trips_through_velocypack() {
    let engine = TestEngine::new();
    let texts = [
        "null",
        "true",
        "false",
        "0",
        "-1",
        "9007199254740993",
        "-9223372036854775808",
        "9223372036854775807",
        "1.0",
        "-0.5",
        "1e300",
        r#""""#,
        r#""ü\n""#,
        "[]",
        "{}",
        r#"[1,[2,{"":[null]}],"x"]"#,
        r#"{"a":{"b":{"c":[1.0,1]}},"new":1,"z":"é"}"#,
    ];

    for text in texts {
        engine.assert_true(&format!(
            "
                let value = json::parse(`{text}`);
                let decoded = vpack::decode(vpack::encode(value));
                type_of(decoded) == type_of(value) && json::stringify(decoded) == json::stringify(value)
            "
        ));
    }

    // 2^64 - 1
    engine.assert_true(r#"type_of(vpack::decode(blob(1, 0x2f) + blob(8, 0xff))) == "LargeInteger""#);
    engine.assert_true(r#"type_of(vpack::encode(1)) == "blob""#);
}

/// Spec: VP2
#[test]
fn values_without_a_json_type_are_null_in_velocypack() {
    let engine = TestEngine::new();
    engine.assert_true("vpack::encode([0.0/0.0, 1.0/0.0, ()]) == vpack::encode([(), (), ()])");
    engine.assert_true("vpack::decode(vpack::encode(())) == ()");
    for value in ["|x| x", "[|x| x]", r#"#{ f: Fn("f") }"#] {
        assert_eq!(engine.error_num(&format!("vpack::encode({value})")), 10, "{value}");
    }
}

/// Spec: VP3
#[test]
fn invalid_velocypack_raises_10_with_the_offset() {
    let engine = TestEngine::new();
    // Try all prefixes of a value, and all two-byte values that start an array or object.
    engine.assert_true(
        r#"
            let whole = vpack::encode(#{ a: [1, "x", 2.5], b: #{ c: () } });
            for length in 0..whole.len {
                let raised = false;
                try { vpack::decode(whole.extract(0, length)) } catch (e) { raised = e.error_num == 10; }
                if !raised { return false; }
            }
            for head in 0..256 {
                try {
                    vpack::decode(blob(1, head) + blob(9, 7))
                } catch (e) {
                    if e.error_num != 10 { return false; }
                }
            }
            true
        "#,
    );
    let error = engine.error("vpack::decode(blob(1, 0x31) + blob(1, 0x1d))");
    assert_eq!(error["kind"].to_string(), "vpack.trailing");

    let error = engine.error("vpack::decode(blob(1, 0x13) + blob(1, 4) + blob(1, 0xc8) + blob(1, 1))");
    assert_eq!(error["kind"].to_string(), "vpack.no_json_form");
    let message = error["message"].to_string();
    assert!(
        message.contains("a packed decimal (type 0xc8) at offset 2"),
        "{message}"
    );
    assert_eq!(
        engine.error(r#"vpack::decode("x")"#)["kind"].to_string(),
        "argument.type"
    );
}

/// Spec: VP2
#[test]
fn nan_becomes_null_and_functions_raise_10() {
    let engine = TestEngine::new();
    assert_eq!(
        engine.eval_string("json::stringify([0.0 / 0.0, (), 2.0])"),
        "[null,null,2.0]"
    );
    assert_eq!(engine.error_num("json::stringify(|x| x)"), 10);
}

/// Spec: VP4
#[test]
fn any_top_level_value_is_parsed_and_invalid_json_raises_37_with_its_location() {
    let engine = TestEngine::new();
    engine.assert_true(r#"json::parse("3") == 3 && json::parse("null") == () && json::parse("\"x\"") == "x""#);

    let error = engine.error(r#"json::parse("{\n  x")"#);
    assert_eq!(error["error_num"].as_int(), Ok(37));
    let message = error["message"].to_string();
    assert!(message.contains("line 2") && message.contains("column"), "{message}");

    let deep = "[".repeat(100_000);
    assert_eq!(engine.error_num(&format!("json::parse(`{deep}`)")), 37);
}

/// Spec: VP5
#[test]
fn reserved_words_are_valid_keys() {
    let engine = TestEngine::new();
    let text = r#"{"default":3,"in":2,"new":1}"#;
    assert_eq!(
        engine.eval_string(&format!("json::stringify(json::parse(`{text}`))")),
        text
    );
    engine.assert_true(&format!(r#"json::parse(`{text}`)["new"] == 1"#));
}

#[test]
fn values_are_read_and_replaced_by_path() {
    let engine = TestEngine::new();
    engine.assert_true(r#"json::get([#{ a: 5 }], [0, "a"]) == 5 && json::get(5, "/x") == ()"#);
    engine.assert_true(
        r#"json::equal(json::set([1], [1], 2), [1, 2]) && json::equal(json::set((), "/a/b", 1), #{ a: #{ b: 1 } })"#,
    );
    assert_eq!(engine.error_num("json::set([1], [5], 2)"), 10);
    assert_eq!(engine.error_num("json::get(#{}, 5)"), 10);
}

/// Spec: T1, T2
#[test]
fn compact_and_pretty_have_the_same_tokens() {
    let engine = TestEngine::new();
    assert_eq!(
        engine.eval_string(r#"term::compact(#{a: 1, b: [1, "x"]})"#),
        r#"{ "a" : 1, "b" : [ 1, "x" ] }"#
    );
    assert_eq!(engine.eval_string("term::compact([]) + term::compact(#{})"), "[ ]{ }");

    let pretty = engine.eval_string(r#"term::pretty(#{a: 1, b: [1, "x"], c: []})"#);
    let joined: String = pretty.lines().map(str::trim_start).collect();
    assert_eq!(
        joined,
        engine.eval_string(r#"term::compact(#{a: 1, b: [1, "x"], c: []})"#)
    );
}

/// Spec: T3
#[test]
fn print_joins_with_spaces_and_prints_strings_unquoted() {
    let engine = TestEngine::new();
    engine.exec(r#"print("a", 1, [2]); print(); print(["x"]); print(1.5)"#);
    assert_eq!(*engine.output.lock().unwrap(), "a 1 [ 2 ]\n\n[ \"x\" ]\n1.5\n");
}

/// Spec: T4
#[test]
fn escape_sequences_need_colors_enabled() {
    let engine = TestEngine::new();
    engine.assert_true(r#"term::color("bold_red") == """#);
    engine.assert_true(
        r#"term::set_color(true); term::color("bold_red") == "\x1b[1;31m" && term::color("reset") == "\x1b[0m""#,
    );
    assert_eq!(engine.error_num(r#"term::color("pink")"#), 10);
}

/// Spec: T5
#[test]
fn capture_restores_the_output_after_an_error() {
    let engine = TestEngine::new();
    engine.assert_true(r#"term::capture(|| { print(1); term::write("x"); }) == "1\nx""#);
    engine.exec(r#"try { term::capture(|| { print("lost"); throw 1; }) } catch { } print("seen")"#);
    assert_eq!(*engine.output.lock().unwrap(), "seen\n");
}

/// Spec: VP4
#[test]
fn json_accepts_extreme_values_and_rejects_invalid_ones() {
    let engine = TestEngine::new();
    engine.assert_true(r#"json::parse(`{"a":1,"a":2}`).a == 2"#);
    engine.assert_true(r#"json::parse("-0") == 0 && json::parse(" [ ] ") == []"#);

    for bad in [
        "",
        "1e400",
        "01",
        "[1,]",
        r#"{"a":1"#,
        r#"\"\\ud800\""#,
        "NaN",
        "1 2",
        "1\\ufeff",
    ] {
        let error = engine.error(&format!(r#"json::parse("{}")"#, bad.replace(r#"{"a""#, r#"{\"a\""#)));
        assert_eq!(error["error_num"].as_int(), Ok(37), "{bad}");
        assert!(
            error["message"].to_string().contains("line 1 column"),
            "{bad}: {error:?}"
        );
    }

    let nested = |levels: usize| format!("{}{}", "[".repeat(levels), "]".repeat(levels));
    engine.assert_true(&format!("json::stringify(json::parse(`{0}`)) == `{0}`", nested(200)));
    assert_eq!(engine.error_num(&format!("json::parse(`{}`)", nested(201))), 37);
}

#[test]
fn values_with_a_thousand_levels_are_rejected_or_truncated_without_a_crash() {
    let engine = TestEngine::new();
    engine.assert_true(
        r#"
            let a = [];
            for i in 0..1000 { a = [a]; }
            let m = #{};
            for i in 0..1000 { m = #{ m: m }; }
            let error_nums = 0;
            for value in [a, m] {
                try { json::stringify(value); } catch (e) { error_nums += e.error_num; }
                try { json::equal(value, 1); } catch (e) { error_nums += e.error_num; }
                try { http::post("http://h/", "", #{ json: value }); } catch (e) { error_nums += e.error_num; }
                try { jwt::encode("k", #{ value: value }); } catch (e) { error_nums += e.error_num; }
                if !("..." in term::compact(value)) { return false; }
                print(value);
                errors::normalize(value);
                term::pretty(value);
            }
            error_nums == 80
        "#,
    );

    let path = r#"let p = "/a"; for i in 0..20 { p += p; }"#;
    assert_eq!(engine.error_num(&format!("{path} json::set(#{{}}, p, 1)")), 10);
    engine.assert_true(&format!("{path} json::get(#{{}}, p) == ()"));
}

/// Spec: N1
#[test]
fn addresses_are_distinguished() {
    let engine = TestEngine::new();
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();

    engine.assert_true(&format!(
        r#"net::can_connect("0.0.0.0:{port}") && net::can_connect({port}.0)"#
    ));
    engine.assert_true(&format!(r#"!net::can_connect("127.0.0.2:{port}", 0.05)"#));
    engine.assert_true(&format!(
        r#"net::can_connect("localhost:{port}") && !net::port_free("localhost:{port}")"#
    ));
    // The resolver rejects a name with an empty label without asking a name server.
    engine.assert_true(r#"!net::can_connect("no..host:80") && !net::can_connect(1, 0) && !net::can_connect(1, -5)"#);
    assert_eq!(engine.error_num(r#"net::port_free("no..host:80")"#), 10);
    assert_eq!(
        engine.error_num("time::set_deadline(0.001); sleep(1); net::can_connect(1)"),
        36
    );
}

/// Spec: N2
#[test]
fn the_whole_range_is_used_and_exhaustion_is_an_error() {
    let engine = TestEngine::new();
    let listener = TcpListener::bind("0.0.0.0:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    assert_eq!(engine.error_num(&format!("net::find_free_port({port}, {port})")), 4);

    for bad in ["0, 5", "5, 70000", "-1, 5", "5, 4"] {
        assert_eq!(engine.error_num(&format!("net::find_free_port({bad})")), 10, "{bad}");
    }

    engine.assert_true(&format!("net::udp_port_free({port})"));
    let socket = std::net::UdpSocket::bind("127.0.0.1:0").unwrap();
    let port = socket.local_addr().unwrap().port();
    engine.assert_true(&format!(r#"!net::udp_port_free("127.0.0.1:{port}")"#));
}

/// Spec: T2
#[test]
fn empty_values_functions_and_errors_have_a_short_form() {
    let engine = TestEngine::new();
    assert_eq!(engine.eval_string("term::pretty([])"), "[ ]");
    assert_eq!(
        engine.eval_string(r#"term::compact(errors::make(10, "text"))"#),
        "[ArangoError 10: text]"
    );
    assert_eq!(
        engine.eval_string("term::compact([(), true, 'c', 0.0 / 0.0, blob(2)])"),
        "[ null, true, c, NaN, [blob of 2 bytes] ]"
    );
    engine.assert_true(r#"term::compact([|x| x]) == "[ [function] ]""#);
}

/// Spec: T3
#[test]
fn print_truncates_long_strings_inside_values_only() {
    let engine = TestEngine::new();
    engine.exec(r#"let long = ""; long.pad(300, 'ü'); print([long]); print(long); term::write(term::compact([long]))"#);

    let output = engine.output.lock().unwrap().clone();
    let lines: Vec<&str> = output.lines().collect();
    assert_eq!(lines[0], format!(r#"[ "{}..." ]"#, "ü".repeat(256)));
    assert_eq!(lines[1], "ü".repeat(300));
    assert_eq!(lines[2], format!(r#"[ "{}" ]"#, "ü".repeat(300)));
}

/// Spec: T3
#[test]
fn print_accepts_up_to_eight_values_of_any_type() {
    let engine = TestEngine::new();
    engine.exec(r#"print((), true, 'c', 1, 1.0, "s", [1], #{})"#);
    assert_eq!(*engine.output.lock().unwrap(), "null true c 1 1.0 s [ 1 ] { }\n");
    engine.exec("let x = 1; let f = || x += 1; f.call(); print(x, [x])");
    assert!(engine.output.lock().unwrap().ends_with("2 [ 2 ]\n"));
}

#[test]
fn a_sign_after_a_dollar_is_no_group_in_a_replacement() {
    TestEngine::new().assert_true(r#"regex::replace("a", "(a)", "$+1 $1 $01") == "$+1 a a""#);
}
