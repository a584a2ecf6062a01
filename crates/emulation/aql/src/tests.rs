//! DS24 to DS31, as far as they need no server (documents.md).

use std::sync::Arc;

use agencysh_store::{Object, Value};
use serde_json::{Value as Json, json};

use crate::error::Result;
use crate::*;

/// Starts a query. The collection `c` has three documents, and `RAND()` gives 1/2, 1/3, 1/4 and so on.
fn start(text: &str, parameters: Json) -> Result<QueryProgress> {
    let parameters = Value::from(parameters).as_object().cloned().unwrap();
    let documents = [("a", 3), ("b", 1), ("c", 2)].map(|(key, n)| json!({"_key": key, "n": n}));
    let collections = Collections::from([("c".to_owned(), documents.map(Value::from).to_vec())]);

    let mut divisor = 1.0;
    let random = Box::new(move || {
        divisor += 1.0;
        1.0 / divisor
    });
    Arc::new(Query::parse(text, &parameters)?).execute(Arc::new(collections), random)
}

#[track_caller]
fn done(progress: Result<QueryProgress>) -> QueryResult {
    let QueryProgress::Done(result) = progress.unwrap() else {
        panic!("the query writes")
    };
    result
}

#[track_caller]
fn pending(text: &str) -> PendingWrite {
    let QueryProgress::Write(write) = start(text, json!({})).unwrap() else {
        panic!("no write")
    };
    *write
}

fn to_json(values: Vec<Value>) -> Json {
    Value::from(values).into()
}

#[track_caller]
fn rows_with(text: &str, parameters: Json) -> Json {
    to_json(done(start(text, parameters)).rows)
}

#[track_caller]
fn rows(text: &str) -> Json {
    rows_with(text, json!({}))
}

#[track_caller]
fn error_with(text: &str, parameters: Json) -> QueryError {
    let Err(error) = start(text, parameters) else {
        panic!("no error: {text}")
    };
    error
}

#[track_caller]
fn error(text: &str) -> QueryError {
    error_with(text, json!({}))
}

/// Checks pairs of an expression and its value in JSON.
#[track_caller]
fn assert_values(cases: &[(&str, &str)]) {
    for (expression, value) in cases {
        let value: Json = serde_json::from_str(value).unwrap();
        assert_eq!(rows(&format!("RETURN {expression}")), json!([value]), "{expression}");
    }
}

/// Spec: DS24
#[test]
fn statistics_count_scanned_filtered_and_limited_rows() {
    let text = "FOR i IN 1..2 FOR d IN c FILTER d.n > 1 LIMIT 3 LIMIT 1 RETURN d";
    let expected = QueryStatistics {
        scanned: 6,
        filtered: 2,
        full_count: Some(3),
        ..Default::default()
    };
    assert_eq!(done(start(text, json!({}))).statistics, expected);
}

/// Spec: DS25
#[test]
fn operations_map_rows_to_rows() {
    for (text, expected) in [
        ("FOR d IN c FILTER d.n > 1 SORT d.n RETURN d._key", json!(["c", "a"])),
        (
            "for `for` in ´c´ /* x */ sort `for`.n desc // y\n return `for`.n",
            json!([3, 2, 1]),
        ),
        (
            "FOR a IN 1..2 FOR b IN a..2 RETURN [a, b]",
            json!([[1, 1], [1, 2], [2, 2]]),
        ),
        (
            "LET c = [7], $d = c[0] + 1 FOR x IN c RETURN {x, $d}",
            json!([{"x": 7, "$d": 8}]),
        ),
        ("FOR i IN 1..4 SORT i % 2 ASC, i DESC RETURN i", json!([4, 2, 3, 1])),
        ("FOR i IN 1..9 LIMIT 2, 3 RETURN i", json!([3, 4, 5])),
        ("FOR i IN 1..3 LIMIT 1, null RETURN i", json!([2, 3])),
        ("FOR i IN 1..3 LIMIT 5, 1 RETURN i", json!([])),
        ("FOR d IN c SORT RAND() LIMIT 1 RETURN d._key", json!(["c"])),
        ("FOR d IN c COLLECT WITH COUNT INTO count RETURN count", json!([3])),
        ("FOR d IN [] COLLECT WITH count INTO d RETURN d", json!([0])),
        (
            "FOR x IN [2, 1, 2.0, '2', {}, {a: null}] RETURN DISTINCT x",
            json!([2, 1, "2", {}]),
        ),
        ("RETURN length(c)", json!([3])),
    ] {
        assert_eq!(rows(text), expected, "{text}");
    }
}

