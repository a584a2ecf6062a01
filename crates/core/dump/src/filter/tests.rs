//! Filtered bodies in chunks of all sizes.

use agencysh_logging::secrets::{is_secret_name, register};
use proptest::prelude::*;
use serde_json::Value;

use super::*;

fn run(text: &[u8], secrets: &[&str], member: Option<&'static str>, chunk: usize) -> (Vec<u8>, BodySummary) {
    let _secrets = agencysh_logging::credentials::Credentials::default().enter();
    secrets.iter().copied().for_each(register);
    let mut filter = Filter::new(Vec::new(), member);
    for part in text.chunks(chunk.max(1)) {
        filter.write_all(part).unwrap();
    }
    filter.finish().unwrap()
}

fn masked(text: &str, secrets: &[&str]) -> String {
    let whole = run(text.as_bytes(), secrets, None, usize::MAX);
    for chunk in [1, 2, 3, 7, 64] {
        assert_eq!(run(text.as_bytes(), secrets, None, chunk), whole, "chunks of {chunk}");
    }
    String::from_utf8(whole.0).unwrap()
}

fn is_json(text: &str) -> bool {
    run(text.as_bytes(), &[], None, 5).1.is_json
}

/// Spec: M13
#[test]
fn values_of_secret_members_are_masked_whatever_they_are() {
    for (before, after) in [
        (r#"{"password":"x","a":"y"}"#, r#"{"password":"***","a":"y"}"#),
        (r#"{"JWT": 17, "n": 17}"#, r#"{"JWT": "***", "n": 17}"#),
        (
            r#"{"passwd":["a",{"b":["c",1.5,null,true]}],"z":["c"]}"#,
            r#"{"passwd":["***",{"b":["***","***",null,true]}],"z":["c"]}"#,
        ),
        (r#"{"pass\u0077ord":"x"}"#, r#"{"pass\u0077ord":"***"}"#),
        (
            r#"[{"a":{"secret":{}}},{"b":"c"}]"#,
            r#"[{"a":{"secret":{}}},{"b":"c"}]"#,
        ),
        (r#"{"secret":null,"b":"c"}"#, r#"{"secret":null,"b":"c"}"#),
    ] {
        assert_eq!(masked(before, &[]), after);
    }
}

/// Spec: M13
#[test]
fn a_secret_that_is_cut_off_or_malformed_is_dropped() {
    for (before, after) in [
        (r#"{"a":1,"password":"hunter"#, r#"{"a":1,"password":"#),
        (r#"{"passwd":["a","hun\qter"]}"#, r#"{"passwd":["***","#),
        (r#"{"secret":hunter}"#, r#"{"secret":"#),
        (r#"{"password":"x","a":"cut"#, r#"{"password":"***","a":"cut"#),
    ] {
        assert_eq!(masked(before, &[]), after);
    }
}

/// Spec: M13
#[test]
fn in_a_log_the_operation_stays_and_its_values_are_masked() {
    let before = r#"{"request":{"/arango/x/password":{"op":"set","new":"hidden"},"/a":{"op":"set","new":"seen"}}}"#;
    let after = r#"{"request":{"/arango/x/password":{"op":"set","new":"***"},"/a":{"op":"set","new":"seen"}}}"#;
    assert_eq!(masked(before, &[]), after);
    assert_eq!(
        masked(r#"{"secret":{"op":"hidden"}}"#, &[]),
        r#"{"secret":{"op":"***"}}"#
    );
}

#[test]
fn the_licence_key_and_password_hashes_are_masked_in_trees_and_logs() {
    for text in [
        r#"{"arango":{".license":{"features":{"expires":5},"license":"HIDE","hash":"HIDE","version":1}}}"#,
        r#"{"arango/.license":{"op":"set","new":{"license":"HIDE","version":1}}}"#,
        r#"{"\/arango\/.license\/license\/":{"op":"set","new":"HIDE"},"/arango/license":"seen"}"#,
        r#"{"agencysh":{"Users":{"a":{"hash":"HIDE","salt":"HIDE","user":"a"},"b":{"hash":"HIDE"}}}}"#,
        r#"{"/agencysh/Users/root":{"op":"set","new":{"salt":"HIDE","hash":"HIDE"}}}"#,
        r#"{"authData":{"password":"HIDE"},"agencysh":{"Users":{"ann":{"extra":{"secret":"HIDE"}}}}}"#,
        r#"{"authData":{"secret":{"key":"HIDE"}},"/agencysh/Users/password":{"user":"password","hash":"HIDE"}}"#,
        r#"{"/agencysh/Users":{"op":"set","new":{"ann":{"user":"ann","salt":"HIDE"}}}}"#,
        r#"[{"authData":{"simple":{"hash":"HIDE","method":"sha256"}}},[[{"hash":"seen"}]]]"#,
        r#"{".license":1,"Databases":{"hash":{"id":"1"}},"license":"community"}"#,
    ] {
        assert_eq!(masked(text, &[]), text.replace("HIDE", "***"));
    }
}

/// Spec: M13
#[test]
fn private_keys_are_masked_under_any_name() {
    let before = concat!(
        r#"{"key":"-----BEGIN EC PRIVATE KEY-----\nMIH\n-----END EC PRIVATE KEY-----\n","#,
        r#""cert":"-----BEGIN CERTIFICATE-----"}"#
    );
    let after = r#"{"key":"-----BEGIN EC PRIVATE KEY-----***-----END EC PRIVATE KEY-----\n","#.to_owned()
        + r#""cert":"-----BEGIN CERTIFICATE-----"}"#;
    assert_eq!(masked(before, &[]), after);
}

/// Spec: M13
#[test]
fn known_secrets_are_masked_wherever_they_occur() {
    let secrets = ["hunter2!", "12345678", "a\"b\\c123", "zürichsee", "x/yz1234"];
    for (before, after) in [
        (r#"{"say":"is hunter2! it"}"#, r#"{"say":"is *** it"}"#),
        (r#"{"hunter2!":["hunter2!hunter2!"]}"#, r#"{"hunter2!":["******"]}"#),
        (r#"{"index":12345678}"#, r#"{"index":12345678}"#),
        (
            r#"["a\"b\\c123","z\u00fcrichsee","zürichsee","z\u00FCrichsee","x\/yz1234","x/yz1234"]"#,
            r#"["***","***","***","***","***","***"]"#,
        ),
        ("no JSON: hunter2! and a\"b\\c123", "no JSON: *** and ***"),
    ] {
        assert_eq!(masked(before, &secrets), after);
    }
}

#[test]
fn the_names_in_the_description_of_the_cluster_are_never_masked() {
    for text in [
        r#"{"arango":{"Plan":{"Databases":{"password":{"name":"inventory"}}},"Shop":{"password":"HIDE"}}}"#,
        r#"{"/arango/Current/Collections/Users":{"op":"set","new":{"hash":{"token":"inventory"}}}}"#,
        r#"{"/arango":{"op":"set","new":{"Target":{"ToDo":{"secret":1},"HotBackup":{"config":["HIDE"]}}}}}"#,
        r#"{"/arango/Target/HotBackup":{"jwt":"HIDE"}}"#,
        r#"{"configuration":{"endpoint":"tcp://inventory:1"},"a":{"configuration":{"password":"HIDE"}}}"#,
        r#"{"app":{"Users":{"bob":{"password":"HIDE"}}}}"#,
        r#"{"/agencysh/Users/hash":{"op":"set","new":{"user":"inventory","hash":"HIDE"}}}"#,
    ] {
        assert_eq!(masked(text, &["inventory"]), text.replace("HIDE", "***"));
    }
}

#[test]
fn the_form_of_a_secret_is_masked_in_any_zone() {
    for (text, secret) in [
        (
            r#"{"arango":{"Target":{"Failed":{"1":{"reason":"got $ from x"}}}}}"#,
            "eyJa.b.c",
        ),
        (
            r#"{"/arango/Target/Failed/1":{"new":{"reason":"tried $"}}}"#,
            "opensesame",
        ),
        (r#"{"arango":{"Current":{"a":["http://$@h:1/x"]}}}"#, "root:pw"),
        (
            r#"{"agencysh":{"Users":{"ann":{"extra":{"feed":"https://$@h/"}}}}}"#,
            "ann:pw",
        ),
        (r#"{"/arango/Target/HotBackup":{"a":"https://h/?token=$"}}"#, "pw"),
    ] {
        assert_eq!(
            masked(&text.replace('$', secret), &["opensesame"]),
            text.replace('$', "***")
        );
    }
}

#[test]
fn keys_with_the_form_of_a_secret_are_masked_and_stay_distinct() {
    let text = masked(
        r#"{"tree":{"eyJa.b.c":1,"eyJa.b.d":2},"log":{"/tree/eyJa.b.c":1}}"#,
        &[],
    );
    assert!(!text.contains("eyJ"), "{text}");

    let value: Value = serde_json::from_str(&text).unwrap();
    let keys: Vec<&String> = value["tree"].as_object().unwrap().keys().collect();
    assert_eq!(keys.len(), 2);
    assert_eq!(value["log"][format!("/tree/{}", keys[0])], 1);
}

#[test]
fn the_value_of_a_secret_option_is_masked() {
    for text in [
        r#"{"args":["--server.password","HIDE","--server.username","ann","--server.jwt-secret=HIDE"]}"#,
        r#"{"arango":{"Plan":{"a":["--password","HIDE","b","--token=HIDE"]}}}"#,
        r#"{"a":["--password"],"b":"--password","c":"d","e":["--jwt-secret-file","f","--password",null]}"#,
        r#"["arangosh --server.password HIDE --quiet --token=HIDE x","PASSWORD=HIDE"]"#,
    ] {
        assert_eq!(masked(text, &[]), text.replace("HIDE", "***"));
    }
    assert_eq!(
        masked(r#"["--token=a b","--token",7]"#, &[]),
        r#"["--token=***","--token","***"]"#
    );
}

#[test]
fn members_after_a_syntax_error_are_masked_by_their_names() {
    for (before, after) in [
        (
            r#"{"a":x,"password":"b\", c","d":1}"#,
            r#"{"a":x,"password":***,"d":1}"#,
        ),
        (
            r#"{"a":x,"\/app\/token\/b":{"new":"c"}}"#,
            r#"{"a":x,"\/app\/token\/b":***"#,
        ),
        (r#"[x,{"hash":"a","salt":"b"}]"#, r#"[x,{"hash":***,"salt":***}]"#),
        (r#"[x,"--password","a","b"]"#, r#"[x,"--password",***,"b"]"#),
        (
            "Bad token\nAuthorization: Basic a\nHost: b",
            "Bad token\nAuthorization: ***\nHost: b",
        ),
    ] {
        assert_eq!(masked(before, &[]), after);
    }

    let text = format!("x \"password\":[{}\"hidden\"]", "1,".repeat(TEXT_PIECE_BYTES));
    assert_eq!(run(text.as_bytes(), &[], None, 100_000).0, b"x \"password\":***");
}

#[test]
fn a_secret_is_not_found_within_an_escape_sequence() {
    assert_eq!(
        masked(
            r#"["\nabcdefg","\u00e9abcdefg","nabcdefg"]"#,
            &["nabcdefg", "e9abcdefg"]
        ),
        r#"["\nabcdefg","\u00e9abcdefg","***"]"#
    );
}

#[test]
fn long_strings_are_masked_in_parts() {
    let filling = "é\\n".repeat(300_000);
    for around in [0, 5] {
        let text = format!(
            "{{\"a\":\"{}{filling}topsecret{filling}\",\"b\":[1]}}",
            "x".repeat(around)
        );
        let expected = text.replace("topsecret", "***");
        for chunk in [262_144, usize::MAX] {
            let (output, summary) = run(text.as_bytes(), &["topsecret"], None, chunk);
            assert!(output == expected.as_bytes(), "chunks of {chunk}");
            assert!(summary.is_json);
        }
    }

    let text = format!("{{\"password\":\"{filling}\",\"b\":\"c\"}}");
    let (output, summary) = run(text.as_bytes(), &[], None, 100_000);
    assert_eq!(String::from_utf8(output).unwrap(), r#"{"password":"***","b":"c"}"#);
    assert!(summary.is_json);
}

#[test]
fn a_member_is_picked_with_its_secrets_masked() {
    let text =
        r#"{"spearhead": [{"read_db": 1}], "read_db": [{"a": {"password": "x"}, "read_db": 7}] , "transient": []}"#;
    for chunk in [1, 2, 10, 1000] {
        let (output, summary) = run(text.as_bytes(), &[], Some("read_db"), chunk);
        assert_eq!(
            String::from_utf8(output).unwrap(),
            r#"[{"a": {"password": "***"}, "read_db": 7}]"#
        );
        assert!(summary.has_member && summary.is_json);
    }

    for scalar in ["7", "\"x\"", "null", "{}"] {
        let text = format!("{{\"a\": 1, \"read_db\": {scalar}}}");
        assert_eq!(run(text.as_bytes(), &[], Some("read_db"), 3).0, scalar.as_bytes());
    }

    let (output, summary) = run(b"{\"a\": 1}", &[], Some("read_db"), 3);
    assert!(output.is_empty() && !summary.has_member && summary.is_json);

    let (output, summary) = run(b"<html>", &[], Some("read_db"), 3);
    assert_eq!(output, b"<html>");
    assert!(!summary.is_json);
}

#[test]
fn text_that_is_not_json_is_recognised_and_copied() {
    for text in [
        "",
        " ",
        "{",
        "{\"a\":1",
        "[1,]",
        "{\"a\" 1}",
        "{a:1}",
        "[1] x",
        "01",
        "1.",
        "nul",
        "\"a",
        "\"\\x\"",
        "[\"a\nb\"]",
        "{\"a\":1,}",
        "]",
        "[1}",
        "--1",
        "1e",
        "<html>",
        "tru\u{e9}",
    ] {
        assert!(!is_json(text), "{text:?}");
        assert_eq!(masked(text, &[]), text);
    }

    let (output, summary) = run(b"[\"\xff\"]", &[], None, 2);
    assert!(!summary.is_json);
    assert_eq!(output, b"[\"\xff\"]");
    assert!(!run(&b"[".repeat(20_000), &[], None, 100).1.is_json);

    for text in [
        "1",
        " [ ] ",
        "{}",
        "-0.5e+10",
        "\"\\u00e9\\\"\"",
        "true",
        "{\"a\":{\"b\":[]}}\n",
    ] {
        assert!(is_json(text), "{text:?}");
    }
}

#[test]
fn secrets_after_invalid_utf8_are_masked() {
    let body = |rest: &str| [b"{\"a\":\"\xff\",", rest.as_bytes()].concat();
    let before = body(r#""password":"x","key":"eyJa.b.c"}"#);
    for chunk in [1, 2, 10, usize::MAX] {
        let (output, summary) = run(&before, &[], None, chunk);
        assert_eq!(output, body(r#""password":"***","key":"***"}"#), "chunks of {chunk}");
        assert!(!summary.is_json);
    }
}

fn any_json() -> impl Strategy<Value = Value> {
    let text = prop_oneof![
        "[a-z]{0,3}",
        // These letters have escape sequences, but cannot form a URL with a password.
        r#"[a-c"\\/é\n\x01😀]{0,8}"#,
        Just("opensesame".to_owned())
    ];
    let leaf = prop_oneof![
        Just(Value::Null),
        any::<bool>().prop_map(Value::from),
        any::<i64>().prop_map(Value::from),
        any::<f64>().prop_map(Value::from),
        text.clone().prop_map(Value::from),
    ];
    let key = prop_oneof![text, Just("password".to_owned())];
    leaf.prop_recursive(4, 60, 8, move |inner| {
        prop_oneof![
            prop::collection::vec(inner.clone(), 0..8).prop_map(Value::from),
            prop::collection::vec((key.clone(), inner), 0..8)
                .prop_map(|members| members.into_iter().collect::<Value>()),
        ]
    })
}

fn has_secret(value: &Value, hidden: bool) -> bool {
    match value {
        Value::String(text) => hidden && text != "***" || text.contains("opensesame"),
        Value::Number(_) => hidden,
        Value::Array(items) => items.iter().any(|item| has_secret(item, hidden)),
        Value::Object(members) => members
            .iter()
            .any(|(key, item)| has_secret(item, hidden || key.split('/').any(is_secret_name))),
        _ => false,
    }
}

proptest! {
    /// Spec: M13
    #[test]
    fn json_stays_json_and_keeps_no_secret(value in any_json(), pretty: bool, chunk in 1_usize..40) {
        let text = if pretty { format!("{value:#}") } else { value.to_string() };
        let (output, summary) = run(text.as_bytes(), &["opensesame"], None, chunk);
        prop_assert!(summary.is_json);
        let output: Value = serde_json::from_slice(&output).unwrap();
        prop_assert!(!has_secret(&output, false), "{}", output);
        if !has_secret(&value, false) {
            prop_assert_eq!(output, value);
        }
    }

    #[test]
    fn json_is_recognised_as_by_the_parser(text in "[\\[\\]{}\",:0-9eE.+\\-a-f\\\\ u]{0,24}", chunk in 1_usize..8) {
        let (output, summary) = run(text.as_bytes(), &[], None, chunk);
        prop_assert_eq!(summary.is_json, serde_json::from_str::<Value>(&text).is_ok());
        prop_assert_eq!(String::from_utf8(output).unwrap(), text);
    }
}
