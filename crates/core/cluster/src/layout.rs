//! Finds the programs and data files of ArangoDB, given the path of one of its programs.
//!
//! | Layout | arangod | Client tools | JavaScript, ICU and timezone data |
//! |---|---|---|---|
//! | package | `usr/sbin` | `usr/bin` | `usr/share/arangodb3` |
//! | tar archive | the same, and a script in `bin` | the same, and scripts in `bin` | `usr/share/arangodb3` |
//! | build tree | `build/bin` | `build/bin` | `js` among the sources; the data in `build/bin` |
//!
//! Sources: the starter (`arangodb-helper/arangodb`), and the manual's page on environment variables.

use std::ffi::{OsStr, OsString};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

/// Directories of arangod in packages, which are not on the `PATH` of most users.
const SYSTEM_FOLDERS: [&str; 2] = ["/usr/sbin", "/usr/local/sbin"];

/// Directories of shared files, relative to a program's directory.
const SHARE_FOLDERS: [&str; 2] = ["../share", "../usr/share"];
/// Names of ArangoDB's directory there; not every package has the major version in it.
const PACKAGE_NAMES: [&str; 3] = ["arangodb3", "arangodb4", "arangodb"];

/// Absolute path of a program. A name without a slash is looked up in `search_path`, then where packages put arangod.
pub(crate) fn find_program(program: &Path, search_path: Option<&OsStr>) -> Option<PathBuf> {
    if program.as_os_str().as_encoded_bytes().contains(&b'/') {
        return std::path::absolute(program).ok().filter(|path| is_executable(path));
    }

    let mut folders = Vec::new();
    if let Some(search_path) = search_path {
        folders.extend(std::env::split_paths(search_path));
    }
    folders.extend(SYSTEM_FOLDERS.map(PathBuf::from));

    let executable = folders
        .iter()
        .map(|folder| folder.join(program))
        .find(|path| is_executable(path))?;
    std::path::absolute(executable).ok()
}

pub(crate) fn is_executable(path: &Path) -> bool {
    path.metadata()
        .is_ok_and(|file| file.is_file() && file.permissions().mode() & 0o111 != 0)
}

/// Directory of a program. For a symbolic link, the target's directory comes first.
pub(crate) fn program_folders(program: &Path) -> Vec<PathBuf> {
    let paths = match program.canonicalize() {
        Ok(target) => vec![target, program.to_owned()],
        Err(_) => vec![program.to_owned()],
    };
    let mut folders: Vec<PathBuf> = paths.iter().filter_map(|path| Some(path.parent()?.into())).collect();
    folders.dedup();
    folders
}

/// Existing directories with the shared files of the package or archive that a program belongs to.
pub(crate) fn package_folders(program: &Path) -> Vec<PathBuf> {
    let mut packages = Vec::new();
    for folder in program_folders(program) {
        for share in SHARE_FOLDERS {
            let candidates = PACKAGE_NAMES.map(|name| folder.join(share).join(name));
            packages.extend(candidates.iter().filter_map(|path| path.canonicalize().ok()));
        }
    }
    packages
}

/// Environment variables that point a binary to its ICU and timezone data. Without them, it looks only in the location
/// for which it was built, or relative to the working directory.
pub(crate) fn data_variables(program: &Path) -> Vec<(&'static str, OsString)> {
    let folders = [program_folders(program), package_folders(program)].concat();
    let folder_with = |name: &str| folders.iter().find(|folder| folder.join(name).exists());

    let mut variables = Vec::new();
    // The ICU paths end with a slash, as in the manual.
    if let Some(folder) = folder_with("icudtl.dat") {
        variables.push(("ICU_DATA", folder.join("").into()));
    }
    if let Some(folder) = folder_with("icudtl_legacy.dat") {
        variables.push(("ICU_DATA_LEGACY", folder.join("").into()));
    }
    if let Some(folder) = folder_with("tzdata") {
        variables.push(("TZ_DATA", folder.join("tzdata").into()));
    }
    variables
}
