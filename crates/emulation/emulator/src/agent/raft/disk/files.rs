//! Small checksummed files, and directories of numbered files.
//!
//! A small file is a line of JSON and its CRC-32. It is written to a temporary file, synced and renamed, and then its
//! directory is synced.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::{fs, io};

use agencysh_os::atomic_file;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::wal::{DataDirectoryError, Result, io_error};

/// Advice to the operator for any damaged file of an agent.
pub(super) const REMEDY: &str = "restore the data directory from a backup, or empty it while a majority of the other \
                                 agents is running; a single agent then starts empty";

/// The error for a file that is invalid as a whole.
pub(super) fn damaged(path: &Path, reason: impl Into<String>) -> DataDirectoryError {
    DataDirectoryError::damaged(path, 0, reason, REMEDY)
}

/// Replaces a small file: a line of JSON and its checksum.
pub(super) fn write_checksummed<T: Serialize>(path: &Path, content: &T) -> Result<()> {
    let mut text = serde_json::to_string(content).map_err(|error| io_error("write", path)(error.into()))?;
    text.push_str(&checksum_line(text.as_bytes()));
    atomic_file::write(path, text.as_bytes(), 0o644).map_err(io_error("write", path))
}

/// The checksum line that follows `json` in a file.
fn checksum_line(json: &[u8]) -> String {
    format!("\n{:08x}\n", crc32fast::hash(json))
}

/// Reads a file written by [`write_checksummed`]; `None` if it does not exist.
pub(super) fn read_checksummed<T: DeserializeOwned>(path: &Path) -> Result<Option<T>> {
    let text = match fs::read(path) {
        Ok(text) => text,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(io_error("read", path)(error)),
    };

    let end = text
        .iter()
        .position(|byte| *byte == b'\n')
        .ok_or_else(|| damaged(path, "too short"))?;
    let (json, rest) = text.split_at(end);
    if rest != checksum_line(json).as_bytes() {
        return Err(damaged(path, "wrong checksum"));
    }

    serde_json::from_slice(json)
        .map(Some)
        .map_err(|error| damaged(path, error.to_string()))
}

/// As [`read_checksummed`], for a file that has to exist.
pub(super) fn read_required<T: DeserializeOwned>(path: &Path) -> Result<T> {
    read_checksummed(path)?.ok_or_else(|| DataDirectoryError::Missing { path: path.to_owned() })
}

/// Lists the files `NUMBER.EXTENSION` in ascending order, and removes temporary files.
pub(super) fn clean_and_list_files(directory: &Path, extension: &str) -> Result<Vec<(u64, PathBuf)>> {
    let mut files = Vec::new();
    for file in fs::read_dir(directory).map_err(io_error("list", directory))? {
        let path = file.map_err(io_error("list", directory))?.path();
        if path.extension() == Some(OsStr::new("tmp")) {
            // The file was left by a crash during a write.
            fs::remove_file(&path).map_err(io_error("remove", &path))?;
        } else if path.extension() == Some(OsStr::new(extension)) {
            let number = path
                .file_stem()
                .and_then(|stem| stem.to_str()?.parse().ok())
                .ok_or_else(|| damaged(&path, "the file name is not a number"))?;
            files.push((number, path));
        }
    }

    files.sort_unstable();
    Ok(files)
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
