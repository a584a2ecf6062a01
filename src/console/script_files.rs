//! Finds the scripts in directories.

use std::io;
use std::path::{Path, PathBuf};

use agencysh_runtime::script::paths::has_extension;
use agencysh_runtime::script::walk::{Found, LinkedFolders, Walk};

use crate::console::output;

/// A file, or the files with this extension in a directory and below, sorted. Notes each link that is not followed.
pub(crate) fn files_below(path: &Path, extension: &str, links: LinkedFolders) -> io::Result<Vec<PathBuf>> {
    if !path.is_dir() {
        // This fails for a missing file.
        std::fs::metadata(path)?;
        return Ok(vec![path.to_owned()]);
    }

    let mut files = Vec::new();
    for found in Walk::new(path, links) {
        match found.map_err(|error| error.source)? {
            Found::File(file) if has_extension(&file, extension) => files.push(file),
            Found::File(_) => {}
            Found::LinkedFolder(link) => output::note(&format!(
                "note: skipped the linked directory '{}'; name it to include it",
                link.display()
            )),
        }
    }
    files.sort();
    Ok(files)
}
