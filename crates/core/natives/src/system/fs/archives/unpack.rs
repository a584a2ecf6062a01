//! Unpacks zip archives.

use std::collections::HashSet;
use std::fs::{File, Permissions};
use std::io::{self, BufReader, ErrorKind, Read};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use agencysh_runtime::prelude::*;
use nix::sys::statvfs::statvfs;
use zip::ZipArchive;

use super::{bad_archive, bad_content, wrong_password, zip_error};
use crate::kinds;
use crate::system::fs::files::{DeadlineReader, StagedFile, open_non_blocking};
use crate::system::fs::{BUFFER_BYTES, cannot_write, exists, fs_error, io_error, not_a_file, paths, resolve};

const UNPACKING: &str = "unpacking";

/// `S_IFMT`, and its values for members without a type, files and directories.
const FILE_TYPE_MASK: u32 = 0o170_000;
const ALLOWED_FILE_TYPES: [u32; 3] = [0, 0o100_000, 0o040_000];

type ArchiveReader<'d> = ZipArchive<BufReader<DeadlineReader<'d, File>>>;

/// A file or directory in the archive that may be unpacked.
struct ArchiveMember {
    index: usize,
    /// Relative to the target directory, and never outside it.
    path: String,
    is_directory: bool,
    is_encrypted: bool,
    size: u64,
    mode: Option<u32>,
}

/// Lists the members of an archive.
///
/// # Errors
/// A member may not be unpacked.
fn members(run: &Run, archive: &mut ArchiveReader<'_>, source: &Path, flatten: bool) -> Result<Vec<ArchiveMember>> {
    let failed = |error| zip_error(UNPACKING, source, error);
    if archive.has_overlapping_entries().map_err(failed)? {
        return Err(bad_archive(UNPACKING, source, "files in it overlap"));
    }

    let mut members = Vec::with_capacity(archive.len());
    for index in 0..archive.len() {
        run.control.check_run()?;
        let entry = archive.by_index_data(index).map_err(failed)?;
        // PowerShell separates the directories with backslashes.
        let name = entry.name().map_err(failed)?.replace('\\', "/");

        let file_type = entry.unix_mode().unwrap_or(0) & FILE_TYPE_MASK;
        if entry.is_symlink() || !ALLOWED_FILE_TYPES.contains(&file_type) {
            return Err(rejected(source, &name, "is a link or a special file"));
        }
        if name.starts_with('/') {
            return Err(rejected(source, &name, "is an absolute path"));
        }

        let path = paths::natives::safe_join("", &name).map_err(|_| rejected(source, &name, "points outside"))?;
        let path = path.trim_end_matches('/');
        let is_directory = entry.is_dir();
        if path == "." || (flatten && is_directory) {
            continue;
        }

        let path = if flatten {
            path.rsplit('/').next().unwrap_or(path)
        } else {
            path
        };
        members.push(ArchiveMember {
            index,
            path: path.to_owned(),
            is_directory,
            is_encrypted: entry.encrypted(),
            size: entry.size(),
            mode: entry.unix_mode(),
        });
    }

    Ok(members)
}

/// The error for a member that could lead out of the target directory.
fn rejected(source: &Path, name: &str, reason: &str) -> NativeError {
    let message = format!("'{name}' in it {reason}");
    fs_error(
        kinds::FS_OUTSIDE_BASE,
        ErrorCode::BadParameter,
        UNPACKING,
        source,
        &message,
    )
    .with_context("member", name.to_owned())
}

/// Fails if a member would replace an existing file, or another member.
fn check_conflicts(members: &[ArchiveMember], target: &Path, overwrite: bool) -> Result<()> {
    let mut paths = HashSet::new();
    for member in members.iter().filter(|member| !member.is_directory) {
        let path = target.join(&member.path);
        let is_taken = path.symlink_metadata().is_ok() || !paths.insert(&member.path);
        if is_taken && !overwrite {
            return Err(exists(UNPACKING, &path));
        }
    }
    Ok(())
}

/// Fails with `fs.no_space` if the stated sizes of the members exceed the free space. Passes if that is unknown.
fn check_free_space(members: &[ArchiveMember], target: &Path) -> Result<()> {
    let required: u128 = members.iter().map(|member| u128::from(member.size)).sum();
    // The target may not have been created yet.
    let existing = target.ancestors().find(|path| path.exists()).unwrap_or(Path::new("."));
    let Ok(disk) = statvfs(existing) else { return Ok(()) };
    let free = u128::from(disk.blocks_available()) * u128::from(disk.fragment_size());

    // Some file systems report no sizes.
    if required > free && disk.blocks() > 0 {
        let message = format!("{required} bytes are required, but only {free} are free");
        return Err(fs_error(
            kinds::FS_NO_SPACE,
            ErrorCode::CannotWriteFile,
            UNPACKING,
            target,
            &message,
        ));
    }

    Ok(())
}

/// Creates the directories of a member; no segment of its path may be a link.
fn create_directories(run: &Run, target: &Path, member: &ArchiveMember) -> Result<()> {
    let mut segments: Vec<&str> = member.path.split('/').collect();
    let file_name = if member.is_directory { None } else { segments.pop() };
    let mut path = target.to_owned();
    for segment in segments {
        path.push(segment);
        match path.symlink_metadata() {
            Err(error) if error.kind() == ErrorKind::NotFound => {
                let directory = run.permitted_path(&path, FinalSymlink::Keep)?;
                directory.create_dir().map_err(cannot_write(UNPACKING, &path))?;
            }
            Err(error) => return Err(cannot_write(UNPACKING, &path)(error)),
            Ok(metadata) if metadata.is_symlink() => return Err(symlink_error(&path)),
            Ok(metadata) if metadata.is_dir() => {}
            Ok(_) => return Err(exists(UNPACKING, &path)),
        }
    }

    match file_name.map(|name| path.join(name)) {
        Some(path) if path.is_symlink() => Err(symlink_error(&path)),
        _ => Ok(()),
    }
}

