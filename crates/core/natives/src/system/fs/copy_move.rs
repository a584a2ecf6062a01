//! Built-in functions that create, copy, move and remove files and directories, and set modes.

use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind, Read};
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::Path;

use agencysh_control::{RunControl, Stop};
use agencysh_os::atomic_file::parent_folder;
use agencysh_runtime::prelude::*;
use agencysh_runtime::temp_directory;

use super::files::{open_non_blocking, run_until_deadline};
use super::metadata::entry_names;
use super::{CHUNK_BYTES, entry, fs_error, io_error, not_a_directory, not_a_file, paths, resolve, resolve_no_follow};
use crate::kinds;

/// A temporary directory with a shorter path, such as `/`, would let scripts remove too much.
const MIN_TEMP_PATH_BYTES: usize = 6;

const REMOVING_DIRECTORY: &str = "removing directory";

/// The error for a target that a copy or move cannot use.
fn target_exists(action: &str, path: &Path, message: &str) -> NativeError {
    fs_error(kinds::FS_EXISTS, ErrorCode::BadParameter, action, path, message)
}

/// Converts errors from copying a file. Unlike with [`io_error`], all of them get the same kind and number.
fn copy_error(from: &Path) -> impl Fn(io::Error) -> NativeError {
    move |error| match error.get_ref().and_then(|inner| inner.downcast_ref()) {
        Some(stop) => Stop::clone(stop).into(),
        None => fs_error(
            kinds::FS_FAILED,
            ErrorCode::BadParameter,
            "copying",
            from,
            &error.to_string(),
        ),
    }
}

/// Copies a regular file with its mode and modification time.
fn copy_file(from: &PermittedPath, to: &PermittedPath, run: &Run) -> Result<()> {
    let failed = copy_error(from);
    let source = open_non_blocking(from).map_err(&failed)?;
    if !source.metadata().map_err(&failed)?.is_file() {
        return Err(not_a_file("copying", from));
    }

    let target = if to.is_dir() {
        entry(run, to, from.file_name().unwrap_or_default())?
    } else {
        to.clone()
    };
    // Only the owner can read the copy until it is complete and gets the mode of the source.
    let created = target.open(OpenOptions::new().write(true).create_new(true).mode(0o600));
    let copy = created.map_err(|error| match error.kind() {
        ErrorKind::AlreadyExists => target_exists("copying to", &target, "already exists"),
        _ => failed(error),
    })?;

    copy_content(&source, &copy, &run.control).map_err(|error| {
        // A partial file could be mistaken for a complete one.
        let _ = target.remove_file();
        failed(error)
    })
}

/// Copies the bytes, with a check of the deadline before each chunk, and then the mode and the modification time.
fn copy_content(source: &File, mut copy: &File, control: &RunControl) -> io::Result<()> {
    loop {
        control.check_run().map_err(io::Error::other)?;
        if io::copy(&mut source.take(CHUNK_BYTES as u64), &mut copy)? == 0 {
            break;
        }
    }

    let metadata = source.metadata()?;
    copy.set_permissions(metadata.permissions())?;
    copy.set_modified(metadata.modified()?)
}

/// Copies a file, or a directory recursively; the target must not exist.
fn copy_dir(from: &PermittedPath, to: &PermittedPath, run: &Run) -> Result<()> {
    run.control.check_run()?;
    let metadata = fs::symlink_metadata(from).map_err(io_error("copying", from))?;
    if to.symlink_metadata().is_ok() {
        return Err(target_exists("copying to", to, "already exists"));
    }

    if metadata.is_symlink() {
        let target = fs::read_link(from).map_err(io_error("copying", from))?;
        return to.create_symlink(target).map_err(io_error("linking", to));
    }
    if !metadata.is_dir() {
        return copy_file(from, to, run);
    }

    // A copy into itself would never end.
    if let Ok(parent) = parent_folder(to).canonicalize()
        && let Ok(source) = from.canonicalize()
        && parent.starts_with(&source)
    {
        return Err(target_exists("copying to", to, "lies inside the directory to copy"));
    }

    to.create_dir().map_err(io_error("creating directory", to))?;
    for name in entry_names(from, &run.control)? {
        copy_dir(&entry(run, from, &name)?, &entry(run, to, &name)?, run)?;
    }

    // Set the mode last, because it may forbid creating entries.
    to.set_permissions(metadata.permissions())
        .map_err(io_error("copying to", to))
}

