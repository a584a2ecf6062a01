//! P15, P16: conversion between maps and command lines (host-natives.md).

use crate::engine::TestEngine;

/// Spec: P15
#[test]
fn to_argv_returns_arguments() {
    let engine = TestEngine::new();
    engine.assert_true(
        r#"
            process::to_argv(#{ a: true, b: ["x", "y"], c: 5, "d=1": () })
                == ["--a", "true", "--b", "x", "--b", "y", "--c", "5", "--d=1"]
        "#,
    );
    engine.assert_true(
        r#"
            process::to_argv(#{ a: false, b: [1, ()], c: "x y", d: () }, true)
                == ["--a=false", "--b=1", "--b", "--c=x y", "--d"]
        "#,
    );
    engine.assert_true(
        r#"
            process::to_argv(#{ a: 1, commandSwitches: ["x", "long", "y"], flatCommands: ["f", 2] })
                == ["--a", "1", "long", "xy", "f", "2"]
        "#,
    );

    for bad in [
        "#{ a: #{} }",
        "#{ a: [[]] }",
        "#{ flatCommands: 5 }",
        "#{ commandSwitches: [()] }",
        "5",
    ] {
        assert_eq!(engine.error_num(&format!("process::to_argv({bad})")), 10, "{bad}");
    }
}

/// Spec: P16
#[test]
fn parse_argv_returns_a_map() {
    let engine = TestEngine::new();
    engine.assert_true(
        r#"
            let m = process::parse_argv(["s", "--n", "5", "--f", "--x:y", "z", "-ab", "--", "-q"]);
            m == #{ n: 5, x: #{ y: "z" }, commandSwitches: ["f", "a", "b"], flatCommands: ["s", "-q"] }
        "#,
    );
    engine.assert_true(r#"process::parse_argv(["--opt"]) == #{ commandSwitches: ["opt"] }"#);
    engine.assert_true(
        r#"
            process::parse_argv(["--a", "x", "--a", "y", "--a", "z", "--t", "true", "--u", "false", "--v", "1.5", "-"])
                == #{ a: ["x", "y", "z"], t: true, u: false, v: "1.5", flatCommands: ["-"] }
        "#,
    );
    engine.assert_true(r#"process::parse_argv(["--a:b:c", "1", "--a:b:d", "2"]) == #{ a: #{ b: #{ c: 1, d: 2 } } }"#);
    engine.assert_true("process::parse_argv([]) == #{}");
    for bad in [r#"["--a", "1", "--a:b", "2"]"#, "[[]]", "[()]", "5"] {
        assert_eq!(engine.error_num(&format!("process::parse_argv({bad})")), 10, "{bad}");
    }

    engine.assert_true(
        r#"
            let deep = "--a";
            deep.pad(200000, ":a");
            try {
                process::parse_argv([deep, "1"]);
                false
            } catch (e) {
                if e.error_num != 10 { throw e; }
            }
            true
        "#,
    );
}

#[test]
fn argv_round_trips() {
    TestEngine::new().assert_true(
        r#"
            let m = #{ n: 5, s: "x", list: ["a", "b"], yes: true, flatCommands: ["f"] };
            process::parse_argv(process::to_argv(m))
                == #{ n: 5, s: "x", list: ["a", "b"], yes: true, flatCommands: ["f"] }
        "#,
    );
}