/// Spec: DS25
#[test]
fn misused_operations_have_their_error_numbers() {
    for (text, number) in [
        ("FOR x IN 1 RETURN x", 1563),
        ("FOR d IN c FOR x IN d.missing RETURN x", 1563),
        ("LET a = 1 FOR a IN c RETURN a", 1511),
        ("FOR d IN c COLLECT WITH COUNT INTO n RETURN d", 1203),
        ("INSERT {} INTO c RETURN OLD", 1203),
        ("REMOVE 'a' IN c RETURN NEW", 1203),
        ("FOR d IN c LIMIT -1 RETURN d", 1504),
        ("FOR d IN c LIMIT '1' RETURN d", 1504),
        ("RETURN LENGTH(1, 2)", 1541),
        ("RETURN CONCAT()", 1541),
        ("RETURN c", 1568),
        ("FOR x IN c[0] RETURN x", 1568),
        ("INSERT {} INTO c FOR d IN c RETURN d", 1579),
        ("INSERT {} INTO c REMOVE 'a' IN c", 1579),
        ("INSERT {} INTO c OPTIONS {overwriteMode: 'merge'}", 10),
        ("INSERT 'a' INTO c", 1227),
        ("UPDATE 'a' IN c", 1227),
        ("UPDATE 1 WITH {} IN c", 1227),
        ("REMOVE {n: 1} IN c", 1221),
        ("REMOVE 'c/a' IN c", 1202),
    ] {
        assert_eq!(error(text).code().number(), number, "{text}");
    }
}