/// Moves a file or directory to another file system, which `rename` cannot do.
///
/// The copy is made beside `to` and then renamed, so that an existing file at `to` stays until the copy is complete.
fn move_by_copying(from: &PermittedPath, to: &PermittedPath, is_directory: bool, run: &Run) -> Result<()> {
    #[expect(clippy::disallowed_methods, reason = "the directory lies beside a permitted file")]
    let staging = tempfile::Builder::new()
        .tempdir_in(parent_folder(to))
        .map_err(io_error("moving to", to))?;
    let copy = entry(run, staging.path(), "moved")?;
    copy_dir(from, &copy, run)?;
    copy.rename(to).map_err(io_error("moving to", to))?;

    if is_directory {
        remove_dir_all(from, None, run)
    } else {
        remove_file(from)
    }
}

fn remove_file(path: &PermittedPath) -> Result<()> {
    if fs::symlink_metadata(path).is_ok_and(|metadata| metadata.is_dir()) {
        return Err(fs_error(
            kinds::FS_FAILED,
            ErrorCode::SysError,
            "removing",
            path,
            "is a directory",
        ));
    }
    path.remove_file().map_err(io_error("removing", path))
}

/// Removes a directory recursively; with `within`, only strictly below that directory.
fn remove_dir_all(path: &Path, within: Option<&Path>, run: &Run) -> Result<()> {
    check_is_directory(path)?;
    let failed = io_error(REMOVING_DIRECTORY, path);
    let real = path.canonicalize().map_err(&failed)?;

    if within.is_some_and(|within| real == within || !real.starts_with(within)) {
        let message = "not below the temporary directory and not forced";
        return Err(fs_error(
            kinds::FS_OUTSIDE_TEMP,
            ErrorCode::BadParameter,
            REMOVING_DIRECTORY,
            path,
            message,
        ));
    }

    let real = run.permitted_path(&real, FinalSymlink::Keep)?;
    run_until_deadline(&run.control, "fs-remove", move || real.remove_dir_all()).map_err(failed)
}

/// # Errors
/// `fs.not_directory` if the path is not a directory. A link to a directory does not count as one.
fn check_is_directory(path: &Path) -> Result<()> {
    // Collecting the components drops a trailing slash, which would make a link resolve to its target.
    let bare: std::path::PathBuf = path.components().collect();
    let metadata = fs::symlink_metadata(bare).map_err(io_error(REMOVING_DIRECTORY, path))?;
    if !metadata.is_dir() {
        return Err(not_a_directory(REMOVING_DIRECTORY, path));
    }
    Ok(())
}

#[natives("fs")]
pub(crate) mod natives {
    /// Removes a file or a symbolic link.
    ///
    /// `fs::remove_file(path: string) -> ()`
    ///
    /// Errors: `fs.not_found` (14); `fs.failed` (2), also for a directory; `permission.files` (11).
    /// arangosh equivalent: `FS_REMOVE`, `fs.remove(path)`.
    ///
    /// ```rhai
    /// let path = fs::temp_dir() + "/notes.txt";
    /// fs::write(path, "hello");
    /// fs::remove_file(path);
    /// assert(!fs::exists(path));
    /// ```
    fn remove_file(run: &Run, path: &str) -> Result<()> {
        super::remove_file(&resolve_no_follow(run, path)?)
    }

    /// Moves a file or directory, even to another file system.
    ///
    /// `fs::rename(from: string, to: string) -> ()`
    ///
    /// An existing file at `to` is replaced.
    /// Errors: `fs.exists` (10) when `to` is a directory; `fs.not_found` (14); `fs.failed` (2); `permission.files`
    /// (11).
    /// arangosh equivalent: `FS_MOVE`, `fs.move(from, to)`.
    ///
    /// ```rhai
    /// let directory = fs::temp_dir();
    /// fs::write(directory + "/notes.txt", "hello");
    /// fs::rename(directory + "/notes.txt", directory + "/draft.txt");
    /// assert::equal(fs::list(directory), ["draft.txt"]);
    /// ```
    fn rename(run: &Run, from: &str, to: &str) -> Result<()> {
        let from = &resolve_no_follow(run, from)?;
        let to = &resolve_no_follow(run, to)?;
        let metadata = fs::symlink_metadata(from).map_err(io_error("moving", from))?;
        if to.is_dir() {
            return Err(target_exists("moving to", to, "is a directory"));
        }

        match from.rename(to) {
            Err(error) if error.kind() == ErrorKind::CrossesDevices => {
                move_by_copying(from, to, metadata.is_dir(), run)
            }
            result => result.map_err(io_error("moving", from)),
        }
    }

