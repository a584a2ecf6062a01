//! The trace of Raft from agents in this process.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh::unstable::Target;
use agencysh::{Host, LogLevel, LogRecord, Permissions};
use agencysh_cluster::LaunchOptions;

use crate::eval_json;

/// Replaces the leader, and returns the names of the old and the new one.
const FAILOVER: &str = r#"
    let a = agency::current();
    let c = cluster::current();
    a.set("Test/password", "hunter2");
    let old = c.find(a.leader());
    old.kill();
    a.set("Test/password", "hunter3");
    #{ old: old.name, elected: c.find(a.leader()).name, term: a.config().term }
"#;

struct LoggingHost {
    host: Host,
    records: Arc<Mutex<Vec<LogRecord>>>,
}

impl LoggingHost {
    fn new(target: Target, level: &str) -> Self {
        let records = Arc::new(Mutex::new(Vec::new()));
        let sink = Arc::clone(&records);
        let caller = std::thread::current().id();
        let builder = Host::builder().permissions(Permissions::all()).target(target).seed(43);
        let builder = builder.log_level(level).unwrap().log_sink(move |record| {
            assert_eq!(std::thread::current().id(), caller);
            sink.lock().unwrap().push(record.clone());
        });
        Self {
            host: builder.build().unwrap(),
            records,
        }
    }

    fn simulated(level: &str) -> Self {
        Self::new(LaunchOptions::simulated(3, 0, 0).into(), level)
    }

    /// The records of the agents since the last call.
    fn take(&self) -> Vec<LogRecord> {
        let mut records = std::mem::take(&mut *self.records.lock().unwrap());
        records.retain(|record| record.topic == "agency" && record.message.starts_with("agent"));
        records
    }
}

#[track_caller]
fn assert_logged(records: &[LogRecord], level: LogLevel, part: &str) {
    let is_logged = records
        .iter()
        .any(|record| record.level == level && record.message.contains(part));
    assert!(
        is_logged,
        "no '{part}' in {:#?}",
        records.iter().map(LogRecord::line).collect::<Vec<_>>()
    );
}

#[test]
fn debug_shows_an_election_and_no_entries() {
    for target in [
        LaunchOptions::simulated(3, 0, 0).into(),
        LaunchOptions::embedded(3, 0, 0).into(),
    ] {
        let test = LoggingHost::new(target, "agency=debug");
        let result = eval_json(&test.host, FAILOVER);
        let elected = result["elected"].as_str().unwrap();
        let term = &result["term"];

        let records = test.take();
        for part in [
            format!("{elected} becomes a candidate in term {term} and requests votes"),
            format!("votes for {elected} in term {term}"),
            format!("{elected} becomes the leader of term {term}"),
            format!("follows {elected}, the leader of term {term}"),
        ] {
            assert_logged(&records, LogLevel::Debug, &part);
        }
        assert!(records.iter().all(|record| record.level == LogLevel::Debug));
    }
}

#[test]
fn trace_follows_an_entry_in_simulated_time_without_its_contents() {
    let test = LoggingHost::simulated("agency=trace");
    let script = r#"
        let a = agency::current();
        time::sleep(60);
        let index = a.set("password", "hunter2");
        time::sleep(1);
        index
    "#;
    let index = eval_json(&test.host, script);

    let records = test.take();
    assert_logged(&records, LogLevel::Trace, "has replicated its log to agent");
    for agent in ["agent1", "agent2", "agent3"] {
        for action in ["appends", "commits"] {
            let start = format!("{agent} {action}");
            let end = format!("(agency index {index})");
            let is_line = |text: &str| text.starts_with(&start) && text.ends_with(&end);
            assert!(records.iter().any(|record| is_line(&record.message)), "{start} {end}");
        }
    }

    let duration = records.last().unwrap().time.duration_since(records[0].time).unwrap();
    assert!(duration >= Duration::from_secs(60), "{duration:?}");
    for LogRecord { message, .. } in &records {
        assert!(
            !message.contains("password") && !message.contains("hunter2"),
            "{message}"
        );
    }
}

#[test]
fn debug_shows_compactions_and_snapshots() {
    use agencysh_control::RunControl;
    use agencysh_emulator::agent::{AgentConfig, CompactionRule};
    use agencysh_in_process::EmulatorSettings;

    let configure_agent = Arc::new(|config: &mut AgentConfig| config.compaction = CompactionRule { step: 10, keep: 5 });
    let settings = EmulatorSettings {
        configure_agent,
        ..EmulatorSettings::default()
    };
    let options = LaunchOptions {
        seed: Some(43),
        ..LaunchOptions::simulated(3, 0, 0)
    };
    let control = RunControl::in_environment(agencysh_in_process::environment(&options).unwrap());
    let cluster = agencysh_in_process::prepare(options, settings, control).unwrap();

    let test = LoggingHost::new(Target::Shared(cluster), "agency=debug");
    let script = r#"
        let a = agency::current();
        let c = cluster::current();
        let follower = c.find(if c.find(a.leader()).name == "agent1" { "agent2" } else { "agent1" });
        follower.kill();
        for number in 0..64 { a.set("Test", number); }
        follower.restart();
        time::sleep(10);
        follower.name
    "#;
    let follower = eval_json(&test.host, script);
    let follower = follower.as_str().unwrap();

    let records = test.take();
    for part in [
        "compacts at agency index",
        "takes a snapshot up to entry",
        "discards its entries up to",
        &format!("has sent {follower} a snapshot up to entry"),
        &format!("{follower} installs a snapshot up to entry"),
    ] {
        assert_logged(&records, LogLevel::Debug, part);
    }
}

#[test]
fn the_trace_is_switched_while_running_by_the_script_or_on_an_agent() {
    let test = LoggingHost::simulated("info");
    let write_after = |code: &str| {
        eval_json(
            &test.host,
            &format!(r#"{code}; agency::current().set("x", 1); time::sleep(1)"#),
        );
        test.take()
    };

    assert!(write_after("()").is_empty());
    assert_logged(
        &write_after(r#"log::set_level("agency=trace")"#),
        LogLevel::Trace,
        "agent1 commits",
    );
    assert!(write_after(r#"log::set_level("agency=info")"#).is_empty());

    let records = write_after(
        r#"agency::current().request("PUT", "/_admin/log/level", #{ agent: "agent2", json: #{ agency: "trace" } })"#,
    );
    assert_logged(&records, LogLevel::Trace, "agent2 commits");
    assert!(records.iter().all(|record| record.message.starts_with("agent2")));

    let script = r#"
        let response = cluster::current().find("agent2").request("GET", "/_admin/log/entries?upto=trace");
        json::parse(response.body).messages.filter(|entry| entry.level != "INFO").map(|entry| entry.message)
    "#;
    let lines: Vec<&str> = records.iter().map(|record| record.message.as_str()).collect();
    assert_eq!(eval_json(&test.host, script), serde_json::json!(lines));

    assert!(write_after(r#"cluster::current().set_log_level("agent", "agency", "info")"#).is_empty());
}

#[test]
fn the_trace_does_not_change_the_schedule() {
    let script = format!("let result = {{ {FAILOVER} }}; [result, time::now(), agency::current().state().log]");
    let run = |level| {
        eval_json(
            &LoggingHost::new(LaunchOptions::simulated(3, 2, 1).into(), level).host,
            &script,
        )
    };
    assert_eq!(run("agency=trace"), run("agency=info"));
}
