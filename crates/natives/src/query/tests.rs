//! Tests of jq programs.

use std::time::{Duration, Instant};

use agencysh_control::RunControl;
use agencysh_runtime::{JsonParser, to_json};
use serde_json::{Value, json};

use super::*;

fn parsed(text: &str) -> Dynamic {
    let control = RunControl::default();
    JsonParser::new(&control, 500).parse(text.as_bytes()).unwrap()
}

/// Returns all results in one array, or kind and message of the error.
fn results(input: &str, program: &str, control: &RunControl) -> Result<Value, (String, String)> {
    let run = NativeContext::builder().control(control.clone()).build();
    let results = query(&run, &parsed(input), program);
    results
        .map(|values| to_json(&values.into()).unwrap())
        .map_err(|error| (error.kind().to_owned(), error.message().to_owned()))
}

fn run(input: &str, program: &str) -> Result<Value, (String, String)> {
    results(input, program, &RunControl::default())
}

/// Returns the message of an error.
fn error(input: &str, program: &str, kind: &str) -> String {
    let (actual_kind, message) = run(input, program).unwrap_err();
    assert_eq!(actual_kind, kind, "{program}: {message}");
    message
}

/// Returns the message of a program that fails while it runs.
fn failed(input: &str, program: &str) -> String {
    error(input, program, "query.failed")
}

/// Each program, with its input and all its results in one array.
fn check(cases: &[(&str, &str, Value)]) {
    for (input, program, expected) in cases {
        assert_eq!(run(input, program).as_ref(), Ok(expected), "{input} | {program}");
    }
}