    /// Copies a regular file with its mode and modification time.
    ///
    /// `fs::copy_file(from: string, to: string) -> ()`
    ///
    /// `to` is a new path, or a directory, in which the copy gets the same name.
    /// Errors: `fs.exists`, `fs.not_file`, and `fs.failed` for everything else (all 10); `permission.files` (11).
    /// arangosh equivalent: `FS_COPY_FILE`, `fs.copyFile(from, to)`.
    ///
    /// ```rhai
    /// let directory = fs::temp_dir();
    /// fs::write(directory + "/notes.txt", "hello");
    /// fs::copy_file(directory + "/notes.txt", directory + "/draft.txt");
    /// assert::equal(fs::read(directory + "/draft.txt"), "hello");
    /// ```
    fn copy_file(run: &Run, from: &str, to: &str) -> Result<()> {
        super::copy_file(&resolve(run, from)?, &resolve(run, to)?, run)
    }

    /// Copies a file, or a directory recursively.
    ///
    /// `fs::copy_dir(from: string, to: string) -> ()`
    ///
    /// `to` must not exist. Symbolic links are copied as links.
    /// Errors: `fs.exists` (10); `fs.not_file` (10) for a pipe or device in the directory; `fs.not_found` (14);
    /// `fs.failed` (2; 10 for a file in the directory); `permission.files` (11).
    /// arangosh equivalent: `FS_COPY_RECURSIVE`, `fs.copyRecursive(from, to)`.
    ///
    /// ```rhai
    /// let directory = fs::temp_dir();
    /// fs::create_dir(directory + "/logs");
    /// fs::write(directory + "/logs/agent.log", "started");
    /// fs::copy_dir(directory + "/logs", directory + "/backup");
    /// assert::equal(fs::read(directory + "/backup/agent.log"), "started");
    /// ```
    fn copy_dir(run: &Run, from: &str, to: &str) -> Result<()> {
        super::copy_dir(&resolve_no_follow(run, from)?, &resolve_no_follow(run, to)?, run)
    }

    /// Creates a symbolic link.
    ///
    /// `fs::symlink(target: string, link: string) -> ()`
    ///
    /// `target` is stored as given; `link` is the new path.
    /// Errors: `fs.exists` (27); `fs.not_found` (14) when the directory of `link` is missing; `fs.failed` (2);
    /// `permission.files` (11).
    /// arangosh equivalent: `FS_LINK_FILE`, `fs.linkFile(target, link)`.
    ///
    /// ```rhai
    /// let directory = fs::temp_dir();
    /// fs::write(directory + "/monday.log", "started");
    /// fs::symlink("monday.log", directory + "/latest.log");
    /// assert::equal(fs::read(directory + "/latest.log"), "started");
    /// ```
    fn symlink(run: &Run, target: &str, link: &str) -> Result<()> {
        let link = &resolve_no_follow(run, link)?;
        link.create_symlink(target).map_err(io_error("linking", link))
    }

    /// Sets the permission bits of a file.
    ///
    /// `fs::set_mode(path: string, mode: string | integer) -> ()`
    ///
    /// `mode` is a string of 1 to 5 octal digits such as `"0644"`, or the number itself.
    /// Errors: `fs.bad_mode` (TypeError); `fs.not_found` (14); `fs.failed` (2); `permission.files` (11).
    /// arangosh equivalent: `FS_CHMOD`, `fs.chmod(path, mode)`.
    ///
    /// ```rhai
    /// let path = fs::temp_dir() + "/jwt-secret";
    /// fs::write(path, "secret");
    /// fs::set_mode(path, 0o600);
    /// ```
    fn set_mode(run: &Run, path: &str, mode: Dynamic) -> Result<()> {
        let path = &resolve(run, path)?;
        let permissions = fs::Permissions::from_mode(paths::parse_mode(&mode)?);
        path.set_permissions(permissions)
            .map_err(io_error("setting the mode of", path))
    }

