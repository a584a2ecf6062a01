//! File I/O that stops at the deadline, and files that appear either complete or not at all.

use std::fs::{File, OpenOptions};
use std::io::{self, ErrorKind, Read, Seek, SeekFrom, Write};
use std::os::fd::AsFd;
use std::os::unix::fs::{FileTypeExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use agencysh_control::RunControl;
use agencysh_os::atomic_file::{self, parent_folder};
use agencysh_os::detached::run_detached;
use agencysh_os::{POLL_INTERVAL, fiber};
use agencysh_runtime::local_changes::counted;
use agencysh_runtime::prelude::*;
use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags};

use super::{CHUNK_BYTES, fs_error, io_error, is_stop};
use crate::kinds;

/// Checks the run's deadline before each read of at most [`CHUNK_BYTES`].
pub(crate) struct DeadlineReader<'d, R> {
    inner: R,
    control: &'d RunControl,
}

impl<'d, R: Read> DeadlineReader<'d, R> {
    pub(crate) fn new(inner: R, control: &'d RunControl) -> Self {
        Self { inner, control }
    }
}

impl<R: Read> Read for DeadlineReader<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.control.check_run().map_err(io::Error::other)?;
        let length = buffer.len().min(CHUNK_BYTES);
        self.inner.read(&mut buffer[..length])
    }
}

impl<R: Seek> Seek for DeadlineReader<'_, R> {
    fn seek(&mut self, position: SeekFrom) -> io::Result<u64> {
        self.inner.seek(position)
    }
}

/// Runs a blocking operation on its own thread, which keeps running if the run's deadline passes first.
pub(super) fn run_until_deadline(
    control: &RunControl,
    thread_name: &str,
    work: impl FnOnce() -> io::Result<()> + Send + 'static,
) -> io::Result<()> {
    // This tells `run_detached` how long to wait before it asks again, or fails once the run has to end.
    let remaining = || control.check_run().map(|()| POLL_INTERVAL).map_err(io::Error::other);
    // Do not start any work after the deadline.
    remaining()?;
    run_detached(thread_name, work, remaining, |error| error)?
}

/// Opens a file for reading; does not wait for the writer of a named pipe.
pub(crate) fn open_non_blocking(path: &PermittedPath) -> io::Result<File> {
    path.open(OpenOptions::new().read(true).custom_flags(nix::libc::O_NONBLOCK))
}

/// Reads files of any type; waits for the data of pipes and devices until a deadline.
pub(crate) struct DeadlineFile<'d> {
    file: DeadlineReader<'d, File>,
    /// True for pipes and devices. They are polled before each read, so that the deadline can end the wait.
    can_block: bool,
    len: u64,
}

impl<'d> DeadlineFile<'d> {
    pub(crate) fn open(path: &PermittedPath, control: &'d RunControl) -> Result<Self> {
        let failed = io_error("reading", path);
        let file = open_non_blocking(path).map_err(&failed)?;
        let metadata = file.metadata().map_err(&failed)?;

        let can_block = !metadata.is_file() && !metadata.is_dir();
        Ok(Self {
            file: DeadlineReader::new(file, control),
            can_block,
            len: metadata.len(),
        })
    }

    /// The length according to the system, which reports 0 for some files that do have content.
    pub(crate) fn len(&self) -> u64 {
        self.len
    }
}

impl Read for DeadlineFile<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            if self.can_block {
                wait_until_ready(&self.file.inner, PollFlags::POLLIN, self.file.control)?;
            }
            match self.file.read(buffer) {
                Err(error) if self.can_block && is_retryable(&error) => {}
                result => return result,
            }
        }
    }
}

/// Waits until a pipe or device is ready.
fn wait_until_ready(file: &File, events: PollFlags, control: &RunControl) -> io::Result<()> {
    loop {
        control.check().map_err(io::Error::other)?;
        if fiber::poll(&mut [PollFd::new(file.as_fd(), events)], POLL_INTERVAL)? {
            return Ok(());
        }
    }
}

fn is_retryable(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted)
}

