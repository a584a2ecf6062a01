//! Files that tests read or check.

use std::path::{Path, PathBuf};

/// Returns the sorted names of all files in a folder.
pub(crate) fn file_names(folder: &Path) -> Vec<String> {
    let entries = std::fs::read_dir(folder).unwrap();
    let mut names: Vec<String> = entries
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .collect();
    names.sort();
    names
}

/// Returns a recorded file of a real cluster from the folder `AGENCYSH_DATA`. Recordings are not part of the repository;
/// without the file it prints a note.
#[allow(clippy::print_stderr, reason = "a skipped test is reported")]
pub(crate) fn recorded(name: &str) -> Option<PathBuf> {
    let default = || PathBuf::from(concat!(env!("CARGO_MANIFEST_DIR"), "/../shared/data"));
    let path = std::env::var_os("AGENCYSH_DATA")
        .map_or_else(default, PathBuf::from)
        .join(name);
    if path.exists() {
        return Some(path);
    }
    eprintln!("skipped: there is no {}", path.display());
    None
}