#[test]
fn paths_select_values_as_in_jq() {
    check(&[
        (r#"{"a":{"b":[1,2]}}"#, ".a.b[1]", json!([2])),
        (r#"{"a":1}"#, ".b, .a, .b.c", json!([null, 1, null])),
        (
            "[1,2,3]",
            ".[-1], .[1:], .[:-1], .[7]",
            json!([3, [2, 3], [1, 2], null]),
        ),
        ("[[1],[2]]", ".[][]", json!([1, 2])),
        (
            r#"{"b":1,"a":2}"#,
            "keys, [.[]], length, (to_entries|.[0])",
            json!([["a", "b"], [2, 1], 2, {"key": "a", "value": 2}]),
        ),
        (r#""aüb""#, ".[1:], length, utf8bytelength", json!(["üb", 3, 4])),
        (
            r#"{"a":[{"b":1}]}"#,
            "[paths]",
            json!([[["a"], ["a", 0], ["a", 0, "b"]]]),
        ),
        (r#"[3,{"a":1}]"#, "[..]", json!([[[3, {"a": 1}], 3, {"a": 1}, 1]])),
        (
            r#"{"a":1}"#,
            "has(\"a\"), has(\"b\"), (.a as $x | $x + 1), \"\\(.a)-\\(.)\"",
            json!([true, false, 2, "1-{\"a\":1}"]),
        ),
        ("null", ".a, .[0], .[1:], length", json!([null, null, null, 0])),
        ("5", "try .a catch \"no\", (.a? // \"none\")", json!(["no", "none"])),
    ]);
}

#[test]
fn values_are_computed_as_in_jq() {
    check(&[
        (
            "null",
            "1+2, 7/2, 6/2, 7%3, -(3), 2*2.5",
            json!([3, 3.5, 3, 1, -3, 5.0]),
        ),
        (
            "null",
            "9223372036854775807 + 1, -9223372036854775808 - 1",
            json!([9223372036854775808.0, -9223372036854775809.0]),
        ),
        (
            "null",
            "\"a\"+\"b\", \"ab\"*2, (\"a,b\"/\",\"), (\"x\" * 0)",
            json!(["ab", "abab", ["a", "b"], null]),
        ),
        (
            "[1,2,1]",
            ". - [1], . + [9], index(2), indices(1)",
            json!([[2], [1, 2, 1, 9], 1, [0, 2]]),
        ),
        (
            r#"{"a":{"x":1},"b":2}"#,
            ". + {b:3}, . * {a:{y:2}}",
            json!([{"a": {"x": 1}, "b": 3}, {"a": {"x": 1, "y": 2}, "b": 2}]),
        ),
        (
            "[3,1,2]",
            "sort, add, min, max, (map(.*2)), reverse, unique",
            json!([[1, 2, 3], 6, 1, 3, [6, 2, 4], [2, 1, 3], [1, 2, 3]]),
        ),
        (
            r#"[{"g":1,"v":2},{"g":0,"v":3},{"g":1,"v":4}]"#,
            "group_by(.g) | map(map(.v))",
            json!([[[3], [2, 4]]]),
        ),
        (
            r#"[null,true,false,0,1.5,"a",[1],{"a":1},[]]"#,
            "sort",
            json!([[null, false, true, 0, 1.5, "a", [], [1], {"a": 1}]]),
        ),
        (
            r#"["1.5","x"]"#,
            "(.[0]|tonumber), (try (.[1]|tonumber) catch \"no\")",
            json!([1.5, "no"]),
        ),
        (
            r#"{"a":"[1,2]"}"#,
            "(.a|fromjson|add), tojson",
            json!([3, r#"{"a":"[1,2]"}"#]),
        ),
        (
            r#"["ab12","x"]"#,
            "map(test(\"[0-9]+\")), (.[0]|sub(\"[0-9]+\";\"#\")), (.[0]|[match(\"b\").offset])",
            json!([[true, false], "ab#", [1]]),
        ),
        (
            r#"{"a":[1,{"b":2}]}"#,
            "contains({a:[{b:2}]}), (.a|inside([1,{b:2,c:3}])), (.a|contains([7]))",
            json!([true, true, false]),
        ),
        (
            "[0,1]",
            "nan < nan, (nan == nan), ([nan]|sort|length), infinite > 1",
            json!([true, false, 1, true]),
        ),
        (
            "null",
            "[limit(3; repeat(1))], first(range(5;9)), [range(0;10;4)], ([range(3;0;-1)])",
            json!([[1, 1, 1], 5, [0, 4, 8], [3, 2, 1]]),
        ),
        (
            "[1,[2,[3]]]",
            "flatten, (tostring), @base64 \"\\(\"x\")\", ([.[]|type])",
            json!([[1, 2, 3], "[1,[2,[3]]]", "eA==", ["number", "array"]]),
        ),
    ]);
}

#[test]
fn updates_work_as_in_jq_and_leave_the_input_unchanged() {
    check(&[
        (
            r#"{"a":{"b":1},"c":2}"#,
            ".a.b = 5, .a.b |= .+1, del(.a), .",
            json!([{"a": {"b": 5}, "c": 2}, {"a": {"b": 2}, "c": 2}, {"c": 2}, {"a": {"b": 1}, "c": 2}]),
        ),
        (
            "[1,2,3]",
            ".[1] = 9, .[] += 1, map(select(. != 2)), .[4] = 0, .[1:] = [7], del(.[0])",
            json!([[1, 9, 3], [2, 3, 4], [1, 3], [1, 2, 3, null, 0], [1, 7], [2, 3]]),
        ),
        ("null", ".a.b = 1, (.[1] = 2)", json!([{"a": {"b": 1}}, [null, 2]])),
        (
            r#"{"a":1,"b":2}"#,
            "with_entries(.value += 1), map_values(select(. > 1)), (to_entries|from_entries)",
            json!([{"a": 2, "b": 3}, {"b": 2}, {"a": 1, "b": 2}]),
        ),
        (
            r#"{"a":[{"b":1}]}"#,
            "setpath([\"a\",0,\"b\"]; 7), getpath([\"a\",0,\"b\"]), (walk(if type == \"number\" then .+1 else . end))",
            json!([{"a": [{"b": 7}]}, 1, {"a": [{"b": 2}]}]),
        ),
    ]);
}

#[test]
fn errors_describe_the_cause() {
    assert_eq!(failed("[1]", ".a"), "cannot index [1] with \"a\"");
    assert_eq!(failed("3", ".[]"), "cannot use 3 as iterable (array or object)");
    assert_eq!(failed("3", "error(\"mine\")"), "\"mine\"");
    assert!(failed("[1]", "{(.): 1}").contains("key of an object"));

    let long = format!("[{}1]", "1,".repeat(1000));
    assert!(failed(&long, ".a").len() < 200, "{}", failed(&long, ".a"));
    assert!(failed("null", "\"x\" * 1e12").contains("longer than 67108864 bytes"));

    let doubled = failed("[1]", "reduce range(40) as $i (.; . + .)");
    assert!(doubled.contains("more than 16777216 elements"), "{doubled}");
}

#[test]
fn invalid_programs_are_syntax_errors_with_a_position() {
    let reason = |program: &str| error("null", program, "query.syntax");
    assert!(reason(".a |\n  )").contains("line 2"), "{}", reason(".a |\n  )"));
    assert_eq!(reason("1 | nosuch(2)"), "unknown filter nosuch at line 1 column 5");
    assert_eq!(reason("$x"), "unknown variable $x at line 1 column 1");

    for program in [
        "",
        "(",
        "[1,",
        "if 1",
        "\"a",
        "import \"a\" as a; 1",
        "env",
        "$ENV",
        "input",
        "💣",
    ] {
        assert!(!reason(program).is_empty(), "{program}");
    }

    assert!(reason(&"[".repeat(100_000)).contains("at most 8192 bytes"));
}

#[test]
fn programs_at_the_limits_of_size_and_depth_are_safe() {
    let pieces = [
        "(",
        "-",
        "- ",
        ".|",
        "try ",
        ".,",
        "1+",
        "if ",
        "def f: ",
        "\"\\(",
        ". as $x|",
        ".a",
        "[]",
        "{a:",
        "reduce . as $x (",
        "..",
        "?",
        "label $x|",
        "$__loc__",
        "@base64 \"\\(",
    ];
    for piece in pieces {
        let program = piece.repeat(super::program::MAX_PROGRAM_BYTES / piece.len());
        drop(run("null", &program));
        drop(run("null", &format!("{}.", piece.repeat(4000 / piece.len()))));
    }
}

#[test]
fn expensive_regexes_terminate() {
    for program in [
        r#"test("((a{1000}){1000}){1000}")"#,
        r#"("a" * 20000) | test("(a*)*b")"#,
        r#"[("ab" * 2000) | match("(a|b)*?c"; "g")]"#,
    ] {
        let begin = Instant::now();
        drop(run("\"aaa\"", program));
        assert!(
            begin.elapsed() < Duration::from_secs(60),
            "{program}: {:?}",
            begin.elapsed()
        );
    }
}

#[test]
fn halt_ends_the_results() {
    check(&[("null", "1, halt, 2", json!([1]))]);
}

/// Returns how much longer than its deadline an endless program runs.
fn overtime(input: &str, program: &str) -> Duration {
    let limit = Duration::from_millis(60);
    let begin = Instant::now();
    let control = RunControl::after(Some(limit));
    let (kind, _) = results(input, program, &control).unwrap_err();
    assert_eq!(kind, "deadline.reached", "{program}");
    begin.elapsed().saturating_sub(limit)
}

#[test]
fn infinite_programs_stop_at_the_deadline() {
    let wide = format!("[{}1]", "1,".repeat(300));
    for program in [
        "def f: f; f",
        "def f: def g: f; g; f",
        "def f(x): x | f(x); f(.)",
        "[range(1e15)]",
        "range(0; 1; 0)",
        "reduce range(1e15) as $x (0; .)",
        "last(range(1e15))",
        "[repeat(1)]",
        "repeat(try error(1) catch 2)",
        "last(repeat(empty, 1))",
        "[recurse(.)] | length",
        "1 | until(false; .)",
        "[1 | while(true; .)]",
        "[.[] as $a | .[] as $b | .[] as $c | .[] as $d | 1] | length",
        "[.[] + .[] + .[] + .[]] | length",
        "[.[]? | . as $x | [range(1e15)]?]",
        "isempty(range(1e15) | empty)",
        "path(repeat(.))",
        "[paths(range(1e15) < 0)]",
        "(.[0] | repeat(.)) |= 1",
        "limit(1e15; repeat(1)) | empty",
        "label $out | repeat(1) | if . == 2 then break $out else empty end",
    ] {
        // the shortest delay counts, as other load on the machine only adds time
        let is_prompt = (0..20).any(|_| overtime(&wide, program) < Duration::from_millis(300));
        assert!(is_prompt, "{program}");
    }
}

#[test]
fn an_interrupt_ends_a_program() {
    let control = RunControl::default();
    std::thread::scope(|scope| {
        scope.spawn(|| control.interrupt());
        let (kind, _) = results("null", "1, last(range(1e15))", &control).unwrap_err();
        assert_eq!(kind, "run.interrupted");
    });
}

#[test]
fn unbounded_recursion_and_nesting_are_errors() {
    for (program, message) in [
        ("def f: 1 + f; f", "calls itself too deep"),
        ("def f: [f]; f", "calls itself too deep"),
        // A program cannot catch the stack limit.
        ("def f: try f catch f; f", "calls itself too deep"),
        ("def f: try (1 + f) catch 1; f", "calls itself too deep"),
        ("def f: f | f; f", "calls itself too deep"),
        ("def f: {a: f}; [limit(1; f)]", "calls itself too deep"),
        (
            "reduce range(100000) as $x (0; [.])",
            "nests values deeper than 400 levels",
        ),
        (
            "reduce range(100000) as $x (0; {a: .})",
            "nests values deeper than 400 levels",
        ),
        (
            "[range(1000)] as $p | try setpath($p; 1) catch 2",
            "nests values deeper than 400 levels",
        ),
    ] {
        let reason = error("null", program, "query.failed");
        assert!(reason.contains(message), "{program}: {reason}");
    }
}

#[test]
fn capture_groups_may_match_in_any_order() {
    for (program, expected) in [
        (
            r#"match("(?:(a)|(b))*") | [.captures[] | [.offset, .string]]"#,
            r#"[[1,"a"],[0,"b"]]"#,
        ),
        (
            r#"[match("[aé]"; "g") | [.offset, .length, .string]]"#,
            r#"[[1,1,"a"],[2,1,"é"]]"#,
        ),
        (r#"capture("(?<x>b)(?<y>a)")"#, r#"{"x":"b","y":"a"}"#),
        (r#"sub("(?<x>a)"; .x + .x)"#, r#""baaéc""#),
        (r#"gsub("[ab]"; "-")"#, r#""--éc""#),
        (r#"[splits("a|é")]"#, r#"["b","","c"]"#),
        (r#"test("A"; "i"), test("A")"#, "true,false"),
        (r#"[match(""; "g").offset]"#, "[0,1,2,3,4]"),
        (r#"[match("x*"; "gn").offset]"#, "[]"),
    ] {
        let results = run(r#""baéc""#, program).unwrap();
        let results: Vec<String> = results.as_array().unwrap().iter().map(Value::to_string).collect();
        assert_eq!(results.join(","), expected, "{program}");
    }

    assert!(failed("\"a\"", "test(\"(\")").contains("invalid regex"));
    assert!(failed("\"a\"", "test(\"a\"; \"q\")").contains("invalid regex flag: q"));
    assert!(failed("1", "test(\"a\")").contains("string"));
}
