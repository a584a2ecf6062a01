//! L1-L14 (host-natives.md).

use std::sync::{Arc, Mutex};

use agencysh_natives::system::log::{LogRecord, LogSink};

use crate::engine::TestEngine;

fn logged(script: &str) -> Vec<LogRecord> {
    let lines = Arc::new(Mutex::new(Vec::new()));
    let sink = Arc::clone(&lines);
    let sink = LogSink(Some(Arc::new(move |record: &LogRecord| {
        sink.lock().unwrap().push(record.clone())
    })));

    TestEngine::with(|builder| builder.extension(Arc::new(sink))).exec(script);
    let lines = lines.lock().unwrap();
    lines.clone()
}

/// Spec: L1
#[test]
fn a_line_has_time_pid_level_topic_and_message_in_this_order() {
    let line = logged(r#"log::warn("agency", "hello")"#)[0].line();
    let words: Vec<&str> = line.split(' ').collect();
    assert!(words[0].ends_with('Z') && words[0].contains('T'), "{line}");
    assert_eq!(words[1], format!("[{}]", std::process::id()));
    assert_eq!(&words[2..], ["WARNING", "{agency}", "hello"]);
}

/// Spec: L2
#[test]
fn the_default_topic_is_general() {
    let lines = logged(r#"log::set_level("agency=debug"); log::info("a"); log::at("debug", "agency", "b")"#);
    let seen: Vec<(&str, &str)> = lines
        .iter()
        .map(|line| (line.topic.as_str(), line.message.as_str()))
        .collect();
    assert_eq!(seen, [("general", "a"), ("agency", "b")]);
}

/// Spec: L3
#[test]
fn lines_below_the_level_are_not_written() {
    assert!(logged(r#"log::at("debug", "x"); log::info("requests", "y"); log::trace("z")"#).is_empty());
}

/// Spec: L4
#[test]
fn a_level_alone_changes_general_and_all_changes_all_topics() {
    let engine = TestEngine::new();
    engine.assert_true(r#"log::set_level("warning"); log::level() == "WARNING" && log::level("agency") == "INFO""#);
    engine.assert_true(
        r#"log::set_level("all=warning"); log::level("agency") == "WARNING" && log::level("views") == "WARNING""#,
    );
}

/// Spec: L5
#[test]
fn topics_start_at_their_default_levels() {
    let engine = TestEngine::new();
    assert_eq!(
        engine.eval_string(r#"log::level("requests") + log::level("agencystore") + log::level("agency")"#),
        "FATALWARNINGINFO"
    );
}

/// Spec: L6
#[test]
fn level_names_ignore_case_and_have_short_forms() {
    let engine = TestEngine::new();
    engine.assert_true(
        r#"
            log::set_level("WARN");
            let a = log::level();
            log::set_level("Err");
            a == "WARNING" && log::level() == "ERROR"
        "#,
    );
}

/// Spec: L7
#[test]
fn unknown_level_or_topic_raises_10_and_changes_nothing() {
    let engine = TestEngine::new();
    for spec in [
        "loud",
        "agency=loud",
        "agnecy=info",
        "request=info",
        "a b=info",
        "=info",
        "all=loud",
        "a=b=c",
        "",
    ] {
        assert_eq!(engine.error_num(&format!(r#"log::set_level("{spec}")"#)), 10, "{spec}");
    }
    engine.assert_true(r#"log::level() == "INFO" && log::level("agency") == "INFO""#);
}

#[test]
fn a_custom_topic_follows_general_until_it_has_a_level() {
    let lines = logged(
        r#"
        log::info("restart", "a");
        log::trace("restart", "hidden");
        log::set_level("Restart=trace");
        log::trace("restart", log::levels().restart);
        log::trace("sql", "hidden");
        log::set_level("all=error");
        log::warn("restart", "hidden");
        "#,
    );
    let seen: Vec<(&str, &str)> = lines.iter().map(|line| (&*line.topic, &*line.message)).collect();
    assert_eq!(seen, [("restart", "a"), ("restart", "TRACE")]);
}

/// Spec: L8
#[test]
fn newlines_are_escaped_and_arrays_log_one_line_each() {
    let lines = logged(r#"log::info("a\nb"); log::info(["x", 2, #{ a: 1 }])"#);
    assert!(lines[0].line().ends_with(r"a\nb"));
    let rest: Vec<&str> = lines[1..].iter().map(|line| line.message.as_str()).collect();
    assert_eq!(rest, ["x", "2", r#"{ "a" : 1 }"#]);
}

/// Spec: L11
#[test]
fn fatal_does_not_end_the_run() {
    assert_eq!(logged(r#"log::fatal("a"); log::info("b")"#).len(), 2);
}

/// Spec: L12
#[test]
fn directives_are_logged_unchanged() {
    assert_eq!(logged(r#"log::info("%d %s")"#)[0].message, "%d %s");
}

/// Spec: L14
#[test]
fn json_lines_have_time_level_topic_message() {
    let line = logged(r#"log::info("a \"b\"")"#)[0].json();
    let value: serde_json::Value = serde_json::from_str(&line).unwrap();
    assert_eq!(value["message"], r#"a "b""#);
    assert!(["time", "level", "topic"].iter().all(|key| value[key].is_string()));
}
