//! Files that the user names as an output. One of another kind is never replaced, since its name is probably a mistake.
//!
//! A pipe, a device or a file descriptor such as `/dev/stdout` is written without being read.

use std::fs::File;
use std::io::{self, ErrorKind, Read, Write};
use std::path::Path;

use crate::atomic_file;

/// How much of an existing file is read to recognize it.
const MAX_START_BYTES: u64 = 1 << 20;

/// A kind of output, such as a JUnit report.
#[derive(Debug, Clone, Copy)]
pub struct OutputKind {
    /// Its name in a message, with an article.
    pub noun: &'static str,
    /// Returns whether a file that begins with this text is of this kind.
    pub matches: fn(&str) -> bool,
}

impl OutputKind {
    /// Checks that writing to this path would lose nothing but an earlier output of this kind.
    ///
    /// # Errors
    /// `AlreadyExists` for a file with other content. Also fails if the file cannot be read.
    pub fn check(self, path: &Path) -> io::Result<()> {
        if atomic_file::is_stream(path) || !path.is_file() {
            return Ok(());
        }

        let mut start = Vec::new();
        File::open(path)?.take(MAX_START_BYTES).read_to_end(&mut start)?;
        if start.is_empty() || (self.matches)(&String::from_utf8_lossy(&start)) {
            return Ok(());
        }

        let message = format!(
            "the file exists and is not {}, so it is not replaced; remove it, or choose another path",
            self.noun
        );
        Err(io::Error::new(ErrorKind::AlreadyExists, message))
    }

    /// Writes the whole output. A file is replaced in one step, and keeps its mode and owner.
    pub fn write(self, path: &Path, content: impl AsRef<[u8]>) -> io::Result<()> {
        if atomic_file::is_stream(path) {
            return atomic_file::open_output(path)?.write_all(content.as_ref());
        }
        self.check(path)?;
        atomic_file::replace(path, content)
    }

    /// Opens an output that others read while it grows. A file is replaced by an empty one at once.
    pub fn open(self, path: &Path) -> io::Result<File> {
        self.check(path)?;
        atomic_file::open_output(path)
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::fd::AsRawFd;

    use super::*;

    const REPORT: OutputKind = OutputKind {
        noun: "a report",
        matches: |start| start.starts_with("report"),
    };

    #[test]
    fn only_an_empty_file_or_an_earlier_output_is_replaced() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("file");
        for earlier in ["", "report 1"] {
            fs::write(&path, earlier).unwrap();
            REPORT.write(&path, "report 2").unwrap();
            assert_eq!(fs::read_to_string(&path).unwrap(), "report 2");
        }

        for other in [&b"notes"[..], b"\n", b"PK\x03\x04\xff"] {
            fs::write(&path, other).unwrap();
            let refused = REPORT.write(&path, "report").unwrap_err();
            assert_eq!(refused.kind(), ErrorKind::AlreadyExists);
            assert_eq!(REPORT.open(&path).unwrap_err().kind(), ErrorKind::AlreadyExists);
            assert_eq!(fs::read(&path).unwrap(), other);
        }
    }

    #[test]
    fn a_pipe_is_written_without_being_read() {
        let (reader, mut writer) = io::pipe().unwrap();
        writer.write_all(b"notes, ").unwrap();
        let path = format!("/dev/fd/{}", writer.as_raw_fd());
        REPORT.write(path.as_ref(), "report").unwrap();
        drop(writer);
        assert_eq!(io::read_to_string(reader).unwrap(), "notes, report");
    }
}
