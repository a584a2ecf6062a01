//! Finds test files.

use std::io;
use std::path::{Path, PathBuf};

use crate::host::read_script;

const TEST_SUFFIX: &str = "_test.rhai";

/// The line that imports the module for ported suites.
const JSUNITY_IMPORT: &str = "import \"arangosh/jsunity\"";

/// A file or folder of tests does not exist or cannot be read.
#[derive(Debug, thiserror::Error)]
#[error("cannot read '{}'", .path.display())]
pub struct DiscoveryError {
    /// The path.
    pub path: PathBuf,
    /// Cause.
    pub source: io::Error,
}

/// Finds test scripts: files as they are named, and all `*_test.rhai` and ported suites below folders, sorted. Each file occurs once.
/// Folders whose names begin with a dot, and `target`, are skipped.
///
/// # Errors
/// A path does not exist, or a folder cannot be read.
pub fn find_files(paths: &[PathBuf]) -> Result<Vec<PathBuf>, DiscoveryError> {
    let mut files = Vec::new();
    for path in paths {
        match std::fs::metadata(path) {
            Ok(data) if data.is_dir() => {
                let mut below = Vec::new();
                collect(path, &mut below)?;
                below.sort();
                files.extend(below);
            }
            Ok(_) => files.push(path.clone()),
            Err(source) => return Err(DiscoveryError { path: path.clone(), source }),
        }
    }
    let mut seen = std::collections::HashSet::new();
    files.retain(|file| seen.insert(file.canonicalize().unwrap_or_else(|_| file.clone())));
    Ok(files)
}

fn collect(folder: &Path, files: &mut Vec<PathBuf>) -> Result<(), DiscoveryError> {
    let unreadable = |source| DiscoveryError { path: folder.to_owned(), source };
    for entry in std::fs::read_dir(folder).map_err(unreadable)? {
        let entry = entry.map_err(unreadable)?;
        let name = entry.file_name().to_string_lossy().into_owned();
        let path = if folder == Path::new(".") { PathBuf::from(&name) } else { entry.path() };
        // links to folders are not followed, because they may form a cycle
        if entry.file_type().map_err(unreadable)?.is_dir() {
            if !name.starts_with('.') && name != "target" {
                collect(&path, files)?;
            }
        } else if path.is_file() && (name.ends_with(TEST_SUFFIX) || is_ported_suite(&path)) {
            files.push(path);
        }
    }
    Ok(())
}

/// Returns whether a script was translated from a suite of jsunity: `agencysh port` keeps the names of files.
fn is_ported_suite(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "rhai")
        && read_script(path)
            .is_ok_and(|text| text.lines().any(|line| line.starts_with(JSUNITY_IMPORT)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_below_a_folder_are_sorted_and_given_files_are_used_once() {
        let folder = tempfile::tempdir().unwrap();
        let at = |name: &str| folder.path().join(name);
        for name in [
            "b/z_test.rhai",
            "b/a_test.rhai",
            "b/other.rhai",
            ".git/x_test.rhai",
            "target/y_test.rhai",
        ] {
            std::fs::create_dir_all(at(name).parent().unwrap()).unwrap();
            std::fs::write(at(name), "").unwrap();
        }
        let found =
            find_files(&[at("b/other.rhai"), folder.path().to_owned(), at("b/z_test.rhai")])
                .unwrap();
        assert_eq!(found, [at("b/other.rhai"), at("b/a_test.rhai"), at("b/z_test.rhai")]);
        let missing = find_files(&[at("c")]).unwrap_err();
        assert_eq!((missing.path, missing.source.kind()), (at("c"), io::ErrorKind::NotFound));
    }
}
