//! The verdicts on dumps of real clusters agree with the reads and writes that worked there.
//!
//! `tests/recordings/dumps/README.md` describes the files.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};

use agencysh_control::RunControl;
use agencysh_doctor::{DatedFinding, Impact, Severity, diagnose, overview};
use agencysh_dump::replay::RecordedLog;
use agencysh_dump::source::Source;
use agencysh_dump::{Dump, dump_log_entries};
use agencysh_model::{Agents, Snapshot};
use serde::Deserialize;

use crate::files::file_names;
use crate::support::{agencysh, assert_contains};

const RECORDINGS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/recordings/dumps");

#[derive(Deserialize)]
struct Truth {
    healthy: bool,
    unreadable: Vec<String>,
    unwritable: Vec<String>,
    working: Vec<String>,
    #[serde(default)]
    agency_cannot_know: bool,
    #[serde(default)]
    false_findings: Vec<String>,
    healthy_log: Option<HealthyLog>,
}

#[derive(Deserialize)]
#[serde(untagged)]
enum HealthyLog {
    Whole(bool),
    Ranges(Vec<(u64, u64)>),
}

impl HealthyLog {
    fn contains(&self, index: u64) -> bool {
        match self {
            Self::Whole(is_healthy) => *is_healthy,
            Self::Ranges(ranges) => ranges.iter().any(|(first, last)| (*first..=*last).contains(&index)),
        }
    }
}

