//! Built-in functions for the directories of the run: temporary, home and working directory.

use std::fs::OpenOptions;

use agencysh_runtime::prelude::*;
use agencysh_runtime::temp_directory;

use super::{path_string, paths, resolve};
use crate::{EnvironmentVariables, io_error};

#[natives("fs")]
pub(crate) mod natives {
    /// Returns the temporary directory of this run, created on first use.
    ///
    /// `fs::temp_dir() -> string`
    ///
    /// The path has no trailing slash. The directory is removed at the end of the run if it is empty.
    /// Errors: `fs.no_temp` (4); `permission.files` (11).
    /// arangosh equivalent: `FS_GET_TEMP_PATH`, `fs.getTempPath()`.
    ///
    /// ```rhai
    /// let path = fs::join(fs::temp_dir(), "notes.txt");
    /// fs::write(path, "hello");
    /// ```
    fn temp_dir(run: &Run) -> Result<String> {
        Ok(path_string(&temp_directory(run)?))
    }

    /// Returns a new, unique absolute path below the temporary directory.
    ///
    /// `fs::temp_file(subdirectory?: string, create?: boolean) -> string`
    ///
    /// `subdirectory` is created; the file itself only with `create` (false).
    /// Errors: `fs.no_temp` (4); `fs.outside_base` (10) when `subdirectory` is not below it; `fs.exists` (27) when a
    /// file with this name exists; `fs.failed` (2); `permission.files` (11).
    /// arangosh equivalent: `FS_GET_TEMP_FILE`, `fs.getTempFile(subdirectory, create)`.
    ///
    /// ```rhai
    /// let path = fs::temp_file();
    /// fs::write(path, "hello");
    /// fs::remove_file(path);
    /// ```
    fn temp_file(run: &Run, subdirectory: Option<&str>, create: Option<bool>) -> Result<String> {
        let subdirectory = subdirectory.unwrap_or_default();
        let directory = paths::natives::safe_join(&path_string(&temp_directory(run)?), subdirectory)?;
        let directory = resolve(run, &directory)?;
        directory
            .create_dir_all()
            .map_err(io_error("creating directory", &directory))?;

        // Use real randomness even in a simulation, because runs with the same seed may share the directory.
        let random = format!("{:016x}", rand::random::<u64>());
        let path = directory.join(format!("tmp-{}-{random}", std::process::id()));
        if create.unwrap_or_default() {
            let file = run.permitted_path(&path, FinalSymlink::Follow)?;
            file.open(OpenOptions::new().write(true).create_new(true))
                .map_err(io_error("writing", &path))?;
        }
        Ok(path_string(&path))
    }

    /// Returns the home directory, or `.` when `HOME` is not set.
    ///
    /// `fs::home_dir() -> string`
    ///
    /// Errors: `permission.files` (11); `permission.environment` (11) when the run may not read `HOME`.
    /// arangosh equivalent: `HOME`, `fs.home()`.
    ///
    /// ```rhai
    /// let secret_file = fs::join(fs::home_dir(), ".arangodb", "jwt-secret");
    /// ```
    fn home_dir(run: &Run) -> Result<String> {
        run.require(Permission::Files)?;
        run.check_env_variable("HOME")?;
        let home = run.extension::<EnvironmentVariables>().get("HOME");
        Ok(home.unwrap_or_else(|| ".".to_owned()))
    }

    /// Returns the absolute path of the working directory.
    ///
    /// `fs::current_dir() -> string`
    ///
    /// Errors: `fs.failed` (2) when it no longer exists.
    /// arangosh equivalent: `fs.makeAbsolute("")`.
    ///
    /// ```rhai
    /// print(`working in ${fs::current_dir()}`);
    /// ```
    fn current_dir() -> Result<String> {
        paths::natives::absolute("")
    }
}
