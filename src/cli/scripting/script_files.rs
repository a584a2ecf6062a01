//! Finds the scripts in directories.

use std::io;
use std::path::{Path, PathBuf};

/// Directories that hold build output or installed packages.
const FOREIGN_FOLDERS: [&str; 2] = ["target", "node_modules"];

/// A file, or the Rhai scripts in a directory and below, sorted. Like `test`, skips hidden directories, `target` and
/// `node_modules`.
pub(crate) fn scripts_below(path: &Path) -> io::Result<Vec<PathBuf>> {
    files_below(path, "rhai")
}

/// As [`scripts_below`], for the files with another extension.
pub(crate) fn files_below(path: &Path, extension: &str) -> io::Result<Vec<PathBuf>> {
    if !path.is_dir() {
        // This fails for a missing file.
        std::fs::metadata(path)?;
        return Ok(vec![path.to_owned()]);
    }

    let entries = std::fs::read_dir(path)?.map(|entry| Ok(entry?.path()));
    let mut entries: Vec<PathBuf> = entries.collect::<io::Result<_>>()?;
    entries.sort();

    let mut files = Vec::new();
    for entry in entries {
        // Links to directories may form a cycle, and reading a device or a pipe may never end.
        if entry.is_dir() && !entry.is_symlink() {
            let name = entry.file_name().unwrap_or_default().to_string_lossy();
            if !name.starts_with('.') && !FOREIGN_FOLDERS.contains(&&*name) {
                files.extend(files_below(&entry, extension)?);
            }
        } else if entry.is_file() && entry.extension().is_some_and(|actual| actual == extension) {
            files.push(entry);
        }
    }
    Ok(files)
}