/// Fails with the faults of all recordings, so that one run shows them all.
fn check_each(faults_of: fn(&Path, &Truth) -> Vec<String>) {
    let folder = std::env::var_os("AGENCYSH_TEST_DUMPS").map_or_else(|| RECORDINGS.into(), PathBuf::from);
    let files = file_names(&folder);
    let names: Vec<&str> = files
        .iter()
        .filter_map(|file| file.strip_suffix(".truth.json"))
        .collect();
    assert!(!names.is_empty(), "{} has no recordings", folder.display());

    let mut faults = Vec::new();
    for name in names {
        let [truth, archive, response] =
            ["truth.json", "zip", "json.gz"].map(|end| folder.join(format!("{name}.{end}")));
        let truth = serde_json::from_slice(&std::fs::read(truth).unwrap()).unwrap();
        let dump = if archive.exists() { archive } else { response };
        faults.extend(faults_of(&dump, &truth).iter().map(|fault| format!("{name}: {fault}")));
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}

fn open(dump: &Path) -> Source {
    let dump = Dump::open(dump, &|| ControlFlow::Continue(())).unwrap();
    Source::of_dump(dump, None, RunControl::after(None))
}

fn wrong_verdicts(dump: &Path, truth: &Truth) -> Vec<String> {
    let snapshot = open(dump).snapshot().unwrap();
    let report = overview(&snapshot, &[]);
    let headline = &report.headline;
    let mut faults = Vec::new();

    for problem in &report.problems {
        let finding = &problem.finding;
        if truth.healthy && problem.is_harmful() || truth.false_findings.iter().any(|id| id == finding.id) {
            faults.push(format!("false finding {}: {}", finding.id, finding.explanation));
        }
    }
    let is_complete = snapshot.tree.is_whole() && snapshot.gaps.is_empty();
    if truth.healthy != (is_complete && !report.problems.iter().any(DatedFinding::is_harmful)) {
        faults.push(format!("healthy should be {}: {headline}", truth.healthy));
    }

    let has_doubt = headline.starts_with("Cannot tell") || headline.starts_with("Nothing is known");
    if truth.agency_cannot_know && has_doubt {
        return faults;
    }

    let broken = [&truth.unreadable[..], &truth.unwritable].concat();
    if (report.impact == Some(Impact::Unavailable)) == broken.is_empty() {
        faults.push(format!("{broken:?} failed: {headline}"));
    }
    for name in broken.iter().chain(&truth.working) {
        match report.collections.iter().find(|collection| collection.name == *name) {
            Some(collection) if (collection.harm == Some(Impact::Unavailable)) == broken.contains(name) => {}
            Some(collection) => faults.push(format!("{name} has the wrong harm {:?}", collection.harm)),
            None => faults.push(format!("{name} is not listed")),
        }
    }
    faults
}

/// The first warning or error of each kind in the healthy parts of a log.
fn false_alarms(dump: &Path, truth: &Truth) -> Vec<String> {
    let Some(healthy) = &truth.healthy_log else {
        return Vec::new();
    };

    let mut alarms = BTreeMap::new();
    let mut judged = 0;
    let gap = open(dump).history(&mut |revision| {
        if !healthy.contains(revision.index) {
            return;
        }
        judged += 1;

        let snapshot = Snapshot::of_dump(revision.tree.clone(), revision.time, Agents::default());
        for finding in diagnose(&snapshot, &[])
            .iter()
            .filter(|finding| finding.severity < Severity::Notice)
        {
            let alarm = format!("{} at index {}: {}", finding.id, revision.index, finding.explanation);
            alarms.entry(finding.id).or_insert(alarm);
        }
    });

    assert_eq!(gap.unwrap(), None);
    assert!(judged > 0 || matches!(healthy, HealthyLog::Whole(false)));
    alarms.into_values().collect()
}

#[test]
fn unavailable_is_what_could_not_be_read_or_written() {
    check_each(wrong_verdicts);
}

#[test]
fn healthy_work_raises_no_alarm_at_any_index() {
    check_each(false_alarms);
}

#[test]
fn each_log_replays_to_its_tree() {
    check_each(|dump, _| {
        let result = agencysh(&["replay", "--verify", dump.to_str().unwrap()]);
        if result.code == Some(0) {
            return Vec::new();
        }
        vec![[result.stdout, result.stderr].concat()]
    });
}

#[test]
fn the_snapshot_of_an_agency_is_the_tree_at_its_index() {
    let file = format!("{RECORDINGS}/rolling-restart.json.gz");
    let mut log = RecordedLog::read(file, None, &RunControl::default()).unwrap();
    let snapshot = log.snapshot.take().unwrap();
    let replayed = log.replay(Some(snapshot.index)).unwrap();
    assert_eq!(replayed.store.root(), &snapshot.tree);
}

#[test]
fn log_entries_have_their_operations_and_timestamps() {
    let keep_going = || ControlFlow::Continue(());
    let dump = Dump::open(&Path::new(RECORDINGS).join("fresh.json.gz"), &keep_going).unwrap();
    let log = dump.log(None, &keep_going).unwrap();

    let entries = dump_log_entries(&log, "/arango/Plan/Version");
    let mut operations = entries.iter().flat_map(|entry| &entry.operations);
    assert!(operations.any(|operation| operation.name == "increment"));
    assert!(entries.iter().all(|entry| entry.millis.is_some()));
}

#[test]
fn a_dump_cannot_be_repaired() {
    let result = agencysh(&[
        "doctor",
        "--fix",
        "job-malformed",
        &format!("{RECORDINGS}/fresh.json.gz"),
    ]);
    assert_eq!(result.code, Some(2));
    for part in ["a dump cannot be repaired", "--endpoint", "cluster up --from DUMP"] {
        assert_contains(&result.stderr, part);
    }
}

#[test]
fn a_cluster_that_is_starting_is_said_to_be() {
    let result = agencysh(&["status", &format!("{RECORDINGS}/fresh.json.gz"), "--at", "30"]);
    assert_eq!(result.stdout.lines().next(), Some("The cluster is still starting"));
}

#[test]
fn a_lost_quorum_is_told_by_the_term_of_the_log() {
    let dump = format!("{RECORDINGS}/two-servers-lost.json.gz");
    let status = agencysh(&["status", &dump]).stdout;
    assert_contains(
        &status,
        "Unavailable: r2/events and shop/carts cannot be read or written; r2/pair and shop/ledger cannot be written; \
         DBServer0002 and DBServer0004 have FAILED",
    );
    assert_contains(&status, "r2/events cannot be read or written\n    since: 05:55:55");

    let events = agencysh(&["events", &dump, "--since", "05:55:00", "--collection", "r2/events"]).stdout;
    assert_contains(&events, "no leader is elected");
    assert!(!events.contains("DBServer0002"), "{events}");
}

#[test]
fn a_server_that_returns_from_an_orderly_shutdown_blocks_no_writes() {
    let result = agencysh(&[
        "status",
        &format!("{RECORDINGS}/rolling-restart.json.gz"),
        "--at",
        "525",
    ]);
    assert!(result.stdout.starts_with("Nothing"), "{}", result.stdout);
}

fn incident(name: &str) -> String {
    format!("{RECORDINGS}/../incidents/{name}.zip")
}

#[test]
fn a_queued_failover_is_named_as_the_reason_why_another_job_waits() {
    let dump = incident("job-behind-failover");
    for command in [&["jobs", "10047"][..], &["status"]] {
        let shown = agencysh(&[command, &["--json", "--dump", &dump]].concat()).stdout;
        assert_contains(
            &shown,
            "the failover 11-0 (failedLeader) has to start first: its shard is locked by job 9001",
        );
    }
}

#[test]
fn clean_outs_that_block_each_other_are_reported_with_an_abort() {
    let dump = incident("two-clean-outs");
    for command in [&["doctor"][..], &["status"], &["jobs", "10010001"]] {
        let shown = agencysh(&[command, &["--json", "--dump", &dump]].concat()).stdout;
        assert_contains(&shown, "jobs 10010001 and 10010002");
        assert_contains(&shown, "agencysh server clean-out --abort 10010002");
    }
}

#[test]
fn logs_that_stall_each_other_get_one_command_that_includes_the_cause() {
    let findings = diagnose(&open(Path::new(&incident("stalled-logs"))).snapshot().unwrap(), &[]);
    assert_eq!(
        (findings[0].id, &*findings[0].consequence),
        (
            "logs-stalled",
            "r2/b0, r2/b1, r2/b2 and 1 more cannot be read or written"
        )
    );

    for id in [
        "logs-stalled",
        "log-without-leader",
        "log-term-not-established",
        "log-participant-not-ready",
    ] {
        assert!(findings.iter().any(|finding| finding.id == id), "{id}");
        for finding in findings.iter().filter(|finding| finding.id == id) {
            let code = r#"logs::bump_terms(["r2/17","r2/19","r2/21","r2/23"])"#;
            assert_contains(finding.next_step.without_target(), code);
        }
    }
}

#[test]
fn no_other_recording_has_a_stalled_log() {
    check_each(|dump, _| {
        let findings = diagnose(
            &open(dump).snapshot().unwrap(),
            &["logs-stalled", "log-term-overwritten"],
        );
        findings.into_iter().map(|finding| finding.explanation).collect()
    });
}

#[test]
fn a_coordinator_has_not_restarted_when_the_supervision_raises_its_reboot_id() {
    let events = agencysh(&["events", &incident("dead-coordinator")]).stdout;
    let has_restart_at = |time| {
        events
            .lines()
            .any(|line| line.contains(time) && line.contains("restarted"))
    };
    assert!(!has_restart_at("03:35:21") && has_restart_at("03:36:52"), "{events}");
}

#[test]
fn the_dump_of_an_agency_without_a_leader_lacks_no_tree() {
    let shards = agencysh(&["shards", &format!("{RECORDINGS}/no-quorum.zip")]);

    assert_eq!(shards.code, Some(0), "{shards:?}");
    assert_contains(&shards.stderr, "the agency has no leader");
}
