//! Files that tests read or check.

use std::path::{Path, PathBuf};

/// Returns the sorted names of all files in a directory.
pub fn file_names(folder: &Path) -> Vec<String> {
    let entries = std::fs::read_dir(folder).unwrap();
    let mut names: Vec<String> = entries
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .collect();
    names.sort();
    names
}

/// A file that was recorded from a real cluster. These are not part of the repository, so their tests are `#[ignore]`d.
pub fn recorded(name: &str) -> PathBuf {
    let folder = std::env::var_os("AGENCYSH_DATA").expect("AGENCYSH_DATA must name the directory of recorded dumps");
    let file = PathBuf::from(folder).join(name);
    assert!(file.exists(), "there is no {}", file.display());
    file
}
