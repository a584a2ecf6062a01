//! Errors and common parts of the files in a data directory.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::Result;
use crate::atomic_file;
use crate::directory_lock::LockError;

/// Reason why an agent does not start with a data directory. The messages name the file and a remedy.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum DataDirectoryError {
    /// Another server uses the directory, or it cannot be locked.
    #[error(transparent)]
    Lock(#[from] LockError),
    /// A system call failed.
    #[error("cannot {action} {path}")]
    Io {
        action: &'static str,
        path: PathBuf,
        source: io::Error,
    },
    /// A file has invalid contents.
    #[error(
        "{path} is damaged at byte {offset} ({reason}); restore the data directory from a backup, or \
         empty it while a majority of the other agents is running; a single agent then starts empty"
    )]
    Damaged { path: PathBuf, offset: u64, reason: String },
    /// A file is missing.
    #[error(
        "{path} is missing; restore the data directory from a backup, or empty it while a majority of \
         the other agents is running; a single agent then starts empty"
    )]
    Missing { path: PathBuf },
    /// A file has another format version.
    #[error("{path} has format {found}, this program knows {known}; use the program that wrote it")]
    Format { path: PathBuf, found: u64, known: u64 },
    /// The directory belongs to another agent.
    #[error("{path} belongs to agent {found}, not to {expected}; choose another directory")]
    OtherAgent {
        path: PathBuf,
        found: String,
        expected: String,
    },
}

impl DataDirectoryError {
    /// A stable name for scripts and tests.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::Lock(LockError::InUse { .. }) => "disk.locked",
            Self::Lock(LockError::Io { .. }) | Self::Io { .. } => "disk.io",
            Self::Damaged { .. } => "disk.damaged",
            Self::Missing { .. } => "disk.missing",
            Self::Format { .. } => "disk.format",
            Self::OtherAgent { .. } => "disk.other_agent",
        }
    }

    pub(super) fn damaged(path: &Path, offset: usize, reason: impl Into<String>) -> Self {
        Self::Damaged {
            path: path.to_owned(),
            offset: offset as u64,
            reason: reason.into(),
        }
    }
}

