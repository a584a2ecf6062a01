//! Creates zip archives.

use std::fs::File;
use std::io::{self, BufWriter, ErrorKind, Seek, SeekFrom, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use agencysh_runtime::argument::string;
use agencysh_runtime::prelude::*;
use zip::result::ZipError;
use zip::write::SimpleFileOptions;
use zip::{AesMode, CompressionMethod, DateTime, ZipWriter};

use super::zip_error;
use crate::system::fs::files::{DeadlineReader, StagedFile, open_non_blocking};
use crate::system::fs::{BUFFER_BYTES, cannot_write, exists, io_error, not_a_directory, not_a_file, paths, resolve};

const PACKING: &str = "packing";

/// Files of this size or more get zip64 headers. It is half the plain zip limit, as a file may grow while it is read.
const ZIP64_THRESHOLD: u64 = 1 << 31;

/// Adds the file at `path` to the archive as `name`. A directory is added without its content.
fn add(
    run: &Run,
    writer: &mut ZipWriter<ArchiveOutput<'_>>,
    archive: &Path,
    name: &str,
    path: &PermittedPath,
    password: Option<&str>,
) -> Result<()> {
    run.control.check_run()?;
    let file = open_non_blocking(path).map_err(io_error(PACKING, path))?;
    let metadata = file.metadata().map_err(io_error(PACKING, path))?;

    let options = SimpleFileOptions::default()
        .compression_method(CompressionMethod::Deflated)
        .last_modified_time(DateTime::default())
        .unix_permissions(metadata.permissions().mode() & 0o777)
        .large_file(metadata.len() >= ZIP64_THRESHOLD);

    if metadata.is_dir() {
        return writer
            .add_directory(name, options)
            .map_err(|error| write_error(archive, error));
    }

    if !metadata.is_file() {
        return Err(not_a_file(PACKING, path));
    }

    let started = match password {
        Some(password) => writer.start_file(name, options.with_aes_encryption(AesMode::Aes256, password)),
        None => writer.start_file(name, options),
    };
    started.map_err(|error| write_error(archive, error))?;

    io::copy(&mut DeadlineReader::new(file, &run.control), writer)
        .map(|_| ())
        .map_err(cannot_write(PACKING, archive))
}

fn write_error(archive: &Path, error: ZipError) -> NativeError {
    match error {
        ZipError::Io(error) => cannot_write(PACKING, archive)(error),
        // An example of such an error is a duplicate name.
        other => NativeError::bad_parameter(zip_error(PACKING, archive, other).message()),
    }
}

/// The archive file. After one write has failed, it discards later writes and reports success. Otherwise the zip writer
/// would print a second failure to stderr when it is dropped.
struct ArchiveOutput<'f> {
    file: BufWriter<&'f mut File>,
    has_failed: bool,
}

impl<'f> ArchiveOutput<'f> {
    fn new(file: &'f mut File) -> Self {
        Self {
            file: BufWriter::with_capacity(BUFFER_BYTES, file),
            has_failed: false,
        }
    }

    /// Runs an operation on the file, and notes whether it fails. After a failure, it only returns `default`.
    fn unless_failed<T>(
        &mut self,
        default: T,
        operation: impl FnOnce(&mut BufWriter<&'f mut File>) -> io::Result<T>,
    ) -> io::Result<T> {
        if self.has_failed {
            return Ok(default);
        }

        let result = operation(&mut self.file);
        self.has_failed = result
            .as_ref()
            .is_err_and(|error| error.kind() != ErrorKind::Interrupted);
        result
    }

    fn finish(mut self) -> io::Result<()> {
        self.flush()
    }
}

impl Write for ArchiveOutput<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.unless_failed(bytes.len(), |file| file.write(bytes))
    }

    fn flush(&mut self) -> io::Result<()> {
        self.unless_failed((), Write::flush)
    }
}

impl Seek for ArchiveOutput<'_> {
    fn seek(&mut self, position: SeekFrom) -> io::Result<u64> {
        self.unless_failed(0, |file| file.seek(position))
    }
}

#[natives("fs")]
pub(crate) mod natives {
    /// Packs files and directories into a new zip archive.
    ///
    /// `fs::zip(archive: string, base_dir: string, names: array, password?: string) -> ()`
    ///
    /// `names` are relative to `base_dir`, which they cannot leave. A directory is packed without its content, so
    /// `fs::list_tree(base_dir)` packs everything. `password` encrypts with AES-256. The archive appears once it is
    /// complete; it stores permissions, but no timestamps.
    /// Errors: `fs.exists` (16) when the archive exists; `fs.not_found` (14); `fs.not_directory`, `fs.not_file`,
    /// `fs.outside_base` and `argument.invalid` (10); `fs.cannot_write` (15); `fs.failed` (2); `permission.files` (11).
    /// arangosh equivalent: `FS_ZIP_FILE`, `fs.zipFile(archive, dir, names, password)`, which left a partial archive
    /// when a file was missing.
    ///
    /// ```rhai
    /// let directory = fs::temp_dir();
    /// fs::create_dir_all(directory + "/logs/old");
    /// fs::write(directory + "/logs/old/agent.log", "started");
    /// fs::zip(directory + "/logs.zip", directory + "/logs", ["old/agent.log"], "secret");
    /// fs::unzip(directory + "/logs.zip", directory + "/out", #{ password: "secret" });
    /// assert::equal(fs::read(directory + "/out/old/agent.log"), "started");
    /// ```
    fn zip(run: &Run, archive: &str, base_dir: &str, names: Array, password: Option<&str>) -> Result<()> {
        ensure!(
            !archive.is_empty() && password != Some(""),
            "neither archive nor password may be empty"
        );
        let target = &resolve(run, archive)?;
        let base = &resolve(run, base_dir)?;

        if !base.metadata().map_err(io_error(PACKING, base))?.is_dir() {
            return Err(not_a_directory(PACKING, base));
        }

        if target.symlink_metadata().is_ok() {
            return Err(exists(PACKING, target));
        }

        let mut staged = StagedFile::create_for(target).map_err(cannot_write(PACKING, target))?;
        let mut writer = ZipWriter::new(ArchiveOutput::new(staged.file()));
        for name in names {
            let name = string(&name, "a name")?;
            // With an empty base, this only normalizes the name, and rejects one that leads outside.
            let relative = paths::natives::safe_join("", &name)?;
            let relative = relative.trim_end_matches('/');
            ensure!(
                !matches!(relative, "" | "."),
                "'{name}' is not a path below the directory"
            );
            let path = resolve(run, &format!("{base_dir}/{relative}"))?;
            add(run, &mut writer, target, relative, &path, password)?;
        }

        let finished = writer.finish().map_err(|error| write_error(target, error))?;
        finished.finish().map_err(cannot_write(PACKING, target))?;
        let overwrite = false;
        staged.persist_unless_exists(overwrite, PACKING)
    }
}
