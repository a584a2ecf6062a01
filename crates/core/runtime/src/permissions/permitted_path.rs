//! The only way to open, list or change files on behalf of a script: `clippy.toml` disallows all other ways.

#![allow(clippy::disallowed_methods, reason = "each path has passed the check of permissions")]

use std::fs::{self, File, OpenOptions, Permissions, ReadDir};
use std::io;
use std::ops::Deref;
use std::path::{Path, PathBuf};

use nix::fcntl::{FcntlArg, OFlag, fcntl};

use crate::local_changes::counted;

/// A path that a run may use now. Paths derived from it need a check of their own, as they may be links.
///
/// The methods are the functions of [`std::fs`], and have their errors.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PermittedPath(PathBuf);

impl PermittedPath {
    pub(super) fn new(path: PathBuf) -> Self {
        Self(path)
    }

    /// `/dev/null`, which needs no permission.
    pub fn null_device() -> Self {
        Self("/dev/null".into())
    }

    /// Opens the file.
    pub fn open(&self, options: &OpenOptions) -> io::Result<File> {
        let file = options.open(self)?;
        let flags = OFlag::from_bits_truncate(fcntl(&file, FcntlArg::F_GETFL)?);
        let is_written = flags.intersects(OFlag::O_WRONLY | OFlag::O_RDWR);
        if is_written { counted(Ok(file)) } else { Ok(file) }
    }

    /// Lists the directory.
    pub fn read_dir(&self) -> io::Result<ReadDir> {
        fs::read_dir(self)
    }

    /// Creates the directory.
    pub fn create_dir(&self) -> io::Result<()> {
        counted(fs::create_dir(self))
    }

    /// Creates the directory and its parents.
    pub fn create_dir_all(&self) -> io::Result<()> {
        counted(fs::create_dir_all(self))
    }

    /// Creates a symbolic link here. The target is checked when the link is used.
    pub fn create_symlink(&self, target: impl AsRef<Path>) -> io::Result<()> {
        counted(std::os::unix::fs::symlink(target, self))
    }

    /// Removes the file or link.
    pub fn remove_file(&self) -> io::Result<()> {
        counted(fs::remove_file(self))
    }

    /// Removes the empty directory.
    pub fn remove_dir(&self) -> io::Result<()> {
        counted(fs::remove_dir(self))
    }

    /// Removes the directory with its contents; links are not followed.
    pub fn remove_dir_all(&self) -> io::Result<()> {
        counted(fs::remove_dir_all(self))
    }

    /// Moves the file or directory within its file system.
    pub fn rename(&self, to: &Self) -> io::Result<()> {
        counted(fs::rename(self, to))
    }

    /// Sets the mode.
    pub fn set_permissions(&self, permissions: Permissions) -> io::Result<()> {
        counted(fs::set_permissions(self, permissions))
    }
}

impl Deref for PermittedPath {
    type Target = Path;

    fn deref(&self) -> &Path {
        &self.0
    }
}

impl AsRef<Path> for PermittedPath {
    fn as_ref(&self) -> &Path {
        &self.0
    }
}

impl From<PermittedPath> for PathBuf {
    fn from(path: PermittedPath) -> Self {
        path.0
    }
}
