//! Built-in functions for file metadata and directory listings.

use std::ffi::OsString;
use std::fs;
use std::io::ErrorKind;
use std::path::PathBuf;
use std::time::SystemTime;

use agencysh_control::RunControl;
use agencysh_runtime::prelude::*;

use super::{fs_error, io_error, not_a_directory, resolve, resolve_no_follow};
use crate::kinds;

/// The sorted names in a directory.
pub(super) fn entry_names(path: &PermittedPath, control: &RunControl) -> Result<Vec<OsString>> {
    let entries = path.read_dir().map_err(|error| match error.kind() {
        ErrorKind::NotADirectory => not_a_directory("listing", path),
        _ => io_error("listing", path)(error),
    })?;

    let mut names = Vec::new();
    for entry in entries {
        control.check_run()?;
        names.push(entry.map_err(io_error("listing", path))?.file_name());
    }

    names.sort_unstable();
    Ok(names)
}

#[natives("fs")]
pub(crate) mod natives {
    /// Returns whether a path exists; symbolic links are followed.
    ///
    /// `fs::exists(path: string) -> boolean`
    ///
    /// Errors: `permission.files` (11).
    /// arangosh equivalent: `FS_EXISTS`, `fs.exists(path)`.
    ///
    /// ```rhai
    /// let path = fs::temp_dir() + "/notes.txt";
    /// fs::write(path, "hello");
    /// assert(fs::exists(path));
    /// ```
    fn exists(run: &Run, path: &str) -> Result<bool> {
        Ok(resolve(run, path)?.exists())
    }

    /// Returns whether a path exists and is not a directory; symbolic links are followed.
    ///
    /// `fs::is_file(path: string) -> boolean`
    ///
    /// Errors: `permission.files` (11).
    /// arangosh equivalent: `FS_IS_FILE`, `fs.isFile(path)`.
    ///
    /// ```rhai
    /// let path = fs::temp_dir() + "/notes.txt";
    /// fs::write(path, "hello");
    /// assert(fs::is_file(path));
    /// assert::equal(fs::is_file(fs::temp_dir()), false);
    /// ```
    fn is_file(run: &Run, path: &str) -> Result<bool> {
        let path = resolve(run, path)?;
        Ok(path.exists() && !path.is_dir())
    }

    /// Returns whether a path is a directory; symbolic links are followed.
    ///
    /// `fs::is_dir(path: string) -> boolean`
    ///
    /// Errors: `permission.files` (11).
    /// arangosh equivalent: `FS_IS_DIRECTORY`, `fs.isDirectory(path)`.
    ///
    /// ```rhai
    /// assert(fs::is_dir(fs::temp_dir()));
    /// ```
    fn is_dir(run: &Run, path: &str) -> Result<bool> {
        Ok(resolve(run, path)?.is_dir())
    }

    /// Returns whether a path is a symbolic link, even a dangling one.
    ///
    /// `fs::is_symlink(path: string) -> boolean`
    ///
    /// Errors: `permission.files` (11).
    ///
    /// ```rhai
    /// let link = fs::temp_dir() + "/latest.log";
    /// fs::symlink("monday.log", link);
    /// assert(fs::is_symlink(link));
    /// ```
    fn is_symlink(run: &Run, path: &str) -> Result<bool> {
        Ok(resolve_no_follow(run, path)?.is_symlink())
    }

    /// Returns the size of a file in bytes.
    ///
    /// `fs::size(path: string) -> integer`
    ///
    /// Errors: `fs.not_found` (14), also for a directory; `fs.failed` (2); `permission.files` (11).
    /// arangosh equivalent: `FS_FILESIZE`, `fs.size(path)`.
    ///
    /// ```rhai
    /// let path = fs::temp_dir() + "/notes.txt";
    /// fs::write(path, "hello");
    /// assert::equal(fs::size(path), 5);
    /// ```
    fn size(run: &Run, path: &str) -> Result<INT> {
        let path = &resolve(run, path)?;
        let metadata = fs::metadata(path).map_err(io_error("measuring", path))?;
        if metadata.is_dir() {
            return Err(fs_error(
                kinds::FS_NOT_FOUND,
                ErrorCode::FileNotFound,
                "measuring",
                path,
                "is a directory",
            ));
        }

        Ok(INT::try_from(metadata.len()).unwrap_or(INT::MAX))
    }

