//! Temporary directories. If a process is killed, the next process that creates one removes its leftovers.

use std::path::{Path, PathBuf};
use std::sync::Once;
use std::{fs, io};

use tempfile::TempDir;

use crate::process_identity::{has_ended, own_identity};

/// The name prefix of all temporary directories.
const FOLDER_PREFIX: &str = "agencysh-";

/// The file in each directory that identifies the process responsible for removing it.
const OWNER_FILE: &str = ".owner";

/// Creates a temporary directory; `name` is a part of its name.
///
/// # Errors
/// It cannot be created.
pub fn create(name: &str) -> io::Result<TempDir> {
    static REMOVE_ABANDONED: Once = Once::new();
    REMOVE_ABANDONED.call_once(|| remove_abandoned(&std::env::temp_dir()));

    let folder = tempfile::Builder::new()
        .prefix(&format!("{FOLDER_PREFIX}{name}"))
        .tempdir()?;
    if let Some(owner) = own_identity() {
        fs::write(folder.path().join(OWNER_FILE), owner)?;
    }
    Ok(folder)
}

/// Keeps a directory for the user, so that it is never cleaned up.
pub fn keep(folder: TempDir) -> PathBuf {
    let path = folder.keep();
    // A directory without this file is never removed. The file may be missing already.
    let _ = fs::remove_file(path.join(OWNER_FILE));
    path
}

/// Removes the directories whose owner has ended; those that cannot be read are left alone.
fn remove_abandoned(parent: &Path) {
    let Ok(entries) = fs::read_dir(parent) else { return };
    for entry in entries.flatten() {
        if !entry.file_name().to_string_lossy().starts_with(FOLDER_PREFIX) {
            continue;
        }
        let owner = fs::read_to_string(entry.path().join(OWNER_FILE));
        if owner.is_ok_and(|owner| has_ended(&owner)) {
            // Ignore errors: the directory may belong to another user.
            let _ = fs::remove_dir_all(entry.path());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn folders_of_ended_processes_are_removed() {
        let parent = tempfile::tempdir().unwrap();
        let own = own_identity().unwrap();
        let earlier_process = format!("{own}0");
        let other_namespace = own.replacen('-', "-0", 1);
        let folders = [
            ("agencysh-own", Some(own.as_str()), true),
            ("agencysh-ended", Some(earlier_process.as_str()), false),
            ("agencysh-container", Some(other_namespace.as_str()), true),
            ("agencysh-kept", None, true),
            ("another", Some(earlier_process.as_str()), true),
        ];

        for (name, owner, _) in folders {
            let folder = parent.path().join(name);
            fs::create_dir(&folder).unwrap();
            if let Some(owner) = owner {
                fs::write(folder.join(OWNER_FILE), owner).unwrap();
            }
        }

        remove_abandoned(parent.path());
        for (name, _, remains) in folders {
            assert_eq!(parent.path().join(name).exists(), remains, "{name}");
        }
    }
}