pub(super) fn is_named_pipe(path: &Path) -> bool {
    std::fs::metadata(path).is_ok_and(|metadata| metadata.file_type().is_fifo())
}

/// Writes to a named pipe: waits for a reader, and then until the reader has taken all bytes.
pub(super) fn write_to_pipe(path: &PermittedPath, content: &[u8], control: &RunControl) -> Result<()> {
    let failed = io_error("writing", path);
    let mut pipe = loop {
        control.check()?;
        match path.open(OpenOptions::new().write(true).custom_flags(nix::libc::O_NONBLOCK)) {
            // The pipe has no reader yet.
            Err(error) if error.raw_os_error() == Some(Errno::ENXIO as i32) => {
                fiber::sleep(POLL_INTERVAL);
            }
            opened => break opened.map_err(&failed)?,
        }
    };

    let mut remaining = content;
    while !remaining.is_empty() {
        wait_until_ready(&pipe, PollFlags::POLLOUT, control).map_err(&failed)?;
        match pipe.write(remaining) {
            Ok(count) => remaining = &remaining[count..],
            Err(error) if is_retryable(&error) => {}
            Err(error) => return Err(failed(error)),
        }
    }

    Ok(())
}

/// An [`atomic_file::StagedFile`] for a target that the run may write.
pub(crate) struct StagedFile {
    file: atomic_file::StagedFile,
    target: PathBuf,
}

impl StagedFile {
    /// Creates a staged file for `target`. Follows links, and keeps the mode of an existing target.
    pub(crate) fn create_for(target: &PermittedPath) -> io::Result<Self> {
        Self::with_mode(target, atomic_file::DEFAULT_MODE)
    }

    /// Like [`Self::create_for`], with the mode for a target that does not exist yet.
    #[expect(clippy::disallowed_methods, reason = "the file lies beside a permitted one")]
    pub(super) fn with_mode(target: &PermittedPath, mode: u32) -> io::Result<Self> {
        let target = target.canonicalize().unwrap_or_else(|_| target.to_path_buf());
        let file = if target.exists() {
            atomic_file::StagedFile::beside(&target)?
        } else {
            atomic_file::StagedFile::new_in(parent_folder(&target), mode)?
        };
        Ok(Self { file, target })
    }

    /// The file to write to.
    pub(crate) fn file(&mut self) -> &mut File {
        self.file.file()
    }

    /// Like [`Self::persist_unless_exists`], but returns the plain I/O error.
    pub(super) fn persist(self, overwrite: bool) -> io::Result<()> {
        counted(self.file.rename(&self.target, overwrite))
    }

    /// Moves the file to its target, which must not exist unless `overwrite` is set.
    ///
    /// # Errors
    /// `fs.exists`, `fs.cannot_write`
    pub(crate) fn persist_unless_exists(self, overwrite: bool, action: &str) -> Result<()> {
        let target = self.target.clone();
        self.persist(overwrite).map_err(|error| match error.kind() {
            ErrorKind::AlreadyExists | ErrorKind::IsADirectory => exists(action, &target),
            _ => cannot_write(action, &target)(error),
        })
    }

    #[expect(clippy::disallowed_methods, reason = "the directory of a permitted file")]
    pub(super) fn open_directory(&self) -> io::Result<File> {
        File::open(parent_folder(&self.target))
    }
}

/// The error for a file that would be overwritten.
pub(crate) fn exists(action: &str, path: &Path) -> NativeError {
    fs_error(
        kinds::FS_EXISTS,
        ErrorCode::CannotOverwriteFile,
        action,
        path,
        "already exists",
    )
}

/// Converts errors of writing a file.
pub(crate) fn cannot_write(action: &str, path: &Path) -> impl Fn(io::Error) -> NativeError {
    move |error| {
        if is_stop(&error) {
            io_error(action, path)(error)
        } else {
            let message = error.to_string();
            fs_error(
                kinds::FS_CANNOT_WRITE,
                ErrorCode::CannotWriteFile,
                action,
                path,
                &message,
            )
        }
    }
}