    /// Returns when a file or directory was last modified, in Unix seconds with fractions.
    ///
    /// `fs::mtime(path: string) -> float`
    ///
    /// Errors: `fs.not_found` (14); `fs.failed` (2); `permission.files` (11).
    /// arangosh equivalent: `FS_MTIME`, `fs.mtime(path)`, which returned whole seconds.
    ///
    /// ```rhai
    /// let path = fs::temp_dir() + "/notes.txt";
    /// fs::write(path, "hello");
    /// print(`changed at ${time::iso8601(fs::mtime(path))}`);
    /// ```
    fn mtime(run: &Run, path: &str) -> Result<FLOAT> {
        let path = &resolve(run, path)?;
        let modified = fs::metadata(path).and_then(|metadata| metadata.modified());
        let modified = modified.map_err(io_error("reading the time of", path))?;
        Ok(match modified.duration_since(SystemTime::UNIX_EPOCH) {
            Ok(after) => after.as_secs_f64(),
            Err(before) => -before.duration().as_secs_f64(),
        })
    }

    /// Lists the names in a directory, sorted, without `.` and `..`.
    ///
    /// `fs::list(path: string, options?: map) -> array`
    ///
    /// Option `missing_ok: boolean = false`: returns `[]` for a missing directory.
    /// Errors: `fs.not_found` (14); `fs.not_directory` (10); `argument.invalid` (10) for an unknown option;
    /// `permission.files` (11).
    /// arangosh equivalent: `FS_LIST`, `fs.list(path)`, which was unsorted and returned `[]` for a missing directory.
    ///
    /// ```rhai
    /// let directory = fs::temp_dir();
    /// fs::write(directory + "/notes.txt", "hello");
    /// assert::equal(fs::list(directory), ["notes.txt"]);
    /// assert::equal(fs::list(directory + "/none", #{ missing_ok: true }), []);
    /// ```
    fn list(run: &Run, path: &str, options: CallOptions) -> Result<Array> {
        let missing_ok = options.is_set("missing_ok")?;
        let path = &resolve(run, path)?;
        if missing_ok && fs::metadata(path).is_err_and(|error| error.kind() == ErrorKind::NotFound) {
            return Ok(Array::new());
        }

        let names = entry_names(path, &run.control)?;
        Ok(names
            .iter()
            .map(|name| name.to_string_lossy().into_owned().into())
            .collect())
    }

    /// Lists all files and directories below a directory, sorted, as paths relative to it.
    ///
    /// `fs::list_tree(path: string) -> array`
    ///
    /// Symbolic links are listed, not followed.
    /// Errors: `fs.not_found` (14); `fs.not_directory` (10); `permission.files` (11).
    /// arangosh equivalent: `FS_LIST_TREE`, `fs.listTree(path)`, whose first entry was empty.
    ///
    /// ```rhai
    /// let directory = fs::temp_dir();
    /// fs::create_dir(directory + "/logs");
    /// fs::write(directory + "/logs/agent.log", "");
    /// assert::equal(fs::list_tree(directory), ["logs", "logs/agent.log"]);
    /// ```
    fn list_tree(run: &Run, path: &str) -> Result<Array> {
        let root = &resolve(run, path)?;
        let mut paths = Vec::new();
        let mut pending = vec![PathBuf::new()];

        while let Some(directory) = pending.pop() {
            let listed = run.permitted_path(&root.join(&directory), FinalSymlink::Follow)?;
            for name in entry_names(&listed, &run.control)? {
                let path = directory.join(name);
                paths.push(path.to_string_lossy().into_owned());
                if fs::symlink_metadata(root.join(&path)).is_ok_and(|metadata| metadata.is_dir()) {
                    pending.push(path);
                }
            }
        }

        paths.sort_unstable();
        Ok(paths.into_iter().map(Dynamic::from).collect())
    }
}
