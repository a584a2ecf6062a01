//! Atomic file writes: write a temporary file, sync it, rename it. After a crash, the content is either old or new.
//!
//! | The file | Function |
//! |---|---|
//! | is the user's, and may exist | [`replace`] |
//! | is the user's, and must not exist | [`create`] |
//! | is named as an output, so it may be a pipe or `/dev/stdout` | [`OutputKind`](crate::output_file::OutputKind) |
//! | is our own, with a mode of our choice | [`write`](fn@write) |
//!
//! None of them writes through a symbolic link at the end of the path. A caller that expects one resolves it first.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::os::fd::AsFd;
use std::os::unix::fs::{FileTypeExt, MetadataExt, OpenOptionsExt, fchown};
use std::path::{Path, PathBuf};

use nix::unistd::{AccessFlags, access};
use tempfile::NamedTempFile;

/// The mode of an ordinary new file, before the umask.
pub const DEFAULT_MODE: u32 = 0o666;

/// The mode of a file that may hold secrets.
pub const OWNER_ONLY: u32 = 0o600;

/// A temporary file that gets its name once it is complete. It is removed if it is dropped before that.
#[derive(Debug)]
pub struct StagedFile(NamedTempFile);

impl StagedFile {
    /// Creates the file in the directory of its target, as a rename does not cross file systems. The umask applies.
    pub fn new_in(folder: &Path, mode: u32) -> io::Result<Self> {
        // The errors of `tempfile_in` would name the temporary file, which means nothing to the user.
        let open = |path: &Path| {
            File::options()
                .read(true)
                .write(true)
                .create_new(true)
                .mode(mode)
                .open(path)
        };
        let file = tempfile::Builder::new().suffix(".tmp").make_in(folder, open)?;
        Ok(Self(file))
    }

    /// Creates the file next to `target`. An existing `target` must be a regular file, whose mode and owner are kept.
    pub fn beside(target: &Path) -> io::Result<Self> {
        let folder = parent_folder(target);
        let Ok(existing) = fs::metadata(target) else {
            return Self::new_in(folder, DEFAULT_MODE);
        };
        if !existing.is_file() {
            return Err(not_a_file());
        }

        let staged = Self::new_in(folder, OWNER_ONLY)?;
        let file = staged.0.as_file();
        // Only root may change the owner, and other users may only choose one of their own groups.
        let _ = fchown(file, Some(existing.uid()), Some(existing.gid()))
            .or_else(|_| fchown(file, None, Some(existing.gid())));
        file.set_permissions(existing.permissions())?;
        Ok(staged)
    }

    /// The file to write to.
    pub fn file(&mut self) -> &mut File {
        self.0.as_file_mut()
    }

    /// Replaces `target`, and waits until the change is on disk. Returns the file, which is open for further writes.
    pub fn commit(mut self, target: &Path) -> io::Result<File> {
        self.file().sync_all()?;
        let file = self.0.persist(target)?;
        sync_parent(target)?;
        Ok(file)
    }

    /// Like [`Self::commit`], but uses and returns the first of `targets` that does not exist, not even as a link.
    ///
    /// # Errors
    /// `AlreadyExists` if all targets exist.
    pub fn commit_new(mut self, targets: impl IntoIterator<Item = PathBuf>) -> io::Result<PathBuf> {
        self.file().sync_all()?;
        for target in targets {
            match self.0.persist_noclobber(&target) {
                Ok(_) => return sync_parent(&target).map(|()| target),
                Err(failed) if failed.error.kind() == ErrorKind::AlreadyExists => self.0 = failed.file,
                Err(failed) => return Err(failed.error),
            }
        }
        Err(nix::errno::Errno::EEXIST.into())
    }

    /// Renames the file without waiting for the disk, for callers that have a deadline.
    pub fn rename(self, target: &Path, overwrite: bool) -> io::Result<()> {
        if overwrite {
            self.0.persist(target)?;
        } else {
            self.0.persist_noclobber(target)?;
        }
        Ok(())
    }
}

/// Creates or replaces one of the user's files. An existing file keeps its mode and owner.
///
/// # Errors
/// Also fails if the path is a symbolic link, is not a regular file, or is write-protected.
pub fn replace(path: &Path, content: impl AsRef<[u8]>) -> io::Result<()> {
    let mut staged = stage_replacement(path)?;
    staged.file().write_all(content.as_ref())?;
    staged.commit(path).map(drop)
}

/// Creates a file for the user.
///
/// # Errors
/// `AlreadyExists` if the path exists, even as a broken link.
pub fn create(path: &Path, content: impl AsRef<[u8]>, mode: u32) -> io::Result<()> {
    let mut staged = StagedFile::new_in(parent_folder(path), mode)?;
    staged.file().write_all(content.as_ref())?;
    staged.commit_new([path.to_owned()]).map(drop)
}

/// Opens a stream such as `/dev/stdout` for writing, or [replaces](replace) a file by an empty one.
pub fn open_output(path: &Path) -> io::Result<File> {
    // If stdout or stderr is redirected to a file, reopening it would give two writers that overwrite each other.
    match descriptor_of(path) {
        Some(1) => io::stdout().as_fd().try_clone_to_owned().map(File::from),
        Some(2) => io::stderr().as_fd().try_clone_to_owned().map(File::from),
        _ if is_stream(path) => File::options().append(true).open(path),
        _ => stage_replacement(path)?.commit(path),
    }
}