/// Spec: DS26
#[test]
fn literals_evaluate_to_their_values() {
    assert_values(&[
        (
            "[NULL, True, false, .5, 1.5e1, 2E-1, 0xff, 0b11,]",
            "[null,true,false,0.5,15.0,0.2,255,3]",
        ),
        ("-9223372036854775808", "-9223372036854775808"),
        ("18446744073709551615", "18446744073709551615"),
        (r#"['a\'"', "\n\\\u00e4\ud83d\ude00é"]"#, r#"["a'\"", "\n\\ä😀é"]"#),
        ("{a: 1, 'b c': [1 + 1], `in`: {},}", r#"{"a": 1, "b c": [2], "in": {}}"#),
    ]);
}

/// Spec: DS26
#[test]
fn operators_have_the_precedence_and_associativity_of_aql() {
    assert_values(&[
        ("1 + 2 * 3 - 4", "3"),
        ("(1 + 2) * 3", "9"),
        ("[8 - 4 - 2, 8 / 4 / 2, -7 % 4]", "[2, 1, -3]"),
        ("-[2][0] + 3", "1"),
        ("NOT 1 == 0", "false"),
        ("1 + 1..2 * 2", "[2, 3, 4]"),
        ("1..-1.9", "[1, 0, -1]"),
        ("1 < 2 IN [true]", "true"),
        ("true == 1 NOT IN [2]", "true"),
        ("1 || 0 && 0", "1"),
        ("0 OR 0 ? 1 : 2 ? 3 : 4", "3"),
        ("[0 ?: 5, 4 ? : 5]", "[5, 4]"),
        (
            "[2 IN 3..1, 2.5 IN 1..3, '2' IN 1..3, 4 IN 1..3]",
            "[true, false, false, false]",
        ),
        ("[5 IN 1..1e15, 1 IN 1, 1 NOT IN null]", "[true, false, false]"),
    ]);
}

/// Spec: DS26
#[test]
fn accessors_and_functions_accept_operands_of_any_type() {
    assert_values(&[
        ("{a: {b: [1, 2]}}.a['b'][-1]", "2"),
        (
            "[[1][1], [1][-2], [1][null], {}.a.b, ('ab')[0], [1].a]",
            "[null,null,null,null,null,null]",
        ),
        ("[[1, 2][1.5], [1, 2]['1'], {'1': 2}[1]]", "[2, 2, 2]"),
        (
            "[LENGTH('äb'), LENGTH([1]), LENGTH({}), LENGTH(-1.5), LENGTH(null)]",
            "[2, 1, 0, 4, 0]",
        ),
        ("CONCAT('a', null, 1.0, true, 0.0000002)", r#""a1true2e-7""#),
        ("CONCAT(['a', null, [1]])", r#""a[1]""#),
        (
            "CONCAT(['ä', null], {a: 1, b: 2})",
            r#""[\"ä\",null]{\"a\":1,\"b\":2}""#,
        ),
        ("RAND()", "0.5"),
    ]);
}

/// Spec: DS27
#[test]
fn values_have_one_order() {
    let ascending = "null; false; true; -1.5; 0; 9007199254740992.0; 9007199254740993; \
        18446744073709551615; 1e300; ''; '0'; 'B'; 'a'; 'ä'; []; [false]; [1, 2]; [2]; {}; {b: 1}; \
        {a: 0}; {a: 0, b: 1}";
    let ascending: Vec<&str> = ascending.split("; ").collect();
    for (i, a) in ascending.iter().enumerate() {
        for (j, b) in ascending.iter().enumerate() {
            let text = format!("LET a = {a}, b = {b} RETURN [a<b, a<=b, a==b, a!=b, a>=b, a>b]");
            assert_eq!(
                rows(&text),
                json!([[i < j, i <= j, i == j, i != j, i >= j, i > j]]),
                "{text}"
            );
        }
    }

    assert_values(&[("[1 == 1.0, [] == [null], {a: null} == {}]", "[true, true, true]")]);
    assert_eq!(rows_with("RETURN @zero == 0", json!({"zero": -0.0})), json!([true]));
}

/// Spec: DS28
#[test]
fn logic_and_arithmetic_convert() {
    assert_values(&[
        (
            "[!null, !0, !'', !'0', ![], !{}, !0.1]",
            "[true, true, true, false, false, false, false]",
        ),
        ("[null && 1, 1 && 'a', '' || [], 2 || 3]", r#"[null, "a", [], 2]"#),
        ("['1' + ' 2 ', 'a' + 'b', 'inf' + 1, true + null]", "[3, 0, 1, 1]"),
        (
            "[['2'] * 2, [1, 2] + {}, +'5', -[8], 1 / 2, 1e308 * 10]",
            "[4, 0, 5, -8, 0.5, null]",
        ),
    ]);
}

/// Spec: DS28
#[test]
fn division_by_zero_warns_unless_it_is_skipped() {
    let result = done(start("RETURN [1 / 0, 1 % 'a', 0 && 1 / 0, 1 ? 2 : 1 / 0]", json!({})));
    assert_eq!(to_json(result.rows), json!([[null, null, 0, 2]]));
    assert_eq!(
        result.warnings,
        [QueryError::DivisionByZero, QueryError::DivisionByZero]
    );

    assert_eq!(
        done(start("FOR i IN 1..2000 RETURN i / 0", json!({}))).warnings.len(),
        MAX_WARNINGS
    );
}

/// Spec: DS29
#[test]
fn bind_parameters_are_values_attributes_and_collections() {
    let text = "FOR d IN @@c FILTER d.@name >= @0 SORT d.@name LIMIT @0, @0 RETURN {@name: d.n}";
    assert_eq!(
        rows_with(text, json!({"@c": "c", "name": "n", "0": 1})),
        json!([{"n": 2}])
    );
    assert_eq!(
        rows_with("RETURN {a: {b: 1}}.@path", json!({"path": ["a", "b"]})),
        json!([1])
    );
    assert_eq!(rows_with("RETURN {'a.b': 1}.@name", json!({"name": "a.b"})), json!([1]));

    for (text, parameters, number) in [
        ("RETURN @a", json!({}), 1551),
        ("FOR d IN @@c RETURN d", json!({"c": "c"}), 1551),
        ("RETURN '@a' // @a", json!({"a": 1}), 1552),
        ("FOR d IN @@c RETURN d", json!({"@c": 1}), 1553),
        ("RETURN {}.@a", json!({"a": 1}), 1553),
        ("RETURN {}.@a", json!({"a": []}), 1553),
        ("FOR d IN @c RETURN d", json!({"c": "c"}), 1563),
    ] {
        assert_eq!(error_with(text, parameters).code().number(), number, "{text}");
    }
}

/// Spec: DS30
#[test]
fn a_write_has_an_element_for_each_row() {
    for (text, elements) in [
        (
            "FOR i IN 1..2 INSERT {i, in_: i IN [1]} IN c",
            json!([{"i": 1, "in_": true}, {"i": 2, "in_": false}]),
        ),
        (
            "UPDATE 'a' WITH {_key: 'b', _rev: 'r', n: 1} IN c",
            json!([{"_key": "a", "n": 1}]),
        ),
        (
            "REPLACE {_key: 'a', _rev: 'r', n: 1} WITH {} INTO c",
            json!([{"_key": "a", "_rev": "r"}]),
        ),
        ("UPDATE {_key: 'a', n: 1} IN c", json!([{"_key": "a", "n": 1}])),
        (
            "FOR d IN c LIMIT 1 REMOVE 0 ? 'x' : null || d IN c",
            json!([{"_key": "a"}]),
        ),
    ] {
        let write = pending(text);
        assert!(!write.needs_documents);
        assert_eq!(to_json(write.elements), elements, "{text}");
    }
}

/// Spec: DS30
#[test]
fn results_of_a_write_become_old_and_new() {
    let write = pending(
        "FOR k IN ['a', 1, 'x', 'b'] UPDATE k WITH {} IN c OPTIONS {ignoreErrors: true, keepNull: false, other: 1} \
         RETURN [k, OLD, NEW]",
    );
    let options = WriteOptions {
        ignore_errors: true,
        keep_null: false,
        ..Default::default()
    };
    assert_eq!(
        (write.kind, write.options, write.needs_documents),
        (WriteKind::Update, options, true)
    );

    let results = [
        Some(json!({"old": 1, "new": 2})),
        None,
        Some(json!({"old": 3, "new": 4})),
    ];
    let result = done(write.resume(results.map(|result| result.map(Value::from)).to_vec()));
    assert_eq!(to_json(result.rows), json!([["a", 1, 2], ["b", 3, 4]]));
    assert_eq!(
        (result.statistics.writes_executed, result.statistics.writes_ignored),
        (2, 2)
    );
}

/// Spec: DS31
#[test]
fn a_syntax_error_has_line_and_column() {
    assert_eq!(
        error("FOR d IN c\n  FILTER 'ä' == RETURN d").to_string(),
        "AQL: syntax error, unexpected 'RETURN', expecting an expression at position 2:17"
    );
    assert_eq!(error(""), QueryError::Empty);

    let mistakes = r"FOR d IN c | RETURN | RETURN 1 RETURN 2 | RETURN 1; | RETURN 'a | RETURN 1 /* | RETURN 01
        | RETURN 1. | RETURN 1e | RETURN 1e999 | RETURN [1 2] | RETURN {a 1} | RETURN (1 | RETURN @
        | RETURN '\ud83d' | RETURN '\u1é' | RETURN 1 ? 2 | LET for = 1 RETURN 1 | INSERT {}
        | INSERT {} INTO c LET a = 1 | SELECT * FROM c | RETURN ä";
    for text in mistakes.split('|') {
        assert_eq!(error(text).code().number(), 1501, "{text}");
    }
}

/// Spec: DS31
#[test]
fn valid_aql_outside_the_subset_is_named() {
    for (text, construct) in [
        ("RETURN sum([1])", "SUM()"),
        ("RETURN LIKE('a', 'a')", "LIKE()"),
        ("FOR x IN my::f(1) RETURN x", "user-defined"),
        ("LET a = (FOR d IN c RETURN d) RETURN a", "subqueries"),
        ("RETURN LENGTH(FOR d IN c RETURN d)", "subqueries"),
        ("FOR d IN c COLLECT n = d.n RETURN n", "COLLECT"),
        ("FOR d IN c COLLECT AGGREGATE n = MAX(d.n) RETURN n", "COLLECT"),
        ("FOR d IN c COLLECT WITH COUNT INTO n OPTIONS {} RETURN n", "OPTIONS"),
        (
            "LET a = 1 FOR d IN c COLLECT WITH COUNT INTO n RETURN a",
            "outer variable",
        ),
        ("UPSERT {} INSERT {} UPDATE {} IN c", "UPSERT"),
        (
            "FOR d IN c WINDOW {preceding: 1} AGGREGATE n = SUM(1) RETURN n",
            "WINDOW",
        ),
        ("WITH c RETURN 1", "WITH"),
        ("FOR d IN v SEARCH d.n == 1 RETURN d", "SEARCH"),
        ("FOR d IN c OPTIONS {indexHint: 'i'} RETURN d", "OPTIONS"),
        ("FOR v IN OUTBOUND 'c/a' e RETURN v", "traversals"),
        ("FOR v IN 1..2 ANY 'c/a' GRAPH 'g' RETURN v", "traversals"),
        (
            "FOR v, e IN INBOUND SHORTEST_PATH 'c/a' TO 'c/b' e RETURN v",
            "traversals",
        ),
        ("RETURN 'a' NOT LIKE 'b'", "LIKE"),
        ("RETURN 1 + 'a' =~ 'b'", "=~"),
        ("RETURN [1] ANY == 1", "ANY"),
        ("RETURN [1] ALL NOT IN [1]", "ALL"),
        ("RETURN [1] AT LEAST (1) == 1", "AT LEAST"),
        ("RETURN [[1]][**]", "[*]"),
        ("RETURN [1][? FILTER CURRENT]", "[?]"),
        ("RETURN {['a']: 1}", "computed"),
        ("RETURN {a: 1, a: 2}", "twice"),
        ("RETURN [...[1]]", "spread"),
        ("LET [a] = [1] RETURN a", "destructuring"),
        ("FOR d IN c LIMIT 1 + 1 RETURN d", "LIMIT"),
        ("FOR d IN c SORT d.n @direction RETURN d", "direction"),
        ("INSERT {} INTO c OPTIONS {versionAttribute: 'v'}", "versionAttribute"),
        ("INSERT {} INTO c RETURN MERGE(NEW, {})", "MERGE()"),
    ] {
        let error = Query::parse(text, &Object::new()).unwrap_err();
        assert!(
            error.code().number() == 9 && error.to_string().contains(construct),
            "{text}: {error}"
        );
    }
}

#[test]
fn no_part_of_a_query_causes_a_panic() {
    let text = r"LET e = 1 FOR ´ä´ IN 0x1..2.5e0 /* ö */ SORT -´ä´[0].a DESC UPDATE '\u00e4' WITH {a: [@b]} IN @@c";
    let boundaries: Vec<usize> = text.char_indices().map(|(offset, _)| offset).collect();
    for (position, &from) in boundaries.iter().enumerate() {
        for &to in &boundaries[position..] {
            let _ = start(&format!("{}{}", &text[..from], &text[to..]), json!({"b": 1, "@c": "c"}));
        }
    }
}

/// Builds `LET v0 = first` and `count` more variables. In `value`, `V` stands for the previous variable.
fn chain_of_variables(first: &str, value: &str, count: usize) -> String {
    let assignments =
        (0..count).map(|number| format!("LET v{} = {} ", number + 1, value.replace('V', &format!("v{number}"))));
    format!("LET v0 = {first} {} RETURN 1", assignments.collect::<String>())
}

#[test]
fn queries_that_need_too_much_memory_end_with_an_error() {
    for text in [
        "FOR i IN 1..1e12 RETURN i".to_owned(),
        "RETURN -1e30..1e30".to_owned(),
        "FOR i IN 1..2 FOR j IN 1..500001 RETURN 1".to_owned(),
        chain_of_variables("'text'", "CONCAT(V, V)", 64),
        chain_of_variables(&format!("'{}'", "x".repeat(1000)), "[V, V]", 64),
    ] {
        assert_eq!(error(&text).code().number(), 32, "{text}");
    }
}

#[test]
fn a_query_that_compares_large_values_in_a_loop_ends_with_an_error() {
    let text = format!(
        "LET text = '{}' FOR i IN 1..1000000 FILTER text < i RETURN 1",
        "x".repeat(1 << 20)
    );
    assert_eq!(error(&text).code().number(), 32);
}

#[test]
fn nesting_is_limited_and_chains_are_not() {
    let checks = || {
        for (open, close) in [
            ("(", ")"),
            ("[", "]"),
            ("{a: ", "}"),
            ("CONCAT(", ")"),
            ("!", ""),
            ("x[", "]"),
            ("x ? x : ", ""),
            ("x || x && x == x + x * (", ")"),
        ] {
            let nested = |n| format!("LET x = 0 RETURN {}x{}", open.repeat(n), close.repeat(n));
            done(start(&nested(15), json!({})));
            let _ = start(&nested(99), json!({}));
            assert_eq!(error(&nested(2000)).code().number(), 1524, "{open}");
        }
        assert_eq!(error(&chain_of_variables("1", "[V]", 500)).code().number(), 1524);

        assert_eq!(rows(&format!("RETURN 0{}", " + 1".repeat(20_000))), json!([20_000]));
        assert_eq!(rows(&format!("RETURN {{}}{}", ".a".repeat(20_000))), json!([null]));
    };
    // Use half the stack size of tokio's threads.
    std::thread::Builder::new()
        .stack_size(1 << 20)
        .spawn(checks)
        .unwrap()
        .join()
        .unwrap();
}

/// Spec: DS21
#[test]
fn a_large_result_is_sorted() {
    let text = "FOR i IN 0..99999 LET d = {n: i * 7919 % 100000} SORT d.n RETURN d.n";
    let sorted: Vec<Value> = (0..100_000).map(Value::Int).collect();
    assert!(done(start(text, json!({}))).rows == sorted);
}
