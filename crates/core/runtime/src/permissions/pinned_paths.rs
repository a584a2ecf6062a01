//! Paths that scripts may use because the host has named them: a script, its directory, module directories and the
//! temporary directory.
//!
//! A script could replace such a path by a link, for itself or for a later script. So the path is *pinned* before any
//! script runs: it is resolved once, and keeps that meaning for all hosts with clones of the same [`Permissions`].

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use agencysh_os::atomic_file::parent_folder;

use super::{FinalSymlink, Permissions, resolve_symlinks};
use crate::script::paths::{has_extension, is_javascript};
use crate::{NativeContext, NativeError, lock};

/// The real path for each pinned absolute path.
#[derive(Debug, Clone, Default)]
pub(super) struct PinnedPaths(Arc<Mutex<HashMap<PathBuf, PathBuf>>>);

/// Permissions are compared by their settings, not by what has run with them.
impl PartialEq for PinnedPaths {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for PinnedPaths {}

impl Permissions {
    /// Returns the real path that `path` had when it was first pinned.
    pub fn pin(&self, path: &Path) -> PathBuf {
        let mut pinned = lock(&self.pinned.0);
        if let Some(real) = pinned.get(&absolute(path)) {
            return real.clone();
        }

        // Only restricted file access needs pinning: otherwise scripts cannot create links, or may read anything.
        let real = real_path(path);
        if self.files.is_some() {
            pinned.insert(absolute(path), real.clone());
        }
        real
    }

    /// Pins a script and its directory, and returns both.
    pub fn pin_script(&self, script: &Path) -> [PathBuf; 2] {
        [script, parent_folder(script)].map(|path| self.pin(path))
    }

    /// Pins the scripts found by searching the `named` files and directories. If such a script is a link, it was not
    /// named explicitly, so it grants no access to a target outside the directory that contains the link.
    ///
    /// A path that leads elsewhere cannot simply be skipped, because it would be pinned to its target on first use. It
    /// is pinned to a substitute that is permitted anyway: a directory to the first named path, and a script to its
    /// directory.
    pub fn pin_found_scripts(&self, named: &[PathBuf], found: &[PathBuf]) {
        let searched: Vec<PathBuf> = named.iter().map(|path| self.pin(path)).collect();
        let Some(substitute) = searched.first() else { return };

        for script in found {
            if named.contains(script) {
                self.pin_script(script);
                continue;
            }

            // This happens when a directory is searched again after a script has replaced it.
            let folder = parent_folder(script);
            let real = real_path(folder);
            if !searched.iter().any(|searched| real.starts_with(searched)) {
                self.pin_as(folder, substitute.clone());
            }

            let folder = self.pin(folder);
            if real_path(script).starts_with(&folder) {
                self.pin(script);
            } else {
                self.pin_as(script, folder);
            }
        }
    }

    /// Pins `path` to `real`, which is permitted anyway, so that `path` cannot later be pinned to a link's target.
    fn pin_as(&self, path: &Path, real: PathBuf) {
        lock(&self.pinned.0).entry(absolute(path)).or_insert(real);
    }
}

impl NativeContext {
    /// Checks that a script may be read: it must resolve to its pinned location, or to a file that the run may access.
    ///
    /// # Errors
    /// Number 11.
    pub fn check_script_path(&self, script: &Path) -> Result<(), NativeError> {
        self.check_source_path(script, self.permissions.pin_script(script))
    }

    /// Like [`Self::check_source_path`], but the `pinned` directories give access only to code.
    pub(crate) fn check_module_path(
        &self,
        file: &Path,
        pinned: impl Iterator<Item = PathBuf>,
    ) -> Result<(), NativeError> {
        // This comes first because it needs no system call in an unrestricted run.
        if self.permitted_path(file, FinalSymlink::Follow).is_ok() {
            return Ok(());
        }

        let real = real_path(file);
        // The type is judged after resolving links, so that a link called `x.rhai` cannot expose a data file.
        if is_code(&real) || (self.catalogue.language().is_some() && is_javascript(&real)) {
            self.check_source_path(file, pinned)
        } else {
            self.check_source_path(file, [])
        }
    }

    /// Allows a source file if it is at or below one of the `pinned` paths, or if the run has file access to it.
    fn check_source_path(&self, file: &Path, pinned: impl IntoIterator<Item = PathBuf>) -> Result<(), NativeError> {
        let real = real_path(file);
        if pinned.into_iter().any(|path| real.starts_with(path)) {
            return Ok(());
        }
        self.permitted_path(file, FinalSymlink::Follow).map(drop)
    }
}

/// Returns whether a path is a Rhai file, a JSON file of a package, or a directory that may have such files.
fn is_code(path: &Path) -> bool {
    let is_of_package = path.ends_with("package.json") || path.iter().any(|name| name == "node_modules");
    let is_json_in_package = has_extension(path, "json") && is_of_package;
    has_extension(path, "rhai") || is_json_in_package || path.is_dir()
}

fn absolute(path: &Path) -> PathBuf {
    // An empty path would be a prefix of all others.
    let path = Path::new(".").join(path);
    std::path::absolute(&path).unwrap_or(path)
}

/// Resolves a path if possible. Failure is harmless: a path such as a symlink loop cannot be opened either.
fn real_path(path: &Path) -> PathBuf {
    let path = absolute(path);
    resolve_symlinks(&path, FinalSymlink::Follow).unwrap_or(path)
}