/// Creates or replaces a file of our own, which gets `mode`. A symbolic link in its place is itself replaced.
pub fn write(path: &Path, content: &[u8], mode: u32) -> io::Result<()> {
    write_with(path, mode, |mut file| file.write_all(content)).map(drop)
}

/// As [`write`](fn@write), with a function that writes the content. Returns the file, which is open for further writes.
pub fn write_with(path: &Path, mode: u32, fill: impl FnOnce(&File) -> io::Result<()>) -> io::Result<File> {
    if is_stream(path) {
        return Err(not_a_file());
    }

    let mut staged = StagedFile::new_in(parent_folder(path), mode)?;
    fill(staged.file())?;
    staged.commit(path)
}

/// Joins a directory that the user has named and a path that we have chosen.
///
/// # Errors
/// A part of `relative` is a symbolic link, which could lead out of the directory.
pub fn path_below(folder: &Path, relative: &Path) -> io::Result<PathBuf> {
    let mut path = folder.to_owned();
    for name in relative {
        path.push(name);
        reject_link(&path)?;
    }
    Ok(path)
}

/// The directory of a path; the working directory for a bare name.
pub fn parent_folder(path: &Path) -> &Path {
    path.parent()
        .filter(|parent| !parent.as_os_str().is_empty())
        .unwrap_or(Path::new("."))
}

/// Syncs the directory of a file, so that the file's name is on disk.
pub fn sync_parent(path: &Path) -> io::Result<()> {
    match File::open(parent_folder(path)).and_then(|folder| folder.sync_all()) {
        // A directory may be writable but not readable, and some network file systems cannot sync one.
        Err(error) if matches!(error.kind(), ErrorKind::PermissionDenied | ErrorKind::InvalidInput) => Ok(()),
        result => result,
    }
}

/// Creates the temporary file that will replace `path`, unless that is a symbolic link or write-protected.
fn stage_replacement(path: &Path) -> io::Result<StagedFile> {
    reject_link(path)?;
    // A rename needs only permission for the directory, so it would ignore the file's write protection.
    if path.exists() {
        access(path, AccessFlags::W_OK)?;
    }
    StagedFile::beside(path)
}

fn reject_link(path: &Path) -> io::Result<()> {
    if !path.is_symlink() {
        return Ok(());
    }
    let message = format!(
        "'{}' is a symbolic link, which may lead anywhere; remove it",
        path.display()
    );
    Err(io::Error::new(ErrorKind::InvalidInput, message))
}

fn not_a_file() -> io::Error {
    io::Error::new(ErrorKind::InvalidInput, "not a regular file")
}

/// Returns whether a path is a pipe, a character device or a file descriptor, which a rename must not replace.
pub fn is_stream(path: &Path) -> bool {
    let file_type = path.symlink_metadata().map(|metadata| metadata.file_type());
    descriptor_of(path).is_some() || file_type.is_ok_and(|kind| kind.is_fifo() || kind.is_char_device())
}

/// The file descriptor of this process that a path stands for, such as 63 for the `/dev/fd/63` of a shell.
fn descriptor_of(path: &Path) -> Option<u32> {
    match path.to_str()?.rsplit_once('/')? {
        ("/dev", "stdin") => Some(0),
        ("/dev", "stdout") => Some(1),
        ("/dev", "stderr") => Some(2),
        ("/dev/fd" | "/proc/self/fd", number) => number.parse().ok(),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{PermissionsExt, symlink};

    use super::*;

    #[test]
    fn a_file_is_replaced_as_a_whole_or_not_at_all() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("file");
        create(&path, "old", DEFAULT_MODE).unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(0o773)).unwrap();

        let fill_disk = |mut file: &File| file.write_all(b"ne").and(Err(ErrorKind::StorageFull.into()));
        write_with(&path, 0o600, fill_disk).unwrap_err();
        assert_eq!(
            create(&path, "new", DEFAULT_MODE).unwrap_err().kind(),
            ErrorKind::AlreadyExists
        );

        let reader = File::open(&path).unwrap();
        replace(&path, "new").unwrap();
        assert_eq!(io::read_to_string(reader).unwrap(), "old");
        assert_eq!(fs::read_to_string(&path).unwrap(), "new");
        assert_eq!(path.metadata().unwrap().mode() & 0o777, 0o773);
        assert_eq!(folder.path().read_dir().unwrap().count(), 1);
    }

    #[test]
    fn nothing_is_written_through_a_link() {
        let folder = tempfile::tempdir().unwrap();
        let at = |name: &str| folder.path().join(name);
        create(&at("file"), "old", DEFAULT_MODE).unwrap();

        for (name, target) in [("link", "file"), ("dangling", "missing"), ("here", ".")] {
            symlink(target, at(name)).unwrap();
            create(&at(name), "new", DEFAULT_MODE).unwrap_err();
            replace(&at(name), "new").unwrap_err();
            open_output(&at(name)).unwrap_err();
            path_below(folder.path(), &Path::new(name).join("file")).unwrap_err();
            write(&at(name), b"new", 0o600).unwrap();
        }

        assert_eq!(fs::read_to_string(at("file")).unwrap(), "old");
        assert!(!at("missing").exists());
    }
}
