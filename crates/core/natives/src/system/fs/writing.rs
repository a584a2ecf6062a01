//! Built-in functions that write files.

use std::fs::{File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;

use agencysh_control::RunControl;
use agencysh_os::atomic_file::DEFAULT_MODE;
use agencysh_runtime::argument::bytes;
use agencysh_runtime::prelude::*;
use flate2::Compression;
use flate2::write::GzEncoder;
use nix::errno::Errno;

use super::files::{StagedFile, is_named_pipe, run_until_deadline, write_to_pipe};
use super::paths::parse_mode;
use super::{CHUNK_BYTES, io_error, resolve, resolve_no_follow};
use crate::kinds;

/// Resolves a path, which must not be empty.
fn resolve_non_empty(run: &Run, path: &str) -> Result<PermittedPath> {
    if path.is_empty() {
        return Err(NativeError::without_number(
            kinds::ARGUMENT_TYPE,
            ErrorName::TypeError,
            "the path is empty",
        ));
    }
    resolve(run, path)
}

/// Fills a temporary file and renames it, so that no reader sees a part of the content.
fn write_staged(
    mut staged: StagedFile,
    content: &[u8],
    sync: bool,
    overwrite: bool,
    control: &RunControl,
) -> io::Result<()> {
    write_to(staged.file(), content, sync, control)?;

    if !sync {
        return staged.persist(overwrite);
    }

    // The rename is on disk only once its directory has been synced.
    let directory = staged.open_directory()?;
    staged.persist(overwrite)?;
    sync_to_disk(directory, control)
}

fn write_chunks(mut sink: impl Write, content: &[u8], control: &RunControl) -> io::Result<()> {
    for chunk in content.chunks(CHUNK_BYTES) {
        control.check_run().map_err(io::Error::other)?;
        sink.write_all(chunk)?;
    }
    Ok(())
}

fn compress(content: &[u8], control: &RunControl) -> io::Result<Vec<u8>> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    write_chunks(&mut encoder, content, control)?;
    encoder.finish()
}

fn write_to(file: &File, content: &[u8], sync: bool, control: &RunControl) -> io::Result<()> {
    write_chunks(file, content, control)?;
    if sync {
        sync_to_disk(file.try_clone()?, control)?;
    }
    Ok(())
}

fn sync_to_disk(file: File, control: &RunControl) -> io::Result<()> {
    run_until_deadline(control, "fs-sync", move || file.sync_all())
}

#[natives("fs")]
pub(crate) mod natives {
    /// Writes a file, replacing its content.
    ///
    /// `fs::write(path: string, content: string | blob, options?: map) -> ()`
    ///
    /// Symbolic links are followed, unless an option says otherwise.
    /// Option `sync: boolean = false`: waits until the data is on disk.
    /// Option `atomic: boolean = false`: replaces the file in one step, so that no reader sees a partial one.
    /// Option `overwrite: boolean = true`: false creates the file in one step, unless the path exists, even as a broken
    ///   link.
    /// Option `mode: integer | string`: the mode of a new file, as for `fs::set_mode`; the umask applies.
    /// Errors: `fs.failed` (2); `fs.not_found` (14) when the directory is missing; `fs.exists` (27); `argument.type`
    /// (TypeError) for an empty path; `fs.bad_mode` (TypeError); `deadline.script` (36) while a pipe has no reader;
    /// `permission.files` (11).
    /// arangosh equivalent: `SYS_WRITE`, `FS_WRITE`, `fs.write(path, content, flush)`.
    ///
    /// ```rhai
    /// let path = fs::temp_dir() + "/notes.txt";
    /// fs::write(path, "hello");
    /// fs::write(path, "new", #{ atomic: true, "sync": true });
    /// assert::equal(fs::read(path), "new");
    /// ```
    fn write(run: &Run, path: &str, content: Dynamic, options: CallOptions) -> Result<()> {
        let sync = options.is_set("sync")?;
        let atomic = options.is_set("atomic")?;
        let overwrite = options.is_set("overwrite")?;
        let mode = options.value("mode")?.map_or(Ok(DEFAULT_MODE), parse_mode)?;
        if !overwrite && resolve_no_follow(run, path)?.symlink_metadata().is_ok() {
            return Err(io_error("writing", path.as_ref())(Errno::EEXIST.into()));
        }

        let path = &resolve_non_empty(run, path)?;
        let content = &bytes(&content, "content")?;
        let control = &run.control;

        if is_named_pipe(path) {
            return write_to_pipe(path, content, control);
        }

        // A file may have appeared since the check above. The rename of a staged file refuses to replace it.
        let written = if atomic || !overwrite {
            StagedFile::with_mode(path, mode).and_then(|staged| write_staged(staged, content, sync, overwrite, control))
        } else {
            let file = path.open(OpenOptions::new().write(true).create(true).truncate(true).mode(mode));
            file.and_then(|file| write_to(&file, content, sync, control))
        };
        written.map_err(io_error("writing", path))
    }

    /// Writes a gzip file, replacing its content.
    ///
    /// `fs::write_gzip(path: string, content: string | blob) -> ()`
    ///
    /// `path` is used as it is, so it should end with `.gz`.
    /// Errors: as for `fs::append`.
    ///
    /// ```rhai
    /// let path = fs::temp_dir() + "/plan.json.gz";
    /// fs::write_gzip(path, json::stringify(#{ Version: 7 }));
    /// assert::equal(json::parse(fs::read_gzip(path)).Version, 7);
    /// assert::contains(assert::throws(|| json::read(path)).message, "fs::read_gzip");
    /// ```
    fn write_gzip(run: &Run, path: &str, content: Dynamic) -> Result<()> {
        let path = &resolve_non_empty(run, path)?;
        let control = &run.control;
        let content = &compress(&bytes(&content, "content")?, control).map_err(io_error("writing", path))?;
        if is_named_pipe(path) {
            return write_to_pipe(path, content, control);
        }

        let file = path.open(OpenOptions::new().write(true).create(true).truncate(true));
        file.and_then(|file| write_chunks(&file, content, control))
            .map_err(io_error("writing", path))
    }

    /// Appends to a file, which is created if missing.
    ///
    /// `fs::append(path: string, content: string | blob) -> ()`
    ///
    /// Errors: `fs.failed` (2); `fs.not_found` (14) when the directory is missing; `argument.type` (TypeError) for an
    /// empty path; `deadline.script` (36) while a pipe has no reader; `permission.files` (11).
    /// arangosh equivalent: `SYS_APPEND`, `fs.append(path, content)`.
    ///
    /// ```rhai
    /// let path = fs::temp_dir() + "/notes.txt";
    /// fs::write(path, "hello");
    /// fs::append(path, "!");
    /// assert::equal(fs::read(path), "hello!");
    /// ```
    fn append(run: &Run, path: &str, content: Dynamic) -> Result<()> {
        let path = &resolve_non_empty(run, path)?;
        let content = &bytes(&content, "content")?;
        if is_named_pipe(path) {
            return write_to_pipe(path, content, &run.control);
        }

        let file = path.open(OpenOptions::new().append(true).create(true));
        file.and_then(|file| write_chunks(&file, content, &run.control))
            .map_err(io_error("appending to", path))
    }
}
