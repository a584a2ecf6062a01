//! Dumps of real agencies. They are not part of the repository.

use std::path::PathBuf;

use crate::replay::RecordedLog;

fn recorded(name: &str) -> PathBuf {
    let folder = std::env::var_os("AGENCYSH_DATA").expect("AGENCYSH_DATA must name the directory of recorded dumps");
    let file = PathBuf::from(folder).join(name);
    assert!(file.exists(), "there is no {}", file.display());
    file
}

fn replays_exactly(name: &str, entries: usize) {
    let file = recorded(name);
    let dump = RecordedLog::read(file, None).unwrap();
    let replayed = dump.replay(None).unwrap();
    assert_eq!(replayed.differences(&dump).unwrap(), []);
    assert_eq!(Some(replayed.store.root()), dump.tree.as_ref());
    assert_eq!(replayed.entries, entries);
    assert_eq!(Some(replayed.index), dump.index);
    assert_eq!(replayed.failed, []);
}

#[test]
#[ignore = "needs recorded dumps in AGENCYSH_DATA"]
fn the_log_of_a_3_6_agency_makes_its_tree() {
    replays_exactly("agency_dump.3.6.json", 188);
}

#[test]
#[ignore = "needs recorded dumps in AGENCYSH_DATA"]
fn the_log_of_a_3_9_agency_makes_its_tree() {
    replays_exactly("agency_dump.3.9.json", 133);
}

#[test]
#[ignore = "needs recorded dumps in AGENCYSH_DATA"]
fn the_log_of_a_synchronised_agency_makes_its_tree() {
    replays_exactly("sync.source.json", 1507);
}

#[test]
#[ignore = "needs recorded dumps in AGENCYSH_DATA"]
fn the_snapshot_of_an_agency_is_the_tree_at_its_index() {
    let file = recorded("sync.source.json");
    let dump = RecordedLog::read(file, None).unwrap();
    let snapshot = dump.snapshot.as_ref().unwrap();
    let replayed = dump.replay(Some(snapshot.index)).unwrap();
    assert_eq!(replayed.store.root(), &snapshot.tree);
}

#[test]
#[ignore = "needs recorded dumps in AGENCYSH_DATA"]
fn an_edited_tree_differs_at_the_edited_paths() {
    let file = recorded("agency_dump.3.9.jobs.json");
    let dump = RecordedLog::read(file, None).unwrap();
    let differences = dump.replay(None).unwrap().differences(&dump).unwrap();
    let paths: Vec<_> = differences
        .iter()
        .map(|change| (change.path.as_str(), change.after.is_some()))
        .collect();

    let mut expected = vec![("/arango/Plan/Collections/_system/10011/replicationFactor", true)];
    expected.extend(
        [
            "/arango/Target/Failed/955410",
            "/arango/Target/Failed/955411",
            "/arango/Target/Failed/955412",
            "/arango/Target/Finished/955440",
            "/arango/Target/Finished/955441",
            "/arango/Target/Finished/955442",
            "/arango/Target/Finished/955443",
            "/arango/Target/Pending/955420",
            "/arango/Target/ToDo/955430",
            "/arango/Target/ToDo/955431",
        ]
        .map(|path| (path, false)),
    );
    assert_eq!(paths, expected);
}

#[test]
#[ignore = "needs recorded dumps in AGENCYSH_DATA"]
fn a_recorded_tree_without_log_cannot_be_replayed() {
    let file = recorded("agency_dump.3.10.json");
    assert_eq!(RecordedLog::read(file, None).unwrap_err().kind(), "replay.no_log");
}

#[test]
#[ignore = "needs recorded dumps in AGENCYSH_DATA"]
fn a_recorded_configuration_is_no_dump() {
    let file = recorded("config.json");
    assert_eq!(RecordedLog::read(file, None).unwrap_err().kind(), "replay.not_a_dump");
}
