//! `fs::each_csv_row`, `fs::each_json_line`.

use crate::engine::TestEngine;

/// Returns the rows of a CSV file as JSON.
fn rows(content: &str, options: &str) -> String {
    let engine = TestEngine::new();
    std::fs::write(engine.directory.path().join("c"), content).unwrap();
    engine.eval_string(&format!(
        r#"
            let seen = [];
            fs::each_csv_row(
                dir + "/c",
                |row, n| {{ if n != seen.len() {{ throw n; }} seen.push(row); }},
                {options}
            );
            json::stringify(seen)
        "#
    ))
}

#[test]
fn csv_fields_can_be_quoted() {
    assert_eq!(rows("a,b\n1,2", "#{}"), r#"[["a","b"],["1","2"]]"#);
    assert_eq!(
        rows("\"a,\"\"b\"\"\nc\",\r\n\n,ü\r\n1\n", "#{}"),
        r#"[["a,\"b\"\nc",""],["","ü"],["1"]]"#
    );
    assert_eq!(rows("", "#{}"), "[]");
}

#[test]
fn csv_separator_and_quote_are_configurable() {
    assert_eq!(
        rows(r#"a;'b;c';"d""#, r#"#{ separator: ";", quote: "'" }"#),
        r#"[["a","b;c","\"d\""]]"#
    );
    assert_eq!(
        rows("a\t\"b\n", r#"#{ separator: "\t", quote: "" }"#),
        r#"[["a","\"b"]]"#
    );

    let engine = TestEngine::new();
    engine.exec(r#"fs::write(dir + "/c", "a")"#);
    for options in [
        r#"separator: """#,
        r#"separator: ";;""#,
        r#"separator: "ü""#,
        r#"quote: "''""#,
        r#"separator: "\n""#,
    ] {
        let error = engine.error(&format!(r#"fs::each_csv_row(dir + "/c", |r| (), #{{ {options} }})"#));
        assert_eq!(error["name"].to_string(), "TypeError", "{options}");
    }

    assert_eq!(
        engine.error_num(r#"fs::each_csv_row(dir + "/c", |r| (), #{ separator: 5 })"#),
        10
    );
    assert_eq!(
        engine.error_num(r#"fs::each_csv_row(dir + "/c", |r| (), #{ seperator: ";" })"#),
        10
    );
}

#[test]
fn another_separator_is_an_error_unless_one_is_given() {
    for (content, advice) in [
        ("name;price\napples;1,5\n", r#"`separator: ";"`"#),
        ("\r\n\"apples\";1,5\r\n", r#"`separator: ";"`"#),
        ("Prices\nname;price\napples;1,5\n", r#"`separator: ";"`"#),
        ("name\tprice\n", r#"`separator: "\t"`"#),
    ] {
        let engine = TestEngine::new();
        std::fs::write(engine.directory.path().join("c"), content).unwrap();
        let error = engine.error(r#"fs::each_csv_row(dir + "/c", |row| ())"#);
        assert_eq!(error["kind"].to_string(), "fs.ambiguous_separator");
        assert!(error["message"].to_string().contains(advice), "{error:?}");
    }

    assert_eq!(rows("a;b", r#"#{ separator: "," }"#), r#"[["a;b"]]"#);
    assert_eq!(rows("\"a;b\"\nc;d", "#{}"), r#"[["a;b"],["c;d"]]"#);
    assert_eq!(rows("a,b,c;d", "#{}"), r#"[["a","b","c;d"]]"#);
}

#[test]
fn a_row_for_excel_names_the_separator_and_is_skipped() {
    for content in [
        "sep=;\r\na;b\r\n",
        "\u{feff}sep=\t\na\tb",
        "\"sep=|\"\ra|b",
        "sep=,\na,b",
    ] {
        assert_eq!(rows(content, "#{}"), r#"[["a","b"]]"#, "{content:?}");
    }

    assert_eq!(rows("sep=;\na;b", r#"#{ separator: ";" }"#), r#"[["a","b"]]"#);
    assert_eq!(
        rows("sep=;\na;b", "#{ keep_blank: true }"),
        r#"[["sep=",""],["a","b"]]"#
    );
    assert_eq!(rows("sep=a,b\nsep=c", "#{}"), r#"[["sep=a","b"],["sep=c"]]"#);
}

#[test]
fn blank_csv_rows_are_skipped_by_default() {
    assert_eq!(rows("a,b\n,\n \nc,\n", "#{}"), r#"[["a","b"],["c",""]]"#);
    assert_eq!(rows("a,b\n,\n", "#{ keep_blank: true }"), r#"[["a","b"],["",""]]"#);
}

#[test]
fn json_lines_can_be_any_value_and_blank_lines_are_skipped() {
    TestEngine::new().assert_true(
        r#"
            fs::write(dir + "/j", "{\"a\":1}\r\n\n  \n3\nnull\n\"x\"");
            let seen = [];
            fs::each_json_line(dir + "/j", |v, n| seen.push([n, v]));
            seen == [[0, #{ a: 1 }], [1, 3], [2, ()], [3, "x"]]
        "#,
    );
}

#[test]
fn malformed_json_lines_raise_37_with_the_line_number() {
    let engine = TestEngine::new();
    engine.exec(r#"fs::write(dir + "/j", "1\n\n{\n2\n")"#);
    let error = engine.error(r#"fs::each_json_line(dir + "/j", |v| ())"#);
    assert_eq!(error["error_num"].as_int(), Ok(37));
    assert!(error["message"].to_string().contains("in line 3 of"), "{error:?}");
    assert_eq!(error["context"].as_map_ref().unwrap()["line"].as_int(), Ok(3));

    engine.exec(r#"fs::write(dir + "/j", blob(2, 0xff))"#);
    assert_eq!(engine.error_num(r#"fs::each_json_line(dir + "/j", |v| ())"#), 37);
}

#[test]
fn the_line_number_is_optional_and_the_return_value_is_ignored() {
    let engine = TestEngine::new();
    engine.exec(r#"fs::write(dir + "/f", "1\n2\n3\n")"#);
    engine.assert_true(
        r#"
            let seen = 0;
            fs::each_csv_row(dir + "/f", |row| { seen += 1; false });
            fs::each_json_line(dir + "/f", |v, n| { seen += v; false });
            seen == 9
        "#,
    );
    engine.assert_true(
        r#"
            let seen = [];
            let f = |word, v| seen.push(word);
            fs::each_json_line(dir + "/f", f.curry("w"));
            seen == ["w", "w", "w"]
        "#,
    );
}

#[test]
fn errors_in_the_callback_are_unchanged_and_end_the_iteration() {
    let engine = TestEngine::new();
    engine.exec(r#"fs::write(dir + "/f", "1\n2\n3\n")"#);
    for native in ["each_csv_row", "each_json_line"] {
        engine.assert_true(&format!(
            r#"
                let seen = 0;
                let caught = ();
                try {{
                    fs::{native}(dir + "/f", |v, n| {{ seen += 1; if n == 1 {{ throw #{{ mine: n }}; }} }});
                }} catch (e) {{
                    caught = e;
                }}
                seen == 2 && caught == #{{ mine: 1 }}
            "#
        ));
        assert_eq!(engine.error_num(&format!(r#"fs::{native}(dir + "/none", |v| ())"#)), 14);
        assert_eq!(engine.error_num(&format!("fs::{native}(dir, |v| ())")), 2);
        engine.assert_true(&format!(
            r#"
                let number = 0;
                try {{ fs::{native}(dir + "/f", |v| fs::read("/")); }} catch (e) {{ number = e.error_num; }}
                number == 2
            "#
        ));
        assert!(
            engine
                .try_eval(&format!(r#"fs::{native}(dir + "/f", |a, b, c| ())"#))
                .is_err()
        );
    }
}

#[test]
fn the_callback_may_read_the_same_file() {
    TestEngine::new().assert_true(
        r#"
            fs::write(dir + "/f", "1\n2\n");
            let sum = 0;
            let path = dir + "/f";
            fs::each_json_line(path, |a| fs::each_json_line(path, |b| sum += a * b));
            sum == 9
        "#,
    );
}
