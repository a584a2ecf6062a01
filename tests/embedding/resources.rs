//! The places where the host and its test runner open files and start programs. In the crates below them clippy guards
//! these; the host shares its settings of clippy with the program, which opens whatever its user names.

use std::collections::BTreeMap;
use std::path::Path;

const CALLS: [&str; 13] = [
    "std::fs",
    "File::open",
    "process::Command",
    "Dump::open",
    "::from_file(",
    "::from_folder(",
    "Topology::read(",
    "read_script(",
    "read_script_bytes(",
    "Attachment::from_topology(",
    "dump_agency(",
    "create_cluster(",
    "WatchedCluster::start(",
];

/// File, number of such calls, and why a script cannot use them to get around its restrictions.
const REVIEWED: &[(&str, usize, &str)] = &[
    (
        "clusters.rs",
        4,
        "options of the host, or after `restrict_launch`; `adopt` checks the topology and its files",
    ),
    ("javascript.rs", 1, "`SourceFiles::check` comes first"),
    ("run.rs", 1, "the host names the script"),
    ("settings/mod.rs", 2, "settings of the host"),
    ("target.rs", 1, "options of the host, or after `restrict_launch`"),
    ("discovery.rs", 3, "the user names the tests"),
    ("failure_dump.rs", 2, "`permitted_host_path`"),
];

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// The number of lines with one of the [`CALLS`], apart from comments and unit tests.
fn count_calls(source: &str) -> usize {
    source
        .lines()
        .take_while(|line| *line != "mod tests {")
        .filter(|line| !line.trim_start().starts_with("//"))
        .filter(|line| CALLS.iter().any(|call| line.contains(call)))
        .count()
}

#[test]
fn the_host_takes_resources_in_reviewed_places_only() {
    let folders = ["src/host", "crates/testing/src"].map(|folder| root().join(folder));
    let (mut pending, mut counts) = (folders.to_vec(), BTreeMap::new());
    while let Some(path) = pending.pop() {
        if path.is_dir() {
            pending.extend(path.read_dir().unwrap().map(|entry| entry.unwrap().path()));
            continue;
        }

        let count = count_calls(&std::fs::read_to_string(&path).unwrap());
        if count > 0 {
            let name = folders
                .iter()
                .find_map(|folder| path.strip_prefix(folder).ok())
                .unwrap();
            counts.insert(name.display().to_string(), count);
        }
    }

    let reviewed = REVIEWED
        .iter()
        .map(|(file, count, _)| ((*file).to_owned(), *count))
        .collect();
    assert_eq!(
        counts, reviewed,
        "check the permissions of the run, then update REVIEWED"
    );
}

#[test]
fn the_crates_that_serve_scripts_keep_the_lints_of_the_workspace() {
    let read = |file: &str| std::fs::read_to_string(root().join(file)).unwrap();
    let workspace = read(".clippy.toml");
    for name in ["runtime", "natives", "js"] {
        let own = read(&format!("crates/{name}/clippy.toml"));
        for line in workspace
            .lines()
            .filter(|line| !line.trim_start().starts_with('#') && !line.contains("pyo3"))
        {
            assert!(own.contains(line), "{name} lacks {line}");
        }
    }
}