fn symlink_error(path: &Path) -> NativeError {
    let message = "the path contains a symbolic link, which may point outside of the directory";
    fs_error(
        kinds::FS_OUTSIDE_BASE,
        ErrorCode::BadParameter,
        UNPACKING,
        path,
        message,
    )
}

/// Writes one member to `path`. The file appears only once it is complete and has the size that the archive states.
fn unpack_file(
    run: &Run,
    archive: &mut ArchiveReader<'_>,
    source: &Path,
    member: &ArchiveMember,
    path: &PermittedPath,
    password: Option<&str>,
    overwrite: bool,
) -> Result<()> {
    let entry = match password {
        Some(password) if member.is_encrypted => archive.by_index_decrypt(member.index, password.as_bytes()),
        _ => archive.by_index(member.index),
    };
    let entry = entry.map_err(|error| zip_error(UNPACKING, source, error))?;
    let mut staged = StagedFile::create_for(path).map_err(cannot_write(UNPACKING, path))?;

    // Read one extra byte to detect a member that is larger than it claims.
    let entry = entry.take(member.size.saturating_add(1));
    let size = io::copy(&mut DeadlineReader::new(entry, &run.control), staged.file())
        .map_err(|error| bad_content(UNPACKING, source, error))?;

    if size != member.size {
        let message = format!("the size of '{}' in it differs from the stated one", member.path);
        return Err(bad_archive(UNPACKING, source, &message));
    }

    set_mode(staged.file(), member.mode).map_err(cannot_write(UNPACKING, path))?;
    staged.persist_unless_exists(overwrite, UNPACKING)
}

/// Restores the permissions of a file as far as the umask allows.
fn set_mode(file: &File, mode: Option<u32>) -> io::Result<()> {
    let Some(mode) = mode else { return Ok(()) };
    let allowed = file.metadata()?.permissions().mode();
    // New files are not executable, so allow execution wherever reading is allowed.
    let allowed = allowed | ((allowed & 0o444) >> 2);
    file.set_permissions(Permissions::from_mode(mode & allowed & 0o777))
}

#[natives("fs")]
pub(crate) mod natives {
    /// Unpacks a zip archive into a directory, which is created if missing.
    ///
    /// `fs::unzip(archive: string, out_dir: string, options?: map) -> ()`
    ///
    /// An archive that contains a link or a name that is not below `out_dir` is rejected before anything is unpacked,
    /// as is one whose stated size does not fit on the disk. Links in `out_dir` are not followed. If unpacking fails
    /// later, complete files are kept and partial ones are not. Backslashes in names separate directories, too.
    /// Option `flatten: boolean = false`: drops the directories in the archive.
    /// Option `overwrite: boolean = false`: replaces existing files.
    /// Option `password: string`.
    /// Errors: `fs.exists` (16) for an existing file; `fs.outside_base`, `fs.not_file` and `argument.invalid` (10);
    /// `fs.bad_archive` and `fs.wrong_password` (4); `fs.cannot_write` and `fs.no_space` (15); `fs.not_found` (14);
    /// `fs.failed` (2); `permission.files` (11).
    /// arangosh equivalent: `FS_UNZIP_FILE`, `fs.unzipFile(archive, dir, skipPaths, overwrite, password)`, which
    /// allowed names outside of the directory.
    ///
    /// ```rhai
    /// let directory = fs::temp_dir();
    /// fs::write(directory + "/agent.log", "started");
    /// fs::zip(directory + "/logs.zip", directory, ["agent.log"]);
    /// fs::unzip(directory + "/logs.zip", directory + "/out");
    /// assert::equal(fs::list(directory + "/out"), ["agent.log"]);
    /// ```
    fn unzip(run: &Run, archive: &str, out_dir: &str, options: CallOptions) -> Result<()> {
        let flatten = options.is_set("flatten")?;
        let overwrite = options.is_set("overwrite")?;
        let password = options.string("password")?;
        if out_dir.is_empty() {
            // Joining an empty path with a member's name would unpack into the root directory.
            bail!("the directory to unpack into must not be empty");
        }

        let source = &resolve(run, archive)?;
        let target = &resolve(run, out_dir)?;
        let file = open_non_blocking(source).map_err(io_error(UNPACKING, source))?;
        if !file.metadata().map_err(io_error(UNPACKING, source))?.is_file() {
            return Err(not_a_file(UNPACKING, source));
        }

        let reader = BufReader::with_capacity(BUFFER_BYTES, DeadlineReader::new(file, &run.control));
        let mut archive = ZipArchive::new(reader).map_err(|error| zip_error(UNPACKING, source, error))?;
        let members = members(run, &mut archive, source, flatten)?;

        // All checks come first, so that a rejected archive leaves nothing behind.
        if password.is_none() && members.iter().any(|member| member.is_encrypted) {
            return Err(wrong_password(UNPACKING, source, "a password is required"));
        }
        check_free_space(&members, target)?;
        check_conflicts(&members, target, overwrite)?;

        target
            .create_dir_all()
            .map_err(io_error("creating directory", target))?;
        for member in &members {
            run.control.check_run()?;
            let path = &resolve(run, &format!("{out_dir}/{}", member.path))?;
            create_directories(run, target, member)?;
            if !member.is_directory {
                let password = password.as_deref();
                unpack_file(run, &mut archive, source, member, path, password, overwrite)?;
            }
        }

        Ok(())
    }
}
