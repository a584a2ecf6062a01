//! Atomic replacement of files.

use std::fs::{File, Permissions};
use std::io::{self, Write as _};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

/// Writes a file so that readers and later starts see either the old or the new content, never a part.
pub fn write(path: &Path, content: &[u8], mode: u32) -> io::Result<()> {
    write_with(path, mode, |mut file| file.write_all(content)).map(drop)
}

/// As [`write`](fn@write), with a function that writes the content. Returns the file, which is open for further writes.
pub(crate) fn write_with(path: &Path, mode: u32, fill: impl FnOnce(&File) -> io::Result<()>) -> io::Result<File> {
    // the parent of a bare file name is the empty path
    let folder = path
        .parent()
        .filter(|folder| *folder != Path::new(""))
        .unwrap_or(Path::new("."));
    // in the same folder, as a rename does not cross file systems
    let temporary = tempfile::Builder::new()
        .suffix(".tmp")
        .permissions(Permissions::from_mode(mode))
        .tempfile_in(folder)?;

    fill(temporary.as_file())?;
    temporary.as_file().sync_all()?;

    // the new name is durable only when its folder is
    let file = temporary.persist(path)?;
    File::open(folder)?.sync_all()?;
    Ok(file)
}
