//! The directory for temporary files, which scripts may use whatever their root directories are.

#![allow(clippy::disallowed_methods, reason = "scripts do not choose these paths")]

use std::path::{Path, PathBuf};
use std::sync::{Mutex, Once, PoisonError};

use agencysh_os::process_identity::{has_ended, own_identity};

use crate::kinds;
use crate::prelude::*;

/// The prefix of the directory name. It is followed by the identity of the process and `_`.
const PREFIX: &str = "agencysh_";

/// The directory for temporary files of a run.
#[derive(Debug, Default)]
pub struct TempDirectory {
    configured: Option<PathBuf>,
    /// Created on first use, if none is configured.
    created: Mutex<Option<PathBuf>>,
}

impl TempDirectory {
    /// Uses `directory`, which is created on demand and not removed.
    ///
    /// It has to be a real path that was determined before any script could replace the directory by a link.
    pub fn persistent(directory: PathBuf) -> Self {
        Self {
            configured: Some(directory),
            created: Mutex::default(),
        }
    }

    /// Returns the directory, creating it on first use or if a script has removed it.
    fn get_or_create(&self) -> std::io::Result<PathBuf> {
        let mut created = lock(&self.created);
        if let Some(path) = self.configured.as_ref().or(created.as_ref()) {
            std::fs::create_dir_all(path)?;
            return Ok(path.clone());
        }

        static REMOVE_ABANDONED: Once = Once::new();
        REMOVE_ABANDONED.call_once(|| remove_abandoned(&std::env::temp_dir()));

        let prefix = format!("{PREFIX}{}_", own_identity().unwrap_or_default());
        let path = tempfile::Builder::new()
            .prefix(&prefix)
            .tempdir()?
            .keep()
            .canonicalize()?;
        Ok(created.insert(path).clone())
    }

    /// The path of the directory; `None` before its first use unless it is configured.
    pub(super) fn path(&self) -> Option<PathBuf> {
        self.configured.clone().or_else(|| lock(&self.created).clone())
    }
}

impl Drop for TempDirectory {
    fn drop(&mut self) {
        if let Some(path) = self.created.get_mut().unwrap_or_else(PoisonError::into_inner) {
            // This fails if scripts have left files in the directory. Those files are kept.
            let _ = std::fs::remove_dir(path);
        }
    }
}

/// Removes the empty directories of killed processes.
fn remove_abandoned(parent: &Path) {
    let Ok(entries) = std::fs::read_dir(parent) else { return };
    for entry in entries.flatten() {
        let name = entry.file_name();
        let parts = name
            .to_str()
            .and_then(|name| name.strip_prefix(PREFIX)?.split_once('_'));
        if parts.is_some_and(|(owner, _)| has_ended(owner)) {
            // This fails if the directory has files or belongs to another user.
            let _ = std::fs::remove_dir(entry.path());
        }
    }
}

/// The temporary directory of the run, created on first use.
pub fn temp_directory(run: &Run) -> Result<PathBuf> {
    run.require(Permission::Files)?;
    let directory = run.extension::<TempDirectory>();
    // A script may have replaced the directory by a link.
    if let Some(path) = directory.path() {
        run.permitted_path(&path, FinalSymlink::Follow)?;
    }

    directory
        .get_or_create()
        .map_err(|error| NativeError::internal(kinds::FS_NO_TEMP, format!("no temporary directory: {error}")))
}