/// Converts an error of the operating system, for `map_err`.
pub(super) fn io_error(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> DataDirectoryError {
    let path = path.to_owned();
    move |source| DataDirectoryError::Io { action, path, source }
}

/// Format version of all files.
pub(super) const FORMAT_VERSION: u64 = 1;

/// Makes created, renamed and removed files durable.
pub(super) fn sync_directory(directory: &Path) -> Result<()> {
    let sync = || File::open(directory)?.sync_all();
    sync().map_err(io_error("sync", directory))
}

/// Creates a directory and its parents durably, unless it exists.
pub(super) fn create_directory(directory: &Path) -> Result<()> {
    if directory.is_dir() {
        return Ok(());
    }
    let parent = directory.parent().filter(|parent| !parent.as_os_str().is_empty());
    if let Some(parent) = parent {
        create_directory(parent)?;
    }
    match fs::create_dir(directory) {
        Err(e) if e.kind() != io::ErrorKind::AlreadyExists => Err(io_error("create", directory)(e)),
        _ => sync_directory(parent.unwrap_or(Path::new("."))),
    }
}

/// Path of a file until it is complete.
pub(super) fn temporary_path(path: &Path) -> PathBuf {
    let mut name = path.file_name().unwrap_or_default().to_owned();
    name.push(".tmp");
    path.with_file_name(name)
}

/// Renames a complete temporary file. After a crash, either the old or the new file exists.
pub(super) fn rename_into_place(path: &Path) -> Result<()> {
    fs::rename(temporary_path(path), path).map_err(io_error("rename", path))?;
    sync_directory(path.parent().unwrap_or(Path::new(".")))
}

/// Replaces a small file: a line of JSON and its checksum.
pub(super) fn write_checksummed<T: Serialize>(path: &Path, content: &T) -> Result<()> {
    let write = || -> io::Result<()> {
        let mut text = serde_json::to_string(content)?;
        text.push_str(&format!("\n{:08x}\n", crc32fast::hash(text.as_bytes())));
        atomic_file::write(path, text.as_bytes(), 0o644)
    };
    write().map_err(io_error("write", path))
}

/// Reads a file of [`write_checksummed`]; `None` if it does not exist.
pub(super) fn read_checksummed<T: DeserializeOwned>(path: &Path) -> Result<Option<T>> {
    let text = match fs::read(path) {
        Ok(text) => text,
        Err(e) if e.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(e) => return Err(io_error("read", path)(e)),
    };
    let damaged = |reason: &str| DataDirectoryError::damaged(path, 0, reason);
    let end = text
        .iter()
        .position(|b| *b == b'\n')
        .ok_or_else(|| damaged("too short"))?;
    let checksum = format!("\n{:08x}\n", crc32fast::hash(&text[..end]));
    if text[end..] != *checksum.as_bytes() {
        return Err(damaged("wrong checksum"));
    }
    serde_json::from_slice(&text[..end])
        .map(Some)
        .map_err(|e| damaged(&e.to_string()))
}

/// As [`read_checksummed`], for a file that has to exist.
pub(super) fn read_required<T: DeserializeOwned>(path: &Path) -> Result<T> {
    read_checksummed(path)?.ok_or_else(|| DataDirectoryError::Missing { path: path.to_owned() })
}

/// Lists the files `NUMBER.EXTENSION` in ascending order, and removes temporary files.
pub(super) fn numbered_files(directory: &Path, extension: &str) -> Result<Vec<(u64, PathBuf)>> {
    let mut files = Vec::new();
    for file in fs::read_dir(directory).map_err(io_error("list", directory))? {
        let path = file.map_err(io_error("list", directory))?.path();
        if path.extension().is_some_and(|e| e == "tmp") {
            fs::remove_file(&path).map_err(io_error("remove", &path))?;
        } else if path.extension().is_some_and(|e| e == extension) {
            let number = path.file_stem().and_then(|s| s.to_str()).and_then(|s| s.parse().ok());
            let invalid = || DataDirectoryError::damaged(&path, 0, "the file name is not a number");
            files.push((number.ok_or_else(invalid)?, path.clone()));
        }
    }

    files.sort_unstable();
    Ok(files)
}

/// Builds a file header: magic, format version, `fields` and the checksum of all these. Numbers are
/// little-endian.
pub(super) fn file_header(magic: [u8; 8], fields: &[u8]) -> Vec<u8> {
    let mut header = [&magic, &(FORMAT_VERSION as u32).to_le_bytes()[..], fields].concat();
    header.extend(crc32fast::hash(&header).to_le_bytes());
    header
}

/// Checks a header of [`file_header`] with `length` bytes, and returns its fields.
pub(super) fn check_file_header<'a>(path: &Path, bytes: &'a [u8], magic: [u8; 8], length: usize) -> Result<&'a [u8]> {
    let damaged = |reason: &str| DataDirectoryError::damaged(path, 0, reason);
    let header = bytes.get(..length).ok_or_else(|| damaged("too short"))?;
    let (content, checksum) = header.split_at(length - 4);
    if content[..8] != magic || *checksum != crc32fast::hash(content).to_le_bytes() {
        return Err(damaged("invalid file header"));
    }
    let format = u64::from(read_u32(&content[8..12]));
    if format != FORMAT_VERSION {
        return Err(DataDirectoryError::Format {
            path: path.to_owned(),
            found: format,
            known: FORMAT_VERSION,
        });
    }
    Ok(&content[12..])
}

/// Reads four little-endian bytes.
pub(super) fn read_u32(bytes: &[u8]) -> u32 {
    bytes.try_into().map(u32::from_le_bytes).unwrap_or_default()
}

/// Reads eight little-endian bytes.
pub(super) fn read_u64(bytes: &[u8]) -> u64 {
    bytes.try_into().map(u64::from_le_bytes).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn checksummed_files_are_read_back_or_rejected() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("small");
        assert_eq!(read_checksummed::<u64>(&path).unwrap(), None);

        write_checksummed(&path, &12345_u64).unwrap();
        write_checksummed(&path, &67890_u64).unwrap();
        assert_eq!(read_checksummed::<u64>(&path).unwrap(), Some(67890));

        let good = fs::read(&path).unwrap();
        for bit in 0..good.len() * 8 {
            let mut bad = good.clone();
            bad[bit / 8] ^= 1 << (bit % 8);
            fs::write(&path, &bad).unwrap();
            assert!(read_checksummed::<u64>(&path).is_err(), "bit {bit}");
        }

        for end in 0..good.len() {
            fs::write(&path, &good[..end]).unwrap();
            assert!(read_checksummed::<u64>(&path).is_err(), "first {end} bytes");
        }
    }
}