    /// Creates a directory in an existing one.
    ///
    /// `fs::create_dir(path: string) -> ()`
    ///
    /// Errors: `fs.exists` (27); `fs.not_found` (14) when the parent is missing; `fs.failed` (2); `permission.files`
    /// (11).
    /// arangosh equivalent: `FS_MAKE_DIRECTORY`, `fs.makeDirectory(path)`.
    ///
    /// ```rhai
    /// let path = fs::temp_dir() + "/logs";
    /// fs::create_dir(path);
    /// assert(fs::is_dir(path));
    /// ```
    fn create_dir(run: &Run, path: &str) -> Result<()> {
        let path = &resolve(run, path)?;
        path.create_dir().map_err(io_error("creating directory", path))
    }

    /// Creates a directory and its missing parents; it may already exist.
    ///
    /// `fs::create_dir_all(path: string) -> ()`
    ///
    /// Errors: `fs.exists` (27) when a file with this name exists; `fs.failed` (2); `permission.files` (11).
    /// arangosh equivalent: `FS_MAKE_DIRECTORY_RECURSIVE`, `fs.makeDirectoryRecursive(path)`.
    ///
    /// ```rhai
    /// let path = fs::temp_dir() + "/reports/monday";
    /// fs::create_dir_all(path);
    /// assert(fs::is_dir(path));
    /// ```
    fn create_dir_all(run: &Run, path: &str) -> Result<()> {
        let path = &resolve(run, path)?;
        path.create_dir_all().map_err(io_error("creating directory", path))
    }

    /// Removes an empty directory.
    ///
    /// `fs::remove_dir(path: string) -> ()`
    ///
    /// Errors: `fs.not_directory` (10); `fs.failed` (2) when it is not empty; `fs.not_found` (14); `permission.files`
    /// (11).
    /// arangosh equivalent: `FS_REMOVE_DIRECTORY`, `fs.removeDirectory(path)`.
    ///
    /// ```rhai
    /// let path = fs::temp_dir() + "/logs";
    /// fs::create_dir(path);
    /// fs::remove_dir(path);
    /// assert(!fs::exists(path));
    /// ```
    fn remove_dir(run: &Run, path: &str) -> Result<()> {
        let path = &resolve_no_follow(run, path)?;
        check_is_directory(path)?;
        path.remove_dir().map_err(io_error(REMOVING_DIRECTORY, path))
    }

    /// Removes a directory recursively; symbolic links are removed, not followed.
    ///
    /// `fs::remove_dir_all(path: string, force?: boolean) -> ()`
    ///
    /// Without `force` it must be below the temporary directory.
    /// Errors: `fs.outside_temp` (10); `fs.not_directory` (10), also for a link; `fs.not_found` (14); `fs.failed` (2);
    /// `permission.files` (11).
    /// arangosh equivalent: `FS_REMOVE_RECURSIVE_DIRECTORY`, `fs.removeDirectoryRecursive(path, force)`.
    ///
    /// ```rhai
    /// let directory = fs::temp_dir();
    /// fs::create_dir_all(directory + "/logs/old");
    /// fs::remove_dir_all(directory + "/logs", true);
    /// assert(!fs::exists(directory + "/logs"));
    /// ```
    fn remove_dir_all(run: &Run, path: &str, force: Option<bool>) -> Result<()> {
        let target = resolve_no_follow(run, path)?;
        let within = if force == Some(true) {
            None
        } else {
            Some(temp_directory(run)?)
        };

        if let Some(within) = &within
            && within.as_os_str().len() < MIN_TEMP_PATH_BYTES
        {
            let message = "the path of the temporary directory is too short to remove trees in it";
            return Err(
                NativeError::arango(kinds::FS_OUTSIDE_TEMP, ErrorCode::BadParameter, message)
                    .with_context("path", path.to_owned()),
            );
        }

        super::remove_dir_all(&target, within.as_deref(), run)
    }
}
